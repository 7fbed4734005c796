//! One description of the settings of endpoints, sources, subscriptions, job kinds and periodic
//! jobs. The options of a job are described in the same way, beside [`crate::JobRequest`].
//!
//! A [`Description`] is a table of [`Field`]s. Request bodies and their OpenAPI schemas, flags,
//! plan sections, panel forms, `show` and `docs/reference/fields.md` are all loops over it, and
//! each of them produces or displays [`Values`].
//!
//! Invariant: a tenant can neither see nor set a field unless its row says so.

mod json;
pub mod limits;
mod source;
mod style;
mod tables;
mod text;
mod values;

pub use json::Given;
#[cfg(feature = "webhook")]
pub(crate) use source::default_body_limit;
pub use source::{SOURCE, SOURCE_UPDATE};
pub use style::STYLE;
pub(crate) use tables::PRIORITY;
pub use tables::{ENDPOINT, ENDPOINT_UPDATE, KIND, LOGIN, PERIODIC, SUBSCRIPTION};
pub use text::{duration as format_millis, parse_duration, parse_rate, parse_time};
pub use values::Values;

/// The settings of one type of object.
#[derive(Debug)]
pub struct Description {
    tables: &'static [&'static [Field]],
    /// Whether this describes a partial update, in which omitted fields stay unchanged.
    pub is_update: bool,
}

impl Description {
    pub(crate) const fn of(tables: &'static [&'static [Field]]) -> Self {
        Self { tables, is_update: false }
    }

    /// Returns the fields in display order.
    pub fn fields(&self) -> impl Iterator<Item = &'static Field> {
        let all = self.tables.iter().copied().flatten();
        all.filter(|field| !(self.is_update && field.is_fixed))
    }

    /// Returns whether a request must contain the field.
    #[must_use]
    pub fn requires(&self, field: &Field) -> bool {
        field.is_required && !self.is_update
    }
}

/// Names a description where only a type can be passed, as in serde and clap.
pub trait Described {
    /// The settings of this type.
    const DESCRIPTION: &'static Description;
}

/// One setting.
#[derive(Debug)]
#[non_exhaustive]
pub struct Field {
    /// The key in JSON and TOML, with dots between nested objects.
    pub key: &'static str,
    /// A second accepted key.
    pub alias: Option<&'static str>,
    /// The name in forms and in `show`.
    pub label: &'static str,
    /// The type and limits of the value.
    pub kind: FieldKind,
    /// The command-line syntax: `--queue QUEUE`, or `NAME` for a positional argument. A field
    /// without one exists only in JSON and TOML.
    pub flag: &'static str,
    /// A former flag name that is still accepted.
    pub old_flag: Option<&'static str>,
    /// The default, as text. An optional field without one can be null.
    pub default: Option<&'static str>,
    /// A valid value other than the default, as text.
    pub example: &'static str,
    /// Whether a new object needs a value.
    pub is_required: bool,
    /// Whether the value is fixed once the object exists.
    pub is_fixed: bool,
    /// What a tenant may do with the field in the portal.
    pub portal: Access,
    /// The heading under which help and forms list a seldom used field.
    pub group: Option<&'static str>,
    help: &'static str,
    /// Whether the names of headers in JSON stay as they are written, and not in lower case.
    keeps_case: bool,
    /// Whether the default depends on other fields, so that the object's own code fills it in.
    has_derived_default: bool,
}

