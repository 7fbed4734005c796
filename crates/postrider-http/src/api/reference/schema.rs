//! Describes JSON schemas in words and tables.

use std::collections::BTreeMap;

use postrider_generated::{Page, code, codes, sentence};
use serde_json::Value;

/// The keywords that are stated after a description, with their labels.
const RULES: [(&str, &str); 9] = [
    ("minimum", "Minimum"),
    ("maximum", "Maximum"),
    ("minLength", "Minimum length"),
    ("maxLength", "Maximum length"),
    ("maxItems", "Maximum items"),
    ("maxProperties", "Maximum entries"),
    ("x-max-bytes", "Default limit in bytes"),
    ("default", "Default"),
    ("example", "Example"),
];

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub(super) fn items(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().into_iter().flatten()
}

/// Returns an object's entries by name, whatever order the features of `serde_json` give them.
pub(super) fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    BTreeMap::from_iter(object.as_object().into_iter().flatten()).into_iter()
}

fn variants(schema: &Value) -> impl Iterator<Item = &Value> {
    items(&schema["oneOf"]).chain(items(&schema["anyOf"]))
}

/// Returns the description, which an optional reference has on its variant.
pub(super) fn description(schema: &Value) -> String {
    let found = [schema].into_iter().chain(variants(schema)).find_map(|it| it.get("description"));
    sentence(found.map_or("", text)).replace("`None`", "`null`")
}

/// States the limits, the default and the example. Every unsigned number has the minimum 0, so
/// that is left out.
pub(super) fn rules(schema: &Value) -> String {
    let rules = RULES.iter().filter_map(|&(keyword, label)| match &schema[keyword] {
        Value::Null => None,
        value if keyword == "minimum" && value == 0 => None,
        value => Some(format!(" {label}: `{value}`.")),
    });

    let entries = [&schema["items"], &schema["additionalProperties"]];
    let lengths = entries.into_iter().filter_map(|entry| entry.get("maxLength"));
    rules.chain(lengths.map(|length| format!(" Maximum length of each: `{length}`."))).collect()
}

pub(super) fn meaning(schema: &Value) -> String {
    description(schema) + &rules(schema)
}

/// Names a type, with links to the schemas that it refers to.
pub(super) fn name(schema: &Value) -> String {
    if let Some((_, name)) = text(&schema["$ref"]).rsplit_once('/') {
        return format!("[{name}](#{}-schema)", name.to_lowercase());
    }
    if schema["enum"].is_array() {
        return codes(items(&schema["enum"]).map(Value::to_string));
    }

    let types = items(&schema["type"]).map(text).chain(schema["type"].as_str());
    let values = &schema["additionalProperties"];
    let format = text(&schema["format"]);
    let names = types.map(|simple| match simple {
        "array" => format!("array of {}", name(&schema["items"])),
        "object" if values.is_object() => format!("map of {}", name(values)),
        "string" if !format.is_empty() => format.to_owned(),
        _ => simple.to_owned(),
    });

    // The page says once that enums are open, and not for each field.
    let is_other_value = |variant: &Value| variant["type"] == "string" && variant["enum"].is_null();
    let listed = items(&schema["anyOf"]).filter(|variant| !is_other_value(variant));
    let mut names = Vec::from_iter(names.chain(items(&schema["oneOf"]).chain(listed).map(name)));
    names.sort_by_key(|name| name == "null");
    if names.is_empty() { "any JSON".to_owned() } else { names.join(" or ") }
}

/// Lists the name, type and meaning of each field, also those of nested objects without a name.
fn fields(schema: &Value, prefix: &str) -> Vec<[String; 3]> {
    let is_required = |key: &str| items(&schema["required"]).any(|required| required == key);
    let mut properties = Vec::from_iter(entries(&schema["properties"]));
    properties.sort_by_key(|(key, field)| (!is_required(key), field["enum"].is_null()));

    let mut rows = Vec::new();
    for (key, field) in properties {
        let bold = if is_required(key) { "**" } else { "" };
        let path = format!("{prefix}{key}");
        rows.push([format!("{bold}{}{bold}", code(&path)), name(field), meaning(field)]);
        for nested in [field].into_iter().chain(variants(field)) {
            rows.extend(fields(nested, &format!("{path}.")));
        }
        rows.extend(fields(&field["items"], &format!("{path}[].")));
    }
    rows
}

/// Describes one of several forms that a value can take.
fn form(variant: &Value) -> [String; 2] {
    let mut about = meaning(variant);
    let mut lines = Vec::new();
    for [key, name, meaning] in fields(variant, "") {
        lines.push(format!("{key}: {name}"));
        if !about.contains(&meaning) {
            about += &format!("<br>{}: {meaning}", key.trim_matches('*'));
        }
    }
    [if lines.is_empty() { name(variant) } else { lines.join("<br>") }, about]
}

/// Adds the fields, forms or values of a schema.
pub(super) fn describe(page: &mut Page, schema: &Value) {
    if schema["allOf"].is_array() {
        items(&schema["allOf"]).for_each(|part| describe(page, part));
    } else if schema["$ref"].is_string() {
        page.add(format!("It includes the fields of {}.", name(schema)));
    } else if schema["properties"].is_object() {
        page.table(["Field", "Type", "Meaning"], fields(schema, ""));
    } else if variants(schema).next().is_some() {
        page.table(["One of", "Meaning"], variants(schema).map(form));
    } else {
        let label = if schema["enum"].is_array() { "One of" } else { "Type:" };
        page.add(format!("{label} {}.", name(schema)));
    }
}
