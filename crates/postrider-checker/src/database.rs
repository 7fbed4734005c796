//! Read-only access to an installation.
//!
//! Statements use the simple protocol and only transaction-local settings, so they work through a
//! pooler and leave the connection as it was.

use tokio_postgres::{Client, SimpleQueryMessage, SimpleQueryRow};

use crate::Error;

/// Starts a read-only transaction with time limits.
pub(crate) const BEGIN: &str = include_str!("../sql/begin.sql");

/// A connection and the schema in which Postrider is installed.
#[derive(Clone, Debug)]
pub struct Database<'a> {
    client: &'a Client,
    schema: String,
    pub(crate) item_field: Option<String>,
}

impl<'a> Database<'a> {
    /// Uses a connection that is not in a transaction. The schema's name is not quoted.
    pub fn new(client: &'a Client, schema: &str) -> Self {
        Self { client, schema: schema.to_owned(), item_field: None }
    }

    /// Names items by the first string in a field of this name, at any depth of an event's data or
    /// a job's arguments. Items without it keep their id.
    #[must_use]
    pub fn item_field(mut self, field: &str) -> Self {
        self.item_field = Some(field.to_owned());
        self
    }

    /// Runs statements after replacing each `{name}` with SQL text, and returns all their rows.
    pub(crate) async fn query(
        &self,
        template: &str,
        values: &[(&str, &str)],
    ) -> Result<Vec<SimpleQueryRow>, Error> {
        let identifier = format!("\"{}\"", self.schema.replace('"', "\"\""));
        let name = literal(&self.schema);
        let values = [values, &[("schema", &identifier), ("schema_name", &name)]].concat();

        let messages = self.client.simple_query(&fill(template, &values)).await?;
        let row = |message| match message {
            SimpleQueryMessage::Row(row) => Some(row),
            _ => None,
        };
        Ok(messages.into_iter().filter_map(row).collect())
    }

    /// Runs a query in a read-only transaction of its own.
    pub(crate) async fn read(
        &self,
        template: &str,
        values: &[(&str, &str)],
    ) -> Result<Vec<SimpleQueryRow>, Error> {
        let rows = self.query(&[BEGIN, template].concat(), values).await;
        self.query("rollback", &[]).await?;
        rows
    }
}

/// Replaces placeholders in one pass, so that a value is never taken for a placeholder.
pub(crate) fn fill(template: &str, values: &[(&str, &str)]) -> String {
    let mut parts = template.split('{');
    let mut filled = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let known = part.split_once('}').and_then(|(name, rest)| {
            values.iter().find(|value| value.0 == name).map(|value| [value.1, rest])
        });
        filled.extend(known.unwrap_or(["{", part]));
    }
    filled
}

/// Quotes a text, whatever `standard_conforming_strings` is.
pub(crate) fn literal(text: &str) -> String {
    format!("E'{}'", text.replace('\\', "\\\\").replace('\'', "''"))
}

/// Returns a column's text, which is empty for null.
pub(crate) fn text(row: &SimpleQueryRow, column: usize) -> &str {
    row.try_get(column).ok().flatten().unwrap_or_default()
}

pub(crate) fn number(row: &SimpleQueryRow, column: usize) -> Result<i64, Error> {
    text(row, column).parse().map_err(|_| Error::Answer(format!("column {column} is not a number")))
}
