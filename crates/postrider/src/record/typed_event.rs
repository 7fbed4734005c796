//! Events whose payload's type gives their event type.

use postrider_core::{Invalid, NewEvent, Payload, Uuid, check_round_trip};
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{Recorder, Transaction};
use crate::Error;

/// The payload of one event type. The type gives the name, so the compiler checks the code that
/// records the event, its subscribers, and the workflows that wait for it.
///
/// ```no_run
/// use postrider::prelude::*;
/// use serde::{Deserialize, Serialize};
///
/// #[derive(Serialize, Deserialize, TypedEvent)]
/// #[event(type = "order.placed")]
/// struct OrderPlaced {
///     amount: i64,
/// }
///
/// # async fn example(tx: &mut impl postrider::Transaction) -> Result<(), postrider::Error> {
/// OrderPlaced { amount: 12 }.record(tx, "order:42").await?;
/// # Ok(())
/// # }
/// ```
///
/// The service that owns the event type declares it, with `EngineBuilder::event`.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not the payload of an event type",
    note = "add `#[derive(Serialize, Deserialize, TypedEvent)]` and `#[event(type = \"…\")]` to it"
)]
pub trait TypedEvent: Serialize {
    /// The event type, such as `order.placed`.
    const TYPE: &'static str;

    /// Like [`EventPayload::event`], for a payload that cannot be deserialized. It therefore does
    /// not check that subscribers can read the payload.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`](crate::ErrorKind) when the type, the subject or the data is invalid.
    fn about(&self, subject: impl Into<String>) -> Result<NewEvent, Error>
    where
        Self: Sized,
    {
        Ok(NewEvent::new(Self::TYPE, subject)?.data(self)?)
    }
}

/// What you can do with a [`TypedEvent`] that can be deserialized too. Every such type has it.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not the payload of an event type",
    note = "add `#[derive(Serialize, Deserialize, TypedEvent)]` and `#[event(type = \"…\")]` to it"
)]
pub trait EventPayload: TypedEvent + DeserializeOwned + Send + Sync + 'static {
    /// Creates an event about `subject` with this payload. Give it a tenant, a key or headers, and
    /// pass it to [`Recorder::record`].
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`](crate::ErrorKind) for an invalid type or subject, or for a payload
    /// that subscribers would not get as it is.
    fn event(&self, subject: impl Into<String>) -> Result<NewEvent, Error> {
        let event = self.about(subject)?;
        if let Payload::Json(json) = &event.payload {
            check_round_trip(self, json).map_err(|problem| Invalid::new("data", problem))?;
        }
        Ok(event)
    }

    /// Records an event about `subject` in your transaction, so that it commits with your own
    /// writes or not at all. Returns its id.
    ///
    /// If Postrider's schema has another name than `postrider`, pass [`EventPayload::event`] to
    /// your [`Recorder`].
    ///
    /// # Errors
    /// Those of [`EventPayload::event`] and [`Recorder::record`].
    fn record<T: Transaction>(
        &self,
        transaction: &mut T,
        subject: impl Into<String>,
    ) -> impl Future<Output = Result<Uuid, Error>> + Send {
        let event = self.event(subject);
        async move { Recorder::of_default_schema().record(transaction, &event?).await }
    }
}

impl<E: TypedEvent + DeserializeOwned + Send + Sync + 'static> EventPayload for E {}
