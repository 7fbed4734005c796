//! Subscriptions: a durable, named interest in event types.
//!
//! A valid subscription has a name, a bounded policy and, unless it is a job kind, at least one
//! glob.

use serde::{Deserialize, Serialize};

use crate::declared_name::check_name;
use crate::glob::Newer;
use crate::invalid::check_text;
use crate::{Glob, Globs, Invalid, Lanes, OnFailure, Policy, Settings, SinkKind, TypeName};

/// The maximum number of globs per subscription.
pub const GLOBS_MAX: usize = 100;
/// The maximum number of events per batch; see [`Subscription::batch`].
pub const BATCH_MAX: i32 = 1_000;
/// The size of a pipelined subscription's batches, unless it sets another.
const PIPELINED_BATCH: i32 = 500;

/// Where the jobs of a subscription come from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(rename_all = "lowercase")]
pub enum Source {
    /// The relay creates them for matching events.
    #[default]
    Events,
    /// Applications enqueue them: the subscription is a job kind.
    Enqueue,
}

/// The declaration of a subscription.
///
/// ```
/// # use postrider_core::Subscription;
/// let index = Subscription::new("search.index", ["corpus.**"])?.coalesce();
/// assert!(index.coalesce);
/// # Ok::<(), postrider_core::Invalid>(())
/// ```
#[derive(Debug, Clone, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
// The `serde` attributes of the fields only tell the OpenAPI schema which are optional.
#[serde(from = "AllFields", into = "AllFields")]
pub struct Subscription {
    /// The unique name, such as `search.index`: letters, digits, `.`, `_`, `-`; at most 128 bytes.
    pub name: String,
    /// The event types to receive, as 1 to 100 globs. Empty for a job kind.
    pub globs: Globs,
    /// Where its jobs come from. Defaults to events.
    #[serde(default)]
    pub source: Source,
    /// The tenant whose events are delivered. Defaults to all tenants.
    #[serde(default)]
    pub tenant: Option<String>,
    /// A PostgreSQL JSON path over the event (`$.type`, `$.subject`, `$.data.…`). An event matches
    /// if the first result is neither false nor null. Defaults to none.
    #[serde(default)]
    pub filter: Option<String>,
    /// Where the jobs go. Defaults to a handler.
    #[serde(default)]
    pub sink: SinkKind,
    /// The settings of the sink; a handler has none. Printed without secrets.
    #[serde(default, skip_serializing_if = "Settings::is_empty")]
    pub settings: Settings,
    /// Whether to deliver only the latest event per tenant and subject within each relay batch.
    /// Only suitable for handlers that read current state. Defaults to false.
    #[serde(default)]
    pub coalesce: bool,
    /// How the jobs are run.
    #[serde(default)]
    pub policy: Policy,
    /// The version of this declaration, 1 or more. A lower version never overwrites a higher one.
    /// Defaults to 1.
    #[serde(default = "first_version")]
    pub version: i32,
}

fn first_version() -> i32 {
    1
}

/// A subscription with all settings as fields: the form in which it is serialized and compared.
#[derive(PartialEq, Serialize, Deserialize)]
#[serde(rename = "Subscription", expecting = "struct Subscription", deny_unknown_fields)]
struct AllFields {
    name: String,
    globs: Globs,
    #[serde(default)]
    source: Source,
    #[serde(default)]
    tenant: Option<String>,
    #[serde(default)]
    filter: Option<String>,
    #[serde(default)]
    sink: SinkKind,
    #[serde(default, skip_serializing_if = "Settings::is_empty")]
    settings: Settings,
    #[serde(default)]
    coalesce: bool,
    #[serde(default)]
    policy: Policy,
    #[serde(default = "first_version")]
    version: i32,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    batch: Option<i32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    discard_event: Option<Box<str>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    cancel_event: Option<Box<str>>,
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pipelined: bool,
}

