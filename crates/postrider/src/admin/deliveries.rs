//! Deliveries to endpoints: what was sent, what came back, and sending again.
//!
//! How it fails: [`ErrorKind::NotFound`] for a delivery that is not there or belongs to another
//! tenant. Invariant: an event that is sent again keeps its id, so that a receiver knows it.

use std::time::Duration;

use postrider_core::Uuid;
use time::OffsetDateTime;

use super::endpoints::Endpoints;
use crate::model::delivery::{Delivered, DeliveryFilter, EventReceiver, Recalled, WhyNot};
use crate::model::event::EventRef;
use crate::model::job::JobDetail;
use crate::model::page::{Page, check_limit};
use crate::model::request_key::RequestKey;
use crate::store::Redelivery;
use crate::{Error, ErrorKind};

/// So many endpoints are told of one event.
const RECEIVERS_MAX: i64 = 100;

impl Endpoints {
    /// The deliveries of an endpoint, those of the newest events first.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no such endpoint; [`ErrorKind::Invalid`] for a limit
    /// out of range.
    pub async fn deliveries(
        &self,
        endpoint: i64,
        filter: &DeliveryFilter,
    ) -> Result<Page<Delivered>, Error> {
        check_limit(filter.limit)?;
        let endpoint = self.get(endpoint).await?;
        Ok(page(self.admin.store.deliveries(&endpoint, filter).await?, filter.limit))
    }

    /// Everything about one delivery: each attempt with what was sent and what came back.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none.
    pub async fn delivery(&self, job: i64) -> Result<JobDetail, Error> {
        self.owner(job).await?;
        let mut detail = self.admin.job(job).await?.ok_or_else(|| no_delivery(job))?;
        // What a handler calls its output is the report of the attempt that completed the job.
        if let Some(last) = detail.attempts.last_mut().filter(|last| last.outcome == "completed") {
            last.report = detail.output.take();
        }
        Ok(detail)
    }

    /// Sends one delivery again: a waiting one now, a discarded one with new attempts, a completed
    /// one once more.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none.
    pub async fn redeliver(&self, job: i64) -> Result<Recalled, Error> {
        self.recall(job, None).await
    }

    /// Sends one delivery again as [`Endpoints::redeliver`] does, once for all requests under a
    /// key: a repetition within a day gets the answer of the first.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is none; [`ErrorKind::Conflict`] when the key was used
    /// for another request.
    pub async fn redeliver_once(&self, job: i64, key: &RequestKey) -> Result<Recalled, Error> {
        self.recall(job, Some(key)).await
    }

    async fn recall(&self, job: i64, key: Option<&RequestKey>) -> Result<Recalled, Error> {
        let again = once_more(self.owner(job).await?);
        let store = self.admin.store.acting("delivery.redeliver", format_args!("job/{job}"));
        store.recall(job, &again, key).await
    }

    /// The endpoints that ask for the type of an event, newest first, with what they got; 100 at
    /// most.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no such event.
    pub async fn receivers(&self, event: EventRef) -> Result<Vec<EventReceiver>, Error> {
        let store = &self.admin.store;
        let read = match store.find_event(event).await? {
            Some(found) => store.read_event(&found).await?.map(|event| (found.seq, event)),
            None => None,
        };
        match read.filter(|(_, event)| self.may_see(&event.tenant)) {
            Some((seq, event)) => {
                store.deliveries_of_event(seq, event.occurred_at, RECEIVERS_MAX).await
            }
            None => Err(Error::new(ErrorKind::NotFound, format!("there is no event {event}"))),
        }
    }

    /// Why an endpoint did not get an event, or the delivery when it did.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no such endpoint, or no such event any more.
    pub async fn why_not(&self, endpoint: i64, event: Uuid) -> Result<WhyNot, Error> {
        self.get(endpoint).await?;
        let Some(row) = self.admin.store.delivery_why(endpoint, event).await? else {
            return Err(Error::new(ErrorKind::NotFound, format!("there is no event {event}"))
                .with_hint("it may be over its retention"));
        };
        if let Some(job_id) = row.try_get::<_, Option<i64>>("job_id")? {
            return Ok(WhyNot::ThereIsOne { job_id, state: row.try_get("state")? });
        }
        let fanned_out_at: Option<OffsetDateTime> = row.try_get("fanned_out_at")?;
        let created_at: OffsetDateTime = row.try_get("created_at")?;
        let is =
            |column: &str| row.try_get::<_, Option<bool>>(column).map(Option::unwrap_or_default);
        Ok(if row.try_get::<_, Option<&str>>("exposure")? != Some("external") {
            WhyNot::Internal
        } else if !is("is_its_tenant")? {
            WhyNot::OtherTenant
        } else if !is("is_its_type")? {
            WhyNot::OtherType
        } else if !is("is_its_subject")? {
            WhyNot::OtherSubject
        } else if row.try_get::<_, Option<&str>>("filtered")?.is_some() {
            WhyNot::Filtered
        } else if fanned_out_at.is_none() {
            WhyNot::NotFannedOut
        } else if let Some(reason) = row.try_get("disabled_reason")? {
            WhyNot::Disabled(reason)
        } else if fanned_out_at < Some(created_at) {
            WhyNot::BeforeTheEndpoint
        } else {
            WhyNot::WouldGetItNow
        })
    }

    /// The endpoint and the event of a delivery that this handle may see.
    async fn owner(&self, job: i64) -> Result<(i64, i64, OffsetDateTime), Error> {
        let found = self.admin.store.delivery_owner(job).await?;
        match found {
            Some((endpoint, tenant, event, at)) if self.may_see(&tenant) => {
                Ok((endpoint, event, at))
            }
            _ => Err(no_delivery(job)),
        }
    }
}

/// One event for one endpoint, whatever it got.
fn once_more((endpoint, event, since): (i64, i64, OffsetDateTime)) -> Redelivery<'static> {
    Redelivery {
        endpoint,
        since,
        which: "all",
        only_counts: false,
        apart: Duration::ZERO,
        only_event: Some(event),
    }
}

/// A page that ends between two events: the next begins below the last one.
fn page(mut items: Vec<Delivered>, limit: i64) -> Page<Delivered> {
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let Some(over) = items.get(limit).map(|delivered| delivered.event_seq) else {
        return Page { items, next: None };
    };
    items.truncate(limit);
    let whole = items.iter().take_while(|delivered| delivered.event_seq != over).count();
    // One event with more deliveries than a page holds is shown as far as it fits.
    items.truncate(if whole > 0 { whole } else { limit });
    let next = items.last().map(|delivered| delivered.event_seq);
    Page { items, next }
}

fn no_delivery(job: i64) -> Error {
    Error::new(ErrorKind::NotFound, format!("there is no delivery {job}"))
        .with_hint("see: postrider deliveries list ENDPOINT")
}
