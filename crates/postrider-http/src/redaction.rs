//! Masks the parts of payloads that only admins may see.
//!
//! This module owns the library's handles, and nothing leaves them unredacted. Handlers and pages
//! get only [`RedactedAdmin`] and [`RedactedEndpoints`]. The exceptions are the deprecated
//! functions in `compatibility.rs`, which the program's own crates cannot call.
//!
//! Invariants: data that cannot be inspected is masked entirely; unmasked data is preserved
//! exactly; JSON embedded in strings is inspected too; the work is bounded whatever the payload.
//!
//! A job's results (errors, output, webhook responses) may repeat its input in any encoding, so no
//! search could find every copy. They are withheld entirely if anything in the input is masked.

mod admin;
mod compatibility;
mod copies;
mod endpoints;
mod jobs;
mod observer;
mod pulls;
mod redact;
mod searches;
mod visibility;

use std::fmt;
use std::str::FromStr;

use postrider::{Event, Headers, Payload};
use serde::Deserialize;
use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};

pub use admin::RedactedAdmin;
pub use compatibility::Visibility;
pub use endpoints::RedactedEndpoints;
pub use jobs::ShownJob;
pub(crate) use observer::RedactedObserver;

/// The replacement for a masked value.
const MASK: &str = "•••";
/// Values nested deeper than this are masked without being inspected.
const DEPTH_MAX: usize = 64;
/// Limits a document's size times the depth to which it is inspected, because each level of nesting
/// is parsed anew.
const PARSED_BYTES_MAX: usize = 32 << 20;
/// The CloudEvents field for a payload that is not JSON.
const BYTES: &str = "data_base64";
/// The header in which a discard event quotes its job's error. It is always masked, because the
/// event outlives the documents by which that error could be judged.
const ERROR_HEADER: &str = "postrider-error";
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
        if parts.iter().any(String::is_empty) || parts.len() > DEPTH_MAX {
            return Err("expected a name such as email, or a path such as $.customer.email");
        }

        Ok(if is_path { Self::Path(parts) } else { Self::Name(rest.to_owned()) })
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
    // A backslash counts too, because a bracket may be written as an escape.
    if !text.starts_with('"') || !text.contains(['{', '[', '\\']) {
        return None;
    }
    let inner = RawValue::from_string(serde_json::from_str(text).ok()?).ok()?;
    inner.get().starts_with(['{', '[', '"']).then_some(inner)
}

/// One pass over a document.
struct Pass<'a> {
    rules: &'a Redaction,
    depth_max: usize,
    path: Vec<String>,
    text: String,
    /// Whether a value was masked that a job's results could repeat.
    has_masked: bool,
}

impl Pass<'_> {
    fn mask(&mut self, json: &RawValue) {
        self.has_masked |= !matches!(json.get(), "true" | "false" | "null" | r#""""# | "{}" | "[]");
        self.text.push_str(mask().get());
    }

    fn write(&mut self, json: &RawValue) {
        if self.path.len() >= self.depth_max {
            return self.mask(json);
        }

        let parts = Parts::of(json);
        let (begin, end) = match parts {
            Parts::Members(_) => ('{', '}'),
            Parts::Items(_) => ('[', ']'),
            Parts::Unreadable => return self.mask(json),
            Parts::Scalar => return self.write_scalar(json),
        };

        self.text.push(begin);
        for (index, (name, value)) in parts.named().into_iter().enumerate() {
            self.text.push_str(if index > 0 { "," } else { "" });
            if begin == '{' {
                self.text.push_str(&serde_json::to_string(&name).unwrap_or_default());
                self.text.push(':');
            }
            self.path.push(name);
            if self.rules.matches(&self.path) {
                self.mask(value);
            } else {
                self.write(value);
            }
            self.path.pop();
        }

        self.text.push(end);
    }

    /// Writes a scalar, masking any JSON embedded in a string.
    fn write_scalar(&mut self, json: &RawValue) {
        let masked = embedded_json(json.get()).map(|inner| {
            let outer = std::mem::take(&mut self.text);
            self.write(&inner);
            std::mem::replace(&mut self.text, outer)
        });
        match masked.filter(|masked| masked.contains(MASK)) {
            Some(masked) => self.text.push_str(&serde_json::to_string(&masked).unwrap_or_default()),
            None => self.text.push_str(json.get()),
        }
    }
}

impl Redaction {
    fn pass(&self, json: &RawValue) -> Pass<'_> {
        let depth_max = (PARSED_BYTES_MAX / json.get().len().max(1)).min(DEPTH_MAX + 1);
        let mut pass = Pass {
            rules: self,
            depth_max,
            path: Vec::new(),
            text: String::new(),
            has_masked: false,
        };

