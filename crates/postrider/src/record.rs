//! Records events and enqueues jobs in the caller's transaction, with any driver.
//!
//! A thin, typed wrapper around the SQL functions `record`, `record_many` and `complete`, which
//! define the contract. Input is validated locally where possible. An error from the database
//! aborts the caller's transaction, like any failed statement.
//!
//! Each call takes one round trip, once a driver that caches statements has prepared it. All
//! drivers pass the same text parameters, so they write the same rows.

mod enqueue;
mod groups;
mod import;
mod job_control;
mod job_request;
mod schedules;
mod trace;
mod transaction;

#[cfg(feature = "deadpool-postgres")]
mod deadpool;
#[cfg(feature = "diesel-async")]
mod diesel;
#[cfg(feature = "sea-orm")]
mod sea_orm;
#[cfg(feature = "sqlx")]
mod sqlx;
#[cfg(feature = "tokio-postgres")]
mod tokio_postgres;

use std::borrow::Cow;
use std::fmt::Write as _;

use postrider_core::{Headers, NewEvent, Payload, TypeName, Uuid};
use serde::Serialize;
use serde_json::value::RawValue;

#[cfg(feature = "engine")]
pub(crate) use self::tokio_postgres::call_on;
pub use enqueue::{Enqueued, JobArguments};
pub use groups::{GroupState, GroupStatus};
pub use import::ImportedEvent;
pub use job_control::{Cancellation, JobRef, JobStatus};
pub use job_request::JobRequest;
pub use schedules::{NewSchedule, ScheduleInfo, ScheduleSet};
pub use transaction::{Transaction, TransactionError};

use self::trace::with_active_trace;
use crate::sql::calls::{self, Call, CallTexts};
use crate::{Error, ErrorKind, Schema};

/// A payload type that belongs to one event type.
///
/// ```
/// use postrider::TypedEvent;
/// #[derive(serde::Serialize, serde::Deserialize)]
/// struct OrderPlaced { order_id: i64, amount: i64 }
/// impl TypedEvent for OrderPlaced {
///     const TYPE: &'static str = "order.placed";
/// }
/// let event = OrderPlaced { order_id: 42, amount: 12 }.about("order:42")?.tenant("acme")?;
/// assert_eq!(event.payload.as_json(), Some(r#"{"order_id":42,"amount":12}"#));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
///
/// A handler reads it back with `delivery.event.data::<OrderPlaced>()`.
pub trait TypedEvent: Serialize {
    /// The event type, such as `order.placed`.
    const TYPE: &'static str;

    /// Creates an event about `subject` with `self` as its payload.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when the type, the subject or the data is invalid.
    fn about(&self, subject: impl Into<String>) -> Result<NewEvent, Error>
    where
        Self: Sized,
    {
        Ok(NewEvent::new(Self::TYPE, subject)?.data(self)?)
    }
}

/// A worker's lease on a running job: the job id and the token that proves ownership.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct JobLease {
    /// The id of the job.
    pub job_id: i64,
    /// The fencing token of the claim.
    pub token: i64,
}

/// Records events in a caller's transaction. Cheap to create and clone.
///
/// ```no_run
/// # #[cfg(feature = "tokio-postgres")]
/// # async fn example(client: &mut tokio_postgres::Client)
/// # -> Result<(), Box<dyn std::error::Error>> {
/// use postrider::{NewEvent, Recorder};
/// let recorder = Recorder::default();
/// let mut transaction = client.transaction().await?;
/// transaction.execute("insert into orders (id) values (42)", &[]).await?;
/// let event = NewEvent::new("order.placed", "order:42")?.data(&serde_json::json!({"id": 42}))?;
/// recorder.record(&mut transaction, &event).await?;
/// transaction.commit().await?; // the row and the event, or neither
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone)]
pub struct Recorder {
    texts: CallTexts,
}

impl Default for Recorder {
    /// Creates a recorder for the schema `postrider`.
    fn default() -> Self {
        Self::new(&Schema::default())
    }
}

impl Recorder {
    /// Creates a recorder for `schema`.
    #[must_use]
    pub fn new(schema: &Schema) -> Self {
        Self { texts: CallTexts::new(schema) }
    }

    /// Runs a statement in the caller's transaction, and returns its only value.
    async fn call<T: Transaction>(
        &self,
        transaction: &mut T,
        call: Call<'_>,
    ) -> Result<Option<String>, Error> {
        Ok(transaction.call(self.texts.of(&call), &call.values).await?)
    }

