//! Lanes: groups of a subscription's jobs that share a concurrency limit, rate limit or order.
//!
//! Ordered lanes are always grouped by key and run one job at a time.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::Invalid;

/// The highest concurrency limit of a lane.
pub const LANE_RUNNING_MAX: i32 = 1_000;

/// How the jobs of a subscription are grouped into lanes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum LaneBy {
    /// A lane for each key of each tenant.
    Key,
    /// A lane for each tenant.
    Tenant,
    /// One lane for all jobs of the subscription.
    Subscription,
}

crate::names!(pub LaneBy parsed as "lanes" {
    Key = "key",
    Tenant = "tenant",
    Subscription = "subscription",
});

/// What happens to an ordered key when its oldest delivery fails permanently.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum OnFailure {
    /// The delivery is retried at its policy's maximum delay until it succeeds or an operator
    /// intervenes. Later deliveries for the key wait.
    Block,
    /// The delivery is discarded, and the key is held until an operator intervenes.
    Park,
    /// The delivery is discarded, and the key continues with the next one.
    Skip,
}

crate::names!(pub OnFailure parsed as "on_failure" {
    Block = "block",
    Park = "park",
    Skip = "skip",
});

/// The rate limit of a lane. Up to `jobs` may start in a burst, and that allowance refills evenly
/// over the period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = LaneRate))]
#[serde(deny_unknown_fields)]
pub struct Rate {
    /// The number of jobs per period, 1 to 1,000,000.
    pub jobs: i32,
    /// The period in milliseconds, from 1 millisecond to 24 hours.
    pub per_ms: i64,
}

/// The lanes of a subscription or job kind: groups of jobs that share limits or an order.
///
/// ```
/// use std::time::Duration;
/// # use postrider_core::{LaneBy, Lanes, OnFailure};
/// let fair = Lanes::by(LaneBy::Tenant, 5).rate(100, Duration::from_secs(1));
/// assert!(fair.check().is_ok());
/// assert_eq!(Lanes::in_order(OnFailure::Park).running_max, 1);
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Lanes {
    /// How jobs are grouped.
    pub by: LaneBy,
    /// The concurrency limit per lane across all processes, 1 to 1,000. Defaults to 1.
    #[serde(default = "one")]
    pub running_max: i32,
    /// If set, each lane runs its jobs strictly in order and handles a permanent failure this way.
    /// Unordered by default.
    #[serde(default)]
    pub in_order: Option<OnFailure>,
    /// The rate limit per lane. Unlimited by default.
    #[serde(default)]
    pub rate: Option<Rate>,
}

fn one() -> i32 {
    1
}

impl Lanes {
    /// Creates lanes that each run up to `running_max` jobs at once across all processes, 1 to
    /// 1,000. They have no order and no rate limit.
    ///
    /// The lane that has waited longest goes next, so one tenant's backlog barely delays another. A
    /// job that awaits a retry frees its place.
    #[must_use]
    pub fn by(by: LaneBy, running_max: i32) -> Self {
        Self { by, running_max, in_order: None, rate: None }
    }

    /// Creates one lane for each tenant and key, which runs its jobs one at a time: deliveries in
    /// the order of their events, and enqueued jobs in the order they were enqueued.
    ///
    /// A job that awaits a retry, sleeps or waits blocks its key. `on_failure` says what happens
    /// when it fails for good.
    #[must_use]
    pub fn in_order(on_failure: OnFailure) -> Self {
        Self { by: LaneBy::Key, running_max: 1, in_order: Some(on_failure), rate: None }
    }

    /// Lets each lane start at most `jobs` jobs (1 to 1,000,000) in each period `per` (1 ms to 24
    /// hours). By default there is no rate limit.
    ///
    /// That many may start in a burst, and the allowance refills evenly. For one rate over all
    /// jobs, use [`LaneBy::Subscription`]. A batched or pipelined subscription cannot have a rate.
    #[must_use]
    pub fn rate(mut self, jobs: i32, per: Duration) -> Self {
        let per_ms = i64::try_from(per.as_millis()).unwrap_or(i64::MAX);
        self.rate = Some(Rate { jobs, per_ms });
        self
    }

    /// Checks the ranges.
    ///
    /// # Errors
    /// [`Invalid`] for the first value out of range.
    pub fn check(&self) -> Result<(), Invalid> {
        if !(1..=LANE_RUNNING_MAX).contains(&self.running_max) {
            return Err(Invalid::new("running_max", "is out of range; expected 1 to 1,000"));
        }
        if self.in_order.is_some() && (self.by != LaneBy::Key || self.running_max != 1) {
            return Err(Invalid::new(
                "in_order",
                "requires lanes by key with a concurrency limit of 1",
            ));
        }

        let Some(rate) = self.rate else { return Ok(()) };
        if !(1..=1_000_000).contains(&rate.jobs) || !(1..=86_400_000).contains(&rate.per_ms) {
            let problem = "is out of range; expected 1 to 1,000,000 jobs in at most 24 hours";
            return Err(Invalid::new("rate", problem));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_out_of_range_field() {
        let ordered = Lanes::in_order(OnFailure::Skip);
        let second = Duration::from_secs(1);
        for (lanes, field) in [
            (Lanes::by(LaneBy::Key, 0), "running_max"),
            (Lanes::by(LaneBy::Key, 1_001), "running_max"),
            (Lanes { by: LaneBy::Tenant, ..ordered }, "in_order"),
            (Lanes { running_max: 2, ..ordered }, "in_order"),
            (ordered.rate(0, second), "rate"),
            (ordered.rate(1, second * 86_401), "rate"),
        ] {
            assert_eq!(lanes.check().expect_err("out of range").field(), field, "{lanes:?}");
        }
        assert!(Lanes::by(LaneBy::Subscription, 1_000).rate(1, second).check().is_ok());
    }
}
