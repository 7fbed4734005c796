//! Removes the values of an endpoint's custom headers from its receiver's response.
//!
//! Escaping and percent-encoding leave letters and digits as they are, so each longer sequence of
//! them is removed wherever it occurs, as well as the whole value.

use std::cmp::Reverse;

use postrider_http_client::HeaderMap;

const MASK: &str = "•••";
/// Shorter values, such as a version number, are no secrets and occur everywhere.
const VALUE_BYTES_MIN: usize = 4;
/// A shorter sequence within a value reveals little, and is often a word such as `token`.
const SEQUENCE_BYTES_MIN: usize = 6;

/// The texts that a stored response must not contain, longest first.
pub(super) struct Secrets(Vec<String>);

impl Secrets {
    pub(super) fn of(headers: &HeaderMap) -> Self {
        let mut texts = Vec::new();
        for value in headers.values() {
            let value = String::from_utf8_lossy(value.as_bytes());
            // The credential is what follows a scheme such as `Bearer`, or else the whole value.
            let is_scheme = |word: &str| word.bytes().all(|byte| byte.is_ascii_alphabetic());
            let after_scheme = value.split_once(' ').filter(|(word, _)| is_scheme(word));
            let credential = after_scheme.map_or(&*value, |(_, rest)| rest);

            let whole =
                [&*value, credential].into_iter().filter(|text| text.len() >= VALUE_BYTES_MIN);
            let sequences = credential.split(|c: char| !c.is_ascii_alphanumeric());
            texts.extend(
                whole
                    .chain(sequences.filter(|sequence| sequence.len() >= SEQUENCE_BYTES_MIN))
                    .map(str::to_owned),
            );
        }

        texts.sort_by_key(|text| Reverse(text.len()));
        Self(texts)
    }

    /// Masks the secrets in `text`. If it `is_cut`, it may end with the beginning of one.
    pub(super) fn remove(&self, mut text: String, is_cut: bool) -> String {
        for secret in &self.0 {
            if text.contains(secret) {
                text = text.replace(secret, MASK);
            }
        }

        let beginnings = self
            .0
            .iter()
            .filter(|_| is_cut)
            .flat_map(|secret| (1..secret.len()).filter_map(|length| secret.get(..length)));
        if let Some(length) = beginnings.filter(|start| text.ends_with(start)).map(str::len).max() {
            text.truncate(text.len() - length);
        }
        text
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_removed_however_it_is_escaped_or_cut() {
        let mut headers = HeaderMap::new();
        headers.insert("authorization", "Bearer abcdef12/XYZ34567+".parse().unwrap());
        headers.insert("x-version", "2".parse().unwrap());
        headers.insert("cookie", "id=abc123def; theme=dark".parse().unwrap());
        let secrets = Secrets::of(&headers);
        for (text, is_cut, expected) in [
            ("got Bearer abcdef12/XYZ34567+", false, "got •••"),
            (r#"{"token": "abcdef12\/XYZ34567\u002b"}"#, false, r#"{"token": "•••\/•••\u002b"}"#),
            ("?t=abcdef12%2FXYZ34567%2B", false, "?t=•••%2F•••%2B"),
            ("id: abc123def", false, "id: •••"),
            ("token abcde", true, "token "),
            ("send a Bearer token for version 2", false, "send a Bearer token for version 2"),
        ] {
            assert_eq!(secrets.remove(text.to_owned(), is_cut), expected);
        }
    }
}
