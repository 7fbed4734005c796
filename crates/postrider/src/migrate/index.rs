//! Builds a migration's indexes concurrently, one partition at a time, outside any transaction and
//! without the migration lock.
//!
//! After a failure, finished indexes stay, and the next `migrate` rebuilds any that were left
//! invalid. A lock that blocks writers is awaited for at most 100 ms and never held during a build.

use std::time::Duration;

use super::run::Migrator;
use crate::{Error, Schema};

/// The estimated indexing speed on a busy machine.
pub(super) const BYTES_PER_SECOND: i64 = 30_000_000;
/// How often to check on an index that another session is building.
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// An index that a migration needs, on a plain or partitioned table.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Index<'a> {
    pub(crate) name: &'a str,
    pub(crate) table: &'a str,
    /// The SQL that follows the table name in `create index`.
    pub(crate) definition: &'a str,
}

impl Index<'_> {
    /// Substitutes the index's name, table and definition into a template.
    pub(super) fn render(&self, template: &str, schema: &Schema) -> String {
        let text = template
            .replace("{index}", self.name)
            .replace("{table}", self.table)
            .replace(
                "{definition_in_format}",
                &self.definition.replace('\'', "''").replace('%', "%%"),
            )
            .replace("{definition}", self.definition);
        schema.render(&text)
    }
}

impl<F: FnMut(&str) + Send> Migrator<'_, F> {
    /// Builds the missing parts of an index, after reporting a time estimate.
    pub(super) async fn build(&mut self, index: &Index<'_>) -> Result<(), Error> {
        let next = index.render(include_str!("../../sql/migrate/index_next.sql"), self.schema);
        let mut reported = false;
        while let Some(row) = self.query(&next, &[]).await?.first() {
            let way: String = row.try_get("way")?;
            let statement: String = row.try_get("statement")?;
            if !reported && way == "alone" {
                let bytes: Option<i64> = row.try_get("bytes_left")?;

                (self.progress)(&estimate(index, bytes.unwrap_or(0)));
                reported = true;
            }

            match way.as_str() {
                "wait" => tokio::time::sleep(POLL_INTERVAL).await,
                "transaction" => self.statement(&statement).await?,
                _ => match self.outside_transaction(&statement).await {
                    // A concurrent migration got there first; the next iteration checks its work.
                    Err(error) if matches!(error.sqlstate(), Some("42P07" | "42704")) => {}
                    done => done?,
                },
            }
        }
        Ok(())
    }
}

/// Describes how long indexing `bytes` of table data is likely to take.
fn estimate(index: &Index<'_>, bytes: i64) -> String {
    let name = index.name;
    let table = index.table;
    let megabytes = bytes / 1_000_000;
    let time = match bytes / BYTES_PER_SECOND {
        0 => "moments".to_owned(),
        seconds @ 1..120 => format!("about {seconds} s"),
        seconds => format!("about {} min", seconds / 60),
    };
    format!(
        "building the index {name} on {table} ({megabytes} MB) takes {time}, once the \
         currently open transactions have ended; reads and writes continue"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_estimate_uses_a_suitable_unit() {
        let index = Index { name: "i", table: "job", definition: "(id)" };
        assert!(estimate(&index, 0).contains("on job (0 MB) takes moments"));
        assert!(estimate(&index, 1_000_000_000).contains("(1000 MB) takes about 33 s"));
        assert!(estimate(&index, 36_000_000_000).contains("takes about 20 min"));
    }
}
