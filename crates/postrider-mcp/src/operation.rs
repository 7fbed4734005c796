//! Derives each tool's description and arguments from the OpenAPI document, and turns its arguments
//! into a request.
//!
//! Only what is needed to build the request is checked here. The API validates the values.

#[cfg(test)]
mod reference;

use std::sync::LazyLock;

use axum::http::Method;
use postrider_http::Delegate;
use rmcp::model;
use rmcp::model::JsonObject;
use serde_json::{Value, json};

use crate::api::{Call, Failure, encode};
use crate::argument::integer;
use crate::database;
use crate::tools::{TOOLS, Tool};

/// The argument that carries a confirmation.
pub(crate) const CONFIRMATION: &str = "confirmation";
/// The argument for the size of a page. Pages are smaller than the API's, since a model reads them.
pub(crate) const LIMIT: &str = "limit";
const LIMIT_DEFAULT: i64 = 20;
const LIMIT_MAX: i64 = 100;
/// A field of the API that is not offered, because the preview takes its place.
const DRY_RUN: &str = "dry_run";

const CONFIRMATION_NOTE: &str = "Needs a confirmation: the first call changes nothing, and either \
    asks the user or returns what would happen.";

/// The operation of every tool, in the order of [`TOOLS`].
pub(crate) static OPERATIONS: LazyLock<Vec<Operation>> = LazyLock::new(|| {
    let document = serde_json::from_str(&Delegate::document()).unwrap_or_default();
    TOOLS.iter().filter_map(|tool| Operation::of(tool, &document)).collect()
});

/// A tool, with the API operation behind it.
pub(crate) struct Operation {
    pub(crate) tool: &'static Tool,
    method: Method,
    /// The path, with `{name}` for each argument in it. The other arguments go into the query of a
    /// GET, and the body of a POST.
    path: String,
    title: String,
    description: String,
    /// The JSON schema of each argument.
    arguments: JsonObject,
    required: Vec<String>,
}

impl Operation {
    fn of(tool: &'static Tool, document: &Value) -> Option<Self> {
        let (path, method, operation) = find(document, tool.operation)?;
        let (mut arguments, required) = arguments_of(operation, document)?;
        arguments.remove(DRY_RUN);
        if let Some(limit) = arguments.get_mut(LIMIT) {
            limit["default"] = LIMIT_DEFAULT.into();
            limit["maximum"] = LIMIT_MAX.into();
        }

        let title = operation["summary"].as_str()?.to_owned();
        let mut description = format!("{title}.");
        if let Some(details) = operation["description"].as_str() {
            description = format!("{description} {}", with_tool_names(details, document));
        }

        if tool.needs_confirmation() {
            let about = "Omit at first. After the user has agreed, the value that was returned.";
            let schema = json!({ "type": "string", "description": about });
            arguments.insert(CONFIRMATION.to_owned(), schema);
            description = format!("{description} {CONFIRMATION_NOTE}");
        }

        Some(Self { tool, method, path: path.to_owned(), title, description, arguments, required })
    }

    /// Describes the tool to a client, whose default in a fleet is `database`.
    pub(crate) fn describe(&self, database: Option<&str>) -> model::Tool {
        let mut arguments = self.arguments.clone();
        arguments.extend(database.filter(|_| !self.tool.is_of_fleet()).map(database::argument));

        let mut schema = JsonObject::new();
        schema.insert("type".into(), "object".into());
        schema.insert("properties".into(), arguments.into());
        schema.insert("required".into(), self.required.clone().into());
        schema.insert("additionalProperties".into(), false.into());
        model::Tool::new(self.tool.name, self.description.clone(), schema)
            .with_title(&self.title)
            .with_annotations(self.tool.annotations())
    }

    /// Rejects unknown and missing arguments, and fills in the page size. Null means omitted.
    pub(crate) fn check(&self, mut arguments: JsonObject) -> Result<JsonObject, Failure> {
        if let Some(unknown) = arguments.keys().find(|name| !self.arguments.contains_key(*name)) {
            let known: Vec<&str> = self.arguments.keys().map(String::as_str).collect();
            let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
            let hint = format!("the arguments of {} are: {known}", self.tool.name);
            return Err(Failure::invalid(unknown, "is not an argument of this tool").hint(&hint));
        }

        arguments.retain(|_, value| !value.is_null());
        if let Some(missing) = self.required.iter().find(|name| !arguments.contains_key(*name)) {
            return Err(Failure::invalid(missing, "is required"));
        }

        if self.arguments.contains_key(LIMIT) {
            let limit = arguments.get(LIMIT).map_or(Some(LIMIT_DEFAULT), integer);
            let Some(limit @ 1..=LIMIT_MAX) = limit else {
                let expected = format!("expected an integer from 1 to {LIMIT_MAX}");
                return Err(Failure::invalid(LIMIT, &expected));
            };
            arguments.insert(LIMIT.to_owned(), limit.into());
        }
        Ok(arguments)
    }

    /// Builds the request for arguments that passed [`Operation::check`].
    pub(crate) fn call(&self, arguments: &JsonObject) -> Result<Call, Failure> {
        let mut path = self.path.clone();
        let mut query = Vec::new();
        let mut body = JsonObject::new();

        for (name, value) in arguments {
            let placeholder = format!("{{{name}}}");
            if self.path.contains(&placeholder) {
                let segment = self.text(name, value)?;
                if segment.is_empty() {
                    return Err(Failure::invalid(name, "must not be empty"));
                }
                path = path.replace(&placeholder, &encode(&segment));
            } else if self.method == Method::GET {
                query.push(format!("{name}={}", encode(&self.text(name, value)?)));
            } else {
                body.insert(name.clone(), value.clone());
            }
        }

        let target = if query.is_empty() { path } else { format!("{path}?{}", query.join("&")) };
        Ok(Call { method: self.method.clone(), target, body, idempotency_key: None })
    }

