//! Recording in diesel-async transactions.
//!
//! Diesel does not expose the SQLSTATE. It is reconstructed from Diesel's error kind, or from the
//! constraint name, in which Postrider's functions repeat it. Other server errors become
//! [`ErrorKind::Database`](crate::ErrorKind) without a SQLSTATE.
//!
//! The connection may cache the prepared statement, so its first call takes two round trips and
//! later calls take one.

use diesel::pg::Pg;
use diesel::query_builder::{AstPass, Query, QueryFragment, QueryId};
use diesel::result::{DatabaseErrorKind, Error as DieselError, QueryResult};
use diesel::sql_types::{Nullable, Text};
use diesel_async::AsyncPgConnection;
use diesel_async::methods::LoadQuery;
use futures_util::TryStreamExt as _;

use super::{Transaction, TransactionError};

/// Inside the closure of `connection.transaction(…)`, calls join that transaction. Outside it, each
/// call commits separately.
///
/// Diesel hides most SQLSTATEs. Postrider's own errors keep their kinds, but a missing schema, a
/// missing privilege or a deadlock is [`Database`](crate::ErrorKind::Database) without a SQLSTATE,
/// and does not count as transient.
///
/// ```no_run
/// use diesel_async::{AsyncConnection, AsyncPgConnection, RunQueryDsl};
/// # async fn example(connection: &mut AsyncPgConnection, event: postrider::NewEvent)
/// # -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
/// connection
///     .transaction::<(), Box<dyn std::error::Error + Send + Sync>, _>(async |connection| {
///         diesel::sql_query("insert into orders (id) values (42)").execute(connection).await?;
///         postrider::Recorder::default().record(connection, &event).await?;
///         Ok(())
///     })
///     .await?;
/// # Ok(())
/// # }
/// ```
impl Transaction for AsyncPgConnection {
    async fn call(
        &mut self,
        sql: &str,
        params: &[Option<&str>],
    ) -> Result<Option<String>, TransactionError> {
        // From Diesel 2.4, `get_result` needs a trait that Diesel 2.3 lacks.
        let rows =
            LoadQuery::<_, Option<String>>::internal_load(Call { sql, params }, self).await?;
        Ok(Box::pin(rows).try_next().await?.ok_or(DieselError::NotFound)?)
    }
}

/// A function call as a Diesel query. `sql_query` would work, but Diesel never caches it, so it
/// takes two round trips every time.
struct Call<'a> {
    sql: &'a str,
    params: &'a [Option<&'a str>],
}

impl QueryFragment<Pg> for Call<'_> {
    fn walk_ast<'b>(&'b self, mut out: AstPass<'_, 'b, Pg>) -> QueryResult<()> {
        // Diesel writes the placeholders itself, starting at `$1`. Each replaces identical text, so
        // the statement is unchanged.
        let mut rest = self.sql;
        for (number, text) in (1..).zip(self.params) {
            let (before, after) = rest.split_once(&format!("${number}")).ok_or_else(|| {
                let problem = format!("placeholder ${number} is missing or out of order");
                DieselError::QueryBuilderError(problem.into())
            })?;

            out.push_sql(before);
            out.push_bind_param::<Nullable<Text>, _>(text)?;
            rest = after;
        }

        out.push_sql(rest);
        Ok(())
    }
}

impl Query for Call<'_> {
    type SqlType = Nullable<Text>;
}

/// The text identifies the statement: it differs by schema.
impl QueryId for Call<'_> {
    type QueryId = ();

    const HAS_STATIC_QUERY_ID: bool = false;
}

impl From<DieselError> for TransactionError {
    fn from(error: DieselError) -> Self {
        let converted = match &error {
            DieselError::DatabaseError(
                DatabaseErrorKind::UnableToSendCommand | DatabaseErrorKind::ClosedConnection,
                _,
            ) => Self::new("the connection to PostgreSQL broke"),
            DieselError::DatabaseError(kind, info) => {
                let own = info.constraint_name().filter(|name| name.starts_with("PR"));
                let report = Self::refused(info.message()).hint(info.hint());
                let report = report.column(info.column_name());
                match own.or_else(|| sqlstate_of(kind)) {
                    Some(code) => report.sqlstate(code),
                    None => report,
                }
            }
            DieselError::NotFound => Self::refused("the function returned no row"),
            DieselError::BrokenTransactionManager => {
                Self::new("the connection is in a transaction that could not be ended")
            }
            _ => Self::refused("diesel could not run the statement"),
        };
        converted.source(error)
    }
}

/// Returns the SQLSTATE of an error kind that corresponds to exactly one.
fn sqlstate_of(kind: &DatabaseErrorKind) -> Option<&'static str> {
    match kind {
        DatabaseErrorKind::UniqueViolation => Some("23505"),
        DatabaseErrorKind::ForeignKeyViolation => Some("23503"),
        DatabaseErrorKind::RestrictViolation => Some("23001"),
        DatabaseErrorKind::NotNullViolation => Some("23502"),
        DatabaseErrorKind::CheckViolation => Some("23514"),
        DatabaseErrorKind::ExclusionViolation => Some("23P01"),
        DatabaseErrorKind::SerializationFailure => Some("40001"),
        DatabaseErrorKind::ReadOnlyTransaction => Some("25006"),
        _ => None,
    }
}
