//! Counts that stop at a limit, so that counting stays cheap.

use std::fmt;

use serde::Serialize;

/// The limit at which counting stops.
pub const COUNT_MAX: i64 = 10_000;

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
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.at_least, if self.exact { "" } else { "+" })
    }
}
