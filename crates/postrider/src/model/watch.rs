//! Watched tables: their declaration and their state.

use postrider_core::Invalid;
use serde::{Deserialize, Serialize};
use time::OffsetDateTime;

/// Which values of the watched columns an event carries. A deletion always has the old ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Include {
    /// None: a handler reads the row.
    #[default]
    None,
    /// Those after the change.
    New,
    /// Those before it.
    Old,
    /// Both.
    Both,
}

impl Include {
    /// The word used in SQL, JSON and on the command line.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::New => "new",
            Self::Old => "old",
            Self::Both => "both",
        }
    }
}

impl std::str::FromStr for Include {
    type Err = Invalid;

    fn from_str(word: &str) -> Result<Self, Invalid> {
        let all = [Self::None, Self::New, Self::Old, Self::Both];
        all.into_iter().find(|include| include.as_str().eq_ignore_ascii_case(word)).ok_or_else(
            || Invalid::new("include", format!("`{word}` is none of none, new, old, both")),
        )
    }
}

/// A table whose changes are to be events.
///
/// ```
/// use postrider::admin::Watch;
/// let orders = Watch::new("orders", "order.changed", "order:{id}").columns(["state", "price"]);
/// assert_eq!(orders.columns.map(|columns| columns.len()), Some(2));
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Watch {
    /// The table, as SQL names it.
    pub table: String,
    /// The type of the events; it must be declared.
    #[serde(rename = "type")]
    pub event_type: String,
    /// The subject: a template over columns that are never null, such as `order:{id}`.
    pub subject: String,
    /// The columns whose change is an event; the primary key always is one. Defaults to all that
    /// the table has when it is watched.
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
    /// Looks at an update only when its statement names a watched column: the others then cost what
    /// they cost without a watch. Refused for a table with a trigger that may change rows before
    /// they are written, since what that changes would be no event. Defaults to false.
    #[serde(default)]
    pub named_only: bool,
}

impl Watch {
    /// All columns of `table`, events without values.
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

    /// Watches these columns alone.
    #[must_use]
    pub fn columns<T: Into<String>>(mut self, columns: impl IntoIterator<Item = T>) -> Self {
        self.columns = Some(columns.into_iter().map(Into::into).collect());
        self
    }

    /// Looks at an update only when its statement names a watched column; see the field.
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

/// How a watch does.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum WatchState {
    /// Every change is recorded.
    Active,
    /// As well, but events call a column as it was called before.
    Renamed,
    /// As well, but a column of the subject, key or tenant may be null by now: rows without a value
    /// there share one that stands for none.
    Nullable,
    /// Some changes are not recorded: a trigger went with a column, a child table has none, or one
    /// that runs before an update came to a table that is watched by the names in statements.
    Partial,
    /// Somebody disabled triggers of it.
    Disabled,
    /// The table is there, its triggers are not.
    Lost,
    /// The table is gone.
    Gone,
}

impl WatchState {
    /// The word used in SQL, JSON and on the command line.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Renamed => "renamed",
            Self::Nullable => "nullable",
            Self::Partial => "partial",
            Self::Disabled => "disabled",
            Self::Lost => "lost",
            Self::Gone => "gone",
        }
    }
}

impl std::str::FromStr for WatchState {
    type Err = Invalid;

    fn from_str(word: &str) -> Result<Self, Invalid> {
        let all = [
            Self::Active,
            Self::Renamed,
            Self::Nullable,
            Self::Partial,
            Self::Disabled,
            Self::Lost,
            Self::Gone,
        ];
        all.into_iter()
            .find(|state| state.as_str().eq_ignore_ascii_case(word))
            .ok_or_else(|| Invalid::new("state", format!("`{word}` is no state of a watch")))
    }
}

/// A watch and how it does.
#[derive(Debug, Clone, Serialize)]
pub struct WatchInfo {
    /// Its number, which its triggers carry in their names.
    pub id: i32,
    /// What it declares; `table` is as short as the search path allows.
    #[serde(flatten)]
    pub declared: Watch,
    /// The table with its schema.
    pub full_name: String,
    /// How it does.
    pub state: WatchState,
    /// The columns that are called otherwise now, each as `was is`.
    pub renamed: Vec<String>,
    /// When it was made or made anew.
    #[serde(with = "time::serde::rfc3339")]
    pub watched_at: OffsetDateTime,
}
