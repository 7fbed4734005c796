//! Unreachable brokers: no attempts are used, delivery resumes soon after recovery, and events
//! undelivered for five days become dead letters.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::admin::{self, JobView, Limits};
use postrider::{
    EngineBuilder, HandlerError, OnFailure, Outcome, Schema, SinkKind, SinkType, Subscription,
};
use postrider_core::{Answers, BoxFuture, Outgoing, Sink};
use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE};
use crate::support::eager;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// How many jobs were tried without reaching anybody.
const TRIED: &str = "select count(distinct a.job_id) from postrider.job_attempt a
    where a.outcome = 'snoozed' and a.error = 'refused'";
/// How many attempts are used up.
const USED: &str = "select coalesce(sum(attempt), 0)::bigint from postrider.job
    where state = 'pending'";

/// A broker that is there or not, and what it took.
#[derive(Clone, Default)]
struct Broker {
    is_there: Arc<AtomicBool>,
    /// Whether it is silent instead, so that the sink waits for a connection.
    is_silent: Arc<AtomicBool>,
    /// Whether an attempt has begun to wait for it, while it was silent.
    is_awaited: Arc<AtomicBool>,
    taken: Arc<Mutex<Vec<String>>>,
}

impl Sink for Broker {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let connecting = async {
                if self.is_silent.load(Ordering::Relaxed) {
                    self.is_awaited.store(true, Ordering::Relaxed);
                    std::future::pending::<()>().await;
                }
                self.is_there.load(Ordering::Relaxed).then_some(()).ok_or("refused")
            };
            let Some(()) = answers.connected(connecting).await else { return };
            for (index, outgoing) in batch.iter().enumerate() {
                self.taken.lock().unwrap().push(outgoing.event.subject.clone());
                answers.set(index, Outcome::Done(None));
            }
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async { Ok("it is there".to_owned()) })
    }
}

/// A database with a subscription to this broker, whose jobs have one attempt.
struct Stage {
    fixture: Fixture,
    broker: Broker,
}

impl Stage {
    async fn new(change: impl FnOnce(Subscription) -> Subscription) -> Self {
        let fixture = Fixture::new().await;
        let broker = Broker::default();
        fixture.declare(&["a.b"]).await;
        fixture.sql("update postrider.event_type set exposure = 'external'").await;
        let out = eager("out", &["a.b"], 1).sink(SinkKind::Mqtt, postrider::Settings::default());
        let admin = fixture.admin().await.with_sinks([broker.sink()]);
        admin.create_subscription(&change(out)).await.unwrap();
        Self { fixture, broker }
    }

    fn engine(&self) -> EngineBuilder {
        self.fixture.engine().sink(self.broker.sink())
    }
}

impl Broker {
    fn sink(&self) -> SinkType {
        let broker = self.clone();
        let open = move |_: &postrider::Settings| Ok(Arc::new(broker.clone()) as Arc<dyn Sink>);
        SinkType::new(SinkKind::Mqtt, "Is there or not.", Vec::new(), 10, open)
    }

