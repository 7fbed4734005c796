//! Connects to Redis. The socket is opened here because the client takes no TLS configuration.

use std::sync::Arc;
use std::time::Duration;

use postrider_core::{HandlerError, Invalid, Settings};
use redis::aio::MultiplexedConnection;
use redis::{
    AsyncConnectionConfig, ErrorKind, IntoConnectionInfo as _, RedisConnectionInfo, RedisError,
};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio_rustls::TlsConnector;

use crate::broker_url::BrokerUrl;
use crate::certificates::CaFile;
use crate::client_certificate::{CHECK_LOGIN, ClientCertificate};

/// The timeout for connecting and for the response to a batch.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

/// The address of a server, with the login and the database.
pub(crate) struct Server {
    host: String,
    port: u16,
    uses_tls: bool,
    ca_file: CaFile,
    certificate: ClientCertificate,
    session: RedisConnectionInfo,
}

/// An open connection, which closes when its last clone is dropped.
#[derive(Clone)]
pub(crate) struct Connection {
    pub(crate) commands: MultiplexedConnection,
    _driver: Arc<JoinSet<()>>,
}

impl Server {
    pub(crate) fn of(settings: &Settings) -> Result<Self, Invalid> {
        let broker = BrokerUrl::parse(settings.text("url"))?;
        let uses_tls = broker.url.scheme() == "rediss";
        if uses_tls && broker.url.fragment().is_some() {
            let problem = "cannot disable certificate verification; set `ca_file` instead";
            return Err(Invalid::new("url", problem));
        }

        let info = broker.url.as_str().into_connection_info().map_err(|error| {
            Invalid::new("url", format!("is not a URL such as redis://host:6379/0: {error}"))
        })?;

        let mut session = info.redis_settings().clone();
        if let Some((user, password)) = &broker.login {
            if !user.is_empty() {
                session = session.set_username(user);
            }
            if !password.is_empty() {
                session = session.set_password(password);
            }
        }

        let host = broker.host().to_owned();
        let port = broker.url.port().unwrap_or(6379);
        Ok(Self {
            host,
            port,
            uses_tls,
            ca_file: CaFile::of(settings, uses_tls)?,
            certificate: ClientCertificate::of(settings, uses_tls)?,
            session,
        })
    }

    pub(crate) async fn connect(&self) -> Result<Connection, HandlerError> {
        let problem = match tokio::time::timeout(RESPONSE_TIMEOUT, Box::pin(self.open())).await {
            Ok(Ok(connection)) => return Ok(connection),
            Ok(Err(error)) => self.certificate.with_advice(error),
            Err(_) => "timed out".to_owned(),
        };
        Err(format!("no connection to Redis at {}:{}: {problem}", self.host, self.port).into())
    }

    async fn open(&self) -> Result<Connection, HandlerError> {
        // Try all addresses concurrently, so that an unreachable one does not block the others.
        let addresses = tokio::net::lookup_host((self.host.as_str(), self.port)).await?;
        let attempts: Vec<_> = addresses.map(TcpStream::connect).map(Box::pin).collect();
        if attempts.is_empty() {
            return Err("the host has no address".into());
        }

        let (socket, _) = futures_util::future::select_ok(attempts).await?;
        socket.set_nodelay(true)?;
        if !self.uses_tls {
            return self.log_in(socket).await;
        }

        let tls = TlsConnector::from(Arc::new(self.certificate.client_config(&self.ca_file)?));
        let name = self.host.clone().try_into()?;
        self.log_in(Box::new(tls.connect(name, socket).await?)).await
    }

    async fn log_in(
        &self,
        stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    ) -> Result<Connection, HandlerError> {
        let config = AsyncConnectionConfig::new().set_response_timeout(Some(RESPONSE_TIMEOUT));
        let opened = MultiplexedConnection::new_with_config(&self.session, stream, config).await;
        let (commands, driver) = opened.map_err(|error| describe(&error))?;

        let mut tasks = JoinSet::new();
        tasks.spawn(driver);
        Ok(Connection { commands, _driver: Arc::new(tasks) })
    }
}

/// Describes an error, with a hint if the login failed.
pub(super) fn describe(error: &RedisError) -> String {
    if error.kind() == ErrorKind::AuthenticationFailed
        || matches!(error.code(), Some("NOAUTH" | "WRONGPASS"))
    {
        return format!(
            "Redis refused the login ({error}); {CHECK_LOGIN} (without a user name: \
             redis://:password@host)"
        );
    }
    error.to_string()
}
