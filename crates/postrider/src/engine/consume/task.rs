//! The task that runs one call of a consumer, so that a panic or a blocked thread spares its
//! supervisor.

use std::any::Any;
use std::time::Duration;

use tokio::task::{JoinError, JoinHandle};

use super::call::{CallContext, CallExit, CallResult, StopReason};

/// How long to wait for a stopped consumer to exit. The wait applies if it awaits the request to
/// stop (so it can clean up), or if it must not overlap with the next attempt.
pub(crate) const STOP_GRACE: Duration = Duration::from_secs(5);

/// A call in its task.
pub(super) struct CallTask {
    /// `None` once the task's exit was seen.
    handle: Option<JoinHandle<CallResult>>,
    returned: Option<CallResult>,
}

impl CallTask {
    pub(super) fn spawn(call: impl Future<Output = CallResult> + Send + 'static) -> Self {
        Self { handle: Some(tokio::spawn(call)), returned: None }
    }

    pub(super) fn has_exited(&self) -> bool {
        self.handle.as_ref().is_none_or(JoinHandle::is_finished)
    }

    /// Waits for the task to exit, and keeps what it returns. Only the first wait that ends tells
    /// how the task exited; later ones return at once.
    pub(super) async fn exit(&mut self) -> CallExit {
        let Some(handle) = &mut self.handle else { return CallExit::Returned };
        let joined = handle.await;
        self.handle = None;

        match joined.map_err(JoinError::try_into_panic) {
            Ok(result) => {
                self.returned = Some(result);
                CallExit::Returned
            }
            Err(Ok(panic)) => CallExit::Panicked(message_of(&*panic)),
            Err(Err(_aborted)) => CallExit::Stopped(StopReason::Shutdown),
        }
    }

    /// Waits for the task to exit, but no longer than [`STOP_GRACE`], because a task that blocks
    /// its thread cannot be ended.
    pub(super) async fn exit_within_grace(&mut self) {
        if self.handle.is_some() {
            let _ = tokio::time::timeout(STOP_GRACE, self.exit()).await;
        }
    }

    /// Drops the call's future at its next `await`.
    pub(super) fn abort(&self) {
        if let Some(handle) = &self.handle {
            handle.abort();
        }
    }

    /// Takes what the call returned or, if it did not return, what it saved in `context`.
    pub(super) async fn take_result(&mut self, context: &CallContext) -> CallResult {
        if self.has_exited() {
            self.exit().await;
        }
        if let Some(result) = self.returned.take().or_else(|| context.take_saved()) {
            return result;
        }

        // The consumer has just taken its saved results, and is returning them on another thread.
        self.exit_within_grace().await;
        self.returned.take().unwrap_or_default()
    }
}

fn message_of(panic: &(dyn Any + Send)) -> String {
    let formatted = panic.downcast_ref::<String>().map(String::as_str);
    let message = formatted.or_else(|| panic.downcast_ref::<&str>().copied());
    message.unwrap_or("no message").to_owned()
}
