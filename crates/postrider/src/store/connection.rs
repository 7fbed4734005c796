//! Pooled connections, their timeouts, and the rules for reusing them.
//!
//! A socket can be half open, and a pooler or frozen server can keep it so while the kernel still
//! acknowledges packets. Every statement therefore has a client-side timeout. A timeout is a
//! retryable error, and asks the server to cancel the statement.
//!
//! A connection is discarded if it broke, or if its user was dropped with a response outstanding.
//! A timeout also discards the idle connections, because their sockets are probably dead too. Those
//! in use have timeouts of their own, and the reserved one is soon tested by a renewal. Two
//! conditions discard the whole pool:
//!
//! * a write rejected by a read-only server, such as the old primary after a failover;
//! * an invalidated prepared statement, as after a schema restore. The server would reject it
//!   forever, so the store repeats the call once on a new connection.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use deadpool_postgres::{ClientWrapper, Transaction};
use futures_util::{future, join};
use tokio_postgres::types::Type;
use tokio_postgres::{CancelToken, Client, GenericClient, Row, Statement};

use super::guard::Guard;
use super::pool::{Open, Pool, Purpose, silent};
use super::{COMMIT, KeptPlans, Store};
use crate::connect::{self, Planning, Settings};
use crate::record::call_on;
use crate::sql::Query;
use crate::{Error, TransactionError};

/// The SQLSTATE of a write on a read-only server.
const READ_ONLY: &str = "25006";

/// The panic message for a missing `object`.
const PRESENT_UNTIL_DROP: &str = "the connection is present until drop";

/// A connection of the pool.
pub(crate) struct PooledConnection {
    /// `None` only during `drop`.
    object: Option<Open>,
    checkout: Checkout,
}

/// The state of a connection while it is checked out.
struct Checkout {
    pool: Arc<Pool>,
    purpose: Purpose,
    /// The number of requests awaiting a response.
    open: AtomicUsize,
    /// Whether the connection must not be used again.
    is_broken: AtomicBool,
    /// The number of cursors that were opened.
    cursors: AtomicUsize,
    limit: Duration,
    guard: Guard,
}

impl PooledConnection {
    pub(super) async fn check_out(store: &Store) -> Result<Self, Error> {
        let object = store.pool.take(store.purpose).await?;
        let checkout = Checkout {
            pool: Arc::clone(&store.pool),
            purpose: store.purpose,
            open: AtomicUsize::new(0),
            is_broken: AtomicBool::new(false),
            cursors: AtomicUsize::new(0),
            limit: store.limit,
            guard: store.guard.clone(),
        };
        Ok(Self { object: Some(object), checkout })
    }

    /// Begins a `READ COMMITTED` transaction regardless of the database's default, because a
    /// statement that follows a lock wait must see the holder's changes.
    pub(crate) async fn begin(&mut self) -> Result<PooledTransaction<'_>, Error> {
        let Self { object, checkout } = self;
        let Open { client: object, plans, .. } = object.as_mut().expect(PRESENT_UNTIL_DROP);
        let token = object.cancel_token();

        let shared = checkout.shared();
        let says_writes = shared.is_some_and(Settings::is_read_only);
        let begun = checkout.guard.build(object.build_transaction(), says_writes).start();
        let inner = checkout.answer(token, begun).await?;

        if let Some(settings) = shared {
            connect::send(inner.batch_execute(settings.each(checkout.pool.backends.planning())));
        }
        Ok(PooledTransaction { inner, plans, checkout })
    }

    /// Begins a transaction for user code that may run for `longest`. The connection's state is
    /// then unknown, so it is discarded unless [`Self::mark_reusable`] is called.
    pub(crate) async fn lend(
        &mut self,
        longest: Duration,
    ) -> Result<tokio_postgres::Transaction<'_>, Error> {
        let Self { object, checkout } = self;
        checkout.open.fetch_add(1, Ordering::Relaxed);

        let client: &mut Client = &mut object.as_mut().expect(PRESENT_UNTIL_DROP).client;
        let mut builder = client.build_transaction();
        if let Some(settings) = checkout.pool.database.settings_known() {
            builder = builder.isolation_level(settings.isolation());
        }
        let shared = checkout.shared();
        if shared.is_some_and(Settings::is_read_only) {
            builder = builder.read_only(false);
        }

        let transaction = builder.start().await?;
        if let Some(settings) = shared {
            connect::send(transaction.batch_execute(settings.each(Planning::Anew)));
            let mark = checkout.pool.database.mark().for_transaction();
            connect::send(transaction.batch_execute(&mark));
        }
        connect::send(transaction.batch_execute(&connect::for_work(longest)));
        Ok(transaction)
    }

    /// Confirms that user code left no open transaction or request on the connection.
    pub(crate) fn mark_reusable(&self) {
        self.checkout.open.fetch_sub(1, Ordering::Relaxed);
    }

    fn object(&self) -> &ClientWrapper {
        &self.object.as_ref().expect(PRESENT_UNTIL_DROP).client
    }
}

