//! The error for a request that got no response.
//!
//! Messages never reveal what a host name resolved to, or what listens on a blocked address.

use std::error::Error as StdError;
use std::fmt;

use crate::Refused;

/// The message for every blocked address.
pub(crate) const BLOCKED: &str = "the URL points to an address that is not allowed";

const UNTRUSTED_ADVICE: &str = "; the receiver must send its whole certificate chain, and a \
    private authority must be in the sender's --webhook-ca-file";

/// The reason a request failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum FailureKind {
    /// The target is, or resolves to, an address that the guard blocks.
    Blocked,
    /// The host name could not be resolved.
    Unresolved,
    /// No connection could be established.
    Unreachable,
    /// The certificate is not valid for the name, or TLS failed otherwise.
    Tls,
    /// No complete response arrived before the deadline.
    TimedOut,
    /// The connection broke, or the response was not valid HTTP.
    Broken,
}

/// A request that got no complete response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    kind: FailureKind,
    text: String,
}

impl Failure {
    pub(crate) fn new(kind: FailureKind, text: impl Into<String>) -> Self {
        Self { kind, text: text.into() }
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
                Self::new(FailureKind::Tls, "TLS failed: the handshake was interrupted")
            }
            _ => self,
        }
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
                let is_untrusted = *tls == rustls::CertificateError::UnknownIssuer.into();
                let advice = if is_untrusted { UNTRUSTED_ADVICE } else { "" };
                return Self::new(FailureKind::Tls, format!("TLS failed: {tls}{advice}"));
            }
            last = error;
            cause = error.source();
        }
        Self::new(FailureKind::Broken, format!("invalid or incomplete HTTP response: {last}"))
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
