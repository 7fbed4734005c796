//! Enforces the limits that the OpenAPI document declares for the input of an operation.
//!
//! The limits are read from the document, so the declared ones and the enforced ones cannot differ.
//! Lengths count bytes. The library checks two kinds, because they depend on the database: those of
//! payloads, and those that an older, stored value may exceed.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::{LazyLock, OnceLock};

use axum::http::Extensions;
use serde::de::{DeserializeSeed, Error, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_json::value::RawValue;

use crate::Problem;

/// The OpenAPI document, as JSON.
pub(crate) const DOCUMENT: &str = include_str!("../openapi.json");

/// The limit of a string that has a fixed form or fixed values, such as a time or a state.
pub(crate) const WORD_BYTES_MAX: usize = 255;
/// Marks a `maxLength` that does not apply to a value that is already stored.
pub(crate) const UNLESS_STORED: &str = "x-unless-stored";

type Unparsed = BTreeMap<&'static str, &'static RawValue>;

/// The document. Only the parts that a request needs are parsed.
#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'static"))]
struct Document {
    paths: BTreeMap<&'static str, Unparsed>,
    components: Components,
}

#[derive(Deserialize)]
#[serde(bound(deserialize = "'de: 'static"))]
struct Components {
    schemas: Unparsed,
}

/// Why the document can be read, and has every operation.
const TESTED: &str = "tests compare the checked-in document with the routes";

static PARTS: LazyLock<Document> = LazyLock::new(|| serde_json::from_str(DOCUMENT).expect(TESTED));

fn parsed(part: Option<&&RawValue>) -> Value {
    part.and_then(|part| part.get().parse().ok()).unwrap_or_default()
}

/// An operation of the API. Its route puts it into the extensions of each request.
pub(crate) struct Operation {
    pub(crate) method: &'static str,
    /// The path below `/v1`.
    pub(crate) path: &'static str,
    input: OnceLock<Input>,
}

struct Input {
    parameters: BTreeMap<String, Limits>,
    body: Limits,
}

impl Operation {
    pub(crate) const fn new(method: &'static str, path: &'static str) -> Self {
        Self { method, path, input: OnceLock::new() }
    }

    /// Returns the operation of a request, or `None` for a page.
    pub(crate) fn of(request: &Extensions) -> Option<&'static Self> {
        request.get().copied()
    }

    fn input(&self) -> &Input {
        self.input.get_or_init(|| {
            let methods = PARTS.paths.get(format!("/v1{}", self.path).as_str());
            let method = self.method.to_lowercase();
            let operation = parsed(methods.and_then(|methods| methods.get(method.as_str())));

            let parameters = operation["parameters"].as_array().into_iter().flatten();
            let parameters = parameters.filter_map(|parameter| {
                Some((parameter["name"].as_str()?.to_owned(), Limits::of(&parameter["schema"])))
            });
            let body = &operation["requestBody"]["content"]["application/json"]["schema"];
            Input { parameters: parameters.collect(), body: Limits::of(body) }
        })
    }

    /// Checks a parameter of the path or the query.
    pub(super) fn check_parameter(&self, name: &str, value: &str) -> Result<(), Problem> {
        let bytes_max = self.input().parameters.get(name).and_then(|limits| limits.bytes_max);
        match excess_length(value, bytes_max) {
            Some(excess) => Err(Location::Root(name).problem(&excess)),
            None => Ok(()),
        }
    }

    /// Checks a JSON body, without keeping any of it in memory.
    pub(super) fn check_body(&self, body: &str) -> Result<(), Refusal> {
        // A body that is a list is named after its resource, such as `events`.
        let resource = self.path.split('/').nth(1).unwrap_or("body");
        let excess = Cell::new(None);
        let check = Check {
            limits: &self.input().body,
            location: &Location::Root(resource),
            excess: &excess,
        };

        let checked = check.deserialize(&mut serde_json::Deserializer::from_str(body));
        checked.map_err(|error| excess.take().map_or(Refusal::Malformed(error), Refusal::Excess))
    }
}

/// Why a body did not pass the check.
pub(super) enum Refusal {
    /// A value is over its limit.
    Excess(Problem),
    /// The body does not have the declared form, so it could not be checked to its end.
    Malformed(serde_json::Error),
}

/// The limits of a value and of its parts.
#[derive(Default)]
struct Limits {
    /// For a string.
    bytes_max: Option<usize>,
    /// For a list or a map.
    entries_max: Option<usize>,
    /// For each name in a map.
    name_bytes_max: Option<usize>,
    /// For each item of a list, or each value of a map.
    entry: Option<Box<Self>>,
    fields: BTreeMap<String, Self>,
}

impl Limits {
    fn of(schema: &Value) -> Self {
        let mut limits = Self::default();
        limits.add(schema);
        limits
    }

    /// Adds the limits of a schema, of the one that it refers to, and of its alternatives.
    fn add(&mut self, schema: &Value) {
        if let Some((_, name)) = schema["$ref"].as_str().and_then(|name| name.rsplit_once('/')) {
            self.add(&parsed(PARTS.components.schemas.get(name)));
        }
        for keyword in ["allOf", "anyOf", "oneOf"] {
            schema[keyword].as_array().into_iter().flatten().for_each(|part| self.add(part));
        }

        let number = |value: &Value| usize::try_from(value.as_u64()?).ok();
        let is_word = schema["enum"].is_array()
            || matches!(schema["format"].as_str(), Some("uuid" | "date-time"));
        let bytes_max = number(&schema["maxLength"]).filter(|_| schema[UNLESS_STORED] != true);
        let entries_max = number(&schema["maxItems"]).or(number(&schema["maxProperties"]));
        self.bytes_max = self.bytes_max.max(bytes_max.or(is_word.then_some(WORD_BYTES_MAX)));
        self.entries_max = self.entries_max.max(entries_max);
        self.name_bytes_max =
            self.name_bytes_max.max(number(&schema["propertyNames"]["maxLength"]));

        for entry in [&schema["items"], &schema["additionalProperties"]] {
            if entry.is_object() {
                self.entry.get_or_insert_default().add(entry);
            }
        }
        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            self.fields.entry(name.clone()).or_default().add(field);
        }
    }

    fn is_empty(&self) -> bool {
        self.bytes_max.is_none() && self.entry.is_none() && self.fields.is_empty()
    }
}

