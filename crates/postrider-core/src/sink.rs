//! Sinks: the seam between the engine and whatever takes events outside of it.
//!
//! What it is: a [`SinkType`] describes one kind of sink and its settings; opened with the settings
//! of a subscription it gives a [`Sink`], which takes batches. Validation, help, forms and
//! documentation come from the description.
//!
//! How it fails: [`Invalid`] for settings that cannot work, when the subscription is made; an
//! [`Answer`](crate::Answer) for each event that could not be delivered. Invariants: opening a sink
//! connects to nothing; the answer for one event says nothing of another; only the engine tries
//! again, never a sink or its client.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use crate::cloudevents::Envelope;
use crate::settings::SEALED;
use crate::{Answers, Event, HandlerError, Invalid, Settings, SinkKind};

/// A future on the heap.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// One event on its way to the sink of one subscription.
#[derive(Debug, Clone)]
pub struct Outgoing {
    /// The event.
    pub event: Event,
    /// The name of the subscription.
    pub subscription: Arc<str>,
    /// The number of this attempt, 1 for the first.
    pub attempt: i32,
    /// Whether this repeats the past: a replay or a person's redelivery.
    pub is_replay: bool,
}

/// Where the events of one subscription go, ready to take them.
pub trait Sink: Send + Sync {
    /// Delivers a batch and notes the answer for each event by its index.
    ///
    /// The events are in the order in which they are due, and those of one key must reach the other
    /// side in it. The engine drops the future when the time of the attempt is over; what has no
    /// answer then is tried again. Done means that the other side has taken responsibility, not
    /// that bytes were sent. An outage of the other side is told apart from a failure by
    /// [`Answers::connected`] and [`Answers::lost`]: it uses up no attempt.
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()>;

    /// Looks whether the other side would take events now. Says in a sentence what was found, or
    /// what is in the way.
    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>>;

    /// The function that takes the events, where the other side is the engine's own database. The
    /// engine then calls it, checks it, and asks for nothing else here.
    fn function(&self) -> Option<&SqlFunction> {
        None
    }
}

/// A function of the engine's database that takes events, each in the transaction that settles it.
#[derive(Debug, Clone)]
pub struct SqlFunction {
    /// Its name with its schema, as it would stand in SQL.
    pub name: String,
    /// What makes its argument, a JSON document.
    pub envelope: Envelope,
}

/// What may stand in a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SettingKind {
    /// Any text.
    Text,
    /// One URL or several, joined by commas, with one of these schemes.
    Url(&'static [&'static str]),
    /// A text that is never shown; its name says so, see [`is_secret`](crate::settings::is_secret).
    Secret,
    /// A whole number in this range.
    Number(u64, u64),
    /// `true` or `false`.
    Flag,
    /// One of these words.
    Choice(&'static [&'static str]),
    /// A text with fields of the event, see [`Template`](crate::Template).
    Template,
}

/// One setting of a kind of sink, as everybody needs to know it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Setting {
    /// Its name: lower-case words joined by `_`.
    pub name: &'static str,
    /// What may stand in it.
    pub kind: SettingKind,
    /// What it is when it is not given; `None` when there is nothing to assume.
    pub default: Option<&'static str>,
    /// Whether it must be given.
    pub required: bool,
    /// What it is for, in a sentence or two.
    pub help: &'static str,
}

/// What opens a sink from complete and checked settings.
type Open = dyn Fn(&Settings) -> Result<Arc<dyn Sink>, Invalid> + Send + Sync;

/// A kind of sink: what it is called, which settings it takes, and how it is opened.
#[derive(Clone)]
pub struct SinkType {
    /// The word by which subscriptions name it.
    pub kind: SinkKind,
    /// What it does, in a sentence.
    pub summary: &'static str,
    /// Its settings, the most important first.
    pub settings: Vec<Setting>,
    /// The most events of one batch.
    pub batch_max: usize,
    open: Arc<Open>,
}

