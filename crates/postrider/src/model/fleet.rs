//! What the processes of a fleet report about its databases, and the overview made from that.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::count::Count;

/// How a database of a fleet is served, from best to worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum DatabaseState {
    /// It has no work, and so neither an engine nor a connection.
    Asleep,
    /// An engine runs for it.
    Awake,
    /// A process is about to take it.
    #[default]
    Starting,
    /// It has work, and waits for connections of its server's budget.
    Waiting,
    /// No process reports on it any more.
    Unserved,
    /// It is unreachable, lacks its schema or declarations, or its engine fails.
    Failing,
}

postrider_core::names!(pub DatabaseState {
    Asleep = "asleep",
    Awake = "awake",
    Starting = "starting",
    Waiting = "waiting",
    Unserved = "unserved",
    Failing = "failing",
});

/// What a visit counted in a database.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Load {
    pub(crate) owed: i64,
    pub(crate) due: i64,
    pub(crate) lag_ms: i64,
    pub(crate) alerts: i64,
}

/// A process's report on one database. It is stored, so fields are only ever added.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Report {
    pub(crate) name: String,
    pub(crate) place: String,
    pub(crate) state: DatabaseState,
    pub(crate) problem: Option<String>,
    pub(crate) unserved_ms: i64,
    pub(crate) load: Load,
}

/// A process of a fleet as it is stored.
pub(crate) struct Reporter {
    pub(crate) name: String,
    pub(crate) service: String,
    pub(crate) list_problem: Option<String>,
    pub(crate) gone_ms: Option<i64>,
    pub(crate) reports: Vec<Report>,
}

/// A database of a fleet, as its processes last saw it.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct DatabaseStatus {
    /// Its name in the fleet.
    pub name: String,
    /// Its address, as `host:port/database`.
    pub place: String,
    /// The worst state among the services that are to serve it.
    pub state: DatabaseState,
    /// Why it is not served. The counts are then those of the last visit.
    pub problem: Option<String>,
    /// How long it has been neither asleep nor awake.
    pub unserved_ms: i64,
    /// The processes that serve it: one of each service.
    pub processes: Vec<String>,
    /// The events that wait for fan-out.
    pub owed: Count,
    /// The jobs that are due and not paused.
    pub due: Count,
    /// How long the oldest of those events, or of the jobs that could start, has waited.
    pub lag_ms: i64,
    /// The number of its active alerts.
    pub alerts: i64,
}

/// A live process of a fleet.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FleetProcess {
    /// Its name; by default, host and process id.
    pub name: String,
    /// An id that is the same for processes with the same handlers, sinks and duties.
    pub service: String,
    /// The number of databases that it serves.
    pub databases: usize,
    /// What it finds wrong with the fleet's list.
    pub list_problem: Option<String>,
}

/// The state of a fleet.
#[derive(Debug, Clone, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FleetOverview {
    /// The listed databases, the worst first.
    pub databases: Vec<DatabaseStatus>,
    /// The live processes, by name.
    pub processes: Vec<FleetProcess>,
}

impl DatabaseState {
    /// Whether its work is done when it is due.
    #[must_use]
    pub fn is_served(self) -> bool {
        self <= Self::Awake
    }

    /// Whether the reporting process owns the database, and can reach it.
    fn is_owned(self) -> bool {
        self.is_served() || self == Self::Waiting
    }
}

impl FleetOverview {
    pub(crate) fn of(reporters: &[Reporter]) -> Self {
        let mut by_name = BTreeMap::<&str, Vec<_>>::new();
        for process in reporters {
            for report in &process.reports {
                by_name.entry(&report.name).or_default().push((process, report));
            }
        }

        let mut databases = Vec::from_iter(by_name.into_values().filter_map(DatabaseStatus::of));
        databases.sort_by_key(|one| {
            let is_broken = one.state >= DatabaseState::Unserved;
            Reverse((is_broken, one.alerts, one.lag_ms, one.state))
        });

        let live = reporters.iter().filter(|process| process.gone_ms.is_none());
        let processes = live.map(|process| FleetProcess {
            name: process.name.clone(),
            service: process.service.clone(),
            databases: process.reports.iter().filter(|report| report.state.is_owned()).count(),
            list_problem: process.list_problem.clone(),
        });
        Self { databases, processes: processes.collect() }
    }
}

impl DatabaseStatus {
    /// Merges the reports on one database. Its state is the worst among the services, and for each
    /// service the best among its processes, because one process that serves it is enough.
    fn of(mut reports: Vec<(&Reporter, &Report)>) -> Option<Self> {
        // Keeps the reports of live processes or, without any, of the process that was last to go.
        let gone_ms = reports.iter().map(|(process, _)| process.gone_ms).min()?;
        reports.retain(|(process, _)| process.gone_ms == gone_ms);

        // Keeps the best report of each service.
        reports
            .sort_by_key(|&(process, one)| (&process.service, one.state, Reverse(one.unserved_ms)));
        reports.dedup_by_key(|&mut (process, _)| &process.service);

        let (_, worst) = reports.iter().max_by_key(|(_, report)| report.state)?;
        let state = gone_ms.map_or(worst.state, |_| DatabaseState::Unserved);
        let owners = reports.iter().filter(|(_, one)| gone_ms.is_none() && one.state.is_owned());

        let problem = match state {
            DatabaseState::Unserved => Some("no process of the fleet runs for it"),
            DatabaseState::Waiting => Some("the connection budget of its server is used up"),
            DatabaseState::Starting => Some("its process has not taken it yet"),
            _ => worst.problem.as_deref(),
        };

        Some(Self {
            name: worst.name.clone(),
            place: worst.place.clone(),
            state,
            problem: problem.map(str::to_owned),
            unserved_ms: gone_ms.unwrap_or(worst.unserved_ms),
            processes: owners.map(|(process, _)| process.name.clone()).collect(),
            owed: Count::of(worst.load.owed),
            due: Count::of(worst.load.due),
            lag_ms: worst.load.lag_ms,
            alerts: worst.load.alerts,
        })
    }
}
