//! Connections to PostgreSQL: the pool for short statements, and single ones that live long.
//!
//! How it fails: [`Error`] that says whether the address, the credentials or the network is at
//! fault. Invariants: connections of ours have short TCP keepalives and the settings that our
//! statements rely on; no attempt to connect is without an end; of several hosts the one that takes
//! writes is used; the password never appears in an error.

mod dial;
mod dialects;
mod environment;
mod hosts;
mod keywords;
mod mark;
mod parameters;
mod passfile;
mod pool;
mod pooling;
mod refusal;
mod service;
mod settings;
mod syntax;
mod target;
#[cfg_attr(not(feature = "tls"), path = "connect/no_tls.rs")]
mod tls;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use deadpool::managed::QueueMode;
use deadpool_postgres::Runtime;
use tokio::sync::OnceCell;
use tokio::time::Instant;
use tokio_postgres::{CancelToken, Client, GenericClient, SimpleQueryMessage};

use self::environment::Environment;
pub(crate) use self::mark::Mark;
pub(crate) use self::pool::{Object, Pool, PoolError};
pub(crate) use self::pooling::Pooling;
pub(crate) use self::settings::{Settings, for_work, send};
use self::target::Target;
use crate::{Error, ErrorKind};

/// How many different warnings are remembered, so that they are not repeated.
const REMEMBERED_WARNINGS: usize = 256;
/// How long to wait for a free connection of the pool before the pool counts as too small.
const POOL_WAIT: Duration = Duration::from_secs(30);
/// The SQLSTATE of a server that has no connection to give, or none to this role or database.
pub(crate) const TOO_MANY_CONNECTIONS: &str = "53300";
/// How long to wait for one.
const FULL_WAIT: Duration = Duration::from_secs(30);
/// The waits between attempts to get one.
const FULL_AGAIN_MIN: Duration = Duration::from_millis(50);
const FULL_AGAIN_MAX: Duration = Duration::from_secs(1);
/// How long the answer to one statement may take unless told otherwise.
const ANSWER_LIMIT: Duration = Duration::from_secs(30);
/// How long a request to call a statement off may take; nobody waits for it.
const CANCEL_LIMIT: Duration = Duration::from_secs(5);

/// A PostgreSQL database: where it is and how many connections Postrider may keep to it.
///
/// ```
/// let database = postrider::Database::new("postgres://app@localhost/shop")?.pool_size(12);
/// # Ok::<(), postrider::Error>(())
/// ```
#[derive(Clone)]
pub struct Database {
    target: Arc<Target>,
    application_name: String,
    pool_size: usize,
    answer_limit: Duration,
    mark: Mark,
    /// How long to wait for a server that has no connection to give.
    full_wait: Duration,
    /// What its connections are told, once that was asked.
    settings: Arc<OnceCell<Settings>>,
}

impl std::fmt::Debug for Database {
    /// Says where it is, never the password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Database")
            .field("place", &self.place())
            .field("pool_size", &self.pool_size)
            .finish_non_exhaustive()
    }
}

impl Database {
    /// Reads a URL (`postgres://user:password@host:port/database?…`) or a `keyword=value` string
    /// as libpq does. Missing parameters come from the service file, the `PG*` variables,
    /// `~/.pgpass` and `~/.postgresql`; with an empty string, all of them do.
    ///
    /// The default `sslmode`, `prefer`, does not check the server's certificate; `verify-full`
    /// checks it and the host name. `docs/connecting.md` lists all parameters.
    ///
    /// Of several hosts, the one that takes writes is used, also after a failover: connections to a
    /// server that turned read-only are dropped.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when a parameter is malformed or unsupported, a certificate
    /// cannot be read, or TLS is required in a build without the feature `tls`. When neither the
    /// string nor the environment names a database, the error's field is `url`.
    pub fn new(url: &str) -> Result<Self, Error> {
        Self::in_environment(url, &Environment::of_process())
    }

    /// Like [`Database::new`], but ignores the `PG*` variables and the home directory. Use it for a
    /// server that the user's settings are not meant for, such as one that the program started.
    ///
    /// # Errors
    /// Those of [`Database::new`].
    pub fn without_environment(url: &str) -> Result<Self, Error> {
        Self::in_environment(url, &Environment::default())
    }