impl From<Subscription> for AllFields {
    fn from(subscription: Subscription) -> Self {
        Self {
            batch: subscription.batch_max(),
            discard_event: subscription.discard_event_type().map(Into::into),
            cancel_event: subscription.cancel_event_type().map(Into::into),
            pipelined: subscription.is_pipelined(),
            name: subscription.name,
            globs: subscription.globs,
            source: subscription.source,
            tenant: subscription.tenant,
            filter: subscription.filter,
            sink: subscription.sink,
            settings: subscription.settings,
            coalesce: subscription.coalesce,
            policy: subscription.policy,
            version: subscription.version,
        }
    }
}

impl From<AllFields> for Subscription {
    fn from(mut fields: AllFields) -> Self {
        let AllFields { batch: batch_max, discard_event, cancel_event, pipelined, .. } = fields;
        *fields.globs.newer_mut() =
            Newer { batch_max, discard_event, cancel_event, ..Newer::default() };

        let subscription = Self {
            name: fields.name,
            globs: fields.globs,
            source: fields.source,
            tenant: fields.tenant,
            filter: fields.filter,
            sink: fields.sink,
            settings: fields.settings,
            coalesce: fields.coalesce,
            policy: fields.policy,
            version: fields.version,
        };
        if pipelined { subscription.pipelined() } else { subscription }
    }
}

impl PartialEq for Subscription {
    fn eq(&self, other: &Self) -> bool {
        AllFields::from(self.clone()) == AllFields::from(other.clone())
    }
}

impl Subscription {
    /// Describes a subscription, which gets one job, called a delivery, for each event whose type
    /// matches one of `globs`. Pass it with its handler to `EngineBuilder::subscription_to`, or to
    /// `EngineBuilder::forward` if it has a [sink](Self::sink()).
    ///
    /// In a glob, `*` matches one segment and `**` any number. So `order.*` matches `order.placed`,
    /// and `order.**` also matches `order` and `order.item.added`.
    ///
    /// The name identifies the subscription in the database. Processes that use the same name share
    /// its deliveries, and another name gets each event once more. A subscription receives the
    /// events that are fanned out after it was first declared; `EngineBuilder::backfill` adds
    /// earlier ones.
    ///
    /// The methods for options cannot fail. The engine's start validates their values.
    ///
    /// # Errors
    /// [`Invalid`] unless the name has 1 to 128 letters, digits, `.`, `_` and `-`, and there are 1
    /// to 100 valid [globs](Glob).
    pub fn new<T: Into<String>>(
        name: impl Into<String>,
        globs: impl IntoIterator<Item = T>,
    ) -> Result<Self, Invalid> {
        let subscription = Self {
            name: name.into(),
            globs: Globs::parse(globs)?,
            source: Source::Events,
            tenant: None,
            filter: None,
            sink: SinkKind::Handler,
            settings: Settings::default(),
            coalesce: false,
            policy: Policy::default(),
            version: 1,
        };
        subscription.check()?;
        Ok(subscription)
    }

    /// Validates every field, for example after deserializing. An engine does so when it starts.
    ///
    /// # Errors
    /// [`Invalid`] for the first invalid field, or for options that cannot be combined.
    pub fn check(&self) -> Result<(), Invalid> {
        check_name("name", &self.name)?;
        self.check_source()?;

        if self.version < 1 {
            return Err(Invalid::new("version", "must be at least 1"));
        }
        if let Some(filter) = &self.filter {
            check_text("filter", filter, 4096)?;
        }
        let takes_no_settings = matches!(self.sink, SinkKind::Handler | SinkKind::Pull);
        if takes_no_settings && !self.settings.is_empty() {
            return Err(Invalid::new("settings", "handlers and pull clients take no settings"));
        }
        self.check_pipelining()?;
        if self.coalesce && self.policy.lanes.is_some_and(|lanes| lanes.in_order.is_some()) {
            return Err(Invalid::new("in_order", "cannot be combined with coalescing"));
        }

        let is_type = |name| TypeName::parse(name).is_ok_and(|name| !name.is_reserved());
        if !self.discard_event_type().is_none_or(is_type) {
            let problem = "must be an event type of your own, such as `order.failed`";
            return Err(Invalid::new("discard_event", problem));
        }
        if !self.cancel_event_type().is_none_or(is_type) {
            let problem = "must be an event type of your own, such as `order.cancelled`";
            return Err(Invalid::new("cancel_event", problem));
        }

        self.check_batch()?;
        self.policy.check()
    }

