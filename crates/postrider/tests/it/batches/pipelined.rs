//! Pipelined subscriptions: a key's series travels under one lease, and nothing overtakes a
//! refusal.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use postrider::admin::{KeyRef, PullRequest, ReceiptStatus, Refusal, Release};
use postrider::{
    Batch, Delivery, HandlerError, OnFailure, Outcome, Settings, SinkKind, Subscription,
};
use postrider_core::{Answers, BoxFuture, Outgoing, Sink, SinkType};
use postrider_testkit::wait_until;

use super::order::{assert_in_order, mixed, record, subjects, waiting_pull};
use super::{declared, exceptions, fan_out};
use crate::fixture::{Fixture, PATIENCE};
use crate::gate::Gate;
use crate::support::{Seen, eager};

pub(super) fn pipelined(on_failure: OnFailure, max_attempts: i32) -> Subscription {
    eager("s", &["a.b"], max_attempts).in_order(on_failure).pipelined()
}

/// Records `KEY:1` to `KEY:count` for each key, by turns, and fans them out together.
pub(super) async fn backlog(subscription: &Subscription, keys: &[&str], count: usize) -> Fixture {
    let fixture = declared(&[]).await;
    let admin = fixture.admin().await.with_sinks([Arc::<Broker>::default().sink_type()]);
    admin.declare_subscriptions(std::slice::from_ref(subscription)).await.unwrap();

    record(&fixture, (1..=count).flat_map(|n| keys.iter().map(move |key| format!("{key}:{n}"))))
        .await;
    fan_out(&fixture).await;
    fixture
}

/// A broker that refuses some subjects once each, and stores all others.
#[derive(Default)]
pub(super) struct Broker {
    takes_series: bool,
    refusing: Mutex<Vec<String>>,
    /// The key whose destination does not exist.
    pub(super) missing: Mutex<Option<&'static str>>,
    pub(super) is_down: AtomicBool,
    /// Each call passes this gate, if there is one.
    gate: Option<Gate>,
    /// The name of the thread of the last call.
    pub(super) thread: Mutex<Option<String>>,
    /// The subjects of each call.
    calls: Mutex<Vec<Vec<String>>>,
}

impl Broker {
    fn new(refused: &[&str], takes_series: bool) -> Self {
        let refusing = Vec::from_iter(refused.iter().map(ToString::to_string)).into();
        Self { takes_series, refusing, ..Self::default() }
    }

    pub(super) fn refusing(subjects: &[&str], takes_series: bool) -> Arc<Self> {
        Arc::new(Self::new(subjects, takes_series))
    }

    /// Returns a broker whose gate is closed.
    pub(super) fn hanging(refused: &[&str], takes_series: bool) -> Arc<Self> {
        Arc::new(Self { gate: Some(Gate::closed()), ..Self::new(refused, takes_series) })
    }

    pub(super) fn gate(&self) -> &Gate {
        self.gate.as_ref().unwrap()
    }

    pub(super) fn calls(&self) -> usize {
        self.calls.lock().unwrap().len()
    }

    pub(super) async fn wait_for_calls(&self, count: usize) {
        wait_until("the broker is called", PATIENCE, async || {
            let calls = self.calls();
            (calls >= count).then_some(()).ok_or(format!("{calls} of {count} calls"))
        })
        .await;
    }

    pub(super) async fn wait_for_event(&self, key: &str, number: usize) {
        wait_until("the broker gets the event", PATIENCE, async || {
            let last = self.sent(key).pop();
            (last == Some(number)).then_some(()).ok_or(format!("the last was {last:?}"))
        })
        .await;
    }

    pub(super) fn sink_type(self: &Arc<Self>) -> SinkType {
        let broker = Arc::clone(self);
        SinkType::new(SinkKind::Mqtt, "Refuses some.", Vec::new(), 500, move |_| Ok(broker.clone()))
    }

    /// The numbers of a key's events, as they were sent.
    pub(super) fn sent(&self, key: &str) -> Vec<usize> {
        let subjects = self.calls.lock().unwrap().concat();
        let prefix = format!("{key}:");
        let numbers = subjects.iter().filter_map(|subject| subject.strip_prefix(&prefix));
        numbers.map(|number| number.parse().unwrap()).collect()
    }
}