    fn is_back(&self, is_there: bool) {
        self.is_there.store(is_there, Ordering::Relaxed);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn an_outage_uses_up_no_attempt_and_after_five_days_it_makes_dead_letters() {
    let stage = Stage::new(|out| out).await;
    let fixture = &stage.fixture;
    fixture.record_many("a.b", "x", 25).await;
    let engine = stage.engine().start().await.unwrap();
    fixture.wait_count(TRIED, 25).await;
    let database = fixture.database();
    let report = admin::examine(&database, &Schema::default(), Limits::default()).await.unwrap();
    let told = report.findings.iter().find(|finding| finding.check == "sinks").unwrap();
    assert!(told.found.starts_with("the sink of out has not taken some events"), "{told:?}");
    engine.advance_clock(DAY * 4);
    engine.maintain().await.unwrap();
    let alerts = fixture.admin().await.alerts(false).await.unwrap();
    let alert = alerts.iter().find(|alert| alert.about == "out").expect("an alert stands");
    assert!(
        alert.found.starts_with("out: its mqtt sink has not taken some events for 4 days"),
        "{alert:?}"
    );
    assert!(alert.advice.contains("its events wait"), "{alert:?}");
    let later = format!("{TRIED} and a.started_at > now() + interval '3 days'");
    fixture.wait_count(&later, 25).await;
    fixture.wait_count("select count(*) from postrider.job where state = 'pending'", 25).await;
    assert_eq!(fixture.count(USED).await, 0);

    engine.advance_clock(DAY);
    fixture.wait_finished().await;
    let why = "select distinct state::text || ': ' || last_error from postrider.job_history";
    let expected = ["discarded: unreachable for five days: refused"];
    assert_eq!(fixture.texts(why).await, expected);

    // Who sends one again gives it five days more.
    let admin = fixture.admin().await;
    let id = fixture.count("select min(id) from postrider.job_history").await;
    let tries = format!("select count(*) from postrider.job_attempt where job_id = {id}");
    let before = fixture.count(&tries).await;
    admin.retry_job(id).await.unwrap();
    fixture.wait_count(&format!("select least({before} + 2, ({tries}))"), before + 2).await;
    assert_eq!(fixture.count("select count(*) from postrider.job").await, 1);
    stage.broker.is_back(true);
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(admin.job(id).await.unwrap().unwrap().summary.state, JobView::Completed);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_broker_that_times_out_on_connect_counts_as_unreachable() {
    let short = |mut out: Subscription| {
        out.policy.timeout_ms = 50;
        out
    };
    let stage = Stage::new(short).await;
    stage.broker.is_silent.store(true, Ordering::Relaxed);
    stage.broker.is_back(true);
    stage.fixture.record_many("a.b", "x", 3).await;
    let engine = stage.engine().start().await.unwrap();
    let tried = "select count(distinct job_id) from postrider.job_attempt
        where error like 'no connection was made%'";
    stage.fixture.wait_count(tried, 3).await;
    stage.broker.is_silent.store(false, Ordering::Relaxed);
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(stage.broker.taken.lock().unwrap().len(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_outage_is_still_reported_while_its_only_job_is_tried_again() {
    let stage = Stage::new(|out| out).await;
    let fixture = &stage.fixture;
    fixture.record_many("a.b", "x", 1).await;
    let _engine = stage.engine().start().await.unwrap();
    fixture.wait_count(TRIED, 1).await;

    stage.broker.is_silent.store(true, Ordering::Relaxed);
    wait_until("an attempt waits for the broker", PATIENCE, async || {
        stage.broker.is_awaited.load(Ordering::Relaxed).then_some(()).ok_or("none does".to_owned())
    })
    .await;

    let found = fixture.found_by("sinks").await;
    let is_outage = |found: &String| found.starts_with("the sink of out has not taken some events");
    assert!(found.iter().any(is_outage), "{found:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_waits_with_its_head_and_nothing_is_parked_or_skipped() {
    for on_failure in [OnFailure::Block, OnFailure::Park, OnFailure::Skip] {
        let stage = Stage::new(|out| out.in_order(on_failure)).await;
        stage.fixture.record_many("a.b", "x", 1).await;
        let more = "select count(postrider.record('a.b', 'x' || n, key => 'x1'))
            from generate_series(2, 5) n";
        stage.fixture.count(more).await;
        let engine = stage.engine().start().await.unwrap();
        let tries = "select least(count(*), 3) from postrider.job_attempt";
        stage.fixture.wait_count(tries, 3).await;
        assert_eq!(stage.fixture.count(TRIED).await, 1, "{on_failure:?}: the others wait");
        let held = "select count(*) from postrider.lane where held is not null";
        assert_eq!(stage.fixture.count(held).await, 0, "{on_failure:?}");
        stage.broker.is_back(true);
        stage.fixture.wait_finished().await;
        engine.shutdown().await;
        let taken = stage.broker.taken.lock().unwrap().clone();
        assert_eq!(taken, ["x1", "x2", "x3", "x4", "x5"], "{on_failure:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn engine_downtime_does_not_count_towards_discarding_an_event() {
    let stage = Stage::new(|out| out).await;
    let fixture = &stage.fixture;
    fixture.record_many("a.b", "x", 3).await;
    let engine = stage.engine().start().await.unwrap();
    fixture.wait_count(TRIED, 3).await;
    engine.shutdown().await;
    // As if that had been long ago.
    fixture.sql(HUNDRED_DAYS_AGO).await;
    let before = fixture.count("select count(*) from postrider.job_attempt").await;
    let engine = stage.engine().start().await.unwrap();
    let again = format!("select least(count(*), {0}) from postrider.job_attempt", before + 6);
    fixture.wait_count(&again, before + 6).await;
    assert_eq!(fixture.count("select count(*) from postrider.job").await, 3);
    stage.broker.is_back(true);
    fixture.wait_finished().await;
    engine.shutdown().await;
    wait_until("the broker has them", PATIENCE, async || {
        let taken = stage.broker.taken.lock().unwrap().len();
        (taken == 3).then_some(()).ok_or(format!("{taken}"))
    })
    .await;
}

/// Moves what happened so far back by a hundred days, with the sessions of that time.
pub(crate) const HUNDRED_DAYS_AGO: &str = "
    update postrider.session set started_at = started_at - interval '100 days',
      expires_at = expires_at - interval '100 days', ended_at = ended_at - interval '100 days';
    update postrider.job set created_at = created_at - interval '100 days',
      due_at = due_at - interval '100 days',
      unreached_since = unreached_since - interval '100 days';
    update postrider.endpoint set failing_since = failing_since - interval '100 days',
      last_failure_at = last_failure_at - interval '100 days'";
