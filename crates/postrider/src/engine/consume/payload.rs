//! Reads the JSON of a job or event as the application's type.

use postrider_core::Event;
use serde::de::DeserializeOwned;

pub(super) fn data_of<E: DeserializeOwned>(event: &Event) -> serde_json::Result<E> {
    event.data().or_else(|error| event.payload.as_json().and_then(unit_of).ok_or(error))
}

/// Reads the empty object, which a job or event has by default, as a type such as `struct Purge;`.
pub(super) fn unit_of<T: DeserializeOwned>(json: &str) -> Option<T> {
    (json == "{}").then(|| serde_json::from_str("null").ok()).flatten()
}
