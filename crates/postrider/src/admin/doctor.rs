//! The doctor: diagnoses the database and the schema, and suggests fixes.
//!
//! It fails only when the database is unreachable; everything else is a [`Finding`]. Checks change
//! nothing and read a bounded number of rows. Every warning or problem comes with advice.
//!
//! Invariant: a finding that is `ok` claims only what its check has seen. If a limit or a missing
//! privilege has hidden something, its words say so.

mod adoptions;
mod apps;
mod attention;
mod backlog;
mod clients;
mod connection;
mod indexes;
mod master_keys;
mod replays;
mod schedules;
mod server;
#[cfg(feature = "webhook")]
mod sources;
mod storage;
mod timers;
mod unseen_steps;
mod upkeep;
mod waits;
mod watches;
#[cfg(feature = "webhook")]
mod webhooks;

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Serialize;
use serde_json::Value;
use time::OffsetDateTime;

use self::connection::Listening;
use self::master_keys::OwnKeys;
use super::Admin;
use crate::connect::{Pooling, TOO_MANY_CONNECTIONS};
use crate::migrate::{self, Status};
use crate::model::duration::duration;
use crate::store::{Examined, Store};
use crate::{Database, Error, MasterKeys, Schema};

/// The severity of a finding.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Level {
    /// Healthy.
    Ok,
    /// Working, but needs attention.
    Warning,
    /// Something does not work.
    Problem,
}

/// The result of one check.
#[derive(Debug, Clone, Serialize)]
pub struct Finding {
    /// The short name of the check; several findings may share it.
    pub check: &'static str,
    /// The severity.
    pub level: Level,
    /// What was found, in one sentence.
    pub found: String,
    /// The suggested fix, in one sentence; `None` when the check passed.
    pub advice: Option<String>,
    /// Machine-readable measurements. A name ends in its unit, if it has one.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub numbers: BTreeMap<&'static str, Value>,
}

impl Finding {
    fn ok(check: &'static str, found: impl Into<String>) -> Self {
        let found = found.into();
        let numbers = BTreeMap::new();
        Self { check, level: Level::Ok, found, advice: None, numbers }
    }

    fn warning(check: &'static str, found: impl Into<String>, advice: impl Into<String>) -> Self {
        Self { level: Level::Warning, advice: Some(advice.into()), ..Self::ok(check, found) }
    }

    fn problem(check: &'static str, found: impl Into<String>, advice: impl Into<String>) -> Self {
        Self { level: Level::Problem, advice: Some(advice.into()), ..Self::ok(check, found) }
    }

    fn number(mut self, name: &'static str, value: impl Into<Value>) -> Self {
        self.numbers.insert(name, value.into());
        self
    }
}

/// The results of all checks.
#[derive(Debug, Clone, Serialize)]
pub struct Report {
    /// The highest severity among the findings.
    pub level: Level,
    /// The findings, in the order the checks ran.
    pub findings: Vec<Finding>,
}

/// The doctor's warning thresholds.
#[derive(Debug, Clone, Copy)]
pub struct Limits {
    /// How long a snapshot may stay open; zero reports every open one. Defaults to 5 minutes.
    pub held: Duration,
}

impl Default for Limits {
    fn default() -> Self {
        Self { held: Duration::from_secs(5 * 60) }
    }
}

/// Checks the database and the schema, even if the schema is missing or outdated.
///
/// ```no_run
/// # async fn example() -> Result<(), postrider::Error> {
/// use postrider::admin::{self, Level, Limits};
/// use postrider::{Database, Schema};
///
/// let database = Database::new("postgres://app@localhost/shop")?;
/// let report = admin::examine(&database, &Schema::default(), Limits::default()).await?;
/// for finding in report.findings.iter().filter(|finding| finding.level == Level::Problem) {
///     println!("{}: {}", finding.check, finding.found);
/// }
/// # Ok(())
/// # }
/// ```
///
/// # Errors
/// [`crate::ErrorKind::Unreachable`] or [`crate::ErrorKind::Configuration`] when connecting fails.
pub async fn examine(
    database: &Database,
    schema: &Schema,
    limits: Limits,
) -> Result<Report, Error> {
    Examination::new(database, schema, limits).run().await
}

