//! The `periodic` section: periodic jobs by name.
//!
//! A schedule must be valid and able to fire, and its job kind must be in the file or the database.
//! An omitted version defaults to the stored one, so that the file takes effect.

use postrider::admin::{PeriodicDeclared, PeriodicInfo};
use postrider::{CatchUp, Periodic, Priority};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::file::{File, Section, invalid_entry};
use super::instance::Instance;
use super::step::{Change, Step};
use crate::cli::failure::Failure;

pub(super) const SECTION: &str = "periodic";

/// A periodic job as declared in the file.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Declared {
    kind: String,
    cron: String,
    #[serde(default = "utc")]
    time_zone: String,
    #[serde(default = "no_arguments", deserialize_with = "super::file::json")]
    arguments: Value,
    priority: Option<Priority>,
    #[serde(default)]
    catch_up: CatchUp,
    #[serde(default = "catch_up_max")]
    catch_up_max: i32,
    version: Option<i32>,
}

fn utc() -> String {
    "UTC".to_owned()
}

fn no_arguments() -> Value {
    Value::Object(Default::default())
}

fn catch_up_max() -> i32 {
    100
}

impl Declared {
    /// Converts a stored periodic job.
    fn known(info: &PeriodicInfo) -> Self {
        let all = [Priority::High, Priority::Normal, Priority::Low, Priority::Bulk];
        Self {
            kind: info.kind.clone(),
            cron: info.cron.clone(),
            time_zone: info.time_zone.clone(),
            arguments: serde_json::from_str(info.arguments.get()).unwrap_or_default(),
            priority: all.into_iter().find(|one| Some(one.number()) == info.priority),
            catch_up: info.catch_up,
            catch_up_max: info.catch_up_max,
            version: Some(info.version),
        }
    }

    fn periodic(&self, name: &str) -> Result<Periodic, postrider::Invalid> {
        let mut periodic = Periodic::new(name, &self.kind, &self.cron)?
            .time_zone(&self.time_zone)?
            .arguments(&self.arguments)?
            .catch_up(self.catch_up, self.catch_up_max)
            .version(self.version.unwrap_or(1));
        periodic.priority = self.priority;
        periodic.check()?;
        Ok(periodic)
    }
}

/// Pairs each declaration, with its version filled in, with the stored one.
async fn compared(
    section: &Section<Declared>,
    instance: &Instance,
) -> Result<Vec<(Periodic, Option<Declared>, Declared)>, Failure> {
    let known = instance.admin.periodic_jobs().await?;
    let compare = |(name, declared): (&String, &Declared)| {
        let now = known.iter().find(|info| info.name == *name).map(Declared::known);
        let stored = now.as_ref().and_then(|now| now.version).unwrap_or(1);
        let version = declared.version.unwrap_or(stored);
        if version < stored {
            let problem = format!("version {version} is below {stored}; versions cannot decrease");
            return Err(invalid_entry(SECTION, name, problem));
        }
        let then = Declared { version: Some(version), ..declared.clone() };
        let desired =
            then.periodic(name).map_err(|invalid| invalid_entry(SECTION, name, invalid))?;
        let then = Declared { cron: desired.cron.clone(), ..then };
        Ok((desired, now, then))
    };
    section.iter().map(compare).collect()
}

pub(super) async fn plan(file: &File, instance: &Instance) -> Result<Vec<Step>, Failure> {
    let kinds = instance.admin.kinds().await?;
    let is_declared = |kind: &str| {
        file.kinds.contains_key(kind) || kinds.iter().any(|info| info.declared.name == kind)
    };
    let mut steps = instance.removed(SECTION, |owned| file.periodic.contains_key(&owned.name));
    for (desired, now, then) in compared(&file.periodic, instance).await? {
        if !is_declared(&desired.kind) {
            let problem = format!("job kind {} is not declared", desired.kind);
            return Err(invalid_entry(SECTION, &desired.name, problem)
                .hint(format!("declare it in the same file: [kinds.\"{}\"]", desired.kind)));
        }
        let checked = instance.admin.check_periodic(&desired).await;
        checked.map_err(|error| invalid_entry(SECTION, &desired.name, error))?;
        crate::cli::periodic::warn(&desired);
        steps.extend(Step::between(SECTION, &desired.name, now.as_ref(), &then));
    }
    Ok(steps)
}

pub(super) async fn apply(
    section: &Section<Declared>,
    steps: &[Step],
    instance: &Instance,
) -> Result<(), Failure> {
    for (desired, ..) in compared(section, instance).await? {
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
