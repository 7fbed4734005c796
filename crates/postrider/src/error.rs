//! The crate's error type: what went wrong, what to do, and whose fault it is.
//!
//! An error's message never repeats the message of its source.

use std::error::Error as StdError;
use std::fmt;
use std::sync::Arc;

pub use postrider_core::Invalid;
use postrider_core::SinkKind;

/// The sinks of `postrider-sinks` that a build can omit. The Cargo feature of each has its name.
const OPTIONAL_SINKS: [&str; 8] =
    ["kafka", "mqtt", "nats", "pubsub", "rabbitmq", "redis", "sns", "sqs"];

/// The category of an [`Error`]. [`ErrorKind::blame`] says whose fault it is.
///
/// A code such as `PR001` is the [SQLSTATE](Error::sqlstate) that the error has if the database
/// raised it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ErrorKind {
    /// A value is invalid, or a payload violates its type's enforced schema (`PR002`). Nothing was
    /// changed. [`Error::field`] usually names the value.
    Invalid,
    /// The event's type was never declared (`PR001`). Check its spelling, and declare it as an
    /// [`EventType`](crate::EventType) before you record.
    UndeclaredType,
    /// The job's kind was never declared, or the name belongs to a subscription (`PR007`). Start
    /// its worker first, or call `EngineBuilder::declare_only` in your deployment.
    UndeclaredKind,
    /// A payload or result exceeds the database's setting `data_bytes_max`, which is 256 KiB by
    /// default, or a job has too many steps or children (`PR003`).
    TooLarge,
    /// The event's id was already recorded with different content (`PR004`).
    IdTaken,
    /// The event is older than the inbox retention, so it may or may not have been applied
    /// (`PR009`). You must decide whether to apply it.
    Forgotten,
    /// The job is no longer leased to the caller, and another worker may have it (`PR005`). Roll
    /// back, and return the error from the handler.
    Stale,
    /// The requested object does not exist.
    NotFound,
    /// The object's current state does not allow the operation.
    Conflict,
    /// A limit on waiting callers or connections was reached. Try again later.
    Busy,
    /// The configuration is invalid, or the server rejects the login, does not have the database,
    /// or denies a privilege.
    Configuration,
    /// The database cannot be reached, or the connection broke. A statement that was under way may
    /// or may not have taken effect.
    Unreachable,
    /// Postrider's schema is missing from the database, or is older or newer than this program.
    /// Install or upgrade it with `postrider migrate` or `EngineBuilder::migrate_on_start`.
    Schema,
    /// The database rejected a statement for another reason; see [`Error::sqlstate`] and
    /// [`Error::is_transient`].
    Database,
    /// A subscription's sink (its destination) is unreachable or does not accept events.
    Sink,
    /// A bug in Postrider, or a broken invariant in its tables (`PR006`); please report it.
    Bug,
    /// The backlog of the event's tenant or type is at its limit (`PR010`). Try again after a
    /// pause.
    Backpressure,
    /// A handler in another process did not stop when it was interrupted, or a test's
    /// `EngineBuilder::run_due` still had work after two minutes.
    Stuck,
}

/// Whose fault an error is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Blame {
    /// The caller: different input would succeed.
    Caller,
    /// The program's configuration.
    Configuration,
    /// The database or the network path to it; a later retry may succeed.
    Database,
    /// A broker or other receiver, or the network path to it.
    Sink,
    /// Postrider itself.
    Bug,
}

impl ErrorKind {
    /// Returns whose fault errors of this kind are.
    ///
    /// ```
    /// use postrider::{Blame, ErrorKind};
    /// assert_eq!(ErrorKind::UndeclaredType.blame(), Blame::Caller);
    /// ```
    #[must_use]
    pub fn blame(self) -> Blame {
        match self {
            Self::Invalid
            | Self::UndeclaredType
            | Self::UndeclaredKind
            | Self::TooLarge
            | Self::IdTaken
            | Self::Forgotten
            | Self::Stale
            | Self::NotFound
            | Self::Conflict
            | Self::Backpressure
            | Self::Stuck
            | Self::Busy => Blame::Caller,
            Self::Configuration | Self::Schema => Blame::Configuration,
            Self::Unreachable | Self::Database => Blame::Database,
            Self::Sink => Blame::Sink,
            Self::Bug => Blame::Bug,
        }
    }
}

/// An error returned by Postrider. Match on its [kind](Error::kind) to handle it.
///
/// `Display` prints only the message. The [hint](Error::hint) often says what to do. A hint of
/// Postrider's own is also the error's first [source](std::error::Error::source), so `anyhow` and a
/// job's stored error show it. With a hint of PostgreSQL's, the first source is the driver's error.
///
/// The `?` operator converts an [`Invalid`] to this type, and in a handler converts this type to a
/// retry.
///
/// ```no_run
/// use postrider::{Error, ErrorKind};
///
/// fn http_status(error: &Error) -> u16 {
///     match error.kind() {
///         ErrorKind::Invalid | ErrorKind::TooLarge => 400,
///         ErrorKind::Backpressure => 429,
///         _ if error.is_transient() => 503,
///         _ => 500,
///     }
/// }
/// ```
pub struct Error(Box<Inner>);