/// The type and limits of a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FieldKind {
    /// A string of up to this many bytes.
    Text(usize),
    /// A string that is never shown.
    Secret,
    /// Certificates or a key in PEM form, which are never shown. A flag names their file.
    Pem,
    /// An integer in this range.
    Number(i64, i64),
    /// Milliseconds in this range. As text, also a duration such as `90s`.
    Millis(i64, i64),
    /// A duration without limits of its own: milliseconds in JSON, and `90s` as text.
    Span,
    /// A point in time.
    Time,
    /// True or false.
    Switch,
    /// One of several words: the name of their OpenAPI schema, if there is one, and the words.
    Choice(&'static str, &'static [&'static str]),
    /// Any number of words: the name of their OpenAPI schema, and the words.
    Choices(&'static str, &'static [&'static str]),
    /// Any number of strings.
    Names,
    /// Globs of event types.
    Globs,
    /// Subject patterns.
    Subjects,
    /// HTTP statuses.
    Statuses,
    /// HTTP headers, whose values are never shown.
    Headers,
    /// A rate limit: `10/1s`.
    Rate,
    /// Retry delays: `5s,5m` or `2s..6h`.
    Backoff,
    /// Any JSON, kept as a string so that numbers keep their digits.
    Json,
    /// The name of a sink.
    Sink,
    /// The settings of a sink, which its [`SinkType`](crate::SinkType) describes.
    SinkSettings,
}

/// What a user may do with a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Neither see nor set it.
    Hidden,
    /// See it.
    Read,
    /// See and set it.
    Write,
}

impl Field {
    /// Returns the last segment of the key.
    #[must_use]
    pub fn name(&self) -> &'static str {
        self.key.rsplit('.').next().unwrap_or(self.key)
    }

    /// Returns whether null is a value of the field, rather than a way to omit it.
    #[must_use]
    pub fn is_nullable(&self) -> bool {
        !self.is_required && self.default.is_none() && !self.has_derived_default
    }

    /// Explains the field and its range, with code in backticks.
    #[must_use]
    pub fn explanation(&self) -> String {
        match self.kind {
            FieldKind::Number(min, max) if max < i64::from(i32::MAX) => {
                format!("{} From {min} to {max}.", self.help)
            }
            FieldKind::Millis(min, max) => {
                format!("{} From {} to {}.", self.help, text::duration(min), text::duration(max))
            }
            _ => self.help.to_owned(),
        }
    }

    pub(crate) const fn new(key: &'static str, label: &'static str, kind: FieldKind) -> Self {
        Self {
            key,
            alias: None,
            label,
            kind,
            flag: "",
            old_flag: None,
            default: match kind {
                // For these, an empty list is not the same as none.
                FieldKind::Choices(..) | FieldKind::Names => None,
                _ if kind.is_list() => Some(""),
                _ => None,
            },
            example: "",
            is_required: false,
            is_fixed: false,
            portal: Access::Hidden,
            group: None,
            help: "",
            keeps_case: false,
            has_derived_default: false,
        }
    }

    pub(crate) const fn help(self, help: &'static str) -> Self {
        Self { help, ..self }
    }

    const fn alias(self, alias: &'static str) -> Self {
        Self { alias: Some(alias), ..self }
    }

    pub(crate) const fn flag(self, flag: &'static str) -> Self {
        Self { flag, ..self }
    }

    const fn old_flag(self, flag: &'static str) -> Self {
        Self { old_flag: Some(flag), ..self }
    }

    const fn default(self, default: &'static str) -> Self {
        Self { default: Some(default), ..self }
    }

    const fn derived_default(self) -> Self {
        Self { has_derived_default: true, ..self }
    }

    pub(crate) const fn example(self, example: &'static str) -> Self {
        Self { example, ..self }
    }

    pub(crate) const fn required(self) -> Self {
        Self { is_required: true, default: None, ..self }
    }

    const fn group(self, heading: &'static str) -> Self {
        Self { group: Some(heading), ..self }
    }

    pub(crate) const fn keeping_case(self) -> Self {
        Self { keeps_case: true, ..self }
    }

    const fn fixed(self) -> Self {
        Self { is_fixed: true, ..self }
    }

    const fn portal(self, portal: Access) -> Self {
        Self { portal, ..self }
    }
}

impl FieldKind {
    /// Returns whether a value is stored encrypted and never shown.
    #[must_use]
    pub const fn is_sealed(self) -> bool {
        matches!(self, Self::Secret | Self::Pem | Self::Headers)
    }

    /// Returns whether a value has any number of items, as with a repeated flag.
    #[must_use]
    pub const fn is_list(self) -> bool {
        use FieldKind::{Choices, Globs, Headers, Names, SinkSettings, Statuses, Subjects};
        matches!(self, Choices(..) | Names | Globs | Subjects | Statuses | Headers | SinkSettings)
    }
}
