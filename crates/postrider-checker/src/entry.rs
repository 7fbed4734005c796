//! The entries of a history.
//!
//! An *item* is an event or an enqueued job. Its name is the event's id, `job:ID`, or a unique text
//! in its payload (see [`Database::item_field`](crate::Database::item_field)). A *recipient* is the
//! name of a subscription or job kind, or `endpoint:ID`.

mod read;

use serde::{Deserialize, Serialize};

use crate::change::Change;

/// Microseconds since 1970 on the writer's clock.
pub type Micros = i64;

/// One line of a history file.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Entry {
    /// When the fact was observed.
    pub at: Micros,
    /// The process that observed it. A restarted process takes a new name.
    pub by: String,
    /// What was observed.
    #[serde(flatten)]
    pub fact: Fact,
}

/// An observation.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
pub enum Fact {
    /// The promises made to a recipient for the whole history.
    Recipient(Recipient),
    /// A concurrency or rate limit that holds for the whole history.
    Limit(Limit),
    /// A transaction's items. Write this *before* sending COMMIT or ROLLBACK.
    Produced {
        /// A unique name. A savepoint that is rolled back counts as a transaction of its own.
        transaction: String,
        /// The result of `pg_current_xact_id()`, which resolves an ambiguous commit.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        xid: Option<u64>,
        /// The items. An idempotent repeat names the same item in another transaction.
        items: Vec<Item>,
    },
    /// A transaction's outcome. Without this entry the outcome is unknown.
    Ended {
        /// The name given in `Produced`.
        transaction: String,
        /// The outcome. A known one replaces `Unknown`, and `Lost` replaces all others.
        outcome: Outcome,
    },
    /// A handler, webhook receiver or pull client began to work on a delivery.
    Started(Delivery),
    /// The same process ended that work successfully. Write this *before* answering.
    Succeeded(Delivery),
    /// The same process failed, snoozed or abandoned that work, so a repeat is expected.
    Failed(Delivery),
    /// A message was read from a broker, in the broker's order and possibly much later.
    Received(Delivery),
    /// The database confirmed that this attempt completed the job, as in a pull acknowledgement.
    Accepted(Delivery),
    /// One committed effect of a transactional handler, SQL sink or inbox consumer. Write these
    /// from the table at the end, one per row, in the order of insertion.
    Applied(Delivery),
    /// An operator's action. Write this *before* sending it.
    Operator {
        /// The action.
        action: Action,
        /// The affected recipient, or all of them.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        recipient: Option<String>,
        /// The affected item, or any of them in a bulk action.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        item: Option<String>,
    },
    /// A replay was accepted and never cancelled, so it must deliver these items.
    ReplayExpected {
        /// The recipient of the replay.
        recipient: String,
        /// The name that its deliveries carry in [`Delivery::replay`].
        replay: String,
        /// The items. A long list may be split over several entries.
        items: Vec<String>,
    },
    /// A fault begins. Write this *before* causing it.
    FaultBegan(Fault),
    /// A fault is over. Without this entry it lasts until the end of the history.
    FaultEnded {
        /// The [`Fault::id`].
        id: u64,
    },
    /// Load and faults are over and the system has had time to finish, so whatever has not been
    /// delivered is lost or stuck.
    AtRest {},
    /// A remark for the reader, which no rule uses.
    Note(String),
    /// Changes that one transaction committed, written by the [`Witness`](crate::Witness).
    Wal(Vec<Change>),
    /// Items that the database stores at the end, written by
    /// [`Database::record_state`](crate::Database::record_state).
    Stored(Vec<String>),
    /// Ends the `Stored` entries. The entry's time is when the database was read.
    StoredAll {
        /// Items produced before this time may have expired.
        since: Micros,
    },
    /// A delivery that the database has not completed, written along with `Stored`.
    Incomplete {
        /// The item.
        item: String,
        /// The recipient, or all of them if the event has not been fanned out.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        recipient: Option<String>,
        /// `owed`, `pending`, `running`, `poisoned`, `skipped`, `discarded` or `cancelled`; or
        /// `held` if it is paused, parked or behind a poisoned event.
        state: String,
    },
}

