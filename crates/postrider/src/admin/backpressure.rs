//! Backpressure: limits at which recording fails with [`ErrorKind::Backpressure`].
//!
//! `sql/functions/core/recording/backpressure.sql` explains how they are enforced.

use serde_json::json;

use super::Admin;
use crate::model::attention::{Concern, ConcernKind};
use crate::model::backpressure::{BacklogLimit, BacklogScope, BacklogState};
use crate::{Error, ErrorKind};

impl Admin {
    /// Returns the backlog limits with their latest measurements.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn backlog_limits(&self) -> Result<Vec<BacklogLimit>, Error> {
        self.store.backlog_limits().await
    }

    /// Refuses new events of a tenant or type once `backlog_max` of them await fan-out or delivery.
    /// Measures the backlog now; engines then do so every few seconds, so a burst can exceed the
    /// limit.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for an invalid name, a limit outside 1 to 1,000,000, or more than
    /// 1,000 limits; [`ErrorKind::UndeclaredType`].
    pub async fn limit_backlog(
        &self,
        scope: BacklogScope,
        name: &str,
        backlog_max: i32,
    ) -> Result<BacklogLimit, Error> {
        let store = self.store.acting("backpressure.set", format!("{}/{name}", scope.as_str()));
        store.put_backlog_limit(scope, name, Some(backlog_max)).await?;
        let mut limits = self.backlog_limits().await?.into_iter();
        limits
            .find(|one| one.scope == scope && one.name == name)
            .ok_or_else(|| missing(scope, name))
    }

    /// Removes a backlog limit, with immediate effect.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] if there is no such limit.
    pub async fn remove_backlog_limit(&self, scope: BacklogScope, name: &str) -> Result<(), Error> {
        let store = self.store.acting("backpressure.remove", format!("{}/{name}", scope.as_str()));
        let existed = store.put_backlog_limit(scope, name, None).await?;
        if existed { Ok(()) } else { Err(missing(scope, name)) }
    }
}

fn missing(scope: BacklogScope, name: &str) -> Error {
    Error::new(ErrorKind::NotFound, format!("the {} `{name}` has no backlog limit", scope.as_str()))
        .with_hint("see: postrider backpressure list")
}

/// Returns the concerns about limits that refuse events or are not enforced, up to 100.
pub(super) fn concerns(limits: &[BacklogLimit]) -> Vec<Concern> {
    let concern = |limit: &BacklogLimit| {
        let (kind, raises_alert) = match limit.state {
            BacklogState::Accepting => return None,
            BacklogState::Refusing => (ConcernKind::RefusedEvents, true),
            BacklogState::Unmeasured => (ConcernKind::UnmeasuredBacklog, false),
        };

        let scope = limit.scope.as_str();
        let name = &limit.name;
        let details = json!({"owed": limit.backlog, "limit": limit.backlog_max, scope: name});
        Some(Concern { raises_alert, ..Concern::new(kind, &format!("{scope} {name}"), details) })
    };
    limits.iter().filter_map(concern).take(100).collect()
}
