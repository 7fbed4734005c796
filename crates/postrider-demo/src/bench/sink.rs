//! Compares delivery to a broker with the bare broker client.
//!
//! Both sides publish equivalent events to the same destination and wait for the same
//! acknowledgement. The engine's events are fanned out before timing starts. The benchmark fails if
//! the broker is missing events.
//!
//! With `--batch`, it compares a batched subscription with an unbatched one instead. Both are in
//! order by key, the time includes the fan-out, and the benchmark also fails on a wrong order.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use postrider::admin::Admin;
use postrider::{Event, EventType, NewEvent, OnFailure, Outcome, Payload, Recorder, Subscription};
use postrider_sinks::{Answers, Outgoing, Sink};
use serde_json::json;
use serde_json::value::RawValue;
use time::OffsetDateTime;
use uuid::Uuid;

use super::db::BenchDb;
use super::report::{Metric, Report, median};
use super::rounds::{EMPTY, order, quotient};
use super::{BenchError, Settings};
use crate::broker::Broker;

const TYPE: &str = "sink.bench";
const SUBSCRIPTION: &str = "bench.sink";
const DATA: &str = r#"{"amount_cents":1200,"currency":"EUR","customer":"c-1042"}"#;
const DONE: &str = "select exists (select from {schema}.owed) or exists (select from {schema}.job)";
const SECONDS: &str = include_str!("../../bench/ours/delivery_seconds.sql");
const LIMIT: Duration = Duration::from_secs(120);

/// Runs the sink benchmark.
pub(crate) async fn sink(
    db: &BenchDb,
    settings: &Settings,
    broker: &Broker,
) -> Result<Report, BenchError> {
    let events = settings.events.unwrap_or(20_000);
    let to = broker.trial.settings();
    let sink = broker.sink.open(&to)?;

    let admin = prepare(db, broker).await?;
    let new = Subscription::new(SUBSCRIPTION, [TYPE])?.sink(broker.sink.kind, to);
    admin.create_subscription(&new).await?;

    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        // The sides: the client with one message at a time, the client with batches, and the
        // engine.
        let mut rates = [0.0; 3];
        for side in order(round, 3) {
            let time = Duration::from_secs(settings.seconds);
            rates[side] = match side {
                0 => bare(&*sink, 1, time).await?,
                1 => bare(&*sink, broker.sink.batch_max, time).await?,
                _ => ours(db, &admin, broker, events).await?,
            };
        }

        let [bare, batched, ours] = rates;
        eprintln!(
            "round {}: bare {bare:.0}, bare in batches {batched:.0}, ours {ours:.0} events/s",
            round + 1
        );
        rounds.push(json!({ "bare": bare, "bare_in_batches": batched, "ours": ours }));
    }

    let ratio = |round: &serde_json::Value| {
        round["ours"].as_f64().unwrap_or(0.0) / round["bare"].as_f64().unwrap_or(0.0).max(1.0)
    };
    let metrics = vec![Metric::at_least("vs_bare_client", median(rounds.iter().map(ratio)), 0.7)];
    Ok(Report { name: "sink", metrics, rounds })
}

/// Declares the event type, and returns a handle that can subscribe the broker.
async fn prepare(db: &BenchDb, broker: &Broker) -> Result<Admin, BenchError> {
    db.engine()?.declare(EventType::new(TYPE)?.external()).start().await?.shutdown().await;
    let admin = Admin::connect(&db.database, &db.schema).await?;
    Ok(admin.with_sinks([broker.sink.clone()]))
}

/// Records events, for each key in turn.
async fn record(db: &BenchDb, events: i64) -> Result<(), BenchError> {
    let mut client = db.database.connect().await?;
    let recorder = Recorder::new(&db.schema);
    let data = RawValue::from_string(DATA.to_owned()).map_err(BenchError::from_display)?;

    for first in (0..events).step_by(5_000) {
        let chunk = (first..events.min(first + 5_000))
            .map(|number| NewEvent::new(TYPE, key(number))?.data(&data))
            .collect::<Result<Vec<_>, _>>()?;
        recorder.record_many(&mut client, &chunk).await?;
    }
    Ok(())
}

/// Builds an event as the engine would pass it to a sink.
fn outgoing(number: i64) -> Result<Outgoing, BenchError> {
    let data = RawValue::from_string(DATA.to_owned()).map_err(BenchError::from_display)?;
    let event = Event {
        id: Uuid::new_v4(),
        seq: number,
        tenant: String::new(),
        event_type: TYPE.to_owned(),
        subject: key(number),
        key: key(number),
        occurred_at: OffsetDateTime::now_utc(),
        payload: Payload::Json(data),
        headers: postrider::Headers::new(),
    };
    Ok(Outgoing { event, subscription: SUBSCRIPTION.into(), attempt: 1, is_replay: false })
}

fn key(number: i64) -> String {
    format!("order:{}", number % 1_000)
}

/// Measures the client without engine or database, awaiting the acknowledgements of each batch
/// before sending the next.
async fn bare(sink: &dyn Sink, batch_size: usize, time: Duration) -> Result<f64, BenchError> {
    let started = Instant::now();
    let mut sent = 0;
    while started.elapsed() < time {
        let next = sent..sent + i64::try_from(batch_size).unwrap_or(1);
        let batch = next.map(outgoing).collect::<Result<Vec<_>, _>>()?;

        let answers = Answers::new(batch.len());
        sink.deliver(&batch, &answers).await;
        for answer in answers.take() {
            match answer {
                Some(Outcome::Done(_)) => sent += 1,
                other => return Err(BenchError::new(format!("publishing failed: {other:?}"))),
            }
        }
    }
    Ok(sent as f64 / started.elapsed().as_secs_f64())
}