/// Runs the checks of [`examine`], and also whether `keys` open all stored secrets. Without keys, a
/// running engine must have them.
///
/// # Errors
/// See [`examine`].
pub async fn examine_with_keys(
    database: &Database,
    schema: &Schema,
    limits: Limits,
    keys: Option<&MasterKeys>,
) -> Result<Report, Error> {
    Examination::new(database, schema, limits).master_keys(keys).run().await
}

/// The checks of [`examine`], for engines with certain settings.
#[derive(Clone, Copy)]
#[must_use]
pub struct Examination<'a> {
    database: &'a Database,
    schema: &'a Schema,
    limits: Limits,
    keys: OwnKeys<'a>,
    listening: Listening<'a>,
}

impl std::fmt::Debug for Examination<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Examination").field("schema", self.schema).finish_non_exhaustive()
    }
}

impl<'a> Examination<'a> {
    /// Prepares the checks of a database and its schema.
    pub fn new(database: &'a Database, schema: &'a Schema, limits: Limits) -> Self {
        Self { database, schema, limits, keys: OwnKeys::Unknown, listening: Listening::OnMain }
    }

    /// Also checks that all stored secrets belong to `keys`. Without keys, a running engine must
    /// have them.
    pub fn master_keys(self, keys: Option<&'a MasterKeys>) -> Self {
        Self { keys: keys.map_or(OwnKeys::Unset, OwnKeys::Set), ..self }
    }

    /// Also checks that notifications arrive at `database`, which engines have as their
    /// [`session_database`](crate::EngineBuilder::session_database). A failure is a warning.
    pub fn session_database(self, database: &'a Database) -> Self {
        Self { listening: Listening::On(database), ..self }
    }

    /// Says that engines are [set to poll](crate::EngineBuilder::poll_only), so that a pooler in
    /// transaction mode is no warning.
    pub fn poll_only(self) -> Self {
        Self { listening: Listening::Never, ..self }
    }

    /// Runs the checks.
    ///
    /// # Errors
    /// See [`examine`].
    pub async fn run(self) -> Result<Report, Error> {
        let findings = match Box::pin(run_checks(self)).await {
            // No other check can run without a connection.
            Err(error) if error.sqlstate() == Some(TOO_MANY_CONNECTIONS) => {
                vec![server::no_connection(&error)]
            }
            findings => findings?,
        };

        let level = findings.iter().map(|finding| finding.level).max().unwrap_or(Level::Ok);
        Ok(Report { level, findings })
    }
}

async fn run_checks(examination: Examination<'_>) -> Result<Vec<Finding>, Error> {
    let Examination { database, schema, limits, keys, listening } = examination;
    let name = database.application_name();
    let database = database.clone().with_purpose("doctor").pool_size(1).full_wait(Duration::ZERO);
    let client = database.connect().await?;
    let pooling = database.pooling(&client).await?;

    let store = Store::new(&database, schema);
    let store = match pooling {
        Pooling::Statement => store.bare_statements(),
        _ => store.unnamed_statements(),
    };

    // Warm up the pool, so that connection time does not distort the clock comparison.
    store.server_info().await?;
    let before = OffsetDateTime::now_utc();
    let info = store.server_info().await?;
    let after = OffsetDateTime::now_utc();

    let connections = store.connections(&name).await?;
    let mut findings = vec![
        Finding::ok("connection", format!("PostgreSQL {} at {}", info.version, database.place())),
        server::server(&info),
        server::clock(&info, before, after),
        server::connections(&connections),
    ];
    findings.extend(connection::findings(&database, &store, pooling, &info, listening).await);
    findings.push(server::notifications(info.notification_queue_usage));
    if pooling == Pooling::Transaction {
        findings.push(connection::plans(&database, &client, schema).await?);
    }
    findings.extend(server::limits(&connections, &info.role));
    let snapshots = store.old_snapshots().await?;
    findings.extend(server::horizon(&snapshots, limits.held, info.sees_all_sessions));
    findings.push(server::visibility(&info));

    findings.extend(check_schema(&client, &store, &info.role, keys).await?);
    Ok(findings)
}

