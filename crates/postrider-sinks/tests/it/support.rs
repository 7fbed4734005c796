//! Shared helpers for test events, broker addresses and batch outcomes.

use std::time::Duration;

use postrider_core::{
    Answer, Answers, Event, Outcome, Outgoing, Payload, SettingKind, Settings, Sink, SinkType, Uuid,
};

/// The timeout for waits, generous enough for a busy machine.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(180);

/// Reads a broker's URL from a variable set by `cargo xtask test --full`.
pub(crate) fn broker_url(variable: &str) -> String {
    match std::env::var(variable) {
        Ok(url) if !url.is_empty() => url,
        _ => panic!(
            "{variable} is not set; run `cargo xtask test --full`, which starts the broker \
             or explains how to install it"
        ),
    }
}

/// Extracts `host:port` from a URL without a path.
pub(crate) fn address(url: &str) -> String {
    let (_, rest) = url.split_once("://").unwrap();
    rest.rsplit_once('@').map_or(rest, |(_, address)| address).to_owned()
}

/// Returns the schemes of a sink's URL, if it has one.
pub(crate) fn schemes(sink: &SinkType) -> Option<&'static [&'static str]> {
    sink.settings.iter().find_map(|setting| match setting.kind {
        SettingKind::Url(schemes) => Some(schemes),
        _ => None,
    })
}

/// Returns the settings with more of them, which replace those of the same name.
pub(crate) fn with(settings: &Settings, more: &[(&str, &str)]) -> Settings {
    settings.iter().chain(more.iter().copied()).collect()
}

/// Returns a unique name.
pub(crate) fn unique(prefix: &str) -> String {
    format!("{prefix}-{}", Uuid::new_v4().simple())
}

/// Builds the `n`th outgoing event, with `data` as its JSON payload.
pub(crate) fn outgoing(n: i64, data: &str) -> Outgoing {
    // The inbox reads the age of an event from its id.
    let now_ms = u64::try_from(time::OffsetDateTime::now_utc().unix_timestamp() * 1000).unwrap();
    let random = Uuid::new_v4().into_bytes();
    let id = uuid::Builder::from_unix_timestamp_millis(now_ms, random[6..].try_into().unwrap());
    let event = Event {
        id: id.into_uuid(),
        seq: n,
        tenant: "acme".into(),
        event_type: "order.placed".into(),
        subject: format!("order:{n}"),
        key: "customer 7".into(),
        occurred_at: time::OffsetDateTime::UNIX_EPOCH + time::Duration::seconds(n),
        payload: Payload::Json(serde_json::value::RawValue::from_string(data.into()).unwrap()),
        headers: [("traceparent".to_owned(), "00-a-b-01".to_owned())].into(),
    };
    Outgoing { event, subscription: "out".into(), attempt: 1, is_replay: false }
}

/// Builds `count` events, each with its number as payload.
pub(crate) fn numbered(count: i64) -> Vec<Outgoing> {
    (1..=count).map(|n| outgoing(n, &n.to_string())).collect()
}

/// Delivers a batch and returns each outcome as `done`, `retry: …` or `discard: …`.
pub(crate) async fn deliver(sink: &dyn Sink, batch: &[Outgoing]) -> Vec<String> {
    let answers = Answers::new(batch.len());
    tokio::time::timeout(TIMEOUT, sink.deliver(batch, &answers))
        .await
        .expect("the sink finishes or times out by itself");
    let word = |outcome| match outcome {
        Some(Outcome::Done(_)) => "done".to_owned(),
        Some(Outcome::Retry(error)) => format!("retry: {error}"),
        Some(Outcome::Discard(error)) => format!("discard: {error}"),
        other => format!("{other:?}"),
    };
    answers.take().into_iter().map(word).collect()
}

/// Builds one event for each key, with its number as payload.
pub(crate) fn keyed(keys: &[&str]) -> Vec<Outgoing> {
    let mut batch = numbered(keys.len().try_into().unwrap());
    batch.iter_mut().zip(keys).for_each(|(sent, key)| sent.event.key = (*key).to_owned());
    batch
}

/// Like [`deliver`], but tells `outage: …` and `unreachable: …`, which use no attempt, from
/// `retry: …`.
pub(crate) async fn answers(sink: &dyn Sink, batch: &[Outgoing]) -> Vec<String> {
    let answers = Answers::new(batch.len());
    tokio::time::timeout(TIMEOUT, sink.deliver(batch, &answers)).await.expect("the sink returns");
    words(&answers)
}

/// Like [`answers`], for the series of a pipelined subscription. A held-back event has `None`.
pub(crate) async fn answers_to_series(sink: &dyn Sink, batch: &[Outgoing]) -> Vec<String> {
    let answers = Answers::new(batch.len());
    let delivery = sink.deliver_runs(batch, &answers);
    tokio::time::timeout(TIMEOUT, delivery).await.expect("the sink returns");
    words(&answers)
}

fn words(answers: &Answers) -> Vec<String> {
    let word = |answer| match answer {
        Some(Answer::Outcome(Outcome::Done(_))) => "done".to_owned(),
        Some(Answer::Outcome(Outcome::Retry(error))) => format!("retry: {error}"),
        Some(Answer::Outcome(Outcome::Discard(error))) => format!("discard: {error}"),
        Some(Answer::Unreachable { error, is_outage: true, .. }) => format!("outage: {error}"),
        Some(Answer::Unreachable { error, .. }) => format!("unreachable: {error}"),
        other => format!("{other:?}"),
    };
    answers.take_answers().into_iter().map(word).collect()
}

/// Returns the first word of each answer. The whole answers are shown if the test fails.
pub(crate) fn kinds(answers: &[String]) -> Vec<&str> {
    println!("{answers:#?}");
    answers.iter().map(|answer| answer.split(':').next().unwrap()).collect()
}

/// Delivers a batch and counts the events reported as unreachable, which uses no attempt.
pub(crate) async fn unreached(sink: &dyn Sink, batch: &[Outgoing]) -> usize {
    let answers = Answers::new(batch.len());
    tokio::time::timeout(TIMEOUT, sink.deliver(batch, &answers)).await.expect("the sink returns");
    let answers = answers.take_answers();
    // Shown if the test fails.
    println!("{answers:?}");
    answers.into_iter().filter(|answer| matches!(answer, Some(Answer::Unreachable { .. }))).count()
}
