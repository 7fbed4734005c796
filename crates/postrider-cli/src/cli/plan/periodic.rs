//! The section `periodic`: jobs that are enqueued at each tick of a schedule, by name.
//!
//! How it fails: [`Failure`] for a schedule that cannot be read or never comes, and for a kind that
//! neither the file nor the database has. Invariant: as for types.

use postrider::admin::{PeriodicDeclared, PeriodicInfo};
use postrider::{CatchUp, Periodic, Priority};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::file::{File, Section, refused};
use super::instance::Instance;
use super::step::{Change, Step};
use crate::cli::fail::Failure;

pub(super) const SECTION: &str = "periodic";

/// A periodic job as the file says it.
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
    /// What the database has.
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

/// What the file says with its version, beside what the database has.
async fn compared(
    section: &Section<Declared>,
    instance: &Instance,
) -> Result<Vec<(Periodic, Option<Declared>, Declared)>, Failure> {
    let known = instance.admin.periodic_jobs().await?;
    let compare = |(name, declared): (&String, &Declared)| {
        let now = known.iter().find(|info| info.name == *name).map(Declared::known);
        let stands = now.as_ref().and_then(|now| now.version).unwrap_or(1);
        let version = declared.version.unwrap_or(stands);
        if version < stands {
            let problem = format!("version {version} is below {stands}, which stands");
            return Err(refused(SECTION, name, problem));
        }
        let then = Declared { version: Some(version), ..declared.clone() };
        let wanted = then.periodic(name).map_err(|invalid| refused(SECTION, name, invalid))?;
        let then = Declared { cron: wanted.cron.clone(), ..then };
        Ok((wanted, now, then))
    };
    section.iter().map(compare).collect()
}

pub(super) async fn plan(file: &File, instance: &Instance) -> Result<Vec<Step>, Failure> {
    let kinds = instance.admin.kinds().await?;
    let is_declared = |kind: &str| {
        file.kinds.contains_key(kind) || kinds.iter().any(|info| info.declared.name == kind)
    };
    let mut steps = instance.gone(SECTION, |made| file.periodic.contains_key(&made.name));
    for (wanted, now, then) in compared(&file.periodic, instance).await? {
        if !is_declared(&wanted.kind) {
            let problem = format!("the kind {} is not declared", wanted.kind);
            return Err(refused(SECTION, &wanted.name, problem)
                .hint(format!("declare it in the same file: [kinds.\"{}\"]", wanted.kind)));
        }
        let checked = instance.admin.check_periodic(&wanted).await;
        checked.map_err(|error| refused(SECTION, &wanted.name, error))?;
        crate::cli::periodic::warn(&wanted);
        steps.extend(Step::between(SECTION, &wanted.name, now.as_ref(), &then));
    }
    Ok(steps)
}

pub(super) async fn apply(
    section: &Section<Declared>,
    steps: &[Step],
    instance: &Instance,
) -> Result<(), Failure> {
    for (wanted, ..) in compared(section, instance).await? {
        let Some(step) = steps.iter().find(|step| step.is_about(SECTION, &wanted.name)) else {
            continue;
        };
        if let PeriodicDeclared::NewerStands(version) =
            instance.admin.declare_periodic(&wanted).await?
        {
            let problem = format!("version {version} was declared meanwhile");
            return Err(refused(SECTION, &wanted.name, problem));
        }
        if step.change == Change::Create {
            instance.note(step, None).await?;
        }
    }
    Ok(())
}
