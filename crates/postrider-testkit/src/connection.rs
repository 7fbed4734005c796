//! Connections to the test server, and statements that must succeed on them.

use tokio_postgres::{Client, NoTls};

use crate::server::chain;
use crate::url;

/// Connects and spawns a task to drive the connection.
pub(crate) async fn connect(url: &str) -> Client {
    match tokio_postgres::connect(url, NoTls).await {
        Ok((client, connection)) => {
            tokio::spawn(connection);
            client
        }
        // Print only the address, to keep the password out of build logs.
        Err(error) => {
            panic!("cannot connect to the database at {}: {}", url::address_of(url), chain(&error))
        }
    }
}

/// Executes statements which must succeed.
pub(crate) async fn execute(client: &Client, statements: &str) {
    if let Err(error) = client.batch_execute(statements).await {
        panic!("the test server rejected `{statements}`: {}", chain(&error));
    }
}

/// Whether a query returns a row.
pub(crate) async fn returns_row(client: &Client, query: &str) -> bool {
    match client.simple_query(query).await {
        Ok(messages) => {
            let is_row =
                |message: &_| matches!(message, tokio_postgres::SimpleQueryMessage::Row(_));
            messages.iter().any(is_row)
        }
        Err(error) => panic!("the test server rejected `{query}`: {error}"),
    }
}
