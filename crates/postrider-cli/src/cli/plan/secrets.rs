//! The secrets of an entry. They come from variables, and a plan shows only whether they change.

use postrider::fields::{Description, FieldKind, Values};
use serde_json::Value;

use super::entry::Entry;
use super::step::Step;

/// Replaces each `{ env = "NAME" }` with the variable's value. Only a header may be written out.
pub(super) fn resolved(mut entry: Entry, description: &Description) -> Result<Entry, String> {
    for field in description.fields().filter(|field| field.kind.is_sealed()) {
        let Some(value) = entry.get_mut(field.key) else { continue };
        if field.kind != FieldKind::Headers {
            let expected = || format!("{}: expected {{ env = \"NAME\" }}", field.key);
            *value = value_of(variable(value).ok_or_else(expected)?, field.kind)?;
        }

        for (_, value) in value.as_table_mut().into_iter().flatten() {
            if let Some(name) = variable(value) {
                *value = value_of(name, field.kind)?;
            }
        }
    }
    Ok(entry)
}

/// Returns the name and the value of the variable that an entry names under `key`, if it is set.
pub(super) fn if_set<'a>(entry: &'a Entry, key: &str) -> Option<(&'a str, String)> {
    let name = variable(entry.get(key)?)?;
    let value = std::env::var(name).ok()?.trim().to_owned();
    (!value.is_empty()).then_some((name, value))
}

fn variable(value: &toml::Value) -> Option<&str> {
    value.as_table().filter(|table| table.len() == 1)?.get("env")?.as_str()
}

fn value_of(variable: &str, kind: FieldKind) -> Result<toml::Value, String> {
    let value = std::env::var_os(variable).unwrap_or_default();
    let text = match value.to_str() {
        Some(text) => text,
        // A variable cannot carry a binary certificate. This placeholder fails the field's check,
        // whose message advises converting the certificate.
        None if kind == FieldKind::Pem => "binary",
        None => return Err(format!("environment variable {variable} is not UTF-8 text")),
    };

    // Quotes stay: they can be part of a header's value.
    match text.trim() {
        "" => Err(format!("environment variable {variable} is unset or empty")),
        value => Ok(value.into()),
    }
}

/// Compares settings that include secrets.
pub(super) fn step(
    section: &'static str,
    name: &str,
    stored: Option<&Values>,
    desired: &Values,
) -> Option<Step> {
    let now = stored.map(|stored| redacted(stored, None));
    Step::between(section, name, now.as_ref(), &redacted(desired, stored))
}

fn redacted(values: &Values, before: Option<&Values>) -> Value {
    fn mask(value: &Value, before: &Value) -> Value {
        match value {
            Value::Null => Value::Null,
            Value::Object(named) => {
                named.iter().map(|(name, value)| (name, mask(value, &before[name]))).collect()
            }
            _ if before.is_null() || before == value => "(a value)".into(),
            _ => "(another value)".into(),
        }
    }

    let mut shown = values.to_public_json();
    for field in values.description().fields().filter(|f| f.kind.is_sealed() && !f.is_fixed) {
        let before = before.map_or(&Value::Null, |before| before.get(field.key));
        shown[field.key] = mask(values.get(field.key), before);
    }
    shown
}
