//! Refuses to migrate while an engine runs that cannot work on the migrated schema.
//!
//! `migrate` checks before its first migration, so that it changes nothing. It checks again within
//! each migration that locks out a release, which has locked `session` by then and rejects that
//! release's engines from then on.

use tokio_postgres::GenericClient;

use crate::{Error, ErrorKind, Schema};

/// The migrations that lock out a release: 0.1.0, 0.1.1 and 0.2.0.
pub(super) const LOCK_OUTS: [i32; 3] = [57, 70, 81];

/// The migrations with which a printed script checks, because a tool may continue after an error:
/// the first after each of those releases, and those that lock them out.
pub(super) const CHECKED_IN_SCRIPT: [i32; 5] = [27, 44, 57, 70, 81];

const QUERY: &str = include_str!("../../sql/migrate/older_engines.sql");

/// Returns the error that names the older engines on a schema at `version`, if any are running.
pub(super) async fn refusal<C: GenericClient + Sync>(
    client: &C,
    schema: &Schema,
    version: i32,
) -> Result<Option<Error>, Error> {
    if version < 1 || LOCK_OUTS.iter().all(|&lock_out| lock_out <= version) {
        return Ok(None);
    }

    let rows = client.query_typed(&schema.render(QUERY), &[]).await?;
    let Some(row) = rows.first() else { return Ok(None) };
    let message: String = row.try_get("message")?;
    let hint: String = row.try_get("hint")?;

    Ok(Some(Error::new(ErrorKind::Database, message).with_hint(hint)))
}

/// Renders a statement that fails while older engines are running.
pub(super) fn check_statement(schema: &Schema) -> String {
    let template = include_str!("../../sql/migrate/print_older_engines.sql");
    schema.render(&template.replace("{query}", QUERY))
}
