//! The results of waiting for a fan-out or a job.

use std::fmt;

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::value::RawValue;

use crate::{Error, ErrorKind, JobState};

/// Why a job that someone waits for may not be found.
pub(crate) const NO_JOB_HINT: &str = "commit the transaction that enqueued it before you wait; a \
    job is also gone once it was purged, erased or moved with its tenant, and by default 24 hours \
    after it completed, or 7 days after it was discarded or cancelled";

/// Why a completed job may lack the output that its handler seems to give.
pub(crate) const NO_OUTPUT_HINT: &str =
    "if its handler calls `complete`, it must give the output to that call";

/// The result of waiting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Awaited<T> {
    /// The work finished in time.
    Done(T),
    /// The wait timed out; the work may still finish.
    TimedOut,
}

/// How a job ended.
#[derive(Debug, Clone)]
pub struct JobEnd {
    /// The final state: completed, discarded or cancelled.
    pub state: JobState,
    /// The handler's output, if the job completed and produced any. In place of one that is lost,
    /// this is an object with the reason in `output_not_stored`.
    pub output: Option<Box<RawValue>>,
    /// The error of the last failed attempt.
    pub last_error: Option<String>,
}

/// What a job has in place of an output that is lost.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct LostOutput {
    output_not_stored: String,
}

impl JobEnd {
    /// Deserializes the output.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no output, because the job has not completed, has
    /// completed without one, or its output could not be stored or was erased;
    /// [`ErrorKind::Invalid`] when it does not match `T`.
    pub fn output<T: DeserializeOwned>(&self) -> Result<T, Error> {
        if let Some(why) = self.why_output_is_lost() {
            let message = format!("the job has completed, but its output is lost: {why}");
            return Err(Error::new(ErrorKind::NotFound, message));
        }

        let output = self.output.as_deref().ok_or_else(|| self.no_output())?;
        serde_json::from_str(output.get()).map_err(|error| {
            Error::new(ErrorKind::Invalid, "the output does not match the requested type")
                .with_source(error)
        })
    }

    /// Returns why the job has a note in place of its handler's value, if it has.
    pub(crate) fn why_output_is_lost(&self) -> Option<String> {
        // A struct could also be read from an array.
        let object = self.output.as_deref().filter(|json| json.get().starts_with('{'))?;
        serde_json::from_str::<LostOutput>(object.get()).ok().map(|note| note.output_not_stored)
    }

    /// Returns the output of a job whose type says what that is. Null is not stored.
    pub(crate) fn into_output<T: DeserializeOwned>(self) -> Result<T, OutputError> {
        if self.state != JobState::Completed {
            return Err(OutputError::Failed { state: self.state, error: self.last_error });
        }

        let null = self.output.is_none().then(|| serde_json::from_str("null").ok()).flatten();
        Ok(null.map_or_else(|| self.output(), Ok)?)
    }

    fn no_output(&self) -> Error {
        let missing = |message: String| Error::new(ErrorKind::NotFound, message);
        match self.state {
            JobState::Completed => {
                missing("the job has no output".into()).with_hint(NO_OUTPUT_HINT)
            }
            state => missing(format!("the job has no output, because it was {}", state.as_str())),
        }
    }
}

/// Why [`Follower::output`](crate::Follower::output) has no output.
#[derive(Debug)]
#[non_exhaustive]
pub enum OutputError {
    /// The job has not ended in time. It goes on.
    TimedOut,
    /// The job was discarded or cancelled.
    Failed {
        /// Which of the two it was.
        state: JobState,
        /// The job's last error.
        error: Option<String>,
    },
    /// The job does not exist, its output is lost or does not fit, or the database has failed.
    Call(Error),
}

impl From<Error> for OutputError {
    fn from(error: Error) -> Self {
        Self::Call(error)
    }
}

impl fmt::Display for OutputError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TimedOut => f.write_str("the job has not ended in time, and goes on"),
            Self::Failed { state, error: None } => write!(f, "the job was {}", state.as_str()),
            Self::Failed { state, error: Some(error) } => {
                write!(f, "the job was {}: {error}", state.as_str())
            }
            Self::Call(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for OutputError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Call(error) => error.source(),
            _ => None,
        }
    }
}
