//! The plan file and its sections, in dependency order. Deletions run last, in reverse order.
//!
//! Unknown sections and fields are errors, so that a typo cannot silently select a default. Errors
//! give the location in the file and exit with code 2.

use std::collections::BTreeMap;
use std::path::Path;

use postrider::ErrorKind;
use postrider::admin::Watch;
use postrider::fields::{Described, Given, Values};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use super::instance::Instance;
use super::step::{Change, Step};
use super::{endpoints, periodic, retention, subscriptions, types, watches};
use crate::cli::failure::Failure;
use crate::cli::files;

/// A section's declarations, by name.
pub(super) type Section<T> = BTreeMap<String, T>;

/// The settings of one object, as written in the file.
pub(super) type Entry = toml::Table;

/// The contents of a plan file.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct File {
    /// Identifies this file if an instance is managed by several.
    #[serde(default = "default_name")]
    pub(super) name: String,
    #[serde(default)]
    pub(super) types: Section<types::Declared>,
    #[serde(default)]
    pub(super) retention: Section<String>,
    #[serde(default)]
    pub(super) subscriptions: Section<Entry>,
    #[serde(default)]
    pub(super) kinds: Section<Entry>,
    #[serde(default)]
    pub(super) periodic: Section<Entry>,
    #[serde(default)]
    pub(super) endpoints: Section<Entry>,
    #[serde(default)]
    pub(super) watches: Vec<Watch>,
}

fn default_name() -> String {
    "default".to_owned()
}

impl File {
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        let shown = path.display();
        let text = files::text(path)?;
        let mut file: Self = toml::from_str(&text).map_err(|error| {
            let message = format!("{shown} is invalid: {}", error.to_string().trim_end());
            files::with_toml_hint(Failure::usage(message), &text, &error)
                .hint("see: postrider plan --help")
        })?;
        types::read_schemas(&mut file.types, path)?;
        Ok(file)
    }

    /// Returns the `subscriptions` or `kinds` section.
    pub(super) fn subscription_section(&self, section: &str) -> &Section<Entry> {
        if section == subscriptions::KINDS { &self.kinds } else { &self.subscriptions }
    }

    /// Returns the required changes, in execution order.
    pub(super) async fn plan(&self, instance: &Instance) -> Result<Vec<Step>, Failure> {
        let mut steps = types::plan(&self.types, &instance.admin).await?;
        steps.extend(retention::plan(&self.retention, instance).await?);
        for section in [subscriptions::SECTION, subscriptions::KINDS] {
            steps.extend(subscriptions::plan(section, self, instance).await?);
        }
        steps.extend(periodic::plan(self, instance).await?);
        steps.extend(endpoints::plan(self, instance).await?);
        steps.extend(watches::plan(self, instance).await?);
        let (mut removed, mut steps): (Vec<_>, Vec<_>) =
            steps.into_iter().partition(|step| step.change == Change::Delete);
        removed.reverse();
        steps.extend(removed);
        Ok(steps)
    }

    /// Applies the sections that have changes. The secrets of new endpoints are added to `secrets`
    /// even if a later step fails.
    pub(super) async fn apply(
        &self,
        instance: &Instance,
        steps: &[Step],
        secrets: &mut BTreeMap<String, String>,
    ) -> Result<(), Failure> {
        let changes = |section: &str| {
            steps.iter().any(|step| step.section == section && step.change != Change::Delete)
        };
        if changes(types::SECTION) {
            types::apply(&self.types, &instance.admin).await?;
        }
        retention::apply(&self.retention, steps, instance).await?;
        for section in [subscriptions::SECTION, subscriptions::KINDS] {
            if changes(section) {
                subscriptions::apply(section, self, steps, instance).await?;
            }
        }
        if changes(periodic::SECTION) {
            periodic::apply(&self.periodic, steps, instance).await?;
        }
        if changes(endpoints::SECTION) {
            endpoints::apply(&self.endpoints, steps, instance, secrets).await?;
        }
        if changes(watches::SECTION) {
            watches::apply(&self.watches, steps, instance).await?;
        }
        Ok(())
    }
}

