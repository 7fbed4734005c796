//! Generates `docs/reference/api.md` from the OpenAPI document.

mod schema;

use std::collections::BTreeMap;

use postrider_generated::{Page, capitalized, code, sentence, sources};
use schema::{entries, items, text};
use serde_json::Value;

const INTRODUCTION: &str = "\
This page lists every operation and its JSON. [Using the HTTP API](http.md) explains tokens,
pagination and limits. To generate a client, use `/v1/openapi.json` of a running server.

Each operation names the lowest [role](http.md#authentication) that may call it. Any of them can
fail with a [Problem](#problem-schema). Lengths count bytes. In a response, a field with listed
values [may get others](http.md#unknown-values).";

/// Finds the role in a handler's argument `As<ROLE>`, which is what enforces it.
fn role(handlers: &str, method: &str, path: &str) -> String {
    let attribute = format!(" {method}, path = \"{}\"", path.trim_start_matches("/v1"));
    let find = || {
        let (_, function) = handlers.split_once(&attribute)?.1.split_once("async fn ")?;
        let (signature, _) = function.split_once("{\n")?;
        Some(signature.split_once("As<")?.1.split_once('>')?.0)
    };
    let role = find().unwrap_or_else(|| panic!("found no role for the handler at {attribute}"));
    role.replace("Administrator", "Admin").to_lowercase()
}

/// Names the type of a request's or response's body.
fn body(message: &Value) -> String {
    let types = entries(&message["content"]).map(|(_, media)| {
        let count = media["schema"].get("maxItems").map(|count| format!(", at most {count}"));
        schema::name(&media["schema"]) + &count.unwrap_or_default()
    });
    Vec::from_iter(types).join(" or ")
}

fn describe(page: &mut Page, operation: &Value, role: &str) {
    page.add(format!("{} Role: `{role}`.", sentence(text(&operation["summary"]))));
    page.add(schema::description(operation));

    let parameters = items(&operation["parameters"]).map(|parameter| {
        let value = &parameter["schema"];
        let location = text(&parameter["in"]);
        let is_required = parameter["required"] == true && location != "path";
        let required = if is_required { "Required. " } else { "" };
        let meaning = format!("{required}{}{}", schema::meaning(parameter), schema::rules(value));
        let name = schema::name(value).replace(" or null", "");
        [code(text(&parameter["name"])), location.to_owned(), name, meaning]
    });
    page.table(["Parameter", "In", "Type", "Meaning"], parameters);

    let request = operation.get("requestBody").map(|it| format!("- **Request:** {}", body(it)));
    let responses = entries(&operation["responses"]).filter(|(status, _)| *status != "default");
    let responses = responses.map(|(status, response)| {
        let body = response.get("content").map(|_| format!(" Body: {}", body(response)));
        format!("- **{status}:** {}{}", schema::description(response), body.unwrap_or_default())
    });
    page.add(Vec::from_iter(request.into_iter().chain(responses)).join("\n"));
}

#[test]
fn the_page_has_every_operation_and_schema() {
    let document: Value = serde_json::from_str(crate::operation::DOCUMENT).unwrap();
    let handlers = sources("crates/postrider-http/src/api");

    let mut by_tag = BTreeMap::<&str, Vec<_>>::new();
    for (path, item) in entries(&document["paths"]) {
        let mut methods = Vec::from_iter(entries(item));
        methods.sort_by_key(|(method, _)| *method == "delete");
        for (method, operation) in methods {
            by_tag.entry(text(&operation["tags"][0])).or_default().push((method, path, operation));
        }
    }

    let mut page = Page::new("API operations", "the handlers in crates/postrider-http/src/api");
    page.add(INTRODUCTION);
    let links =
        by_tag.keys().chain(&["schemas"]).map(|tag| format!("[{}](#{tag})", capitalized(tag)));
    page.add(Vec::from_iter(links).join(" · "));

    for (tag, operations) in by_tag {
        page.add(format!("## {}", capitalized(tag)));
        for (method, path, operation) in operations {
            page.add(format!("### {} {path}", method.to_uppercase()));
            describe(&mut page, operation, &role(&handlers, method, path));
        }
    }

    page.add("## Schemas");
    page.add("A field in bold is required in a request, and always present in a response.");
    let schemas = entries(&document["components"]["schemas"]);
    for (name, schema) in schemas.filter(|(_, schema)| schema["deprecated"] != true) {
        page.add(format!("### {name} schema"));
        page.add(schema::meaning(schema));
        schema::describe(&mut page, schema);
    }

    page.assert_current("docs/reference/api.md");
}
