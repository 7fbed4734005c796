//! Several statements in one transaction and one round trip.

use futures_util::future::{join, join_all};
use tokio_postgres::Row;

use super::{Param, Store};
use crate::Error;
use crate::sql::Statement;

impl Store {
    /// Runs statements in one transaction and one round trip. When one fails the server turns the
    /// commit into a rollback, so nothing needs to be taken back.
    pub(super) async fn together(
        &self,
        asked: &[(&Statement, &[Param<'_>])],
    ) -> Result<Vec<Vec<Row>>, Error> {
        let answers = self.together_once(asked).await;
        if super::is_spoiled(&answers) { self.together_once(asked).await } else { answers }
    }

    async fn together_once(
        &self,
        asked: &[(&Statement, &[Param<'_>])],
    ) -> Result<Vec<Vec<Row>>, Error> {
        let connection = self.connection().await?;
        // Prepared before anything is sent: a statement that had to be prepared on the way would be
        // overtaken by the commit.
        let mut ready = Vec::with_capacity(asked.len());
        for (statement, _) in asked {
            ready.push(self.ready(&connection, statement).await?);
        }
        let running = ready
            .iter()
            .zip(asked)
            .map(|(ready, (_, params))| self.run_ready(&connection, ready, params));
        let (begun, (answers, committed)) = join(
            self.command(&connection, self.opening()),
            join(join_all(running), self.command(&connection, super::COMMIT)),
        )
        .await;
        begun?;
        // The first that failed is the reason: the others only say that the transaction is aborted.
        let answers = answers.into_iter().collect::<Result<Vec<_>, _>>()?;
        committed?;
        Ok(answers)
    }
}
