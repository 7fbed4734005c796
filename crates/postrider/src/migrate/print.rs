//! Migrations as plain SQL, for other migration tools.
//!
//! Each statement is self-contained and checks the schema version first, so the script can be rerun
//! after a failure and the tool may put transaction boundaries anywhere.

use super::{
    FUNCTIONS_REVISION, LockMode, Migration, PARTITION_DAYS_AHEAD, REPAIR, functions, locks,
    older_engines, partitions, record_applied, version,
};
use crate::sql::calls::{Call, MigrateGrants};
use crate::{Error, Invalid, Schema};

/// Renders all migrations as plain SQL, for your own migration tool. The script upgrades a schema
/// of any schema version to this program's, in one transaction or several, and is idempotent.
/// Unlike [`apply`](super::apply), it blocks a table while it builds an index on it.
#[must_use]
pub fn print(schema: &Schema) -> String {
    script(schema, 0)
}

/// Renders the migrations after schema version `from`, like [`print()`]. The script fails on an
/// older schema without migrating it.
///
/// # Errors
/// [`crate::ErrorKind::Invalid`] for a schema version that this program does not know.
pub fn print_from(schema: &Schema, from: i32) -> Result<String, Error> {
    if !(0..=version()).contains(&from) {
        return Err(Invalid::new("from", format!("must be between 0 and {}", version())).into());
    }
    Ok(script(schema, from))
}

fn script(schema: &Schema, from: i32) -> String {
    let begin = schema.render(include_str!("../../sql/migrate/begin.sql"))
        + &older_engines::check_statement(schema);
    let template = include_str!("../../sql/migrate/print_begin.sql");
    let first = from.to_string();
    let last = version().to_string();
    let mut text = statement(schema, template, &begin, &[("{first}", &first), ("{last}", &last)]);

    for migration in super::MIGRATIONS.iter().filter(|migration| migration.version > from) {
        let what = format!("Migration {}, {}.", migration.version, migration.name);
        // A tool may continue after an error, so each migration requires its predecessor.
        let is_missing = format!("v.version = {}", migration.version - 1);
        text.push_str(&guarded(schema, &what, &is_missing, &text_of(migration, schema)));
    }

    let is_current = format!("v.version = {}", version());
    let is_missing = format!("{is_current} and v.revision < {FUNCTIONS_REVISION}");
    text.push_str(&guarded(schema, "The functions.", &is_missing, &functions(schema)));
    let partitions = partitions(schema, PARTITION_DAYS_AHEAD);
    text.push_str(&guarded(schema, "The first partitions.", &is_current, &partitions));

    let query = Call::from(MigrateGrants);
    let grants = include_str!("../../sql/migrate/print_grants.sql");
    let grants = schema.render(&grants.replace("{query}", query.template()));
    text.push_str(&guarded(schema, "New privileges for roles.", &is_current, &grants));
    text.push_str(&guarded(schema, "Repairs after a move.", &is_current, &schema.render(REPAIR)));
    text
}

/// Renders the SQL of a migration, including its indexes.
fn text_of(migration: &Migration<'_>, schema: &Schema) -> String {
    let locks = locks::of_text(migration.text);
    let mut text = String::new();

    for index in migration.indexes {
        // Upgrading the lock after the build would deadlock with statements that began meanwhile.
        if locks
            .iter()
            .any(|lock| lock.table == index.table && lock.mode == LockMode::AccessExclusive)
        {
            text += &index.render(include_str!("../../sql/migrate/index_lock.sql"), schema);
        }
        text += &index.render(include_str!("../../sql/migrate/index_plain.sql"), schema);
    }

    text += &schema.render(migration.text);
    if older_engines::CHECKED_IN_SCRIPT.contains(&migration.version) {
        text += &older_engines::check_statement(schema);
    }

    text + &record_applied(migration, schema)
}

/// Renders a statement that runs `text` if the condition `is_missing` holds for the schema version
/// `v`.
fn guarded(schema: &Schema, what: &str, is_missing: &str, text: &str) -> String {
    let template = include_str!("../../sql/migrate/print_step.sql");
    statement(schema, template, text, &[("{what}", what), ("{is_missing}", is_missing)])
}

fn statement(schema: &Schema, template: &str, text: &str, values: &[(&str, &str)]) -> String {
    let (outer, inner) = quotes(text);

    let version_query = super::version_query(version());
    let lines = version_query.lines().filter(|line| !line.starts_with("--")).map(str::trim);
    let mut statement = template
        .replace("{version_query}", &lines.collect::<Vec<_>>().join(" "))
        .replace("{migrate_key}", &schema.key("migrate").to_string())
        .replace("{quote}", &outer);
    for (name, value) in values {
        statement = statement.replace(name, value);
    }

    // Render each part separately, because the schema name may look like a placeholder.
    let (before, after) = statement.split_once("{text}").unwrap_or((&statement, ""));
    let before = schema.render(before);
    let after = schema.render(after);
    format!("{before}{inner}{text}{inner}{after}")
}

/// Picks two dollar quotes that do not occur in `text`: for the enclosing statement and for `text`.
fn quotes(text: &str) -> (String, String) {
    let mut outer = "$run$".to_owned();
    let mut inner = "$text$".to_owned();
    while text.contains(&outer) || text.contains(&inner) {
        outer.insert(1, 'q');
        inner.insert(1, 'q');
    }
    (outer, inner)
}
