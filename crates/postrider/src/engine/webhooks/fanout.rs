//! The second stage of the fan-out to endpoints: turns the jobs of the subscription that stands for
//! all of them into one delivery for each endpoint that wants the event.
//!
//! How it fails: a pass that fails changes nothing; then events are taken one by one, and one that
//! fails by itself is put off. Invariants: what is expanded is settled in the same statement, so
//! each endpoint gets each event once; a pass makes at most 10,000 deliveries, so an event that
//! more endpoints want takes several.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use crate::engine::health::Part;
use crate::engine::wake::Wakes;
use crate::jitter::jittered;
use crate::store::due::Bounds;
use crate::store::{Expanded, Store, due};
use crate::{Error, ErrorKind};

/// How many events a pass takes, and how many endpoints of each.
const MANY: (i32, i32) = (200, 50);
/// The same for an event that more endpoints want.
const ONE: (i32, i32) = (1, 10_000);
/// The wait after a pass that failed, doubled up to the longest.
const AGAIN_MIN: Duration = Duration::from_millis(500);
const AGAIN_MAX: Duration = Duration::from_secs(30);
/// How soon a look everywhere follows one that was bounded and found nothing, at the soonest.
const LOOK_AGAIN: Duration = Duration::from_millis(1);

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
        wakes.vitals.note(Part::Endpoints, &pass);
        let rest = match pass {
            Ok(pass) => {
                wait = AGAIN_MIN;
                size = if pass.has_more { ONE } else { MANY };
                if pass.events > 0 { Duration::ZERO } else { jittered(poll).min(pass.look) }
            }
            Err(error) => {
                bounds.forget();
                tracing::warn!(error = &error as &dyn std::error::Error, "an expansion failed");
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

/// What a pass did, and how soon to look again when it found nothing.
struct Pass {
    events: i64,
    has_more: bool,
    look: Duration,
}

async fn pass(
    store: &Store,
    wakes: &Wakes,
    size: (i32, i32),
    bounds: &mut Bounds,
) -> Result<Pass, Error> {
    let (from, asked_at) = (bounds.next(), Instant::now());
    let expanded = store.expand_endpoints(size.0, size.1, &from).await?;
    let head = expanded.head.map(|(priority, due_at)| (priority, due_at - due::SLACK));
    bounds.looked(from, asked_at.elapsed(), head);
    if expanded.deliveries > 0 {
        wakes.work.notify_one();
    }
    let Expanded { events, has_more, .. } = expanded;
    let look = match Bounds::was_everywhere(&from) {
        true => Duration::MAX,
        // What a bound may have hidden is found by the next full look.
        false => bounds.until_full_look().max(LOOK_AGAIN),
    };
    Ok(Pass { events, has_more, look })
}

async fn put_off(store: &Store, error: &Error) {
    if let Err(error) = store.put_off_expansion(&crate::engine::chain(error)).await {
        tracing::debug!(%error, "the event that fails could not be put off");
    }
}
