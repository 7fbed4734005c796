//! The examples of docs/application/sinks/pull.md.

use std::time::Duration;

use anyhow::{Result, bail};
// [start client]
use postrider::admin::{Admin, PullRequest};
// [end client]
use sqlx::PgPool;

use crate::support::pool;

async fn work(pool: &PgPool) -> Result<()> {
    // [start client]
    let admin = Admin::with_pool(pool).await?;
    let request = PullRequest { wait: Duration::from_secs(20), ..PullRequest::default() };

    for pulled in admin.pull("warehouse", &request).await? {
        pack_parcel(&pulled.event.subject);
        admin.acknowledge(&[pulled.receipt]).await?;
    }
    // [end client]
    Ok(())
}

fn pack_parcel(subject: &str) {
    println!("packing {subject}");
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    match scene {
        "work" => work(&pool().await?).await,
        _ => bail!("there is no scene {scene}"),
    }
}
