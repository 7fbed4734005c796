//! The `retention` section: how long events are kept, by glob. `**` is the default, which stays as
//! it is when the file no longer lists it.

use std::time::Duration;

use postrider::Glob;
use postrider::admin::RetentionRule;
use postrider::fields::{format_millis, parse_duration};
use serde_json::json;

use super::entry::{Section, invalid_entry};
use super::instance::Instance;
use super::step::{Change, Step};
use crate::cli::failure::Failure;
use crate::cli::fleet::note;

pub(super) const SECTION: &str = "retention";

pub(super) fn glob(name: &str) -> Result<Glob, Failure> {
    Glob::parse(name).map_err(|why| invalid_entry(SECTION, name, why))
}

/// Parses the rules, longest retention first, so that no type has too short a retention while only
/// some of them are applied.
fn parse(section: &Section<String>) -> Result<Vec<(Glob, Duration)>, Failure> {
    let mut rules: Vec<(Glob, Duration)> = Vec::new();
    for (name, text) in section {
        let glob = glob(name)?;
        let retention = parse_duration(text).map_err(|why| invalid_entry(SECTION, name, why))?;
        rules.insert(rules.partition_point(|(_, other)| *other >= retention), (glob, retention));
    }
    Ok(rules)
}

pub(super) async fn plan(
    section: &Section<String>,
    instance: &Instance,
) -> Result<Vec<Step>, Failure> {
    let mut steps = instance.removed(SECTION, |owned| section.contains_key(&owned.name));
    if section.is_empty() && steps.is_empty() {
        return Ok(steps);
    }

    let changes = parse(section)?;
    let desired = instance.admin.estimate_retention(&changes).await?.rules;
    let stored = instance.admin.retention().await?.rules;
    let is_removed =
        |rule: &&RetentionRule| steps.iter().any(|step| step.name == rule.glob.as_str());
    let removed = Vec::from_iter(stored.iter().filter(is_removed).map(|rule| rule.glob.clone()));
    warn_of_losses(&changes, &removed, instance).await?;

    let fields = |rule: &RetentionRule| json!({ "retention": format_millis(rule.retention_ms) });

    for rule in desired.iter().filter(|rule| section.contains_key(rule.glob.as_str())) {
        let now = stored.iter().find(|now| now.glob == rule.glob).map(fields);
        steps.extend(Step::between(SECTION, rule.glob.as_str(), now.as_ref(), &fields(rule)));
    }
    Ok(steps)
}

/// Warns of the types that the file keeps for a shorter time than the database does.
async fn warn_of_losses(
    changes: &[(Glob, Duration)],
    removed: &[Glob],
    instance: &Instance,
) -> Result<(), Failure> {
    let losses = instance.admin.retention_losses(changes, &[]).await?;
    for loss in &losses {
        note(&format!("warning: {loss}"));
    }

    if !removed.is_empty() {
        let with_deletion = instance.admin.retention_losses(changes, removed).await?;
        for loss in with_deletion.iter().filter(|loss| !losses.contains(loss)) {
            note(&format!("warning: with --delete, {loss}"));
        }
    }
    Ok(())
}

pub(super) async fn apply(
    section: &Section<String>,
    steps: &[Step],
    instance: &Instance,
) -> Result<(), Failure> {
    for (glob, retention) in parse(section)? {
        if let Some(step) = steps.iter().find(|step| step.is_about(SECTION, glob.as_str())) {
            instance.admin.set_retention(&glob, retention).await?;
            if step.change == Change::Create {
                instance.record_ownership(step, None).await?;
            }
        }
    }
    Ok(())
}