impl SinkType {
    /// Describes a kind of sink. `open` gets settings with every default filled in; it checks what
    /// their description cannot say, and connects to nothing.
    pub fn new(
        kind: SinkKind,
        summary: &'static str,
        settings: Vec<Setting>,
        batch_max: usize,
        open: impl Fn(&Settings) -> Result<Arc<dyn Sink>, Invalid> + Send + Sync + 'static,
    ) -> Self {
        Self { kind, summary, settings, batch_max: batch_max.max(1), open: Arc::new(open) }
    }

    /// Opens a sink with the settings of a subscription.
    ///
    /// # Errors
    /// [`Invalid`] for a setting that is unknown, missing or cannot work.
    pub fn open(&self, given: &Settings) -> Result<Arc<dyn Sink>, Invalid> {
        (self.open)(&self.complete(given)?)
    }

    /// The settings in the spelling that is stored, such as `true` for `yes`. Nothing is checked,
    /// and no default is added.
    #[must_use]
    pub fn canonical(&self, given: &Settings) -> Settings {
        let pairs = given.iter().map(|(name, value)| {
            let setting = self.settings.iter().find(|setting| setting.name == name);
            (name, setting.map_or(value, |setting| setting.canonical(value)))
        });
        pairs.collect()
    }

    /// Checks settings against their description and fills in what was not given.
    fn complete(&self, given: &Settings) -> Result<Settings, Invalid> {
        for (name, _) in given.iter() {
            if !self.settings.iter().any(|setting| setting.name == name) {
                let known: Vec<&str> = self.settings.iter().map(|setting| setting.name).collect();
                let (kind, known) = (self.kind.as_str(), known.join(", "));
                let problem = format!("the sink `{kind}` has no setting `{name}`; it has {known}");
                return Err(Invalid::new("settings", problem));
            }
        }
        let mut complete = Settings::default();
        for setting in &self.settings {
            let value = setting.canonical(given.text(setting.name));
            if value.starts_with(SEALED) {
                let problem = "is sealed under a master key that this process does not have";
                return Err(Invalid::new(setting.name, problem));
            }
            if !value.is_empty() {
                setting.check(value)?;
                complete.set(setting.name, value);
            } else if setting.required {
                let problem = format!("is missing, and the sink `{}` needs it", self.kind.as_str());
                return Err(Invalid::new(setting.name, problem));
            } else if let Some(default) = setting.default {
                complete.set(setting.name, default);
            }
        }
        Ok(complete)
    }
}

impl fmt::Debug for SinkType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SinkType").field("kind", &self.kind).finish_non_exhaustive()
    }
}

impl Setting {
    /// A setting that must be given.
    #[must_use]
    pub const fn required(name: &'static str, kind: SettingKind, help: &'static str) -> Self {
        Self { name, kind, default: None, required: true, help }
    }

    /// A setting with a default.
    #[must_use]
    pub const fn with_default(
        name: &'static str,
        kind: SettingKind,
        default: &'static str,
        help: &'static str,
    ) -> Self {
        Self { name, kind, default: Some(default), required: false, help }
    }

    /// A setting that may be left out.
    #[must_use]
    pub const fn optional(name: &'static str, kind: SettingKind, help: &'static str) -> Self {
        Self { name, kind, default: None, required: false, help }
    }

