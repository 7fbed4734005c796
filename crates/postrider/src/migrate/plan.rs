//! Predicts the steps of `migrate`, with their locks and durations. Changes nothing.

use std::collections::HashMap;

use serde::Serialize;
use tokio_postgres::Client;

use super::index::BYTES_PER_SECOND;
use super::locks::{self, LockMode, TableLock};
use super::run::{describe_holder, holder_query};
use super::{
    FUNCTIONS_REVISION, MIGRATIONS, Status, newer, older_engines, only_row, status, version,
    version_query,
};
use crate::{Error, Schema};

/// The estimated time of a step that changes only the catalog.
const CATALOG_MS: i64 = 100;

/// What [`apply`](super::apply) would do now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Plan {
    /// The schema version; 0 if Postrider is not installed.
    pub from_version: i32,
    /// The schema version of this program.
    pub to_version: i32,
    /// The steps in order; none if the schema is up to date.
    pub steps: Vec<Step>,
    /// The oldest open transaction that uses the schema, which a step may have to wait for.
    pub open_transaction: Option<String>,
    /// Why no step would run now, and what to do: engines are running that are too old for the
    /// migrated schema.
    pub refusal: Option<String>,
}

/// A migration, an index build, the update of the functions, or the creation of partitions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Step {
    /// What the step applies or builds.
    pub name: String,
    /// The locks on tables that exist now.
    pub locks: Vec<TableLock>,
    /// How much table data the step reads.
    pub bytes: i64,
    /// A rough duration on a busy server, without waits for locks.
    pub estimated_ms: i64,
}

/// Returns the steps that would bring `schema` to this program's schema version.
///
/// # Errors
/// [`crate::ErrorKind::Schema`] when the schema needs a newer program, or any error of [`status`].
pub async fn plan(client: &Client, schema: &Schema) -> Result<Plan, Error> {
    let (from_version, revision): (i32, i32) = match status(client, schema).await? {
        Status::Ahead { version } => return Err(newer(schema, version)),
        Status::Missing => (0, 0),
        Status::Behind { .. } | Status::Current => {
            let row = only_row(client, &schema.render(&version_query(version()))).await?;
            (row.try_get("version")?, row.try_get("revision")?)
        }
    };

    let mut sizes: HashMap<String, i64> = HashMap::new();
    let query = schema.render(include_str!("../../sql/migrate/table_sizes.sql"));
    for row in client.query_typed(&query, &[]).await? {
        sizes.insert(row.try_get("name")?, row.try_get("bytes")?);
    }

    let open_transaction = match client.query_typed(&holder_query(schema), &[]).await?.first() {
        Some(row) if row.try_get::<_, bool>("may_be_long")? => Some(describe_holder(row)?),
        _ => None,
    };

    let refusal = older_engines::refusal(client, schema, from_version).await?;
    let refusal = refusal.map(|error| format!("{error}; {}", error.hint().unwrap_or_default()));

    let steps = steps(from_version, revision, &sizes);
    Ok(Plan { from_version, to_version: version(), steps, open_transaction, refusal })
}

fn steps(from_version: i32, revision: i32, sizes: &HashMap<String, i64>) -> Vec<Step> {
    let step = |name: String, mut locks: Vec<TableLock>| {
        locks.retain(|lock| sizes.contains_key(&lock.table));
        let bytes: i64 = locks.iter().map(|lock| sizes[&lock.table] * i64::from(lock.scans)).sum();
        Step { name, locks, bytes, estimated_ms: CATALOG_MS + bytes / (BYTES_PER_SECOND / 1000) }
    };
    let lock = |table: &str, mode, scans| TableLock { table: table.to_owned(), mode, scans };

    let mut steps = Vec::new();
    for migration in MIGRATIONS.iter().filter(|migration| migration.version > from_version) {
        for index in migration.indexes {
            let locks = vec![lock(index.table, LockMode::ShareUpdateExclusive, 1)];
            steps.push(step(format!("index {}", index.name), locks));
        }
        let name = format!("{:04}_{}", migration.version, migration.name);
        steps.push(step(name, locks::of_text(migration.text)));
    }

    if revision < FUNCTIONS_REVISION {
        steps.push(step(format!("functions, revision {FUNCTIONS_REVISION}"), Vec::new()));
        let defaults = sizes.keys().filter(|table| table.ends_with("_default"));
        let mut locks: Vec<_> =
            defaults.map(|table| lock(table, LockMode::AccessExclusive, 1)).collect();
        locks.sort_by(|one, other| one.table.cmp(&other.table));
        steps.push(step("partitions, if any are missing".to_owned(), locks));
    }
    steps
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_steps_that_read_a_table_take_longer_with_its_size() {
        let sizes = ["job", "endpoint"].map(|table| (table.to_owned(), 60 * BYTES_PER_SECOND));
        let steps = steps(25, FUNCTIONS_REVISION, &HashMap::from(sizes));

        let seconds = |name: &str| {
            steps.iter().find(|step| step.name.starts_with(name)).unwrap().estimated_ms / 1000
        };
        assert_eq!(["0026", "0031", "index job_to_stop", "0036"].map(seconds), [60, 0, 60, 0]);
    }
}
