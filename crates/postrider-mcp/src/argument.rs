//! Reads the arguments that a model gives to a tool.

use serde_json::Value;

/// Reads an integer, which models often put in quotes.
pub(crate) fn integer(value: &Value) -> Option<i64> {
    value.as_i64().or_else(|| value.as_str()?.parse().ok())
}