/// Deletes the resources that the file created and no longer lists.
pub(super) async fn delete(steps: &[Step], instance: &Instance) -> Result<(), Failure> {
    let admin = &instance.admin;
    for step in steps.iter().filter(|step| step.change == Change::Delete) {
        let deleted = match (step.section, step.id) {
            (retention::SECTION, _) => admin.delete_retention(&retention::glob(&step.name)?).await,
            (periodic::SECTION, _) => admin.delete_periodic(&step.name).await,
            (endpoints::SECTION, Some(id)) => instance.endpoints.delete(id).await,
            (watches::SECTION, Some(id)) => {
                let known = admin.watches().await?;
                match known.iter().find(|info| i64::from(info.id) == id) {
                    Some(info) => admin.unwatch(&info.full_name, &info.declared.event_type).await,
                    None => Ok(()),
                }
            }
            _ => admin.delete_subscription(&step.name).await,
        };
        // The resource may have been deleted concurrently.
        match deleted {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(error.into()),
            _ => {}
        }
    }
    Ok(())
}

/// Reads an entry as the API reads a request body, adding the fields that its header implies.
pub(super) fn values<T: Described>(entry: &Entry, mut implied: Entry) -> Result<Values, String> {
    if let Some(field) = implied.keys().find(|field| entry.contains_key(*field)) {
        return Err(format!("`{field}` is implied by the section"));
    }
    implied.extend(entry.clone());
    let body: Value = json(implied).map_err(|error| error.message().to_owned())?;
    let given = postrider::input::from_json::<Given<T>>(&body.to_string());
    given.map(|given| given.values).map_err(|error| error.to_string())
}

/// Defaults the version to the stored one, so that the file takes effect, and rejects a lower one.
pub(super) fn with_version(mut values: Values, stored: Option<i32>) -> Result<Values, String> {
    let stored = i64::from(stored.unwrap_or(1));
    let version = values.get("version").as_i64().unwrap_or(stored);
    if version < stored {
        return Err(format!("version {version} is below {stored}; versions cannot decrease"));
    }
    values.set("version", version);
    Ok(values)
}

/// Reads a TOML value as JSON: dates and times become strings, and `nan` and `inf` are rejected.
pub(super) fn json<'de, D: Deserializer<'de>, T: From<Value>>(from: D) -> Result<T, D::Error> {
    fn convert(value: &mut Value) -> Result<(), &'static str> {
        if let Ok(time) = toml::value::Datetime::deserialize(&*value) {
            *value = time.to_string().into();
        }
        match value {
            // TOML has no null: this was a float that JSON cannot hold.
            Value::Null => Err("JSON has no nan or inf; write a string"),
            Value::Array(items) => items.iter_mut().try_for_each(convert),
            Value::Object(fields) => fields.values_mut().try_for_each(convert),
            _ => Ok(()),
        }
    }
    let mut value = Value::deserialize(from)?;
    convert(&mut value).map_err(D::Error::custom)?;
    Ok(value.into())
}

/// Creates the failure for an invalid entry, prefixed with its location.
pub(super) fn invalid_entry(section: &str, name: &str, problem: impl std::fmt::Display) -> Failure {
    Failure::usage(format!("{section}.{name}: {problem}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn toml_dates_become_strings_in_json_and_nan_is_rejected() {
        let read = |text| json::<_, Value>(toml::Deserializer::parse(text).unwrap());
        assert_eq!(read("a = [2027-01-31, {}]").unwrap().to_string(), r#"{"a":["2027-01-31",{}]}"#);
        assert!(read("a.b = nan").unwrap_err().message().contains("no nan"));
    }

    #[test]
    fn unknown_sections_and_fields_are_rejected() {
        for (text, part) in [
            ("[typos.a]", "typos"),
            ("[types.a]\nexposed = true", "exposed"),
            ("[types.a]\nexposure = 'open'", "open"),
        ] {
            let error = toml::from_str::<File>(text).expect_err(text).to_string();
            assert!(error.contains(part), "{text}: {error}");
        }
        let empty = toml::from_str::<File>("").expect("an empty file");
        assert!(empty.types.is_empty() && empty.name == "default");
    }

    #[test]
    fn fuzzed_files_give_a_plan_or_a_message() {
        let examples = [
            "[types.a]\nexposure = 'external'\n",
            "[periodic.\"é\"]\ncron = '* * * * *'\narguments = { a = [1.5, 2027-01-31] }",
        ];
        postrider_fuzz::text(&examples, &|text| {
            if let Err(error) = toml::from_str::<File>(text) {
                let failure = files::with_toml_hint(Failure::usage(&error), text, &error);
                assert!(!failure.message().is_empty());
            }
        });
    }
}
