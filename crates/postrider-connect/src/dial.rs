//! Opens a connection: tries each host in turn, each within the connect timeout.
//!
//! Invariants: password and certificate files are read for every connection, so they can be
//! replaced while the program runs; only `allow` and `prefer` fall back to plain text, and never
//! because of an alert about the client certificate.

use std::error::Error as _;
use std::hash::{BuildHasher as _, RandomState};
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use tokio_postgres::config::SslMode;
use tokio_postgres::tls::MakeTlsConnect;
use tokio_postgres::{CancelToken, Client, Config, SimpleQueryMessage, Socket};

use super::environment::Environment;
use super::hosts::Host;
use super::target::Target;
use super::{refusal, tls, warn_once};
use crate::{DatabaseLogin, Error, ErrorKind, PasswordSource};

type TlsStream = <tls::Connector as MakeTlsConnect<Socket>>::Stream;
/// The half of a connection that the caller must poll.
pub type Connection = tokio_postgres::Connection<Socket, TlsStream>;

/// A database on one of several hosts, and how to log in to it. Cheap to clone.
#[derive(Clone)]
pub struct Server {
    pub(crate) target: Arc<Target>,
    password_source: Option<PasswordSource>,
}

impl std::fmt::Debug for Server {
    /// Shows the address, never the password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Server").field(&self.place()).finish()
    }
}

impl PartialEq for Server {
    fn eq(&self, other: &Self) -> bool {
        self.target.parameters == other.target.parameters
    }
}

impl Server {
    /// Reads a URL or a `keyword=value` string, and completes it from the process's environment.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when a parameter is malformed or unsupported, a certificate
    /// cannot be read, or TLS is required in a build without the feature `tls`.
    pub fn new(text: &str) -> Result<Self, Error> {
        let server = Self::in_environment(text, &Environment::of_process())?;
        Ok(server.with_password_source(PasswordSource::of_process()))
    }

    /// Like [`Server::new`], but ignores the `PG*` variables and the home directory.
    ///
    /// # Errors
    /// See [`Server::new`].
    pub fn without_environment(text: &str) -> Result<Self, Error> {
        Self::in_environment(text, &Environment::default())
    }

    pub(crate) fn in_environment(text: &str, environment: &Environment) -> Result<Self, Error> {
        Ok(Self { target: Arc::new(Target::new(text, environment)?), password_source: None })
    }

    /// Sets where passwords come from, unless the connection string has one.
    #[must_use]
    pub fn with_password_source(self, password_source: Option<PasswordSource>) -> Self {
        Self { password_source, ..self }
    }

    /// Returns where passwords come from, unless the connection string has one.
    #[must_use]
    pub fn password_source(&self) -> Option<&PasswordSource> {
        self.password_source.as_ref()
    }

    /// Returns the first host, its port and the database, as `host:port/database`. Safe to print.
    #[must_use]
    pub fn place(&self) -> String {
        self.target.location(&self.target.hosts[0])
    }

    /// Returns the same login at another host, port or database.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when one of them is malformed.
    pub fn at(
        &self,
        host: Option<&str>,
        port: Option<&str>,
        dbname: Option<&str>,
    ) -> Result<Self, Error> {
        let parameters = self.target.parameters.at(host, port, dbname)?;
        Ok(Self { target: Arc::new(Target::of(parameters)?), ..self.clone() })
    }

    /// Returns the first host: its name, or the directory of its socket.
    #[must_use]
    pub fn host(&self) -> &str {
        &self.target.hosts[0].name
    }

    /// Whether `hostaddr` replaces the address of a host.
    #[must_use]
    pub fn has_host_address(&self) -> bool {
        self.target.hosts.iter().any(|host| host.address.is_some())
    }

    /// Returns the name of the database.
    #[must_use]
    pub fn dbname(&self) -> &str {
        self.target.dbname()
    }

