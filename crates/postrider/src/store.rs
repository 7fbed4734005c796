//! Database access: a pool, the statements of one schema, and the clock.
//!
//! Each table has a file here and a folder in `sql/queries`. Tables with many statements have
//! several files, whose names begin with the table's: `job_claim`, `job_settle`.
//!
//! Methods fail with an [`Error`] that carries the SQLSTATE. A connection is held only while
//! statements run. Time comes from the database, shifted by [`Clock`] only in tests.
//!
//! The methods that all others call return a [`BoxFuture`]. Otherwise the compiler would check and
//! compile the pool and the driver again for each route and command, which slows the build.

mod access_token;
mod admission;
mod adoption;
mod alert;
mod alert_causes;
mod app;
mod applied;
mod audit;
mod backlog_limit;
mod citus;
mod claim_request;
mod claimed_job;
mod connection;
#[cfg(feature = "webhook")]
mod delivery;
mod doctor;
#[cfg(feature = "webhook")]
pub(crate) mod doctor_webhooks;
#[cfg(feature = "webhook")]
mod endpoint;
#[cfg(feature = "webhook")]
mod endpoint_fanout;
#[cfg(feature = "webhook")]
mod endpoint_health;
#[cfg(feature = "webhook")]
mod endpoint_lane;
#[cfg(feature = "webhook")]
mod endpoint_retry;
#[cfg(feature = "webhook")]
mod endpoint_settings;
mod endpoint_type;
mod erasure;
mod event;
mod event_type;
mod fanout;
mod fanout_failure;
pub(crate) mod fleet;
mod followers;
mod functions;
mod guard;
mod idle_check;
mod job;
mod job_bulk;
mod job_claim;
pub(crate) mod job_group;
mod job_oversight;
mod job_reasons;
mod job_rescue;
mod job_retry_from;
mod job_search;
mod job_settle;
mod job_step;
mod job_step_children;
mod job_step_failure;
mod job_step_record;
mod job_step_save;
mod job_timeline;
mod job_waiting;
mod kept_plans;
mod lane;
mod lease;
mod lease_batches;
mod log_entry;
mod maintenance;
mod master_key;
mod moved;
mod owed;
mod periodic;
mod pipeline;
mod poll;
mod pool;
mod portal_revocation;
mod privileges;
mod pull;
mod queue;
mod recent_events;
mod rehearsal;
mod replay;
mod request_key;
mod retention_rule;
mod route;
mod sample;
mod schedule;
mod session;
mod source;
#[cfg(feature = "webhook")]
pub(crate) mod source_settings;
mod state_counts;
#[cfg(test)]
pub(crate) mod stopped_clock;
mod stream;
pub(crate) mod subject_timeline;
mod subscription;
mod subscription_rename;
mod subscription_row;
mod subscription_secret;
mod tally;
#[cfg(feature = "webhook")]
pub(crate) mod tenant_move;
mod timer;
pub(crate) mod trail;
mod unreached;
mod watch;
mod web_session;

use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use time::{OffsetDateTime, UtcOffset};
use tokio_postgres::{GenericClient as _, Row};

