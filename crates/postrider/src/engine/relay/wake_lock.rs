//! Leadership and the wake lock, which let a relay sleep without missing an event.
//!
//! Commits that send `NOTIFY` run one at a time, so writers notify only while a relay sleeps. A
//! writer tries the wake lock in share mode. If it gets the lock it stays silent; otherwise it
//! notifies. A relay that is about to sleep requests the lock exclusively, which is granted once
//! every silent writer has finished. The relay then scans one last time and sleeps.
//!
//! Only the leader, the relay that holds the schema's leadership lock, uses the wake lock: if every
//! idle relay did, nearly every commit would notify. The other relays are *helpers*. They try for
//! leadership when the poll finds no leader. They do not queue for the lock, because a waiting
//! backend keeps its snapshot and blocks vacuum. A takeover therefore takes up to a second.
//!
//! Both locks are held on the listener's connection, so they end when the listening does. That
//! leaves the relay an awake helper.

use std::collections::HashMap;
use std::sync::{Arc, Weak};
use std::time::Duration;

use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Row, Statement};
use uuid::Uuid;

use crate::engine::signals::{ListeningConnection, Signals};
use crate::sql::{FanoutAnnounce, FanoutSingle, Query};
use crate::store::Store;
use crate::{Database, Error, ErrorKind};

/// The SQLSTATE of a lock that was not granted in time.
const LOCK_NOT_AVAILABLE: &str = "55P03";
/// The response timeout, so that a half-open socket cannot block the relay.
const ANSWER_LIMIT: Duration = Duration::from_secs(5);

const SETTINGS: &str = include_str!("../../../sql/session/for_locks.sql");
const LEAD: &str = include_str!("../../../sql/session/leadership_try.sql");
const ACQUIRE: &str = include_str!("../../../sql/session/wake_lock_acquire.sql");
const RELEASE: &str = include_str!("../../../sql/session/wake_lock_release.sql");

/// The locks that a relay holds on the listener's connection.
pub(crate) struct WakeLock {
    database: Database,
    store: Store,
    signals: Arc<Signals>,
    /// The connection that the fields below describe.
    connection: Weak<ListeningConnection>,
    /// Its prepared statements, by name or unrendered text.
    prepared: HashMap<&'static str, Statement>,
    is_leader: bool,
    is_acquired: bool,
}

impl WakeLock {
    pub(super) fn new(database: Database, store: Store, signals: Arc<Signals>) -> Self {
        Self {
            database,
            store,
            signals,
            connection: Weak::new(),
            prepared: HashMap::new(),
            is_leader: false,
            is_acquired: false,
        }
    }

    /// Tries to become the leader if necessary. Returns whether this relay leads. Session locks
    /// need a real session, which a working listener proves.
    pub(crate) async fn try_lead(&mut self) -> bool {
        let current = self.signals.connection.borrow().clone();
        if !current.ptr_eq(&self.connection) {
            self.give_up();
            self.connection = current;
        }
        if !self.signals.wakes.is_listening() {
            return false;
        }

        if !self.is_leader
            && let Err(error) = self.request_leadership().await
        {
            tracing::debug!(%error, "could not try for leadership");
            self.give_up();
        }
        self.is_leader
    }

    async fn request_leadership(&mut self) -> Result<(), Error> {
        // If the relay stops before the answer comes, the lock may have been granted.
        self.is_leader = true;
        self.is_leader = self.command(LEAD).await?.try_get(0)?;
        if !self.is_leader {
            return Ok(());
        }

        self.signals.wakes.set_has_leader(true);
        self.signals.wakes.set_is_leader(true);
        let connection = self.connection.upgrade().ok_or_else(gone)?;
        in_time(connection.client.batch_execute(SETTINGS)).await?;

        // A listed database of a fleet often sleeps again before its next event.
        if self.store.listed().is_some() {
            return Ok(());
        }

        // A fan-out that matches no event makes PostgreSQL plan the statement, so that the first
        // event need not wait for that.
        let subscriptions = &Vec::<i32>::new();
        self.fan_out(FanoutSingle { above: &i64::MAX, session: &Uuid::nil(), subscriptions })
            .await?;
        Ok(())
    }

    /// Whether this relay holds the wake lock, so that every writer notifies.
    pub(crate) fn is_acquired(&self) -> bool {
        self.is_acquired
    }

    /// Acquires the wake lock. Returns `false` if a silent writer's transaction is still open.
    pub(crate) async fn acquire(&mut self) -> Result<bool, Error> {
        let answer = self.command(ACQUIRE).await;
        let error = match answer.and_then(|row| Ok(row.try_get("is_read_only")?)) {
            Ok(false) => {
                self.is_acquired = true;
                return Ok(true);
            }
            Err(error) if error.sqlstate() == Some(LOCK_NOT_AVAILABLE) => return Ok(false),
            Ok(true) => Error::new(ErrorKind::Unreachable, "the server is read-only"),
            Err(error) => error,
        };

        self.give_up();
        Err(error)
    }

