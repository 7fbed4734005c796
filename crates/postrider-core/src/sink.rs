//! Sinks: the interface between the engine and external destinations.
//!
//! A [`SinkType`] describes one kind of sink and its settings. Validation, help, forms and
//! documentation are derived from it. Opening it with a subscription's settings returns a [`Sink`],
//! which delivers batches.
//!
//! Unusable settings are rejected with [`Invalid`] when the subscription is created. Opening a sink
//! does not connect. Each event gets an independent [`Answer`](crate::Answer). Only the engine
//! retries, never a sink or its client library.

use std::fmt;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;

use crate::cloudevents::Envelope;
use crate::event::MAIN_DATABASE;
use crate::settings::SEALED;
use crate::{Answers, Event, HandlerError, Invalid, Setting, Settings, SinkKind};

/// A boxed future.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The header with which a watch with tombstones marks the last event under a row's name. Its value
/// is `deleted`, or lists those of `subject`, `key` and `tenant` that an update has changed, with
/// commas. A sink whose subscription has one tenant gets `deleted` for a row that has left that
/// tenant. Producers cannot set the header.
pub const TOMBSTONE_HEADER: &str = "postrider-tombstone";

/// One event on its way to the sink of one subscription.
#[derive(Debug, Clone)]
pub struct Outgoing {
    /// The event.
    pub event: Event,
    /// The name with which the subscription was created, so that a rename changes no message id.
    pub subscription: Arc<str>,
    /// The number of this attempt, 1 for the first.
    pub attempt: i32,
    /// Whether this is a replay or a manual redelivery.
    pub is_replay: bool,
}

impl Outgoing {
    /// Returns the id of the replay that this delivery belongs to. The event carries it in the
    /// header `postrider-replay-id`.
    #[must_use]
    pub fn replay_id(&self) -> Option<i64> {
        self.event.headers.get(crate::REPLAY_ID_HEADER)?.parse().ok()
    }

    /// Returns who sends the event, for the id by which a destination recognizes a repeat.
    ///
    /// That is the subscription, such as `orders.out`. In a listed database of a fleet it is also
    /// the database, as in `orders.out@acme`, because two databases may have the same event id.
    #[must_use]
    pub fn sender(&self) -> String {
        match self.event.database() {
            None | Some(MAIN_DATABASE) => self.subscription.to_string(),
            Some(database) => format!("{}@{database}", self.subscription),
        }
    }
}

/// Delivers the events of one subscription to their destination.
pub trait Sink: Send + Sync {
    /// Delivers a batch and reports the result for each event by its index.
    ///
    /// The events are sorted by due time, and events with the same key must arrive in that order.
    /// When the attempt times out, the engine drops the future and retries the events without a
    /// result. Report an event as done only once the destination has taken responsibility for it,
    /// not when it was sent. Use [`Answers::connected`] and [`Answers::lost`] to report outages,
    /// which do not consume an attempt. Await [`Answers::before_send`] before each event of a loop.
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()>;

    /// Returns whether one call may have a series of one key's events (a *run*, in this method's
    /// name), for which the sink needs [`Sink::deliver_runs`]. If not, a pipelined subscription
    /// gives it a key's next event only when it has reported the previous one as done.
    fn takes_runs(&self) -> bool {
        false
    }

    /// Delivers like [`Sink::deliver`], but the batch may have a series of one key's events (a
    /// *run*, in this method's name). The destination must store no event unless it has stored all
    /// earlier ones of the batch that have its tenant and key. Those that it leaves out for this
    /// reason need no result.
    fn deliver_runs<'a>(
        &'a self,
        batch: &'a [Outgoing],
        answers: &'a Answers,
    ) -> BoxFuture<'a, ()> {
        self.deliver(batch, answers)
    }

    /// Returns the most events for one call of [`Sink::deliver_runs`], if that is not
    /// [`SinkType::batch_max`].
    fn runs_batch_max(&self) -> Option<usize> {
        None
    }

    /// Returns whether the sink works on any Tokio runtime, and never blocks its thread for long. A
    /// pipelined subscription then calls it on a thread of Postrider's own, which other sinks may
    /// share. That is faster if the sink's client has a task for its connection.
    fn is_portable(&self) -> bool {
        false
    }

    /// Checks whether the destination can accept events now. Returns a one-sentence status, or an
    /// error that describes the problem.
    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>>;

    /// Returns what sending needs, but [`Sink::check`] cannot see, such as "whether the user may
    /// publish".
    fn unchecked(&self) -> Option<&'static str> {
        None
    }

    /// Returns those warnings of [`Sink::examine`] that follow from the settings alone. It must not
    /// contact the destination.
    fn review(&self, _feed: &Feed) -> Vec<String> {
        Vec::new()
    }

    /// Returns a sentence for each way in which the destination would accept the events of `feed`,
    /// but probably not keep them as the user means. If the sink cannot find that out, it says so.
    fn examine<'a>(&'a self, _feed: &'a Feed) -> BoxFuture<'a, Vec<String>> {
        Box::pin(async { Vec::new() })
    }

    /// Returns the function to call if the destination is the engine's own database. The engine
    /// then calls and checks that function itself, and uses no other method of this trait.
    fn function(&self) -> Option<&SqlFunction> {
        None
    }
}

/// Where the events of a subscription come from, for [`Sink::examine`].
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Feed {
    /// Whether they may belong to several tenants.
    pub has_tenants: bool,
    /// Whether they come from the databases of a fleet.
    pub has_databases: bool,
    /// The tables whose watches record some of them, and set no [`TOMBSTONE_HEADER`].
    pub tables_without_tombstones: Vec<String>,
}

