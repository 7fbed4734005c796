//! Decides which of a Rust handler's steps and waits goes on next, when it awaits several at once.
//!
//! Stored results return in the order in which they were stored, before any new work begins, so a
//! race has the same winner on every run. A wait begins last, because its suspension drops whatever
//! else the handler awaits.
//!
//! A handler may hold a future without polling it, as `select!` does with `&mut step`. Such a call
//! must hold up no other. It therefore loses its place if it ignores a wake-up, and statements run
//! in tasks of their own.

use std::collections::BTreeMap;
use std::future::{Future, poll_fn};
use std::pin::{Pin, pin};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::task::{JoinHandle, yield_now};
use tracing::Instrument as _;

/// How often a call looks whether those before it are still polled.
const PROBE_EVERY: Duration = Duration::from_millis(25);

/// What a call is doing. Earlier stages go first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    /// It does not know yet whether it has finished before.
    Asking,
    /// It has, after this many others.
    Stored(usize),
    Starting,
    Saving,
    Working,
    Waiting,
}

/// A stage, and the time at which a call reached it.
type Place = (Stage, u64);

/// The open calls of one run of a handler.
#[derive(Default)]
pub(super) struct Turns(Mutex<Queue>);

#[derive(Default)]
struct Queue {
    calls: BTreeMap<Place, Polled>,
    /// A counter that serves as the time.
    clock: u64,
    /// Closes when the latest statement has ended.
    last_statement: Option<oneshot::Receiver<()>>,
}

/// The last poll of a call.
struct Polled {
    at: u64,
    waker: Waker,
}

/// A call's place in the queue, until this is dropped.
pub(super) struct Turn<'a> {
    turns: &'a Turns,
    place: Place,
}

impl Turns {
    /// Takes the last place of a stage.
    pub(super) fn enter(&self, stage: Stage) -> Turn<'_> {
        Turn { turns: self, place: (stage, self.queue().tick()) }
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

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Turn<'_> {
    /// Awaits a future, and keeps the place for as long as that is polled.
    pub(super) async fn during<F: Future>(&self, mut future: Pin<&mut F>) -> F::Output {
        poll_fn(|context| {
            self.turns.queue().note_poll(self.place, context.waker());
            future.as_mut().poll(context)
        })
        .await
    }

    /// Waits until no call is before this one.
    pub(super) async fn until_first(&self) {
        let is_first = |_: &mut std::task::Context<'_>| {
            let is_behind = self.turns.queue().calls.range(..self.place).next().is_some();
            if is_behind { Poll::Pending } else { Poll::Ready(()) }
        };

        // Each yield lets the handler poll its other branches.
        let waiting = async {
            yield_now().await;
            let mut probed_at = 0;
            while tokio::time::timeout(PROBE_EVERY, poll_fn(is_first)).await.is_err() {
                yield_now().await;
                probed_at = self.turns.queue().probe(self.place, probed_at);
            }
        };
        self.during(pin!(waiting)).await;
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let mut queue = self.turns.queue();
        queue.calls.remove(&self.place);
        queue.wake_first();
    }
}

impl Queue {
    fn tick(&mut self) -> u64 {
        self.clock += 1;
        self.clock
    }

    fn note_poll(&mut self, place: Place, waker: &Waker) {
        let at = self.tick();
        self.calls.insert(place, Polled { at, waker: waker.clone() });
    }

    fn wake_first(&self) {
        if let Some(first) = self.calls.values().next() {
            first.waker.wake_by_ref();
        }
    }

    /// Removes the calls before `place` that have ignored the last probe, and wakes the others.
    /// Returns the time of this probe.
    fn probe(&mut self, place: Place, probed_at: u64) -> u64 {
        self.calls.retain(|other, polled| *other >= place || polled.at > probed_at);
        self.calls.range(..place).for_each(|(_, polled)| polled.waker.wake_by_ref());
        self.tick()
    }
}
