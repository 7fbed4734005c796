//! The event types that endpoints can receive.
//!
//! An internal type is indistinguishable from one that does not exist.

use super::endpoints::Endpoints;
use super::types::TypeInfo;
use crate::model::names::TypeSummary;
use crate::model::page::{PageAfter, check_limit};
use crate::{Error, ErrorKind};

impl Endpoints {
    /// Returns a page of the external types whose name or description contains `search`, ignoring
    /// case. They are sorted by name; `after` is [`PageAfter::next`] of the previous page.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range.
    pub async fn event_types(
        &self,
        search: &str,
        after: Option<&str>,
        limit: i64,
    ) -> Result<PageAfter<TypeInfo>, Error> {
        check_limit(limit)?;
        let stored = self.admin.store.external_types(after, None, search, limit + 1).await?;
        let items = stored.into_iter().map(TypeInfo::from).collect();
        Ok(PageAfter::new(items, limit, |info: &TypeInfo| info.name.clone()))
    }

    /// Returns the first external types by name, in brief.
    ///
    /// # Errors
    /// [`ErrorKind::Invalid`] for a limit out of range.
    pub async fn type_summaries(&self, limit: i64) -> Result<PageAfter<TypeSummary>, Error> {
        check_limit(limit)?;
        let items = self.admin.store.type_summaries(limit + 1).await?;
        Ok(PageAfter::new(items, limit, |summary: &TypeSummary| summary.name.clone()))
    }

    /// Returns one external type.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the type does not exist or is internal.
    pub async fn event_type(&self, name: &str) -> Result<TypeInfo, Error> {
        let mut found = self.admin.store.external_types(None, Some(name), "", 1).await?;
        let missing = || Error::new(ErrorKind::NotFound, "this event type does not exist");
        found.pop().map(TypeInfo::from).ok_or_else(missing)
    }
}
