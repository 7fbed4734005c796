//! The consumer that passes each job to a worker in another process.
//!
//! The engine cannot end a handler there. It asks for a stop, and holds the job until the worker
//! answers, so that the job starts nowhere else meanwhile. A handler that never answers ends the
//! worker. When a worker ends with several jobs, any may be the cause, so none uses an attempt.

mod link;
mod message;
mod origin;
mod requests;

use std::sync::Arc;
use std::time::Duration;

use postrider_core::{BoxFuture, DATA_BYTES_MAX, Outcome};

pub(crate) use self::link::{Closed, Link, read_line};
use self::link::{Refused, Sent};
pub(crate) use self::message::ToWorker;
use self::message::{Answer, Said};
use self::origin::{Id, Origin};
use super::checkpoints::Checkpoints;
use super::consumer::{Attempt, Consumer, Input, Silence, Stop};
use super::supervisor::STOP_GRACE;
use crate::engine::settle::{End, not_stored};
use crate::store::Store;

/// The time that a stuck worker needs to end, besides the drain.
const EXIT_WITHIN: Duration = STOP_GRACE.saturating_mul(6);

/// A worker's handler.
#[derive(Clone)]
pub(crate) struct Piped {
    pub(crate) link: Arc<Link>,
    /// How long a handler may go on after it was asked to stop.
    pub(crate) stuck_after: Duration,
    /// How long handlers may go on when the worker stops.
    pub(crate) drain_limit: Duration,
    pub(crate) takes_batches: bool,
    pub(crate) is_in_fleet: bool,
}

/// A worker's handler, with the store for its steps.
struct Piping {
    handler: Piped,
    store: Arc<Store>,
    /// `None` without a fleet.
    origin: Option<Origin>,
}

impl Consumer for Piping {
    fn consume(self: Arc<Self>, jobs: Vec<Input>, attempt: Arc<Attempt>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let end = match self.send(&jobs, &attempt).await {
                Some(sent) => self.await_answer(&jobs, sent, &attempt).await,
                None => End::Stopped(None),
            };
            if self.takes_batches() { attempt.set_rest(end) } else { attempt.set(0, end) }
        })
    }

    fn takes_batches(&self) -> bool {
        self.handler.takes_batches
    }

    fn is_quiet(&self) -> bool {
        self.handler.link.is_quiet()
    }

    fn outlives_its_future(&self) -> bool {
        true
    }
}

impl Piped {
    pub(super) fn consumer(self, store: Arc<Store>) -> Arc<dyn Consumer> {
        let origin = self.is_in_fleet.then(|| Origin::of(store.listed().as_ref()));
        Arc::new(Piping { handler: self, store, origin })
    }
}

impl Piping {
    /// Sends jobs, once the worker has ended any attempt at them from a session that was lost.
    async fn send(&self, jobs: &[Input], attempt: &Attempt) -> Option<Sent> {
        let first = jobs.first()?;
        let origin = self.origin.as_ref();
        let line = match self.takes_batches() {
            true => ToWorker::batch(first, jobs, origin),
            false => ToWorker::single(first, origin),
        };
        loop {
            match self.handler.link.send_jobs(jobs, origin, &line) {
                Ok(sent) => return Some(sent),
                Err(Refused::Gone) => return None,
                Err(Refused::StillRunning(ended)) => tokio::select! {
                    _ = ended => {}
                    _ = attempt.stop_requested() => return None,
                },
            }
        }
    }

