//! What can be wrong with the triggers of a watched or adopted table.
//!
//! `capture.sql` and `watch_state.sql` find the faults; this module words them.

/// The most serious thing that is wrong with a table's triggers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    /// The table was dropped.
    Gone,
    /// The table exists, but has none of the triggers.
    Lost,
    /// Another table has taken the name, and the triggers stayed on the old one.
    Replaced,
    /// The table, a partition or a child table lacks a trigger.
    Missing,
    /// A trigger is disabled, or fires only for replication.
    Disabled,
    /// Sessions start as replicas, in which ordinary triggers do not fire.
    Bypassed,
    /// A `BEFORE` trigger may change columns that an update does not name.
    ChangedFirst,
    /// A new column has the name under which events still report a renamed one.
    NameReused,
    /// A column in a template is gone, or that of a timer is gone or contains no time.
    ColumnLost,
    /// One of the columns that a watch lists is gone.
    Dropped,
    /// A column in a template may be null.
    Nullable,
    /// Events use the old name of a column.
    Renamed,
    /// The table has gained columns since an older program watched all that it had.
    NotTracked,
    /// The job kind of a timer was deleted, and with it its jobs.
    KindDeleted,
    /// A newer program's functions found something that this one has no words for.
    Unknown,
}

postrider_core::names!(Fault {
    Gone = "gone",
    Lost = "lost",
    Replaced = "replaced",
    Missing = "missing",
    Disabled = "disabled",
    Bypassed = "bypassed",
    ChangedFirst = "changed_first",
    NameReused = "name_reused",
    ColumnLost = "column_lost",
    Dropped = "dropped",
    Nullable = "nullable",
    Renamed = "renamed",
    NotTracked = "not_followed",
    KindDeleted = "kind_deleted",
    Unknown = "unknown",
});

/// The fix for [`Fault::Bypassed`], which recreating the triggers does not cure.
pub(crate) const BYPASSED_ADVICE: &str =
    "reset that setting, or run `alter table … enable always trigger` for Postrider's triggers";

impl Fault {
    /// Reads the name that the database gives a fault.
    pub(crate) fn of(name: &str) -> Self {
        Self::from_name(name).unwrap_or(Self::Unknown)
    }

    /// Returns whether some writes record no event, or an incomplete one.
    pub(crate) fn loses_changes(self) -> bool {
        let is_mild = matches!(self, Self::Dropped | Self::Nullable | Self::Renamed);
        !is_mild && !matches!(self, Self::Gone | Self::NotTracked)
    }

    /// Describes the fault. `detail` names the table, role, triggers or columns concerned.
    pub(crate) fn reason(self, detail: &str) -> String {
        match self {
            Self::Gone => "the table is gone".to_owned(),
            Self::Lost => "the triggers are gone".to_owned(),
            Self::Replaced => {
                format!("the table was replaced, and the triggers stayed on {detail}")
            }
            Self::Missing => format!("a trigger is missing on {detail}"),
            Self::Disabled => format!("a trigger is disabled on {detail}"),
            Self::Bypassed => {
                let whose = if detail.is_empty() { "every role" } else { detail };
                format!("session_replication_role is replica for {whose}, so no trigger fires")
            }
            Self::ChangedFirst => format!("other triggers may change rows first: {detail}"),
            Self::NameReused => format!("a new column has a renamed column's name: {detail}"),
            Self::ColumnLost => format!("a column that it needs is gone or unusable: {detail}"),
            Self::Dropped => format!("watched columns have been dropped: {detail}"),
            Self::Nullable => format!("a template uses a column that is now nullable: {detail}"),
            Self::Renamed => format!("events still use old column names: {detail}"),
            Self::NotTracked => format!("columns that were added later are not watched: {detail}"),
            Self::KindDeleted => format!("the job kind {detail} was deleted"),
            Self::Unknown => "a newer program's `postrider doctor` gives the reason".to_owned(),
        }
    }
}
