//! Resends the events that an endpoint missed.
//!
//! Each chunk commits separately. A recovery that stops early returns a cursor to resume from.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::endpoints::Endpoints;
use crate::store::Redelivery;
use crate::webhook::refused;
use crate::{Error, ErrorKind};

/// The maximum number of events that one statement scans.
const CHUNK_EVENTS: i64 = 1_000;

/// Which events to resend to an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Recovered {
    /// Matching events with no waiting or completed delivery. An event also counts as missing once
    /// its completed job has expired (after 24 hours by default), and then as `unverified`.
    #[default]
    Missing,
    /// Missing events that have a discarded delivery.
    Discarded,
    /// All matching events.
    All,
}

/// The options for resending events to an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Recovery {
    /// Which events to resend.
    pub which: Recovered,
    /// Only events recorded since this time.
    pub since: OffsetDateTime,
    /// Resume after this event: the previous [`Recovering::next`]. Defaults to 0, the beginning.
    pub after: i64,
    /// The rate limit in events per second, up to 1,000,000. Defaults to 0: only the endpoint's
    /// limits apply.
    pub per_second: u32,
    /// Count the events without sending them.
    pub dry_run: bool,
    /// Stop between chunks once this much time has passed. Defaults to no limit.
    pub within: Option<Duration>,
}

impl Recovery {
    /// Creates options that resend events recorded since `since`, as fast as the endpoint allows.
    #[must_use]
    pub fn new(which: Recovered, since: OffsetDateTime) -> Self {
        Self { which, since, after: 0, per_second: 0, dry_run: false, within: None }
    }
}

/// The progress of a recovery.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Recovering {
    /// How many events are being resent, or would be in a dry run.
    pub events: i64,
    /// The cursor to resume from; `None` when the recovery is complete.
    pub next: Option<i64>,
}

/// The progress of a recovery.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema), schema(as = Recovering))]
#[non_exhaustive]
pub struct Resent {
    /// How many events are being resent, or would be in a dry run.
    pub events: i64,
    /// How many of them may have been delivered already: the record of that would have expired.
    pub unverified: i64,
    /// How many of them were recorded before the endpoint was created, so it never missed them.
    pub before_creation: i64,
    /// The cursor to resume from; `None` when the recovery is complete.
    pub next: Option<i64>,
}

impl Resent {
    /// Returns a warning for people if some events may have been delivered already.
    #[must_use]
    pub fn warning(&self) -> Option<String> {
        (self.unverified > 0).then(|| {
            format!(
                "{} of them may have been delivered already: completed deliveries from that long \
                 ago are no longer on record",
                self.unverified
            )
        })
    }

    /// Returns a warning for people if some events are older than the endpoint.
    #[must_use]
    pub fn creation_warning(&self) -> Option<String> {
        let verb = if self.before_creation == 1 { "is" } else { "are" };
        (self.before_creation > 0)
            .then(|| format!("{} of them {verb} older than the endpoint", self.before_creation))
    }
}

impl Endpoints {
    /// Like [`Endpoints::resend`], without the number of unverified events.
    ///
    /// # Errors
    /// See [`Endpoints::resend`].
    pub async fn recover(
        &self,
        endpoint: i64,
        recovery: &Recovery,
        progress: impl FnMut(i64) + Send,
    ) -> Result<Recovering, Error> {
        let Resent { events, next, .. } = self.resend(endpoint, recovery, progress).await?;
        Ok(Recovering { events, next })
    }

    /// Resends matching events to an endpoint. Reports the running total after each chunk.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no such endpoint; [`ErrorKind::Conflict`] when it is
    /// disabled.
    pub async fn resend(
        &self,
        endpoint: i64,
        recovery: &Recovery,
        mut progress: impl FnMut(i64) + Send,
    ) -> Result<Resent, Error> {
        let redelivery = self.redelivery(endpoint, recovery).await?;
        let store = if recovery.dry_run {
            self.admin.store.clone()
        } else {
            self.admin.store.acting("endpoint.recover", format_args!("endpoint/{endpoint}"))
        };

        let started = Instant::now();
        let mut after = recovery.after;
        let mut events = 0;
        let mut unverified = 0;
        let mut before_creation = 0;

        let next = loop {
            let chunk = store.send_again(&redelivery, after, CHUNK_EVENTS, events).await?;
            events += chunk.meant;
            unverified += chunk.unverified;
            before_creation += chunk.before_creation;
            progress(events);
            match chunk.last_seq {
                Some(last) if chunk.looked_at == CHUNK_EVENTS => after = last,
                _ => break None,
            }

            if recovery.within.is_some_and(|within| started.elapsed() >= within) {
                break Some(after);
            }
        };

        if events > 0 && !recovery.dry_run {
            self.admin.store.notify("due").await?;
        }
        Ok(Resent { events, unverified, before_creation, next })
    }

    /// Validates a recovery and builds the parameters of the redelivery statement.
    async fn redelivery(
        &self,
        endpoint: i64,
        recovery: &Recovery,
    ) -> Result<Redelivery<'static>, Error> {
        if let Some(reason) = self.get(endpoint).await?.disabled_reason {
            let message = format!("endpoint {endpoint} is disabled: {reason}");
            return Err(Error::new(ErrorKind::Conflict, message)
                .with_hint(format!("enable it first: postrider endpoints enable {endpoint}")));
        }

        let apart = match recovery.per_second {
            0 => Duration::ZERO,
            per_second if per_second <= 1_000_000 => Duration::from_secs(1) / per_second,
            _ => return Err(refused("per_second", "must be at most 1,000,000")),
        };

        let which = match recovery.which {
            Recovered::Missing => "missing",
            Recovered::Discarded => "discarded",
            Recovered::All => "all",
        };

        let since = recovery.since;
        let only_counts = recovery.dry_run;
        Ok(Redelivery { endpoint, since, which, only_counts, apart, only_event: None })
    }
}
