//! Migrations: versioned, embedded, and printable as SQL for other migration tools.
//!
//! [`apply`] installs or upgrades Postrider's schema, as `postrider migrate` and
//! [`EngineBuilder::migrate_on_start`](crate::EngineBuilder::migrate_on_start) do. [`plan()`] says
//! what that would do, and [`print()`] returns the SQL for a migration tool of your own.
//!
//! Each migration is one transaction, under the schema's advisory lock, so a failed one leaves
//! nothing behind. Its lock requests block other sessions only briefly. Nothing is granted to
//! PUBLIC, and functions are only replaced by a newer revision.
//!
//! The previous release keeps working on the schema, so a deployment can roll back to it. Programs
//! reject a version above their own in the `migration` table or in `function_set.schema_version`,
//! so both hold the oldest version whose programs may run, and migrations are recorded in
//! `function_set.applied_version`. A migration that locks out a release raises `schema_version`
//! itself, as 81 does; that release then fails with [`ErrorKind::Schema`].
//!
//! Building an index in a migration's SQL would block writers, so indexes are listed in
//! `Migration::indexes` instead; see `migrate/index.rs`.

mod index;
mod locks;
mod older_engines;
mod plan;
mod print;
mod run;
mod subject_index;

use std::time::Duration;

use tokio_postgres::{Client, GenericClient, Row};

pub(crate) use index::Index;
pub use locks::{LockMode, TableLock};
pub use plan::{Plan, Step, plan};
pub use print::{print, print_from};
pub(crate) use run::apply as apply_migrations;
pub use subject_index::set_subject_index;

use crate::{Error, ErrorKind, Schema};

/// A schema change, applied once and in order.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Migration<'a> {
    pub(crate) version: i32,
    pub(crate) name: &'a str,
    /// The SQL, run in one transaction. It must be fast regardless of table size.
    pub(crate) text: &'a str,
    /// Indexes to build first, without blocking writers.
    pub(crate) indexes: &'a [Index<'a>],
}

/// Defines an entry of [`MIGRATIONS`] from its file in `sql/migrations`.
macro_rules! migration {
    ($version:literal, $name:literal, $file:literal) => {
        Migration {
            version: $version,
            name: $name,
            text: include_str!(concat!("../sql/migrations/", $file, ".sql")),
            indexes: &[],
        }
    };
}

const OF_BATCHES: &str = "(id) where batch_size is not null";
const OF_ENQUEUED_KEYS: &str = "(key, tenant) where key is not null and event_seq is null";
/// The predicate is that of the part `has_failed`.
const OF_FAILED: &str = "(subscription_id, id) where state = 'discarded' and coalesce(\
    ended_because in ('failed', 'timed_out', 'crashed', 'unreachable'), \
    last_error not in ('expired before it started', '[erased]', 'the endpoint was deleted') \
    and not starts_with(last_error, 'the endpoint is disabled: '))";

