//! Cleans up after tests on a thread of its own, because a test's runtime ends with the test.

use std::sync::{LazyLock, mpsc};
use tokio_postgres::NoTls;

/// Passes the URL of a server and a statement to the thread.
static STATEMENTS: LazyLock<mpsc::Sender<(String, String)>> = LazyLock::new(|| {
    let (sender, statements) = mpsc::channel::<(String, String)>();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.expect("the operating system provides a runtime");
        for (url, statement) in statements {
            // The test may have stopped its server, and a leftover harms no other test.
            let _ = runtime.block_on(execute(&url, &statement));
        }
    });
    sender
});

/// Has `statement` executed soon, whatever its outcome.
pub(crate) fn execute_later(server_url: String, statement: String) {
    let _ = STATEMENTS.send((server_url, statement));
}

async fn execute(url: &str, statement: &str) -> Result<(), tokio_postgres::Error> {
    let (client, connection) = tokio_postgres::connect(url, NoTls).await?;
    // The connection ends when the client is dropped.
    let executed = async move { client.batch_execute(statement).await };
    tokio::join!(executed, connection).0
}
