//! The outcome that a handler reports for a job.
//!
//! Every handler result maps to exactly one [`Outcome`]. Errors are retried unless they are marked
//! as permanent.

use std::error::Error;
use std::fmt;
use std::time::Duration;

use serde::Serialize;
use serde_json::value::RawValue;

use crate::Invalid;
use crate::course::{Cause, Course, Mark};

/// The result of one attempt. A handler returns it to store an output or to snooze. Other handlers
/// can return `()` or `Result<(), HandlerError>`.
///
/// ```no_run
/// # use std::time::Duration;
/// # use postrider_core::{HandlerError, Outcome};
/// # async fn export_url() -> std::io::Result<Option<String>> { Ok(None) }
/// # async fn example() -> Result<Outcome, HandlerError> {
/// match export_url().await? {
///     Some(url) => Ok(Outcome::done_with(&url)?),
///     None => Ok(Outcome::Snooze(Duration::from_secs(30))),
/// }
/// # }
/// ```
#[derive(Debug, Clone)]
pub enum Outcome {
    /// The work is done; the output, if any, is kept with the job.
    Done(Option<Box<RawValue>>),
    /// The attempt failed with this error. The job runs again after its policy's backoff, or is
    /// discarded if this was its last attempt.
    Retry(String),
    /// Run the job again after this delay, without consuming an attempt.
    Snooze(Duration),
    /// The attempt failed for good with this error. The job is discarded at once, unless it is
    /// ordered with [`OnFailure::Block`](crate::OnFailure::Block).
    Discard(String),
}

impl Outcome {
    /// Completes the job and stores `output` with it as JSON. A parent job gets it from
    /// `Steps::call`, and other code from `Follower::await_job` or `Recorder::job_status`.
    ///
    /// # Errors
    /// [`Invalid`] when the value cannot be written as JSON.
    pub fn done_with<T: Serialize + ?Sized>(output: &T) -> Result<Self, Invalid> {
        crate::exact_json(output)
            .map(|text| Self::Done(Some(text)))
            .map_err(|error| Invalid::new("output", format!("cannot be written as JSON: {error}")))
    }
}

/// The error of a handler or a step. The job is retried unless the error is
/// [permanent](HandlerError::permanent).
///
/// The `?` operator converts to a retry whatever converts to `Box<dyn Error + Send + Sync>`,
/// including strings. For that to work, this type does not implement [`std::error::Error`] itself.
/// A [`JobError`](crate::JobError) among the sources chooses another course than a retry.
/// The job stores the error's text with that of its causes, up to 4 KiB.
///
/// ```
/// # use postrider_core::HandlerError;
/// fn handle(text: &str) -> Result<(), HandlerError> {
///     let amount: i64 = text.parse()?; // a retry
///     if amount < 0 {
///         return Err(HandlerError::permanent("the amount is negative"));
///     }
///     Ok(())
/// }
/// assert!(handle("x").is_err());
/// ```
pub struct HandlerError {
    pub(crate) cause: Cause,
    pub(crate) course: Course,
}

impl HandlerError {
    /// Creates an error after which the job runs again after its policy's backoff, while it has
    /// attempts left. `?` does the same.
    pub fn retry(cause: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self { cause: cause.into(), course: Course::Retry }
    }

    /// Like [`HandlerError::retry`], with `delay` in place of the backoff, as when a server has
    /// sent `Retry-After`. It uses an attempt, which [`Outcome::Snooze`] does not.
    pub fn retry_after(cause: impl Into<Box<dyn Error + Send + Sync>>, delay: Duration) -> Self {
        Self { cause: cause.into(), course: Course::RetryAfter(delay) }
    }

    /// Creates an error that retrying cannot fix, so the job is discarded.
    pub fn permanent(cause: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self { cause: cause.into(), course: Course::Discard }
    }

    /// The delay that [`HandlerError::retry_after`] has chosen.
    #[must_use]
    pub fn delay(&self) -> Option<Duration> {
        match self.course {
            Course::RetryAfter(delay) => Some(delay),
            _ => None,
        }
    }

    /// Whether the error comes from [`JobError::snooze`](crate::JobError::snooze), and so is no
    /// failure.
    #[must_use]
    pub fn is_snooze(&self) -> bool {
        matches!(self.course, Course::Snooze(_))
    }

    /// Whether retrying cannot fix the error.
    #[must_use]
    pub fn is_permanent(&self) -> bool {
        self.course == Course::Discard
    }

