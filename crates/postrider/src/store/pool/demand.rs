//! Keeps a pool as small as its use allows.
//!
//! A new connection costs the server a process, a login, and new plans for every statement. So two
//! statements that meet by chance take turns on one connection, and the connections of a busy time
//! close some seconds after it. One always stays open, so that the next job finds its plans ready.
//!
//! On a slow or distant server, the statements of an idle engine meet often. Nobody waits for their
//! results, so they take turns for much longer, and together count as one.

use std::time::Duration;

use tokio::time::Instant;

use super::Purpose;

/// How long a caller waits for a connection in use. Opening another would take about as long.
pub(super) const TURN_WAIT: Duration = Duration::from_millis(10);
/// More waits than this within a second show that the pool must grow.
pub(super) const WAITS_MAX: u32 = 5;
/// How long a background statement waits for another. That one may be blocked, or take minutes.
pub(super) const BACKGROUND_TURN_WAIT: Duration = Duration::from_secs(2);
/// Connections close once a whole period of this length has not needed them.
pub(super) const PERIOD: Duration = Duration::from_secs(10);

/// The number of connections that are checked out, by purpose.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct InUse {
    pub(super) renewals: usize,
    work: usize,
    background: usize,
}

impl InUse {
    pub(super) fn of(&mut self, purpose: Purpose) -> &mut usize {
        match purpose {
            Purpose::Renewal => &mut self.renewals,
            Purpose::Work => &mut self.work,
            Purpose::Background => &mut self.background,
        }
    }

    pub(super) fn total(self) -> usize {
        self.renewals + self.work + self.background
    }
}

/// How many connections of a pool were needed lately.
pub(super) struct Demand {
    /// The most connections that were needed at once in this period.
    peak: usize,
    /// The start of the current second, and the number of waits in it.
    second: Instant,
    waits: u32,
    /// Since when background statements have held a connection without a break.
    background_since: Instant,
}

impl Default for Demand {
    fn default() -> Self {
        Self { peak: 0, second: Instant::now(), waits: 0, background_since: Instant::now() }
    }
}

impl Demand {
    /// How long a caller that finds no free connection waits before another is opened for it.
    pub(super) fn turn(&mut self, purpose: Purpose, in_use: InUse) -> Option<Duration> {
        let ahead = match purpose {
            Purpose::Renewal => in_use.total(),
            Purpose::Work | Purpose::Background => in_use.work + in_use.background,
        };
        if ahead == 0 {
            return None;
        }
        if purpose == Purpose::Background && in_use.work == 0 {
            return Some(BACKGROUND_TURN_WAIT);
        }

        if self.second.elapsed() >= Duration::from_secs(1) {
            self.second = Instant::now();
            self.waits = 0;
        }
        self.waits = self.waits.saturating_add(1);
        (self.waits <= WAITS_MAX).then_some(TURN_WAIT)
    }

    /// Notes a checkout, which `in_use` includes.
    pub(super) fn note_checkout(&mut self, purpose: Purpose, in_use: InUse) {
        if purpose == Purpose::Background && in_use.background == 1 {
            self.background_since = Instant::now();
        }
        self.peak = self.peak.max(self.needed(in_use));
    }

    fn needed(&self, in_use: InUse) -> usize {
        let could_take_turns =
            in_use.background > 1 && self.background_since.elapsed() < BACKGROUND_TURN_WAIT;
        in_use.work + if could_take_turns { 1 } else { in_use.background }
    }

    /// Ends a period, and returns how many connections to keep.
    pub(super) fn end_period(&mut self, in_use: InUse) -> usize {
        let needed_now = self.needed(in_use);
        std::mem::replace(&mut self.peak, needed_now).max(1)
    }
}
