//! A pooled connection that is lent out, and that goes back only when nothing is open on it.
//!
//! How it fails: a statement that is not answered in time is an error that is worth another try.
//! Invariants: no wait for the database is without an end; a connection that was silent, broke,
//! leads to a server that takes no writes or has prepared what is no longer good never goes back to
//! the pool, nor does one that was lent out when that was found of another, nor one whose user was
//! stopped while it waited for an answer.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use deadpool_postgres::Transaction;
use futures_util::join;
use tokio_postgres::types::Type;
use tokio_postgres::{CancelToken, Client, GenericClient, Statement};

use super::COMMIT;
use super::guard::Guard;
use crate::connect::{self, Object, Pool, Settings};
use crate::record::call_on;
use crate::{Database, Error, ErrorKind, TransactionError};

/// The SQLSTATE of a write on a server that takes none, as after a failover.
const READ_ONLY: &str = "25006";

/// Why there is a connection in every link.
const WHOLE: &str = "a link has its connection until it is dropped";

/// The pool, and how to reach the database beside it.
pub(super) struct Home {
    pub(super) database: Database,
    pub(super) pool: Pool,
    /// Counts how often all connections that were open had to be given up.
    given_up: AtomicUsize,
}

/// A connection of the pool.
pub(crate) struct Link {
    /// Gone only while the link is dropped.
    object: Option<Object>,
    line: Line,
}

/// What is known about the connection while it is lent out.
struct Line {
    home: Arc<Home>,
    /// Questions without an answer so far.
    open: AtomicUsize,
    /// Whether the connection must not be used again.
    is_broken: AtomicBool,
    /// What [`Home::given_up`] was when it was lent out.
    given_up: usize,
    limit: Duration,
    guard: Guard,
    /// Whether others use the server's end of it after each transaction, as behind a pooler.
    is_shared: bool,
}

impl Link {
    pub(super) fn new(
        home: Arc<Home>,
        object: Object,
        limit: Duration,
        guard: Guard,
        is_shared: bool,
    ) -> Self {
        let (open, is_broken) = (AtomicUsize::new(0), AtomicBool::new(false));
        let given_up = home.given_up.load(Ordering::Relaxed);
        let line = Line { home, open, is_broken, given_up, limit, guard, is_shared };
        Self { object: Some(object), line }
    }

    /// Sets a new connection up; if that fails, it is not used again.
    pub(super) async fn set_up(&self) -> Result<(), Error> {
        let (client, database): (&Client, _) = (self.object(), &self.line.home.database);
        let told = self.answer(async {
            if !self.line.is_shared {
                return database.set_up(client).await;
            }
            database.settings(client).await?.refresh(client).await
        });
        told.await.inspect_err(|_| self.line.is_broken.store(true, Ordering::Relaxed))
    }

    /// Begins a transaction whose every statement sees what is committed by then, whatever the
    /// database's default is: what waits for a lock must see what its holder did.
    pub(crate) async fn begin(&mut self) -> Result<LinkTransaction<'_>, Error> {
        let Self { object, line } = self;
        let object = object.as_mut().expect(WHOLE);
        let (token, shared) = (object.cancel_token(), line.shared());
        let says_writes = shared.is_some_and(Settings::is_read_only);
        let begun = line.guard.build(object.build_transaction(), says_writes).start();
        let inner = line.answer(token, begun).await?;
        if let Some(settings) = shared {
            connect::send(inner.batch_execute(settings.each()));
        }
        Ok(LinkTransaction { inner, line })
    }

    /// Lends a transaction to code that is not ours and that may take so long. Unless
    /// [`Link::is_given_back`] is called, the connection does not go back to the pool: nobody knows
    /// what is open on it.
    pub(crate) async fn lend(
        &mut self,
        longest: Duration,
    ) -> Result<tokio_postgres::Transaction<'_>, Error> {
        let Self { object, line } = self;
        line.open.fetch_add(1, Ordering::Relaxed);
        let client: &mut Client = object.as_mut().expect(WHOLE);
        let mut builder = client.build_transaction();
        if let Some(settings) = line.home.database.settings_known() {
            builder = builder.isolation_level(settings.isolation());
        }
        let shared = line.shared();
        if shared.is_some_and(Settings::is_read_only) {
            builder = builder.read_only(false);
        }
        let transaction = builder.start().await?;
        if let Some(settings) = shared {
            connect::send(transaction.batch_execute(settings.each()));
            let mark = line.home.database.mark().for_transaction();
            connect::send(transaction.batch_execute(&mark));
        }
        connect::send(transaction.batch_execute(&connect::for_work(longest)));
        Ok(transaction)
    }

    /// Says that code that is not ours left nothing open on the connection.
    pub(crate) fn is_given_back(&self) {
        self.line.open.fetch_sub(1, Ordering::Relaxed);
    }

    fn object(&self) -> &Object {
        self.object.as_ref().expect(WHOLE)
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        let is_open = *self.line.open.get_mut() > 0;
        let is_given_up = self.line.given_up != self.line.home.given_up.load(Ordering::Relaxed);
        if (is_open || is_given_up || *self.line.is_broken.get_mut())
            && let Some(object) = self.object.take()
        {
            drop(Object::take(object));
        }
    }
}

