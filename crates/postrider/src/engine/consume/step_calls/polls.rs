//! Finds the calls that a handler keeps without polling them, as `select!` does with `&mut step`.
//!
//! Such a call must delay no other. It counts as *parked* once it ignores a wake-up, and until its
//! next poll.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::Waker;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::engine::consume::checkpoints::Request;

/// How long a call may ignore a wake-up, and how often it gets one.
const WAKE_EVERY: Duration = Duration::from_millis(25);

#[derive(Default)]
pub(super) struct Polls(Mutex<State>);

#[derive(Default)]
struct State {
    calls: BTreeMap<u64, LastPoll>,
    count: u64,
    woken_at: Option<Instant>,
}

struct LastPoll {
    name: String,
    waker: Waker,
    /// Whether the call was woken since.
    is_woken: bool,
    is_parked: bool,
}

impl Polls {
    /// Returns the number of a new call.
    pub(super) fn add(&self, name: &str) -> u64 {
        let name = name.to_owned();
        let poll =
            LastPoll { name, waker: Waker::noop().clone(), is_woken: false, is_parked: false };

        let mut state = self.state();
        state.count += 1;
        let number = state.count;
        state.calls.insert(number, poll);
        number
    }

    pub(super) fn remove(&self, number: u64) {
        self.state().calls.remove(&number);
    }

    pub(super) fn count(&self) -> usize {
        self.state().calls.len()
    }

    pub(super) fn note(&self, number: u64, waker: &Waker, tell: impl Fn(Request)) {
        if let Some(poll) = self.state().calls.get_mut(&number) {
            poll.waker.clone_from(waker);
            poll.is_woken = false;
            poll.set_parked(false, &tell);
        }
    }

    /// Wakes all calls, but once a period at most, however many do this.
    pub(super) async fn find_parked(&self, tell: impl Fn(Request)) -> ! {
        loop {
            sleep(WAKE_EVERY).await;

            let mut state = self.state();
            if state.woken_at.is_none_or(|at| at.elapsed() >= WAKE_EVERY) {
                state.woken_at = Some(Instant::now());
                for poll in state.calls.values_mut() {
                    poll.set_parked(poll.is_woken, &tell);
                    poll.is_woken = true;
                    poll.waker.wake_by_ref();
                }
            }
        }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl LastPoll {
    fn set_parked(&mut self, is_parked: bool, tell: &impl Fn(Request)) {
        if std::mem::replace(&mut self.is_parked, is_parked) != is_parked {
            tell(Request::Park { name: self.name.clone(), is_parked });
        }
    }
}
