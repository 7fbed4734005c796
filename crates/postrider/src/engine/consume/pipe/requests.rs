//! Connects the judge of a job's steps to its worker.

use std::collections::HashMap;
use std::time::Duration;

use super::link::{Link, WorkerLines};
use super::message::{FromWorker, MessageType, StepReply, ToWorker};
use super::origin::PipeJobId;
use crate::engine::consume::checkpoints::{self, Branch, Caller, Checkpoints, Place, Reply};
use crate::engine::consume::checkpoints::{Request, StepChange, StepError, StepHalt, Ticket, Work};
use crate::model::children::NewChildren;
use crate::model::step_failure::{StepFailed, StepOptions};
use crate::model::wait::Wait;

/// Serves a worker's requests, and returns the answer that follows them. `None` means that the
/// worker has exited.
pub(super) async fn serve(
    mut lines: WorkerLines,
    link: &Link,
    steps: &Checkpoints,
) -> Option<FromWorker> {
    let first = lines.recv().await?;
    let needs_judge = !first.r#type.is_answer() || steps.has_record() && completes(&first);
    let Some(id) = first.id.clone().filter(|_| needs_judge) else { return Some(*first) };

    // Boxed, so that a job without steps does not allocate room for a judge.
    Box::pin(async move {
        let unread = Some(first);
        let mut worker = Worker { id, link, lines, unread, answer: None, parts: HashMap::new() };
        checkpoints::serve(steps, &mut worker).await;
        worker.answer.map(|answer| *answer)
    })
    .await
}

/// Whether a line asks the engine to complete its job.
fn completes(line: &FromWorker) -> bool {
    line.r#type == MessageType::Done && !line.in_transaction
}

/// The worker, as far as one job is concerned.
struct Worker<'a> {
    id: PipeJobId,
    link: &'a Link,
    lines: WorkerLines,
    /// The first line.
    unread: Option<Box<FromWorker>>,
    answer: Option<Box<FromWorker>>,
    /// The children that the worker has sent so far, by the name of their step.
    parts: HashMap<String, NewChildren>,
}

impl Caller for Worker<'_> {
    async fn request(&mut self) -> Option<(Request, Option<Ticket>)> {
        while self.answer.is_none() {
            let line = match self.unread.take() {
                Some(line) => line,
                None => self.lines.recv().await?,
            };
            if line.r#type.is_answer() {
                let check = completes(&line).then_some(Request::Complete { in_transaction: false });
                self.answer = Some(line);
                return Some((check?, None));
            }

            let ticket = line.call;
            let continued = (line.from > 0).then(|| line.name.clone());
            let reply = match self.request_of(*line) {
                Ok(request) => return Some((request, ticket)),
                Err(reply) => reply,
            };

            let refused = continued.filter(|_| matches!(reply, Reply::Halted(_)));
            if let Some(ticket) = ticket {
                self.reply(ticket, reply);
            }
            if let Some(name) = refused {
                return Some((Request::Leave { name, has_failed: true }, None));
            }
        }
        None
    }

    fn has_request(&self) -> bool {
        self.answer.is_some() || !self.lines.is_empty()
    }

    fn reply(&mut self, call: Ticket, reply: Reply) {
        self.link.send(&ToWorker::Reply { id: self.id.clone(), call, reply: line_of(reply) });
    }

    fn probe(&mut self, linger: bool) {
        self.link.send(&ToWorker::Probe { id: self.id.clone(), linger });
    }

    fn warn(&mut self, message: &str) {
        self.link.send(&ToWorker::Warning { message });
    }
}

