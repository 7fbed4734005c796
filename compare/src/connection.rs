//! The application's own statements, on either version of sqlx.

use anyhow::Result;

/// A connection of the application that produces jobs.
pub trait Connection: Sized + Send + 'static {
    /// Connects.
    fn open(url: &str) -> impl Future<Output = Result<Self>> + Send;

    /// Runs statements without parameters.
    fn run(&mut self, sql: &'static str) -> impl Future<Output = Result<()>> + Send;

    /// Runs a prepared statement with one parameter.
    fn insert(&mut self, sql: &'static str, value: &str)
    -> impl Future<Output = Result<()>> + Send;
}

macro_rules! connection {
    ($sqlx:ident) => {
        impl Connection for $sqlx::PgConnection {
            async fn open(url: &str) -> Result<Self> {
                Ok(<Self as $sqlx::Connection>::connect(url).await?)
            }

            async fn run(&mut self, sql: &'static str) -> Result<()> {
                $sqlx::Executor::execute(self, sql).await?;
                Ok(())
            }

            async fn insert(&mut self, sql: &'static str, value: &str) -> Result<()> {
                $sqlx::query(sql).bind(value).execute(self).await?;
                Ok(())
            }
        }
    };
}

connection!(sqlx);
connection!(sqlx08);
