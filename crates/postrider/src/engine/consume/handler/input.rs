//! The first argument of a handler's function, how it is read from a job, and what comes back.

use postrider_core::{Event, HandlerError};
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use super::super::payload::{data_of, unit_of};
use super::super::{Batch, Delivery, Job};
use crate::record::EventPayload;
use crate::store::JobPayload;

/// What a handler gets, before its payload is deserialized.
#[derive(Clone)]
pub(crate) enum RawInput {
    /// An event for a subscription.
    Delivery(Delivery),
    /// A job that an application enqueued.
    Job(Job<Box<RawValue>>),
    /// The events for a batch handler.
    Batch(Batch),
}

/// The output of a handler, if it has one, or its error.
pub(crate) type HandlerOutput = Result<Option<Box<RawValue>>, HandlerError>;

/// Tries to deserialize the payload of a job of the named kind or subscription.
pub(super) type Reader = fn(&str, &JobPayload) -> Result<(), HandlerError>;

/// The type of a handler's first argument.
///
/// A payload that does not fit is retried, because during a deployment another process may
/// understand it.
pub(crate) trait Input: Sized {
    /// `None` if the handler gets its payload as JSON.
    const READER: Option<Reader> = None;
    const IS_BATCH: bool = false;

    fn read(input: RawInput) -> Result<Self, HandlerError>;
}

impl<A: DeserializeOwned> Input for Job<A> {
    const READER: Option<Reader> = Some(|kind, payload| match payload {
        JobPayload::Enqueued(job) => arguments_of::<A>(kind, &job.arguments).map(drop),
        JobPayload::Event(_) => Err(misplaced("enqueued job")),
    });

    fn read(input: RawInput) -> Result<Self, HandlerError> {
        let RawInput::Job(job) = input else { return Err(misplaced("enqueued job")) };
        let arguments = arguments_of(&job.kind, &job.arguments)?;
        Ok(job.with(arguments))
    }
}

impl Input for Delivery {
    fn read(input: RawInput) -> Result<Self, HandlerError> {
        let RawInput::Delivery(delivery) = input else { return Err(misplaced("delivery")) };
        Ok(delivery)
    }
}

impl<E: EventPayload> Input for Delivery<E> {
    const READER: Option<Reader> = Some(|_, payload| match payload {
        JobPayload::Event(event) => payload_of::<E>(event).map(drop),
        JobPayload::Enqueued(_) => Err(misplaced("delivery")),
    });

    fn read(input: RawInput) -> Result<Self, HandlerError> {
        let delivery = <Delivery as Input>::read(input)?;
        let data = payload_of(&delivery.event)?;
        Ok(delivery.with(data))
    }
}

impl Input for Batch {
    const IS_BATCH: bool = true;

    fn read(input: RawInput) -> Result<Self, HandlerError> {
        let RawInput::Batch(batch) = input else { return Err(misplaced("batch")) };
        Ok(batch)
    }
}

/// The permanent error for a delivery passed to a job handler, or the reverse.
pub(super) fn misplaced(what: &str) -> HandlerError {
    HandlerError::permanent(format!("wrong type of job for this handler; expected: {what}"))
}

fn arguments_of<A: DeserializeOwned>(kind: &str, json: &RawValue) -> Result<A, HandlerError> {
    serde_json::from_str(json.get())
        .or_else(|error| unit_of(json.get()).ok_or(error))
        .map_err(|error| HandlerError::retry(format!("invalid arguments for `{kind}`: {error}")))
}

/// Reads the payload of an event that must have the type `E`. The stored globs of a subscription
/// can be wider than that, while older code runs or after an operator's change.
fn payload_of<E: EventPayload>(event: &Event) -> Result<E, HandlerError> {
    let found = &event.event_type;
    if found != E::TYPE {
        return Err(format!("the handler takes `{}`, but the event is `{found}`", E::TYPE).into());
    }
    data_of(event).map_err(|error| format!("invalid payload of `{found}`: {error}").into())
}
