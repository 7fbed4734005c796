//! Recording in tokio-postgres transactions.
//!
//! Parse, bind and execute are sent together for an unnamed statement, so a call takes one round
//! trip and works behind transaction poolers.

use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, GenericClient, Row, Transaction as PgTransaction};

use super::{Transaction, TransactionError};

impl Transaction for PgTransaction<'_> {
    async fn call(
        &mut self,
        sql: &str,
        params: &[Option<&str>],
    ) -> Result<Option<String>, TransactionError> {
        call_on(self, sql, params).await
    }
}

/// For the transaction that the engine gives a handler; pass `&mut &*transaction`.
impl Transaction for &PgTransaction<'_> {
    async fn call(
        &mut self,
        sql: &str,
        params: &[Option<&str>],
    ) -> Result<Option<String>, TransactionError> {
        call_on(*self, sql, params).await
    }
}

/// Outside an explicit transaction, each call commits separately.
impl Transaction for Client {
    async fn call(
        &mut self,
        sql: &str,
        params: &[Option<&str>],
    ) -> Result<Option<String>, TransactionError> {
        call_on(self, sql, params).await
    }
}

/// Calls a function on a connection or in a transaction.
pub(crate) async fn call_on<C: GenericClient + Sync>(
    client: &C,
    sql: &str,
    params: &[Option<&str>],
) -> Result<Option<String>, TransactionError> {
    let typed: Vec<(&(dyn ToSql + Sync), Type)> =
        params.iter().map(|text| (text as &(dyn ToSql + Sync), Type::TEXT)).collect();
    only_value(&client.query_typed(sql, &typed).await?)
}

/// Returns a function's result.
pub(super) fn only_value(rows: &[Row]) -> Result<Option<String>, TransactionError> {
    let row =
        rows.first().ok_or_else(|| TransactionError::refused("the function returned no row"))?;
    Ok(row.try_get(0)?)
}

impl From<tokio_postgres::Error> for TransactionError {
    fn from(error: tokio_postgres::Error) -> Self {
        let Some(db) = error.as_db_error() else {
            // A failed conversion does not mean that the connection is broken.
            let converted = if is_conversion_error(&error) {
                Self::refused("cannot convert a value passed to or from PostgreSQL")
            } else {
                Self::new("the connection to PostgreSQL broke")
            };
            return converted.source(error);
        };

        // For invalid text or JSON, the detail explains the problem. Other details are omitted,
        // because that of a constraint violation contains the row.
        let is_about_input = db.code().code().starts_with("22");
        let hint = db.hint().or(db.detail().filter(|_| is_about_input));
        let report = Self::new(db.message()).sqlstate(db.code().code()).hint(hint);
        report.column(db.column()).source(error)
    }
}

/// Returns whether the driver failed to convert a value. A broken connection has an I/O error as
/// its source, or no source.
fn is_conversion_error(error: &tokio_postgres::Error) -> bool {
    let text = error.to_string();
    std::error::Error::source(error).is_some()
        && (text.starts_with("error serializing") || text.starts_with("error deserializing"))
}
