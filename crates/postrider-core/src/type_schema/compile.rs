//! From keywords to rules.
//!
//! How it fails: [`Invalid`] with the place in the schema. Invariant: every keyword is either
//! compiled, an annotation, or refused.

mod fields;
mod items;

use std::cell::Cell;

use serde_json::{Map, Value};

use super::format::{self, Known};
use super::path::{any, holds, is, quoted};
use super::{Measured, Rule, keywords};
use crate::Invalid;

/// How deep schemas may be within each other.
const DEPTH_MAX: usize = 32;
/// How much text may be made on the way to the rules, in bytes: many times what may be left of it.
/// References to the same part, one within the other, would double it with each.
const WORK_MAX: usize = 4 * 1024 * 1024;
/// The least that a part of a schema costs.
const WORK_MIN: usize = 64;

/// Where a schema applies.
#[derive(Clone)]
struct Place {
    /// In the data, as a JSON path from the root or from the item of a filter.
    at: String,
    /// The same such that it yields every value there and no error; none where a rule cannot stand
    /// by itself.
    texts: Option<String>,
    /// In the data, for people.
    pointer: String,
    /// In the schema, for people.
    keyword: String,
    depth: usize,
    /// The references that led here.
    references: Vec<String>,
}

/// The rules of a whole schema.
pub(super) fn compile(schema: &Value) -> Result<Vec<Rule>, Invalid> {
    let root = Place {
        at: "$".to_owned(),
        texts: Some("strict $".to_owned()),
        pointer: String::new(),
        keyword: String::new(),
        depth: 0,
        references: Vec::new(),
    };
    let compiler = Compiler { root: schema, rules: Vec::new(), work: &Cell::new(0) };
    let rules = compiler.whole(schema, &root)?;
    let mut members = schema.as_object().into_iter().flatten();
    match members.find(|(name, value)| !keywords::is_known(name, value)) {
        Some((name, _)) if rules.is_empty() => Err(root.refused(format!(
            "`{name}` is not a keyword and the schema checks nothing; is this a JSON Schema?"
        ))),
        _ => Ok(rules),
    }
}

struct Compiler<'a> {
    root: &'a Value,
    rules: Vec<Rule>,
    /// How much text was made so far, for all parts of the schema together.
    work: &'a Cell<usize>,
}

impl Place {
    fn refused(&self, problem: impl std::fmt::Display) -> Invalid {
        let place = if self.keyword.is_empty() { "/" } else { &self.keyword };
        Invalid::new("schema", format!("{place}: {problem}"))
    }

    fn below(&self, keyword: &str) -> Self {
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
            texts: self.texts.as_ref().map(|texts| format!("{texts} ? (exists(@.{key})).{key}")),
            pointer: format!("{}/{name}", self.pointer),
            ..self.below(&format!("properties/{name}"))
        }
    }

    /// The value that a filter looks at.
    fn filtered(&self, keyword: &str, at: &str, texts: Option<String>) -> Self {
        let pointer = format!("{}/*", self.pointer);
        Self { at: at.to_owned(), texts, pointer, ..self.below(keyword) }
    }

    /// An item of a list that has a schema of its own.
    fn item(&self, number: usize) -> Self {
        let longer = format!("@.type() == \"array\" && @.size() > {number}");
        Self {
            at: format!("{}[{number}]", self.at),
            texts: self.texts.as_ref().map(|texts| format!("{texts} ? ({longer})[{number}]")),
            pointer: format!("{}/{number}", self.pointer),
            ..self.below(&format!("prefixItems/{number}"))
        }
    }

    /// Where no rule stands by itself.
    fn inner(&self, keyword: &str) -> Self {
        Self { texts: None, ..self.below(keyword) }
    }
}

