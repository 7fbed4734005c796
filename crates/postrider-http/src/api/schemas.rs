//! The OpenAPI schemas of settings, generated from [`postrider::fields`].
//!
//! The structs here only give a schema its name and summary; [`describe`] adds the properties.

use postrider::fields::{
    Described as _, ENDPOINT, ENDPOINT_UPDATE, Field, FieldKind, KIND, PERIODIC, SOURCE,
    SOURCE_UPDATE, SUBSCRIPTION,
};
use postrider::{JobRequest, SinkKind};
use serde_json::{Value, json};
use utoipa::ToSchema;

/// An endpoint to create.
#[derive(ToSchema)]
pub(super) struct NewEndpoint {}

/// Changes to an endpoint. Omitted fields stay unchanged, and null clears a field that has no
/// default. Lists and headers are replaced as a whole.
#[derive(ToSchema)]
pub(super) struct EndpointChange {}

/// A job to enqueue.
#[derive(ToSchema)]
pub(super) struct NewJobBody {}

/// A job kind to declare.
#[derive(ToSchema)]
pub(super) struct NewKind {}

/// A periodic job to declare.
#[derive(ToSchema)]
pub(super) struct NewPeriodic {}

/// A source of incoming webhooks to create.
#[derive(ToSchema)]
pub(super) struct NewSource {}

/// Changes to a source. Omitted fields stay unchanged, and null clears a field without a default.
#[derive(ToSchema)]
pub(super) struct SourceChange {}

/// Writes the described fields into the document's schemas.
pub(super) fn describe(schemas: &mut Value) {
    describe_requests(schemas);

    // Generated clients get their constants only from a plain enum, so the names of other sinks
    // are allowed by each field that refers to this one.
    schemas["SinkKind"] = json!({
        "type": "string",
        "enum": SinkKind::ALL,
        "description": "The sinks with a fixed name. Others, such as `sqs`, are plain strings.",
    });

    describe_responses(schemas);
}

/// Describes the schemas that only requests use.
fn describe_requests(schemas: &mut Value) {
    for (name, description) in [
        ("NewEndpoint", &ENDPOINT),
        ("EndpointChange", &ENDPOINT_UPDATE),
        ("NewJobBody", JobRequest::DESCRIPTION),
        ("NewKind", &KIND),
        ("NewPeriodic", &PERIODIC),
        ("NewSource", &SOURCE),
        ("SourceChange", &SOURCE_UPDATE),
    ] {
        let schema = &mut schemas[name];
        schema["additionalProperties"] = json!(false);
        for field in description.fields().filter(|field| !field.key.contains('.')) {
            schema["properties"][field.key] =
                property(field, !description.requires(field), !description.is_update);
        }
        if !description.is_update {
            let required = description.fields().filter(|field| field.is_required);
            schema["required"] = required.map(|field| field.key).collect();
        }
    }

    schemas["NewKind"]["properties"]["policy"] = reference("Policy");
}

/// Describes the schemas that responses use too. In a response, null never stands for a default.
fn describe_responses(schemas: &mut Value) {
    for field in SUBSCRIPTION.fields() {
        let name = ["Subscription", "Policy", "Lanes"][field.key.matches('.').count()];
        let required = schemas[name].get("required").and_then(Value::as_array);
        let is_required = required.is_some_and(|names| names.contains(&json!(field.name())));
        schemas[name]["properties"][field.name()] =
            property(field, field.is_nullable() && !is_required, true);
    }

    for (name, description) in [("Endpoint", &ENDPOINT_UPDATE), ("WebhookSource", &SOURCE)] {
        for field in description.fields().filter(|field| !field.kind.is_sealed()) {
            let returned = &mut schemas[name]["properties"][field.key];
            if returned.is_null() {
                *returned = property(field, field.is_nullable(), false);
            }
        }
    }
}

fn property(field: &Field, is_nullable: bool, has_default: bool) -> Value {
    let mut schema = match (of_kind(field.kind), is_nullable) {
        (schema, false) => schema,
        (mut schema, true) if schema.get("$ref").or(schema.get("enum")).is_none() => {
            schema["type"] = json!([schema["type"], "null"]);
            schema
        }
        (reference, true) => json!({ "oneOf": [reference, { "type": "null" }] }),
    };

    let unit = if field.kind == FieldKind::Span { " In milliseconds." } else { "" };
    schema["description"] = json!(field.explanation() + unit);

    let example = Some(field.example).filter(|text| field.is_required && !text.is_empty());
    for (name, text) in [("default", field.default.filter(|_| has_default)), ("example", example)] {
        let value = text.and_then(|text| match field.kind {
            FieldKind::Json => serde_json::from_str(text).ok(),
            kind => kind.parse(&kind.split(text)).ok(),
        });
        if let Some(value) = value {
            schema[name] = value;
        }
    }
    schema
}

fn of_kind(kind: FieldKind) -> Value {
    let string = json!({ "type": "string" });
    let integer = |format: &str, min: i64, max: i64| {
        json!({
            "type": "integer", "format": format, "minimum": min, "maximum": max,
        })
    };
    match kind {
        FieldKind::Text(max) => json!({ "type": "string", "maxLength": max }),
        FieldKind::Secret | FieldKind::Pem => string,
        FieldKind::Number(min, max) => integer("int32", min, max),
        FieldKind::Millis(min, max) => integer("int64", min, max),
        FieldKind::Span => json!({ "type": "integer", "format": "int64", "minimum": 0 }),
        FieldKind::Time => json!({ "type": "string", "format": "date-time" }),
        FieldKind::Switch => json!({ "type": "boolean" }),
        FieldKind::Choice("", words) => json!({ "type": "string", "enum": words }),
        FieldKind::Choice(name, _) => reference(name),
        FieldKind::Globs => reference("Globs"),
        FieldKind::Choices(name, _) => json!({ "type": "array", "items": reference(name) }),
        FieldKind::Subjects | FieldKind::Names => json!({ "type": "array", "items": string }),
        FieldKind::Statuses => json!({ "type": "array", "items": integer("int32", 300, 599) }),
        FieldKind::Headers => json!({ "type": "object", "additionalProperties": string }),
        FieldKind::Rate => reference("LaneRate"),
        FieldKind::Backoff => reference("Backoff"),
        FieldKind::Json => json!({ "type": "object" }),
        FieldKind::Sink => json!({ "anyOf": [reference("SinkKind"), string] }),
        FieldKind::SinkSettings => reference("Settings"),
    }
}

fn reference(name: &str) -> Value {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_choice_lists_the_variants_of_its_enum() {
        let document: Value = crate::derive_document().parse().unwrap();
        let all = [&ENDPOINT, &SUBSCRIPTION, &PERIODIC, JobRequest::DESCRIPTION];
        for field in all.iter().flat_map(|description| description.fields()) {
            if let FieldKind::Choice(name, words) | FieldKind::Choices(name, words) = field.kind
                && !name.is_empty()
            {
                assert_eq!(document["components"]["schemas"][name]["enum"], json!(words));
            }
        }
    }
}
