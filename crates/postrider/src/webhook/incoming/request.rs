//! Finds values in the headers and the body of a request. Numbers keep their digits.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use postrider_core::{is_storable_json, storable_json};
use postrider_http_client::{HeaderMap, HeaderName};
use serde::de::{Deserializer as _, MapAccess, SeqAccess, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;
use sha2::{Digest as _, Sha256};

/// A form with more fields is kept as bytes, because each field takes far more memory than text.
const FORM_FIELDS_MAX: usize = 100_000;

/// Returns a header, unless it is empty or not ASCII.
pub(super) fn header<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok().filter(|value| !value.is_empty())
}

pub(super) struct Request<'a> {
    pub(super) headers: &'a HeaderMap,
    body: &'a [u8],
    /// The body, if it is JSON or a form. A borrowed one is a part of `body`.
    pub(super) json: Option<Cow<'a, RawValue>>,
}

impl<'a> Request<'a> {
    pub(super) fn new(headers: &'a HeaderMap, body: &'a [u8]) -> Self {
        let is_form = header(headers, "content-type").is_some_and(|kind| {
            kind.to_lowercase().starts_with("application/x-www-form-urlencoded")
        });
        let json = str::from_utf8(body).ok().and_then(json);
        Self { headers, body, json: json.or_else(|| is_form.then(|| form(body))?.map(Cow::Owned)) }
    }

    /// Returns the string, number or boolean at a dotted path of names and indexes.
    pub(super) fn at(&self, path: &str) -> Option<String> {
        let value = path.split('.').try_fold(self.json.as_deref()?, child)?.get();
        match value.as_bytes().first()? {
            b'"' => serde_json::from_str(value).ok().filter(|text: &String| !text.is_empty()),
            b'{' | b'[' | b'n' => None,
            _ => Some(value.to_owned()),
        }
    }
}

/// Parses a body as JSON. A NUL or a lone surrogate, which `jsonb` rejects, is replaced, so that
/// one such character in a user's text does not leave the event without its data.
fn json(text: &str) -> Option<Cow<'_, RawValue>> {
    let text = text.trim_start_matches('\u{feff}');
    if is_storable_json(text) {
        serde_json::from_str(text).ok().map(Cow::Borrowed)
    } else {
        RawValue::from_string(storable_json(text)).ok().map(Cow::Owned)
    }
}

fn child<'a>(parent: &'a RawValue, name: &str) -> Option<&'a RawValue> {
    serde_json::Deserializer::from_str(parent.get()).deserialize_any(Child { name }).ok()?
}

/// Finds a member or an item without listing the others, of which there may be millions.
struct Child<'a> {
    name: &'a str,
}

impl<'de> Visitor<'de> for Child<'_> {
    type Value = Option<&'de RawValue>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object or an array")
    }

    /// If a name is repeated, its last value counts, as in `jsonb`.
    fn visit_map<M: MapAccess<'de>>(self, mut members: M) -> Result<Self::Value, M::Error> {
        let mut found = None;
        while let Some((name, value)) = members.next_entry::<String, &RawValue>()? {
            if name == self.name {
                found = Some(value);
            }
        }
        Ok(found)
    }

    fn visit_seq<S: SeqAccess<'de>>(self, mut items: S) -> Result<Self::Value, S::Error> {
        let wanted = self.name.parse::<usize>().ok();
        let mut found = None;
        let mut index = 0;
        while let Some(item) = items.next_element::<&RawValue>()? {
            if wanted == Some(index) {
                found = Some(item);
            }
            index += 1;
        }
        Ok(found)
    }
}

/// Turns a form into an object, with an array for a repeated name. GitHub and Slack wrap JSON in a
/// form whose only field is `payload`.
fn form(body: &[u8]) -> Option<Box<RawValue>> {
    if body.iter().filter(|byte| **byte == b'&').count() >= FORM_FIELDS_MAX {
        return None;
    }

    let mut fields = BTreeMap::<_, Vec<_>>::new();
    for (name, value) in form_urlencoded::parse(body) {
        fields.entry(name).or_default().push(value);
    }

    if let (1, Some([payload])) = (fields.len(), fields.get("payload").map(Vec::as_slice))
        && let Some(json) = json(payload)
    {
        return Some(json.into_owned());
    }

    let fields = fields.into_iter().map(|(name, mut values)| match values.len() {
        1 => (name, Value::from(values.remove(0))),
        _ => (name, Value::from(values)),
    });
    json(&Value::from_iter(fields).to_string()).map(Cow::into_owned)
}

/// Where in a request a selector looks for a value.
enum Location {
    Header(HeaderName),
    Body(String),
    Hash,
}

/// Alternatives separated by commas, each of locations joined by `+`. The first alternative whose
/// first location has a value applies.
pub(super) struct Selector(Vec<Vec<Location>>);

impl Selector {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let is_path = |path: &&str| {
            path.split('.').all(|name| !name.is_empty() && !name.contains(['[', '*', '"', ' ']))
        };
        let location = |text: &str| match text.trim().strip_prefix("header:") {
            Some(name) => name.trim().parse().ok().map(Location::Header),
            None if text.trim() == "hash" => Some(Location::Hash),
            None => {
                Some(Location::Body(text.trim().strip_prefix("$.").filter(is_path)?.to_owned()))
            }
        };

        let alternatives =
            text.split_terminator(',').map(|one| one.split('+').map(location).collect());
        alternatives.collect::<Option<_>>().map(Self)
    }

    pub(super) fn find(&self, request: &Request<'_>) -> Option<String> {
        self.0.iter().find_map(|locations| {
            let mut values = locations.iter().map(|location| match location {
                Location::Header(name) => header(request.headers, name.as_str()).map(str::to_owned),
                Location::Body(path) => request.at(path),
                Location::Hash => {
                    Some(Sha256::digest(request.body).iter().map(|b| format!("{b:02x}")).collect())
                }
            });
            let first = values.next()??;
            Some(values.flatten().fold(first, |joined, value| joined + "." + &value))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_selector_finds_scalars_in_json_forms_and_headers() {
        let mut headers = HeaderMap::new();
        headers.insert("content-type", "application/x-www-form-urlencoded".parse().unwrap());
        headers.insert("x-kind", "issue".parse().unwrap());
        let json = r#" {"a": [{"id": 123456789012345678901234567890}], "b": "x", "c": null}"#;
        for (body, selector, expected) in [
            (json, "$.a.0.id", Some("123456789012345678901234567890")),
            (json, "header:X-Kind + $.c + $.b", Some("issue.x")),
            (json, "$.c + $.b, $.a, $.b", Some("x")),
            (json, "$.b.c", None),
            ("a=1&a=2+3", "$.a.1", Some("2 3")),
            ("payload=%7B%22a%22%3A7%7D", "$.a", Some("7")),
        ] {
            let request = Request::new(&headers, body.as_bytes());
            assert_eq!(Selector::parse(selector).unwrap().find(&request).as_deref(), expected);
        }
        for malformed in ["id", "$.", "$.a[0]", "header:", "$.a + ", "$.a | $.b"] {
            assert!(Selector::parse(malformed).is_none(), "{malformed}");
        }
    }
}