impl Sink for Broker {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        if self.is_down.load(Ordering::Relaxed) {
            answers.unreachable_all("is down");
            return Box::pin(async {});
        }

        *self.thread.lock().unwrap() = std::thread::current().name().map(str::to_owned);
        let subjects = Vec::from_iter(batch.iter().map(|outgoing| outgoing.event.subject.clone()));
        let missing = *self.missing.lock().unwrap();
        let mut refusing = self.refusing.lock().unwrap();
        for (index, subject) in subjects.iter().enumerate() {
            if let Some(key) = missing.filter(|key| *key == batch[index].event.key) {
                answers.unreachable(index, format!("the topic `{key}` does not exist"));
                continue;
            }

            let is_refused = refusing.extract_if(.., |refused| refused == subject).count() > 0;
            let refusal = Outcome::Discard("refused".into());
            answers.set(index, if is_refused { refusal } else { Outcome::Done(None) });
        }

        self.calls.lock().unwrap().push(subjects);
        Box::pin(async {
            if let Some(gate) = &self.gate {
                gate.pass().await;
            }
        })
    }

    fn takes_runs(&self) -> bool {
        self.takes_series
    }

    /// As with the real sinks, so that the tests cover both places for calls.
    fn is_portable(&self) -> bool {
        !self.takes_series
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async { Ok("is there".to_owned()) })
    }
}

pub(super) fn to_broker(on_failure: OnFailure) -> Subscription {
    pipelined(on_failure, 3).sink(SinkKind::Mqtt, Settings::default())
}