const MIGRATIONS: &[Migration<'static>] = &[
    migration!(1, "core", "0001_core"),
    migration!(2, "application_jobs", "0002_application_jobs"),
    migration!(3, "watch", "0003_watch"),
    migration!(4, "alerts", "0004_alerts"),
    migration!(5, "lanes", "0005_lanes"),
    migration!(6, "access", "0006_access"),
    migration!(7, "inbox", "0007_inbox"),
    migration!(8, "sink_settings", "0008_sink_settings"),
    migration!(9, "order", "0009_order"),
    migration!(10, "queues", "0010_queues"),
    migration!(11, "endpoints", "0011_endpoints"),
    migration!(12, "watch_renames", "0012_watch_renames"),
    migration!(13, "type_schemas", "0013_type_schemas"),
    migration!(14, "consumer_role", "0014_consumer_role"),
    migration!(15, "hot_tables", "0015_hot_tables"),
    migration!(16, "event_payload", "0016_event_payload"),
    migration!(17, "applied", "0017_applied"),
    migration!(18, "jobs_in_order", "0018_jobs_in_order"),
    migration!(19, "alert_webhook", "0019_alert_webhook"),
    migration!(20, "request_keys", "0020_request_keys"),
    migration!(21, "watch_named_only", "0021_watch_named_only"),
    migration!(22, "endpoint_consent", "0022_endpoint_consent"),
    migration!(23, "failure_types", "0023_failure_types"),
    migration!(24, "runs_in_order", "0024_runs_in_order"),
    migration!(25, "request_results", "0025_request_results"),
    migration!(26, "deliveries_by_event", "0026_deliveries_by_event"),
    migration!(27, "schema_version", "0027_schema_version"),
    migration!(28, "relay_floor", "0028_relay_floor"),
    migration!(29, "unique_keys", "0029_unique_keys"),
    migration!(30, "replica_identity", "0030_replica_identity"),
    migration!(31, "unreached", "0031_unreached"),
    Migration {
        indexes: &[Index {
            name: "job_to_stop",
            table: "job",
            definition: "(id) where cancel_requested_at is not null",
        }],
        ..migration!(32, "attempts_anew", "0032_attempts_anew")
    },
    migration!(33, "applied_version", "0033_applied_version"),
    migration!(34, "custom_sinks", "0034_custom_sinks"),
    migration!(35, "session_master_keys", "0035_session_master_keys"),
    migration!(36, "endpoint_label", "0036_endpoint_label"),
    migration!(37, "routing_history", "0037_routing_history"),
    migration!(38, "backpressure_and_erasure", "0038_backpressure_and_erasure"),
    migration!(39, "adoption", "0039_adoption"),
    migration!(40, "retention_rules", "0040_retention_rules"),
    migration!(41, "replays", "0041_replays"),
    migration!(42, "lease_tokens", "0042_lease_tokens"),
    Migration {
        indexes: &[Index {
            name: "job_next",
            table: "job",
            definition: "(subscription_id, priority, due_at, id) where subscription_id is not null",
        }],
        ..migration!(43, "job_next", "0043_job_next")
    },
    migration!(44, "tenant_description", "0044_tenant_description"),
    migration!(45, "capture", "0045_capture"),
    Migration {
        indexes: &[Index {
            name: "unique_key_of_job",
            table: "unique_key",
            definition: "(job_id)",
        }],
        ..migration!(46, "replay_waits", "0046_replay_waits")
    },
    migration!(47, "http_workers", "0047_http_workers"),
    migration!(48, "batches", "0048_batches"),
    Migration {
        indexes: &[
            Index { name: "job_batches", table: "job", definition: OF_BATCHES },
            Index { name: "job_history_batches", table: "job_history", definition: OF_BATCHES },
        ],
        ..migration!(49, "batch_triggers", "0049_batch_triggers")
    },
    migration!(50, "steps", "0050_steps"),
    migration!(51, "endpoint_logins", "0051_endpoint_logins"),
    migration!(52, "sources", "0052_sources"),
    migration!(53, "watch_snapshots", "0053_watch_snapshots"),
    migration!(54, "fleet", "0054_fleet"),
    migration!(55, "tenant_moves", "0055_tenant_moves"),
    migration!(56, "subscription_samples", "0056_subscription_samples"),
    migration!(57, "oldest_program", "0057_oldest_program"),
    migration!(58, "crashes", "0058_crashes"),
    migration!(59, "step_text", "0059_step_text"),
    migration!(60, "job_headers", "0060_job_headers"),
    migration!(61, "scan_positions", "0061_scan_positions"),
    Migration {
        indexes: &[
            Index {
                name: "job_step_in_order",
                table: "job_step",
                definition: "(job_id, ordinal) where ordinal is not null",
            },
            Index {
                name: "job_step_of_event",
                table: "job_step",
                definition: "(job_id, subject_hash, event_seq) where event_seq is not null",
            },
            Index {
                name: "listed_event_in_order",
                table: "listed_event",
                definition: "(subject_hash, id) where id is not null",
            },
            Index { name: "wait_call_by_id", table: "wait_call", definition: "(id)" },
            Index {
                name: "job_group_of_name",
                table: "job_group",
                definition: "(name, lower(btrim(tenant) collate \"C\")) \
                             where finished_at is null and name <> ''",
            },
            Index {
                name: "job_group_finished_by_type",
                table: "job_group",
                definition: "(coalesce(type, ''), finished_at) where finished_at is not null",
            },
        ],
        ..migration!(62, "group_calls", "0062_group_calls")
    },
    Migration {
        indexes: &[Index {
            name: "job_step_to_renumber",
            table: "job_step",
            definition: "(event_seq, job_id) where event_seq is not null",
        }],
        ..migration!(63, "move_progress", "0063_move_progress")
    },
    migration!(64, "large_body_limit", "0064_large_body_limit"),
    migration!(65, "workflows", "0065_workflows"),
    Migration {
        indexes: &[
            Index {
                name: "job_step_of_children",
                table: "job_step",
                definition: "(subject) where kind = 'children'",
            },
            Index {
                name: "group_member_in_order",
                table: "group_member",
                definition: "(group_id, place) where place is not null",
            },
            Index {
                name: "job_group_of_application",
                table: "job_group",
                definition: "(id) where coalesce(type, '') \
                             not in ('postrider.children', 'postrider.orphans')",
            },
        ],
        ..migration!(66, "children", "0066_children")
    },
    migration!(67, "cheap_checks", "0067_cheap_checks"),
    migration!(68, "endpoint_styles", "0068_endpoint_styles"),
    migration!(69, "single_runs", "0069_single_runs"),
    migration!(70, "oldest_program", "0070_oldest_program"),
    migration!(71, "pipelining", "0071_pipelining"),
    migration!(72, "lane_floors", "0072_lane_floors"),
    migration!(73, "changing_code", "0073_changing_code"),
    Migration {
        indexes: &[Index {
            name: "job_step_held",
            table: "job_step",
            definition: "(job_id) where hold is not null",
        }],
        ..migration!(74, "held_jobs", "0074_held_jobs")
    },
    migration!(75, "long_runs", "0075_long_runs"),
    migration!(76, "app_declarations", "0076_app_declarations"),
    migration!(77, "former_endpoints", "0077_former_endpoints"),
    migration!(78, "following", "0078_following"),
    Migration {
        indexes: &[
            Index {
                name: "job_to_expire",
                table: "job",
                definition: "(start_by) where start_by is not null",
            },
            Index { name: "job_of_key", table: "job", definition: OF_ENQUEUED_KEYS },
            Index {
                name: "job_history_of_key",
                table: "job_history",
                definition: OF_ENQUEUED_KEYS,
            },
        ],
        ..migration!(79, "job_lookups", "0079_job_lookups")
    },
    migration!(80, "timers", "0080_timers"),
    migration!(81, "oldest_program", "0081_oldest_program"),
    migration!(82, "watch_tombstones", "0082_watch_tombstones"),
    migration!(83, "installation", "0083_installation"),
    migration!(84, "streams", "0084_streams"),
    migration!(85, "end_reasons", "0085_end_reasons"),
    Migration {
        indexes: &[Index { name: "job_failed", table: "job_discarded", definition: OF_FAILED }],
        ..migration!(86, "failed_jobs", "0086_failed_jobs")
    },
    migration!(87, "oversights", "0087_oversights"),
    Migration {
        indexes: &[Index {
            name: "job_step_unseen",
            table: "job_step",
            definition: "(job_id) where unseen_steps is not null",
        }],
        ..migration!(88, "unseen_steps", "0088_unseen_steps")
    },
    migration!(89, "portal_revocations", "0089_portal_revocations"),
    migration!(90, "unopened_sinks", "0090_unopened_sinks"),
    migration!(91, "watch_layouts", "0091_watch_layouts"),
    migration!(92, "timer_memory", "0092_timer_memory"),
];

