//! Compiles schema keywords into rules.
//!
//! Every keyword is compiled, accepted as an annotation, or rejected with its location.

mod fields;
mod items;

use std::cell::Cell;

use serde_json::{Map, Value};

use super::format::{self, Format};
use super::path::{any, equals, quoted, satisfied};
use super::{Measured, Rule, keywords};
use crate::Invalid;

/// The maximum nesting depth of a schema.
const DEPTH_MAX: usize = 32;
/// The budget for intermediate text in bytes, far above the limit for the final rules. It stops
/// nested references to one subschema from growing exponentially.
const WORK_MAX: usize = 4 * 1024 * 1024;
/// The minimum cost of a subschema.
const WORK_MIN: usize = 64;

/// Where a schema applies.
#[derive(Clone)]
struct Location {
    /// The JSON path of the value, from the root or from the current item of a filter.
    at: String,
    /// A JSON path that yields every value at this location and never raises an error. `None` where
    /// a rule cannot be evaluated independently.
    selector: Option<String>,
    /// The location in the payload, for error messages.
    pointer: String,
    /// The location in the schema, for error messages.
    keyword: String,
    depth: usize,
    /// The references that led here.
    references: Vec<String>,
}

/// Compiles a root schema.
pub(super) fn compile(schema: &Value) -> Result<Vec<Rule>, Invalid> {
    let root = Location {
        at: "$".to_owned(),
        selector: Some("strict $".to_owned()),
        pointer: String::new(),
        keyword: String::new(),
        depth: 0,
        references: Vec::new(),
    };
    let compiler = Compiler { root: schema, rules: Vec::new(), work: &Cell::new(0) };
    let rules = compiler.compile(schema, &root)?;

    let mut members = schema.as_object().into_iter().flatten();
    match members.find(|(name, value)| !keywords::is_known(name, value)) {
        Some((name, _)) if rules.is_empty() => Err(root.error(format!(
            "`{name}` is not a keyword and the schema checks nothing; is this a JSON Schema?"
        ))),
        _ => Ok(rules),
    }
}

struct Compiler<'a> {
    root: &'a Value,
    rules: Vec<Rule>,
    /// The bytes generated so far, across all subschemas.
    work: &'a Cell<usize>,
}

impl Location {
    fn error(&self, problem: impl std::fmt::Display) -> Invalid {
        let loc = if self.keyword.is_empty() { "/" } else { &self.keyword };
        Invalid::new("schema", format!("{loc}: {problem}"))
    }

    fn child(&self, keyword: &str) -> Self {
        Self {
            keyword: format!("{}/{keyword}", self.keyword),
            depth: self.depth + 1,
            ..self.clone()
        }
    }

    fn property(&self, name: &str) -> Self {
        let key = quoted(name);
        Self {
            at: format!("{}.{key}", self.at),
            selector: self
                .selector
                .as_ref()
                .map(|selector| format!("{selector} ? (exists(@.{key})).{key}")),
            pointer: format!("{}/{name}", self.pointer),
            ..self.child(&format!("properties/{name}"))
        }
    }

    /// Returns the location of a filter's current value.
    fn filtered(&self, keyword: &str, at: &str, selector: Option<String>) -> Self {
        let pointer = format!("{}/*", self.pointer);
        Self { at: at.to_owned(), selector, pointer, ..self.child(keyword) }
    }

    /// Returns the location of an item listed in `prefixItems`.
    fn item(&self, number: usize) -> Self {
        let longer = format!("@.type() == \"array\" && @.size() > {number}");
        Self {
            at: format!("{}[{number}]", self.at),
            selector: self
                .selector
                .as_ref()
                .map(|selector| format!("{selector} ? ({longer})[{number}]")),
            pointer: format!("{}/{number}", self.pointer),
            ..self.child(&format!("prefixItems/{number}"))
        }
    }

    /// Returns a nested location whose rules are only evaluated as part of a larger predicate.
    fn inner(&self, keyword: &str) -> Self {
        Self { selector: None, ..self.child(keyword) }
    }
}

