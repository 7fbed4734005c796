//! Checks parameters against each other, and turns them into the driver's configuration.
//!
//! Invariant: a security requirement that the driver cannot enforce is refused.

use std::sync::atomic::AtomicBool;
use std::time::Duration;

use tokio_postgres::Config;
use tokio_postgres::config::{
    ChannelBinding, LoadBalanceHosts, SslMode, SslNegotiation, TargetSessionAttrs,
};

use super::environment::Environment;
use super::hosts::Host;
use super::parameters::Parameters;
use super::{passfile, tls, warn_once};
use crate::Error;

/// The limit for each host: longer hides a dead host, shorter fails a busy one.
const CONNECT_TIMEOUT_SECONDS: u32 = 10;
/// Linux refuses larger keepalive settings, and the connection would fail.
const MAX_KEEPALIVE_TIME: Duration = Duration::from_secs(32_767);
const MAX_KEEPALIVE_COUNT: u32 = 127;
/// The methods of `require_auth` that the driver accepts whenever a server asks for them.
const DRIVER_METHODS: [&str; 4] = ["scram-sha-256", "md5", "password", "none"];
const OTHER_METHODS: [&str; 3] = ["gss", "sspi", "oauth"];

/// Where to connect, and how.
pub(crate) struct Target {
    pub(crate) parameters: Parameters,
    /// Never empty.
    pub(crate) hosts: Vec<Host>,
    user: String,
    /// False if the last login had to omit the client certificate, as a cancel request then must.
    pub(crate) accepts_certificate: AtomicBool,
}

impl Target {
    pub(crate) fn new(text: &str, environment: &Environment) -> Result<Self, Error> {
        Self::of(Parameters::resolve(text, environment)?)
    }

    pub(crate) fn of(parameters: Parameters) -> Result<Self, Error> {
        let hosts = Host::list(&parameters)?;
        let user = parameters.text("user").map(str::to_owned).or_else(|| whoami::username().ok());
        let user = user.ok_or_else(|| {
            parameters.invalid("user", "is not set", "name the user in the URL or in PGUSER")
        })?;

        check_ssl_mode(&parameters)?;
        check_require_auth(&parameters)?;
        if parameters.text("requirepeer").is_some() && hosts.iter().any(Host::is_socket) {
            let hint =
                "remove it, and keep the socket in a directory that only the server can write";
            return Err(parameters.invalid("requirepeer", "is not supported", hint));
        }

        let target = Self { parameters, hosts, user, accepts_certificate: AtomicBool::new(true) };
        // A bad certificate file is reported now, not at the first connection.
        target.hosts.iter().try_for_each(|host| target.tls(host, true).map(drop))?;
        Ok(target)
    }

    pub(crate) fn dbname(&self) -> &str {
        self.parameters.text("dbname").unwrap_or(&self.user)
    }

    pub(crate) fn user(&self) -> &str {
        &self.user
    }

    /// Host, port and database, for messages.
    pub(crate) fn location(&self, host: &Host) -> String {
        format!("{host}/{}", self.dbname())
    }

    pub(crate) fn application_name(&self) -> &str {
        let names = ["application_name", "fallback_application_name"];
        names.iter().find_map(|name| self.parameters.text(name)).unwrap_or("postrider")
    }

    pub(crate) fn connect_timeout(&self) -> Duration {
        self.seconds("connect_timeout", CONNECT_TIMEOUT_SECONDS)
    }

    pub(crate) fn balances_load(&self) -> bool {
        self.parameters.text("load_balance_hosts") == Some("random")
    }

    fn positive(&self, name: &str) -> Option<u32> {
        self.parameters.number(name).filter(|number| *number > 0)
    }

    fn seconds(&self, name: &str, default: u32) -> Duration {
        Duration::from_secs(self.positive(name).unwrap_or(default).into())
    }

    /// As in libpq, `sslmode` does not apply to Unix sockets.
    fn ssl_mode(&self, host: &Host) -> SslMode {
        if host.is_socket() || self.parameters.ssl_mode() == "disable" {
            SslMode::Disable
        } else if self.parameters.requires_tls() {
            SslMode::Require
        } else {
            SslMode::Prefer
        }
    }

    /// Reads the certificate files, if the host may use TLS.
    pub(crate) fn tls(&self, host: &Host, with_certificate: bool) -> Result<tls::Connector, Error> {
        match self.ssl_mode(host) {
            SslMode::Disable => Ok(tls::unused_connector()),
            _ => tls::connector(&self.parameters, with_certificate),
        }
    }

