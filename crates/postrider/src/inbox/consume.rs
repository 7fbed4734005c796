//! Consuming one event: mark, work, commit, acknowledge, in that order.
//!
//! After a failure or crash at any point, the event is unacknowledged and is delivered again. The
//! mark then shows whether the work was committed.

use std::future::Future;

use super::{Inbox, Received};
use crate::{Error, Transaction, TransactionError};

/// A connection in which [`Inbox::consume`] can begin a transaction: `tokio_postgres::Client`, and
/// `sqlx::PgConnection` behind the `sqlx` feature.
pub trait Connection: Send + 'static {
    /// The transaction type, which must roll back when dropped.
    type Transaction<'a>: Transaction;

    /// Begins a transaction.
    fn begin(
        &mut self,
    ) -> impl Future<Output = Result<Self::Transaction<'_>, TransactionError>> + Send;

    /// Commits a transaction.
    fn commit(
        transaction: Self::Transaction<'_>,
    ) -> impl Future<Output = Result<(), TransactionError>> + Send;
}

/// The result of consuming an event. The event is acknowledged in both cases.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Consumed {
    /// This call did the work.
    Applied,
    /// The work had already been done.
    AppliedBefore,
}

impl Inbox {
    /// Marks an event and runs `work` in one transaction, skipping the work if the event was
    /// already applied. Then calls `acknowledge` to notify the sender.
    ///
    /// Side effects outside the database belong in neither closure. Perform them before this call,
    /// with the event id as idempotency key, so that they are retried until they succeed.
    ///
    /// ```no_run
    /// # async fn acknowledge() -> Result<(), postrider::Error> { Ok(()) }
    /// # async fn example(client: &mut tokio_postgres::Client, event: &postrider::Event)
    /// # -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    /// type AnyError = Box<dyn std::error::Error + Send + Sync>;
    /// let inbox = postrider::Inbox::new("billing.ledger")?;
    /// let work = async |transaction: &mut tokio_postgres::Transaction<'_>| {
    ///     transaction.execute("insert into ledger (event_id) values ($1)", &[&event.id]).await?;
    ///     Ok::<(), AnyError>(())
    /// };
    /// inbox.consume(client, event, work, async || Ok(acknowledge().await?)).await?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// Any error of [`Inbox::first_time`], `work` or `acknowledge`. If `acknowledge` fails, the
    /// work is already committed.
    pub async fn consume<'a, C, W, A, E>(
        &self,
        connection: &mut C,
        event: impl Into<Received<'a>> + Send,
        work: W,
        acknowledge: A,
    ) -> Result<Consumed, E>
    where
        C: Connection,
        W: AsyncFnOnce(&mut C::Transaction<'_>) -> Result<(), E>,
        A: AsyncFnOnce() -> Result<(), E>,
        E: From<Error>,
    {
        let mut transaction = connection.begin().await.map_err(Error::from)?;
        let consumed = if self.first_time(&mut transaction, event).await? {
            work(&mut transaction).await?;
            Consumed::Applied
        } else {
            Consumed::AppliedBefore
        };
        C::commit(transaction).await.map_err(Error::from)?;

        acknowledge().await?;
        Ok(consumed)
    }
}

#[cfg(feature = "tokio-postgres")]
impl Connection for tokio_postgres::Client {
    type Transaction<'a> = tokio_postgres::Transaction<'a>;

    async fn begin(&mut self) -> Result<Self::Transaction<'_>, TransactionError> {
        Ok(self.transaction().await?)
    }

    async fn commit(transaction: Self::Transaction<'_>) -> Result<(), TransactionError> {
        Ok(transaction.commit().await?)
    }
}

#[cfg(feature = "sqlx")]
impl Connection for sqlx::PgConnection {
    type Transaction<'a> = sqlx::Transaction<'a, sqlx::Postgres>;

    async fn begin(&mut self) -> Result<Self::Transaction<'_>, TransactionError> {
        Ok(sqlx::Connection::begin(self).await?)
    }

    async fn commit(transaction: Self::Transaction<'_>) -> Result<(), TransactionError> {
        Ok(transaction.commit().await?)
    }
}