    /// Records one event and returns its id.
    ///
    /// If the caller supplies the id, recording the same event again within the idempotency window
    /// (7 days by default) changes nothing and returns the same id.
    ///
    /// # Errors
    /// [`ErrorKind::UndeclaredType`], [`ErrorKind::Invalid`], [`ErrorKind::TooLarge`],
    /// [`ErrorKind::IdTaken`] when the event is rejected; [`ErrorKind::Schema`],
    /// [`ErrorKind::Unreachable`] or [`ErrorKind::Database`] otherwise.
    pub async fn record<T: Transaction>(
        &self,
        transaction: &mut T,
        event: &NewEvent,
    ) -> Result<Uuid, Error> {
        let parts = Parts::of(event)?;
        let call = calls::Record {
            event_type: Some(event.event_type.as_str()),
            subject: Some(&event.subject),
            data: parts.data,
            key: event.key.as_deref(),
            tenant: Some(&event.tenant),
            headers: parts.headers.as_deref(),
            id: parts.id.as_deref(),
            body: parts.body.as_deref(),
            content_type: parts.content_type,
        };

        let id = self.call(transaction, call.into()).await?;
        parse_id(id.as_deref())
    }

    /// Locks a key until the transaction ends, so that the events recorded afterwards are in commit
    /// order. Use it when writers do not already serialise on a row for that key. Lock multiple
    /// keys in a consistent order to avoid deadlocks.
    ///
    /// ```no_run
    /// # #[cfg(feature = "tokio-postgres")]
    /// # async fn example(client: &mut tokio_postgres::Client) -> Result<(), postrider::Error> {
    /// use postrider::{NewEvent, Recorder};
    /// let recorder = Recorder::default();
    /// let mut transaction = client.transaction().await?;
    /// recorder.lock_key(&mut transaction, "account:7", "").await?;
    /// recorder.record(&mut transaction, &NewEvent::new("account.moved", "account:7")?).await?;
    /// transaction.commit().await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// [`ErrorKind::Schema`], [`ErrorKind::Unreachable`] or [`ErrorKind::Database`].
    pub async fn lock_key<T: Transaction>(
        &self,
        transaction: &mut T,
        key: &str,
        tenant: &str,
    ) -> Result<(), Error> {
        let call = calls::LockKey { key: Some(key), tenant: Some(tenant) };
        self.call(transaction, call.into()).await?;
        Ok(())
    }

    /// Records a typed event about `subject` and returns its id.
    ///
    /// # Errors
    /// See [`Recorder::record`].
    pub async fn record_typed<T: Transaction, E: TypedEvent + Sync>(
        &self,
        transaction: &mut T,
        subject: impl Into<String> + Send,
        event: &E,
    ) -> Result<Uuid, Error> {
        let event = event.about(subject)?;
        self.record(transaction, &event).await
    }

    /// Records up to 10,000 events in order, all or none, and returns their ids in the same order.
    ///
    /// # Errors
    /// See [`Recorder::record`]. The message gives the event's position in the batch, from 1.
    pub async fn record_many<T: Transaction>(
        &self,
        transaction: &mut T,
        events: &[NewEvent],
    ) -> Result<Vec<Uuid>, Error> {
        let json = events_json(events.iter())?;
        let ids = self.call(transaction, calls::RecordMany { events: Some(&json) }.into()).await?;
        parse_ids(ids)
    }

    /// Settles a job as completed inside the transaction in which its handler did the work: both
    /// are committed, or neither.
    ///
    /// # Errors
    /// [`ErrorKind::Stale`] when the lease was lost: the transaction is aborted and cannot commit,
    /// because another worker has the job or has already settled it.
    pub async fn complete<T: Transaction>(
        &self,
        transaction: &mut T,
        lease: JobLease,
        output: Option<&RawValue>,
    ) -> Result<(), Error> {
        let job_id = lease.job_id.to_string();
        let token = lease.token.to_string();
        let call = calls::Complete {
            job_id: Some(&job_id),
            token: Some(&token),
            output: output.map(RawValue::get),
        };

        self.call(transaction, call.into()).await?;
        Ok(())
    }

    /// Completes up to 1,000 jobs that are leased under one token, as [`Recorder::complete`] does.
    ///
    /// # Errors
    /// [`ErrorKind::Stale`] if the lease of any was lost. The transaction is then aborted.
    pub async fn complete_many<T: Transaction>(
        &self,
        transaction: &mut T,
        job_ids: &[i64],
        token: i64,
    ) -> Result<(), Error> {
        let ids: Vec<String> = job_ids.iter().map(i64::to_string).collect();
        let ids = format!("{{{}}}", ids.join(","));
        let token = token.to_string();
        let call = calls::CompleteMany { job_ids: Some(&ids), token: Some(&token) };

        self.call(transaction, call.into()).await?;
        Ok(())
    }

