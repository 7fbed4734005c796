//! What the databases of one server share: the budget, and the hints that wake them.
//!
//! A sleeping database has no connection that could be notified. Instead, one connection reads the
//! server's statistics, and a database in which rows were inserted gets a visit. That is only a
//! hint: statistics come late, and regular visits find the work in any case.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tokio::sync::{Notify, Semaphore};

use super::budget::Budget;
use super::service::Service;
use crate::store::Store;
use crate::{Database, Error, Schema};

/// The interval between two reads of the statistics.
const HINT_EVERY: Duration = Duration::from_millis(250);
/// The timeout of a visit, and of a read of the statistics.
pub(super) const ANSWER_WITHIN: Duration = Duration::from_secs(5);
/// How many sleeping databases of a server are visited at once.
const VISITS_MAX: usize = 2;
/// The connections that are kept out of the budget: those for visits, two for opening a database,
/// and one for the statistics.
const SET_ASIDE: usize = VISITS_MAX + 3;

/// This process's use of one PostgreSQL server.
pub(super) struct Server {
    pub(super) budget: Budget,
    /// Limits the visits to databases that have no connections from the budget.
    pub(super) visits: Semaphore,
    /// Lets only one failing database at a time ask for a visit, so that their timeouts cannot
    /// use up all permits of `visits`.
    pub(super) failing_visits: Semaphore,
    /// Lets one database at a time be checked and get its declarations.
    pub(super) opening: Semaphore,
    /// Lets one database at a time run a round of upkeep.
    pub(super) upkeep: Semaphore,
    /// The databases that this process owns, by their id on the server.
    owned: Mutex<BTreeMap<u32, OwnedDatabase>>,
}

struct OwnedDatabase {
    database: Database,
    hint: Weak<Notify>,
    /// The number of rows ever inserted into the database, at the last read of the statistics.
    inserts: Option<i64>,
}

/// The connection that reads the server's statistics. Any owned database will do for it.
#[derive(Default)]
struct StatisticsReader {
    /// The id of the database that was last connected to.
    database_id: u32,
    /// `None` at the start, and after a read that failed.
    store: Option<Store>,
}

impl StatisticsReader {
    /// Takes the store of the last read, if that worked and its database is still owned. Otherwise
    /// moves on to the next owned database, so that one broken database cannot stop all hints.
    /// Returns `None` if no database is owned.
    fn take_store(
        &mut self,
        owned: &BTreeMap<u32, OwnedDatabase>,
        schema: &Schema,
    ) -> Option<Store> {
        if let Some(store) = self.store.take()
            && owned.contains_key(&self.database_id)
        {
            return Some(store);
        }

        let later = owned.range(self.database_id.wrapping_add(1)..);
        let (id, next) = later.chain(owned).next()?;
        self.database_id = *id;
        Some(Store::new(&next.database, schema).bare_statements())
    }
}

impl Server {
    pub(super) fn new() -> Self {
        Self {
            budget: Budget::default(),
            visits: Semaphore::new(VISITS_MAX),
            failing_visits: Semaphore::new(1),
            opening: Semaphore::new(1),
            upkeep: Semaphore::new(1),
            owned: Mutex::default(),
        }
    }

    /// Starts to watch a database for inserts, until the returned value is dropped.
    pub(super) fn hints(&self, id: u32, database: Database) -> Arc<Notify> {
        let hint = Arc::default();
        self.owned()
            .insert(id, OwnedDatabase { database, hint: Arc::downgrade(&hint), inserts: None });
        hint
    }

    fn owned(&self) -> MutexGuard<'_, BTreeMap<u32, OwnedDatabase>> {
        self.owned.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads the statistics, and gives a hint to each owned database with new inserts.
    async fn give_hints(
        &self,
        reader: &mut StatisticsReader,
        schema: &Schema,
    ) -> Result<(), Error> {
        let (ids, store) = {
            let mut owned = self.owned();
            owned.retain(|_, database| database.hint.strong_count() > 0);
            let Some(store) = reader.take_store(&owned, schema) else { return Ok(()) };
            (Vec::from_iter(owned.keys().copied()), store)
        };

        let inserts = store.inserts(&ids).await?;
        reader.store = Some(store);

        let mut owned = self.owned();
        for (id, inserts) in ids.iter().zip(inserts) {
            if let Some(database) = owned.get_mut(id)
                && database.inserts.replace(inserts) != Some(inserts)
                && let Some(hint) = database.hint.upgrade()
            {
                hint.notify_one();
            }
        }
        Ok(())
    }
}

/// Gives hints and adjusts the budget for as long as the server has a listed database.
pub(super) async fn run(server: Weak<Server>, service: Arc<Service>) {
    let rounds = async {
        let mut reader = StatisticsReader::default();
        while let Some(server) = server.upgrade() {
            let share = service.fleet.connections / service.assignment.borrow().processes.max(1);
            server.budget.set_limit(share.saturating_sub(SET_ASIDE));

            let hinting = server.give_hints(&mut reader, &service.main.store.schema);
            let works = matches!(tokio::time::timeout(ANSWER_WITHIN, hinting).await, Ok(Ok(())));
            drop(server);

            let after_failure = service.timing.beat.min(service.timing.retry);
            tokio::time::sleep(if works { HINT_EVERY } else { after_failure }).await;
        }
    };

    tokio::select! {
        () = rounds => {}
        () = service.stopping() => {}
    }
}