/// The last migration that the runner records in the `migration` table. The first release rejects a
/// schema with a later row there, so only a migration that locks it out adds one.
const LAST_IN_TABLE: i32 = 26;

/// The last migration that the runner records in `function_set.schema_version`.
const LAST_IN_SCHEMA_VERSION: i32 = 32;

/// How long [`apply`] waits for locks held by other sessions.
pub const PATIENCE: Duration = Duration::from_secs(300);

/// The text of a file in `sql/functions`, with its parts expanded by the build script.
macro_rules! function {
    ($file:literal) => {
        include_str!(concat!(env!("OUT_DIR"), "/functions/", $file, ".sql"))
    };
}

/// The functions, replaced as a whole.
const FUNCTIONS: &[&str] = &[
    function!("released/dropped"),
    function!("core/base/errors"),
    function!("core/base/names"),
    function!("core/base/size"),
    function!("core/base/event_lookup"),
    function!("seams/steps"),
    function!("seams/replays"),
    function!("seams/retention"),
    function!("seams/moves"),
    function!("seams/citus"),
    function!("core/recording/event_checks"),
    function!("core/recording/event_ids"),
    function!("core/recording/record"),
    function!("core/recording/record_many"),
    function!("core/recording/record_copies"),
    function!("core/recording/backpressure"),
    function!("core/jobs/unique_jobs"),
    function!("core/jobs/job_checks"),
    function!("core/jobs/enqueue"),
    function!("core/jobs/enqueue_many"),
    function!("released/enqueue"),
    function!("core/jobs/job_context"),
    function!("core/delivery/settle"),
    function!("core/fan_out/filter"),
    function!("core/recording/notice"),
    function!("core/base/wake"),
    function!("core/fan_out/relay"),
    function!("core/order/lanes"),
    function!("core/jobs/batches"),
    function!("core/delivery/batch_claims"),
    function!("core/delivery/batch_leases"),
    function!("core/jobs/batch_triggers"),
    function!("core/order/key_lanes"),
    function!("core/order/lane_floor"),
    function!("core/order/key_choice"),
    function!("core/order/key_claims"),
    function!("core/order/streams"),
    function!("core/fan_out/fan_out"),
    function!("core/fan_out/filter_errors"),
    function!("released/key_claims"),
    function!("moves/tenant_batches"),
    function!("replays/past"),
    function!("replays/replay"),
    function!("retention/maintenance"),
    function!("retention/default_partition"),
    function!("retention/retention_rules"),
    function!("retention/retention"),
    function!("steps/scan_position"),
    function!("steps/steps"),
    function!("steps/step_failures"),
    function!("steps/wait_selection"),
    function!("steps/wait_listing"),
    function!("steps/wait_search"),
    function!("steps/waits"),
    function!("steps/wait_doctor"),
    function!("steps/groups"),
    function!("steps/group_cancel"),
    function!("steps/children"),
    function!("steps/races"),
    function!("released/races"),
    function!("steps/step_cancellation"),
    function!("steps/step_record"),
    function!("core/jobs/job_control"),
    function!("core/jobs/end_events"),
    function!("seams/job_ends"),
    function!("released/job_control"),
    function!("core/jobs/debounce"),
    function!("core/jobs/expiry"),
    function!("steps/job_log"),
    function!("steps/follow"),
    function!("steps/oversights"),
    function!("schedules/cron"),
    function!("schedules/schedules"),
    function!("erasure/erase_selection"),
    function!("erasure/erase_events"),
    function!("erasure/erase_rows"),
    function!("erasure/erase_names"),
    function!("erasure/erase_steps"),
    function!("erasure/erase_neighbours"),
    function!("erasure/erase"),
    function!("erasure/erase_mentions"),
    function!("watches/capture"),
    function!("seams/tenant_arrival"),
    function!("watches/timers/timer_jobs"),
    function!("watches/watch_expressions"),
    function!("watches/watch_layout"),
    function!("watches/watch_body"),
    function!("watches/watch_definition"),
    function!("watches/watch_triggers"),
    function!("watches/watch"),
    function!("watches/rewatch"),
    function!("watches/watch_state"),
    function!("watches/watch_snapshot"),
    function!("watches/timers/timer_triggers"),
    function!("watches/timers/timer_rows"),
    function!("watches/timers/timers"),
    function!("released/timers"),
    function!("adoption/adopt_mapping"),
    function!("adoption/adopt_decode"),
    function!("adoption/adopt_ids"),
    function!("adoption/adopt_forward"),
    function!("adoption/adopt_triggers"),
    function!("adoption/adopt_plan"),
    function!("adoption/adopt"),
    function!("adoption/adopt_parts"),
    function!("declarations/rename"),
    function!("declarations/apps"),
    function!("webhooks/former_endpoints"),
    function!("core/delivery/inbox"),
    function!("webhooks/incoming"),
    function!("citus/citus"),
    function!("moves/tenant_hold"),
    function!("moves/tenant_guards"),
    function!("moves/tenant_survey"),
    function!("moves/tenant_passes"),
    function!("moves/tenant_unique"),
    function!("moves/tenant_export"),
    function!("moves/tenant_import"),
    function!("moves/tenant_leave"),
    function!("moves/tenant_release"),
    function!("operations/moved"),
    function!("operations/testing"),
    include_str!(concat!(env!("OUT_DIR"), "/frequent.sql")),
    include_str!("../sql/migrate/frequent_forget.sql"),
    // Last, because fan-outs may wait for it.
    function!("released/lanes_upgrade"),
];

