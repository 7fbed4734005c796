//! Pull clients: events are leased for a while, and redelivered unless acknowledged.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::admin::{
    Admin, Held, KeyRef, PullRequest, Pulled, Receipt, ReceiptStatus, Refusal, Release,
};
use postrider::{
    Delivery, ErrorKind, Handle, LaneBy, Lanes, OnFailure, Settings, SinkKind, Subscription,
};
use postrider_testkit::wait_until;
use tokio::sync::Semaphore;

use crate::fixture::{Fixture, PATIENCE};
use crate::support::eager;

/// A subscription to pull from, with events that are fanned out.
async fn fixture(events: i32) -> (Fixture, Admin, Handle) {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.subscription("out", &["a.b"]).await;
    fixture.subscription("handled", &["a.c"]).await;
    fixture.sql("update postrider.subscription set sink = 'pull' where name = 'out'").await;
    let admin = fixture.admin().await;
    // A relay that starts during the write may fan out the later events first.
    fixture.record_many("a.b", "x", events).await;
    let engine = fixture.engine().start().await.unwrap();
    fixture.wait_fanned_out().await;
    (fixture, admin, engine)
}

fn request(events_max: usize) -> PullRequest {
    PullRequest { events_max, ..PullRequest::default() }
}

fn subjects(pulled: &[Pulled]) -> Vec<&str> {
    pulled.iter().map(|pulled| pulled.event.subject.as_str()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn what_is_acknowledged_is_done_and_nobody_else_gets_it_meanwhile() {
    let (fixture, admin, engine) = fixture(5).await;
    let first = admin.pull("out", &request(3)).await.unwrap();
    let second = admin.pull("out", &request(3)).await.unwrap();
    assert_eq!(subjects(&first), ["x1", "x2", "x3"]);
    assert_eq!(subjects(&second), ["x4", "x5"]);
    assert!(admin.pull("out", &request(3)).await.unwrap().is_empty());
    let receipts: Vec<_> = first.iter().chain(&second).map(|pulled| pulled.receipt).collect();
    assert_eq!(admin.acknowledge(&receipts).await.unwrap(), [ReceiptStatus::Taken; 5]);
    assert_eq!(admin.acknowledge(&receipts).await.unwrap(), [ReceiptStatus::Stale; 5]);
    let completed = "select count(*) from postrider.job_history where state = 'completed'";
    assert_eq!(fixture.count(completed).await, 5);
    let left = "select (select count(*) from postrider.lease) + count(*)
        from postrider.session where version = 'pull'";
    assert_eq!(fixture.count(left).await, 0, "a pull leaves nothing behind");
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rejected_event_is_redelivered_until_it_runs_out_of_attempts_or_is_discarded() {
    let (fixture, admin, engine) = fixture(2).await;
    fixture.sql("update postrider.subscription set max_attempts = 2").await;
    let again = Refusal { error: "no".into(), delay: Some(Duration::ZERO), permanent: false };
    let pulled = admin.pull("out", &request(2)).await.unwrap();
    assert_eq!(admin.refuse(&[pulled[0].receipt], &again).await.unwrap(), [ReceiptStatus::Taken]);
    let never = Refusal { permanent: true, ..again.clone() };
    assert_eq!(admin.refuse(&[pulled[1].receipt], &never).await.unwrap(), [ReceiptStatus::Taken]);
    let second = admin.pull("out", &request(2)).await.unwrap();
    assert_eq!((subjects(&second), second[0].attempt), (vec!["x1"], 2));
    admin.refuse(&[second[0].receipt], &again).await.unwrap();
    assert!(admin.pull("out", &request(2)).await.unwrap().is_empty());
    let discarded = "select count(*) from postrider.job_history
        where state = 'discarded' and last_error = 'no'";
    assert_eq!(fixture.count(discarded).await, 2);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unacknowledged_event_is_redelivered_and_a_late_reply_changes_nothing() {
    let (_fixture, admin, engine) = fixture(1).await;
    let lease = Duration::from_secs(1);
    let mut pulled = admin.pull("out", &PullRequest { lease, ..request(1) }).await.unwrap();
    let dead = pulled.remove(0);
    let long = Duration::from_secs(3600);
    let again = wait_until("the event comes again", PATIENCE, async || {
        let mut pulled = admin.pull("out", &request(1)).await.unwrap();
        if pulled.is_empty() { Err("not yet".to_owned()) } else { Ok(pulled.remove(0)) }
    })
    .await;
    assert_eq!((again.event.id, again.attempt), (dead.event.id, 2));
    assert_eq!(admin.extend(&[dead.receipt], long).await.unwrap(), [ReceiptStatus::Stale]);
    assert_eq!(admin.acknowledge(&[dead.receipt]).await.unwrap(), [ReceiptStatus::Stale]);
    assert_eq!(admin.extend(&[again.receipt], long).await.unwrap(), [ReceiptStatus::Taken]);
    assert_eq!(admin.acknowledge(&[again.receipt]).await.unwrap(), [ReceiptStatus::Taken]);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pull_waits_for_an_event_and_rejects_invalid_requests() {
    let (mut fixture, admin, engine) = fixture(0).await;
    let waiting = tokio::spawn({
        let admin = admin.clone();
        async move {
            admin.pull("out", &PullRequest { wait: Duration::from_secs(50), ..request(1) }).await
        }
    });
    fixture.record("a.b", "late").await;
    assert_eq!(subjects(&waiting.await.unwrap().unwrap()), ["late"]);
    for (name, request, kind) in [
        ("nobody", request(1), ErrorKind::NotFound),
        ("handled", request(1), ErrorKind::Invalid),
        ("out", request(0), ErrorKind::Invalid),
        ("out", PullRequest { lease: Duration::ZERO, ..request(1) }, ErrorKind::Invalid),
        ("out", PullRequest { wait: Duration::from_secs(51), ..request(1) }, ErrorKind::Invalid),
    ] {
        let refused = admin.pull(name, &request).await.unwrap_err();
        assert_eq!(refused.kind(), kind, "{refused}");
    }
    engine.shutdown().await;
}

/// The same for a subscription with a policy of its own.
async fn subscribed(out: Subscription) -> (Fixture, Admin, Handle) {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.sql("update postrider.event_type set exposure = 'external'").await;
    let admin = fixture.admin().await;
    let out = out.sink(SinkKind::Pull, Settings::default());
    admin.create_subscription(&out).await.unwrap();
    let engine = fixture.engine().start().await.unwrap();
    (fixture, admin, engine)
}

/// What clients were leased, in its order, and the keys that one of them has in hand.
#[derive(Default)]
struct Leased {
    subjects: Vec<String>,
    keys: BTreeSet<String>,
}

/// Pulls for ever, and refuses every third event once.
async fn client(admin: Admin, leased: Arc<Mutex<Leased>>) {
    let request = PullRequest { wait: Duration::from_secs(50), ..request(5) };
    let again = Refusal { error: "no".into(), delay: Some(Duration::ZERO), permanent: false };
    loop {
        let pulled = admin.pull("out", &request).await.unwrap();
        for Pulled { event, .. } in &pulled {
            let mut leased = leased.lock().unwrap();
            assert!(leased.keys.insert(event.key.clone()), "two of {} at once", event.key);
            leased.subjects.push(event.subject.clone());
        }
        for Pulled { event, receipt, attempt, .. } in &pulled {
            // The next one may be handed out before the answer is here.
            leased.lock().unwrap().keys.remove(&event.key);
            let statuses = match *attempt == 1 && event.seq % 3 == 0 {
                true => admin.refuse(&[*receipt], &again).await.unwrap(),
                false => admin.acknowledge(&[*receipt]).await.unwrap(),
            };
            assert_eq!(statuses, [ReceiptStatus::Taken], "{event:?}");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn two_clients_get_the_events_of_each_key_in_order_and_one_at_a_time() {
    let out = eager("out", &["a.b"], 3).in_order(OnFailure::Park);
    let (fixture, admin, engine) = subscribed(out).await;
    let leased: Arc<Mutex<Leased>> = Arc::default();
    let clients = [(); 2].map(|()| tokio::spawn(client(admin.clone(), Arc::clone(&leased))));
    for key in ["k", "l", "m"] {
        fixture.record_of_key(key, 1..=10).await;
    }
    fixture.wait_finished().await;
    // Nothing is left of the lanes, which the clients look at once more.
    fixture.wait_count("select count(*) from postrider.lane", 0).await;
    for client in &clients {
        assert!(!client.is_finished(), "a client found something wrong");
        client.abort();
    }
    engine.shutdown().await;
    let subjects = std::mem::take(&mut leased.lock().unwrap().subjects);
    for key in ["k", "l", "m"] {
        let of_key = subjects.iter().filter_map(|subject| subject.strip_prefix(key)?.get(1..));
        let mut numbers: Vec<i32> = of_key.map(|number| number.parse().unwrap()).collect();
        assert!(numbers.is_sorted(), "{key}: {numbers:?}");
        numbers.dedup();
        assert_eq!(numbers, (1..=10).collect::<Vec<_>>(), "{key}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_whose_event_clients_give_up_waits_for_a_person() {
    let out = eager("out", &["a.b"], 3).in_order(OnFailure::Park);
    let (fixture, admin, engine) = subscribed(out).await;
    fixture.record_of_key("k", 1..=2).await;
    fixture.wait_fanned_out().await;
    let pulled = admin.pull("out", &request(5)).await.unwrap();
    assert_eq!(subjects(&pulled), ["k:1"]);
    let never = Refusal { error: "no".into(), delay: None, permanent: true };
    assert_eq!(admin.refuse(&[pulled[0].receipt], &never).await.unwrap(), [ReceiptStatus::Taken]);
    assert!(admin.pull("out", &request(5)).await.unwrap().is_empty());
    let held = admin.held_keys(Some("out")).await.unwrap();
    assert_eq!((held[0].held, held[0].reason.as_deref()), (Held::Parked, Some("no")));
    let key = KeyRef { subscription: "out", tenant: "", key: "k" };
    admin.release_key(key, Release::Skip).await.unwrap();
    let pulled = admin.pull("out", &request(5)).await.unwrap();
    assert_eq!(subjects(&pulled), ["k:2"]);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn a_limit_counts_what_clients_hold_until_they_answer_or_fall_silent() {
    let out = eager("out", &["a.b"], 9).lanes(Lanes::by(LaneBy::Subscription, 2));
    let (fixture, admin, engine) = subscribed(out).await;
    fixture.record_many("a.b", "x", 5).await;
    fixture.wait_fanned_out().await;
    let first = admin.pull("out", &request(5)).await.unwrap();
    assert_eq!(first.len(), 2);
    assert!(admin.pull("out", &request(5)).await.unwrap().is_empty());
    admin.acknowledge(&[first[0].receipt]).await.unwrap();
    let short = PullRequest { lease: Duration::from_secs(1), ..request(5) };
    assert_eq!(admin.pull("out", &short).await.unwrap().len(), 1);
    // The second client says nothing more, so its place is free again.
    wait_until("another event comes", PATIENCE, async || {
        let pulled = admin.pull("out", &request(5)).await.unwrap();
        (pulled.len() == 1).then_some(()).ok_or_else(|| format!("{} came", pulled.len()))
    })
    .await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn waiting_events_become_ordered_when_their_subscription_does() {
    let out = eager("out", &["a.b"], 3);
    let (fixture, admin, engine) = subscribed(out.clone()).await;
    fixture.record_of_key("k", 1..=2).await;
    fixture.wait_fanned_out().await;
    let out = out.version(2).in_order(OnFailure::Park).sink(SinkKind::Pull, Settings::default());
    admin.declare_subscriptions(&[out]).await.unwrap();
    for subject in ["k:1", "k:2"] {
        // A pull returns nothing while the engine is moving the jobs into their lane.
        let pulled = wait_until("an event is pulled", PATIENCE, async || {
            let pulled = admin.pull("out", &request(5)).await.unwrap();
            (!pulled.is_empty()).then_some(pulled).ok_or("none was".to_owned())
        })
        .await;
        assert_eq!(subjects(&pulled), [subject]);
        admin.acknowledge(&[pulled[0].receipt]).await.unwrap();
    }
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_ordering_change_waits_for_pulled_events_without_rescanning() {
    let out = eager("out", &["a.b"], 3);
    let (fixture, admin, engine) = subscribed(out.clone()).await;
    fixture.record_many("a.b", "x", 3_100).await;
    fixture.wait_fanned_out().await;
    // From now on only the clients see to the lanes.
    engine.shutdown().await;
    let held = admin.pull("out", &request(1)).await.unwrap();
    let out = out.version(2).in_order(OnFailure::Park).sink(SinkKind::Pull, Settings::default());
    admin.declare_subscriptions(&[out]).await.unwrap();
    assert!(admin.pull("out", &request(5)).await.unwrap().is_empty());
    // The jobs are looked at 2,000 at a time, and the one that is held is among the first. The
    // change keeps 1,000 more ids, which a batch at the end of that page could contain.
    let in_place = "select count(*) from postrider.job where id > (
        select lanes_change_up_to from postrider.subscription where name = 'out')";
    assert_eq!(fixture.count(in_place).await, 100);
    assert!(admin.pull("out", &request(5)).await.unwrap().is_empty());
    admin.acknowledge(&[held[0].receipt]).await.unwrap();
    let pulled = admin.pull("out", &request(5)).await.unwrap();
    assert_eq!(pulled.len(), 5);
    assert!(!subjects(&pulled).contains(&"x1"));
}

/// The parts of a receipt: the session of its pull, the token, the job, and perhaps a lane.
fn parts(pulled: &Pulled) -> Vec<String> {
    pulled.receipt.to_string().split('.').map(str::to_owned).collect()
}

fn receipt(parts: &[&str]) -> Receipt {
    parts.join(".").parse().unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receipt_affects_only_the_jobs_that_its_pull_holds() {
    let (mut fixture, admin, engine) = fixture(2).await;
    let [one, other] = [admin.pull("out", &request(1)).await, admin.pull("out", &request(1)).await]
        .map(|pulled| parts(&pulled.unwrap()[0]));
    // A handler at work, whose session somebody may have read in a log.
    let started = Arc::new(Semaphore::new(0));
    let wait = Arc::new(Semaphore::new(0));
    let handler = {
        let started = Arc::clone(&started);
        let wait = Arc::clone(&wait);
        move |_: Delivery| {
            let started = Arc::clone(&started);
            let wait = Arc::clone(&wait);
            async move {
                started.add_permits(1);
                wait.acquire().await.unwrap().forget();
            }
        }
    };
    fixture.declare(&["a.c"]).await;
    let worker = fixture.engine().subscribe(eager("handled", &["a.c"], 3), handler);
    let worker = worker.start().await.unwrap();
    fixture.record("a.c", "y").await;
    started.acquire().await.unwrap().forget();
    let running = "select l.session_id || '.' || l.token || '.' || unnest(l.job_ids)
        from postrider.lease l join postrider.session s on s.id = l.session_id
        where s.version <> 'pull'";
    let running = fixture.texts(running).await.remove(0);
    let running: Vec<&str> = running.split('.').collect();
    let nobody = uuid::Uuid::nil().simple().to_string();
    let foreign = [
        receipt(&[&one[0], &other[1], &other[2]]),
        receipt(&[&one[0], &one[1], &other[2]]),
        receipt(&[&one[0], running[1], running[2]]),
        receipt(&[&nobody, running[1], running[2]]),
        receipt(&running),
    ];
    let all = "select string_agg(j::text, ' ' order by id) || (
            select count(*) from postrider.session where ended_at is null)
        from postrider.job j";
    let before = fixture.texts(all).await;
    let never = Refusal { error: "no".into(), delay: None, permanent: true };
    let day = Duration::from_secs(12 * 3600);
    assert_eq!(admin.acknowledge(&foreign).await.unwrap(), [ReceiptStatus::Stale; 5]);
    assert_eq!(admin.refuse(&foreign, &never).await.unwrap(), [ReceiptStatus::Stale; 5]);
    assert_eq!(admin.return_unseen(&foreign).await.unwrap(), [ReceiptStatus::Stale; 5]);
    assert_eq!(admin.extend(&foreign, day).await.unwrap(), [ReceiptStatus::Stale; 5]);
    assert_eq!(fixture.texts(all).await, before);
    // More time is for all of a pull, whose session this client knows.
    let extended = "select id::text from postrider.session where expires_at > now() + '1 hour'";
    let extended = fixture.texts(extended).await;
    assert_eq!(extended, [one[0].parse::<uuid::Uuid>().unwrap().to_string()]);
    // Beside what is another's, one's own is answered for.
    let own = receipt(&[&one[0], &one[1], &one[2]]);
    let statuses = admin.acknowledge(&[foreign[0], own, foreign[1]]).await.unwrap();
    assert_eq!(statuses, [ReceiptStatus::Stale, ReceiptStatus::Taken, ReceiptStatus::Stale]);
    wait.add_permits(1);
    worker.shutdown().await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn whatever_a_receipt_says_of_its_lane_the_next_event_of_the_key_comes() {
    let out = eager("out", &["a.b"], 3).in_order(OnFailure::Park);
    let (fixture, admin, engine) = subscribed(out).await;
    fixture.record_of_key("k", 1..=4).await;
    fixture.wait_fanned_out().await;
    for (subject, lane) in [("k:1", None), ("k:2", Some("7")), ("k:3", Some("-9"))] {
        let pulled = admin.pull("out", &request(5)).await.unwrap();
        assert_eq!(subjects(&pulled), [subject]);
        let known = parts(&pulled[0]);
        let changed: Vec<&str> = known[..3].iter().map(String::as_str).chain(lane).collect();
        // Twice in one answer, it is the same event.
        let both = [receipt(&changed), pulled[0].receipt];
        let statuses = match subject {
            "k:1" => admin.acknowledge(&both).await.unwrap(),
            _ => {
                let never = Refusal { error: "no".into(), delay: None, permanent: true };
                let statuses = admin.refuse(&both, &never).await.unwrap();
                let key = KeyRef { subscription: "out", tenant: "", key: "k" };
                admin.release_key(key, Release::Skip).await.unwrap();
                statuses
            }
        };
        assert_eq!(statuses, [ReceiptStatus::Taken; 2], "{subject}");
    }
    assert_eq!(subjects(&admin.pull("out", &request(5)).await.unwrap()), ["k:4"]);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_returned_unseen_is_due_immediately_and_uses_no_attempt() {
    let (fixture, admin, engine) = fixture(2).await;
    let first = admin.pull("out", &request(2)).await.unwrap();
    let receipts: Vec<_> = first.iter().map(|pulled| pulled.receipt).collect();
    assert_eq!(admin.return_unseen(&receipts).await.unwrap(), [ReceiptStatus::Taken; 2]);
    let again = admin.pull("out", &request(2)).await.unwrap();
    assert_eq!((subjects(&again), again[0].attempt), (vec!["x1", "x2"], 1));
    assert_eq!(fixture.count("select count(*) from postrider.job_attempt").await, 0);
    engine.shutdown().await;
}
