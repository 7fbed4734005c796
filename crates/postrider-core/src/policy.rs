//! The policy of a subscription or job kind, stored as data so that operators can change it.
//!
//! A valid policy limits both the number of attempts and the duration of each.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::declared_name::check_name;
use crate::{Backoff, Invalid, Lanes};

/// The order in which the due jobs of a queue run.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, Serialize, Deserialize,
)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Priority {
    /// Before everything else.
    High,
    /// The default.
    #[default]
    Normal,
    /// After normal jobs.
    Low,
    /// When nothing else is due.
    Bulk,
}

crate::names!(pub Priority parsed as "priority" {
    High = "high",
    Normal = "normal",
    Low = "low",
    Bulk = "bulk",
});

impl Priority {
    /// The number stored with the job: 1 goes first, 4 last.
    #[must_use]
    pub fn number(self) -> i16 {
        match self {
            Self::High => 1,
            Self::Normal => 2,
            Self::Low => 3,
            Self::Bulk => 4,
        }
    }
}

/// How the jobs of a subscription are run.
///
/// ```
/// use std::time::Duration;
/// # use postrider_core::Policy;
/// let policy = Policy { max_attempts: 5, timeout_ms: 2_000, ..Policy::default() };
/// assert!(policy.check().is_ok());
/// assert_eq!(policy.timeout(), Duration::from_secs(2));
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields, default)]
pub struct Policy {
    /// The queue whose concurrency limit the jobs share. Defaults to `default`.
    pub queue: String,
    /// The number of attempts before a job is discarded, 1 to 1,000. Defaults to 20.
    pub max_attempts: i32,
    /// The delays between attempts. Defaults to 2 seconds doubling to 6 hours.
    pub backoff: Backoff,
    /// The timeout per attempt in milliseconds, from 1 ms to 24 hours. Defaults to 60 seconds.
    pub timeout_ms: i64,
    /// The priority within the queue. Defaults to normal.
    pub priority: Priority,
    /// Concurrency limits, rate limits or ordering across all processes. Defaults to none.
    pub lanes: Option<Lanes>,
}

impl Default for Policy {
    fn default() -> Self {
        Self {
            queue: "default".into(),
            max_attempts: 20,
            backoff: Backoff::default(),
            timeout_ms: 60_000,
            priority: Priority::default(),
            lanes: None,
        }
    }
}

impl Policy {
    /// Checks the ranges.
    ///
    /// # Errors
    /// [`Invalid`] for the first value out of range.
    pub fn check(&self) -> Result<(), Invalid> {
        check_name("queue", &self.queue)?;
        if !(1..=1000).contains(&self.max_attempts) {
            return Err(Invalid::new("max_attempts", "is out of range; expected 1 to 1,000"));
        }
        if !(1..=86_400_000).contains(&self.timeout_ms) {
            let problem = "is out of range; expected 1 millisecond to 24 hours";
            return Err(Invalid::new("timeout_ms", problem));
        }
        self.lanes.as_ref().map_or(Ok(()), Lanes::check)?;
        self.backoff.check()
    }

    /// The timeout per attempt.
    #[must_use]
    pub fn timeout(&self) -> Duration {
        Duration::from_millis(u64::try_from(self.timeout_ms).unwrap_or(1))
    }
}

/// Which parts of a policy a setter of their own has chosen.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
#[expect(clippy::struct_excessive_bools, reason = "there is one for each part")]
pub(crate) struct Chosen {
    pub(crate) queue: bool,
    pub(crate) max_attempts: bool,
    pub(crate) backoff: bool,
    pub(crate) timeout: bool,
    pub(crate) priority: bool,
    pub(crate) lanes: bool,
    /// Whether later lanes have taken away the order or the rate of earlier ones.
    pub(crate) has_lost_lanes: bool,
}
