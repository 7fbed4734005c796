//! Keeps the checker's witness reading the write-ahead log through restarts and rewinds.

use std::cell::Cell;
use std::rc::Rc;

use postrider_checker::{Database, Micros, Slot, Witness, now};
use tokio::sync::{Mutex, MutexGuard};
use tokio_postgres::Client;

use crate::journal::SECOND;
use crate::world::World;
use crate::{Result, describe, pause};

/// How long the witness may lag before the producers wait for it.
const LAG_MAX: Micros = 10 * SECOND;

/// The reader of a run's log.
#[derive(Default)]
pub(crate) struct Follower {
    /// Absent before the first read and after a rewind.
    witness: Mutex<Option<Witness>>,
    /// The time since which no read has reached the end of the log.
    behind_since: Cell<Option<Micros>>,
}

/// Returns the checker's view of the run's database.
pub(crate) fn database(client: &Client) -> Database<'_> {
    Database::new(client, "postrider").item_field("item")
}

impl Follower {
    /// Reads the log, and returns whether more is waiting.
    pub(crate) async fn read(&self, world: &World) -> Result<bool> {
        let result = Box::pin(self.poll(world)).await;
        let since = self.behind_since.get().unwrap_or_else(now);
        self.behind_since.set(matches!(result, Ok(true)).then_some(since));
        result
    }

    /// Returns whether the load outruns the witness, which has to catch up before every rewind.
    pub(crate) fn is_outrun(&self) -> bool {
        self.behind_since.get().is_some_and(|since| now() - since > LAG_MAX)
    }

    async fn poll(&self, world: &World) -> Result<bool> {
        let mut witness = self.witness.lock().await;
        let client = world.postgres.connect().await?;
        let database = database(&client);

        let witness = match &mut *witness {
            Some(witness) => witness,
            None => {
                let file = world.journal.history.join("wal.jsonl");
                let writer = postrider_checker::Writer::open(&file, "database")?;
                let slot = Slot::Named("witness".into());
                witness.insert(Witness::start(&database, slot, writer).await?)
            }
        };

        witness.poll(&database).await?;
        Ok(witness.is_behind())
    }

    /// Ends the witness before a rewind. A new one starts when the guard is dropped.
    pub(crate) async fn suspend(&self, world: &World) -> Result<MutexGuard<'_, Option<Witness>>> {
        // A witness cannot start beside an open writer, and then has nothing to read.
        while self.read(world).await.unwrap_or(false) {}

        let mut guard = self.witness.lock().await;
        if let Some(witness) = guard.take() {
            witness.stop(&database(&world.postgres.connect().await?)).await?;
        }
        Ok(guard)
    }
}

/// Reads the log for as long as the load runs.
pub(crate) async fn follow(world: Rc<World>) {
    while world.has_load.get() {
        match Box::pin(world.witness.read(&world)).await {
            Ok(true) => continue,
            Ok(false) => {}
            // Faults may make a read fail. Only the last one, after the faults, must succeed.
            Err(error) => world.journal.log("witness", &describe(&*error)),
        }
        pause(2000).await;
    }
}
