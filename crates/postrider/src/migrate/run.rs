//! Applies migrations, each in its own transaction with a short lock timeout.
//!
//! A transaction that cannot get a lock within 100 ms is rolled back and retried later, so sessions
//! queued behind it can proceed. No locks are held between attempts. Errors name the migration and,
//! after a timeout, the session that holds the lock.

use std::fmt::Write as _;
use std::time::{Duration, Instant};

use tokio_postgres::types::{ToSql, Type};
use tokio_postgres::{Client, Row, SimpleQueryMessage, Transaction};

use super::older_engines::{self, LOCK_OUTS};
use super::{
    FUNCTIONS_REVISION, Migration, PARTITION_DAYS_AHEAD, REPAIR, functions, newer, only_row,
    partitions, record_applied, version_query,
};
use crate::connect::Settings;
use crate::sql::calls::{Call, MigrateGrants};
use crate::{Error, ErrorKind, Schema};

/// The delay before the first retry; it doubles each time.
const RETRY_DELAY: Duration = Duration::from_millis(50);
/// The maximum delay between retries.
const RETRY_DELAY_MAX: Duration = Duration::from_secs(2);
/// The blocking session is reported after this many attempts, and periodically from then on.
const REPORT_AFTER: u32 = 4;

/// The work of one transaction.
#[derive(Debug, Clone, Copy)]
enum Work<'a> {
    /// Creates the schema and the `migration` table.
    Begin,
    Migration(&'a Migration<'a>),
    Functions,
    /// Repairs what a move to another server has left behind.
    Repair,
    /// An index statement or a grant.
    Statement(&'a str),
}

impl Work<'_> {
    fn name(self) -> String {
        match self {
            Self::Begin => "creating the schema".to_owned(),
            Self::Migration(migration) => {
                format!("migration {} ({})", migration.version, migration.name)
            }
            Self::Functions => "updating the functions".to_owned(),
            Self::Repair => "checking the sequences".to_owned(),
            Self::Statement(statement) => format!("`{statement}`"),
        }
    }

    /// Names this work in its error. A lock conflict is left as it is, so that it is retried.
    fn failure(self, error: Error) -> Error {
        if is_lock_conflict(&error) {
            return error;
        }

        let failed = Error::new(ErrorKind::Database, format!("{} failed", self.name()));
        match error.hint().map(str::to_owned) {
            Some(hint) => failed.with_hint(hint).with_source(error),
            None => failed.with_source(error),
        }
    }
}

/// The state of one call of `migrate`.
pub(super) struct Migrator<'a, F> {
    pub(super) client: &'a mut Client,
    pub(super) schema: &'a Schema,
    settings: Settings,
    timeout: Duration,
    pub(super) progress: F,
}

