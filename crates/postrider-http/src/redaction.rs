//! Masks what only admins may see of payloads.
//!
//! How it fails: what cannot be looked into is masked as a whole. Invariants: whatever is not
//! masked stays as it was, digit for digit; JSON within a text is looked into too; what a job
//! leaves (errors, outputs, answers of receivers) shows nothing that is masked in what it works on;
//! the work is bounded by the size of a payload.

mod hidden;
mod sight;

use std::fmt;
use std::str::FromStr;

use postrider::{Event, Payload};
use serde::Deserialize;
use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};

use hidden::Hidden;
pub use sight::Sight;

/// What is shown instead.
const MASK: &str = "•••";
/// Below this depth nothing is looked for, and so nothing is shown.
const DEPTH_MAX: usize = 64;
/// Where a CloudEvent has a payload that is no JSON.
const BYTES: &str = "data_base64";
/// Headers of an answer that a server sets by itself: any other is looked into like a body.
const OF_SERVERS: [&str; 14] = [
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

/// Members of JSON, by a name or by their place.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rule {
    /// Every member of this name, however deep.
    Name(String),
    /// The member at this place; `*` is any name or position.
    Path(Vec<String>),
    /// The same below any other members.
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
            true => Err("it is a name such as email, or a place such as $.customer.email"),
            false if is_path => Ok(Self::Path(parts)),
            false => Ok(Self::Name(rest.to_owned())),
        }
    }
}

impl Rule {
    fn hits(&self, path: &[String]) -> bool {
        match self {
            Self::Name(name) => path.last().is_some_and(|last| last.eq_ignore_ascii_case(name)),
            Self::Path(parts) => parts.len() == path.len() && ends_with(path, parts),
            Self::Below(parts) => ends_with(path, parts),
        }
    }

