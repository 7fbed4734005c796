//! The PostgreSQL server that tests use.
//!
//! A process starts at most one shared server. Statics are never dropped, so the watchdog of
//! `postrider-embedded` stops the server when the process exits. On Windows its data stays in the
//! temporary directory until the next run.

use postrider_embedded::{PrivateServer, ServerOptions};
use tokio::sync::OnceCell;

/// The variable with the URL of a running server. `cargo xtask test` sets it.
const URL_VARIABLE: &str = "POSTRIDER_TEST_DATABASE_URL";

static STARTED: OnceCell<PrivateServer> = OnceCell::const_new();

/// The PostgreSQL server that tests use.
#[derive(Debug)]
pub struct TestServer(());

impl TestServer {
    /// Returns the URL of the maintenance database on the server that all tests share.
    ///
    /// Uses `POSTRIDER_TEST_DATABASE_URL` if set; its user must be allowed to create databases.
    /// Otherwise the first call starts a private server, which takes a second or two. That server
    /// does not sync to disk and exits with the process. Set the variable if your test runner uses
    /// a process per test, or each test will start a server.
    ///
    /// # Panics
    ///
    /// When the variable is unset and no server can be started. The message says why, and what to
    /// install if PostgreSQL is missing.
    pub async fn shared() -> String {
        match std::env::var(URL_VARIABLE) {
            Ok(url) if !url.is_empty() => url,
            _ => STARTED.get_or_init(start).await.url(),
        }
    }

    /// Starts a dedicated server that one test can crash and restart.
    ///
    /// # Panics
    ///
    /// When it cannot be started; the message says why.
    pub async fn own() -> PrivateServer {
        start().await
    }
}

async fn start() -> PrivateServer {
    match PrivateServer::start(ServerOptions::fast_and_unsafe()).await {
        Ok(server) => server,
        Err(error) => panic!("tests need a PostgreSQL server: {}", chain(&error)),
    }
}

/// Formats an error and its causes, separated by colons.
pub(crate) fn chain(error: &dyn std::error::Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text.push_str(&format!(": {error}"));
        cause = error.source();
    }
    text
}
