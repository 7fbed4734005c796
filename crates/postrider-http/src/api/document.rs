//! Serves the checked-in OpenAPI document.
//!
//! Deriving the document takes long to compile, so only builds with the feature `openapi` do that,
//! in `derivation.rs`.

use std::borrow::Cow;

use axum::http::Extensions;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;

use crate::fleet::Scope;
use crate::operation::DOCUMENT;
use crate::{BasePath, mount};

/// Responds with the document.
pub(super) async fn serve(request: Extensions) -> impl IntoResponse {
    let database = mount::database_path(Scope::listed_in(&request).as_deref());
    let base = format!("{}{database}", BasePath::of(&request));

    ([(CONTENT_TYPE, "application/json")], with_server(&base))
}

/// Names the base path as the server of the document. Without `servers`, clients use the root.
fn with_server(base: &str) -> Cow<'static, str> {
    if base.is_empty() {
        return DOCUMENT.into();
    }
    DOCUMENT.replacen('{', &format!("{{\n  \"servers\": [{{ \"url\": \"{base}\" }}],"), 1).into()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::Value;

    use super::DOCUMENT;

    /// Reads a line of `resource!`. Calling the routers instead would compile every handler into
    /// the test program.
    fn route(line: &str) -> Option<String> {
        let (method, rest) = line.trim().split_once(" \"/")?;
        let (path, handler) = rest.strip_suffix(',')?.split_once("\" => ")?;
        Some(format!("{method} /v1/{path} {handler}"))
    }

    /// Finds where a schema, or one that it refers to, allows only the values of an enum.
    fn closed_enums(document: &Value, schema: &Value, at: &str) -> Vec<String> {
        if let Some(target) = schema["$ref"].as_str() {
            return closed_enums(document, document.pointer(&target[1..]).unwrap(), at);
        }
        if schema.get("enum").or(schema.get("const")).is_some() {
            return vec![at.to_owned()];
        }

        let variants = |keyword: &str| schema[keyword].as_array().into_iter().flatten();
        let fields = schema["properties"].as_object().into_iter().flatten();
        let within = |part: &Value, at: &str| closed_enums(document, part, at);
        let entries = ["items", "additionalProperties"].map(|keyword| &schema[keyword]);
        let parts = variants("allOf").chain(variants("oneOf")).chain(entries);
        let mut closed: Vec<_> =
            parts.filter(|part| part.is_object()).flat_map(|part| within(part, at)).collect();
        closed.extend(fields.flat_map(|(name, field)| within(field, &format!("{at}.{name}"))));

        // An alternative that takes any string at some path opens the enums at that path.
        let is_any_string = |part: &Value| part["type"] == "string" && part.get("enum").is_none();
        let mut opened = Vec::new();
        for variant in variants("anyOf") {
            opened.extend(is_any_string(variant).then(|| at.to_owned()));
            let fields = variant["properties"].as_object().into_iter().flatten();
            let strings = fields.filter(|(_, field)| is_any_string(field));
            opened.extend(strings.map(|(name, _)| format!("{at}.{name}")));
        }
        let alternatives = variants("anyOf").flat_map(|variant| within(variant, at));
        closed.extend(alternatives.filter(|path| !opened.contains(path)));
        closed
    }

    #[test]
    fn no_response_has_a_closed_enum() {
        let document: Value = DOCUMENT.parse().unwrap();
        let mut closed = BTreeSet::new();
        for (path, operations) in document["paths"].as_object().unwrap() {
            let responses = operations.as_object().unwrap().values().map(|one| &one["responses"]);
            for response in responses.flat_map(|all| all.as_object().unwrap().values()) {
                for (_, body) in response["content"].as_object().into_iter().flatten() {
                    closed.extend(closed_enums(&document, &body["schema"], path));
                }
            }
        }
        assert!(closed.is_empty(), "{closed:#?}");

        let request = &document["components"]["schemas"]["Bulk"];
        assert_eq!(closed_enums(&document, request, "Bulk"), ["Bulk.action"]);
    }

    #[test]
    fn the_routes_are_those_of_the_checked_in_document() {
        let sources = postrider_generated::sources("crates/postrider-http/src/api");
        let routed = BTreeSet::from_iter(sources.lines().filter_map(route));

        let document: Value = DOCUMENT.parse().unwrap();
        let mut described = BTreeSet::new();
        for (path, operations) in document["paths"].as_object().unwrap() {
            for (method, operation) in operations.as_object().unwrap() {
                let prefix = format!("{}_", operation["tags"][0].as_str().unwrap());
                let id = operation["operationId"].as_str().unwrap();
                let handler = id.strip_prefix(&prefix).unwrap();
                described.insert(format!("{} {path} {handler}", method.to_uppercase()));
            }
        }

        let unmatched = Vec::from_iter(routed.symmetric_difference(&described));
        assert!(
            unmatched.is_empty(),
            "only routed or only described: {unmatched:?}. Give the route and its `utoipa::path` \
             the same method and path, and generate openapi.json again: see CONTRIBUTING.md"
        );
    }
}
