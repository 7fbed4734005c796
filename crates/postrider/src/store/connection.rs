//! Pooled connections, their timeouts, and the rules for reusing them.
//!
//! A socket can be half open, and a pooler or frozen server can keep it so while the kernel still
//! acknowledges packets. Every statement therefore has a client-side timeout. A timeout is a
//! retryable error, and asks the server to cancel the statement.
//!
//! A connection is discarded if it broke, or if its user was dropped with a response outstanding.
//! Three conditions discard the whole pool, including connections that are checked out:
//!
//! * a timeout, because the other sockets are probably dead too;
//! * a write rejected by a read-only server, such as the old primary after a failover;
//! * an invalidated prepared statement, as after a schema restore. The server would reject it
//!   forever, so the store repeats the call once on a new connection.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use deadpool_postgres::Transaction;
use futures_util::join;
use tokio::sync::OwnedSemaphorePermit;
use tokio_postgres::types::Type;
use tokio_postgres::{CancelToken, Client, GenericClient, Statement};

use super::COMMIT;
use super::guard::Guard;
use super::pool_demand::PoolDemand;
use super::pool_limit::PoolLimit;
use crate::connect::{self, Object, Pool, Settings};
use crate::record::call_on;
use crate::{Database, Error, ErrorKind, FleetDatabase, TransactionError};

/// The SQLSTATE of a write on a read-only server.
const READ_ONLY: &str = "25006";

/// The panic message for a missing `object`.
const PRESENT_UNTIL_DROP: &str = "the connection is present until drop";

/// The pool and the database that it connects to.
pub(super) struct ConnectionPool {
    pub(super) database: Database,
    pub(super) pool: Pool,
    pub(super) demand: Arc<PoolDemand>,
    /// `None` outside a fleet.
    pub(super) limit: Option<PoolLimit>,
    /// The pool's generation, incremented whenever all connections are discarded.
    generation: AtomicUsize,
}

/// A connection of the pool.
pub(crate) struct PooledConnection {
    /// `None` only during `drop`.
    object: Option<Object>,
    checkout: Checkout,
    _permit: Option<OwnedSemaphorePermit>,
}

/// The state of a connection while it is checked out.
struct Checkout {
    source: Arc<ConnectionPool>,
    /// The number of requests awaiting a response.
    open: AtomicUsize,
    /// Whether the connection must not be used again.
    is_broken: AtomicBool,
    /// The value of [`ConnectionPool::generation`] at checkout.
    generation: usize,
    limit: Duration,
    guard: Guard,
    /// Whether other clients use the backend between transactions, as behind a pooler.
    is_shared: bool,
}

impl PooledConnection {
    pub(super) fn new(
        source: Arc<ConnectionPool>,
        object: Object,
        permit: Option<OwnedSemaphorePermit>,
        limit: Duration,
        guard: Guard,
        is_shared: bool,
    ) -> Self {
        let open = AtomicUsize::new(0);
        let is_broken = AtomicBool::new(false);
        let generation = source.generation.load(Ordering::Relaxed);
        let checkout = Checkout { source, open, is_broken, generation, limit, guard, is_shared };
        Self { object: Some(object), checkout, _permit: permit }
    }

    /// Configures a new connection, and discards it on failure.
    pub(super) async fn set_up(&self) -> Result<(), Error> {
        let client: &Client = self.object();
        let database = &self.checkout.source.database;

        let result = self.answer(async {
            if !self.checkout.is_shared {
                return database.set_up(client).await;
            }
            database.settings(client).await?.refresh(client).await
        });
        result.await.inspect_err(|_| self.checkout.is_broken.store(true, Ordering::Relaxed))
    }

    /// Begins a `READ COMMITTED` transaction regardless of the database's default, because a
    /// statement that follows a lock wait must see the holder's changes.
    pub(crate) async fn begin(&mut self) -> Result<PooledTransaction<'_>, Error> {
        let Self { object, checkout, .. } = self;
        let object = object.as_mut().expect(PRESENT_UNTIL_DROP);
        let token = object.cancel_token();

        let shared = checkout.shared();
        let says_writes = shared.is_some_and(Settings::is_read_only);
        let begun = checkout.guard.build(object.build_transaction(), says_writes).start();
        let inner = checkout.answer(token, begun).await?;

