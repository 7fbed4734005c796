//! The name of Postrider's schema, and the lock keys and notification channel derived from it.
//!
//! The name is always quoted in SQL. Two schemas in one database never share a key or a channel.

use std::borrow::Cow;

use crate::{Error, ErrorKind};

/// The first key of the advisory locks that mark connections as belonging to a process. It is the
/// same for all schemas.
pub(crate) const MARK_CLASS: i32 = 1_886_352_244;

/// The schema used when none is named.
pub const DEFAULT_SCHEMA: &str = "postrider";

/// The name of the PostgreSQL schema that contains Postrider's tables and functions. The default is
/// `postrider`.
///
/// If you choose another, give it to every `Recorder`, `Inbox`, `EngineBuilder` and `Admin` of the
/// application. This is unrelated to the JSON Schema of a payload, which is a
/// [`TypeSchema`](crate::TypeSchema).
///
/// ```
/// use postrider::Schema;
/// assert!(Schema::new("Out-Box x").is_ok());
/// assert!(Schema::new("pg_outbox").is_err());
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Schema(String);

impl Default for Schema {
    fn default() -> Self {
        Self(DEFAULT_SCHEMA.to_owned())
    }
}

impl Schema {
    /// Checks a schema name. Any name that PostgreSQL accepts works, odd characters included.
    ///
    /// # Errors
    /// [`ErrorKind::Configuration`] when the name is empty, exceeds 63 bytes, contains a control
    /// character, or is reserved: `public`, `information_schema` or anything beginning with `pg_`.
    pub fn new(name: impl Into<String>) -> Result<Self, Error> {
        let name = name.into();
        let problem = if name.is_empty() {
            "is empty"
        } else if name.len() > 63 {
            "is over 63 bytes long, so PostgreSQL would truncate it"
        } else if name.chars().any(char::is_control) {
            "contains a control character"
        } else if name.starts_with("pg_") {
            "begins with pg_, which PostgreSQL reserves"
        } else if name == "public" || name == "information_schema" {
            "is shared; Postrider needs a dedicated schema"
        } else {
            return Ok(Self(name));
        };
        let message = format!("schema: `{}` {problem}", name.escape_debug());
        Err(Error::new(ErrorKind::Configuration, message).with_field("schema"))
    }

    /// Returns the unquoted name.
    #[must_use]
    pub fn name(&self) -> &str {
        &self.0
    }

    /// Returns the name as a quoted SQL identifier.
    #[must_use]
    pub fn quoted(&self) -> String {
        format!("\"{}\"", self.0.replace('"', "\"\""))
    }

    /// Returns the shell command that migrates this schema.
    #[must_use]
    pub fn migrate_command(&self) -> String {
        let name = self.name();
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "_.-".contains(c);
        match name {
            DEFAULT_SCHEMA => "postrider migrate".to_owned(),
            _ if name.chars().all(is_plain) => format!("postrider migrate --schema={name}"),
            _ => format!("postrider migrate --schema='{}'", name.replace('\'', "'\\''")),
        }
    }

    /// Substitutes the schema's name, keys and channel into a template. Substituted text is not
    /// scanned again, so a name may safely contain placeholders.
    pub(crate) fn render(&self, template: &str) -> String {
        let in_literal = self.quoted().replace('\'', "''");
        let values = [
            ("{schema}", self.quoted()),
            ("{schema_literal}", format!("'{in_literal}'")),
            ("{schema_in_literal}", in_literal),
            ("{channel}", format!("'{}'", self.channel())),
            ("{bell_key}", self.key("bell").to_string()),
            ("{duty_key}", self.key("duty").to_string()),
            ("{routing_key}", self.key("routing").to_string()),
            ("{mark_class}", MARK_CLASS.to_string()),
        ];

        let mut text = String::with_capacity(template.len() * 2);
        let template = match self.body_quote().as_str() {
            "$$" => Cow::Borrowed(template),
            quote => Cow::Owned(template.replace("$$", quote)),
        };

        let mut rest = template.as_ref();
        while let Some(start) = rest.find('{') {
            let (before, from) = rest.split_at(start);
            text.push_str(before);
            let found = values.iter().find(|(name, _)| from.starts_with(name));
            let (value, length) = found.map_or(("{", 1), |(name, value)| (value, name.len()));
            text.push_str(value);
            rest = &from[length..];
        }

        text.push_str(rest);
        text
    }

    /// Picks a dollar quote for function bodies that does not occur in the name.
    fn body_quote(&self) -> String {
        let mut quote = String::from("$$");
        while self.0.contains(&quote) {
            quote.insert(1, 'q');
        }
        quote
    }

    /// Returns the notification channel, a short plain identifier for any schema name.
    pub(crate) fn channel(&self) -> String {
        format!("postrider_{:016x}", fnv1a(self.0.as_bytes()))
    }

    /// Returns this schema's advisory lock key for `purpose`.
    pub(crate) fn key(&self, purpose: &str) -> i64 {
        fnv1a(format!("postrider:{purpose}:{}", self.0).as_bytes()).cast_signed()
    }
}

/// Hashes with FNV-1a. Keys must be stable across processes and releases, but need not be secure.
pub(crate) fn fnv1a(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xcbf2_9ce4_8422_2325, |hash, byte| {
        (hash ^ u64::from(*byte)).wrapping_mul(0x0000_0100_0000_01b3)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn invalid_and_reserved_names_are_rejected() {
        let long = "a".repeat(64);
        for name in ["", "pg_x", "public", "a\0b", long.as_str()] {
            let refused = Schema::new(name).expect_err(name);
            assert_eq!(refused.kind(), ErrorKind::Configuration);
        }
    }

    #[test]
    fn quotes_in_a_name_are_doubled_in_identifiers_and_literals() {
        let schema = Schema::new("it's \"x\"").expect("valid");
        assert_eq!(schema.render("{schema}.t"), r#""it's ""x""".t"#);
        assert_eq!(schema.render("{schema_literal}"), r#"'"it''s ""x"""'"#);
        assert_eq!(schema.render("'{schema_in_literal}.t'"), r#"'"it''s ""x""".t'"#);
    }

    #[test]
    fn placeholders_in_a_name_are_not_expanded() {
        let schema = Schema::new("{channel}{schema}$$").expect("valid");
        let body = schema.render("{ $$ {schema} $$ }");
        assert_eq!(body, r#"{ $q$ "{channel}{schema}$$" $q$ }"#);
    }

    #[test]
    fn keys_differ_by_schema_and_purpose() {
        let a = Schema::default();
        let b = Schema::new("other").expect("valid");
        assert_ne!(a.key("bell"), a.key("duty"));
        assert_ne!(a.key("bell"), b.key("bell"));
        assert_ne!(a.channel(), b.channel());
    }
}
