//! A worker's first line: what it declares, and how much it runs at once.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::input::from_json;
use postrider_core::{Check, EventType, Exposure, Invalid, Kind, Subscription, TypeSchema};
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::value::RawValue;

use crate::admin::{Since, Timer, WatchDeclaration};
use crate::engine::builder::EngineBuilder;
use crate::engine::consume::Handler;
use crate::engine::consume::pipe::{Link, OnDifference, PipedHandler};
use crate::fields::Given;
use crate::model::duration::bounded;
use crate::model::rename::Rename;
use crate::{Error, ErrorKind, PasswordSource, Periodic};

/// The version of the protocol. It rises only with a change that older workers cannot ignore.
const PROTOCOL: u32 = 1;

/// The first line, as the worker sends it.
#[derive(Deserialize)]
#[serde(default, deny_unknown_fields)]
#[expect(clippy::struct_excessive_bools, reason = "these are independent settings")]
struct StartLine {
    r#type: IgnoredAny,
    protocol: IgnoredAny,
    fleet: bool,
    password_callback: bool,
    probes: bool,
    /// Whether a rehearsal may send jobs that are only to be read.
    reads: bool,
    /// What follows a difference from a job's record. By default, `strict` decides.
    on_difference: Option<OnDifference>,
    strict: Option<bool>,
    continue_after_rollback: Option<bool>,
    name: Option<String>,
    concurrency: usize,
    queues: BTreeMap<String, usize>,
    grace_ms: u64,
    stuck_after_ms: u64,
    backlog_every_ms: Option<u64>,
    health_every_ms: Option<u64>,
    types: Vec<Box<RawValue>>,
    subscriptions: Vec<Box<RawValue>>,
    /// Where new subscriptions start, by name.
    backfills: BTreeMap<String, String>,
    /// The subscriptions whose deliveries come in batches.
    batch_handlers: Vec<String>,
    /// The subscriptions and job kinds whose handlers complete jobs in their own transactions.
    completes_in_transaction: Vec<String>,
    kinds: Vec<Box<RawValue>>,
    periodic: Vec<Box<RawValue>>,
    /// The subscriptions with sinks.
    forwards: Vec<Box<RawValue>>,
    watches: Vec<WatchDeclaration>,
    timers: Vec<Timer>,
    renames: Vec<Rename>,
    /// Present if the line names all that its app declares.
    app: Option<AppLine>,
}

/// The app of which a worker is a part.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct AppLine {
    name: Option<String>,
    other_handlers: Vec<String>,
    disabled_periodic: Vec<String>,
    pauses_dropped: Option<bool>,
}

impl Default for StartLine {
    fn default() -> Self {
        Self {
            r#type: IgnoredAny,
            protocol: IgnoredAny,
            fleet: false,
            password_callback: false,
            probes: false,
            reads: false,
            on_difference: None,
            strict: None,
            continue_after_rollback: None,
            name: None,
            concurrency: 10,
            queues: BTreeMap::new(),
            grace_ms: 20_000,
            stuck_after_ms: 600_000,
            backlog_every_ms: None,
            health_every_ms: None,
            types: Vec::new(),
            subscriptions: Vec::new(),
            backfills: BTreeMap::new(),
            batch_handlers: Vec::new(),
            completes_in_transaction: Vec::new(),
            kinds: Vec::new(),
            periodic: Vec::new(),
            forwards: Vec::new(),
            watches: Vec::new(),
            timers: Vec::new(),
            renames: Vec::new(),
            app: None,
        }
    }
}

/// A valid first line.
#[expect(clippy::struct_excessive_bools, reason = "these are independent settings")]
pub(super) struct WorkerDeclarations {
    /// Whether the worker can tell the databases of a fleet apart.
    pub(super) knows_fleets: bool,
    has_password_callback: bool,
    answers_probes: bool,
    reads: bool,
    on_difference: Option<OnDifference>,
    strict: Option<bool>,
    continue_after_rollback: Option<bool>,
    name: Option<String>,
    /// The limit of each queue that has a handler.
    queues: BTreeMap<String, usize>,
    drain_limit: Duration,
    stuck_after: Duration,
    /// The pause between two reports of the backlog, if the worker wants them.
    pub(super) backlog_pause: Option<Duration>,
    /// The same for the engine's health.
    pub(super) health_pause: Option<Duration>,
    pub(super) types: Vec<EventType>,
    handlers: Vec<WorkerHandler>,
    periodic: Vec<Periodic>,
    /// Each subscription with a sink, and where it starts if it is new.
    pub(super) forwards: Vec<(Subscription, Option<Since>)>,
    watches: Vec<WatchDeclaration>,
    timers: Vec<Timer>,
    renames: Vec<Rename>,
    app: Option<AppLine>,
}

