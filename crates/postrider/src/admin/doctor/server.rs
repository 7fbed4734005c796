//! Checks of the server: writability, clock, connections, locks and the vacuum horizon.
//!
//! If an unprivileged role cannot see everything, a finding says so.

use std::time::Duration;

use time::OffsetDateTime;

use super::Finding;
use crate::Error;
use crate::model::duration::duration;
use crate::store::{Connections, Locks, OldSnapshot, ServerInfo};

/// Clocks further apart than this confuse people who compare logs; Postrider uses the database's.
const CLOCK_DIFFERENCE: Duration = Duration::from_secs(1);
/// The oldest supported server version.
const OLDEST_SERVER: i32 = 140_000;
/// At this level of usage, starting one more service may exhaust the connections.
const MANY_CONNECTIONS_PERCENT: i64 = 80;

pub(super) fn server(info: &ServerInfo) -> Finding {
    if info.in_recovery {
        let advice = "this is a standby: point the database URL at the primary";
        return Finding::problem("server", "the server is in recovery and is read-only", advice);
    }
    if info.read_only {
        let advice = "find out why default_transaction_read_only is on for this server, database \
                      or role: applications cannot record events";
        return Finding::problem("server", "transactions are read-only here", advice);
    }
    if info.number < OLDEST_SERVER {
        let advice = "Postrider requires PostgreSQL 14 or later";
        return Finding::problem("server", format!("version {} is too old", info.version), advice);
    }
    Finding::ok("server", "is a primary, and not read-only")
}

pub(super) fn clock(info: &ServerInfo, before: OffsetDateTime, after: OffsetDateTime) -> Finding {
    // The server read its clock between our two readings, so any time in that range is in sync.
    let skew = if info.now < before {
        before - info.now
    } else if info.now > after {
        info.now - after
    } else {
        time::Duration::ZERO
    };

    let ms = i64::try_from(skew.whole_milliseconds()).unwrap_or(i64::MAX);
    let side = if info.now < before { "ahead of" } else { "behind" };

    let finding = if skew > CLOCK_DIFFERENCE {
        let found = format!("this machine is {} {side} the server", duration(ms));
        let advice = "synchronize both clocks with NTP; Postrider always uses the server's time";
        Finding::warning("clock", found, advice)
    } else {
        // A slow round trip hides a difference of up to its length.
        let most = (info.now - before).abs().max((after - info.now).abs()).whole_milliseconds() + 1;
        Finding::ok("clock", format!("this machine and the server differ by at most {most} ms"))
    };
    finding.number("difference_ms", ms)
}

/// Reports that the server refused to connect because it has too many connections.
pub(super) fn no_connection(error: &Error) -> Finding {
    let advice = "close unused connections, raise max_connections or the limit of the role or \
                  database, or lower pool sizes; engines wait for a free connection";
    Finding::problem("connections", error.to_string(), advice)
}

/// Returns one finding for each connection limit set on the role or the database.
pub(super) fn limits(info: &Connections, role: &str) -> Vec<Finding> {
    let limits = [("role", info.of_role, role), ("database", info.of_database, "")];
    let found = limits.into_iter().filter_map(|(kind, limit, name)| {
        let (used, most) = limit?;
        let owner = if name.is_empty() { "this database" } else { name };
        let found = format!("{used} of the {most} allowed for {owner} are in use");
        let finding = if used >= most {
            let advice = format!(
                "alter {kind} … connection limit, or lower pool sizes: engines wait for each \
                 other's connections"
            );
            Finding::problem("connections", found, advice)
        } else {
            Finding::ok("connections", found)
        };
        Some(finding.number("used", used).number("most", most))
    });
    found.collect()
}

pub(super) fn connections(info: &Connections) -> Finding {
    let Connections { most, used, working, listening, locking, .. } = *info;
    let own = format!("{working} working, {listening} listening, {locking} holding locks");
    let found = format!("{used} of {most} are in use; Postrider has {own}");

    let finding = if used >= most {
        let advice = "raise max_connections, lower pool sizes, or add a connection pooler";
        Finding::problem("connections", found, advice)
    } else if used * 100 >= most * MANY_CONNECTIONS_PERCENT {
        let advice = "raise max_connections or lower pool sizes before they run out";
        Finding::warning("connections", found, advice)
    } else {
        Finding::ok("connections", found)
    };

    finding
        .number("working", working)
        .number("listening", listening)
        .number("locking", locking)
        .number("used", used)
        .number("most", most)
}

/// Checks that the server's lock table is large enough for all daily partitions.
pub(super) fn locks(info: &Locks) -> Finding {
    let Locks { of_statement, capacity } = *info;
    let found = format!(
        "a statement over all event partitions may take {of_statement} locks, and the server has \
         room for {capacity}"
    );

    // Statements over all partitions run one at a time. But the lock table must fit one of them,
    // and also the locks on the partitions of `fanout`, so 40 % of it is the limit.
    let finding = if of_statement.saturating_mul(5) > capacity.saturating_mul(2) {
        let advice = "raise max_locks_per_transaction and restart the server, or keep events for \
                      fewer days: a search of all events may run out of locks";
        Finding::warning("locks", found, advice)
    } else {
        Finding::ok("locks", found)
    };

    finding.number("of_statement", of_statement).number("room", capacity)
}

