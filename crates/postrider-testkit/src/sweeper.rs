//! Cleans up after tests on a thread of its own, because a test's runtime ends with the test.

use std::sync::LazyLock;
use tokio::sync::mpsc;
use tokio_postgres::{Client, NoTls};

/// Passes the URL of a server and a statement to the thread.
static STATEMENTS: LazyLock<mpsc::UnboundedSender<(String, String)>> = LazyLock::new(|| {
    let (sender, statements) = mpsc::unbounded_channel();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("the operating system provides a runtime").block_on(sweep(statements));
    });
    sender
});

/// Queues `statement` for execution in the background. Its result is ignored.
pub(crate) fn execute_later(server_url: String, statement: String) {
    let _ = STATEMENTS.send((server_url, statement));
}

/// Executes the queued statements, reusing the connection while the server stays the same. Failures
/// are ignored: the test may have stopped its server, and a leftover harms no other test.
async fn sweep(mut statements: mpsc::UnboundedReceiver<(String, String)>) {
    let mut last: Option<(String, Client)> = None;
    while let Some((url, statement)) = statements.recv().await {
        let usable = last.take().filter(|(known, client)| *known == url && !client.is_closed());
        let client = match usable {
            Some((_, client)) => client,
            None => {
                let Ok(client) = connect(&url).await else { continue };
                client
            }
        };

        let _ = client.batch_execute(&statement).await;
        last = Some((url, client));
    }
}

async fn connect(url: &str) -> Result<Client, tokio_postgres::Error> {
    let (client, connection) = tokio_postgres::connect(url, NoTls).await?;
    // The task ends when the client is dropped.
    tokio::spawn(connection);
    Ok(client)
}