/// A function in the engine's database, called in the transaction that settles each delivery.
#[derive(Debug, Clone)]
pub struct SqlFunction {
    /// The schema-qualified name, as written in SQL.
    pub name: String,
    /// Builds the function's argument, a JSON document.
    pub envelope: Envelope,
}

/// Opens a sink from complete, validated settings.
type Open = dyn Fn(&Settings) -> Result<Arc<dyn Sink>, Invalid> + Send + Sync;

/// A kind of sink: its name, its settings, and a function that opens it.
#[derive(Clone)]
pub struct SinkType {
    /// The name that subscriptions use to select this sink.
    pub kind: SinkKind,
    /// A one-sentence description.
    pub summary: &'static str,
    /// Its settings, the most important first.
    pub settings: Vec<Setting>,
    /// The maximum number of events per batch.
    pub batch_max: usize,
    open: Arc<Open>,
}

impl SinkType {
    /// Describes a kind of sink. `open` receives the settings with defaults applied. It does any
    /// validation that their definitions cannot express, and must not connect.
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
    /// [`Invalid`] for an unknown, missing or invalid setting.
    pub fn open(&self, given: &Settings) -> Result<Arc<dyn Sink>, Invalid> {
        (self.open)(&self.complete(given)?)
    }

    /// Normalizes settings for storage, such as `yes` to `true`, without validating them or adding
    /// defaults.
    #[must_use]
    pub fn canonical(&self, given: &Settings) -> Settings {
        let pairs = given.iter().map(|(name, value)| {
            let setting = self.settings.iter().find(|setting| setting.name == name);
            (name, setting.map_or(value, |setting| setting.canonical(value)))
        });
        pairs.collect()
    }

    /// Validates settings against their definitions and applies defaults.
    fn complete(&self, given: &Settings) -> Result<Settings, Invalid> {
        self.reject_unknown(given)?;

        let mut complete = Settings::default();
        for setting in &self.settings {
            let value = setting.canonical(given.text(setting.name));
            if value.starts_with(SEALED) {
                let problem = "is encrypted with a master key that this process does not have";
                return Err(Invalid::new(setting.name, problem));
            }

            if !value.is_empty() {
                setting.check(value)?;
                complete.set(setting.name, value);
            } else if setting.required {
                let problem = format!("is missing; the sink `{}` requires it", self.kind.as_str());
                return Err(Invalid::new(setting.name, problem));
            } else if let Some(default) = setting.default {
                complete.set(setting.name, default);
            }
        }
        Ok(complete)
    }

    /// Rejects a setting that this sink does not define.
    fn reject_unknown(&self, given: &Settings) -> Result<(), Invalid> {
        for (name, _) in given.iter() {
            if !self.settings.iter().any(|setting| setting.name == name) {
                let known: Vec<&str> = self.settings.iter().map(|setting| setting.name).collect();
                let kind = self.kind.as_str();
                let known = known.join(", ");
                let problem = format!("the sink `{kind}` has no setting `{name}`; it has {known}");
                return Err(Invalid::new("settings", problem));
            }
        }
        Ok(())
    }
}

impl fmt::Debug for SinkType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("SinkType").field("kind", &self.kind).finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::SettingKind;

    struct NullSink;

    impl Sink for NullSink {
        fn deliver<'a>(&'a self, _: &'a [Outgoing], _: &'a Answers) -> BoxFuture<'a, ()> {
            Box::pin(async {})
        }

        fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
            Box::pin(async { Ok("nowhere".to_owned()) })
        }
    }

    fn null_sink() -> SinkType {
        let settings = vec![
            Setting::required("url", SettingKind::Url(&["nats", "tls"]), ""),
            Setting::with_default("size", SettingKind::Number(1, 9), "3", ""),
            Setting::optional("loud", SettingKind::Flag, ""),
            Setting::optional("mode", SettingKind::Choice(&["a", "b"]), ""),
        ];
        SinkType::new(SinkKind::Nats, "", settings, 10, |settings| {
            assert_eq!(settings.number("size"), 3, "the default was filled in");
            Ok(Arc::new(NullSink))
        })
    }

    #[test]
    fn settings_are_checked_against_their_description() {
        let url = ("url", "nats://a, tls://b");
        assert!(null_sink().open(&Settings::from([url])).is_ok());
        let error = |given: &[(&str, &str)]| {
            let given: Settings = given.iter().copied().collect();
            null_sink().open(&given).err().expect("refused").to_string()
        };
        assert!(null_sink().open(&Settings::from([url, ("size", " 3\n")])).is_ok());
        assert!(error(&[("url", "'nats://a'")]).contains("remove the quotes"));
        assert!(error(&[]).contains("url: is missing"));
        assert!(error(&[("url", "http://a")]).contains("nats:// or tls://"));
        assert!(error(&[("url", "nats://")]).contains("must be a URL"));
        assert!(error(&[url, ("size", "10")]).contains("`10` is not a whole number from 1 to 9"));
        assert!(error(&[url, ("loud", "very")]).contains("neither true nor false"));
        let read = null_sink().complete(&Settings::from([url, ("loud", "Yes"), ("mode", "B")]));
        assert!(read.is_ok_and(|read| read.flag("loud") && read.text("mode") == "b"));
        assert!(error(&[url, ("mode", "c")]).contains("not one of a, b"));
        assert!(error(&[url, ("urk", "x")]).contains("no setting `urk`; it has url, size"));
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
            let canonical = null_sink().canonical(&Settings::from([(name, typed)]));
            assert_eq!(canonical, Settings::from([(name, stored)]));
        }
    }
}
