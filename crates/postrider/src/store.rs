//! Database access: a pool, the statements of one schema, and the clock.
//!
//! Each table has a file here and a folder in `sql/queries`. Tables with many statements have
//! several files, whose names begin with the table's: `job_claim`, `job_settle`.
//!
//! How it fails: [`Error`] with the SQLSTATE. Invariants: no connection is kept across anything but
//! statements; time is the database's, moved by [`Clock`] in tests alone.

mod access_token;
mod alert;
mod applied;
mod audit;
#[cfg(feature = "webhook")]
mod delivery;
mod doctor;
pub(crate) mod due;
#[cfg(feature = "webhook")]
mod endpoint;
#[cfg(feature = "webhook")]
mod endpoint_fanout;
#[cfg(feature = "webhook")]
mod endpoint_health;
#[cfg(feature = "webhook")]
mod endpoint_lane;
#[cfg(feature = "webhook")]
mod endpoint_settings;
mod endpoint_type;
mod event;
mod event_type;
mod fanout;
mod fanout_failure;
mod functions;
mod guard;
mod job;
mod job_bulk;
mod job_claim;
mod job_rescue;
mod job_settle;
mod lane;
mod lease;
mod link;
mod maintenance;
mod owed;
mod periodic;
mod pipeline;
mod privileges;
mod pull;
mod queue;
mod request_key;
mod route;
mod sample;
mod session;
mod subscription;
mod subscription_secret;
mod unreached;
mod watch;
mod web_session;

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use deadpool_postgres::TimeoutType;
use futures_util::join;
use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{GenericClient as _, Row};

#[cfg(feature = "webhook")]
pub(crate) use delivery::Again;
pub(crate) use doctor::{
    Backlog, Connections, Holder, Locks, Memory, NetRows, Outage, ServerLook, SessionLook,
    SessionState, Vacuumed,
};
#[cfg(feature = "webhook")]
pub(crate) use endpoint_fanout::Expanded;
#[cfg(feature = "webhook")]
pub(crate) use endpoint_settings::{EndpointChange, EndpointPut, SecretPut};
pub(crate) use event_type::StoredType;
pub(crate) use fanout::{Fanned, Started, fanned_single};
pub(crate) use fanout_failure::Failure;
pub(crate) use functions::Callable;
use guard::Guard;
pub(crate) use job::FoundJob;
pub(crate) use job_bulk::Jobs;
pub(crate) use job_claim::{Claimed, Found, Terms, Tries};
pub(crate) use job_settle::{Ended, PendingAgain};
pub(crate) use lane::{HeldLane, LaneName};
pub(crate) use lane::{InLane, LaneClaim};
pub(crate) use lease::Taken;
use link::Home;
pub(crate) use link::{Connection, Link, LinkTransaction};
pub(crate) use owed::{FloorLook, Marks};
pub(crate) use periodic::{DuePeriodic, Fired};
pub(crate) use privileges::Lacking;
pub(crate) use pull::{Chances, Pullable};
use pull::{PULL_VERSION, PullBounds};
pub(crate) use queue::Share;
pub(crate) use session::Renewed;
pub(crate) use subscription::StoredSubscription;

use crate::connect::{Mark, Object, PoolError, TOO_MANY_CONNECTIONS};
use crate::sql::{Statement, Statements};
use crate::{Database, Error, ErrorKind, MasterKeys, Schema};

/// How far the clock of Postrider is ahead of the database's: zero, except in tests that drive
/// time.
#[derive(Debug, Clone, Default)]
pub(crate) struct Clock(Arc<AtomicI64>);

impl Clock {
    /// The shift in microseconds, as the statements take it.
    pub(crate) fn shift(&self) -> i64 {
        self.0.load(Ordering::Relaxed)
    }

    /// Moves the clock forward.
    pub(crate) fn advance(&self, by: Duration) {
        self.0.fetch_add(micros(by), Ordering::Relaxed);
    }
}

/// A duration as the statements take it.
pub(crate) fn micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX / 4)
}

/// What a store takes its connections for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StatementMode {
    /// Its own: settings are made once, and statements prepared once, so that the server keeps the
    /// plan.
    Prepared,
    /// Shared, as behind a pooler in transaction mode: settings are made for each transaction, and
    /// statements parsed each time.
    Unnamed,
    /// Shared by statements, so that there are no transactions to make settings for.
    Bare,
}