#[derive(Clone)]
struct Inner {
    kind: ErrorKind,
    message: String,
    field: Option<String>,
    sqlstate: Option<String>,
    background: Background,
}

/// What follows the message of an error. With a hint, it is an error that says so.
#[derive(Debug, Clone, Default)]
struct Background {
    hint: Option<String>,
    /// Whether the hint is PostgreSQL's own, and so a part of the cause, which is the driver's
    /// error.
    is_in_cause: bool,
    cause: Option<Arc<dyn StdError + Send + Sync>>,
}

impl fmt::Display for Background {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.hint.as_deref().unwrap_or_default())
    }
}

impl StdError for Background {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        self.cause.as_deref().map(|cause| cause as _)
    }
}

impl Error {
    /// Creates an error of `kind` with a human-readable message.
    pub(crate) fn new(kind: ErrorKind, message: impl Into<String>) -> Self {
        Self(Box::new(Inner {
            kind,
            message: message.into(),
            field: None,
            sqlstate: None,
            background: Background::default(),
        }))
    }

    /// Creates the error for a sink that this program lacks. If it is one of Postrider's own, the
    /// hint says where to get it.
    #[must_use]
    pub fn missing_sink(kind: SinkKind) -> Self {
        let name = kind.as_str();
        let message = format!("this program was built without the sink `{name}`");
        let error = Self::new(ErrorKind::Configuration, message).with_field("sink");
        if !OPTIONAL_SINKS.contains(&name) {
            return error;
        }

        error.with_hint(format!(
            "install a package, which has every sink: `postrider-server` for pip or npm, the \
             Debian package, the archive or the image; or build with `--features {name}`"
        ))
    }

    /// Adds advice on how to fix the error.
    pub(crate) fn with_hint(mut self, hint: impl Into<String>) -> Self {
        self.0.background.hint = Some(hint.into());
        self.0.background.is_in_cause = false;
        self
    }

    /// Names the database of a fleet in which the error occurred.
    #[cfg(feature = "engine")]
    pub(crate) fn in_database(&self, name: &str) -> Self {
        let named = Self::new(self.kind(), format!("database {name}: {}", self.chain()));
        self.hint().into_iter().fold(named, Self::with_hint)
    }

    /// Names the declaration that the error is about.
    #[cfg(feature = "engine")]
    pub(crate) fn prefixed(mut self, declaration: &str) -> Self {
        self.0.message = format!("{declaration}: {}", self.0.message);
        self
    }

    /// Copies the error, for one of several callers that it concerns.
    #[cfg(feature = "engine")]
    pub(crate) fn duplicate(&self) -> Self {
        Self(self.0.clone())
    }

    /// Adds the name of the rejected input field.
    pub(crate) fn with_field(mut self, field: impl Into<String>) -> Self {
        self.0.field = Some(field.into());
        self
    }

    /// Adds the underlying error.
    pub(crate) fn with_source(
        mut self,
        source: impl Into<Box<dyn StdError + Send + Sync>>,
    ) -> Self {
        self.0.background.cause = Some(Arc::from(source.into()));
        self
    }

    /// Converts a database error, classifying it by SQLSTATE.
    pub(crate) fn from_report(report: Report) -> Self {
        let report = report.reworded();
        let kind = match report.sqlstate.as_deref() {
            None if report.refused => ErrorKind::Database,
            code => kind_of_sqlstate(code),
        };

        let mut error = Self::new(kind, report.message);
        error.0.background.hint = report.hint.filter(|hint| !hint.is_empty());
        error.0.field = report.column.filter(|column| !column.is_empty());
        error.0.sqlstate = report.sqlstate;

        // The driver's error would only repeat what one of Postrider's functions has said.
        let is_own = error.sqlstate().is_some_and(|code| code.starts_with("PR"));
        error.0.background.cause = report.source.filter(|_| !is_own).map(Arc::from);
        error.0.background.is_in_cause = error.0.background.cause.is_some();
        error
    }

    /// Returns the category of the error.
    #[must_use]
    pub fn kind(&self) -> ErrorKind {
        self.0.kind
    }

    /// Returns whose fault the error is.
    #[must_use]
    pub fn blame(&self) -> Blame {
        self.0.kind.blame()
    }

    /// Returns advice on how to fix the error, such as the declared names that resemble a
    /// misspelled one. `Display` does not include it.
    #[must_use]
    pub fn hint(&self) -> Option<&str> {
        self.0.background.hint.as_deref()
    }

    /// Returns the name of the rejected input field, if any.
    #[must_use]
    pub fn field(&self) -> Option<&str> {
        self.0.field.as_deref()
    }

    /// Returns the five-character SQLSTATE, if the error came from PostgreSQL.
    #[must_use]
    pub fn sqlstate(&self) -> Option<&str> {
        self.0.sqlstate.as_deref()
    }

