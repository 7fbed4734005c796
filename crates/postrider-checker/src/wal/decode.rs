//! Turns the rows of one transaction into changes.

use std::collections::{HashMap, HashSet};

use serde_json::Value;

use super::batches::{Batches, Members};
use super::row::Row;
use crate::Error;
use crate::change::{Change, JobRow};
use crate::id::{Id, id};

/// Decodes each transaction once, in commit order.
#[derive(Debug, Default)]
pub(super) struct Decoder {
    batches: Batches,
    /// The tenant and key of each event that awaits its fan-out.
    keys: HashMap<i64, Id>,
}

impl Decoder {
    /// Decodes a transaction, leaving out rows that only moved to another partition.
    pub(super) fn transaction(
        &mut self,
        rows: &[&str],
        item_field: Option<&str>,
    ) -> Result<Vec<Change>, Error> {
        let mut changes = Vec::new();
        let mut keys = Vec::new();

        for text in rows {
            let row = Row::parse(text)
                .ok_or_else(|| Error::Answer("a WAL row has no table".to_owned()))?;
            if parent(row.table) == "event" {
                let key = row.text("tenant").zip(row.text("key")).map(|key| id(&key));
                keys.extend(row.number("seq").zip(key));
            }
            self.decode(&row, item_field, &mut changes).ok_or_else(|| {
                Error::Answer(format!(
                    "{} on {} lacks a column in the WAL",
                    row.operation, row.table
                ))
            })?;
        }

        self.batches.commit(&mut changes);

        let owed = drop_moved_rows(&mut changes);

        self.keys.extend(keys.into_iter().filter(|(seq, _)| owed.contains(seq)));
        self.move_keys_to_jobs(&mut changes);
        Ok(changes)
    }

    fn move_keys_to_jobs(&mut self, changes: &mut [Change]) {
        for change in &mut *changes {
            if let Change::JobInserted(job @ JobRow { position: Some(_), .. }) = change {
                job.key = job.event.and_then(|seq| self.keys.get(&seq).copied());
            }
        }

        for change in changes {
            if let Change::FannedOut { seq, .. } = change {
                self.keys.remove(seq);
            }
        }
    }

    /// Adds the row's changes, if any rule needs them. Returns `None` if a column is missing.
    fn decode(
        &mut self,
        row: &Row<'_>,
        item_field: Option<&str>,
        changes: &mut Vec<Change>,
    ) -> Option<()> {
        let id = row.number("id");
        let seq = row.number("seq");
        let session = row.text("session_id");

        let change = match (parent(row.table), row.operation) {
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
            ("job", "INSERT" | "UPDATE") => {
                self.batches.write(
                    job(row, item_field)?,
                    members(row),
                    row.operation == "UPDATE",
                    changes,
                );
                return Some(());
            }
            ("job", "DELETE") => return id.map(|id| self.batches.delete(id, changes)),
            ("job_completed" | "job_discarded", "INSERT") => {
                let state = row.text("state")?;
                for job in row.array("batch", 0).unwrap_or(vec![id?]) {
                    changes.push(Change::Finished {
                        job,
                        state: state.clone(),
                        session: session.clone(),
                    });
                }
                return Some(());
            }
            ("job_discarded", "DELETE") => Change::HistoryDeleted(id?),
            ("job_attempt", "INSERT") => Change::Attempt {
                job: row.number("job_id")?,
                outcome: row.text("outcome")?,
                session,
            },
            ("subscription", "INSERT" | "UPDATE") => {
                changes.extend(row.number("batch_max").and(id).map(Change::Batched));
                let is_pipelined = row.text("is_pipelined").is_some_and(|text| text == "true");
                changes.extend(id.filter(|_| is_pipelined).map(Change::Pipelined));
                let has_sink = row.text("sink").is_some_and(|it| it != "handler" && it != "pull");
                changes.extend(id.filter(|_| is_pipelined && has_sink).map(Change::PipelinedSink));

                let is_ordered = row.text("lane_on_failure").is_some();
                let running_max = row.number("lane_running_max").filter(|_| !is_ordered);
                Change::Subscription { id: id?, name: row.text("name")?, running_max }
            }
            ("lane", "UPDATE") if row.number("running_max").is_some() => {
                Change::LaneLimit { lane: id?, running_max: row.number("running_max")? }
            }
            _ => return Some(()),
        };

        changes.push(change);
        Some(())
    }
}

