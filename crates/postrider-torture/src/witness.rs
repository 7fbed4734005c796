//! Keeps the checker's witness reading the write-ahead log through restarts and rewinds.

use std::rc::Rc;

use postrider_checker::{Database, Slot, Witness};
use tokio::sync::{Mutex, MutexGuard};
use tokio_postgres::Client;

use crate::world::World;
use crate::{Result, describe, pause};

/// The witness, which is absent before the first read and after a rewind.
#[derive(Default)]
pub(crate) struct Follower(Mutex<Option<Witness>>);

/// Returns the checker's view of the run's database.
pub(crate) fn database(client: &Client) -> Database<'_> {
    Database::new(client, "postrider").item_field("item")
}

impl Follower {
    /// Reads the log, and returns whether more is waiting.
    pub(crate) async fn read(&self, world: &World) -> Result<bool> {
        let mut witness = self.0.lock().await;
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
        let mut guard = self.0.lock().await;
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
            // The last read, after the faults, must succeed.
            Err(error) => world.journal.log("witness", &describe(&*error)),
        }
        pause(2000).await;
    }
}