/// Checks the schema's version and the privileges of `role`, and then the tables if it can.
async fn check_schema(
    client: &tokio_postgres::Client,
    store: &Store,
    role: &str,
    keys: OwnKeys<'_>,
) -> Result<Vec<Finding>, Error> {
    let lacking = store.lacking("engine").await?;
    let to_serve = store.lacking("operator").await?;
    let privileges = || upkeep::privileges(&lacking, &to_serve, role);

    let checks = async {
        let status = migrate::status(client, &store.schema).await?;
        let mut findings = vec![schema_finding(status, &store.schema)];
        if !matches!(status, Status::Missing) {
            findings.push(privileges());
            findings.push(server::locks(&store.locks().await?));
        }
        if matches!(status, Status::Current | Status::Ahead { .. }) {
            let admin = Admin::of_engine(store.clone());
            findings.extend(check_tables(&admin, keys).await?);
        }
        Ok::<_, Error>(findings)
    };

    match checks.await {
        // A missing privilege is a finding, not an error, so that the other findings are reported.
        Err(error) if error.sqlstate() == Some(INSUFFICIENT_PRIVILEGE) => {
            let advice = "connect as a role that can read the tables";
            let unchecked = Finding::problem("inside", format!("not checked: {error}"), advice);
            Ok(vec![privileges(), unchecked])
        }
        findings => findings,
    }
}

/// The SQLSTATE of a missing grant.
const INSUFFICIENT_PRIVILEGE: &str = "42501";

/// Runs the checks that need an installed schema.
async fn check_tables(admin: &Admin, keys: OwnKeys<'_>) -> Result<Vec<Finding>, Error> {
    let moved = admin.store.move_faults().await?;
    let mut findings = Vec::from_iter(moved.iter().map(|fault| {
        if fault.is_warning {
            Finding::warning(fault.check, &fault.found, &fault.advice)
        } else {
            Finding::problem(fault.check, &fault.found, &fault.advice)
        }
    }));
    if moved.iter().any(|fault| fault.lacks_rows) {
        return Ok(findings);
    }

    let owed = admin.store.backlog().await?;
    let sessions = admin.store.sessions().await?;
    let subscriptions = admin.subscriptions().await?;
    let tables = admin.store.partitions().await?;
    let vacuumed = admin.store.vacuumed().await?;
    findings.extend([
        backlog::processes(&sessions),
        backlog::dead_processes(&sessions),
        backlog::lost_processes(&sessions),
        backlog::owed(&owed, &sessions),
        backlog::failing(&owed),
        backlog::poisoned(&owed),
        backlog::inbox(admin.store.memory().await?, &owed, &admin.store.schema),
        backlog::globs(&subscriptions),
        backlog::left_out(&subscriptions),
        backlog::filters(&subscriptions),
        backlog::sinks(&admin.store.outages(Examined::SUMMARY).await?),
    ]);

    findings.extend(master_keys::findings(&admin.store.needed_master_keys().await?, keys));
    let concerns = admin.attention().await?.items;
    findings.extend(attention::findings(&concerns));

    #[cfg(feature = "webhook")]
    findings.extend(sources::limits(&admin.store.sources(None).await?));
    #[cfg(feature = "webhook")]
    for name in admin.store.full_sources().await?.iter().take(NAMES_MAX) {
        findings.push(sources::too_many_types(name));
    }
    #[cfg(feature = "webhook")]
    if admin.store.has_endpoints().await? {
        findings.extend(webhooks::stages(&subscriptions));
        findings.extend(webhooks::certificates(&admin.store.expiring_certificates().await?));
        findings.extend(webhooks::tenantless(&admin.store.tenantless_events().await?));
    }

    findings.extend(clients::pulled_types(&admin.store.pulled_endpoint_types().await?));
    match admin.store.expiring_tokens().await {
        // An engine's role cannot read the tokens. It serves none, so that is no finding.
        Err(error) if error.sqlstate() == Some(INSUFFICIENT_PRIVILEGE) => {}
        expiring => findings.extend(clients::tokens(&expiring?)),
    }

    findings.extend(waits::findings(&admin.store.stalls(true).await?));
    findings.extend(waits::missing_tenant(&admin.store.jobs_missing_tenant().await?));
    findings.extend(waits::unwatched(&admin.store.unwatched_conditions(None).await?));
    findings.extend(unseen_steps::completed_without(admin).await?);
    findings.extend(apps::dropped(&admin.store.dropped_declarations().await?));
    findings.extend(replays::stalled(admin).await?);
    findings.extend(schedules::problems(admin).await?);

    findings.extend(upkeep::autovacuum(&vacuumed, &admin.store.schema));
    findings.extend(indexes::findings(&admin.store.faulty_indexes().await?));
    findings.push(upkeep::partitions(&tables, &admin.store.schema));
    findings.push(upkeep::default_partitions(&tables));
    findings.push(storage::retention(&admin.retention().await?));
    let replicated = admin.store.replicated_tables().await?;
    findings.extend(watches::watches(&admin.watch_reports().await?, &replicated));
    findings.extend(timers::timers(admin).await?);
    findings.extend(adoptions::adoptions(admin.adoptions().await, &concerns)?);
    Ok(findings)
}

