//! Translates JSON Schema 2020-12 into the schema object of AsyncAPI, which extends draft-07.
//!
//! AsyncAPI tools need not support 2020-12, and they resolve `$ref` against the whole document.
//! So newer keywords are rewritten, and each target of a reference becomes a component.
//!
//! Invariant: the result accepts the same data as the declared schema.

use std::collections::HashMap;

use serde_json::{Map, Value, json};

type Object = Map<String, Value>;

/// Returns the payload of the type `name`, and adds the schemas it refers to to `components`.
pub(super) fn translate(name: &str, root: &Value, components: &mut Object) -> Value {
    let mut translator =
        Translator { name, root, components, keys: HashMap::new(), pending: Vec::new() };
    let mut payload = as_object(translator.schema(root));
    while let Some((key, target)) = translator.pending.pop() {
        let schema = as_object(translator.schema(target));
        translator.components.insert(key, schema);
    }

    // Code generators name classes after `$id`, but it would change the base of references.
    if translator.keys.is_empty() && root["$id"].is_string() {
        payload["$id"] = root["$id"].clone();
    }
    payload
}

struct Translator<'a> {
    name: &'a str,
    root: &'a Value,
    components: &'a mut Object,
    /// The component key for each JSON pointer that was referred to.
    keys: HashMap<String, String>,
    /// The components that are still to be translated.
    pending: Vec<(String, &'a Value)>,
}

impl Translator<'_> {
    fn schema(&mut self, schema: &Value) -> Value {
        let Some(keywords) = schema.as_object() else { return Value::Bool(schema != false) };
        let translated = self.keywords(keywords, schema);
        if schema["nullable"] == true { or_null(translated) } else { translated }
    }

    fn keywords(&mut self, keywords: &Object, schema: &Value) -> Value {
        let mut result = Object::new();
        // The conditions that draft-07 can express only in `allOf`.
        let mut conditions = Vec::new();

        for (keyword, value) in keywords {
            match keyword.as_str() {
                "allOf" => conditions.extend(self.list(value)),
                // Draft-07 ignores the siblings of `$ref`.
                "$ref" => conditions.extend(self.reference(value)),
                "dependentRequired" | "dependentSchemas" => {
                    conditions.push(json!({"dependencies": self.by_name(value)}));
                }
                "const" if has_reference(value) => conditions.push(exactly(value)),
                "enum" if has_reference(value) => {
                    let values: Value = items(value).iter().map(exactly).collect();
                    conditions.push(json!({"anyOf": values}));
                }
                "enum" | "type" if *value == json!([]) => conditions.push(json!({"not": {}})),
                _ => {
                    let translated = self.keyword(keyword, value, schema);
                    result.extend(translated.map(|(name, value)| (name.to_owned(), value)));
                }
            }
        }

        if result.is_empty() && conditions.len() == 1 && !keywords.contains_key("allOf") {
            return conditions.remove(0);
        }
        if !conditions.is_empty() {
            result.insert("allOf".to_owned(), conditions.into());
        }
        hide_ref_property(result.into())
    }

    /// The draft-07 name and value of a keyword of `schema`, or `None` to leave it out.
    fn keyword<'k>(
        &mut self,
        keyword: &'k str,
        value: &Value,
        schema: &Value,
    ) -> Option<(&'k str, Value)> {
        let is_tuple = !items(&schema["prefixItems"]).is_empty();
        let value = match keyword {
            "prefixItems" => return is_tuple.then(|| ("items", self.list(value).into())),
            "items" if is_tuple => return Some(("additionalItems", self.schema(value))),
            "contains" if schema["minContains"] == 0 => return None,
            "then" | "else" if schema.get("if").is_none() => return None,
            "$schema" if !value.as_str()?.contains("draft-07") => return None,
            "$id" | "$vocabulary" | "$defs" | "definitions" => return None,
            "minContains" | "nullable" => return None,
            "items" | "contains" | "not" | "if" | "then" | "else" => self.schema(value),
            "additionalProperties" | "propertyNames" | "contentSchema" => self.schema(value),
            "anyOf" | "oneOf" => self.list(value).into(),
            "properties" | "patternProperties" | "dependencies" => self.by_name(value),
            // OpenAPI 3.0 writes these as switches.
            "exclusiveMinimum" | "exclusiveMaximum" if value == false => return None,
            "exclusiveMinimum" if value == true => schema.get("minimum")?.clone(),
            "exclusiveMaximum" if value == true => schema.get("maximum")?.clone(),
            "type" | "enum" | "required" if value.is_array() => distinct(items(value)),
            _ if has_reference(value) || !is_valid_annotation(keyword, value) => return None,
            _ => value.clone(),
        };
        Some((keyword, value))
    }

    fn list(&mut self, schemas: &Value) -> Vec<Value> {
        items(schemas).iter().map(|schema| self.schema(schema)).collect()
    }

    /// Translates an object whose members are schemas or lists of required properties.
    fn by_name(&mut self, members: &Value) -> Value {
        let members = members.as_object().into_iter().flatten();
        members
            .map(|(name, member)| match member {
                Value::Array(required) => (name, distinct(required)),
                schema => (name, self.schema(schema)),
            })
            .collect()
    }

    /// Returns a reference to the target's component. The target can be missing only inside an
    /// annotation, which is not checked when a type is declared.
    fn reference(&mut self, reference: &Value) -> Option<Value> {
        let pointer = reference.as_str()?.strip_prefix('#')?;
        let target = self.root.pointer(pointer)?;

        if !self.keys.contains_key(pointer) {
            let key = self.reserve_key(pointer);
            self.keys.insert(pointer.to_owned(), key.clone());
            self.pending.push((key, target));
        }
        Some(json!({"$ref": format!("#/components/schemas/{}", self.keys[pointer])}))
    }

    /// Reserves a component key, such as `order.placed.address` for `/$defs/address`.
    fn reserve_key(&mut self, pointer: &str) -> String {
        let last = pointer.rsplit_once('/').map_or("root", |(_, last)| last);
        let last = last.replace(|c: char| !c.is_ascii_alphanumeric() && c != '-', "_");

        let mut key = format!("{}.{last}", self.name);
        let mut number = 1;
        while self.components.contains_key(&key) {
            number += 1;
            key = format!("{}.{last}-{number}", self.name);
        }
        self.components.insert(key.clone(), Value::Null);
        key
    }
}

fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

fn distinct(values: &[Value]) -> Value {
    let firsts = values.iter().enumerate().filter(|(at, value)| !values[..*at].contains(value));
    firsts.map(|(_, value)| value.clone()).collect()
}

/// Turns a boolean schema into an object, which tools expect of payloads and components.
fn as_object(schema: Value) -> Value {
    match schema {
        Value::Bool(true) => json!({}),
        Value::Bool(false) => json!({"not": {}}),
        schema => schema,
    }
}

/// Extends a translated schema to accept null.
fn or_null(mut schema: Value) -> Value {
    let may_refuse_null = ["$ref", "enum", "const", "allOf", "anyOf", "oneOf", "not", "if"];
    if may_refuse_null.iter().any(|keyword| schema.get(keyword).is_some()) {
        return json!({"anyOf": [schema, {"type": "null"}]});
    }

    if let Some(declared) = schema.get_mut("type") {
        let mut types = declared.as_array().cloned().unwrap_or_else(|| vec![declared.clone()]);
        types.push("null".into());
        *declared = distinct(&types);
    }
    schema
}

/// Matches a property named `$ref` by a pattern, because the official parser fails on that name.
fn hide_ref_property(mut schema: Value) -> Value {
    let properties = schema.get_mut("properties").and_then(Value::as_object_mut);
    if let Some(property) = properties.and_then(|properties| properties.remove("$ref")) {
        schema["patternProperties"]["^([$]ref)$"] = property;
    }
    schema
}

/// Whether AsyncAPI accepts this annotation. Declaring a type does not check annotations.
fn is_valid_annotation(keyword: &str, value: &Value) -> bool {
    match keyword {
        "title" | "description" | "$comment" | "discriminator" => value.is_string(),
        "contentEncoding" | "contentMediaType" => value.is_string(),
        "deprecated" | "readOnly" | "writeOnly" => value.is_boolean(),
        "examples" => value.is_array(),
        "externalDocs" => value["url"].is_string(),
        // These would turn the payload into a multi-format schema object.
        "schema" | "schemaFormat" => false,
        _ => true,
    }
}

/// Whether literal data has a member `$ref`, which AsyncAPI tools would try to resolve.
fn has_reference(data: &Value) -> bool {
    match data {
        Value::Object(members) => {
            members.contains_key("$ref") || members.values().any(has_reference)
        }
        _ => items(data).iter().any(has_reference),
    }
}

/// A schema that accepts only `data` and contains nothing that looks like a reference.
fn exactly(data: &Value) -> Value {
    match data {
        Value::Object(members) if has_reference(data) => hide_ref_property(json!({
            "type": "object",
            "properties": members.iter().map(|(name, one)| (name, exactly(one))).collect::<Value>(),
            "required": members.keys().collect::<Vec<_>>(),
            "additionalProperties": false,
        })),
        Value::Array(items) if has_reference(data) => json!({
            "type": "array",
            "items": items.iter().map(exactly).collect::<Value>(),
            "minItems": items.len(),
            "additionalItems": false,
        }),
        _ => json!({"const": data}),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_schema_that_is_already_draft_7_is_unchanged() {
        let schema = json!({
            "$schema": "http://json-schema.org/draft-07/schema#",
            "$id": "Order",
            "properties": {"prefixItems": {"items": {"enum": [{"$defs": 1}]}}},
            "additionalProperties": false,
            "allOf": [{"required": ["id"]}],
            "x-owner": "shop",
            "example": {"id": 1},
        });
        assert_eq!(translate("a", &schema, &mut Object::new()), schema);
    }

    #[test]
    fn a_recursive_reference_becomes_one_component() {
        let mut components = Object::new();
        let payload = translate("tree", &json!({"items": {"$ref": "#"}}), &mut components);
        assert_eq!(payload, json!({"items": {"$ref": "#/components/schemas/tree.root"}}));
        assert_eq!(Value::Object(components), json!({"tree.root": payload}));
    }
}