        if let Some(settings) = shared {
            connect::send(inner.batch_execute(settings.each()));
        }
        Ok(PooledTransaction { inner, checkout })
    }

    /// Begins a transaction for user code that may run for `longest`. The connection's state is
    /// then unknown, so it is discarded unless [`Self::mark_reusable`] is called.
    pub(crate) async fn lend(
        &mut self,
        longest: Duration,
    ) -> Result<tokio_postgres::Transaction<'_>, Error> {
        let Self { object, checkout, .. } = self;
        checkout.open.fetch_add(1, Ordering::Relaxed);

        let client: &mut Client = object.as_mut().expect(PRESENT_UNTIL_DROP);
        let mut builder = client.build_transaction();
        if let Some(settings) = checkout.source.database.settings_known() {
            builder = builder.isolation_level(settings.isolation());
        }
        let shared = checkout.shared();
        if shared.is_some_and(Settings::is_read_only) {
            builder = builder.read_only(false);
        }

        let transaction = builder.start().await?;
        if let Some(settings) = shared {
            connect::send(transaction.batch_execute(settings.each()));
            let mark = checkout.source.database.mark().for_transaction();
            connect::send(transaction.batch_execute(&mark));
        }
        connect::send(transaction.batch_execute(&connect::for_work(longest)));
        Ok(transaction)
    }

    /// Confirms that user code left no open transaction or request on the connection.
    pub(crate) fn mark_reusable(&self) {
        self.checkout.open.fetch_sub(1, Ordering::Relaxed);
    }

    fn object(&self) -> &Object {
        self.object.as_ref().expect(PRESENT_UNTIL_DROP)
    }
}

impl Drop for PooledConnection {
    fn drop(&mut self) {
        let is_open = *self.checkout.open.get_mut() > 0;
        let is_outdated =
            self.checkout.generation != self.checkout.source.generation.load(Ordering::Relaxed);

        if (is_open || is_outdated || *self.checkout.is_broken.get_mut())
            && let Some(object) = self.object.take()
        {
            drop(Object::take(object));
        }

        drop(self.object.take());
        self.checkout.source.demand.note_return();
    }
}

impl Checkout {
    /// Awaits a response, subject to the timeout.
    async fn answer<T>(
        &self,
        token: CancelToken,
        request: impl Future<Output = Result<T, tokio_postgres::Error>>,
    ) -> Result<T, Error> {
        self.open.fetch_add(1, Ordering::Relaxed);
        let Ok(answer) = tokio::time::timeout(self.limit, request).await else {
            self.give_up(token);
            return Err(silent(self.limit));
        };

        self.open.fetch_sub(1, Ordering::Relaxed);
        let answer = answer.map_err(Error::from);
        if let Err(error) = &answer {
            self.judge(error);
        }
        answer
    }

    /// The settings to apply per transaction, if the backend is shared.
    fn shared(&self) -> Option<&Settings> {
        self.source.database.settings_known().filter(|_| self.is_shared)
    }

    /// Discards a broken connection. Discards all connections if the server is read-only, so that
    /// new connections find the primary, or if a prepared statement was invalidated.
    fn judge(&self, error: &Error) {
        if error.sqlstate() == Some(READ_ONLY) && !self.guard.may_write() {
            // The transaction itself was read-only, not the server.
            return;
        }

        if error.is_server_outage() {
            self.is_broken.store(true, Ordering::Relaxed);
        }
        if error.is_stale_statement() {
            self.source.give_up();
        }
        self.check_writable(error.sqlstate());
    }

    /// Gives up all connections when a write failed with the `sqlstate` of a read-only server. New
    /// ones find the primary, or override a default that has changed.
    fn check_writable(&self, sqlstate: Option<&str>) {
        if sqlstate == Some(READ_ONLY) && self.guard.may_write() {
            if let Some(settings) = self.shared() {
                settings.mark_stale();
            }
            self.source.give_up();
        }
    }

    /// Handles a timeout: discards all connections and tries to cancel the running statement.
    fn give_up(&self, token: CancelToken) {
        self.is_broken.store(true, Ordering::Relaxed);
        self.source.give_up();
        let source = Arc::clone(&self.source);
        tokio::spawn(async move { source.database.cancel(token).await });
    }
}

impl ConnectionPool {
    pub(super) fn new(database: &Database) -> Result<Self, Error> {
        let pool = database.pool()?;
        let database = database.clone();
        let limit = FleetDatabase::of(&database).map(|_| PoolLimit::new(database.pool_size_max()));
        let demand = PoolDemand::new(pool.clone());
        Ok(Self { database, pool, demand, limit, generation: AtomicUsize::new(0) })
    }

