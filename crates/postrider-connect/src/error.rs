//! Errors and warnings, which never contain a password.

use std::collections::BTreeSet;
use std::error::Error as StdError;
use std::fmt;
use std::sync::{Mutex, PoisonError};

/// The SQLSTATE for reaching the connection limit of the server, role or database.
pub const TOO_MANY_CONNECTIONS: &str = "53300";
/// How many different warnings are remembered, so that they are not repeated.
const REMEMBERED_WARNINGS: usize = 256;

/// Why there is no connection.
#[derive(Debug)]
pub struct Error(pub Box<Details>);

/// The parts of an [`Error`].
#[derive(Debug)]
#[non_exhaustive]
pub struct Details {
    /// What is at fault.
    pub kind: ErrorKind,
    /// What went wrong, and where.
    pub message: String,
    /// What to do about it.
    pub hint: Option<String>,
    /// The parameter that was rejected.
    pub field: Option<String>,
    /// The underlying error.
    pub source: Option<Box<dyn StdError + Send + Sync>>,
}

/// What is at fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ErrorKind {
    /// The parameters or their files.
    Configuration,
    /// The network, or a server that is down or has the wrong role.
    Unreachable,
    /// The server answered with this SQLSTATE.
    Refused(String),
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self(Box::new(Details {
            kind,
            message: message.into(),
            hint: None,
            field: None,
            source: None,
        }))
    }

    pub(crate) fn with_hint(mut self, hint: impl Into<String>) -> Self {
        self.0.hint = Some(hint.into());
        self
    }

    pub(crate) fn with_field(mut self, field: impl Into<String>) -> Self {
        self.0.field = Some(field.into());
        self
    }

    pub(crate) fn with_source(mut self, source: impl StdError + Send + Sync + 'static) -> Self {
        self.0.source = Some(Box::new(source));
        self
    }

    /// Whether the server is down, starting or stopping, rather than objecting to this client.
    pub(crate) fn is_outage(&self) -> bool {
        match &self.0.kind {
            ErrorKind::Configuration => false,
            ErrorKind::Unreachable => true,
            ErrorKind::Refused(sqlstate) => {
                ["08", "57P"].iter().any(|class| sqlstate.starts_with(class))
            }
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.message)
    }
}

impl StdError for Error {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        self.0.source.as_deref().map(|source| source as _)
    }
}

pub(crate) fn misconfigured(message: impl Into<String>, hint: &str) -> Error {
    Error::new(ErrorKind::Configuration, message).with_hint(hint)
}

/// Logs a configuration warning once, rather than for every connection.
pub(crate) fn warn_once(message: String) {
    static LOGGED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
    let mut logged = LOGGED.lock().unwrap_or_else(PoisonError::into_inner);
    if !logged.contains(&message) {
        tracing::warn!(target: "postrider::connect", "{message}");
        if logged.len() < REMEMBERED_WARNINGS {
            logged.insert(message);
        }
    }
}
