//! Declares every enum in the API's responses as open, so that a later release can add values.
//!
//! A field becomes "one of these values, or any string". The named enum itself stays plain, because
//! generated clients get their constants only from that form, and requests may refer to it.

use std::collections::BTreeSet;

use serde_json::{Map, Value, json};

use super::{entries_mut, items_mut, referenced};

/// Opens the enums of all responses.
pub(super) fn open(document: &mut Value) {
    let schemas = entries_mut(&mut document["components"]["schemas"]);
    let enums = schemas.filter(|(_, schema)| schema.get("enum").is_some());
    let enums = enums.map(|(name, _)| name.clone()).collect();
    let mut opener = Opener { enums, waiting: Vec::new() };

    let paths = entries_mut(&mut document["paths"]);
    for (_, operation) in paths.flat_map(|(_, methods)| entries_mut(methods)) {
        for (_, response) in entries_mut(&mut operation["responses"]) {
            for (_, body) in response.get_mut("content").into_iter().flat_map(entries_mut) {
                opener.open(&mut body["schema"]);
            }
        }
    }

    let mut done = BTreeSet::new();
    while let Some(name) = opener.waiting.pop() {
        if done.insert(name.clone()) {
            opener.open(&mut document["components"]["schemas"][&name]);
        }
    }
}

struct Opener {
    /// The names of the schemas that are plain enums.
    enums: BTreeSet<String>,
    /// The names of the other schemas that responses refer to.
    waiting: Vec<String>,
}

impl Opener {
    fn is_enum(&self, schema: &Value) -> bool {
        schema.get("enum").is_some() || referenced(schema).is_some_and(|to| self.enums.contains(to))
    }

    fn open(&mut self, schema: &mut Value) {
        let is_enum = self.is_enum(schema);
        let Some(keywords) = schema.as_object_mut() else { return };
        if is_enum {
            let take = |keyword: &str| keywords.remove_entry(keyword);
            let known: Map<_, _> = ["$ref", "type", "enum"].into_iter().filter_map(take).collect();
            keywords.insert("anyOf".into(), json!([known, { "type": "string" }]));
            return;
        }

        self.waiting.extend(referenced(schema).map(str::to_owned));
        let variants = schema["oneOf"].as_array().map_or(&[][..], Vec::as_slice);
        let is_optional_enum = variants.iter().any(|variant| self.is_enum(variant));
        if let Some(tag) = tag(variants) {
            for variant in items_mut(&mut schema["oneOf"]) {
                let fields = entries_mut(&mut variant["properties"]);
                fields.filter(|(name, _)| **name != tag).for_each(|(_, field)| self.open(field));
            }
            let other = json!({
                "type": "object",
                "description": "A form that a later version adds.",
                "required": [tag],
                "properties": { &tag: { "type": "string" } },
            });
            add_variant(schema, other);
        } else if is_optional_enum {
            add_variant(schema, json!({ "type": "string" }));
        } else {
            self.open_parts(schema);
        }
    }

    /// Opens the enums within a schema. It skips `anyOf`, because the document uses that keyword
    /// only for enums that are open already.
    fn open_parts(&mut self, schema: &mut Value) {
        for (keyword, part) in entries_mut(schema) {
            match keyword.as_str() {
                "items" | "additionalProperties" => self.open(part),
                "properties" => entries_mut(part).for_each(|(_, field)| self.open(field)),
                "allOf" | "oneOf" => items_mut(part).for_each(|one| self.open(one)),
                _ => {}
            }
        }
    }
}

/// Returns the field whose value tells the variants of a union apart.
fn tag(variants: &[Value]) -> Option<String> {
    let mut names = variants.first()?["properties"].as_object()?.keys();
    let has = |variant: &Value, name: &str| variant["properties"][name]["enum"].is_array();
    names.find(|name| variants.iter().all(|variant| has(variant, name))).cloned()
}

/// Adds a variant that also matches the known ones, which `oneOf` would forbid.
fn add_variant(schema: &mut Value, variant: Value) {
    let known = schema.as_object_mut().and_then(|keywords| keywords.remove("oneOf"));
    if let Some(Value::Array(mut variants)) = known {
        variants.push(variant);
        schema["anyOf"] = variants.into();
    }
}
