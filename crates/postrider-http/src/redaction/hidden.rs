//! The values masked in a job's payload, which must also be removed from its results.
//!
//! If the payload cannot be inspected, the results are masked entirely. Invariant: each text is
//! searched for at most [`TEXTS_MAX`] values.

use std::borrow::Cow;
use std::collections::BTreeSet;

use super::{MASK, mask};

/// If a payload has more masked values than this, its job's results are masked entirely.
const TEXTS_MAX: usize = 1_000;
/// Shorter values are masked only where they appear as a whole word.
const WORD_MIN: usize = 4;

/// The masked values that an error might repeat, in lowercase.
#[derive(Debug, Default)]
pub(super) struct Hidden {
    texts: BTreeSet<String>,
    is_unknown: bool,
}

impl Hidden {
    /// Returns the set for a payload that cannot be inspected, which masks everything.
    pub(super) fn unknown() -> Self {
        Self { is_unknown: true, ..Self::default() }
    }

    /// Returns whether the masked values are known.
    pub(super) fn is_known(&self) -> bool {
        !self.is_unknown
    }

    /// Returns whether the payload is known to have no masked values.
    pub(super) fn is_empty(&self) -> bool {
        self.is_known() && self.texts.is_empty()
    }

    /// Switches to masking everything.
    pub(super) fn mark_unknown(&mut self) {
        *self = Self::unknown();
    }

    /// Adds a JSON string or number. Booleans and null reveal nothing and are ignored.
    pub(super) fn add(&mut self, json: &str) {
        if self.is_unknown || matches!(json, "true" | "false" | "null") {
            return;
        }
        let plain = serde_json::from_str(json).unwrap_or_else(|_| json.to_owned());
        // Store both the plain and the JSON-escaped form.
        let within = json.strip_prefix('"').and_then(|text| text.strip_suffix('"'));
        let within = within.unwrap_or(json);
        for text in [plain.trim(), within].into_iter().filter(|text| !text.is_empty()) {
            self.texts.insert(text.to_ascii_lowercase());
        }
        if self.texts.len() > TEXTS_MAX {
            self.mark_unknown();
        }
    }

    /// Merges two sets.
    pub(super) fn and(mut self, other: Self) -> Self {
        self.is_unknown |= other.is_unknown;
        self.texts.extend(other.texts);
        self
    }

    /// Masks the values wherever they occur in `text`.
    pub(super) fn redact(&self, text: &str) -> String {
        if self.is_unknown {
            return MASK.to_owned();
        }
        let mut texts: Vec<&String> = self.texts.iter().collect();
        // Longest first, so that no fragment of a longer value remains.
        texts.sort_by_key(|text| std::cmp::Reverse(text.len()));
        texts.into_iter().fold(text.to_owned(), |text, hidden| without(text, hidden))
    }

    /// Masks the values in a JSON scalar.
    pub(super) fn redact_json<'a>(&self, json: &'a str) -> Cow<'a, str> {
        if self.is_empty() {
            return json.into();
        }
        let text: Result<String, _> = serde_json::from_str(json);
        let plain = text.as_deref().unwrap_or(json);
        match self.redact(plain) {
            same if same == plain => json.into(),
            masked if text.is_ok() => serde_json::to_string(&masked).unwrap_or_default().into(),
            _ => mask().get().to_owned().into(),
        }
    }
}

/// Masks the lowercase value `hidden` in `text`, ignoring ASCII case.
fn without(text: String, hidden: &str) -> String {
    let lowercase = text.to_ascii_lowercase();
    let is_letter = |letter: Option<char>| letter.is_some_and(char::is_alphanumeric);
    let stands_alone = |at: usize| {
        let (before, after) = (&lowercase[..at], &lowercase[at + hidden.len()..]);
        !is_letter(before.chars().next_back()) && !is_letter(after.chars().next())
    };
    let (mut left, mut from) = (String::new(), 0);
    for (at, _) in lowercase.match_indices(hidden) {
        if hidden.chars().count() >= WORD_MIN || stands_alone(at) {
            left.push_str(&text[from..at]);
            left.push_str(MASK);
            from = at + hidden.len();
        }
    }
    if from == 0 {
        return text;
    }
    left.push_str(&text[from..]);
    left
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hidden(texts: &[&str]) -> Hidden {
        let mut hidden = Hidden::default();
        texts.iter().for_each(|json| hidden.add(json));
        hidden
    }

    #[test]
    fn values_are_masked_regardless_of_case_and_escaping() {
        let hidden =
            hidden(&[r#""Ann@b.example""#, r#""Ann""#, r#""a \"b\"""#, "12", "true", "\"\""]);
        for (text, expected) in [
            ("no mailbox <ann@B.example>", "no mailbox <•••>"),
            ("ANN is 12, not 120 or 3.12a: Annual", "••• is •••, not 120 or 3.12a: Annual"),
            (r#"{"name": "a \"b\""}"#, r#"{"name": "•••"}"#),
            ("it is true: ünï", "it is true: ünï"),
        ] {
            assert_eq!(hidden.redact(text), expected);
        }
        assert_eq!(hidden.redact_json("12"), "\"•••\"");
        assert_eq!(hidden.redact_json("120"), "120");
        assert_eq!(hidden.redact_json(r#""an \u0061nn""#), "\"an •••\"");
    }

    #[test]
    fn everything_is_masked_when_the_values_are_unknown() {
        assert_eq!(Hidden::unknown().redact("harmless"), MASK);
        assert_eq!(hidden(&["1"]).and(Hidden::unknown()).redact("harmless"), MASK);
        let many: Vec<String> = (0..=TEXTS_MAX).map(|number| number.to_string()).collect();
        let many: Vec<&str> = many.iter().map(String::as_str).collect();
        assert_eq!(hidden(&many).redact("harmless"), MASK);
    }
}
