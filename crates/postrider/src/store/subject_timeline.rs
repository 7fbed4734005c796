//! Tables `event`, `job`, `job_history` and `job_step`: the searches of a subject's timeline.

use time::OffsetDateTime;
use tokio_postgres::Row;

use super::Store;
use crate::model::subject_timeline::{TimelineEntry, TimelineFilter, TimelineKind};
use crate::{Error, sql};

/// The most endpoints that are tried for an event, from each source of candidates.
const ENDPOINTS_MAX: i64 = 500;

/// What one search has found, newest first, with one more than the limit if there is another page.
#[derive(Debug)]
pub(crate) struct Found<T> {
    pub(crate) items: Vec<T>,
    /// The lowest seq or job id that was searched, if the search was cut short.
    pub(crate) down_to: Option<i64>,
    pub(crate) is_indexed: bool,
}

/// A job, and what decides how a timeline shows it.
#[derive(Debug)]
pub(crate) struct TimelineJob {
    pub(crate) id: i64,
    pub(crate) entry: TimelineEntry,
    pub(crate) key: Option<String>,
    pub(crate) sink: String,
    pub(crate) attempt: i32,
    pub(crate) has_steps: bool,
    /// When the job of a timer is due, or has started.
    pub(crate) timer: Option<String>,
}

impl Store {
    /// The subject's events below a seq. Also returns the time of the event at `down_to`.
    pub(crate) async fn timeline_events(
        &self,
        filter: &TimelineFilter,
        before: i64,
    ) -> Result<(Found<TimelineEntry>, Option<OffsetDateTime>), Error> {
        let query = sql::TimelineEvents {
            subject: &filter.subject,
            tenant: &filter.tenant,
            before: &before,
            scan_max: &filter.look_max,
            rows_max: &(filter.limit + 1),
        };

        let mut found = Found { items: Vec::new(), down_to: None, is_indexed: false };
        let mut looked_back_to = None;
        for row in &self.query(query).await? {
            found.down_to = row.try_get("down_to")?;
            found.is_indexed = row.try_get("is_indexed")?;
            looked_back_to = row.try_get("looked_back_to")?;
            found.items.extend(event(row)?);
        }
        Ok((found, looked_back_to))
    }

    /// The jobs below an id whose key is the subject. Also returns whether it has too many to read.
    pub(crate) async fn timeline_keyed_jobs(
        &self,
        filter: &TimelineFilter,
        before: i64,
    ) -> Result<(Found<i64>, bool), Error> {
        let query = sql::TimelineKeyedJobs {
            key: &filter.subject,
            tenant: &filter.tenant,
            before: &before,
            scan_max: &filter.look_max,
            rows_max: &(filter.limit + 1),
        };
        let row = self.only_row(query).await?;
        let found = Found { items: row.try_get("job_ids")?, down_to: None, is_indexed: true };
        Ok((found, row.try_get("is_cut")?))
    }

    /// The jobs below an id that wait or have waited for the subject.
    pub(crate) async fn timeline_waiting_jobs(
        &self,
        filter: &TimelineFilter,
        before: i64,
    ) -> Result<Found<i64>, Error> {
        let query = sql::TimelineWaitingJobs {
            subject: &filter.subject,
            tenant: &filter.tenant,
            before: &before,
            scan_max: &filter.look_max,
            rows_max: &(filter.limit + 1),
        };
        let row = self.only_row(query).await?;
        Ok(Found {
            items: row.try_get("job_ids")?,
            down_to: row.try_get("down_to")?,
            is_indexed: row.try_get("is_indexed")?,
        })
    }

    /// Pairs of an event's seq and a job that delivers it, up to `deliveries_max` for each event.
    /// Also tells whether a tenant has more endpoints than were tried.
    pub(crate) async fn timeline_deliveries(
        &self,
        events: &[TimelineEntry],
        deliveries_max: i64,
    ) -> Result<(Vec<(i64, i64)>, bool), Error> {
        if events.is_empty() {
            return Ok((Vec::new(), false));
        }

        let (seqs, times): (Vec<i64>, Vec<OffsetDateTime>) =
            events.iter().filter_map(|event| Some((event.event_seq?, event.at))).unzip();
        let query = sql::TimelineDeliveries {
            seqs: &seqs,
            times: &times,
            endpoints_max: &ENDPOINTS_MAX,
            deliveries_max: &deliveries_max,
        };

        let mut deliveries = Vec::new();
        let mut has_untried_endpoints = false;
        for row in self.query(query).await? {
            deliveries.push((row.try_get("seq")?, row.try_get("job_id")?));
            has_untried_endpoints |= row.try_get::<_, bool>("has_untried_endpoints")?;
        }
        Ok((deliveries, has_untried_endpoints))
    }

    /// Reads jobs, newest first, omitting those that were deleted.
    pub(crate) async fn timeline_jobs(&self, ids: &[i64]) -> Result<Vec<TimelineJob>, Error> {
        if ids.is_empty() {
            return Ok(Vec::new());
        }
        self.query(sql::TimelineJobs { job_ids: &ids }).await?.iter().map(job).collect()
    }
}

fn event(row: &Row) -> Result<Option<TimelineEntry>, Error> {
    let Some(seq) = row.try_get::<_, Option<i64>>("seq")? else { return Ok(None) };
    let is_incoming: bool = row.try_get("is_incoming")?;
    let table: Option<String> = row.try_get("watched_table")?;
    let (kind, detail) = match table {
        _ if is_incoming => (TimelineKind::IncomingWebhook, None),
        Some(table) => {
            let operation: Option<&str> = row.try_get("operation")?;
            let detail = format!("{} in {table}", operation.unwrap_or("changed"));
            (TimelineKind::RowChange, Some(detail))
        }
        None => (TimelineKind::Event, None),
    };

    let at = row.try_get("occurred_at")?;
    Ok(Some(TimelineEntry {
        tenant: row.try_get("tenant")?,
        detail,
        changed_columns: row.try_get("changed_columns")?,
        event_seq: Some(seq),
        ..TimelineEntry::new(at, kind, row.try_get("type")?, row.try_get("state")?)
    }))
}

fn job(row: &Row) -> Result<TimelineJob, Error> {
    let id: i64 = row.try_get("id")?;
    let at: OffsetDateTime = row.try_get("created_at")?;
    let finished_at: Option<OffsetDateTime> = row.try_get("finished_at")?;
    let duration = finished_at.map(|end| (end - at).whole_milliseconds().max(0));

    let entry = TimelineEntry {
        tenant: row.try_get("tenant")?,
        duration_ms: duration.and_then(|ms| i64::try_from(ms).ok()),
        event_seq: row.try_get("event_seq")?,
        job_id: Some(id),
        error: row.try_get("error")?,
        ..TimelineEntry::new(at, TimelineKind::Job, row.try_get("name")?, row.try_get("shown")?)
    };
    Ok(TimelineJob {
        id,
        entry,
        key: row.try_get("key")?,
        sink: row.try_get("sink")?,
        attempt: row.try_get("attempt")?,
        has_steps: row.try_get("has_steps")?,
        timer: row.try_get("timer")?,
    })
}
