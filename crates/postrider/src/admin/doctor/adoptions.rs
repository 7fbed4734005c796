//! Checks that adopted outbox tables are forwarded, and says when their old relay can stop.

use super::{Finding, INSUFFICIENT_PRIVILEGE, short_list};
use crate::Error;
use crate::model::adoption::{Adoption, AdoptionState};
use crate::model::attention::{Concern, ConcernKind};
use crate::model::capture::{BYPASSED_ADVICE, Fault};

const CHECK: &str = "adoptions";

/// Returns one finding for each adopted table. A role that may not list them, such as an engine's,
/// gets those that are among the `concerns`.
pub(super) fn adoptions(
    result: Result<Vec<Adoption>, Error>,
    concerns: &[Concern],
) -> Result<Vec<Finding>, Error> {
    let with_numbers = |adoption: &Adoption| {
        finding(adoption)
            .number("waiting", adoption.waiting)
            .number("set_aside", adoption.set_aside)
            .number("delivered", adoption.delivered)
            .number("late", adoption.late)
    };

    match result {
        Err(error) if error.sqlstate() == Some(INSUFFICIENT_PRIVILEGE) => {
            let stalled = concerns.iter().filter(|one| one.kind == ConcernKind::StalledAdoption);
            let advice = "run the doctor as an operator for the commands that repair it";
            Ok(stalled.map(|concern| Finding::problem(CHECK, &concern.found, advice)).collect())
        }
        result => Ok(result?.iter().map(with_numbers).collect()),
    }
}

fn finding(adoption: &Adoption) -> Finding {
    let table = &adoption.table;
    let command = |verb: &str| format!("postrider adopt {verb} '{table}'");
    let Some(obstacle) = adoption.obstacle() else { return replaced(adoption) };

    let found = format!("{table}: {obstacle}");
    let resume = command("resume");
    let undo = command("undo");
    match adoption.state {
        AdoptionState::Gone => Finding::warning(CHECK, found, format!("run: {undo}")),
        AdoptionState::Broken if adoption.fault == Some(Fault::Bypassed) => {
            Finding::problem(CHECK, found, BYPASSED_ADVICE)
        }
        AdoptionState::Broken => {
            let mut advice =
                format!("run with your earlier options: {} --apply", command("outbox"));
            if adoption.fault == Some(Fault::Replaced) {
                advice.push_str("; if the outbox was only renamed, give its new name instead");
            }
            Finding::problem(CHECK, found, advice)
        }
        AdoptionState::TakingOver => {
            Finding::problem(CHECK, found, format!("unless it is still running, run: {resume}"))
        }
        _ if adoption.set_aside + adoption.waiting > 0 => {
            let advice = format!("fix what `{}` shows, then run: {resume}", command("rows"));
            Finding::problem(CHECK, found, advice)
        }
        AdoptionState::Finished if adoption.recent == 0 => {
            let found = format!(
                "none of the newest 10,000 events is from {table}; if no writer is left, run: \
                 {undo}"
            );
            Finding::ok(CHECK, found)
        }
        // Other checks report failing deliveries.
        AdoptionState::Finished => replaced(adoption),
        AdoptionState::Forwarding => {
            let advice = "keep the old relay until Postrider delivers all of the table's events";
            Finding::warning(CHECK, found, advice)
        }
    }
}

/// Describes an adoption that no longer needs the old relay.
fn replaced(adoption: &Adoption) -> Finding {
    let table = &adoption.table;
    let mut found = format!("{table} is forwarded and delivered, so the old relay can stop");
    if adoption.state == AdoptionState::Finished {
        found = format!("{table} is forwarded and keeps no new rows");
    } else if !["wolverine", "modulith"].contains(&adoption.layout.as_str()) {
        found = format!("{found}: postrider adopt finish '{table}'");
    }

    if adoption.layout == "masstransit" {
        found = found.replace("can stop", "is needed only for responses and commands");
    }

    if !adoption.slots.is_empty() {
        let slots = short_list(&adoption.slots, ", ");
        found = format!("{found}; drop Debezium's replication slot if it is among: {slots}");
    }

    Finding::ok(CHECK, found)
}
