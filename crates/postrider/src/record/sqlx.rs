//! Recording in sqlx transactions.
//!
//! The connection caches the prepared statement, so its first call takes two round trips and later
//! calls take one. With `statement_cache_capacity(0)`, as used behind transaction poolers, every
//! call takes two.

/// Writes the adapter for the version of sqlx that is the crate `$sqlx`. `$trusted` turns a text
/// into what that version takes as a query.
macro_rules! adapter {
    ($sqlx:ident, $trusted:path) => {
        use $sqlx::postgres::{PgDatabaseError, PgRow};
        use $sqlx::{PgConnection, Postgres, Row};

        use crate::record::transaction::{Transaction, TransactionError};

        /// Outside an explicit transaction, each call commits separately.
        impl Transaction for PgConnection {
            async fn call(
                &mut self,
                sql: &str,
                params: &[Option<&str>],
            ) -> Result<Option<String>, TransactionError> {
                // Safe: the text comes from this crate's files, with the schema's name quoted.
                let query = $sqlx::query::<Postgres>($trusted(sql));
                let query = params.iter().fold(query, |query, text| query.bind(*text));
                let row: PgRow = query.fetch_one(self).await?;
                Ok(row.try_get(0)?)
            }
        }

        impl Transaction for $sqlx::Transaction<'_, Postgres> {
            async fn call(
                &mut self,
                sql: &str,
                params: &[Option<&str>],
            ) -> Result<Option<String>, TransactionError> {
                PgConnection::call(self, sql, params).await
            }
        }

        /// Outside an explicit transaction, each call commits separately.
        impl Transaction for $sqlx::pool::PoolConnection<Postgres> {
            async fn call(
                &mut self,
                sql: &str,
                params: &[Option<&str>],
            ) -> Result<Option<String>, TransactionError> {
                PgConnection::call(self, sql, params).await
            }
        }

        impl From<$sqlx::Error> for TransactionError {
            fn from(error: $sqlx::Error) -> Self {
                convert_error(&error).source(error)
            }
        }

        /// Extracts the details of an sqlx error.
        pub(in crate::record) fn convert_error(error: &$sqlx::Error) -> TransactionError {
            match error {
                $sqlx::Error::Database(database) => {
                    let known = database.try_downcast_ref::<PgDatabaseError>();
                    TransactionError::refused(database.message())
                        .sqlstate(database.code().unwrap_or_default())
                        .hint(known.and_then(PgDatabaseError::hint))
                        .column(known.and_then(PgDatabaseError::column))
                }
                $sqlx::Error::RowNotFound => {
                    TransactionError::refused("the function returned no row")
                }
                _ => TransactionError::new("the connection to PostgreSQL broke"),
            }
        }
    };
}

/// SeaORM wraps the errors of this version.
#[cfg(feature = "sqlx")]
pub(super) mod current {
    adapter!(sqlx, sqlx::AssertSqlSafe);
}

#[cfg(feature = "sqlx-0-8")]
mod previous {
    adapter!(sqlx_0_8, std::convert::identity);
}
