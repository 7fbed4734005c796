//! Declares a limit for every string, list and map in the API's requests.
//!
//! Limits go by name, so that a `tenant` has the same one everywhere. A limit that a type already
//! declares stays. The server enforces them all from the document, in `operation.rs`.

use std::collections::BTreeSet;

use postrider::fields::limits::{
    DATA_BYTES_MAX, DESCRIPTION_BYTES_MAX, GLOBS_MAX, HEADERS_BYTES_MAX, KEY_BYTES_MAX,
    NAME_BYTES_MAX, PEM_BYTES_MAX, REASON_BYTES_MAX, SECRET_BYTES_MAX, STATUSES_MAX,
    SUBJECT_BYTES_MAX, SUBJECTS_MAX, TENANT_BYTES_MAX, TYPE_BYTES_MAX, TYPES_MAX,
};
use postrider::text::ERROR_BYTES_MAX;
use serde_json::{Value, json};

use super::{entries_mut, items_mut, referenced};
use crate::idempotency;
use crate::operation::{UNLESS_STORED, WORD_BYTES_MAX};

/// Limits, each with the names that have it. `OWNER.NAME` takes precedence over `NAME`, where the
/// owner is a schema or the path of an operation. `NAME[]` stands for the items of a list or the
/// values of a map, and `NAME{}` for the names in a map.
type Table = &'static [(usize, &'static [&'static str])];

/// Stands for the values that an open enum does not list.
const OTHER_VALUE: &str = "(other value)";

/// The lengths of strings, in bytes.
const LENGTHS: Table = &[
    (NAME_BYTES_MAX, &["name", "subscription", "queue", "handled_by", "reference"]),
    (NAME_BYTES_MAX, &["/v1/schedules.kind"]),
    (NAME_BYTES_MAX, &["subscriptions[]", "kinds[]", "handles[]", "headers{}", "Settings{}"]),
    (TENANT_BYTES_MAX, &["tenant", "/v1/backpressure/{scope}/{name}.name"]),
    (TYPE_BYTES_MAX, &["type", "glob", "Glob"]),
    (SUBJECT_BYTES_MAX, &["subject", "subjects[]"]),
    (KEY_BYTES_MAX, &["key", "unique_by[]", "group", "/v1/groups.name"]),
    (WORD_BYTES_MAX, &["id", "event", "state", "states[]", "receipts[]", "actor", "step"]),
    (WORD_BYTES_MAX, &["from", "since", "until", "occurred_at", OTHER_VALUE]),
    (WORD_BYTES_MAX, &["/v1/timeline.before", "/v1/jobs.reason", "/v1/jobs/errors.reason"]),
    (1024, &["after", "prefix", "/v1/fleet.name"]),
    (idempotency::KEY_BYTES_MAX, &["Idempotency-Key"]),
    (ERROR_BYTES_MAX, &["error", "target"]),
    (SECRET_BYTES_MAX, &["secret", "oauth_client_secret"]),
    (PEM_BYTES_MAX, &["client_certificate", "client_key"]),
    (HEADERS_BYTES_MAX, &["headers[]", "NewEndpoint.headers{}", "EndpointChange.headers{}"]),
    (DESCRIPTION_BYTES_MAX, &["description"]),
    (16 * 1024, &["Settings[]"]),
    (32 * 1024, &["arguments"]),
    (REASON_BYTES_MAX, &["reason", "Refused.error"]),
];

/// The numbers of entries in lists and maps.
const COUNTS: Table = &[
    (20, &["unique_by", "NewEndpoint.headers", "EndpointChange.headers"]),
    (STATUSES_MAX, &["permanent_statuses"]),
    (64, &["Settings"]),
    (GLOBS_MAX, &["Globs"]),
    (SUBJECTS_MAX, &["subjects"]),
    (100, &["delays_ms", "states", "unique_states"]),
    (200, &["ids"]),
    (1_000, &["subscriptions", "kinds", "headers"]),
    (10_000, &["/v1/events/batch", "/v1/jobs/batch"]),
    (TYPES_MAX, &["/v1/types"]),
];

/// The default sizes of JSON of any form, in bytes. The database measures and enforces them.
const PAYLOADS: Table =
    &[(DATA_BYTES_MAX, &["data", "arguments", "outputs[]"]), (8192, &["payload"])];

/// The fields of which an older release stored longer values, which requests must still name.
const STORED_LONGER: [&str; 3] = ["Key.key", "Key.tenant", "NewType.description"];

/// Declares the limits of all parameters and request bodies.
pub(super) fn declare(document: &mut Value) {
    let mut waiting = Vec::new();
    for (path, methods) in entries_mut(&mut document["paths"]) {
        for (_, operation) in entries_mut(methods) {
            for parameter in operation.get_mut("parameters").into_iter().flat_map(items_mut) {
                let name = parameter["name"].as_str().unwrap_or_default().to_owned();
                limit(&mut parameter["schema"], path, &name, &mut waiting);
            }
            let body = operation.pointer_mut("/requestBody/content/application~1json/schema");
            if let Some(body) = body {
                limit(body, path, path, &mut waiting);
            }
        }
    }

    let mut done = BTreeSet::new();
    while let Some(name) = waiting.pop() {
        if done.insert(name.clone()) {
            limit(&mut document["components"]["schemas"][&name], &name, &name, &mut waiting);
        }
    }
}

/// Declares the limits of a schema and its parts, and adds the schemas that it refers to to
/// `waiting`. A name that is in no table gets no limit, which a test reports.
fn limit(schema: &mut Value, owner: &str, name: &str, waiting: &mut Vec<String>) {
    if let Some(target) = referenced(schema) {
        return waiting.push(target.to_owned());
    }

    let own_name = format!("{owner}.{name}");
    let find = |table: Table| {
        let row = |name: &str| table.iter().find(|(_, names)| names.contains(&name));
        row(&own_name).or(row(name)).map(|(limit, _)| *limit)
    };
    if let Some((keyword, table)) = keyword(schema)
        && schema.get(keyword).is_none()
        && let Some(limit) = find(table)
    {
        schema[keyword] = json!(limit);
    }

    if STORED_LONGER.contains(&own_name.as_str()) {
        schema[UNLESS_STORED] = json!(true);
    }
    if schema["additionalProperties"].is_object() && schema.get("propertyNames").is_none() {
        schema["propertyNames"] = json!({ "type": "string" });
    }

    for (keyword, part) in entries_mut(schema) {
        match keyword.as_str() {
            "items" | "additionalProperties" if part.is_object() => {
                limit(part, owner, &format!("{name}[]"), waiting);
            }
            "propertyNames" => limit(part, owner, &format!("{name}{{}}"), waiting),
            "properties" => {
                entries_mut(part).for_each(|(name, field)| limit(field, owner, name, waiting));
            }
            // The plain string among the alternatives is that of an open enum.
            "anyOf" => items_mut(part).for_each(|one| limit(one, owner, OTHER_VALUE, waiting)),
            "allOf" | "oneOf" => items_mut(part).for_each(|one| limit(one, owner, name, waiting)),
            _ => {}
        }
    }
}

/// Returns the keyword that limits values of this schema, and its table.
fn keyword(schema: &Value) -> Option<(&'static str, Table)> {
    let has = |keyword: &str| schema.get(keyword).is_some();
    if ["enum", "format", "properties", "allOf", "anyOf", "oneOf"].into_iter().any(has) {
        return None;
    }

    // A nullable type is a list that begins with the type.
    match schema["type"].as_str().or(schema["type"][0].as_str()) {
        Some("string") => Some(("maxLength", LENGTHS)),
        Some("array") => Some(("maxItems", COUNTS)),
        Some("object") if schema["additionalProperties"].is_object() => {
            Some(("maxProperties", COUNTS))
        }
        Some("object") | None => Some(("x-max-bytes", PAYLOADS)),
        Some(_) => None,
    }
}
