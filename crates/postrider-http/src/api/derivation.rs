//! Derives the OpenAPI document from the handlers, and adds the parts that all operations share.
//!
//! Invariant: the document depends only on the code, so it can be checked in and compared.

mod limits;
mod open_enums;

use postrider::admin::JobContext;
use postrider::webhook::Signing;
use serde_json::{Value, json};
use utoipa::OpenApi as _;
use utoipa::openapi::path::Operation;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{Content, OpenApi, PathItem, Ref, RefOr, ResponseBuilder};

use crate::problem::ProblemBody;
use crate::tenant::{Rule, TENANT};

/// The released names of schemas that have since been renamed, for generated clients.
const ALIASES: [(&str, &str); 4] = [
    ("Handed", "LeasedEvent"),
    ("Made", "EnqueueResponse"),
    ("Told", "ReceiptStatus"),
    ("Wish", "PullOptions"),
];

/// The general description of the API.
#[derive(utoipa::OpenApi)]
#[openapi(
    info(
        title = "Postrider",
        description = "Events, deliveries and jobs.\n\nLists are paginated, newest first: pass a \
                       page's `next` as `before` to get the following page, until `next` is null. \
                       With a selective filter, a page may be short or empty even though more \
                       follow. Lists in another order say so, and take `after` instead. Every \
                       error is a `Problem`: its `type` is machine-readable, and its `detail` and \
                       `hint` are human-readable.\n\nA `maxLength` counts bytes of UTF-8, and is \
                       255 for an enum, a UUID or a time. With `x-unless-stored`, it does not \
                       apply to a value that is already stored. `x-max-bytes` is the default \
                       limit of a payload. Enums in responses are open: accept unknown values.",
        license(name = "MIT OR Apache-2.0", identifier = "MIT OR Apache-2.0")
    ),
    components(schemas(JobContext, ProblemBody, Signing))
)]
struct About;

/// Derives the OpenAPI document from the code, as JSON. The server does not call this: it serves
/// the checked-in result, which [`Delegate::document`](crate::Delegate::document) returns.
pub fn derive_document() -> String {
    let mut all = OpenApi::default();
    for resource in super::resources() {
        all.merge((resource.describe)());
    }
    let mut document = About::openapi().nest("/v1", all);
    require_token(&mut document);
    for item in document.paths.paths.values_mut() {
        operations(item).for_each(complete);
    }

    let mut document = serde_json::to_value(&document).expect(SERIALIZABLE);
    complete_schemas(&mut document);
    describe_tenants(&mut document);
    strip_rustdoc(&mut document);
    open_enums::open(&mut document);
    limits::declare(&mut document);

    let mut text = serde_json::to_string_pretty(&document).expect(SERIALIZABLE);
    text.push('\n');
    text
}

/// Declares that every operation takes a bearer token.
fn require_token(document: &mut OpenApi) {
    let bearer = HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(
        "A token from `postrider tokens create`. Until the first token is created, requests from \
         localhost need none.",
    ));
    let components = document.components.get_or_insert_default();
    let scheme = RefOr::T(SecurityScheme::Http(bearer.build()));
    components.security_schemes.insert("token".into(), scheme);

    let no_scopes: [&str; 0] = [];
    document.security = Some(vec![SecurityRequirement::new("token", no_scopes)]);
}

/// Makes the changes to the schemas that cannot be derived from their Rust types.
fn complete_schemas(document: &mut Value) {
    super::schemas::describe(&mut document["components"]["schemas"]);

    // The released struct `JobDetail` cannot get fields, so a job's route sends `JobContext` too.
    if let Some(parts) = document["components"]["schemas"]["JobDetail"]["allOf"].as_array_mut() {
        parts.push(json!({ "$ref": "#/components/schemas/JobContext" }));
    }

    // Nor can `JobSummary` and `JobAttempt`, which the routes of jobs send as `WithReason`.
    let reason = json!({ "$ref": "#/components/schemas/EndReason" });
    for name in ["JobSummary", "JobAttempt"] {
        document["components"]["schemas"][name]["properties"]["reason"] = reason.clone();
    }

    // Neither can the results of retries, which the routes send as `Warned`.
    let description =
        "A warning, such as that the retry breaks an order or follows a discard event.";
    let warning = json!({ "type": "string", "description": description });
    for variant in items_mut(&mut document["components"]["schemas"]["Retried"]["oneOf"]) {
        variant["properties"]["warning"] = warning.clone();
    }
    document["components"]["schemas"]["KeyReleased"]["properties"]["warning"] = warning;

    for name in extended(document) {
        if let Some(schema) = document.pointer_mut(&name).and_then(Value::as_object_mut) {
            schema.remove("additionalProperties");
        }
    }

    for (alias, name) in ALIASES {
        let reference = format!("#/components/schemas/{name}");
        document["components"]["schemas"][alias] = json!({ "$ref": reference, "deprecated": true });
    }
}

