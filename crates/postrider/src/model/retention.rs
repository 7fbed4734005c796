//! Retention by type, and what it costs in storage.

use postrider_core::{Glob, TypeName};
use serde::Serialize;

/// The glob that stands for the default retention.
pub(crate) const DEFAULT_GLOB: &str = "**";
/// A day in milliseconds.
pub(crate) const DAY_MS: i64 = 86_400_000;

/// How long events are kept, and the storage that they need.
///
/// Sizes cover events, their fan-out records and the indexes of both, but not jobs. Estimates
/// assume that the traffic since the start of yesterday (UTC) continues.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct Retention {
    /// The rules by glob, followed by the default, whose glob is `**`.
    pub rules: Vec<RetentionRule>,
    /// The current size.
    pub stored_bytes: i64,
    /// The estimated size once every rule has been in force for its whole retention.
    pub projected_bytes: i64,
    /// Consequences of the rules that need attention.
    pub warnings: Vec<String>,
}

/// How long the events of some types are kept. A type gets the rule that names it exactly, else
/// the matching rule with the longest retention, else the default.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct RetentionRule {
    /// A type or a glob; `**` is the default.
    pub glob: Glob,
    /// How long the events are kept, in milliseconds.
    pub retention_ms: i64,
    /// The number of declared types to which this rule applies.
    pub types: i64,
    /// The estimated number of their events per day.
    pub events_per_day: i64,
    /// The estimated size of a day of their events.
    pub bytes_per_day: i64,
    /// The estimated size over the whole retention.
    pub projected_bytes: i64,
}

/// The result of setting a retention.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum RetentionSet {
    /// The rule is new.
    Created,
    /// The rule had another retention.
    Updated,
    /// The rule already had this retention.
    Unchanged,
}

/// What one type adds per day.
pub(crate) struct Growth {
    pub(crate) event_type: TypeName,
    pub(crate) events: i64,
    pub(crate) bytes: i64,
}

impl RetentionRule {
    pub(crate) fn new(glob: Glob, retention_ms: i64) -> Self {
        Self {
            glob,
            retention_ms,
            types: 0,
            events_per_day: 0,
            bytes_per_day: 0,
            projected_bytes: 0,
        }
    }

    /// Whether this is the default, for the types that no other rule matches.
    #[must_use]
    pub fn is_default(&self) -> bool {
        self.glob.as_str() == DEFAULT_GLOB
    }

    pub(crate) fn add(&mut self, growth: &Growth) {
        self.events_per_day += growth.events;
        self.bytes_per_day += growth.bytes;
        // Events expire by whole days, so the peak is one day more.
        let days = self.retention_ms as f64 / DAY_MS as f64 + 1.0;
        self.projected_bytes = (self.bytes_per_day as f64 * days) as i64;
    }
}

/// The rule that applies to a type. Must agree with the SQL function `retention_of`.
pub(crate) fn rule_of<'a>(
    rules: &'a mut [RetentionRule],
    name: &TypeName,
) -> Option<&'a mut RetentionRule> {
    rules.iter_mut().filter(|rule| rule.glob.matches(name)).max_by_key(|rule| {
        (rule.glob.as_str() == name.as_str(), !rule.is_default(), rule.retention_ms)
    })
}

/// Formats a size in decimal units, such as `1.5 GB`.
#[must_use]
pub fn format_bytes(bytes: i64) -> String {
    let units = [("TB", 1e12), ("GB", 1e9), ("MB", 1e6), ("kB", 1e3)];
    match units.into_iter().find(|(_, size)| bytes as f64 >= *size) {
        Some((unit, size)) => format!("{:.1} {unit}", bytes as f64 / size),
        None => format!("{bytes} B"),
    }
}
