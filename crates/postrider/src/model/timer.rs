//! Timers: their declaration and their state.

use std::time::Duration;

use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

use super::capture::Fault;
use super::watch::{WatchReport, WatchSnapshot, WatchState};
use crate::fields;

/// What comes before its job kind in the type of the watch that a timer is stored as.
const TYPE_PREFIX: &str = "timer:";

/// Gives each row of a table a job at the time in one of its columns.
///
/// An insert sets the job, an update of the column moves it, and a delete or a null cancels it, in
/// the writer's transaction. The job's arguments are the row's primary key, such as `{"id": 42}`.
///
/// ```
/// use std::time::Duration;
/// use postrider::admin::Timer;
///
/// let reminder = Timer::new("appointment.remind", "appointments", "starts_at")
///     .before(Duration::from_secs(24 * 60 * 60))
///     .key("appointment:{id}");
/// assert_eq!(reminder.time_zone, "UTC");
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Timer {
    /// The kind of the jobs. It must be declared, and can have one timer.
    pub kind: String,
    /// The table name, as written in SQL. The table needs a primary key.
    pub table: String,
    /// The column with the time: a `timestamptz`, `timestamp` or `date`.
    pub column: String,
    /// How long before that time the job is due, up to ten years.
    #[serde(default, serialize_with = "write_span", deserialize_with = "read_span")]
    pub before: Option<Duration>,
    /// How long after that time the job is due, instead of `before`.
    #[serde(default, serialize_with = "write_span", deserialize_with = "read_span")]
    pub after: Option<Duration>,
    /// The key of the jobs: a template over columns that are never null. Defaults to the table's
    /// name and its primary key, such as `appointments:{id}`.
    #[serde(default)]
    pub key: Option<String>,
    /// The tenant, a template. Defaults to none.
    #[serde(default)]
    pub tenant: String,
    /// The time zone of a `timestamp` or `date` column. Defaults to UTC.
    #[serde(default = "utc")]
    pub time_zone: String,
    /// Whether the rows that exist when the timer is set get a job although their time has passed.
    /// Defaults to false.
    #[serde(default)]
    pub include_past: bool,
    /// How long after its time a row still gets its job, from a second to ten years. It counts from
    /// the row's time, or from the job's due time if that is later. By default there is no limit.
    #[serde(default, serialize_with = "write_span", deserialize_with = "read_span")]
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expires_after: Option<Duration>,
}

impl Timer {
    /// Creates a timer whose jobs are due at the time in `column`.
    #[must_use]
    pub fn new(
        kind: impl Into<String>,
        table: impl Into<String>,
        column: impl Into<String>,
    ) -> Self {
        Self {
            kind: kind.into(),
            table: table.into(),
            column: column.into(),
            before: None,
            after: None,
            key: None,
            tenant: String::new(),
            time_zone: utc(),
            include_past: false,
            expires_after: None,
        }
    }

    /// Makes the jobs due this long before the column's time.
    #[must_use]
    pub fn before(mut self, span: Duration) -> Self {
        self.before = Some(span);
        self
    }

    /// Makes the jobs due this long after the column's time.
    #[must_use]
    pub fn after(mut self, span: Duration) -> Self {
        self.after = Some(span);
        self
    }

    /// Sets the template of the jobs' key, such as `appointment:{id}`.
    #[must_use]
    pub fn key(mut self, template: impl Into<String>) -> Self {
        self.key = Some(template.into());
        self
    }

    /// Sets the template of the jobs' tenant, such as `{clinic}`.
    #[must_use]
    pub fn tenant(mut self, template: impl Into<String>) -> Self {
        self.tenant = template.into();
        self
    }

    /// Sets the time zone of a `timestamp` or `date` column, such as `Europe/Berlin`.
    #[must_use]
    pub fn time_zone(mut self, name: impl Into<String>) -> Self {
        self.time_zone = name.into();
        self
    }

    /// Gives a job also to the existing rows whose time has passed. Those jobs run at once.
    #[must_use]
    pub fn include_past(mut self) -> Self {
        self.include_past = true;
        self
    }

    /// Skips a time that has passed longer ago than this. A row that is written with such a time
    /// gets no job, and a job that has not started by then expires.
    #[must_use]
    pub fn expires_after(mut self, span: Duration) -> Self {
        self.expires_after = Some(span);
        self
    }

    /// Says when the jobs are due, such as `1d before starts_at`.
    #[must_use]
    pub fn when(&self) -> String {
        match self.shift_ms() {
            0 => format!("at {}", self.column),
            ms @ ..0 => format!("{} before {}", fields::format_millis(-ms), self.column),
            ms => format!("{} after {}", fields::format_millis(ms), self.column),
        }
    }

    /// Lists the options in which this timer differs from another.
    pub(crate) fn differences_from(&self, other: &Self) -> String {
        let options = |timer: &Self| {
            let expiry = timer.expires_after.map(|span| fields::format_millis(millis(span)));
            [
                format!("due {}", timer.when()),
                format!("the table {}", timer.table),
                format!("the key {}", timer.key.as_deref().unwrap_or("of its table")),
                format!("the tenant `{}`", timer.tenant),
                format!("the time zone {}", timer.time_zone),
                format!("include_past = {}", timer.include_past),
                format!("expires_after = {}", expiry.as_deref().unwrap_or("never")),
            ]
        };

        let pairs = options(self).into_iter().zip(options(other));
        let differing = pairs.filter(|(own, other)| own != other);
        Vec::from_iter(differing.map(|(own, other)| format!("{own}, not {other}"))).join("; ")
    }

    fn shift_ms(&self) -> i64 {
        self.after.map_or(0, millis) - self.before.map_or(0, millis)
    }