/// An event or enqueued job, as its producer describes it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Item {
    /// The item's unique name.
    pub item: String,
    /// The tenant.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub tenant: String,
    /// The key that orders, limits or coalesces its deliveries.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub key: String,
    /// A number that grows in commit order within tenant and key, such as a row's revision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub position: Option<u64>,
    /// The recipients that must receive it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub to: Vec<String>,
    /// The recipients that may receive it, such as one being created or deleted. If both lists are
    /// empty, any recipient may.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub maybe_to: Vec<String>,
}

/// The outcome of a producer's transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Outcome {
    /// The server confirmed the commit.
    Committed,
    /// The transaction was rolled back.
    RolledBack,
    /// COMMIT was sent and no answer came.
    Unknown,
    /// The business change is missing after a failover or restore. It may have been delivered.
    Lost,
}

/// The delivery of an item to a recipient.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Delivery {
    /// The item's name.
    pub item: String,
    /// The recipient's name.
    pub recipient: String,
    /// The job's id, if the receiver knows it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<i64>,
    /// The attempt's number, if the receiver knows it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempt: Option<u32>,
    /// The name of the replay or redelivery. Each one is checked as a separate delivery.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replay: Option<String>,
}

/// The promises made to a recipient, beyond delivery at least once.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Recipient {
    /// The recipient's name.
    pub name: String,
    /// Items of one tenant and key arrive by [`Item::position`], one at a time.
    #[serde(default)]
    pub ordered: bool,
    /// Replaces [`Self::ordered`] with a weaker promise: a key's items first arrive by their
    /// positions, none succeeds while an earlier one is refused, and a repeat goes on in order
    /// through all that had arrived.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pipelined: bool,
    /// A later item of the same tenant and key may replace an item.
    #[serde(default)]
    pub coalesces: bool,
    /// Each item has exactly one [`Fact::Applied`].
    #[serde(default)]
    pub exactly_once: bool,
    /// It also receives items that no producer reports, such as the ticks of a schedule.
    #[serde(default)]
    pub other_producers: bool,
}

/// A limit on the deliveries of some recipients.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Limit {
    /// The recipients that share the limit: one subscription, or those of a queue.
    pub recipients: Vec<String>,
    /// The deliveries that count together.
    #[serde(default)]
    pub per: Per,
    /// The most deliveries that may run at once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub running_max: Option<u32>,
    /// A burst of this many starts, refilled over this many milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rate: Option<(u32, u64)>,
}

/// The scope of a [`Limit`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Per {
    /// All deliveries.
    #[default]
    All,
    /// The deliveries of each tenant.
    Tenant,
    /// The deliveries of each tenant and key.
    Key,
}

/// An operator's action that changes what must be delivered.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Action {
    /// Retries finished jobs, which may then repeat and run out of order.
    Retry,
    /// Cancels jobs or skips events. The database still shows each of them.
    Cancel,
    /// Purges or erases jobs, or deletes their recipient, which may leave no trace.
    Remove,
    /// Replays or redelivers past events.
    Replay,
}

/// A failure, or a deployment.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Fault {
    /// A unique number.
    pub id: u64,
    /// A description for the timeline, such as `SIGKILL worker-2`.
    pub name: String,
    /// What the fault may explain.
    #[serde(default)]
    pub effect: Effect,
    /// The only process whose deliveries it affects, as in [`Entry::by`]. Leave this out if that
    /// process also sends to webhook receivers, brokers or pull clients.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub process: Option<String>,
}

/// What a [`Fault`] may explain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Effect {
    /// Nothing but delay: an open snapshot, an open writer, a replication slot.
    Delay,
    /// Results may be lost, so deliveries repeat: a kill, a cut connection, an outage, a full disk.
    #[default]
    Interrupt,
    /// As `Interrupt`, and work may continue after its lease expired, out of order and beyond
    /// limits: SIGSTOP, a clock step, requests delayed on their way to a receiver.
    Freeze,
    /// As `Interrupt`, and the server may reuse the ids of unfinished transactions.
    ServerCrash,
    /// All of the above, and later commits may be undone: a failover or a restore.
    Rewind {
        /// A time up to which every confirmed commit survives.
        to: Micros,
    },
}