/// Measures the engine on events that are already queued when timing starts.
async fn ours(
    db: &BenchDb,
    admin: &Admin,
    broker: &Broker,
    events: i64,
) -> Result<f64, BenchError> {
    admin.pause_subscription(SUBSCRIPTION).await?;
    let engine = db.engine()?.sink(broker.sink.clone()).start().await?;
    record(db, events).await?;

    let waiting = format!("select (select count(*) from {{schema}}.job) < {events}");
    db.until_false(&waiting, LIMIT).await?;
    db.analyze().await?;
    // Consume the other sides' messages, so that they are not counted.
    broker.trial.arrived().await.map_err(BenchError::from_display)?;

    let started = Instant::now();
    admin.resume_subscription(SUBSCRIPTION).await?;
    db.until_false(DONE, LIMIT).await?;
    let took = started.elapsed();
    engine.shutdown().await;

    let arrived = broker.trial.arrived().await.map_err(BenchError::from_display)?.len();
    match i64::try_from(arrived) {
        Ok(arrived) if arrived >= events => Ok(events as f64 / took.as_secs_f64()),
        _ => Err(BenchError::new(format!("the broker has only {arrived} of {events} events"))),
    }
}

/// Compares batches of up to `batch` events with single jobs, both in order by key.
pub(crate) async fn batched(
    db: &BenchDb,
    settings: &Settings,
    broker: &Broker,
    batch: i32,
) -> Result<Report, BenchError> {
    let events = settings.events.unwrap_or(50_000);
    let admin = prepare(db, broker).await?;
    let ordered = Subscription::new(SUBSCRIPTION, [TYPE])?
        .sink(broker.sink.kind, broker.trial.settings())
        .in_order(OnFailure::Block);
    let sides = [ordered.clone(), ordered.batch(batch)];

    let mut rounds = Vec::new();
    for round in 0..settings.rounds {
        let mut rates = [0.0; 2];
        for side in order(round, 2) {
            // A new subscription each time, so that no change of lanes is measured.
            admin.create_subscription(&sides[side]).await?;
            rates[side] = fan_out_and_deliver(db, broker, events).await?;
            admin.delete_subscription(SUBSCRIPTION).await?;
        }

        let [unbatched, batched] = rates;
        eprintln!("round {}: unbatched {unbatched:.0}, batched {batched:.0} events/s", round + 1);
        rounds.push(json!({ "unbatched": unbatched, "batched": batched }));
    }

    let ratio = median(rounds.iter().map(|round| quotient(round, "batched", "unbatched")));
    let metrics = vec![Metric::at_least("batched_vs_unbatched", ratio, 3.0)];
    Ok(Report { name: "sink", metrics, rounds })
}

/// Measures the engine on events that are still owed when timing starts.
async fn fan_out_and_deliver(
    db: &BenchDb,
    broker: &Broker,
    events: i64,
) -> Result<f64, BenchError> {
    db.script(EMPTY, &[]).run_once(&db.client).await?;
    db.script("truncate {schema}.lane, {schema}.lane_call;", &[]).run_once(&db.client).await?;
    record(db, events).await?;
    db.analyze().await?;

    let engine = db.engine()?.sink(broker.sink.clone()).start().await?;
    db.until_false(DONE, LIMIT).await?;
    engine.shutdown().await;

    let all = format!("select id, key::text from {}.event order by seq", db.schema.quoted());
    let rows = db.client.query(&all, &[]).await?;
    let recorded = rows.iter().map(|row| Ok((row.try_get("id")?, row.try_get("key")?)));
    let recorded = recorded.collect::<Result<Vec<_>, BenchError>>()?;
    check_order(&recorded, &broker.trial.arrived().await.map_err(BenchError::from_display)?)?;
    Ok(events as f64 / db.number(SECONDS).await?)
}

/// Checks that each recorded event arrived, and first did so after the earlier events of its key.
fn check_order(recorded: &[(Uuid, &str)], arrived: &[Uuid]) -> Result<(), BenchError> {
    let first: HashMap<_, _> = arrived.iter().enumerate().rev().map(|(at, id)| (id, at)).collect();
    let mut latest = HashMap::new();

    for (id, key) in recorded {
        let Some(at) = first.get(id) else {
            return Err(BenchError::new(format!("the broker is missing the event {id}")));
        };
        if latest.insert(key, at).is_some_and(|earlier| earlier > at) {
            return Err(BenchError::new(format!("the events of `{key}` arrived out of order")));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_or_overtaken_event_fails_the_benchmark_but_a_repeat_does_not() {
        let [a1, a2, b] = [1, 2, 3].map(Uuid::from_u128);
        let recorded = [(a1, "a"), (a2, "a"), (b, "b")];
        assert!(check_order(&recorded, &[b, a1, a2, a1]).is_ok());
        assert!(check_order(&recorded, &[a2, a1, b]).is_err());
        assert!(check_order(&recorded, &[a1, a2]).is_err());
    }
}
