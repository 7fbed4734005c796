//! Masks the parts of payloads that only admins may see.
//!
//! Invariants: data that cannot be inspected is masked entirely; unmasked data is preserved
//! exactly; JSON embedded in strings is inspected too; a job's results (errors, output, webhook
//! responses) never reveal values masked in its input; the work is bounded by the payload size.

mod hidden;
mod visibility;

use std::fmt;
use std::str::FromStr;

use postrider::{Event, Payload};
use serde::Deserialize;
use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};

use hidden::Hidden;
pub use visibility::Visibility;

/// The replacement for a masked value.
const MASK: &str = "•••";
/// Values nested deeper than this are masked without being inspected.
const DEPTH_MAX: usize = 64;
/// The CloudEvents field for a payload that is not JSON.
const BYTES: &str = "data_base64";
/// Response headers that servers generate themselves. All others are inspected like a body.
const SERVER_HEADERS: [&str; 14] = [
    "allow",
    "cache-control",
    "connection",
    "content-encoding",
    "content-length",
    "content-type",
    "date",
    "keep-alive",
    "retry-after",
    "server",
    "transfer-encoding",
    "vary",
    "via",
    "x-request-id",
];

/// Which parts of payloads only admins see.
#[derive(Debug, Clone, Default)]
pub struct Redaction(pub Vec<Rule>);

/// Selects JSON members by name or by path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rule {
    /// Every member with this name, at any depth.
    Name(String),
    /// The member at this path, where `*` matches any name or index.
    Path(Vec<String>),
    /// Every member whose path ends with these segments.
    Below(Vec<String>),
}

impl FromStr for Rule {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        // A list is often written with a space after each comma.
        let text = text.trim();
        let (rest, is_path) = match text.strip_prefix("$.") {
            Some(rest) => (rest, true),
            None => (text, text.contains('.')),
        };
        let parts: Vec<String> = rest.split('.').map(str::to_owned).collect();
        match parts.iter().any(String::is_empty) || parts.len() > DEPTH_MAX {
            true => Err("expected a name such as email, or a path such as $.customer.email"),
            false if is_path => Ok(Self::Path(parts)),
            false => Ok(Self::Name(rest.to_owned())),
        }
    }
}

impl Rule {
    fn matches(&self, path: &[String]) -> bool {
        match self {
            Self::Name(name) => path.last().is_some_and(|last| last.eq_ignore_ascii_case(name)),
            Self::Path(parts) => parts.len() == path.len() && ends_with(path, parts),
            Self::Below(parts) => ends_with(path, parts),
        }
    }

    /// Adapts the rule to a payload that is nested in another document.
    fn nested(&self) -> Self {
        match self {
            Self::Path(parts) => Self::Below(parts.clone()),
            other => other.clone(),
        }
    }
}

fn ends_with(path: &[String], parts: &[String]) -> bool {
    let Some(above) = path.len().checked_sub(parts.len()) else { return false };
    parts.iter().zip(&path[above..]).all(|(part, own)| part == "*" || part == own)
}

/// The members of an object, in their original order.
struct Members<'a>(Vec<(String, &'a RawValue)>);

impl<'de: 'a, 'a> Deserialize<'de> for Members<'a> {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        struct All;
        impl<'de> Visitor<'de> for All {
            type Value = Vec<(String, &'de RawValue)>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<M: MapAccess<'de>>(self, mut map: M) -> Result<Self::Value, M::Error> {
                let mut members = Vec::new();
                while let Some(member) = map.next_entry()? {
                    members.push(member);
                }
                Ok(members)
            }
        }
        from.deserialize_map(All).map(Self)
    }
}

