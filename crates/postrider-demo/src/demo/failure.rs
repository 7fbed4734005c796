//! The demo's error type. The exit code is 1 for a general failure, 2 for invalid configuration and
//! 3 for an unreachable database.

use std::fmt::Display;
use std::process::ExitCode;

use postrider::ErrorKind;
use postrider::error::Blame;
use postrider_embedded::StartError;

/// An error message with an optional hint and an exit code.
#[derive(Debug)]
pub(super) struct Failure {
    message: String,
    hint: Option<String>,
    code: u8,
}

impl Failure {
    /// Creates a general failure.
    pub(super) fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), hint: None, code: 1 }
    }

    /// Creates a configuration error.
    pub(super) fn configuration(message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { message: message.into(), hint: Some(hint.into()), code: 2 }
    }

    /// Prefixes the message with the activity that failed.
    pub(super) fn while_doing(mut self, what: impl Display) -> Self {
        self.message = format!("{what}: {}", self.message);
        self
    }

    /// Prints the failure to standard error and returns the exit code.
    pub(super) fn report(&self) -> ExitCode {
        eprintln!("error: {}", self.message);
        if let Some(hint) = &self.hint {
            eprintln!("hint: {hint}");
        }
        ExitCode::from(self.code)
    }
}

impl Display for Failure {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)
    }
}

/// Formats an error and its causes, joined by colons.
pub(super) fn chain(error: &dyn std::error::Error) -> String {
    chain_without(error, None)
}

/// Like [`chain`], but leaves out a hint, which Postrider's errors have among their sources.
fn chain_without(error: &dyn std::error::Error, hint: Option<&str>) -> String {
    let errors = std::iter::successors(Some(error), |error| (*error).source());
    let texts = errors.map(ToString::to_string).filter(|text| Some(text.as_str()) != hint);
    texts.collect::<Vec<_>>().join(": ")
}

impl From<postrider::Error> for Failure {
    fn from(error: postrider::Error) -> Self {
        let code = match (error.kind(), error.blame()) {
            (ErrorKind::Unreachable, _) => 3,
            (_, Blame::Configuration) => 2,
            _ => 1,
        };

        // These messages already include their cause.
        let message = match error.kind() {
            ErrorKind::Unreachable | ErrorKind::Configuration => error.to_string(),
            _ => chain_without(&error, error.hint()),
        };
        Self { message, hint: error.hint().map(str::to_owned), code }
    }
}

impl From<tokio_postgres::Error> for Failure {
    fn from(error: tokio_postgres::Error) -> Self {
        let code = if error.as_db_error().is_none() { 3 } else { 1 };
        Self { message: chain(&error), hint: None, code }
    }
}

impl From<StartError> for Failure {
    fn from(error: StartError) -> Self {
        // The message already says what to install, or ends with the server's log.
        let code = if matches!(error, StartError::Find(_) | StartError::NoAccount) { 2 } else { 1 };
        Self { message: chain_without_repeats(&error), hint: None, code }
    }
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Self {
        Self::new(error.to_string())
    }
}

/// Formats the error chain without repeating the source of a transparent error.
fn chain_without_repeats(error: &StartError) -> String {
    match error {
        StartError::Find(find) => find.to_string(),
        other => chain(other),
    }
}
