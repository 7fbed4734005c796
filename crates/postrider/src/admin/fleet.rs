//! A fleet as its main database knows it, and the joining of a database.

use serde_json::json;

use super::Admin;
use crate::Error;
use crate::model::attention::{Concern, ConcernKind};
use crate::model::declarations::Declarations;
use crate::model::fleet::{DatabaseState, DatabaseStatus, FleetOverview};
use crate::store::CONCERNS_MAX;

/// How long a database may go unserved before an alert is raised.
const UNSERVED_MAX_MS: i64 = 60_000;

impl Admin {
    /// Returns the state of the fleet whose main database this is; empty if there is none. It reads
    /// the reports of the fleet's processes, so it waits for no other database.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn fleet_overview(&self) -> Result<FleetOverview, Error> {
        self.store.fleet_overview().await
    }

    /// Returns what this database has declared, to compare it with another.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn declarations(&self) -> Result<Declarations, Error> {
        self.store.declarations().await
    }

    /// Gives this database of a fleet the types, subscriptions, job kinds, periodic jobs, queue
    /// limits, retention rules and settings that `main` has and it lacks, in one transaction. No
    /// engine of the fleet serves it before. Returns `false`, and changes nothing, if it has joined
    /// already or does not come from [`crate::Fleet::list`].
    ///
    /// # Errors
    /// [`crate::ErrorKind::Conflict`] if it also lacks endpoints, sources or watches of a plan
    /// file. Apply that file, and call this again.
    pub async fn join_fleet(&self, main: &Self) -> Result<bool, Error> {
        self.store.join_fleet(&main.store).await
    }
}

pub(super) fn concerns(fleet: &FleetOverview) -> Vec<Concern> {
    let problem = fleet.processes.iter().find_map(|process| process.list_problem.as_ref());
    let of_list = problem.map(|reason| {
        let details = json!({"waits_for": "fleet", "reason": reason});
        Concern::new(ConcernKind::UnservedDatabase, "the fleet's list", details)
    });

    let of_databases = fleet.databases.iter().filter_map(of_database);
    of_list.into_iter().chain(of_databases).take(CONCERNS_MAX as usize).collect()
}

fn of_database(database: &DatabaseStatus) -> Option<Concern> {
    let DatabaseStatus { name, state, problem, unserved_ms, alerts, .. } = database;
    let about = format!("database {name}");
    let raises_alert = *unserved_ms > UNSERVED_MAX_MS;

    let (kind, details) = if raises_alert || *state >= DatabaseState::Unserved {
        let details = json!({
            "waits_for": "fleet", "database": name, "reason": problem, "owed_age_ms": unserved_ms,
        });
        (ConcernKind::UnservedDatabase, details)
    } else if *alerts > 0 {
        (ConcernKind::DatabaseAlerts, json!({"database": name, "alerts": alerts}))
    } else {
        return None;
    };

    Some(Concern { raises_alert, ..Concern::new(kind, &about, details) })
}