    async fn await_answer(&self, jobs: &[Input], sent: Sent, attempt: &Attempt) -> End {
        let Piped { link, stuck_after, takes_batches, .. } = &self.handler;
        let job = &jobs[0];
        let id = Id::of(job, self.origin.as_ref());
        let name = &*job.subscription;
        let steps = Checkpoints::new(&self.store, (!takes_batches).then_some(job.lease));
        let mut sent = std::pin::pin!(requests::serve(sent, link, &steps));
        let ended = |answer, timeout: Option<String>| match (steps.suspension(), answer) {
            (Some(delay), _) => End::Outcome(Outcome::Snooze(delay)),
            (None, Some(answer)) => end(answer, timeout.as_deref(), jobs, attempt),
            (None, None) => self.unanswered(jobs, timeout.as_deref()),
        };
        let reason = tokio::select! {
            biased;
            answer = &mut sent => return ended(answer, None),
            reason = attempt.stop_requested() => reason,
        };

        let lines_read = link.lines_read();
        link.send(&ToWorker::Interrupt { id: id.clone(), reason });
        let timeout =
            (reason == Stop::Timeout).then(|| self.explain(&Silence::Timeout(job.policy.timeout)));
        if let Ok(answer) = tokio::time::timeout(*stuck_after, sent).await {
            return ended(answer, timeout);
        }

        let stuck = format!("did not stop within {} ms", stuck_after.as_millis());
        let reason = Closed::Stuck(format!(
            "the handler of `{name}` was interrupted in job {id}, and {stuck}"
        ));
        // A worker that has said nothing since may be blocked by any of its jobs, so all end here.
        let is_blocked = link.lines_read() == lines_read && link.is_crowded();
        if is_blocked {
            link.hang_up(reason);
        } else {
            link.close(reason);
        }

        // Other interruptions are no failures, so the job returns with the rest of the shutdown.
        let Some(timeout) = timeout else { return std::future::pending().await };
        let error = format!("{timeout}, and {stuck}; its worker was ended");
        let end = crashed(jobs, &error, Some(self.until_worker_is_gone()), is_blocked);
        (0..jobs.len()).for_each(|index| attempt.set(index, end.clone()));
        end
    }

    /// Returns the end of jobs whose worker will answer no more.
    fn unanswered(&self, jobs: &[Input], timeout: Option<&str>) -> End {
        let link = &self.handler.link;
        let is_alive = matches!(link.closed(), Some(Closed::Stuck(_)));
        let error = if is_alive {
            "the worker was stuck, and was ended during this attempt"
        } else {
            "the worker exited during this attempt"
        };
        let delay = is_alive.then(|| self.until_worker_is_gone());
        crashed(jobs, &explained(timeout, error), delay, link.is_crowded())
    }

    /// How long the jobs of a stuck worker must not start elsewhere.
    fn until_worker_is_gone(&self) -> Duration {
        self.handler.drain_limit + EXIT_WITHIN
    }
}

/// Returns the end of one call's jobs whose worker exited or hung, with what is known of the cause.
fn crashed(jobs: &[Input], error: &str, delay: Option<Duration>, had_other_calls: bool) -> End {
    let had_neighbours = had_other_calls || jobs.len() > 1;
    let cause = if had_neighbours {
        "; other jobs were running too, so the attempt does not count"
    } else if jobs[0].is_isolated {
        "; the job ran alone, so it is the likely cause"
    } else {
        ""
    };
    End::Crashed { error: format!("{error}{cause}"), delay, had_neighbours }
}

/// Puts the description of a timeout, if there was one, before an error.
fn explained(timeout: Option<&str>, error: &str) -> String {
    match timeout {
        Some(timeout) => format!("{timeout}\n{error}").trim_end().to_owned(),
        None => error.to_owned(),
    }
}

/// Converts a worker's answer. `timeout` describes the timeout, if the answer came after it.
fn end(answer: Answer, timeout: Option<&str>, jobs: &[Input], attempt: &Attempt) -> End {
    if answer.in_transaction {
        (0..jobs.len()).for_each(|index| attempt.note_settled(index));
    }
    for own in answer.except {
        let number = own.id.as_ref().map(|id| id.number);
        if let Some(index) = jobs.iter().position(|job| Some(job.lease.job_id) == number) {
            attempt.set(index, end(own, None, &[], attempt));
        }
    }
    let delay = answer.delay_ms.map(Duration::from_millis);
    End::Outcome(match (answer.said, delay) {
        (Said::Done, _) => Outcome::Done(match answer.output {
            Some(output) if output.get().len() > DATA_BYTES_MAX => {
                not_stored(&format!("it is longer than {DATA_BYTES_MAX} bytes"))
            }
            output => output,
        }),
        (Said::Snoozed, delay) => Outcome::Snooze(delay.unwrap_or_default()),
        (_, Some(delay)) => {
            let error = explained(timeout, &answer.error);
            return End::Failed { error, delay, is_permanent: answer.permanent };
        }
        _ if answer.permanent => Outcome::Discard(explained(timeout, &answer.error)),
        _ => Outcome::Retry(explained(timeout, &answer.error)),
    })
}
