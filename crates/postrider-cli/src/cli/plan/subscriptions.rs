//! The `subscriptions` and `kinds` sections, which use the fields of `subscriptions list --json`.
//!
//! Every glob must match a type in the file or the database. A version below the stored one is an
//! error; an omitted version defaults to the stored one, so that the file takes effect.

use postrider::{Source, Subscription, TypeName};

use super::file::{File, invalid_entry};
use super::instance::Instance;
use super::step::{Change, Step};
use crate::cli::failure::Failure;

pub(super) const SECTION: &str = "subscriptions";
pub(super) const KINDS: &str = "kinds";

/// A subscription or job kind as declared in the file, keyed by name.
pub(super) type Declared = toml::Table;

/// Adds the fields that the section header implies.
fn with_implied_fields(
    section: &str,
    name: &str,
    declared: &Declared,
) -> Result<Declared, Failure> {
    let mut implied = Declared::from_iter([("name".to_owned(), name.into())]);
    if section == KINDS {
        implied.insert("source".to_owned(), "enqueue".into());
        implied.insert("globs".to_owned(), toml::Value::Array(Vec::new()));
    }
    if let Some(field) = implied.keys().find(|field| declared.contains_key(*field)) {
        return Err(invalid_entry(section, name, format!("`{field}` is implied by the section")));
    }
    Ok(implied.into_iter().chain(declared.clone()).collect())
}

/// Pairs each declaration with the stored one.
async fn compared(
    section: &'static str,
    file: &File,
    instance: &Instance,
) -> Result<Vec<(Subscription, Option<Subscription>)>, Failure> {
    let known = instance.admin.subscriptions_at_a_glance().await?;
    let compare = |(name, declared): (&String, &Declared)| {
        let now = known.iter().find(|info| info.declared.name == *name);
        let now = now.map(|info| instance.admin.canonical_subscription(&info.declared));
        let stored = now.as_ref().map_or(1, |now| now.version);
        let mut declared = with_implied_fields(section, name, declared)?;
        declared.entry("version").or_insert_with(|| i64::from(stored).into());
        let desired: Subscription = declared.try_into().map_err(|error: toml::de::Error| {
            invalid_entry(section, name, error.to_string().trim().replace('\n', " "))
        })?;
        desired.check().map_err(|invalid| invalid_entry(section, name, invalid))?;
        if now.as_ref().is_some_and(|now| now.source != desired.source) {
            let other =
                if desired.source == Source::Events { "a job kind" } else { "a subscription" };
            return Err(invalid_entry(section, name, format!("{other} already has this name")));
        }
        if desired.version < stored {
            let problem =
                format!("version {} is below {stored}; versions cannot decrease", desired.version);
            return Err(invalid_entry(section, name, problem));
        }
        Ok((instance.admin.canonical_subscription(&desired), now))
    };
    file.subscription_section(section).iter().map(compare).collect()
}

pub(super) async fn plan(
    section: &'static str,
    file: &File,
    instance: &Instance,
) -> Result<Vec<Step>, Failure> {
    let compared = compared(section, file, instance).await?;
    check_globs(file, instance, compared.iter().map(|(desired, _)| desired)).await?;
    let step = |(desired, now): &(Subscription, Option<Subscription>)| {
        Step::between(section, &desired.name, now.as_ref(), desired)
    };
    let has = |name: &str| file.subscriptions.contains_key(name) || file.kinds.contains_key(name);
    let mut steps = instance.removed(section, |owned| has(&owned.name));
    steps.extend(compared.iter().filter_map(step));
    Ok(steps)
}

/// Rejects a glob that matches no type in the file or the database.
async fn check_globs(
    file: &File,
    instance: &Instance,
    mut desired: impl Iterator<Item = &Subscription>,
) -> Result<(), Failure> {
    let known = instance.admin.types().await?;
    let names = file.types.keys().chain(known.iter().map(|info| &info.name));
    let types: Vec<TypeName> = names.filter_map(|name| TypeName::parse(name).ok()).collect();
    let unmatched = desired.find_map(|desired| {
        let unmatched =
            desired.globs.iter().find(|glob| !types.iter().any(|name| glob.matches(name)));
        unmatched.map(|glob| (&desired.name, glob.as_str()))
    });
    let Some((name, glob)) = unmatched else { return Ok(()) };
    Err(invalid_entry(SECTION, name, format!("the glob `{glob}` matches no type"))
        .hint("declare the type in the same file, in a [types.\"…\"] section"))
}

pub(super) async fn apply(
    section: &'static str,
    file: &File,
    steps: &[Step],
    instance: &Instance,
) -> Result<(), Failure> {
    let compared = compared(section, file, instance).await?;
    let desired: Vec<Subscription> = compared.into_iter().map(|(desired, _)| desired).collect();
    instance.admin.declare_subscriptions(&desired).await?;
    for step in steps.iter().filter(|step| step.section == section) {
        if step.change == Change::Create {
            instance.record_ownership(step, None).await?;
        }
    }
    Ok(())
}