fn excess_length(text: &str, bytes_max: Option<usize>) -> Option<String> {
    let bytes_max = bytes_max.filter(|bytes_max| text.len() > *bytes_max)?;
    Some(format!("is {} bytes long; the limit is {bytes_max}", text.len()))
}

/// Where a value is in a request.
enum Location<'a> {
    /// A parameter, or the body.
    Root(&'a str),
    Field(&'a Self, &'a str),
    Item(&'a Self, usize),
}

impl Location<'_> {
    /// Returns the innermost name.
    fn field(&self) -> &str {
        match self {
            Self::Root(name) | Self::Field(_, name) => name,
            Self::Item(list, _) => list.field(),
        }
    }

    fn problem(&self, excess: &str) -> Problem {
        let location = self.to_string();
        Problem::invalid(self.field(), format!("{location}: {excess}")).at(&location)
    }
}

impl fmt::Display for Location<'_> {
    /// Writes a path such as `[2].subject`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Root(name) | Self::Field(Self::Root(_), name) => f.write_str(name),
            Self::Field(object, name) => write!(f, "{object}.{name}"),
            Self::Item(Self::Root(_), index) => write!(f, "[{index}]"),
            Self::Item(list, index) => write!(f, "{list}[{index}]"),
        }
    }
}

/// Checks one value while it is read.
#[derive(Clone, Copy)]
struct Check<'a> {
    limits: &'a Limits,
    location: &'a Location<'a>,
    /// Carries the problem past the parser, whose errors have only text.
    excess: &'a Cell<Option<Problem>>,
}

impl Check<'_> {
    fn refuse<E: Error>(self, excess: Option<String>) -> Result<(), E> {
        let Some(excess) = excess else { return Ok(()) };
        self.excess.set(Some(self.location.problem(&excess)));
        Err(E::custom(excess))
    }

    fn count<E: Error>(self, entries: usize) -> Result<(), E> {
        let exceeded = self.limits.entries_max.filter(|entries_max| entries > *entries_max);
        self.refuse(exceeded.map(|limit| format!("has too many entries; the limit is {limit}")))
    }
}

impl<'de> DeserializeSeed<'de> for Check<'_> {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, from: D) -> Result<(), D::Error> {
        // A payload is skipped, because its numbers may be too large to parse.
        if self.limits.is_empty() {
            return IgnoredAny::deserialize(from).map(drop);
        }
        from.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Check<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the declared type of `{}`", self.location)
    }

    fn visit_unit<E: Error>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_bool<E: Error>(self, _: bool) -> Result<(), E> {
        Ok(())
    }

    fn visit_i64<E: Error>(self, _: i64) -> Result<(), E> {
        Ok(())
    }

    fn visit_u64<E: Error>(self, _: u64) -> Result<(), E> {
        Ok(())
    }

    fn visit_f64<E: Error>(self, _: f64) -> Result<(), E> {
        Ok(())
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<(), E> {
        self.refuse(excess_length(text, self.limits.bytes_max))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        // serde would read an array as the fields of a struct, past their limits.
        let Some(limits) = self.limits.entry.as_deref() else {
            return Err(Error::custom(format!("`{}` cannot be an array", self.location)));
        };

        for index in 0.. {
            let location = &Location::Item(self.location, index);
            if list.next_element_seed(Check { limits, location, excess: self.excess })?.is_none() {
                break;
            }
            self.count(index + 1)?;
        }
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let mut entries = 0;
        while let Some(name) = map.next_key::<String>()? {
            entries += 1;
            self.count(entries)?;
            let excess = excess_length(&name, self.limits.name_bytes_max);
            self.refuse(excess.map(|excess| format!("a name {excess}")))?;

            if let Some(limits) = self.limits.fields.get(&name) {
                let location = &Location::Field(self.location, &name);
                map.next_value_seed(Check { limits, location, excess: self.excess })?;
            } else if let Some(limits) = self.limits.entry.as_deref() {
                map.next_value_seed(Check {
                    limits,
                    location: self.location,
                    excess: self.excess,
                })?;
            } else {
                map.next_value::<IgnoredAny>()?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(body: &str) -> Option<String> {
        Operation::new("POST", "/events/batch").check_body(body).err().map(|why| match why {
            Refusal::Excess(problem) => problem.detail().to_owned(),
            Refusal::Malformed(error) => error.to_string(),
        })
    }

    #[test]
    fn a_value_at_its_limit_passes_and_lengths_count_bytes() {
        let events = |key: &str| format!(r#"[{{"data": [1e999, "\ud800"]}}, {{"key": "{key}"}}]"#);
        assert_eq!(refusal(&events(&"é".repeat(512))), None);
        let over = refusal(&events(&"é".repeat(513)));
        assert_eq!(over.unwrap(), "[1].key: is 1026 bytes long; the limit is 1024");

        assert_eq!(refusal(&format!("[{}]", vec!["{}"; 10_000].join(","))), None);
    }

    #[test]
    fn fields_cannot_be_sent_as_an_array() {
        assert!(refusal(r#"[["a.b", "subject"]]"#).unwrap().contains("`[0]` cannot be an array"));
    }
}