    /// The one spelling of a value. Free text stays as it is.
    fn canonical<'a>(&self, value: &'a str) -> &'a str {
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

    /// Refuses a value that its kind does not allow. The value itself is not repeated where it may
    /// be a secret.
    fn check(&self, value: &str) -> Result<(), Invalid> {
        let problem = match self.kind {
            SettingKind::Text | SettingKind::Template if value.chars().any(char::is_control) => {
                "holds a control character (NUL, line break, tab or such)".to_owned()
            }
            SettingKind::Text | SettingKind::Secret | SettingKind::Template => return Ok(()),
            SettingKind::Url(schemes) => {
                let fits = |url: &str| {
                    let after = |scheme: &&str| url.strip_prefix(*scheme)?.strip_prefix("://");
                    schemes.iter().find_map(after).is_some_and(|rest| !rest.is_empty())
                };
                if value.split(',').all(|url| fits(url.trim())) {
                    return Ok(());
                }
                let advice = if value.starts_with(['"', '\'']) {
                    "; remove the quotes"
                } else if fits(value) {
                    "; a comma starts the next URL, so write a comma in a password as %2C"
                } else {
                    ""
                };
                format!("is no URL that begins with {}://{advice}", schemes.join(":// or "))
            }
            SettingKind::Number(least, most) => match value.parse::<u64>() {
                Ok(number) if (least..=most).contains(&number) => return Ok(()),
                _ => format!("`{value}` is no whole number from {least} to {most}"),
            },
            SettingKind::Flag if matches!(value, "true" | "false") => return Ok(()),
            SettingKind::Flag => format!("`{value}` is neither true nor false"),
            SettingKind::Choice(words) if words.contains(&value) => return Ok(()),
            SettingKind::Choice(words) => format!("`{value}` is none of {}", words.join(", ")),
        };
        Err(Invalid::new(self.name, problem))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct Nowhere;

    impl Sink for Nowhere {
        fn deliver<'a>(&'a self, _: &'a [Outgoing], _: &'a Answers) -> BoxFuture<'a, ()> {
            Box::pin(async {})
        }

        fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
            Box::pin(async { Ok("nowhere".to_owned()) })
        }
    }

    fn nowhere() -> SinkType {
        let settings = vec![
            Setting::required("url", SettingKind::Url(&["nats", "tls"]), ""),
            Setting::with_default("size", SettingKind::Number(1, 9), "3", ""),
            Setting::optional("loud", SettingKind::Flag, ""),
            Setting::optional("mode", SettingKind::Choice(&["a", "b"]), ""),
        ];
        SinkType::new(SinkKind::Nats, "", settings, 10, |settings| {
            assert_eq!(settings.number("size"), 3, "the default was filled in");
            Ok(Arc::new(Nowhere))
        })
    }

    #[test]
    fn settings_are_checked_against_their_description() {
        let url = ("url", "nats://a, tls://b");
        assert!(nowhere().open(&Settings::from([url])).is_ok());
        let refused = |given: &[(&str, &str)]| {
            let given: Settings = given.iter().copied().collect();
            nowhere().open(&given).err().expect("refused").to_string()
        };
        assert!(nowhere().open(&Settings::from([url, ("size", " 3\n")])).is_ok());
        assert!(refused(&[("url", "'nats://a'")]).contains("remove the quotes"));
        assert!(refused(&[]).contains("url: is missing"));
        assert!(refused(&[("url", "http://a")]).contains("nats:// or tls://"));
        assert!(refused(&[("url", "nats://")]).contains("is no URL"));
        assert!(refused(&[url, ("size", "10")]).contains("`10` is no whole number from 1 to 9"));
        assert!(refused(&[url, ("loud", "very")]).contains("neither true nor false"));
        let read = nowhere().complete(&Settings::from([url, ("loud", "Yes"), ("mode", "B")]));
        assert!(read.is_ok_and(|read| read.flag("loud") && read.text("mode") == "b"));
        assert!(refused(&[url, ("mode", "c")]).contains("none of a, b"));
        assert!(refused(&[url, ("urk", "x")]).contains("no setting `urk`; it has url, size"));
    }

    #[test]
    fn canonical_settings_have_one_spelling_and_no_defaults() {
        for (name, typed, stored) in [
            ("url", " nats://a\n", "nats://a"),
            ("size", " 5", "5"),
            ("loud", "Yes", "true"),
            ("loud", " ", ""),
            ("mode", "B ", "b"),
            ("unknown", " x", " x"),
        ] {
            let canonical = nowhere().canonical(&Settings::from([(name, typed)]));
            assert_eq!(canonical, Settings::from([(name, stored)]));
        }
    }
}
