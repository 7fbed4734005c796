//! The parts of a table whose meaning an adoption would lose, and their acceptance.

use postrider::admin::{AdoptionStep, TablePart};

use crate::cli::failure::Failure;
use crate::cli::output::safe;

/// Describes a part in one line.
pub(super) fn describe(part: &TablePart) -> String {
    format!("{} {} {}", part.kind, part.name, part.fate)
}

/// Rejects `step` if it would lose a part that is not `accepted`. With `force`, only warns.
pub(super) fn check(
    parts: &[TablePart],
    step: AdoptionStep,
    accepted: &[String],
    force: bool,
) -> Result<(), Failure> {
    if let Some(name) = accepted.iter().find(|name| parts.iter().all(|part| part.name != **name)) {
        return Err(Failure::usage(format!("--accept: the table has no part named `{name}`")));
    }

    let is_blocking =
        |part: &&TablePart| part.stops == Some(step) && !accepted.contains(&part.name);
    let blocking: Vec<&TablePart> = parts.iter().filter(is_blocking).collect();
    if force || blocking.is_empty() {
        blocking.iter().for_each(|part| eprintln!("warning: {}", safe(&describe(part))));
        return Ok(());
    }

    let failure =
        Failure::operation("a part of the table would lose its meaning, so nothing was changed");
    let failure = blocking.iter().map(|part| describe(part)).fold(failure, Failure::hint);
    Err(failure.hint("or accept each loss with --accept NAME"))
}
