//! Command failures: a message, hints and an exit code.
//!
//! Messages are written for users, never as debug dumps. Control characters are escaped, because a
//! message may quote its input.

use std::error::Error as _;
use std::fmt::Display;
use std::io::{self, Write as _};
use std::process::ExitCode;

use postrider::text::lines_for_terminal;
use postrider::{Blame, Error, ErrorKind, Schema};

/// Exit code for a failed operation or a negative result.
pub(super) const FAILED: u8 = 1;
/// Exit code for invalid usage, configuration or command-line input.
pub(super) const USAGE: u8 = 2;
/// Exit code for an unreachable database.
pub(super) const UNREACHABLE: u8 = 3;
/// Exit code for an event that a backlog limit refused.
const BACKPRESSURE: u8 = 4;

/// The reason a command failed.
#[derive(Debug)]
pub(super) struct Failure {
    message: String,
    hints: Vec<String>,
    code: u8,
    /// Whether to suggest running the migrations.
    needs_migration: bool,
    /// The key of the setting whose value was rejected.
    setting: Option<&'static str>,
}

impl Failure {
    /// Creates a failure for a failed operation or a negative result.
    pub(super) fn operation(message: impl Display) -> Self {
        Self {
            message: message.to_string(),
            hints: Vec::new(),
            code: FAILED,
            needs_migration: false,
            setting: None,
        }
    }

    /// Creates a failure for invalid usage or configuration.
    pub(super) fn usage(message: impl Display) -> Self {
        Self {
            message: message.to_string(),
            hints: Vec::new(),
            code: USAGE,
            needs_migration: false,
            setting: None,
        }
    }

    /// Adds a hint on what to do.
    pub(super) fn hint(mut self, hint: impl Display) -> Self {
        self.hints.push(hint.to_string());
        self
    }

    /// Replaces the exit code, unless it tells scripts to try again later.
    pub(super) fn code(mut self, code: u8) -> Self {
        if !matches!(self.code, UNREACHABLE | BACKPRESSURE) {
            self.code = code;
        }
        self
    }

    /// For `map_err`: blames a setting, so that the user learns which variable or file set it.
    pub(super) fn of_setting<E: Into<Self>>(key: &'static str) -> impl Fn(E) -> Self {
        move |error| Self { setting: Some(key), ..error.into() }
    }

    /// Returns the key of the setting that caused the failure.
    pub(super) fn setting(&self) -> Option<&'static str> {
        self.setting
    }

    /// Replaces the message.
    pub(super) fn with_message(mut self, message: String) -> Self {
        self.message = message;
        self
    }

    /// Removes an argument from the message if it may contain a password.
    pub(super) fn concealing(mut self, argument: &str) -> Self {
        self.message = conceal(&self.message, argument);
        self
    }

    /// Adds a prefix to the message.
    pub(super) fn prefixed(mut self, prefix: impl Display) -> Self {
        self.message = format!("{prefix}{}", self.message);
        self
    }

    /// Returns the message without the hints.
    pub(super) fn message(&self) -> &str {
        &self.message
    }

    /// Adds the migration command for `schema` as a hint, if a migration is needed.
    pub(super) fn in_schema(self, schema: &Schema) -> Self {
        if self.needs_migration {
            self.hint(format_args!("run: {}", schema.migrate_command()))
        } else {
            self
        }
    }

    /// Returns the failure as a line of the worker protocol.
    pub(super) fn to_line(&self) -> serde_json::Value {
        let hint = (!self.hints.is_empty()).then(|| self.hints.join("; "));
        serde_json::json!({ "type": "error", "message": self.message, "hint": hint })
    }

    pub(super) fn hints(&self) -> &[String] {
        &self.hints
    }

    /// Returns the exit code as a number.
    pub(super) fn number(&self) -> u8 {
        self.code
    }

    pub(super) fn exit_code(&self) -> ExitCode {
        ExitCode::from(self.code)
    }

    /// Prints the failure to standard error and returns its exit code.
    pub(super) fn report(&self) -> ExitCode {
        // If standard error is closed, there is nowhere to report that.
        let _ = io::stderr().write_all(self.text().as_bytes());
        self.exit_code()
    }

    /// Returns the lines of the message and the hints.
    pub(super) fn text(&self) -> String {
        let mut text = String::new();
        if !self.message.is_empty() {
            // A database URL may have been passed by mistake as any name or path.
            let message = std::env::args_os().fold(self.message.clone(), |message, word| {
                let word = word.to_string_lossy();
                let flag = word.split_once('=').filter(|(name, _)| name.starts_with("--"));
                conceal(&message, flag.map_or(&word, |(_, value)| value))
            });
            text.push_str(&format!("error: {message}\n"));
        }
        for hint in &self.hints {
            text.push_str(&format!("hint: {hint}\n"));
        }
        lines_for_terminal(&text)
    }
}

