//! A job's log: its order, its limits, and how long it lives.

use std::io::Write as _;
use std::sync::Arc;
use std::time::Duration;

use postrider::admin::Erasure;
use postrider::{
    Awaited, Delivery, Follower, HandlerError, Job, JobLogWriter, JobRef, LogEntry, LogLevel,
    Policy,
};
use serde_json::{Value, json};
use tokio::sync::Semaphore;

use crate::enqueue::kind;
use crate::fixture::{Fixture, PATIENCE};
use crate::following::follower;
use crate::support::eager;

const HOUR: Duration = Duration::from_secs(3600);
const ENTRIES: &str =
    "select concat_ws(' ', attempt, data #>> '{}', nullif(dropped, 0) || ' dropped')
    from postrider.log_entry order by job_id, number";

/// Follows the log of job 1 to its end.
async fn whole_log(follower: &Follower, mut after: i32) -> Vec<LogEntry> {
    let mut entries = Vec::new();
    loop {
        let read = follower.read_log(JobRef::new(1), after, PATIENCE).await.unwrap();
        let Awaited::Done(page) = read else { panic!("nothing follows entry {after}") };
        after = page.entries.last().map_or(after, |entry| entry.number);
        entries.extend(page.entries);
        if page.is_last {
            return entries;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_follower_gets_entries_while_the_job_runs_and_across_its_attempts() {
    let may_go_on = Arc::new(Semaphore::new(0));
    let gate = Arc::clone(&may_go_on);
    let handler = move |job: Job<Value>| {
        let gate = Arc::clone(&gate);
        async move {
            job.log(json!({ "attempt": job.attempt }));
            if job.attempt == 1 {
                drop(gate.acquire().await);
                return Err(HandlerError::retry("again"));
            }
            writeln!(JobLogWriter::default(), "a logger's line").unwrap();
            job.log(());
            Ok(())
        }
    };
    let fixture = Fixture::new().await;
    let engine = fixture.engine().handle(kind("k"), handler).start().await.unwrap();
    fixture.sql("select postrider.enqueue('k')").await;
    let follower = follower(&fixture.db.url());

    let first = follower.read_log(JobRef::new(1), 0, PATIENCE).await.unwrap();
    assert!(matches!(first, Awaited::Done(page) if page.entries.len() == 1 && !page.is_last));
    may_go_on.add_permits(1);

    let rest = whole_log(&follower, 1).await;
    let seen = Vec::from_iter(rest.iter().map(|it| (it.number, it.attempt, it.level, it.text())));
    let expected = [
        (2, 2, None, r#"{"attempt": 2}"#.to_owned()),
        (3, 2, Some(LogLevel::Info), "a logger's line".to_owned()),
        (4, 2, None, "null".to_owned()),
    ];
    assert_eq!(seen, expected);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_full_log_counts_what_it_drops_and_fails_no_job() {
    let handler = async |job: Job<(usize, usize)>| {
        let (entries, bytes) = job.arguments;
        (0..entries).for_each(|_| job.log("x".repeat(bytes)));
    };

    for (entries, bytes, kept) in [(10_500, 1, 10_000), (8, 200_000, 5), (2, 300_000, 0)] {
        let fixture = Fixture::new().await;
        let engine = fixture.engine().handle(kind("k"), handler).start().await.unwrap();
        fixture.sql(&format!("select postrider.enqueue('k', '[{entries}, {bytes}]')")).await;
        fixture.wait_count("select count(*) from postrider.job_completed", 1).await;
        let counted = "select coalesce(sum(greatest(dropped, 1)), 0) from postrider.log_entry";
        fixture.wait_count(counted, entries).await;

        let log = whole_log(&follower(&fixture.db.url()), 0).await;
        assert!(log.iter().map(|entry| i64::from(entry.number)).eq(1..=kept + 1));
        assert_eq!(i64::from(log.last().unwrap().dropped), entries - kept);
        engine.shutdown().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_workflow_logs_each_line_once_although_it_runs_from_the_top_again() {
    let handler = async |job: Job<Value>| {
        job.log("before");
        let work = async {
            job.log("inside");
            Ok(())
        };
        job.steps().run("work", work).await?;
        job.log("between");
        job.steps().sleep("first", HOUR).await?;
        job.log("awake");
        job.steps().sleep("second", HOUR).await?;
        job.log("after");
        Ok::<_, HandlerError>(())
    };
    let fixture = Fixture::new().await;
    let engine = fixture.engine().handle(kind("k"), handler).start().await.unwrap();
    fixture.sql("select postrider.enqueue('k')").await;

    for suspensions in [1, 2] {
        fixture.wait_count("select count(*) from postrider.job_attempt", suspensions).await;
        engine.advance_clock(2 * HOUR);
    }
    fixture.wait_finished().await;
    let lines = ["1 before", "1 inside", "1 between", "1 awake", "1 after"];
    assert_eq!(fixture.texts(ENTRIES).await, lines);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_logs_before_and_after_it_completes_its_job_in_a_transaction() {
    let fixture = Fixture::new().await;
    let database = fixture.database();
    let handler = move |job: Job<Value>| {
        let database = database.clone();
        async move {
            let mut client = database.connect().await?;
            let mut transaction = client.transaction().await?;
            job.log("before");
            job.complete(&mut transaction).await?;
            let stored = transaction.query(ENTRIES, &[]).await?.len();
            transaction.commit().await?;
            job.log(format!("after {stored}"));
            Ok::<_, HandlerError>(())
        }
    };
    let engine = fixture.engine().handle(kind("k"), handler).start().await.unwrap();
    fixture.sql("select postrider.enqueue('k')").await;

    fixture.wait_count("select count(*) from postrider.log_entry", 2).await;
    assert_eq!(fixture.texts(ENTRIES).await, ["1 before", "1 after 1"]);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_delivery_of_a_batch_has_its_own_log_until_its_history_is_deleted() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    let handler = async |delivery: Delivery| delivery.log(&delivery.event.subject);
    let engine = fixture.engine().subscribe(eager("s", &["a"], 1).batch(10), handler);
    let engine = engine.start().await.unwrap();
    fixture.sql("select postrider.record('a', 'n:' || n) from generate_series(1, 3) n").await;
    fixture.wait_fanned_out().await;
    fixture.wait_finished().await;

    engine.advance_clock(2 * HOUR);
    engine.maintain().await.unwrap();
    assert_eq!(fixture.texts(ENTRIES).await, ["1 n:1", "1 n:2", "1 n:3"]);

    fixture.sql("delete from postrider.job_history").await;
    engine.advance_clock(24 * 30 * HOUR);
    engine.maintain().await.unwrap();
    fixture.wait_count("select count(*) from postrider.log_entry", 0).await;
    engine.shutdown().await;
}

#[tokio::test]
async fn a_chunk_is_stored_once_and_only_under_its_lease() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    let running = "select postrider.enqueue('k');
        update postrider.job
        set state = 'running', attempt = 1, started_at = now(), lease_token = 7";
    fixture.sql(running).await;

    for (token, chunk, json) in [
        (7, 1, r#""a""#),
        (7, 1, r#""a""#),
        (8, 2, r#""stale""#),
        (7, 2, "1e1000000"),
        (7, 3, "1e130000"),
        (7, 3, "1e130000"),
        (7, 4, r#""b\u0000""#),
    ] {
        let entry = format!("'{{null}}', array['{json}'], '{{0}}'");
        fixture.sql(&format!("select postrider.append_log(1, {token}, {chunk}, {entry})")).await;
    }
    assert_eq!(fixture.texts(ENTRIES).await, ["1 a", "1 2 dropped", "1 b\u{fffd}"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_run_that_fails_before_its_stored_steps_keeps_its_lines() {
    let handler = async |job: Job<Value>| {
        job.log("connecting");
        if job.attempt != 2 {
            job.steps().run("work", async { Ok(()) }).await?;
        }
        Err::<(), _>(HandlerError::retry("no"))
    };
    let fixture = Fixture::new().await;
    let policy = Policy { max_attempts: 4, ..kind::<Value>("k").into_subscription().policy };
    let engine = fixture.engine().handle(kind("k").policy(policy), handler).start().await.unwrap();
    fixture.sql("select postrider.enqueue('k')").await;

    fixture.wait_finished().await;
    assert_eq!(fixture.texts(ENTRIES).await, ["1 connecting", "2 connecting"]);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_is_erased_takes_no_late_entry() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    let engine = fixture.engine().subscribe(eager("s", &["a"], 1), async |_: Delivery| {});
    let engine = engine.handle(kind("k"), async |_: Job<Value>| {}).start().await.unwrap();
    fixture.sql("select postrider.record('a', 'u:1'), postrider.enqueue('k', key => 'u:1')").await;
    fixture.wait_count("select count(*) from postrider.job_history", 2).await;
    engine.shutdown().await;

    fixture.admin().await.erase(&Erasure::of_subject("u:1"), PATIENCE).await.unwrap();
    let late = "select postrider.append_log(id, 7, 1, '{null}', '{1}', '{0}')
        from postrider.job_history";
    fixture.sql(late).await;
    assert_eq!(fixture.texts(ENTRIES).await, [""; 0]);
}
