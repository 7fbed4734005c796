//! Migrations: versioned, embedded, and printable for one's own tool.
//!
//! How it fails: a step that fails leaves nothing behind, since each is one transaction; a schema
//! newer than this program is refused with [`ErrorKind::Schema`]. Invariants: one process takes a
//! step at a time, under an advisory lock of the schema; nobody waits longer than a moment for a
//! lock that a step asks for; nothing is granted to PUBLIC; functions are replaced only by a
//! program whose set of functions is newer.
//!
//! A released program starts only where the table `migration` ends at its own version, and a deploy
//! must be able to go back to it. Steps only add, so it works on a later schema. Therefore a step
//! after `LAST_IN_TABLE` is noted in `function_set.schema_version`, where that program does not
//! look. The version of a schema is the greater of both.
//!
//! An index is not built by the text of a step, which would keep writers from its table, but named
//! beside it, in `Step::indexes`: see `migrate/index.rs`.

mod index;
mod print;
mod run;

use std::time::Duration;

use tokio_postgres::{Client, GenericClient, Row};

pub(crate) use index::Index;
pub use print::print;
pub(crate) use run::apply as apply_steps;

use crate::{Error, ErrorKind, Schema};

/// A step, applied once, in order.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Step<'a> {
    pub(crate) version: i32,
    pub(crate) name: &'a str,
    /// What it changes, in one transaction. It must be quick, whatever the tables hold.
    pub(crate) text: &'a str,
    /// What is built before that, beside those who write.
    pub(crate) indexes: &'a [Index<'a>],
}

/// One of [`STEPS`]; its text is in the file of its number and name.
macro_rules! step {
    ($version:literal, $name:literal, $file:literal) => {
        Step {
            version: $version,
            name: $name,
            text: include_str!(concat!("../sql/migrations/", $file, ".sql")),
            indexes: &[],
        }
    };
}

const STEPS: &[Step<'static>] = &[
    step!(1, "core", "0001_core"),
    step!(2, "application_jobs", "0002_application_jobs"),
    step!(3, "watch", "0003_watch"),
    step!(4, "alerts", "0004_alerts"),
    step!(5, "lanes", "0005_lanes"),
    step!(6, "access", "0006_access"),
    step!(7, "inbox", "0007_inbox"),
    step!(8, "sink_settings", "0008_sink_settings"),
    step!(9, "order", "0009_order"),
    step!(10, "queues", "0010_queues"),
    step!(11, "endpoints", "0011_endpoints"),
    step!(12, "watch_renames", "0012_watch_renames"),
    step!(13, "type_schemas", "0013_type_schemas"),
    step!(14, "consumer_role", "0014_consumer_role"),
    step!(15, "hot_tables", "0015_hot_tables"),
    step!(16, "event_payload", "0016_event_payload"),
    step!(17, "applied", "0017_applied"),
    step!(18, "jobs_in_order", "0018_jobs_in_order"),
    step!(19, "alert_webhook", "0019_alert_webhook"),
    step!(20, "request_keys", "0020_request_keys"),
    step!(21, "watch_named_only", "0021_watch_named_only"),
    step!(22, "endpoint_consent", "0022_endpoint_consent"),
    step!(23, "failure_types", "0023_failure_types"),
    step!(24, "runs_in_order", "0024_runs_in_order"),
    step!(25, "request_results", "0025_request_results"),
    step!(26, "deliveries_by_event", "0026_deliveries_by_event"),
    step!(27, "schema_version", "0027_schema_version"),
    step!(28, "relay_floor", "0028_relay_floor"),
    step!(29, "unique_keys", "0029_unique_keys"),
    step!(30, "replica_identity", "0030_replica_identity"),
    step!(31, "unreached", "0031_unreached"),
    Step {
        indexes: &[Index {
            name: "job_to_stop",
            table: "job",
            definition: "(id) where cancel_requested_at is not null",
        }],
        ..step!(32, "attempts_anew", "0032_attempts_anew")
    },
];

/// The last step that is noted in the table `migration`: the version of the first released program,
/// which refuses a schema where that table goes on.
const LAST_IN_TABLE: i32 = 26;

/// How long [`apply`] waits for the locks of others.
pub const PATIENCE: Duration = Duration::from_secs(300);

