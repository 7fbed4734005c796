//! The session settings that override the defaults of the server, database and role.
//!
//! `settings.sql` is the only list, for every kind of connection. A setting that the server rejects
//! is skipped. On a shared connection, as behind a pooler, settings last for one transaction.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::FutureExt as _;
use tokio_postgres::{
    Client, Error, GenericClient, IsolationLevel, SimpleQueryMessage, Transaction,
};

const ASKED: &str = include_str!("../../sql/session/settings.sql");
const BEGIN: &str = include_str!("../../sql/session/begin.sql");

/// The statements that apply the settings on a particular server.
#[derive(Debug)]
pub(crate) struct Settings {
    /// Applies the settings to a dedicated connection.
    own: String,
    /// The statements for [`Planning::Anew`].
    anew: Shared,
    /// The statements for [`Planning::Kept`].
    kept: Shared,
    /// The role's default isolation level.
    isolation: IsolationLevel,
    /// Whether transactions must request READ WRITE explicitly.
    is_read_only: AtomicBool,
    /// Whether the server has refused a write since `is_read_only` was read.
    is_stale: AtomicBool,
}

/// Whether the statements of a transaction on a shared connection keep their plans.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Planning {
    Anew,
    /// The planner needs the same settings as on a dedicated connection.
    Kept,
}

/// The statements that apply the settings on a shared connection.
#[derive(Debug)]
struct Shared {
    /// Applies the settings to one transaction.
    each: String,
    /// Begins a transaction on a shared connection.
    opening: String,
    /// Begins an explicitly READ WRITE transaction on a shared connection.
    opening_to_write: String,
    /// Begins a READ ONLY transaction on a shared connection.
    opening_to_read: String,
}

impl Shared {
    fn new(each: String) -> Self {
        Self {
            opening: format!("{};\n{each}", BEGIN.trim_end()),
            opening_to_write: format!("{}, read write;\n{each}", BEGIN.trim_end()),
            opening_to_read: format!("{}, read only;\n{each}", BEGIN.trim_end()),
            each,
        }
    }
}

impl Settings {
    /// Queries the server for the settings that it needs.
    pub(crate) async fn ask<C: GenericClient + Sync>(client: &C) -> Result<Self, Error> {
        let messages = client.simple_query(ASKED).await?;
        let row = messages.iter().find_map(|message| match message {
            SimpleQueryMessage::Row(row) => Some(row),
            _ => None,
        });
        let text = |column: &str| row.and_then(|row| row.get(column)).unwrap_or_default();

        Ok(Self {
            own: text("own").to_owned(),
            anew: Shared::new(text("each").to_owned()),
            kept: Shared::new(format!("{}; {}", text("each"), text("for_kept_plans"))),
            isolation: match text("isolation") {
                "serializable" => IsolationLevel::Serializable,
                "repeatable read" => IsolationLevel::RepeatableRead,
                _ => IsolationLevel::ReadCommitted,
            },
            is_read_only: AtomicBool::new(text("read_only") == "t"),
            is_stale: AtomicBool::new(false),
        })
    }

    /// Records that the server rejected a write: read-only may have become a default.
    pub(crate) fn mark_stale(&self) {
        self.is_stale.store(true, Ordering::Relaxed);
    }

    /// Rechecks whether read-only is a default, if a write was rejected since the last check.
    pub(crate) async fn refresh(&self, client: &Client) -> Result<(), Error> {
        // Behind a pooler, the query may reach an older backend that lacks the new default. A
        // negative result therefore changes nothing, and the next rejection triggers another check.
        if self.is_stale.swap(false, Ordering::Relaxed) && Self::ask(client).await?.is_read_only() {
            self.is_read_only.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Applies the settings to a dedicated connection.
    pub(crate) async fn set_up<C: GenericClient + Sync>(&self, client: &C) -> Result<(), Error> {
        set(client, &self.own).await
    }

    fn shared(&self, planning: Planning) -> &Shared {
        match planning {
            Planning::Anew => &self.anew,
            Planning::Kept => &self.kept,
        }
    }

    /// Returns the SQL that applies the settings to one transaction on a shared connection.
    pub(crate) fn each(&self, planning: Planning) -> &str {
        &self.shared(planning).each
    }

    /// Returns the SQL that begins a transaction and applies the settings in one message.
    pub(crate) fn opening(&self, planning: Planning) -> &str {
        let shared = self.shared(planning);
        if self.is_read_only() { &shared.opening_to_write } else { &shared.opening }
    }

    /// Like [`Self::opening`], for a transaction that must not write.
    pub(crate) fn opening_to_read(&self, planning: Planning) -> &str {
        &self.shared(planning).opening_to_read
    }

    /// Begins a transaction on a caller's connection, without changing its session settings.
    pub(crate) async fn begin<'a>(&self, client: &'a mut Client) -> Result<Transaction<'a>, Error> {
        let mut builder = client.build_transaction().isolation_level(IsolationLevel::ReadCommitted);
        if self.is_read_only() {
            builder = builder.read_only(false);
        }
        let transaction = builder.start().await?;

        transaction.batch_execute(&self.anew.each).await?;
        Ok(transaction)
    }

    /// Returns the role's default isolation level.
    pub(crate) fn isolation(&self) -> IsolationLevel {
        self.isolation
    }

    /// Returns whether transactions on a shared connection must request READ WRITE explicitly.
    pub(crate) fn is_read_only(&self) -> bool {
        self.is_read_only.load(Ordering::Relaxed)
    }
}

/// Runs `settings` in one message. If the server rejects one, runs them singly and skips the
/// failures.
async fn set<C: GenericClient + Sync>(client: &C, settings: &str) -> Result<(), Error> {
    match client.batch_execute(settings).await {
        Err(error) if is_refusal(&error) => {}
        done => return done,
    }

    for setting in settings.split("; ") {
        match client.batch_execute(setting).await {
            Err(error) if is_refusal(&error) => {
                tracing::debug!(%error, setting, "skipping a rejected setting");
            }
            done => done?,
        }
    }
    Ok(())
}

/// Returns whether the server rejected a statement without closing the connection.
fn is_refusal(error: &Error) -> bool {
    error.as_db_error().is_some_and(|report| !report.code().code().starts_with("57P"))
}

/// Sends a request without waiting for the response. If it fails, the next statement fails too.
pub(crate) fn send<T>(request: impl Future<Output = T>) {
    // The driver sends on the first poll, and discards a response that is no longer awaited.
    let _ = std::pin::pin!(request).now_or_never();
}

/// Returns the settings for a transaction in which user code runs for up to `longest`.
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
