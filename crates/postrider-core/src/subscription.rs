//! Subscriptions: a durable, named interest in event types.
//!
//! A valid subscription has a name, a bounded policy and, unless it is a job kind, at least one
//! glob.

use serde::{Deserialize, Serialize};

use crate::invalid::check_text;
use crate::{Glob, Globs, Invalid, Lanes, OnFailure, Policy, Settings, SinkKind};

/// The maximum length of a subscription or queue name in bytes.
pub const NAME_BYTES_MAX: usize = 128;
/// The maximum number of globs per subscription.
pub const GLOBS_MAX: usize = 100;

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
/// use postrider_core::Subscription;
/// let index = Subscription::new("search.index", ["corpus.**"])?.coalesce();
/// assert!(index.coalesce);
/// # Ok::<(), postrider_core::Invalid>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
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

impl Subscription {
    /// Creates a subscription to `globs` with the default policy.
    ///
    /// # Errors
    /// [`Invalid`] if the name or a glob is invalid, or there are no globs.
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

    /// Validates every field, for example after deserializing.
    ///
    /// # Errors
    /// [`Invalid`] for the first invalid field.
    pub fn check(&self) -> Result<(), Invalid> {
        check_name("name", &self.name)?;
        match self.source {
            Source::Events if self.globs.is_empty() || self.globs.len() > GLOBS_MAX => {
                return Err(Invalid::new("globs", "a subscription must have 1 to 100 globs"));
            }
            Source::Enqueue if !self.globs.is_empty() => {
                return Err(Invalid::new("globs", "a job kind cannot have globs"));
            }
            Source::Enqueue if self.tenant.is_some() || self.filter.is_some() || self.coalesce => {
                let problem = "a job kind cannot have a tenant, a filter or coalescing";
                return Err(Invalid::new("source", problem));
            }
            Source::Events | Source::Enqueue => {}
        }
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
        if self.coalesce && self.policy.lanes.is_some_and(|lanes| lanes.in_order.is_some()) {
            return Err(Invalid::new("in_order", "cannot be combined with coalescing"));
        }
        self.policy.check()
    }

    /// Restricts the subscription to the events of `tenant`.
    #[must_use]
    pub fn tenant(mut self, tenant: impl Into<String>) -> Self {
        self.tenant = Some(tenant.into());
        self
    }

    /// Selects only the events for which the JSON path's first result is neither false nor null.
    #[must_use]
    pub fn filter(mut self, json_path: impl Into<String>) -> Self {
        self.filter = Some(json_path.into());
        self
    }

    /// Sends the events to a sink with these settings, instead of a handler.
    #[must_use]
    pub fn sink(mut self, kind: SinkKind, settings: impl Into<Settings>) -> Self {
        self.sink = kind;
        self.settings = settings.into();
        self
    }

    /// Delivers only the latest event per subject within each relay batch.
    #[must_use]
    pub fn coalesce(mut self) -> Self {
        self.coalesce = true;
        self
    }

    /// Sets the policy.
    #[must_use]
    pub fn policy(mut self, policy: Policy) -> Self {
        self.policy = policy;
        self
    }

    /// Handles the events of each key strictly in order, one at a time, across all relays and
    /// workers, even after retries and crashes. Different keys run concurrently.
    ///
    /// This guarantees commit order per key, provided that the writers of a key serialise on their
    /// own row before they call `record` (`record` can take a key lock for those that don't).
    #[must_use]
    pub fn in_order(self, on_failure: OnFailure) -> Self {
        self.lanes(Lanes::in_order(on_failure))
    }

    /// Limits the jobs that share a key or tenant, across all processes.
    #[must_use]
    pub fn lanes(mut self, lanes: Lanes) -> Self {
        self.policy.lanes = Some(lanes);
        self
    }

    /// Sets the version of the declaration; raise it when the declaration changes.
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
}

/// Validates the length and characters of a subscription, queue or consumer name.
///
/// # Errors
/// [`Invalid`] that names `field` and what is wrong.
///
/// ```
/// assert!(postrider_core::check_name("consumer", "billing.ledger").is_ok());
/// assert!(postrider_core::check_name("consumer", "billing ledger").is_err());
/// ```
pub fn check_name(field: &'static str, name: &str) -> Result<(), Invalid> {
    check_text(field, name, NAME_BYTES_MAX)?;
    if name.chars().all(|c| c.is_ascii_alphanumeric() || ".-_".contains(c)) {
        return Ok(());
    }
    let problem = format!("`{name}` may only contain letters, digits, `.`, `_`, `-`");
    Err(Invalid::new(field, problem))
}