    /// Rejects the fields that do not fit a subscription to events, or a job kind.
    fn check_source(&self) -> Result<(), Invalid> {
        match self.source {
            Source::Events if self.globs.is_empty() || self.globs.len() > GLOBS_MAX => {
                Err(Invalid::new("globs", "a subscription must have 1 to 100 globs"))
            }
            Source::Enqueue if !self.globs.is_empty() => {
                Err(Invalid::new("globs", "a job kind cannot have globs"))
            }
            Source::Enqueue if self.tenant.is_some() || self.filter.is_some() || self.coalesce => {
                let problem = "a job kind cannot have a tenant, a filter or coalescing";
                Err(Invalid::new("source", problem))
            }
            Source::Events | Source::Enqueue => Ok(()),
        }
    }

    fn check_pipelining(&self) -> Result<(), Invalid> {
        let lanes = self.policy.lanes;
        let problem = if !self.is_pipelined() {
            return Ok(());
        } else if self.source == Source::Enqueue {
            "a job kind cannot be pipelined; only events can"
        } else if self.coalesce {
            "cannot be combined with coalescing"
        } else if lanes.is_some_and(|lanes| lanes.rate.is_some()) {
            "cannot be combined with a rate limit, because a key's events start together"
        } else if lanes.is_none_or(|lanes| lanes.in_order.is_none()) {
            "needs order by key, and cannot be combined with other lanes"
        } else {
            return Ok(());
        };
        Err(Invalid::new("pipelined", problem))
    }

    fn check_batch(&self) -> Result<(), Invalid> {
        let Some(events) = self.batch_max() else { return Ok(()) };
        let lanes = self.policy.lanes;
        let problem = if !(2..=BATCH_MAX).contains(&events) {
            "is out of range; expected 2 to 1,000 events"
        } else if self.source == Source::Enqueue {
            "a job kind cannot be batched, because batches are made when events are fanned out"
        } else if lanes.is_some_and(|lanes| lanes.rate.is_some()) {
            "cannot be combined with a rate limit, because the jobs of a batch start together"
        } else if lanes.is_some_and(|lanes| lanes.in_order.is_none()) {
            "cannot be combined with unordered lanes, because their limits apply to single jobs"
        } else {
            return Ok(());
        };
        Err(Invalid::new("batch", problem))
    }

    /// Restricts the subscription to the events of `tenant`. By default it receives those of all
    /// tenants.
    #[must_use]
    pub fn tenant(mut self, tenant: impl Into<String>) -> Self {
        self.tenant = Some(tenant.into());
        self
    }

    /// Selects events by a PostgreSQL JSON path of up to 4,096 bytes, such as
    /// `$.data.amount > 100`. By default every event of the matching types is delivered.
    ///
    /// The path can use `$.type`, `$.subject`, `$.key`, `$.tenant`, `$.occurred_at`, `$.data` and
    /// `$.headers`. An event matches if the first result is neither false nor null. If the path
    /// fails on an event, that delivery is discarded and can be retried by hand.
    #[must_use]
    pub fn filter(mut self, json_path: impl Into<String>) -> Self {
        self.filter = Some(json_path.into());
        self
    }

