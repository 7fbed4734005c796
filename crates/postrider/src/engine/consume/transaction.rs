//! The engine's transaction around a handler or a SQL function, which also completes the job.
//!
//! The commit is sent right behind the last statement, so both take one round trip. If that
//! statement fails, the server turns the commit into a rollback.

use std::pin::pin;
use std::time::Duration;

use futures_util::future::{join, poll_immediate};
use postrider_core::HandlerError;
use serde_json::value::RawValue;
use tokio_postgres::Transaction;

use super::call::CallContext;
use super::task::STOP_GRACE;
use crate::store::{COMMIT, Store};
use crate::{Error, JobLease, Recorder};

/// Runs `work` and then `finish` in an engine transaction, and commits if both succeed. The commit
/// follows as soon as `finish` waits, so that must send all its statements before it does.
///
/// The server aborts a transaction that stays idle for longer than the work may take, as happens
/// when the process is frozen.
pub(super) async fn in_transaction<T>(
    store: &Store,
    longest: Duration,
    work: impl AsyncFnOnce(&Transaction<'_>) -> Result<T, HandlerError>,
    finish: impl AsyncFnOnce(&Transaction<'_>, T) -> Result<(), HandlerError>,
) -> Result<(), HandlerError> {
    let mut connection = store.connection().await?;
    // The connection returns to the pool only after a confirmed commit or rollback.
    let transaction = connection.lend(longest + STOP_GRACE).await?;

    let result = match work(&transaction).await {
        Ok(result) => result,
        Err(error) => {
            if transaction.rollback().await.is_ok() {
                connection.mark_reusable();
            }
            return Err(error);
        }
    };

    let mut has_ended = None;
    let commit = async {
        let answer = transaction.batch_execute(COMMIT).await;
        has_ended = Some(answer.is_ok());
        Ok(answer?)
    };
    let finished = in_one_round_trip(finish(&transaction, result), commit).await;

    if let Some(is_confirmed) = has_ended {
        // It owns nothing, and dropping it would send a rollback after the commit.
        std::mem::forget(transaction);
        if is_confirmed {
            connection.mark_reusable();
        }
    }
    finished
}

/// Completes the only job of a call, as the last statement of [`in_transaction`].
pub(super) async fn complete(
    recorder: &Recorder,
    mut transaction: &Transaction<'_>,
    lease: JobLease,
    output: Option<&RawValue>,
    context: &CallContext,
) -> Result<(), Error> {
    // Unless the server refuses the statement, it may commit even if its answer never arrives.
    context.save(|saved| saved.set_completed(0));
    let completed = recorder.complete(&mut transaction, lease, output).await;

    if completed.as_ref().is_err_and(|error| error.sqlstate().is_some()) {
        context.save(|saved| saved.unset_completed(0));
    }
    completed
}

/// Sends two requests in one round trip, and returns the first error. The driver sends a request
/// when it is first polled. If `first` fails before that, `second` is not sent.
pub(super) async fn in_one_round_trip<T, E>(
    first: impl Future<Output = Result<T, E>>,
    second: impl Future<Output = Result<(), E>>,
) -> Result<(), E> {
    let mut first = pin!(first);
    if let Some(answer) = poll_immediate(&mut first).await {
        answer?;
        return second.await;
    }

    let (first, second) = join(first, second).await;
    first.and(second)
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn the_second_request_does_not_wait_for_the_first_answer_whose_error_comes_first() {
        let (sent, was_sent) = oneshot::channel();
        let first = async { was_sent.await.map_or(Ok(()), Err) };
        let second = async { sent.send("the cause").and(Err("the transaction is aborted")) };
        assert_eq!(in_one_round_trip(first, second).await, Err("the cause"));
    }

    #[tokio::test]
    async fn nothing_follows_a_request_that_was_not_sent() {
        let first = async { Err::<(), _>("cannot encode") };
        let second = async { unreachable!("this would commit") };
        assert_eq!(in_one_round_trip(first, second).await, Err("cannot encode"));
    }
}
