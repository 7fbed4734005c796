//! Finds keys that appear twice in one JSON object, of which `jsonb` would silently keep the last.
//!
//! This scans the text instead of using serde, which would reject numbers and nesting depths that
//! PostgreSQL accepts. A key repeated with the same value loses nothing and passes.

use std::borrow::Cow;
use std::ops::Range;

use super::{InputError, Position};

/// Bounds the memory of the scan. PostgreSQL gives up at a far smaller depth.
const DEPTH_MAX: usize = 200_000;

/// A member of an object that is still open.
struct Member<'a> {
    key: Cow<'a, str>,
    value: Range<usize>,
}

/// An object or array that is still open.
struct Container {
    is_object: bool,
    /// Where its members start in the list of all members.
    first: usize,
    /// The index of its current member or item.
    index: usize,
}

/// Checks valid JSON that starts at `start` in its file.
pub(super) fn check(json: &str, start: Position) -> Result<(), InputError> {
    let mut open = Vec::<Container>::new();
    let mut members = Vec::<Member<'_>>::new();
    let mut at = 0;
    let mut last_string = "";

    while let Some(&byte) = json.as_bytes().get(at) {
        match byte {
            b'"' => {
                last_string = leading_string(&json[at..]).unwrap_or(&json[at..]);
                at += last_string.len() - 1;
            }
            b':' => members.push(Member { key: unquote(last_string), value: at + 1..at + 1 }),
            b'{' | b'[' if open.len() == DEPTH_MAX => {
                return Err(InputError::new("arrays and objects are nested too deep"));
            }
            b'{' | b'[' => {
                open.push(Container { is_object: byte == b'{', first: members.len(), index: 0 });
            }
            b',' | b'}' | b']' => {
                let Some(container) = open.pop() else { break };
                let own = &mut members[container.first..];
                if let Some(member) = own.last_mut() {
                    member.value.end = at;
                }

                if byte == b',' {
                    open.push(Container { index: container.index + 1, ..container });
                } else if let Some(index) = conflict(own, json) {
                    let colon = own[index].value.start - 1;
                    open.push(Container { index, ..container });
                    return Err(duplicate(&open, &members).at(start.after(&json[..colon])));
                } else {
                    members.truncate(container.first);
                }
            }
            _ => {}
        }
        at += 1;
    }
    Ok(())
}

/// The JSON string that `text` starts with, quotes included, if it is closed on the same line.
pub(super) fn leading_string(text: &str) -> Option<&str> {
    let mut is_escaped = false;
    for (at, byte) in text.bytes().enumerate().skip(1) {
        match byte {
            b'\n' => break,
            b'"' if !is_escaped => return Some(&text[..=at]),
            _ => is_escaped = byte == b'\\' && !is_escaped,
        }
    }
    None
}

fn unquote(string: &str) -> Cow<'_, str> {
    if string.contains('\\') {
        serde_json::from_str(string).map_or(Cow::Borrowed(string), Cow::Owned)
    } else {
        Cow::Borrowed(string.trim_matches('"'))
    }
}

/// Sorts the members and returns the index of one that contradicts an earlier member.
fn conflict(members: &mut [Member<'_>], json: &str) -> Option<usize> {
    members.sort_by(|a, b| a.key.cmp(&b.key));
    let value = |member: &Member<'_>| json[member.value.clone()].trim_ascii();
    let differ = |two: &[Member<'_>]| two[0].key == two[1].key && value(&two[0]) != value(&two[1]);
    members.windows(2).position(differ).map(|index| index + 1)
}

fn duplicate(open: &[Container], members: &[Member<'_>]) -> InputError {
    let step = |container: &Container| match members.get(container.first + container.index) {
        Some(member) if container.is_object => format!(".{}", member.key),
        _ => format!("[{}]", container.index),
    };
    let path: String = open.iter().map(step).collect();
    let path = crate::text::storable(path.strip_prefix('.').unwrap_or(&path));
    let problem =
        format!("duplicate key `{path}`: it appears twice with different values; keep one");
    InputError { problem, field: Some(path), position: None }
}

#[cfg(test)]
mod tests {
    use serde_json::value::RawValue;

    use crate::input::from_json;

    #[test]
    fn a_key_with_two_values_is_rejected_at_any_depth_and_in_any_spelling() {
        for (json, path) in [
            (r#"{"level":"WARNING","a":{},"level":"low"}"#, "level"),
            (r#"{"z":1,"b":[0,{"c":1},{"c":1,"c":1,"c":2}]}"#, "b[2].c"),
            (r#"[{"é":1,"\u00e9":2}]"#, "[0].é"),
            (r#"{"a\\":[1,2],"a\\":[1,3]}"#, "a\\"),
        ] {
            assert_eq!(from_json::<Box<RawValue>>(json).unwrap_err().field(), Some(path));
        }
    }

    #[test]
    fn json_that_loses_no_value_is_kept_as_written() {
        for json in [
            r#"{"a":{"a":1},"b":{"a":2},"A":["a","a"]}"#,
            r#"{"a":"\",\"a\":2","n":1.10e400}"#,
            r#"{"a":[1], "a": [1] }"#,
            &format!("{}{}", "[".repeat(1000), "]".repeat(1000)),
        ] {
            assert_eq!(from_json::<Box<RawValue>>(json).unwrap().get(), json);
        }
    }
}
