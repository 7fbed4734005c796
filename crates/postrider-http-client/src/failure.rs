//! The error for a request that got no response.
//!
//! Messages never reveal what a host name resolved to, or what listens on a blocked address.

use std::error::Error as StdError;
use std::fmt;
use std::time::Duration;

use rustls::AlertDescription::{HandshakeFailure, InsufficientSecurity, ProtocolVersion};

use crate::Refused;

const UNTRUSTED_ADVICE: &str = "; the receiver must send its whole certificate chain, and a \
    private authority must be in the sender's --webhook-ca-file";

const CIPHER_ADVICE: &str = "; the server may share no cipher with Postrider, which needs TLS 1.3, \
    or TLS 1.2 with ECDHE and AES-GCM or ChaCha20, or it may ask for a client certificate";

const IDENTITY_ADVICE: &str = "; the server asks for a valid client certificate from an authority \
    that it trusts";

const RENEGOTIATION_ADVICE: &str = "; the server may ask for a client certificate by TLS \
    renegotiation, which Postrider does not support: it must ask in the first handshake (on IIS, \
    enable `clientcertnegotiation`)";

/// The reason a request failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum FailureKind {
    /// The target is, or resolves to, an address that the guard blocks.
    Blocked,
    /// The host name could not be resolved.
    Unresolved,
    /// No connection could be established, or no access token obtained.
    Unreachable,
    /// The certificate is not valid for the name, or TLS failed otherwise.
    Tls,
    /// No status line arrived before the deadline.
    TimedOut,
    /// The connection broke, or the response was not valid HTTP.
    Broken,
}

/// A request that got no response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    kind: FailureKind,
    text: String,
}

impl Failure {
    pub(crate) fn new(kind: FailureKind, text: impl Into<String>) -> Self {
        Self { kind, text: text.into() }
    }

    /// Creates the failure for a deadline that has passed.
    pub(crate) fn timed_out(is_connected: bool, deadline: Duration) -> Self {
        let ms = deadline.as_millis();
        if is_connected {
            Self::new(FailureKind::TimedOut, format!("no complete response within {ms} ms"))
        } else {
            Self::new(FailureKind::Unreachable, format!("no connection within {ms} ms"))
        }
    }

    /// The reason for the failure.
    #[must_use]
    pub fn kind(&self) -> FailureKind {
        self.kind
    }

    /// Reclassifies a connection that broke before it was established as a TLS handshake failure.
    pub(crate) fn during_handshake(self) -> Self {
        match self.kind {
            FailureKind::Broken => {
                // Servers on Windows close the connection instead of sending an alert.
                let text = format!("TLS failed: the handshake was interrupted{CIPHER_ADVICE}");
                Self::new(FailureKind::Tls, text)
            }
            _ => self,
        }
    }

    /// Corrects the advice for an alert that came when the ciphers had already been agreed on.
    pub(crate) fn after_handshake(mut self) -> Self {
        if let Some(alert) = self.text.strip_suffix(CIPHER_ADVICE) {
            self.text = format!("{alert}{RENEGOTIATION_ADVICE}");
        }
        self
    }

    /// Adds likely causes to a broken connection: some servers send no alert about a certificate.
    pub(crate) fn with_identity(mut self) -> Self {
        if self.kind == FailureKind::Broken {
            self.text += "; the server may have refused the client certificate, or asked for it by \
                TLS renegotiation, which Postrider does not support";
        }
        self
    }

    /// Classifies a client error by its chain of sources.
    pub(crate) fn of(error: &(dyn StdError + 'static)) -> Self {
        let mut cause = Some(error);
        let mut last = error;
        while let Some(error) = cause {
            if let Some(failure) = error.downcast_ref::<Self>() {
                return failure.clone();
            }
            if let Some(tls) = tls_error(error) {
                return Self::new(
                    FailureKind::Tls,
                    format!("TLS failed: {tls}{}", tls_advice(tls)),
                );
            }
            last = error;
            cause = error.source();
        }
        Self::new(FailureKind::Broken, format!("invalid or incomplete HTTP response: {last}"))
    }
}

/// Returns the advice to append to a TLS error, which may be empty.
fn tls_advice(tls: &rustls::Error) -> &'static str {
    use rustls::Error::{AlertReceived, InvalidCertificate, PeerIncompatible};

    match tls {
        InvalidCertificate(rustls::CertificateError::UnknownIssuer) => UNTRUSTED_ADVICE,
        PeerIncompatible(_)
        | AlertReceived(HandshakeFailure | InsufficientSecurity | ProtocolVersion) => CIPHER_ADVICE,
        _ if postrider_tls::is_identity_refused(tls) => IDENTITY_ADVICE,
        _ => "",
    }
}

/// Extracts a TLS error from the I/O errors that wrap it.
fn tls_error<'a>(error: &'a (dyn StdError + 'static)) -> Option<&'a rustls::Error> {
    let mut inner = error;
    while let Some(io) = inner.downcast_ref::<std::io::Error>() {
        inner = io.get_ref()?;
    }
    inner.downcast_ref::<rustls::Error>()
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl StdError for Failure {}

impl From<Refused> for Failure {
    /// Treats every rejected URL as blocked, whatever the reason.
    fn from(refused: Refused) -> Self {
        Self::new(FailureKind::Blocked, refused.to_string())
    }
}
