//! Lanes: jobs of one subscription that share a limit, a rate or an order.
//!
//! How it fails: [`Invalid`] for a value out of range. Invariant: lanes in order run one job at a
//! time and are by key.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::Invalid;

/// The most jobs of one lane that may run at once.
pub const LANE_RUNNING_MAX: i32 = 1_000;

/// What the lanes of a subscription are by.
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

impl LaneBy {
    /// The word used in SQL, JSON and on the command line.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Tenant => "tenant",
            Self::Subscription => "subscription",
        }
    }
}

impl std::str::FromStr for LaneBy {
    type Err = Invalid;

    fn from_str(word: &str) -> Result<Self, Invalid> {
        [Self::Key, Self::Tenant, Self::Subscription]
            .into_iter()
            .find(|by| by.as_str().eq_ignore_ascii_case(word))
            .ok_or_else(|| {
                Invalid::new("lanes", format!("`{word}` is none of key, tenant, subscription"))
            })
    }
}

/// What becomes of a key whose first delivery failed for good.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum OnFailure {
    /// The delivery is not given up: it is tried again at the longest wait of its policy until it
    /// succeeds or a person decides, and its key waits behind it.
    Block,
    /// The delivery is discarded and its key waits for a person.
    Park,
    /// The delivery is discarded and its key goes on.
    Skip,
}

impl OnFailure {
    /// The word used in SQL, JSON and on the command line.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Block => "block",
            Self::Park => "park",
            Self::Skip => "skip",
        }
    }
}

impl std::str::FromStr for OnFailure {
    type Err = Invalid;

    fn from_str(word: &str) -> Result<Self, Invalid> {
        [Self::Block, Self::Park, Self::Skip]
            .into_iter()
            .find(|then| then.as_str().eq_ignore_ascii_case(word))
            .ok_or_else(|| {
                Invalid::new("on_failure", format!("`{word}` is none of block, park, skip"))
            })
    }
}

/// How many jobs of a lane may start within a time: as many at once, and then as they come back one
/// by one over that time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = LaneRate))]
#[serde(deny_unknown_fields)]
pub struct Rate {
    /// How many, 1 to 1,000,000.
    pub jobs: i32,
    /// Within how many milliseconds, 1 to 24 hours.
    pub per_ms: i64,
}

/// The lanes of a subscription or kind of jobs.
///
/// ```
/// use std::time::Duration;
/// use postrider_core::{LaneBy, Lanes, OnFailure};
/// let fair = Lanes::by(LaneBy::Tenant, 5).rate(100, Duration::from_secs(1));
/// assert!(fair.check().is_ok());
/// assert_eq!(Lanes::in_order(OnFailure::Park).running_max, 1);
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
pub struct Lanes {
    /// What they are by.
    pub by: LaneBy,
    /// How many jobs of a lane run at once across all processes, 1 to 1,000. Defaults to 1.
    #[serde(default = "one")]
    pub running_max: i32,
    /// Whether a lane runs its jobs strictly in order, and what becomes of it when one fails for
    /// good. Defaults to no order.
    #[serde(default)]
    pub in_order: Option<OnFailure>,
    /// How many jobs of a lane may start within a time. Defaults to no limit.
    #[serde(default)]
    pub rate: Option<Rate>,
}

fn one() -> i32 {
    1
}

impl Lanes {
    /// Lanes that run up to `running_max` jobs each, 1 to 1,000. The one that was served longest
    /// ago goes next.
    #[must_use]
    pub fn by(by: LaneBy, running_max: i32) -> Self {
        Self { by, running_max, in_order: None, rate: None }
    }

    /// A lane for each key, which runs its deliveries one at a time in the order of their events.
    #[must_use]
    pub fn in_order(on_failure: OnFailure) -> Self {
        Self { by: LaneBy::Key, running_max: 1, in_order: Some(on_failure), rate: None }
    }

    /// Lets at most `jobs` of a lane start within `per`; 1 to 1,000,000 within up to 24 hours.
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
            return Err(Invalid::new("running_max", "is out of range; 1 to 1,000 are possible"));
        }
        if self.in_order.is_some() && (self.by != LaneBy::Key || self.running_max != 1) {
            return Err(Invalid::new("in_order", "order is by key, one delivery at a time"));
        }
        let Some(rate) = self.rate else { return Ok(()) };
        if !(1..=1_000_000).contains(&rate.jobs) || !(1..=86_400_000).contains(&rate.per_ms) {
            let problem = "is out of range; 1 to 1,000,000 jobs within up to 24 hours are possible";
            return Err(Invalid::new("rate", problem));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lanes_out_of_range_are_refused_by_the_field() {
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
