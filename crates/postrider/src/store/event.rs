//! Table `event`: listing, reading, requeuing and skipping events.
//!
//! Like a fan-out, a skip holds the routing lock in share mode, so retention waits for it.

use std::collections::BTreeMap;

use postrider_core::Payload;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use tokio_postgres::Row;
use tokio_postgres::types::Json;
use uuid::Uuid;

use super::{Store, check_time};
use crate::model::event::{
    EventFilter, EventJob, EventRef, EventSearch, EventState, EventSummary, FanoutFailure,
};
use crate::sql::{self, Query};
use crate::{Error, ErrorKind, Event, JobState};

/// The number of rows that a bounded search by error scans in each table.
const ERROR_SCAN_MAX: i64 = 50_000;

/// An event and its fan-out status.
#[derive(Debug, Clone)]
pub(crate) struct FoundEvent {
    pub(crate) seq: i64,
    pub(crate) occurred_at: OffsetDateTime,
    pub(crate) state: EventState,
    pub(crate) fanned_out_at: Option<OffsetDateTime>,
    pub(crate) routing_version: Option<i64>,
    attempts: Option<i32>,
    retry_at: Option<OffsetDateTime>,
    poisoned_at: Option<OffsetDateTime>,
    last_error: Option<String>,
}

impl FoundEvent {
    /// The fan-out failure of a failing or poisoned event.
    pub(crate) fn failure(&self) -> Option<FanoutFailure> {
        let retry_at = self.retry_at;
        let poisoned_at = self.poisoned_at;
        let last_error = self.last_error.clone();
        Some(FanoutFailure { attempts: self.attempts?, retry_at, poisoned_at, last_error })
    }
}

impl Store {
    /// A page of events, newest first, plus an extra row if another page follows. Also returns
    /// where the scan stopped, if it was cut short.
    pub(crate) async fn events(
        &self,
        filter: &EventFilter,
        search: &EventSearch,
    ) -> Result<(Vec<EventSummary>, Option<i64>), Error> {
        let scanned_to = match filter.look_max {
            Some(most) if search.error.is_none() && (searches(filter) || search.key.is_some()) => {
                let query = sql::EventScanBound { before: &filter.before, scan_max: &most };
                self.only_row(query).await?.try_get("down_to")?
            }
            _ => None,
        };

        check_time("since", filter.since)?;
        let event_page = sql::EventPage {
            before: &filter.before,
            type_regex: &filter.type_glob.as_ref().map(postrider_core::Glob::to_regex),
            tenant: &filter.tenant,
            subject: &filter.subject,
            state: &filter.state.map(EventState::as_str),
            since: &filter.since,
            limit: &(filter.limit + 1),
            down_to: &scanned_to,
            key: &search.key,
        };
        let scan_max = &filter.look_max.map(|_| ERROR_SCAN_MAX);

        let query: Query<'_> = match (&search.error, filter.state) {
            (Some(error), _) => sql::EventPageError { event_page, error, scan_max }.into(),
            (None, Some(EventState::Owed)) => sql::EventPageOwed { event_page }.into(),
            (None, Some(EventState::Failing | EventState::Poisoned)) => {
                sql::EventPageFailed { event_page }.into()
            }
            (None, Some(EventState::FannedOut | EventState::Skipped) | None) => {
                sql::EventPageAny { event_page }.into()
            }
        };
        let rows = self.query(query).await?;
        Ok((rows.iter().map(summary).collect::<Result<_, Error>>()?, scanned_to))
    }

    /// Whether there are more failures than a bounded search by error scans.
    pub(crate) async fn is_error_search_cut(&self) -> Result<bool, Error> {
        let row = self.only_row(sql::EventErrorsCut { scan_max: &ERROR_SCAN_MAX }).await?;
        Ok(row.try_get("is_cut")?)
    }

    /// Finds an event.
    pub(crate) async fn find_event(&self, event: EventRef) -> Result<Option<FoundEvent>, Error> {
        let (id, seq): (Option<Uuid>, Option<i64>) = match event {
            EventRef::Id(id) => (Some(id), None),
            EventRef::Seq(seq) => (None, Some(seq)),
        };

        let rows = self.query(sql::EventFind { id: &id, seq: &seq }).await?;
        rows.first().map(found).transpose()
    }

    /// The event itself, unless its row is gone.
    pub(crate) async fn read_event(&self, found: &FoundEvent) -> Result<Option<Event>, Error> {
        let query = sql::EventRead { seq: &found.seq, occurred_at: &found.occurred_at };
        let rows = self.query(query).await?;
        rows.first().map(event).transpose()
    }

    /// The jobs that the event's fan-out created.
    pub(crate) async fn jobs_of_event(&self, found: &FoundEvent) -> Result<Vec<EventJob>, Error> {
        let query = sql::EventJobs { seq: &found.seq, occurred_at: &found.occurred_at };
        let rows = self.query(query).await?;
        rows.iter()
            .map(|row| {
                let state: Option<&str> = row.try_get("state")?;
                Ok(EventJob {
                    subscription: row.try_get("subscription")?,
                    job_id: row.try_get("job_id")?,
                    state: JobState::ALL.into_iter().find(|known| Some(known.as_str()) == state),
                    coalesced_into: row.try_get("coalesced_seq")?,
                    coalesced_into_id: row.try_get("coalesced_id")?,
                })
            })
            .collect()
    }

    /// Requeues a failing or poisoned event. Returns `false` for any other event.
    pub(crate) async fn requeue_event(&self, seq: i64) -> Result<bool, Error> {
        let rows = self.query(sql::EventRequeue { seq: &seq }).await?;
        if rows.is_empty() {
            return Ok(false);
        }
        self.notify("changed").await?;
        Ok(true)
    }

    /// Skips a failing or poisoned event. Returns `false` for any other event.
    pub(crate) async fn skip_event(&self, seq: i64) -> Result<bool, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;

        self.query_on(&transaction, sql::RoutingShare { is_durable: &true }).await?;
        let rows = self.query_on(&transaction, sql::EventSkip { seq: &seq }).await?;
        self.query_on(&transaction, sql::Notify { payload: &"fanned" }).await?;
        transaction.commit().await?;
        Ok(!rows.is_empty())
    }
}