impl Drop for PooledConnection {
    fn drop(&mut self) {
        let Checkout { pool, purpose, open, is_broken, .. } = &mut self.checkout;
        let is_reusable = *open.get_mut() == 0 && !*is_broken.get_mut();
        pool.give_back(*purpose, self.object.take().filter(|_| is_reusable));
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
        self.pool.database.settings_known().filter(|_| self.pool.backends.are_shared())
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
            self.pool.discard_all();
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
            self.pool.discard_all();
        }
    }

    /// Handles a timeout: discards this connection and the idle ones, and tries to cancel the
    /// running statement.
    fn give_up(&self, token: CancelToken) {
        self.is_broken.store(true, Ordering::Relaxed);
        self.pool.close_idle();
        let database = self.pool.database.clone();
        tokio::spawn(async move { database.cancel(token).await });
    }
}

/// A transaction on a connection of the pool. Dropped without a commit, it is rolled back.
pub(crate) struct PooledTransaction<'a> {
    inner: Transaction<'a>,
    plans: &'a KeptPlans,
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
                    client.batch_execute(settings.opening(Planning::Anew)),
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
    /// Whether its statements always run in a transaction.
    const IS_TRANSACTION: bool;

    /// The statement, prepared once for the connection.
    fn prepare(
        &self,
        text: &str,
        types: &[Type],
    ) -> impl Future<Output = Result<Statement, tokio_postgres::Error>> + Send;

    /// How it keeps plans on shared backends.
    fn plans(&self) -> &KeptPlans;

    /// A number that no cursor of its transaction has.
    fn next_cursor(&self) -> usize;

    /// The underlying driver client.
    fn plain(&self) -> &(impl GenericClient + Sync);

    /// Awaits a response, subject to the timeout.
    fn answer<T: Send>(
        &self,
        request: impl Future<Output = Result<T, tokio_postgres::Error>> + Send,
    ) -> impl Future<Output = Result<T, Error>> + Send;
}

impl Connection for PooledConnection {
    const IS_TRANSACTION: bool = false;

    async fn prepare(
        &self,
        text: &str,
        types: &[Type],
    ) -> Result<Statement, tokio_postgres::Error> {
        self.object().prepare_typed_cached(text, types).await
    }

    fn plans(&self) -> &KeptPlans {
        &self.object.as_ref().expect(PRESENT_UNTIL_DROP).plans
    }

    fn next_cursor(&self) -> usize {
        self.checkout.cursors.fetch_add(1, Ordering::Relaxed)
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
    const IS_TRANSACTION: bool = true;

    async fn prepare(
        &self,
        text: &str,
        types: &[Type],
    ) -> Result<Statement, tokio_postgres::Error> {
        self.inner.prepare_typed_cached(text, types).await
    }

    fn plans(&self) -> &KeptPlans {
        self.plans
    }

    fn next_cursor(&self) -> usize {
        self.checkout.cursors.fetch_add(1, Ordering::Relaxed)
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

impl Store {
    /// Runs a statement through its `function`, in one round trip. Sent when first polled.
    pub(super) async fn call_function<C: Connection>(
        &self,
        client: &C,
        function: &str,
        query: &Query<'_>,
    ) -> Result<Vec<Row>, tokio_postgres::Error> {
        let clock_shift = self.clock.shift();
        let params = query.typed(&clock_shift);

        // A cursor lasts until the end of the transaction, which may run the statement again.
        let cursor = format!("{}_{}", query.statement.name, client.next_cursor());
        let mut arguments: Vec<String> = (1..=params.len()).map(|n| format!("${n}")).collect();
        arguments.push(format!("'{cursor}'"));
        let call = format!("select {}.{function}({})", self.schema.quoted(), arguments.join(", "));
        let fetch = format!("fetch all from {cursor}");

        let client = client.plain();
        let (opened, rows) =
            future::join(client.query_typed(&call, &params), client.query_typed(&fetch, &[])).await;
        opened.and(rows)
    }
}
