//! Webhook deliveries: their requests and responses, and redelivery.
//!
//! Another tenant's delivery is reported as [`ErrorKind::NotFound`]. A redelivered event keeps its
//! id, so that the receiver can deduplicate it.

use std::time::Duration;

use time::OffsetDateTime;

use super::endpoints::Endpoints;
use crate::model::delivery::{Delivered, DeliveryFilter, DeliverySearch, EventReceiver, Recalled};
use crate::model::event::EventRef;
use crate::model::job::JobDetail;
use crate::model::job_search::StateCount;
use crate::model::page::{Page, check_limit};
use crate::model::request_key::RequestKey;
use crate::store::Redelivery;
use crate::webhook::for_tenant;
use crate::{Error, ErrorKind};

/// The maximum number of endpoints listed for one event.
const RECEIVERS_MAX: i64 = 100;
/// The maximum number of deliveries scanned for one page of a search by subject.
const SUBJECT_SCAN_MAX: i64 = 10_000;

impl Endpoints {
    /// Returns a page of an endpoint's deliveries, newest event first.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no such endpoint; [`ErrorKind::Invalid`] for a limit
    /// out of range.
    pub async fn deliveries(
        &self,
        endpoint: i64,
        filter: &DeliveryFilter,
    ) -> Result<Page<Delivered>, Error> {
        self.search_deliveries(endpoint, filter, &DeliverySearch::default()).await
    }

    /// Returns a page of an endpoint's deliveries of one event or subject, newest event first.
    ///
    /// # Errors
    /// See [`Endpoints::deliveries`].
    pub async fn search_deliveries(
        &self,
        endpoint: i64,
        filter: &DeliveryFilter,
        search: &DeliverySearch,
    ) -> Result<Page<Delivered>, Error> {
        check_limit(filter.limit)?;
        let endpoint = self.get(endpoint).await?;
        let store = &self.admin.store;

        let (events, scanned_to) = match (search.event, &search.subject) {
            (Some(EventRef::Seq(seq)), _) => (Some(vec![seq]), None),
            (Some(event), _) => {
                let found = store.find_event(event).await?;
                (Some(found.iter().map(|found| found.seq).collect()), None)
            }
            (None, Some(subject)) => {
                let scan =
                    store.delivered_events(&endpoint, subject, filter.before, SUBJECT_SCAN_MAX);
                let (events, scanned_to) = scan.await?;
                (Some(events), scanned_to)
            }
            (None, None) => (None, None),
        };

        let mut items = store.deliveries(&endpoint, filter, events.as_deref()).await?;
        items.retain(|item| search.subject.is_none() || item.subject == search.subject);
        if self.is_portal() {
            items.iter_mut().for_each(|item| for_tenant::error(&mut item.last_error));
        }

        Ok(page(items, filter.limit).or_from(scanned_to))
    }

    /// Counts an endpoint's pending, running, completed and discarded deliveries, up to 10,000.
    /// Pending deliveries include those that are due later.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no such endpoint.
    pub async fn delivery_counts(&self, endpoint: i64) -> Result<Vec<StateCount>, Error> {
        self.admin.store.delivery_counts(&self.get(endpoint).await?).await
    }

    /// Returns the details of a delivery, with the request and response of each attempt.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the delivery does not exist.
    pub async fn delivery(&self, job: i64) -> Result<JobDetail, Error> {
        self.owner(job).await?;
        let mut detail = self.admin.job(job).await?.ok_or_else(|| not_found(job))?;

        // The report of the successful attempt is stored as the job's output.
        if let Some(last) = detail.attempts.last_mut().filter(|last| last.outcome == "completed") {
            last.report = detail.output.take();
        }

        if self.is_portal() {
            for_tenant::error(&mut detail.summary.last_error);
            for attempt in &mut detail.attempts {
                attempt.worker = None;
                for_tenant::error(&mut attempt.error);
                for_tenant::report(&mut attempt.report);
            }
        }
        Ok(detail)
    }

    /// Redelivers a webhook: a waiting delivery runs now, a discarded one gets new attempts, and a
    /// completed one is sent again.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the delivery does not exist.
    pub async fn redeliver(&self, job: i64) -> Result<Recalled, Error> {
        self.recall(job, None).await
    }

    /// Redelivers like [`Endpoints::redeliver`], with an idempotency key: repeating the request
    /// within a day returns the first result.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when the delivery does not exist; [`ErrorKind::Conflict`] when the
    /// key was used for another request.
    pub async fn redeliver_once(&self, job: i64, key: &RequestKey) -> Result<Recalled, Error> {
        self.recall(job, Some(key)).await
    }

    async fn recall(&self, job: i64, key: Option<&RequestKey>) -> Result<Recalled, Error> {
        let DeliveryOwner { endpoint, event_seq, occurred_at } = self.owner(job).await?;

        // Redelivers this one event to this one endpoint, regardless of earlier deliveries.
        let redelivery = Redelivery {
            endpoint,
            since: occurred_at,
            which: "all",
            only_counts: false,
            apart: Duration::ZERO,
            only_event: Some(event_seq),
        };

        let store = self.admin.store.acting("delivery.redeliver", format_args!("job/{job}"));
        store.recall(job, &redelivery, key).await
    }

    /// Returns up to 100 endpoints that subscribe to an event's type, newest first, each with its
    /// latest delivery of the event.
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
            None => Err(Error::new(ErrorKind::NotFound, format!("event {event} does not exist"))),
        }
    }

    /// Returns the endpoint and event of a delivery, if it is visible to this handle.
    async fn owner(&self, job: i64) -> Result<DeliveryOwner, Error> {
        let found = self.admin.store.delivery_owner(job).await?;
        match found {
            Some((endpoint, tenant, event_seq, occurred_at)) if self.may_see(&tenant) => {
                Ok(DeliveryOwner { endpoint, event_seq, occurred_at })
            }
            _ => Err(not_found(job)),
        }
    }
}

/// The endpoint and the event that a delivery belongs to.
struct DeliveryOwner {
    endpoint: i64,
    event_seq: i64,
    occurred_at: OffsetDateTime,
}

/// Builds a page that ends at an event boundary, because the cursor identifies an event.
fn page(mut items: Vec<Delivered>, limit: i64) -> Page<Delivered> {
    let limit = usize::try_from(limit).unwrap_or(usize::MAX);
    let Some(first_beyond) = items.get(limit).map(|delivered| delivered.event_seq) else {
        return Page { items, next: None };
    };

    items.truncate(limit);
    let whole = items.iter().take_while(|delivered| delivered.event_seq != first_beyond).count();
    // If a single event has more deliveries than fit on a page, the rest are omitted.
    items.truncate(if whole > 0 { whole } else { limit });

    let next = items.last().map(|delivered| delivered.event_seq);
    Page { items, next }
}

fn not_found(job: i64) -> Error {
    Error::new(ErrorKind::NotFound, format!("delivery {job} does not exist"))
        .with_hint("see: postrider deliveries list ENDPOINT")
}
