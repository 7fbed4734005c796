//! Turns the rows of one transaction into changes.

use std::collections::HashSet;

use serde_json::Value;

use super::row::Row;
use super::{Change, JobRow};
use crate::Error;

/// Decodes a transaction, leaving out rows that only moved to another partition.
pub(super) fn transaction(rows: &[&str], item_field: Option<&str>) -> Result<Vec<Change>, Error> {
    let mut changes = Vec::new();
    for text in rows {
        let row =
            Row::parse(text).ok_or_else(|| Error::Answer("a WAL row has no table".to_owned()))?;
        decode(&row, item_field, &mut changes).ok_or_else(|| {
            Error::Answer(format!("{} on {} lacks a column in the WAL", row.operation, row.table))
        })?;
    }
    let (mut owed, mut taken) = (HashSet::new(), HashSet::new());
    for change in &changes {
        match *change {
            Change::Owed(seq) => _ = owed.insert(seq),
            Change::Taken(seq) => _ = taken.insert(seq),
            _ => {}
        }
    }
    changes.retain(|change| match change {
        Change::Event { seq, .. } => owed.contains(seq),
        Change::FannedOut { seq, .. } => taken.contains(seq),
        _ => true,
    });
    Ok(changes)
}

/// Returns the name of a partition's parent, or else the name itself.
fn parent(table: &str) -> &str {
    let is_day = |day: &str| day == "default" || day.bytes().all(|byte| byte.is_ascii_digit());
    table.rsplit_once('_').filter(|(_, day)| is_day(day)).map_or(table, |(parent, _)| parent)
}

/// Adds the row's change, if any rule needs it. Returns `None` if a column is missing.
fn decode(row: &Row<'_>, item_field: Option<&str>, changes: &mut Vec<Change>) -> Option<()> {
    let (id, seq, session) = (row.number("id"), row.number("seq"), row.text("session_id"));
    changes.push(match (parent(row.table), row.operation) {
        ("event", "INSERT") => Change::Event {
            seq: seq?,
            item: label(row, "data", item_field).or_else(|| row.text("id"))?,
        },
        ("owed", "INSERT") => Change::Owed(seq?),
        ("owed" | "fanout_failure", "DELETE") => Change::Taken(seq?),
        ("fanout_failure", "INSERT") => Change::SetAside(seq?),
        ("fanout", "INSERT") => Change::FannedOut { seq: seq?, jobs: row.numbers("job_ids")? },
        ("lease", "INSERT") => Change::Lease { token: row.number("token")?, session: session? },
        ("lease", "DELETE") => Change::LeaseDeleted(row.number("token")?),
        ("job", "INSERT") => Change::JobInserted(job(row, item_field)?),
        ("job", "UPDATE") => Change::JobUpdated(job(row, item_field)?),
        ("job", "DELETE") => Change::JobDeleted(id?),
        ("job_completed" | "job_discarded", "INSERT") => {
            Change::Finished { job: id?, state: row.text("state")?, session }
        }
        ("job_discarded", "DELETE") => Change::HistoryDeleted(id?),
        ("job_attempt", "INSERT") => {
            Change::Attempt { job: row.number("job_id")?, outcome: row.text("outcome")?, session }
        }
        ("subscription", "INSERT" | "UPDATE") => {
            let is_ordered = row.text("lane_on_failure").is_some();
            let running_max = row.number("lane_running_max").filter(|_| !is_ordered);
            Change::Subscription { id: id?, name: row.text("name")?, running_max }
        }
        ("lane", "UPDATE") if row.number("running_max").is_some() => {
            Change::LaneLimit { lane: id?, running_max: row.number("running_max")? }
        }
        _ => return Some(()),
    });
    Some(())
}

fn job(row: &Row<'_>, item_field: Option<&str>) -> Option<JobRow> {
    let (id, event) = (row.number("id")?, row.number("event_seq"));
    let name = || label(row, "arguments", item_field).unwrap_or_else(|| format!("job:{id}"));
    Some(JobRow {
        id,
        subscription: row.number("subscription_id")?,
        attempt: row.number("attempt")?,
        is_fanout: row.text("origin")? == "fanout",
        event,
        endpoint: event.and(row.number("key")),
        item: event.is_none().then(name),
        token: row.number("lease_token"),
        lane: row.number("lane_id"),
        position: row.number("place"),
    })
}

/// Returns the item's name from a JSON column.
fn label(row: &Row<'_>, column: &str, field: Option<&str>) -> Option<String> {
    let field = field?;
    find(&serde_json::from_str(&row.text(column)?).ok()?, field).map(str::to_owned)
}

/// Finds the same string as the JSON path in `state.sql`, which visits shorter keys first.
fn find<'a>(value: &'a Value, field: &str) -> Option<&'a str> {
    match value {
        Value::Object(object) => object.get(field).and_then(Value::as_str).or_else(|| {
            let found = object
                .iter()
                .filter_map(|(key, value)| Some((key.len(), key, find(value, field)?)));
            found.min().map(|(_, _, text)| text)
        }),
        Value::Array(values) => values.iter().find_map(|value| find(value, field)),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fuzzed_rows_give_at_most_one_change() {
        let examples = [
            "lease: INSERT: token[bigint]:1 session_id[\"a b\".t]:'it''s' x[text]:null",
            "fanout_default: INSERT: seq[bigint]:1 job_ids[bigint[]]:'{1,2}'",
            r#"event_20270101: INSERT: seq[bigint]:1 data[jsonb]:'{"a": [{"n": "x"}]}'"#,
        ];
        postrider_fuzz::text(&examples, &|text| {
            assert!(transaction(&[text], Some("n")).unwrap_or_default().len() <= 1);
        });
    }
}
