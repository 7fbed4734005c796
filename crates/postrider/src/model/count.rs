//! Counts that stop at a limit, so that counting stays cheap.
//!
//! Invariant: a count is exact or a lower bound. It never comes from the server's statistics.

use std::fmt;
use std::iter::Sum;

use serde::Serialize;

/// The limit at which counting stops.
pub const COUNT_MAX: i64 = 10_000;

/// Returns where each count stops when this many backlogs are counted together. For up to 2,000
/// backlogs, that reads at most 200,000 index entries.
pub(crate) fn shared_max(backlogs: usize) -> i64 {
    match backlogs {
        0..=10 => COUNT_MAX,
        11..=20 => 2_000,
        21..=200 => 1_000,
        _ => 100,
    }
}

/// A count capped at [`COUNT_MAX`].
///
/// ```
/// use postrider::admin::Count;
/// assert_eq!(Count { at_least: 10_000, exact: false }.to_string(), "10000+");
/// ```
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Count {
    /// The count, or the limit when there are more.
    pub at_least: i64,
    /// Whether the count is exact.
    pub exact: bool,
}

impl Count {
    /// Caps a count at [`COUNT_MAX`]. The query must count one extra row to detect more.
    pub(crate) fn of(counted: i64) -> Self {
        Self::up_to(COUNT_MAX, counted)
    }

    /// Caps a count at `max`. The query must count one extra row to detect more.
    pub(crate) fn up_to(max: i64, counted: i64) -> Self {
        Self { at_least: counted.min(max), exact: counted <= max }
    }

    /// Caps a count at [`COUNT_MAX`], and makes it a lower bound if its scan was cut short.
    pub(crate) fn scanned(counted: i64, is_cut: bool) -> Self {
        let count = Self::of(counted);
        Self { exact: count.exact && !is_cut, ..count }
    }
}

/// A sum stops at [`COUNT_MAX`] too, so that it agrees with one count of the whole.
impl Sum for Count {
    fn sum<I: Iterator<Item = Self>>(counts: I) -> Self {
        counts.fold(Self::of(0), |sum, one| {
            Self::scanned(sum.at_least.saturating_add(one.at_least), !(sum.exact && one.exact))
        })
    }
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.at_least, if self.exact { "" } else { "+" })
    }
}