/// Whether the text looks like a connection string with credentials.
pub(super) fn may_contain_password(text: &str) -> bool {
    text.to_lowercase().contains("password=") || (text.contains("://") && text.contains('@'))
}

fn conceal(message: &str, argument: &str) -> String {
    if may_contain_password(argument) {
        message.replace(argument, "(not shown: it may contain a password)")
    } else {
        message.to_owned()
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let code = match (error.kind(), error.blame()) {
            (ErrorKind::Unreachable, _) => UNREACHABLE,
            (ErrorKind::Backpressure, _) => BACKPRESSURE,
            (_, Blame::Configuration) => USAGE,
            // Like an undeclared type, an unmatched glob depends on the state of the database.
            (ErrorKind::Invalid, _) if error.field() == Some("globs") => FAILED,
            // Input comes from flags. The NDJSON import overrides this code.
            (ErrorKind::Invalid | ErrorKind::TooLarge, _) => USAGE,
            _ => FAILED,
        };

        let mut message = error.to_string();
        // A hint can come before the cause.
        let sources = std::iter::successors(error.source(), |error| (*error).source());
        if let Some(cause) = sources.take(2).find_map(|cause| cause.downcast_ref::<Error>())
            && let cause = cause.to_string()
            && !message.contains(&cause)
        {
            message.push_str(&format!(": {cause}"));
        }
        if error.kind() == ErrorKind::Database
            && let Some(code) = error.sqlstate()
        {
            message.push_str(&format!(" (SQLSTATE {code})"));
        }

        let hint = error.hint().map(str::to_owned);
        let needs_migration = hint.is_none() && error.kind() == ErrorKind::Schema;
        // The server rejected the login, or does not have the database.
        let is_rejected = matches!(error.sqlstate(), Some("28000" | "28P01" | "3D000"));
        let setting = (is_rejected || code == UNREACHABLE).then_some("database_url");
        let hints = hint.into_iter().collect();
        Self { message, hints, code, needs_migration, setting }
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            // The reader closed the pipe, as `head` does: exit quietly.
            io::ErrorKind::BrokenPipe => Self::operation("").code(0),
            _ => Self::operation(format!("cannot write the output: {error}")),
        }
    }
}

#[cfg(test)]
mod tests {
    use postrider::SinkKind;

    use super::*;

    #[test]
    fn a_sink_that_the_build_lacks_gets_the_packages_and_its_feature_as_a_hint() {
        let built = postrider_sinks::all().into_iter().map(|sink| sink.kind);
        for kind in built.chain(postrider_sinks::omitted()).filter(|kind| *kind != SinkKind::Sql) {
            let failure = Failure::from(Error::missing_sink(kind));
            let name = kind.as_str();
            let hints = failure.hints.join("\n");
            assert!(hints.contains("`postrider-server` for pip or npm"), "{name}: {hints}");
            assert!(hints.ends_with(&format!("`--features {name}`")), "{name}: {hints}");
            assert_eq!(failure.code, USAGE);
        }
        let custom = Error::missing_sink(SinkKind::custom("file").unwrap());
        assert!(Failure::from(custom).hints.is_empty());
    }
}
