//! The only handle to endpoints and deliveries that handlers and pages get.

use std::collections::HashMap;
use std::time::Duration;

use postrider::Uuid;
use postrider::admin::{
    Concern, EventRef, JobDetail, Page, PageAfter, RequestKey, StateCount, TypeInfo, TypeSummary,
    Waiting,
};
use postrider::fields::Values;
use postrider::webhook::{
    Delivered, DeliveryFilter, DeliverySearch, Endpoint, EndpointCreated, EndpointHealth,
    EndpointMade, EndpointTrail, Endpoints, EventReceiver, Recalled, Recovery, Resent, TestSent,
    Webhooks, WhyNot,
};

use super::RedactedAdmin;
use super::redact::{forward, forward_plain_text};
use super::visibility::{CallerVisibility, Judge};
// tidy: circle — only a verified link can make the session that unlocks its deliveries.
use crate::PortalSession;

/// [`Endpoints`] whose results are redacted for one caller.
#[derive(Clone)]
pub struct RedactedEndpoints {
    pub(super) unredacted: Endpoints,
    admin: RedactedAdmin,
}

impl RedactedAdmin {
    /// Returns the handle to the endpoints of all tenants.
    pub(crate) fn endpoints(&self, webhooks: &Webhooks) -> RedactedEndpoints {
        RedactedEndpoints { unredacted: self.unredacted.endpoints(webhooks), admin: self.clone() }
    }

    /// Returns the handle to a portal's endpoints, of which its tenant may create `most`. Tenants
    /// see their own deliveries whole, since they have received them.
    pub(crate) fn portal_endpoints(
        &self,
        webhooks: &Webhooks,
        session: &PortalSession,
        most: i64,
    ) -> RedactedEndpoints {
        let own = self.unredacted.endpoints(webhooks).of_tenant(session.tenant()).of_portal(most);
        let admin = Self { visibility: CallerVisibility::whole(), ..self.clone() };
        RedactedEndpoints { unredacted: own, admin }
    }
}

impl RedactedEndpoints {
    /// See [`Endpoints::of_tenant`].
    #[must_use]
    pub fn of_tenant(&self, tenant: impl Into<String>) -> Self {
        Self { unredacted: self.unredacted.of_tenant(tenant), admin: self.admin.clone() }
    }

    fn judge(&self) -> Option<Judge<'_>> {
        self.admin.judge()
    }

    forward! {
        fn list(before: Option<i64>, limit: i64) -> Page<Endpoint>;
        fn get(id: i64) -> Endpoint;
        fn health(id: i64) -> EndpointHealth;
        fn concerns() -> Vec<Concern>;

        fn create_from(values: &Values, file: Option<(&str, &str)>) -> EndpointCreated;
        fn create_once_from(values: &Values, key: Option<&RequestKey>) -> EndpointMade;
        fn patch(id: i64, given: &Values) -> Endpoint;
        fn patch_sealed(id: i64, given: &Values) -> Endpoint;
        fn enable(id: i64) -> Endpoint;
        fn disable(id: i64, reason: &str) -> Endpoint;
        fn delete(id: i64) -> ();
        fn retry(id: i64) -> EndpointHealth;
        fn test(id: i64) -> TestSent;

        fn search_deliveries(
            endpoint: i64,
            filter: &DeliveryFilter,
            search: &DeliverySearch,
        ) -> Page<Delivered>;
        fn delivery_counts(endpoint: i64) -> Vec<StateCount>;
        fn delivery(job: i64) -> JobDetail;
        fn waiting(deliveries: &[i64]) -> HashMap<i64, Waiting>;
        fn receivers(event: EventRef) -> Vec<EventReceiver>;
        fn trail(endpoint: i64, event: EventRef) -> EndpointTrail;
        fn why_not(endpoint: i64, event: Uuid) -> WhyNot;
        fn redeliver(job: i64) -> Recalled;
        fn redeliver_once(job: i64, key: &RequestKey) -> Recalled;
        fn resend(endpoint: i64, recovery: &Recovery, progress: impl FnMut(i64) + Send) -> Resent;

        fn event_types(search: &str, after: Option<&str>, limit: i64) -> PageAfter<TypeInfo>;
        fn event_type(name: &str) -> TypeInfo;
        fn type_summaries(limit: i64) -> PageAfter<TypeSummary>;
    }

    forward_plain_text! {
        /// Postrider's own sentence about the endpoint's globs.
        fn type_warning(endpoint: &Endpoint) -> Option<String>;

        /// The new secret.
        fn rotate_secret(id: i64, overlap: Duration, secret: Option<&str>) -> String;
    }
}
