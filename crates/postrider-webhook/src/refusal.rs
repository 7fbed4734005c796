//! Verification errors.
//!
//! Each message explains the problem and never contains a secret.

use std::error::Error;
use std::fmt;

/// The reason a message failed verification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Refusal {
    /// The id is missing or malformed.
    MalformedId,
    /// The timestamp is missing or not a whole number of seconds.
    MalformedTimestamp,
    /// The timestamp is too old: this many seconds in the past.
    TooOld(u64),
    /// The timestamp is too new: this many seconds in the future.
    TooNew(u64),
    /// There is no signature at all.
    NoSignature,
    /// No signature has the version that the secret verifies.
    OtherVersion {
        /// The expected version.
        wanted: &'static str,
    },
    /// There are signatures of the expected version, but none is base64 of the right length.
    MalformedSignature,
    /// The signature would match if the body's trailing newline were removed.
    TrailingNewline,
    /// The secret, id, timestamp or body differs. A signature cannot reveal which.
    Mismatch,
}

impl Refusal {
    /// A machine-readable error code.
    #[must_use]
    pub fn code(&self) -> &'static str {
        match self {
            Self::MalformedId => "malformed_id",
            Self::MalformedTimestamp => "malformed_timestamp",
            Self::TooOld(_) => "too_old",
            Self::TooNew(_) => "too_new",
            Self::NoSignature => "no_signature",
            Self::OtherVersion { .. } => "other_version",
            Self::MalformedSignature => "malformed_signature",
            Self::TrailingNewline => "changed_body",
            Self::Mismatch => "mismatch",
        }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::MalformedId => f.write_str("the id must be visible ASCII without a dot"),
            Self::MalformedTimestamp => f.write_str("the timestamp must be in whole Unix seconds"),
            Self::TooOld(by) => write!(f, "the timestamp is {by} s in the past, which is too old"),
            Self::TooNew(by) => {
                write!(f, "the timestamp is {by} s in the future, which is too new")
            }
            Self::NoSignature => f.write_str("there is no signature"),
            Self::OtherVersion { wanted } => {
                write!(f, "no signature has version {wanted}, which this secret requires")
            }
            Self::MalformedSignature => {
                f.write_str("the signature is not base64 of the right length: truncated or altered")
            }
            Self::TrailingNewline => {
                f.write_str("the body was changed: a trailing newline was added after signing")
            }
            Self::Mismatch => f.write_str(
                "signature mismatch: wrong secret, or the id, timestamp or body was changed",
            ),
        }
    }
}

impl Error for Refusal {}
