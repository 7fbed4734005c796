//! Events: list and inspect them, and requeue or skip the ones whose fan-out keeps failing.
//!
//! Only a failing or poisoned event can be requeued or skipped.

use super::Admin;
use crate::Error;
use crate::model::count::Count;
use crate::model::event::{
    EventDetail, EventFilter, EventPage, EventRef, EventSearch, EventState, EventSummary, Requeued,
    Skipped,
};
use crate::model::page::{Page, check_limit};

impl Admin {
    /// Returns a page of events, newest first.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn events(&self, filter: &EventFilter) -> Result<Page<EventSummary>, Error> {
        self.search_events(filter, &EventSearch::default()).await
    }

    /// Returns a page of the events that match both the filter and the search terms, newest first.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn search_events(
        &self,
        filter: &EventFilter,
        search: &EventSearch,
    ) -> Result<Page<EventSummary>, Error> {
        check_limit(filter.limit)?;
        let (items, scanned_to) = self.store.events(filter, search).await?;
        Ok(Page::new(items, filter.limit, |event| event.seq).or_from(scanned_to))
    }

    /// Searches like [`Admin::search_events`], and reports whether a search by error hit its limit.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Invalid`] for a limit out of range.
    pub async fn event_page(
        &self,
        filter: &EventFilter,
        search: &EventSearch,
    ) -> Result<EventPage, Error> {
        let Page { items, next } = self.search_events(filter, search).await?;
        let is_bounded = search.error.is_some() && filter.look_max.is_some();
        let is_partial = is_bounded && self.store.is_error_search_cut().await?;
        Ok(EventPage { items, next, is_partial })
    }

    /// Counts the events in each state, up to 10,000. A count that is not exact is a lower bound.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn event_counts(&self) -> Result<Vec<(EventState, Count)>, Error> {
        self.store.event_counts().await
    }

    /// Returns the details of an event, or `None` if it does not exist.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn event(&self, event: EventRef) -> Result<Option<EventDetail>, Error> {
        let Some(found) = self.store.find_event(event).await? else { return Ok(None) };
        let failure = found.failure();
        Ok(Some(EventDetail {
            event: self.store.read_event(&found).await?,
            seq: found.seq,
            state: found.state,
            fanned_out_at: found.fanned_out_at,
            routing_version: found.routing_version,
            failure,
            jobs: self.store.jobs_of_event(&found).await?,
        }))
    }

    /// Requeues an event whose fan-out failed, and resets its attempts.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn requeue_event(&self, event: EventRef) -> Result<Requeued, Error> {
        let Some(found) = self.store.find_event(event).await? else {
            return Ok(Requeued::NotFound);
        };

        let store = self.store.acting("event.requeue", format_args!("event/{}", found.seq));
        if store.requeue_event(found.seq).await? {
            return Ok(Requeued::Requeued);
        }

        let now = self.store.find_event(EventRef::Seq(found.seq)).await?;
        Ok(now.map_or(Requeued::NotFound, |found| Requeued::NotPoisoned(found.state)))
    }

    /// Skips an event whose fan-out failed: no subscription receives it.
    ///
    /// # Errors
    /// [`crate::ErrorKind::Database`] or [`crate::ErrorKind::Unreachable`].
    pub async fn skip_event(&self, event: EventRef) -> Result<Skipped, Error> {
        let Some(found) = self.store.find_event(event).await? else {
            return Ok(Skipped::NotFound);
        };

        let store = self.store.acting("event.skip", format_args!("event/{}", found.seq));
        if store.skip_event(found.seq).await? {
            self.store.measure_backlogs_unattended().await;
            return Ok(Skipped::Skipped);
        }

        let now = self.store.find_event(EventRef::Seq(found.seq)).await?;
        Ok(now.map_or(Skipped::NotFound, |found| Skipped::NotPoisoned(found.state)))
    }
}
