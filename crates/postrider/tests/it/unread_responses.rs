//! Processes that stop reading mid-response, like a lost host: their claimed jobs hold no locks,
//! and are released when the lease expires.

use std::collections::BTreeSet;
use std::time::Duration;

use postrider::admin::{Admin, PullRequest, Pulled};
use postrider::{
    Database, Handle, LaneBy, Lanes, OnFailure, Schema, Settings, SinkKind, Subscription,
};
use postrider_testkit::{Proxy, wait_until};

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::support::{Run, Seen, eager};

/// How many large events there are: together more than the sockets on the way can buffer.
const LARGE: i32 = 40;
/// A line falls silent in the middle of an answer that is longer.
const ANSWER: usize = 1_000_000;
const LONG: Duration = Duration::from_secs(3600);

impl Fixture {
    /// Records [`LARGE`] events of a quarter of a megabyte each, in one transaction.
    async fn record_large(&self) {
        let sql = "select count(postrider.record('a.b', 'large' || n,
            jsonb_build_object('a', repeat('x', 250000)))) from generate_series(1, $1) n";
        self.client.execute(sql, &[&LARGE]).await.unwrap();
    }

    /// Lets the leases of the sessions of this name run out.
    pub(crate) async fn expire(&self, name: &str) {
        let sql = "update postrider.session set expires_at = now() where name = $1";
        self.client.execute(sql, &[&name]).await.unwrap();
    }
}

async fn wait_silent(proxy: &Proxy) {
    wait_until("the line falls silent in the middle of an answer", PATIENCE, async || {
        proxy.is_silent().then_some(()).ok_or_else(|| "it still speaks".to_owned())
    })
    .await;
}

/// An engine called `silent` whose line can fall silent. Its lease is long.
async fn silent_engine(
    fixture: &Fixture,
    proxy: &Proxy,
    subscription: Subscription,
    runs_relay: bool,
) -> (Handle, Seen) {
    let seen = Seen::default();
    let url = proxy.url_through(&fixture.db.url());
    let engine = postrider::Engine::builder(Database::new(&url).unwrap().pool_size(16))
        .poll_interval(Duration::from_millis(100))
        .name("silent")
        .lease(LONG)
        .queue("default", 200)
        .declare(event_type("a.b"))
        .subscribe(subscription, seen.handler());
    let engine = if runs_relay { engine } else { engine.without_relay() };
    (engine.start().await.unwrap(), seen)
}

/// A healthy process handles new events at once, whatever the silent one took, and all that was
/// taken when its lease is over. Returns what it has handled.
async fn others_go_on(fixture: &Fixture, silent: Handle, subscription: Subscription) -> Seen {
    let seen = Seen::default();
    let healthy = fixture.engine().subscribe(subscription, seen.handler()).start().await.unwrap();
    fixture.record_many("a.b", "small", 5).await;
    wait_until("the healthy process has handled what is new", PATIENCE, async || {
        let small = |run: &&Run| run.subject.starts_with("small");
        let count = seen.runs().iter().filter(small).count();
        (count == 5).then_some(()).ok_or(format!("{count} of 5"))
    })
    .await;
    fixture.expire("silent").await;
    fixture.wait_finished().await;
    let lost = "select count(*) from postrider.session
        where name = 'silent' and end_reason = 'lost'";
    assert_eq!(fixture.count(lost).await, 1);
    drop(silent);
    healthy.shutdown().await;
    seen
}

