//! A job's log: the lines and values that its handlers have appended.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use time::OffsetDateTime;

use crate::{Error, ErrorKind};

/// The level of a logger's line.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum LogLevel {
    /// A detail for developers.
    Debug,
    /// The usual course of the work.
    Info,
    /// Something unusual, which the handler has got over.
    Warning,
    /// A failure.
    Error,
}

postrider_core::names!(pub LogLevel parsed as "level" {
    Debug = "debug",
    Info = "info",
    Warning = "warning",
    Error = "error",
});

/// One entry of a job's log.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct LogEntry {
    /// Its position, from 1. Pass it as `after` to read on.
    pub number: i32,
    /// When it was stored.
    #[serde(with = "time::serde::rfc3339")]
    pub at: OffsetDateTime,
    /// The attempt that appended it.
    pub attempt: i32,
    /// The level, if a logger wrote it.
    pub level: Option<LogLevel>,
    /// The line or value.
    #[cfg_attr(feature = "openapi", schema(value_type = serde_json::Value))]
    pub value: Box<RawValue>,
    /// If above zero, the entry has no value, and stands for this many that were dropped here.
    pub dropped: i32,
}

impl LogEntry {
    /// Deserializes the value.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] when it does not match `T`.
    pub fn value<T: DeserializeOwned>(&self) -> Result<T, Error> {
        serde_json::from_str(self.value.get()).map_err(|error| {
            let message = format!("entry {} does not match the requested type", self.number);
            Error::new(ErrorKind::Invalid, message).with_source(error)
        })
    }

    /// Returns the entry for people: a line as it is, any other value as JSON, and a gap in words.
    #[must_use]
    pub fn text(&self) -> String {
        let why = "the log was full, or they were too large or came too fast";
        match self.dropped {
            0 => self.value().unwrap_or_else(|_| self.value.get().to_owned()),
            1 => "1 entry was dropped: the log was full, or it was too large".to_owned(),
            count => format!("{count} entries were dropped: {why}"),
        }
    }
}

/// Some consecutive entries of a job's log.
#[derive(Debug, Clone, Default, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct LogPage {
    /// Up to 1,000 entries, or about 256 KiB of them.
    pub entries: Vec<LogEntry>,
    /// Whether the job has ended, and no entry follows these.
    pub is_last: bool,
}

/// An entry that a run has not stored yet.
#[derive(Debug)]
pub(crate) enum NewEntry {
    Value {
        level: Option<LogLevel>,
        json: String,
    },
    /// This many entries were dropped.
    Gap(i32),
}
