//! Serves the databases of a fleet, with a task for each.
//!
//! Processes that do the same work form a *service*. Each registers its [membership] in the main
//! database, reads the others there, and so computes the same [assignment] of databases to
//! processes. For each database, a [keeper] takes a lease, and its process then *owns* the
//! database. The keeper *visits* the database to renew the lease and to look for work. It runs an
//! engine there only while there is work, and while the [budget] of connections to that server
//! allows it. A database without an engine is *asleep*.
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
use self::service::{LatestReport, describe};
pub(super) use self::service::{PrepareEngine, Service};
use super::signals::Signals;
use crate::{Database, FleetDatabase, FleetList};

/// The keepers of the listed databases, and the other tasks of the fleet.
struct Keepers {
    service: Arc<Service>,
    by_name: BTreeMap<String, RunningKeeper>,
    servers: HashMap<String, Weak<Server>>,
    tasks: JoinSet<()>,
}

/// The handle of a keeper's task.
struct RunningKeeper {
    database: FleetDatabase,
    report: LatestReport,
    /// Dropping this sender tells the keeper to give up its database and to end.
    _is_listed: watch::Sender<()>,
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
        by_name: BTreeMap::new(),
        servers: HashMap::new(),
        tasks: JoinSet::new(),
    };
    let (listing, listing_changes) = watch::channel(keepers.match_list(list));
    keepers.tasks.spawn(membership::run(Arc::clone(&service), listing_changes, signals));

    let rereading_list = async {
        while !keepers.has_panicked() {
            tokio::time::sleep(service.timing.list).await;
            match service.fleet.list(&main).await {
                Ok(list) => drop(listing.send_replace(keepers.match_list(list))),
                // If the list cannot be read, the databases of the last one are still served.
                Err(error) => listing.send_modify(|last| last.problem = Some(describe(&error))),
            }
        }
    };
    tokio::select! {
        () = rereading_list => {}
        _ = stop.wait_for(|stop| *stop) => {}
    }

    service.stop.send_replace(true);
    keepers.by_name.clear();
    while keepers.tasks.join_next().await.is_some() {}
}

impl Keepers {
    /// Collects the tasks that have ended, and returns whether one of them panicked.
    fn has_panicked(&mut self) -> bool {
        std::iter::from_fn(|| self.tasks.try_join_next()).any(|ended| ended.is_err())
    }

    /// Starts a keeper for each new or changed database of `list`, and ends the keepers of those
    /// that have changed or left it.
    fn match_list(&mut self, list: FleetList) -> Listing {
        let mut previous = std::mem::take(&mut self.by_name);
        for listed in list.databases {
            let name = listed.name().to_owned();
            let unchanged =
                previous.remove(&name).filter(|keeper| keeper.database.is_unchanged_in(&listed));
            let keeper = unchanged.unwrap_or_else(|| self.start_keeper(listed));
            self.by_name.insert(name, keeper);
        }
        self.servers.retain(|_, server| server.strong_count() > 0);

        let keepers = self.by_name.values();
        Listing {
            databases: keepers.map(|one| (one.database.clone(), one.report.clone())).collect(),
            problem: list.problems.first().map(describe),
        }
    }

    fn start_keeper(&mut self, database: FleetDatabase) -> RunningKeeper {
        let is_listed = watch::Sender::new(());
        let report = LatestReport::default();
        let keeper = Keeper {
            service: Arc::clone(&self.service),
            server: self.server_of(&database),
            listed: database.clone(),
            report: report.clone(),
        };

        self.tasks.spawn(keeper.run(is_listed.subscribe()));
        RunningKeeper { database, report, _is_listed: is_listed }
    }

    /// Returns the server of a database, and starts the server's task if no keeper uses it yet.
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
