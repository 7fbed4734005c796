//! The handler of the load `moves` that waits for events, and tells the driver which it got.

use std::time::Duration;

use postrider::{HandlerError, Job, NewJob, Outcome, Wait};
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};

use super::{WAIT_LIMIT, attempt, of_job};

/// The length of each job's sleep, long enough that a move finds some jobs asleep.
const SLEEP: Duration = Duration::from_secs(1);

/// The arguments of a job.
#[derive(Deserialize)]
struct Arguments {
    subject: String,
    /// The type or glob of each wait.
    waits: Vec<String>,
    /// The kind of a child to call.
    child: Option<String>,
}

/// Runs a step, a sleep, a child, and then each wait with a step after it.
pub(super) async fn wait_for_all(job: Job<Box<RawValue>>) -> Result<(), HandlerError> {
    let Arguments { subject, waits, child } = serde_json::from_str(job.arguments.get())?;
    let steps = job.steps();
    steps.run("begin", tell_driver(&job, format!("{subject} begins"))).await?;
    steps.sleep("sleep", SLEEP).await?;

    if let Some(kind) = child {
        let arguments = json!({ "label": format!("the child of {subject}") });
        steps.call::<()>("child", NewJob::new(kind)?.arguments(&arguments)?.delay(SLEEP)).await??;
    }

    for (number, event_type) in (1..).zip(&waits) {
        let wait = Wait::new(event_type, &subject, WAIT_LIMIT);
        let event = steps.wait(&format!("wait {number}"), wait).await?;
        let data = event.map(|event| event.data::<Value>()).transpose()?.unwrap_or_default();

        let label = format!("wait {number} of {subject} got {data}");
        steps.run(&format!("step {number}"), tell_driver(&job, label)).await?;
    }
    Ok(())
}

/// Reports a step as an attempt, whose outcome the driver decides.
async fn tell_driver(job: &Job<Box<RawValue>>, label: String) -> Result<(), HandlerError> {
    let mut line = of_job(job);
    line["data"] = json!({ "label": label });
    match attempt(line).await {
        Outcome::Done(_) => Ok(()),
        _ => Err("failed on purpose".into()),
    }
}
