//! What the demo's subscribers share: their error type and their retry policy.

use postrider::{Backoff, Subscription};

/// The error of a handler that can fail in several ways.
pub(super) type AnyError = Box<dyn std::error::Error + Send + Sync>;

/// Lets a subscription retry within seconds.
pub(super) fn with_quick_retries(subscription: Subscription) -> Subscription {
    subscription.max_attempts(50).backoff(Backoff::Exponential { base_ms: 100, max_ms: 2_000 })
}