/// A subscription or job kind that the worker handles.
struct WorkerHandler {
    subscription: Subscription,
    backfill: Option<Since>,
    takes_batches: bool,
    completes_in_transaction: bool,
}

impl WorkerDeclarations {
    pub(super) fn parse(text: &str) -> Result<Self, Error> {
        check_protocol(text)?;
        let line: StartLine =
            from_json(text).map_err(|why| Error::new(ErrorKind::Invalid, why.to_string()))?;
        let forwards = line.forwards()?;
        let handlers = line.handlers(&forwards)?;

        let mut queues = BTreeMap::new();
        for handler in &handlers {
            queues.insert(handler.subscription.policy.queue.clone(), line.concurrency);
        }
        queues.extend(line.queues);

        let periodic = |given: Given<Periodic>| given.values.into_periodic();
        Ok(Self {
            knows_fleets: line.fleet,
            has_password_callback: line.password_callback,
            answers_probes: line.probes,
            reads: line.reads,
            on_difference: line.on_difference,
            strict: line.strict,
            continue_after_rollback: line.continue_after_rollback,
            name: line.name,
            queues,
            drain_limit: bounded(Duration::from_millis(line.grace_ms)),
            stuck_after: bounded(Duration::from_millis(line.stuck_after_ms)),
            backlog_pause: line.backlog_every_ms.map(Duration::from_millis).map(bounded),
            health_pause: line.health_every_ms.map(Duration::from_millis).map(bounded),
            types: each("event type", &line.types, TypeDeclaration::declared)?,
            handlers,
            periodic: each("periodic job", &line.periodic, periodic)?,
            forwards,
            watches: line.watches,
            timers: line.timers,
            renames: line.renames,
            app: line.app,
        })
    }

    /// Returns the source that asks the worker for passwords, if it gives them.
    pub(super) fn password_source(&self, link: &Arc<Link>) -> Option<PasswordSource> {
        let link = self.has_password_callback.then(|| Arc::clone(link))?;
        Some(PasswordSource::callback(move |login| {
            let link = Arc::clone(&link);
            async move { link.password(&login).await }
        }))
    }

    pub(super) fn configure(&self, mut builder: EngineBuilder, link: &Arc<Link>) -> EngineBuilder {
        builder.fleet = builder.fleet.filter(|_| self.knows_fleets);
        builder = self.strict.into_iter().fold(builder, EngineBuilder::strict);
        if let Some(continues) = self.continue_after_rollback {
            builder = builder.continue_after_rollback(continues);
        }

        if let Some(source) = self.password_source(link) {
            builder = builder.password_source(&source);
        }

        for declared in &self.handlers {
            let handler = Handler::piped(PipedHandler {
                link: Arc::clone(link),
                stuck_after: self.stuck_after,
                drain_limit: self.drain_limit,
                takes_batches: declared.takes_batches,
                is_in_fleet: builder.fleet.is_some(),
                answers_probes: self.answers_probes,
                reads: self.reads,
                on_difference: self.on_difference,
            });
            builder = builder.consume(declared.subscription.clone(), handler);

            if declared.completes_in_transaction {
                builder = builder.completes_in_transaction();
            }
            if let Some(since) = declared.backfill {
                builder = builder.backfill(since);
            }
        }

        for (queue, limit) in &self.queues {
            builder = builder.queue(queue, *limit);
        }
        builder = self.types.iter().cloned().fold(builder, EngineBuilder::declare);
        builder = self.periodic.iter().cloned().fold(builder, EngineBuilder::periodic);
        builder = self.configure_app(builder);
        self.name.iter().fold(builder, EngineBuilder::name).drain_limit(self.drain_limit)
    }

    fn configure_app(&self, mut builder: EngineBuilder) -> EngineBuilder {
        for (subscription, since) in self.forwards.iter().cloned() {
            builder =
                since.into_iter().fold(builder.forward(subscription), EngineBuilder::backfill);
        }
        for Rename { former, name } in &self.renames {
            builder = builder.rename(former, name);
        }
        builder = self.watches.iter().cloned().fold(builder, EngineBuilder::declare_watch);
        builder = self.timers.iter().cloned().fold(builder, EngineBuilder::timer);

        let Some(app) = &self.app else { return builder.without_app() };
        builder.app.other_handlers.clone_from(&app.other_handlers);
        builder.app.pauses_dropped = app.pauses_dropped;
        builder = app.name.iter().fold(builder, EngineBuilder::app_name);
        app.disabled_periodic.iter().fold(builder, EngineBuilder::without_periodic)
    }
}

