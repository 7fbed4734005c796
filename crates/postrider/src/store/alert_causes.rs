//! The queries for concerns about jobs, endpoints and adoptions, which cause alerts when they last.

use serde_json::json;
use tokio_postgres::Row;

use super::Store;
use crate::Error;
use crate::model::alert::AlertLimits;
use crate::model::attention::{Concern, ConcernKind, Discards};
use crate::model::count::{COUNT_MAX, Count};
use crate::sql;

/// The maximum number of concerns of each kind.
pub(crate) const CONCERNS_MAX: i32 = 100;
/// Jobs that have been due for less time may just be waiting for a restart or the next pull.
const UNHANDLED_AFTER_MS: i64 = 30_000;

/// The subscriptions and kinds to examine.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Examined<'a> {
    /// `None` for all.
    pub(crate) name: Option<&'a str>,
    /// The maximum number of concerns of each kind.
    pub(crate) each_max: i64,
}

impl Examined<'_> {
    /// All of them, for a summary of the whole instance.
    pub(crate) const SUMMARY: Self = Self { name: None, each_max: CONCERNS_MAX as i64 };
}

/// The thresholds of alerts, and for each place whether anything there could need attention.
pub(crate) struct AlertSurvey {
    pub(crate) limits: AlertLimits,
    /// The used part of the server's notification queue, from 0 to 1.
    pub(crate) notification_queue_usage: f64,
    pub(crate) stalls: bool,
    pub(crate) discards: bool,
    pub(crate) sinks: bool,
    pub(crate) adoptions: bool,
    pub(crate) backlog_limits: bool,
    pub(crate) endpoints: bool,
    pub(crate) erasures: bool,
    pub(crate) fleet: bool,
    pub(crate) moves: bool,
    pub(crate) sources: bool,
    pub(crate) waits: bool,
    pub(crate) cycles: bool,
    pub(crate) held_jobs: bool,
    pub(crate) watches: bool,
    pub(crate) snapshots: bool,
    pub(crate) pinned: bool,
}

impl Store {
    pub(crate) async fn alert_survey(&self) -> Result<AlertSurvey, Error> {
        let row = self.only_row(sql::AlertSurvey).await?;
        Ok(AlertSurvey {
            limits: super::alert::limits(&row)?,
            notification_queue_usage: row.try_get("notification_queue_usage")?,
            stalls: row.try_get("stalls")?,
            discards: row.try_get("discards")?,
            sinks: row.try_get("sinks")?,
            adoptions: row.try_get("adoptions")?,
            backlog_limits: row.try_get("backlog_limits")?,
            endpoints: row.try_get("endpoints")?,
            erasures: row.try_get("erasures")?,
            fleet: row.try_get("fleet")?,
            moves: row.try_get("moves")?,
            sources: row.try_get("sources")?,
            waits: row.try_get("waits")?,
            cycles: row.try_get("cycles")?,
            held_jobs: row.try_get("held_jobs")?,
            watches: row.try_get("watches")?,
            snapshots: row.try_get("snapshots")?,
            pinned: row.try_get("pinned")?,
        })
    }

    /// The subscriptions and kinds that have discarded jobs, most recent first.
    pub(crate) async fn discarded(
        &self,
        of: Examined<'_>,
    ) -> Result<Vec<(Concern, Discards)>, Error> {
        let query = sql::AlertDiscarded {
            count_max: &COUNT_MAX,
            limit: &of.each_max,
            subscription: &of.name,
        };

        let rows = self.query(query).await?;
        let read = |row: &Row| {
            let name = row.try_get("subscription")?;
            let jobs = Count::of(row.try_get("jobs")?);
            let mut details = json!({"jobs": jobs.at_least, "more": !jobs.exact});
            if row.try_get("has_left_children")? {
                details["parent_moved_on"] = true.into();
            }
            if row.try_get("is_out_of_order")? {
                details["out_of_order"] = true.into();
            }

            let concern = with_job(Concern::new(ConcernKind::DiscardedJobs, name, details), row)?;
            Ok((concern, Discards { jobs, is_recent: row.try_get("is_recent")? }))
        };
        rows.iter().map(read).collect()
    }

    /// The subscriptions and kinds whose jobs are unhandled, held or failing. The first two raise
    /// an alert after `alert_after_ms`; failing jobs raise one only once they are discarded.
    pub(crate) async fn stalled(
        &self,
        of: Examined<'_>,
        alert_after_ms: i64,
    ) -> Result<Vec<Concern>, Error> {
        let query = sql::AlertStalled { limit: &of.each_max, subscription: &of.name };

        let mut concerns = Vec::new();
        for row in &self.query(query).await? {
            let name: &str = row.try_get("name")?;
            let sink: &str = row.try_get("sink")?;
            let lasts_ms: i64 = row.try_get("lasts_ms")?;

            // Counts from when the handler went missing, because the backlog may be much older.
            let unhandled_ms: Option<i64> = row.try_get("unhandled_ms")?;
            let stalled_ms = unhandled_ms.map_or(lasts_ms, |ms| ms.min(lasts_ms));
            let is_webhook = sink == "webhook" || name == "webhook.delivery";

            let (kind, waits_for) = match row.try_get::<_, &str>("stall")? {
                "failing" => (ConcernKind::FailingJobs, "retry"),
                "held" => (ConcernKind::HeldKeys, "key"),
                _ if stalled_ms < UNHANDLED_AFTER_MS.min(alert_after_ms) => continue,
                _ if sink == "pull" => (ConcernKind::UnhandledJobs, "pull"),
                _ if is_webhook => (ConcernKind::UnhandledJobs, "webhooks"),
                _ => (ConcernKind::UnhandledJobs, "handler"),
            };

            let mut details = json!({"waits_for": waits_for, "owed_age_ms": lasts_ms});
            if waits_for == "handler" && sink != "handler" {
                details["needed_sink"] = sink.into();
            }

            let raises_alert = kind != ConcernKind::FailingJobs && stalled_ms > alert_after_ms;
            let concern = Concern { raises_alert, ..Concern::new(kind, name, details) };
            concerns.push(with_job(concern, row)?);
        }
        Ok(concerns)
    }

