//! The testkit on a real PostgreSQL server.
#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

mod database;
mod pooler;
mod proxy;

use tokio_postgres::Client;

/// Runs a query that returns a single string.
async fn text(client: &Client, query: &str) -> String {
    client.query_one(query, &[]).await.unwrap().get(0)
}
