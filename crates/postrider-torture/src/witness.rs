//! Keeps the checker's witness reading the write-ahead log through restarts and rewinds.

use std::cell::Cell;

use postrider_checker::{Database, Micros, Slot, Witness, now};
use tokio::sync::{Mutex, MutexGuard};
use tokio_postgres::Client;

use crate::Result;
use crate::journal::{Journal, SECOND};
use crate::postgres::Postgres;

/// How long the witness may lag before the producers wait for it.
const LAG_MAX: Micros = 10 * SECOND;

/// The reader of a torture run's log.
#[derive(Default)]
pub(crate) struct LogReader {
    /// Absent before the first read and after a rewind.
    witness: Mutex<Option<Witness>>,
    /// The time since which no read has reached the end of the log.
    behind_since: Cell<Option<Micros>>,
}

/// Returns the checker's view of the run's database.
pub(crate) fn database(client: &Client) -> Database<'_> {
    Database::new(client, "postrider").item_field("item")
}

impl LogReader {
    /// Reads the log, and returns whether more is waiting.
    pub(crate) async fn read(&self, postgres: &Postgres, journal: &Journal) -> Result<bool> {
        let result = Box::pin(self.poll(postgres, journal)).await;
        let since = self.behind_since.get().unwrap_or_else(now);
        self.behind_since.set(matches!(result, Ok(true)).then_some(since));
        result
    }

    /// Returns whether the load outruns the witness, which has to catch up before every rewind.
    pub(crate) fn is_outrun(&self) -> bool {
        self.behind_since.get().is_some_and(|since| now() - since > LAG_MAX)
    }

    async fn poll(&self, postgres: &Postgres, journal: &Journal) -> Result<bool> {
        let mut witness = self.witness.lock().await;
        let client = postgres.connect().await?;
        let database = database(&client);

        let witness = match &mut *witness {
            Some(witness) => witness,
            None => {
                let file = journal.history.join("wal.jsonl");
                let writer = postrider_checker::Writer::open(&file, "database")?;
                let slot = Slot::Named("witness".into());
                witness.insert(Witness::start(&database, slot, writer).await?)
            }
        };

        witness.poll(&database).await?;
        Ok(witness.is_behind())
    }

    /// Ends the witness before a rewind. A new one starts when the guard is dropped.
    pub(crate) async fn suspend(
        &self,
        postgres: &Postgres,
        journal: &Journal,
    ) -> Result<MutexGuard<'_, Option<Witness>>> {
        // A witness cannot start beside an open writer, and then has nothing to read.
        while self.read(postgres, journal).await.unwrap_or(false) {}

        let mut guard = self.witness.lock().await;
        if let Some(witness) = guard.take() {
            witness.stop(&database(&postgres.connect().await?)).await?;
        }
        Ok(guard)
    }
}