    pub(crate) fn watch_type(kind: &str) -> String {
        format!("{TYPE_PREFIX}{kind}")
    }
}

/// Returns the job kind if a watch of this type is a timer.
pub(crate) fn timer_kind(watch_type: &str) -> Option<&str> {
    watch_type.strip_prefix(TYPE_PREFIX)
}

fn utc() -> String {
    "UTC".to_owned()
}

fn millis(span: Duration) -> i64 {
    i64::try_from(span.as_millis()).unwrap_or(i64::MAX)
}

#[expect(clippy::ref_option, reason = "serde passes a reference to the field")]
fn write_span<S: Serializer>(span: &Option<Duration>, serializer: S) -> Result<S::Ok, S::Error> {
    span.map(|span| fields::format_millis(millis(span))).serialize(serializer)
}

fn read_span<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Duration>, D::Error> {
    let text = Option::<String>::deserialize(deserializer)?;
    text.map(|text| fields::parse_duration(&text).map_err(de::Error::custom)).transpose()
}

/// The column `timer` of the table `watch`.
#[derive(Debug, Deserialize)]
pub(crate) struct StoredTimer {
    shift_ms: i64,
    time_zone: String,
    include_past: bool,
    expires_after_ms: Option<u64>,
}

/// How the rows of a timer's table compare with their jobs.
#[derive(Debug)]
pub(crate) struct RowComparison {
    pub(crate) rows: i64,
    /// Whether those were all rows, and all jobs were compared too.
    pub(crate) is_whole: bool,
    /// The rows that are owed a job, and those of them whose job should have run by now.
    pub(crate) missing: i64,
    pub(crate) overdue: i64,
    /// The waiting jobs that have another time, key or tenant than their row.
    pub(crate) outdated: i64,
    /// The waiting jobs whose rows are gone.
    pub(crate) orphaned: i64,
    /// The keys of some of all those.
    pub(crate) examples: Vec<String>,
    /// Whether the times that have fallen due could be judged too. Not so after version 0.3.0.
    pub(crate) has_memory: bool,
}

impl RowComparison {
    pub(crate) fn differences(&self) -> i64 {
        self.missing + self.outdated + self.orphaned
    }
}

/// A timer, with what is wrong with it and how to fix that.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct TimerReport {
    /// The id, which is part of the trigger names.
    pub id: i32,
    /// The declaration; `table` is as short as the search path allows.
    #[serde(flatten)]
    pub declared: Timer,
    /// The schema-qualified table name.
    pub full_name: String,
    /// The state of its triggers.
    pub state: WatchState,
    /// What is wrong, if anything.
    pub problem: Option<String>,
    /// The suggested fix.
    pub advice: Option<String>,
    /// How far the existing rows have got their jobs.
    pub snapshot: Option<WatchSnapshot>,
    #[serde(skip)]
    pub(crate) loses_changes: bool,
}

impl TimerReport {
    pub(crate) fn new(report: WatchReport, stored: StoredTimer) -> Self {
        let loses_changes = report.loses_changes();
        let watch = report.info.declared;
        let kind = timer_kind(&watch.event_type).unwrap_or_default().to_owned();
        let delete = format!("run: postrider timers delete {kind}");
        let advice = match report.fault {
            Some(Fault::Gone) => Some(delete),
            Some(Fault::KindDeleted) => Some(format!("set the timer again, or {delete}")),
            Some(Fault::ColumnLost) => {
                Some(format!("set the timer with columns that the table has, or {delete}"))
            }
            Some(Fault::Nullable) => Some("set it not null, or change the template".to_owned()),
            _ => report.advice,
        };
        let problem = match report.fault {
            Some(Fault::Renamed) => {
                Some(format!("columns have been renamed: {}", renames(&report.info.renamed)))
            }
            _ => report.problem,
        };

        let span = Duration::from_millis(stored.shift_ms.unsigned_abs());
        let declared = Timer {
            kind,
            table: watch.table,
            column: watch.columns.into_iter().flatten().next().unwrap_or_default(),
            before: (stored.shift_ms < 0).then_some(span),
            after: (stored.shift_ms > 0).then_some(span),
            key: watch.key,
            tenant: watch.tenant,
            time_zone: stored.time_zone,
            include_past: stored.include_past,
            expires_after: stored.expires_after_ms.map(Duration::from_millis),
        };

        Self {
            id: report.info.id,
            declared,
            full_name: report.info.full_name,
            state: report.info.state,
            problem,
            advice,
            snapshot: report.snapshot,
            loses_changes,
        }
    }

    /// Returns the stored settings, spelled so that they equal `desired` if they mean the same.
    #[must_use]
    pub fn comparable_with(&self, desired: &Timer) -> Timer {
        let mut stored = Timer { kind: desired.kind.clone(), ..self.declared.clone() };
        if desired.table == self.full_name {
            stored.table.clone_from(&desired.table);
        }
        if stored.shift_ms() == desired.shift_ms() && desired.before.and(desired.after).is_none() {
            stored.before = desired.before;
            stored.after = desired.after;
        }
        if stored.expires_after.map(millis) == desired.expires_after.map(millis) {
            stored.expires_after = desired.expires_after;
        }
        stored
    }

    /// Returns whether every row that existed when the timer was set has been looked at.
    #[must_use]
    pub fn covers_existing_rows(&self) -> bool {
        self.snapshot.as_ref().is_some_and(|snapshot| snapshot.finished_at.is_some())
    }
}

fn renames(renamed: &[String]) -> String {
    let each = renamed.iter().map(|names| names.replacen(' ', " is now ", 1));
    each.collect::<Vec<_>>().join(", ")
}
