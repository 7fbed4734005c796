//! The `periodic` section: periodic jobs by name.
//!
//! A schedule must be valid and able to fire, and its job kind must be in the file or the database.
//! A declaration's omitted version defaults to the stored one, so that the file takes effect.

use postrider::Periodic;
use postrider::admin::PeriodicDeclared;
use serde_json::Value;

use super::entry::{Entry, Section, invalid_entry, values, with_version};
use super::file::File;
use super::instance::Instance;
use super::step::{Change, Step};
use crate::cli::failure::Failure;

pub(super) const SECTION: &str = "periodic";

/// A declared periodic job, with its settings in the database and in the file.
struct Compared {
    desired: Periodic,
    now: Option<Value>,
    then: Value,
}

/// Pairs each declaration, with its version filled in, with the stored one.
async fn compared(section: &Section<Entry>, instance: &Instance) -> Result<Vec<Compared>, Failure> {
    let known = instance.admin.periodic_jobs().await?;
    let compare = |(name, entry): (&String, &Entry)| {
        let now = known.iter().find(|info| info.name == *name);
        let implied = Entry::from_iter([("name".to_owned(), name.as_str().into())]);
        let given = values::<Periodic>(entry, implied)
            .and_then(|given| with_version(given, now.map(|now| now.version)))
            .map_err(|problem| invalid_entry(SECTION, name, problem))?;

        let mut then = given.clone().with_defaults().to_json();
        let desired = given.into_periodic().map_err(|why| invalid_entry(SECTION, name, why))?;
        then["cron"] = desired.cron.as_str().into();
        Ok(Compared { desired, now: now.map(|now| now.values().to_json()), then })
    };
    section.iter().map(compare).collect()
}

pub(super) async fn plan(file: &File, instance: &Instance) -> Result<Vec<Step>, Failure> {
    let kinds = instance.admin.kinds().await?;
    let names = instance.admin.former_names().await?;
    let is_declared = |kind: &str| {
        file.kinds.contains_key(kind) || kinds.iter().any(|info| info.declared.name == kind)
    };

    let mut steps = instance.removed(SECTION, |owned| file.periodic.contains_key(&owned.name));
    for Compared { desired, now, then } in compared(&file.periodic, instance).await? {
        if !is_declared(&desired.kind) {
            let problem = format!("job kind {} is not declared", desired.kind);
            return Err(invalid_entry(SECTION, &desired.name, problem)
                .hint(format!("declare it in the same file: [kinds.\"{}\"]", desired.kind)));
        }

        if desired.name != desired.kind && names.current(&desired.name) == desired.kind {
            let problem = format!("it has been renamed with its kind, to `{}`", desired.kind);
            return Err(invalid_entry(SECTION, &desired.name, problem));
        }

        let checked = instance.admin.check_periodic(&desired).await;
        checked.map_err(|error| invalid_entry(SECTION, &desired.name, error))?;
        crate::cli::periodic::warn(&desired);
        steps.extend(Step::between(SECTION, &desired.name, now.as_ref(), &then));
    }
    Ok(steps)
}

pub(super) async fn apply(
    section: &Section<Entry>,
    steps: &[Step],
    instance: &Instance,
) -> Result<(), Failure> {
    for Compared { desired, .. } in compared(section, instance).await? {
        let Some(step) = steps.iter().find(|step| step.is_about(SECTION, &desired.name)) else {
            continue;
        };

        if let PeriodicDeclared::NewerStands(version) =
            instance.admin.declare_periodic(&desired).await?
        {
            let problem = format!("version {version} was declared concurrently");
            return Err(invalid_entry(SECTION, &desired.name, problem));
        }

        if step.change == Change::Create {
            instance.record_ownership(step, None).await?;
        }
    }
    Ok(())
}