impl StartLine {
    /// Reads the subscriptions and job kinds, each with what the line's other fields say about it.
    fn handlers(
        &self,
        forwards: &[(Subscription, Option<Since>)],
    ) -> Result<Vec<WorkerHandler>, Error> {
        let mut declared = each("subscription", &self.subscriptions, subscription)?;
        let is_handled = |name: &&String| forwards.iter().all(|(own, _)| own.name != **name);
        let backfilled = self.backfills.keys().filter(is_handled);
        check_names("backfills", backfilled, &declared, "a subscription")?;
        check_names("batch_handlers", &self.batch_handlers, &declared, "a subscription")?;

        let kind = |given: Given<Kind<()>>| given.values.into_kind().map(Kind::into_subscription);
        declared.extend(each("job kind", &self.kinds, kind)?);
        let names = &self.completes_in_transaction;
        check_names("completes_in_transaction", names, &declared, "a subscription or job kind")?;

        let handler = |subscription: Subscription| {
            let name = &subscription.name;
            Ok(WorkerHandler {
                backfill: self.backfill_of(name)?,
                takes_batches: self.batch_handlers.contains(name),
                completes_in_transaction: self.completes_in_transaction.contains(name),
                subscription,
            })
        };
        declared.into_iter().map(handler).collect()
    }

    fn forwards(&self) -> Result<Vec<(Subscription, Option<Since>)>, Error> {
        let with_start = |forward: Subscription| {
            let since = self.backfill_of(&forward.name)?;
            Ok((forward, since))
        };
        each("subscription", &self.forwards, subscription)?.into_iter().map(with_start).collect()
    }

    fn backfill_of(&self, name: &str) -> Result<Option<Since>, Invalid> {
        self.backfills.get(name).map(|since| Since::parse("backfill", since)).transpose()
    }
}

fn subscription(given: Given<Subscription>) -> Result<Subscription, Invalid> {
    given.values.into_subscription()
}

/// Rejects a name in `field` that is none of the `declared`, which `expected` describes.
fn check_names<'a>(
    field: &'static str,
    names: impl IntoIterator<Item = &'a String>,
    declared: &[Subscription],
    expected: &str,
) -> Result<(), Invalid> {
    let is_declared = |name: &str| declared.iter().any(|subscription| subscription.name == name);
    match names.into_iter().find(|name| !is_declared(name)) {
        Some(name) => Err(Invalid::new(field, format!("`{name}` is not {expected}"))),
        None => Ok(()),
    }
}

/// Rejects a line that is no start, or one of another protocol version, whatever else it contains.
fn check_protocol(text: &str) -> Result<(), Error> {
    #[derive(Deserialize)]
    struct Head {
        r#type: String,
        protocol: u32,
    }

    let invalid = |message: String| Err(Error::new(ErrorKind::Invalid, message));
    match serde_json::from_str(text) {
        Ok(Head { r#type, protocol: PROTOCOL }) if r#type == "start" => Ok(()),
        Ok(Head { r#type, protocol }) if r#type == "start" => invalid(format!(
            "the worker speaks protocol {protocol}, and this program protocol {PROTOCOL}"
        ))
        .map_err(|error| error.with_hint("install the same version of both packages")),
        _ => invalid(format!(
            r#"a worker's first line must be JSON with "type": "start" and "protocol": {PROTOCOL}"#
        )),
    }
}

/// Reads declarations. An error names the one that is invalid.
fn each<T: DeserializeOwned, D>(
    what: &str,
    entries: &[Box<RawValue>],
    declared: impl Fn(T) -> Result<D, Invalid>,
) -> Result<Vec<D>, Error> {
    #[derive(Default, Deserialize)]
    struct Named {
        name: String,
    }

    let one = |entry: &RawValue| {
        let given = from_json(entry.get()).map_err(|why| why.to_string());
        given.and_then(|given| declared(given).map_err(|why| why.to_string())).map_err(|why| {
            let Named { name } = serde_json::from_str(entry.get()).unwrap_or_default();
            Error::new(ErrorKind::Invalid, format!("{what} `{name}`: {why}"))
        })
    };
    entries.iter().map(|entry| one(entry)).collect()
}

/// An event type, with the fields of a plan file.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct TypeDeclaration {
    name: String,
    description: String,
    exposure: Exposure,
    version: Option<i32>,
    schema: Option<serde_json::Value>,
    check: Check,
}

impl TypeDeclaration {
    fn declared(self) -> Result<EventType, Invalid> {
        Ok(EventType {
            exposure: self.exposure,
            schema: self.schema.map(TypeSchema::new).transpose()?,
            check: self.check,
            ..EventType::new(self.name)?
                .description(self.description)
                .version(self.version.unwrap_or(1))
        })
    }
}
