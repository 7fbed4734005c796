//! The query parameter `tenant`, which limits a request of the API to one tenant.
//!
//! Invariant: no operation ignores it. Returns 404 for an object of another tenant, and 400 for a
//! body of another tenant, or if the operation concerns all tenants.

use axum::extract::{FromRequestParts as _, RawPathParams};
use axum::http::request::Parts;
use axum::http::{Extensions, Uri};
use postrider::ErrorKind;
use postrider::admin::Sources;
use serde::Deserialize;

use crate::operation::Operation;
use crate::{Problem, RedactedAdmin};

/// The name of the parameter.
pub(crate) const TENANT: &str = "tenant";

/// How an operation obeys the parameter.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rule {
    /// It is a filter, which the handler reads.
    Filter,
    /// The handler gets only the tenant's endpoints and their deliveries.
    Endpoints,
    /// The handler lists only the tenant's objects, and has no filters of its own.
    List,
    /// The handler takes only receipts for the tenant's jobs.
    Receipts,
    /// The object in the path must be the tenant's.
    Owner(Object),
    /// The body must name the same tenant.
    Body,
    /// The answer is the same for every tenant.
    Same,
    /// The operation concerns all tenants.
    Refused,
}

/// What a path can name, and a tenant can own. None of these ever changes its tenant, except a
/// subscription through a new declaration.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Object {
    Event,
    Group,
    Job,
    Replay,
    Schedule,
    Source,
    Subscription,
    /// A backlog limit, whose path has the tenant's name.
    Limit,
}

impl Rule {
    /// Returns the rule of an operation, whose path is below `/v1`.
    pub(crate) fn of(method: &str, path: &str) -> Self {
        let segments = Vec::from_iter(path.split('/').skip(1));
        match (method, segments.as_slice()) {
            ("GET", ["endpoints" | "events" | "groups" | "jobs"] | ["jobs", "errors"]) => {
                Self::Filter
            }
            ("GET", ["fleet", "search"] | ["schedules" | "timeline"]) => Self::Filter,
            ("GET", ["backpressure" | "sources"]) => Self::List,
            ("GET", ["me"]) => Self::Same,
            ("POST", ["pull", "acknowledge" | "extend" | "refuse" | "snooze"]) => Self::Receipts,

            ("POST", ["endpoints" | "replays" | "sources" | "subscriptions"]) => Self::Body,
            ("POST", ["events" | "jobs"] | ["events" | "jobs", "batch"]) => Self::Body,
            ("POST", ["jobs", "bulk"] | ["jobs", "bulk", "preview"]) => Self::Body,
            ("POST", ["groups", "close"] | ["replays", "preview"]) => Self::Body,
            ("POST", ["erasures" | "keys" | "portal", ..]) => Self::Body,

            (_, ["endpoints" | "deliveries", ..]) => Self::Endpoints,
            (_, ["events", "{event}", ..]) => Self::Owner(Object::Event),
            (_, ["groups", "{id}", ..]) => Self::Owner(Object::Group),
            (_, ["jobs", "{id}", ..]) => Self::Owner(Object::Job),
            (_, ["replays", "{id}", ..]) => Self::Owner(Object::Replay),
            (_, ["schedules", "{id}"]) => Self::Owner(Object::Schedule),
            (_, ["sources", "{name}"]) => Self::Owner(Object::Source),
            (_, ["subscriptions", "{name}", ..]) => Self::Owner(Object::Subscription),
            (_, ["backpressure", "{scope}", "{name}"]) => Self::Owner(Object::Limit),
            _ => Self::Refused,
        }
    }
}

impl Operation {
    /// Returns how the operation obeys the parameter.
    pub(crate) fn tenant_rule(&self) -> Rule {
        Rule::of(self.method, self.path)
    }
}

/// The tenant that a request is limited to.
pub(crate) struct Limited {
    pub(crate) tenant: String,
    rule: Rule,
}

impl Limited {
    /// Reads the parameter. Returns `None` without one, and if it is left to the handler.
    pub(crate) fn of(uri: &Uri, extensions: &Extensions) -> Result<Option<Self>, Problem> {
        let Some(rule) = Operation::of(extensions).map(Operation::tenant_rule) else {
            return Ok(None);
        };
        let pairs = form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes());
        let mut values = pairs.filter(|(name, _)| name == TENANT).map(|(_, value)| value);
        let Some(tenant) = values.next() else { return Ok(None) };