    /// Formats the error and its causes, joined by colons. The causes of a server error are
    /// omitted, because the driver only repeats the server's message.
    #[cfg(feature = "engine")]
    pub(crate) fn chain(&self) -> String {
        let mut text = self.to_string();
        let mut source = self.0.background.source();
        while let Some(cause) = source.filter(|_| self.sqlstate().is_none()) {
            text.push_str(": ");
            text.push_str(&cause.to_string());
            source = cause.source();
        }
        text
    }

    /// Returns whether the server is unreachable or read-only.
    #[cfg(feature = "engine")]
    pub(crate) fn is_server_outage(&self) -> bool {
        self.kind() == ErrorKind::Unreachable || self.sqlstate() == Some("25006")
    }

    /// Returns whether a prepared statement is no longer valid, so that the connection must be
    /// replaced. This happens after a schema is restored, or when a pooler loses or mixes up
    /// prepared statements. A frequent statement whose function was dropped is stale too.
    #[cfg(feature = "engine")]
    pub(crate) fn is_stale_statement(&self) -> bool {
        match self.sqlstate() {
            Some("0A000" | "26000" | "42P05") => true,
            Some("42883") => self.to_string().contains(".frequent_"),
            _ => false,
        }
    }

    /// Returns whether the same call may succeed later: the database was unavailable or overloaded,
    /// or aborted the transaction because of a conflict with another one.
    ///
    /// Repeat the whole transaction, not only the call. [`ErrorKind::Backpressure`] and
    /// [`ErrorKind::Busy`] do not count as transient, although they pass too.
    #[must_use]
    pub fn is_transient(&self) -> bool {
        self.0.kind == ErrorKind::Unreachable
            || matches!(self.sqlstate(), Some("40001" | "40P01" | "55P03" | "25006"))
            || self.sqlstate().is_some_and(|code| code.starts_with("53"))
    }
}

/// The details of a database error, as reported by a driver.
#[derive(Default)]
pub(crate) struct Report {
    /// Whether the server responded, even if the driver does not expose the SQLSTATE.
    pub(crate) refused: bool,
    pub(crate) sqlstate: Option<String>,
    pub(crate) message: String,
    pub(crate) hint: Option<String>,
    pub(crate) column: Option<String>,
    pub(crate) source: Option<Box<dyn StdError + Send + Sync>>,
}

impl Report {
    /// Rewords "stack depth limit exceeded": the cause is the caller's input, so advice about
    /// server settings would mislead.
    fn reworded(mut self) -> Self {
        if self.sqlstate.as_deref() == Some(TOO_DEEP) {
            self.message = "the JSON is nested too deeply for PostgreSQL to parse".to_owned();
            self.hint = None;
        }
        self
    }
}

/// The SQLSTATE for JSON or a JSON path that is nested too deeply.
const TOO_DEEP: &str = "54001";

/// Classifies a SQLSTATE. The `PR…` codes are raised by Postrider's SQL functions.
fn kind_of_sqlstate(sqlstate: Option<&str>) -> ErrorKind {
    match sqlstate {
        None => ErrorKind::Unreachable,
        Some("PR001") => ErrorKind::UndeclaredType,
        Some("PR002") => ErrorKind::Invalid,
        Some("PR003") => ErrorKind::TooLarge,
        Some("PR004") => ErrorKind::IdTaken,
        Some("PR005") => ErrorKind::Stale,
        Some("PR006") => ErrorKind::Bug,
        Some("PR007") => ErrorKind::UndeclaredKind,
        Some("PR009") => ErrorKind::Forgotten,
        Some("PR010") => ErrorKind::Backpressure,
        // Text or JSON that PostgreSQL cannot store: NUL, lone surrogates, numbers out of range,
        // excessive nesting.
        Some(
            "22P02" | "22P05" | "22021" | "22003" | "22007" | "22008" | "22009" | "22015" | "22032"
            | "2203G" | TOO_DEEP,
        ) => ErrorKind::Invalid,
        Some("28000" | "28P01" | "3D000" | "42501") => ErrorKind::Configuration,
        Some("3F000" | "42P01" | "42883" | "42704") => ErrorKind::Schema,
        // The server closed a connection that was idle in a transaction.
        Some("25P03") => ErrorKind::Unreachable,
        Some(code) if code.starts_with("08") || code.starts_with("57P") => ErrorKind::Unreachable,
        Some(_) => ErrorKind::Database,
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.message)
    }
}

impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Error")
            .field("kind", &self.0.kind)
            .field("message", &self.0.message)
            .field("hint", &self.0.background.hint)
            .field("sqlstate", &self.0.sqlstate)
            .field("source", &self.0.background.cause)
            .finish()
    }
}

impl StdError for Error {
    fn source(&self) -> Option<&(dyn StdError + 'static)> {
        let background = &self.0.background;
        let has_own_hint = background.hint.is_some() && !background.is_in_cause;
        if has_own_hint { Some(background) } else { background.source() }
    }
}

impl From<Invalid> for Error {
    fn from(invalid: Invalid) -> Self {
        Self::new(ErrorKind::Invalid, invalid.to_string()).with_field(invalid.field())
    }
}
