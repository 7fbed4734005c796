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

const HINT_EVERY: Duration = Duration::from_millis(250);
/// The timeout of a visit, and of the statistics.
pub(super) const ANSWER_WITHIN: Duration = Duration::from_secs(5);
const VISITS_MAX: usize = 2;
/// The connections that are set aside: for visits, two for taking a database, and one for hints.
const SET_ASIDE: usize = VISITS_MAX + 3;

pub(super) struct Server {
    pub(super) budget: Budget,
    pub(super) visits: Semaphore,
    pub(super) taking: Semaphore,
    pub(super) upkeep: Semaphore,
    /// Keeps failing databases from taking all the visits.
    pub(super) failing: Semaphore,
    /// The held databases, by their id on the server.
    held: Mutex<BTreeMap<u32, Held>>,
}

struct Held {
    database: Database,
    hint: Weak<Notify>,
    inserts: Option<i64>,
}

impl Server {
    pub(super) fn new() -> Self {
        let [visits, taking, upkeep, failing] = [VISITS_MAX, 1, 1, 1].map(Semaphore::new);
        Self {
            budget: Default::default(),
            visits,
            taking,
            upkeep,
            failing,
            held: Default::default(),
        }
    }

    /// Returns the hints for a database. They end when the value is dropped.
    pub(super) fn hints(&self, id: u32, database: Database) -> Arc<Notify> {
        let hint = Arc::default();
        self.held().insert(id, Held { database, hint: Arc::downgrade(&hint), inserts: None });
        hint
    }

    fn held(&self) -> MutexGuard<'_, BTreeMap<u32, Held>> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads the statistics through the held database `via`, or else through the one after it.
    async fn hint(&self, via: &mut (u32, Option<Store>), schema: &Schema) -> Result<(), Error> {
        let (ids, store) = {
            let mut held = self.held();
            held.retain(|_, database| database.hint.strong_count() > 0);
            let store = via.1.take().filter(|_| held.contains_key(&via.0));
            let next = held.range(via.0.wrapping_add(1)..).chain(held.iter()).next();
            let store = match (store, next) {
                (Some(store), _) => store,
                (None, Some((id, next))) => {
                    via.0 = *id;
                    Store::new(&next.database, schema)?.bare_statements()
                }
                (None, None) => return Ok(()),
            };
            (Vec::from_iter(held.keys().copied()), store)
        };
        let inserts = store.inserts(&ids).await?;
        via.1 = Some(store);
        let mut held = self.held();
        for (id, inserts) in ids.iter().zip(inserts) {
            if let Some(database) = held.get_mut(id)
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
        let mut via = (0, None);
        while let Some(server) = server.upgrade() {
            let share = service.fleet.connections / service.assignment.borrow().processes.max(1);
            server.budget.set_limit(share.saturating_sub(SET_ASIDE));
            let hint = server.hint(&mut via, &service.main.store.schema);
            let works = matches!(tokio::time::timeout(ANSWER_WITHIN, hint).await, Ok(Ok(())));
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
