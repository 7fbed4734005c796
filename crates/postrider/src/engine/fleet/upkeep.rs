//! Alerts, backlog limits and housekeeping for a held database, which may have no engine for days.

use std::convert::Infallible;

use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::server::Server;
use super::service::Service;
use crate::Error;
use crate::engine::upkeep::alerts;
use crate::jitter::chance;
use crate::store::Store;

/// The rounds between two checks of a database in which nothing happens. A round is a minute, and
/// a backlog limit that goes unmeasured for five is no longer enforced.
const CHECK_EVERY: u32 = 4;
/// The rounds between two runs of housekeeping.
const HOUSEKEEPING_EVERY: u32 = 32;
/// The evaluation of concerns runs two statements at once.
const CONNECTIONS: usize = 2;

/// What the keeper and the upkeep of a database tell each other.
#[derive(Default)]
pub(super) struct Upkeep {
    /// Whether the database has had work or alerts since the last round.
    pub(super) is_eventful: watch::Sender<bool>,
    /// Whether the last two rounds failed.
    pub(super) is_failing: watch::Sender<bool>,
}

impl Upkeep {
    pub(super) async fn run(&self, service: &Service, server: &Server, of: &Store) -> Infallible {
        if !service.duties.maintains {
            return std::future::pending().await;
        }
        // Spread out, because a process takes all its databases at once.
        let every = service.timing.lease;
        let mut next = Instant::now() + every.mul_f64(1.0 + chance() / 2.0);
        let mut unchecked = 0;
        let mut unkept = HOUSEKEEPING_EVERY;
        let mut failures = 0_u32;
        loop {
            sleep_until(next).await;
            next = Instant::now() + every;
            unchecked += 1;
            unkept += 1;
            let keeps_house = unkept >= HOUSEKEEPING_EVERY;
            let is_due = unchecked >= CHECK_EVERY || keeps_house || failures > 0;
            if !self.is_eventful.send_replace(false) && !is_due {
                continue;
            }
            let _permit = server.upkeep.acquire().await;
            let mut reservation = server.budget.request();
            reservation.take(CONNECTIONS).await;
            reservation.retire(CONNECTIONS);
            let done = Box::pin(round(of, service, keeps_house)).await;
            // Visits report an outage, and notice its end sooner.
            let has_failed = done.as_ref().is_err_and(|error| !error.is_server_outage());
            failures = if has_failed { failures + 1 } else { 0 };
            self.is_failing.send_replace(failures > 1);
            match done {
                Ok(true) => {
                    unchecked = 0;
                    unkept = 0;
                }
                Ok(false) => unchecked = 0,
                Err(error) => tracing::warn!(%error, "upkeep failed; will retry"),
            }
        }
    }
}

/// Returns whether housekeeping ran, and left nothing undone.
async fn round(of: &Store, service: &Service, keeps_house: bool) -> Result<bool, Error> {
    let store = of.apart(CONNECTIONS, service.main.direct.answer_limit_set())?;
    store.measure_backlogs(false).await?;
    alerts::check(&store, false).await?;
    if keeps_house { store.housekeeping().await } else { Ok(false) }
}
