//! Real processes that are killed or suspended mid-work.

use nix::sys::signal::Signal;
use postrider::Subscription;
use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE};
use crate::process::Process;
use crate::support::{Seen, eager};

/// A type, five recorded events, and a second process that has all five jobs running.
pub(crate) async fn five_running() -> (Fixture, Process) {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let second = Process::start(&fixture, "never finishes");
    let ready = "select count(*) from postrider.registration";
    fixture.wait_count(ready, 1).await;
    fixture.record_many("a.b", "x", 5).await;
    fixture.wait_count("select count(*) from postrider.job where state = 'running'", 5).await;
    (fixture, second)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_running_jobs_of_a_process_killed_with_sigkill_run_elsewhere() {
    let (fixture, mut second) = five_running().await;
    second.kill();
    let seen = Seen::default();
    let engine =
        fixture.engine().subscribe(eager("s", &["a.b"], 5), seen.handler()).start().await.unwrap();
    engine.maintain().await.unwrap();
    let held = "select count(*) from postrider.job j
        join postrider.lease l on l.token = j.lease_token
        join postrider.session o on o.id = l.session_id and o.name = 'second'
        where o.expires_at <= clock_timestamp() + interval '15 seconds'";
    assert_eq!(fixture.count(held).await, 5, "it keeps its jobs for one lease, and no longer");
    fixture.pass_a_lease(&engine).await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(seen.subjects("s"), ["x1", "x2", "x3", "x4", "x5"]);
    assert!(seen.runs().iter().all(|run| run.attempt == 2), "the attempt that died has its number");
    let excused = "select count(*) from postrider.job_history where extra_attempts = 1";
    assert_eq!(fixture.count(excused).await, 5, "none ran alone, so each gets it back");
    let log = "select outcome || ': ' || error from postrider.job_attempt";
    assert_eq!(
        fixture.texts(log).await,
        ["lost: attempt 1 of 5 died with its process (second)"; 5]
    );
    assert_eq!(fixture.count("select count(*) from postrider.lease").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_process_that_was_stopped_past_its_lease_changes_nothing_when_it_wakes_up() {
    let (fixture, second) = five_running().await;
    second.signal(Signal::SIGSTOP);
    let seen = Seen::default();
    let engine =
        fixture.engine().subscribe(eager("s", &["a.b"], 5), seen.handler()).start().await.unwrap();
    fixture.pass_a_lease(&engine).await;
    fixture.wait_finished().await;
    let finished = "select string_agg(h::text, ' ' order by id) from postrider.job_history h";
    let before = fixture.texts(finished).await;
    second.signal(Signal::SIGCONT);
    // It finds its session ended, and opens another one.
    let again = "select count(*) from postrider.session where name = 'second' and ended_at is null";
    fixture.wait_count(again, 1).await;
    assert_eq!(fixture.texts(finished).await, before);
    assert_eq!(fixture.count("select count(*) from postrider.job").await, 0);
    let outcomes = "select distinct outcome from postrider.job_attempt";
    assert_eq!(fixture.texts(outcomes).await, ["lost"]);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_relay_process_killed_inside_a_fan_out_loses_nothing_and_doubles_nothing() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture
        .sql(
            "create function wait_for_42() returns trigger language plpgsql as $$
             begin perform pg_advisory_xact_lock_shared(42); return new; end $$;
             create trigger wait before insert on postrider.job
               for each row execute function wait_for_42();
             select pg_advisory_lock(42);",
        )
        .await;
    fixture.record_many("a.b", "x", 20).await;
    let mut second = Process::start(&fixture, "never finishes");
    let inside = "select count(*) from pg_locks where locktype = 'advisory' and not granted
        and database = (select oid from pg_database where datname = current_database())";
    fixture.wait_count(inside, 1).await;
    second.kill();
    fixture.sql("select pg_advisory_unlock(42)").await;
    let seen = Seen::default();
    let subscription: Subscription = eager("s", &["a.b"], 5);
    let engine = fixture.engine().subscribe(subscription, seen.handler()).start().await.unwrap();
    wait_until("every event is handled", PATIENCE, async || {
        let handled = seen.runs().len();
        (handled == 20).then_some(()).ok_or(format!("{handled} are"))
    })
    .await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(fixture.count("select count(*) from postrider.fanout").await, 20);
    assert_eq!(
        fixture.count("select count(distinct event_seq) from postrider.job_history").await,
        20
    );
    assert_eq!(fixture.count("select count(*) from postrider.job_history").await, 20);
}
