//! JSON Schema of a type's data, compiled into what PostgreSQL can check while it records.
//!
//! Each keyword becomes a predicate in PostgreSQL's JSON path language that is true when, and only
//! when, the data break it; strict mode makes a predicate over something absent unknown, which is
//! not true. So all of a schema is one predicate, and checking costs `record` one call.
//!
//! How it fails: [`Invalid`] that names the place, for a keyword that is misspelled or that cannot
//! be checked. Invariant: a schema is checked as a whole, or refused when it is declared.

mod compile;
mod format;
mod keywords;
mod path;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{Invalid, has_large_exponents};

/// The largest schema, and the largest predicate that it may become, in bytes.
const BYTES_MAX: usize = 64 * 1024;

/// What becomes of an event whose data break the schema of its type.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Check {
    /// Nothing is checked; the schema is documentation.
    Off,
    /// It is recorded, with a warning to the client and in the server's log.
    Warn,
    /// It is refused.
    #[default]
    Enforce,
}

impl Check {
    /// The word used in SQL, JSON and on the command line.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Warn => "warn",
            Self::Enforce => "enforce",
        }
    }
}

impl std::str::FromStr for Check {
    type Err = Invalid;

    fn from_str(word: &str) -> Result<Self, Invalid> {
        let all = [Self::Off, Self::Warn, Self::Enforce];
        all.into_iter()
            .find(|check| check.as_str().eq_ignore_ascii_case(word))
            .ok_or_else(|| Invalid::new("check", format!("`{word}` is none of off, warn, enforce")))
    }
}

/// A schema that was accepted, with what PostgreSQL checks for it.
///
/// Known are the keywords of JSON Schema 2020-12 but `unevaluatedProperties`, `unevaluatedItems`,
/// `maxContains`, anchors and dynamic references, and a `$ref` that contains itself or leads
/// elsewhere. Annotations, also those of other tools, are kept and not checked. OpenAPI's
/// `nullable: true` allows null.
///
/// ```
/// use postrider_core::TypeSchema;
/// let schema = serde_json::json!({"type": "object", "required": ["amount"]});
/// assert!(TypeSchema::new(schema).is_ok());
/// let refused = TypeSchema::new(serde_json::json!({"maxContains": 2})).unwrap_err();
/// assert!(refused.to_string().contains("maxContains"));
/// ```
#[derive(Debug, Clone, PartialEq)]
pub struct TypeSchema {
    schema: Value,
    rules: Vec<Rule>,
}

/// One thing that the data may break.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(crate) struct Rule {
    /// Where, as a JSON pointer; `*` is any item.
    at: String,
    /// What the value there must do, for people.
    must: String,
    /// A JSON path: a predicate that is true when the rule is broken, or the values to measure.
    path: String,
    /// The fewest and the most, for a rule that measures values.
    #[serde(skip_serializing_if = "Option::is_none")]
    length: Option<(u32, u32)>,
    /// Which values are measured.
    #[serde(skip_serializing_if = "Measured::is_text")]
    of: Measured,
}

/// What a rule measures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
enum Measured {
    /// How many characters a text has.
    #[serde(rename = "string")]
    Text,
    /// How many fields an object has.
    Object,
    /// How many items of a list are there before.
    Array,
}

impl Measured {
    fn is_text(&self) -> bool {
        *self == Self::Text
    }
}

impl TypeSchema {
    /// Compiles a schema.
    ///
    /// # Errors
    /// [`Invalid`] for a keyword that cannot be checked, a value that it cannot have, or a schema
    /// over 64 KiB.
    pub fn new(schema: Value) -> Result<Self, Invalid> {
        let text = schema.to_string();
        if text.len() > BYTES_MAX {
            return Err(Invalid::new("schema", "is over 64 KiB"));
        }
        if has_large_exponents(&text) {
            return Err(Invalid::new("schema", "the exponents of its numbers make it too long"));
        }
        crate::json::check_json("schema", &text)?;
        let rules = compile::compile(&schema)?;
        if rules.iter().map(|rule| rule.path.len()).sum::<usize>() > BYTES_MAX {
            return Err(Invalid::new("schema", "is too involved to be checked while recording"));
        }
        Ok(Self { schema, rules })
    }