fn migrate_advice(schema: &Schema) -> String {
    format!("run: {}", schema.migrate_command())
}

fn schema_finding(status: Status, schema: &Schema) -> Finding {
    let name = schema.name();
    let needed = migrate::version();
    let finding = match status {
        Status::Current => {
            let found = format!("`{name}` and its functions are at version {needed}");
            return Finding::ok("schema", found).number("version", needed);
        }
        Status::Missing => {
            let found = format!("Postrider is not installed in `{name}`");
            return Finding::problem("schema", found, migrate_advice(schema))
                .number("needed", needed);
        }
        Status::Behind { version } if version == needed => {
            let found = format!("the functions of `{name}` are older than this program");
            Finding::problem("schema", found, migrate_advice(schema)).number("version", version)
        }
        Status::Behind { version } => {
            let found = format!("`{name}` is at version {version}, this program needs {needed}");
            Finding::problem("schema", found, migrate_advice(schema)).number("version", version)
        }
        Status::Ahead { version } => {
            let found =
                format!("`{name}` is at version {version}, which is newer than this program");
            let advice = "run the newer program, or update this one";
            Finding::problem("schema", found, advice).number("version", version)
        }
    };
    finding.number("needed", needed)
}

/// The maximum number of names listed in a finding.
const NAMES_MAX: usize = 10;

/// Joins the first few names, and says how many were omitted.
fn short_list(names: &[String], separator: &str) -> String {
    let shown = names.iter().take(NAMES_MAX).cloned().collect::<Vec<_>>().join(separator);
    match names.len().saturating_sub(NAMES_MAX) {
        0 => shown,
        more => format!("{shown}{separator}and {more} more"),
    }
}

/// Says when each of `expiring` expires. Each has a name and the milliseconds that it has left,
/// which are negative once it has expired.
fn expiries(expiring: &[(String, i64)]) -> String {
    let describe = |(name, left_ms): &(String, i64)| {
        if *left_ms > 0 {
            format!("{name} expires in {}", duration(*left_ms))
        } else {
            format!("{name} expired {} ago", duration(-left_ms))
        }
    };
    short_list(&Vec::from_iter(expiring.iter().map(describe)), ", ")
}
