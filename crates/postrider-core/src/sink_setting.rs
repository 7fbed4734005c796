//! The definition of a sink's setting, and the values that it accepts.

use crate::Invalid;

/// The type of a setting's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SettingKind {
    /// Any text.
    Text,
    /// One or more comma-separated URLs, each with one of these schemes.
    Url(&'static [&'static str]),
    /// Text that is never shown. The name must match [`is_secret`](crate::settings::is_secret).
    Secret,
    /// A whole number in this range.
    Number(u64, u64),
    /// `true` or `false`.
    Flag,
    /// One of these words.
    Choice(&'static [&'static str]),
    /// A [`Template`](crate::Template) with placeholders for event fields.
    Template,
}

/// The definition of one sink setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Setting {
    /// Its name: lower-case words joined by `_`.
    pub name: &'static str,
    /// The type of its value.
    pub kind: SettingKind,
    /// The default value, if any.
    pub default: Option<&'static str>,
    /// Whether the setting is required.
    pub required: bool,
    /// One or two sentences of help text.
    pub help: &'static str,
}

impl Setting {
    /// Defines a required setting.
    #[must_use]
    pub const fn required(name: &'static str, kind: SettingKind, help: &'static str) -> Self {
        Self { name, kind, default: None, required: true, help }
    }

    /// Defines a setting with a default.
    #[must_use]
    pub const fn with_default(
        name: &'static str,
        kind: SettingKind,
        default: &'static str,
        help: &'static str,
    ) -> Self {
        Self { name, kind, default: Some(default), required: false, help }
    }

    /// Defines an optional setting without a default.
    #[must_use]
    pub const fn optional(name: &'static str, kind: SettingKind, help: &'static str) -> Self {
        Self { name, kind, default: None, required: false, help }
    }

    /// Normalizes a value. Free text is unchanged.
    pub(crate) fn canonical<'a>(&self, value: &'a str) -> &'a str {
        let trimmed = value.trim();
        match self.kind {
            SettingKind::Text | SettingKind::Secret | SettingKind::Template => value,
            _ if trimmed.is_empty() => trimmed,
            SettingKind::Flag => crate::input::parse_switch(trimmed)
                .map_or(trimmed, |is_on| if is_on { "true" } else { "false" }),
            SettingKind::Choice(words) if !words.contains(&trimmed) => {
                let same = |word: &&str| word.eq_ignore_ascii_case(trimmed);
                words.iter().copied().find(same).unwrap_or(trimmed)
            }
            _ => trimmed,
        }
    }

    /// Validates a value against the setting's type. Errors omit values that may be secret.
    pub(crate) fn check(&self, value: &str) -> Result<(), Invalid> {
        let problem = match self.kind {
            SettingKind::Text | SettingKind::Template if value.chars().any(char::is_control) => {
                "contains a control character, such as NUL, a line break or a tab".to_owned()
            }
            SettingKind::Text | SettingKind::Secret | SettingKind::Template => return Ok(()),
            SettingKind::Url(schemes) => match url_problem(value, schemes) {
                Some(problem) => problem,
                None => return Ok(()),
            },
            SettingKind::Number(min, max) => match value.parse::<u64>() {
                Ok(number) if (min..=max).contains(&number) => return Ok(()),
                _ => format!("`{value}` is not a whole number from {min} to {max}"),
            },
            SettingKind::Flag if matches!(value, "true" | "false") => return Ok(()),
            SettingKind::Flag => format!("`{value}` is neither true nor false"),
            SettingKind::Choice(words) if words.contains(&value) => return Ok(()),
            SettingKind::Choice(words) => format!("`{value}` is not one of {}", words.join(", ")),
        };
        Err(Invalid::new(self.name, problem))
    }
}

/// Says what is wrong with comma-separated URLs, unless each has one of `schemes`.
fn url_problem(value: &str, schemes: &[&str]) -> Option<String> {
    let is_valid = |url: &str| {
        let after = |scheme: &&str| url.strip_prefix(*scheme)?.strip_prefix("://");
        schemes.iter().find_map(after).is_some_and(|rest| !rest.is_empty())
    };
    if value.split(',').all(|url| is_valid(url.trim())) {
        return None;
    }

    let advice = if value.starts_with(['"', '\'']) {
        "; remove the quotes"
    } else if is_valid(value) {
        "; a comma starts the next URL, so write a comma in a password as %2C"
    } else {
        ""
    };
    Some(format!("must be a URL that begins with {}://{advice}", schemes.join(":// or ")))
}
