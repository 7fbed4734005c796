//! Names the likely cause of a JSON syntax error. The parser's own message is the fallback.

use super::{InputError, Position};

/// Text that people write where JSON is expected, by how it starts.
const CAUSES: &[(&[&str], &str)] = &[
    (&["//", "/*", "#"], "JSON has no comments; remove the comment"),
    (
        &["NaN", "nan", "Inf", "inf", "-Inf", "-inf"],
        "JSON has no NaN or Infinity; write null or a string",
    ),
    (
        &["True", "False", "None", "TRUE", "FALSE", "NULL", "undefined"],
        "write true, false or null, in lower case",
    ),
    (&["'"], "strings need double quotes, not single quotes"),
    (&["<"], "this looks like HTML or XML"),
    (&["---"], "this looks like YAML; convert it to JSON"),
];

/// Leftovers of web pages, chats, word processors and terminals, which break any format.
const ARTIFACTS: &[(&[&str], &str)] = &[
    (&["```", "~~~"], "remove the Markdown code fence"),
    (&["“", "”", "„", "‘", "’"], "replace the typographic quotes with straight double quotes"),
    (&["\u{A0}", "\u{202F}"], "replace the no-break space with a plain space"),
    (&["\u{200B}", "\u{FEFF}"], "remove the invisible zero-width space or byte-order mark"),
    (&["\u{1A}"], "remove the end-of-file character (Ctrl-Z)"),
    (&["\u{1B}"], "remove the terminal's colour codes"),
];

/// The cause, if `rest` starts with a well-known mistake.
pub(super) fn known_cause(rest: &str) -> Option<&'static str> {
    look_up(CAUSES, rest).or_else(|| paste_artifact(rest))
}

/// What to correct, if `text` starts with a leftover of copy and paste such as a no-break space.
#[must_use]
pub fn paste_artifact(text: &str) -> Option<&'static str> {
    look_up(ARTIFACTS, text)
}

fn look_up(causes: &[(&[&str], &'static str)], rest: &str) -> Option<&'static str> {
    let found = causes.iter().find(|(starts, _)| starts.iter().any(|s| rest.starts_with(s)));
    found.map(|(_, cause)| *cause)
}

/// The parser's message without its position.
pub(super) fn message(error: &serde_json::Error) -> String {
    let text = error.to_string();
    let position = format!(" at line {} column {}", error.line(), error.column());
    text.strip_suffix(&position).unwrap_or(&text).to_owned()
}

pub(super) fn invalid(cause: &str, position: Position) -> InputError {
    InputError::new(format!("invalid JSON: {cause}")).at(position)
}

/// Explains a syntax error in `text`, which starts at `start` in its file.
pub(super) fn explain(text: &str, start: Position, error: &serde_json::Error) -> InputError {
    if text.trim_ascii().is_empty() {
        return InputError::new("invalid JSON: the text is empty");
    }
    if error.is_eof() {
        let cause = "it is cut off, or a closing quote or bracket is missing";
        return invalid(cause, start.after(text.trim_end()));
    }

    let lines = text.split_inclusive('\n').take(error.line().saturating_sub(1));
    let offset = (lines.map(str::len).sum::<usize>() + error.column()).saturating_sub(1);
    let before = &text[..text.floor_char_boundary(offset)];
    let message = message(error);

    if message.starts_with("control character") {
        let cause = "a string contains a line break, tab or other control character; escape it";
        return invalid(cause, start.after(before));
    }
    if message == "invalid escape" {
        return invalid("invalid escape; write a backslash as \\\\", start.after(before));
    }

    // The parser stops inside a word that starts like `null` or like a number.
    let before = before.trim_end_matches(['n', '-']);
    let rest = &text[before.len()..];
    let cause = known_cause(rest).unwrap_or_else(|| match message.as_str() {
        _ if rest.starts_with(['}', ']']) && before.trim_end().ends_with(',') => {
            "remove the trailing comma before the closing bracket"
        }
        "trailing characters" if rest.starts_with(['{', '[']) => {
            "expected one document, but a second one follows"
        }
        "key must be a string" => "expected a key in double quotes",
        "expected value" | "expected ident" => "expected a value; strings need double quotes",
        other => other,
    });
    invalid(cause, start.after(before))
}

#[cfg(test)]
mod tests {
    use crate::input::from_json;

    #[test]
    fn common_mistakes_are_named() {
        for (json, cause) in [
            ("{\n \"ä\": 1 // one\n}", "remove the comment (line 2, column 9)"),
            ("```json\n{}\n```", "Markdown code fence (line 1, column 1)"),
            ("[NaN]", "no NaN"),
            ("[nan]", "no NaN"),
            ("[-Infinity]", "no NaN"),
            ("[None]", "lower case"),
            ("{'a': 1}", "single quotes"),
            ("{“a”: 1}", "typographic"),
            ("{a: 1}", "key in double quotes"),
            ("[1,\u{A0}2]", "no-break space"),
            ("[1,\n]", "trailing comma"),
            (r#"{"a":1,}"#, "trailing comma"),
            (r#""C:\Users""#, "backslash"),
            ("\"a\nb\"", "line break"),
            ("{}\n{}", "a second one follows (line 2, column 1)"),
            ("{\"a\":\n", "cut off"),
            (" ", "empty"),
        ] {
            let message = from_json::<serde_json::Value>(json).unwrap_err().to_string();
            assert!(message.contains(cause), "{json}: {message}");
        }
    }
}