    /// Sends the events to a sink with these settings, instead of a handler. For example:
    /// `.sink(SinkKind::Nats, [("url", "nats://localhost"), ("subject", "events.{type}")])`.
    ///
    /// Pass the subscription to `EngineBuilder::forward`, and the sink from the crate
    /// `postrider-sinks` to `EngineBuilder::sink`. Brokers and pull clients receive only
    /// [external](crate::EventType::external) types.
    #[must_use]
    pub fn sink(mut self, kind: SinkKind, settings: impl Into<Settings>) -> Self {
        self.sink = kind;
        self.settings = settings.into();
        self
    }

    /// Creates one delivery for the events of a tenant and subject that are fanned out together. It
    /// has the latest of them. Off by default.
    ///
    /// Use it only for a handler that reads the current state, such as a search indexer, because
    /// the handler never sees the other events. It cannot be combined with order.
    #[must_use]
    pub fn coalesce(mut self) -> Self {
        self.coalesce = true;
        self
    }

    /// Stores the deliveries in batches of up to `events`, 2 to 1,000, which costs the database
    /// less. Each delivery keeps its own job id and outcome.
    ///
    /// It can be combined with [`Self::in_order`]. [`Self::check`] rejects other lanes, a rate
    /// limit and a job kind.
    ///
    /// The value is kept inside the field `globs`, so assigning that field replaces it too.
    ///
    /// ```
    /// # use postrider_core::Subscription;
    /// let index = Subscription::new("search.index", ["corpus.**"])?.batch(100);
    /// assert_eq!(index.batch_max(), Some(100));
    /// # Ok::<(), postrider_core::Invalid>(())
    /// ```
    #[must_use]
    pub fn batch(mut self, events: i32) -> Self {
        self.globs.newer_mut().batch_max = Some(events);
        self
    }

    /// The maximum number of events per batch, if the subscription is batched.
    #[must_use]
    pub fn batch_max(&self) -> Option<i32> {
        self.globs.newer().batch_max
    }

    /// Records an event of this type, such as `order.failed`, when a delivery is discarded.
    /// Subscribe to it to compensate. By default none is recorded.
    ///
    /// The event commits with the discard, and has the delivered event's tenant, subject, key and
    /// payload. A job records it once, even if it is retried and discarded again.
    ///
    /// | Header | Value |
    /// |---|---|
    /// | `postrider-discarded-job` | The job's id |
    /// | `postrider-discarded-from` | Its subscription or kind |
    /// | `postrider-reason` | Its [`EndReason`](crate::EndReason), such as `failed` or `expired` |
    /// | `postrider-error` | The first line of its error, up to 500 characters |
    /// | `postrider-finished-steps` | A JSON array with the names of its finished steps |
    /// | `postrider-unfinished-steps` | The same for failed or interrupted steps, if any |
    /// | `postrider-omitted-steps` | How many names did not fit into these arrays, if any |
    ///
    /// The value is kept inside the field `globs`, so assigning that field replaces it too.
    #[must_use]
    pub fn discard_event(mut self, event_type: &str) -> Self {
        self.globs.newer_mut().discard_event = Some(event_type.into());
        self
    }

    /// The type of the event that a discarded job causes, if any.
    #[must_use]
    pub fn discard_event_type(&self) -> Option<&str> {
        self.globs.newer().discard_event.as_deref()
    }

    /// Records an event of this type when a delivery is cancelled. By default none is recorded.
    ///
    /// The event has the job's payload, and the headers `postrider-cancelled-job` (the job's id),
    /// `postrider-cancelled-from` (its subscription or kind), `postrider-reason`, and those that
    /// name its steps, as in [a discard event](Self::discard_event).
    ///
    /// The value is kept inside the field `globs`, so assigning that field replaces it too.
    #[must_use]
    pub fn cancel_event(mut self, event_type: &str) -> Self {
        self.globs.newer_mut().cancel_event = Some(event_type.into());
        self
    }

