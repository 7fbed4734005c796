//! The password file, `~/.pgpass`: lines of `host:port:database:user:password`.
//!
//! As in libpq, a file that cannot be used is skipped with a warning.

use std::path::Path;

use super::environment::{decode, read_private_file};
use super::warn_once;

/// The password of the first line that matches host, port, database and user.
pub(crate) fn look_up(path: &Path, wanted: [&str; 4]) -> Option<Vec<u8>> {
    if !path.exists() {
        return None;
    }
    let warn = |error: &std::io::Error| {
        warn_once(format!("the password file `{}` is ignored: {error}", path.display()));
    };
    find(&read_private_file(path).and_then(decode).inspect_err(warn).ok()?, wanted)
}

fn find(contents: &[u8], wanted: [&str; 4]) -> Option<Vec<u8>> {
    let lines = contents.split(|byte| matches!(byte, b'\n' | b'\r'));
    let password = lines.filter(|line| !line.starts_with(b"#")).find_map(|mut line| {
        for field in wanted {
            line = line.strip_prefix(b"*:").or_else(|| strip_field(line, field))?;
        }

        let mut password = Vec::new();
        while !line.starts_with(b":")
            && let Some((byte, rest)) = next_byte(line)
        {
            password.push(byte);
            line = rest;
        }
        Some(password)
    });
    password.filter(|password| !password.is_empty())
}

/// The line after `field` and its colon. The colons of an IPv6 address need no escapes.
fn strip_field<'a>(mut line: &'a [u8], field: &str) -> Option<&'a [u8]> {
    for expected in field.bytes() {
        line = next_byte(line).filter(|(byte, _)| *byte == expected)?.1;
    }
    line.strip_prefix(b":")
}

fn next_byte(line: &[u8]) -> Option<(u8, &[u8])> {
    match line {
        [b'\\', byte, rest @ ..] | [byte, rest @ ..] => Some((*byte, rest)),
        [] => None,
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_first_matching_line_supplies_the_password() {
        for (contents, expected) in [
            ("::1:5432:shop:app:one\n*:*:*:*:two", Some("one")),
            ("\\:\\:1:*:*:*:a\\:b\\\\c:comment", Some("a:b\\c")),
            ("#*:*:*:*:one\r\n\r\n*:*:*:app: two \r\n", Some(" two ")),
            ("*:543:*:*:a\n*:*:shops:*:b\n*:*:*:a*:c\n\\*:*:*:*:d\n*:*:*:app", None),
            ("*:*:*:*:\n*:*:*:*:two", None),
        ] {
            let found = super::find(contents.as_bytes(), ["::1", "5432", "shop", "app"]);
            assert_eq!(found.as_deref(), expected.map(str::as_bytes), "{contents}");
        }
    }

    #[test]
    fn fuzzed_passwords_survive_escaping() {
        let examples = ["h:1:d:u:pass\\:word\n#x\r\n*:*:*:*:other", "p:a\\ss"];
        postrider_fuzz::text(&examples, &|text| {
            let wanted = ["h", "1", "d", "u"];
            _ = super::find(text.as_bytes(), wanted);
            if !text.is_empty() && !text.contains(['\r', '\n']) {
                let line = format!("h:*:d:u:{}", text.replace('\\', r"\\").replace(':', r"\:"));
                assert_eq!(super::find(line.as_bytes(), wanted).unwrap(), text.as_bytes());
            }
        });
    }
}
