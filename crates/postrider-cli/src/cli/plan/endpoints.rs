//! The `endpoints` section: webhook endpoints, under names that are local to the file.
//!
//! Endpoints created elsewhere are never touched. Header values and secrets are never shown, except
//! for a newly generated secret. Invalid values, disallowed URLs and unset variables are errors.

use std::collections::BTreeMap;

use postrider::fields::{ENDPOINT, Values};
use postrider::webhook::Endpoint;
use serde_json::Value;

use super::entry::{Entry, Section, invalid_entry, values};
use super::file::File;
use super::instance::Instance;
use super::step::{Change, Step};
use crate::cli::endpoints::warn_about_types;
use crate::cli::failure::Failure;

pub(super) const SECTION: &str = "endpoints";

/// Reads an entry, replacing `{ env = "NAME" }` in headers and the secret with the variable's
/// value. Only a new endpoint needs its secret.
fn read(mut entry: Entry, is_new: bool) -> Result<Values, String> {
    if let Some(secret) = entry.remove("secret") {
        let name = variable(&secret).ok_or("secret: expected { env = \"NAME\" }")?;
        if is_new {
            entry.insert("secret".to_owned(), value_of(name)?);
        }
    }
    if let Some(toml::Value::Table(headers)) = entry.get_mut("headers") {
        for (_, value) in headers {
            if let Some(name) = variable(value) {
                *value = value_of(name)?;
            }
        }
    }
    values::<Endpoint>(&entry, Entry::new())
}

fn variable(value: &toml::Value) -> Option<&str> {
    value.as_table().filter(|table| table.len() == 1)?.get("env")?.as_str()
}

fn value_of(variable: &str) -> Result<toml::Value, String> {
    // Quotes stay: they can be part of a header's value.
    match std::env::var(variable).unwrap_or_default().trim() {
        "" => Err(format!("environment variable {variable} is unset or empty")),
        value => Ok(value.into()),
    }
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
        let now = stored.map(|stored| redacted(stored, None));
        Step::between(SECTION, self.name, now.as_ref(), &redacted(&self.desired, stored))
    }
}

/// Returns the settings for the diff. Header values only show whether they change.
fn redacted(values: &Values, before: Option<&Values>) -> Value {
    let mut shown = values.to_json();
    shown["secret"] = Value::Null;
    for (name, value) in shown["headers"].as_object_mut().into_iter().flatten() {
        let before = before.and_then(|before| before.get("headers").get(name));
        let is_unchanged = before.is_none_or(|before| before == value);
        *value = Value::from(if is_unchanged { "(a value)" } else { "(another value)" });
    }
    shown
}

async fn compared<'a>(
    section: &'a Section<Entry>,
    instance: &Instance,
) -> Result<Vec<Compared<'a>>, Failure> {
    let (endpoints, mut all) = (&instance.endpoints, Vec::new());
    for (name, entry) in section {
        let reject = |problem: String| invalid_entry(SECTION, name, problem);
        let owned = instance.owned(SECTION).find(|owned| owned.name == *name);
        let now = match owned.and_then(|owned| owned.id) {
            Some(id) => Some((id, endpoints.values(&endpoints.get(id).await?).await?)),
            None => None,
        };
        let given = read(entry.clone(), now.is_none()).map_err(reject)?;
        let mut desired = endpoints.checked(given).map_err(|error| reject(error.to_string()))?;
        if let Some((_, stored)) = &now {
            // These texts are the tenant's, unless the file sets them.
            for key in ["label", "tenant_description"] {
                if !entry.contains_key(key) {
                    desired.set(key, stored.get(key).clone());
                }
            }
            let changes = desired.clone().changed_from(stored);
            if let Some(field) = ENDPOINT.fields().find(|f| f.is_fixed && changes.has(f.key)) {
                let problem = format!("`{}` cannot be changed", field.key);
                return Err(reject(problem).hint("give the new endpoint another name"));
            }
            instance.respell_filter(&mut desired, stored.get("filter").as_str()).await?;
        }
        all.push(Compared { name, desired, now });
    }
    Ok(all)
}

pub(super) async fn plan(file: &File, instance: &Instance) -> Result<Vec<Step>, Failure> {
    let mut steps = instance.removed(SECTION, |owned| file.endpoints.contains_key(&owned.name));
    let compared = compared(&file.endpoints, instance).await?;
    steps.extend(compared.iter().filter_map(Compared::step));
    Ok(steps)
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
