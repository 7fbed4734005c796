//! The order in which the calls of a job have got their results, and when they have ended.

use std::time::Instant;

use time::{Duration, OffsetDateTime};

/// When a call got its result, compared with the others of its job. Results return in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// In an earlier run, after this many others.
    Stored(usize),
    /// During this run.
    New(usize),
}

/// When a call ended, by the database's clock. Races are decided by this.
#[derive(Clone, Copy)]
pub(super) struct End {
    pub(super) at: OffsetDateTime,
    /// Whether it is a wait's, which may have ended long before an engine noticed.
    pub(super) is_of_wait: bool,
}

/// The database's clock, as a run can tell it without asking.
pub(super) struct Clock {
    /// When the run read its steps.
    pub(super) began_at: OffsetDateTime,
    began: Instant,
    last: OffsetDateTime,
}

impl Clock {
    pub(super) fn at(time: OffsetDateTime) -> Self {
        Self { began_at: time, began: Instant::now(), last: time }
    }

    /// Returns a later time than ever before.
    pub(super) fn now(&mut self) -> OffsetDateTime {
        self.last = (self.began_at + self.began.elapsed()).max(self.last + Duration::MICROSECOND);
        self.last
    }
}
