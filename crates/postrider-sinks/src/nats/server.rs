//! Connects to NATS.
//!
//! Credentials in the URL are percent-encoded as usual. An invalid address or credentials file
//! returns [`Invalid`], which quotes neither.

use std::time::Duration;

use async_nats::jetstream::context::{Context, ContextBuilder};
use async_nats::{ConnectErrorKind, ConnectOptions, ServerAddr};
use postrider_core::{HandlerError, Invalid, Settings};
use postrider_tls::SystemStore;

use crate::broker_url::BrokerUrl;
use crate::certificates::CaFile;
use crate::client_certificate::ClientCertificate;

/// The timeout for acknowledgements and other requests.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// The maximum delay between reconnection attempts.
const RECONNECT_MAX: Duration = Duration::from_secs(1);

/// How the client authenticates.
#[derive(Debug, PartialEq, Eq)]
enum Login {
    Anonymous,
    Token(String),
    User(String, String),
    /// The content of a credentials file.
    Credentials(String),
}

/// The connection settings for a NATS server or cluster.
pub(crate) struct Server {
    addresses: Vec<ServerAddr>,
    login: Login,
    ca_file: CaFile,
    certificate: ClientCertificate,
}

impl Server {
    pub(crate) fn of(settings: &Settings) -> Result<Self, Invalid> {
        let mut addresses = Vec::new();
        let mut login = None;
        for text in settings.text("url").split(',') {
            let broker = BrokerUrl::parse(text)?;
            // All servers in a cluster share the same users.
            login = login.or(broker.login);
            let address = ServerAddr::from_url(broker.url);
            addresses.push(address.map_err(|error| Invalid::new("url", error.to_string()))?);
        }

        let credentials = settings.text("credentials").trim();
        let login = match login {
            // The parser needs the last line break, which `$(cat FILE)` removes.
            _ if !credentials.is_empty() => Login::Credentials(format!("{credentials}\n")),
            None => Login::Anonymous,
            Some((token, empty) | (empty, token)) if empty.is_empty() => Login::Token(token),
            Some((user, password)) => Login::User(user, password),
        };

        // Whatever the URL says, the server may ask for TLS.
        let ca_file = CaFile::of(settings, true)?;
        let certificate = ClientCertificate::of(settings, true)?;

        let server = Self { addresses, login, ca_file, certificate };
        let problem = "must be the content of a .creds file, with a user JWT and an NKey seed";
        server.options().map_err(|_| Invalid::new("credentials", problem))?;
        Ok(server)
    }

    fn options(&self) -> std::io::Result<ConnectOptions> {
        let options = match &self.login {
            Login::Anonymous => ConnectOptions::new(),
            Login::Token(token) => ConnectOptions::with_token(token.clone()),
            Login::User(user, password) => {
                ConnectOptions::with_user_and_password(user.clone(), password.clone())
            }
            Login::Credentials(text) => ConnectOptions::with_credentials(text)?,
        };

        let wait = |attempt: usize| {
            let doubled = 2_u32.saturating_pow(u32::try_from(attempt).unwrap_or(u32::MAX).min(9));
            (Duration::from_millis(10) * doubled).min(RECONNECT_MAX)
        };
        Ok(options
            .name("postrider")
            .request_timeout(Some(RESPONSE_TIMEOUT))
            .reconnect_delay_callback(wait))
    }

    fn with_tls(&self, options: ConnectOptions) -> Result<ConnectOptions, Invalid> {
        let config = self.certificate.client_config(&self.ca_file)?;

        // Given our configuration, the client still reads the system's store, and fails if a part
        // of the store is unreadable. Given only a file, it does not.
        if let Some(path) = &self.ca_file.path
            && SystemStore::get().has_errors
        {
            let options = options.add_root_certificates(path.clone());
            return Ok(match self.certificate.files.clone() {
                Some(files) => options.add_client_certificate(files.certificate, files.key),
                None => options,
            });
        }

        let options = options.tls_client_config(config);
        let is_required = self.ca_file.path.is_some()
            || self.certificate.files.is_some()
            || self.addresses.iter().any(ServerAddr::tls_required);
        Ok(if is_required { options.require_tls(true) } else { options.tls_optional() })
    }

    /// Opens a new connection.
    pub(crate) async fn connect(&self) -> Result<Context, HandlerError> {
        let options = self.with_tls(self.options()?)?;
        let connected = options.connect(self.addresses.as_slice()).await;
        let client = connected.map_err(|error| match error.kind() {
            ConnectErrorKind::AuthorizationViolation | ConnectErrorKind::Authentication => {
                let advice = match self.login {
                    Login::Anonymous => self.certificate.login_advice(false),
                    Login::User(..) => self.certificate.login_advice(true),
                    Login::Token(_) => "check the token in `url`",
                    Login::Credentials(_) => "check `credentials`",
                };
                format!("NATS refused the login ({error}); {advice}")
            }
            ConnectErrorKind::Tls
                if self.ca_file.path.is_none() && SystemStore::get().has_errors =>
            {
                format!("{error}; correct or unset SSL_CERT_FILE and SSL_CERT_DIR")
            }
            _ => self.certificate.with_advice(error),
        })?;
        Ok(ContextBuilder::new().timeout(RESPONSE_TIMEOUT).build(client))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_login_is_read_from_the_url() {
        let user = |name: &str, password: &str| Login::User(name.to_owned(), password.to_owned());
        for (url, expected) in [
            ("nats://a", Login::Anonymous),
            ("nats://:s3cret@a", Login::Token("s3cret".to_owned())),
            ("nats://app:p%40ss%2F@a", user("app", "p@ss/")),
            ("nats://a, nats://app:s3cret@b", user("app", "s3cret")),
            ("nats://s3cret%2B@a", Login::Token("s3cret+".to_owned())),
        ] {
            let server = Server::of(&Settings::from([("url", url)])).expect(url);
            assert_eq!(server.login, expected, "{url}");
        }
        for url in ["nats://u:%ff@a", "nats://u:s3cret@:x"] {
            let refused = Server::of(&Settings::from([("url", url)])).err().expect(url);
            assert!(!refused.to_string().contains("s3cret"), "{refused}");
        }
    }
}