/// Adds the parameter `tenant` to the operations that obey it without declaring it. The others
/// have it as a filter, or in their body.
fn describe_tenants(document: &mut Value) {
    for (path, methods) in entries_mut(&mut document["paths"]) {
        for (method, operation) in entries_mut(methods) {
            let rule = Rule::of(&method.to_uppercase(), path.trim_start_matches("/v1"));
            let description = match rule {
                Rule::Endpoints | Rule::Owner(_) => "Return 404 unless it belongs to this tenant.",
                Rule::Receipts => "Return 404 if a receipt is for a job of another tenant.",
                Rule::List => "List only those of this tenant.",
                Rule::Filter | Rule::Body | Rule::Same | Rule::Refused => continue,
            };
            let parameter = json!({
                "name": TENANT,
                "in": "query",
                "description": description,
                "required": false,
                "schema": { "type": "string" },
            });

            let declared = operation["parameters"].as_array().into_iter().flatten();
            operation["parameters"] = declared.chain([&parameter]).cloned().collect();
        }
    }
}

/// Why serializing the document cannot fail.
const SERIALIZABLE: &str = "the document contains only strings and numbers";

fn entries_mut(object: &mut Value) -> impl Iterator<Item = (&String, &mut Value)> {
    object.as_object_mut().into_iter().flatten()
}

fn items_mut(list: &mut Value) -> impl Iterator<Item = &mut Value> {
    list.as_array_mut().into_iter().flatten()
}

/// Returns the name of the schema that a schema refers to.
fn referenced(schema: &Value) -> Option<&str> {
    schema["$ref"].as_str()?.rsplit('/').next()
}

/// Finds the schemas that others extend. As input they reject unknown fields, but a schema cannot
/// express that without also forbidding the fields of its extensions.
fn extended(document: &Value) -> Vec<String> {
    let schemas = document.pointer("/components/schemas").and_then(Value::as_object);
    let parts = schemas
        .into_iter()
        .flat_map(|all| all.values())
        .filter_map(|schema| schema.get("allOf").and_then(Value::as_array));
    let names = parts.flatten().filter_map(|part| part.get("$ref").and_then(Value::as_str));
    names.filter_map(|name| name.strip_prefix('#')).map(str::to_owned).collect()
}

/// Removes Rust examples and rustdoc links from descriptions.
fn strip_rustdoc(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            if let Some(Value::String(text)) = fields.get_mut("description") {
                let prose = text.split("\n\n```").next().unwrap_or_default();
                *text = prose.replace("[`", "`").replace("`]", "`");
            }
            fields.values_mut().for_each(strip_rustdoc);
        }
        Value::Array(values) => values.iter_mut().for_each(strip_rustdoc),
        _ => {}
    }
}

fn operations(item: &mut PathItem) -> impl Iterator<Item = &mut Operation> {
    let all = [&mut item.get, &mut item.post, &mut item.put, &mut item.delete, &mut item.patch];
    all.into_iter().flatten()
}

/// Prefixes the operation id with its resource and adds the error response. Any operation can be
/// rejected because of its caller, its input or the current state.
fn complete(operation: &mut Operation) {
    let tag = operation.tags.iter().flatten().next().cloned().unwrap_or_default();
    operation.operation_id = operation.operation_id.take().map(|id| format!("{tag}_{id}"));
    let content = Content::new(Some(Ref::from_schema_name("Problem")));
    let problem = ResponseBuilder::new()
        .description("The request was rejected or failed.")
        .content("application/problem+json", content);
    operation.responses.responses.insert("default".into(), RefOr::T(problem.build()));
}

#[cfg(test)]
mod tests {
    use super::derive_document;

    #[test]
    fn the_checked_in_document_matches_the_code() {
        postrider_generated::assert_current(
            "crates/postrider-http/openapi.json",
            &derive_document(),
        );
    }
}