/// A query that repairs what a move to another server has left behind, and lists the repairs.
const REPAIR: &str = include_str!("../sql/migrate/repair.sql");

/// The revision of [`FUNCTIONS`]. Increment it with every change, so that an older program does not
/// restore its own functions.
const FUNCTIONS_REVISION: i32 = 74;

/// The [`crate::schema::fnv1a`] hash of [`FUNCTIONS`] at this revision.
#[cfg(test)]
const FUNCTIONS_HASH: u64 = 0x83c2_8b91_27bc_bada;

/// The last released migration. Released migrations never change; update this with each release.
#[cfg(test)]
const LAST_RELEASED: i32 = 92;

/// The [`crate::schema::fnv1a`] hash of the migrations up to [`LAST_RELEASED`].
#[cfg(test)]
const RELEASED_HASH: u64 = 0x959a_f0dd_a77c_3139;

/// How many days of partitions are created in advance.
pub(crate) const PARTITION_DAYS_AHEAD: i32 = 7;

/// How a schema's version compares with this program's.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    /// The schema does not exist, or Postrider is not installed in it.
    Missing,
    /// The schema is at `version`, and this program has newer migrations or functions.
    Behind {
        /// The last migration applied.
        version: i32,
    },
    /// The schema is up to date, or newer and still compatible with this program.
    Current,
    /// A newer program migrated the schema in a way that this program cannot run on.
    Ahead {
        /// The version that a program needs.
        version: i32,
    },
}