    /// Discards idle connections now, and the others when they are returned.
    fn give_up(&self) {
        self.generation.fetch_add(1, Ordering::Relaxed);
        self.pool.retain(|_, _| false);
    }
}

fn silent(limit: Duration) -> Error {
    let message = format!("the database did not respond within {} ms", limit.as_millis());
    Error::new(ErrorKind::Unreachable, message)
        .with_hint("check whether the server is overloaded, stopped or unreachable")
}

/// A transaction on a connection of the pool. Dropped without a commit, it is rolled back.
pub(crate) struct PooledTransaction<'a> {
    inner: Transaction<'a>,
    checkout: &'a Checkout,
}

impl PooledTransaction<'_> {
    pub(crate) async fn commit(self) -> Result<(), Error> {
        let token = self.inner.cancel_token();
        if self.checkout.guard.is_audited() {
            let noted = self.checkout.guard.before_commit(&self.inner);
            self.checkout.answer(token.clone(), noted).await?;
        }
        self.checkout.answer(token, self.inner.commit()).await
    }
}

/// Runs each call of a recording function in its own transaction.
impl crate::Transaction for PooledConnection {
    async fn call(
        &mut self,
        sql: &str,
        params: &[Option<&str>],
    ) -> Result<Option<String>, TransactionError> {
        let client: &Client = self.object();

        // The connection returns to the pool only if the response arrives.
        self.checkout.open.fetch_add(1, Ordering::Relaxed);
        let called = match self.checkout.shared() {
            None => call_on(client, sql, params).await,
            Some(settings) => {
                // Pipelined in one round trip.
                let (begun, called, committed) = join!(
                    client.batch_execute(settings.opening()),
                    call_on(client, sql, params),
                    client.batch_execute(COMMIT)
                );
                begun.map_err(TransactionError::from).and(called).and_then(|called| {
                    committed?;
                    Ok(called)
                })
            }
        };

        self.checkout.open.fetch_sub(1, Ordering::Relaxed);
        called.inspect_err(|error| self.checkout.check_writable(error.code()))
    }
}

/// Runs calls of recording functions in this transaction.
impl crate::Transaction for PooledTransaction<'_> {
    async fn call(
        &mut self,
        sql: &str,
        params: &[Option<&str>],
    ) -> Result<Option<String>, TransactionError> {
        self.checkout.open.fetch_add(1, Ordering::Relaxed);
        let mut inner: &tokio_postgres::Transaction<'_> = &self.inner;
        let called = crate::Transaction::call(&mut inner, sql, params).await;
        self.checkout.open.fetch_sub(1, Ordering::Relaxed);
        called.inspect_err(|error| self.checkout.check_writable(error.code()))
    }
}

/// A pooled connection or its transaction, with a statement cache and a response timeout.
pub(crate) trait Connection: Sync {
    /// The statement, prepared once for the connection.
    fn prepare(
        &self,
        text: &str,
        types: &[Type],
    ) -> impl Future<Output = Result<Statement, tokio_postgres::Error>> + Send;

    /// The underlying driver client.
    fn plain(&self) -> &(impl GenericClient + Sync);

    /// Awaits a response, subject to the timeout.
    fn answer<T: Send>(
        &self,
        request: impl Future<Output = Result<T, tokio_postgres::Error>> + Send,
    ) -> impl Future<Output = Result<T, Error>> + Send;
}

impl Connection for PooledConnection {
    async fn prepare(
        &self,
        text: &str,
        types: &[Type],
    ) -> Result<Statement, tokio_postgres::Error> {
        self.object().prepare_typed_cached(text, types).await
    }

    fn plain(&self) -> &(impl GenericClient + Sync) {
        let client: &Client = self.object();
        client
    }

    async fn answer<T: Send>(
        &self,
        request: impl Future<Output = Result<T, tokio_postgres::Error>> + Send,
    ) -> Result<T, Error> {
        self.checkout.answer(self.object().cancel_token(), request).await
    }
}

impl Connection for PooledTransaction<'_> {
    async fn prepare(
        &self,
        text: &str,
        types: &[Type],
    ) -> Result<Statement, tokio_postgres::Error> {
        self.inner.prepare_typed_cached(text, types).await
    }

    fn plain(&self) -> &(impl GenericClient + Sync) {
        let transaction: &tokio_postgres::Transaction<'_> = &self.inner;
        transaction
    }

    async fn answer<T: Send>(
        &self,
        request: impl Future<Output = Result<T, tokio_postgres::Error>> + Send,
    ) -> Result<T, Error> {
        self.checkout.answer(self.inner.cancel_token(), request).await
    }
}
