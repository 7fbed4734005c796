//! The `watches` section: tables whose changes are recorded as events.
//!
//! An active watch that matches the file is left alone, so reapplying a file locks no tables.

use postrider::ErrorKind;
use postrider::admin::{Admin, Applied, WatchDeclaration, WatchReport, WatchState};

use super::file::File;
use super::instance::Instance;
use super::step::{Change, Step};
use crate::cli::failure::Failure;
use crate::cli::fleet::note;

pub(super) const SECTION: &str = "watches";

/// Returns the step name. It includes the event type because a table can have several watches.
fn name(table: &str, event_type: &str) -> String {
    format!("{table} {event_type}")
}

/// Returns the declared watches that differ from the database, each with its current state.
fn differing<'a>(
    section: &'a [WatchDeclaration],
    known: &[WatchReport],
) -> Vec<(&'a WatchDeclaration, Option<WatchDeclaration>)> {
    let compare = |desired: &'a WatchDeclaration| {
        let found = known.iter().find(|report| report.is_for(&desired.watch));
        let active = found.filter(|report| report.info.state == WatchState::Active);
        let now = active.map(|report| report.comparable_declaration(desired));
        (now.as_ref() != Some(desired)).then_some((desired, now))
    };
    section.iter().filter_map(compare).collect()
}

pub(super) async fn plan(file: &File, instance: &Instance) -> Result<Vec<Step>, Failure> {
    let known = instance.admin.watch_reports().await?;
    let has = |owned: &Applied| {
        let found = known.iter().find(|report| Some(i64::from(report.info.id)) == owned.id);
        found.is_some_and(|found| file.watches.iter().any(|desired| found.is_for(&desired.watch)))
    };

    let mut steps = instance.removed(SECTION, has);
    for (desired, now) in differing(&file.watches, &known) {
        match instance.admin.declare_watch_preview(desired).await {
            // The same file declares the type, and types are applied first.
            Err(error)
                if error.kind() == ErrorKind::UndeclaredType
                    && file.types.contains_key(&desired.watch.event_type) => {}
            // The main database of a fleet need not have the application's tables.
            Err(error) if instance.is_main_of_fleet && is_missing_table(&error) => {
                warn_of_missing_table("not watched", "records no events", &error);
                continue;
            }
            Err(error) => {
                return Err(
                    Failure::from(error).prefixed(format!("{SECTION}.{}: ", desired.watch.table))
                );
            }
            Ok(_) => {}
        }

        let name = name(&desired.watch.table, &desired.watch.event_type);
        steps.extend(Step::between(SECTION, &name, now.as_ref(), desired));
    }
    Ok(steps)
}

/// Warns that a new database will not wait for a watch or timer, because `main` lacks it.
pub(super) fn warn_of_missing_table(finding: &str, harm: &str, error: &postrider::Error) {
    note(&format!(
        "warning: {finding} in the main database: {error}; so a database that joins later {harm} \
         for this table until you apply this file again; to make it wait for that, create the \
         table in `main` too, even if it stays empty"
    ));
}

pub(super) fn is_missing_table(error: &postrider::Error) -> bool {
    // Errors about an existing table come from the SQL function, and so have a SQLSTATE.
    error.field() == Some("table") && error.sqlstate().is_none()
}

/// Records the file as the owner of this database's watches that it also owns in `main`. Without
/// that, a database in which they were made by hand could not join the fleet.
pub(super) async fn adopt(file: &File, main: &Admin, instance: &Instance) -> Result<(), Failure> {
    let known = instance.admin.watch_reports().await?;
    let of_main = main.applied(&file.name).await?;

    for desired in &file.watches {
        let name = name(&desired.watch.table, &desired.watch.event_type);
        if of_main.iter().any(|owned| owned.section == SECTION && owned.name == name)
            && let Some(found) = known.iter().find(|report| report.is_for(&desired.watch))
        {
            let owned =
                Applied { section: SECTION.to_owned(), name, id: Some(found.info.id.into()) };
            instance.admin.note_applied(&file.name, &owned).await?;
        }
    }
    Ok(())
}

pub(super) async fn apply(
    section: &[WatchDeclaration],
    steps: &[Step],
    instance: &Instance,
) -> Result<(), Failure> {
    let known = instance.admin.watch_reports().await?;
    for (desired, _) in differing(section, &known) {
        let name = name(&desired.watch.table, &desired.watch.event_type);
        let Some(step) = steps.iter().find(|step| step.is_about(SECTION, &name)) else { continue };
        let found = known.iter().find(|report| report.is_for(&desired.watch));

        // If another table has replaced the watched one, move the watch to it first. Otherwise the
        // watch would stay on the old table, beside a second one.
        if found.is_some_and(WatchReport::is_replaced) {
            instance.admin.rewatch(&desired.watch.table, None).await?;
        }
        let id = instance.admin.declare_watch(desired).await?;

        // Recreating a lost watch does not change its owner.
        if found.is_none() && step.change == Change::Create {
            instance.record_ownership(step, Some(id.into())).await?;
        }
    }
    Ok(())
}
