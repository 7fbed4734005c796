//! Watched tables: their declaration and their state.

use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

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
    /// columns that exist when the watch is created.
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
    /// Some changes are not recorded: a trigger was dropped with a column, a child table has no
    /// trigger, or a `BEFORE UPDATE` trigger was added to a table watched with `named_only`.
    Partial,
    /// At least one of the watch's triggers is disabled.
    Disabled,
    /// The table exists, but the triggers are missing.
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
