//! Why a sign-in failed, for the person and for the operator.
//!
//! Anyone can begin a sign-in, so a page names no address and no network error. The log does.

use std::fmt::{self, Display};

use axum::http::StatusCode;

use super::LOG;
use crate::Problem;

/// The longest text from the provider that is quoted, in bytes.
const QUOTE_BYTES_MAX: usize = 300;

/// A failed sign-in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Failure {
    /// This browser began no such sign-in, or too long ago.
    Unknown,
    /// The provider does not respond. The text is for the operator.
    Unreachable(String),
    /// The provider's response does not fit the settings. The text is for the operator.
    Misconfigured(String),
    /// The provider rejects the client's id or secret, with this error.
    Client(String),
    /// The provider sent the browser back with this error.
    Denied(String),
    /// The provider does not accept the code, with this error.
    Code(String),
    /// The provider's statement about the person failed this check.
    Invalid(String),
    /// The person is known, and may not use the panel.
    NoAccess { name: String, reason: String, groups: String },
}

impl Failure {
    pub(super) fn invalid(check: impl Display) -> Self {
        Self::Invalid(check.to_string())
    }

    /// Describes the failure for the operator.
    pub(super) fn cause(&self) -> String {
        match self {
            Self::Unknown => "the browser has no cookie for this sign-in".to_owned(),
            Self::Unreachable(cause) | Self::Misconfigured(cause) | Self::Invalid(cause) => {
                cause.clone()
            }
            Self::Client(error) => format!("the provider rejects the client id or secret: {error}"),
            Self::Denied(error) => format!("the provider refused the sign-in: {error}"),
            Self::Code(error) => format!("the provider rejects the code: {error}"),
            Self::NoAccess { name, reason, groups } => {
                format!("{name} has no access: {reason} (groups: {groups})")
            }
        }
    }
}

impl Display for Failure {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.cause())
    }
}

impl std::error::Error for Failure {}

impl From<Failure> for Problem {
    fn from(failure: Failure) -> Self {
        let cause = failure.cause();
        // An unknown sign-in is logged only for debugging, because anyone can cause one at will.
        if failure == Failure::Unknown {
            tracing::debug!(target: LOG, cause, "a sign-in failed");
        } else {
            tracing::warn!(target: LOG, cause, "a sign-in failed");
        }

        let unavailable = StatusCode::SERVICE_UNAVAILABLE;
        match failure {
            Failure::Unknown => {
                let detail = "this sign-in has expired, is already finished, or began in another \
                              browser";
                Self::new(StatusCode::BAD_REQUEST, "invalid", detail)
                    .hint("allow cookies for this site, and sign in again within ten minutes")
            }
            Failure::Unreachable(_) => {
                Self::new(unavailable, "unavailable", "the identity provider is not responding")
                    .hint("try again in a moment, or sign in with a token")
                    .retry_after(5)
            }
            Failure::Misconfigured(_) | Failure::Client(_) => {
                let detail = "sign-in with the identity provider is not set up correctly";
                Self::new(unavailable, "misconfigured", detail).hint(
                    "sign in with a token, or ask an administrator to run `postrider doctor` and \
                     read the server log",
                )
            }
            Failure::Denied(error) => {
                Self::forbidden(format!("the identity provider refused the sign-in: {error}"))
                    .hint("try again, or ask an administrator to give you access to Postrider")
            }
            Failure::Code(_) => {
                Self::forbidden("the identity provider did not confirm the sign-in")
                    .hint("try again; if it fails again, an administrator finds why in the log")
            }
            Failure::Invalid(check) => {
                Self::forbidden(format!("the identity provider's response was rejected: {check}"))
                    .hint("try again; if it fails again, show this message to an administrator")
            }
            Failure::NoAccess { name, reason, .. } => {
                Self::forbidden(format!("`{name}` has no access to Postrider: {reason}"))
                    .hint("ask an administrator for access, then sign in again")
            }
        }
    }
}

/// Shortens a text from the provider and puts it on one line.
pub(super) fn quote(text: &str) -> String {
    text[..text.floor_char_boundary(QUOTE_BYTES_MAX)].replace(char::is_control, " ")
}

/// Formats an OAuth error.
pub(super) fn oauth_error(code: &str, description: Option<&str>) -> String {
    match description {
        Some(description) => format!("{} ({})", quote(code), quote(description)),
        None => quote(code),
    }
}