pub(crate) use alert_causes::{AlertSurvey, CONCERNS_MAX, Examined};
pub(crate) use claim_request::{ClaimRequest, OwnerClaim};
pub(crate) use claimed_job::{
    AttemptBudget, BatchRow, ClaimPolicy, ClaimedJob, EnqueuedJob, JobPayload,
};
pub(crate) use connection::{Connection, PooledConnection, PooledTransaction};
#[cfg(feature = "webhook")]
pub(crate) use delivery::Redelivery;
pub(crate) use doctor::{
    BLOAT_BYTES_MIN, Backlog, Connections, FaultyIndex, Locks, Memory, OldSnapshot, Outage,
    PartitionInfo, ServerInfo, SessionInfo, SessionState, Vacuumed,
};
#[cfg(feature = "webhook")]
pub(crate) use endpoint_fanout::{Expanded, Expansion};
#[cfg(feature = "webhook")]
pub(crate) use endpoint_settings::{EndpointChange, EndpointPut, SecretPut};
pub(crate) use event_type::StoredType;
pub(crate) use fanout::{Fanned, OwedScan, Started, fanned_single};
pub(crate) use fanout_failure::{DueFailure, Failure};
pub(crate) use functions::Callable;
use guard::Guard;
pub(crate) use idle_check::{IdleCheck, IdleSubscriptions};
pub(crate) use job::FoundJob;
pub(crate) use job_bulk::{IdRange, Jobs};
pub(crate) use job_settle::{JobToEnd, JobToReschedule, Settled, Whereabouts};
pub(crate) use job_step::{FinishedStep, NextRound, StoredRecord, StoredSteps, Waited, Woken};
pub(crate) use job_step_failure::{Forgives, StepAttempts};
pub(crate) use job_step_record::{HeldJobs, JobWithSteps};
use kept_plans::Way;
pub(crate) use kept_plans::{KeptPlans, PlansKeptBy};
pub(crate) use lane::{HeldLane, InLane, LaneName};
pub(crate) use master_key::NeededKey;
pub(crate) use owed::{OwedRows, Snapshot};
pub(crate) use periodic::{DuePeriodic, Fired};
pub(crate) use poll::{Outlook, OutlookRequest, PollRequest, Polled};
use pool::{Backends, Pool, Purpose};
pub(crate) use pool::{Reservation, Room};
pub(crate) use privileges::Lacking;
use pull::PULL_VERSION;
pub(crate) use pull::{PullOpening, Pullable, RetryState, WorkerLease};
pub(crate) use recent_events::RecentEvents;
pub(crate) use rehearsal::{NO_TOKEN, ToDrop};
pub(crate) use sample::AfterSample;
pub(crate) use schedule::{DueSchedule, SchedulePlan};
pub(crate) use session::Renewed;
pub(crate) use stream::StreamOffer;
pub(crate) use subscription_row::StoredSubscription;
pub(crate) use tally::CountedAttempt;

pub(crate) use self::watch::missing_table;
use crate::connect::Mark;
use crate::model::rename::Rename;
use crate::sql::{Query, QueryTexts};
use crate::{Database, Error, FleetDatabase, Invalid, MasterKeys, Schema};

/// The offset of Postrider's clock from the database's; zero except in tests.
#[derive(Debug, Clone, Default)]
pub(crate) struct Clock(Arc<AtomicI64>);

impl Clock {
    /// The offset in microseconds, as a statement parameter.
    pub(crate) fn shift(&self) -> i64 {
        self.0.load(Ordering::Relaxed)
    }

    /// Moves the clock forward.
    pub(crate) fn advance(&self, by: Duration) {
        self.0.fetch_add(micros(by), Ordering::Relaxed);
    }
}

/// Converts a duration to a statement parameter in microseconds.
pub(crate) fn micros(duration: Duration) -> i64 {
    i64::try_from(duration.as_micros()).unwrap_or(i64::MAX / 4)
}

/// Checks a caller's time, because the driver panics if its conversion to UTC overflows.
fn check_time(field: &'static str, at: Option<OffsetDateTime>) -> Result<(), Invalid> {
    if at.is_some_and(|at| at.checked_to_offset(UtcOffset::UTC).is_none()) {
        return Err(Invalid::new(field, "the year is out of range"));
    }
    Ok(())
}

/// How much state the store may keep on its connections.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StatementMode {
    /// Dedicated connections: settings are applied and statements prepared once, so plans are
    /// cached.
    Prepared,
    /// Behind a pooler in transaction mode: settings are applied per transaction, and statements
    /// are parsed on every call, except the frequent ones of an engine ([`kept_plans`]).
    Unnamed,
    /// Behind a pooler in statement mode: no transactions, and therefore no settings.
    Bare,
}

/// The pool with its statements and settings. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Store {
    pool: Arc<Pool>,
    purpose: Purpose,
    pub(crate) schema: Schema,
    pub(crate) texts: Arc<QueryTexts>,
    pub(crate) clock: Clock,
    mode: StatementMode,
    /// The response timeout of one statement.
    limit: Duration,
    guard: Guard,
    /// The keys that encrypt secrets in sink settings.
    keys: Option<MasterKeys>,
    /// The renames that a rehearsal must not store, but takes as done.
    pub(crate) rehearsed_renames: Arc<[Rename]>,
    pub(crate) followers: Arc<followers::Followers>,
    tally: Arc<tally::Tally>,
    step_saves: Arc<job_step_save::StepSaves>,
}

