//! Queues with a limit across all processes, paused queues, and waiting until work is done.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use postrider::admin::PullRequest;
use postrider::{Delivery, HandlerError, OnFailure, Outcome, Settings, SinkKind, SinkType};
use postrider_core::{Answers, BoxFuture, Outgoing, Sink};
use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::gate::Gate;
use crate::support::{Seen, eager};

#[tokio::test(flavor = "multi_thread")]
async fn a_queue_keeps_its_limit_over_all_processes_and_the_share_of_one_that_ends_returns() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    admin.limit_queue("default", Some(3)).await.unwrap();
    let seen = Seen::default();
    let gate = Gate::closed();
    let start = async || {
        let builder = fixture.engine().declare(event_type("a.b"));
        builder.subscribe(eager("s", &["a.b"], 3), seen.then(gate.handler())).start().await.unwrap()
    };
    let one = start().await;
    fixture.record_many("a.b", "x", 500).await;
    seen.wait_for(3).await;
    let two = start().await;
    // The first gives up a place as soon as it has one to spare, and the second takes it.
    let shares = "select count(*) from postrider.queue_share h
        join postrider.session o on o.id = h.session_id and o.ended_at is null where places > 0";
    wait_until("the second process has its share", PATIENCE, async || {
        let found = fixture.count(shares).await;
        gate.let_pass(1);
        // Nothing is moved: they only look anew, as they do by themselves every few seconds.
        for engine in [&one, &two] {
            engine.advance_clock(Duration::ZERO);
        }
        (found == 2).then_some(()).ok_or(format!("{found} processes have one"))
    })
    .await;
    assert_eq!(gate.most(), 3);
    gate.open();
    one.shutdown().await;
    fixture.wait_finished().await;
    fixture
        .wait_count(
            "select max(places)::bigint from postrider.queue_share h
        join postrider.session o on o.id = h.session_id and o.ended_at is null",
            3,
        )
        .await;
    two.shutdown().await;
    assert_eq!((gate.most(), seen.runs().len()), (3, 500));
}

/// Two services, each with a type and a handler of its own, in the queue `default`.
async fn two_services(fixture: &Fixture, seen: &Seen, gate: &Gate) -> [postrider::Handle; 2] {
    let start = async |name: &str, event: &str| {
        let builder = fixture.engine().declare(event_type(event));
        let handler = seen.then(gate.handler());
        builder.subscribe(eager(name, &[event], 3), handler).start().await.unwrap()
    };
    [start("one", "a.b").await, start("two", "a.c").await]
}

