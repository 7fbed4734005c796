//! A client that is generated again from the OpenAPI document keeps the names that its users wrote:
//! those of its methods, types and constants, and the positions of parameters.

use serde_json::{Value, json};

use crate::contract::Contract;
use crate::http::Server;
use crate::release::{RELEASES, Restored};

/// How deep to follow schemas, which may be recursive.
const DEPTH_MAX: usize = 12;

/// Where two releases disagree, the later one holds. These are the differences from the earlier
/// one, by its schema version; docs/operating/upgrading-from-0-1.md lists them for users.
const LOST: [(i32, &str); 6] = [
    (26, "GET /v1/deliveries: no longer takes state after endpoint"),
    (26, "GET /v1/events: no longer takes state after subject"),
    (26, "GET /v1/jobs: no longer takes before after tenant"),
    // `POST /v1/endpoints` had this id too.
    (26, "POST /v1/portal/links: no longer is called endpoints_create"),
    // The body of a pull, which this route never accepted.
    (26, "POST /v1/tokens request: no longer is a Wish"),
    (26, "POST /v1/periodic 200: no longer is returned as PeriodicDeclared"),
];

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn referenced(schema: &Value) -> Option<&str> {
    schema["$ref"].as_str()?.rsplit('/').next()
}

/// Returns the name of a schema, and those of its aliases.
fn known_as<'a>(schemas: &'a Value, name: &'a str) -> impl Iterator<Item = &'a str> {
    let aliases = members(schemas).filter(move |(_, schema)| referenced(schema) == Some(name));
    aliases.map(|(alias, _)| alias.as_str()).chain([name])
}

/// Collects the names that a generator takes from a document.
fn names(document: &Value) -> Contract {
    let schemas = &document["components"]["schemas"];
    let mut names = Contract::default();
    for (name, schema) in members(schemas) {
        names.provides(name, "exists");
        let values = &referenced(schema).map_or(schema, |target| &schemas[target])["enum"];
        items(values).for_each(|value| names.provides(name, format!("lists {value}")));
    }
    for (path, methods) in members(&document["paths"]) {
        for (method, operation) in members(methods) {
            let item = format!("{} {path}", method.to_uppercase());
            operation_names(&mut names, schemas, &item, operation);
        }
    }
    names
}

fn operation_names(names: &mut Contract, schemas: &Value, item: &str, operation: &Value) {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    names.provides(item, format!("is called {}", text(&operation["operationId"])));
    items(&operation["tags"]).for_each(|tag| names.provides(item, format!("is in {}", text(tag))));
    let mut previous = "nothing".to_owned();
    for parameter in items(&operation["parameters"]) {
        let name = text(&parameter["name"]);
        names.provides(item, format!("takes {name} after {previous}"));
        type_names(names, schemas, (item, &format!("?{name} ")), &parameter["schema"], 0);
        previous = name;
    }
    for (_, body) in members(&operation["requestBody"]["content"]) {
        type_names(names, schemas, (&format!("{item} request"), ""), &body["schema"], 0);
    }
    for (status, response) in members(&operation["responses"]) {
        let item = format!("{item} {status}");
        for (_, body) in members(&response["content"]) {
            for name in referenced(&body["schema"]).iter().flat_map(|name| known_as(schemas, name))
            {
                names.provides(&item, format!("is returned as {name}"));
            }
            type_names(names, schemas, (&item, ""), &body["schema"], 0);
        }
    }
}

/// Notes the named types of a value and its parts. `at` is the item and the path within it.
fn type_names(names: &mut Contract, schemas: &Value, at: (&str, &str), of: &Value, depth: usize) {
    if depth > DEPTH_MAX || !of.is_object() {
        return;
    }
    let (item, path) = at;
    if let Some(name) = referenced(of) {
        known_as(schemas, name).for_each(|name| names.provides(item, format!("{path}is a {name}")));
        return type_names(names, schemas, at, &schemas[name], depth + 1);
    }
    // A part describes the same value, so wrapping a schema in one hides nothing of it.
    for parts in ["allOf", "anyOf", "oneOf"] {
        items(&of[parts]).for_each(|part| type_names(names, schemas, at, part, depth));
    }
    let mut follow = |step: &str, part| {
        type_names(names, schemas, (item, &format!("{path}{step}")), part, depth + 1);
    };
    members(&of["properties"]).for_each(|(name, part)| follow(&format!(".{name} "), part));
    follow("[] ", &of["items"]);
    follow("[] ", &of["additionalProperties"]);
}

#[test]
fn a_changed_name_is_reported_and_an_addition_passes() {
    let read = |id: &str, parameters: &[&str], field: &str, kind: Value| {
        let to = |name: &str| json!({ "$ref": format!("#/components/schemas/{name}") });
        let parameters: Value = parameters.iter().map(|name| json!({ "name": name })).collect();
        let responses = json!({ "200": { "content": { "text/json": { "schema": to("Thing") } } } });
        let get = json!({ "operationId": id, "parameters": parameters, "responses": responses });
        let thing = json!({ "properties": { "kind": to(field) } });
        let schemas = json!({ "Thing": thing, "Kind": kind, "Sort": {} });
        names(&json!({ "paths": { "/a": { "get": get } }, "components": { "schemas": schemas } }))
    };
    let then = read("list", &["a"], "Kind", json!({ "enum": ["x"] }));
    let more = read("list", &["a", "b"], "Kind", json!({ "enum": ["x", "y"] }));
    assert_eq!(then.broken_by(&more), Vec::<String>::new());
    let other = read("all", &["b", "a"], "Sort", json!({ "anyOf": [{ "enum": ["x"] }] }));
    let expected = [
        "GET /a: no longer is called list",
        "GET /a: no longer takes a after nothing",
        "GET /a 200: no longer .kind is a Kind",
        "Kind: no longer lists \"x\"",
    ];
    assert_eq!(then.broken_by(&other), expected);
}

#[tokio::test]
async fn a_client_generated_from_a_release_keeps_its_names() {
    for release in RELEASES {
        let untouched = Restored::untouched(release).await;
        let Some(released) = untouched.released_program() else { return };
        let restored = Restored::migrated(release).await;
        let fetch = async |program| {
            let server = Server::start(&program).await;
            let document = server.json("/v1/openapi.json", &release.secret("token"), None).await;
            server.running.stop().await;
            names(&document)
        };
        let (then, now) = tokio::join!(fetch(released), fetch(restored.program()));
        then.assert_kept_by(&then, "SinkKind");
        let lost = LOST.iter().filter(|(schema, _)| *schema == release.schema);
        let mut lost: Vec<&str> = lost.map(|(_, name)| *name).collect();
        let mut broken = then.broken_by(&now);
        lost.sort_unstable();
        broken.sort_unstable();
        assert_eq!(broken, lost, "release {}", release.schema);
    }
}
