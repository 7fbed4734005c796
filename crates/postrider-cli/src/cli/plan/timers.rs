//! The `timers` section: jobs that track a column of a table.
//!
//! An active timer that matches the file is left alone, so reapplying a file locks no tables.

use std::collections::HashSet;

use postrider::ErrorKind;
use postrider::admin::{Admin, Applied, Timer, WatchState};

use super::file::File;
use super::instance::Instance;
use super::step::{Change, Step};
use super::watches::{is_missing_table, warn_of_missing_table};
use crate::cli::failure::Failure;
use crate::cli::watch::snapshot;

pub(super) const SECTION: &str = "timers";

pub(super) async fn plan(file: &File, instance: &Instance) -> Result<Vec<Step>, Failure> {
    let mut kinds = HashSet::new();
    let mut kept_ids = Vec::new();
    let mut steps = Vec::new();
    for desired in &file.timers {
        if !kinds.insert(&desired.kind) {
            let message = format!("{SECTION}.{}: a kind can have only one timer", desired.kind);
            return Err(Failure::usage(message).hint("declare a second kind for the other"));
        }

        let stored = instance.admin.timer(&desired.kind).await?;
        kept_ids.extend(stored.as_ref().map(|stored| i64::from(stored.id)));
        let now = stored
            .filter(|stored| stored.state == WatchState::Active && stored.covers_existing_rows())
            .map(|stored| stored.comparable_with(desired));

        if now.as_ref() != Some(desired) && belongs_here(desired, file, instance).await? {
            steps.extend(Step::between(SECTION, &desired.kind, now.as_ref(), desired));
        }
    }

    let is_kept = |owned: &Applied| owned.id.is_some_and(|id| kept_ids.contains(&id));
    steps.extend(instance.removed(SECTION, is_kept));
    Ok(steps)
}

/// Validates a timer. Returns false in the main database of a fleet if that lacks the table.
async fn belongs_here(timer: &Timer, file: &File, instance: &Instance) -> Result<bool, Failure> {
    match instance.admin.timer_preview(timer).await {
        Ok(_) => Ok(true),
        // The same file declares the kind, and kinds are applied first.
        Err(error)
            if error.kind() == ErrorKind::UndeclaredKind
                && file.kinds.contains_key(&timer.kind) =>
        {
            Ok(true)
        }
        Err(error) if instance.is_main_of_fleet && is_missing_table(&error) => {
            warn_of_missing_table("no timer", "sets no jobs", &error);
            Ok(false)
        }
        Err(error) => Err(Failure::from(error).prefixed(format!("{SECTION}.{}: ", timer.kind))),
    }
}

/// Records the file as the owner of this database's timers that it also owns in `main`. Without
/// that, a database in which they were made by hand could not join the fleet.
pub(super) async fn adopt(file: &File, main: &Admin, instance: &Instance) -> Result<(), Failure> {
    for owned in main.applied(&file.name).await? {
        if owned.section == SECTION
            && let Some(found) = instance.admin.timer(&owned.name).await?
        {
            let owned = Applied { id: Some(found.id.into()), ..owned };
            instance.admin.note_applied(&file.name, &owned).await?;
        }
    }
    Ok(())
}

pub(super) async fn apply(
    section: &[Timer],
    steps: &[Step],
    instance: &Instance,
) -> Result<(), Failure> {
    let admin = &instance.admin;
    for desired in section {
        let Some(step) = steps.iter().find(|step| step.is_about(SECTION, &desired.kind)) else {
            continue;
        };
        let is_new = admin.timer(&desired.kind).await?.is_none();
        let stored = admin.set_timer(desired, snapshot::progress("existing rows")).await?;

        // Repairing a timer does not change its owner.
        if is_new && step.change == Change::Create {
            instance.record_ownership(step, Some(stored.id.into())).await?;
        }
    }
    Ok(admin.take_timers_from_apps(section).await?)
}
