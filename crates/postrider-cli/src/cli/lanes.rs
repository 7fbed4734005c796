//! Parses and describes the lane options of a subscription or job kind.

use postrider::{LaneBy, Lanes, OnFailure, Rate};

use super::output::span;
use super::subscriptions::parse_duration;

/// Options for lanes: groups of jobs that share a concurrency limit, a rate limit or an order.
#[derive(Debug, clap::Args)]
#[command(next_help_heading = "Limits across all processes")]
pub(super) struct LaneArgs {
    /// Deliver each key's events strictly in order, one at a time. When a delivery fails
    /// permanently, `block` keeps retrying it at the longest backoff, `park` discards it and holds
    /// the key until you release it, and `skip` discards it and continues.
    #[arg(long, value_name = "ON_FAILURE", conflicts_with_all = ["lanes", "running"])]
    in_order: Option<OnFailure>,
    /// Group jobs into separately limited lanes: one per `key`, one per `tenant`, or one for the
    /// whole `subscription`. The lane that has waited longest goes next.
    #[arg(long, value_name = "BY")]
    lanes: Option<LaneBy>,
    /// The concurrency limit per lane, 1 to 1000 jobs.
    #[arg(long, value_name = "N", default_value_t = 1, requires = "lanes")]
    running: i32,
    /// The rate limit per lane, such as 100/1s.
    #[arg(long, value_name = "JOBS/TIME", value_parser = parse_rate)]
    rate: Option<Rate>,
}

impl LaneArgs {
    /// Returns the requested lanes, if any. `--rate` alone applies to the whole subscription.
    pub(super) fn lanes(&self) -> Option<Lanes> {
        let lanes = match (self.in_order, self.lanes, self.rate) {
            (Some(on_failure), _, _) => Lanes::in_order(on_failure),
            (None, Some(by), _) => Lanes::by(by, self.running),
            (None, None, Some(_)) => Lanes::by(LaneBy::Subscription, postrider::LANE_RUNNING_MAX),
            (None, None, None) => return None,
        };
        Some(Lanes { rate: self.rate, ..lanes })
    }
}

/// Parses a rate such as `100/1s`.
pub(super) fn parse_rate(text: &str) -> Result<Rate, String> {
    let malformed = || format!("`{text}` is not a rate such as 100/1s or 5000/1h");
    let (jobs, per) = text.split_once('/').ok_or_else(malformed)?;
    let per = parse_duration(per).map_err(|_| malformed())?;
    let rate = Rate {
        jobs: jobs.trim().parse().map_err(|_| malformed())?,
        per_ms: i64::try_from(per.as_millis()).unwrap_or(i64::MAX),
    };
    let lanes = Lanes { rate: Some(rate), ..Lanes::by(LaneBy::Subscription, 1) };
    lanes.check().map(|()| rate).map_err(|invalid| invalid.to_string())
}

/// Describes the lanes in one line.
pub(super) fn describe(lanes: &Lanes) -> String {
    let mut text = match (lanes.in_order, lanes.by) {
        (Some(on_failure), _) => {
            let then = match on_failure {
                OnFailure::Block => "is blocked",
                OnFailure::Park => "is parked until released",
                OnFailure::Skip => "continues",
            };
            format!("ordered per key; when a delivery fails permanently, its key {then}")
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_is_jobs_per_period() {
        assert_eq!(parse_rate("100/1s"), Ok(Rate { jobs: 100, per_ms: 1_000 }));
        assert_eq!(parse_rate("5/2m"), Ok(Rate { jobs: 5, per_ms: 120_000 }));
        for malformed in ["", "5", "/1s", "5/", "0/1s", "5/2d", "-1/1s", "x/1s", "9999999/1s"] {
            assert!(parse_rate(malformed).is_err(), "{malformed}");
        }
    }
}
