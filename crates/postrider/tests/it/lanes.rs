//! Lanes: exact concurrency limits across processes, rate limits and fairness.

use std::time::Duration;

use postrider::{LaneBy, Lanes, Subscription};

use crate::fixture::{Fixture, event_type};
use crate::gate::Gate;
use crate::support::{Seen, eager};

/// How many jobs run beyond what their lanes know of, and the other way round.
const DRIFT: &str = "
  select count(*) from (
    select l.id, r.id as job from postrider.lane l cross join unnest(l.running) r(id)
    full join (
      select lane_id, id from postrider.job where state = 'running' and lane_id is not null) j
      on j.id = r.id and j.lane_id = l.id
    where r.id is null or j.id is null) d";

fn in_lanes(name: &str, lanes: Lanes) -> Subscription {
    eager(name, &["a.b"], 3).lanes(lanes)
}

impl Fixture {
    /// Records events of tenants, `count` for each, in one transaction.
    async fn record_of_tenants(&self, tenants: &[&str], count: i32) {
        let sql = "select count(postrider.record('a.b', 's' || n, tenant => t, key => 'k' || n))
          from unnest($1::text[]) t, generate_series(1, $2) n";
        self.client.execute(sql, &[&tenants, &count]).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_never_runs_more_jobs_than_its_lane_permits_across_processes() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let subscription = in_lanes("s", Lanes::by(LaneBy::Tenant, 2));
    let mut engines = Vec::new();
    for _ in 0..2 {
        let builder = fixture.engine().declare(event_type("a.b"));
        let handler = seen.then(gate.handler());
        engines.push(builder.subscribe(subscription.clone(), handler).start().await.unwrap());
    }
    fixture.record_of_tenants(&["x", "y", "z"], 10).await;
    seen.wait_for(6).await;
    for done in 1..=12 {
        gate.let_pass(1);
        seen.wait_for(6 + done).await;
        let most = "select max(n) from (
          select count(*) as n from postrider.job where state = 'running' group by tenant) t";
        assert!(fixture.count(most).await <= 2);
    }
    gate.open();
    fixture.wait_finished().await;
    for engine in engines {
        engine.shutdown().await;
    }
    assert_eq!(seen.runs().len(), 30);
    assert_eq!(gate.most(), 6, "every tenant had its two");
    assert_eq!(fixture.count("select count(*) from postrider.lane").await, 0, "nothing is left");
}

