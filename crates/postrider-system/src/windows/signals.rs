//! Console events, which take the place of signals.

use std::io;

use tokio::signal::windows::{
    CtrlBreak, CtrlC, CtrlClose, CtrlShutdown, ctrl_break, ctrl_c, ctrl_close, ctrl_shutdown,
};

/// Listeners for Ctrl-C, Ctrl-Break, a console that closes, and a shutdown. After the last two,
/// Windows ends the process within seconds.
#[derive(Debug)]
pub struct StopSignals(CtrlC, CtrlBreak, CtrlClose, CtrlShutdown);

impl StopSignals {
    /// Starts to listen.
    ///
    /// # Errors
    /// If a handler cannot be installed.
    pub fn new() -> io::Result<Self> {
        Ok(Self(ctrl_c()?, ctrl_break()?, ctrl_close()?, ctrl_shutdown()?))
    }

    /// Starts to listen as [`Self::new`] does, which covers a console that closes.
    ///
    /// # Errors
    /// If a handler cannot be installed.
    pub fn with_hangup() -> io::Result<Self> {
        Self::new()
    }

    /// Waits for the next event.
    pub async fn next(&mut self) {
        let Self(ctrl_c, ctrl_break, close, shutdown) = self;
        tokio::select! {
            _ = ctrl_c.recv() => {}
            _ = ctrl_break.recv() => {}
            _ = close.recv() => {}
            _ = shutdown.recv() => {}
        }
    }
}

/// A listener for requests to read the configuration again. Windows has no such event.
#[derive(Debug)]
pub struct ReloadSignal(());

impl ReloadSignal {
    /// Returns `None`.
    #[must_use]
    pub fn listen() -> Option<Self> {
        None
    }

    /// Returns `None`.
    pub async fn next(&mut self) -> Option<()> {
        None
    }
}
