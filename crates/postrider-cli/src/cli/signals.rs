//! Shutdown signals: the first stops gracefully, the second immediately.
//!
//! Only a second signal can interrupt a graceful shutdown. If a handler cannot be installed, the
//! default action applies and terminates the process.

use postrider_system::StopSignals;

/// The exit code after a second signal: 128 + SIGINT, by shell convention.
const FORCED_EXIT: i32 = 130;

/// Listeners for requests to stop. Create them early so that no signal is missed.
pub(super) struct Signals(Option<StopSignals>);

impl Signals {
    pub(super) fn new() -> Self {
        Self(StopSignals::new().ok())
    }

    /// Waits for the first signal. After that, a second signal exits immediately.
    pub(super) async fn first(self) {
        self.first_or_else(|| ()).await;
    }

    /// Waits for the first signal. After that, a second signal calls `clean_up` and exits.
    pub(super) async fn first_or_else(mut self, clean_up: fn()) {
        self.next().await;
        eprintln!("stopping; press Ctrl-C again to stop immediately");
        tokio::spawn(async move {
            self.next().await;
            clean_up();
            std::process::exit(FORCED_EXIT);
        });
    }

    /// Waits for a signal, however many came before.
    pub(super) async fn next(&mut self) {
        match &mut self.0 {
            Some(signals) => signals.next().await,
            None => std::future::pending().await,
        }
    }
}
