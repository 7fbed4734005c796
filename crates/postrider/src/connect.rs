//! Connections to PostgreSQL, for the store's pool and for long-lived use.
//!
//! Our connections use short TCP keepalives and the settings that our statements rely on. The crate
//! `postrider-connect` reads the URL and opens them.

mod fleet;
mod identity;
mod mark;
mod pooling;
mod settings;
#[cfg(feature = "sqlx")]
mod sqlx;

use std::sync::Arc;
use std::time::Duration;

pub(crate) use postrider_connect::TOO_MANY_CONNECTIONS;
use postrider_connect::{Connection, Server};
pub use postrider_connect::{DatabaseLogin, PasswordSource};
use tokio::sync::OnceCell;
use tokio::time::Instant;
use tokio_postgres::{CancelToken, Client, GenericClient, SimpleQueryMessage};

pub use self::fleet::{Fleet, FleetDatabase, FleetList};
use self::identity::ExpectedIdentity;
pub(crate) use self::mark::Mark;
pub(crate) use self::pooling::Pooling;
pub(crate) use self::settings::{Planning, Settings, for_work, send};
use crate::error::Report;
use crate::{Error, ErrorKind};

/// How long to wait for a free connection slot on the server.
const FULL_WAIT: Duration = Duration::from_secs(30);
/// The delays between attempts to get a connection slot.
const FULL_AGAIN_MIN: Duration = Duration::from_millis(50);
const FULL_AGAIN_MAX: Duration = Duration::from_secs(1);
/// How long a new connection may stay silent before a full pooler is taken for the cause.
pub(crate) const STALLED_AFTER: Duration = Duration::from_secs(1);
/// The default timeout for the response to a statement.
const ANSWER_LIMIT: Duration = Duration::from_secs(30);
/// The timeout for a cancel request, which is sent in the background.
const CANCEL_LIMIT: Duration = Duration::from_secs(5);

/// A PostgreSQL database: its address and how many connections Postrider may open to it.
///
/// An [`Engine`](crate::Engine), an [`Admin`](crate::admin::Admin) and a
/// [`Follower`](crate::Follower) each open their own connections from it. Creating or cloning the
/// value opens none. A [`Recorder`](crate::Recorder) needs no `Database`, because it uses your
/// driver's transaction.
///
/// ```
/// let database = postrider::Database::new("postgres://app@localhost/shop")?.pool_size(12);
/// # Ok::<(), postrider::Error>(())
/// ```
#[derive(Clone)]
pub struct Database {
    server: Server,
    /// Its entry in a fleet's list.
    pub(crate) listed: Option<Arc<fleet::Entry>>,
    application_name: String,
    pool_size: usize,
    answer_limit: Duration,
    mark: Mark,
    /// How long to wait for a free connection slot on the server.
    full_wait: Duration,
    /// The session settings, once they have been queried.
    settings: Arc<OnceCell<Settings>>,
    expected_identity: Option<Arc<ExpectedIdentity>>,
}

impl std::fmt::Debug for Database {
    /// Shows the address, never the password.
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
    /// checks it and the host name. `docs/reference/connecting.md` lists all parameters.
    ///
    /// Given several hosts, the writable one is used, even after a failover: connections to a
    /// server that has become read-only are dropped.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when a parameter is malformed or unsupported, a certificate
    /// cannot be read, or TLS is required in a build without the feature `tls`. When neither the
    /// string nor the environment names a database, the error's field is `url`.
    pub fn new(url: &str) -> Result<Self, Error> {
        Ok(Self::of(Server::new(url)?))
    }

    /// Like [`Database::new`], but ignores the `PG*` variables and the home directory. Use it for a
    /// server that the user's settings are not meant for, such as one that the program started.
    ///
    /// # Errors
    /// See [`Database::new`].
    pub fn without_environment(url: &str) -> Result<Self, Error> {
        Ok(Self::of(Server::without_environment(url)?))
    }

    fn of(server: Server) -> Self {
        Self {
            application_name: server.application_name().to_owned(),
            server,
            listed: None,
            pool_size: 8,
            answer_limit: ANSWER_LIMIT,
            mark: Mark::new(),
            full_wait: FULL_WAIT,
            settings: Arc::default(),
            expected_identity: None,
        }
    }

    /// Refuses to connect until the database has been seen to have this identity. The variable
    /// `POSTRIDER_DATABASE_IDENTITY` in `docs/reference/worker-protocol.md` has its form.
    #[doc(hidden)]
    #[must_use]
    pub fn expecting_identity(mut self, identity: &str) -> Self {
        self.expected_identity = Some(Arc::new(ExpectedIdentity::new(identity)));
        self
    }