#[tokio::test(flavor = "multi_thread")]
async fn what_runs_in_a_lane_is_known_through_every_way_a_job_can_end() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let engine = fixture
        .engine()
        .declare(event_type("a.b"))
        .subscribe(in_lanes("s", Lanes::by(LaneBy::Tenant, 3)), seen.then(gate.handler()))
        .start()
        .await
        .unwrap();
    fixture.record_of_tenants(&["x"], 8).await;
    seen.wait_for(3).await;
    assert_eq!(fixture.count(DRIFT).await, 0);
    gate.open();
    fixture.wait_finished().await;
    engine.advance_clock(Duration::from_secs(1));
    engine.shutdown().await;
    assert_eq!(seen.runs().len(), 8);
    assert_eq!(fixture.count(DRIFT).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rate_lets_a_bucket_start_at_once_and_the_rest_as_it_fills_again() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let lanes = Lanes::by(LaneBy::Tenant, 100).rate(5, Duration::from_secs(50));
    let engine = fixture
        .engine()
        .declare(event_type("a.b"))
        .subscribe(in_lanes("s", lanes), seen.handler())
        .start()
        .await
        .unwrap();
    fixture.record_of_tenants(&["x", "y"], 9).await;
    seen.wait_for(10).await;
    let waiting = "select count(*) from postrider.job where state = 'pending'";
    fixture.wait_count(waiting, 8).await;
    // Two more are there after twenty seconds, for each.
    engine.advance_clock(Duration::from_secs(21));
    seen.wait_for(14).await;
    fixture.wait_count(waiting, 4).await;
    engine.advance_clock(Duration::from_secs(100));
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(seen.runs().len(), 18);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_with_a_flood_delays_the_single_job_of_another_by_a_few_of_its_own() {
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let engine = fixture
        .engine()
        .queue("default", 2)
        .declare(event_type("a.b"))
        .subscribe(in_lanes("s", Lanes::by(LaneBy::Tenant, 100)), seen.then(gate.handler()))
        .start()
        .await
        .unwrap();
    fixture.record_of_tenants(&["flood"], 300).await;
    seen.wait_for(2).await;
    let sql = "select postrider.record('a.b', 'small', tenant => 'small')";
    fixture.sql(sql).await;
    fixture.wait_fanned_out().await;
    gate.open();
    fixture.wait_finished().await;
    engine.shutdown().await;
    let place = seen.runs().iter().position(|run| run.subject == "small").unwrap();
    assert!(place <= 6, "it ran as number {place} of 300");
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_that_wait_change_their_lanes_with_the_declaration_and_those_that_run_are_waited_for()
{
    let fixture = Fixture::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let plain = eager("s", &["a.b"], 3);
    let start = async |subscription: Subscription| {
        let builder = fixture.engine().queue("default", 4).declare(event_type("a.b"));
        builder.subscribe(subscription, seen.then(gate.handler())).start().await.unwrap()
    };
    let old = start(plain.clone()).await;
    fixture.record_of_key("k", 1..=20).await;
    seen.wait_for(4).await;
    fixture.wait_fanned_out().await;
    let new = start(plain.version(2).in_order(postrider::OnFailure::Park)).await;
    let moved = "select count(*) from postrider.job where state = 'pending' and place is not null";
    fixture.wait_count(moved, 16).await;
    assert_eq!(gate.most(), 4, "nothing of the key starts beside what runs");
    gate.open();
    fixture.wait_finished().await;
    old.shutdown().await;
    new.shutdown().await;
    // The first four may be any: they started without order.
    let subjects: Vec<String> = seen.runs().into_iter().map(|run| run.subject).collect();
    let (loose, in_order) = subjects.split_at(4);
    let all = (1..=20).map(|n| format!("k:{n}"));
    let expected: Vec<String> = all.filter(|subject| !loose.contains(subject)).collect();
    assert_eq!(in_order, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_of_a_kind_are_in_lanes_however_they_were_enqueued() {
    let fixture = Fixture::new().await;
    let gate = Gate::closed();
    let ran = std::sync::Arc::new(std::sync::atomic::AtomicUsize::new(0));
    let policy = postrider::Policy {
        lanes: Some(Lanes::by(LaneBy::Key, 1)),
        ..postrider::Policy::default()
    };
    let kind = postrider::Kind::<serde_json::Value>::named("k").unwrap().policy(policy);
    let inside = gate.clone();
    let count = std::sync::Arc::clone(&ran);
    let handler = move |_: postrider::Job<serde_json::Value>| {
        let gate = inside.clone();
        let ran = std::sync::Arc::clone(&count);
        async move {
            gate.pass().await;
            ran.fetch_add(1, std::sync::atomic::Ordering::AcqRel);
        }
    };
    let engine = fixture.engine().handle(kind, handler).start().await.unwrap();
    let sql = "select postrider.enqueue('k', key => 'one') from generate_series(1, 3);
        select postrider.enqueue_many('[{\"kind\": \"k\", \"key\": \"two\"}]');
        select postrider.enqueue('k', key => 'three', delay => '1 hour');";
    fixture.sql(sql).await;
    let running = "select count(*) from postrider.job where state = 'running'";
    fixture.wait_count(running, 2).await;
    gate.wait_for(2).await;
    gate.open();
    let waiting = "select count(*) from postrider.job";
    fixture.wait_count(waiting, 1).await;
    assert_eq!(gate.most(), 2, "one of each key");
    engine.advance_clock(Duration::from_secs(3601));
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(ran.load(std::sync::atomic::Ordering::Acquire), 5);
}
