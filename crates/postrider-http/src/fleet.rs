//! The listed databases of a fleet, as one listener reaches them.
//!
//! Invariants: credentials are checked in the main database only, and before a listed database is
//! looked up; a listed database is used only during a [`Turn`]; the last list that could be read
//! stays in force.

mod overview;
mod scope;
mod search;
mod turns;

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, Weak};
use std::time::Duration;

use axum::http::StatusCode;
use postrider::admin::{Admin, Incoming};
use postrider::{Database, Error, Fleet, FleetDatabase, MasterKeys, Schema, SinkType};
use tokio::sync::{OnceCell, Semaphore};

pub use self::overview::{FleetFilter, FleetPage};
pub use self::scope::split_id;
pub(crate) use self::scope::{Scope, is_name, is_shared, resource};
pub use self::search::{FleetMatches, FleetSearch, Unsearched};
use self::turns::{DATABASE_TURNS, LARGE_BODY_TURNS, POOL_SIZE, Server, Turn};
use crate::Problem;

const LIST_INTERVAL: Duration = Duration::from_secs(5);
const SWEEP_INTERVAL: Duration = Duration::from_secs(1);
/// How long the first connection to a database may take, with the check of its schema.
const CONNECT_MAX: Duration = Duration::from_secs(10);
/// How many requests may wait for jobs or outcomes. The other HTTP connections stay free.
const WAITERS_MAX: usize = 384;
/// How many databases are searched at once, over all servers and callers.
const SEARCHES_MAX: usize = 32;

/// The listed databases of a fleet. It tracks the list, and connects on demand. Cheap to clone.
#[derive(Clone)]
pub struct Databases(Arc<Shared>);

struct Shared {
    schema: Schema,
    sinks: Vec<SinkType>,
    keys: Option<MasterKeys>,
    members: Mutex<BTreeMap<String, Arc<Member>>>,
    /// Why the list may lack databases.
    list_problem: Mutex<Option<String>>,
    waiters: Semaphore,
    searches: Semaphore,
}

/// A listed database.
struct Member {
    listed: FleetDatabase,
    server: Arc<Server>,
    turns: Arc<Semaphore>,
    large_body_turns: Arc<Semaphore>,
    /// The database's handle, set once a connection has found its schema to be current.
    admin: OnceCell<Admin>,
    incoming: OnceLock<Arc<Incoming>>,
}

impl Databases {
    /// Returns the handles of the databases that have been used.
    pub(crate) fn connected(&self) -> Vec<Admin> {
        lock(&self.0.members).values().filter_map(|member| member.admin.get().cloned()).collect()
    }

    /// Reads the list now, and every five seconds until the last clone is dropped. `sinks` and
    /// `keys` are as in [`Admin::with_sinks`] and [`Admin::with_master_keys`].
    ///
    /// # Errors
    /// Those of [`Fleet::list`].
    pub async fn follow(
        fleet: Fleet,
        main: Database,
        schema: Schema,
        sinks: Vec<SinkType>,
        keys: Option<MasterKeys>,
    ) -> Result<Self, Error> {
        let shared = Arc::new(Shared {
            schema,
            sinks,
            keys,
            members: Default::default(),
            list_problem: Default::default(),
            waiters: Semaphore::new(WAITERS_MAX),
            searches: Semaphore::new(SEARCHES_MAX),
        });
        shared.read_list(&fleet, &main).await?;

        tokio::spawn(track_list(Arc::downgrade(&shared), fleet, main));
        tokio::spawn(close_unused_pools(Arc::downgrade(&shared)));
        Ok(Self(shared))
    }

    fn member(&self, name: &str) -> Result<Arc<Member>, Problem> {
        lock(&self.0.members).get(name).cloned().ok_or_else(|| {
            Problem::not_found(format!("the fleet has no database `{name}`"))
                .hint("see the fleet's overview; a new entry counts after five seconds")
        })
    }

    /// Waits for a turn in a database, and returns its unrestricted handle.
    async fn enter(&self, name: &str) -> Result<(Admin, Turn), Problem> {
        let member = self.member(name)?;
        let Shared { schema, sinks, keys, .. } = &*self.0;
        let turn = Turn::take(&member).await?;

        let connect = member.admin.get_or_try_init(|| async {
            let database = member.listed.database().clone().pool_size(POOL_SIZE);
            let admin = Box::pin(Admin::connect(&database, schema)).await?;
            Ok::<_, Error>(admin.with_sinks(sinks.clone()).with_master_keys(keys.clone()))
        });

        match tokio::time::timeout(CONNECT_MAX, connect).await {
            Ok(Ok(admin)) => Ok((admin.clone(), turn)),
            Ok(Err(error)) => {
                postrider::log_rarely!(
                    warn, cause = format!("{name} {error}"),
                    database = name, %error, "a database of the fleet is unavailable"
                );
                let is_outdated = error.kind() == postrider::ErrorKind::Schema;
                let why = if is_outdated { "has no current schema" } else { "cannot be reached" };
                Err(unavailable(name, why).hint("the fleet's overview has the cause"))
            }
            Err(_) => Err(unavailable(name, "does not respond")),
        }
    }
}

impl Shared {
    async fn read_list(&self, fleet: &Fleet, main: &Database) -> Result<(), Error> {
        let list = fleet.list(main).await?;
        *lock(&self.list_problem) = list.problems.first().map(Error::to_string);

        let mut members = lock(&self.members);
        let mut before = std::mem::take(&mut *members);
        let mut servers: HashMap<_, _> =
            before.values().map(|one| (one.listed.server_key(), Arc::clone(&one.server))).collect();

        for listed in list.databases {
            let name = listed.name().to_owned();
            let kept = before.remove(&name).filter(|known| known.listed.is_unchanged_in(&listed));
            let member = kept.unwrap_or_else(|| {
                Arc::new(Member {
                    server: Arc::clone(servers.entry(listed.server_key()).or_default()),
                    listed,
                    turns: Arc::new(Semaphore::new(DATABASE_TURNS)),
                    large_body_turns: Arc::new(Semaphore::new(LARGE_BODY_TURNS)),
                    admin: OnceCell::new(),
                    incoming: OnceLock::new(),
                })
            });
            members.insert(name, member);
        }
        Ok(())
    }
}

/// Reads the list of databases again and again, until the last [`Databases`] is dropped.
async fn track_list(shared: Weak<Shared>, fleet: Fleet, main: Database) {
    loop {
        tokio::time::sleep(LIST_INTERVAL).await;
        let Some(shared) = shared.upgrade() else { return };
        if let Err(error) = shared.read_list(&fleet, &main).await {
            *lock(&shared.list_problem) = Some(error.to_string());
        }
    }
}

/// Closes the pools that no request uses, until the last [`Databases`] is dropped.
async fn close_unused_pools(shared: Weak<Shared>) {
    loop {
        tokio::time::sleep(SWEEP_INTERVAL).await;
        let Some(shared) = shared.upgrade() else { return };
        lock(&shared.members).values().for_each(|member| member.close_if_unused());
    }
}

/// Builds the problem for a database that cannot be used. It names no address or login, because
/// producers and consumers see it too.
fn unavailable(name: &str, why: &str) -> Problem {
    let detail = format!("the database `{name}` {why}");
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, "unavailable", detail).retry_after(5)
}

pub(crate) fn no_fleet() -> Problem {
    Problem::not_found("this server has no fleet").hint("start it with --fleet or --fleet-query")
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
