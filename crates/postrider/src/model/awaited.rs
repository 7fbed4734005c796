//! The results of waiting for a fan-out or a job.

use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::{Error, ErrorKind, JobState};

/// How waiting ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Awaited<T> {
    /// It happened.
    Done(T),
    /// It did not happen in time; it may still.
    TimedOut,
}

/// How a job ended.
#[derive(Debug, Clone)]
pub struct JobEnd {
    /// The final state.
    pub state: JobState,
    /// What its handler left, where it completed and left something.
    pub output: Option<Box<RawValue>>,
    /// Why its last failed attempt failed.
    pub last_error: Option<String>,
}

impl JobEnd {
    /// The output as a type of yours.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none; [`ErrorKind::Invalid`] when it is of another
    /// form.
    pub fn output<T: DeserializeOwned>(&self) -> Result<T, Error> {
        let missing = || Error::new(ErrorKind::NotFound, "the job left no output");
        let output = self.output.as_deref().ok_or_else(missing)?;
        serde_json::from_str(output.get()).map_err(|error| {
            Error::new(ErrorKind::Invalid, "the output is of another form").with_source(error)
        })
    }
}
