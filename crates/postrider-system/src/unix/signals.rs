//! Signals to this process. One that arrives between two waits is not lost.

use std::io;

use tokio::signal::unix::{Signal, SignalKind, signal};

/// Listeners for SIGINT and SIGTERM, which replace their default action.
#[derive(Debug)]
pub struct StopSignals {
    interrupt: Signal,
    terminate: Signal,
    hangup: Option<Signal>,
}

impl StopSignals {
    /// Starts to listen.
    ///
    /// # Errors
    /// If a handler cannot be installed.
    pub fn new() -> io::Result<Self> {
        Ok(Self {
            interrupt: signal(SignalKind::interrupt())?,
            terminate: signal(SignalKind::terminate())?,
            hangup: None,
        })
    }

    /// Starts to listen, also for the SIGHUP of a terminal that closes.
    ///
    /// # Errors
    /// If a handler cannot be installed.
    pub fn with_hangup() -> io::Result<Self> {
        Ok(Self { hangup: Some(signal(SignalKind::hangup())?), ..Self::new()? })
    }

    /// Waits for the next signal.
    pub async fn next(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
            Some(()) = async { self.hangup.as_mut()?.recv().await } => {}
        }
    }
}

/// A listener for SIGHUP, which asks a server to read its configuration again.
#[derive(Debug)]
pub struct ReloadSignal(Signal);

impl ReloadSignal {
    /// Starts to listen, if that is possible.
    #[must_use]
    pub fn listen() -> Option<Self> {
        signal(SignalKind::hangup()).ok().map(Self)
    }

    /// Waits for the next signal. Returns `None` if no more can come.
    pub async fn next(&mut self) -> Option<()> {
        self.0.recv().await
    }
}
