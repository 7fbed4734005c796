//! Counts that stop at a limit, so that counting stays cheap.

use std::fmt;

use serde::Serialize;

/// Beyond this, things are not counted but said to be more.
pub const COUNT_MAX: i64 = 10_000;

/// A count that ends at [`COUNT_MAX`].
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
    /// Whether that is all.
    pub exact: bool,
}

impl Count {
    /// From a count that goes one over the limit when there are more.
    pub(crate) fn of(counted: i64) -> Self {
        Self::up_to(COUNT_MAX, counted)
    }

    /// From a count that goes one over `most` when there are more.
    pub(crate) fn up_to(most: i64, counted: i64) -> Self {
        Self { at_least: counted.min(most), exact: counted <= most }
    }
}

impl fmt::Display for Count {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}", self.at_least, if self.exact { "" } else { "+" })
    }
}
