//! Batched subscriptions: few rows, and an outcome for each event.

mod choice;
mod floor;
mod handlers;
mod operating;
mod order;
mod order_model;
mod owners;
mod pipelined;
mod stalled_keys;
mod streams;

use std::time::Duration;

use postrider::admin::{PullRequest, ReceiptStatus, Refusal};
use postrider::{Delivery, Outcome, Settings, SinkKind, Subscription};
use postrider_testkit::wait_until;

use crate::collect::collector;
use crate::fixture::{Fixture, PATIENCE};
use crate::gate::Gate;
use crate::process::Process;
use crate::support::{Seen, eager};

/// A view with a row for each job, finished or not, and its event.
pub(crate) const EACH_JOB: &str = "
    create view each_job as
    select coalesce(m.id, j.id) as id, j.id as row_id, j.state, j.attempt, j.last_error, s.name,
      e.subject::text, e.data
    from (select id, event_seq, state, attempt, last_error, subscription_id, batch
      from postrider.job union all
      select id, event_seq, state, attempt, last_error, subscription_id, batch
      from postrider.job_history) j
    join postrider.subscription s on s.id = j.subscription_id
    left join postrider.members(j.batch) m on true
    left join postrider.event e on e.seq = coalesce(m.event_seq, j.event_seq)";

fn batched(size: i32, max_attempts: i32) -> Subscription {
    eager("s", &["a.b"], max_attempts).batch(size)
}

/// A database with these subscriptions and the view [`EACH_JOB`].
async fn declared(subscriptions: &[Subscription]) -> Fixture {
    let fixture = Fixture::new().await;
    fixture
        .sql("insert into postrider.event_type (type, exposure) values ('a.b', 'external')")
        .await;
    fixture.sql(EACH_JOB).await;
    fixture.admin().await.declare_subscriptions(subscriptions).await.unwrap();
    fixture
}

/// The same, with the jobs of the events `x1` to `x{count}`.
async fn with_backlog(subscriptions: &[Subscription], count: i32) -> Fixture {
    let fixture = declared(subscriptions).await;
    fixture.record_many("a.b", "x", count).await;
    fan_out(&fixture).await;
    fixture
}

/// Runs a relay until nothing is owed.
async fn fan_out(fixture: &Fixture) {
    let relay = fixture.engine().start().await.unwrap();
    fixture.wait_fanned_out().await;
    relay.shutdown().await;
}

/// The number of jobs in each row of a table, for the subscription `s`.
async fn sizes(fixture: &Fixture, table: &str) -> String {
    let sql = format!(
        "select coalesce(j.batch_size, 1)::text from postrider.{table} j
         join postrider.subscription s on s.id = j.subscription_id and s.name = 's' order by j.id"
    );
    fixture.texts(&sql).await.join(" ")
}

/// The jobs that did not complete at their first attempt.
async fn exceptions(fixture: &Fixture) -> Vec<String> {
    let sql = "select format('%s %s after %s', subject, state, attempt) from each_job
        where (state, attempt) <> ('completed', 1) order by 1";
    fixture.texts(sql).await
}