/// The version of the schema that this program was written for.
#[must_use]
pub fn version() -> i32 {
    MIGRATIONS.last().map_or(0, |migration| migration.version)
}

/// Compares the version of `schema` with this program's.
///
/// # Errors
/// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`] when the version cannot be read.
pub async fn status(client: &Client, schema: &Schema) -> Result<Status, Error> {
    let text = schema.render(include_str!("../sql/migrate/status.sql"));
    let exists: bool = only_row(client, &text).await?.try_get(0)?;
    if !exists {
        return Ok(Status::Missing);
    }

    let text = schema.render(&version_query(version()));
    let row = only_row(client, &text).await.map_err(|error| match error.sqlstate() {
        Some("42501") => error
            .with_hint("connect as an `engine` or `operator` role; see: postrider roles --help"),
        _ => error,
    })?;
    let found: i32 = row.try_get("version")?;
    let revision: i32 = row.try_get("revision")?;

    Ok(match found.cmp(&version()) {
        std::cmp::Ordering::Less => Status::Behind { version: found },
        std::cmp::Ordering::Greater => Status::Ahead { version: found },
        std::cmp::Ordering::Equal if revision < FUNCTIONS_REVISION => {
            Status::Behind { version: found }
        }
        std::cmp::Ordering::Equal => Status::Current,
    })
}

/// Returns false for a role that could only fail to migrate, such as an engine's.
#[cfg(feature = "engine")]
pub(crate) async fn may_apply(client: &Client, schema: &Schema) -> Result<bool, Error> {
    let text = schema.render(include_str!("../sql/migrate/may_migrate.sql"));
    Ok(only_row(client, &text).await?.try_get(0)?)
}