pub(super) fn notifications(usage: f64) -> Finding {
    let found = format!("the notification queue is {:.0} % full", usage * 100.0);
    let advice = "a listening session is stuck in a long transaction: find it in pg_stat_activity \
                  and end it";

    let finding = if usage < 0.25 {
        Finding::ok("notifications", found)
    } else if usage < 0.5 {
        Finding::warning("notifications", found, advice)
    } else {
        // At this level, producers stop sending notifications.
        let found = format!("{found}; events are found only by polling");
        Finding::problem("notifications", found, advice)
    };

    finding.number("used_percent", (usage * 1000.0).round() / 10.0)
}

/// Returns one finding for each old snapshot that has blocked vacuum for long.
pub(super) fn horizon(snapshots: &[OldSnapshot], limit: Duration, sees_all: bool) -> Vec<Finding> {
    let old = snapshots.iter().filter(|snapshot| snapshot.has_lasted(limit));
    let findings: Vec<Finding> = old.map(old_snapshot).collect();
    if findings.is_empty() {
        let found = if sees_all {
            "nothing has held it back for long"
        } else {
            "nothing that this role can see has held it back for long; see the check `sight`"
        };
        return vec![Finding::ok("vacuum horizon", found)];
    }
    findings
}

fn old_snapshot(snapshot: &OldSnapshot) -> Finding {
    let (who, advice) = describe_snapshot(snapshot);
    let transactions = snapshot.transactions;
    let since = snapshot.held_ms.map(|ms| format!(" for {}", duration(ms))).unwrap_or_default();
    let found = format!("held{since} by {who}, {transactions} transactions behind");

    let finding = Finding::warning("vacuum horizon", found, advice)
        .number("transactions", transactions)
        .number("holder", snapshot.name.as_str())
        .number("kind", snapshot.kind.as_str());
    match snapshot.held_ms {
        Some(ms) => finding.number("held_ms", ms),
        None => finding,
    }
}

/// Returns who keeps an old snapshot open, and how to end it.
fn describe_snapshot(snapshot: &OldSnapshot) -> (String, String) {
    let OldSnapshot { name, application, detail, .. } = snapshot;
    match snapshot.kind.as_str() {
        "session" => {
            let application = if application.is_empty() { "no name" } else { application };
            let query = snapshot.query_ms.map(|ms| format!(", query started {} ago", duration(ms)));
            let who =
                format!("session {name} ({application}, {detail}{})", query.unwrap_or_default());
            let advice = format!(
                "end its transaction, or: select pg_terminate_backend({name}); \
                 idle_in_transaction_session_timeout prevents it"
            );
            (who, advice)
        }
        "prepared" => {
            let quoted = name.replace('\'', "''");
            let advice = format!(
                "find out how its coordinator has decided, and then in its database: commit \
                 prepared '{quoted}', or: rollback prepared '{quoted}'"
            );
            (format!("prepared transaction {name} ({detail})"), advice)
        }
        "slot" => {
            let quoted = name.replace('\'', "''");
            let advice = match detail.as_str() {
                "active" => "end the long query on its standby (hot_standby_feedback)".to_owned(),
                _ => format!(
                    "bring its standby back, or: select pg_drop_replication_slot('{quoted}')"
                ),
            };
            (format!("replication slot {name} ({detail})"), advice)
        }
        _ => {
            let advice =
                "end the long query on that standby, or turn hot_standby_feedback off there";
            (format!("feedback of standby {application} ({detail})"), advice.to_owned())
        }
    }
}

/// Checks that other roles' sessions are visible; otherwise an old snapshot may be missed.
pub(super) fn visibility(info: &ServerInfo) -> Finding {
    if info.sees_all_sessions {
        return Finding::ok("sight", "sessions of all roles are visible");
    }
    let role = &info.role;
    let found = format!("{role} cannot see the sessions or long transactions of other roles");
    let advice = format!("as a superuser: grant pg_monitor to {}", info.quoted_role);
    Finding::warning("sight", found, advice)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::admin::Level;

    #[test]
    fn a_notification_queue_is_a_warning_at_a_quarter_and_a_problem_at_half() {
        for (usage, level) in [(0.24, Level::Ok), (0.25, Level::Warning), (0.5, Level::Problem)] {
            assert_eq!(notifications(usage).level, level, "{usage}");
        }
    }

    #[test]
    fn connection_usage_is_a_warning_at_80_percent_and_a_problem_at_100() {
        for (used, level) in [(79, Level::Ok), (80, Level::Warning), (100, Level::Problem)] {
            let info = Connections { most: 100, used, ..Connections::default() };
            assert_eq!(connections(&info).level, level, "{used}");
        }
    }

    #[test]
    fn slots_and_standbys_are_reported_by_transaction_age_with_advice() {
        let snapshot = |kind: &str, detail: &str, transactions| OldSnapshot {
            kind: kind.into(),
            name: "it's".into(),
            application: "replica".into(),
            detail: detail.into(),
            transactions,
            held_ms: None,
            query_ms: None,
        };
        let check =
            |snapshot: OldSnapshot| horizon(&[snapshot], Duration::from_secs(300), true).remove(0);
        assert_eq!(check(snapshot("slot", "not in use", 99_999)).level, Level::Ok);
        let slot = check(snapshot("slot", "not in use", 100_000));
        assert_eq!(slot.level, Level::Warning);
        let advice = slot.advice.unwrap_or_default();
        assert!(advice.ends_with("select pg_drop_replication_slot('it''s')"), "{advice}");
        let standby = check(snapshot("standby", "streaming", 100_000));
        assert!(standby.found.contains("feedback of standby replica"), "{}", standby.found);
    }
}
