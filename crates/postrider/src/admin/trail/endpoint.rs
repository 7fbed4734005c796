//! Explanations for one endpoint: why it missed an event, why it will get none, and what its
//! deliveries are waiting for.

use std::collections::HashMap;

use serde::Serialize;
use uuid::Uuid;

use crate::admin::Endpoints;
use crate::model::delivery::WhyNot;
use crate::model::event::EventRef;
use crate::model::trail::{NoJobReason, Recipient};
use crate::model::waiting::{WaitReason, Waiting};
use crate::webhook::Endpoint;
use crate::{Error, ErrorKind, Exposure};

/// What became of an event at one endpoint.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct EndpointTrail {
    /// The short answer.
    #[serde(flatten)]
    pub answer: WhyNot,
    /// The delivery, or the full explanation.
    pub recipient: Recipient,
}

impl Endpoints {
    /// Explains why an endpoint did not receive an event, or returns the delivery if there is one.
    /// [`Endpoints::trail`] gives the details, including whether the answer is certain.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no such endpoint, or no such event any more.
    pub async fn why_not(&self, endpoint: i64, event: Uuid) -> Result<WhyNot, Error> {
        Ok(self.trace_to_endpoint(endpoint, EventRef::Id(event)).await?.answer)
    }

    /// Returns an endpoint's latest delivery of an event, or why there is none.
    ///
    /// # Errors
    /// [`ErrorKind::NotFound`] when there is no such endpoint, or no such event any more;
    /// [`ErrorKind::Invalid`] for a tenant's handle, because a trail reveals internal events.
    pub async fn trail(&self, endpoint: i64, event: EventRef) -> Result<EndpointTrail, Error> {
        if self.tenant.is_some() {
            return Err(Error::new(ErrorKind::Invalid, "trails are not available to tenants")
                .with_hint("use a handle for all tenants, or search the endpoint's deliveries"));
        }
        self.trace_to_endpoint(endpoint, event).await
    }

    async fn trace_to_endpoint(
        &self,
        endpoint: i64,
        event: EventRef,
    ) -> Result<EndpointTrail, Error> {
        self.get(endpoint).await?;
        let missing = || {
            Error::new(ErrorKind::NotFound, format!("event {event} does not exist"))
                .with_hint("it may have been deleted after its retention period")
        };

        let admin = &self.admin;
        let detail = admin.event(event).await?.ok_or_else(missing)?;
        let found = detail.event.as_ref().ok_or_else(missing)?;
        let fanout = admin.fanout_of(found, &detail).await?;

        let at = fanout.endpoints_chosen_at();
        let candidates = admin.store.trail_endpoints(found, at, Some(endpoint), 1).await?;
        let disabled_reason = candidates.first().and_then(|one| one.disabled_reason.clone());
        let mut recipients = admin.recipients(&fanout, candidates).await?;
        admin.add_waiting(&mut recipients).await?;
        let recipient = recipients.pop().ok_or_else(|| {
            Error::new(ErrorKind::NotFound, format!("endpoint {endpoint} was just deleted"))
        })?;

        let answer = match (&recipient.job, recipient.reason()) {
            (Some(job), _) => {
                WhyNot::ThereIsOne { job_id: job.id, state: job.state.stored().as_str().to_owned() }
            }
            _ if fanout.was_internal() => WhyNot::Internal,
            (_, Some(NoJobReason::OtherTenant)) => WhyNot::OtherTenant,
            (_, Some(NoJobReason::OtherType)) => WhyNot::OtherType,
            (_, Some(NoJobReason::OtherSubject)) => WhyNot::OtherSubject,
            (_, Some(NoJobReason::Filtered)) => WhyNot::Filtered,
            (_, Some(NoJobReason::NotFannedOut)) => WhyNot::NotFannedOut,
            (_, Some(NoJobReason::CreatedLater)) => WhyNot::BeforeTheEndpoint,
            _ => disabled_reason.map_or(WhyNot::WouldGetItNow, WhyNot::Disabled),
        };

        Ok(EndpointTrail { answer, recipient })
    }

    /// Returns what these deliveries are waiting for, like [`crate::admin::Admin::waiting`]. A
    /// tenant's handle omits other tenants' jobs, and reasons that concern only the operator.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn waiting(&self, deliveries: &[i64]) -> Result<HashMap<i64, Waiting>, Error> {
        use WaitReason::{Backoff, FailingEndpoint, LaneLimit, RateLimit, Scheduled, Unreachable};
        let all = self.admin.waiting(deliveries).await?;

        let Some(tenant) = &self.tenant else { return Ok(all) };
        let shown = [Backoff, FailingEndpoint, LaneLimit, RateLimit, Scheduled, Unreachable];
        let mut own = HashMap::new();
        for (job, waiting) in all {
            if shown.contains(&waiting.reason)
                && let Some((_, owner, ..)) = self.admin.store.delivery_owner(job).await?
                && owner == *tenant
            {
                own.insert(job, waiting);
            }
        }
        Ok(own)
    }

    /// Returns a warning if any of the endpoint's globs matches no external type, and so selects no
    /// events. A tenant's handle does not reveal internal types.
    ///
    /// # Errors
    /// [`ErrorKind::Database`] or [`ErrorKind::Unreachable`].
    pub async fn type_warning(&self, endpoint: &Endpoint) -> Result<Option<String>, Error> {
        self.glob_warning(&endpoint.types).await
    }

    /// Returns the warning for the globs of an endpoint that need not exist yet.
    #[doc(hidden)]
    pub async fn glob_warning(&self, wanted: &crate::Globs) -> Result<Option<String>, Error> {
        let types = self.admin.store.types().await?;
        let (external, internal): (Vec<_>, Vec<_>) =
            types.iter().partition(|declared| declared.exposure == Exposure::External);

        let unmatched: Vec<_> = wanted
            .iter()
            .filter(|glob| !external.iter().any(|declared| glob.matches(&declared.name)))
            .collect();

        let globs = match unmatched.as_slice() {
            [] => return Ok(None),
            [glob] => format!("`{glob}`"),
            [first, second] => format!("`{first}` or `{second}`"),
            [first, rest @ ..] => format!("`{first}` or {} others", rest.len()),
        };
        let matches_nothing = unmatched.len() == wanted.len();
        let effect = if matches_nothing { ", so this endpoint receives nothing" } else { "" };
        if self.tenant.is_some() {
            return Ok(Some(format!("no available event type matches {globs}{effect}")));
        }

        let names = internal.iter().map(|declared| &declared.name);
        let hidden = names
            // Incoming webhooks are seldom meant for customers, so the hint does not suggest them.
            .filter(|name| !name.as_str().starts_with("incoming."))
            .find(|name| !name.is_reserved() && unmatched.iter().any(|glob| glob.matches(name)));
        let hint = match hidden {
            Some(name) => {
                format!("{name} is internal, so run `postrider types declare {name} --external`")
            }
            None => {
                "check the spelling, or run `postrider types declare TYPE --external`".to_owned()
            }
        };
        Ok(Some(format!("no external type matches {globs}{effect}; {hint}")))
    }
}