    /// Returns the user that logs in.
    #[must_use]
    pub fn user(&self) -> &str {
        self.target.user()
    }

    /// Returns the port of the first host.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.target.hosts[0].port
    }

    /// Returns the name that the parameters give to connections.
    #[must_use]
    pub fn application_name(&self) -> &str {
        self.target.application_name()
    }

    /// Builds the error for a connection that has stopped answering.
    #[must_use]
    pub fn timed_out(&self) -> Error {
        refusal::timed_out(&self.place())
    }

    /// Connects to the first suitable host, under the application name `name`.
    ///
    /// # Errors
    /// That of a host which refused the login, or else one for all hosts.
    pub async fn connect(&self, name: &str) -> Result<(Client, Connection), Error> {
        let mut hosts: Vec<&Host> = self.target.hosts.iter().collect();
        if self.target.balances_load() {
            hosts.sort_by_cached_key(|_| RandomState::new().hash_one(()));
        }

        let mut errors = Vec::new();
        for host in hosts {
            match Box::pin(self.try_passwords(host, name)).await {
                Ok(connected) => return Ok(connected),
                Err(error) => errors.push(error),
            }
        }
        Err(refusal::of_all_hosts(errors))
    }

    /// Connects to one host. If it rejects a password from the source, a newer one gets a try.
    async fn try_passwords(&self, host: &Host, name: &str) -> Result<(Client, Connection), Error> {
        let source = self.password_source().filter(|_| !self.target.parameters.has_own_password());
        let Some(source) = source else { return self.dial_in_time(host, name, None).await };
        let user = self.user().to_owned();
        let passwords = source.of(DatabaseLogin { host: host.name.clone(), port: host.port, user });

        let first = passwords.current(None).await?;
        let mut connected = self.dial_in_time(host, name, Some(&first)).await;
        if connected.as_ref().is_err_and(refusal::rejects_password) {
            let second = passwords.current(Some(&first)).await?;
            if second != first {
                connected = self.dial_in_time(host, name, Some(&second)).await;
            }
        }

        match connected {
            Err(error) if refusal::rejects_password(&error) => Err(passwords.rejection(error)),
            connected => connected.inspect(|_| passwords.note_login()),
        }
    }

    /// Limits an attempt, because a host may accept the connection and then stay silent.
    async fn dial_in_time(
        &self,
        host: &Host,
        name: &str,
        password: Option<&str>,
    ) -> Result<(Client, Connection), Error> {
        let attempt = Box::pin(self.dial_host(host, name, password));
        let connected = tokio::time::timeout(self.target.connect_timeout(), attempt).await;
        connected.unwrap_or_else(|_| Err(refusal::timed_out(&self.target.location(host))))
    }

    async fn dial_host(
        &self,
        host: &Host,
        name: &str,
        password: Option<&str>,
    ) -> Result<(Client, Connection), Error> {
        let location = self.target.location(host);
        let (client, mut connection) = self.log_in(host, &location, name, password).await?;
        if let Some(role @ ("primary" | "standby")) =
            self.target.parameters.text("target_session_attrs")
        {
            let in_recovery = tokio::select! {
                rows = client.simple_query(include_str!("in_recovery.sql")) => {
                    rows.map_err(|error| refusal::explain(&location, error))?.iter().any(is_true)
                }
                _ = &mut connection => {
                    return Err(refusal::no_answer(&location, "connection closed"));
                }
            };
            if in_recovery != (role == "standby") {
                return Err(refusal::unsuitable(&location, &format!("it is not a {role}")));
            }
        }
        Ok((client, connection))
    }

    /// Logs in. The default client certificate may be meant for another server, so a second attempt
    /// omits it.
    async fn log_in(
        &self,
        host: &Host,
        location: &str,
        name: &str,
        password: Option<&str>,
    ) -> Result<(Client, Connection), Error> {
        let mut with_certificate = true;
        loop {
            let (mut config, tls) = read_files(&self.target, host, with_certificate).await?;
            config.application_name(name);
            if let Some(password) = password {
                config.password(password);
            }

            let error = match connect(config, tls, location).await {
                Ok(connected) => {
                    self.target.accepts_certificate.store(with_certificate, Ordering::Relaxed);
                    return Ok(connected);
                }
                Err(error) => error,
            };

            let is_rejected = tls::rejects_client_certificate(&error);
            let may_retry = with_certificate && (is_rejected || is_reset(&error));
            let parameters = &self.target.parameters;
            if !may_retry || !parameters.uses_default_certificate() {
                let is_suspect = is_reset(&error) && parameters.text("sslcert").is_some();
                let error = refusal::explain(location, error);
                let hint = "the server may have rejected the client certificate; see its log";
                return Err(if is_suspect { error.with_hint(hint) } else { error });
            }

            if is_rejected {
                warn_once(format!(
                    "{location} rejected ~/.postgresql/postgresql.crt; connecting without it, as \
                     with sslcertmode=disable"
                ));
            }
            with_certificate = false;
        }
    }

    /// Sends a cancel request. The token knows its host; all TCP hosts share their TLS settings.
    ///
    /// # Errors
    /// When the request cannot be sent. There is no confirmation.
    pub async fn cancel(&self, token: CancelToken) -> Result<(), Error> {
        let with_certificate = self.target.accepts_certificate.load(Ordering::Relaxed);
        let tls = match self.target.hosts.iter().find(|host| !host.is_socket()) {
            Some(host) => read_files(&self.target, host, with_certificate).await?.1,
            None => tls::unused_connector(),
        };
        token.cancel_query(tls).await.map_err(|error| refusal::explain(&self.place(), error))
    }
}

