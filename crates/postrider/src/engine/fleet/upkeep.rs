//! Alerts, backlog limits and housekeeping for an owned database, which may have no engine for
//! days.

use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use super::server::Server;
use super::service::Service;
use crate::Error;
use crate::engine::upkeep::alerts::Checks;
use crate::jitter::chance;
use crate::store::Store;

/// The rounds between two checks of alerts and backlog limits in a database without activity. A
/// round is a minute by default, and a limit that goes unmeasured for five minutes is not enforced.
const CHECK_EVERY: u32 = 4;
/// Housekeeping runs once in this many rounds.
const HOUSEKEEPING_EVERY: u32 = 32;
/// The connections that a round reserves, because the check for alerts runs two statements at once.
const CONNECTIONS: usize = 2;

/// The upkeep of one database, with what it and the database's keeper tell each other.
#[derive(Default)]
pub(super) struct DatabaseUpkeep {
    /// Whether the database has had work or alerts since the last round.
    pub(super) has_activity: watch::Sender<bool>,
    /// Whether the last two rounds failed.
    pub(super) is_failing: watch::Sender<bool>,
}

impl DatabaseUpkeep {
    /// Runs rounds until the future is dropped.
    pub(super) async fn run(&self, service: &Service, server: &Server, store: &Store) -> ! {
        if !service.duties.maintains {
            std::future::pending::<!>().await;
        }

        // A process takes all its databases at once, so the first round comes at a random time.
        let every = service.timing.lease;
        let mut next = Instant::now() + every.mul_f64(1.0 + chance() / 2.0);
        let mut rounds_since_check = 0;
        let mut rounds_since_housekeeping = HOUSEKEEPING_EVERY;
        let mut failures = 0_u32;
        let mut checks = Checks::new();

        loop {
            sleep_until(next).await;
            next = Instant::now() + every;
            rounds_since_check += 1;
            rounds_since_housekeeping += 1;

            let with_housekeeping = rounds_since_housekeeping >= HOUSEKEEPING_EVERY;
            let is_due = rounds_since_check >= CHECK_EVERY || with_housekeeping || failures > 0;
            if !self.has_activity.send_replace(false) && !is_due {
                continue;
            }

            let _permit = server.upkeep.acquire().await;
            let mut reservation = server.budget.request();
            reservation.take(CONNECTIONS).await;
            // Keeps the connections, but the budget must not count this round as an awake engine.
            reservation.retire(CONNECTIONS);
            let outcome = Box::pin(round(store, service, &mut checks, with_housekeeping)).await;

            // An outage of the server is left to the visits to report, which notice its end sooner.
            let has_failed = outcome.as_ref().is_err_and(|error| !error.is_server_outage());
            failures = if has_failed { failures + 1 } else { 0 };
            self.is_failing.send_replace(failures > 1);

            match outcome {
                Ok(is_housekeeping_done) => {
                    rounds_since_check = 0;
                    if is_housekeeping_done {
                        rounds_since_housekeeping = 0;
                    }
                }
                Err(error) => {
                    crate::log_rarely!(warn, cause = error, %error, "upkeep failed; will retry");
                }
            }
        }
    }
}

/// Runs one round on a pool of its own. Returns whether housekeeping ran, and left nothing undone.
async fn round(
    store: &Store,
    service: &Service,
    checks: &mut Checks,
    with_housekeeping: bool,
) -> Result<bool, Error> {
    let store = store.apart(CONNECTIONS).with_answer_limit(service.main.direct.answer_limit_set());
    store.measure_backlogs(false).await?;
    checks.run(&store, false).await?;
    if with_housekeeping { store.housekeeping().await } else { Ok(false) }
}
