//! The second stage of the webhook fan-out, which creates one delivery per matching endpoint.
//!
//! A single subscription, `webhook.fanout`, represents all endpoints, so their number costs the
//! relay nothing. This loop expands that subscription's jobs and completes them in the same
//! statement, without a claim, so each endpoint gets each event once. A pass creates at most 10,000
//! deliveries; an event with more endpoints continues in later passes.
//!
//! A failed pass changes nothing. Events are then expanded singly, and an event that still fails is
//! postponed.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use crate::engine::health::Part;
use crate::engine::wake::Wakes;
use crate::jitter::jittered;
use crate::store::scan_bounds::Bounds;
use crate::store::{Expanded, Store, scan_bounds};
use crate::{Error, ErrorKind};

/// The size of a normal pass: events, and endpoints per event.
const MANY: (i32, i32) = (200, 50);
/// The size of a pass for an event with more endpoints.
const ONE: (i32, i32) = (1, 10_000);
/// The bounds of the backoff after a failed pass.
const AGAIN_MIN: Duration = Duration::from_millis(500);
const AGAIN_MAX: Duration = Duration::from_secs(30);
/// The minimum delay between an empty bounded scan and the following full scan.
const SCAN_AGAIN: Duration = Duration::from_millis(1);

/// Expands until `stop` turns true.
pub(crate) async fn run(
    store: Store,
    wakes: Arc<Wakes>,
    poll: Duration,
    mut stop: watch::Receiver<bool>,
) {
    let mut fanned = wakes.on_fanned();
    let (mut size, mut wait, mut bounds) = (MANY, AGAIN_MIN, Bounds::default());
    while !*stop.borrow() {
        fanned.mark_unchanged();
        let pass = pass(&store, &wakes, size, &mut bounds).await;
        wakes.health.note(Part::Endpoints, &pass);
        let rest = match pass {
            Ok(pass) => {
                wait = AGAIN_MIN;
                size = if pass.has_more { ONE } else { MANY };
                if pass.events > 0 { Duration::ZERO } else { jittered(poll).min(pass.next_scan) }
            }
            Err(error) => {
                bounds.forget();
                tracing::warn!(
                    error = &error as &dyn std::error::Error,
                    "an endpoint fan-out failed"
                );
                if size == ONE && !error.is_transient() && error.kind() != ErrorKind::Busy {
                    put_off(&store, &error).await;
                }
                size = ONE;
                wait = (wait * 2).min(AGAIN_MAX);
                wait
            }
        };
        if rest.is_zero() {
            continue;
        }
        tokio::select! {
            () = tokio::time::sleep(rest) => {}
            _ = fanned.changed(), if wait == AGAIN_MIN => {}
            _ = stop.wait_for(|stop| *stop) => {}
        }
    }
}

/// The result of a pass, and the time until the next scan if the pass was empty.
struct Pass {
    events: i64,
    has_more: bool,
    next_scan: Duration,
}

async fn pass(
    store: &Store,
    wakes: &Wakes,
    size: (i32, i32),
    bounds: &mut Bounds,
) -> Result<Pass, Error> {
    let (from, sent_at) = (bounds.next(), Instant::now());
    let expanded = store.expand_endpoints(size.0, size.1, &from).await?;
    let head = expanded.head.map(|(priority, due_at)| (priority, due_at - scan_bounds::SLACK));
    bounds.record_scan(from, sent_at.elapsed(), head);
    if expanded.deliveries > 0 {
        wakes.work.notify_one();
    }
    let Expanded { events, has_more, .. } = expanded;
    let next_scan = match Bounds::was_full_scan(&from) {
        true => Duration::MAX,
        // The next full scan finds any jobs below the bounds.
        false => bounds.until_full_scan().max(SCAN_AGAIN),
    };
    Ok(Pass { events, has_more, next_scan })
}

async fn put_off(store: &Store, error: &Error) {
    if let Err(error) = store.put_off_expansion(&crate::engine::chain(error)).await {
        tracing::debug!(%error, "could not postpone the failing event");
    }
}
