//! Sending an endpoint what it missed.
//!
//! How it fails: [`ErrorKind::Conflict`] for an endpoint that is disabled. Invariants: each batch
//! is a transaction of its own; one that ends early says where to go on.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::endpoints::Endpoints;
use crate::store::Redelivery;
use crate::webhook::refused;
use crate::{Error, ErrorKind};

/// Most events that one statement looks at.
const BATCH: i64 = 1_000;

/// Which events an endpoint gets again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "snake_case")]
pub enum Recovered {
    /// Those that it wants and that neither wait for it nor were delivered. What was delivered
    /// longer ago than completed jobs are kept (24 hours unless set otherwise) counts as missing.
    #[default]
    Missing,
    /// Those of them of which a delivery was given up.
    Discarded,
    /// All that it wants.
    All,
}

/// What to send an endpoint again, and how.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Recovery {
    /// Which events.
    pub which: Recovered,
    /// Only those that were recorded since.
    pub since: OffsetDateTime,
    /// Go on after this event: [`Recovering::next`] of before. Defaults to 0, the beginning.
    pub after: i64,
    /// How many in a second at most, up to 1,000,000. Defaults to 0: as many as the endpoint takes.
    pub per_second: u32,
    /// Only count.
    pub dry_run: bool,
    /// Stop between two batches after so long. Defaults to none: it goes on to the end.
    pub within: Option<Duration>,
}

impl Recovery {
    /// Sends `which` of the events since a time again, as fast as the endpoint takes them.
    #[must_use]
    pub fn new(which: Recovered, since: OffsetDateTime) -> Self {
        Self { which, since, after: 0, per_second: 0, dry_run: false, within: None }
    }
}

/// How far sending again has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Recovering {
    /// How many events are sent again, or would be.
    pub events: i64,
    /// Where to go on; `None` when that was all.
    pub next: Option<i64>,
}

impl Endpoints {
    /// Sends events again that an endpoint wants. Tells after each batch how many there were so
    /// far.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no such endpoint; [`ErrorKind::Conflict`] when it is
    /// disabled.
    pub async fn recover(
        &self,
        endpoint: i64,
        recovery: &Recovery,
        mut progress: impl FnMut(i64) + Send,
    ) -> Result<Recovering, Error> {
        let again = self.again(endpoint, recovery).await?;
        let store = match recovery.dry_run {
            true => self.admin.store.clone(),
            false => {
                let target = format_args!("endpoint/{endpoint}");
                self.admin.store.acting("endpoint.recover", target)
            }
        };
        let (started, mut after, mut events) = (Instant::now(), recovery.after, 0);
        let next = loop {
            let batch = store.send_again(&again, after, BATCH, events).await?;
            events += batch.meant;
            progress(events);
            match batch.last_seq {
                Some(last) if batch.looked_at == BATCH => after = last,
                _ => break None,
            }
            if recovery.within.is_some_and(|within| started.elapsed() >= within) {
                break Some(after);
            }
        };
        if events > 0 && !recovery.dry_run {
            self.admin.store.notify("due").await?;
        }
        Ok(Recovering { events, next })
    }

    /// What the statement is told that sends again.
    async fn again(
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
            _ => return Err(refused("per_second", "is over 1,000,000")),
        };
        let which = match recovery.which {
            Recovered::Missing => "missing",
            Recovered::Discarded => "discarded",
            Recovered::All => "all",
        };
        let (since, only_counts) = (recovery.since, recovery.dry_run);
        Ok(Redelivery { endpoint, since, which, only_counts, apart, only_event: None })
    }
}