    /// Stores a step's result in the transaction of its work.
    #[cfg(feature = "engine")]
    pub(crate) async fn save_step<T: Transaction>(
        &self,
        transaction: &mut T,
        lease: JobLease,
        name: &str,
        result: &RawValue,
        took: std::time::Duration,
    ) -> Result<(), Error> {
        let job_id = lease.job_id.to_string();
        let token = lease.token.to_string();
        let took = enqueue::interval(took);
        let call = calls::SaveStep {
            job_id: Some(&job_id),
            token: Some(&token),
            name: Some(name),
            result: Some(result.get()),
            duration: Some(&took),
        };

        self.call(transaction, call.into()).await?;
        Ok(())
    }
}

/// Reads the JSON that a SQL function returned.
fn from_json<T: serde::de::DeserializeOwned>(text: Option<&str>) -> Result<T, Error> {
    serde_json::from_str(text.unwrap_or("null")).map_err(|error| {
        Error::new(ErrorKind::Bug, "a SQL function returned unexpected JSON").with_source(error)
    })
}

/// The optional parts of an event, as text parameters for the SQL functions.
struct Parts<'a> {
    data: Option<&'a str>,
    headers: Option<String>,
    id: Option<String>,
    body: Option<String>,
    content_type: Option<&'a str>,
}

impl<'a> Parts<'a> {
    fn of(event: &'a NewEvent) -> Result<Self, Error> {
        event.check()?;
        let headers = headers_to_send(&event.headers).as_ref().map(to_json).transpose()?;

        let (data, body, content_type) = match &event.payload {
            Payload::Json(text) => (Some(text.get()), None, None),
            Payload::Bytes { content_type, body } => {
                (None, Some(hex(body)), Some(content_type.as_str()))
            }
        };
        Ok(Self { data, headers, id: event.id.map(|id| id.to_string()), body, content_type })
    }
}

/// One event in the argument of `record_many`, with that function's field names.
#[derive(Serialize)]
struct ListedEvent<'a> {
    r#type: &'a TypeName,
    subject: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    data: Option<&'a RawValue>,
    #[serde(skip_serializing_if = "Option::is_none")]
    body: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    content_type: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    key: Option<&'a str>,
    #[serde(skip_serializing_if = "str::is_empty")]
    tenant: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    headers: Option<Cow<'a, Headers>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<Uuid>,
}

fn events_json<'a>(events: impl Iterator<Item = &'a NewEvent> + Clone) -> Result<String, Error> {
    for (position, event) in (1..).zip(events.clone()) {
        event.check().map_err(|invalid| {
            let message = format!("event {position} of the batch: {invalid}");
            Error::new(ErrorKind::Invalid, message).with_field(invalid.field())
        })?;
    }

    let listed: Vec<ListedEvent<'_>> = events
        .map(|event| {
            let (data, body, content_type) = match &event.payload {
                Payload::Json(text) => (Some(&**text), None, None),
                Payload::Bytes { content_type, body } => {
                    (None, Some(hex(body)), Some(content_type.as_str()))
                }
            };

            ListedEvent {
                r#type: &event.event_type,
                subject: &event.subject,
                data,
                body,
                content_type,
                key: event.key.as_deref(),
                tenant: &event.tenant,
                headers: headers_to_send(&event.headers),
                id: event.id,
            }
        })
        .collect();

    to_json(&listed)
}

/// Returns the headers with the caller's trace, or `None` if there are none.
fn headers_to_send(given: &Headers) -> Option<Cow<'_, Headers>> {
    Some(with_active_trace(given)).filter(|headers| !headers.is_empty())
}

fn to_json<T: Serialize>(value: &T) -> Result<String, Error> {
    serde_json::to_string(value).map_err(|error| {
        Error::new(ErrorKind::Invalid, "the value cannot be serialized as JSON").with_source(error)
    })
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::with_capacity(bytes.len() * 2), |mut text, byte| {
        // Writing to a String cannot fail.
        let _ = write!(text, "{byte:02x}");
        text
    })
}

fn parse_ids(joined: Option<String>) -> Result<Vec<Uuid>, Error> {
    joined.unwrap_or_default().split_terminator(',').map(|id| parse_id(Some(id))).collect()
}

fn parse_id(text: Option<&str>) -> Result<Uuid, Error> {
    text.and_then(|text| Uuid::parse_str(text).ok()).ok_or_else(|| {
        Error::new(ErrorKind::Bug, format!("`record` returned {text:?} instead of an id"))
            .with_hint("report this bug with your Postrider and PostgreSQL versions")
    })
}
