//! Serves the databases of a fleet, with a task for each.
//!
//! Processes that do the same work form a *service*. They meet in the main database, and each
//! computes the same [assignment] of databases from that. A [keeper] takes the lease in its
//! database, and runs an engine there while it has work and the [budget] of its server has room.
//!
//! No guarantee rests on any of this: two engines in one database share its work as they always do.

mod assignment;
mod budget;
mod engines;
mod keeper;
mod membership;
mod server;
mod service;
mod upkeep;

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Weak};

use tokio::sync::watch;
use tokio::task::JoinSet;

use self::keeper::Keeper;
use self::membership::Listing;
use self::server::Server;
pub(super) use self::service::{Prepare, Service};
use self::service::{Reporting, describe};
use super::signals::Signals;
use crate::{Database, FleetDatabase, FleetList};

/// The keepers of the listed databases.
struct Keepers {
    service: Arc<Service>,
    /// A keeper leaves when its sender is dropped.
    by_name: BTreeMap<String, (FleetDatabase, Reporting, watch::Sender<()>)>,
    servers: HashMap<String, Weak<Server>>,
    tasks: JoinSet<()>,
}

/// Serves the fleet until `stop` turns true, or a task panics.
pub(super) async fn run(
    service: Service,
    main: Database,
    list: FleetList,
    signals: Arc<Signals>,
    mut stop: watch::Receiver<bool>,
) {
    let service = Arc::new(service);
    let mut keepers = Keepers {
        service: Arc::clone(&service),
        by_name: Default::default(),
        servers: Default::default(),
        tasks: Default::default(),
    };
    let (listing, listed) = watch::channel(keepers.follow(list));
    keepers.tasks.spawn(membership::run(Arc::clone(&service), listed, signals));
    let following = async {
        while std::iter::from_fn(|| keepers.tasks.try_join_next()).all(|ended| ended.is_ok()) {
            tokio::time::sleep(service.timing.list).await;
            match service.fleet.list(&main).await {
                Ok(list) => drop(listing.send_replace(keepers.follow(list))),
                // The last list stays in force.
                Err(error) => listing.send_modify(|last| last.problem = Some(describe(&error))),
            }
        }
    };
    tokio::select! {
        () = following => {}
        _ = stop.wait_for(|stop| *stop) => {}
    }
    service.stop.send_replace(true);
    keepers.by_name.clear();
    while keepers.tasks.join_next().await.is_some() {}
}

impl Keepers {
    /// Starts and ends keepers to match `list`.
    fn follow(&mut self, list: FleetList) -> Listing {
        let mut before = std::mem::take(&mut self.by_name);
        for listed in list.databases {
            let name = listed.name().to_owned();
            let kept = before.remove(&name).filter(|(known, ..)| known.is_unchanged_in(&listed));
            let entry = kept.unwrap_or_else(|| {
                let is_listed = watch::Sender::new(());
                let reporting = Reporting::default();
                let keeper = Keeper {
                    service: Arc::clone(&self.service),
                    server: self.server_of(&listed),
                    listed: listed.clone(),
                    reporting: reporting.clone(),
                };
                self.tasks.spawn(keeper.run(is_listed.subscribe()));
                (listed, reporting, is_listed)
            });
            self.by_name.insert(name, entry);
        }
        self.servers.retain(|_, server| server.strong_count() > 0);
        let each = self.by_name.values().map(|(listed, of, _)| (listed.clone(), of.clone()));
        Listing { databases: each.collect(), problem: list.problems.first().map(describe) }
    }

    fn server_of(&mut self, listed: &FleetDatabase) -> Arc<Server> {
        let known = self.servers.entry(listed.server_key()).or_default();
        known.upgrade().unwrap_or_else(|| {
            let server = Arc::new(Server::new());
            *known = Arc::downgrade(&server);
            self.tasks.spawn(server::run(known.clone(), Arc::clone(&self.service)));
            server
        })
    }
}
