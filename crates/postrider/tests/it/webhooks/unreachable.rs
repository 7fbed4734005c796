//! Unreachable receivers: deliveries follow the retry schedule without using attempts, and end
//! after five days. Days on which no engine ran do not count.

use std::sync::atomic::Ordering;
use std::time::Duration;

use postrider::webhook::{EndpointSettings, EndpointState, Recovered, Recovery, Signing};
use time::OffsetDateTime;

use super::Stage;
use super::health::{changing, next_attempt};
use super::receiver::{Receiver, with_headers};
use crate::unreachable_brokers::HUNDRED_DAYS_AGO;

const HOUR: Duration = Duration::from_secs(60 * 60);

/// The attempts that a delivery has used up.
const USED: &str = "select sum(attempt)::bigint from postrider.job where key is not null";

/// How long after its last attempt a delivery is due, in seconds.
const WAITS: &str = "select round(extract(epoch from j.due_at
      - (select max(a.finished_at) from postrider.job_attempt a)))::bigint
    from postrider.job j where j.key is not null";

/// Places on this machine where nobody listens, and where somebody does who knows no TLS.
async fn places_of_nobody() -> [String; 2] {
    let closed = postrider_testkit::free_port();
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let curt = listener.local_addr().unwrap();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            drop(stream);
        }
    });
    [format!("http://127.0.0.1:{closed}/"), format!("https://{curt}/")]
}

#[tokio::test(flavor = "multi_thread")]
async fn what_never_reaches_a_receiver_waits_by_the_schedule_and_uses_up_no_attempt() {
    for url in places_of_nobody().await {
        let mut stage = Stage::new().await;
        let settings = EndpointSettings::new(&url, ["**"]).unwrap();
        stage.endpoints.create("", &settings, Signing::Hmac, None).await.unwrap();
        let engine = stage.engine().await;
        stage.fixture.record("a.b", "x").await;
        for (nth, expected) in [(1, 5.0), (2, 300.0), (3, 1800.0), (4, 7200.0)] {
            let tried = format!("select least(count(*), {nth}) from postrider.job_attempt");
            stage.fixture.wait_count(&tried, nth).await;
            stage.fixture.wait_count(USED, 0).await;
            let waits = stage.fixture.count(WAITS).await;
            assert!((waits as f64 / expected - 1.0).abs() < 0.21, "{url} {nth}: {waits} s");
            engine.advance_clock(Duration::from_secs(u64::try_from(waits).unwrap() + 2));
        }
        engine.advance_clock(HOUR * 24 * 5);
        stage.fixture.wait_finished().await;
        engine.shutdown().await;
        let ended = "select state::text from postrider.job_history where key is not null";
        assert_eq!(stage.fixture.texts(ended).await, ["discarded"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receiver_that_is_unavailable_uses_up_no_attempt_and_gets_the_time_that_it_asks_for() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::with(async |_, _| with_headers(503, "retry-after: 600\r\n")).await;
    stage.endpoint(&receiver).await;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    receiver.wait_for(1).await;
    for least in [600, 600, 1_500] {
        let waited = next_attempt(&stage, &engine, &receiver).await.unwrap().as_secs();
        assert!(waited + 2 >= least, "{waited} s instead of {least} at least");
        stage.wait_settled().await;
        assert_eq!(stage.fixture.count(USED).await, 0);
    }
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn one_failure_after_long_downtime_is_not_final_and_discarded_deliveries_can_be_resent() {
    let mut stage = Stage::new().await;
    let (receiver, answer) = changing(500).await;
    let id = stage.endpoint(&receiver).await.endpoint.id;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    receiver.wait_for(1).await;
    stage.wait_settled().await;
    engine.advance_clock(HOUR * 13);
    receiver.wait_for(2).await;
    stage.wait_settled().await;
    engine.shutdown().await;
    stage.fixture.sql(HUNDRED_DAYS_AGO).await;

    let engine = stage.engine().await;
    engine.maintain().await.unwrap();
    // Its lane has its next turn by the clock of before.
    engine.advance_clock(HOUR * 14);
    receiver.wait_for(3).await;
    stage.wait_settled().await;
    let endpoint = stage.endpoints.get(id).await.unwrap();
    assert_eq!(endpoint.state, EndpointState::Failing, "{endpoint:?}");
    let waits = "select count(*) from postrider.job where key is not null";
    assert_eq!(stage.fixture.count(waits).await, 1);

    // Five days of failures do end it, and its owner gets what was given up.
    engine.advance_clock(HOUR * 24 * 6);
    receiver.wait_for(4).await;
    stage.fixture.wait_finished().await;
    assert_eq!(stage.endpoints.get(id).await.unwrap().state, EndpointState::Disabled);
    answer.store(200, Ordering::Relaxed);
    stage.endpoints.enable(id).await.unwrap();
    let since = OffsetDateTime::now_utc() - HOUR * 24 * 5;
    let recovery = Recovery::new(Recovered::Discarded, since);
    assert_eq!(stage.endpoints.recover(id, &recovery, |_| ()).await.unwrap().events, 1);
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(receiver.seen().len(), 5);
}
