//! Adopted outbox tables: how their rows become events, and how far each adoption has come.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use time::OffsetDateTime;

use super::capture::Fault;

/// An application's outbox table. Omitted settings follow from its column names, and an empty
/// string turns such a default off. A *template* is a column name, or text such as `order:{id}`.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Outbox {
    /// The table name, as written in SQL.
    pub table: String,
    /// `debezium`, `wolverine`, `masstransit`, `modulith` or `custom`.
    pub layout: Option<String>,
    /// A template for the id. Values other than UUIDs are hashed to one.
    pub id: Option<String>,
    /// A template for the type.
    pub event_type: Option<String>,
    /// A template for the subject. An empty subject becomes the type.
    pub subject: Option<String>,
    /// A template for the ordering key. An empty key becomes the subject.
    pub key: Option<String>,
    /// A template for the tenant.
    pub tenant: Option<String>,
    /// A template for the time: a timestamp, in UTC unless it has a zone, or a Unix time.
    pub time: Option<String>,
    /// The column with the payload.
    pub payload: Option<String>,
    /// A template for the payload's media type.
    pub content_type: Option<String>,
    /// A column with a JSON object of headers.
    pub headers: Option<String>,
    /// Further headers, each with a template.
    pub named_headers: Vec<(String, String)>,
    /// The column that orders the unsent rows. Ties are ordered by time.
    pub order: Option<String>,
    /// An SQL condition for the rows that were never sent. It runs with the caller's privileges.
    pub unsent: Option<String>,
    /// `COLUMN=VALUE`, to forward only those rows. In the value, `*` matches any text.
    pub only: Option<String>,
    /// Whether JSON is sent as the bytes that were stored, with its keys in their order. Filters,
    /// schemas and erasure by payload cannot look into bytes.
    pub verbatim: bool,
}

impl Outbox {
    /// Describes a table whose columns are to be recognized by name.
    #[must_use]
    pub fn new(table: impl Into<String>) -> Self {
        Self { table: table.into(), ..Self::default() }
    }

    /// Returns the given settings in the form that `adopt_mapping` reads.
    pub(crate) fn mapping(&self) -> Value {
        let mut mapping = serde_json::json!({
            "layout": self.layout, "id": self.id, "type": self.event_type, "subject": self.subject,
            "key": self.key, "tenant": self.tenant, "time": self.time, "payload": self.payload,
            "content_type": self.content_type, "headers": self.headers, "order": self.order,
            "unsent": self.unsent, "only": self.only, "verbatim": self.verbatim.then_some("yes"),
        });
        for (name, template) in &self.named_headers {
            mapping[format!("header:{name}")] = template.as_str().into();
        }
        mapping
    }
}

/// What adopting a table would do. Types and problems come from a sample of its rows.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct AdoptionPlan {
    /// All settings, including those that follow from column names.
    pub mapping: BTreeMap<String, String>,
    /// The statements that install the trigger.
    pub statements: Vec<String>,
    /// The number of rows to take over.
    pub unsent: i64,
    /// Types that are not declared. Their rows would be set aside.
    pub undeclared: Vec<String>,
    /// Types that no subscription or endpoint receives.
    pub unrouted: Vec<String>,
    /// Other reasons why rows would be set aside.
    pub problems: Vec<String>,
    /// What becomes of each column, constraint, partition key and policy.
    pub parts: Vec<TablePart>,
    /// Whether another installation would give its events the same ids: the rows are numbered and
    /// have no precise time, and this one has neither an `installation` nor a name in a fleet.
    pub may_repeat_ids: bool,
}

/// What an adoption makes of one part of its table.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct TablePart {
    /// `column`, `constraint`, `partition key`, `policy` or `layout`.
    pub kind: String,
    /// Its name in the database.
    pub name: String,
    /// What becomes of it, as a sentence without the subject.
    pub fate: String,
    /// The step that should wait until the part is mapped, or its loss is accepted.
    pub stops: Option<AdoptionStep>,
}