    /// Gets the passwords of new connections from `source`, also for the databases of its fleet.
    /// A connection string that has a password keeps it. [`Database::new`] defaults to the command
    /// in `POSTRIDER_PASSWORD_COMMAND`.
    ///
    /// ```
    /// # async fn token(_: &str, _: u16, _: &str) -> std::io::Result<String> { Ok(String::new()) }
    /// use postrider::{Database, DatabaseLogin, PasswordSource};
    /// let tokens = PasswordSource::callback(async |login: DatabaseLogin| {
    ///     token(&login.host, login.port, &login.user).await
    /// });
    /// let database = Database::new("postgres://app@localhost/shop")?.password_source(tokens);
    /// # Ok::<(), postrider::Error>(())
    /// ```
    #[must_use]
    pub fn password_source(mut self, source: PasswordSource) -> Self {
        self.server = self.server.with_password_source(Some(source));
        self
    }

    /// Uses the password source of `other`, unless this database has one.
    pub(crate) fn or_password_source_of(mut self, other: &Self) -> Self {
        let source = self.server.password_source().or(other.server.password_source()).cloned();
        self.server = self.server.with_password_source(source);
        self
    }

    /// Sets the maximum number of pooled connections. Defaults to 8. An engine opens one more for
    /// listening and locking.
    ///
    /// An engine needs 6 for itself, and one more if it has the SQL sink. It also needs the whole
    /// [limit](crate::EngineBuilder::queue) of each queue that has a handler [in its
    /// transaction](crate::EngineBuilder::subscribe_in_transaction). Its start fails if the pool is
    /// smaller, with a hint that names the size. Other handlers hold no connection of this pool.
    #[must_use]
    pub fn pool_size(mut self, connections: usize) -> Self {
        self.pool_size = connections;
        self
    }

    /// Sets the timeout for the response to a statement, at least 100 ms; housekeeping and
    /// administration get ten times as long. After a timeout the connection is dropped and the work
    /// is retried, so a dead network or stopped server cannot hang the engine. Defaults to 30 s.
    #[must_use]
    pub fn answer_limit(mut self, limit: Duration) -> Self {
        self.answer_limit = limit.max(Duration::from_millis(100));
        self
    }

    /// Returns the timeout for the response to a statement.
    pub(crate) fn answer_limit_set(&self) -> Duration {
        self.answer_limit
    }

    /// Awaits `request` under the response timeout.
    pub(crate) async fn in_time<T>(
        &self,
        request: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        tokio::time::timeout(self.answer_limit, request)
            .await
            .unwrap_or_else(|_| Err(self.silent()))
    }

    /// Sets how long to wait for a free connection slot on the server.
    pub(crate) fn full_wait(mut self, longest: Duration) -> Self {
        self.full_wait = longest;
        self
    }

    /// Returns how long to wait for a free connection slot on the server.
    pub(crate) fn full_wait_set(&self) -> Duration {
        self.full_wait
    }

    /// Whether `other` logs in to the same place as the same user.
    pub(crate) fn is_same_login(&self, other: &Self) -> bool {
        self.server == other.server
    }

    /// Returns the session settings, querying them on first use.
    pub(crate) async fn settings<C: GenericClient + Sync>(
        &self,
        client: &C,
    ) -> Result<&Settings, tokio_postgres::Error> {
        self.settings.get_or_try_init(|| Settings::ask(client)).await
    }

    /// Returns the session settings if they have already been queried.
    pub(crate) fn settings_known(&self) -> Option<&Settings> {
        self.settings.get()
    }

    /// Applies the session settings and the process mark to one of our connections.
    pub(crate) async fn set_up(&self, client: &Client) -> Result<(), tokio_postgres::Error> {
        self.settings(client).await?.set_up(client).await?;
        client.batch_execute(&self.mark.for_connection()).await
    }

    /// Builds the error for a response timeout.
    pub(crate) fn silent(&self) -> Error {
        self.server.timed_out().into()
    }

    /// Sets the name of the connections in `pg_stat_activity`. The default is the connection
    /// string's `application_name`, or else `postrider`.
    #[must_use]
    pub fn with_application_name(mut self, name: impl Into<String>) -> Self {
        self.application_name = name.into();
        self
    }

    /// Returns a copy whose connections show their purpose in `pg_stat_activity`.
    pub(crate) fn with_purpose(mut self, purpose: &str) -> Self {
        self.application_name = format!("{} {purpose}", self.application_name);
        self
    }

    /// Returns the process mark of the connections.
    pub(crate) fn mark(&self) -> Mark {
        self.mark
    }

    /// Uses the same process mark as `other`.
    pub(crate) fn marked_as(mut self, other: &Self) -> Self {
        self.mark = other.mark;
        self
    }

    /// Returns the name of the connections in `pg_stat_activity`.
    pub(crate) fn application_name(&self) -> String {
        self.application_name.clone()
    }

    /// Returns the port from the URL.
    pub(crate) fn port(&self) -> u16 {
        self.server.port()
    }

