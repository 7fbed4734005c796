//! What our own tests need to see of the inside. No part of the public interface.
//!
//! How it fails: as what it shows. Invariant: it does nothing that a test does not ask for.

use std::time::Duration;

use tokio_postgres::Client;
use tokio_postgres::types::Type;

use crate::connect::Settings;
use crate::migrate::{self, Index, Step};
use crate::sql::Statements;
use crate::{Database, Error, Schema};

/// Every statement of the engine for `schema`: its name, text and parameter types.
#[must_use]
pub fn statements(schema: &Schema) -> Vec<(&'static str, String, &'static [Type])> {
    let statements = Statements::new(schema);
    statements.all().into_iter().map(|s| (s.name, s.text.clone(), s.types)).collect()
}

/// The files in `sql/queries` that each statement is made of, without their extension.
pub const STATEMENT_FILES: &[(&str, &[&str])] = crate::sql::FILES;

/// What marks the connections of an engine or an administrator on this database.
#[must_use]
pub fn mark(database: &Database) -> String {
    database.mark().for_connection()
}

/// Takes a step of the test's own after those of this program, which does what `text` says.
///
/// # Errors
/// As [`migrate::apply`].
pub async fn migrate_text(
    client: &mut Client,
    schema: &Schema,
    text: &str,
    patience: Duration,
    tell: impl FnMut(&str) + Send,
) -> Result<Vec<String>, Error> {
    let step = Step { version: migrate::version() + 1, name: "of_a_test", text, indexes: &[] };
    migrate::apply_steps(client, schema, &[step], patience, tell).await
}

/// The same for a step that builds the index `name` of `table`; the `definition` follows the name
/// of the table in SQL.
///
/// # Errors
/// As [`migrate::apply`].
pub async fn migrate_index(
    client: &mut Client,
    schema: &Schema,
    [name, table, definition]: [&str; 3],
    tell: impl FnMut(&str) + Send,
) -> Result<Vec<String>, Error> {
    let indexes = &[Index { name, table, definition }];
    let step = Step { version: migrate::version() + 1, name: "of_a_test", text: "", indexes };
    migrate::apply_steps(client, schema, &[step], migrate::PATIENCE, tell).await
}

/// Tells a connection what those of an engine are told.
///
/// # Errors
/// The database's.
pub async fn set_up(client: &Client) -> Result<(), Error> {
    Ok(Settings::ask(client).await?.set_up(client).await?)
}

/// What connections to `database` share: `Session` when each has a server process of its own.
///
/// # Errors
/// [`crate::ErrorKind::Unreachable`] when the database does not answer.
pub async fn pooling(database: &Database) -> Result<String, Error> {
    let client = database.connect().await?;
    Ok(format!("{:?}", database.pooling(&client).await?))
}