impl Compiler<'_> {
    fn compile(mut self, schema: &Value, loc: &Location) -> Result<Vec<Rule>, Invalid> {
        self.add(schema, loc)?;
        Ok(self.rules)
    }

    /// Creates a compiler for a subschema that shares this compiler's budget.
    fn subcompiler(&self) -> Self {
        Compiler { root: self.root, rules: Vec::new(), work: self.work }
    }

    /// Builds a predicate that is true if the payload violates `schema`.
    fn violation(&self, schema: &Value, loc: &Location) -> Result<String, Invalid> {
        let rules = self.subcompiler().compile(schema, loc)?;
        let violation = any(&rules.into_iter().map(|rule| rule.path).collect::<Vec<_>>());
        self.charge(violation.len(), loc)?;
        Ok(violation)
    }

    fn rule(&mut self, loc: &Location, must: impl Into<String>, path: String) {
        let at = loc.pointer.clone();
        let must = must.into();
        self.push(Rule { at, must, path, length: None, of: Measured::Text });
    }

    /// Adds a rule. Its cost is checked against the budget at the next subschema.
    fn push(&mut self, rule: Rule) {
        self.work.set(self.work.get().saturating_add(rule.path.len()));
        self.rules.push(rule);
    }

    /// Charges generated text to the budget, and fails if the budget is exceeded.
    fn charge(&self, bytes: usize, loc: &Location) -> Result<(), Invalid> {
        self.work.set(self.work.get().saturating_add(bytes));
        if self.work.get() > WORK_MAX {
            Err(loc.error("the schema is too large once expanded"))
        } else {
            Ok(())
        }
    }

    fn add(&mut self, schema: &Value, loc: &Location) -> Result<(), Invalid> {
        if loc.depth > DEPTH_MAX {
            return Err(loc.error("schemas are nested too deeply"));
        }
        self.charge(WORK_MIN, loc)?;

        let keywords = match schema {
            Value::Bool(true) => return Ok(()),
            Value::Bool(false) => {
                self.rule(loc, "not be present", format!("exists({})", loc.at));
                return Ok(());
            }
            Value::Object(keywords) => keywords,
            _ => return Err(loc.error("must be an object, true or false")),
        };

        let first = self.rules.len();
        for (keyword, value) in keywords {
            self.keyword(keyword, value, keywords, loc)?;
        }
        match keywords.get("nullable") {
            Some(Value::Bool(true)) => self.allow_null(first, loc),
            _ => Ok(()),
        }
    }

    /// Exempts null from the rules from `first` on. Rules that measure never apply to null.
    fn allow_null(&mut self, first: usize, loc: &Location) -> Result<(), Invalid> {
        let guard = format!("{}.type() != \"null\"", loc.at);
        self.charge(guard.len().saturating_mul(self.rules.len() - first), loc)?;
        for rule in self.rules[first..].iter_mut().filter(|rule| rule.length.is_none()) {
            rule.path = format!("{guard} && ({})", rule.path);
        }
        Ok(())
    }

    fn keyword(
        &mut self,
        keyword: &str,
        value: &Value,
        all: &Map<String, Value>,
        loc: &Location,
    ) -> Result<(), Invalid> {
        match keyword {
            // An empty list allows no value, but the value may still be absent.
            "enum" | "type" if value.as_array().is_some_and(Vec::is_empty) => {
                self.add(&Value::Bool(false), loc)
            }
            "type" => self.kind(value, loc),
            "enum" | "const" => self.values(keyword, value, loc),
            "properties" | "required" | "dependentRequired" | "dependentSchemas"
            | "dependencies" => self.fields(keyword, value, loc),
            "items" | "prefixItems" | "contains" => self.items(keyword, value, all, loc),
            "additionalProperties" | "patternProperties" | "propertyNames" => {
                self.other_fields(keyword, value, all, loc)
            }
            // In OpenAPI 3.0 and draft 4 these are switches beside `minimum` and `maximum`.
            "exclusiveMinimum" | "exclusiveMaximum" if *value == false => Ok(()),
            "exclusiveMinimum" | "exclusiveMaximum" if *value == true => {
                let bound = if keyword == "exclusiveMinimum" { "minimum" } else { "maximum" };
                let missing = || loc.error(format!("`{keyword}: true` needs `{bound}`"));
                self.number(keyword, all.get(bound).ok_or_else(missing)?, loc)
            }
            "minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum" | "multipleOf" => {
                self.number(keyword, value, loc)
            }
            "minItems" | "maxItems" | "minLength" | "maxLength" => self.size(keyword, value, loc),
            "minProperties" | "maxProperties" | "uniqueItems" => self.measure(keyword, value, loc),
            "minContains" | "maxContains" => self.count_contained(keyword, value, loc),
            "format" => self.format(value, loc),
            "pattern" => {
                let pattern =
                    value.as_str().ok_or_else(|| loc.error("`pattern` must be a string"))?;
                let path = format!("!({} like_regex {})", loc.at, quoted(pattern));
                self.rule(loc, format!("match {pattern}"), path);
                Ok(())
            }
            "allOf" | "anyOf" | "oneOf" | "not" | "if" => self.combined(keyword, value, all, loc),
            // These are compiled with `if`, and have no effect without it.
            "then" | "else" => Ok(()),
            "$ref" => self.reference(value, loc),
            "nullable" if !value.is_boolean() => Err(loc.error("`nullable` must be true or false")),
            _ => keywords::check_annotation(keyword, value).map_err(|error| loc.error(error)),
        }
    }

    fn kind(&mut self, value: &Value, loc: &Location) -> Result<(), Invalid> {
        let one = [value.clone()];
        let names = value.as_array().map_or(&one[..], Vec::as_slice);
        let at = &loc.at;
        let kinds = names.iter().map(|name| match name.as_str() {
            Some("integer") => Ok(format!("({at}.type() == \"number\" && {at}.floor() == {at})")),
            Some(kind @ ("string" | "number" | "boolean" | "null" | "object" | "array")) => {
                Ok(format!("{at}.type() == \"{kind}\""))
            }
            Some(other) => Err(loc.error(format!("`{other}` is not a JSON Schema type"))),
            None => Err(loc.error("`type` must be a string or an array of strings")),
        });
        let kinds = kinds.collect::<Result<Vec<_>, _>>()?;

        let named: Vec<&str> = names.iter().filter_map(Value::as_str).collect();
        self.rule(loc, format!("be {}", named.join(" or ")), format!("!({})", any(&kinds)));
        Ok(())
    }

    fn values(&mut self, keyword: &str, value: &Value, loc: &Location) -> Result<(), Invalid> {
        let one = [value.clone()];
        let values = match (keyword, value) {
            ("const", _) => &one[..],
            (_, Value::Array(values)) => values.as_slice(),
            _ => return Err(loc.error("`enum` must be an array")),
        };

        let same: Vec<String> = values.iter().map(|value| equals(&loc.at, value)).collect();
        let labels: Vec<String> = values.iter().map(Value::to_string).collect();
        self.rule(loc, format!("be {}", labels.join(" or ")), format!("!({})", any(&same)));
        Ok(())
    }

    fn format(&mut self, value: &Value, loc: &Location) -> Result<(), Invalid> {
        let at = &loc.at;
        let name = value.as_str().ok_or_else(|| loc.error("`format` must be a string"))?;
        let path = match format::look_up(name) {
            Format::Pattern(pattern) => format!("!({at} like_regex {})", quoted(&pattern)),
            Format::Range(min, max) => format!("{at} < {min} || {at} > {max}"),
            Format::Annotation => return Ok(()),
            Format::Unchecked => {
                let problem = format!("the format `{name}` is not checked by Postrider");
                return Err(loc.error(format!("{problem}; mention it in `description`")));
            }
        };

        self.rule(loc, format!("have the format {name}"), path);
        Ok(())
    }

    fn number(&mut self, keyword: &str, value: &Value, loc: &Location) -> Result<(), Invalid> {
        if !value.is_number() {
            return Err(loc.error(format!("`{keyword}` must be a number")));
        }
        let at = &loc.at;

        let (path, must) = match keyword {
            "minimum" => (format!("{at} < {value}"), "be at least"),
            "maximum" => (format!("{at} > {value}"), "be at most"),
            "exclusiveMinimum" => (format!("{at} <= {value}"), "be above"),
            "exclusiveMaximum" => (format!("{at} >= {value}"), "be below"),
            _ if value.as_f64().is_some_and(|number| number > 0.0) => {
                (format!("({at} % {value}) != 0"), "be a multiple of")
            }
            _ => return Err(loc.error("`multipleOf` must be above zero")),
        };

        self.rule(loc, format!("{must} {value}"), path);
        Ok(())
    }

    fn combined(
        &mut self,
        keyword: &str,
        value: &Value,
        all: &Map<String, Value>,
        loc: &Location,
    ) -> Result<(), Invalid> {
        match keyword {
            "not" => {
                let path = satisfied(&loc.at, &self.violation(value, &loc.inner(keyword))?);
                self.rule(loc, "not match the `not` schema", path);
                Ok(())
            }
            "if" => self.conditional(value, all, loc),
            _ => self.list_of_schemas(keyword, value, loc),
        }
    }

    /// Compiles `if`, together with the `then` and `else` among `all` keywords beside it.
    fn conditional(
        &mut self,
        condition: &Value,
        all: &Map<String, Value>,
        loc: &Location,
    ) -> Result<(), Invalid> {
        let if_violation = self.violation(condition, &loc.inner("if"))?;
        let branches =
            [("then", satisfied(&loc.at, &if_violation)), ("else", format!("({if_violation})"))];

        for (name, applies) in branches {
            let Some(schema) = all.get(name) else { continue };
            let violation = self.violation(schema, &loc.inner(name))?;
            self.rule(
                loc,
                format!("match the `{name}` schema"),
                format!("{applies} && ({violation})"),
            );
        }
        Ok(())
    }

    /// Compiles `allOf`, `anyOf` or `oneOf`.
    fn list_of_schemas(
        &mut self,
        keyword: &str,
        value: &Value,
        loc: &Location,
    ) -> Result<(), Invalid> {
        let schemas = value.as_array().filter(|schemas| !schemas.is_empty());
        let schemas =
            schemas.ok_or_else(|| loc.error(format!("`{keyword}` must be a non-empty array")))?;
        if keyword == "allOf" {
            return schemas.iter().try_for_each(|schema| self.add(schema, &loc.child(keyword)));
        }

        let at = &loc.at;
        let inner = loc.inner(keyword);
        let violation = schemas.iter().map(|schema| self.violation(schema, &inner));
        let violation = violation.collect::<Result<Vec<_>, _>>()?;
        let none = violation.iter().map(|one| format!("({one})")).collect::<Vec<_>>().join(" && ");
        self.rule(loc, format!("match one of the `{keyword}` schemas"), none);

        if keyword == "oneOf" {
            for (index, first) in violation.iter().enumerate() {
                self.charge(WORK_MIN, loc)?;
                for second in &violation[index + 1..] {
                    let both = format!("{} && {}", satisfied(at, first), satisfied(at, second));
                    self.rule(loc, "match only one of the `oneOf` schemas", both);
                }
            }
        }
        Ok(())
    }

    fn reference(&mut self, value: &Value, loc: &Location) -> Result<(), Invalid> {
        let name = value.as_str().unwrap_or_default();
        let found = name.strip_prefix('#').and_then(|pointer| self.root.pointer(pointer));
        let found = found
            .ok_or_else(|| loc.error(format!("`$ref` {value} was not found within the schema")))?;

        if loc.references.iter().any(|before| before == name) {
            return Err(loc.error(format!("`{name}` contains itself")));
        }

        let mut child = loc.child("$ref");
        child.references.push(name.to_owned());
        self.add(&found.clone(), &child)
    }
}

fn parse_count(keyword: &str, value: &Value, loc: &Location) -> Result<u32, Invalid> {
    // JSON Schema counts `40.0` as an integer, and Rust prints it as one.
    let count = value.as_f64().and_then(|count| count.to_string().parse::<u32>().ok());
    let count = count.filter(|count| *count < u32::MAX / 4);
    count.ok_or_else(|| loc.error(format!("`{keyword}` must be a whole number")))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_count_may_be_written_with_a_fraction_of_zero() {
        let schema =
            |length: f64| crate::TypeSchema::new(serde_json::json!({ "maxLength": length }));
        assert!(schema(40.0).is_ok() && schema(40.5).is_err() && schema(-1.0).is_err());
    }
}