impl Worker<'_> {
    /// Returns the request for the judge, or else the reply to a line that does not concern it.
    fn request_of(&mut self, mut line: FromWorker) -> Result<Request, Reply> {
        let name = std::mem::take(&mut line.name);
        let delay = line.delay_ms.map(Duration::from_millis);

        let work = match line.r#type {
            MessageType::Step => {
                let timeout = line.timeout_ms.map(Duration::from_millis);
                let options = StepOptions { max_attempts: line.max_attempts, timeout };
                Work::Step(Some(options).filter(|options| *options != StepOptions::new()))
            }
            MessageType::Sleep => Work::Wait(Wait::sleep(delay.unwrap_or_default())),
            MessageType::Wait => Work::Wait(wait_of(&line)),
            MessageType::Until => Work::Condition(wait_of(&line)),
            MessageType::Race => Work::Race(std::mem::take(&mut line.branches)),
            MessageType::Children => match self.take_part(&name, &mut line)? {
                None => Work::ChildrenInParts,
                Some(children) if line.from == 0 => Work::Children(children),
                Some(children) => return Ok(Request::AllChildren { name, children }),
            },
            _ => return Ok(self.later_request(name, line)),
        };

        let branch = line.race.map(|race| Branch { race, name: line.branch });
        let place = Place { step: line.inside, branch, is_alone: line.alone };
        Ok(Request::Begin { name, work: Box::new(work), place })
    }

    /// Converts a line that begins no call.
    fn later_request(&mut self, name: String, line: FromWorker) -> Request {
        let output = line.output.unwrap_or_default();
        let has_failed = line.failed;

        match line.r#type {
            MessageType::Save => Request::Save { name, result: output },
            MessageType::Write => Request::Write { name, transaction: line.transaction },
            MessageType::Saved => Request::Saved { name },
            MessageType::Fail => {
                let delay = line.delay_ms.map(Duration::from_millis);
                let failure = StepError { error: line.error, is_permanent: line.permanent, delay };
                Request::Fail { name, failure }
            }
            MessageType::NotYet => Request::NotYet { name },
            MessageType::Leave => {
                self.parts.remove(&name);
                Request::Leave { name, has_failed }
            }
            MessageType::Winner => Request::Winner { name },
            MessageType::Arrive => {
                Request::Arrive { branch: Branch { race: name, name: line.branch }, has_failed }
            }
            MessageType::Results => Request::Results { name, from: line.from },
            MessageType::Progress => Request::Progress(output),
            MessageType::End => {
                Request::End { unawaited: line.unawaited, has_later_calls: line.followers }
            }
            MessageType::Unawaited => Request::Unawaited { name },
            MessageType::Rename => {
                Request::Change(StepChange::Rename { former: line.former, name })
            }
            MessageType::Drop => Request::Change(StepChange::Drop { name }),
            MessageType::Complete => Request::Complete { in_transaction: true },
            _ => Request::Idle,
        }
    }

    /// Takes a part of a step's children, and returns them all after the last. They start only
    /// then, so that no transaction waits for the worker. The judge hears of the first part too.
    fn take_part(
        &mut self,
        name: &str,
        line: &mut FromWorker,
    ) -> Result<Option<NewChildren>, Reply> {
        let mut children = match self.parts.remove(name) {
            _ if line.from == 0 => NewChildren::default(),
            Some(children) if children.count == line.from => children,
            _ => {
                let problem = "`from` does not continue the children so far";
                return Err(Reply::Halted(StepHalt::retry(name, problem)));
            }
        };

        children.is_detached |= line.detached;
        for job in std::mem::take(&mut line.jobs) {
            children.push(job).map_err(|error| Reply::Halted(StepHalt::of(name, &error)))?;
        }
        if !line.more {
            return Ok(Some(children));
        }

        self.parts.insert(name.to_owned(), children);
        if line.from == 0 { Ok(None) } else { Err(Reply::Run) }
    }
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

fn line_of(reply: Reply) -> StepReply {
    match reply {
        Reply::Run => StepReply::Run,
        Reply::Finished { result: Ok(output), order } => StepReply::Finished { output, order },
        Reply::Finished { result: Err(StepFailed { error, attempts, .. }), order } => {
            StepReply::StepFailed { error, attempts, order }
        }
        Reply::Halted(StepHalt::Suspended) => StepReply::Suspended,
        Reply::Halted(StepHalt::Lost) => StepReply::Lost { error: StepHalt::LOST },
        Reply::Halted(StepHalt::Closed) => StepReply::Closed { error: StepHalt::CLOSED },
        Reply::Halted(StepHalt::Mistake(error)) => {
            StepReply::Failed { error, permanent: false, fails_attempt: true }
        }
        Reply::Halted(StepHalt::Failed { error, is_permanent }) => {
            StepReply::Failed { error, permanent: is_permanent, fails_attempt: false }
        }
    }
}