/// The functions, replaced as a whole.
const FUNCTIONS: &[&str] = &[
    include_str!("../sql/functions/size.sql"),
    include_str!("../sql/functions/record.sql"),
    include_str!("../sql/functions/enqueue.sql"),
    include_str!("../sql/functions/settle.sql"),
    include_str!("../sql/functions/filter.sql"),
    include_str!("../sql/functions/endpoints.sql"),
    include_str!("../sql/functions/wake.sql"),
    include_str!("../sql/functions/relay.sql"),
    include_str!("../sql/functions/lanes.sql"),
    include_str!("../sql/functions/maintenance.sql"),
    include_str!("../sql/functions/retention.sql"),
    include_str!("../sql/functions/watch_expressions.sql"),
    include_str!("../sql/functions/watch_body.sql"),
    include_str!("../sql/functions/watch.sql"),
    include_str!("../sql/functions/inbox.sql"),
];

/// Asks for the statements that give roles what this version needs beyond the one before.
const GRANTS: &str = concat!(
    include_str!("../sql/queries/privileges/privileges.sql"),
    include_str!("../sql/migrate/grants.sql")
);

/// Counts changes of [`FUNCTIONS`]: raise it with every change, so that an older program does not
/// put its own back.
const FUNCTIONS_REVISION: i32 = 17;

/// The text of [`FUNCTIONS`] at this revision, as [`crate::schema::fnv1a`] hashes it.
#[cfg(test)]
const FUNCTIONS_HASH: u64 = 0x017b_c8de_6468_dd2a;

/// The last step of a released program. Up to it they never change: raise it with each release.
#[cfg(test)]
const LAST_RELEASED: i32 = 31;

/// The texts of the steps up to [`LAST_RELEASED`], as [`crate::schema::fnv1a`] hashes them.
#[cfg(test)]
const RELEASED_HASH: u64 = 0x914a_a6b7_80a2_e3c1;

/// How many days of partitions are made ahead.
pub(crate) const PARTITION_DAYS_AHEAD: i32 = 7;

/// Where a schema stands against this program.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    /// There is no such schema, or Postrider was never installed in it.
    Missing,
    /// It is at `version`, and this program has newer steps.
    Behind {
        /// The last step that was applied.
        version: i32,
    },
    /// Nothing to do.
    Current,
    /// A newer program migrated it to `version`.
    Ahead {
        /// The last step that was applied.
        version: i32,
    },
}

/// The version of the schema that this program was written for.
#[must_use]
pub fn version() -> i32 {
    STEPS.last().map_or(0, |step| step.version)
}

/// Where `schema` stands.
///
/// # Errors
/// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`] when it cannot be looked at.
pub async fn status(client: &Client, schema: &Schema) -> Result<Status, Error> {
    let text = schema.render(include_str!("../sql/migrate/status.sql"));
    let exists: bool = only_row(client, &text).await?.try_get(0)?;
    if !exists {
        return Ok(Status::Missing);
    }
    let text = schema.render(include_str!("../sql/migrate/version.sql"));
    let row = only_row(client, &text).await?;
    let (found, revision): (i32, i32) = (row.try_get("version")?, row.try_get("revision")?);
    Ok(match found.cmp(&version()) {
        std::cmp::Ordering::Less => Status::Behind { version: found },
        std::cmp::Ordering::Greater => Status::Ahead { version: found },
        std::cmp::Ordering::Equal if revision < FUNCTIONS_REVISION => {
            Status::Behind { version: found }
        }
        std::cmp::Ordering::Equal => Status::Current,
    })
}

/// Refuses a schema that is missing, older or newer than this program.
///
/// # Errors
/// [`ErrorKind::Schema`] with what to do; as [`status`] for the rest.
pub async fn require_current(client: &Client, schema: &Schema) -> Result<(), Error> {
    let name = schema.name();
    let message = match status(client, schema).await? {
        Status::Current => return Ok(()),
        Status::Ahead { version } => return Err(newer(schema, version)),
        Status::Missing => format!("there is no Postrider in the schema `{name}`"),
        Status::Behind { version: found } if found == version() => {
            format!("the functions in the schema `{name}` are older than this program")
        }
        Status::Behind { version: found } => {
            let needed = version();
            format!("the schema `{name}` is at version {found}, this program needs {needed}")
        }
    };
    Err(Error::new(ErrorKind::Schema, message)
        .with_hint(format!("run: {}", schema.migrate_command())))
}

