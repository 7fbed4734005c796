//! What the loops of one engine tell each other: wake-ups, health and counts.

mod counts;
mod health;
pub(super) mod listener;
mod wake;

use std::sync::{Arc, Weak};

use tokio::sync::{Mutex, Notify, watch};
use tokio_postgres::Client;
use uuid::Uuid;

pub(super) use counts::Counters;
pub use counts::{ATTEMPT_BUCKETS_MS, Counts, RunReport};
pub use health::{Health, Part, Trouble};

/// The connection on which the engine listens, and on which its relay holds session locks.
#[derive(Debug)]
pub(super) struct ListeningConnection {
    pub(super) client: Client,
    /// Makes the listener replace the connection, which releases the locks.
    pub(super) close: Notify,
}

/// The signals of one engine.
#[derive(Debug, Default)]
pub(super) struct Signals {
    pub(super) wakes: wake::Wakes,
    /// The listener owns the connection, so that no lock outlasts its listening.
    pub(super) connection: watch::Sender<Weak<ListeningConnection>>,
    /// The relay's watermark while it is idle, for the poll. The saved one can be seconds older.
    pub(super) idle_watermark: watch::Sender<Option<i64>>,
    /// The id of the engine's newest session.
    pub(super) session: watch::Sender<Uuid>,
    pub(super) health: health::HealthRegistry,
    pub(super) counters: Arc<Counters>,
    /// Whether the engine stops while its process goes on, so that attempts may take their time.
    pub(super) is_retiring: watch::Sender<bool>,
    /// Locked during a check for alerts, so that an older finding never replaces a newer one.
    pub(super) checking: Mutex<()>,
    /// Locked during a round of housekeeping, so that two rounds do not compete for table locks.
    pub(super) housekeeping: Mutex<()>,
}

impl Signals {
    pub(super) async fn until_not_retiring(&self) {
        // `self` has the sender, so only the condition ends the wait.
        let _ = self.is_retiring.subscribe().wait_for(|is_retiring| !is_retiring).await;
    }
}
