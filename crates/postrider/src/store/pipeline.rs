//! Several statements in one transaction and one round trip.

use futures_util::future::{BoxFuture, join, join_all};
use tokio_postgres::Row;

use super::{PooledConnection, Ready, Store};
use crate::Error;
use crate::sql::Query;

impl Store {
    /// Runs statements in one transaction and one round trip. If a statement fails, the server
    /// turns the commit into a rollback.
    pub(super) fn together<'a>(
        &'a self,
        queries: &'a [Query<'a>],
    ) -> BoxFuture<'a, Result<Vec<Vec<Row>>, Error>> {
        Box::pin(async move {
            let answers = self.together_once(queries).await;
            if super::is_invalidated(&answers) {
                self.together_once(queries).await
            } else {
                answers
            }
        })
    }

    /// Runs statements as [`Store::together`] does, but a single one without `begin` and `commit`.
    pub(super) async fn alone_or_together(
        &self,
        queries: &[Query<'_>],
    ) -> Result<Vec<Vec<Row>>, Error> {
        match queries {
            [only] => Ok(vec![self.query(only.clone()).await?]),
            _ => self.together(queries).await,
        }
    }

    pub(super) async fn together_once(
        &self,
        queries: &[Query<'_>],
    ) -> Result<Vec<Vec<Row>>, Error> {
        let connection = self.connection().await?;

        // Prepare first: a statement that still needed preparing would be sent after the commit.
        let mut ready = Vec::with_capacity(queries.len());
        for query in queries {
            ready.push(self.ready(&connection, query).await?);
        }

        self.transact(&connection, &ready).await
    }

    /// Sends statements that are ready as one transaction, all at the first poll.
    pub(super) async fn transact(
        &self,
        connection: &PooledConnection,
        ready: &[Ready<'_>],
    ) -> Result<Vec<Vec<Row>>, Error> {
        let running = ready.iter().map(|ready| self.run_ready(connection, ready));
        let (begun, (answers, committed)) = join(
            self.command(connection, self.opening()),
            join(join_all(running), self.command(connection, super::COMMIT)),
        )
        .await;

        begun?;
        // Report the first error; later errors only say that the transaction is aborted.
        let answers = answers.into_iter().collect::<Result<Vec<_>, _>>()?;
        committed?;
        Ok(answers)
    }
}
