//! Describes the lanes of a subscription or job kind.

use postrider::{LaneBy, Lanes, OnFailure};

use super::output::span;

/// Describes the lanes in one line.
pub(super) fn describe(lanes: &Lanes, is_pipelined: bool) -> String {
    let mut text = match (lanes.in_order, lanes.by) {
        (Some(on_failure), _) => {
            let then = match on_failure {
                OnFailure::Block => "is blocked",
                OnFailure::Park => "is parked until released",
                OnFailure::Skip => "continues",
            };
            let pipelined = if is_pipelined { " and pipelined" } else { "" };
            format!("ordered per key{pipelined}; when a delivery fails permanently, its key {then}")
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
