//! What happens to a job after an error, and the mark that carries this through other errors.

use std::error::Error;
use std::fmt;
use std::time::Duration;

pub(crate) type Cause = Box<dyn Error + Send + Sync>;

/// What happens to a job after an error.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Course {
    Retry,
    RetryAfter(Duration),
    Discard,
    Snooze(Duration),
    Suspend,
}

/// The link in a chain of sources that carries a job's course.
#[derive(Debug)]
pub(crate) struct Mark {
    pub(crate) course: Course,
    /// The error whose sources follow the mark. Its own text comes before the mark.
    pub(crate) cause: Option<Cause>,
}

impl Mark {
    /// Returns the course of the first mark in a chain of errors.
    pub(crate) fn course_of(error: &(dyn Error + 'static)) -> Option<Course> {
        let mut chain = std::iter::successors(Some(error), |error| (*error).source());
        chain.find_map(<dyn Error>::downcast_ref::<Self>).map(|mark| mark.course)
    }
}

impl fmt::Display for Mark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.course {
            Course::Retry => f.write_str("the job is retried"),
            Course::RetryAfter(delay) => write!(f, "the job is retried in {delay:?}"),
            Course::Discard => f.write_str("a retry cannot help"),
            Course::Snooze(delay) => write!(f, "it runs again in {delay:?}"),
            Course::Suspend => f.write_str("this is no failure"),
        }
    }
}

impl Error for Mark {
    fn source(&self) -> Option<&(dyn Error + 'static)> {
        self.cause.as_ref()?.source()
    }
}
