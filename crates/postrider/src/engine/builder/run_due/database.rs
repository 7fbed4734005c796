//! A single run in one database: an ordinary engine, which stops when it is idle.
//!
//! The engine's loops for maintenance begin only after some seconds, which a single run may not
//! last. So the single run itself does a round of each. It waits out an outage until its deadline.

use std::time::Duration;

use futures_util::FutureExt as _;
use time::OffsetDateTime;
use tokio::sync::watch;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::idle::Work;
use crate::engine::lifecycle::{self, EngineParts};
use crate::engine::observer::Observer;
use crate::engine::signals::{Counts, RunReport};
use crate::engine::upkeep::{alerts, periodic};
use crate::{Database, Error, ErrorKind};

/// The pause after an outage, and after a round of housekeeping that left work.
const AGAIN: Duration = Duration::from_secs(1);
/// The most rounds of housekeeping. A backup can lock a partition for longer than any single run.
const HOUSEKEEPING_ROUNDS_MAX: usize = 10;
/// How long the search for the next work may delay the end of a single run.
const OUTLOOK_WITHIN: Duration = Duration::from_secs(15);

/// The deadline of a single run, or an earlier stop.
pub(super) struct Cutoff {
    deadline: Instant,
    is_stopped: watch::Sender<bool>,
}

impl Cutoff {
    pub(super) fn after(time: Duration) -> Self {
        Self { deadline: Instant::now() + time, is_stopped: watch::Sender::new(false) }
    }

    pub(super) fn stop(&self) {
        self.is_stopped.send_replace(true);
    }

    /// Returns the result of `work`, unless the cutoff comes first.
    pub(super) async fn before<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let mut is_stopped = self.is_stopped.subscribe();
        tokio::select! {
            biased;
            _ = is_stopped.wait_for(|is_stopped| *is_stopped) => None,
            () = sleep_until(self.deadline) => None,
            result = work => Some(result),
        }
    }

    /// Fails a single run that never started, unless it was asked to stop.
    pub(super) fn require_stop(&self, database: &Database) -> Result<(), Error> {
        if *self.is_stopped.borrow() {
            return Ok(());
        }

        let message = format!("the deadline passed before an engine ran in {}", database.place());
        Err(Error::new(ErrorKind::Unreachable, message)
            .with_hint("check that the database answers, or allow more time"))
    }
}

/// How a single run has left one or more databases.
#[derive(Clone, Copy)]
pub(super) struct SingleRunEnd {
    is_finished: bool,
    next_due_at: Option<OffsetDateTime>,
    has_untaken_work: bool,
}

impl SingleRunEnd {
    pub(super) const NOTHING_DUE: Self =
        Self { is_finished: true, next_due_at: None, has_untaken_work: false };

    /// The end in a database whose work is unknown.
    pub(super) fn unfinished() -> Self {
        Self {
            is_finished: false,
            next_due_at: Some(OffsetDateTime::now_utc()),
            ..Self::NOTHING_DUE
        }
    }

    pub(super) fn and(self, other: Self) -> Self {
        Self {
            is_finished: self.is_finished && other.is_finished,
            next_due_at: self.next_due_at.into_iter().chain(other.next_due_at).min(),
            has_untaken_work: self.has_untaken_work || other.has_untaken_work,
        }
    }

    pub(super) fn report(self, counts: Counts) -> RunReport {
        let Self { is_finished, next_due_at, has_untaken_work } = self;
        let Counts { fanned_out, completed, failed, .. } = counts;
        RunReport { is_finished, next_due_at, fanned_out, completed, failed, has_untaken_work }
    }
}

pub(super) async fn run(mut parts: EngineParts, cutoff: &Cutoff) -> Result<SingleRunEnd, Error> {
    parts.config.is_single_run = true;

    // The start is not cut off, because the next single run would take its open session for a
    // crash.
    let engine = lifecycle::start(parts.clone()).boxed().await?;
    let work = Work::of(engine.observer(), &parts);

    let mut finished = None;
    let working = async {
        finished = cutoff.before(finish(&work, parts.maintains).boxed()).await;
    };
    engine.run_until(working).await?;
    let is_finished = finished.transpose()?.is_some();

    // This follows the shutdown, which makes interrupted jobs due again.
    let concluding = async {
        let session = *work.engine.signals.session.borrow();
        parts.store.mark_single_run(session).await?;

        let next_due_at = work.outlook().await?.next_due_at;
        Ok(SingleRunEnd {
            is_finished,
            next_due_at,
            has_untaken_work: work.report_untaken().await?,
        })
    };
    timeout(OUTLOOK_WITHIN, concluding.boxed()).await.map_err(|_| parts.direct.silent())?
}

async fn finish(work: &Work, maintains: bool) -> Result<(), Error> {
    let engine = &work.engine;
    let until_idle = || despite(Error::is_transient, || work.until_idle().boxed());
    if work.relays {
        despite(Error::is_transient, || periodic::check(&engine.store, &engine.signals).boxed())
            .await?;
    }
    if !maintains {
        return until_idle().await;
    }

    // Housekeeping runs beside the first jobs, so that a lasting backlog cannot keep it from
    // running. Its failure is reported last, so that it stops no job.
    let housekeeping = despite(Error::is_server_outage, || keep_house(engine).boxed()).await;
    until_idle().await?;

    // Alerts judge what the single run has left. A new one can add a job for the alert webhook.
    despite(Error::is_transient, || measure(engine).boxed()).await?;
    until_idle().await.and(housekeeping)
}

/// Repeats `step` while it fails with an error that `may_pass`.
async fn despite<F: Future<Output = Result<(), Error>>>(
    may_pass: fn(&Error) -> bool,
    step: impl Fn() -> F,
) -> Result<(), Error> {
    loop {
        match step().await {
            Err(error) if may_pass(&error) => {
                crate::log_rarely!(
                    warn, cause = error,
                    %error, "the run cannot finish yet; will retry"
                );
            }
            ended => return ended,
        }
        sleep(AGAIN).await;
    }
}

/// Updates the results of periodic jobs, the counts, the backlog limits and the alerts.
async fn measure(engine: &Observer) -> Result<(), Error> {
    let Observer { store, signals, .. } = engine;
    store.note_periodic().await?;
    store.write_tally().await;
    store.measure_backlogs(true).await?;

    let _turn = signals.checking.lock().await;
    alerts::Checks::new().run(store, true).boxed().await
}

async fn keep_house(engine: &Observer) -> Result<(), Error> {
    let _turn = engine.signals.housekeeping.lock().await;
    for _ in 0..HOUSEKEEPING_ROUNDS_MAX {
        if engine.store.housekeeping().await? {
            return Ok(());
        }
        sleep(AGAIN).await;
    }

    tracing::warn!("housekeeping has left work for the next run");
    Ok(())
}