#[tokio::test(flavor = "multi_thread")]
async fn one_claim_carries_the_series_of_a_batch() {
    let fixture = backlog(&to_broker(OnFailure::Block), &["a", "b"], 100).await;
    let broker = Broker::refusing(&[], false);
    let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;

    let calls = Vec::from_iter((1..=100).map(|n| vec![format!("a:{n}"), format!("b:{n}")]));
    assert_eq!(*broker.calls.lock().unwrap(), calls, "each waits for its predecessor's answer");
    let claims = "select count(distinct started_at) from postrider.job_history";
    assert_eq!(fixture.count(claims).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_overtakes_an_event_that_the_broker_refuses_in_the_middle_of_a_series() {
    for (on_failure, sent, exception) in [
        (OnFailure::Block, &[1, 2, 3, 3, 4, 5][..], "a:3 completed after 2"),
        (OnFailure::Park, &[1, 2, 3, 3, 4, 5], "a:3 completed after 2"),
        (OnFailure::Skip, &[1, 2, 3, 4, 5], "a:3 discarded after 1"),
    ] {
        let fixture = backlog(&to_broker(on_failure), &["a", "b"], 5).await;
        let broker = Broker::refusing(&["a:3"], false);
        let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();

        if on_failure == OnFailure::Park {
            let waiting = "select count(*) from each_job j
                where state = 'pending'
                  and exists (select from postrider.lane where held = 'parked')";
            fixture.wait_count(waiting, 2).await;
            let key = KeyRef { subscription: "s", tenant: "", key: "a" };
            fixture.admin().await.release_key(key, Release::Retry).await.unwrap();
        }
        fixture.wait_finished().await;
        engine.shutdown().await;

        assert_eq!(broker.sent("a"), sent, "{on_failure:?}");
        assert_eq!(broker.sent("b"), [1, 2, 3, 4, 5]);
        assert_eq!(exceptions(&fixture).await, [exception]);
        assert_eq!(fixture.count("select count(held) from postrider.lane").await, 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sink_that_takes_series_gets_them_whole_and_again_from_a_refusal() {
    let fixture = backlog(&to_broker(OnFailure::Block), &["a", "b"], 4).await;
    let broker = Broker::refusing(&["a:2"], true);
    let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;

    assert_eq!(broker.calls.lock().unwrap()[0].len(), 8);
    assert_eq!(broker.sent("a"), [1, 2, 3, 4, 2, 3, 4], "no success counts behind a refusal");
    assert_eq!(broker.sent("b"), [1, 2, 3, 4]);
    assert_eq!(exceptions(&fixture).await, ["a:2 completed after 2"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn long_series_leave_a_sink_room_for_other_keys() {
    let fixture = backlog(&to_broker(OnFailure::Block), &[], 0).await;
    let gate = Gate::closed();
    let broker = Arc::new(Broker { gate: Some(gate.clone()), ..Broker::default() });
    for key in ["a", "b"] {
        record(&fixture, (1..=500).map(|n| format!("{key}:{n}"))).await;
        fan_out(&fixture).await;
    }
    record(&fixture, ["c:1".into()]).await;
    let engine = fixture.engine().sink(broker.sink_type()).start().await.unwrap();

    let running = |subject| {
        format!("select count(*) from each_job where (subject, state) = ('{subject}', 'running')")
    };
    fixture.wait_count(&running("b:500"), 1).await;

    // The line takes in new claims between calls. These calls free too few slots for another claim.
    let polls = AtomicUsize::new(0);
    wait_until("the third key is claimed", PATIENCE, async || {
        let poll = polls.fetch_add(1, Ordering::Relaxed);
        gate.let_pass(usize::from(poll.is_multiple_of(10) && poll < 2000));

        let is_sent = !broker.sent("c").is_empty();
        let is_claimed = is_sent || fixture.count(&running("c:1")).await == 1;
        is_claimed.then_some(()).ok_or("it waits".to_owned())
    })
    .await;

    gate.open();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(broker.sent("b"), Vec::from_iter(1..=500));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_gets_the_jobs_of_a_series_one_after_another() {
    let subscription = pipelined(OnFailure::Block, 2);
    let fixture = declared(std::slice::from_ref(&subscription)).await;
    record(&fixture, mixed(0..500)).await;

    let seen = Seen::default();
    let running = Arc::new(Mutex::new(Vec::new()));
    let handler = seen.then(move |delivery: Delivery| {
        let key = delivery.event.key.clone();
        let running = Arc::clone(&running);
        async move {
            if running.lock().unwrap().contains(&key) {
                return Outcome::Discard("its key is running".into());
            }
            running.lock().unwrap().push(key.clone());
            tokio::task::yield_now().await;
            running.lock().unwrap().retain(|other| *other != key);

            match (delivery.event.seq % 23, delivery.attempt) {
                (0, 1) => Outcome::Retry("once".into()),
                _ => Outcome::Done(None),
            }
        }
    });
    let engine = fixture.engine().subscribe(subscription, handler).start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;

    assert_in_order(&seen, 500);
    assert_eq!(seen.runs().len(), 500 + 500 / 23);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_handler_applies_series_exactly_once_in_one_transaction() {
    let subscription = pipelined(OnFailure::Block, 2);
    let fixture = backlog(&subscription, &["a", "b"], 4).await;
    fixture.sql("create table public.booked (n serial, subject text, tx xid8)").await;

    let engine = fixture.engine().queue("default", 2).subscribe_batch_in_transaction(
        subscription,
        |batch: Batch, transaction| {
            Box::pin(async move {
                for (index, delivery) in batch.deliveries().iter().enumerate() {
                    if batch.is_held_back(index) {
                        continue;
                    }
                    if delivery.event.subject == "a:3" && delivery.attempt == 1 {
                        batch.fail(index, HandlerError::retry("once"));
                        continue;
                    }
                    let apply =
                        "insert into public.booked (subject, tx) values ($1, pg_current_xact_id())";
                    transaction.execute(apply, &[&delivery.event.subject]).await?;
                }
                Ok(())
            })
        },
    );
    let engine = engine.start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;

    let transactions =
        "select string_agg(subject, ' ' order by n) from public.booked group by tx order by tx";
    assert_eq!(fixture.texts(transactions).await, ["a:1 b:1 a:2 b:2 b:3 b:4", "a:3", "a:4"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_gets_no_series_unless_its_own_declaration_is_pipelined() {
    let fixture = backlog(&pipelined(OnFailure::Block, 2).version(2), &["a"], 3).await;
    let older = eager("s", &["a.b"], 2).in_order(OnFailure::Block).batch(10);

    let sizes = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&sizes);
    let engine = fixture.engine().subscribe_batch(older, move |batch: Batch| {
        noted.lock().unwrap().push(batch.deliveries().len());
        async {}
    });
    let engine = engine.start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(*sizes.lock().unwrap(), [1, 1, 1]);
}

fn to_pull() -> Subscription {
    pipelined(OnFailure::Block, 5).sink(SinkKind::Pull, Settings::default())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refusal_takes_the_rest_of_its_series_back_from_a_pull_client() {
    let fixture = backlog(&to_pull(), &["a", "b"], 3).await;
    let admin = fixture.admin().await;
    let pulled = admin.pull("s", &waiting_pull()).await.unwrap();
    assert_eq!(subjects(&pulled), ["a:1", "b:1", "a:2", "b:2", "a:3", "b:3"]);

    admin.refuse(&[pulled[2].receipt], &Refusal::default()).await.unwrap();
    let receipts = [0, 1, 3, 4, 5].map(|index| pulled[index].receipt);
    let stale = admin.acknowledge(&receipts).await.unwrap();
    let stale = stale.iter().map(|status| *status == ReceiptStatus::Stale);
    assert_eq!(Vec::from_iter(stale), [false, false, false, true, false]);

    for (subject, attempt) in [("a:2", 2), ("a:3", 1)] {
        let pulled = admin.pull("s", &waiting_pull()).await.unwrap();
        assert_eq!((subjects(&pulled), pulled[0].attempt), (vec![subject], attempt));
        admin.acknowledge(&[pulled[0].receipt]).await.unwrap();
    }
    fixture.wait_finished().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_small_event_does_not_overtake_a_large_one_that_a_pull_has_no_room_for() {
    let fixture = declared(&[to_pull()]).await;
    let sql = "select postrider.record('a.b', 'a:' || n, key => 'a', data => to_jsonb(
          repeat(md5(n::text), case when n < 80 then 7000 else 1 end)))
        from generate_series(1, 80) n";
    fixture.sql(sql).await;
    fan_out(&fixture).await;

    let admin = fixture.admin().await;
    let mut got = Vec::new();
    while got.len() < 80 {
        let pulled = admin.pull("s", &waiting_pull()).await.unwrap();
        assert!(pulled.len() < 80, "the payloads exceed the limit of a pull");
        admin.acknowledge(&Vec::from_iter(pulled.iter().map(|one| one.receipt))).await.unwrap();
        got.extend(pulled.iter().map(|one| one.event.seq));
    }
    assert_eq!(got, Vec::from_iter(1..=80));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_lease_repeats_its_stretch_in_order() {
    let fixture = backlog(&to_pull(), &["a"], 8).await;
    let admin = fixture.admin().await;
    let request = PullRequest { events_max: 5, ..waiting_pull() };
    let lost = admin.pull("s", &request).await.unwrap();
    admin.acknowledge(&[lost[0].receipt]).await.unwrap();

    let engine = fixture.engine().start().await.unwrap();
    fixture.sql("update postrider.session set expires_at = now() where version = 'pull'").await;
    fixture.pass_a_lease(&engine).await;
    fixture.wait_count("select count(*) from postrider.job where state = 'running'", 0).await;
    fixture.sql("update postrider.job set due_at = now() where last_error is not null").await;

    let mut got = Vec::new();
    while got.len() < 7 {
        let pulled = admin.pull("s", &waiting_pull()).await.unwrap();
        admin.acknowledge(&Vec::from_iter(pulled.iter().map(|one| one.receipt))).await.unwrap();
        got.extend(pulled.iter().map(|one| (one.event.seq, one.attempt)));
    }
    engine.shutdown().await;
    assert_eq!(got, Vec::from_iter((2..=8).map(|seq| (seq, 1))));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_backlog_of_series_goes_singly_once_pipelining_is_turned_off() {
    let fixture = backlog(&to_pull(), &["a", "b"], 3).await;
    let strict = eager("s", &["a.b"], 5).in_order(OnFailure::Block).batch(500);
    let admin = fixture.admin().await;
    admin.declare_subscriptions(&[strict.sink(SinkKind::Pull, Settings::default())]).await.unwrap();

    assert_eq!(subjects(&admin.pull("s", &waiting_pull()).await.unwrap()), ["a:1", "b:1"]);
}
