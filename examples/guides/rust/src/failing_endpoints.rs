//! The examples of docs/application/failing-endpoints.md.

use anyhow::{Result, bail};
// [start notify]
use postrider::prelude::*;
use serde::Deserialize;
// [end notify]
use sqlx::PgPool;

use crate::support::pool;

// [start notify]
#[derive(Deserialize)]
struct Notice {
    url: String,
}

async fn notify_owner(delivery: Delivery) -> Result<()> {
    let event = &delivery.event;
    let Notice { url } = event.data()?;
    send_mail(&event.tenant, &format!("{}: {url}", event.event_type));
    Ok(())
}
// [end notify]

fn builder(pool: &PgPool) -> Result<EngineBuilder> {
    // [start notify]
    let notices = Subscription::new("endpoint-notices", ["postrider.endpoint.*"])?;
    let builder = Engine::with_pool(pool).strict(true).subscription_to(notices, notify_owner);
    // [end notify]
    Ok(builder)
}

fn send_mail(tenant: &str, text: &str) {
    println!("mail to {tenant}: {text}");
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    match scene {
        "declare" => builder(pool)?.declare_only().await?,
        "work" => _ = builder(pool)?.run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
