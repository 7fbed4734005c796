//! Watched tables: their declaration and their state.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

use super::capture::{BYPASSED_ADVICE, Fault};

/// Which values of the watched columns an event carries. A deletion always has the old ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Include {
    /// No values: the handler reads the row.
    #[default]
    None,
    /// The values after the change.
    New,
    /// The values before the change.
    Old,
    /// The old and the new values.
    Both,
}

postrider_core::names!(pub Include parsed as "include" {
    None = "none",
    New = "new",
    Old = "old",
    Both = "both",
});

/// A table whose changes are recorded as events.
///
/// ```
/// use postrider::admin::Watch;
/// let orders = Watch::new("orders", "order.changed", "order:{id}").columns(["state", "price"]);
/// assert_eq!(orders.columns.map(|columns| columns.len()), Some(2));
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Watch {
    /// The table name, as written in SQL.
    pub table: String,
    /// The type of the events; it must be declared.
    #[serde(rename = "type")]
    pub event_type: String,
    /// The subject: a template over columns that are never null, such as `order:{id}`.
    pub subject: String,
    /// The columns whose changes are recorded; the primary key is always included. Defaults to all
    /// columns, including those that are added later.
    #[serde(default)]
    pub columns: Option<Vec<String>>,
    /// Which values an event carries. Defaults to none.
    #[serde(default)]
    pub include: Include,
    /// The ordering key, a template. Defaults to the subject.
    #[serde(default)]
    pub key: Option<String>,
    /// The tenant, a template. Defaults to none.
    #[serde(default)]
    pub tenant: String,
    /// Fires on an update only if the statement names a watched column, so that other updates have
    /// no overhead. Rejected for a table with a trigger that may change rows before they are
    /// written, because those changes would be missed. Defaults to false.
    #[serde(default)]
    pub named_only: bool,
}

impl Watch {
    /// Creates a watch on all columns of `table`, whose events carry no values.
    #[must_use]
    pub fn new(
        table: impl Into<String>,
        event_type: impl Into<String>,
        subject: impl Into<String>,
    ) -> Self {
        Self {
            table: table.into(),
            event_type: event_type.into(),
            subject: subject.into(),
            columns: None,
            include: Include::None,
            key: None,
            tenant: String::new(),
            named_only: false,
        }
    }

    /// Watches only these columns.
    #[must_use]
    pub fn columns<T: Into<String>>(mut self, columns: impl IntoIterator<Item = T>) -> Self {
        self.columns = Some(columns.into_iter().map(Into::into).collect());
        self
    }

    /// Fires on an update only if the statement names a watched column; see the field.
    #[must_use]
    pub fn named_only(mut self) -> Self {
        self.named_only = true;
        self
    }

    /// Sets which values an event carries.
    #[must_use]
    pub fn include(mut self, include: Include) -> Self {
        self.include = include;
        self
    }

    /// Turns [tombstones](WatchDeclaration::tombstones) on or off. Call it last.
    #[must_use]
    pub fn tombstones(self, is_on: bool) -> WatchDeclaration {
        WatchDeclaration { watch: self, tombstones: Some(is_on) }
    }
}

/// A [`Watch`] with the settings that stay as they are unless a declaration names them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "DeclaredFields")]
#[non_exhaustive]
pub struct WatchDeclaration {
    /// The table, and the form of its events.
    #[serde(flatten)]
    pub watch: Watch,
    /// Whether each deletion is marked as a tombstone, for a compacted topic. An update that
    /// changes a row's subject, key or tenant then first records a deletion under the old ones.
    /// A new watch has no tombstones.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tombstones: Option<bool>,
}

impl From<Watch> for WatchDeclaration {
    fn from(watch: Watch) -> Self {
        Self { watch, tombstones: None }
    }
}

/// A [`WatchDeclaration`] as it is written. With `flatten`, errors would not say where they are.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, expecting = "struct Watch")]
struct DeclaredFields {
    table: String,
    #[serde(rename = "type")]
    event_type: String,
    subject: String,
    columns: Option<Vec<String>>,
    #[serde(default)]
    include: Include,
    key: Option<String>,
    #[serde(default)]
    tenant: String,
    #[serde(default)]
    named_only: bool,
    tombstones: Option<bool>,
}

impl From<DeclaredFields> for WatchDeclaration {
    fn from(fields: DeclaredFields) -> Self {
        let watch = Watch {
            table: fields.table,
            event_type: fields.event_type,
            subject: fields.subject,
            columns: fields.columns,
            include: fields.include,
            key: fields.key,
            tenant: fields.tenant,
            named_only: fields.named_only,
        };
        Self { watch, tombstones: fields.tombstones }
    }
}

/// The health of a watch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum WatchState {
    /// Every change is recorded.
    Active,
    /// Every change is recorded, but events still use the old name of a renamed column.
    Renamed,
    /// Every change is recorded, but a column in the subject, key or tenant is now nullable. Rows
    /// where it is null share one placeholder value.
    Nullable,
    /// Some changes are not recorded: a trigger was dropped, a child table has no
    /// trigger, or the like. [`WatchReport::problem`] gives the reason.
    Partial,
    /// At least one of the watch's triggers is disabled.
    Disabled,
    /// The table exists, but the triggers are missing, or stayed on a table that it replaced.
    Lost,
    /// The table no longer exists.
    Gone,
}

postrider_core::names!(pub WatchState parsed as "state" {
    Active = "active",
    Renamed = "renamed",
    Nullable = "nullable",
    Partial = "partial",
    Disabled = "disabled",
    Lost = "lost",
    Gone = "gone",
});