        if self.masks_everything() {
            pass.mask(json);
        } else {
            pass.write(json);
        }
        pass
    }

    /// Masks the members that match a rule.
    fn masked(&self, json: &RawValue) -> Box<RawValue> {
        RawValue::from_string(self.pass(json).text).unwrap_or_else(|_| mask())
    }

    /// Returns whether anything in a document is masked.
    fn hides(&self, json: &RawValue) -> bool {
        self.pass(json).has_masked
    }

    /// Returns whether a rule matches the document itself.
    fn masks_everything(&self) -> bool {
        self.matches(&[])
    }

    fn matches(&self, path: &[String]) -> bool {
        path.last().is_some_and(|name| name.eq_ignore_ascii_case(ERROR_HEADER))
            || self.0.iter().any(|rule| rule.matches(path))
    }

    /// Masks an event, and returns whether anything was masked.
    fn mask_event(&self, event: &mut Event) -> bool {
        let pass = match &event.payload {
            Payload::Json(json) => Some(self.pass(json)),
            Payload::Bytes { .. } => None,
        };
        let has_masked = pass.as_ref().is_none_or(|pass| pass.has_masked);
        let masked = pass.and_then(|pass| RawValue::from_string(pass.text).ok());
        event.payload = Payload::Json(masked.unwrap_or_else(mask));

        self.mask_headers(&mut event.headers) || has_masked
    }

    /// Masks the headers of an event or job, and returns whether any was masked.
    fn mask_headers(&self, headers: &mut Headers) -> bool {
        let mut has_masked = false;
        for (name, value) in headers {
            let is_embedded = || to_raw_value(value).is_ok_and(|json| self.hides(&json));
            if self.matches(std::slice::from_ref(name)) || is_embedded() {
                MASK.clone_into(value);
                has_masked = true;
            }
        }
        has_masked
    }

    /// Returns whether any of the headers in a JSON object is masked.
    fn hides_header(&self, json: &RawValue) -> bool {
        match serde_json::from_str::<Option<Headers>>(json.get()) {
            Ok(headers) => self.mask_headers(&mut headers.unwrap_or_default()),
            Err(_) => true,
        }
    }

    /// Adapts the rules to a document that wraps a payload.
    fn nested(&self) -> Self {
        let rules = self.0.iter().map(Rule::nested);
        Self(rules.chain([Rule::Name(BYTES.to_owned())]).collect())
    }

    /// Masks the response in a webhook report, entirely if it `may_echo` a masked value.
    fn masked_report(&self, report: &RawValue, may_echo: bool) -> Box<RawValue> {
        let Ok(mut parts) = serde_json::from_str::<serde_json::Map<String, Value>>(report.get())
        else {
            return mask();
        };

        let rules = self.nested();
        let masked = |text: &str| match serde_json::from_str::<&RawValue>(text) {
            Ok(json) if !may_echo => rules.masked(json).get().to_owned(),
            _ => MASK.to_owned(),
        };

        if let Some(Value::String(body)) = parts.get_mut("body") {
            *body = masked(body);
        }

        if let Some(Value::Object(headers)) = parts.get_mut("response") {
            for (name, value) in headers.iter_mut() {
                if rules.matches(std::slice::from_ref(name)) {
                    *value = MASK.into();
                } else if may_echo || !SERVER_HEADERS.contains(&name.as_str()) {
                    *value = masked(value.as_str().unwrap_or_default()).into();
                }
            }
        }
        to_raw_value(&parts).unwrap_or_else(|_| mask())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn masked(rules: &[&str], json: &str) -> String {
        let rules = rules.iter().map(|rule| rule.parse().unwrap()).collect();
        let json = serde_json::from_str(json).unwrap();
        Redaction(rules).masked(json).get().to_owned()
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
            rules.masked_report(&report, false).get().to_owned()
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
            let masked = rules.masked_report(&report, false);
            assert!(!masked.get().contains("555-1") && masked.get().contains(MASK), "{masked}");
        }
    }

    #[test]
    fn a_response_is_withheld_if_it_may_echo_a_masked_value() {
        let rules = Redaction(vec!["email".parse().unwrap()]);
        let body = r#"{"pin":7,"event":{"data_base64":"eyJlbWFpbCI6"}}"#;
        let response = serde_json::json!({
            "date": "today", "email": "1", "x-encoded": "eyJlbWFpbCI6", "x-left": "5"
        });
        let report = serde_json::json!({ "status": 200, "body": body, "response": response });

        let seen = |may_echo| -> Value {
            let seen = rules.masked_report(&to_raw_value(&report).unwrap(), may_echo);
            serde_json::from_str(seen.get()).unwrap()
        };
        let expected =
            serde_json::json!({ "date": "today", "email": MASK, "x-encoded": MASK, "x-left": "5" });
        assert_eq!(seen(false)["response"], expected);
        assert_eq!(seen(false)["body"], r#"{"pin":7,"event":{"data_base64":"•••"}}"#);

        let withheld = seen(true);
        assert_eq!((&withheld["status"], &withheld["body"]), (&200.into(), &MASK.into()));
        assert!(withheld["response"].as_object().unwrap().values().all(|value| value == MASK));
    }

    #[test]
    fn only_a_value_that_could_be_repeated_counts_as_hidden() {
        let rules = Redaction(vec!["email".parse().unwrap()]);
        for (json, hides) in [
            (r#"{"email": {"ann@b": true}}"#, true),
            (r#"["{\"email\": 1}"]"#, true),
            (r#"{"email": null, "name": "•••"}"#, false),
        ] {
            assert_eq!(rules.hides(serde_json::from_str(json).unwrap()), hides, "{json}");
        }
    }

    #[test]
    fn a_large_document_is_inspected_less_deeply() {
        let nested = |text: &str| format!("{}\"{text}\"{}", "[".repeat(40), "]".repeat(40));
        assert!(masked(&["x"], &nested("small")).contains("small"));
        assert!(masked(&["x"], &nested(&"large".repeat(200_000))).contains(MASK));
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
                assert!(!redaction.masked(&json).get().contains("secret"));
                assert!(redaction.hides(&json));
            }
        });
    }
}
