//! The health of the engine's loops. A loop is failing from its first error to its next success.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};
use std::time::{Instant, SystemTime};

use crate::{Error, ErrorKind};

/// An independently running part of the engine.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[non_exhaustive]
pub enum Part {
    /// Turns owed events into jobs.
    Relay,
    /// Claims jobs for the handlers of this process.
    Claims,
    /// Writes the outcomes of attempts.
    Settles,
    /// Renews this process's lease. Once it expires, no job starts and other processes may take
    /// over.
    Lease,
    /// Recovers the jobs of dead processes.
    Rescue,
    /// Creates partitions and drops data that is past its retention.
    Housekeeping,
    /// Takes samples and raises alerts.
    Alerts,
    /// Turns events into deliveries to endpoints.
    Endpoints,
    /// Receives notifications. While the listener is down, events are found by polling.
    Listener,
    /// Wakes the jobs whose event has come, and finishes groups.
    Waits,
    /// Serves the databases of a fleet. It fails while a database, or the list of them, does.
    Fleet,
}

postrider_core::names!(pub Part {
    Relay = "relay",
    Claims = "claims",
    Settles = "settles",
    Lease = "lease",
    Rescue = "rescue",
    Housekeeping = "housekeeping",
    Alerts = "alerts",
    Endpoints = "endpoints",
    Listener = "listener",
    Waits = "waits",
    Fleet = "fleet",
});

impl Part {
    /// Every part.
    pub fn all() -> impl Iterator<Item = Self> {
        Self::VARIANTS.into_iter()
    }

    /// The parts of the first release; see [`Part::all`].
    pub const ALL: [Self; 8] = [
        Self::Relay,
        Self::Claims,
        Self::Settles,
        Self::Lease,
        Self::Rescue,
        Self::Housekeeping,
        Self::Alerts,
        Self::Listener,
    ];
}

impl fmt::Display for Part {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// A part that is currently failing. The part keeps retrying.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Trouble {
    /// The failing part.
    pub part: Part,
    /// When the failures began, by this process's clock.
    pub since: SystemTime,
    /// The most recent error.
    pub error: String,
}

/// The health of an engine, from [`crate::Observer::health`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Health {
    /// The failing parts; empty if the engine is healthy.
    pub troubles: Vec<Trouble>,
}

impl Health {
    /// Whether every part is working.
    ///
    /// ```
    /// assert!(postrider::Health::default().is_well());
    /// ```
    #[must_use]
    pub fn is_well(&self) -> bool {
        self.troubles.is_empty()
    }

    /// Whether `part` is currently failing.
    #[must_use]
    pub fn is_in_trouble(&self, part: Part) -> bool {
        self.troubles.iter().any(|trouble| trouble.part == part)
    }
}

/// The registry in which the engine's loops report their status.
#[derive(Debug, Default)]
pub(crate) struct HealthRegistry(Mutex<State>);

#[derive(Debug, Default)]
struct State {
    troubles: BTreeMap<Part, Trouble>,
    /// When the database was last unreachable.
    away_at: Option<Instant>,
}

impl HealthRegistry {
    /// Records a part's success or failure.
    pub(crate) fn note<T>(&self, part: Part, outcome: &Result<T, Error>) {
        match outcome {
            Ok(_) => self.set_ok(part),
            Err(error) => self.failed(part, error),
        }
    }

    /// Records a failure, and whether it indicates a database outage.
    pub(crate) fn failed(&self, part: Part, error: &Error) {
        if error.kind() == ErrorKind::Unreachable {
            let mut state = self.lock();
            // The parts that run jobs always show an outage. Another part shows one only by its
            // first failure, because it may use a separate connection that stays down for days.
            let is_for_work = matches!(part, Part::Claims | Part::Settles | Part::Lease);
            if is_for_work || !state.troubles.contains_key(&part) {
                state.away_at = Some(Instant::now());
            }
        }
        self.set_failing(part, error.chain());
    }

    /// Whether the database was unreachable at any time since `moment`.
    pub(crate) fn was_away_since(&self, moment: Instant) -> bool {
        self.lock().away_at.is_some_and(|away_at| away_at >= moment)
    }

    /// Marks a part as working.
    pub(crate) fn set_ok(&self, part: Part) {
        if self.lock().troubles.remove(&part).is_some() {
            tracing::info!(part = part.as_str(), "working again");
        }
    }

    /// Marks a part as failing.
    pub(crate) fn set_failing(&self, part: Part, error: String) {
        let troubles = &mut self.lock().troubles;
        let since = troubles.get(&part).map_or_else(SystemTime::now, |state| state.since);
        troubles.insert(part, Trouble { part, since, error });
    }

    pub(crate) fn snapshot(&self) -> Health {
        Health { troubles: self.lock().troubles.values().cloned().collect() }
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, State> {
        // A panic cannot leave the map inconsistent.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn trouble_lasts_from_the_first_failure_to_the_next_success_and_tells_the_last_error() {
        let health = HealthRegistry::default();
        assert!(health.snapshot().is_well());
        health.set_failing(Part::Relay, "one".into());
        let first = health.snapshot().troubles;

        health.set_failing(Part::Relay, "two".into());
        let second = health.snapshot();
        assert_eq!((second.troubles[0].since, second.troubles.len()), (first[0].since, 1));
        assert_eq!(second.troubles[0].error, "two");
        assert!(second.is_in_trouble(Part::Relay) && !second.is_in_trouble(Part::Lease));

        health.set_ok(Part::Relay);
        assert!(health.snapshot().is_well());
    }

    #[test]
    fn it_is_known_when_the_database_was_away() {
        let health = HealthRegistry::default();
        let before = Instant::now();
        health.failed(Part::Relay, &Error::new(ErrorKind::Database, "refused"));
        assert!(!health.was_away_since(before));

        let gone = Error::new(ErrorKind::Unreachable, "gone");
        health.failed(Part::Relay, &gone);
        assert!(!health.was_away_since(before), "it has failed for long, for reasons of its own");

        health.failed(Part::Claims, &gone);
        health.set_ok(Part::Claims);
        assert!(health.was_away_since(before));
        assert!(!health.was_away_since(Instant::now() + std::time::Duration::from_secs(1)));
    }
}