const BEGIN: &str = include_str!("../sql/session/begin.sql");
const BEGIN_TO_READ: &str = concat!(include_str!("../sql/session/begin.sql"), ", read only");
pub(crate) const COMMIT: &str = "commit";

impl Store {
    pub(crate) fn new(database: &Database, schema: &Schema) -> Self {
        Self {
            pool: Pool::new(database.clone(), Backends::Dedicated),
            purpose: Purpose::Work,
            schema: schema.clone(),
            texts: QueryTexts::shared(schema),
            clock: Clock::default(),
            mode: StatementMode::Prepared,
            limit: database.answer_limit_set(),
            guard: Guard::Free,
            keys: None,
            rehearsed_renames: Arc::default(),
            followers: Arc::default(),
            tally: Arc::default(),
            step_saves: Arc::default(),
        }
    }

    /// Configures a new store for a pooler in transaction mode.
    pub(crate) fn unnamed_statements(self) -> Self {
        self.behind_pooler(StatementMode::Unnamed, Backends::Shared)
    }

    /// Configures an engine's new store for a pooler in transaction mode.
    pub(crate) fn keeping_plans_behind_pooler(self) -> Self {
        let backends = Backends::KeepingPlans(self.schema.clone());
        self.behind_pooler(StatementMode::Unnamed, backends)
    }

    /// Configures a new store for a pooler in statement mode.
    pub(crate) fn bare_statements(self) -> Self {
        self.behind_pooler(StatementMode::Bare, Backends::Shared)
    }

    fn behind_pooler(self, mode: StatementMode, backends: Backends) -> Self {
        Self { pool: Pool::new(self.pool.database.clone(), backends), mode, ..self }
    }

    /// The tag that identifies this process's connections and sessions.
    pub(crate) fn mark(&self) -> Mark {
        self.pool.database.mark()
    }

    /// Returns a store for slow work, with ten times the response timeout.
    pub(crate) fn patient(&self) -> Self {
        self.with_answer_limit(self.limit * 10)
    }

    /// Returns a store with the response timeout `limit`.
    pub(crate) fn with_answer_limit(&self, limit: Duration) -> Self {
        Self { limit, ..self.clone() }
    }

    /// Returns a store with a separate pool of `connections`.
    pub(crate) fn apart(&self, connections: usize) -> Self {
        self.sibling(&self.pool.database.clone().pool_size(connections))
    }

    /// Returns a store for another database, with the same permissions and keys.
    pub(crate) fn sibling(&self, database: &Database) -> Self {
        let pool = Pool::new(database.clone(), self.pool.backends.clone());
        Self { pool, followers: Arc::default(), ..self.clone() }
    }

    pub(crate) fn database(&self) -> &Database {
        &self.pool.database
    }

    /// Returns this database's entry in the list of its fleet.
    pub(crate) fn listed(&self) -> Option<FleetDatabase> {
        FleetDatabase::of(&self.pool.database)
    }

