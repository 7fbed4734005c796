//! The key of a record, which chooses its partition and names it in a compacted topic.

use std::borrow::Cow;

use postrider_core::{Escape, Event, Invalid, Setting, SettingKind, Settings, Template};

pub(super) const SETTING: Setting = Setting::optional(
    "record_key",
    SettingKind::Template,
    "The key of each record, such as {tenant}/{key}, or none for records without a key. By \
     default it is the event's key.",
);

/// Keeps fields apart that a slash separates.
const ESCAPE: Escape = Escape { allows: |c| c != '/', mark: '%' };

pub(super) enum RecordKey {
    /// The event's key as it is.
    Key,
    /// The event's subject as it is.
    Subject,
    Template(Template),
    Absent,
}

impl RecordKey {
    pub(super) fn of(settings: &Settings) -> Result<Self, Invalid> {
        Ok(match text(settings) {
            "{key}" => Self::Key,
            "{subject}" => Self::Subject,
            text if text.trim().eq_ignore_ascii_case("none") => Self::Absent,
            text => Self::Template(Template::parse(SETTING.name, text)?),
        })
    }

    pub(super) fn render<'a>(&self, event: &'a Event) -> Option<Cow<'a, str>> {
        match self {
            Self::Key => Some(event.key.as_str().into()),
            Self::Subject => Some(event.subject.as_str().into()),
            Self::Template(template) => Some(template.render(event, ESCAPE).into()),
            Self::Absent => None,
        }
    }
}

/// Returns the setting, or its default.
pub(super) fn text(settings: &Settings) -> &str {
    match settings.text(SETTING.name) {
        "" => "{key}",
        given => given,
    }
}
