//! The entries of a plan file's sections, and their values.

use std::collections::BTreeMap;

use postrider::fields::{Described, Given, Values};
use serde::de::Error as _;
use serde::{Deserialize, Deserializer};
use serde_json::Value;

use crate::cli::failure::Failure;

/// A section's declarations, by name.
pub(super) type Section<T> = BTreeMap<String, T>;

/// The settings of one object, as written in the file.
pub(super) type Entry = toml::Table;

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

/// Defaults a declaration's version to the stored one, so that the file takes effect, and rejects a
/// lower one.
pub(super) fn with_version(mut values: Values, stored: Option<i32>) -> Result<Values, String> {
    let stored = i64::from(stored.unwrap_or(1));
    let version = values.get("version").as_i64().unwrap_or(stored);
    if version < stored {
        return Err(format!("version {version} is below {stored}; versions cannot decrease"));
    }
    values.set("version", version);
    Ok(values)
}

/// Rejects a change of a setting that is fixed once the object exists.
pub(super) fn check_fixed(
    section: &str,
    name: &str,
    stored: &Values,
    desired: &Values,
) -> Result<(), Failure> {
    let changes = desired.clone().changed_from(stored);
    match desired.description().fields().find(|field| field.is_fixed && changes.has(field.key)) {
        Some(field) => {
            Err(invalid_entry(section, name, format!("`{}` cannot be changed", field.key))
                .hint("give the new one another name"))
        }
        None => Ok(()),
    }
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
}
