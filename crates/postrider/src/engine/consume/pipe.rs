//! The consumer that passes each job to a worker in another process.
//!
//! The engine cannot end a handler there. It asks for a stop, and holds the job until the worker
//! answers, so that the job starts nowhere else meanwhile. A handler that never answers ends the
//! worker.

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
        let (first, origin) = (jobs.first()?, self.origin.as_ref());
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
        let (Piped { link, stuck_after, drain_limit, takes_batches, .. }, job) =
            (&self.handler, &jobs[0]);
        let (id, name) = (Id::of(job, self.origin.as_ref()), &*job.subscription);
        let steps = Checkpoints::new(&self.store, (!takes_batches).then_some(job.lease));
        let mut sent = std::pin::pin!(requests::serve(sent, link, &steps));
        let ended = |answer, timeout| match steps.suspension() {
            Some(delay) => End::Outcome(Outcome::Snooze(delay)),
            None => end(answer, timeout, jobs, attempt),
        };
        let reason = tokio::select! {
            biased;
            answer = &mut sent => return ended(answer, None),
            reason = attempt.stop_requested() => reason,
        };
        link.send(&ToWorker::Interrupt { id: id.clone(), reason });
        let timeout =
            (reason == Stop::Timeout).then(|| self.explain(&Silence::Timeout(job.policy.timeout)));
        if let Ok(answer) = tokio::time::timeout(*stuck_after, sent).await {
            return ended(answer, timeout);
        }
        let stuck = format!("did not stop within {} ms", stuck_after.as_millis());
        link.close(Closed::Stuck(format!(
            "the handler of `{name}` was interrupted in job {id}, and {stuck}"
        )));
        // Other interruptions are no failures, so the job returns with the rest of the shutdown.
        let Some(timeout) = timeout else { return std::future::pending().await };
        let error = format!("{timeout}, and {stuck}; its worker was ended");
        let end = End::Failed { error, delay: *drain_limit + EXIT_WITHIN, is_permanent: false };
        // No job may start elsewhere until the worker is gone.
        (0..jobs.len()).for_each(|index| attempt.set(index, end.clone()));
        end
    }
}

/// Converts a worker's answer. `timeout` describes the timeout, if the answer came after it.
fn end(answer: Option<Answer>, timeout: Option<String>, jobs: &[Input], attempt: &Attempt) -> End {
    let explained = |error: &str| match &timeout {
        Some(timeout) => format!("{timeout}\n{error}").trim_end().to_owned(),
        None => error.to_owned(),
    };
    let Some(answer) = answer else {
        return End::Outcome(Outcome::Retry(explained("the worker exited during this attempt")));
    };
    if answer.in_transaction {
        (0..jobs.len()).for_each(|index| attempt.note_settled(index));
    }
    for own in answer.except {
        let number = own.id.as_ref().map(|id| id.number);
        if let Some(index) = jobs.iter().position(|job| Some(job.lease.job_id) == number) {
            attempt.set(index, end(Some(own), None, &[], attempt));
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
            let (error, is_permanent) = (explained(&answer.error), answer.permanent);
            return End::Failed { error, delay, is_permanent };
        }
        _ if answer.permanent => Outcome::Discard(explained(&answer.error)),
        _ => Outcome::Retry(explained(&answer.error)),
    })
}
