//! Random JSON, as text, and the form in which two texts of the same value are equal.

use crate::random::Random;

/// Values that languages and databases tend to change. No fraction equals a small whole number,
/// because JavaScript cannot tell that from an integer.
const SCALARS: [&str; 20] = [
    "null",
    "true",
    "0",
    "-1",
    "9007199254740993",
    "-9223372036854775809",
    "123456789012345678901234567890",
    "0.1",
    "19.90",
    "1e-7",
    "0.30000000000000004",
    "3.141592653589793238462643383279",
    "1000000000000000000000.0",
    r#""""#,
    r#""42""#,
    r#""2027-01-31T12:00:00+01:00""#,
    r#""\"\\\/\n\t\u0001""#,
    r#""\\u0000""#,
    r#""é\u2028\ud83d\ude00""#,
    r#""😀""#,
];

/// Keys in the order in which `jsonb` keeps them: by length, and then by bytes.
const KEYS: [&str; 8] = ["", "Z", "a", "id", "é", "a.b", "toJSON", "__proto__"];

/// How a value is stored.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Storage {
    /// Like arguments, payloads, outputs and progress.
    Jsonb,
    /// Like the result of a step, which keeps the order of its keys and may contain NUL.
    Text,
}

/// Returns a value that is small enough for a job's progress.
pub(crate) fn generate(random: &mut Random, storage: Storage) -> String {
    nested(random, storage, 2)
}

fn nested(random: &mut Random, storage: Storage, depth: u32) -> String {
    if depth == 0 || random.one_in(3) {
        return match random.between(1, 10) {
            1 => format!("{}.{}5", random.between(0, 999), random.between(0, 999_999_999)),
            2 if storage == Storage::Text => r#""a\u0000b""#.into(),
            _ => random.pick(&SCALARS).into(),
        };
    }

    let mut keys = Vec::from_iter((0..random.between(0, 4)).map(|_| random.index(KEYS.len())));
    keys.sort_unstable();
    keys.dedup();
    if storage == Storage::Text && random.one_in(2) {
        keys.reverse();
    }

    let is_array = random.one_in(3);
    let members = keys.iter().map(|key| match nested(random, storage, depth - 1) {
        value if is_array => value,
        value => format!("\"{}\":{value}", KEYS[*key]),
    });
    let members = Vec::from_iter(members).join(",");
    if is_array { format!("[{members}]") } else { format!("{{{members}}}") }
}

/// Returns whether two texts have the same keys in the same order, the same strings, and numbers
/// with the same digits. An integer never equals a fraction.
pub(crate) fn are_equal(one: &str, other: &str) -> bool {
    canonical(one).is_some_and(|one| Some(one) == canonical(other))
}

fn canonical(mut text: &str) -> Option<String> {
    let mut written = String::new();
    while let Some(first) = text.chars().next() {
        let length = if first == '"' {
            let mut strings = serde_json::Deserializer::from_str(text).into_iter::<String>();
            written += &serde_json::to_string(&strings.next()?.ok()?).ok()?;
            strings.byte_offset()
        } else if first == '-' || first.is_ascii_digit() {
            let length =
                text.find(|next: char| !"+-.eE0123456789".contains(next)).unwrap_or(text.len());
            written += &canonical_number(&text[..length])?;
            length
        } else {
            written.extend((!first.is_whitespace()).then_some(first));
            first.len_utf8()
        };
        text = &text[length..];
    }
    Some(written)
}

fn canonical_number(text: &str) -> Option<String> {
    if !text.contains(['.', 'e', 'E']) {
        return Some(text.into());
    }

    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = format!("{whole}{fraction}");
    let significant = digits.trim_end_matches('0');

    let zeros = (digits.len() - significant.len()) as i64;
    let exponent = exponent.parse::<i64>().ok()? + zeros - fraction.len() as i64;

    let sign = if text.starts_with('-') { "-" } else { "" };
    Some(format!("{sign}{}e{exponent}", significant.trim_start_matches(['-', '0'])))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_spelling_of_equal_values_may_differ() {
        let sent = r#"{"b":[19.90,1e-7,1e21],"a":"\u00e9"}"#;
        assert!(are_equal(sent, r#"{"b": [19.9, 0.0000001, 1.0e+21], "a": "é"}"#));

        for (one, other) in [
            (r#"{"a":1,"b":1}"#, r#"{"b":1,"a":1}"#),
            ("9007199254740993", "9007199254740992"),
            ("1e3", "1000"),
            ("0.5", "-0.5"),
            (r#""a b""#, r#""ab""#),
        ] {
            assert!(!are_equal(one, other), "{one}");
        }
    }
}