/// The pool and all that is needed to use it. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Store {
    home: Arc<Home>,
    pub(crate) schema: Schema,
    pub(crate) statements: Arc<Statements>,
    pub(crate) clock: Clock,
    mode: StatementMode,
    /// How long the answer to one statement may take.
    limit: Duration,
    guard: Guard,
    /// What seals secrets in the settings of sinks.
    keys: Option<MasterKeys>,
    /// From when on to look for what can be pulled.
    pulls: Arc<PullBounds>,
}

const BEGIN: &str = include_str!("../sql/session/begin.sql");
const COMMIT: &str = "commit";

/// One parameter of a statement.
pub(crate) type Param<'a> = &'a (dyn ToSql + Sync);

impl Store {
    pub(crate) fn new(database: &Database, schema: &Schema) -> Result<Self, Error> {
        Ok(Self {
            home: Arc::new(Home::new(database)?),
            schema: schema.clone(),
            statements: Arc::new(Statements::new(schema)),
            clock: Clock::default(),
            mode: StatementMode::Prepared,
            limit: database.answer_limit_set(),
            guard: Guard::Free,
            keys: None,
            pulls: Arc::default(),
        })
    }

    /// Takes its connections for shared ones: neither settings nor prepared statements last.
    pub(crate) fn unnamed_statements(mut self) -> Self {
        self.mode = StatementMode::Unnamed;
        self
    }

    /// The same without transactions, for a pooler in statement mode.
    pub(crate) fn bare_statements(mut self) -> Self {
        self.mode = StatementMode::Bare;
        self
    }

    /// What marks the connections and the sessions of this process.
    pub(crate) fn mark(&self) -> Mark {
        self.home.database.mark()
    }

    /// The same for work that may take its time: ten times the limit on each answer.
    pub(crate) fn patient(&self) -> Self {
        Self { limit: self.limit * 10, ..self.clone() }
    }

    /// The same over `connections` that nobody else uses, each answer within `limit`.
    pub(crate) fn apart(&self, connections: usize, limit: Duration) -> Result<Self, Error> {
        let database = self.home.database.clone().pool_size(connections);
        Ok(Self { home: Arc::new(Home::new(&database)?), limit, ..self.clone() })
    }

    /// Closes the connections that nobody has used for `time`.
    pub(crate) fn drop_unused(&self, time: Duration) {
        self.home.pool.retain(|_, metrics| metrics.last_used() < time);
    }

    /// A connection of the pool, with the settings that our statements rely on.
    pub(crate) async fn connection(&self) -> Result<Link, Error> {
        let (home, mut queue) = (&self.home, self.home.database.queue());
        let object = loop {
            let had = home.pool.get().await;
            if !matches!(&had, Err(error) if is_full(error)) || !queue.again().await {
                break had.map_err(|error| self.not_had(error))?;
            }
        };
        let is_new = Object::metrics(&object).recycle_count == 0;
        let is_shared = self.mode != StatementMode::Prepared;
        let link = Link::new(Arc::clone(home), object, self.limit, self.guard.clone(), is_shared);
        if is_new || home.database.settings_known().is_none() {
            link.set_up().await?;
        }
        Ok(link)
    }

    /// Closes the connections that nobody uses at the moment: somebody else needs one.
    pub(crate) fn close_idle(&self) {
        self.home.pool.retain(|_, _| false);
    }

    /// Why there is no connection.
    fn not_had(&self, error: PoolError) -> Error {
        match error {
            PoolError::Backend(error) => error,
            PoolError::Timeout(TimeoutType::Wait) => {
                let size = self.home.pool.status().max_size;
                Error::new(ErrorKind::Busy, format!("all {size} pooled connections are in use"))
                    .with_hint("raise the pool size, or run fewer handlers at once")
            }
            other => Error::new(ErrorKind::Bug, "the connection pool failed").with_source(other),
        }
    }

