//! The argument `database`, which tools have when there is a fleet.

use postrider_http::{Delegate, split_id};
use rmcp::model::JsonObject;
use serde_json::{Value, json};

use crate::api::Failure;

const DATABASE: &str = "database";
/// The arguments that can contain an id such as `acme:42`.
const IDS: [&str; 3] = ["id", "event", "endpoint"];

/// Describes the argument.
pub(crate) fn argument(default: &str) -> (String, Value) {
    let about = "The database of the fleet. The id `acme:42` is 42 in the database acme.";
    (DATABASE.to_owned(), json!({ "type": "string", "description": about, "default": default }))
}

/// Takes the database out of the arguments and their ids, and returns the caller for it.
pub(crate) fn choose(caller: &Delegate, arguments: &mut JsonObject) -> Result<Delegate, Failure> {
    let mut chosen = match arguments.remove(DATABASE) {
        None | Some(Value::Null) => None,
        // Models fill in optional arguments with empty text.
        Some(Value::String(name)) => Some(name).filter(|name| !name.is_empty()),
        Some(_) => return Err(Failure::invalid(DATABASE, "expected a name, as text")),
    };

    for argument in IDS {
        let text = arguments.get(argument).and_then(Value::as_str);
        let Some((Some(name), id)) = text.map(split_id) else { continue };
        if chosen.get_or_insert_with(|| name.to_owned()) != name {
            return Err(Failure::invalid(argument, "belongs to another database than the call"));
        }
        let id = id.parse::<i64>().map_or_else(|_| id.into(), Value::from);
        arguments.insert(argument.to_owned(), id);
    }

    Ok(chosen.map_or_else(|| caller.clone(), |name| caller.in_database(&name)))
}
