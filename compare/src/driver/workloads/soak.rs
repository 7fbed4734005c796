//! Postrider's Kafka sink at half its top rate for a long time, part of it beside an old snapshot.

use std::time::{Duration, Instant};

use anyhow::Result;
use postrider_compare::Connection as _;
use sqlx::PgConnection;

use super::end_to_end::EndToEnd;
use super::{Run, Size};
use crate::case::{Case, Keys};
use crate::metric::{Gauge, Metric, Sample, Stage};
use crate::processor::megabytes_of_children;

const CASE: Case = Case { keys: Keys::Zipf, engines: 2, ..Case::DEFAULT };
const EVENTS_PER_TRANSACTION: u32 = 50;
/// The time that one reading of the gauges covers.
const WINDOW: Duration = Duration::from_secs(20);

const SHORT_RETENTION: &str = "
    update postrider.setting set event_retention = '5 minutes', completed_retention = '5 minutes'";
/// The tables whose rows come and go, with their indexes.
const QUEUE_MEGABYTES: &str = "
    select sum(pg_total_relation_size('postrider.' || name))::float8 / 1e6
    from unnest(array['owed', 'job', 'lease', 'lane', 'lane_call']) name";

/// Returns the highest reading of each gauge in each stage, and prints all readings.
pub(super) async fn measure(run: Run<'_>, size: Size, length: Duration) -> Result<Vec<Sample>> {
    let url = run.database.url.clone();
    let mut way = EndToEnd::start_relay(run, CASE, &url, size).await?;
    let rate = (way.batches(size.time).await? / 2.0).round();
    let events = rate * WINDOW.as_secs_f64();

    let mut holder = PgConnection::open(&url).await?;
    holder.run(SHORT_RETENTION).await?;

    let mut samples = vec![Metric::SoakRate.sample(rate)];
    let mut stage = Stage::Before;
    let mut sent = 0.0;
    let start = Instant::now();

    while start.elapsed() < length {
        let earlier = stage;
        stage = stage_at(start.elapsed().div_duration_f64(length));
        if stage != earlier && stage == Stage::Snapshot {
            holder.run("begin isolation level repeatable read; select from orders limit 1").await?;
        } else if stage != earlier && earlier == Stage::Snapshot {
            holder.run("commit").await?;
        }

        way.run.producer.ask(&format!("steady {events} {rate} {EVENTS_PER_TRANSACTION}")).await?;
        sent += events;

        let readings = read_gauges(&mut way.run, stage).await?;
        let texts = Vec::from_iter(readings.iter().map(ToString::to_string));
        eprintln!("after {} s: {}", start.elapsed().as_secs(), texts.join("; "));
        readings.into_iter().for_each(|reading| keep_highest(&mut samples, reading));
    }

    // The readings are worth most if the relay has fallen behind.
    let caught_up = way.catch_up(sent).await.inspect_err(|error| eprintln!("{error:#}"));
    Ok(samples.into_iter().map(|sample| sample.behind(caught_up.is_err())).collect())
}

/// Returns the stage after this share of the run. In an hour, the snapshot lasts ten minutes.
fn stage_at(share: f64) -> Stage {
    match share * 6.0 {
        ..2.0 => Stage::Before,
        ..3.0 => Stage::Snapshot,
        ..4.0 => Stage::Recovery,
        _ => Stage::After,
    }
}

async fn read_gauges(run: &mut Run<'_>, stage: Stage) -> Result<Vec<Sample>> {
    let lag = run.producer.ask("latency 0.99").await?;
    let tables = sqlx::query_scalar(QUEUE_MEGABYTES).fetch_one(&mut run.observer).await?;
    let memory = run.producer.pid().and_then(megabytes_of_children);

    let readings =
        [(Gauge::Lag, Some(lag)), (Gauge::Memory, memory), (Gauge::Tables, Some(tables))];
    let sample = |(gauge, value): (_, Option<f64>)| Some(Metric::Soak(gauge, stage).sample(value?));
    Ok(readings.into_iter().filter_map(sample).collect())
}

fn keep_highest(samples: &mut Vec<Sample>, reading: Sample) {
    match samples.iter_mut().find(|sample| sample.metric == reading.metric) {
        Some(sample) => sample.value = sample.value.max(reading.value),
        None => samples.push(reading),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metric::Stage::{After, Before, Recovery, Snapshot};

    #[test]
    fn an_hour_has_ten_minutes_beside_the_snapshot_and_ten_to_recover() {
        let stages = [19.9, 20.1, 29.9, 30.1, 39.9, 40.1].map(|minute| stage_at(minute / 60.0));
        assert_eq!(stages, [Before, Snapshot, Snapshot, Recovery, Recovery, After]);
    }

    #[test]
    fn each_stage_keeps_its_highest_reading() {
        let mut samples = Vec::new();
        for (stage, lag) in [(Before, 7.0), (Before, 5.0), (After, 6.0)] {
            keep_highest(&mut samples, Metric::Soak(Gauge::Lag, stage).sample(lag));
        }
        assert_eq!(Vec::from_iter(samples.iter().map(|sample| sample.value)), [7.0, 6.0]);
    }
}
