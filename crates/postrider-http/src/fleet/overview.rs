//! One page of a fleet's overview, for the API and the panel.

use std::collections::BTreeMap;

use postrider::admin::{DatabaseState, DatabaseStatus, FleetProcess, PAGE_MAX};
use serde::{Deserialize, Serialize};

use crate::{Problem, RedactedAdmin};

/// Which databases of a fleet to list.
#[derive(Debug, Default, Deserialize)]
#[cfg_attr(feature = "schemas", derive(utoipa::IntoParams), into_params(parameter_in = Query))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct FleetFilter {
    /// Filter by a part of the name or the address.
    pub name: Option<String>,
    /// `failing`, `unserved`, `waiting`, `starting`, `awake` or `asleep`.
    pub state: Option<String>,
    /// The `next` value of the previous page.
    pub after: Option<usize>,
    /// The maximum number of items.
    #[cfg_attr(feature = "schemas", param(minimum = 1, maximum = 1000, default = 50))]
    pub limit: Option<i64>,
}

/// A page of a fleet's databases, and its processes.
#[derive(Debug, Serialize)]
#[cfg_attr(feature = "schemas", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct FleetPage {
    /// The listed databases, the worst first. The order can change between pages.
    pub databases: Vec<DatabaseStatus>,
    /// Pass this as `after` to get the next page; null at the end.
    pub next: Option<usize>,
    /// The number of databases in each state, among those that match `name`.
    pub states: BTreeMap<String, i64>,
    /// The live processes, by name.
    pub processes: Vec<FleetProcess>,
}

impl FleetPage {
    /// The states of a database, from worst to best.
    pub const STATES: [DatabaseState; 6] = {
        use DatabaseState::{Asleep, Awake, Failing, Starting, Unserved, Waiting};
        [Failing, Unserved, Waiting, Starting, Awake, Asleep]
    };

    /// Reads a page from the fleet's main database.
    ///
    /// # Errors
    /// 400 for an unknown state or a limit out of range, or any database error.
    pub async fn read_with(main: &RedactedAdmin, filter: &FleetFilter) -> Result<Self, Problem> {
        let limit = limit(filter.limit)?;
        let names = Self::STATES.map(DatabaseState::as_str);
        let state = given(&filter.state);
        if state.is_some_and(|state| !names.contains(&state)) {
            let detail = format!("state: must be one of {}", names.join(", "));
            return Err(Problem::invalid("state", detail));
        }

        let overview = main.fleet_overview().await?;
        let mut all = overview.databases;
        let part = given(&filter.name).unwrap_or_default();
        all.retain(|one| one.name.contains(part) || one.place.contains(part));

        let count = |name| all.iter().map(|one| i64::from(one.state.as_str() == name)).sum();
        let states = names.map(|name| (name.to_owned(), count(name))).into();

        all.retain(|one| state.is_none_or(|state| one.state.as_str() == state));
        let after = filter.after.unwrap_or(0);
        let next = after.checked_add(limit).filter(|next| *next < all.len());
        let databases = all.into_iter().skip(after).take(limit).collect();
        Ok(Self { databases, next, states, processes: overview.processes })
    }
}

/// Treats an empty filter as missing.
pub(super) fn given(text: &Option<String>) -> Option<&str> {
    text.as_deref().filter(|text| !text.is_empty())
}

pub(super) fn limit(limit: Option<i64>) -> Result<usize, Problem> {
    match limit.unwrap_or(50) {
        limit @ 1..=PAGE_MAX => Ok(limit as usize),
        _ => Err(Problem::invalid("limit", format!("limit: must be between 1 and {PAGE_MAX}"))),
    }
}
