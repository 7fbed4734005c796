//! The events that the claims of one session share, so that each subscription need not read them.

use std::collections::HashMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::{Duration, Instant};

use postrider_core::Event;
use time::OffsetDateTime;

/// The most events that are kept for other subscriptions. Their payloads are small.
const RECENT_MAX: usize = 8_000;
/// How long events are kept, so that erased ones do not linger in memory.
const RECENT_FOR: Duration = Duration::from_secs(2);

/// An event's seq and time. The seq alone may be drawn again after a restore.
pub(super) type EventKey = (i64, OffsetDateTime);

/// The events that a session has just read. They cannot be stale: only an erasure changes an event,
/// and it first ends all of the event's jobs.
#[derive(Debug, Default)]
pub(crate) struct RecentEvents {
    kept: Mutex<Option<(Instant, HashMap<EventKey, Event>)>>,
    /// The subscription that read first.
    first_reader: OnceLock<i32>,
    has_other_readers: AtomicBool,
}

impl RecentEvents {
    /// Forgets the events once they are too many or too old.
    pub(crate) fn trim(&self) {
        self.lock()
            .take_if(|(since, kept)| kept.len() > RECENT_MAX || since.elapsed() > RECENT_FOR);
    }

    /// Notes that a subscription reads events. Returns whether another one has too, because only
    /// then is it worth copying them.
    pub(super) fn are_shared_with(&self, subscription: i32) -> bool {
        if *self.first_reader.get_or_init(|| subscription) != subscription {
            self.has_other_readers.store(true, Ordering::Relaxed);
        }
        self.has_other_readers.load(Ordering::Relaxed)
    }

    pub(super) fn get(&self, key: &EventKey) -> Option<Event> {
        self.lock().as_ref()?.1.get(key).cloned()
    }

    pub(super) fn keep(&self, key: EventKey, event: &Event) {
        let new = || (Instant::now(), HashMap::new());
        self.lock().get_or_insert_with(new).1.insert(key, event.clone());
    }

    fn lock(&self) -> MutexGuard<'_, Option<(Instant, HashMap<EventKey, Event>)>> {
        // A panic cannot leave the map inconsistent.
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
