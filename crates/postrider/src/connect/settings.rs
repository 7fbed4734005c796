//! What connections of ours set, whatever the defaults of the server, the database and the role
//! are.
//!
//! How it fails: a setting that the server refuses is left as it is; any other error is the
//! database's. Invariants: `settings.sql` is the only list, for every kind of connection; a
//! connection that others use after us, as behind a pooler, is as it was after each transaction.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::FutureExt as _;
use tokio_postgres::{
    Client, Error, GenericClient, IsolationLevel, SimpleQueryMessage, Transaction,
};

const ASKED: &str = include_str!("../../sql/session/settings.sql");
const BEGIN: &str = include_str!("../../sql/session/begin.sql");

/// The settings as statements, as one server has to be told.
#[derive(Debug)]
pub(crate) struct Settings {
    /// For a connection of our own.
    own: String,
    /// For one transaction.
    each: String,
    /// Begins a transaction on a connection that others use after us.
    opening: String,
    /// Begins such a transaction where it has to say that it writes.
    opening_to_write: String,
    /// The isolation that the role would have without us.
    isolation: IsolationLevel,
    /// Whether a transaction has to say that it writes.
    is_read_only: AtomicBool,
    /// Whether the server has refused a write since `is_read_only` was read.
    is_stale: AtomicBool,
}

impl Settings {
    /// Asks the server what it has to be told.
    pub(crate) async fn ask<C: GenericClient + Sync>(client: &C) -> Result<Self, Error> {
        let messages = client.simple_query(ASKED).await?;
        let row = messages.iter().find_map(|message| match message {
            SimpleQueryMessage::Row(row) => Some(row),
            _ => None,
        });
        let text = |column: &str| row.and_then(|row| row.get(column)).unwrap_or_default();
        let each = text("each").to_owned();
        Ok(Self {
            own: text("own").to_owned(),
            opening: format!("{};\n{each}", BEGIN.trim_end()),
            opening_to_write: format!("{}, read write;\n{each}", BEGIN.trim_end()),
            each,
            isolation: match text("isolation") {
                "serializable" => IsolationLevel::Serializable,
                "repeatable read" => IsolationLevel::RepeatableRead,
                _ => IsolationLevel::ReadCommitted,
            },
            is_read_only: AtomicBool::new(text("read_only") == "t"),
            is_stale: AtomicBool::new(false),
        })
    }

    /// Notes that the server refused a write: read-only may have become a default.
    pub(crate) fn mark_stale(&self) {
        self.is_stale.store(true, Ordering::Relaxed);
    }

    /// Asks again whether read-only is a default, if a write was refused since the last time.
    pub(crate) async fn refresh(&self, client: &Client) -> Result<(), Error> {
        // Behind a pooler an older server process may answer, which lacks the new default: so its
        // "no" undoes nothing, and the next refusal asks again.
        if self.is_stale.swap(false, Ordering::Relaxed) && Self::ask(client).await?.is_read_only() {
            self.is_read_only.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Sets up a connection of our own.
    pub(crate) async fn set_up<C: GenericClient + Sync>(&self, client: &C) -> Result<(), Error> {
        set(client, &self.own).await
    }

    /// For one transaction on a connection that others use after us.
    pub(crate) fn each(&self) -> &str {
        &self.each
    }

    /// Begins such a transaction, in one message with its settings.
    pub(crate) fn opening(&self) -> &str {
        if self.is_read_only() { &self.opening_to_write } else { &self.opening }
    }

    /// Begins a transaction on a connection that somebody else has set up, and that stays as it is.
    pub(crate) async fn begin<'a>(&self, client: &'a mut Client) -> Result<Transaction<'a>, Error> {
        let mut builder = client.build_transaction().isolation_level(IsolationLevel::ReadCommitted);
        if self.is_read_only() {
            builder = builder.read_only(false);
        }
        let transaction = builder.start().await?;
        transaction.batch_execute(&self.each).await?;
        Ok(transaction)
    }

    /// The isolation that the role would have without us.
    pub(crate) fn isolation(&self) -> IsolationLevel {
        self.isolation
    }

    /// Whether a transaction on a connection that others use after us has to say that it writes.
    pub(crate) fn is_read_only(&self) -> bool {
        self.is_read_only.load(Ordering::Relaxed)
    }
}

/// Runs `settings` together. When the server refuses one, each runs alone, and those that it
/// refuses are left as they are.
async fn set<C: GenericClient + Sync>(client: &C, settings: &str) -> Result<(), Error> {
    match client.batch_execute(settings).await {
        Err(error) if is_refusal(&error) => {}
        done => return done,
    }
    for setting in settings.split("; ") {
        match client.batch_execute(setting).await {
            Err(error) if is_refusal(&error) => {
                tracing::debug!(%error, setting, "a setting stays as the server has it");
            }
            done => done?,
        }
    }
    Ok(())
}

/// Whether the server refused a statement, and did not end the connection.
fn is_refusal(error: &Error) -> bool {
    error.as_db_error().is_some_and(|report| !report.code().code().starts_with("57P"))
}

/// Sends what is asked at once, and leaves the answer to the statement that comes after it: that
/// one fails when this does.
pub(crate) fn send<T>(asked: impl Future<Output = T>) {
    // The driver sends when it is first polled, and reads an answer that nobody waits for.
    let _ = std::pin::pin!(asked).now_or_never();
}

/// What a transaction is told in which the user's code works for up to `longest`.
pub(crate) fn for_work(longest: Duration) -> String {
    let idle_ms = i32::try_from(longest.as_millis()).unwrap_or(i32::MAX);
    include_str!("../../sql/session/for_work.sql").replace("{idle_ms}", &idle_ms.to_string())
}

#[cfg(test)]
mod tests {
    use postrider_testkit::TestDatabase;

    use super::*;

    async fn shown(client: &Client, setting: &str) -> String {
        client.query_one(&format!("show {setting}"), &[]).await.unwrap().get(0)
    }

    #[tokio::test]
    async fn a_setting_that_the_server_refuses_keeps_no_other_from_being_set() {
        let database = TestDatabase::create().await;
        let client = database.client().await;
        let settings = "set lock_timeout = '7s'; set shared_buffers = 1; set nonsense = 1; \
                        set jit = 'off'";
        set(&client, settings).await.unwrap();
        assert_eq!(shown(&client, "lock_timeout").await, "7s");
        assert_eq!(shown(&client, "jit").await, "off");
        database.drop().await;
    }
}
