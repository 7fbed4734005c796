//! Internals exposed to Postrider's own tests. Not part of the public API.

use std::time::Duration;

use tokio_postgres::types::Type;
use tokio_postgres::{Client, GenericClient as _};

use crate::connect::Settings;
use crate::engine::loops::{Loop, WhileAsleep};
use crate::migrate::{self, Index, Migration};
use crate::sql;
use crate::store::Connection as _;
use crate::{Database, EngineBuilder, Error, Handle, Schema};

/// A statement of the store, as PostgreSQL gets it.
#[derive(Debug, Clone)]
pub struct Statement {
    /// The name of its file.
    pub name: &'static str,
    /// Its text, with numbered parameters.
    pub text: String,
    /// The names of the parameters, in the order of their numbers.
    pub parameters: &'static [&'static str],
    /// Their types, in the same order.
    pub types: &'static [Type],
}

/// Returns every statement of the store for `schema`.
#[must_use]
pub fn statements(schema: &Schema) -> Vec<Statement> {
    let texts = sql::QueryTexts::shared(schema);
    let for_tests = |statement: &sql::Statement| Statement {
        name: statement.name,
        text: texts.of(statement).to_owned(),
        parameters: statement.parameters,
        types: statement.types,
    };

    sql::ALL.iter().map(for_tests).collect()
}

/// Returns the SQL that marks a connection as belonging to an engine or administrator.
#[must_use]
pub fn mark(database: &Database) -> String {
    database.mark().for_connection()
}

/// Applies `text` as an extra migration after the built-in ones.
///
/// # Errors
/// See [`migrate::apply`].
pub async fn migrate_text(
    client: &mut Client,
    schema: &Schema,
    text: &str,
    timeout: Duration,
    progress: impl FnMut(&str) + Send,
) -> Result<Vec<String>, Error> {
    let migration =
        Migration { version: migrate::version() + 1, name: "of_a_test", text, indexes: &[] };
    migrate::apply_migrations(client, schema, &[migration], timeout, progress).await
}

/// Applies an extra migration that builds the index `name` on `table`. `definition` is the SQL that
/// follows the table name in `create index`.
///
/// # Errors
/// See [`migrate::apply`].
pub async fn migrate_index(
    client: &mut Client,
    schema: &Schema,
    [name, table, definition]: [&str; 3],
    progress: impl FnMut(&str) + Send,
) -> Result<Vec<String>, Error> {
    let indexes = &[Index { name, table, definition }];
    let migration =
        Migration { version: migrate::version() + 1, name: "of_a_test", text: "", indexes };
    migrate::apply_migrations(client, schema, &[migration], migrate::PATIENCE, progress).await
}

/// Skips the checks of privileges and sequences at the engine's start, which cost a short test
/// more than its own statements do.
#[must_use]
pub fn without_database_checks(mut engine: EngineBuilder) -> EngineBuilder {
    engine.checks_database = false;
    engine
}

/// Counts one of its leases as time in which `engine` reached the database, so that it may expire
/// other sessions without waiting that long. Returns the length of the lease.
pub fn advance_connected_time(engine: &Handle) -> Duration {
    engine.advance_connected_time()
}

/// Returns the name of every loop that an engine can run, with the conditions of a fleet's visit
/// that wake a sleeping database for it.
#[must_use]
pub fn loops() -> Vec<(&'static str, &'static [&'static str])> {
    let conditions = |one: Loop| match one.while_asleep() {
        WhileAsleep::WakesOn(conditions) => conditions,
        WhileAsleep::RunsInUpkeep | WhileAsleep::HasNoWork => &[],
    };
    Loop::VARIANTS.into_iter().map(|one| (one.as_str(), conditions(one))).collect()
}

/// Returns the name of every loop with each condition on which the poll wakes it.
#[must_use]
pub fn polled_conditions() -> Vec<(&'static str, &'static str)> {
    let pairs = |one: Loop| one.while_idle().map(move |condition| (one.as_str(), condition));
    Loop::VARIANTS.into_iter().flat_map(pairs).collect()
}

/// Makes every loop of an engine look for work.
pub fn wake_loops(engine: &Handle) {
    engine.wake_loops();
}

/// Returns the names of an engine's tasks.
#[must_use]
pub fn task_names(engine: &Handle) -> Vec<&'static str> {
    engine.tasks().0
}

/// Runs `query` on `connections` different connections of an engine's pool, and returns the texts
/// in the first column of all rows.
///
/// # Errors
/// Any database error.
pub async fn query_pool(
    engine: &Handle,
    connections: usize,
    query: &str,
) -> Result<Vec<String>, Error> {
    let mut held = Vec::new();
    let mut texts = Vec::new();
    for _ in 0..connections {
        let connection = engine.tasks().1.connection().await?;
        for row in connection.plain().query(query, &[]).await? {
            texts.push(row.try_get(0)?);
        }
        held.push(connection);
    }
    Ok(texts)
}

/// Applies the engine's session settings to a connection.
///
/// # Errors
/// Any database error.
pub async fn set_up(client: &Client) -> Result<(), Error> {
    Ok(Settings::ask(client).await?.set_up(client).await?)
}

/// Detects the pooling mode: `Session` when each connection has a dedicated server process.
///
/// # Errors
/// [`crate::ErrorKind::Unreachable`] when the database does not respond.
pub async fn pooling(database: &Database) -> Result<String, Error> {
    let client = database.connect().await?;
    Ok(format!("{:?}", database.pooling(&client).await?))
}
