//! Reads a logical replication slot into a history.
//!
//! The plugin is `test_decoding`, because `pgoutput` needs a publication, and creating one is a
//! write. Changes are consumed only after they are in the history, so a lost answer loses none.

use super::decode::Decoder;
use crate::change::Change;
use crate::database::{literal, number, text};
use crate::layout::Layout;
use crate::{Database, Error, Fact, Writer, now};

const BEGIN: &str = include_str!("../../sql/witness/begin.sql");
const CREATE: &str = include_str!("../../sql/witness/create.sql");
const SUBSCRIPTIONS: &str = include_str!("../../sql/witness/subscriptions.sql");
const PEEK: &str = include_str!("../../sql/witness/peek.sql");
const ADVANCE: &str = include_str!("../../sql/witness/advance.sql");
const DROP: &str = include_str!("../../sql/witness/drop.sql");

/// The kind of replication slot that a [`Witness`] creates.
#[derive(Clone, Debug)]
pub enum Slot {
    /// The server drops the slot when the connection ends, fails, or is not polled for a minute.
    /// The connection serves nothing else until [`Witness::stop`].
    Temporary,
    /// The slot survives restarts, and retains WAL until [`Witness::stop`]. An inactive slot of the
    /// same name is replaced. For test servers only.
    Named(String),
}

/// Writes the transactions that PostgreSQL commits in Postrider's schema to a history.
#[derive(Debug)]
pub struct Witness {
    /// The slot's name as an SQL literal.
    slot: String,
    is_temporary: bool,
    writer: Writer,
    /// The position of the last commit read. After a crash, the slot repeats earlier ones.
    written: i64,
    is_behind: bool,
    decoder: Decoder,
}

impl Witness {
    /// Creates the slot, waiting up to 30 s for open writing transactions. Needs `wal_level =
    /// logical` and a role that may replicate. After a failover or restore, start a new witness.
    pub async fn start(database: &Database<'_>, slot: Slot, writer: Writer) -> Result<Self, Error> {
        let (name, is_temporary) = match slot {
            Slot::Temporary => (format!("postrider_check_{}_{}", std::process::id(), now()), true),
            Slot::Named(name) => (name, false),
        };

        let witness = Self {
            slot: literal(&name),
            is_temporary,
            writer,
            written: 0,
            is_behind: false,
            decoder: Decoder::default(),
        };

        if let Err(error) = witness.create(database).await {
            // An error of the cleanup is ignored, because the first error explains the failure.
            _ = witness.stop(database).await;
            return Err(error);
        }
        Ok(witness)
    }

    async fn create(&self, database: &Database<'_>) -> Result<(), Error> {
        let temporary = self.is_temporary.to_string();
        let values = [("slot", self.slot.as_str()), ("temporary", &temporary)];
        database.query(&[BEGIN, DROP, CREATE].concat(), &values).await?;

        let mut changes = vec![Change::Start];
        let subscriptions = Layout::of(database).await?.fill(SUBSCRIPTIONS);
        for row in database.query(&subscriptions, &[]).await? {
            changes.push(Change::Subscription {
                id: number(&row, 0)?,
                name: text(&row, 1).to_owned(),
                running_max: number(&row, 2).ok(),
            });
            if !text(&row, 3).is_empty() {
                changes.push(Change::Batched(number(&row, 0)?));
            }
            if text(&row, 4) == "t" {
                changes.push(Change::Pipelined(number(&row, 0)?));
                if text(&row, 5) == "t" {
                    changes.push(Change::PipelinedSink(number(&row, 0)?));
                }
            }
        }

        if !self.is_temporary {
            database.query("commit", &[]).await?;
        }
        self.writer.write(Fact::Wal(changes))
    }

    /// Writes the next transactions, and returns the number of rows read: 0 if it has caught up.
    /// With a named slot, a failed call can be repeated on a new connection.
    pub async fn poll(&mut self, database: &Database<'_>) -> Result<usize, Error> {
        let payloads = database.item_field.is_some().to_string();
        let rows = database.query(PEEK, &[("slot", &self.slot), ("payloads", &payloads)]).await?;
        let Some((flushed, rows)) = rows.split_first() else { return Ok(0) };

        // Without rows the slot still advances, past the WAL of other databases.
        let mut consumed = number(flushed, 0)?;
        let mut transaction = Vec::new();
        for row in rows {
            if text(row, 1).is_empty() {
                transaction.push(text(row, 2));
                continue;
            }

            consumed = number(row, 0)?;
            if consumed > self.written {
                let changes =
                    self.decoder.transaction(&transaction, database.item_field.as_deref())?;
                if !changes.is_empty() {
                    self.writer.write_at(number(row, 1)?, Fact::Wal(changes))?;
                }
                self.written = consumed;
            }
            transaction.clear();
        }

        database.query(ADVANCE, &[("slot", &self.slot), ("lsn", &consumed.to_string())]).await?;
        self.is_behind = rows.last().is_some_and(|row| text(row, 3) == "t");
        Ok(rows.len())
    }

    /// Whether the last poll stopped at its limit rather than at the end of the log.
    pub fn is_behind(&self) -> bool {
        self.is_behind
    }

    /// Drops the slot. Changes that were not polled are left out of the history.
    pub async fn stop(self, database: &Database<'_>) -> Result<(), Error> {
        // One message, so that a pooler cannot switch connections after the rollback.
        database.query(&["rollback;", DROP].concat(), &[("slot", &self.slot)]).await.map(drop)
    }
}