impl Compiler<'_> {
    fn whole(mut self, schema: &Value, place: &Place) -> Result<Vec<Rule>, Invalid> {
        self.add(schema, place)?;
        Ok(self.rules)
    }

    /// The same for a part that is compiled by itself.
    fn part(&self) -> Self {
        Compiler { root: self.root, rules: Vec::new(), work: self.work }
    }

    /// A predicate that is true when the data break `schema`.
    fn broken(&self, schema: &Value, place: &Place) -> Result<String, Invalid> {
        let rules = self.part().whole(schema, place)?;
        let broken = any(&rules.into_iter().map(|rule| rule.path).collect::<Vec<_>>());
        self.did(broken.len(), place)?;
        Ok(broken)
    }

    fn rule(&mut self, place: &Place, must: impl Into<String>, path: String) {
        let (at, must) = (place.pointer.clone(), must.into());
        self.push(Rule { at, must, path, length: None, of: Measured::Text });
    }

    /// Adds a rule. What it costs is judged with the next part.
    fn push(&mut self, rule: Rule) {
        self.work.set(self.work.get().saturating_add(rule.path.len()));
        self.rules.push(rule);
    }

    /// Counts text that was made, and refuses a schema that makes too much of it.
    fn did(&self, bytes: usize, place: &Place) -> Result<(), Invalid> {
        self.work.set(self.work.get().saturating_add(bytes));
        match self.work.get() > WORK_MAX {
            true => Err(place.refused("the schema gets too large once its parts are put together")),
            false => Ok(()),
        }
    }

    fn add(&mut self, schema: &Value, place: &Place) -> Result<(), Invalid> {
        if place.depth > DEPTH_MAX {
            return Err(place.refused("schemas are within each other too deep"));
        }
        self.did(WORK_MIN, place)?;
        let keywords = match schema {
            Value::Bool(true) => return Ok(()),
            Value::Bool(false) => {
                self.rule(place, "not be there", format!("exists({})", place.at));
                return Ok(());
            }
            Value::Object(keywords) => keywords,
            _ => return Err(place.refused("is no object, true or false")),
        };
        let first = self.rules.len();
        for (keyword, value) in keywords {
            self.keyword(keyword, value, keywords, place)?;
        }
        match keywords.get("nullable") {
            Some(Value::Bool(true)) => self.allow_null(first, place),
            _ => Ok(()),
        }
    }

    /// Exempts null from the rules from `first` on. Rules that measure never apply to null.
    fn allow_null(&mut self, first: usize, place: &Place) -> Result<(), Invalid> {
        let guard = format!("{}.type() != \"null\"", place.at);
        self.did(guard.len().saturating_mul(self.rules.len() - first), place)?;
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
        place: &Place,
    ) -> Result<(), Invalid> {
        match keyword {
            // An empty list allows no value, but the value may still be absent.
            "enum" | "type" if value.as_array().is_some_and(Vec::is_empty) => {
                self.add(&Value::Bool(false), place)
            }
            "type" => self.kind(value, place),
            "enum" | "const" => self.values(keyword, value, place),
            "properties" | "required" | "dependentRequired" | "dependentSchemas"
            | "dependencies" => self.fields(keyword, value, place),
            "items" | "prefixItems" | "contains" => self.items(keyword, value, all, place),
            "additionalProperties" | "patternProperties" | "propertyNames" => {
                self.other_fields(keyword, value, all, place)
            }
            // In OpenAPI 3.0 and draft 4 these are switches beside `minimum` and `maximum`.
            "exclusiveMinimum" | "exclusiveMaximum" if *value == false => Ok(()),
            "exclusiveMinimum" | "exclusiveMaximum" if *value == true => {
                let bound = if keyword == "exclusiveMinimum" { "minimum" } else { "maximum" };
                let missing = || place.refused(format!("`{keyword}: true` needs `{bound}`"));
                self.number(keyword, all.get(bound).ok_or_else(missing)?, place)
            }
            "minimum" | "maximum" | "exclusiveMinimum" | "exclusiveMaximum" | "multipleOf" => {
                self.number(keyword, value, place)
            }
            "minItems" | "maxItems" | "minLength" | "maxLength" => self.size(keyword, value, place),
            "minProperties" | "maxProperties" | "uniqueItems" => {
                self.measure(keyword, value, place)
            }
            "minContains" | "maxContains" => self.count_contained(keyword, value, place),
            "format" => self.format(value, place),
            "pattern" => {
                let pattern =
                    value.as_str().ok_or_else(|| place.refused("`pattern` is no text"))?;
                let path = format!("!({} like_regex {})", place.at, quoted(pattern));
                self.rule(place, format!("match {pattern}"), path);
                Ok(())
            }
            "allOf" | "anyOf" | "oneOf" | "not" | "if" => self.combined(keyword, value, all, place),
            // Only `if` makes these count.
            "then" | "else" => Ok(()),
            "$ref" => self.reference(value, place),
            "nullable" if !value.is_boolean() => {
                Err(place.refused("`nullable` must be true or false"))
            }
            _ => keywords::check_annotation(keyword, value).map_err(|error| place.refused(error)),
        }
    }

    fn kind(&mut self, value: &Value, place: &Place) -> Result<(), Invalid> {
        let one = [value.clone()];
        let names = value.as_array().map_or(&one[..], Vec::as_slice);
        let at = &place.at;
        let kinds = names.iter().map(|name| match name.as_str() {
            Some("integer") => Ok(format!("({at}.type() == \"number\" && {at}.floor() == {at})")),
            Some(kind @ ("string" | "number" | "boolean" | "null" | "object" | "array")) => {
                Ok(format!("{at}.type() == \"{kind}\""))
            }
            Some(other) => Err(place.refused(format!("`{other}` is no type"))),
            None => Err(place.refused("`type` is no text or list of texts")),
        });
        let kinds = kinds.collect::<Result<Vec<_>, _>>()?;
        let named: Vec<&str> = names.iter().filter_map(Value::as_str).collect();
        self.rule(place, format!("be {}", named.join(" or ")), format!("!({})", any(&kinds)));
        Ok(())
    }

    fn values(&mut self, keyword: &str, value: &Value, place: &Place) -> Result<(), Invalid> {
        let one = [value.clone()];
        let values = match (keyword, value) {
            ("const", _) => &one[..],
            (_, Value::Array(values)) => values.as_slice(),
            _ => return Err(place.refused("`enum` is no list")),
        };
        let same: Vec<String> = values.iter().map(|value| is(&place.at, value)).collect();
        let told: Vec<String> = values.iter().map(Value::to_string).collect();
        self.rule(place, format!("be {}", told.join(" or ")), format!("!({})", any(&same)));
        Ok(())
    }

    fn format(&mut self, value: &Value, place: &Place) -> Result<(), Invalid> {
        let at = &place.at;
        let name = value.as_str().ok_or_else(|| place.refused("`format` is no text"))?;
        let path = match format::known(name) {
            Known::Texts(pattern) => format!("!({at} like_regex {})", quoted(&pattern)),
            Known::Numbers(least, most) => format!("{at} < {least} || {at} > {most}"),
            Known::Annotation => return Ok(()),
            Known::Unchecked => {
                let problem = format!("the format `{name}` is not checked by Postrider");
                return Err(place.refused(format!("{problem}, say it in `description`")));
            }
        };
        self.rule(place, format!("be a text or number of the format {name}"), path);
        Ok(())
    }

    fn number(&mut self, keyword: &str, value: &Value, place: &Place) -> Result<(), Invalid> {
        if !value.is_number() {
            return Err(place.refused(format!("`{keyword}` is no number")));
        }
        let at = &place.at;
        let (path, must) = match keyword {
            "minimum" => (format!("{at} < {value}"), "be at least"),
            "maximum" => (format!("{at} > {value}"), "be at most"),
            "exclusiveMinimum" => (format!("{at} <= {value}"), "be above"),
            "exclusiveMaximum" => (format!("{at} >= {value}"), "be below"),
            _ if value.as_f64().is_some_and(|number| number > 0.0) => {
                (format!("({at} % {value}) != 0"), "be a multiple of")
            }
            _ => return Err(place.refused("`multipleOf` is not above zero")),
        };
        self.rule(place, format!("{must} {value}"), path);
        Ok(())
    }

    fn combined(
        &mut self,
        keyword: &str,
        value: &Value,
        all: &Map<String, Value>,
        place: &Place,
    ) -> Result<(), Invalid> {
        let at = &place.at;
        let inner = place.inner(keyword);
        if keyword == "not" {
            let path = holds(at, &self.broken(value, &inner)?);
            self.rule(place, "not be as `not` says", path);
            return Ok(());
        }
        if keyword == "if" {
            let asked = self.broken(value, &inner)?;
            for (name, applies) in [("then", holds(at, &asked)), ("else", format!("({asked})"))] {
                let Some(schema) = all.get(name) else { continue };
                let broken = self.broken(schema, &place.inner(name))?;
                self.rule(
                    place,
                    format!("be as `{name}` says"),
                    format!("{applies} && ({broken})"),
                );
            }
            return Ok(());
        }
        let schemas = value.as_array().filter(|schemas| !schemas.is_empty());
        let schemas = schemas.ok_or_else(|| place.refused(format!("`{keyword}` is no list")))?;
        if keyword == "allOf" {
            return schemas.iter().try_for_each(|schema| self.add(schema, &place.below(keyword)));
        }
        let broken = schemas.iter().map(|schema| self.broken(schema, &inner));
        let broken = broken.collect::<Result<Vec<_>, _>>()?;
        let none = broken.iter().map(|one| format!("({one})")).collect::<Vec<_>>().join(" && ");
        self.rule(place, format!("be as one of `{keyword}` says"), none);
        if keyword == "oneOf" {
            for (place_of_first, first) in broken.iter().enumerate() {
                self.did(WORK_MIN, place)?;
                for second in &broken[place_of_first + 1..] {
                    let both = format!("{} && {}", holds(at, first), holds(at, second));
                    self.rule(place, "be as only one of `oneOf` says", both);
                }
            }
        }
        Ok(())
    }

    fn reference(&mut self, value: &Value, place: &Place) -> Result<(), Invalid> {
        let name = value.as_str().unwrap_or_default();
        let found = name.strip_prefix('#').and_then(|pointer| self.root.pointer(pointer));
        let found = found.ok_or_else(|| {
            place.refused(format!("`$ref` {value} leads to nothing within the schema"))
        })?;
        if place.references.iter().any(|before| before == name) {
            return Err(place.refused(format!("`{name}` contains itself")));
        }
        let mut below = place.below("$ref");
        below.references.push(name.to_owned());
        self.add(&found.clone(), &below)
    }
}

fn whole(keyword: &str, value: &Value, place: &Place) -> Result<u32, Invalid> {
    let count = value.as_u64().and_then(|count| u32::try_from(count).ok());
    let count = count.filter(|count| *count < u32::MAX / 4);
    count.ok_or_else(|| place.refused(format!("`{keyword}` is no whole number")))
}
