//! Serves the checked-in OpenAPI document.
//!
//! Deriving the document takes long to compile, so only builds with the feature `openapi` do that,
//! in `derivation.rs`.

use std::borrow::Cow;

use axum::http::Extensions;
use axum::http::header::CONTENT_TYPE;
use axum::response::IntoResponse;

use crate::fleet::Scope;
use crate::{BasePath, mount};

/// The OpenAPI document, as JSON.
pub(crate) const DOCUMENT: &str = include_str!("../../openapi.json");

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
