//! What the tasks of a fleet share within one process.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use postrider_core::BoxFuture;
use tokio::sync::watch;
use tokio::time::Instant;

use super::assignment::Assignment;
use crate::engine::lifecycle::EngineParts;
use crate::model::fleet::{DatabaseState, Load, Report};
use crate::schema::fnv1a;
use crate::store::fleet::Duties;
use crate::{Database, Error, Fleet, FleetDatabase};

/// How much of an error, and of its hint, a report keeps.
const PROBLEM_CHARS_MAX: usize = 400;

/// Checks a database, stores the declarations in it, and returns the parts of its engine.
pub(in crate::engine) type PrepareEngine =
    Box<dyn Fn(Database) -> BoxFuture<'static, Result<EngineParts, Error>> + Send + Sync>;

/// This process's part in its service.
pub(in crate::engine) struct Service {
    /// The hash of this process's work, and so the same for all processes that could replace it.
    pub(super) id: String,
    pub(super) fleet: Fleet,
    /// The parts of the main database's engine.
    pub(super) main: EngineParts,
    pub(super) prepare: PrepareEngine,
    /// The pool size of the listed databases' engines, the heartbeat's connection included.
    pub(super) pool_size: usize,
    pub(super) duties: Duties,
    pub(super) timing: Timing,
    pub(super) assignment: watch::Sender<Assignment>,
    pub(super) stop: watch::Sender<bool>,
}

/// The cap on [`Timing::retry`]. With a long lease, one failed try would otherwise leave a database
/// unserved for minutes.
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

impl Timing {
    fn for_lease(engine_lease: Duration) -> Self {
        // With the default lease of 15 seconds, a unit is one second.
        let unit = engine_lease / 15;
        Self {
            beat: unit * 2,
            process_lifetime: unit * 10,
            list: unit * 5,
            retry: (unit * 10).min(RETRY_MAX),
            visit: unit * 20,
            lease: unit * 60,
            turn: unit * 5,
        }
    }
}

impl Service {
    pub(in crate::engine) fn new(
        fleet: Fleet,
        main: EngineParts,
        prepare: PrepareEngine,
        pool_size: usize,
    ) -> Self {
        let duties =
            Duties { sinks: main.sinks(), relays: main.relay.is_some(), maintains: main.maintains };

        Self {
            id: service_id(&main, &duties),
            timing: Timing::for_lease(main.lease),
            fleet,
            main,
            prepare,
            pool_size,
            duties,
            assignment: watch::Sender::default(),
            stop: watch::Sender::new(false),
        }
    }

    /// Resolves when the process stops.
    pub(super) async fn stopping(&self) {
        let _ = self.stop.subscribe().wait_for(|stop| *stop).await;
    }
}

/// Hashes the work of a process. All releases must compute the same id, or the old and the new
/// processes of an upgrade would form two services.
fn service_id(main: &EngineParts, duties: &Duties) -> String {
    let names = main.config.declared.iter().map(|declared| declared.subscription.name.clone());
    let mut work = Vec::from_iter(names);
    work.extend(duties.sinks.iter().map(|sink| format!("sink {sink}")));
    work.sort_unstable();

    let description = format!("{},{},{}", duties.relays, duties.maintains, work.join(","));
    format!("{:016x}", fnv1a(description.as_bytes()))
}

/// A keeper's latest report, with the time since which its database has been unserved. The keeper
/// writes it, and each renewal of the process copies it to the main database.
#[derive(Clone, Default)]
pub(super) struct LatestReport(Arc<Mutex<Option<(Report, Instant)>>>);

impl LatestReport {
    /// Updates the report, and returns whether the state has changed. Without a `load`, the report
    /// keeps its last load.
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

    /// Reports the database as starting, unless the keeper has reported on it already.
    pub(super) fn begin(&self) {
        self.lock().get_or_insert_with(|| (Report::default(), Instant::now()));
    }

    pub(super) fn is_failing(&self) -> bool {
        self.lock().as_ref().is_some_and(|(report, _)| report.state == DatabaseState::Failing)
    }

    /// Stops reporting on the database, because another process serves it.
    pub(super) fn clear(&self) {
        *self.lock() = None;
    }

    /// Returns the report, if there is one. `shift` is how far a test has moved the engine's clock.
    pub(super) fn read(&self, listed: &FleetDatabase, shift: Duration) -> Option<Report> {
        let (report, since) = self.lock().clone()?;
        let unserved_ms = if report.state.is_served() {
            0
        } else {
            i64::try_from((since.elapsed() + shift).as_millis()).unwrap_or(i64::MAX)
        };

        let name = listed.name().to_owned();
        let place = listed.database().place();
        Some(Report { name, place, unserved_ms, ..report })
    }

    fn lock(&self) -> MutexGuard<'_, Option<(Report, Instant)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Describes an error and its hint in one line, for a report.
pub(super) fn describe(error: &Error) -> String {
    let hint = error.hint().map(|hint| format!("; {hint}")).unwrap_or_default();
    format!("{:.PROBLEM_CHARS_MAX$}{hint:.PROBLEM_CHARS_MAX$}", error.chain())
        .replace(char::is_control, " ")
}
