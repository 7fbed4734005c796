//! Waits whose event has the type of its payload.

use std::fmt;
use std::marker::PhantomData;
use std::time::Duration;

use postrider_core::Event;
use time::OffsetDateTime;

use super::payload::data_of;
use crate::Wait;
use crate::record::EventPayload;

impl Wait {
    /// Waits for an event of the type `E` about `subject`, for up to `timeout`. The workflow gets
    /// its payload as an `E`.
    pub fn of<E: EventPayload>(subject: impl Into<String>, timeout: Duration) -> TypedWait<E> {
        TypedWait { wait: Self::new(E::TYPE, subject, timeout), payload: PhantomData }
    }
}

/// A wait for an event whose payload has the type `E`, from [`Wait::of`].
#[must_use = "a wait does nothing until a workflow awaits it"]
pub struct TypedWait<E> {
    wait: Wait,
    payload: PhantomData<fn() -> E>,
}

impl<E> TypedWait<E> {
    /// Ignores earlier events; see [`Wait::since`].
    pub fn since(self, time: OffsetDateTime) -> Self {
        Self { wait: self.wait.since(time), ..self }
    }

    /// Takes only an event that passes a JSON path; see [`Wait::filter`].
    pub fn filter(self, path: impl Into<String>) -> Self {
        Self { wait: self.wait.filter(path), ..self }
    }

    /// Also takes an event without a tenant; see [`Wait::or_without_tenant`].
    pub fn or_without_tenant(self) -> Self {
        Self { wait: self.wait.or_without_tenant(), ..self }
    }
}

impl<E> Clone for TypedWait<E> {
    fn clone(&self) -> Self {
        Self { wait: self.wait.clone(), ..*self }
    }
}

impl<E> fmt::Debug for TypedWait<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.wait.fmt(f)
    }
}

/// The event that has ended a [`TypedWait`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct AwaitedEvent<E> {
    /// The event's payload.
    pub data: E,
    /// The event, with its id, subject, tenant and headers.
    pub event: Event,
}

/// What a workflow can wait for: a [`TypedWait`], or a [`Wait`] for events of any types.
pub trait IntoWait {
    /// What the workflow gets when the event is there.
    type Event;

    /// Returns the wait without its type.
    fn into_wait(self) -> Wait;

    /// Reads the event that has ended the wait.
    ///
    /// # Errors
    /// If its payload does not fit.
    fn read(event: Event) -> Result<Self::Event, serde_json::Error>;
}

impl IntoWait for Wait {
    type Event = Event;

    fn into_wait(self) -> Wait {
        self
    }

    fn read(event: Event) -> Result<Event, serde_json::Error> {
        Ok(event)
    }
}

impl<E: EventPayload> IntoWait for TypedWait<E> {
    type Event = AwaitedEvent<E>;

    fn into_wait(self) -> Wait {
        self.wait
    }

    fn read(event: Event) -> Result<AwaitedEvent<E>, serde_json::Error> {
        Ok(AwaitedEvent { data: data_of(&event)?, event })
    }
}
