//! Table `alert`: one row for each active alert, and the thresholds.

use std::collections::HashSet;

use serde_json::{Map, Value};

use super::Store;
use crate::model::alert::{Alert, AlertCause, AlertLimits};
use crate::model::attention::{Concern, ConcernKind};
use crate::model::count::{COUNT_MAX, Count};
use crate::sql;
use crate::{Error, ErrorKind};

/// The maximum number of alert jobs per statement; the next check continues.
#[cfg(feature = "webhook")]
const ENQUEUE_MAX: i64 = 100;

/// An alert that was raised or cleared.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Transition {
    pub(crate) raised: bool,
    pub(crate) cause: String,
    pub(crate) about: String,
}

impl Store {
    /// The alert thresholds.
    pub(crate) async fn alert_limits(&self) -> Result<AlertLimits, Error> {
        limits(&self.only_row(sql::AlertLimits).await?)
    }

    /// Sets the alert thresholds.
    pub(crate) async fn set_alert_limits(&self, limits: &AlertLimits) -> Result<(), Error> {
        let query = sql::AlertLimitsSet {
            owed_max: &limits.owed_max,
            owed_age_max_s: &limits.owed_age_max_s,
            discarded_max: &limits.discarded_max,
            held_max_s: &limits.held_max_s,
            notifications_max_percent: &limits.notifications_max_percent,
            pinned_max: &limits.pinned_max,
        };
        self.query(query).await?;
        Ok(())
    }

    /// Enqueues a job for each transition not yet sent to the operator's webhook, provided a live
    /// process handles such jobs. Returns the number of jobs.
    #[cfg(feature = "webhook")]
    pub(crate) async fn enqueue_alerts(&self, kind: &str) -> Result<usize, Error> {
        let address = self.pool.database.place();
        let schema = self.schema.name();
        let query = sql::AlertEnqueue {
            kind: &kind,
            limit: &ENQUEUE_MAX,
            database: &address,
            schema: &schema,
        };
        Ok(self.query(query).await?.len())
    }

    /// The number of events kept beyond their retention.
    pub(crate) async fn pinned(&self) -> Result<Count, Error> {
        let row = self.only_row(sql::AlertPinned { count_max: &COUNT_MAX }).await?;
        Ok(Count::of(row.try_get("events")?))
    }

    /// Raises or refreshes the alerts of these concerns, and clears alerts not seen for a minute.
    /// Returns the changes.
    pub(crate) async fn note_alerts(
        &self,
        concerns: &[Concern],
        clock_shift: i64,
    ) -> Result<Vec<Transition>, Error> {
        // Of several concerns with the same cause and subject, only the first raises the alert.
        let mut seen = HashSet::new();
        let alerting: Vec<&Concern> = concerns
            .iter()
            .filter(|one| one.raises_alert && seen.insert((one.kind.cause(), one.about.clone())))
            .collect();

        let causes: Vec<&str> = alerting.iter().map(|one| one.kind.cause().as_str()).collect();
        let abouts: Vec<&str> = alerting.iter().map(|one| one.about.as_str()).collect();
        let details: Vec<Value> =
            alerting.iter().map(|one| Value::Object(one.details.clone())).collect();
        let query = sql::AlertNote {
            causes: &causes,
            abouts: &abouts,
            details: &details,
            examined_shift: &clock_shift,
        };

        let rows = self.query(query).await?;
        rows.iter()
            .map(|row| {
                let raised = row.try_get::<_, &str>("change")? == "raised";
                Ok(Transition {
                    raised,
                    cause: row.try_get("cause")?,
                    about: row.try_get("about")?,
                })
            })
            .collect()
    }

    /// The active alerts, and optionally the cleared alerts.
    pub(crate) async fn alerts(&self, cleared: bool, limit: i64) -> Result<Vec<Alert>, Error> {
        let rows = self.query(sql::AlertList { includes_cleared: &cleared, limit: &limit }).await?;
        rows.iter().map(alert).collect()
    }

    /// A page of alerts, newest first.
    pub(crate) async fn alert_page(
        &self,
        cleared: bool,
        before: Option<i64>,
        limit: i64,
    ) -> Result<Vec<Alert>, Error> {
        let query = sql::AlertPage { includes_cleared: &cleared, before: &before, limit: &limit };
        self.query(query).await?.iter().map(alert).collect()
    }
}

pub(super) fn limits(row: &tokio_postgres::Row) -> Result<AlertLimits, Error> {
    Ok(AlertLimits {
        owed_max: row.try_get("alert_owed_max")?,
        owed_age_max_s: row.try_get("alert_owed_age_max_s")?,
        discarded_max: row.try_get("alert_discarded_max")?,
        held_max_s: row.try_get("alert_held_max_s")?,
        notifications_max_percent: row.try_get("alert_notifications_max_percent")?,
        pinned_max: row.try_get("alert_pinned_max")?,
    })
}

fn alert(row: &tokio_postgres::Row) -> Result<Alert, Error> {
    let word: &str = row.try_get("cause")?;
    let unknown = || Error::new(ErrorKind::Bug, format!("unknown alert cause `{word}`"));
    let cause = AlertCause::parse(word).ok_or_else(unknown)?;

    let about: String = row.try_get("about")?;
    let details: Map<String, Value> = match row.try_get("details")? {
        Value::Object(details) => details,
        _ => Map::new(),
    };
    let kind = ConcernKind::of_alert(cause, &details);

    Ok(Alert {
        id: row.try_get("id")?,
        cause,
        found: kind.sentence(&about, &details),
        about,
        advice: kind.advice(&details),
        details,
        raised_at: row.try_get("raised_at")?,
        seen_at: row.try_get("seen_at")?,
        cleared_at: row.try_get("cleared_at")?,
    })
}