/// A step of an adoption that cannot be taken back.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AdoptionStep {
    /// The takeover, from which on events are recorded.
    Apply,
    /// The end of the old relay, from which on rows are deleted.
    Finish,
}

/// How far an adoption has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum AdoptionState {
    /// New rows wait until the unsent ones are recorded.
    TakingOver,
    /// Each insert records an event, and the old relay gets the row too.
    Forwarding,
    /// Each insert records an event, and the row is deleted at commit.
    Finished,
    /// Some inserts are not forwarded; [`Adoption::problem`] says why.
    Broken,
    /// The table was dropped.
    Gone,
}

impl AdoptionState {
    /// Returns the name used in output.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::TakingOver => "taking_over",
            Self::Forwarding => "forwarding",
            Self::Finished => "finished",
            Self::Broken => "broken",
            Self::Gone => "gone",
        }
    }
}

/// An adopted table.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Adoption {
    /// The value of its events' `outbox-adoption` header.
    pub id: i32,
    /// The table's current name.
    pub table: String,
    /// See [`Outbox::layout`].
    pub layout: String,
    /// How far the adoption has come.
    pub state: AdoptionState,
    /// Why a broken adoption misses inserts.
    pub problem: Option<String>,
    #[serde(skip)]
    pub(crate) fault: Option<Fault>,
    /// The number of unsent rows that became events.
    pub taken_over: i64,
    /// The number of rows that wait behind earlier ones.
    pub waiting: i64,
    /// The number of rows that could not be recorded.
    pub set_aside: i64,
    /// The number of its events among the newest 10,000 and the oldest undelivered ones.
    pub recent: i64,
    /// The recent events that a subscription or an endpoint has completed, with no delivery left.
    pub delivered: i64,
    /// The recent events that are failing, or undelivered after a minute.
    pub late: i64,
    /// The types of recent events that no subscription or endpoint receives.
    pub unrouted: Vec<String>,
    /// For Debezium's layout, the database's logical replication slots.
    pub slots: Vec<String>,
    /// When the table was first adopted.
    #[serde(with = "time::serde::rfc3339")]
    pub adopted_at: OffsetDateTime,
}

impl Adoption {
    /// Returns why Postrider cannot replace the old relay yet, or `None` if it can.
    #[must_use]
    pub fn obstacle(&self) -> Option<String> {
        Some(match self.state {
            AdoptionState::Gone => "the table is gone".to_owned(),
            AdoptionState::Broken => {
                format!("inserts are missed: {}", self.problem.as_deref().unwrap_or_default())
            }
            AdoptionState::TakingOver => "new rows wait for an unfinished takeover".to_owned(),
            _ if self.set_aside + self.waiting > 0 => format!(
                "some rows are not recorded ({} set aside, {} waiting)",
                self.set_aside, self.waiting
            ),
            _ if !self.unrouted.is_empty() => {
                let types = &self.unrouted[..self.unrouted.len().min(10)];
                format!("no subscription or endpoint receives {}", types.join(", "))
            }
            _ if self.late > 0 => {
                format!("delivery is failing or late for {} of its events", self.late)
            }
            _ if self.delivered == 0 => "none of its events was delivered recently".to_owned(),
            _ => return None,
        })
    }
}

/// An outbox row that could not be recorded.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct SetAsideRow {
    /// Postrider's number for the row.
    pub id: i64,
    /// The event type, if it could be read.
    #[serde(rename = "type")]
    pub event_type: Option<String>,
    /// The subject, if it could be read.
    pub subject: Option<String>,
    /// Why the row was not recorded.
    pub problem: String,
    /// An object with the text of each column.
    pub columns: Value,
}

/// The outcome of an action on an adoption.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum AdoptionOutcome {
    /// The action is complete.
    Done,
    /// Nothing changed, because the takeover is unfinished or the trigger is not active.
    NotForwarding,
    /// Nothing changed, because some rows are waiting or set aside.
    HasRows,
    /// Nothing changed, because one of the named rows is not set aside.
    NoRow,
}