impl WatchState {
    /// Returns the state of a watch with this fault.
    pub(crate) fn of(fault: Option<Fault>) -> Self {
        match fault {
            None | Some(Fault::Dropped | Fault::NotTracked) => Self::Active,
            Some(Fault::Renamed) => Self::Renamed,
            Some(Fault::Nullable) => Self::Nullable,
            Some(Fault::Disabled) => Self::Disabled,
            Some(Fault::Lost | Fault::Replaced) => Self::Lost,
            Some(Fault::Gone) => Self::Gone,
            Some(_) => Self::Partial,
        }
    }
}

/// A watch and its status.
#[derive(Debug, Clone, Serialize)]
pub struct WatchInfo {
    /// The id, which is part of the trigger names.
    pub id: i32,
    /// The declaration; `table` is as short as the search path allows.
    #[serde(flatten)]
    pub declared: Watch,
    /// The schema-qualified table name.
    pub full_name: String,
    /// The state.
    pub state: WatchState,
    /// The renamed columns, each as `old new`.
    pub renamed: Vec<String>,
    /// When the watch was created or last re-created.
    #[serde(with = "time::serde::rfc3339")]
    pub watched_at: OffsetDateTime,
}

/// A watch, with what is wrong with it and how to fix that.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct WatchReport {
    /// The watch and its state.
    #[serde(flatten)]
    pub info: WatchInfo,
    /// Whether it tracks columns that are added later. `None` for a watch from before schema 45,
    /// which does not, although it may have been declared without columns.
    pub all_columns: Option<bool>,
    /// Whether it records [tombstones](WatchDeclaration::tombstones).
    pub tombstones: bool,
    /// What is wrong, if anything.
    pub problem: Option<String>,
    /// The suggested fix.
    pub advice: Option<String>,
    /// The snapshot, if one was started.
    pub snapshot: Option<WatchSnapshot>,
    #[serde(skip)]
    pub(crate) fault: Option<Fault>,
}

impl WatchReport {
    pub(crate) fn new(
        info: WatchInfo,
        all_columns: Option<bool>,
        fault: Option<Fault>,
        detail: &str,
    ) -> Self {
        let Watch { table, event_type, .. } = &info.declared;
        let rewatch = format!("run: postrider rewatch '{table}'");
        let advice = fault.map(|fault| match fault {
            Fault::Gone => format!("run: postrider unwatch '{table}' {event_type}"),
            Fault::Replaced => format!("to move them to the new table, {rewatch}"),
            Fault::Bypassed => BYPASSED_ADVICE.to_owned(),
            Fault::Nullable => "set it not null, or watch the table with another template".into(),
            Fault::ColumnLost => "repeat `postrider watch` with another template".into(),
            Fault::Dropped => format!("remove them from its declaration, or {rewatch}"),
            Fault::Renamed => format!("to use the new names, {rewatch}"),
            Fault::NotTracked => {
                "repeat `postrider watch`: without --columns for all, or with those you want".into()
            }
            _ => rewatch,
        });

        let problem = fault.map(|fault| fault.reason(detail));
        Self { problem, info, all_columns, tombstones: false, advice, snapshot: None, fault }
    }

    /// Returns whether this is the watch of the same table and event type.
    #[must_use]
    pub fn is_for(&self, watch: &Watch) -> bool {
        let WatchInfo { declared, full_name, .. } = &self.info;
        [&declared.table, full_name].contains(&&watch.table)
            && declared.event_type == watch.event_type
    }

    /// Returns the stored settings, spelled so that they equal `desired` if they mean the same.
    #[must_use]
    pub fn comparable_with(&self, desired: &Watch) -> Watch {
        // A watch that has not stored whether it covers all columns keeps those that it has.
        let is_all = self.all_columns.unwrap_or(desired.columns.is_none());
        let declared = self.info.declared.clone();
        let columns = declared.columns.filter(|_| !is_all);
        Watch { columns, table: desired.table.clone(), ..declared }
    }

    /// Returns the stored settings like [`WatchReport::comparable_with`], for a declaration.
    #[must_use]
    pub fn comparable_declaration(&self, desired: &WatchDeclaration) -> WatchDeclaration {
        let tombstones = desired.tombstones.map(|_| self.tombstones);
        WatchDeclaration { watch: self.comparable_with(&desired.watch), tombstones }
    }

    /// Returns whether some writes to the table record no event, or an incomplete one.
    #[must_use]
    pub fn loses_changes(&self) -> bool {
        self.fault.is_some_and(Fault::loses_changes)
    }

    /// Returns whether another table has taken the name, while the triggers stayed on the old one.
    #[must_use]
    pub fn is_replaced(&self) -> bool {
        self.fault == Some(Fault::Replaced)
    }
}

/// How far the rows that a watched table already had have been recorded.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WatchSnapshot {
    /// The number of rows recorded.
    pub rows: i64,
    /// PostgreSQL's estimate of the table's rows, if it has analyzed the table.
    pub estimated_rows: Option<i64>,
    /// When the last row was recorded; `None` until then.
    #[serde(with = "time::serde::rfc3339::option")]
    pub finished_at: Option<OffsetDateTime>,
    /// Whether it is unfinished, and has recorded nothing for a minute.
    #[serde(default)]
    pub is_stalled: bool,
    /// What blocks it. Only the caller of [`crate::admin::Admin::snapshot`] learns this.
    #[serde(skip_serializing)]
    pub waits_for: Option<SnapshotWait>,
}

/// What a snapshot can wait for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum SnapshotWait {
    /// A transaction has locked the next row, or the table.
    Lock,
    /// A backlog is over half its limit.
    Backlog,
}