    /// Checks out a connection with the settings that the statements rely on.
    pub(crate) fn connection(&self) -> BoxFuture<'_, Result<PooledConnection, Error>> {
        Box::pin(PooledConnection::check_out(self))
    }

    /// Runs a statement in its own transaction on a pooled connection.
    pub(crate) fn query<'a>(
        &'a self,
        query: impl Into<Query<'a>>,
    ) -> BoxFuture<'a, Result<Vec<Row>, Error>> {
        self.query_with_retry(query.into())
    }

    /// The body of [`Store::query`], which is compiled once rather than for each statement.
    fn query_with_retry<'a>(&'a self, query: Query<'a>) -> BoxFuture<'a, Result<Vec<Row>, Error>> {
        Box::pin(async move {
            let answer = self.query_once(&query).await;
            if is_invalidated(&answer) { self.query_once(&query).await } else { answer }
        })
    }

    async fn query_once(&self, query: &Query<'_>) -> Result<Vec<Row>, Error> {
        if self.guard.is_audited() {
            return Box::pin(self.query_audited(query)).await;
        }

        let needs_transaction = match self.mode {
            StatementMode::Prepared => !query.statement.partitioned_tables().is_empty(),
            StatementMode::Unnamed => true,
            StatementMode::Bare => false,
        };
        if needs_transaction || !self.guard.may_write() {
            return Box::pin(self.query_admitted(query)).await;
        }

        self.query_on(&self.connection().await?, query.clone()).await
    }

    /// Runs a statement in a transaction that also writes its audit entry.
    async fn query_audited(&self, query: &Query<'_>) -> Result<Vec<Row>, Error> {
        let mut connection = self.connection().await?;
        let transaction = connection.begin().await?;

        self.admit(&transaction, query.statement).await?;
        let rows = self.query_on(&transaction, query.clone()).await?;
        transaction.commit().await?;
        Ok(rows)
    }

    /// Runs a statement on `client`.
    pub(crate) fn query_on<'a, C: Connection>(
        &'a self,
        client: &'a C,
        query: impl Into<Query<'a>>,
    ) -> BoxFuture<'a, Result<Vec<Row>, Error>> {
        self.prepare_and_run(client, query.into())
    }

    /// The body of [`Store::query_on`], which is compiled once rather than for each statement.
    fn prepare_and_run<'a, C: Connection>(
        &'a self,
        client: &'a C,
        query: Query<'a>,
    ) -> BoxFuture<'a, Result<Vec<Row>, Error>> {
        Box::pin(async move {
            let mut ready = self.ready(client, &query).await?;
            if matches!(ready.way, Way::Function(_)) && !C::IS_TRANSACTION {
                ready.way = Way::Text;
            }
            self.run_ready(client, &ready).await
        })
    }

    /// Prepares a statement if necessary, so that running it on `client` takes one round trip.
    /// It must then run in a transaction.
    async fn ready<'a, C: Connection>(
        &self,
        client: &C,
        query: &'a Query<'a>,
    ) -> Result<Ready<'a>, Error> {
        let way = match self.mode {
            StatementMode::Prepared => {
                let request = client.prepare(self.texts.of(query.statement), query.statement.types);
                Way::Prepared(client.answer(request).await?)
            }
            StatementMode::Unnamed | StatementMode::Bare => client.plans().way(query.statement),
        };
        Ok(Ready { query, way })
    }

    /// The command that begins a transaction with the settings that our statements rely on.
    fn opening(&self) -> &str {
        let shared = self.pool.database.settings_known();
        let planning = self.pool.backends.planning();
        match (shared.filter(|_| self.mode == StatementMode::Unnamed), self.guard.may_write()) {
            (Some(settings), true) => settings.opening(planning),
            (Some(settings), false) => settings.opening_to_read(planning),
            (None, true) => BEGIN,
            (None, false) => BEGIN_TO_READ,
        }
    }

    /// Runs a statement that is ready. It is sent when the future is first polled, so futures
    /// polled in order reach the server in order.
    async fn run_ready<C: Connection>(
        &self,
        client: &C,
        ready: &Ready<'_>,
    ) -> Result<Vec<Row>, Error> {
        let clock_shift = self.clock.shift();

        let request = async {
            match &ready.way {
                Way::Prepared(prepared) => {
                    client.plain().query(prepared, &ready.query.params(&clock_shift)).await
                }
                Way::Function(function) => self.call_function(client, function, ready.query).await,
                Way::Text => {
                    let text = self.texts.of(ready.query.statement);
                    client.plain().query_typed(text, &ready.query.typed(&clock_shift)).await
                }
            }
        };
        client.answer(request).await
    }

    /// Runs a command without parameters or rows. Sent when first polled.
    pub(crate) async fn command<C: Connection>(&self, client: &C, text: &str) -> Result<(), Error> {
        client.answer(client.plain().batch_execute(text)).await
    }
}

/// Whether a prepared statement was invalidated. The call changed nothing and its connection was
/// discarded, so the call can be retried.
fn is_invalidated<T>(answer: &Result<T, Error>) -> bool {
    let Some(error) = answer.as_ref().err().filter(|error| error.is_stale_statement()) else {
        return false;
    };
    tracing::debug!(%error, "a prepared statement was invalidated; reconnecting");
    true
}

/// A statement that is ready to send on a connection.
struct Ready<'a> {
    query: &'a Query<'a>,
    way: Way,
}

impl From<tokio_postgres::Error> for Error {
    fn from(error: tokio_postgres::Error) -> Self {
        crate::TransactionError::from(error).into()
    }
}