#[tokio::test(flavor = "multi_thread")]
async fn two_services_that_share_a_single_slot_both_get_their_turn() {
    let fixture = Fixture::new().await;
    fixture.admin().await.limit_queue("default", Some(1)).await.unwrap();
    let seen = Seen::default();
    let gate = Gate::closed();
    let engines = two_services(&fixture, &seen, &gate).await;
    // More than they can do: neither is ever without work.
    for event in ["a.b", "a.c"] {
        fixture.record_many(event, "x", 2000).await;
    }
    wait_until("both have run some", PATIENCE, async || {
        gate.let_pass(1);
        // A turn lasts half a minute.
        engines.iter().for_each(|engine| engine.advance_clock(Duration::from_secs(5)));
        let ran = ["one", "two"].map(|name| seen.subjects(name).len());
        ran.iter().all(|count| *count > 1).then_some(()).ok_or(format!("{ran:?}"))
    })
    .await;
    gate.open();
    for engine in engines {
        engine.shutdown().await;
    }
    assert_eq!(gate.most(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_service_leaves_the_only_slot_to_a_busy_one() {
    let fixture = Fixture::new().await;
    fixture.admin().await.limit_queue("default", Some(1)).await.unwrap();
    let seen = Seen::default();
    let gate = Gate::closed();
    gate.open();
    let engines = two_services(&fixture, &seen, &gate).await;
    for (done, event) in ["a.b", "a.c", "a.b"].into_iter().enumerate() {
        fixture.record_many(event, "x", 1).await;
        wait_until("the place has changed hands", PATIENCE, async || {
            // They only look anew, as they do by themselves every few seconds.
            engines.iter().for_each(|engine| engine.advance_clock(Duration::ZERO));
            let found = seen.runs().len();
            (found > done).then_some(()).ok_or(format!("{found} runs"))
        })
        .await;
    }
    for engine in engines {
        engine.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn a_service_whose_jobs_all_wait_behind_a_failed_one_takes_no_slot() {
    let fixture = Fixture::new().await;
    fixture.admin().await.limit_queue("default", Some(1)).await.unwrap();
    let seen = Seen::default();
    let gate = Gate::closed();
    let fails = async |_: Delivery| Err::<(), _>(HandlerError::permanent("it fails"));
    let stuck = eager("stuck", &["a.b"], 1).in_order(OnFailure::Park);
    let stuck = fixture.engine().name("stuck").declare(event_type("a.b")).subscribe(stuck, fails);
    let stuck = stuck.start().await.unwrap();
    fixture.record_of_key("k", 1..=3).await;
    fixture.wait_count("select count(*) from postrider.lane where held = 'parked'", 1).await;
    let busy = fixture.engine().name("busy").declare(event_type("a.c"));
    let busy = busy.subscribe(eager("busy", &["a.c"], 3), seen.then(gate.handler()));
    let busy = busy.start().await.unwrap();
    fixture.record_many("a.c", "x", 500).await;
    seen.wait_for(1).await;
    let taken = "select coalesce(sum(h.places), 0)::bigint from postrider.queue_share h
        join postrider.session o on o.id = h.session_id where o.name = 'stuck'";
    // More than the half minute after which another service would have its turn.
    for round in 1..8 {
        for engine in [&stuck, &busy] {
            engine.advance_clock(Duration::from_secs(10));
        }
        // What comes behind the failed one is no work either.
        let number = i32::try_from(round).unwrap() + 3;
        fixture.record_of_key("k", number..=number).await;
        fixture.wait_fanned_out().await;
        gate.let_pass(1);
        seen.wait_for(round + 1).await;
        assert_eq!(fixture.count(taken).await, 0, "after {round} jobs of the other");
    }
    gate.open();
    busy.shutdown().await;
    stuck.shutdown().await;
}

/// A sink that takes an event when it is let through the gate.
struct Slow(Gate);

impl Sink for Slow {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            join_all(batch.iter().map(|_| self.0.pass())).await;
            (0..batch.len()).for_each(|index| answers.set(index, Outcome::Done(None)));
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async { Ok("it is there".to_owned()) })
    }
}

fn slow_sink(gate: Gate) -> SinkType {
    let open = move |_: &Settings| Ok(Arc::new(Slow(gate.clone())) as Arc<dyn Sink>);
    SinkType::new(SinkKind::Mqtt, "Is slow.", Vec::new(), 10, open)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_process_without_a_sink_gets_no_turn_for_the_jobs_of_that_sink() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b", "a.c"]).await;
    fixture.sql("update postrider.event_type set exposure = 'external'").await;
    let gate = Gate::closed();
    let sink = slow_sink(gate.clone());
    let admin = fixture.admin().await.with_sinks([sink.clone()]);
    admin.limit_queue("default", Some(1)).await.unwrap();
    let outgoing = eager("out", &["a.b"], 3).sink(SinkKind::Mqtt, Settings::default());
    admin.create_subscription(&outgoing).await.unwrap();
    let sender = fixture.engine().sink(sink).start().await.unwrap();
    fixture.record_many("a.b", "x", 500).await;
    gate.wait_for(1).await;
    let idle = fixture.engine().subscribe(eager("idle", &["a.c"], 3), async |_| ());
    let idle = idle.start().await.unwrap();
    fixture.wait_count("select count(*) from postrider.queue_share", 2).await;
    // Each round is another half minute, in which the turn would change. Were it the idle
    // process's, its share would show before the sink went on.
    let of_idle = "select count(*) from postrider.queue_share h
        join postrider.registration r using (session_id) where r.globs <> '{}' and h.places > 0";
    for round in 1..=4 {
        [&sender, &idle].iter().for_each(|engine| engine.advance_clock(Duration::from_secs(30)));
        wait_until("the sink goes on", PATIENCE, async || {
            gate.let_pass(1);
            [&sender, &idle].iter().for_each(|engine| engine.advance_clock(Duration::ZERO));
            assert_eq!(fixture.count(of_idle).await, 0, "in round {round}");
            let done = fixture.count("select count(*) from postrider.job_history").await;
            (done >= round * 3).then_some(()).ok_or(format!("{done} are delivered"))
        })
        .await;
    }
    gate.open();
    sender.shutdown().await;
    idle.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn handlers_sinks_and_clients_that_pull_share_the_limit_of_their_queue() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.sql("update postrider.event_type set exposure = 'external'").await;
    let gate = Gate::closed();
    let sink = slow_sink(gate.clone());
    let admin = fixture.admin().await.with_sinks([sink.clone()]);
    admin.limit_queue("default", Some(2)).await.unwrap();
    for (name, kind) in
        [("out1", SinkKind::Mqtt), ("out2", SinkKind::Mqtt), ("fetch", SinkKind::Pull)]
    {
        let subscription = eager(name, &["a.b"], 3).sink(kind, Settings::default());
        admin.create_subscription(&subscription).await.unwrap();
    }
    let handled = eager("handled", &["a.b"], 3);
    let engine = fixture.engine().sink(sink).subscribe(handled, gate.handler());
    let engine = engine.start().await.unwrap();
    fixture.record_many("a.b", "x", 8).await;
    gate.wait_for(2).await;
    let running = "select count(*) from postrider.job where state = 'running'";
    let mut held = Vec::new();
    let mut pulled = 0;
    wait_until("all of it is done", PATIENCE, async || {
        let found = fixture.count(running).await;
        assert!(found <= 2, "{found} run at once");
        admin.acknowledge(&held).await.unwrap();
        let request = PullRequest { events_max: 5, ..PullRequest::default() };
        let events = admin.pull("fetch", &request).await.unwrap();
        held = events.iter().map(|event| event.receipt).collect();
        pulled += held.len();
        gate.let_pass(1);
        // They only look anew, as they do by themselves every few seconds.
        engine.advance_clock(Duration::ZERO);
        let left = fixture.count("select count(*) from postrider.job").await;
        (left == 0).then_some(()).ok_or(format!("{left} are left, {pulled} were pulled"))
    })
    .await;
    engine.shutdown().await;
    assert_eq!((pulled, gate.most()), (8, 2));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_paused_queue_starts_nothing_until_it_is_resumed_and_a_drain_says_what_is_left() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let seen = Seen::default();
    let engine = fixture
        .engine()
        .declare(event_type("a.b"))
        .subscribe(eager("s", &["a.b"], 3), seen.handler())
        .start()
        .await
        .unwrap();
    admin.pause_queue("default", true).await.unwrap();
    fixture.wait_count("select count(*) from postrider.queue where paused_at is not null", 1).await;
    // The word of the change comes before what is recorded after it.
    let paused = async || {
        fixture.record_many("a.b", "x", 1).await;
        fixture.wait_fanned_out().await;
        let left = admin.drain(None, Some("default"), Duration::from_millis(400)).await.unwrap();
        !left.is_nothing()
    };
    let mut tries = 0;
    while !paused().await {
        tries += 1;
        assert!(tries < 30, "the queue is never paused");
    }
    let ran = seen.runs().len();
    let left = admin.drain(Some("s"), None, Duration::ZERO).await.unwrap();
    assert_eq!((left.events.at_least, left.jobs.at_least), (0, 1));
    admin.pause_queue("default", false).await.unwrap();
    let left = admin.drain(None, None, Duration::from_secs(30)).await.unwrap();
    assert!(left.is_nothing(), "{left:?}");
    engine.shutdown().await;
    assert_eq!(seen.runs().len(), ran + 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_drain_waits_for_the_jobs_of_events_that_were_owed_when_it_began() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let declaring = fixture.engine().declare(event_type("a.b"));
    let declaring = declaring.subscribe(eager("s", &["a.b"], 3), Seen::default().handler());
    declaring.start().await.unwrap().shutdown().await;
    fixture.record_many("a.b", "x", 1).await;
    // This engine fans the event out, but has no handler for its job.
    let (left, relay) =
        tokio::join!(admin.drain(None, None, Duration::from_secs(2)), fixture.engine().start());
    relay.unwrap().shutdown().await;
    let left = left.unwrap();
    assert_eq!(left.events.at_least + left.jobs.at_least, 1);
}
