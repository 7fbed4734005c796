//! The signals that stop the demo. A signal that arrives between two waits is not lost.

use tokio::signal::unix::{Signal, SignalKind, signal};

use super::failure::Failure;

/// Listeners for SIGINT, SIGTERM and SIGHUP.
pub(super) struct Signals([Signal; 3]);

impl Signals {
    /// Installs the handlers, so that these signals no longer terminate the process.
    pub(super) fn new() -> Result<Self, Failure> {
        let [a, b, c] = [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()];
        Ok(Self([signal(a)?, signal(b)?, signal(c)?]))
    }

    /// Waits for the next signal.
    pub(super) async fn any(&mut self) {
        let [a, b, c] = &mut self.0;
        tokio::select! {
            _ = a.recv() => {}
            _ = b.recv() => {}
            _ = c.recv() => {}
        }
    }
}