async fn job_of(fixture: &Fixture, name: &str, subject: &str) -> i64 {
    fixture
        .count(&format!("select id from each_job where (name, subject) = ('{name}', '{subject}')"))
        .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_is_one_row_from_its_fan_out_to_the_history() {
    let fixture = with_backlog(&[batched(10, 1)], 21).await;
    assert_eq!(sizes(&fixture, "job").await, "10 10 1");
    let (handler, mut got) = collector();
    let engine = fixture.engine().subscribe(batched(10, 1), handler).start().await.unwrap();
    for _ in 0..21 {
        let delivery = got.next().await;
        assert_eq!(delivery.lease.job_id, job_of(&fixture, "s", &delivery.event.subject).await);
    }
    fixture.wait_finished().await;
    fixture.wait_count("select count(*) from postrider.lease", 0).await;
    let counted = "select count(*) + (select last_value from postrider.batched_count)
        from postrider.job_history";
    assert_eq!(fixture.count(counted).await, 21, "rates count each job");
    assert!(fixture.count("select count(*) from postrider.job_history").await < 10);
    fixture.record_many("a.b", "alone", 1).await;
    assert_eq!(got.next().await.event.subject, "alone1", "no event waits for others");
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn ids_that_others_draw_meanwhile_make_batches_smaller() {
    let fixture = declared(&[batched(10, 1)]).await;
    fixture.sql("alter sequence postrider.job_id_seq increment by 3").await;
    fixture.record_many("a.b", "x", 13).await;
    fan_out(&fixture).await;
    assert_eq!(sizes(&fixture, "job").await, "4 4 4 1");
    assert_eq!(fixture.count("select count(distinct subject) from each_job").await, 13);
}

#[tokio::test(flavor = "multi_thread")]
async fn filters_coalescing_and_lanes_select_the_same_jobs_beside_batches() {
    let shapes = |name: &str| {
        let of = |suffix: &str| eager(&format!("{name}{suffix}"), &["a.b"], 1);
        [
            of("f").filter("$.data > 3"),
            of("e").filter("1 / $.data"),
            of("c").coalesce(),
            of("t").tenant("t1"),
        ]
    };
    let limited =
        eager("limited", &["a.b"], 1).lanes(postrider::Lanes::by(postrider::LaneBy::Tenant, 1));
    let all = [&shapes("u")[..], &shapes("b").map(|own| own.batch(50)), &[limited]].concat();
    let fixture = declared(&all).await;
    fixture
        .sql(
            "select postrider.record('a.b', 'x' || n % 3, to_jsonb(n), tenant => 't' || n % 2)
        from generate_series(0, 11) n",
        )
        .await;
    fan_out(&fixture).await;
    let jobs = async |prefix: &str| {
        let sql = format!(
            "select concat_ws(' ', substr(j.name, 2), f.seq, j.data, j.state)
             from postrider.fanout f
             join each_job j on j.id = any(f.job_ids) and j.name like '{prefix}_' order by 1"
        );
        fixture.texts(&sql).await
    };
    assert_eq!(jobs("b").await, jobs("u").await);
    assert_eq!(jobs("b").await.len(), 8 + 12 + 12 + 6);
    assert_eq!(fixture.count("select count(batch_size) from postrider.job").await, 4);
    let in_lanes = "select count(*) from postrider.job join postrider.lane_call c using (lane_id)
        where lane_id = postrider.lane_of(c.subscription_id, 'tenant', tenant, '')";
    assert_eq!(fixture.count(in_lanes).await, 12);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_that_does_not_simply_complete_leaves_its_batch() {
    let fixture = with_backlog(&[batched(20, 2)], 20).await;
    let seen = Seen::default();
    let handler =
        seen.then(async |delivery: Delivery| match (&*delivery.event.subject, delivery.attempt) {
            ("x1", 1) | ("x5", _) => Outcome::Retry("not now".into()),
            ("x7", _) => Outcome::Discard("never".into()),
            ("x9", _) => Outcome::done_with("nine").unwrap(),
            _ => Outcome::Done(None),
        });
    let engine = fixture.engine().subscribe(batched(20, 2), handler).start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    let expected = ["x1 completed after 2", "x5 discarded after 2", "x7 discarded after 1"];
    assert_eq!(exceptions(&fixture).await, expected);
    assert_eq!((seen.runs().len(), fixture.count("select count(*) from each_job").await), (22, 20));
    let outputs =
        "select concat(id, output, batch_size) from postrider.job_history where output is not null";
    assert_eq!(fixture.texts(outputs).await, ["9\"nine\""]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_that_is_split_while_it_runs_completes_all_the_same() {
    let fixture = with_backlog(&[batched(5, 1)], 5).await;
    let gate = Gate::closed();
    let waiting = gate.clone();
    let engine = fixture.engine().subscribe_batch(batched(5, 1), move |_| {
        let gate = waiting.clone();
        async move { gate.pass().await }
    });
    let engine = engine.start().await.unwrap();
    gate.wait_for(1).await;
    fixture.admin().await.cancel_job(3).await.unwrap();
    gate.open();
    engine.shutdown().await;
    assert_eq!(sizes(&fixture, "job_history").await, "4 1");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_keeps_to_its_slots_and_gives_back_what_waits_too_long() {
    let fixture = with_backlog(&[batched(20, 1)], 20).await;
    let gate = Gate::closed();
    let engine = fixture.engine().queue("default", 3).subscribe(batched(20, 1), gate.handler());
    let engine = engine.start().await.unwrap();
    gate.wait_for(3).await;
    fixture.wait_count("select count(*) from each_job where state = 'pending'", 17).await;
    let in_turn = "select count(*) from postrider.job where due_at = created_at";
    assert_eq!((sizes(&fixture, "job").await.as_str(), fixture.count(in_turn).await), ("3 17", 2));
    gate.let_pass(19);
    fixture.wait_count("select count(*) from each_job where state = 'completed'", 19).await;
    gate.open();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!((gate.most(), exceptions(&fixture).await), (3, Vec::new()));
}

#[tokio::test(flavor = "multi_thread")]
async fn large_and_small_payloads_reach_every_local_subscriber() {
    let both = [batched(50, 1), eager("t", &["a.b"], 1).batch(7)];
    let fixture = declared(&both).await;
    fixture
        .sql(
            "select postrider.record('a.b', n::text, to_jsonb(repeat('x', n)))
        from generate_series(0, 24500, 500) n",
        )
        .await;
    let check = async |delivery: Delivery| {
        let text = delivery.event.payload.as_json().unwrap();
        assert_eq!((text.len() - 2).to_string(), delivery.event.subject);
    };
    let engine =
        both.into_iter().fold(fixture.engine(), |engine, own| engine.subscribe(own, check));
    let engine = engine.start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(fixture.count("select count(*) from each_job where state = 'completed'").await, 100);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_few_megabytes_are_read_for_jobs_without_a_slot() {
    let fixture = declared(&[batched(100, 1)]).await;
    fixture
        .sql(
            "select postrider.record('a.b', 'x', to_jsonb(repeat('x', 200000)))
        from generate_series(1, 100)",
        )
        .await;
    let gate = Gate::closed();
    let engine = fixture.engine().queue("default", 1).drain_limit(Duration::ZERO);
    let engine = engine.subscribe(batched(100, 1), gate.handler()).start().await.unwrap();
    gate.wait_for(1).await;
    assert!(fixture.count("select count(*) from each_job where state = 'running'").await < 50);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pull_gets_what_it_asks_for_and_answers_for_each_event() {
    let pulled = batched(20, 1).sink(SinkKind::Pull, Settings::default());
    let fixture = with_backlog(&[pulled], 30).await;
    let admin = fixture.admin().await;
    let request = PullRequest { events_max: 6, lease: PATIENCE, wait: Duration::ZERO };
    let events = admin.pull("s", &request).await.unwrap();
    let receipts: Vec<_> = events.iter().map(|event| event.receipt).collect();
    assert_eq!((receipts.len(), sizes(&fixture, "job").await.as_str()), (6, "6 14 10"));
    assert_eq!(admin.extend(&receipts[5..], PATIENCE).await.unwrap(), [ReceiptStatus::Taken]);
    assert_eq!(admin.acknowledge(&receipts[2..]).await.unwrap(), [ReceiptStatus::Taken; 4]);
    let refusal = Refusal { error: "no".into(), ..Refusal::default() };
    let refused = admin.refuse(&receipts[1..3], &refusal).await.unwrap();
    assert_eq!(refused, [ReceiptStatus::Taken, ReceiptStatus::Stale]);
    admin.acknowledge(&receipts[..1]).await.unwrap();
    assert_eq!(sizes(&fixture, "job_history").await, "1 1 4");
    assert_eq!(fixture.count("select count(*) from postrider.lease").await, 0);
    let next = admin.pull("s", &request).await.unwrap();
    assert_eq!((&*next[0].event.subject, next[0].attempt), ("x7", 1));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_that_kills_its_process_takes_no_other_with_it() {
    let fixture = declared(&[batched(20, 1)]).await;
    fixture.record_many("a.b", "x", 5).await;
    fixture.record_many("a.b", "deadly", 1).await;
    fixture.record_many("a.b", "y", 5).await;
    let mut process = Process::start(&fixture, "aborts in a batch");
    let mut crashes = 0;
    wait_until("every job is finished", PATIENCE, async || {
        if process.has_ended() {
            process = Process::start(&fixture, "aborts in a batch");
            crashes += 1;
        }
        let done = fixture.count("select count(*) from each_job where state > 'running'").await;
        (done == 11).then_some(()).ok_or(format!("{done} are, after {crashes} crashes"))
    })
    .await;
    assert_eq!(exceptions(&fixture).await, ["deadly1 discarded after 1"]);
    assert_eq!(crashes, 2, "one in the batch, which counts for nobody, and one alone");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_statement_that_does_not_know_batches_changes_only_the_first_job() {
    let fixture = with_backlog(&[batched(100, 1)], 103).await;
    fixture
        .sql(
            "delete from postrider.job where id = 101;
        update postrider.job set state = 'running', lease_token = 1, started_at = now(), attempt = 1
        where id = 1",
        )
        .await;
    let states = "select format('%s %s', count(distinct subject), state) from each_job
        where subject <> 'x101' group by state order by state";
    assert_eq!(fixture.texts(states).await, ["101 pending", "1 running"]);
    assert_eq!(fixture.count("select count(*) from each_job").await, 102);
    fixture
        .sql(
            "select postrider.keep_batches_whole(true);
        update postrider.job set state = 'running', lease_token = 1, started_at = now(), attempt = 1
        where id = 2;
        select postrider.complete_many('{2,3,4}', 1);
        delete from postrider.job_history",
        )
        .await;
    let completed = "select subject from each_job where state = 'completed' order by id";
    assert_eq!(fixture.texts(completed).await, ["x3", "x4"]);
}
