//! Serves a worker's requests for the steps of one job.

use std::time::Duration;

use super::link::{Link, WorkerLines};
use super::message::{FromWorker, MessageType, StepReply, ToWorker};
use crate::engine::consume::checkpoints::{Checkpoints, StepHalt, StoredStep};
use crate::model::wait::Wait;

/// Replies to requests in their order, and returns the answer that follows them. `None` means
/// that the worker has exited.
pub(super) async fn serve(
    mut lines: WorkerLines,
    link: &Link,
    steps: &Checkpoints,
) -> Option<FromWorker> {
    loop {
        let line = *lines.recv().await?;
        let (Some(id), Some(call)) = (line.id.clone(), line.call) else { return Some(line) };

        // Boxed, so that a job without steps does not allocate room for a statement.
        let reply = match Box::pin(perform(line, steps)).await {
            Ok(reply) => reply,
            Err(StepHalt::Suspended) => StepReply::Suspended,
            Err(StepHalt::Failed { error, is_permanent }) => {
                StepReply::Failed { error, permanent: is_permanent }
            }
        };
        link.send(&ToWorker::Reply { id, call, reply });
    }
}

async fn perform(request: FromWorker, steps: &Checkpoints) -> Result<StepReply, StepHalt> {
    let name = &request.name;
    let output = request.output.unwrap_or_default();
    let timeout = Duration::from_millis(request.delay_ms.unwrap_or_default());
    let finished = |output| StepReply::Finished { output, order: None };

    match request.r#type {
        MessageType::Save => steps.save(name, &output).await.map(|()| finished(Box::default())),
        MessageType::Progress => {
            steps.report_progress(&output).await.map(|()| finished(Box::default()))
        }
        MessageType::Sleep => steps.wait(name, Wait::sleep(timeout)).await.map(finished),
        MessageType::Wait => {
            let event = Some((request.event_type, request.subject));
            steps.wait(name, Wait { event, timeout, since: request.since }).await.map(finished)
        }
        _ => Ok(match steps.begin(name).await? {
            Some(StoredStep { result, order }) => {
                StepReply::Finished { output: result, order: Some(order) }
            }
            None => StepReply::Run,
        }),
    }
}
