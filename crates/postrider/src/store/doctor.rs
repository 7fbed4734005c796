//! The doctor's read-only queries about the server and the schema. Counts stop at [`COUNT_MAX`].

use std::time::Duration;

use time::OffsetDateTime;
use tokio_postgres::Row;

use super::{Examined, Store};
use crate::model::count::{COUNT_MAX, Count};
use crate::sql::{self, Query};
use crate::{Error, ErrorKind};

/// Replication slots and standbys have no start time, so their age is judged in transactions.
const OLD_HORIZON_TRANSACTIONS: i64 = 100_000;

/// An index is bloated if it wastes this much. A busy queue fills less between two vacuums, and
/// would do so again after a rebuild.
pub(crate) const BLOAT_BYTES_MIN: i64 = 100_000_000;
/// A bloated index is also at least this many times as large as its rows need.
const BLOAT_FACTOR_MIN: i64 = 5;

/// Facts about the server and this connection.
#[derive(Debug, Clone)]
pub(crate) struct ServerInfo {
    pub(crate) version: String,
    pub(crate) number: i32,
    pub(crate) in_recovery: bool,
    pub(crate) read_only: bool,
    pub(crate) now: OffsetDateTime,
    /// The server's port; `None` on a Unix socket.
    pub(crate) port: Option<i32>,
    pub(crate) notification_queue_usage: f64,
    pub(crate) role: String,
    /// The role's name as a statement needs it.
    pub(crate) quoted_role: String,
    /// Whether this role can see the sessions of other roles.
    pub(crate) sees_all_sessions: bool,
}

/// The server's connections, and Postrider's share of them.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Connections {
    pub(crate) most: i64,
    pub(crate) used: i64,
    pub(crate) working: i64,
    pub(crate) listening: i64,
    pub(crate) locking: i64,
    /// The role's connection count and limit, if it has a limit.
    pub(crate) of_role: Option<(i64, i64)>,
    /// The database's connection count and limit, if it has a limit.
    pub(crate) of_database: Option<(i64, i64)>,
}

/// The numbers of owed and failing events.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Backlog {
    pub(crate) owed: Count,
    pub(crate) oldest_age_ms: Option<i64>,
    pub(crate) failing: Count,
    pub(crate) poisoned: Count,
}

/// The inbox's retention, compared with the age of undelivered events.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Memory {
    pub(crate) remembered_ms: i64,
    /// The age of the oldest event that is still to be delivered.
    pub(crate) oldest_age_ms: Option<i64>,
    /// Whether there may be more jobs or failed fan-outs than were read.
    pub(crate) is_partial: bool,
}

/// The demand for locks and the server's limit.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Locks {
    /// The number of locks that a replanned statement takes.
    pub(crate) of_statement: i64,
    /// The size of the server's lock table.
    pub(crate) capacity: i64,
}

/// A subscription whose sink is unreachable.
#[derive(Debug, Clone)]
pub(crate) struct Outage {
    pub(crate) subscription: String,
    pub(crate) sink: String,
    pub(crate) error: Option<String>,
    pub(crate) lasts_ms: i64,
}

/// The state of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SessionState {
    /// Renewed on time.
    Lives,
    /// Past its lease, but not yet expired by another process.
    Late,
    /// Ended, with jobs that await rescue.
    AwaitsRescue,
    /// Recently lost.
    Lost,
}

/// A session that the doctor reports.
#[derive(Debug, Clone)]
pub(crate) struct SessionInfo {
    pub(crate) id: uuid::Uuid,
    pub(crate) name: String,
    pub(crate) version: String,
    /// False for clients that pull.
    pub(crate) is_engine: bool,
    pub(crate) runs_relay: bool,
    pub(crate) state: SessionState,
    /// The time since the session's lease ran out or it ended; negative while it is alive.
    pub(crate) over_ms: i64,
}

/// The partitions of one table.
#[derive(Debug, Clone)]
pub(crate) struct PartitionInfo {
    pub(crate) table: String,
    pub(crate) days_ahead: i32,
    /// The days ahead up to the first one without a partition.
    pub(crate) days_covered: i32,
    pub(crate) in_default: Count,
    /// Whether events that have outlasted their retention are among those rows.
    pub(crate) has_expired: bool,
}

/// A session, transaction, slot or standby that blocks vacuum with an old snapshot.
#[derive(Debug, Clone)]
pub(crate) struct OldSnapshot {
    /// `session`, `prepared`, `slot` or `standby`.
    pub(crate) kind: String,
    /// A process id or a name.
    pub(crate) name: String,
    pub(crate) application: String,
    pub(crate) detail: String,
    pub(crate) transactions: i64,
    pub(crate) held_ms: Option<i64>,
    pub(crate) query_ms: Option<i64>,
}

