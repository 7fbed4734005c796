//! The threads on which streams call their sinks.
//!
//! A key's next event waits for the last one's acknowledgement, so a stream makes thousands of
//! small calls a second. Each passes through three tasks: the stream's, the call's and that of the
//! client's connection. On a runtime with several threads, waking those costs more than the call.
//! So a stream stays on one thread, with the tasks that it starts.
//!
//! The threads last as long as the process, because a sink's connection may outlive any session.

use std::num::NonZeroUsize;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{LazyLock, OnceLock};
use std::thread;

use tokio::runtime::{Builder, Handle};

/// The most threads. There is one for each core, and each starts when a stream first needs it.
const THREADS_MAX: usize = 16;

static THREADS: LazyLock<Vec<OnceLock<Option<Handle>>>> = LazyLock::new(|| {
    let cores = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    vec![OnceLock::new(); cores.min(THREADS_MAX)]
});
static NEXT: AtomicUsize = AtomicUsize::new(0);

/// Returns the runtime of the next thread in turn, or the current one if that cannot be started.
pub(super) fn next() -> Handle {
    let thread = &THREADS[NEXT.fetch_add(1, Ordering::Relaxed) % THREADS.len()];
    let started = thread.get_or_init(|| {
        start().inspect_err(|error| tracing::warn!(%error, "cannot start a thread for sinks")).ok()
    });
    started.clone().unwrap_or_else(Handle::current)
}

fn start() -> std::io::Result<Handle> {
    // The thread builds the runtime, because a task must not drop one if spawning fails.
    let (sender, receiver) = std::sync::mpsc::channel();
    let run = move || match Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => {
            let _ = sender.send(Ok(runtime.handle().clone()));
            runtime.block_on(std::future::pending::<()>());
        }
        Err(error) => _ = sender.send(Err(error)),
    };

    thread::Builder::new().name("postrider-sink".to_owned()).spawn(run)?;
    receiver.recv().map_err(std::io::Error::other)?
}
