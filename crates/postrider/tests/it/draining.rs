//! A stopping process keeps its leases while it drains, and releases the jobs it cannot finish.

use std::time::Duration;

use tokio::sync::oneshot;

use crate::fixture::Fixture;
use crate::gate::Gate;
use crate::support::{Seen, eager};

const LEASE: Duration = Duration::from_secs(5);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn a_process_that_drains_keeps_its_lease_and_the_job_runs_once() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let seen = Seen::default();
    let other = Seen::default();
    let gate = Gate::closed();
    let draining = fixture
        .engine()
        .lease(LEASE)
        .drain_limit(Duration::from_secs(60))
        .subscribe(eager("s", &["a.b"], 3), seen.then(gate.handler()))
        .start()
        .await
        .unwrap();
    fixture.record("a.b", "x").await;
    seen.wait_for(1).await;
    let (terminate, terminated) = oneshot::channel::<()>();
    let stopping = tokio::spawn(draining.run_until(async { terminated.await.unwrap() }));
    let b = eager("s", &["a.b"], 3);
    let b = fixture.engine().lease(LEASE).subscribe(b, other.handler()).start().await.unwrap();
    terminate.send(()).unwrap();
    // More than two leases go by, of which only renewals can be the reason.
    let renewed = "select count(*) from postrider.session o
        where expires_at > started_at + interval '12 seconds' and ended_at is null
          and exists (select from postrider.lease l where l.session_id = o.id)";
    fixture.wait_count(renewed, 1).await;
    b.maintain().await.unwrap();
    assert_eq!(other.runs().len(), 0, "the other process stays off");
    gate.open();
    stopping.await.unwrap().unwrap();
    fixture.wait_finished().await;
    b.shutdown().await;
    assert_eq!((seen.runs().len(), other.runs().len()), (1, 0));
    let states = "select state || ' ' || attempt from postrider.job_history";
    assert_eq!(fixture.texts(states).await, ["completed 1"]);
    assert_eq!(fixture.count("select count(*) from postrider.job_attempt").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_not_finished_within_the_drain_limit_is_delivered_by_the_other_process() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let seen = Seen::default();
    let other = Seen::default();
    let gate = Gate::closed();
    let draining = fixture
        .engine()
        .drain_limit(Duration::from_millis(300))
        .subscribe(eager("s", &["a.b"], 1), seen.then(gate.handler()))
        .start()
        .await
        .unwrap();
    fixture.record("a.b", "x").await;
    seen.wait_for(1).await;
    let b = eager("s", &["a.b"], 1);
    let b = fixture.engine().subscribe(b, other.handler()).start().await.unwrap();
    draining.shutdown().await;
    fixture.wait_finished().await;
    b.shutdown().await;
    assert_eq!((seen.runs().len(), other.runs().len()), (1, 1));
    let log = "select outcome from postrider.job_attempt";
    assert_eq!(fixture.texts(log).await, ["released"], "not failed");
    let states = "select state || ' ' || attempt from postrider.job_history";
    assert_eq!(fixture.texts(states).await, ["completed 1"]);
    let lost = "select count(*) from postrider.session where end_reason = 'lost'";
    assert_eq!(fixture.count(lost).await, 0);
}

#[cfg(feature = "webhook")]
#[tokio::test(flavor = "multi_thread")]
async fn a_request_that_is_open_at_the_stop_ends_by_itself_or_is_made_again_elsewhere() {
    use crate::webhooks::receiver::{Receiver, status};
    for drain_limit in [crate::fixture::PATIENCE, Duration::ZERO] {
        let mut stage = crate::webhooks::Stage::new().await;
        let gate = crate::gate::Gate::closed();
        let passes = gate.clone();
        let receiver = Receiver::with(move |_, _| {
            let gate = passes.clone();
            async move {
                gate.pass().await;
                status(200)
            }
        })
        .await;
        stage.endpoint(&receiver).await;
        // A request lasts 30 s at most, so what is slow on a busy machine happens before it.
        let rescuer = stage.fixture.engine().without_relay().start().await.unwrap();
        rescuer.maintain().await.unwrap();
        let stopping = stage.fixture.engine().webhooks(stage.webhooks.clone());
        let stopping = stopping.drain_limit(drain_limit).start().await.unwrap();
        stage.fixture.record("a.b", "x").await;
        receiver.wait_for(1).await;
        let drains = !drain_limit.is_zero();
        let stopped = tokio::spawn(stopping.shutdown());
        if drains {
            rescuer.maintain().await.unwrap();
        } else {
            let running = "select count(*) from postrider.job where state = 'running'";
            stage.fixture.wait_count(running, 0).await;
        }
        gate.open();
        stopped.await.unwrap();
        let other = stage.engine().await;
        stage.fixture.wait_finished().await;
        other.shutdown().await;
        assert_eq!(receiver.seen().len(), if drains { 1 } else { 2 });
        let completed = "select count(*) from postrider.job_history
            where key is not null and state = 'completed' and attempt = 1";
        assert_eq!(stage.fixture.count(completed).await, 1, "no attempt was used up");
    }
}
