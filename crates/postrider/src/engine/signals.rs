//! What the loops of one engine tell each other: wake-ups, health and counts.

mod counts;
mod health;
pub(super) mod listener;
mod wake;

pub use counts::{ATTEMPT_BUCKETS_MS, Counts};
pub use health::{Health, Part, Trouble};

/// The signals of one engine.
#[derive(Debug, Default)]
pub(super) struct Signals {
    pub(super) wakes: wake::Wakes,
    pub(super) health: health::HealthRegistry,
    pub(super) counters: counts::Counters,
}
