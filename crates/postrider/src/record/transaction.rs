//! The interface between recording and the drivers: an SQL function call with text parameters.
//!
//! A driver only binds the parameters, runs the statement in the caller's transaction, and returns
//! the single text result or a [`TransactionError`].

use std::error::Error as StdError;
use std::fmt;
use std::future::Future;

use crate::Error;
use crate::error::Report;

/// A driver's transaction, reduced to the one operation that Postrider needs.
///
/// Implemented for `tokio_postgres::{Client, Transaction}`, and behind features for the
/// transactions of deadpool-postgres, sqlx, diesel-async and SeaORM. Implement it for your own
/// wrapper by delegating to the inner transaction.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a transaction that Postrider can record in",
    note = "pass `&mut` your driver's transaction; a pool is none, so begin one first",
    note = "turn on the feature of your driver: tokio-postgres, deadpool-postgres, sqlx, \
            sqlx-0-8, diesel-async or sea-orm",
    note = "if that is on, `cargo tree --duplicates` shows whether your driver has another version"
)]
/// A transaction or connection of your PostgreSQL driver, on which a [`Recorder`](crate::Recorder)
/// or an [`Inbox`](crate::Inbox) runs its statement.
///
/// | Cargo feature | Transaction | Connection |
/// |---|---|---|
/// | `tokio-postgres` | `Transaction`, `&Transaction` | `Client` |
/// | `deadpool-postgres` | `Transaction` | `Client` |
/// | `sqlx`, `sqlx-0-8` | `Transaction<'_, Postgres>` | `PgConnection`, `PoolConnection` |
/// | `diesel-async` | `AsyncPgConnection` inside `transaction` | `AsyncPgConnection` |
/// | `sea-orm` | `DatabaseTransaction`, `&DatabaseTransaction` | `DatabaseConnection` |
///
/// **On a connection without an open transaction, each call commits by itself.** The event or job
/// is then not tied to your other writes.
///
/// The calls take `&mut`. If you have only a shared reference to a transaction, as in a handler
/// that runs in the engine's, pass `&mut &*transaction`.
///
/// To use a wrapper type of your own, implement this trait by delegating to the inner transaction.
pub trait Transaction: Send {
    /// Runs `sql` with `params` bound as text, in one round trip if possible, and returns the first
    /// column of the only row. `sql` uses each placeholder once, in order: `$1`, `$2` and so on.
    fn call(
        &mut self,
        sql: &str,
        params: &[Option<&str>],
    ) -> impl Future<Output = Result<Option<String>, TransactionError>> + Send;
}

/// A driver's report of a failed call.
///
/// ```
/// let error = postrider::TransactionError::new("connection closed");
/// assert_eq!(postrider::Error::from(error).kind(), postrider::ErrorKind::Unreachable);
/// ```
pub struct TransactionError(Report);

impl TransactionError {
    /// Creates an error for a broken connection or any other failure with an unknown outcome.
    /// Adding a [`TransactionError::sqlstate`] reclassifies the error by that code.
    pub fn new(message: impl Into<String>) -> Self {
        Self(Report { message: message.into(), ..Report::default() })
    }

    /// Creates an error for a statement that the server rejected. Add the SQLSTATE if the driver
    /// exposes it.
    ///
    /// ```
    /// let error = postrider::TransactionError::refused("duplicate key value");
    /// assert_eq!(postrider::Error::from(error).kind(), postrider::ErrorKind::Database);
    /// ```
    pub fn refused(message: impl Into<String>) -> Self {
        Self(Report { message: message.into(), refused: true, ..Report::default() })
    }

    /// Adds the SQLSTATE that the server reported.
    #[must_use]
    pub fn sqlstate(mut self, code: impl Into<String>) -> Self {
        self.0.sqlstate = Some(code.into());
        self
    }

    /// Adds the server's hint.
    #[must_use]
    pub fn hint(mut self, hint: Option<&str>) -> Self {
        self.0.hint = hint.map(str::to_owned);
        self
    }

    /// Adds the field that the server's error names as its column.
    #[must_use]
    pub fn column(mut self, column: Option<&str>) -> Self {
        self.0.column = column.map(str::to_owned);
        self
    }

    /// Adds the driver's own error.
    #[must_use]
    pub fn source(mut self, source: impl Into<Box<dyn StdError + Send + Sync>>) -> Self {
        self.0.source = Some(source.into());
        self
    }

    /// Returns the SQLSTATE, if the server reported one.
    #[cfg(feature = "engine")]
    pub(crate) fn code(&self) -> Option<&str> {
        self.0.sqlstate.as_deref()
    }
}

impl fmt::Debug for TransactionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TransactionError")
            .field("sqlstate", &self.0.sqlstate)
            .field("message", &self.0.message)
            .finish_non_exhaustive()
    }
}

impl From<TransactionError> for Error {
    fn from(error: TransactionError) -> Self {
        Self::from_report(error.0)
    }
}