    /// The type of the event that a cancelled job causes, if any.
    #[must_use]
    pub fn cancel_event_type(&self) -> Option<&str> {
        self.globs.newer().cancel_event.as_deref()
    }

    crate::policy_setters::policy_setters!();

    /// Sets the whole [`Policy`] at once. Where it has the default, what an earlier setter such as
    /// [`Self::in_order`] has chosen stays.
    #[must_use]
    pub fn policy(mut self, policy: Policy) -> Self {
        self.merge_policy(policy);
        self
    }

    /// Handles the events of each tenant and [key](crate::NewEvent::key()) one at a time and in
    /// order, across all processes, even after retries and crashes. Different keys run
    /// concurrently. By default there is no order.
    ///
    /// `on_failure` says what happens to a key when one of its deliveries fails for good. Call this
    /// after [`Self::policy()`], which replaces the order.
    ///
    /// The order is that of the commits if the writers of a key take a common lock before they
    /// record. For example, update the account's row first, and then record its event. Writers that
    /// share no row can call `Recorder::lock_key`.
    ///
    /// ```no_run
    /// # use postrider_core::{OnFailure, Subscription};
    /// let ledger = Subscription::new("ledger", ["account.*"])?.in_order(OnFailure::Park);
    /// # Ok::<(), postrider_core::Invalid>(())
    /// ```
    #[must_use]
    pub fn in_order(self, on_failure: OnFailure) -> Self {
        self.lanes(Lanes::in_order(on_failure))
    }

    /// Delivers each key's events in order, without waiting for the database between them. Use it
    /// for a broker.
    ///
    /// Events first arrive in order, and none overtakes one that was refused. Unlike with
    /// [`Self::in_order`] alone, a crash may repeat several events of a key, again in order.
    ///
    /// It implies [`OnFailure::Block`] and batches of 500, unless the subscription sets others.
    /// Call it after [`Self::policy`], which replaces the order. Like [`Self::batch`], the value is
    /// kept inside the field `globs`.
    ///
    /// ```
    /// # use postrider_core::{OnFailure, Subscription};
    /// let relay = Subscription::new("relay", ["order.*"])?.pipelined();
    /// assert_eq!(relay.policy.lanes.and_then(|lanes| lanes.in_order), Some(OnFailure::Block));
    /// # Ok::<(), postrider_core::Invalid>(())
    /// ```
    #[must_use]
    pub fn pipelined(mut self) -> Self {
        let newer = self.globs.newer_mut();
        newer.is_pipelined = true;
        newer.batch_max.get_or_insert(PIPELINED_BATCH);

        self.policy.lanes.get_or_insert(Lanes::in_order(OnFailure::Block));
        self.chosen().lanes = true;
        self
    }

    /// Whether the subscription is [pipelined](Self::pipelined).
    #[must_use]
    pub fn is_pipelined(&self) -> bool {
        self.globs.newer().is_pipelined
    }

    /// Limits the deliveries that share a key or tenant, across all processes. For example,
    /// `Lanes::by(LaneBy::Tenant, 5)` runs five of each tenant at once. By default only the queue
    /// limits them.
    ///
    /// This replaces the lanes that were set before. If those had an order or a rate and these do
    /// not, the engine warns at its start.
    #[must_use]
    pub fn lanes(mut self, lanes: Lanes) -> Self {
        self.replace_lanes(lanes);
        self.chosen().lanes = true;
        self
    }

    /// Sets the version of the declaration, 1 or more. Defaults to 1. Raise it when the declaration
    /// or the handler's steps change, so that older code cannot undo the change.
    #[must_use]
    pub fn version(mut self, version: i32) -> Self {
        self.version = version;
        self
    }

    /// Returns the globs of this subscription and `other`, without duplicates.
    #[must_use]
    pub fn union_globs(&self, other: &Globs) -> Globs {
        Globs::new(self.globs.iter().chain(other.iter()).cloned().collect::<Vec<Glob>>())
    }

