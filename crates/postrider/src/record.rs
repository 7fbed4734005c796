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
mod typed_event;
mod typed_job;

#[cfg(feature = "deadpool-postgres")]
mod deadpool;
#[cfg(feature = "diesel-async")]
mod diesel;
#[cfg(feature = "sea-orm")]
mod sea_orm;
#[cfg(any(feature = "sqlx", feature = "sqlx-0-8"))]
mod sqlx;
#[cfg(feature = "tokio-postgres")]
mod tokio_postgres;

use std::borrow::Cow;
use std::fmt::Write as _;
use std::sync::LazyLock;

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
pub use typed_event::{EventPayload, TypedEvent};
pub use typed_job::{IntoJob, JobHandle, TypedJob, TypedRequest};

use self::trace::with_active_trace;
use crate::sql::calls::{self, Call, CallTexts};
use crate::{Error, ErrorKind, Schema};

/// A worker's lease on a running job: the job id and the token that proves ownership.
///
/// A handler finds its own in the field `lease` of its `Job` or `Delivery`. It needs the value only
/// for [`Recorder::complete`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct JobLease {
    /// The id of the job.
    pub job_id: i64,
    /// The token of this claim. The database refuses it once the job has gone to another worker.
    pub token: i64,
}

/// Records events and enqueues jobs in your transaction, so that they commit with your own writes
/// or not at all.
///
/// A recorder has no connection and needs no engine. It is cheap to create and clone. Each call
/// runs one statement on the [`Transaction`] that you pass, whose database role needs the
/// privileges of a `producer`.
///
/// | To | Call |
/// |---|---|
/// | Record events | [`record`](Self::record), [`record_many`](Self::record_many) |
/// | Enqueue jobs | [`enqueue`](Self::enqueue), [`enqueue_many`](Self::enqueue_many) |
/// | Give a job headers or a deadline | [`enqueue_request`](Self::enqueue_request) |
/// | Look at a job | [`find_job`](Self::find_job), [`job_status`](Self::job_status) |
/// | Cancel a job | [`cancel_job`](Self::cancel_job) |
/// | Learn when many jobs have ended | [`close_group`](Self::close_group) |
/// | Enqueue at times that a user chooses | [`set_schedule`](Self::set_schedule) |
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
///
/// # Errors
/// An error from the database aborts your transaction, as any failed statement does. An invalid
/// value that the library finds before it sends the statement leaves the transaction usable.
///
/// Besides the errors that it lists, every call can fail with:
///
/// - [`ErrorKind::Schema`] if Postrider's schema is missing or lacks the function; migrate it.
/// - [`ErrorKind::Configuration`] if the role lacks a privilege.
/// - [`ErrorKind::Unreachable`] if the connection broke.
/// - [`ErrorKind::Database`] if PostgreSQL rejects the statement for another reason, such as a
///   deadlock. [`Error::is_transient`] says whether to repeat the transaction.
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
    /// Creates a recorder for Postrider's tables in `schema`. For the schema `postrider`, use
    /// [`Recorder::default`].
    #[must_use]
    pub fn new(schema: &Schema) -> Self {
        Self { texts: CallTexts::new(schema) }
    }

    fn of_default_schema() -> &'static Self {
        static DEFAULT: LazyLock<Recorder> = LazyLock::new(Recorder::default);
        &DEFAULT
    }

    /// Runs a statement in the caller's transaction, and returns its only value.
    async fn call<T: Transaction>(
        &self,
        transaction: &mut T,
        call: Call<'_>,
    ) -> Result<Option<String>, Error> {
        Ok(transaction.call(self.texts.of(&call), &call.values).await?)
    }

    /// Records one event in `transaction`, and returns its id. Subscriptions get the event after
    /// the commit, and never after a rollback.
    ///
    /// If the event has [an id of your own](NewEvent::id()), recording it again within the
    /// idempotency window (7 days by default) changes nothing and returns the same id.
    ///
    /// # Errors
    /// - [`ErrorKind::UndeclaredType`] (`PR001`) if its type is not declared.
    /// - [`ErrorKind::Invalid`] (`PR002`) if a field is invalid, or the payload violates its type's
    ///   enforced schema.
    /// - [`ErrorKind::TooLarge`] (`PR003`) if the payload exceeds `data_bytes_max`, which is 256
    ///   KiB by default.
    /// - [`ErrorKind::IdTaken`] (`PR004`) if its id was recorded with other content.
    /// - [`ErrorKind::Backpressure`] (`PR010`) if the backlog of its tenant or type is at its
    ///   limit.
    /// - Those of [every call](Recorder#errors).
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

    /// Locks an ordering key until the transaction ends, so that the events recorded afterwards are
    /// in commit order. `tenant` is that of the events, or `""` if they have none.
    ///
    /// Call it before you record, if the writers of that key do not already lock a common row. It
    /// waits while another transaction has the lock. Lock several keys in a consistent order to
    /// avoid deadlocks.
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
    /// Those of [every call](Recorder#errors).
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

    /// Records the event of [`TypedEvent::about`], and returns its id. New code calls
    /// [`EventPayload::record`].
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
    /// This takes one statement, and is usually faster than single calls.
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

    /// Completes a running job inside the transaction in which its handler did the work: both are
    /// committed, or neither. `output` is stored with the job.
    ///
    /// In a handler, call `Job::complete` or `Delivery::complete` instead, which also tell the
    /// engine. The role needs the privileges of an `engine` or an `operator`.
    ///
    /// # Errors
    /// [`ErrorKind::Stale`] (`PR005`) if the lease was lost, because another worker has the job or
    /// has already settled it. [`ErrorKind::TooLarge`] (`PR003`) if the output exceeds
    /// `data_bytes_max`. The transaction is then aborted and cannot commit.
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

    /// Completes up to 1,000 jobs that are leased under one token, as [`Recorder::complete`] does,
    /// without outputs. In a batch handler, call `Batch::complete` instead.
    ///
    /// # Errors
    /// [`ErrorKind::Stale`] (`PR005`) if the lease of any was lost, and [`ErrorKind::Invalid`]
    /// (`PR002`) for too many jobs. The transaction is then aborted.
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
