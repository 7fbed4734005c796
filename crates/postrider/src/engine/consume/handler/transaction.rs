//! The sqlx transaction that a handler gets, and in which its job is completed.
//!
//! It comes from the application's pool, and so has that pool's role and settings. At most half of
//! the pool is lent at once. The rest serves the application, and handlers that need a second
//! connection while they hold one.

use std::fmt;
use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::Duration;

use sqlx::{AssertSqlSafe, PgConnection, PgPool, Postgres};
use tokio::sync::{Mutex, OwnedMutexGuard, OwnedSemaphorePermit, Semaphore};

use super::super::call::CallContext;
use super::super::task::STOP_GRACE;
use super::input::{HandlerOutput, RawInput};
use crate::{Transaction, TransactionError};

const STILL_OPEN: &str = "the engine takes the transaction only when no handler has it";

/// A transaction of your sqlx pool that also completes the job. A handler that takes one as a
/// parameter makes its writes exactly once.
///
/// The engine commits when the handler returns its output, and rolls back after an error. Such a
/// handler has no steps, sleeps or waits. In a workflow, write with
/// [`run_in`](crate::Workflow::run_in).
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
pub struct JobTransaction(OwnedMutexGuard<Loan>);

impl Deref for JobTransaction {
    type Target = PgConnection;

    fn deref(&self) -> &PgConnection {
        self.0.transaction.as_ref().expect(STILL_OPEN)
    }
}

impl DerefMut for JobTransaction {
    fn deref_mut(&mut self) -> &mut PgConnection {
        self.0.transaction.as_mut().expect(STILL_OPEN)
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
        PgConnection::call(self, sql, params).await
    }
}

/// An open transaction, and its share of the pool.
struct Loan {
    /// `None` once the engine has taken it for the commit.
    transaction: Option<sqlx::Transaction<'static, Postgres>>,
    slot: Arc<OwnedSemaphorePermit>,
}

impl Drop for Loan {
    /// Keeps the slot until the rollback, which waits for a statement that a timeout has left.
    fn drop(&mut self) {
        let Some(transaction) = self.transaction.take() else { return };
        let Ok(runtime) = tokio::runtime::Handle::try_current() else { return };

        let slot = Arc::clone(&self.slot);
        runtime.spawn(async move {
            // If this fails, the connection is broken, and the server has rolled back.
            drop(transaction.rollback().await);
            drop(slot);
        });
    }
}

/// Begins the transactions of an engine's handlers.
pub(super) struct Lender {
    pool: PgPool,
    slots: Arc<Semaphore>,
}

impl Lender {
    pub(super) fn new(pool: &PgPool) -> Self {
        let half = (pool.options().get_max_connections() / 2).max(1);
        Self { pool: pool.clone(), slots: Arc::new(Semaphore::new(half as usize)) }
    }

    /// Calls `work` with a transaction, completes the jobs of `input` in it, and commits. Returns
    /// the output of a handler that has completed its job itself, which may have been dropped.
    pub(super) async fn complete_in<Fut: Future<Output = HandlerOutput>>(
        &self,
        input: RawInput,
        context: &CallContext,
        timeout: Duration,
        work: impl FnOnce(RawInput, JobTransaction) -> Fut,
    ) -> HandlerOutput {
        let slot = context.without_timeout(Arc::clone(&self.slots).acquire_owned()).await?;
        let transaction = self.pool.begin_with(begin_for(timeout + STOP_GRACE)).await?;
        let loan = Loan { transaction: Some(transaction), slot: Arc::new(slot) };
        let shared = Arc::new(Mutex::new(loan));

        let lent = JobTransaction(Arc::clone(&shared).lock_owned().await);
        let output = work(input.clone(), lent).await?;
        let kept = "the handler has returned, but something still has its transaction";
        let mut loan = Arc::into_inner(shared).ok_or(kept)?.into_inner();

        let mut is_completed = false;
        context.save(|saved| is_completed = saved.is_completed(0));
        let transaction = loan.transaction.as_mut().expect(STILL_OPEN);
        match &input {
            RawInput::Batch(batch) => batch.complete(transaction).await?,
            _ if is_completed => {}
            RawInput::Job(job) => job.complete_with(transaction, output.as_deref()).await?,
            RawInput::Delivery(delivery) => delivery.complete(transaction).await?,
        }

        loan.transaction.take().expect(STILL_OPEN).commit().await?;
        Ok(output.filter(|_| is_completed))
    }
}

/// Begins a transaction that the server ends if it idles, or runs one statement, for longer than
/// its handler may take. A shorter `statement_timeout` of the pool stays.
fn begin_for(longest: Duration) -> AssertSqlSafe<String> {
    let ms = longest.as_millis();
    AssertSqlSafe(format!(
        // tidy: sql — sqlx takes the beginning of a transaction as one text, without parameters
        "begin;
        set local idle_in_transaction_session_timeout = {ms};
        select pg_catalog.set_config('statement_timeout', '{ms}', true)
        where pg_catalog.current_setting('statement_timeout')::interval
          not between '1 ms' and '{ms} ms'"
    ))
}