/// Removes the events and fan-outs that only moved to another partition: a new event becomes owed,
/// and a new fan-out takes its event. Returns the events that became owed.
fn drop_moved_rows(changes: &mut Vec<Change>) -> HashSet<i64> {
    let mut owed = HashSet::new();
    let mut taken = HashSet::new();
    for change in &*changes {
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
    owed
}

/// Returns the name of a partition's parent, or else the name itself.
fn parent(table: &str) -> &str {
    let is_day = |day: &str| day == "default" || day.bytes().all(|byte| byte.is_ascii_digit());
    table.rsplit_once('_').filter(|(_, day)| is_day(day)).map_or(table, |(parent, _)| parent)
}

fn members(row: &Row<'_>) -> Members {
    match row.array("batch", 0).zip(row.array("batch", 1)) {
        Some((ids, seqs)) => Members::Listed(ids.into_iter().zip(seqs).collect()),
        None if row.number("batch_size").is_some() => Members::Unchanged,
        None => Members::Single,
    }
}

fn job(row: &Row<'_>, item_field: Option<&str>) -> Option<JobRow> {
    let id = row.number("id")?;
    let event = row.number("event_seq");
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
        key: None,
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

    /// Returns a row of `job` with these jobs.
    fn row(operation: &str, ids: &str) -> String {
        let batch = match ids.split_once(',') {
            None => "batch_size[smallint]:null".to_owned(),
            Some((_, "..")) => "batch_size[smallint]:3 batch[p.b]:unchanged-toast-datum".to_owned(),
            Some(_) => format!(r#"batch_size[smallint]:3 batch[p.b]:'("{{{ids}}}","{{{ids}}}",)'"#),
        };

        let id = &ids[..1];
        format!(
            "job: {operation}: id[bigint]:{id} event_seq[bigint]:{id} subscription_id[integer]:1 \
             attempt[integer]:0 origin[p.o]:'fanout' {batch}"
        )
    }

    #[test]
    fn a_job_is_tracked_from_row_to_row() {
        let mut decoder = Decoder::default();
        for (rows, expected) in [
            (vec![row("INSERT", "1,2,3,4")], "+1 +2 +3 +4"),
            (vec![row("UPDATE", "1,..")], "1 2 3 4"),
            (vec![row("UPDATE", "1,.."), row("INSERT", "2"), row("UPDATE", "1,3,4")], "1 2 3 4"),
            (vec![row("DELETE", "1"), row("INSERT", "3,4")], "-1 3 4"),
            (vec![row("INSERT", "4")], "4 +4"),
            (vec![row("DELETE", "4"), row("UPDATE", "3")], "3 -4"),
            (vec![row("UPDATE", "7,.."), row("UPDATE", "5,6")], "7 5 6"),
            (["2", "3", "5", "7"].map(|id| row("DELETE", id)).to_vec(), "-7 -2 -3 -5 -6"),
        ] {
            let rows: Vec<&str> = rows.iter().map(String::as_str).collect();
            let word = |change| match change {
                Change::JobInserted(job) => format!("+{}", job.id),
                Change::JobUpdated(job) => job.id.to_string(),
                Change::JobDeleted(id) => format!("-{id}"),
                other => panic!("{other:?}"),
            };
            let changes = decoder.transaction(&rows, None).unwrap();
            assert_eq!(changes.into_iter().map(word).collect::<Vec<_>>().join(" "), expected);
        }
        assert_eq!(format!("{decoder:?}"), format!("{:?}", Decoder::default()));
    }

    #[test]
    fn fuzzed_batches_do_not_panic() {
        let insert = row("INSERT", "1,2,3");
        let delete = row("DELETE", "1");
        postrider_fuzz::text(&[&insert, &row("UPDATE", "1,..")], &|text| {
            _ = Decoder::default().transaction(&[&insert, text, &delete], None);
        });
    }

    #[test]
    fn fuzzed_rows_give_at_most_one_change() {
        let examples = [
            "lease: INSERT: token[bigint]:1 session_id[\"a b\".t]:'it''s' x[text]:null",
            "fanout_default: INSERT: seq[bigint]:1 job_ids[bigint[]]:'{1,2}'",
            r#"event_20270101: INSERT: seq[bigint]:1 data[jsonb]:'{"a": [{"n": "x"}]}'"#,
        ];
        postrider_fuzz::text(&examples, &|text| {
            assert!(
                Decoder::default().transaction(&[text], Some("n")).unwrap_or_default().len() <= 1
            );
        });
    }
}