/// Whether the filter may match so few events that it needs a long scan.
fn searches(filter: &EventFilter) -> bool {
    filter.type_glob.is_some()
        || filter.tenant.is_some()
        || filter.subject.is_some()
        || filter.since.is_some()
        || filter.state == Some(EventState::Skipped)
}

fn state(row: &Row) -> Result<EventState, Error> {
    Ok(row.try_get::<_, &str>("state")?.parse()?)
}

fn found(row: &Row) -> Result<FoundEvent, Error> {
    Ok(FoundEvent {
        seq: row.try_get("seq")?,
        occurred_at: row.try_get("occurred_at")?,
        state: state(row)?,
        fanned_out_at: row.try_get("fanned_out_at")?,
        routing_version: row.try_get("routing_version")?,
        attempts: row.try_get("attempts")?,
        retry_at: row.try_get("retry_at")?,
        poisoned_at: row.try_get("poisoned_at")?,
        last_error: row.try_get("last_error")?,
    })
}

fn summary(row: &Row) -> Result<EventSummary, Error> {
    Ok(EventSummary {
        id: row.try_get("id")?,
        seq: row.try_get("seq")?,
        occurred_at: row.try_get("occurred_at")?,
        event_type: row.try_get("type")?,
        subject: row.try_get("subject")?,
        tenant: row.try_get("tenant")?,
        key: row.try_get("key")?,
        state: state(row)?,
        fanned_out_at: row.try_get("fanned_out_at")?,
        attempts: row.try_get("attempts")?,
        last_error: row.try_get("last_error")?,
    })
}

/// Reads an event from a row that names its columns as the table does, the id as `event_id`.
pub(crate) fn event(row: &Row) -> Result<Event, Error> {
    event_with(row, row)
}

/// Reads an event whose `data` and `body` may come from a separate row.
pub(super) fn event_with(row: &Row, payload: &Row) -> Result<Event, Error> {
    if row.try_get::<_, Option<Uuid>>("event_id")?.is_none() {
        return Err(event_gone());
    }

    let data: Option<Json<Box<RawValue>>> = payload.try_get("data")?;
    let headers: Option<Json<BTreeMap<String, String>>> = row.try_get("headers")?;
    let body: Option<Vec<u8>> = payload.try_get("body")?;
    let payload = match (body, data) {
        (Some(body), _) => {
            let content_type: Option<String> = row.try_get("content_type")?;
            let content_type =
                content_type.unwrap_or_else(|| "application/octet-stream".to_owned());
            Payload::Bytes { content_type, body }
        }
        (None, Some(Json(text))) => Payload::Json(text),
        (None, None) => Payload::Json(RawValue::NULL.to_owned()),
    };

    Ok(Event {
        id: row.try_get("event_id")?,
        seq: row.try_get("seq")?,
        tenant: row.try_get("tenant")?,
        event_type: row.try_get("type")?,
        subject: row.try_get("subject")?,
        key: row.try_get("key")?,
        occurred_at: row.try_get::<_, OffsetDateTime>("occurred_at")?,
        payload,
        headers: headers.map(|Json(headers)| headers).unwrap_or_default(),
    })
}

/// The error of a job whose event cannot be found.
pub(super) fn event_gone() -> Error {
    Error::new(ErrorKind::Bug, "a job's event has no row in event")
        .with_hint("its partition was dropped or its row deleted by hand")
}