    /// The schema as it was given.
    #[must_use]
    pub fn as_json(&self) -> &Value {
        &self.schema
    }

    /// What the database keeps: one predicate for all rules, the texts to measure, and each rule by
    /// itself, to say which was broken.
    #[must_use]
    pub fn rules(&self) -> Value {
        let (texts, predicates): (Vec<&Rule>, Vec<&Rule>) =
            self.rules.iter().partition(|rule| rule.length.is_some());
        let any: Vec<String> = predicates.iter().map(|rule| format!("({})", rule.path)).collect();
        let any = (!any.is_empty()).then(|| format!("strict {}", any.join(" || ")));
        serde_json::json!({"any": any, "texts": texts, "each": predicates})
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_cannot_be_checked_is_refused_with_its_place() {
        for (schema, says) in [
            (json!({"title": "\0"}), "NUL"),
            (json!(3), "is no object"),
            (json!({"properties": {"a": {"maxContains": 1}}}), "/properties/a: `maxContains`"),
            (json!({"unevaluatedProperties": false}), "`additionalProperties` beside"),
            (json!({"not": {"uniqueItems": true}}), "within alternatives"),
            (json!({"items": [{"type": "string"}]}), "called `prefixItems`"),
            (json!({"format": "regex"}), "the format `regex`"),
            (json!({"type": "text"}), "`text` is no type"),
            (json!({"enum": 1}), "`enum` is no list"),
            (json!({"enum": vec![1e300; 100]}), "exponents"),
            (json!({"$ref": "http://elsewhere"}), "within the schema"),
            (
                json!({"$defs": {"a": {"items": {"$ref": "#/$defs/a"}}}, "$ref": "#/$defs/a"}),
                "itself",
            ),
            (json!({"minLength": -1}), "whole number"),
            (json!({"required": "a"}), "list of texts"),
            (json!({"multipleOf": 0}), "above zero"),
        ] {
            let refused = TypeSchema::new(schema.clone()).expect_err(&schema.to_string());
            assert!(refused.to_string().contains(says), "{schema}: {refused}");
        }
    }

    #[test]
    fn parts_that_double_with_each_reference_are_refused_before_they_take_long() {
        let doubled = |keyword: &str| {
            let mut defs = serde_json::Map::new();
            defs.insert("a15".to_owned(), json!({"type": "string"}));
            for number in 0..15 {
                let next = json!({"$ref": format!("#/$defs/a{}", number + 1)});
                defs.insert(format!("a{number}"), json!({keyword: [next, next]}));
            }
            json!({"$defs": defs, "$ref": "#/$defs/a0"})
        };
        let nested = (0..30).fold(json!({"const": 1}), |inner, _| json!({"not": inner}));
        let many = vec![json!({"const": 1}); 4000];
        for schema in [doubled("allOf"), doubled("anyOf"), nested, json!({"oneOf": many})] {
            let refused = TypeSchema::new(schema).expect_err("too large");
            assert!(refused.to_string().contains("too large once"), "{refused}");
        }
    }

    #[test]
    fn annotations_are_kept_and_check_nothing() {
        let schema = json!({"title": "T", "format": "colour", "examples": [1], "$defs": {}});
        let schema = TypeSchema::new(schema).expect("only annotations");
        assert_eq!(schema.rules()["any"], Value::Null);
        assert_eq!(schema.as_json()["title"], "T");
    }

    #[test]
    fn an_empty_list_of_values_or_types_is_the_schema_false() {
        let rules = |b| TypeSchema::new(json!({"properties": {"b": b}})).expect("valid").rules();
        assert_eq!(rules(json!({"enum": []})), rules(json!(false)));
        assert_eq!(rules(json!({"type": []})), rules(json!(false)));
    }
}
