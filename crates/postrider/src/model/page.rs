//! Pages of a list, each with a cursor to the next.

use serde::Serialize;

use crate::{Error, ErrorKind};

/// The maximum number of rows per page.
pub const PAGE_MAX: i64 = 1_000;

/// A page of a list, with a cursor to the next page.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Page<T> {
    /// The rows, newest first.
    pub items: Vec<T>,
    /// Pass this as `before` to get the next page; `None` at the end.
    pub next: Option<i64>,
}

impl<T> Page<T> {
    /// Builds a page from a query for `limit + 1` rows; the extra row signals a next page.
    pub(crate) fn new(mut items: Vec<T>, limit: i64, cursor: impl Fn(&T) -> i64) -> Self {
        let next = truncate(&mut items, limit, cursor);
        Self { items, next }
    }
}

/// A page of a list that is not sorted newest first, with a cursor to the next page.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PageAfter<T> {
    /// The rows, in the order of the list.
    pub items: Vec<T>,
    /// Pass this as `after` to get the next page; `None` at the end.
    pub next: Option<String>,
}

impl<T> PageAfter<T> {
    /// Builds a page from a query for `limit + 1` rows; the extra row signals a next page.
    pub(crate) fn new(mut items: Vec<T>, limit: i64, cursor: impl Fn(&T) -> String) -> Self {
        let next = truncate(&mut items, limit, cursor);
        Self { items, next }
    }
}

/// Truncates rows to `limit`. Returns the cursor of the last row if there were more.
fn truncate<T, Cursor>(
    items: &mut Vec<T>,
    limit: i64,
    cursor: impl Fn(&T) -> Cursor,
) -> Option<Cursor> {
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let more = items.len() > limit;
    items.truncate(limit);
    items.last().filter(|_| more).map(cursor)
}

impl<T> Page<T> {
    /// Sets the cursor to the next page, unless there already is one.
    pub(crate) fn or_from(self, cursor: Option<i64>) -> Self {
        Self { next: self.next.or(cursor), ..self }
    }
}

/// Rejects a page size out of range.
pub(crate) fn check_limit(limit: i64) -> Result<(), Error> {
    if (1..=PAGE_MAX).contains(&limit) {
        return Ok(());
    }
    let message = format!("limit: {limit} is out of range, 1 to {PAGE_MAX}");
    Err(Error::new(ErrorKind::Invalid, message).with_field("limit"))
}
