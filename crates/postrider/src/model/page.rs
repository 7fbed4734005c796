//! Pages of a list, each with a cursor to the next.

use serde::Serialize;

use crate::{Error, ErrorKind};

/// The most rows of one page.
pub const PAGE_MAX: i64 = 1_000;

/// A part of a list, with the way to the rest.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Page<T> {
    /// The rows, newest first.
    pub items: Vec<T>,
    /// Pass this as `before` to get what follows; `None` at the end.
    pub next: Option<i64>,
}

impl<T> Page<T> {
    /// A page of `limit` rows from a look for one more, which tells whether there is another page.
    pub(crate) fn new(mut items: Vec<T>, limit: i64, place: impl Fn(&T) -> i64) -> Self {
        let next = cut(&mut items, limit, place);
        Self { items, next }
    }
}

/// A part of a list that does not go by age, with the way to the rest.
#[derive(Debug, Clone, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct PageAfter<T> {
    /// The rows, in the order of the list.
    pub items: Vec<T>,
    /// Pass this as `after` to get what follows; `None` at the end.
    pub next: Option<String>,
}

impl<T> PageAfter<T> {
    /// As [`Page::new`].
    pub(crate) fn new(mut items: Vec<T>, limit: i64, place: impl Fn(&T) -> String) -> Self {
        let next = cut(&mut items, limit, place);
        Self { items, next }
    }
}

/// Cuts rows to `limit`. Returns the place of the last one if there were more.
fn cut<T, Place>(items: &mut Vec<T>, limit: i64, place: impl Fn(&T) -> Place) -> Option<Place> {
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let more = items.len() > limit;
    items.truncate(limit);
    items.last().filter(|_| more).map(place)
}

impl<T> Page<T> {
    /// The same, whose rest is found from `place` on when it has no other.
    pub(crate) fn or_from(self, place: Option<i64>) -> Self {
        Self { next: self.next.or(place), ..self }
    }
}

/// Refuses a page that is empty by request, or too long.
pub(crate) fn check_limit(limit: i64) -> Result<(), Error> {
    if (1..=PAGE_MAX).contains(&limit) {
        return Ok(());
    }
    let message = format!("limit: {limit} is out of range, 1 to {PAGE_MAX}");
    Err(Error::new(ErrorKind::Invalid, message).with_field("limit"))
}
