//! The `subscriptions` and `kinds` sections. A job kind is read as a subscription without globs.
//!
//! Every glob must match a type in the file or the database. A declaration's version below the
//! stored one is an error; an omitted version defaults to the stored one, so that the file takes
//! effect.

use postrider::admin::Since;
use postrider::{Source, Subscription, TypeName};

use super::entry::{Entry, Section, invalid_entry, values, with_version};
use super::file::File;
use super::instance::Instance;
use super::step::{Change, Step};
use crate::cli::failure::Failure;
use crate::cli::fleet::note;
use crate::cli::output::name_list;
use crate::cli::subscriptions::{parse_from, review, start_notice};

pub(super) const SECTION: &str = "subscriptions";
pub(super) const KINDS: &str = "kinds";

/// The key that starts a new subscription in the past. It is not a setting, and is not stored.
const FROM: &str = "from";

/// Returns a subscription's `from` as text.
fn from_text(file: &File, name: &str) -> Option<String> {
    Some(match file.subscriptions.get(name)?.get(FROM)? {
        toml::Value::String(text) => text.clone(),
        toml::Value::Integer(seq) => seq.to_string(),
        toml::Value::Datetime(time) => time.to_string(),
        other => other.type_str().to_owned(),
    })
}

/// Returns the point in the past at which a subscription starts, if any.
fn start(file: &File, name: &str) -> Result<Option<Since>, Failure> {
    let from = from_text(file, name).as_deref().map(parse_from).transpose();
    from.map_err(|why| invalid_entry(SECTION, name, why))
}

/// Returns the fields that the section header implies.
fn implied(section: &str, name: &str) -> Entry {
    let mut implied = Entry::from_iter([("name".to_owned(), name.into())]);
    if section == KINDS {
        implied.insert("source".to_owned(), "enqueue".into());
        implied.insert("globs".to_owned(), toml::Value::Array(Vec::new()));
    }
    implied
}

/// A declared subscription, with the stored one if it exists.
struct Compared {
    desired: Subscription,
    now: Option<Subscription>,
}

/// Pairs each declaration with the stored one.
async fn compared(
    section: &'static str,
    file: &File,
    instance: &Instance,
) -> Result<Vec<Compared>, Failure> {
    let known = instance.admin.subscriptions_at_a_glance().await?;
    let names = instance.admin.former_names().await?;

    let mut all = Vec::new();
    for (name, entry) in entries(file, section) {
        if names.current(name) != name {
            let problem = format!("it has been renamed to `{}`", names.current(name));
            return Err(invalid_entry(section, name, problem).hint("use that name in the file"));
        }

        let now = known.iter().find(|info| info.declared.name == *name);
        let now = now.map(|info| instance.admin.canonical_subscription(&info.declared));

        let mut entry = entry.clone();
        if start(file, name)?.is_some() {
            entry.remove(FROM);
        }

        let mut given = values::<Subscription>(&entry, implied(section, name))
            .and_then(|given| with_version(given, now.as_ref().map(|now| now.version)))
            .map_err(|problem| invalid_entry(section, name, problem))?;
        let filter = now.as_ref().and_then(|now| now.filter.as_deref());
        instance.respell_filter(&mut given, filter).await?;
        let desired = given.into_subscription().map_err(|why| invalid_entry(section, name, why))?;

        if now.as_ref().is_some_and(|now| now.source != desired.source) {
            let other =
                if desired.source == Source::Events { "a job kind" } else { "a subscription" };
            return Err(invalid_entry(section, name, format!("{other} already has this name")));
        }
        all.push(Compared { desired: instance.admin.canonical_subscription(&desired), now });
    }
    Ok(all)
}

pub(super) async fn plan(
    section: &'static str,
    file: &File,
    instance: &Instance,
) -> Result<Vec<Step>, Failure> {
    let compared = compared(section, file, instance).await?;
    check_globs(file, instance, compared.iter().map(|compared| &compared.desired)).await?;

    let step = |Compared { desired, now }: &Compared| {
        Step::between(section, &desired.name, now.as_ref(), desired)
            .map(|step| step.at_creation(FROM, from_text(file, &desired.name)))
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
        let mut globs = desired.globs.iter().filter(|glob| desired.needs_type_for(glob.as_str()));
        let unmatched = globs.find(|glob| !types.iter().any(|name| glob.matches(name)));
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
    for Compared { desired, now } in &compared {
        let from = start(file, &desired.name)?;
        if now.is_none() && from.is_some() {
            Box::pin(instance.admin.create_subscription_from(desired, from)).await?;
        }
    }

    let desired: Vec<Subscription> =
        compared.into_iter().map(|compared| compared.desired).collect();
    instance.admin.declare_subscriptions(&desired).await?;

    for step in steps.iter().filter(|step| step.section == section) {
        if step.change == Change::Create {
            instance.record_ownership(step, None).await?;
            if section == SECTION {
                let notice = start_notice(start(file, &step.name)?);
                note(&format!("note: `{}` is new: {notice}", step.name));
            }
        }
    }
    warn_of_withheld_types(&desired, instance).await
}

/// Warns of the sinks of new and changed subscriptions. That depends on the watches, so it follows
/// them.
pub(super) async fn review_sinks(steps: &[Step], instance: &Instance) {
    for step in steps.iter().filter(|step| step.section == SECTION && step.change != Change::Delete)
    {
        review(&step.name, &instance.admin, instance.is_in_fleet).await;
    }
}

/// Says which internal types the subscriptions match, but do not receive.
async fn warn_of_withheld_types(
    desired: &[Subscription],
    instance: &Instance,
) -> Result<(), Failure> {
    for info in instance.admin.subscriptions_at_a_glance().await? {
        let name = &info.declared.name;
        // Postrider's own types are meant to be internal, and every `**` matches them.
        let withheld = info.left_out.iter().filter(|name| !name.starts_with("postrider."));
        let withheld: Vec<String> = withheld.cloned().collect();
        if !withheld.is_empty() && desired.iter().any(|own| own.name == *name) {
            let types = name_list(&withheld);
            note(&format!("warning: `{name}` does not receive these internal types: {types}"));
        }
    }
    Ok(())
}

/// Returns the `subscriptions` or `kinds` section.
fn entries<'a>(file: &'a File, section: &str) -> &'a Section<Entry> {
    if section == KINDS { &file.kinds } else { &file.subscriptions }
}
