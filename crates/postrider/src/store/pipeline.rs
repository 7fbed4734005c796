//! Several statements in one transaction and one round trip.

use futures_util::future::{BoxFuture, join, join_all};
use tokio_postgres::Row;
use tokio_postgres::types::ToSql;

use super::{Param, Store};
use crate::Error;
use crate::sql::Statement;

/// A statement with its parameters, to be run in the transaction of another.
pub(crate) struct Call<'a> {
    pub(super) statement: &'a Statement,
    pub(super) values: Vec<Box<dyn ToSql + Send + Sync>>,
}

impl Call<'_> {
    pub(super) fn params(&self) -> Vec<Param<'_>> {
        self.values.iter().map(|value| &**value as Param<'_>).collect()
    }
}

impl Store {
    /// Runs a call in its own transaction.
    pub(crate) async fn call(&self, call: &Call<'_>) -> Result<Vec<Row>, Error> {
        self.query(call.statement, &call.params()).await
    }

    /// Runs statements in one transaction and one round trip. If a statement fails, the server
    /// turns the commit into a rollback.
    pub(super) fn together<'a>(
        &'a self,
        batch: &'a [(&'a Statement, &'a [Param<'a>])],
    ) -> BoxFuture<'a, Result<Vec<Vec<Row>>, Error>> {
        Box::pin(async move {
            let answers = self.together_once(batch).await;
            if super::is_invalidated(&answers) { self.together_once(batch).await } else { answers }
        })
    }

    pub(super) async fn together_once(
        &self,
        batch: &[(&Statement, &[Param<'_>])],
    ) -> Result<Vec<Vec<Row>>, Error> {
        let connection = self.connection().await?;
        // Prepare first: a statement that still needed preparing would be sent after the commit.
        let mut ready = Vec::with_capacity(batch.len());
        for (statement, _) in batch {
            ready.push(self.ready(&connection, statement).await?);
        }
        let running = ready
            .iter()
            .zip(batch)
            .map(|(ready, (_, params))| self.run_ready(&connection, ready, params));
        let (begun, (answers, committed)) = join(
            self.command(&connection, self.opening()),
            join(join_all(running), self.command(&connection, super::COMMIT)),
        )
        .await;
        begun?;
        // Report the first error; later errors only say that the transaction is aborted.
        let answers = answers.into_iter().collect::<Result<Vec<_>, _>>()?;
        committed?;
        Ok(answers)
    }
}