impl OldSnapshot {
    /// Whether it has blocked vacuum for at least `limit`.
    pub(crate) fn has_lasted(&self, limit: Duration) -> bool {
        match self.held_ms {
            Some(ms) => u128::try_from(ms).is_ok_and(|ms| ms >= limit.as_millis()),
            None => limit.is_zero() || self.transactions >= OLD_HORIZON_TRANSACTIONS,
        }
    }
}

/// How autovacuum treats one table.
#[derive(Debug, Clone)]
pub(crate) struct Vacuumed {
    pub(crate) table: String,
    /// Whether every engine writes to it all the time, whatever features are in use.
    pub(crate) is_always_busy: bool,
    pub(crate) dead: i64,
    pub(crate) vacuumed_ms: Option<i64>,
    pub(crate) enabled: bool,
    pub(crate) server_enabled: bool,
    /// The number of dead rows that triggers autovacuum.
    pub(crate) threshold: i64,
}

/// An index that is bloated, or that an interrupted rebuild has left.
#[derive(Debug, Clone)]
pub(crate) struct FaultyIndex {
    /// The quoted name, with the schema.
    pub(crate) name: String,
    pub(crate) is_leftover: bool,
    pub(crate) bytes: i64,
    /// A generous estimate of its size after a rebuild.
    pub(crate) needed_bytes: i64,
}

impl Store {
    /// Reads the server's version, settings and status.
    pub(crate) async fn server_info(&self) -> Result<ServerInfo, Error> {
        let row = self.only_row(sql::DoctorServer).await?;
        Ok(ServerInfo {
            version: row.try_get("version")?,
            number: row.try_get("number")?,
            in_recovery: row.try_get("in_recovery")?,
            read_only: row.try_get("read_only")?,
            now: row.try_get("now")?,
            port: row.try_get("port")?,
            notification_queue_usage: row.try_get("notification_queue_usage")?,
            role: row.try_get("role")?,
            quoted_role: row.try_get("quoted_role")?,
            sees_all_sessions: row.try_get("sees_all_sessions")?,
        })
    }

    /// Counts connections. Postrider's application names begin with `name`.
    pub(crate) async fn connections(&self, name: &str) -> Result<Connections, Error> {
        let row = self.only_row(sql::DoctorConnections { name_prefix: &name }).await?;
        let limit = |used: &str, most: &str| {
            let most: Option<i64> = row.try_get(most)?;
            most.map(|most| Ok::<_, Error>((row.try_get(used)?, most))).transpose()
        };

        Ok(Connections {
            of_role: limit("role_used", "role_most")?,
            of_database: limit("database_used", "database_most")?,
            most: row.try_get("most")?,
            used: row.try_get("used")?,
            working: row.try_get("working")?,
            listening: row.try_get("listening")?,
            locking: row.try_get("locking")?,
        })
    }

    /// Reads the demand for locks.
    pub(crate) async fn locks(&self) -> Result<Locks, Error> {
        let row = self.only_row(sql::DoctorLocks).await?;
        Ok(Locks { of_statement: row.try_get("of_statement")?, capacity: row.try_get("capacity")? })
    }

    /// Counts owed and failing events.
    pub(crate) async fn backlog(&self) -> Result<Backlog, Error> {
        let row = self.only_row(sql::DoctorBacklog { count_max: &COUNT_MAX }).await?;
        Ok(Backlog {
            owed: Count::of(row.try_get("owed")?),
            oldest_age_ms: row.try_get("oldest_age_ms")?,
            failing: Count::of(row.try_get("failing")?),
            poisoned: Count::of(row.try_get("poisoned")?),
        })
    }

    /// Reads the inbox's retention and the age of the oldest undelivered event.
    pub(crate) async fn memory(&self) -> Result<Memory, Error> {
        let row = self.only_row(sql::DoctorInbox { scan_max: &COUNT_MAX }).await?;
        let remembered_ms = row.try_get("remembered_ms")?;
        let oldest_age_ms = row.try_get("oldest_age_ms")?;
        Ok(Memory { remembered_ms, oldest_age_ms, is_partial: row.try_get("is_partial")? })
    }

    /// The subscriptions whose sinks are unreachable, longest outage first.
    pub(crate) async fn outages(&self, of: Examined<'_>) -> Result<Vec<Outage>, Error> {
        let query = sql::DoctorOutages { limit: &of.each_max, subscription: &of.name };
        let rows = self.query(query).await?;

        let read = |row: &Row| {
            Ok(Outage {
                subscription: row.try_get("name")?,
                sink: row.try_get("sink")?,
                error: row.try_get("error")?,
                lasts_ms: row.try_get("lasts_ms")?,
            })
        };
        rows.iter().map(read).collect()
    }

