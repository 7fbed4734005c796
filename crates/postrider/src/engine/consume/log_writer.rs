//! Sends the output of a Rust logger to the log of the job whose handler is writing it.

use std::io;
use std::sync::Arc;

use super::checkpoints::Checkpoints;
use crate::LogLevel;

tokio::task_local! {
    /// The run of the handler that this task is polling.
    static RUN: Arc<Checkpoints>;
}

/// Appends each write as a line to the log of the job whose handler makes it, and ignores all other
/// writes, also those of tasks that the handler has spawned. The line has the level `info`.
///
/// With `tracing-subscriber`, add the layer
/// `fmt::layer().with_ansi(false).without_time().with_writer(JobLogWriter::default)`.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct JobLogWriter;

impl io::Write for JobLogWriter {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        let append = |run: &Arc<Checkpoints>| {
            let json = serde_json::to_string(String::from_utf8_lossy(line).trim()).ok();
            run.append_log(Some(LogLevel::Info), json.as_deref());
        };

        // Outside a handler there is no log.
        let _ = RUN.try_with(append);
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Calls a handler so that a [`JobLogWriter`] finds its run.
pub(super) fn logging_to<F: Future>(
    run: &Arc<Checkpoints>,
    handler: F,
) -> impl Future<Output = F::Output> + use<F> {
    RUN.scope(Arc::clone(run), handler)
}
