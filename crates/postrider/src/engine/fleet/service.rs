//! What the tasks of a fleet share within one process.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use postrider_core::{BoxFuture, SinkKind};
use tokio::sync::watch;
use tokio::time::Instant;

use super::assignment::Assignment;
use crate::engine::lifecycle::Parts;
use crate::model::fleet::{DatabaseState, Load, Report};
use crate::schema::fnv1a;
use crate::store::fleet::Duties;
use crate::{Database, Error, Fleet, FleetDatabase};

const PROBLEM_CHARS_MAX: usize = 400;

/// Checks a database, stores the declarations in it, and returns the parts of its engine.
pub(in crate::engine) type Prepare =
    Box<dyn Fn(Database) -> BoxFuture<'static, Result<Parts, Error>> + Send + Sync>;

/// This process's part in its service.
pub(in crate::engine) struct Service {
    /// The same for all processes that could replace this one.
    pub(super) id: String,
    pub(super) fleet: Fleet,
    /// The parts of the main database's engine.
    pub(super) main: Parts,
    pub(super) prepare: Prepare,
    /// The pool size of the other engines, the heartbeat's connection included.
    pub(super) pool_size: usize,
    pub(super) duties: Duties,
    pub(super) timing: Timing,
    pub(super) assignment: watch::Sender<Assignment>,
    pub(super) stop: watch::Sender<bool>,
}

/// However long the lease, one slow answer must not leave a database unserved for longer than this.
const RETRY_MAX: Duration = Duration::from_secs(20);

/// The intervals of a fleet. They scale with the engine's lease.
pub(super) struct Timing {
    /// Between renewals of the process, and between visits to a database that is awake.
    pub(super) beat: Duration,
    /// How long a process counts as live without a renewal.
    pub(super) process_lifetime: Duration,
    /// Between reads of the list.
    pub(super) list: Duration,
    /// Between tries at a database that fails, or that another process should serve.
    pub(super) retry: Duration,
    /// Between visits to a database that is asleep.
    pub(super) visit: Duration,
    /// How long the lease on a database lasts without a visit.
    pub(super) lease: Duration,
    /// How long a database with a backlog keeps its connections while others wait.
    pub(super) turn: Duration,
}

impl Service {
    pub(in crate::engine) fn new(
        fleet: Fleet,
        main: Parts,
        prepare: Prepare,
        pool_size: usize,
    ) -> Self {
        let kinds = main.config.sinks.iter().map(|sink| sink.kind);
        let kinds = kinds.chain(main.delivery_kind.map(|_| SinkKind::Webhook));
        let relays = main.relay.is_some();
        let maintains = main.maintains;
        let duties = Duties { sinks: kinds.map(SinkKind::as_str).collect(), relays, maintains };
        let names = main.config.declared.iter().map(|own| own.subscription.name.clone());
        let mut work = Vec::from_iter(names);
        work.extend(duties.sinks.iter().map(|sink| format!("sink {sink}")));
        work.sort_unstable();
        let work = format!("{relays},{maintains},{}", work.join(","));
        // With the default lease, these are seconds.
        let [beat, process_lifetime, list, retry, visit, lease, turn] =
            [2, 10, 5, 10, 20, 60, 5].map(|units| main.lease / 15 * units);
        let retry = retry.min(RETRY_MAX);
        let timing = Timing { beat, process_lifetime, list, retry, visit, lease, turn };
        let id = format!("{:016x}", fnv1a(work.as_bytes()));
        Self {
            id,
            fleet,
            main,
            prepare,
            pool_size,
            duties,
            timing,
            assignment: Default::default(),
            stop: Default::default(),
        }
    }

    /// Resolves when the process stops.
    pub(super) async fn stopping(&self) {
        let _ = self.stop.subscribe().wait_for(|stop| *stop).await;
    }
}

/// A keeper's latest report, with the time since which its database has been unserved.
#[derive(Clone, Default)]
pub(super) struct Reporting(Arc<Mutex<Option<(Report, Instant)>>>);

impl Reporting {
    /// Returns whether the state has changed. Without a `load`, the last one stays.
    pub(super) fn set(
        &self,
        state: DatabaseState,
        problem: Option<String>,
        load: Option<Load>,
    ) -> bool {
        let mut latest = self.lock();
        let (report, since) = latest.get_or_insert_with(|| (Report::default(), Instant::now()));
        if report.state.is_served() {
            *since = Instant::now();
        }
        report.problem = problem;
        report.load = load.unwrap_or(report.load);
        std::mem::replace(&mut report.state, state) != state
    }

    /// Reports the database as starting, unless more is known.
    pub(super) fn begin(&self) {
        self.lock().get_or_insert_with(|| (Report::default(), Instant::now()));
    }

    pub(super) fn is_failing(&self) -> bool {
        self.lock().as_ref().is_some_and(|(report, _)| report.state == DatabaseState::Failing)
    }

    /// Leaves the report to another process.
    pub(super) fn clear(&self) {
        *self.lock() = None;
    }

    /// Returns the report. `shift` is that of the engine's clock.
    pub(super) fn read(&self, of: &FleetDatabase, shift: Duration) -> Option<Report> {
        let (report, since) = self.lock().clone()?;
        let unserved_ms = match report.state.is_served() {
            true => 0,
            false => i64::try_from((since.elapsed() + shift).as_millis()).unwrap_or(i64::MAX),
        };
        let name = of.name().to_owned();
        let place = of.database().place();
        Some(Report { name, place, unserved_ms, ..report })
    }

    fn lock(&self) -> MutexGuard<'_, Option<(Report, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Describes an error and its cure in one line.
pub(super) fn describe(error: &Error) -> String {
    let hint = error.hint().map(|hint| format!("; {hint}")).unwrap_or_default();
    format!("{:.PROBLEM_CHARS_MAX$}{hint:.PROBLEM_CHARS_MAX$}", error.chain())
        .replace(char::is_control, " ")
}
