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

use tokio::sync::watch;
use tokio::time::Instant;

use crate::engine::health::Part;
use crate::engine::wake::Wakes;
use crate::jitter::jittered;
use crate::store::scan_bounds::Bounds;
use crate::store::{DeliveryClaim, Expanded, Store, scan_bounds};
use crate::{Error, ErrorKind};

/// The size of a normal pass: events, and endpoints per event.
const MANY: (i32, i32) = (200, 50);
/// The size of a pass that claims too. It must be short, because it holds slots, and because rate
/// limits count from the start of its transaction.
const FEW: (i32, i32) = (32, 50);
/// Every fan-out wakes this loop. After this many wake-ups without a delivery it stops claiming,
/// until there is one again.
const VAIN_CLAIMS_MAX: u32 = 8;
/// The size of a pass for an event with more endpoints.
const ONE: (i32, i32) = (1, 10_000);
/// The bounds of the backoff after a failed pass.
const AGAIN_MIN: Duration = Duration::from_millis(500);
const AGAIN_MAX: Duration = Duration::from_secs(30);
/// The minimum delay between an empty bounded scan and the following full scan.
const SCAN_AGAIN: Duration = Duration::from_millis(1);

/// The loop that expands events into deliveries.
pub(crate) struct Expander {
    store: Store,
    wakes: Arc<Wakes>,
    /// The id of the delivery job kind.
    kind: i32,
    /// The scan bounds of the fan-out jobs, and of the lanes.
    bounds: Bounds,
    lane_bounds: Bounds,
}

/// The result of a pass, and the time until the next scan if the pass was empty.
struct Pass {
    expanded: Expanded,
    next_scan: Duration,
}

impl Expander {
    pub(crate) fn new(store: Store, wakes: Arc<Wakes>, kind: i32) -> Self {
        Self { store, wakes, kind, bounds: Bounds::default(), lane_bounds: Bounds::default() }
    }

    /// Expands until `stop` turns true.
    pub(crate) async fn run(mut self, poll: Duration, mut stop: watch::Receiver<bool>) {
        let mut fanned = self.wakes.on_fanned();
        let (mut size, mut wait, mut is_woken) = (MANY, AGAIN_MIN, false);
        let mut claims_left = VAIN_CLAIMS_MAX;
        while !*stop.borrow() {
            fanned.mark_unchanged();
            let pass = self.pass(size, is_woken && claims_left > 0).await;
            self.wakes.health.note(Part::Endpoints, &pass);
            let rest = match pass {
                Ok(Pass { expanded, next_scan }) => {
                    wait = AGAIN_MIN;
                    size = if expanded.has_more { ONE } else { MANY };
                    claims_left = match expanded.deliveries {
                        0 => claims_left.saturating_sub(is_woken.into()),
                        _ => VAIN_CLAIMS_MAX,
                    };
                    if expanded.events > 0 { Duration::ZERO } else { jittered(poll).min(next_scan) }
                }
                Err(error) => {
                    self.bounds.forget();
                    self.lane_bounds.forget();
                    // The pass may have committed, with jobs that the worker must return.
                    self.wakes.work.notify_one();
                    tracing::warn!(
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
                    _ = fanned.changed(), if wait == AGAIN_MIN => true,
                    _ = stop.wait_for(|stop| *stop) => false,
                };
        }
    }

    /// Expands one batch, and also claims if `may_claim` and the local worker has room.
    async fn pass(&mut self, size: (i32, i32), may_claim: bool) -> Result<Pass, Error> {
        // On error the commit is in doubt; dropping the offer tells the worker.
        let offer = may_claim.then(|| self.wakes.handover.offer_to_claim(self.kind)).flatten();
        let claim = offer.as_ref().map(|offer| DeliveryClaim {
            session: offer.session,
            kind: self.kind,
            most: offer.most,
            from: self.lane_bounds.next(),
        });
        let size = if claim.is_some() { FEW } else { size };
        let (from, sent_at) = (self.bounds.next(), Instant::now());
        let (expanded, claimed) = self.store.expand_endpoints(size, &from, claim.as_ref()).await?;
        let took = sent_at.elapsed();
        let head = expanded.head.map(|(priority, due_at)| (priority, due_at - scan_bounds::SLACK));
        self.bounds.record_scan(from, took, head);
        let may_leave_work = expanded.deliveries + claimed.lanes > 0;
        if let Some((offer, claim)) = offer.zip(claim) {
            claimed.record_in(&mut self.lane_bounds, claim.from, took);
            offer.hand_over_read(self.store.read_taken(claimed.taken).await);
        }
        if may_leave_work {
            self.wakes.work.notify_one();
        }
        let next_scan = match Bounds::was_full_scan(&from) {
            true => Duration::MAX,
            // The next full scan finds any jobs below the bounds.
            false => self.bounds.until_full_scan().max(SCAN_AGAIN),
        };
        Ok(Pass { expanded, next_scan })
    }
}

async fn put_off(store: &Store, error: &Error) {
    if let Err(error) = store.put_off_expansion(&crate::engine::chain(error)).await {
        tracing::debug!(%error, "could not postpone the failing event");
    }
}