/// The same after a claim of `subscription` was answered in part.
async fn a_claim_that_nobody_reads_holds_nobody_up(subscription: Subscription) {
    let fixture = Fixture::new().await;
    let proxy = Proxy::to_database(&fixture.db.url()).await;
    let (silent, seen) = silent_engine(&fixture, &proxy, subscription.clone(), false).await;
    proxy.blackhole_in_answer(ANSWER);
    fixture.record_large().await;
    let relay = fixture.engine().start().await.unwrap();
    wait_silent(&proxy).await;
    let by_healthy = others_go_on(&fixture, silent, subscription).await;
    assert_eq!(by_healthy.subjects("s").len(), 5 + usize::try_from(LARGE).unwrap());
    assert_eq!(seen.runs(), []);
    relay.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn a_claim_that_nobody_reads_holds_nobody_up_without_lanes() {
    a_claim_that_nobody_reads_holds_nobody_up(eager("s", &["a.b"], 5)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn a_claim_that_nobody_reads_holds_nobody_up_in_the_lane_of_a_tenant() {
    let lanes = Lanes::by(LaneBy::Tenant, 200);
    a_claim_that_nobody_reads_holds_nobody_up(eager("s", &["a.b"], 5).lanes(lanes)).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn a_claim_that_nobody_reads_holds_nobody_up_in_order() {
    let in_order = eager("s", &["a.b"], 5).in_order(OnFailure::Park);
    a_claim_that_nobody_reads_holds_nobody_up(in_order).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn a_fan_out_whose_started_jobs_nobody_reads_holds_nobody_up() {
    let fixture = Fixture::new().await;
    let proxy = Proxy::to_database(&fixture.db.url()).await;
    let subscription = eager("s", &["a.b"], 5);
    let (silent, seen) = silent_engine(&fixture, &proxy, subscription.clone(), true).await;
    // Its worker waits for jobs now, so that a fan-out starts them.
    fixture.record_many("a.b", "first", 1).await;
    seen.wait_for(1).await;
    fixture.wait_finished().await;
    proxy.blackhole_in_answer(ANSWER);
    fixture.record_large().await;
    wait_silent(&proxy).await;
    // It declares a subscription first, which waits for every fan-out that is under way.
    let by_healthy = others_go_on(&fixture, silent, subscription).await;

    // The event that wakes the relay is fanned out alone, and may be done before the silence.
    let handled =
        BTreeSet::from_iter(seen.subjects("s").into_iter().chain(by_healthy.subjects("s")));
    assert_eq!(handled.len(), 1 + 5 + usize::try_from(LARGE).unwrap());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn a_pull_that_nobody_reads_holds_nobody_up() {
    for lanes in [None, Some(Lanes::by(LaneBy::Tenant, 200))] {
        let fixture = Fixture::new().await;
        let admin = fixture.admin().await;
        let mut out = Subscription::new("out", ["a.b"]).unwrap();
        if let Some(lanes) = lanes {
            out = out.lanes(lanes);
        }
        fixture.declare(&["a.b"]).await;
        fixture.sql("update postrider.event_type set exposure = 'external'").await;
        let out = out.sink(SinkKind::Pull, Settings::default());
        admin.declare_subscriptions(&[out]).await.unwrap();
        let engine = fixture.engine().start().await.unwrap();
        fixture.record_large().await;
        fixture.wait_fanned_out().await;
        let proxy = Proxy::to_database(&fixture.db.url()).await;
        let silent = Database::new(&proxy.url_through(&fixture.db.url())).unwrap();
        let silent = Admin::connect(&silent, &Schema::default()).await.unwrap();
        proxy.blackhole_in_answer(ANSWER);
        let request = PullRequest { events_max: 100, lease: LONG, wait: Duration::ZERO };
        let pulling = tokio::spawn(async move { silent.pull("out", &request).await });
        wait_silent(&proxy).await;
        fixture.record_many("a.b", "small", 5).await;
        fixture.wait_fanned_out().await;
        let pulled = admin.pull("out", &request).await.unwrap();
        assert_eq!(pulled.len(), 5, "with {lanes:?}");
        fixture.expire("pull out").await;
        wait_until("what was taken in silence comes again", PATIENCE, async || {
            let pulled = admin.pull("out", &request).await.unwrap();
            let is_large = |pulled: &Pulled| pulled.event.subject.starts_with("large");
            pulled.iter().any(is_large).then_some(()).ok_or_else(|| "nothing yet".to_owned())
        })
        .await;
        pulling.abort();
        engine.shutdown().await;
    }
}
