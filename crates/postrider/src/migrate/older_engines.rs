//! Refuses to migrate while an engine runs that cannot work on the migrated schema.
//!
//! A run checks before its first migration, so that it changes nothing. It checks again within
//! migration 57, which has locked `session` by then and rejects such engines from then on.

use tokio_postgres::GenericClient;

use crate::{Error, ErrorKind, Schema};

/// The migration that locks out the releases of schemas 26 and 43.
pub(super) const LOCKED_OUT_BY: i32 = 57;

/// The migrations with which a printed script checks, because a tool may continue after an error:
/// the first after each of those releases, and the one that locks them out.
pub(super) const CHECKED_IN_SCRIPT: [i32; 3] = [27, 44, LOCKED_OUT_BY];

const QUERY: &str = include_str!("../../sql/migrate/older_engines.sql");

/// Returns the error that names the older engines on a schema at `version`, if any are running.
pub(super) async fn refusal<C: GenericClient + Sync>(
    client: &C,
    schema: &Schema,
    version: i32,
) -> Result<Option<Error>, Error> {
    if !(1..LOCKED_OUT_BY).contains(&version) {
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
