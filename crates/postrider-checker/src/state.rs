//! Completes a history with what only the database knows: the outcome of ambiguous commits, the
//! items that it stores, and the deliveries that it has not completed.

use std::collections::{HashMap, HashSet};

use crate::database::{BEGIN, literal, number, text};
use crate::history::TIME_MAX;
use crate::id::{Id, id};
use crate::layout::Layout;
use crate::{Database, Effect, Entry, Error, Fact, History, Micros, Outcome, Writer, now};

const STATUS: &str = include_str!("../sql/transaction_status.sql");
const STATE: &str = include_str!("../sql/state.sql");

/// What a history leaves for the database to answer.
#[derive(Default)]
struct Questions {
    items: HashSet<Id>,
    first_at: Option<Micros>,
    /// The name, transaction id and time of each transaction without an outcome.
    ambiguous: HashMap<Id, (String, u64, Micros)>,
    ended: HashSet<Id>,
    /// The faults after which the server may reuse transaction ids.
    crashes: Vec<u64>,
    fault_ends: HashMap<u64, Micros>,
}

impl Questions {
    fn add(&mut self, Entry { at, fact, .. }: Entry) {
        match fact {
            Fact::Produced { transaction, xid, items } => {
                self.items.extend(items.iter().map(|item| id(&item.item)));
                self.first_at = Some(self.first_at.map_or(at, |first| first.min(at)));
                if let Some(xid) = xid.filter(|_| !self.ended.contains(&id(&transaction))) {
                    self.ambiguous.insert(id(&transaction), (transaction, xid, at));
                }
            }
            Fact::Ended { transaction, outcome } if outcome != Outcome::Unknown => {
                self.ambiguous.remove(&id(&transaction));
                self.ended.insert(id(&transaction));
            }
            Fact::FaultBegan(fault)
                if matches!(fault.effect, Effect::ServerCrash | Effect::Rewind { .. }) =>
            {
                self.crashes.push(fault.id);
            }
            Fact::FaultEnded { id } => _ = self.fault_ends.insert(id, at),
            _ => {}
        }
    }
}

impl Database<'_> {
    /// Appends the database's view of the history's items. Call it once, at the end. Blocks while
    /// it reads the history.
    ///
    /// Ambiguous commits are resolved by `pg_xact_status`. A server that crashed may have given the
    /// id to another transaction, so earlier commits are decided by whether their items exist.
    pub async fn record_state(&self, history: &History, writer: &Writer) -> Result<(), Error> {
        let mut questions = Questions::default();
        let read_at = now();
        history.read(&mut |entry| questions.add(entry))?;
        let Some(first_at) = questions.first_at else { return Ok(()) };

        self.resolve(&questions, read_at, writer).await?;
        let retention = self.list(&questions.items, first_at, writer).await;
        self.query("rollback", &[]).await?;
        writer.write_at(read_at, Fact::StoredAll { since: now() - retention? })
    }

    async fn resolve(
        &self,
        questions: &Questions,
        at: Micros,
        writer: &Writer,
    ) -> Result<(), Error> {
        let end = |fault| questions.fault_ends.get(fault).copied().unwrap_or(TIME_MAX);
        let last_crash = questions.crashes.iter().map(end).max().unwrap_or(0);
        let open: Vec<_> =
            questions.ambiguous.values().filter(|open| open.2 > last_crash).collect();

        for chunk in open.chunks(1000) {
            let xids: Vec<String> = chunk.iter().map(|open| open.1.to_string()).collect();
            let rows = self.read(STATUS, &[("xids", &xids.join(","))]).await?;
            for (row, (transaction, _, produced_at)) in rows.iter().zip(chunk) {
                let outcome = match text(row, 0) {
                    _ if *produced_at < number(row, 1)? => continue,
                    "committed" => Outcome::Committed,
                    "aborted" => Outcome::RolledBack,
                    _ => continue,
                };
                writer.write_at(at, Fact::Ended { transaction: transaction.clone(), outcome })?;
            }
        }
        Ok(())
    }

    /// Writes the stored and incomplete items of one snapshot. Returns the shortest retention.
    async fn list(
        &self,
        items: &HashSet<Id>,
        since: Micros,
        writer: &Writer,
    ) -> Result<Micros, Error> {
        let path = self.item_field.as_deref().map_or("null".to_owned(), |field| {
            let field = serde_json::Value::from(field);
            literal(&format!("strict $.**.{field} ? (@.type() == \"string\")"))
        });

        let values = [("path", path.as_str()), ("since", &since.to_string())];
        let state = Layout::of(self).await?.fill(STATE);
        let settings = self.query(&[BEGIN, &state].concat(), &values).await?;
        loop {
            let rows = self.query("fetch 5000 from state", &[]).await?;
            if rows.is_empty() {
                return settings.first().map_or(Ok(0), |row| number(row, 0));
            }

            let mut stored = Vec::new();
            for row in rows.iter().filter(|row| items.contains(&id(text(row, 0)))) {
                let item = text(row, 0).to_owned();
                let recipient = text(row, 1).to_owned();
                let state = text(row, 2).to_owned();
                if state.is_empty() {
                    stored.push(item);
                } else {
                    let recipient = Some(recipient).filter(|name| !name.is_empty());
                    writer.write(Fact::Incomplete { item, recipient, state })?;
                }
            }
            writer.write(Fact::Stored(stored))?;
        }
    }
}
