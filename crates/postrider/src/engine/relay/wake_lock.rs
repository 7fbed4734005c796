//! Leadership and the wake lock, which let a relay sleep without missing an event.
//!
//! Commits that send `NOTIFY` run one at a time, so writers notify only while a relay sleeps. A
//! writer tries the wake lock in share mode. If it gets the lock it stays silent; otherwise it
//! notifies. A relay that is about to sleep requests the lock exclusively, which is granted once
//! every silent writer has finished. The relay then scans one last time and sleeps.
//!
//! Only the leader, the relay that holds the schema's leadership lock, uses the wake lock: if every
//! idle relay did, nearly every commit would notify. Followers try for leadership on each poll
//! instead of queueing for the lock, because a waiting backend keeps its snapshot and holds back
//! vacuum. A takeover therefore takes up to one poll interval.
//!
//! Losing the lock connection releases both locks and leaves the relay an awake follower. The wake
//! lock is held only while the listener is up and the relay is asleep or in its last scan. The only
//! transaction on the lock connection is the single-event fan-out.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use tokio_postgres::{Client, Row};
use uuid::Uuid;

use crate::connect::only_text;
use crate::sql::{FanoutSingle, Query, QueryTexts};
use crate::{Database, Error, ErrorKind, Schema};

/// The SQLSTATE of a lock that was not granted in time.
const LOCK_NOT_AVAILABLE: &str = "55P03";
/// The response timeout of the lock connection, so a half-open socket cannot block the relay.
const ANSWER_LIMIT: Duration = Duration::from_secs(5);

/// The wait before retrying a failed prepare of the single-event fan-out.
const UNPREPARED: Duration = Duration::from_secs(60);
/// Plans the single-event fan-out only once, because planning takes longer than executing.
const PLANNED_ONCE: &str = "set plan_cache_mode = force_generic_plan";

/// The process's lock connection and the locks that it holds.
pub(crate) struct WakeLock {
    database: Database,
    texts: Arc<QueryTexts>,
    leadership_try: String,
    acquire: String,
    release: String,
    notify: String,
    client: Option<Client>,
    /// The fan-out of a single event, prepared on the connection.
    single: Option<tokio_postgres::Statement>,
    /// When preparing `single` was last attempted.
    prepared_at: Instant,
    is_leader: Arc<AtomicBool>,
    is_acquired: bool,
    /// Whether an event was fanned out here and other processes have yet to be notified.
    has_fanned: bool,
}

impl WakeLock {
    pub(crate) fn new(
        database: Database,
        schema: &Schema,
        texts: Arc<QueryTexts>,
        is_leader: Arc<AtomicBool>,
    ) -> Self {
        Self {
            database,
            texts,
            leadership_try: schema.render(include_str!("../../../sql/session/leadership_try.sql")),
            acquire: schema.render(include_str!("../../../sql/session/wake_lock_acquire.sql")),
            release: schema.render(include_str!("../../../sql/session/wake_lock_release.sql")),
            notify: schema.render(include_str!("../../../sql/session/notify_fanned.sql")),
            client: None,
            single: None,
            prepared_at: Instant::now(),
            is_leader,
            is_acquired: false,
            has_fanned: false,
        }
    }

    /// Tries to become the leader if necessary. Returns whether this relay leads.
    pub(crate) async fn try_lead(&mut self) -> bool {
        if self.client.as_ref().is_some_and(Client::is_closed) {
            self.forget();
        }
        if self.is_leader.load(Ordering::Acquire) {
            return true;
        }

        match in_time(self.request_leadership()).await {
            Ok(granted) => {
                self.is_leader.store(granted, Ordering::Release);
                granted
            }
            Err(error) => {
                tracing::debug!(%error, "the lock connection is down");
                self.forget();
                false
            }
        }
    }

    async fn request_leadership(&mut self) -> Result<bool, Error> {
        if self.client.is_none() {
            let database = self.database.clone().with_purpose("locks");
            let client = database.connect().await?;
            database.set_up(&client).await?;
            client.batch_execute(PLANNED_ONCE).await?;
            self.prepare(&client).await?;
            self.client = Some(client);
        }

        let client = self.client.as_ref().ok_or_else(gone)?;
        let rows = client.simple_query(&self.leadership_try).await?;
        let granted = rows.iter().any(|message| match message {
            tokio_postgres::SimpleQueryMessage::Row(row) => row.get(0) == Some("t"),
            _ => false,
        });
        Ok(granted)
    }