    /// Returns the maximum number of pooled connections.
    pub(crate) fn pool_size_max(&self) -> usize {
        self.pool_size
    }

    /// Opens a tokio-postgres connection outside any pool, and drives it in the background until
    /// the client is dropped. It suits scripts and tests; a service records on its own pool.
    ///
    /// # Errors
    /// [`ErrorKind::Unreachable`] when no server responds, [`ErrorKind::Configuration`] when the
    /// server rejects the user, the password or the database.
    pub async fn connect(&self) -> Result<Client, Error> {
        self.connect_with_listener(|_| ()).await
    }

    /// Like [`Database::connect`], and calls `listener` with the payload of every notification on
    /// the channels that the client listens to.
    ///
    /// # Errors
    /// See [`Database::connect`].
    pub async fn connect_with_listener(
        &self,
        mut listener: impl FnMut(&str) + Send + 'static,
    ) -> Result<Client, Error> {
        let (client, driver) = self.connect_with(move |notice| listener(&notice.payload)).await?;
        tokio::spawn(driver);
        Ok(client)
    }

    /// Connects, retrying while the server is at its connection limit.
    pub(crate) async fn connect_when_free(&self) -> Result<Client, Error> {
        self.when_free(|| self.connect()).await
    }

    /// Repeats `connect` while the server is at its connection limit.
    async fn when_free<T, F>(&self, connect: impl Fn() -> F) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Error>>,
    {
        let until = Instant::now() + self.full_wait;
        let mut pauses = FullPauses::default();
        loop {
            let error = match connect().await {
                Err(error) if error.sqlstate() == Some(TOO_MANY_CONNECTIONS) => error,
                connected => return connected,
            };
            if Instant::now() >= until {
                return Err(error);
            }

            crate::log_rarely!(warn, cause = error, %error, "waiting for a connection");
            tokio::time::sleep(pauses.next()).await;
        }
    }

    /// Opens a connection and hands its notifications to `listener`; the caller drives the future,
    /// which ends when the connection does.
    pub(crate) async fn connect_with<F: FnMut(Notice) + Send + 'static>(
        &self,
        listener: F,
    ) -> Result<(Client, impl Future<Output = ()> + Send + use<F>), Error> {
        let (client, connection) = self.server.connect(&self.application_name).await?;
        let mut driver = Box::pin(drive(connection, listener));
        if let Some(expected) = &self.expected_identity {
            let place = self.place();
            tokio::select! {
                biased;
                checked = Box::pin(self.in_time(expected.check(&client, &place))) => checked?,
                () = &mut driver => {
                    let message = format!("{place} closed the connection");
                    return Err(Error::new(ErrorKind::Unreachable, message));
                }
            }
        }
        Ok((client, driver))
    }

    /// Asks the server to cancel a connection's current statement. There is no confirmation.
    pub(crate) async fn cancel(&self, token: CancelToken) {
        match tokio::time::timeout(CANCEL_LIMIT, self.server.cancel(token)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::debug!(%error, "a statement could not be cancelled"),
            Err(_) => tracing::debug!("a cancel request timed out"),
        }
    }

    /// Returns the first host, its port and the database, as `host:port/database`. Safe to print.
    #[must_use]
    pub fn place(&self) -> String {
        self.server.place()
    }
}

impl From<postrider_connect::Error> for Error {
    fn from(error: postrider_connect::Error) -> Self {
        use postrider_connect::ErrorKind as Cause;
        let postrider_connect::Details { kind, message, hint, field, source, .. } = *error.0;
        let kind = match kind {
            Cause::Configuration => ErrorKind::Configuration,
            Cause::Unreachable => ErrorKind::Unreachable,
            Cause::Refused(sqlstate) => {
                let sqlstate = Some(sqlstate);
                let column = field;
                return Self::from_report(Report {
                    refused: true,
                    sqlstate,
                    message,
                    hint,
                    column,
                    source,
                });
            }
        };
        let error = hint.into_iter().fold(Self::new(kind, message), Self::with_hint);
        source.into_iter().fold(field.into_iter().fold(error, Self::with_field), Self::with_source)
    }
}

/// The growing pauses between attempts to get a connection from a full server.
#[derive(Default)]
pub(crate) struct FullPauses(Duration);

impl FullPauses {
    pub(crate) fn next(&mut self) -> Duration {
        self.0 = (self.0 * 2).clamp(FULL_AGAIN_MIN, FULL_AGAIN_MAX);
        self.0
    }
}

/// Returns the first column of the only row of a simple query.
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

/// A notification that a listening connection has received.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Notice {
    pub(crate) payload: String,
}

/// Drives a connection until it closes, forwarding its notifications.
async fn drive(mut connection: Connection, mut listener: impl FnMut(Notice) + Send) {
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
