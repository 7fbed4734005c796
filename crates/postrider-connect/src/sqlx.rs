//! The forms in a URL that only sqlx reads, or that its `to_url_lossy` writes.
//!
//! sqlx reads `+` as a space, and libpq does not. Invariant: a value that works in libpq keeps its
//! meaning, so `+` is a space only in the forms that libpq cannot use.

use crate::pair::{Pair, decode};

/// The start of a certificate or a key in PEM format.
const PEM_START: &str = "-----BEGIN";

/// Returns the name in `options[NAME]`.
pub(crate) fn setting_name(parameter: &str) -> Option<&str> {
    parameter.strip_prefix("options[")?.strip_suffix(']').filter(|name| !name.is_empty())
}

/// Whether a value is a certificate or a key itself, and not the name of a file.
pub(crate) fn is_pem(value: &str) -> bool {
    value.contains(PEM_START)
}

/// Decodes the value of a parameter. `keyword` is libpq's name for it, if it has one.
pub(crate) fn decode_value(name: &str, keyword: Option<&str>, value: &str) -> Vec<u8> {
    let with_spaces = || decode(&value.replace('+', " "));
    match keyword {
        Some("options") if setting_name(name).is_some() || value.starts_with("-c+") => {
            with_spaces()
        }
        Some("sslrootcert" | "sslcert" | "sslkey") => match with_spaces() {
            pem if value.contains(&format!("{PEM_START}+")) => pem,
            other => other.strip_prefix(b"file: ").map_or_else(|| decode(value), <[u8]>::to_vec),
        },
        _ => decode(value),
    }
}

/// Joins `options` and every `options[NAME]` into one `options`, in their order.
pub(crate) fn join_options(mut pairs: Vec<Pair>) -> Vec<Pair> {
    if pairs.iter().all(|(name, _)| setting_name(name).is_none()) {
        return pairs;
    }

    let is_option = |(name, _): &mut Pair| name == "options" || setting_name(name).is_some();
    let options = pairs.extract_if(.., is_option).map(|(name, value)| match setting_name(&name) {
        Some(setting) => argument(setting, &value),
        None => value,
    });
    let options = Vec::from_iter(options).join(&b' ');

    pairs.push(("options".to_owned(), options));
    pairs
}

/// Writes a setting for the server, which splits `options` at whitespace that is not escaped.
fn argument(setting: &str, value: &[u8]) -> Vec<u8> {
    let mut argument = b"-c ".to_vec();
    for byte in [setting.as_bytes(), b"=", value].concat() {
        if matches!(byte, b'\\' | b' ' | b'\t'..=b'\r') {
            argument.push(b'\\');
        }
        argument.push(byte);
    }
    argument
}