/// Brings `schema` to the version of this program, creating it where it is missing. Safe when
/// several processes do it at once. Returns the names of the steps that were applied.
///
/// # Errors
/// [`ErrorKind::Schema`] when the schema is newer than this program; [`ErrorKind::Database`] when
/// a step fails or a lock is not had for [`PATIENCE`], in which case the steps before it stay and
/// nothing of it does.
pub async fn apply(client: &mut Client, schema: &Schema) -> Result<Vec<String>, Error> {
    let tell = |line: &str| tracing::info!(schema = schema.name(), "{line}");
    apply_telling(client, schema, PATIENCE, tell).await
}

/// As [`apply`], with another patience. Tells what takes its time: for whom a step waits, and how
/// long an index is likely to take before it is built.
///
/// # Errors
/// As [`apply`].
pub async fn apply_telling(
    client: &mut Client,
    schema: &Schema,
    patience: Duration,
    tell: impl FnMut(&str) + Send,
) -> Result<Vec<String>, Error> {
    apply_steps(client, schema, STEPS, patience, tell).await
}

/// The only row of a statement, which is parsed without a name: behind a pooler in transaction mode
/// names are left over from others, or gone.
async fn only_row<C: GenericClient + Sync>(client: &C, text: &str) -> Result<Row, Error> {
    let rows = client.query_typed(text, &[]).await?;
    let none = || Error::new(ErrorKind::Bug, "a look at the schema returned no row");
    rows.into_iter().next().ok_or_else(none)
}

/// The error for a schema that a newer program migrated.
pub(crate) fn newer(schema: &Schema, found: i32) -> Error {
    let message = format!(
        "the schema `{}` is at version {found}, this program knows versions up to {}",
        schema.name(),
        version()
    );
    Error::new(ErrorKind::Schema, message).with_hint("run the newer program, or update this one")
}

/// The statement that records a step.
fn note(step: &Step<'_>, schema: &Schema) -> String {
    let text = if step.version <= LAST_IN_TABLE {
        include_str!("../sql/migrate/note.sql")
    } else {
        include_str!("../sql/migrate/note_later.sql")
    };
    let text = text.replace("{version}", &step.version.to_string());
    schema.render(&text.replace("{name}", step.name))
}

/// The statements that replace the functions: all of them, their revision, no grants to PUBLIC.
fn functions(schema: &Schema) -> String {
    let finish = include_str!("../sql/migrate/finish.sql")
        .replace("{revision}", &FUNCTIONS_REVISION.to_string());
    let texts = FUNCTIONS.iter().copied().chain([finish.as_str()]);
    texts.map(|text| schema.render(text)).collect()
}

/// The statement that makes the first partitions, of today and so many days after it.
fn partitions(schema: &Schema, days_ahead: i32) -> String {
    let text = include_str!("../sql/migrate/partitions.sql");
    schema.render(&text.replace("{days_ahead}", &days_ahead.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn functions_do_not_change_without_a_new_revision() {
        let found = crate::schema::fnv1a(FUNCTIONS.concat().as_bytes());
        assert_eq!(
            found, FUNCTIONS_HASH,
            "sql/functions has changed: raise FUNCTIONS_REVISION (now {FUNCTIONS_REVISION}) by \
             one, and set FUNCTIONS_HASH to {found:#018x}"
        );
    }

    #[test]
    fn what_the_server_is_told_is_ascii_which_every_encoding_has() {
        let schema = Schema::default();
        assert!(print(&schema).is_ascii());
        for statement in crate::sql::Statements::new(&schema).all() {
            assert!(statement.text.is_ascii(), "{}", statement.name);
        }
    }

    #[test]
    fn released_steps_never_change() {
        let released = STEPS.iter().filter(|step| step.version <= LAST_RELEASED);
        let texts: String = released.map(|step| step.text).collect();
        let found = crate::schema::fnv1a(texts.as_bytes());
        assert_eq!(found, RELEASED_HASH, "add a step instead; after a release: {found:#018x}");
    }

    #[test]
    fn steps_are_numbered_without_gaps() {
        for (place, step) in STEPS.iter().enumerate() {
            assert_eq!(usize::try_from(step.version), Ok(place + 1), "{}", step.name);
        }
    }
}
