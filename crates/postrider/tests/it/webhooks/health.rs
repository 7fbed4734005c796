//! Failing endpoints: the retry schedule, holds, warnings, disabling and recovery.

use std::sync::Arc;
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use postrider::webhook::EndpointState;
use postrider::{Delivery, Handle, Subscription};

use super::Stage;
use super::expansion::{MADE, fan_out, pass, session};
use super::receiver::{Receiver, with_headers};
use crate::support::Seen;

const HOUR: Duration = Duration::from_secs(60 * 60);

/// Endpoints that are left alone for a while.
const HELD: &str = "select count(*) from postrider.lane where held = 'failing'";
const RUNNING: &str = "select count(*) from postrider.job where state = 'running'";

/// A receiver whose answer a test can change.
pub(super) async fn changing(first: u16) -> (Receiver, Arc<AtomicU16>) {
    let answer = Arc::new(AtomicU16::new(first));
    let given = Arc::clone(&answer);
    (Receiver::answering(move |_| given.load(Ordering::Relaxed)).await, answer)
}

/// Moves the clock until the next attempt is due, and waits for it. None: no delivery waits any
/// more.
pub(super) async fn next_attempt(
    stage: &Stage,
    engine: &Handle,
    receiver: &Receiver,
) -> Option<Duration> {
    stage.wait_settled().await;
    if stage.fixture.count("select count(*) from postrider.job where key is not null").await == 0 {
        return None;
    }
    let before = receiver.seen().len();
    let mut waited = Duration::ZERO;
    let waits = "select ceil(extract(epoch from greatest(min(j.due_at),
          coalesce((select max(l.held_until) from postrider.lane l), '-infinity')) - now()))::bigint
        from postrider.job j where j.key is not null";
    let shift: i64 = stage.fixture.count(waits).await;
    let ahead = Duration::from_secs(u64::try_from(shift).unwrap());
    if let Some(by) = ahead.checked_sub(stage_clock(engine)) {
        engine.advance_clock(by + Duration::from_millis(1100));
        waited = by;
    }
    receiver.wait_for(before + 1).await;
    Some(waited)
}

/// How far the clock was moved so far.
fn stage_clock(engine: &Handle) -> Duration {
    engine.clock_is_ahead()
}

