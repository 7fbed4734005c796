//! The line to RabbitMQ: a connection with one channel in confirm mode.
//!
//! How it fails: a server that does not answer is given up after ten seconds; errors never repeat
//! the password. A server that blocks publishers, as in an alarm, says so only to clients that ask
//! for it, and this one cannot: it is silent then. Invariant: a line that has ended is never used
//! again.

use std::sync::Arc;
use std::time::Duration;

use amqprs::channel::{Channel, ConfirmSelectArguments};
use amqprs::connection::{Connection, OpenConnectionArguments};
use amqprs::error::Error;
use amqprs::tls::TlsAdaptor;
use postrider_core::{HandlerError, Invalid, Settings};

use super::confirms::{Confirms, Ear};
use crate::broker_url::{BrokerUrl, CHECK_LOGIN, decode};
use crate::certificates::{CaFile, with_advice};

/// How long connecting may take, and waiting for a confirm.
pub(super) const ANSWER_MAX: Duration = Duration::from_secs(10);

/// Where RabbitMQ is, and who we are there.
pub(crate) struct Server {
    broker: BrokerUrl,
    virtual_host: String,
    uses_tls: bool,
    ca_file: CaFile,
}

/// An open connection with its channel.
pub(super) struct Line {
    pub(super) connection: Connection,
    pub(super) channel: Channel,
    pub(super) confirms: Confirms,
}

/// Opens a channel that confirms.
pub(super) async fn open_channel(connection: &Connection) -> Result<(Channel, Confirms), Error> {
    let channel = connection.open_channel(None).await?;
    let confirms = Confirms::default();
    channel.register_callback(Ear(confirms.clone())).await?;
    channel.confirm_select(ConfirmSelectArguments::default()).await?;
    Ok((channel, confirms))
}

impl Server {
    pub(crate) fn of(settings: &Settings) -> Result<Self, Invalid> {
        let broker = BrokerUrl::parse(settings.text("url"))?;
        let virtual_host = match broker.url.path().trim_start_matches('/') {
            "" => "/".to_owned(),
            path => decode(path)?,
        };
        if virtual_host.len() > usize::from(u8::MAX) {
            return Err(Invalid::new("url", "has a virtual host of more than 255 bytes"));
        }
        let uses_tls = broker.url.scheme() == "amqps";
        Ok(Self { broker, virtual_host, uses_tls, ca_file: CaFile::of(settings, uses_tls)? })
    }

    /// `host:port`, for people.
    pub(super) fn place(&self) -> String {
        format!("{}:{}", self.broker.url.host_str().unwrap_or_default(), self.port())
    }

    fn port(&self) -> u16 {
        self.broker.url.port().unwrap_or(if self.uses_tls { 5671 } else { 5672 })
    }

    /// Connects, and opens a channel that confirms.
    pub(super) async fn connect(&self) -> Result<Line, HandlerError> {
        let connecting = async {
            let connection = self.open().await?;
            let (channel, confirms) = open_channel(&connection).await?;
            Ok(Line { connection, channel, confirms })
        };
        match tokio::time::timeout(ANSWER_MAX, connecting).await {
            Ok(line) => line,
            Err(_) => Err(format!("RabbitMQ at {} does not answer", self.place()).into()),
        }
    }

    /// Connects and logs in.
    pub(crate) async fn open(&self) -> Result<Connection, HandlerError> {
        let arguments = self.arguments()?;
        Connection::open(&arguments).await.map_err(|error| self.describe(&error).into())
    }

    /// RabbitMQ answers a wrong login by closing the socket, unless the client announces the
    /// capability `authentication_failure_close`, which amqprs does not.
    fn describe(&self, error: &Error) -> String {
        const CLOSED: [&str; 3] = ["reset by peer", "peer shutdown", "peer closed"];
        let place = self.place();
        match error {
            Error::NetworkError(text) if CLOSED.iter().any(|words| text.contains(words)) => {
                format!(
                    "RabbitMQ at {place} closed the connection, so it probably refused the login; \
                     {CHECK_LOGIN} ({text})"
                )
            }
            Error::ConnectionOpenError(text) if text.contains("NOT_ALLOWED") => format!(
                "RabbitMQ at {place} refused the virtual host in `url`; check that it exists and \
                 that the user has permissions there ({text})"
            ),
            _ => format!("no connection to RabbitMQ at {place}: {}", with_advice(error)),
        }
    }

    fn arguments(&self) -> Result<OpenConnectionArguments, Invalid> {
        let host = self.broker.url.host_str().unwrap_or_default();
        let (user, password) = match &self.broker.login {
            Some((user, password)) => (user.as_str(), password.as_str()),
            None => ("guest", "guest"),
        };
        let mut arguments = OpenConnectionArguments::new(host, self.port(), user, password);
        arguments.connection_name("postrider").heartbeat(10).virtual_host(&self.virtual_host);
        if self.uses_tls {
            let config = Arc::new(self.ca_file.client_config()?);
            arguments.tls_adaptor(TlsAdaptor::new(config.into(), self.broker.host().to_owned()));
        }
        Ok(arguments.finish())
    }
}

impl Line {
    /// Whether messages can still be sent on it.
    pub(super) fn is_open(&self) -> bool {
        self.connection.is_open() && self.channel.is_open() && !self.confirms.has_ended()
    }
}
