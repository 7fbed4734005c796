//! The signs of a database that was moved or loaded only in part, or whose tables Citus has moved
//! to other nodes; see `sql/functions/operations/moved.sql`.

use super::Store;
use crate::model::attention::UNFINISHED_MOVE_ADVICE;
use crate::sql;
use crate::{Error, ErrorKind};

/// Something that a move or a load has left wrong.
#[derive(Debug, Default)]
pub(crate) struct MoveFault {
    /// The name of the doctor's check.
    pub(crate) check: &'static str,
    /// Whether engines can do all their work in spite of it.
    pub(crate) is_warning: bool,
    /// Whether it is normal for a while, so that a starting engine does not log it.
    may_pass: bool,
    /// What was found, in one sentence.
    pub(crate) found: String,
    /// The suggested fix.
    pub(crate) advice: String,
    /// Whether an engine would stall, or deliver out of order.
    stops_engines: bool,
    /// Whether rows are missing that most statements rely on.
    pub(crate) lacks_rows: bool,
}

impl Store {
    /// Everything that a move or a load has left wrong.
    pub(crate) async fn move_faults(&self) -> Result<Vec<MoveFault>, Error> {
        let mut faults = Vec::new();
        for row in self.query(sql::DoctorMoved).await? {
            let names = row.try_get::<_, Vec<&str>>("names")?.join(", ");
            let fault = row.try_get("fault")?;

            let unlisted = |what: &str, command: &str| MoveFault {
                found: format!("tables have the triggers of {what} that is not stored: {names}"),
                advice: format!(
                    "repeat `postrider {command}` for them, which replaces the triggers"
                ),
                check: "move",
                ..MoveFault::default()
            };
            let repairable = |found: &str| MoveFault {
                found: format!("{found}: {names}"),
                advice: format!("run: {}", self.schema.migrate_command()),
                stops_engines: true,
                lacks_rows: fault == "row",
                check: "move",
                ..MoveFault::default()
            };

            faults.push(match fault {
                "sequence" => repairable("sequences are behind their tables, as after a move"),
                "row" => repairable("tables that need a row are empty"),
                "watch" => unlisted("a watch", "watch"),
                "adoption" => unlisted("an adoption", "adopt outbox"),
                "citus" => MoveFault {
                    check: "citus",
                    advice: "run: postrider citus install".to_owned(),
                    ..repairable("changes to tables on Citus nodes can commit without their events")
                },
                "citus_unserved" => MoveFault {
                    check: "citus",
                    found: format!("events are routed to nodes that no process serves: {names}"),
                    advice: "run: postrider serve --fleet-query citus".to_owned(),
                    is_warning: true,
                    may_pass: true,
                    ..MoveFault::default()
                },
                "citus_stray" => warning(
                    "citus",
                    format!(
                        "tenants have endpoints, schedules or jobs here, but their shard is on \
                         another node, so their new events miss these endpoints and overtake \
                         these jobs: {names}"
                    ),
                    "if Citus has moved the shard, move it back with citus_move_shard_placement, \
                     and then with `postrider tenants move`; otherwise create them on the \
                     tenant's node, and delete them here",
                ),
                "tenant_left" => warning(
                    "tenant move",
                    format!(
                        "tenants that have moved away still get events or jobs here, where their \
                         endpoints and waiting jobs are gone: {names}"
                    ),
                    "switch the remaining writers, and repeat those events in the new database; \
                     this warning ends a day after the last write",
                ),
                "public" => warning(
                    "public access",
                    "every role that can use the schema can call its functions, as after a \
                     restore with --no-acl"
                        .to_owned(),
                    &format!(
                        "give each role its kind with `postrider roles KIND NAME --make`; then as \
                         the owner, and on Citus before another `postrider citus install`, run: \
                         revoke all on all functions in schema {names} from public"
                    ),
                ),
                "tenant" | "tenant_late" => MoveFault {
                    check: "tenant move",
                    found: format!("work is held for the unfinished move of {names}"),
                    advice: UNFINISHED_MOVE_ADVICE.to_owned(),
                    is_warning: fault == "tenant",
                    may_pass: fault == "tenant",
                    ..MoveFault::default()
                },
                // A newer program's functions may report faults that this one does not know.
                _ => continue,
            });
        }
        Ok(faults)
    }

    /// Fails if a move or a load has left the database unfit for an engine, and logs lesser faults.
    /// Discards the checkpoints that a dump has brought from another server.
    pub(crate) async fn check_not_moved(&self) -> Result<(), Error> {
        // A failed check only warns, because a briefly locked table must not keep an engine from
        // starting.
        let faults = self.move_faults().await.unwrap_or_else(|error| {
            tracing::warn!(%error, "could not check the sequences; run: postrider doctor");
            Vec::new()
        });

        let lasting = faults.into_iter().filter(|fault| !fault.may_pass);
        for MoveFault { found, advice, stops_engines, .. } in lasting {
            if stops_engines {
                return Err(Error::new(ErrorKind::Schema, found).with_hint(advice));
            }
            tracing::warn!("{found}; {advice}");
        }

        if !self.query(sql::SessionDiscardCheckpoints).await?.is_empty() {
            tracing::info!("discarded a relay's checkpoint from another server");
        }
        Ok(())
    }
}

fn warning(check: &'static str, found: String, advice: &str) -> MoveFault {
    MoveFault { check, found, advice: advice.to_owned(), is_warning: true, ..MoveFault::default() }
}
