//! The examples of docs/application/strict.md.

use std::time::Duration;

use anyhow::{Result, bail};
// [start on]
use postrider::prelude::*;
// [end on]
use serde::{Deserialize, Serialize};

use crate::support::pool;

// [start mistake]
#[derive(Serialize, Deserialize, TypedJob)]
#[job(kind = "order.remind")]
struct Remind(i64);

async fn remind(job: Job<Remind>) -> Result<()> {
    let steps = job.workflow();
    let mail_and_wait = async {
        send_reminder(job.arguments.0).await;
        // Wrong: this is inside the step.
        steps.sleep("wait", Duration::from_hours(24)).await
    };
    steps.run("mail", mail_and_wait).await?;
    Ok(())
}
// [end mistake]

async fn send_reminder(order: i64) {
    println!("reminder for order {order}");
}

pub(crate) async fn play(scene: &str) -> Result<()> {
    let pool = &pool().await?;
    // [start on]
    let builder = Engine::with_pool(pool).strict(true);
    // [end on]
    // [start mistake]
    let builder = builder.job_with(|kind| kind.max_attempts(1), remind);
    // [end mistake]

    match scene {
        "declare" => builder.declare_only().await?,
        "work" => _ = builder.run_due().await?,
        _ => bail!("there is no scene {scene}"),
    }
    Ok(())
}
