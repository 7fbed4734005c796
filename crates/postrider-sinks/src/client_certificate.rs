//! The settings `client_cert_file` and `client_key_file`, and the advice for a refused login.
//!
//! The files are read for each connection, so that a renewal needs no restart. They are not read
//! when a sink is opened, because the machine that declares a subscription should not need the key.

use std::fmt::Display;
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use postrider_core::{Invalid, Setting, SettingKind, Settings};
use postrider_tls::{Identity, IdentityError, to_pem};
use zeroize::Zeroizing;

use crate::certificates;

pub(crate) const CLIENT_CERT_FILE: Setting = Setting::optional(
    "client_cert_file",
    SettingKind::Text,
    "A PEM or DER file with the certificate to present to the broker, on the sending machine.",
);
pub(crate) const CLIENT_KEY_FILE: Setting = Setting::optional(
    "client_key_file",
    SettingKind::Text,
    "A PEM or DER file with that certificate's private key, if it is not in `client_cert_file`.",
);

/// The hint for a refused password.
pub(crate) const CHECK_LOGIN: &str = "check the user name and password in `url`";
/// The maximum size of either file.
const FILE_BYTES_MAX: usize = 256 * 1024;

/// The configured client certificate, if any.
#[derive(Clone)]
pub(crate) struct ClientCertificate {
    pub(crate) files: Option<Files>,
    uses_tls: bool,
}

/// The paths of a certificate and its key, which may be the same.
#[derive(Clone)]
pub(crate) struct Files {
    pub(crate) certificate: PathBuf,
    pub(crate) key: PathBuf,
}

/// An unexpired certificate with its key.
#[allow(dead_code, reason = "Kafka's client takes the texts, and the others take the identity")]
pub(crate) struct Loaded {
    identity: Identity,
    pub(crate) certificate: Zeroizing<String>,
    pub(crate) key: Zeroizing<String>,
}

impl ClientCertificate {
    pub(crate) fn of(settings: &Settings, uses_tls: bool) -> Result<Self, Invalid> {
        let path = |setting: Setting| match settings.text(setting.name).trim() {
            text if text.contains("-----BEGIN") => {
                Err(Invalid::new(setting.name, "must be the path of a file, not its content"))
            }
            text => Ok(text),
        };
        let invalid = |problem| Err(Invalid::new(CLIENT_CERT_FILE.name, problem));

        let files = match (path(CLIENT_CERT_FILE)?, path(CLIENT_KEY_FILE)?) {
            ("", "") => None,
            ("", _) => return invalid("is missing; `client_key_file` needs it"),
            _ if !uses_tls => return invalid("needs a `url` with TLS"),
            (both, "") => Some(Files { certificate: both.into(), key: both.into() }),
            (certificate, key) => Some(Files { certificate: certificate.into(), key: key.into() }),
        };
        Ok(Self { files, uses_tls })
    }

    /// Reads and checks the files. The expiry is checked here, because few brokers report it.
    pub(crate) fn load(&self) -> Result<Option<Loaded>, Invalid> {
        let Some(files) = &self.files else { return Ok(None) };
        let certificate = read(CLIENT_CERT_FILE, &files.certificate)?;
        let key = read(CLIENT_KEY_FILE, &files.key)?;

        match Identity::parse(certificate.as_bytes(), key.as_bytes()) {
            Ok(identity) if identity.expires_at() < SystemTime::now() => {
                let problem = "contains a certificate that has expired; renew it";
                Err(unusable(CLIENT_CERT_FILE, &files.certificate, problem))
            }
            Ok(identity) => Ok(Some(Loaded { identity, certificate, key })),
            Err(error @ IdentityError::NoCertificate) => {
                Err(unusable(CLIENT_CERT_FILE, &files.certificate, error))
            }
            Err(error) => Err(unusable(CLIENT_KEY_FILE, &files.key, error)),
        }
    }

    /// Builds a configuration that trusts `ca_file` and presents the certificate.
    #[cfg(any(feature = "mqtt", feature = "nats", feature = "rabbitmq", feature = "redis"))]
    pub(crate) fn client_config(
        &self,
        ca_file: &certificates::CaFile,
    ) -> Result<postrider_tls::ClientConfig, Invalid> {
        let mut config = ca_file.client_config()?;
        if let Some(loaded) = self.load()? {
            loaded.identity.present_in(&mut config);
        }
        Ok(config)
    }

    /// Returns the remedy for a refused login, where the broker may take a certificate as one.
    #[cfg(any(feature = "mqtt", feature = "nats", feature = "rabbitmq"))]
    pub(crate) fn login_advice(&self, has_user: bool) -> &'static str {
        match (&self.files, has_user) {
            (None, _) if !self.uses_tls => CHECK_LOGIN,
            (None, _) => {
                "check the user name and password in `url`, or set `client_cert_file` if the \
                 broker requires a certificate"
            }
            (Some(_), true) => {
                "check the user name and password in `url`, and that the broker trusts \
                 `client_cert_file`"
            }
            (Some(_), false) => {
                "check that the broker trusts `client_cert_file` and has a user for its name, or \
                 put a user and a password in `url`"
            }
        }
    }

    /// Adds the remedy to an error from connecting, if either side's certificate may be the cause.
    ///
    /// Under TLS 1.3, a broker refuses a certificate after the client has finished its handshake.
    /// The client then reads an alert, or only finds the connection closed.
    pub(crate) fn with_advice(&self, error: impl Display) -> String {
        let text = error.to_string();
        if !self.uses_tls || !(is_alert(&text) || is_closed(&text)) {
            return certificates::with_advice(text);
        }

        let advice = match self.files {
            Some(_) => "check that the broker trusts `client_cert_file`",
            None => "set `client_cert_file` if the broker requires a certificate",
        };
        format!("{text}; {advice}")
    }
}

/// Returns whether the text of an error from rustls or OpenSSL reports a TLS alert from the broker.
pub(crate) fn is_alert(error: &str) -> bool {
    ["fatal alert", "AlertReceived", "alert number"].iter().any(|words| error.contains(words))
}

/// Returns whether the text of a client's error reports that the broker closed the connection.
pub(crate) fn is_closed(error: &str) -> bool {
    let phrases =
        ["by peer", "peer shutdown", "peer closed", "broken pipe", "handshake eof", "disconnected"];
    let error = error.to_lowercase();
    phrases.iter().any(|words| error.contains(words))
}

fn read(setting: Setting, path: &Path) -> Result<Zeroizing<String>, Invalid> {
    // Allocated once, so that no copy of a key is left behind.
    let mut bytes = Zeroizing::new(Vec::with_capacity(FILE_BYTES_MAX + 1));
    File::open(path)
        .and_then(|file| file.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes))
        .map_err(|error| unusable(setting, path, format!("cannot be read: {error}")))?;

    if bytes.len() > FILE_BYTES_MAX {
        return Err(unusable(setting, path, format!("is larger than {FILE_BYTES_MAX} bytes")));
    }

    let pem = to_pem(&bytes).map_err(|error| unusable(setting, path, error))?;
    if !pem.contains("-----BEGIN") {
        return Err(unusable(setting, path, "is not in PEM form or DER form"));
    }
    Ok(pem)
}

fn unusable(setting: Setting, path: &Path, problem: impl Display) -> Invalid {
    Invalid::new(setting.name, format!("the file {} {problem}", path.display()))
}