    /// Runs `fanout_single`. Returns no rows if the event is left to a normal pass, as after an
    /// error that the server reported and rolled back.
    ///
    /// # Errors
    /// Fails if it is unknown whether the fan-out committed.
    pub(crate) async fn fan_out(&mut self, query: FanoutSingle<'_>) -> Result<Vec<Row>, Error> {
        let Some(connection) = self.connection.upgrade() else { return Ok(Vec::new()) };

        match self.query(query.into()).await {
            Err(error) if error.sqlstate().is_some() && !error.is_server_outage() => {
                tracing::debug!(%error, "the single-event fan-out failed; using a normal pass");
                if error.is_stale_statement() {
                    self.prepared.clear();
                }
                Ok(Vec::new())
            }
            Err(error) => {
                // Cancels the statement, which may still be running and must not start jobs later.
                let database = self.database.clone();
                let token = connection.client.cancel_token();
                tokio::spawn(async move { database.cancel(token).await });
                self.give_up();
                Err(error)
            }
            rows => rows,
        }
    }

    /// Tells all processes of a single-event fan-out. Returns whether more events may be owed.
    pub(crate) async fn announce(&mut self, query: FanoutAnnounce<'_>) -> bool {
        let answer = self.query(query.into()).await.and_then(only);
        answer.and_then(|row| Ok(row.try_get("is_owed")?)).unwrap_or_else(|error| {
            tracing::debug!(%error, "could not announce a fan-out");
            true
        })
    }

    /// Releases the wake lock, so that writers stop notifying.
    pub(crate) async fn release(&mut self) {
        if std::mem::take(&mut self.is_acquired)
            && let Err(error) = self.command(RELEASE).await
        {
            tracing::debug!(%error, "the connection broke while the wake lock was held");
            self.give_up();
        }
    }

    /// Releases both locks, even if the server does not answer: the listener replaces its
    /// connection.
    pub(crate) fn give_up(&mut self) {
        let connection = std::mem::take(&mut self.connection);
        if let Some(open) = connection.upgrade() {
            // Until then, the old connection must not be taken for a new one.
            self.signals.connection.send_modify(|current| {
                if current.ptr_eq(&connection) {
                    *current = Weak::new();
                }
            });
            open.close.notify_one();
        }

        self.prepared.clear();
        self.is_leader = false;
        self.signals.wakes.set_is_leader(false);
        self.is_acquired = false;
    }

    /// Runs a statement of `sql/session` that returns one row.
    async fn command(&mut self, template: &'static str) -> Result<Row, Error> {
        self.run(template, |store| store.schema.render(template), &[], &[]).await.and_then(only)
    }

    async fn query(&mut self, query: Query<'_>) -> Result<Vec<Row>, Error> {
        let statement = query.statement;
        let clock_shift = self.store.clock.shift();
        let text = |store: &Store| store.texts.of(statement).to_owned();
        self.run(statement.name, text, statement.types, &query.params(&clock_shift)).await
    }

    /// Runs a statement, which is prepared at its first use on the connection.
    async fn run(
        &mut self,
        key: &'static str,
        text: impl FnOnce(&Store) -> String,
        types: &[Type],
        values: &[&(dyn ToSql + Sync)],
    ) -> Result<Vec<Row>, Error> {
        let connection = self.connection.upgrade().ok_or_else(gone)?;
        let client = &connection.client;

        if !self.prepared.contains_key(key) {
            let statement = in_time(client.prepare_typed(&text(&self.store), types)).await?;
            self.prepared.insert(key, statement);
        }
        in_time(client.query(&self.prepared[key], values)).await
    }
}

impl Drop for WakeLock {
    fn drop(&mut self) {
        if self.is_leader {
            self.give_up();
        }
    }
}

/// Awaits `request` with the response timeout.
async fn in_time<T>(
    request: impl Future<Output = Result<T, tokio_postgres::Error>>,
) -> Result<T, Error> {
    let Ok(answer) = tokio::time::timeout(ANSWER_LIMIT, request).await else {
        let message = "the listening connection is unresponsive; its socket is half open";
        return Err(Error::new(ErrorKind::Unreachable, message));
    };
    Ok(answer?)
}

fn only(mut rows: Vec<Row>) -> Result<Row, Error> {
    rows.pop()
        .ok_or_else(|| Error::new(ErrorKind::Bug, "a statement of the leader returned no row"))
}

fn gone() -> Error {
    Error::new(ErrorKind::Unreachable, "the listening connection is down")
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    /// The statements of every file below a directory, without comments, by path.
    fn statements(directory: &Path) -> Vec<(String, String)> {
        let mut found = Vec::new();
        for entry in std::fs::read_dir(directory).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                found.extend(statements(&path));
                continue;
            }
            let text = std::fs::read_to_string(&path).unwrap();
            let lines = text.lines().filter(|line| !line.trim_start().starts_with("--"));
            found.push((path.display().to_string(), lines.collect::<Vec<_>>().join("\n")));
        }
        found
    }

    #[test]
    fn nobody_notifies_when_the_notification_queue_is_half_full() {
        let all = statements(&Path::new(env!("CARGO_MANIFEST_DIR")).join("sql"));

        let mut notifying = 0;
        for (path, text) in all {
            let count = text.matches("pg_notify(").count();
            let guards = text.matches("pg_notification_queue_usage() < 0.5").count();
            assert_eq!(count, guards, "{path}: each pg_notify must check the queue usage");
            notifying += count;
        }

        assert!(notifying >= 5, "only {notifying} notify");
    }
}
