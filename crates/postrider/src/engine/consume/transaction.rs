//! The engine's transaction around a handler or a SQL function, which also completes the job.

use std::time::Duration;

use postrider_core::HandlerError;

use super::task::STOP_GRACE;
use crate::store::Store;

/// Runs `work` in an engine transaction and commits on success. The server aborts a transaction
/// that stays idle for longer than the work may take, as happens when the process is frozen.
pub(super) async fn in_transaction(
    store: &Store,
    longest: Duration,
    work: impl AsyncFnOnce(&tokio_postgres::Transaction<'_>) -> Result<(), HandlerError>,
) -> Result<(), HandlerError> {
    let mut connection = store.connection().await?;
    // The connection returns to the pool only after a confirmed commit or rollback.
    let transaction = connection.lend(longest + STOP_GRACE).await?;

    let done = work(&transaction).await;
    match done {
        Ok(()) => transaction.commit().await?,
        Err(error) => {
            if transaction.rollback().await.is_ok() {
                connection.mark_reusable();
            }
            return Err(error);
        }
    }

    connection.mark_reusable();
    Ok(())
}