        match rule {
            Rule::Filter | Rule::Same => Ok(None),
            Rule::Refused => Err(invalid("this operation concerns all tenants")
                .hint("leave the parameter out, if the caller may act on them all")),
            _ if values.any(|other| other != tenant) => Err(invalid("is given twice")),
            _ => check_tenant(&tenant).map(|()| Some(Self { tenant: tenant.into_owned(), rule })),
        }
    }

    /// Fails unless the object in the request's path, if it has one, is the tenant's.
    pub(crate) async fn check_owner(
        &self,
        parts: &mut Parts,
        admin: &RedactedAdmin,
        sources: &Sources,
    ) -> Result<(), Problem> {
        let Rule::Owner(object) = self.rule else { return Ok(()) };
        let parameters = RawPathParams::from_request_parts(parts, &()).await;
        let values = Vec::from_iter(parameters.iter().flatten().map(|(_, value)| value));

        let owner = match object.owner(&values, admin, sources).await {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            owner => owner?,
        };
        if owner.as_ref() == Some(&self.tenant) {
            return Ok(());
        }

        // The answer is the same whether the object is missing or another tenant's.
        Err(Problem::not_found(format!(
            "the tenant `{}` has no such {}",
            self.tenant,
            object.noun()
        )))
    }

    /// Fails unless a body that can name a tenant names this one, in each of its items.
    pub(crate) fn check_body(&self, body: &[u8]) -> Result<(), Problem> {
        #[derive(Deserialize)]
        struct Item {
            tenant: Option<String>,
        }

        if self.rule != Rule::Body {
            return Ok(());
        }

        let text = postrider::input::decode(body).unwrap_or_default();
        let items = if text.trim_start().starts_with('[') {
            serde_json::from_str::<Vec<Item>>(&text)
        } else {
            serde_json::from_str::<Item>(&text).map(|item| vec![item])
        };
        let items = items.map_err(|error| Problem::invalid("body", format!("body: {error}")))?;

        // A missing tenant is not the empty one: a selection without it covers all tenants.
        if items.iter().all(|item| item.tenant.as_ref() == Some(&self.tenant)) {
            return Ok(());
        }
        Err(invalid("the body must name the same tenant as the query"))
    }
}

impl Object {
    /// Returns the tenant of the object that the values of a path name, if it exists and has one.
    async fn owner(
        self,
        path: &[&str],
        admin: &RedactedAdmin,
        sources: &Sources,
    ) -> Result<Option<String>, postrider::Error> {
        let name = path.first().copied().unwrap_or_default();
        Ok(match (self, name.parse::<i64>()) {
            (Self::Event, _) => {
                let found = admin.event(name.parse()?).await?;
                found.and_then(|detail| detail.event).map(|event| event.tenant)
            }
            (Self::Group, Ok(id)) => admin.group(id).await?.map(|group| group.summary.tenant),
            (Self::Job, Ok(id)) => admin.job(id).await?.map(|job| job.summary.tenant),
            (Self::Replay, Ok(id)) => admin.replay(id).await?.tenant,
            (Self::Schedule, Ok(id)) => admin.schedule_tenant(id).await?,
            (Self::Group | Self::Job | Self::Replay | Self::Schedule, Err(_)) => None,
            (Self::Source, _) => Some(sources.get(name).await?.values().text(TENANT).to_owned()),
            (Self::Subscription, _) => {
                admin.subscription(name).await?.and_then(|info| info.declared.tenant)
            }
            (Self::Limit, _) => path.last().filter(|_| name == TENANT).map(ToString::to_string),
        })
    }

    fn noun(self) -> &'static str {
        match self {
            Self::Event => "event",
            Self::Group => "group",
            Self::Job => "job",
            Self::Replay => "replay",
            Self::Schedule => "schedule",
            Self::Source => "source",
            Self::Subscription => "subscription",
            Self::Limit => "backlog limit",
        }
    }
}

fn invalid(problem: &str) -> Problem {
    Problem::invalid(TENANT, format!("{TENANT}: {problem}"))
}

/// Rejects an invalid tenant name.
pub(crate) fn check_tenant(tenant: &str) -> Result<(), Problem> {
    if tenant.len() <= 255 && !tenant.contains('\0') {
        return Ok(());
    }
    Err(Problem::invalid("tenant", "tenant: is longer than 255 bytes or contains NUL"))
}
