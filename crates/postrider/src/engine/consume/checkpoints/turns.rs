//! Decides which of a Rust handler's steps and waits goes on next, when it awaits several at once.
//!
//! Stored results return in the order in which they were stored, before any new work begins, so a
//! race has the same winner on every run. A wait begins last, because its suspension drops whatever
//! else the handler awaits.
//!
//! A handler may keep a future without polling it, as `select!` does with `&mut step`. Such a call
//! must delay no other. It therefore loses its position if it ignores a wake-up, and statements run
//! in tasks of their own.

use std::collections::BTreeMap;
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::task::{JoinHandle, yield_now};
use tokio::time::Instant;
use tracing::Instrument as _;

/// How long a call may ignore a wake-up, and how often the calls behind it look.
const PROBE_EVERY: Duration = Duration::from_millis(25);

/// What a call is doing. Earlier stages go first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    /// The call is looking up whether an earlier run finished its step.
    Asking,
    /// An earlier run finished the step, after this many others.
    Stored(usize),
    Starting,
    Saving,
    Working,
    Waiting,
}

/// A stage, and the time at which a call reached it.
type Position = (Stage, u64);

/// The open calls of one run of a handler.
#[derive(Default)]
pub(super) struct Turns(Mutex<CallQueue>);

#[derive(Default)]
struct CallQueue {
    calls: BTreeMap<Position, LastPoll>,
    /// A counter that serves as the time.
    clock: u64,
    /// When the calls were last woken to see whether they are polled.
    probed_at: Option<Instant>,
    /// Closes when the latest statement has ended.
    last_statement: Option<oneshot::Receiver<()>>,
}

/// The last poll of a call.
struct LastPoll {
    waker: Waker,
    /// When a probe woke the call, if it has not been polled since.
    woken_at: Option<Instant>,
}

/// A call's position in the queue, until this is dropped.
pub(super) struct Turn<'a> {
    turns: &'a Turns,
    position: Position,
}

impl Turns {
    /// Takes the last position of a stage.
    pub(super) fn enter(&self, stage: Stage) -> Turn<'_> {
        Turn { turns: self, position: (stage, self.queue().tick()) }
    }

    /// Runs a statement after all earlier ones, whether or not its result is awaited.
    pub(super) fn spawn<T: Send + 'static>(
        &self,
        statement: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<T> {
        let (running, ended) = oneshot::channel::<()>();
        let previous = self.queue().last_statement.replace(ended);

        let in_order = async move {
            let _running = running;
            if let Some(previous) = previous {
                let _ = previous.await;
            }
            statement.await
        };
        tokio::spawn(in_order.in_current_span())
    }

    fn queue(&self) -> MutexGuard<'_, CallQueue> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Turn<'_> {
    /// Awaits a future, and keeps the position for as long as that is polled.
    pub(super) async fn during<F: Future>(&self, mut future: Pin<&mut F>) -> F::Output {
        poll_fn(|context| {
            self.turns.queue().note_poll(self.position, context.waker());
            future.as_mut().poll(context)
        })
        .await
    }

    /// Waits until no call is before this one.
    pub(super) async fn until_first(&self) {
        let is_first = |_: &mut std::task::Context<'_>| {
            if self.turns.queue().is_behind(self.position) {
                Poll::Pending
            } else {
                Poll::Ready(())
            }
        };

        // Each yield lets the handler poll its other branches.
        let waiting = async {
            loop {
                yield_now().await;
                self.turns.queue().probe(self.position);
                if tokio::time::timeout(PROBE_EVERY, poll_fn(is_first)).await.is_ok() {
                    return;
                }
            }
        };
        self.during(pin!(waiting)).await;
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let mut queue = self.turns.queue();
        queue.calls.remove(&self.position);
        queue.wake_first();
    }
}

impl CallQueue {
    fn tick(&mut self) -> u64 {
        self.clock += 1;
        self.clock
    }

    fn note_poll(&mut self, position: Position, waker: &Waker) {
        self.calls.insert(position, LastPoll { waker: waker.clone(), woken_at: None });
    }

    fn is_behind(&self, position: Position) -> bool {
        self.calls.range(..position).next().is_some()
    }

    fn wake_first(&self) {
        if let Some(first) = self.calls.values().next() {
            first.waker.wake_by_ref();
        }
    }

    /// Removes the calls at the front that have ignored a probe. If `position` is still behind
    /// others, wakes all calls, but once a period at most, however many are waiting.
    fn probe(&mut self, position: Position) {
        let is_old = |time: Instant| time.elapsed() >= PROBE_EVERY;
        while let Some(first) = self.calls.first_entry()
            && *first.key() < position
            && first.get().woken_at.is_some_and(is_old)
        {
            first.remove();
            self.wake_first();
        }

        if self.is_behind(position) && self.probed_at.is_none_or(is_old) {
            let now = Instant::now();
            self.probed_at = Some(now);
            for polled in self.calls.values_mut() {
                polled.woken_at.get_or_insert(now);
                polled.waker.wake_by_ref();
            }
        }
    }
}