fn is_true(message: &SimpleQueryMessage) -> bool {
    matches!(message, SimpleQueryMessage::Row(row) if row.get(0) == Some("t"))
}

async fn read_files(
    target: &Arc<Target>,
    host: &Host,
    with_certificate: bool,
) -> Result<(Config, tls::Connector), Error> {
    let target = Arc::clone(target);
    let host = host.clone();
    let read = tokio::task::spawn_blocking(move || {
        Ok((target.config(&host), target.tls(&host, with_certificate)?))
    });
    read.await.map_err(|error| {
        Error::new(ErrorKind::Unreachable, "connecting was interrupted").with_source(error)
    })?
}

/// Whether the server closed the socket. It may do so while the client is still writing, which
/// hides its TLS alert about the client certificate.
fn is_reset(error: &tokio_postgres::Error) -> bool {
    let kind = error.source().and_then(|cause| cause.downcast_ref()).map(io::Error::kind);
    matches!(kind, Some(io::ErrorKind::ConnectionReset | io::ErrorKind::BrokenPipe))
}

/// Connects. If TLS is optional and causes the failure, tries again without it, as libpq does.
async fn connect(
    mut config: Config,
    tls: tls::Connector,
    location: &str,
) -> Result<(Client, Connection), tokio_postgres::Error> {
    let first = match config.connect(tls).await {
        Err(error) if tls::rejects_client_certificate(&error) => return Err(error),
        Err(error) if config.get_ssl_mode() == SslMode::Prefer => error,
        result => return result,
    };

    let tls_problem = tls::explain(&first);
    if tls_problem.is_none() && !refusal::is_from_hba(&first) {
        return Err(first);
    }

    match (config.ssl_mode(SslMode::Disable).connect(tls::unused_connector()).await, tls_problem) {
        (Err(second), _) if refusal::is_from_hba(&second) || second.code().is_none() => Err(first),
        (Ok(connected), Some((reason, _))) => {
            warn_once(format!(
                "the connection to {location} is not encrypted; TLS failed: {reason}"
            ));
            Ok(connected)
        }
        (result, _) => result,
    }
}
