//! The inbox: the consumer's proof that it has already applied an event.
//!
//! [`Inbox`] calls the SQL function `first_time`, which marks an event in the transaction
//! that applies it, so the mark is committed if and only if the work is. [`Inbox::consume`] orders
//! the mark, the work and the acknowledgement so that no event is lost or applied twice.

mod consume;

use std::borrow::Cow;

use postrider_core::{Event, Invalid, Uuid};

pub use consume::{Connection, Consumed};

use crate::sql::calls::{self, Call, CallTexts};
use crate::{Error, ErrorKind, Schema, Transaction};

/// Remembers which events a consumer has applied, so that it applies each once however often it
/// arrives. Cheap to create and clone.
///
/// Use it behind a broker, a webhook or an HTTP pull, or in a handler that writes to another
/// database. That database needs Postrider's schema, and the role needs the privileges of a
/// `consumer`.
///
/// Marks are kept for `inbox_retention`, which is 30 days by default. Engines delete older ones. In
/// a database without an engine, call the SQL functions `make_partitions` and `forget_inbox` daily.
///
/// ```no_run
/// # async fn example(client: &mut tokio_postgres::Client, event: &postrider::Event)
/// # -> Result<(), Box<dyn std::error::Error>> {
/// let inbox = postrider::Inbox::new("billing.ledger")?;
/// let mut transaction = client.transaction().await?;
/// if inbox.first_time(&mut transaction, event).await? {
///     transaction.execute("insert into ledger (event_id) values ($1)", &[&event.id]).await?;
/// }
/// transaction.commit().await?; // entry and mark, or neither; acknowledge the event after it
/// # Ok(())
/// # }
/// ```
#[derive(Debug, Clone)]
pub struct Inbox {
    consumer: String,
    texts: CallTexts,
}

impl Inbox {
    /// Creates the inbox of `consumer` in the schema `postrider`. The name may contain letters,
    /// digits, `.`, `_` and `-`, up to 128 bytes. Each consumer has its own, independent marks.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when the name is invalid.
    pub fn new(consumer: impl Into<String>) -> Result<Self, Error> {
        let consumer = consumer.into();
        postrider_core::check_name("consumer", &consumer)?;
        Ok(Self { consumer, texts: CallTexts::new(&Schema::default()) })
    }

    /// Uses Postrider's tables in `schema`. The default is `postrider`.
    #[must_use]
    pub fn in_schema(self, schema: &Schema) -> Self {
        Self { texts: CallTexts::new(schema), ..self }
    }

    /// Marks an event as applied and returns true, or returns false if it is already marked. The
    /// mark commits or rolls back with the transaction. If another open transaction has marked the
    /// event, this call waits for it to end.
    ///
    /// `event` may be an [`&Event`](Event), a [`Uuid`], an id as `&str`, or a [`Received`]. Do the
    /// work in the same transaction if the result is true, and acknowledge the event only after the
    /// commit. [`Inbox::consume`] does all this in the right order.
    ///
    /// # Errors
    /// - [`ErrorKind::Invalid`] (`PR002`) if the id is empty or malformed, or is not a UUIDv7 and
    ///   comes without [`Received::occurred_at`].
    /// - [`ErrorKind::Forgotten`] (`PR009`) if the event is older than `inbox_retention`.
    /// - At REPEATABLE READ, the slower of two concurrent transactions gets a transient error
    ///   ([`Error::is_transient`]) and should be retried.
    pub async fn first_time<'a, T: Transaction>(
        &self,
        transaction: &mut T,
        event: impl Into<Received<'a>> + Send,
    ) -> Result<bool, Error> {
        let event = event.into();
        event.check()?;

        let call = Call::from(calls::FirstTime {
            consumer: Some(&self.consumer),
            event_id: Some(event.id.as_str()),
            occurred_at: event.occurred_at.as_deref(),
            replay: event.replay.as_deref(),
        });

        let result = transaction.call(self.texts.of(&call), &call.values).await?;
        match result.as_deref() {
            Some("true") => Ok(true),
            Some("false") => Ok(false),
            _ => {
                let message = format!("`first_time` unexpectedly returned {result:?}");
                Err(Error::new(ErrorKind::Bug, message)
                    .with_hint("report this bug with your Postrider and PostgreSQL versions"))
            }
        }
    }
}

/// Identifies a received event. Create it from an [`Event`], or from the id in a header
/// (`webhook-id`, `ce-id`).
///
/// ```
/// use postrider::Received;
/// let by_id = Received::from("0198c0ff-ee00-7000-8000-000000000001");
/// // Only a UUIDv7 contains a timestamp; other ids need one.
/// let with_time = Received::from("6fa459ea-ee8a-4ca4-894e-db77e160355e")
///     .occurred_at("2026-12-17T06:30:00Z");
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Received<'a> {
    id: String,
    occurred_at: Option<String>,
    replay: Option<Cow<'a, str>>,
}

impl<'a> Received<'a> {
    /// Sets when the event occurred (a CloudEvent's `time`). Required unless the id is a UUIDv7, in
    /// which case it is ignored. Never pass the arrival time: the value must be the same for every
    /// delivery.
    #[must_use]
    pub fn occurred_at(self, rfc3339: impl Into<String>) -> Self {
        Self { occurred_at: Some(rfc3339.into()), ..self }
    }

    /// Names the replay that this delivery belongs to, so that the event is applied again, once per
    /// replay. Without a name, a replayed event that was already applied is skipped.
    #[must_use]
    pub fn replay(self, name: &'a str) -> Self {
        Self { replay: Some(Cow::Borrowed(name)), ..self }
    }

    /// Names the replay by the id that its deliveries carry; `None` stands for a live delivery.
    #[must_use]
    pub fn replay_id(self, id: Option<i64>) -> Self {
        Self { replay: id.map(|id| Cow::Owned(id.to_string())), ..self }
    }

    /// Rejects text that PostgreSQL cannot store.
    fn check(&self) -> Result<(), Invalid> {
        let texts = [
            ("event_id", Some(self.id.as_str())),
            ("occurred_at", self.occurred_at.as_deref()),
            ("replay", self.replay.as_deref()),
        ];

        for (field, text) in texts {
            if text.is_some_and(|text| text.contains('\0')) {
                return Err(Invalid::new(field, "contains a NUL character"));
            }
        }
        Ok(())
    }
}

impl From<&Event> for Received<'_> {
    fn from(event: &Event) -> Self {
        // Only the day matters, and passing just the day avoids rounding errors.
        let day = event.occurred_at.to_utc().date();
        Self::from(event.id).occurred_at(format!("{day} 00:00:00Z"))
    }
}

impl From<Uuid> for Received<'_> {
    fn from(id: Uuid) -> Self {
        Self { id: id.to_string(), occurred_at: None, replay: None }
    }
}

impl From<&str> for Received<'_> {
    fn from(id: &str) -> Self {
        Self { id: id.to_owned(), occurred_at: None, replay: None }
    }
}
