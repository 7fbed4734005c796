//! Decides whether a keyword that is not compiled is an annotation or a mistake.
//!
//! JSON Schema ignores unknown keywords. So does Postrider, unless the author evidently expects a
//! check: a misspelled keyword, a constraint of another dialect, or a property at the wrong level.

use serde_json::Value;

/// The keywords that are compiled, to find misspellings of them.
const CHECKED: &str = "type enum const properties required dependentRequired dependentSchemas \
    dependencies items prefixItems contains additionalProperties patternProperties propertyNames \
    minimum maximum exclusiveMinimum exclusiveMaximum multipleOf minItems maxItems minLength \
    maxLength minProperties maxProperties uniqueItems minContains maxContains format pattern allOf \
    anyOf oneOf not if then else $ref nullable";

/// Annotations of the standard, of OpenAPI, and of editors and code generators.
const ANNOTATIONS: &str = "$schema $vocabulary $id $comment $defs definitions title description \
    default examples deprecated readOnly writeOnly contentEncoding contentMediaType contentSchema \
    example externalDocs discriminator xml components markdownDescription enumDescriptions \
    markdownEnumDescriptions enumNames deprecationMessage defaultSnippets errorMessage tsType \
    javaType meta metadata";

/// Constraints that cannot be checked, and the advice for each group.
const UNSUPPORTED: &[(&str, &str)] = &[
    ("unevaluatedProperties", "use `additionalProperties` beside `properties`"),
    ("unevaluatedItems additionalItems", "use `items` beside `prefixItems`"),
    ("$anchor", "use `$ref` with a path such as #/$defs/name"),
    ("$dynamicRef $dynamicAnchor $recursiveRef $recursiveAnchor", "use a non-recursive `$ref`"),
    ("min max range exclusiveRange gt ge lt le", "use `minimum` and `maximum`"),
    ("length minLen maxLen", "use `minLength` and `maxLength`"),
    ("regex regexp", "use `pattern`"),
    ("divisibleBy", "use `multipleOf`"),
    ("extends", "use `allOf`"),
    ("disallow prohibited", "use `not`"),
    ("bsonType", "use `type`"),
    ("fields optionalProperties", "use `properties`"),
    ("elements", "use `items`"),
    ("values choices", "use `enum`"),
    ("unique uniqueItemProperties", "use `uniqueItems`"),
    ("optional allRequired anyRequired oneRequired patternRequired deepRequired", "use `required`"),
    ("formatMinimum formatMaximum formatExclusiveMinimum formatExclusiveMaximum", "leave it out"),
];

fn lists(words: &str, keyword: &str) -> bool {
    words.split(' ').any(|word| word == keyword)
}

/// Whether the keyword is compiled, a known annotation, or marked as an extension.
pub(super) fn is_known(keyword: &str, value: &Value) -> bool {
    let is_extension = keyword.starts_with("x-") || keyword.starts_with("X-");
    // Draft 4 writes `$id` as `id`, which is also the most common name of a property.
    let is_id = keyword == "id" && value.is_string();
    is_extension || is_id || lists(ANNOTATIONS, keyword) || lists(CHECKED, keyword)
}

/// Accepts a keyword as an annotation, or says why it is probably a mistake.
pub(super) fn check_annotation(keyword: &str, value: &Value) -> Result<(), String> {
    if is_known(keyword, value) {
        return Ok(());
    }

    if let Some((_, advice)) = UNSUPPORTED.iter().find(|(words, _)| lists(words, keyword)) {
        return Err(format!("`{keyword}` is not checked by Postrider; {advice}"));
    }

    let guess = match misspelled(keyword) {
        Some(meant) => format!("did you mean `{meant}`?"),
        None if CHECKED.split(' ').any(|checked| value.get(checked).is_some()) => {
            "does it belong under `properties`?".to_owned()
        }
        None => return Ok(()),
    };
    Err(format!("`{keyword}` is not a keyword; {guess} For an annotation write `x-{keyword}`"))
}

/// The checked keyword that differs only in case, punctuation or a typo.
fn misspelled(keyword: &str) -> Option<&'static str> {
    let letters = |word: &str| word.replace(|c: char| !c.is_alphanumeric(), "").to_lowercase();
    let written = letters(keyword);

    let near = CHECKED.split(' ').filter_map(|known| {
        // Short keywords are one edit away from ordinary words, such as `note`.
        let edits_max = (known.len() / 4).min(2) + usize::from(written == "property");
        let edits = (written.len().abs_diff(known.len()) <= 3)
            .then(|| strsim::osa_distance(&written, &letters(known)))?;
        (edits <= edits_max).then_some((edits, known))
    });
    near.min().map(|(_, known)| known)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::TypeSchema;

    #[test]
    fn annotations_of_other_tools_are_kept_and_add_no_rule() {
        let plain = TypeSchema::new(json!({"type": "object"})).unwrap();
        let annotated = json!({
            "type": "object", "x-type": {"type": 1}, "example": {"type": "a"}, "note": "n",
            "markdownDescription": "*", "owner": "shop", "id": "order", "nullable": false,
        });
        let schema = TypeSchema::new(annotated.clone()).unwrap();
        assert_eq!((schema.rules(), schema.as_json()), (plain.rules(), &annotated));
    }

    #[test]
    fn a_keyword_that_was_meant_as_a_check_is_rejected() {
        for (schema, advice) in [
            (json!({"requierd": ["a"]}), "did you mean `required`"),
            (json!({"min_length": 1}), "did you mean `minLength`"),
            (json!({"Type ": "object"}), "did you mean `type`"),
            (json!({"ref": "#"}), "did you mean `$ref`"),
            (json!({"property": {}}), "did you mean `properties`"),
            (json!({"max": 3}), "`maximum`"),
            (json!({"type": "object", "amount": {"type": "number"}}), "under `properties`"),
            (json!({"type": "object", "id": {"type": "integer"}}), "under `properties`"),
            (json!({"type": "object", "amount": {"minimum": 0}}), "under `properties`"),
            (json!({"id": 123, "title": "x", "metadata": {}}), "checks nothing"),
            (json!({"id": 7, "amount": 12}), "checks nothing"),
            (json!({"nullable": "yes"}), "true or false"),
            (json!({"exclusiveMinimum": true}), "needs `minimum`"),
        ] {
            let message = TypeSchema::new(schema).unwrap_err().to_string();
            assert!(message.contains(advice), "{message}");
        }
    }
}
