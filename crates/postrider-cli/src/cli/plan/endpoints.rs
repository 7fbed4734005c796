//! The `endpoints` section: webhook endpoints, under names that are local to the file.
//!
//! Endpoints created elsewhere are never touched. Header values and secrets are never shown, except
//! for a newly generated secret. Invalid values, disallowed URLs and unset variables are errors.

use std::collections::BTreeMap;

use postrider::fields::{ENDPOINT, LOGIN, Values};
use postrider::webhook::Endpoint;

use super::entry::{Entry, Section, check_fixed, invalid_entry, values};
use super::file::File;
use super::instance::Instance;
use super::secrets;
use super::step::{Change, Step};
use crate::cli::endpoints::warn_about_types;
use crate::cli::failure::Failure;
use crate::cli::fleet::note;
use crate::cli::output::safe;

pub(super) const SECTION: &str = "endpoints";

/// Reads an entry. Only a new endpoint needs its signing secret.
fn read(mut entry: Entry, is_new: bool) -> Result<Values, String> {
    if !is_new && entry.get("secret").is_some_and(toml::Value::is_table) {
        entry.remove("secret");
    }
    values::<Endpoint>(&secrets::resolved(entry, &ENDPOINT)?, Entry::new())
}

/// A declared endpoint, with its id and current settings if it exists.
struct Compared<'a> {
    name: &'a str,
    desired: Values,
    now: Option<(i64, Values)>,
}

impl Compared<'_> {
    fn step(&self) -> Option<Step> {
        let stored = self.now.as_ref().map(|(_, stored)| stored);
        secrets::step(SECTION, self.name, stored, &self.desired)
    }
}

async fn compared<'a>(
    section: &'a Section<Entry>,
    instance: &Instance,
) -> Result<Vec<Compared<'a>>, Failure> {
    let endpoints = &instance.endpoints;
    let mut all = Vec::new();
    for (name, entry) in section {
        let reject = |problem: String| invalid_entry(SECTION, name, problem);
        let owned = instance.owned(SECTION).find(|owned| owned.name == *name);
        let now = match owned.and_then(|owned| owned.id) {
            Some(id) => Some((id, endpoints.values(&endpoints.get(id).await?).await?)),
            None => None,
        };

        let given = read(entry.clone(), now.is_none()).map_err(reject)?;
        let stored = now.as_ref().map(|(_, stored)| stored);
        let checked =
            |values| endpoints.checked(stored, values).map_err(|why| reject(why.to_string()));
        let mut desired = checked(given)?;

        if let Some((id, stored)) = &now {
            desired = keep_settings_of_tenant(desired, stored, entry, checked)?;
            check_fixed(SECTION, name, stored, &desired)?;
            if stored.get("preset") != desired.get("preset") {
                let fit = endpoints.check_preset(*id, desired.text("preset")).await;
                fit.map_err(|why| Failure::from(why).prefixed(format!("{SECTION}.{name}: ")))?;
            }
            instance.respell_filter(&mut desired, stored.get("filter").as_str()).await?;
        }
        all.push(Compared { name, desired, now });
    }
    Ok(all)
}

/// Copies into `desired` the stored settings that a tenant may have made in the portal, unless the
/// file's `entry` sets them. `checked` validates the settings after the login is copied.
fn keep_settings_of_tenant(
    mut desired: Values,
    stored: &Values,
    entry: &Entry,
    checked: impl Fn(Values) -> Result<Values, Failure>,
) -> Result<Values, Failure> {
    // The login stays while the URL does, because only the tenant could enter it again.
    let names_login = LOGIN.fields().any(|field| entry.contains_key(field.key));
    if !names_login && stored.get("url") == desired.get("url") {
        for field in LOGIN.fields() {
            desired.set(field.key, stored.get(field.key).clone());
        }
        desired = checked(desired)?;
    }

    for key in ["label", "tenant_description"] {
        if !entry.contains_key(key) {
            desired.set(key, stored.get(key).clone());
        }
    }
    Ok(desired)
}

pub(super) async fn plan(file: &File, instance: &Instance) -> Result<Vec<Step>, Failure> {
    let mut steps = instance.removed(SECTION, |owned| file.endpoints.contains_key(&owned.name));
    let compared = compared(&file.endpoints, instance).await?;
    steps.extend(compared.iter().filter_map(Compared::step));

    for Compared { name, now, .. } in &compared {
        let secret = file.endpoints.get(*name).and_then(|entry| secrets::if_set(entry, "secret"));
        if let (Some((id, _)), Some((variable, secret))) = (now, secret) {
            warn_of_other_secret(name, *id, variable, &secret, instance).await;
        }
    }
    Ok(steps)
}

/// Warns if an endpoint does not sign with the secret in its variable. A difference is no step,
/// because `apply` would then undo a rotation by an operator or by the tenant.
async fn warn_of_other_secret(
    name: &str,
    id: i64,
    variable: &str,
    secret: &str,
    instance: &Instance,
) {
    let problem = match instance.endpoints.signs_with(id, secret).await {
        Ok(true) => return,
        Ok(false) => format!(
            "signs with another secret than {variable} holds, and `apply` does not change that. \
             Correct or unset the variable, or run: postrider endpoints rotate {id}{} --secret \
             \"${variable}\"",
            instance.database_flag
        ),
        Err(error) => format!("has a secret that was not compared with {variable}: {error}"),
    };
    note(&safe(&format!("warning: {SECTION}.{name} {problem}")));
}

/// Rejects a new endpoint whose secret each database of a fleet would generate for itself.
pub(super) fn require_secrets(file: &File, steps: &[Step]) -> Result<(), Failure> {
    let lacks_secret = |step: &&Step| {
        (step.section, step.change) == (SECTION, Change::Create)
            && file.endpoints.get(&step.name).is_some_and(|entry| !entry.contains_key("secret"))
    };
    let Some(step) = steps.iter().find(lacks_secret) else { return Ok(()) };
    Err(invalid_entry(SECTION, &step.name, "each database would sign with a different secret")
        .hint("add secret = { env = \"NAME\" }, with the secret that the receiver knows")
        .hint("to make a new one: echo \"whsec_$(openssl rand -base64 32)\""))
}

/// Creates and updates endpoints one by one, and adds generated secrets to `secrets`.
pub(super) async fn apply(
    section: &Section<Entry>,
    steps: &[Step],
    instance: &Instance,
    secrets: &mut BTreeMap<String, String>,
) -> Result<(), Failure> {
    for Compared { name, desired, now } in compared(section, instance).await? {
        let Some(step) = steps.iter().find(|step| step.is_about(SECTION, name)) else { continue };

        if let Some((id, _)) = now {
            let updated = instance.endpoints.patch(id, &desired).await?;
            warn_about_types(&updated, &instance.endpoints).await;
        } else if step.change == Change::Create {
            let file = Some((instance.file.as_str(), name));
            let created = instance.endpoints.create_from(&desired, file).await?;
            warn_about_types(&created.endpoint, &instance.endpoints).await;
            if desired.get("secret").is_null() || created.endpoint.public_key.is_some() {
                secrets.insert(name.to_owned(), created.secret);
            }
        }
    }
    Ok(())
}