#[tokio::test(flavor = "multi_thread")]
async fn the_schedule_of_five_days_runs_to_its_end_and_the_endpoint_with_it() {
    let mut stage = Stage::new().await;
    let (receiver, _) = changing(503).await;
    let created = stage.endpoint(&receiver).await;
    let seen = Seen::default();
    let notices = Subscription::new("notices", ["postrider.**"]).unwrap();
    let engine = stage.fixture.engine().webhooks(stage.webhooks.clone());
    let engine = engine.subscribe(notices, seen.handler()).start().await.unwrap();
    stage.fixture.record("a.b", "x").await;
    receiver.wait_for(1).await;
    let mut hours = Vec::new();
    while let Some(waited) = next_attempt(&stage, &engine, &receiver).await {
        hours.push(waited.as_secs_f64() / 3600.0);
    }
    stage.fixture.wait_finished().await;
    let total: f64 = hours.iter().sum();
    assert!((115.0..141.0).contains(&total), "{total} hours: {hours:?}");
    // The schedule has 18 attempts in about 127 hours, and the endpoint 120: how long the jitter
    // made the waits says whether there is time for the last one.
    let calls = receiver.seen().len();
    assert!((17..=18).contains(&calls), "{calls} calls: {hours:?}");
    assert!(receiver.seen().iter().all(|request| request.verifies(&created.secret)));
    let endpoint = stage.endpoints.get(created.endpoint.id).await.unwrap();
    assert_eq!(endpoint.state, EndpointState::Disabled);
    seen.wait_for(3).await;
    let types = "select string_agg(type, ' ' order by seq) from postrider.event
        where type like 'postrider%'";
    let told = "postrider.endpoint.failing postrider.endpoint.failing postrider.endpoint.disabled";
    assert_eq!(stage.fixture.texts(types).await, [told]);
    // It gets no new jobs, and says why.
    stage.fixture.record("a.b", "y").await;
    stage.fixture.wait_finished().await;
    assert_eq!(receiver.seen().len(), calls);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receiver_that_puts_everything_off_for_ever_uses_no_attempt_and_is_disabled_in_the_end() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::with(async |_, _| with_headers(429, "retry-after: 86400\r\n")).await;
    let created = stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    receiver.wait_for(1).await;
    let mut total = Duration::ZERO;
    while let Some(waited) = next_attempt(&stage, &engine, &receiver).await {
        assert!((HOUR * 9..HOUR * 11).contains(&waited), "at most ten hours: {waited:?}");
        total += waited;
    }
    assert!((HOUR * 119..HOUR * 131).contains(&total), "five days and one wait at most: {total:?}");
    let endpoint = stage.endpoints.get(created.endpoint.id).await.unwrap();
    assert_eq!(endpoint.state, EndpointState::Disabled);
    // The last one found the endpoint disabled by its own failure.
    let attempts = "select attempt::bigint from postrider.job_history where key is not null";
    assert!(stage.fixture.count(attempts).await <= 1);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_repeatedly_deferred_event_backs_off_and_eventually_stops() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::with(async |_, _| with_headers(429, "retry-after: 1\r\n")).await;
    stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    receiver.wait_for(1).await;
    // The schedule has 5 s, 5 min and 30 min.
    for least in [0, 240, 1_500] {
        let waited = next_attempt(&stage, &engine, &receiver).await.unwrap().as_secs();
        assert!(waited >= least, "{waited} s instead of {least} at least");
    }
    stage.wait_settled().await;
    let used = "select attempt::bigint from postrider.job where key is not null";
    assert_eq!(stage.fixture.count(used).await, 0, "the receiver asked for each wait");
    // As if that had gone on for as long as the schedule takes.
    let older = "update postrider.job_attempt set started_at = started_at - interval '6 days'";
    stage.fixture.sql(older).await;
    next_attempt(&stage, &engine, &receiver).await.unwrap();
    stage.wait_settled().await;
    assert_eq!(stage.fixture.count(used).await, 1, "from now on it uses its attempts up");
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receiver_that_is_gone_is_disabled_at_once_and_what_waits_is_discarded() {
    let stage = Stage::new().await;
    let (receiver, _) = changing(410).await;
    let created = stage.endpoint(&receiver).await;
    // A running relay fans out the first event alone, and the others could come too late to wait.
    stage.fixture.record_many("a.b", "x", 20).await;
    let engine = stage.engine().await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(receiver.seen().len(), 1);
    let endpoint = stage.endpoints.get(created.endpoint.id).await.unwrap();
    assert_eq!(endpoint.disabled_reason.as_deref(), Some("the receiver returned 410"));
    let discarded = "select count(*) from postrider.job_history where state = 'discarded'";
    assert_eq!(stage.fixture.count(discarded).await, 20);
}

#[tokio::test(flavor = "multi_thread")]
async fn after_five_failures_in_a_row_deliveries_wait_for_one_probe_that_brings_the_endpoint_back()
{
    let stage = Stage::new().await;
    let (receiver, answer) = changing(500).await;
    let created = stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 12).await;
    receiver.wait_for(5).await;
    stage.fixture.wait_count(HELD, 1).await;
    stage.fixture.wait_count(RUNNING, 0).await;
    assert_eq!(receiver.seen().len(), 5, "seven first attempts wait");
    // The probe fails: the rest waits on.
    engine.advance_clock(Duration::from_secs(301));
    receiver.wait_for(6).await;
    stage.fixture.wait_count(RUNNING, 0).await;
    stage.fixture.wait_count(HELD, 1).await;
    assert_eq!(receiver.seen().len(), 6);
    // The next one succeeds: all goes on.
    answer.store(200, Ordering::Relaxed);
    engine.advance_clock(HOUR);
    stage.fixture.wait_finished().await;
    assert_eq!(receiver.seen().len(), 18);
    let endpoint = stage.endpoints.get(created.endpoint.id).await.unwrap();
    assert_eq!(endpoint.state, EndpointState::Healthy);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn one_request_finds_out_whether_an_endpoint_that_takes_several_at_once_is_back() {
    let stage = Stage::new().await;
    let (receiver, answer) = changing(500).await;
    stage.endpoint_with(&receiver, |settings| settings.running_max = 4).await;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 20).await;
    stage.fixture.wait_count(HELD, 1).await;
    stage.fixture.wait_count(RUNNING, 0).await;
    let before = receiver.seen().len();
    engine.advance_clock(Duration::from_secs(301));
    receiver.wait_for(before + 1).await;
    stage.fixture.wait_count(RUNNING, 0).await;
    assert_eq!(receiver.seen().len(), before + 1, "one asks for all");
    answer.store(200, Ordering::Relaxed);
    engine.advance_clock(HOUR);
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let own = "select count(*) from postrider.lane where running_max = 4 and held is null";
    assert_eq!(stage.fixture.count(own).await, 1, "it takes several again");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receiver_that_has_too_much_to_do_gets_nothing_else_for_five_seconds() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|nth| if nth == 0 { 503 } else { 200 }).await;
    stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    stage.fixture.record_many("a.b", "x", 3).await;
    stage.fixture.wait_count(HELD, 1).await;
    engine.advance_clock(Duration::from_secs(6));
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(receiver.seen().len(), 4);
    let apart = "select floor(extract(epoch from min(h.started_at) - min(a.started_at)))::bigint
        from postrider.job_attempt a join postrider.job_history h on h.id <> a.job_id
        where h.key is not null";
    let apart = stage.fixture.count(apart).await;
    assert!(apart >= 5, "another delivery began {apart} s after the one that was refused");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_endpoint_that_was_disabled_or_deleted_after_the_fan_out_is_not_called() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let mut ids = Vec::new();
    for _ in 0..4 {
        ids.push(stage.endpoint(&receiver).await.endpoint.id);
    }
    fan_out(&mut stage).await;
    let session = session(&stage, false).await;
    for _ in 0..2 {
        pass(&session).await;
    }
    assert_eq!(stage.fixture.count(MADE).await, 4);
    stage.endpoints.disable(ids[0], "enough").await.unwrap();
    stage.endpoints.delete(ids[1]).await.unwrap();
    assert_eq!(stage.fixture.count(MADE).await, 2, "what waits for them ends with them");
    // As if they had ended while their deliveries were on the way to the worker.
    let ended = format!(
        "update postrider.endpoint set disabled_at = now(), disabled_reason = 'enough'
           where id = {};
         delete from postrider.endpoint where id = {}",
        ids[2], ids[3]
    );
    stage.fixture.sql(&ended).await;
    let engine = stage.engine().await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    assert!(receiver.seen().is_empty());
    let why = "select ended_because || ', ' || last_error from postrider.job_history
        where key is not null order by key::bigint";
    let disabled = "disabled, the endpoint is disabled: enough";
    let deleted = "deleted, the endpoint was deleted";
    assert_eq!(stage.fixture.texts(why).await, [disabled, deleted, disabled, deleted]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_hears_of_a_disabled_endpoint() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let created = stage.endpoint(&receiver).await;
    let (tell, mut told) = tokio::sync::mpsc::unbounded_channel();
    let handler = move |delivery: Delivery| {
        let _ = tell.send(delivery.event.payload.as_json().unwrap_or_default().to_owned());
        std::future::ready(())
    };
    let notices = Subscription::new("notices", ["postrider.endpoint.disabled"]).unwrap();
    let engine = stage.fixture.engine().subscribe(notices, handler).start().await.unwrap();
    stage.endpoints.disable(created.endpoint.id, "enough").await.unwrap();
    let data: serde_json::Value = serde_json::from_str(&told.recv().await.unwrap()).unwrap();
    assert_eq!(
        (&data["reason"], &data["endpoint_id"]),
        (&"enough".into(), &created.endpoint.id.into())
    );
    engine.shutdown().await;
}
