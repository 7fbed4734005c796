//! The second stage of the webhook fan-out, which creates one delivery per matching endpoint.
//!
//! A single subscription, `webhook.fanout`, represents all endpoints, so their number costs the
//! relay nothing. This loop expands that subscription's jobs and completes them in the same
//! statement, without a claim, so each endpoint gets each event once. A pass creates at most 10,000
//! deliveries; an event with more endpoints continues in later passes. A single stage would save
//! a tenth, but customers' filters would then run in the relay, under the routing lock.
//!
//! The first pass after a wake-up also claims deliveries for the local worker, in the same
//! transaction. A delivery then takes two commits: this one and its settle. The claim is the usual
//! one in lanes, so their limits and turns apply. Further passes leave the claims to the worker.
//!
//! A failed pass changes nothing. Events are then expanded singly and without a claim, and an event
//! that still fails is postponed.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::engine::claim::Handover;
use crate::engine::signals::{Part, Signals};
use crate::model::scan_bounds::{self, Bounds};
use crate::store::{Expanded, Expansion, Store};
use crate::{Error, ErrorKind};

/// The limits of one pass.
#[derive(Clone, Copy, PartialEq, Eq)]
struct PassSize {
    events_max: i64,
    /// The most endpoints for each event.
    endpoints_max: i64,
}

/// The size of a normal pass.
const MANY: PassSize = PassSize { events_max: 200, endpoints_max: 50 };
/// The size of a pass that claims too. It must be short, because it reserves the worker's slots,
/// and because rate limits count from the start of its transaction.
const FEW: PassSize = PassSize { events_max: 32, endpoints_max: 50 };
/// Most fan-outs wake this loop. After this many wake-ups without a delivery it stops claiming,
/// until there is one again.
const VAIN_CLAIMS_MAX: u32 = 8;
/// The size of a pass for an event with more endpoints.
const ONE: PassSize = PassSize { events_max: 1, endpoints_max: 10_000 };
/// The bounds of the backoff after a failed pass.
const AGAIN_MIN: Duration = Duration::from_millis(500);
const AGAIN_MAX: Duration = Duration::from_secs(30);

/// The loop that expands events into deliveries.
pub(crate) struct Expander {
    store: Store,
    signals: Arc<Signals>,
    handover: Arc<Handover>,
    /// The id of the delivery job kind.
    kind: i32,
    /// The scan bounds of the fan-out jobs.
    bounds: Bounds,
}

/// The result of a pass, and the time until the next scan if the pass was empty.
struct Pass {
    expanded: Expanded,
    next_scan: Duration,
}

impl Expander {
    pub(crate) fn new(
        store: Store,
        signals: Arc<Signals>,
        handover: Arc<Handover>,
        kind: i32,
    ) -> Self {
        Self { store, signals, handover, kind, bounds: Bounds::default() }
    }

    /// Expands until `stop` turns true.
    pub(crate) async fn run(mut self, mut stop: watch::Receiver<bool>) {
        let mut size = MANY;
        let mut wait = AGAIN_MIN;
        let mut is_woken = false;
        let mut claims_left = VAIN_CLAIMS_MAX;

        while !*stop.borrow() {
            // This pass serves every earlier wake-up.
            let _ = self.signals.wakes.endpoints.notified().now_or_never();
            let pass = self.pass(size, is_woken && claims_left > 0).await;
            self.signals.health.note(Part::Endpoints, &pass);

            let rest = match pass {
                Ok(Pass { expanded, next_scan }) => {
                    wait = AGAIN_MIN;
                    size = if expanded.has_more { ONE } else { MANY };
                    claims_left = match expanded.deliveries {
                        0 => claims_left.saturating_sub(is_woken.into()),
                        _ => VAIN_CLAIMS_MAX,
                    };
                    if expanded.events > 0 { Duration::ZERO } else { next_scan }
                }
                Err(error) => {
                    self.bounds = Bounds::default();
                    // The pass may have committed, with jobs that the worker must return.
                    self.signals.wakes.work.notify_one();

                    crate::log_rarely!(
                        warn,
                        cause = error,
                        error = &error as &dyn std::error::Error,
                        "an endpoint fan-out failed"
                    );
                    if size == ONE && !error.is_transient() && error.kind() != ErrorKind::Busy {
                        put_off(&self.store, &error).await;
                    }

                    size = ONE;
                    wait = (wait * 2).min(AGAIN_MAX);
                    wait
                }
            };

            is_woken = !rest.is_zero()
                && tokio::select! {
                    () = tokio::time::sleep(rest) => false,
                    () = self.signals.wakes.endpoints.notified(), if wait == AGAIN_MIN => true,
                    _ = stop.wait_for(|stop| *stop) => false,
                };
        }
    }

    /// Runs one pass, which also claims if `may_claim` and the local worker has free slots.
    async fn pass(&mut self, size: PassSize, may_claim: bool) -> Result<Pass, Error> {
        let offer = may_claim.then(|| self.handover.offer_to_claim(self.kind)).flatten();
        let from = self.bounds.next();
        let sent_at = Instant::now();

        let PassSize { events_max, endpoints_max } = if offer.is_some() { FEW } else { size };
        let expansion = Expansion { events_max, endpoints_max, scan_from: from.to_vec() };

        let (rows, has_more) = match offer {
            Some(offer) => offer.claim_after(expansion.query()).await?,
            None => (self.store.query(expansion.query()).await?, false),
        };
        let expanded = Expanded::of(&self.store, &rows)?;

        let head = expanded.head.map(|(priority, due_at)| (priority, due_at - scan_bounds::SLACK));
        self.bounds.record_scan(from, sent_at.elapsed(), head);
        if head.is_none() {
            self.bounds.record_no_job(from, sent_at.elapsed(), time::OffsetDateTime::now_utc());
        }

        if has_more || expanded.deliveries > 0 {
            self.signals.wakes.work.notify_one();
        }
        Ok(Pass { expanded, next_scan: self.bounds.rest_after(&from) })
    }
}

async fn put_off(store: &Store, error: &Error) {
    if let Err(error) = store.put_off_expansion(&error.chain()).await {
        tracing::debug!(%error, "could not postpone the failing event");
    }
}