    /// The subscriptions and kinds with jobs that differ from their records.
    pub(crate) async fn held_jobs(&self) -> Result<Vec<Concern>, Error> {
        let query = sql::AlertHeldJobs { count_max: &COUNT_MAX, limit: &CONCERNS_MAX };
        let read = |row: &Row| {
            let name: &str = row.try_get("subscription")?;
            let details = json!({
                "waits_for": "code",
                "subscription": name,
                "jobs": row.try_get::<_, i64>("jobs")?,
                "more": row.try_get::<_, bool>("is_cut")?,
                "needed_version": row.try_get::<_, Option<i32>>("needed_version")?,
                "owed_age_ms": row.try_get::<_, i64>("lasts_ms")?,
            });

            // Another alert of the same cause may be about the name alone.
            let concern = Concern::new(ConcernKind::HeldJobs, &format!("code of {name}"), details);
            Ok(Concern { job_id: row.try_get("job_id")?, ..concern })
        };
        self.query(query).await?.iter().map(read).collect()
    }

    /// The parents that wait for each other's keys.
    pub(crate) async fn wait_cycles(&self) -> Result<Vec<Concern>, Error> {
        let rows = self.query(sql::AlertWaitCycles { limit: &Examined::SUMMARY.each_max }).await?;
        let read = |row: &Row| {
            let jobs: Vec<i64> = row.try_get("jobs")?;
            let lasts_ms: i64 = row.try_get("lasts_ms")?;
            let job_id = jobs.first().copied();

            // `cycle` gives the alert its kind. Its receivers also get `waits_for`, as released.
            let details = json!({"waits_for": "key", "cycle": jobs, "owed_age_ms": lasts_ms});
            let about = format!("job {}", job_id.unwrap_or_default());
            Ok(Concern { job_id, ..Concern::new(ConcernKind::WaitCycle, &about, details) })
        };
        rows.iter().map(read).collect()
    }

    /// The adopted tables with rows that will not become events until an operator acts.
    pub(crate) async fn stalled_adoptions(&self) -> Result<Vec<Concern>, Error> {
        let query = sql::AlertAdoptions { count_max: &COUNT_MAX, limit: &CONCERNS_MAX };
        self.query(query).await?.iter().map(adoption).collect()
    }

    /// The unfinished move of a tenant. It raises an alert after `alert_after_ms`.
    pub(crate) async fn unfinished_move(
        &self,
        alert_after_ms: i64,
    ) -> Result<Option<Concern>, Error> {
        let rows = self.query(sql::AlertMove).await?;
        let Some(row) = rows.first() else { return Ok(None) };

        let text = |name: &str| row.try_get::<_, &str>(name);
        let lasts_ms: i64 = row.try_get("lasts_ms")?;
        let details = json!({
            "waits_for": "move",
            "owed_age_ms": lasts_ms,
            "tenant": text("tenant")?,
            "from": text("source")?,
            "to": text("target")?,
        });
        let concern = Concern::new(ConcernKind::UnfinishedMove, "tenant move", details);
        Ok(Some(Concern { raises_alert: lasts_ms > alert_after_ms, ..concern }))
    }

    /// The endpoints of one or all tenants that were disabled for failing, or are failing.
    pub(crate) async fn endpoint_concerns(
        &self,
        tenant: Option<&str>,
    ) -> Result<Vec<Concern>, Error> {
        let query = sql::AlertEndpoints { limit: &i64::from(CONCERNS_MAX), tenant: &tenant };
        self.query(query).await?.iter().map(endpoint).collect()
    }
}

fn with_job(concern: Concern, row: &Row) -> Result<Concern, Error> {
    Ok(Concern { job_id: row.try_get("job_id")?, error: row.try_get("error")?, ..concern })
}

fn adoption(row: &Row) -> Result<Concern, Error> {
    let stall: &str = row.try_get("stall")?;
    let events = Count::of(row.try_get("events")?);
    let details = json!({"adoption": stall, "events": events.at_least, "more": !events.exact});
    Ok(Concern::new(ConcernKind::StalledAdoption, row.try_get("name")?, details))
}

fn endpoint(row: &Row) -> Result<Concern, Error> {
    let id: i64 = row.try_get("id")?;
    let percent: i16 = row.try_get("percent")?;
    let lasts_ms: Option<i64> = row.try_get("lasts_ms")?;
    let text = |name: &str| row.try_get::<_, Option<String>>(name);

    let details = json!({
        "url": text("url")?,
        "label": text("label")?,
        "tenant": text("tenant")?,
        "reason": text("reason")?,
        "percent": percent,
        "lasts_ms": lasts_ms,
    });

    let kind = match percent {
        100 => ConcernKind::DisabledEndpoint,
        _ => ConcernKind::FailingEndpoint,
    };
    let concern = Concern::new(kind, &id.to_string(), details);
    Ok(Concern { raises_alert: row.try_get("is_lasting")?, ..concern })
}
