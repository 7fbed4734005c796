//! The OpenAPI document: what the code says about the operations, and what holds for all of them.
//!
//! How it fails: it does not. Invariant: it depends on the code alone, so that it can be kept as a
//! file and compared.

use serde_json::Value;
use utoipa::OpenApi as _;
use utoipa::openapi::path::Operation;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{Content, OpenApi, PathItem, Ref, RefOr, ResponseBuilder};

use crate::{BasePath, Told};

/// What the document says about the API as a whole.
#[derive(utoipa::OpenApi)]
#[openapi(
    info(
        title = "Postrider",
        description = "Events, their deliveries, and the jobs that do them.\n\nLists are pages, \
            newest first: pass `next` of one as `before` to get what follows, until it is null; a \
            page whose filter matches little may be short or empty before that. Lists in another \
            order say so, and take it as `after`. What is refused or fails is a `Problem`; its \
            `type` is for programs, its `detail` and `hint` are for people.",
        license(name = "MIT OR Apache-2.0", identifier = "MIT OR Apache-2.0")
    ),
    components(schemas(Told))
)]
struct About;

/// What is said before any operation.
pub(super) fn about() -> OpenApi {
    About::openapi()
}

/// The document as text.
pub(crate) fn text() -> String {
    let (_, mut document) = super::routes();
    let bearer = HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(
        "A token of `postrider tokens create`. While none was ever made, the server answers its \
         own machine without.",
    ));
    let components = document.components.get_or_insert_default();
    let scheme = RefOr::T(SecurityScheme::Http(bearer.build()));
    components.security_schemes.insert("token".into(), scheme);
    let none: [&str; 0] = [];
    document.security = Some(vec![SecurityRequirement::new("token", none)]);
    for item in document.paths.paths.values_mut() {
        operations(item).for_each(complete);
    }
    let mut document = serde_json::to_value(&document).expect(WHOLE);
    for name in extended(&document) {
        if let Some(schema) = document.pointer_mut(&name).and_then(Value::as_object_mut) {
            schema.remove("additionalProperties");
        }
    }
    for_readers(&mut document);
    let mut text = serde_json::to_string_pretty(&document).expect(WHOLE);
    text.push('\n');
    text
}

/// Names the base path as the server of the document. Without `servers`, clients use the root.
pub(super) fn with_server(text: String, base: &BasePath) -> String {
    if base.is_root() {
        return text;
    }
    text.replacen('{', &format!("{{\n  \"servers\": [{{ \"url\": \"{base}\" }}],"), 1)
}

/// Why writing the document does not fail.
const WHOLE: &str = "the document is made of texts and numbers";

/// The schemas that others extend. As input they take no unknown fields, but a schema cannot say so
/// without forbidding the fields of those that extend it.
fn extended(document: &Value) -> Vec<String> {
    let schemas = document.pointer("/components/schemas").and_then(Value::as_object);
    let parts = schemas
        .into_iter()
        .flat_map(|all| all.values())
        .filter_map(|schema| schema.get("allOf").and_then(Value::as_array));
    let names = parts.flatten().filter_map(|part| part.get("$ref").and_then(Value::as_str));
    names.filter_map(|name| name.strip_prefix('#')).map(str::to_owned).collect()
}

/// Takes what only readers of the code can use out of descriptions: examples in Rust, and links.
fn for_readers(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            if let Some(Value::String(text)) = fields.get_mut("description") {
                let prose = text.split("\n\n```").next().unwrap_or_default();
                *text = prose.replace("[`", "`").replace("`]", "`");
            }
            fields.values_mut().for_each(for_readers);
        }
        Value::Array(values) => values.iter_mut().for_each(for_readers),
        _ => {}
    }
}

fn operations(item: &mut PathItem) -> impl Iterator<Item = &mut Operation> {
    let all = [&mut item.get, &mut item.post, &mut item.put, &mut item.delete, &mut item.patch];
    all.into_iter().flatten()
}

/// Names the operation after its resource too, and says how it fails: any may be refused for who
/// calls, for what was sent, or for the state things are in.
fn complete(operation: &mut Operation) {
    let tag = operation.tags.iter().flatten().next().cloned().unwrap_or_default();
    operation.operation_id = operation.operation_id.take().map(|id| format!("{tag}_{id}"));
    let content = Content::new(Some(Ref::from_schema_name("Problem")));
    let problem = ResponseBuilder::new()
        .description("Why it was refused or failed.")
        .content("application/problem+json", content);
    operation.responses.responses.insert("default".into(), RefOr::T(problem.build()));
}

#[cfg(test)]
mod tests {
    use super::text;

    #[test]
    fn the_document_that_is_kept_is_the_one_of_the_code() {
        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/openapi.json");
        let (made, kept) = (text(), std::fs::read_to_string(path).unwrap_or_default());
        if made != kept && std::env::var_os("POSTRIDER_WRITE_GENERATED").is_some() {
            std::fs::write(path, made).unwrap();
            return;
        }
        let place = made.lines().zip(kept.lines()).position(|(made, kept)| made != kept);
        assert!(
            made == kept,
            "openapi.json differs from the code, first in line {:?}: run this test with \
             POSTRIDER_WRITE_GENERATED=1 and look at the difference",
            place.map(|line| line + 1)
        );
    }
}