/// Applies the missing `migrations` and replaces the functions if they are outdated.
pub(crate) async fn apply(
    client: &mut Client,
    schema: &Schema,
    migrations: &[Migration<'_>],
    timeout: Duration,
    progress: impl FnMut(&str) + Send,
) -> Result<Vec<String>, Error> {
    let mut migrator = Migrator::new(client, schema, timeout, progress).await?;

    let last = migrations.last().map_or(0, |migration| migration.version);
    migrator.with_retries(Work::Begin, last).await?;
    let found = migrator.query(&schema.render(&version_query(last)), &[]).await?;
    let found: i32 = found.first().map_or(Ok(0), |row| row.try_get("version"))?;
    if let Some(refusal) = older_engines::refusal(&*migrator.client, schema, found).await? {
        return Err(refusal);
    }

    let mut applied = Vec::new();
    // Another process may apply a migration first, so each transaction checks the schema version
    // again.
    for migration in migrations.iter().filter(|migration| migration.version > found) {
        for index in migration.indexes {
            migrator.build(index).await?;
        }
        if migrator.with_retries(Work::Migration(migration), last).await? {
            applied.push(format!("{:04}_{}", migration.version, migration.name));
        }
    }

    if migrator.with_retries(Work::Functions, last).await? {
        applied.push(format!("functions, revision {FUNCTIONS_REVISION}"));
        // Creates the partitions one day at a time, so that no lock is held for long. An engine
        // creates any that are skipped.
        for days_ahead in 0..=PARTITION_DAYS_AHEAD {
            migrator.query(&partitions(schema, days_ahead), &[]).await?;
        }
    }

    if !applied.is_empty() {
        migrator.grant().await?;
    }

    migrator.with_retries(Work::Repair, last).await?;
    Ok(applied)
}

async fn version<C>(client: &C, schema: &Schema, last: i32) -> Result<i32, Error>
where
    C: tokio_postgres::GenericClient + Sync,
{
    let text = schema.render(&version_query(last));
    Ok(only_row(client, &text).await?.try_get("version")?)
}

impl<'a, F: FnMut(&str) + Send> Migrator<'a, F> {
    /// Returns a migrator that waits up to `timeout` for each lock.
    pub(super) async fn new(
        client: &'a mut Client,
        schema: &'a Schema,
        timeout: Duration,
        progress: F,
    ) -> Result<Self, Error> {
        let settings = Settings::ask(client).await?;
        Ok(Self { client, schema, settings, timeout, progress })
    }

    /// Runs one statement.
    pub(super) async fn statement(&mut self, statement: &str) -> Result<(), Error> {
        self.with_retries(Work::Statement(statement), i32::MAX).await.map(|_| ())
    }

    /// Grants the roles that run engines, serve, record or consume the privileges that are new in
    /// this schema version.
    async fn grant(&mut self) -> Result<(), Error> {
        let query = self.schema.render(Call::from(MigrateGrants).template());
        for row in self.query(&query, &[]).await? {
            let statement = row.try_get("statement")?;
            self.statement(statement).await?;
            (self.progress)(statement);
        }
        Ok(())
    }

    /// Runs a query in a transaction, with the settings that our statements rely on.
    pub(super) async fn query(
        &mut self,
        text: &str,
        params: &[(&(dyn ToSql + Sync), Type)],
    ) -> Result<Vec<Row>, Error> {
        let transaction = self.settings.begin(self.client).await?;
        let rows = transaction.query_typed(text, params).await?;
        transaction.commit().await?;
        Ok(rows)
    }

    /// Runs a statement outside a transaction, with a lock timeout but no statement timeout.
    /// Restores the connection's settings afterwards.
    pub(super) async fn outside_transaction(&mut self, statement: &str) -> Result<(), Error> {
        let query = self.client.simple_query(include_str!("../../sql/migrate/time_outs.sql"));
        let before = query.await?.into_iter().find_map(|message| match message {
            SimpleQueryMessage::Row(row) => row.get(0).map(str::to_owned),
            _ => None,
        });

        let limit = format!("set lock_timeout = {}", self.timeout.as_millis().max(1));
        self.client.batch_execute(&limit).await?;
        let done = self.client.batch_execute(statement).await;

        self.client.batch_execute(&before.unwrap_or_default()).await?;
        match done.map_err(Error::from) {
            Err(error) if is_lock_conflict(&error) => {
                Err(self.timeout_error(Work::Statement(statement), error).await?)
            }
            done => done,
        }
    }

    /// Runs `work` in a transaction, retrying on lock conflicts. Returns whether there was anything
    /// to do. Rejects a schema newer than schema version `last`.
    async fn with_retries(&mut self, work: Work<'_>, last: i32) -> Result<bool, Error> {
        let started = Instant::now();
        let mut wait = RETRY_DELAY;
        let mut tries = 0;

        loop {
            let error = match self.attempt(work, last).await {
                Err(error) if is_lock_conflict(&error) => error,
                done => return done,
            };

            tries += 1;
            if started.elapsed() >= self.timeout {
                return Err(self.timeout_error(work, error).await?);
            }

            if tries % (REPORT_AFTER * 4) == REPORT_AFTER {
                let holder = self.holder().await?;
                (self.progress)(&format!("{} is waiting for {holder}", work.name()));
            }

            tokio::time::sleep(wait).await;
            wait = RETRY_DELAY_MAX.min(wait * 2);
        }
    }

    async fn timeout_error(&mut self, work: Work<'_>, error: Error) -> Result<Error, Error> {
        let seconds = self.timeout.as_secs();
        let holder = self.holder().await?;
        let message = format!("{} waited {seconds} s for {holder}", work.name());

        let hint = format!(
            "end that transaction or let it finish, then run again: {}; progress so far is kept",
            self.schema.migrate_command()
        );
        Ok(Error::new(ErrorKind::Database, message).with_hint(hint).with_source(error))
    }

    /// Makes one attempt. Returns whether there was anything to do.
    async fn attempt(&mut self, work: Work<'_>, last: i32) -> Result<bool, Error> {
        let schema = self.schema;
        let transaction = self.locked().await?;

        let text = match work {
            Work::Begin => schema.render(include_str!("../../sql/migrate/begin.sql")),
            Work::Statement(statement) => statement.to_owned(),
            Work::Repair => {
                let repairs = transaction.query_typed(&schema.render(REPAIR), &[]).await?;
                transaction.commit().await?;
                for repair in &repairs {
                    (self.progress)(repair.try_get("repaired")?);
                }
                return Ok(!repairs.is_empty());
            }
            Work::Migration(migration) => {
                let found = version(&transaction, schema, last).await?;
                if found > last {
                    return Err(newer(schema, found));
                }

                if found >= migration.version {
                    return Ok(false);
                }
                schema.render(migration.text) + &record_applied(migration, schema)
            }
            Work::Functions => {
                let text = schema.render(&version_query(last));
                let row = only_row(&transaction, &text).await?;
                let found: i32 = row.try_get("version")?;
                let revision: i32 = row.try_get("revision")?;

                if found > last {
                    return Err(newer(schema, found));
                }
                if revision >= FUNCTIONS_REVISION {
                    return Ok(false);
                }
                functions(schema)
            }
        };

        transaction.batch_execute(&text).await.map_err(|error| work.failure(error.into()))?;

        // An older engine may have started since the first check.
        if let Work::Migration(migration) = work
            && LOCK_OUTS.contains(&migration.version)
            && let Some(refusal) =
                older_engines::refusal(&transaction, schema, migration.version - 1).await?
        {
            transaction.rollback().await?;
            return Err(refusal);
        }

        transaction.commit().await?;
        Ok(true)
    }

    /// Begins a transaction that holds the migration lock.
    async fn locked(&mut self) -> Result<Transaction<'_>, Error> {
        let lock = include_str!("../../sql/migrate/lock.sql")
            .replace("{migrate_key}", &self.schema.key("migrate").to_string());
        // After waiting for the lock, the transaction must see what the previous holder committed.
        let transaction = self.settings.begin(self.client).await?;
        transaction.batch_execute(&self.schema.render(&lock)).await?;
        Ok(transaction)
    }

    /// Describes the session that has been using a table of the schema the longest.
    async fn holder(&mut self) -> Result<String, Error> {
        let rows = self.query(&holder_query(self.schema), &[]).await?;
        let holder = rows.first().map(describe_holder).transpose()?;
        Ok(holder.unwrap_or_else(|| "other sessions using its tables".to_owned()))
    }
}

/// Renders the query for the session that has been using a table of the schema the longest.
pub(super) fn holder_query(schema: &Schema) -> String {
    let text = include_str!("../../sql/migrate/holder.sql");
    schema.render(&text.replace("{migrate_key}", &schema.key("migrate").to_string()))
}

/// Describes the session in a row of [`holder_query`].
pub(super) fn describe_holder(row: &Row) -> Result<String, Error> {
    let pid: i32 = row.try_get("pid")?;
    let who: &str = row.try_get("who")?;
    let uses: &str = row.try_get("uses")?;

    let mut holder = format!("process {pid} ({who}), which uses {uses}");
    if let Some(since) = row.try_get::<_, Option<&str>>("since")? {
        let _ = write!(holder, " in a transaction since {since}");
    }
    Ok(holder)
}

/// Returns whether a transaction failed on a lock timeout, deadlock or concurrent catalog update.
fn is_lock_conflict(error: &Error) -> bool {
    match error.sqlstate() {
        Some("55P03" | "40P01") => true,
        // Two sessions changed the same catalog row.
        Some("XX000") => error.to_string().contains("tuple concurrently updated"),
        _ => false,
    }
}