    /// Prepares the single-event fan-out and caches its plan with a run that matches no event. If
    /// the server rejects the statement, only normal passes are used until the next attempt.
    async fn prepare(&mut self, client: &Client) -> Result<(), Error> {
        self.prepared_at = Instant::now();

        let session = Uuid::nil();
        let subscriptions = Vec::<i32>::new();
        let query = Query::from(FanoutSingle {
            above: &i64::MAX,
            session: &session,
            subscriptions: &subscriptions,
        });

        let prepared = async {
            let single =
                client.prepare_typed(self.texts.of(query.statement), query.statement.types).await?;
            client.query(&single, &query.params(&0)).await?;
            Ok::<_, Error>(single)
        };

        self.single = match prepared.await {
            Err(error) if error.sqlstate().is_none() => return Err(error),
            Err(error) => {
                tracing::debug!(%error, "could not prepare the single-event fan-out");
                None
            }
            Ok(single) => Some(single),
        };
        Ok(())
    }

    /// Acquires the wake lock. Returns `false` if a silent writer's transaction is still open.
    pub(crate) async fn acquire(&mut self) -> Result<bool, Error> {
        let client = self.client.as_ref().ok_or_else(gone)?;
        match in_time(only_text(client, &self.acquire)).await {
            Ok(Some(read_only)) if read_only == "on" => {
                self.forget();
                let message = "the server of the lock connection is read-only";
                Err(Error::new(ErrorKind::Unreachable, message))
            }
            Ok(_) => {
                self.is_acquired = true;
                Ok(true)
            }
            Err(error) if error.sqlstate() == Some(LOCK_NOT_AVAILABLE) => Ok(false),
            Err(error) => {
                self.forget();
                Err(error)
            }
        }
    }

    /// Runs `fanout_single` on the lock connection. Returns no rows if the event is left to a
    /// normal pass, as after an error that the server reported and rolled back.
    ///
    /// # Errors
    /// Fails if it is unknown whether the fan-out committed.
    pub(crate) async fn fan_out(
        &mut self,
        query: FanoutSingle<'_>,
        clock_shift: i64,
    ) -> Result<Vec<Row>, Error> {
        let (Some(client), Some(single), true) = (&self.client, &self.single, self.is_acquired)
        else {
            if self.single.is_none() && self.prepared_at.elapsed() >= UNPREPARED {
                // The cause of the failed prepare may have passed: reconnect and prepare again.
                self.forget();
            }
            return Ok(Vec::new());
        };

        let query = Query::from(query);
        let request = async { Ok(client.query(single, &query.params(&clock_shift)).await?) };
        match in_time(request).await {
            Err(error) if error.sqlstate().is_some() && !error.is_server_outage() => {
                tracing::debug!(%error, "the single-event fan-out failed; using a normal pass");
                if error.is_stale_statement() {
                    self.forget();
                }
                Ok(Vec::new())
            }
            Err(error) => {
                // Cancels the statement, which may still be running and must not start jobs later.
                let database = self.database.clone();
                let token = client.cancel_token();
                tokio::spawn(async move { database.cancel(token).await });
                self.forget();
                Err(error)
            }
            Ok(rows) => {
                self.has_fanned = !rows.is_empty();
                Ok(rows)
            }
        }
    }

    /// Releases the wake lock, so writers stop notifying, and announces any single-event fan-out.
    pub(crate) async fn release(&mut self) {
        if !std::mem::take(&mut self.is_acquired) {
            return;
        }
        let Some(client) = self.client.as_ref() else { return };

        let mut commands = self.release.clone();
        if std::mem::take(&mut self.has_fanned) {
            commands = format!("{commands};\n{}", self.notify);
        }

        let request = async { Ok(client.batch_execute(&commands).await?) };
        if let Err(error) = in_time(request).await {
            tracing::debug!(%error, "the lock connection broke while the wake lock was held");
            self.forget();
        }
    }

    /// Drops the connection, which releases both locks.
    pub(crate) fn forget(&mut self) {
        self.client = None;
        self.single = None;
        self.is_acquired = false;
        self.is_leader.store(false, Ordering::Release);
    }
}

/// Awaits `request` with the response timeout.
async fn in_time<T>(request: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
    tokio::time::timeout(ANSWER_LIMIT, request).await.unwrap_or_else(|_| {
        let message = "the lock connection is unresponsive; its socket is half open";
        Err(Error::new(ErrorKind::Unreachable, message))
    })
}

fn gone() -> Error {
    Error::new(ErrorKind::Unreachable, "the lock connection is down")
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
