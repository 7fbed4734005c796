//! A worker's first line: what it declares, and how much it runs at once.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::input::from_json;
use postrider_core::{Check, EventType, Exposure, Invalid, Kind, Subscription, TypeSchema};
use serde::Deserialize;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::value::RawValue;

use crate::admin::Since;
use crate::engine::builder::EngineBuilder;
use crate::engine::consume::Handler;
use crate::engine::consume::pipe::{Link, Piped};
use crate::fields::Given;
use crate::model::duration::bounded;
use crate::{Error, ErrorKind, Periodic};

/// The version of the protocol. It rises only with a change that older workers cannot ignore.
const PROTOCOL: u32 = 1;

#[derive(Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Line {
    r#type: IgnoredAny,
    protocol: IgnoredAny,
    fleet: bool,
    name: Option<String>,
    concurrency: usize,
    queues: BTreeMap<String, usize>,
    grace_ms: u64,
    stuck_after_ms: u64,
    types: Vec<Box<RawValue>>,
    subscriptions: Vec<Box<RawValue>>,
    /// Where new subscriptions start, by name.
    backfills: BTreeMap<String, String>,
    /// The subscriptions whose deliveries come in batches.
    batch_handlers: Vec<String>,
    kinds: Vec<Box<RawValue>>,
    periodic: Vec<Box<RawValue>>,
}

impl Default for Line {
    fn default() -> Self {
        Self {
            r#type: IgnoredAny,
            protocol: IgnoredAny,
            fleet: false,
            name: None,
            concurrency: 10,
            queues: BTreeMap::new(),
            grace_ms: 20_000,
            stuck_after_ms: 600_000,
            types: Vec::new(),
            subscriptions: Vec::new(),
            backfills: BTreeMap::new(),
            batch_handlers: Vec::new(),
            kinds: Vec::new(),
            periodic: Vec::new(),
        }
    }
}

/// A valid first line.
pub(super) struct Start {
    /// Whether the worker can tell the databases of a fleet apart.
    pub(super) knows_fleets: bool,
    name: Option<String>,
    /// The limit of each queue that has a handler.
    queues: BTreeMap<String, usize>,
    drain_limit: Duration,
    stuck_after: Duration,
    types: Vec<EventType>,
    /// Subscriptions and job kinds.
    handled: Vec<(Subscription, Option<Since>)>,
    batch_handlers: Vec<String>,
    periodic: Vec<Periodic>,
}

impl Start {
    pub(super) fn parse(text: &str) -> Result<Self, Error> {
        check_protocol(text)?;
        let line: Line =
            from_json(text).map_err(|why| Error::new(ErrorKind::Invalid, why.to_string()))?;
        let subscription = |given: Given<Subscription>| given.values.into_subscription();
        let kind = |given: Given<Kind<()>>| given.values.into_kind().map(Kind::into_subscription);
        let periodic = |given: Given<Periodic>| given.values.into_periodic();
        let mut handled = Vec::new();
        let mut queues = BTreeMap::new();
        let subscriptions = each("subscription", &line.subscriptions, subscription)?;
        let is_declared = |name: &str| subscriptions.iter().any(|own| own.name == name);
        let named = line.backfills.keys().map(|name| ("backfills", name));
        let mut named =
            named.chain(line.batch_handlers.iter().map(|name| ("batch_handlers", name)));
        if let Some((field, name)) = named.find(|(_, name)| !is_declared(name)) {
            return Err(Invalid::new(field, format!("`{name}` is not a subscription")).into());
        }
        for own in subscriptions.into_iter().chain(each("job kind", &line.kinds, kind)?) {
            let since = line.backfills.get(&own.name).map(|since| Since::parse("backfill", since));
            queues.insert(own.policy.queue.clone(), line.concurrency);
            handled.push((own, since.transpose()?));
        }
        queues.extend(line.queues);
        Ok(Self {
            knows_fleets: line.fleet,
            name: line.name,
            queues,
            drain_limit: bounded(Duration::from_millis(line.grace_ms)),
            stuck_after: bounded(Duration::from_millis(line.stuck_after_ms)),
            types: each("event type", &line.types, Type::declared)?,
            handled,
            batch_handlers: line.batch_handlers,
            periodic: each("periodic job", &line.periodic, periodic)?,
        })
    }

    pub(super) fn configure(&self, mut builder: EngineBuilder, link: &Arc<Link>) -> EngineBuilder {
        let Self { drain_limit, stuck_after, .. } = *self;
        builder.fleet = builder.fleet.filter(|_| self.knows_fleets);
        let is_in_fleet = builder.fleet.is_some();
        for (subscription, since) in &self.handled {
            let takes_batches = self.batch_handlers.contains(&subscription.name);
            let consumer = Piped {
                link: Arc::clone(link),
                stuck_after,
                drain_limit,
                takes_batches,
                is_in_fleet,
            };
            builder = builder.consume(subscription.clone(), Handler::Piped(consumer));
            builder = since.iter().copied().fold(builder, EngineBuilder::backfill);
        }
        for (queue, limit) in &self.queues {
            builder = builder.queue(queue, *limit);
        }
        builder = self.types.iter().cloned().fold(builder, EngineBuilder::declare);
        builder = self.periodic.iter().cloned().fold(builder, EngineBuilder::periodic);
        self.name.iter().fold(builder, EngineBuilder::name).drain_limit(drain_limit)
    }
}

/// Rejects a line that is no start, or one of another version, whatever else it holds.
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
struct Type {
    name: String,
    description: String,
    exposure: Exposure,
    version: Option<i32>,
    schema: Option<serde_json::Value>,
    check: Check,
}

impl Type {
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
