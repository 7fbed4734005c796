//! An error that tells the engine what to do with its job, also from inside other errors.
//!
//! `anyhow` and `#[error(transparent)]` hide the type of the error that they wrap, but pass on its
//! `source`. So the course of the job travels as a [`Mark`] in the chain of sources.

use std::error::Error;
use std::fmt;
use std::time::Duration;

use crate::HandlerError;
use crate::course::{Cause, Course, Mark};

/// An error that says what happens to its job. A handler returns it directly, or inside any error
/// that keeps its source, such as `anyhow::Error`.
///
/// | Create it with | The job |
/// |---|---|
/// | [`permanent`](Self::permanent) | Is discarded |
/// | [`retry_after`](Self::retry_after) | Is retried after your delay, if it has attempts left |
/// | [`snooze`](Self::snooze) | Runs again after your delay, without using an attempt |
///
/// Every other error is retried after the backoff. The calls of a workflow return this type too.
/// Pass their errors on with `?`, because a sleep or wait ends the run with one.
///
/// ```
/// # use postrider_core::{HandlerError, JobError};
/// fn handle(amount: i64) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
///     if amount < 0 {
///         return Err(JobError::permanent("the amount is negative").into());
///     }
///     Ok(())
/// }
/// assert!(HandlerError::from(handle(-1).unwrap_err()).is_permanent());
/// ```
pub struct JobError(Box<Mark>);

impl JobError {
    pub(crate) fn new(course: Course, cause: Cause) -> Self {
        Self(Box::new(Mark { course, cause: Some(cause) }))
    }

    /// Creates an error that a retry cannot mend, so the job is discarded.
    pub fn permanent(cause: impl Into<Box<dyn Error + Send + Sync>>) -> Self {
        Self::new(Course::Discard, cause.into())
    }

    /// Creates an error after which `delay` replaces the backoff, as when a server has sent
    /// `Retry-After`. It uses an attempt.
    pub fn retry_after(cause: impl Into<Box<dyn Error + Send + Sync>>, delay: Duration) -> Self {
        Self::new(Course::RetryAfter(delay), cause.into())
    }

    /// Puts the job off for `delay`. That is no failure, and uses no attempt.
    #[must_use]
    pub fn snooze(delay: Duration) -> Self {
        Self::new(Course::Snooze(delay), "the job is snoozed".into())
    }

    /// Whether a retry cannot mend the error.
    #[must_use]
    pub fn is_permanent(&self) -> bool {
        self.0.course == Course::Discard
    }

    /// Whether the run has ended because the job sleeps, waits, or will try a step again. That is
    /// no failure, so pass the error on and do not compensate for it.
    #[must_use]
    pub fn is_suspension(&self) -> bool {
        self.0.course == Course::Suspend
    }
}

impl From<HandlerError> for JobError {
    fn from(error: HandlerError) -> Self {
        let course = if error.is_suspension() { Course::Suspend } else { error.course };
        Self::new(course, error.cause)
    }
}

impl fmt::Display for JobError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.cause.as_ref().map_or(Ok(()), |cause| fmt::Display::fmt(cause, f))
    }
}

impl fmt::Debug for JobError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Mark { course, cause } = &*self.0;
        f.debug_struct("JobError").field("course", course).field("cause", cause).finish()
    }
}

impl Error for JobError {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        // A cause that came from another `JobError` has its mark already.
        let further = self.0.source();
        let marked = further.and_then(Mark::course_of).unwrap_or(Course::Retry);
        if marked == self.0.course { further } else { Some(&*self.0) }
    }
}

/// Returns the source that makes an error of Postrider's own permanent.
#[must_use]
pub fn permanent_mark() -> &'static (dyn Error + 'static) {
    static MARK: Mark = Mark { course: Course::Discard, cause: None };
    &MARK
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{IntoOutcome as _, Outcome, Suspended};

    /// Hides the type of an error, as `anyhow` does.
    #[derive(Debug)]
    struct Transparent(Cause);

    impl fmt::Display for Transparent {
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            self.0.fmt(f)
        }
    }

    impl Error for Transparent {
        fn source(&self) -> Option<&(dyn Error + 'static)> {
            self.0.source()
        }
    }

    /// Passes an error through two steps whose work has an error type of its own.
    fn passed_on(error: JobError) -> HandlerError {
        let hide = |error: JobError| HandlerError::from(Transparent(error.into()));
        hide(hide(error).into())
    }

    #[test]
    fn the_course_survives_other_errors_and_is_not_part_of_the_text() {
        let second = Duration::from_secs(1);

        let permanent = passed_on(JobError::permanent("never"));
        assert!(permanent.is_permanent());
        assert_eq!(permanent.to_string(), "never");

        assert_eq!(passed_on(JobError::retry_after("later", second)).delay(), Some(second));
        assert!(passed_on(HandlerError::from(Suspended).into()).is_suspension());
        assert!(!passed_on(HandlerError::retry("again").into()).is_permanent());

        let snoozed = Err::<(), _>(passed_on(JobError::snooze(second))).into_outcome();
        assert!(matches!(snoozed, Outcome::Snooze(delay) if delay == second));
    }

    #[test]
    fn the_outermost_course_counts() {
        let outer = JobError::retry_after(JobError::permanent("no"), Duration::ZERO);
        assert!(!passed_on(outer).is_permanent());
        assert!(!HandlerError::retry(JobError::permanent("no")).is_permanent());
    }
}
