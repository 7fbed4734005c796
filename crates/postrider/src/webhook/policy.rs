//! The retry policy of webhook deliveries.

use postrider_core::{Backoff, Kind, LaneBy, Lanes, Policy};

use super::DELIVERY;

/// Returns the job kind of webhook deliveries.
pub(crate) fn kind() -> Kind<()> {
    let hours = |hours: u64| hours * 60 * 60 * 1000;
    let delays_ms = vec![5_000, 5 * 60_000, 30 * 60_000, hours(2), hours(5), hours(10)];
    let policy = Policy {
        queue: super::QUEUE.to_owned(),
        max_attempts: 18,
        backoff: Backoff::List { delays_ms },
        // The request's own timeout expires first.
        timeout_ms: 60_000,
        lanes: Some(Lanes::by(LaneBy::Key, 1)),
        ..Policy::default()
    };
    Kind::named(DELIVERY).expect("the name is valid").policy(policy)
}