    /// Runs a statement on a connection of the pool, as a transaction of its own.
    pub(crate) async fn query(
        &self,
        statement: &Statement,
        params: &[Param<'_>],
    ) -> Result<Vec<Row>, Error> {
        let answer = self.query_once(statement, params).await;
        if is_spoiled(&answer) { self.query_once(statement, params).await } else { answer }
    }

    async fn query_once(
        &self,
        statement: &Statement,
        params: &[Param<'_>],
    ) -> Result<Vec<Row>, Error> {
        let mut connection = self.connection().await?;
        if !self.guard.wants_transaction() {
            let asked = self.query_on(&connection, statement, params);
            if self.mode != StatementMode::Unnamed {
                return asked.await;
            }
            // All of it travels together.
            let (begun, rows, committed) = join!(
                self.command(&connection, self.opening()),
                asked,
                self.command(&connection, COMMIT)
            );
            begun?;
            let rows = rows?;
            committed?;
            return Ok(rows);
        }
        let transaction = connection.begin().await?;
        let rows = self.query_on(&transaction, statement, params).await?;
        transaction.commit().await?;
        Ok(rows)
    }

    /// Runs a statement on `client`.
    pub(crate) async fn query_on<C: Connection>(
        &self,
        client: &C,
        statement: &Statement,
        params: &[Param<'_>],
    ) -> Result<Vec<Row>, Error> {
        let ready = self.ready(client, statement).await?;
        self.run_ready(client, &ready, params).await
    }

    /// The statement as it can be run on `client` without a further question to the server.
    pub(crate) async fn ready<'a, C: Connection>(
        &self,
        client: &C,
        statement: &'a Statement,
    ) -> Result<Ready<'a>, Error> {
        Ok(match self.mode {
            StatementMode::Prepared => {
                let asked = client.prepare(&statement.text, statement.types);
                Ready::Prepared(client.answer(asked).await?)
            }
            StatementMode::Unnamed | StatementMode::Bare => Ready::Unnamed(statement),
        })
    }

    /// The command that begins a transaction with the settings that our statements rely on.
    fn opening(&self) -> &str {
        match self.home.database.settings_known() {
            Some(settings) if self.mode == StatementMode::Unnamed => settings.opening(),
            _ => BEGIN,
        }
    }

    /// Runs a statement that is ready. It is sent when the future is first polled, so futures
    /// polled in order reach the server in order.
    pub(crate) async fn run_ready<C: Connection>(
        &self,
        client: &C,
        ready: &Ready<'_>,
        params: &[Param<'_>],
    ) -> Result<Vec<Row>, Error> {
        let asked = async {
            match ready {
                Ready::Prepared(prepared) => client.plain().query(prepared, params).await,
                Ready::Unnamed(statement) => {
                    debug_assert_eq!(params.len(), statement.types.len(), "of {}", statement.name);
                    let typed: Vec<(Param<'_>, Type)> =
                        params.iter().copied().zip(statement.types.iter().cloned()).collect();
                    client.plain().query_typed(&statement.text, &typed).await
                }
            }
        };
        client.answer(asked).await
    }

    /// Runs a command without parameters or rows. Sent when first polled.
    pub(crate) async fn command<C: Connection>(&self, client: &C, text: &str) -> Result<(), Error> {
        client.answer(client.plain().batch_execute(text)).await
    }
}

/// Whether the server has no connection to give.
fn is_full(error: &PoolError) -> bool {
    let PoolError::Backend(error) = error else { return false };
    error.sqlstate() == Some(TOO_MANY_CONNECTIONS)
}

/// Whether something that was prepared on the connection is no longer good. It has cost that
/// connection and changed nothing, so the same may be asked once more.
fn is_spoiled<T>(answer: &Result<T, Error>) -> bool {
    let Some(error) = answer.as_ref().err().filter(|error| error.is_of_prepared()) else {
        return false;
    };
    tracing::debug!(%error, "a connection was spoiled; another one is asked");
    true
}

/// A statement on its way to a connection.
pub(crate) enum Ready<'a> {
    /// Prepared on that connection.
    Prepared(tokio_postgres::Statement),
    /// Sent with its text.
    Unnamed(&'a Statement),
}

impl From<tokio_postgres::Error> for Error {
    fn from(error: tokio_postgres::Error) -> Self {
        crate::TransactionError::from(error).into()
    }
}
