//! The sqlx transaction that a handler gets, and in which its job is completed.
//!
//! It comes from the application's pool, and so has that pool's role and settings. At most half of
//! the pool is lent at once. The rest serves the application, and handlers that need a second
//! connection while they hold one.

use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::Duration;

use postrider_core::HandlerError;
use serde_json::value::RawValue;
use sqlx::{AssertSqlSafe, PgConnection, PgPool, Postgres};
use tokio::sync::{Mutex, OwnedMutexGuard, Semaphore};

use super::super::call::CallContext;
use super::super::task::STOP_GRACE;
use super::input::RawInput;
use crate::{Transaction, TransactionError};

type SqlxTransaction = sqlx::Transaction<'static, Postgres>;

/// A transaction of your sqlx pool that also completes the job. A handler that takes one as a
/// parameter makes its writes exactly once.
///
/// The engine commits when the handler returns its output, and rolls back after an error. Such a
/// handler cannot sleep, wait, or give a step attempts of its own.
///
/// ```no_run
/// # use postrider::prelude::*;
/// # #[derive(serde::Serialize, serde::Deserialize, TypedEvent)]
/// # #[event(type = "order.paid")]
/// # struct OrderPaid { amount: i64 }
/// async fn book(paid: Delivery<OrderPaid>, mut tx: JobTransaction) -> sqlx::Result<()> {
///     let insert = sqlx::query("insert into ledger (amount) values ($1)");
///     insert.bind(paid.data.amount).execute(&mut *tx).await?;
///     Ok(())
/// }
///
/// # fn example(pool: &sqlx::PgPool) {
/// let builder = Engine::with_pool(pool).subscription("ledger", book);
/// # }
/// ```
///
/// The pool is the engine's [state](crate::EngineBuilder::state) of the type `PgPool`, and its role
/// needs the privileges of an `engine`. Handlers use at most half of its connections at once. The
/// others wait, which does not count towards their timeout.
pub struct JobTransaction(OwnedMutexGuard<SqlxTransaction>);

impl Deref for JobTransaction {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        &self.0
    }
}

impl DerefMut for JobTransaction {
    fn deref_mut(&mut self) -> &mut PgConnection {
        &mut self.0
    }
}

impl fmt::Debug for JobTransaction {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("JobTransaction").finish_non_exhaustive()
    }
}

impl Transaction for JobTransaction {
    async fn call(
        &mut self,
        sql: &str,
        params: &[Option<&str>],
    ) -> Result<Option<String>, TransactionError> {
        self.0.call(sql, params).await
    }
}

/// Begins the transactions of an engine's handlers.
pub(super) struct Lender {
    pool: PgPool,
    slots: Semaphore,
}

impl Lender {
    pub(super) fn new(pool: &PgPool) -> Self {
        let half = (pool.options().get_max_connections() / 2).max(1);
        Self { pool: pool.clone(), slots: Semaphore::new(half as usize) }
    }

    /// Calls `work` with a transaction, completes the jobs of `input` in it, and commits.
    pub(super) async fn complete_in<Fut>(
        &self,
        input: RawInput,
        context: &CallContext,
        timeout: Duration,
        work: impl FnOnce(RawInput, JobTransaction) -> Fut,
    ) -> Result<(), HandlerError>
    where
        Fut: Future<Output = Result<Option<Box<RawValue>>, HandlerError>>,
    {
        let _slot = context.without_timeout(self.slots.acquire()).await?;

        // The server ends the transaction of a frozen process, which may have locked its job.
        let idle_ms = (timeout + STOP_GRACE).as_millis();
        let begin = format!("begin; set local idle_in_transaction_session_timeout = {idle_ms}");
        let shared = Arc::new(Mutex::new(self.pool.begin_with(AssertSqlSafe(begin)).await?));

        let lent = JobTransaction(Arc::clone(&shared).lock_owned().await);
        let output = work(input.clone(), lent).await?;
        let kept = "the handler has returned, but something still has its transaction";
        let mut transaction = Arc::into_inner(shared).ok_or(kept)?.into_inner();

        // The handler may have called `complete` itself.
        let mut is_completed = false;
        context.save(|saved| is_completed = saved.is_completed(0));
        match &input {
            RawInput::Batch(batch) => batch.complete(&mut transaction).await?,
            _ if is_completed => {}
            RawInput::Job(job) => job.complete_with(&mut transaction, output.as_deref()).await?,
            RawInput::Delivery(delivery) => delivery.complete(&mut transaction).await?,
        }
        Ok(transaction.commit().await?)
    }
}
