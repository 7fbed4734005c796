//! Event schemas as tenants may read them, without their maintainers' comments.

use serde_json::Value;

use crate::display;

/// Formats a schema, or a part of one, as tenants may read it.
pub(crate) fn published(value: &Value) -> String {
    let mut value = value.clone();
    remove_comments(&mut value);
    display::indented(&value.to_string())
}

/// Removes `$comment`, which JSON Schema reserves for a schema's maintainers.
fn remove_comments(value: &mut Value) {
    match value {
        Value::Object(members) => {
            members.retain(|name, member| name != "$comment" || !member.is_string());
            members.values_mut().for_each(remove_comments);
        }
        Value::Array(items) => items.iter_mut().for_each(remove_comments),
        _ => {}
    }
}
