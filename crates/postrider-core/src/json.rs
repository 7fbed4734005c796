//! Checks that PostgreSQL can store a JSON document, without decoding it.
//!
//! `jsonb` rejects some valid escapes and expands the exponents of numbers.

use crate::Invalid;

/// Rejects the escapes that `jsonb` cannot store: NUL and unpaired surrogates. Other errors, such
/// as a truncated escape, are left to the parser.
pub(crate) fn check_json(field: &'static str, text: &str) -> Result<(), Invalid> {
    let Some(at) = unstorable(text) else { return Ok(()) };
    let problem = match &text[at..at + 6] {
        escape @ "\\u0000" => {
            format!("contains {escape}, the NUL character, which cannot be stored")
        }
        escape => format!("contains {escape}, half of a surrogate pair, which is invalid Unicode"),
    };
    Err(Invalid::new(field, problem))
}

/// Returns whether `jsonb` can store all escapes of the JSON.
#[must_use]
pub fn is_storable_json(json: &str) -> bool {
    unstorable(json).is_none()
}

/// Replaces the escapes that `jsonb` cannot store with U+FFFD.
#[must_use]
pub fn storable_json(mut json: &str) -> String {
    let mut storable = String::with_capacity(json.len());
    while let Some(at) = unstorable(json) {
        storable.extend([&json[..at], "\\ufffd"]);
        json = &json[at + 6..];
    }
    storable + json
}

/// Returns the position of the first escape of NUL or of an unpaired surrogate.
fn unstorable(text: &str) -> Option<usize> {
    let mut at = 0;
    loop {
        at += text.get(at..)?.find('\\')?;
        at += match code_unit(&text[at..]) {
            Some(0xD800..=0xDBFF)
                if matches!(code_unit(&text[at + 6..]), Some(0xDC00..=0xDFFF)) =>
            {
                12
            }
            Some(0 | 0xD800..=0xDFFF) => return Some(at),
            // Skip the escaped character too, which may itself be a backslash.
            _ => 2,
        };
    }
}

/// Whether exponents would make the JSON over thirty times longer in PostgreSQL, which writes out
/// every digit: `1e5000` has 5,001. The SQL functions apply the same check to events; this one is
/// for values that are stored without them.
#[must_use]
pub fn has_large_exponents(json: &str) -> bool {
    let mut in_string = false;
    let mut escaped = false;
    let mut digits = 0_usize;

    for (at, byte) in json.bytes().enumerate() {
        match byte {
            _ if escaped => escaped = false,
            b'\\' => escaped = in_string,
            b'"' => in_string = !in_string,
            b'e' | b'E' if !in_string => {
                let exponent = json[at + 1..].trim_start_matches(['+', '-']);
                let end = exponent.find(|c: char| !c.is_ascii_digit()).unwrap_or(exponent.len());
                // The final `e` of `true` and `false` also gets here, and counts as 0.
                digits = digits.saturating_add(exponent[..end].parse().unwrap_or(0));
            }
            _ => {}
        }
    }

    digits > 1024 && digits / 32 > json.len()
}

/// Parses a leading `\uXXXX` escape.
fn code_unit(text: &str) -> Option<u16> {
    let digits = text.strip_prefix("\\u")?.get(..4)?;
    u16::from_str_radix(digits, 16).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escapes_that_cannot_be_stored_are_rejected() {
        for (text, expected) in [
            (r#""\u0000""#, "contains \\u0000, the NUL"),
            (r#"{"\u0000":1}"#, "NUL"),
            (r#""\ud800""#, "contains \\ud800, half"),
            (r#""\udc00\ud800""#, "contains \\udc00, half"),
            (r#""\ud800\ud800\udc00""#, "contains \\ud800, half"),
            (r#""\uD83Dx\uDE00""#, "contains \\uD83D, half"),
            (r#""\\\u0000""#, "NUL"),
        ] {
            let error = check_json("data", text).expect_err(text);
            assert_eq!(error.field(), "data");
            assert!(error.to_string().contains(expected), "{text}: {error}");
        }
    }

    #[test]
    fn large_exponents_are_detected() {
        for text in ["1e5000", "[1E+131000,2]", r#"{"a\\":-0e-16383}"#] {
            assert!(has_large_exponents(text), "{text}");
        }
        let doubles = format!("[{}1]", "1.7976931348623157e308,5e-324,".repeat(1000));
        let texts = r#"["1e5000","\"1e5000",true,false,1e400]"#;
        for text in ["1e300", &"7".repeat(5000), &doubles, texts] {
            assert!(!has_large_exponents(text), "{text}");
        }
    }

    #[test]
    fn everything_else_passes() {
        for text in
            [r#""\\u0000""#, r#""\ud83d\ude00""#, r#""\u00e9é\n\"\\""#, "1e5", "\"\\", r#""\ué"#]
        {
            assert!(check_json("data", text).is_ok(), "{text}");
        }
    }
}