    fn in_environment(url: &str, environment: &Environment) -> Result<Self, Error> {
        let target = Target::new(url, environment)?;
        Ok(Self {
            application_name: target.application_name().to_owned(),
            target: Arc::new(target),
            pool_size: 8,
            answer_limit: ANSWER_LIMIT,
            mark: Mark::new(),
            full_wait: FULL_WAIT,
            settings: Arc::default(),
        })
    }

    /// Sets how many pooled connections there may be, beside the two that listen and lock. An
    /// engine keeps one of them for the renewals of its lease. Defaults to 8.
    #[must_use]
    pub fn pool_size(mut self, connections: usize) -> Self {
        self.pool_size = connections;
        self
    }

    /// Sets how long the server may take to answer one statement, at least 100 ms; housekeeping and
    /// administration get ten times as long. A connection that is silent for longer is dropped and
    /// what it asked for is tried again, so that a dead network or a stopped server holds no loop
    /// for good. Defaults to 30 s.
    #[must_use]
    pub fn answer_limit(mut self, limit: Duration) -> Self {
        self.answer_limit = limit.max(Duration::from_millis(100));
        self
    }

    /// How long the server may take to answer one statement.
    pub(crate) fn answer_limit_set(&self) -> Duration {
        self.answer_limit
    }

    /// What `asked` answers, or an error when the server is silent for too long.
    pub(crate) async fn in_time<T>(
        &self,
        asked: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        tokio::time::timeout(self.answer_limit, asked).await.unwrap_or_else(|_| Err(self.silent()))
    }

    /// The same, which waits so long for a server that has no connection to give.
    pub(crate) fn full_wait(mut self, longest: Duration) -> Self {
        self.full_wait = longest;
        self
    }

    /// The wait for a server that has no connection to give: others may end theirs, or give one of
    /// ours back.
    pub(crate) fn queue(&self) -> Queue {
        Queue { until: Instant::now() + self.full_wait, wait: FULL_AGAIN_MIN }
    }

    /// What its connections are told, asked on the first of them.
    pub(crate) async fn settings<C: GenericClient + Sync>(
        &self,
        client: &C,
    ) -> Result<&Settings, tokio_postgres::Error> {
        self.settings.get_or_try_init(|| Settings::ask(client)).await
    }

    /// The same, unless nobody has asked.
    pub(crate) fn settings_known(&self) -> Option<&Settings> {
        self.settings.get()
    }

    /// Tells a connection of our own what our statements rely on, and marks it.
    pub(crate) async fn set_up(&self, client: &Client) -> Result<(), tokio_postgres::Error> {
        self.settings(client).await?.set_up(client).await?;
        client.batch_execute(&self.mark.for_connection()).await
    }

    /// The error for a server that did not answer in time.
    pub(crate) fn silent(&self) -> Error {
        refusal::timed_out(&self.place())
    }

    /// Sets the name of the connections in `pg_stat_activity`, overriding the URL.
    #[must_use]
    pub fn with_application_name(mut self, name: impl Into<String>) -> Self {
        self.application_name = name.into();
        self
    }

    /// The same, with connections that say in `pg_stat_activity` what they are for.
    pub(crate) fn with_purpose(mut self, purpose: &str) -> Self {
        self.application_name = format!("{} {purpose}", self.application_name);
        self
    }

    /// What marks its connections.
    pub(crate) fn mark(&self) -> Mark {
        self.mark
    }

    /// The same, whose connections are marked as those of `other`.
    pub(crate) fn marked_as(mut self, other: &Self) -> Self {
        self.mark = other.mark;
        self
    }

    /// How its connections are named in `pg_stat_activity`.
    pub(crate) fn application_name(&self) -> String {
        self.application_name.clone()
    }

    /// The port that the URL names.
    pub(crate) fn port(&self) -> u16 {
        self.target.hosts[0].port
    }

    /// How many pooled connections there may be.
    pub(crate) fn pool_size_max(&self) -> usize {
        self.pool_size
    }

    /// Makes the pool. No connection is opened yet.
    pub(crate) fn pool(&self) -> Result<Pool, Error> {
        Pool::builder(pool::Manager(self.clone()))
            .max_size(self.pool_size)
            // The one given back last first: its server process has its plans made and its caches
            // warm. In turns, a loop that needs one at a time would go round all of them.
            .queue_mode(QueueMode::Lifo)
            .runtime(Runtime::Tokio1)
            .wait_timeout(Some(POOL_WAIT))
            .build()
            .map_err(|error| {
                Error::new(ErrorKind::Bug, "the connection pool cannot be built").with_source(error)
            })
    }