/// The children of a JSON value.
enum Parts<'a> {
    Members(Vec<(String, &'a RawValue)>),
    Items(Vec<&'a RawValue>),
    /// A string, number, boolean or null, which has no children.
    Scalar,
    /// An object with half of a surrogate pair in a name, so its members cannot be listed.
    Unreadable,
}

impl<'a> Parts<'a> {
    fn of(json: &'a RawValue) -> Self {
        match serde_json::from_str(json.get()) {
            Ok(Members(members)) => Self::Members(members),
            Err(_) if json.get().starts_with('{') => Self::Unreadable,
            Err(_) => serde_json::from_str(json.get()).map_or(Self::Scalar, Self::Items),
        }
    }

    /// Returns each child with its name or index.
    fn named(self) -> Vec<(String, &'a RawValue)> {
        match self {
            Self::Members(members) => members,
            Self::Items(items) => {
                let index = |(index, item): (usize, _)| (index.to_string(), item);
                items.into_iter().enumerate().map(index).collect()
            }
            Self::Scalar | Self::Unreadable => Vec::new(),
        }
    }
}

fn mask() -> Box<RawValue> {
    to_raw_value(MASK).expect("a string is valid JSON")
}

/// Parses the object, array or further string embedded in a JSON string. Each level of embedding
/// doubles the escapes, so there can be only a few levels.
fn embedded_json(text: &str) -> Option<Box<RawValue>> {
    // The bracket itself may be written as an escape.
    if !text.starts_with('"') || !text.contains(['{', '[', '\\']) {
        return None;
    }
    let inner = RawValue::from_string(serde_json::from_str(text).ok()?).ok()?;
    inner.get().starts_with(['{', '[', '"']).then_some(inner)
}

impl Redaction {
    /// Masks the members that match a rule, and every occurrence of the `hidden` values.
    fn masked(&self, json: &RawValue, hidden: &Hidden) -> Box<RawValue> {
        let mut text = String::with_capacity(json.get().len());
        self.write(json, hidden, &mut Vec::new(), &mut text);
        RawValue::from_string(text).unwrap_or_else(|_| mask())
    }

    fn matches(&self, path: &[String]) -> bool {
        self.0.iter().any(|rule| rule.matches(path))
    }

    fn write(&self, json: &RawValue, hidden: &Hidden, path: &mut Vec<String>, to: &mut String) {
        if path.len() > DEPTH_MAX {
            return to.push_str(mask().get());
        }
        let parts = Parts::of(json);
        let (begin, end) = match parts {
            Parts::Members(_) => ('{', '}'),
            Parts::Items(_) => ('[', ']'),
            Parts::Unreadable => return to.push_str(mask().get()),
            Parts::Scalar => return self.write_scalar(json, hidden, path, to),
        };
        to.push(begin);
        for (index, (name, value)) in parts.named().into_iter().enumerate() {
            to.push_str(if index > 0 { "," } else { "" });
            if begin == '{' {
                to.push_str(&serde_json::to_string(&name).unwrap_or_default());
                to.push(':');
            }
            path.push(name);
            match self.matches(path) {
                true => to.push_str(mask().get()),
                false => self.write(value, hidden, path, to),
            }
            path.pop();
        }
        to.push(end);
    }

    /// Writes a scalar, masking any JSON embedded in a string.
    fn write_scalar(
        &self,
        json: &RawValue,
        hidden: &Hidden,
        path: &mut Vec<String>,
        to: &mut String,
    ) {
        let masked = embedded_json(json.get()).map(|inner| {
            let mut masked = String::new();
            self.write(&inner, hidden, path, &mut masked);
            masked
        });
        match masked.filter(|masked| masked.contains(MASK)) {
            Some(masked) => to.push_str(&serde_json::to_string(&masked).unwrap_or_default()),
            None => to.push_str(&hidden.redact_json(json.get())),
        }
    }

    /// Collects the values that the rules mask.
    fn collect(
        &self,
        json: &RawValue,
        path: &mut Vec<String>,
        is_match: bool,
        hidden: &mut Hidden,
    ) {
        if path.len() > DEPTH_MAX {
            return hidden.mark_unknown();
        }
        let parts = Parts::of(json);
        if let Parts::Unreadable = parts {
            return hidden.mark_unknown();
        }
        if let Parts::Scalar = parts {
            if let Some(inner) = embedded_json(json.get()) {
                self.collect(&inner, path, is_match, hidden);
            }
            if is_match {
                hidden.add(json.get());
            }
            return;
        }
        for (name, value) in parts.named() {
            path.push(name);
            self.collect(value, path, is_match || self.matches(path), hidden);
            path.pop();
        }
    }

    /// Returns the values that are masked in `documents`.
    fn hidden_in<'a>(&self, documents: impl IntoIterator<Item = &'a RawValue>) -> Hidden {
        let mut hidden = Hidden::default();
        documents
            .into_iter()
            .for_each(|one| self.collect(one, &mut Vec::new(), false, &mut hidden));
        hidden
    }

    /// Returns the values that are masked in an event.
    fn hidden_in_event(&self, event: &Event) -> Hidden {
        let Payload::Json(data) = &event.payload else { return Hidden::unknown() };
        let headers = to_raw_value(&event.headers).unwrap_or_else(|_| mask());
        self.hidden_in([&**data, &*headers])
    }

    fn mask_event(&self, event: &mut Event) {
        event.payload = Payload::Json(match &event.payload {
            Payload::Json(json) => self.masked(json, &Hidden::default()),
            Payload::Bytes { .. } => mask(),
        });
        for (name, value) in &mut event.headers {
            if self.matches(std::slice::from_ref(name)) {
                MASK.clone_into(value);
            }
        }
    }

    /// Adapts the rules to a document that wraps a payload.
    fn nested(&self) -> Self {
        let rules = self.0.iter().map(Rule::nested);
        Self(rules.chain([Rule::Name(BYTES.to_owned())]).collect())
    }

    /// Masks a webhook report, since a receiver may echo the payload in its response body or
    /// headers.
    fn masked_report(&self, report: &RawValue, hidden: &Hidden) -> Box<RawValue> {
        let Ok(mut parts) = serde_json::from_str::<serde_json::Map<String, Value>>(report.get())
        else {
            return self.masked(report, hidden);
        };
        let rules = self.nested();
        if let Some(Value::String(body)) = parts.get_mut("body") {
            *body = rules.masked_response(body, hidden);
        }
        if let Some(Value::Object(headers)) = parts.get_mut("response") {
            for (name, value) in headers.iter_mut() {
                let is_standard = SERVER_HEADERS.contains(&name.as_str());
                let is_match = !is_standard && rules.matches(std::slice::from_ref(name));
                let seen = value.as_str().filter(|_| !is_match).map(|text| match is_standard {
                    // Even these headers can echo the payload, for example in a request id.
                    true if hidden.is_known() => hidden.redact(text),
                    true => text.to_owned(),
                    false => rules.masked_response(text, hidden),
                });
                *value = seen.unwrap_or_else(|| MASK.to_owned()).into();
            }
        }
        to_raw_value(&parts).unwrap_or_else(|_| mask())
    }

    /// Masks text from a receiver's response, entirely if it cannot be inspected.
    fn masked_response(&self, text: &str, hidden: &Hidden) -> String {
        let json = serde_json::from_str::<&RawValue>(text).ok().filter(|_| hidden.is_known());
        json.map_or_else(|| MASK.to_owned(), |json| self.masked(json, hidden).get().to_owned())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn masked(rules: &[&str], json: &str) -> String {
        let rules = rules.iter().map(|rule| rule.parse().unwrap()).collect();
        let json = serde_json::from_str(json).unwrap();
        Redaction(rules).masked(json, &Hidden::default()).get().to_owned()
    }

    #[test]
    fn names_match_at_any_depth_paths_match_exactly_and_numbers_are_preserved() {
        let json =
            r#"{"email":"a@b","total":1.10,"to":[{"Email":{"x":1},"n":12345678901234567890}]}"#;
        let by_name =
            r#"{"email":"•••","total":1.10,"to":[{"Email":"•••","n":12345678901234567890}]}"#;
        assert_eq!(masked(&["email"], json), by_name);
        let by_path = r#"{"email":"a@b","total":1.10,"to":[{"Email":{"x":"•••"},"n":"•••"}]}"#;
        assert_eq!(masked(&["$.to.*.n", "to.0.Email.x"], json), by_path);
        assert_eq!(masked(&["$.email"], r#"{"a":{"email":1}}"#), r#"{"a":{"email":1}}"#);
        for invalid in ["", "$.", "a..b", "."] {
            assert!(invalid.parse::<Rule>().is_err(), "{invalid:?}");
        }
    }

    #[test]
    fn values_beyond_the_depth_limit_are_masked() {
        let json = format!("{}\"secret\"{}", "[".repeat(5_000), "]".repeat(5_000));
        assert!(!masked(&["x"], &json).contains("secret"));
    }

    #[test]
    fn values_echoed_by_a_receiver_are_masked() {
        let rules = Redaction(vec!["email".parse().unwrap()]);
        let report = |body: &str| {
            let report = to_raw_value(&serde_json::json!({ "status": 200, "body": body })).unwrap();
            rules.masked_report(&report, &Hidden::default()).get().to_owned()
        };
        assert_eq!(report(r#"{"email":"a@b"}"#), r#"{"body":"{\"email\":\"•••\"}","status":200}"#);
        // Truncated JSON cannot be inspected.
        assert!(!report(r#"{"email":"a@b"#).contains("a@b"));
        // The payload inside its envelope, and embedded as a string in another document.
        let rules = Redaction(vec!["$.to.phone".parse().unwrap()]);
        for body in [
            r#"{"type":"a.b","data":{"to":{"phone":"555-1"}}}"#,
            r#"{"got":"{\"data\": {\"to\": {\"phone\": \"555-1\"}}}"}"#,
        ] {
            let report = to_raw_value(&serde_json::json!({ "body": body })).unwrap();
            let masked = rules.masked_report(&report, &Hidden::default());
            assert!(!masked.get().contains("555-1") && masked.get().contains(MASK), "{masked}");
        }
    }

    #[test]
    fn no_part_of_a_response_reveals_masked_values() {
        let rules = Redaction(vec!["email".parse().unwrap()]);
        let event = r#"{"email":"Ann@b.example","pin":7}"#;
        let hidden = rules.hidden_in([serde_json::from_str(event).unwrap()]);
        let body = r#"{"to":"ann@b.example","pin":7,"event":{"data_base64":"eyJlbWFpbCI6"}}"#;
        let response = serde_json::json!({
            "date": "today", "email": "x", "x-echo": event,
            "x-encoded": "eyJlbWFpbCI6", "x-left": "5", "x-request-id": "ann@b.example-1"
        });
        let report = serde_json::json!({ "status": 200, "body": body, "response": response });
        let seen = rules.masked_report(&to_raw_value(&report).unwrap(), &hidden);
        let seen: Value = serde_json::from_str(seen.get()).unwrap();
        let expected = serde_json::json!({
            "date": "today", "email": MASK, "x-echo": r#"{"email":"•••","pin":7}"#,
            "x-encoded": MASK, "x-left": "5", "x-request-id": "•••-1"
        });
        assert_eq!(seen["response"], expected);
        assert_eq!(seen["body"], r#"{"to":"•••","pin":7,"event":{"data_base64":"•••"}}"#);
        // A binary payload cannot be inspected.
        let seen = rules.masked_report(&to_raw_value(&report).unwrap(), &Hidden::unknown());
        let seen: Value = serde_json::from_str(seen.get()).unwrap();
        assert_eq!((&seen["body"], &seen["response"]["x-left"]), (&MASK.into(), &MASK.into()));
    }

    #[test]
    fn embedded_json_is_masked_and_other_strings_are_unchanged() {
        let packed = r#"{"raw":"{\"email\": \"a@b\", \"n\": 1.10}"}"#;
        let expected = r#"{"raw":"{\"email\":\"•••\",\"n\":1.10}"}"#;
        assert_eq!(masked(&["email"], packed), expected);
        for text in [r#"{"raw":"{ \"n\":  1.10 }"}"#, r#"{"raw":"a [b] {c"}"#, r#"["[", 1]"#] {
            assert_eq!(masked(&["email"], text), text.replace(", ", ","), "{text}");
        }
        assert!(masked(&["email"], r#""\u007b\"email\":\"a@b\"}""#).contains(MASK));
        let mut packed = r#"{"email":"a@b"}"#.to_owned();
        for times in 1..5 {
            packed = serde_json::to_string(&packed).unwrap();
            let seen = masked(&["email"], &packed);
            assert!(seen.contains(MASK) && !seen.contains("a@b"), "{times} times: {seen}");
        }
    }

    #[test]
    fn fuzzed_neighbours_do_not_reveal_a_masked_field() {
        let redaction = Redaction(vec![Rule::Name("email".to_owned())]);
        let examples = [r#""a": [1, {"b": "[2]"}]"#, r#""\ud800": 1"#, "$.a.*.b"];
        postrider_fuzz::text(&examples, &|text| {
            _ = text.parse::<Rule>();
            let Ok(json) = RawValue::from_string(format!(r#"{{"email": "secret", {text}}}"#))
            else {
                return;
            };
            for json in [to_raw_value(json.get()).unwrap(), json] {
                assert!(!redaction.masked(&json, &Hidden::default()).get().contains("secret"));
                let hidden = redaction.hidden_in([&*json]);
                assert!(!hidden.is_known() || !hidden.redact("a secret").contains("secret"));
            }
        });
    }
}