    /// The live, late, unrescued and recently lost sessions, newest first.
    pub(crate) async fn sessions(&self) -> Result<Vec<SessionInfo>, Error> {
        let rows = self.query(sql::DoctorSessions).await?;
        rows.iter()
            .map(|row| {
                let state = match row.try_get::<_, &str>("state")? {
                    "lives" => SessionState::Lives,
                    "late" => SessionState::Late,
                    "holds" => SessionState::AwaitsRescue,
                    _ => SessionState::Lost,
                };
                Ok(SessionInfo {
                    id: row.try_get("id")?,
                    name: row.try_get("name")?,
                    version: row.try_get("version")?,
                    is_engine: row.try_get("is_engine")?,
                    runs_relay: row.try_get("runs_relay")?,
                    state,
                    over_ms: row.try_get("over_ms")?,
                })
            })
            .collect()
    }

    /// The types that go to endpoints and to a pull subscription, with one such subscription.
    pub(crate) async fn pulled_endpoint_types(&self) -> Result<Vec<(String, String)>, Error> {
        let rows = self.query(sql::DoctorPulledTypes).await?;
        rows.iter().map(|row| Ok((row.try_get("type")?, row.try_get("subscription")?))).collect()
    }

    /// The partitions of each table.
    pub(crate) async fn partitions(&self) -> Result<Vec<PartitionInfo>, Error> {
        let rows = self.query(sql::DoctorPartitions { count_max: &COUNT_MAX }).await?;
        rows.iter()
            .map(|row| {
                Ok(PartitionInfo {
                    table: row.try_get("parent")?,
                    days_ahead: row.try_get("days_ahead")?,
                    days_covered: row.try_get("days_covered")?,
                    in_default: Count::of(row.try_get("in_default")?),
                    has_expired: row.try_get("has_expired")?,
                })
            })
            .collect()
    }

    /// The snapshots that block vacuum, oldest first.
    pub(crate) async fn old_snapshots(&self) -> Result<Vec<OldSnapshot>, Error> {
        let rows = self.query(sql::DoctorHorizon).await?;
        rows.iter()
            .map(|row| {
                Ok(OldSnapshot {
                    kind: row.try_get("kind")?,
                    name: row.try_get("name")?,
                    application: row.try_get("application")?,
                    detail: row.try_get::<_, Option<String>>("detail")?.unwrap_or_default(),
                    transactions: row.try_get("transactions")?,
                    held_ms: row.try_get("open_ms")?,
                    query_ms: row.try_get("query_ms")?,
                })
            })
            .collect()
    }

    /// How autovacuum treats each table.
    pub(crate) async fn vacuumed(&self) -> Result<Vec<Vacuumed>, Error> {
        let rows = self.query(sql::DoctorVacuum).await?;
        rows.iter()
            .map(|row| {
                Ok(Vacuumed {
                    table: row.try_get("table")?,
                    is_always_busy: row.try_get("is_always_busy")?,
                    dead: row.try_get("dead")?,
                    vacuumed_ms: row.try_get("vacuumed_ms")?,
                    enabled: row.try_get("enabled")?,
                    server_enabled: row.try_get("server_enabled")?,
                    threshold: row.try_get("threshold")?,
                })
            })
            .collect()
    }

    /// The bloated indexes and the leftovers of rebuilds, largest first.
    pub(crate) async fn faulty_indexes(&self) -> Result<Vec<FaultyIndex>, Error> {
        let query =
            sql::DoctorIndexes { waste_min: &BLOAT_BYTES_MIN, factor_min: &BLOAT_FACTOR_MIN };
        let read = |row: &Row| {
            Ok(FaultyIndex {
                name: row.try_get("name")?,
                is_leftover: row.try_get("is_leftover")?,
                bytes: row.try_get("bytes")?,
                needed_bytes: row.try_get("needed_bytes")?,
            })
        };
        self.query(query).await?.iter().map(read).collect()
    }

    /// Runs a statement that always returns exactly one row.
    pub(super) fn only_row<'a>(
        &'a self,
        query: impl Into<Query<'a>>,
    ) -> impl Future<Output = Result<Row, Error>> {
        self.only_row_of(query.into())
    }

    async fn only_row_of(&self, query: Query<'_>) -> Result<Row, Error> {
        let name = query.statement.name;
        let row = self.query(query).await?.into_iter().next();

        row.ok_or_else(|| Error::new(ErrorKind::Bug, format!("{name} returned no row")))
    }
}