    /// The rule for a payload that somebody has put into something else.
    fn below(&self) -> Self {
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

/// The members of an object in their order.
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

/// What a JSON value is made of.
enum Parts<'a> {
    Members(Vec<(String, &'a RawValue)>),
    Items(Vec<&'a RawValue>),
    /// Nothing else: it is a text, a number, a truth value or null.
    One,
}

impl<'a> Parts<'a> {
    fn of(json: &'a RawValue) -> Self {
        match serde_json::from_str(json.get()) {
            Ok(Members(members)) => Self::Members(members),
            Err(_) => serde_json::from_str(json.get()).map_or(Self::One, Self::Items),
        }
    }

    /// Their names, or the places of items, with their values.
    fn named(self) -> Vec<(String, &'a RawValue)> {
        match self {
            Self::Members(members) => members,
            Self::Items(items) => {
                let place = |(place, item): (usize, _)| (place.to_string(), item);
                items.into_iter().enumerate().map(place).collect()
            }
            Self::One => Vec::new(),
        }
    }
}

fn mask() -> Box<RawValue> {
    to_raw_value(MASK).expect("a text is JSON")
}

/// The object or list that a text of JSON holds, or the text that has one in it in turn. Each time
/// that JSON becomes a text its quotes take twice the room, so it was done few times.
fn within(text: &str) -> Option<Box<RawValue>> {
    // The bracket itself may be written as an escape.
    if !text.starts_with('"') || !text.contains(['{', '[', '\\']) {
        return None;
    }
    let inner = RawValue::from_string(serde_json::from_str(text).ok()?).ok()?;
    inner.get().starts_with(['{', '[', '"']).then_some(inner)
}

impl Redaction {
    /// The JSON with what is hit masked, and without what is hidden.
    fn masked(&self, json: &RawValue, hidden: &Hidden) -> Box<RawValue> {
        let mut text = String::with_capacity(json.get().len());
        self.write(json, hidden, &mut Vec::new(), &mut text);
        RawValue::from_string(text).unwrap_or_else(|_| mask())
    }

    fn hits(&self, path: &[String]) -> bool {
        self.0.iter().any(|rule| rule.hits(path))
    }

    fn write(&self, json: &RawValue, hidden: &Hidden, path: &mut Vec<String>, to: &mut String) {
        if path.len() > DEPTH_MAX {
            return to.push_str(mask().get());
        }
        let parts = Parts::of(json);
        let (begin, end) = match parts {
            Parts::Members(_) => ('{', '}'),
            Parts::Items(_) => ('[', ']'),
            Parts::One => return self.write_one(json, hidden, path, to),
        };
        to.push(begin);
        for (place, (name, value)) in parts.named().into_iter().enumerate() {
            to.push_str(if place > 0 { "," } else { "" });
            if begin == '{' {
                to.push_str(&serde_json::to_string(&name).unwrap_or_default());
                to.push(':');
            }
            path.push(name);
            match self.hits(path) {
                true => to.push_str(mask().get()),
                false => self.write(value, hidden, path, to),
            }
            path.pop();
        }
        to.push(end);
    }

    /// Writes what has no parts, but perhaps JSON in its text.
    fn write_one(&self, json: &RawValue, hidden: &Hidden, path: &mut Vec<String>, to: &mut String) {
        let masked = within(json.get()).map(|inner| {
            let mut masked = String::new();
            self.write(&inner, hidden, path, &mut masked);
            masked
        });
        match masked.filter(|masked| masked.contains(MASK)) {
            Some(masked) => to.push_str(&serde_json::to_string(&masked).unwrap_or_default()),
            None => to.push_str(&hidden.out_of_json(json.get())),
        }
    }

    /// Takes note of what `masked` masks.
    fn note(&self, json: &RawValue, path: &mut Vec<String>, is_hit: bool, hidden: &mut Hidden) {
        if path.len() > DEPTH_MAX {
            return hidden.forget();
        }
        let parts = Parts::of(json);
        if let Parts::One = parts {
            if let Some(inner) = within(json.get()) {
                self.note(&inner, path, is_hit, hidden);
            }
            if is_hit {
                hidden.add(json.get());
            }
            return;
        }
        for (name, value) in parts.named() {
            path.push(name);
            self.note(value, path, is_hit || self.hits(path), hidden);
            path.pop();
        }
    }

    /// What is masked in documents.
    fn hidden_in<'a>(&self, documents: impl IntoIterator<Item = &'a RawValue>) -> Hidden {
        let mut hidden = Hidden::default();
        documents.into_iter().for_each(|one| self.note(one, &mut Vec::new(), false, &mut hidden));
        hidden
    }

    /// What is masked in an event.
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
            if self.hits(std::slice::from_ref(name)) {
                MASK.clone_into(value);
            }
        }
    }

    /// The rules for what somebody has put a payload into.
    fn below(&self) -> Self {
        let rules = self.0.iter().map(Rule::below);
        Self(rules.chain([Rule::Name(BYTES.to_owned())]).collect())
    }

    /// The report of a webhook: a receiver may repeat what it got, in the body of its answer and in
    /// headers.
    fn masked_report(&self, report: &RawValue, hidden: &Hidden) -> Box<RawValue> {
        let Ok(mut parts) = serde_json::from_str::<serde_json::Map<String, Value>>(report.get())
        else {
            return self.masked(report, hidden);
        };
        let rules = self.below();
        if let Some(Value::String(body)) = parts.get_mut("body") {
            *body = rules.answered(body, hidden);
        }
        if let Some(Value::Object(headers)) = parts.get_mut("response") {
            for (name, value) in headers.iter_mut() {
                let is_of_server = OF_SERVERS.contains(&name.as_str());
                let is_hit = !is_of_server && rules.hits(std::slice::from_ref(name));
                let seen = value.as_str().filter(|_| !is_hit).map(|text| match is_of_server {
                    // Here too it may repeat what it got, as in the id of a request.
                    true if hidden.is_known() => hidden.out_of(text),
                    true => text.to_owned(),
                    false => rules.answered(text, hidden),
                });
                *value = seen.unwrap_or_else(|| MASK.to_owned()).into();
            }
        }
        to_raw_value(&parts).unwrap_or_else(|_| mask())
    }

    /// What a receiver has answered, if it can be looked into.
    fn answered(&self, text: &str, hidden: &Hidden) -> String {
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
    fn names_are_masked_at_any_depth_and_places_where_they_are_and_digits_stay() {
        let json =
            r#"{"email":"a@b","total":1.10,"to":[{"Email":{"x":1},"n":12345678901234567890}]}"#;
        let by_name =
            r#"{"email":"•••","total":1.10,"to":[{"Email":"•••","n":12345678901234567890}]}"#;
        assert_eq!(masked(&["email"], json), by_name);
        let by_place = r#"{"email":"a@b","total":1.10,"to":[{"Email":{"x":"•••"},"n":"•••"}]}"#;
        assert_eq!(masked(&["$.to.*.n", "to.0.Email.x"], json), by_place);
        assert_eq!(masked(&["$.email"], r#"{"a":{"email":1}}"#), r#"{"a":{"email":1}}"#);
        for odd in ["", "$.", "a..b", "."] {
            assert!(odd.parse::<Rule>().is_err(), "{odd:?}");
        }
    }

    #[test]
    fn what_is_too_deep_to_look_into_is_not_shown() {
        let json = format!("{}\"secret\"{}", "[".repeat(5_000), "]".repeat(5_000));
        assert!(!masked(&["x"], &json).contains("secret"));
    }

    #[test]
    fn what_a_receiver_repeats_is_masked_too() {
        let rules = Redaction(vec!["email".parse().unwrap()]);
        let report = |body: &str| {
            let report = to_raw_value(&serde_json::json!({ "status": 200, "body": body })).unwrap();
            rules.masked_report(&report, &Hidden::default()).get().to_owned()
        };
        assert_eq!(report(r#"{"email":"a@b"}"#), r#"{"body":"{\"email\":\"•••\"}","status":200}"#);
        // Cut off, so nobody can tell what is in it.
        assert!(!report(r#"{"email":"a@b"#).contains("a@b"));
        // In the envelope that it came in, and as a text in another.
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
    fn no_part_of_an_answer_has_what_the_receiver_got() {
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
        // Of bytes nobody knows what is in them.
        let seen = rules.masked_report(&to_raw_value(&report).unwrap(), &Hidden::unknown());
        let seen: Value = serde_json::from_str(seen.get()).unwrap();
        assert_eq!((&seen["body"], &seen["response"]["x-left"]), (&MASK.into(), &MASK.into()));
    }

    #[test]
    fn json_within_a_text_is_looked_into_and_other_texts_stay_as_they_are() {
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
}
