//! Describes the lanes of a subscription or job kind.

use postrider::{LaneBy, Lanes, OnFailure};

use super::output::span;

/// Describes the lanes in one line.
pub(super) fn describe(lanes: &Lanes, is_batched: bool) -> String {
    let mut text = match (lanes.in_order, lanes.by) {
        (Some(on_failure), _) => {
            let then = match on_failure {
                OnFailure::Block => "is blocked",
                OnFailure::Park => "is parked until released",
                OnFailure::Skip => "continues",
            };
            let shared = if is_batched { " in shared lanes" } else { "" };
            let held = if is_batched { "lane" } else { "key" };
            format!("ordered per key{shared}; when a delivery fails permanently, its {held} {then}")
        }
        (None, LaneBy::Subscription) => format!("concurrency limit {}", lanes.running_max),
        (None, by) => {
            format!("concurrency limit {} per {}", lanes.running_max, by.as_str())
        }
    };

    if let Some(rate) = lanes.rate {
        let per = span(rate.per_ms);
        text.push_str(&format!("; rate limit {} per {per}", rate.jobs));
    }
    text
}
