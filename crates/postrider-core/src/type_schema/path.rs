//! Builders for PostgreSQL JSON path expressions.
//!
//! Strings from a schema are always quoted before they are put into a path.

use serde_json::{Map, Value};

/// Quotes a string. JSON paths use the same syntax as JSON.
pub(super) fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

/// Builds a predicate that is true if the value at `at` has no `violation`, and unknown if the
/// value is missing.
pub(super) fn satisfied(at: &str, violation: &str) -> String {
    format!("(exists({at}) && (!({violation}) || (({violation}) is unknown)))")
}

/// Joins predicates with OR. The result for an empty list is always false.
pub(super) fn any(predicates: &[String]) -> String {
    match predicates {
        [] => "1 == 0".to_owned(),
        [one] => one.clone(),
        many => many.iter().map(|one| format!("({one})")).collect::<Vec<_>>().join(" || "),
    }
}

/// Builds an equality test that is false, never unknown, for a different value.
pub(super) fn equals(at: &str, value: &Value) -> String {
    let kind = match value {
        Value::Null => "null",
        Value::Bool(_) => "boolean",
        Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Array(items) => return equals_array(at, items),
        Value::Object(fields) => return equals_object(at, fields),
    };
    format!("({at}.type() == \"{kind}\" && {at} == {value})")
}

fn equals_array(at: &str, items: &[Value]) -> String {
    let mut all = vec![format!("{at}.type() == \"array\" && {at}.size() == {}", items.len())];
    all.extend(items.iter().enumerate().map(|(i, item)| equals(&format!("{at}[{i}]"), item)));
    format!("({})", all.join(" && "))
}

fn equals_object(at: &str, fields: &Map<String, Value>) -> String {
    let mut all = vec![format!("{at}.type() == \"object\"")];
    let known = any(&fields.keys().map(|name| key_is("@", name)).collect::<Vec<_>>());
    all.push(format!("!exists({at}.keyvalue() ? (!({known})))"));

    // Test for presence first, so that a missing property gives false rather than unknown.
    for (name, value) in fields {
        let field = format!("{at}.{}", quoted(name));
        all.push(format!("!((exists({field})) is unknown) && {}", equals(&field, value)));
    }
    format!("({})", all.join(" && "))
}

/// Builds a predicate that selects the `keyvalue()` entry with this name.
pub(super) fn key_is(at: &str, name: &str) -> String {
    format!("{at}.key == {}", quoted(name))
}

/// Builds a predicate that matches strings of at least `count` characters.
pub(super) fn at_least(at: &str, count: u32) -> String {
    format!("{at} like_regex \"^.{{{count}}}\" flag \"s\"")
}
