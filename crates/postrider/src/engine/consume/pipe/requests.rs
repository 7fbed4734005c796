//! Serves a worker's requests for the steps of one job.

use std::time::Duration;

use serde_json::value::RawValue;

use super::link::{Link, WorkerLines};
use super::message::{FromWorker, MessageType, StepReply, ToWorker};
use crate::engine::consume::checkpoints::{Awaited, Checkpoints, StepError, StepHalt};
use crate::model::children::NewChildren;
use crate::model::step_failure::{StepFailed, StepOptions, StepResult};
use crate::model::wait::Wait;

/// The children that a worker has sent so far, with the name of their step.
type SentChildren = Option<(String, NewChildren)>;

/// Replies to requests in their order, and returns the answer that follows them. `None` means
/// that the worker has exited.
pub(super) async fn serve(
    mut lines: WorkerLines,
    link: &Link,
    steps: &Checkpoints,
) -> Option<FromWorker> {
    let mut children = None;
    loop {
        let line = *lines.recv().await?;
        let (Some(id), Some(call)) = (line.id.clone(), line.call) else { return Some(line) };

        // Boxed, so that a job without steps does not allocate room for a statement.
        let reply = match Box::pin(perform(line, steps, &mut children)).await {
            Ok(reply) => reply,
            Err(StepHalt::Suspended) => StepReply::Suspended,
            Err(StepHalt::StepFailed(failure)) => ended(Err(failure), None),
            Err(StepHalt::Failed { error, is_permanent }) => {
                StepReply::Failed { error, permanent: is_permanent }
            }
        };
        link.send(&ToWorker::Reply { id, call, reply });
    }
}

async fn perform(
    request: FromWorker,
    steps: &Checkpoints,
    children: &mut SentChildren,
) -> Result<StepReply, StepHalt> {
    let name = &request.name;
    let output = request.output.as_deref().unwrap_or(RawValue::NULL);
    let delay = request.delay_ms.map(Duration::from_millis);
    let null = |()| Box::default();

    let output = match request.r#type {
        MessageType::Save => steps.save(name, output).await.map(null)?,
        MessageType::Saved => {
            steps.open.stop_timer(name);
            Box::default()
        }
        MessageType::Fail => {
            let failure =
                StepError { error: request.error, is_permanent: request.permanent, delay };
            return Err(steps.fail(name, failure).await?.into());
        }
        MessageType::Progress => steps.report_progress(output).await.map(null)?,
        MessageType::Sleep => {
            steps.wait(name, Awaited::Event(Wait::sleep(delay.unwrap_or_default()))).await?
        }
        MessageType::Wait => steps.wait(name, Awaited::Event(wait_of(&request))).await?,
        MessageType::NotYet => {
            steps.await_change(name)?;
            steps.save(name, RawValue::NULL).await.map(null)?
        }
        MessageType::Results => steps.results(name, request.from).await?,
        MessageType::Children => return take_children(request, steps, children).await,
        _ => return begin(&request, steps).await,
    };
    Ok(ended(Ok(output), None))
}

/// Says whether the worker must run a step, or check a condition.
async fn begin(request: &FromWorker, steps: &Checkpoints) -> Result<StepReply, StepHalt> {
    let name = &request.name;
    if let Some(stored) = steps.begin(name).await? {
        return Ok(ended(stored.result, Some(stored.order)));
    }

    let timeout = request.timeout_ms.map(Duration::from_millis);
    let options = StepOptions { max_attempts: request.max_attempts, timeout };
    if request.r#type == MessageType::Until {
        steps.begin_condition(name, &wait_of(request)).await?;
    } else if options != StepOptions::new() {
        steps.set_options(name, options)?;
    }
    Ok(StepReply::Run)
}

/// Takes a part of a step's children. They start after the last part, so that no transaction waits
/// for the worker.
async fn take_children(
    request: FromWorker,
    steps: &Checkpoints,
    sent: &mut SentChildren,
) -> Result<StepReply, StepHalt> {
    let name = request.name;
    if let Some(stored) = steps.begin(&name).await? {
        return Ok(ended(stored.result, None));
    }

    let mut children = match sent.take() {
        _ if request.from == 0 => NewChildren::default(),
        Some((step, children)) if step == name && children.count == request.from => children,
        _ => return Err(StepHalt::retry(&name, "`from` does not continue the children so far")),
    };
    children.is_detached |= request.detached;
    for job in request.jobs {
        children.push(job).map_err(|error| StepHalt::of(&name, &error))?;
    }

    if request.more {
        *sent = Some((name, children));
        return Ok(StepReply::Run);
    }
    Ok(ended(Ok(steps.wait(&name, Awaited::Children(children)).await?), None))
}

fn wait_of(request: &FromWorker) -> Wait {
    Wait {
        types: request.event_types.clone().unwrap_or_else(|| vec![request.event_type.clone()]),
        subject: Some(request.subject.clone()),
        timeout: Duration::from_millis(request.delay_ms.unwrap_or_default()),
        since: request.since,
        filter: request.filter.clone(),
        without_tenant: request.without_tenant,
    }
}

fn ended(result: StepResult, order: Option<usize>) -> StepReply {
    match result {
        Ok(output) => StepReply::Finished { output, order },
        Err(StepFailed { error, attempts, .. }) => StepReply::StepFailed { error, attempts, order },
    }
}
