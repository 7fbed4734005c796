//! Sends raised and cleared alerts to the operator's webhook.
//!
//! Each message is a job, so a failed one is retried for hours and can be inspected. It is signed
//! and guarded like every webhook, and its id is unique across databases.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use postrider_core::{Backoff, Kind, Outcome, Policy};
use postrider_http_client::{HeaderMap, Method};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use time::OffsetDateTime;

use super::handler::Handler;
use super::job::Job;
use crate::FleetDatabase;
use crate::model::alert::AlertCause;
use crate::model::attention::ConcernKind;
use crate::webhook::alerts::{ALERT, Listener};
use crate::webhook::verdict::{Verdict, judge};
use crate::webhook::{Content, Webhooks};

/// An alert that was raised or cleared.
#[derive(Debug, Deserialize)]
struct Transition {
    alert_id: i64,
    change: String,
    cause: String,
    about: String,
    details: Map<String, Value>,
    #[serde(with = "time::serde::rfc3339")]
    raised_at: OffsetDateTime,
    #[serde(with = "time::serde::rfc3339::option")]
    cleared_at: Option<OffsetDateTime>,
    /// Where the alert was raised; empty in jobs from earlier releases.
    #[serde(default)]
    database: String,
    #[serde(default)]
    schema: String,
}

impl Transition {
    /// The id by which receivers deduplicate. It includes the time, because every database numbers
    /// its alerts from 1.
    fn id(&self) -> String {
        let raised_us = self.raised_at.unix_timestamp_nanos() / 1_000;
        format!("alert_{}_{raised_us}_{}", self.alert_id, self.change)
    }
}

/// The data of the alert webhook.
#[derive(Serialize)]
struct Payload<'a> {
    alert_id: i64,
    cause: &'a str,
    about: &'a str,
    found: String,
    advice: &'a str,
    details: &'a Map<String, Value>,
    #[serde(with = "time::serde::rfc3339")]
    raised_at: OffsetDateTime,
    #[serde(with = "time::serde::rfc3339::option")]
    cleared_at: Option<OffsetDateTime>,
    database: &'a str,
    schema: &'a str,
}

/// The job kind for alerts. Retries stop after a few hours, when the alert is outdated.
pub(crate) fn kind() -> Kind<()> {
    let minutes = |minutes: u64| minutes * 60_000;
    let delays_ms = vec![5_000, 30_000, minutes(2), minutes(10), minutes(30), minutes(60)];
    let policy = Policy {
        queue: crate::webhook::QUEUE.to_owned(),
        max_attempts: 10,
        backoff: Backoff::List { delays_ms },
        timeout_ms: 60_000,
        ..Policy::default()
    };
    Kind::named(ALERT).expect("the name is valid").policy(policy)
}

/// Creates the handler that sends alerts to `listener`.
pub(crate) fn handler(webhooks: Webhooks, listener: Arc<Listener>) -> Handler {
    Handler::plain(move |job: Job<Transition>| {
        let webhooks = webhooks.clone();
        let listener = Arc::clone(&listener);
        async move { send(&webhooks, &listener, &job).await }
    })
    .sending()
}

async fn send(webhooks: &Webhooks, listener: &Listener, job: &Job<Transition>) -> Outcome {
    let transition = &job.arguments;
    let listed = job.database();
    let Some(cause) = AlertCause::parse(&transition.cause) else {
        // A newer program may know the cause.
        return Outcome::Retry(format!("unknown alert cause `{}`", transition.cause));
    };

    let concern = ConcernKind::of_alert(cause, &transition.details);
    let payload = Payload {
        alert_id: transition.alert_id,
        cause: &transition.cause,
        about: &transition.about,
        found: concern.sentence(&transition.about, &transition.details),
        advice: concern.advice(&transition.details),
        details: &transition.details,
        raised_at: transition.raised_at,
        cleared_at: transition.cleared_at,
        database: listed.as_ref().map_or(&transition.database, FleetDatabase::name),
        schema: &transition.schema,
    };
    let data = match serde_json::value::to_raw_value(&payload) {
        Ok(data) => data,
        Err(error) => return Outcome::Discard(error.to_string()),
    };

    let name = format!("postrider.alert.{}", transition.change);
    let at = transition.cleared_at.unwrap_or(transition.raised_at);
    let content = Content::plain(transition.id(), &name, at, &data);
    let headers = content.signed(std::slice::from_ref(&listener.secret), &HeaderMap::new());
    let method = Method::POST;
    let body = content.body;
    let deadline = webhooks.deadline;
    let called = webhooks.client.send(&listener.target, method, headers, body, deadline).await;

    match judge(&called, &[], Duration::ZERO, SystemTime::now()) {
        Verdict::Delivered => Outcome::Done(None),
        // A requested delay also uses an attempt, so an alert cannot be postponed forever.
        Verdict::Retry(error)
        | Verdict::Overloaded(error)
        | Verdict::Unreachable(_, error)
        | Verdict::After(_, error) => Outcome::Retry(error),
        Verdict::Never { error, .. } => Outcome::Discard(error),
    }
}