impl Line {
    /// Waits for the answer to a question, as long as one may take.
    async fn answer<T>(
        &self,
        token: CancelToken,
        asked: impl Future<Output = Result<T, tokio_postgres::Error>>,
    ) -> Result<T, Error> {
        self.open.fetch_add(1, Ordering::Relaxed);
        let Ok(answer) = tokio::time::timeout(self.limit, asked).await else {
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

    /// What each transaction has to be told, where others use the server's end after it.
    fn shared(&self) -> Option<&Settings> {
        self.home.database.settings_known().filter(|_| self.is_shared)
    }

    /// Drops what must not be used again: a connection that broke, and every one to a server that
    /// takes no writes, so that the next ones find the server that does. What spoiled a prepared
    /// statement of one connection, such as a schema that was restored, spoiled those of the
    /// others.
    fn judge(&self, error: &Error) {
        if error.sqlstate() == Some(READ_ONLY) && !self.guard.may_write() {
            // Not the server takes no writes: the transaction was to read alone.
            return;
        }
        if error.is_of_the_server() {
            self.is_broken.store(true, Ordering::Relaxed);
        }
        if error.is_of_prepared() {
            self.home.give_up();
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
            self.home.give_up();
        }
    }

    /// The database was silent for too long: neither this connection nor those that wait beside it
    /// are worth a try. What still runs on the server is called off, if that can be heard there.
    fn give_up(&self, token: CancelToken) {
        self.is_broken.store(true, Ordering::Relaxed);
        self.home.give_up();
        let home = Arc::clone(&self.home);
        tokio::spawn(async move { home.database.cancel(token).await });
    }
}

impl Home {
    pub(super) fn new(database: &Database) -> Result<Self, Error> {
        let (pool, database) = (database.pool()?, database.clone());
        Ok(Self { database, pool, given_up: AtomicUsize::new(0) })
    }

    /// Drops every connection that is open: at once what nobody uses, the others when they come
    /// back.
    fn give_up(&self) {
        self.given_up.fetch_add(1, Ordering::Relaxed);
        self.pool.retain(|_, _| false);
    }
}

fn silent(limit: Duration) -> Error {
    let message = format!("the database did not answer within {} ms", limit.as_millis());
    Error::new(ErrorKind::Unreachable, message)
        .with_hint("is the server overloaded or stopped, or the way to it cut?")
}

/// A transaction on a connection of the pool. Dropped without a commit, it is rolled back.
pub(crate) struct LinkTransaction<'a> {
    inner: Transaction<'a>,
    line: &'a Line,
}

impl LinkTransaction<'_> {
    pub(crate) async fn commit(self) -> Result<(), Error> {
        let token = self.inner.cancel_token();
        if matches!(self.line.guard, Guard::Audited(_)) {
            let noted = self.line.guard.before_commit(&self.inner);
            self.line.answer(token.clone(), noted).await?;
        }
        self.line.answer(token, self.inner.commit()).await
    }
}

/// For calls of functions that write events and jobs, each a transaction of its own.
impl crate::Transaction for Link {
    async fn call(
        &mut self,
        sql: &str,
        params: &[Option<&str>],
    ) -> Result<Option<String>, TransactionError> {
        let client: &Client = self.object();
        // Unless it is answered, the connection does not go back to the pool.
        self.line.open.fetch_add(1, Ordering::Relaxed);
        let called = match self.line.shared() {
            None => call_on(client, sql, params).await,
            Some(settings) => {
                // All of it travels together.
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
        self.line.open.fetch_sub(1, Ordering::Relaxed);
        called.inspect_err(|error| self.line.check_writable(error.code()))
    }
}

/// For calls of functions that write events and jobs.
impl crate::Transaction for LinkTransaction<'_> {
    async fn call(
        &mut self,
        sql: &str,
        params: &[Option<&str>],
    ) -> Result<Option<String>, TransactionError> {
        self.line.open.fetch_add(1, Ordering::Relaxed);
        let mut inner: &tokio_postgres::Transaction<'_> = &self.inner;
        let called = crate::Transaction::call(&mut inner, sql, params).await;
        self.line.open.fetch_sub(1, Ordering::Relaxed);
        called.inspect_err(|error| self.line.check_writable(error.code()))
    }
}

/// A pooled connection or a transaction on one: both keep prepared statements and a limit on the
/// wait for an answer.
pub(crate) trait Connection: Sync {
    /// The statement, prepared once for the connection.
    fn prepare(
        &self,
        text: &str,
        types: &[Type],
    ) -> impl Future<Output = Result<Statement, tokio_postgres::Error>> + Send;

    /// The driver's own view of it.
    fn plain(&self) -> &(impl GenericClient + Sync);

    /// Waits for the answer to a question, as long as one may take.
    fn answer<T: Send>(
        &self,
        asked: impl Future<Output = Result<T, tokio_postgres::Error>> + Send,
    ) -> impl Future<Output = Result<T, Error>> + Send;
}

impl Connection for Link {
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
        asked: impl Future<Output = Result<T, tokio_postgres::Error>> + Send,
    ) -> Result<T, Error> {
        self.line.answer(self.object().cancel_token(), asked).await
    }
}

impl Connection for LinkTransaction<'_> {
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
        asked: impl Future<Output = Result<T, tokio_postgres::Error>> + Send,
    ) -> Result<T, Error> {
        self.line.answer(self.inner.cancel_token(), asked).await
    }
}
