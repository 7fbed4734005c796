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

use crate::engine::{Handler, Job};
use crate::model::alert::{AlertCause, sentence};
use crate::webhook::alerts::{ALERT, Listener};
use crate::webhook::verdict::{Verdict, judge};
use crate::webhook::{Content, Webhooks};

/// An alert that was raised or cleared.
#[derive(Debug, Deserialize)]
struct Turn {
    alert_id: i64,
    change: String,
    cause: String,
    about: String,
    details: Map<String, Value>,
    #[serde(with = "time::serde::rfc3339")]
    raised_at: OffsetDateTime,
    #[serde(with = "time::serde::rfc3339::option")]
    cleared_at: Option<OffsetDateTime>,
    /// Where it was raised. An earlier version did not say.
    #[serde(default)]
    database: String,
    #[serde(default)]
    schema: String,
}

impl Turn {
    /// What the receiver knows a repetition by. Each database numbers its alerts from one on, so
    /// the moment is in it too.
    fn id(&self) -> String {
        let raised_us = self.raised_at.unix_timestamp_nanos() / 1_000;
        format!("alert_{}_{raised_us}_{}", self.alert_id, self.change)
    }
}

/// What the webhook says.
#[derive(Serialize)]
struct Told<'a> {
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

/// The kind, which gives an alert up after some hours: it would be news to nobody.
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
    Kind::named(ALERT).expect("the name is good").policy(policy)
}

/// What tells the listener.
pub(crate) fn handler(webhooks: Webhooks, listener: Arc<Listener>) -> Handler {
    Handler::job(move |job: Job<Turn>| {
        let (webhooks, listener) = (webhooks.clone(), Arc::clone(&listener));
        async move { tell(&webhooks, &listener, &job.arguments).await }
    })
}

async fn tell(webhooks: &Webhooks, listener: &Listener, turn: &Turn) -> Outcome {
    let Some(cause) = AlertCause::parse(&turn.cause) else {
        // A newer program knows it.
        return Outcome::Retry(format!("alerts know no cause `{}` here", turn.cause));
    };
    let told = Told {
        alert_id: turn.alert_id,
        cause: &turn.cause,
        about: &turn.about,
        found: sentence(cause, &turn.about, &turn.details),
        advice: cause.advice_on(turn.details.contains_key("sink")),
        details: &turn.details,
        raised_at: turn.raised_at,
        cleared_at: turn.cleared_at,
        database: &turn.database,
        schema: &turn.schema,
    };
    let data = match serde_json::value::to_raw_value(&told) {
        Ok(data) => data,
        Err(error) => return Outcome::Discard(error.to_string()),
    };
    let name = format!("postrider.alert.{}", turn.change);
    let at = turn.cleared_at.unwrap_or(turn.raised_at);
    let content = Content::plain(turn.id(), &name, at, &data);
    let headers = content.signed(std::slice::from_ref(&listener.secret), &HeaderMap::new());
    let (method, body, deadline) = (Method::POST, content.body, webhooks.deadline);
    let called = webhooks.client.send(&listener.target, method, headers, body, deadline).await;
    match judge(&called, &[], Duration::ZERO, SystemTime::now()) {
        Verdict::Delivered => Outcome::Done(None),
        // A wait that the receiver asks for uses an attempt: news must not be put off for ever.
        Verdict::Again(error)
        | Verdict::Slower(error)
        | Verdict::Unreached(_, error)
        | Verdict::After(_, error) => Outcome::Retry(error),
        Verdict::Never { error, .. } => Outcome::Discard(error),
    }
}
