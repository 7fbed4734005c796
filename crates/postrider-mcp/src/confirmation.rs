//! Confirmations: signed statements that a caller was shown the plan for one call.
//!
//! Nothing is stored. A confirmation is `EXPIRY.COUNT.SIGNATURE`, and the signature covers the
//! caller, the tool, its arguments and the plan. The plan is worked out again before the change, so
//! a confirmation is void once the effect differs or the audit log has a newer change. That
//! includes the confirmed change itself, so a confirmation cannot be used again.

use std::time::{Duration, SystemTime};

use axum::http::StatusCode;
use postrider_http::Delegate;
use rmcp::model::JsonObject;
use serde_json::json;

use crate::api::Failure;
use crate::preview::{Count, Plan};

/// How long a person has to decide.
pub(crate) const LIFETIME: Duration = Duration::from_secs(600);

/// A call that needs a confirmation.
pub(crate) struct Request<'a> {
    pub(crate) caller: &'a Delegate,
    pub(crate) tool: &'a str,
    pub(crate) arguments: &'a JsonObject,
    /// Whether the client asks the user. Such a confirmation counts only with the user's answer.
    pub(crate) is_elicited: bool,
}

impl Request<'_> {
    /// Issues a confirmation of `plan`.
    pub(crate) fn issue(&self, plan: &Plan) -> String {
        let terms = Terms { expires_at: now() + LIFETIME.as_secs(), count_max: plan.count_max() };
        let signature = self.caller.sign(&self.statement(terms, plan));
        format!("{}.{}.{signature}", terms.expires_at, terms.count_max)
    }

    /// Checks a confirmation against the current plan.
    pub(crate) fn verify(&self, confirmation: &str, plan: &Plan) -> Result<(), Failure> {
        let checked = match parse(confirmation) {
            Some((terms, signature))
                if self.caller.has_signed(&self.statement(terms, plan), signature) =>
            {
                terms.check(plan.count, now())
            }
            _ => Err("it is for another call or caller, was used, or the state has changed since"),
        };

        checked.map_err(|reason| {
            let detail = format!("nothing was changed, because the confirmation is void: {reason}");
            Failure::new(StatusCode::CONFLICT, "not_confirmed", &detail)
                .hint("call again without `confirmation`, so that the user can decide anew")
        })
    }

    fn statement(&self, terms: Terms, plan: &Plan) -> String {
        let mut arguments = self.arguments.clone();
        arguments.sort_keys();
        let call = json!([self.tool, arguments, self.is_elicited]);
        json!([call, plan.effect, plan.version, terms.expires_at, terms.count_max]).to_string()
    }
}

/// The limits within which a confirmation holds.
#[derive(Debug, Clone, Copy)]
struct Terms {
    /// In seconds since 1970.
    expires_at: u64,
    count_max: i64,
}

impl Terms {
    fn check(self, count: Option<Count>, now: u64) -> Result<(), &'static str> {
        let count = match count {
            Some(Count::Exactly(count)) => count,
            Some(Count::AtLeast(_)) => i64::MAX,
            None => 0,
        };
        if now > self.expires_at {
            Err("it has expired")
        } else if count > self.count_max {
            Err("more would be affected now than was confirmed")
        } else {
            Ok(())
        }
    }
}

fn parse(confirmation: &str) -> Option<(Terms, &str)> {
    let (expires_at, rest) = confirmation.split_once('.')?;
    let (count_max, signature) = rest.split_once('.')?;
    let terms = Terms { expires_at: expires_at.parse().ok()?, count_max: count_max.parse().ok()? };
    Some((terms, signature))
}

fn now() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_confirmation_holds_until_it_expires_or_a_tenth_more_is_affected() {
        let plan = Plan { effect: String::new(), count: Some(Count::Exactly(100)), version: 0 };
        let terms = Terms { expires_at: 1000, count_max: plan.count_max() };
        assert_eq!(terms.check(Some(Count::Exactly(110)), 1000), Ok(()));
        assert_eq!(terms.check(plan.count, 1001), Err("it has expired"));
        for count in [Count::Exactly(111), Count::AtLeast(5)] {
            assert!(terms.check(Some(count), 1000).unwrap_err().starts_with("more"));
        }
    }
}
