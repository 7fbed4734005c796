//! Lets a job run with no other beside it, which shows whether it is the one that crashes its
//! process.
//!
//! A crash uses an attempt only of a job that was alone. One crash says little about a job, because
//! processes are also killed from outside. After two, the job reserves the next process that claims
//! it. That process takes no further jobs for its handlers, and starts the isolated job when the
//! others are settled. Finished is not enough, because a rescue goes by what the database says.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;

/// The number of crashes in a row from which a job runs alone. `rescue_jobs.sql` has it too.
pub(crate) const CRASHES_TO_ISOLATE: i16 = 2;

/// How long a job waits to be alone. Then it starts beside the jobs that are left, so that one long
/// job does not idle the process. If it crashes them too, they are soon isolated themselves.
const WAIT_MAX: Duration = Duration::from_secs(60);

/// The jobs that the application's handlers have in one process.
#[derive(Debug, Default)]
pub(crate) struct Isolation(watch::Sender<IsolationState>);

#[derive(Debug, Default)]
struct IsolationState {
    occupants: usize,
    /// Whether one of the occupants runs alone, or waits for that.
    is_reserved: bool,
}

/// A job in the process until it is settled, or a claim that may bring some.
#[derive(Debug)]
pub(crate) struct Occupant {
    isolation: Arc<Isolation>,
    has_reserved: bool,
}

impl Isolation {
    pub(crate) fn enter(self: &Arc<Self>) -> Occupant {
        self.0.send_if_modified(|state| {
            state.occupants += 1;
            false
        });
        Occupant { isolation: Arc::clone(self), has_reserved: false }
    }

    /// Whether a job has reserved the process, so that no other may start.
    pub(crate) fn is_reserved(&self) -> bool {
        self.0.borrow().is_reserved
    }
}

impl Occupant {
    /// Reserves the process until this is dropped. Returns false if another job has it.
    pub(crate) fn reserve(&mut self) -> bool {
        self.has_reserved = self
            .isolation
            .0
            .send_if_modified(|state| !std::mem::replace(&mut state.is_reserved, true));
        self.has_reserved
    }

    /// Waits until all other jobs have left the reserved process, for a limited time.
    pub(crate) async fn until_alone(&self) {
        let mut state = self.isolation.0.subscribe();
        let _ = tokio::time::timeout(WAIT_MAX, state.wait_for(|state| state.occupants == 1)).await;
    }
}

impl Drop for Occupant {
    fn drop(&mut self) {
        self.isolation.0.send_if_modified(|state| {
            state.occupants -= 1;
            state.is_reserved &= !self.has_reserved;
            // Only the job with the reservation waits for a change.
            state.is_reserved
        });
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::Instant;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn one_job_at_a_time_reserves_the_process_and_waits_a_limited_time_for_the_others() {
        let isolation = Arc::new(Isolation::default());
        let mut suspect = isolation.enter();
        let mut other = isolation.enter();
        assert!(suspect.reserve() && !other.reserve());

        let began = Instant::now();
        suspect.until_alone().await;
        assert_eq!(began.elapsed(), WAIT_MAX);

        tokio::join!(suspect.until_alone(), async { drop(other) });
        assert_eq!(began.elapsed(), WAIT_MAX);
        assert!(isolation.is_reserved());
        drop(suspect);
        assert!(!isolation.is_reserved());
    }
}
