//! The signals that stop a run. A signal that arrives between two waits is not lost.

use tokio::signal::unix::{Signal, SignalKind, signal};

/// Listeners for SIGINT, SIGTERM and SIGHUP.
pub(crate) struct Signals([Signal; 3]);

impl Signals {
    /// Installs the handlers, so that these signals no longer terminate the process.
    pub(crate) fn new() -> std::io::Result<Self> {
        let [a, b, c] = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()];
        Ok(Self([signal(a)?, signal(b)?, signal(c)?]))
    }

    /// Waits for the next signal.
    pub(crate) async fn any(&mut self) {
        let [a, b, c] = &mut self.0;
        tokio::select! {
            _ = a.recv() => {}
            _ = b.recv() => {}
            _ = c.recv() => {}
        }
    }
}