    /// Formats an argument for the path or the query. A word in place of an id could name another
    /// route, so integers are checked.
    fn text(&self, name: &str, value: &Value) -> Result<String, Failure> {
        if self.arguments.get(name).is_some_and(|schema| schema["type"] == "integer") {
            let text = integer(value).map(|number| number.to_string());
            return text.ok_or_else(|| Failure::invalid(name, "expected an integer"));
        }

        match value {
            Value::String(text) => Ok(text.clone()),
            Value::Array(_) => Err(Failure::invalid(name, "expected one value, not a list")),
            // The filter `arguments` takes a JSON object as text.
            Value::Object(_) if name != "arguments" => {
                Err(Failure::invalid(name, "expected one value, not an object"))
            }
            other => Ok(other.to_string()),
        }
    }
}

/// Returns the schemas of an operation's parameters and body fields, and the names of the required
/// ones. Headers are left out.
fn arguments_of(operation: &Value, document: &Value) -> Option<(JsonObject, Vec<String>)> {
    let mut arguments = JsonObject::new();
    let mut required = Vec::new();

    let parameters = operation["parameters"].as_array().into_iter().flatten();
    for parameter in parameters.filter(|parameter| parameter["in"] != "header") {
        let name = parameter["name"].as_str()?;
        let mut schema = inline(&parameter["schema"], document);
        if let Some(description) = parameter.get("description") {
            schema["description"] = description.clone();
        }
        arguments.insert(name.to_owned(), schema);
        required.extend((parameter["required"] == true).then(|| name.to_owned()));
    }

    let body = &operation["requestBody"]["content"]["application/json"]["schema"];
    let body = inline(body, document);
    for (name, schema) in body["properties"].as_object().into_iter().flatten() {
        arguments.insert(name.clone(), inline(schema, document));
    }
    let names = body["required"].as_array().into_iter().flatten().filter_map(Value::as_str);
    required.extend(names.map(str::to_owned));

    Some((arguments, required))
}

/// Finds the path, method and description of an operation.
fn find<'a>(document: &'a Value, id: &str) -> Option<(&'a str, Method, &'a Value)> {
    document["paths"].as_object()?.iter().find_map(|(path, item)| {
        let methods = [(Method::GET, &item["get"]), (Method::POST, &item["post"])];
        let mut methods = methods.into_iter();
        let (method, operation) = methods.find(|(_, operation)| operation["operationId"] == id)?;
        Some((path.as_str(), method, operation))
    })
}

/// Rewrites a schema in the subset that all clients accept: no reference, one type, and no format
/// of numbers.
fn inline(schema: &Value, document: &Value) -> Value {
    let target = schema["$ref"].as_str().and_then(|name| document.pointer(name.strip_prefix('#')?));
    let layers = target.into_iter().chain([schema]).filter_map(Value::as_object);
    let mut inlined = JsonObject::new();
    layers.for_each(|layer| inlined.extend(layer.clone()));
    inlined.remove("$ref");

    if let Some(Value::Array(types)) = inlined.get("type") {
        let first = types.first().cloned().unwrap_or_default();
        inlined.insert("type".to_owned(), first);
    }
    inlined.retain(|keyword, value| keyword != "format" || value == "date-time");
    inlined.into()
}

/// Replaces the paths that a description mentions with their tools.
fn with_tool_names(text: &str, document: &Value) -> String {
    TOOLS.iter().fold(text.replace('\n', " "), |text, tool| match find(document, tool.operation) {
        Some((path, ..)) => text.replace(&format!("`{path}`"), &format!("`{}`", tool.name)),
        None => text,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tools::Effect;

    fn target(tool: &str, arguments: Value) -> Result<String, String> {
        let operation = OPERATIONS.iter().find(|operation| operation.tool.name == tool).unwrap();
        let arguments = operation.check(serde_json::from_value(arguments).unwrap());
        let call = arguments.and_then(|arguments| operation.call(&arguments));
        call.map(|call| call.target).map_err(Failure::json)
    }

    #[test]
    fn every_tool_has_an_operation_whose_method_matches_its_effect() {
        assert_eq!(OPERATIONS.len(), TOOLS.len());
        for operation in &*OPERATIONS {
            let is_read = matches!(operation.tool.effect, Effect::Reads);
            assert_eq!(operation.method == Method::GET, is_read, "{}", operation.tool.name);
        }
    }

    #[test]
    fn a_description_refers_to_nothing_outside_the_tools() {
        for operation in &*OPERATIONS {
            let text = serde_json::to_string(&operation.describe(Some("main"))).unwrap();
            assert!(!text.contains("$ref") && !text.contains("/v1/"), "{text}");
            assert!(
                operation.arguments.values().all(|schema| schema["type"].is_string()),
                "{text}"
            );
        }
    }

    #[test]
    fn an_argument_cannot_reach_another_route_or_parameter() {
        let escaped = target("show_subscription", json!({ "name": "../tokens?a b" }));
        assert_eq!(escaped.unwrap(), "/v1/subscriptions/..%2Ftokens%3Fa%20b");
        let escaped = target("list_endpoints", json!({ "tenant": "a&limit=1000", "before": null }));
        assert_eq!(escaped.unwrap(), "/v1/endpoints?limit=20&tenant=a%26limit%3D1000");
        assert!(target("show_job", json!({ "id": "counts" })).unwrap_err().contains("an integer"));
        assert!(target("show_event", json!({ "event": "" })).unwrap_err().contains("empty"));
    }
}
