//! The sections `subscriptions` and `kinds`: interests in events, and kinds of jobs, by name, with
//! the fields of `subscriptions list --json`.
//!
//! How it fails: [`Failure`] for a value that breaks a rule, a version below the one that stands,
//! or a glob that matches no type of the file and the database. Invariant: as for types.

use postrider::{Source, Subscription, TypeName};

use super::file::{File, refused};
use super::instance::Instance;
use super::step::{Change, Step};
use crate::cli::fail::Failure;

pub(super) const SECTION: &str = "subscriptions";
pub(super) const KINDS: &str = "kinds";

/// A subscription or kind as the file says it; its name is the key.
pub(super) type Declared = toml::Table;

/// The fields that the section says itself.
fn completed(section: &str, name: &str, declared: &Declared) -> Result<Declared, Failure> {
    let mut own = Declared::from_iter([("name".to_owned(), name.into())]);
    if section == KINDS {
        own.insert("source".to_owned(), "enqueue".into());
        own.insert("globs".to_owned(), toml::Value::Array(Vec::new()));
    }
    if let Some(field) = own.keys().find(|field| declared.contains_key(*field)) {
        return Err(refused(section, name, format!("`{field}` is said by the section")));
    }
    Ok(own.into_iter().chain(declared.clone()).collect())
}

/// What the file says, beside what the database has.
async fn compared(
    section: &'static str,
    file: &File,
    instance: &Instance,
) -> Result<Vec<(Subscription, Option<Subscription>)>, Failure> {
    let known = instance.admin.subscriptions_at_a_glance().await?;
    let compare = |(name, declared): (&String, &Declared)| {
        let now = known.iter().find(|info| info.declared.name == *name);
        let now = now.map(|info| instance.admin.canonical_subscription(&info.declared));
        let stands = now.as_ref().map_or(1, |now| now.version);
        let mut declared = completed(section, name, declared)?;
        declared.entry("version").or_insert_with(|| i64::from(stands).into());
        let wanted: Subscription = declared.try_into().map_err(|error: toml::de::Error| {
            refused(section, name, error.to_string().trim().replace('\n', " "))
        })?;
        wanted.check().map_err(|invalid| refused(section, name, invalid))?;
        if now.as_ref().is_some_and(|now| now.source != wanted.source) {
            let other =
                if wanted.source == Source::Events { "a kind of jobs" } else { "a subscription" };
            return Err(refused(section, name, format!("{other} has this name")));
        }
        if wanted.version < stands {
            let problem = format!("version {} is below {stands}, which stands", wanted.version);
            return Err(refused(section, name, problem));
        }
        Ok((instance.admin.canonical_subscription(&wanted), now))
    };
    file.interests(section).iter().map(compare).collect()
}

pub(super) async fn plan(
    section: &'static str,
    file: &File,
    instance: &Instance,
) -> Result<Vec<Step>, Failure> {
    let compared = compared(section, file, instance).await?;
    check_globs(file, instance, compared.iter().map(|(wanted, _)| wanted)).await?;
    let step = |(wanted, now): &(Subscription, Option<Subscription>)| {
        Step::between(section, &wanted.name, now.as_ref(), wanted)
    };
    let has = |name: &str| file.subscriptions.contains_key(name) || file.kinds.contains_key(name);
    let mut steps = instance.gone(section, |made| has(&made.name));
    steps.extend(compared.iter().filter_map(step));
    Ok(steps)
}

/// Refuses a glob that matches no type of the file or the database.
async fn check_globs(
    file: &File,
    instance: &Instance,
    mut wanted: impl Iterator<Item = &Subscription>,
) -> Result<(), Failure> {
    let known = instance.admin.types().await?;
    let names = file.types.keys().chain(known.iter().map(|info| &info.name));
    let types: Vec<TypeName> = names.filter_map(|name| TypeName::parse(name).ok()).collect();
    let lost = wanted.find_map(|wanted| {
        let lost = wanted.globs.iter().find(|glob| !types.iter().any(|name| glob.matches(name)));
        lost.map(|glob| (&wanted.name, glob.as_str()))
    });
    let Some((name, glob)) = lost else { return Ok(()) };
    Err(refused(SECTION, name, format!("the glob `{glob}` matches no type"))
        .hint("declare the type in the same file, in a section [types.\"…\"]"))
}

pub(super) async fn apply(
    section: &'static str,
    file: &File,
    steps: &[Step],
    instance: &Instance,
) -> Result<(), Failure> {
    let compared = compared(section, file, instance).await?;
    let wanted: Vec<Subscription> = compared.into_iter().map(|(wanted, _)| wanted).collect();
    instance.admin.declare_subscriptions(&wanted).await?;
    for step in steps.iter().filter(|step| step.section == section) {
        if step.change == Change::Create {
            instance.note(step, None).await?;
        }
    }
    Ok(())
}