    /// Whether `glob` must match a declared type. The types of incoming webhooks are declared, as
    /// internal, only with their first event.
    #[doc(hidden)]
    #[must_use]
    pub fn needs_type_for(&self, glob: &str) -> bool {
        self.sink.is_external() || !glob.starts_with("incoming.")
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use serde_json::json;

    use super::*;
    use crate::{Kind, LaneBy};

    fn plain() -> Subscription {
        Subscription::new("index", ["order.*"]).expect("a subscription")
    }

    #[test]
    fn the_batch_survives_other_changes_and_distinguishes_subscriptions_but_not_globs() {
        let changed = plain().batch(50).sink(SinkKind::Nats, [("url", "nats://broker")]);
        assert_eq!(changed.policy(Policy::default()).batch_max(), Some(50));
        assert_ne!(plain().batch(50), plain());
        assert_ne!(plain().batch(50), plain().batch(51));
        assert_eq!(plain().batch(50).globs, plain().globs);
    }

    #[test]
    fn the_batch_is_an_optional_field_in_json() {
        assert_eq!(json!(plain()).get("batch"), None);
        let json = json!(plain().batch(50));
        assert_eq!((&json["batch"], &json["globs"]), (&json!(50), &json!(["order.*"])));
        assert_eq!(Subscription::deserialize(&json).expect("valid"), plain().batch(50));
        let misspelled = json!({ "name": "index", "globs": ["order.*"], "bach": 50 });
        assert!(Subscription::deserialize(&misspelled).is_err());
    }

    #[test]
    fn pipelining_implies_order_and_batches_unless_they_are_set() {
        let implied = plain().in_order(OnFailure::Block).batch(500).pipelined();
        let least = json!({ "name": "index", "globs": ["order.*"], "pipelined": true });
        assert_eq!(Subscription::deserialize(&least).expect("valid"), implied);
        assert_eq!(json!(plain()).get("pipelined"), None);

        let own = plain().in_order(OnFailure::Park).batch(20).pipelined();
        assert_eq!(own, plain().pipelined().batch(20).in_order(OnFailure::Park));
        assert_eq!(Subscription::deserialize(&json!(own)).expect("valid"), own);
        assert_ne!(own, plain().in_order(OnFailure::Park).batch(20));
    }

    #[test]
    fn pipelining_is_refused_with_the_reason() {
        let limited = Lanes::in_order(OnFailure::Park).rate(1, Duration::from_secs(1));
        for (subscription, reason) in [
            (Kind::<()>::named("mail").expect("a name").into_subscription(), "job kind"),
            (plain().coalesce(), "coalescing"),
            (plain().lanes(limited), "rate limit"),
            (plain().lanes(Lanes::by(LaneBy::Tenant, 1)), "other lanes"),
        ] {
            let error = subscription.pipelined().check().expect_err(reason);
            assert!(error.field() == "pipelined" && error.to_string().contains(reason), "{error}");
        }
    }

    #[test]
    fn a_batch_is_refused_with_the_reason() {
        let ordered = Lanes::in_order(OnFailure::Park);
        let kind = Kind::<()>::named("mail").expect("a name").into_subscription();
        for (subscription, reason) in [
            (plain().batch(1), "2 to 1,000"),
            (plain().batch(BATCH_MAX + 1), "2 to 1,000"),
            (kind.batch(2), "job kind"),
            (plain().batch(2).lanes(Lanes::by(LaneBy::Key, 1)), "unordered lanes"),
            (plain().batch(2).lanes(ordered.rate(1, Duration::from_secs(1))), "rate limit"),
        ] {
            let error = subscription.check().expect_err(reason);
            assert!(error.field() == "batch" && error.to_string().contains(reason), "{error}");
        }
        assert!(plain().batch(2).lanes(ordered).check().is_ok());
        assert!(plain().batch(BATCH_MAX).coalesce().check().is_ok());
    }
}