    /// Opens a connection of its own and drives it in the background until the client is dropped.
    ///
    /// # Errors
    /// [`ErrorKind::Unreachable`] when nobody answers, [`ErrorKind::Configuration`] when the
    /// server refuses the user, the password or the database.
    pub async fn connect(&self) -> Result<Client, Error> {
        self.connect_with_listener(|_| ()).await
    }

    /// Like [`Database::connect`], and calls `listener` with the payload of every notification on
    /// the channels that the client listens to.
    ///
    /// # Errors
    /// Those of [`Database::connect`].
    pub async fn connect_with_listener(
        &self,
        mut listener: impl FnMut(&str) + Send + 'static,
    ) -> Result<Client, Error> {
        let (client, driver) = self.connect_with(move |notice| listener(&notice.payload)).await?;
        tokio::spawn(driver);
        Ok(client)
    }

    /// Connects, waiting while the server has no connection to give.
    pub(crate) async fn connect_when_free(&self) -> Result<Client, Error> {
        let mut queue = self.queue();
        loop {
            let error = match self.connect().await {
                Err(error) if error.sqlstate() == Some(TOO_MANY_CONNECTIONS) => error,
                connected => return connected,
            };
            tracing::warn!(%error, "waiting for a connection");
            if !queue.again().await {
                return Err(error);
            }
        }
    }

    /// Opens a connection and hands its notifications to `listener`; the caller drives the future,
    /// which ends when the connection does.
    pub(crate) async fn connect_with<F: FnMut(Notice) + Send + 'static>(
        &self,
        listener: F,
    ) -> Result<(Client, impl Future<Output = ()> + Send + use<F>), Error> {
        let (client, connection) = self.dial().await?;
        Ok((client, drive(connection, listener)))
    }

    /// Asks the server to call off what a connection runs. Whether it was heard is not known.
    pub(crate) async fn cancel(&self, token: CancelToken) {
        match tokio::time::timeout(CANCEL_LIMIT, self.send_cancel(token)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::debug!(%error, "a statement could not be called off"),
            Err(_) => tracing::debug!("a request to call a statement off was not heard"),
        }
    }

    /// The first host, its port and the database, as `host:port/database`. Safe to print.
    #[must_use]
    pub fn place(&self) -> String {
        self.target.place(&self.target.hosts[0])
    }
}

fn misconfigured(message: impl Into<String>, hint: &str) -> Error {
    Error::new(ErrorKind::Configuration, message).with_hint(hint)
}

/// Logs a warning about the configuration once, although every connection meets its cause.
fn warn_once(message: String) {
    static LOGGED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let mut logged = LOGGED.lock().unwrap_or_else(PoisonError::into_inner);
    if !logged.contains(&message) {
        tracing::warn!("{message}");
        if logged.len() < REMEMBERED_WARNINGS {
            logged.insert(message);
        }
    }
}

/// The wait for a free connection.
pub(crate) struct Queue {
    until: Instant,
    wait: Duration,
}

impl Queue {
    /// Waits before another try. `false` when it was long enough.
    pub(crate) async fn again(&mut self) -> bool {
        if Instant::now() >= self.until {
            return false;
        }
        tracing::debug!("the server has no connection to give; waiting for one");
        tokio::time::sleep(self.wait).await;
        self.wait = (self.wait * 2).min(FULL_AGAIN_MAX);
        true
    }
}

/// The text in the first column of the only row that simple statements return.
pub(crate) async fn only_text<C: GenericClient + Sync>(
    client: &C,
    sql: &str,
) -> Result<Option<String>, Error> {
    let messages = client.simple_query(sql).await?;
    Ok(messages.iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
        _ => None,
    }))
}

/// What a listening connection tells.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Notice {
    pub(crate) payload: String,
}

/// Runs a connection to its end and passes notifications on.
async fn drive(mut connection: dial::Connection, mut listener: impl FnMut(Notice) + Send) {
    loop {
        match std::future::poll_fn(|context| connection.poll_message(context)).await {
            Some(Ok(tokio_postgres::AsyncMessage::Notification(notification))) => {
                listener(Notice { payload: notification.payload().to_owned() });
            }
            Some(Ok(_)) => {}
            Some(Err(error)) => {
                tracing::debug!(%error, "a PostgreSQL connection ended");
                return;
            }
            None => return,
        }
    }
}

#[cfg(test)]
mod tests;