    /// Builds the driver's configuration for a host. Reads the password file, unless a password was
    /// given.
    pub(crate) fn config(&self, host: &Host) -> Config {
        let mut config = Config::new();
        let parameters = &self.parameters;
        config.host(&host.name).port(host.port).user(&self.user).dbname(self.dbname());
        if let Some(address) = host.address {
            config.hostaddr(address);
        }
        if let Some(password) = self.password(host) {
            config.password(password);
        }
        if let Some(options) = parameters.text("options") {
            config.options(options);
        }

        if self.balances_load() {
            config.load_balance_hosts(LoadBalanceHosts::Random);
        }
        if parameters.text("sslnegotiation") == Some("direct") {
            config.ssl_negotiation(SslNegotiation::Direct);
        }
        config.ssl_mode(self.ssl_mode(host));

        config.channel_binding(match parameters.text("channel_binding") {
            Some("disable") => ChannelBinding::Disable,
            Some("require") => ChannelBinding::Require,
            _ => ChannelBinding::Prefer,
        });
        config.target_session_attrs(self.target_session_attrs());

        config
            .connect_timeout(self.connect_timeout())
            .keepalives(parameters.number("keepalives") != Some(0))
            .keepalives_idle(self.seconds("keepalives_idle", 10).min(MAX_KEEPALIVE_TIME))
            .keepalives_interval(self.seconds("keepalives_interval", 5).min(MAX_KEEPALIVE_TIME))
            .keepalives_retries(
                self.positive("keepalives_count").unwrap_or(3).min(MAX_KEEPALIVE_COUNT),
            )
            .tcp_user_timeout(self.tcp_user_timeout());
        config
    }

    fn target_session_attrs(&self) -> TargetSessionAttrs {
        match self.parameters.text("target_session_attrs") {
            Some("read-write") => TargetSessionAttrs::ReadWrite,
            Some("read-only") => TargetSessionAttrs::ReadOnly,
            // The driver lacks these two; they are checked after the login.
            Some("primary" | "standby") => TargetSessionAttrs::Any,
            _ if self.hosts.len() > 1 => TargetSessionAttrs::ReadWrite,
            _ => TargetSessionAttrs::Any,
        }
    }

    fn tcp_user_timeout(&self) -> Duration {
        match self.positive("tcp_user_timeout") {
            Some(milliseconds @ 1000..) => return Duration::from_millis(milliseconds.into()),
            // A URL written for tokio-postgres gives this in seconds. Read as milliseconds, such a
            // small value would cut healthy connections.
            Some(_) => warn_once("`tcp_user_timeout` under 1000 ms is ignored".to_owned()),
            None => {}
        }
        Duration::from_secs(30)
    }

    fn password(&self, host: &Host) -> Option<Vec<u8>> {
        self.parameters.bytes("password").map(<[u8]>::to_vec).or_else(|| {
            let path = self.parameters.file("passfile", ".pgpass")?;
            let port = host.port.to_string();
            passfile::look_up(&path, [host.name_in_passfile(), &port, self.dbname(), &self.user])
        })
    }
}

fn check_ssl_mode(parameters: &Parameters) -> Result<(), Error> {
    if parameters.text("sslrootcert") == Some("system") && parameters.ssl_mode() != "verify-full" {
        let hint = "use verify-full: anyone can get a certificate from a public authority";
        return Err(parameters.invalid("sslmode", "is too weak for sslrootcert=system", hint));
    }
    if parameters.text("sslnegotiation") == Some("direct") && !parameters.requires_tls() {
        let hint = "use require, verify-ca or verify-full";
        return Err(parameters.invalid("sslmode", "is too weak for sslnegotiation=direct", hint));
    }
    Ok(())
}

/// Rejects a `require_auth` that the driver cannot enforce. The driver can rule out login methods
/// in one way only: channel binding implies SCRAM.
fn check_require_auth(parameters: &Parameters) -> Result<(), Error> {
    let Some(list) = parameters.text("require_auth") else { return Ok(()) };
    let is_negated = list.starts_with('!');
    let methods: Option<Vec<&str>> = list
        .split(',')
        .map(|entry| if is_negated { entry.strip_prefix('!') } else { Some(entry) })
        .map(|name| name.filter(|m| DRIVER_METHODS.contains(m) || OTHER_METHODS.contains(m)))
        .collect();
    let methods = methods.ok_or_else(|| {
        let hint = "list methods such as scram-sha-256, either all or none of them with !";
        parameters.invalid("require_auth", "has an invalid value", hint)
    })?;

    let possible = match parameters.text("channel_binding") {
        Some("require") => &DRIVER_METHODS[..1],
        _ => &DRIVER_METHODS,
    };
    if possible.iter().all(|method| methods.contains(method) != is_negated) {
        return Ok(());
    }
    let hint = "use channel_binding=require, which allows only scram-sha-256 over TLS";
    Err(parameters.invalid("require_auth", "cannot be enforced", hint))
}