/// Rejects a schema that is missing, outdated or too new for this program.
///
/// # Errors
/// [`ErrorKind::Schema`] with a hint on what to do, or any error of [`status`].
pub async fn require_current(client: &Client, schema: &Schema) -> Result<(), Error> {
    let name = schema.name();
    let message = match status(client, schema).await? {
        Status::Current => return Ok(()),
        Status::Ahead { version } => return Err(newer(schema, version)),
        Status::Missing => format!("Postrider is not installed in the schema `{name}`"),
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

/// Migrates `schema` to this program's version, creating it if necessary. Safe to run from several
/// processes at once. Also repairs a schema that was moved or loaded without its rows or sequences.
/// Returns the names of the migrations applied.
///
/// # Errors
/// [`ErrorKind::Schema`] when the schema needs a newer program; [`ErrorKind::Database`] when
/// a migration fails or cannot get a lock within [`PATIENCE`]. That migration is rolled back;
/// earlier ones stay applied. Also [`ErrorKind::Database`], before any migration, while an engine
/// older than version 0.3.0 is running, which cannot work on this program's schema.
pub async fn apply(client: &mut Client, schema: &Schema) -> Result<Vec<String>, Error> {
    let progress = |line: &str| tracing::info!(schema = schema.name(), "{line}");
    apply_telling(client, schema, PATIENCE, progress).await
}

/// Migrates like [`apply`], waiting up to `timeout` for locks. Reports to `progress` which session
/// blocks a migration, and how long each index is expected to take.
///
/// # Errors
/// See [`apply`].
pub async fn apply_telling(
    client: &mut Client,
    schema: &Schema,
    timeout: Duration,
    progress: impl FnMut(&str) + Send,
) -> Result<Vec<String>, Error> {
    apply_migrations(client, schema, MIGRATIONS, timeout, progress).await
}

/// Returns the single row of a query. Uses an unnamed statement, because behind a transaction
/// pooler a named one may be missing or left over from another client.
async fn only_row<C: GenericClient + Sync>(client: &C, text: &str) -> Result<Row, Error> {
    let rows = client.query_typed(text, &[]).await?;
    let none = || Error::new(ErrorKind::Bug, "a query about the schema returned no row");
    rows.into_iter().next().ok_or_else(none)
}

/// Returns the query for the schema's version, as a program with migrations up to `last` sees it.
fn version_query(last: i32) -> String {
    include_str!("../sql/migrate/version.sql").replace("{last}", &last.to_string())
}

/// Builds the error for a schema that a newer program migrated.
pub(crate) fn newer(schema: &Schema, found: i32) -> Error {
    let message = format!(
        "the schema `{}` is at version {found}, this program knows versions up to {}",
        schema.name(),
        version()
    );
    Error::new(ErrorKind::Schema, message).with_hint("run the newer program, or update this one")
}

/// Renders the statement that records a migration as applied.
fn record_applied(migration: &Migration<'_>, schema: &Schema) -> String {
    let text = match migration.version {
        ..=LAST_IN_TABLE => include_str!("../sql/migrate/note.sql"),
        version if version <= LAST_IN_SCHEMA_VERSION => {
            include_str!("../sql/migrate/note_later.sql")
        }
        _ => concat!(
            include_str!("../sql/migrate/note_later.sql"),
            include_str!("../sql/migrate/note_installed.sql")
        ),
    };

    let column = match migration.version {
        ..=LAST_IN_SCHEMA_VERSION => "schema_version",
        _ => "applied_version",
    };

    let text =
        text.replace("{column}", column).replace("{version}", &migration.version.to_string());
    schema.render(&text.replace("{name}", migration.name))
}

/// Renders the SQL that replaces all functions, records their revision and revokes PUBLIC's access.
fn functions(schema: &Schema) -> String {
    let revision = FUNCTIONS_REVISION.to_string();
    let texts = FUNCTIONS.iter().copied().chain([include_str!("../sql/migrate/finish.sql")]);
    texts.map(|text| schema.render(&text.replace("{revision}", &revision))).collect()
}

/// Renders the statement that creates partitions for today and the next `days_ahead` days.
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
            "the functions have changed: raise FUNCTIONS_REVISION (now {FUNCTIONS_REVISION}) by \
             one, and set FUNCTIONS_HASH to {found:#018x}"
        );
    }

    #[test]
    fn sql_is_ascii_so_that_every_server_encoding_accepts_it() {
        let schema = Schema::default();
        assert!(print(&schema).is_ascii());
        let texts = crate::sql::QueryTexts::shared(&schema);
        for statement in &crate::sql::ALL {
            assert!(texts.of(statement).is_ascii(), "{}", statement.name);
        }
    }

    #[test]
    fn released_migrations_never_change() {
        let released = MIGRATIONS.iter().filter(|migration| migration.version <= LAST_RELEASED);
        let texts: String = released.map(|migration| migration.text).collect();
        let found = crate::schema::fnv1a(texts.as_bytes());
        assert_eq!(found, RELEASED_HASH, "add a migration instead; after a release: {found:#018x}");
    }

    #[test]
    fn migrations_are_numbered_without_gaps() {
        for (index, migration) in MIGRATIONS.iter().enumerate() {
            assert_eq!(usize::try_from(migration.version), Ok(index + 1), "{}", migration.name);
        }
    }
}
