//! Why a call came to no answer.
//!
//! How it fails: it does not. Invariant: whoever chose the target learns from the text neither what
//! its name resolved to nor what listens behind an address that is refused.

use std::error::Error as StdError;
use std::fmt;

use crate::Refused;

/// What is said of every address that may not be called.
pub(crate) const BLOCKED: &str = "the URL leads to an address that may not be called";

const UNTRUSTED_ADVICE: &str = "; the receiver must send its whole certificate chain, and a \
    private authority must be in the sender's --webhook-ca-file";

/// What went wrong with a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum FailureKind {
    /// The target is or resolves to an address that the guard refuses.
    Blocked,
    /// Its name does not resolve.
    Unresolved,
    /// No connection was made.
    Unreachable,
    /// The certificate is not valid for the name, or TLS failed otherwise.
    Tls,
    /// There was no whole answer within the deadline.
    TimedOut,
    /// The connection broke, or what came was no HTTP.
    Broken,
}

/// A call that came to no answer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    kind: FailureKind,
    text: String,
}

impl Failure {
    pub(crate) fn new(kind: FailureKind, text: impl Into<String>) -> Self {
        Self { kind, text: text.into() }
    }

    /// What went wrong.
    #[must_use]
    pub fn kind(&self) -> FailureKind {
        self.kind
    }

    /// The same for a connection that was never made: what broke off then is the handshake of TLS.
    pub(crate) fn of_handshake(self) -> Self {
        match self.kind {
            FailureKind::Broken => {
                Self::new(FailureKind::Tls, "TLS failed: the handshake broke off")
            }
            _ => self,
        }
    }

    /// Sorts an error of the client by what is below it.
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
        Self::new(FailureKind::Broken, format!("the answer was no HTTP or broke off: {last}"))
    }
}

/// The TLS library hides its errors in those of input and output.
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
    /// A URL that is refused is never called, whatever the reason.
    fn from(refused: Refused) -> Self {
        Self::new(FailureKind::Blocked, refused.to_string())
    }
}