    /// Whether the error is [`Suspended`], or was caused by it. That is no failure, so pass it on
    /// and do not compensate for it.
    ///
    /// ```
    /// # use postrider_core::{HandlerError, Suspended};
    /// assert!(HandlerError::from(Suspended).is_suspension());
    /// assert!(!HandlerError::retry(Suspended.to_string()).is_suspension());
    /// ```
    #[must_use]
    pub fn is_suspension(&self) -> bool {
        self.course == Course::Suspend || self.chain().any(<dyn Error>::is::<Suspended>)
    }

    fn chain(&self) -> impl Iterator<Item = &(dyn Error + 'static)> {
        let first: &(dyn Error + 'static) = &*self.cause;
        std::iter::successors(Some(first), |error| (*error).source())
    }
}

/// The error that ends a run whose job sleeps, waits, or will try a step again.
///
/// The methods of `Steps` return it inside a [`HandlerError`]. It is no failure and uses no
/// attempt, so pass it on with `?`. [`HandlerError::is_suspension`] recognizes it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Suspended;

impl fmt::Display for Suspended {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "the job is suspended until its sleep or wait is over, or its step is tried again",
        )
    }
}

impl Error for Suspended {}

impl<E: Into<Box<dyn Error + Send + Sync>>> From<E> for HandlerError {
    fn from(cause: E) -> Self {
        let cause = cause.into();
        Self { course: Mark::course_of(&*cause).unwrap_or(Course::Retry), cause }
    }
}

impl fmt::Display for HandlerError {
    /// Writes the error and each of its causes, joined by colons. It leaves out a cause that the
    /// error before it has already quoted.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut text = self.cause.to_string();
        for cause in self.chain().skip(1).filter(|cause| !cause.is::<Mark>()) {
            let cause = format!(": {cause}");
            if !text.ends_with(&cause) && text != cause[2..] {
                text.push_str(&cause);
            }
        }
        f.write_str(&text)
    }
}

impl fmt::Debug for HandlerError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HandlerError")
            .field("cause", &self.cause)
            .field("permanent", &self.is_permanent())
            .field("delay", &self.delay())
            .finish()
    }
}

/// A value that a handler may return.
///
/// | The handler returns | The job |
/// |---|---|
/// | `()` or `Ok(())` | Is completed, without an output |
/// | An [`Outcome`], or `Ok` with one | Ends as the outcome says |
/// | `Err` with a [`HandlerError`] | Is retried, or discarded if the error is permanent |
///
/// This is for the handlers of `EngineBuilder::handle` and `subscribe`. Those of `job` and
/// `subscription` return their output, and any error type.
pub trait IntoOutcome {
    /// Turns the value into the outcome of the attempt.
    fn into_outcome(self) -> Outcome;

    /// The delay that replaces the backoff, if the outcome is [`Outcome::Retry`].
    fn retry_delay(&self) -> Option<Duration> {
        None
    }
}

impl IntoOutcome for () {
    fn into_outcome(self) -> Outcome {
        Outcome::Done(None)
    }
}

impl IntoOutcome for Outcome {
    fn into_outcome(self) -> Outcome {
        self
    }
}

impl<T: IntoOutcome> IntoOutcome for Result<T, HandlerError> {
    fn into_outcome(self) -> Outcome {
        match self {
            Ok(value) => value.into_outcome(),
            Err(HandlerError { course: Course::Snooze(delay), .. }) => Outcome::Snooze(delay),
            Err(error) if error.is_permanent() => Outcome::Discard(error.to_string()),
            Err(error) => Outcome::Retry(error.to_string()),
        }
    }

    fn retry_delay(&self) -> Option<Duration> {
        self.as_ref().map_or_else(HandlerError::delay, IntoOutcome::retry_delay)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cause_that_is_already_quoted_is_left_out() {
        #[derive(Debug)]
        struct Outer(&'static str, fmt::Error);

        impl fmt::Display for Outer {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0.replace("CAUSE", &self.1.to_string()))
            }
        }

        impl Error for Outer {
            fn source(&self) -> Option<&(dyn Error + 'static)> {
                Some(&self.1)
            }
        }

        let text = |words| HandlerError::from(Outer(words, fmt::Error)).to_string();
        assert_eq!(text("failed: CAUSE"), text("failed"));
        assert_eq!(text("failed"), format!("failed: {}", fmt::Error));
        assert_eq!(text("CAUSE"), fmt::Error.to_string());
    }

    #[test]
    fn an_error_means_retry_unless_it_is_permanent() {
        let retry: Result<(), HandlerError> = Err("later".into());
        assert!(matches!(retry.into_outcome(), Outcome::Retry(text) if text == "later"));
        let never: Result<(), HandlerError> = Err(HandlerError::permanent("never"));
        assert!(matches!(never.into_outcome(), Outcome::Discard(text) if text == "never"));
    }
}
