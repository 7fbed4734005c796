//! The CloudEvents validation handshake, in which a receiver consents to webhooks.
//!
//! A status code alone never counts as consent. The receiver's rate limit caps the endpoint's.

use postrider_core::Rate;
use postrider_http_client::{Bytes, HeaderMap, HeaderName, HeaderValue, Method, Target};

use super::login::{HttpRequest, LoginSettings};
use super::{Webhooks, for_tenant, refused};
use crate::Error;
use crate::fields::Values;

/// The header that identifies the sender, in the handshake and in later deliveries.
pub(super) const REQUEST_ORIGIN: &str = "webhook-request-origin";

/// The cap on a receiver's rate limit, in requests per minute.
const PER_MINUTE_MAX: i32 = 1_000_000;

/// A receiver's consent to webhooks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Consent {
    /// The allowed requests per minute; `None` for no limit.
    pub(crate) per_minute: Option<i32>,
}

impl Webhooks {
    /// Asks an endpoint's receiver for consent. Returns `None` if none is required.
    /// With `is_for_tenant`, the error omits advice for the operator.
    pub(crate) async fn consent(
        &self,
        values: &Values,
        is_for_tenant: bool,
    ) -> Result<Option<Consent>, Error> {
        let Some(origin) = &self.consent_origin else { return Ok(None) };
        let denied =
            |reason: &str| refused("url", &format!("the receiver does not consent: {reason}"));
        let target = Target::parse(values.text("url"), self.client.guard())
            .map_err(|problem| denied(&problem.to_string()))?;
        let value = HeaderValue::from_bytes(origin.as_bytes())
            .map_err(|_| denied("the origin is not a valid header value"))?;

        let login = self.logins.get(&LoginSettings::of(values), &self.client)?;
        let request = HttpRequest {
            target: &target,
            method: Method::OPTIONS,
            headers: HeaderMap::from_iter([(HeaderName::from_static(REQUEST_ORIGIN), value)]),
            body: Bytes::new(),
        };
        let hidden = &mut HeaderMap::new();
        let response = self.call(login.as_deref(), request, hidden).await.map_err(|failure| {
            let text = failure.to_string();
            denied(if is_for_tenant { for_tenant::public_part(&text) } else { &text })
        })?;

        let header = |name| response.headers.get(name).and_then(|value| value.to_str().ok());
        match header("webhook-allowed-origin").map(str::trim) {
            Some(allowed) if allowed == "*" || allowed.eq_ignore_ascii_case(origin) => {}
            _ => return Err(denied("WebHook-Allowed-Origin must be this origin or *")),
        }

        // The allowed rate is in requests per minute; `*` means no limit.
        let allowed =
            header("webhook-allowed-rate").and_then(|rate| rate.trim().parse::<i32>().ok());
        let per_minute = allowed.filter(|allowed| *allowed > 0);
        Ok(Some(Consent { per_minute: per_minute.map(|allowed| allowed.min(PER_MINUTE_MAX)) }))
    }
}

/// Returns the lower of the endpoint's own rate limit and the one that its receiver allows.
pub(crate) fn allowed_rate(own: Option<Rate>, per_minute: Option<i32>) -> Option<Rate> {
    let Some(jobs) = per_minute else { return own };
    let allowed = Rate { jobs, per_ms: 60_000 };
    let is_within =
        |own: &Rate| i64::from(own.jobs) * allowed.per_ms <= i64::from(allowed.jobs) * own.per_ms;
    own.filter(is_within).or(Some(allowed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_receivers_rate_limit_caps_the_endpoints() {
        let rate = |jobs, per_ms| Some(Rate { jobs, per_ms });
        for (own, allowed, expected) in [
            (None, None, None),
            (rate(9, 1_000), None, rate(9, 1_000)),
            (None, Some(120), rate(120, 60_000)),
            (rate(3, 1_000), Some(120), rate(120, 60_000)),
            (rate(2, 1_000), Some(120), rate(2, 1_000)),
            (rate(1, 86_400_000), Some(120), rate(1, 86_400_000)),
        ] {
            assert_eq!(allowed_rate(own, allowed), expected, "{own:?} {allowed:?}");
        }
    }
}
