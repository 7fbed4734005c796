//! Waiting for jobs from a process without an engine, and finding them by their key.

use std::time::Duration;

use futures_util::future::join_all;
use postrider::admin::{DatabaseRole, database_role};
use postrider::{
    Awaited, Database, ErrorKind, Follower, Job, JobEnd, JobRef, JobState, Outcome, Recorder,
    Schema,
};
use postrider_testkit::{Pooler, Proxy};
use serde_json::Value;
use tokio::sync::mpsc;

use crate::enqueue::kind;
use crate::fixture::{Fixture, PATIENCE};

const CONNECTIONS: &str = "select count(*) from pg_stat_activity
    where datname = current_database() and application_name like '% follow'";

pub(crate) fn follower(url: &str) -> Follower {
    Follower::new(&Database::new(url).unwrap(), &Schema::default())
}

async fn end_of(follower: &Follower, job: JobRef<'_>) -> JobEnd {
    match follower.await_job(job, PATIENCE).await.unwrap() {
        Awaited::Done(end) => end,
        Awaited::TimedOut => panic!("{job:?} has not ended"),
    }
}

async fn echo(job: Job<Value>) -> Outcome {
    Outcome::done_with(&job.arguments).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_thousand_waiters_share_one_connection_and_each_gets_its_own_result() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    // Together, the results are larger than one answer may be.
    let jobs = "select postrider.enqueue('k', jsonb_build_array(n, repeat('x', 5000)))
        from generate_series(1, 1000) n";
    fixture.sql(jobs).await;
    let follower = follower(&fixture.db.url());
    let all = || (1..=1000).map(JobRef::new);

    let working = async {
        fixture.wait_count(CONNECTIONS, 1).await;
        fixture.engine().handle(kind("k"), echo).start().await.unwrap()
    };
    let (ends, engine) = tokio::join!(join_all(all().map(|job| end_of(&follower, job))), working);

    let numbers = ends.iter().map(|end| end.output::<(i64, String)>().unwrap().0);
    assert!(numbers.eq(1..=1000));
    assert_eq!(fixture.count(CONNECTIONS).await, 1);

    let at_once = join_all(all().map(|job| follower.await_job(job, Duration::ZERO))).await;
    assert!(at_once.iter().all(|end| matches!(end, Ok(Awaited::Done(_)))));
    engine.shutdown().await;
}

#[tokio::test]
async fn a_producer_can_follow_only_the_jobs_that_it_names_rightly() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k", "other"]).await;
    fixture.sql("select postrider.enqueue('k', tenant => 'acme')").await;

    let role = format!("{}_web", fixture.db.name());
    let schema = Schema::default();
    let database = fixture.database();
    let grants = database_role(&database, &schema, DatabaseRole::Producer, &role, true);
    grants.await.unwrap();
    let url = fixture.db.url();
    let separator = if url.contains('?') { '&' } else { '?' };
    let follower = follower(&format!("{url}{separator}options=-crole%3D{role}"));

    let job = JobRef::new(1).tenant("acme").kind("k");
    assert!(matches!(follower.await_job(job, Duration::ZERO).await, Ok(Awaited::TimedOut)));
    for (wrong, expected) in [
        (JobRef::new(1), ErrorKind::NotFound),
        (JobRef::new(2).tenant("acme"), ErrorKind::NotFound),
        (job.kind("other"), ErrorKind::NotFound),
        (job.tenant("\0"), ErrorKind::Invalid),
    ] {
        assert_eq!(follower.await_job(wrong, PATIENCE).await.unwrap_err().kind(), expected);
        assert_eq!(follower.read_log(wrong, 0, PATIENCE).await.unwrap_err().kind(), expected);
    }

    // Nobody notifies of a cancellation.
    let cancel = fixture.sql("select postrider.cancel_job(1, 'acme')");
    let (end, ()) = tokio::join!(end_of(&follower, job), cancel);
    assert_eq!(end.state, JobState::Cancelled);
    fixture.sql(&format!("drop owned by {role}; drop role {role}")).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_waiter_rides_out_an_outage_and_reports_one_that_lasts() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    fixture.sql("select postrider.enqueue('k', '7')").await;
    let proxy = Proxy::to_database(&fixture.db.url()).await;
    let follower = follower(&proxy.url_through(&fixture.db.url()));

    let outage = async {
        fixture.wait_count(CONNECTIONS, 1).await;
        proxy.cut();
        let during = follower.await_job(JobRef::new(1), Duration::ZERO).await;
        assert_eq!(during.unwrap_err().kind(), ErrorKind::Unreachable);

        let engine = fixture.engine().handle(kind("k"), echo).start().await.unwrap();
        fixture.wait_finished().await;
        engine.shutdown().await;
        proxy.restore();
    };
    let (end, ()) = tokio::join!(end_of(&follower, JobRef::new(1)), outage);
    assert_eq!(end.output::<i32>().unwrap(), 7);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs PgBouncer"]
async fn a_waiter_behind_a_pooler_gets_its_result_without_notifications() {
    let fixture = Fixture::new().await;
    let pooler = Pooler::start(&fixture.db.url(), 2, 0).await;
    let follower = follower(&pooler.url_through(&fixture.db.url()));
    let engine = fixture.engine().handle(kind("k"), echo).start().await.unwrap();

    fixture.sql("select postrider.enqueue('k', '7', delay => '1 day')").await;
    let early = follower.await_job(JobRef::new(1), Duration::ZERO).await;
    assert!(matches!(early, Ok(Awaited::TimedOut)));
    engine.advance_clock(Duration::from_secs(86_400));

    assert_eq!(end_of(&follower, JobRef::new(1)).await.output::<i32>().unwrap(), 7);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_engine_notifies_of_ended_jobs_only_once_somebody_follows() {
    let fixture = Fixture::new().await;
    let (sender, mut heard) = mpsc::unbounded_channel();
    let listen = move |word: &str| drop(sender.send(word.to_owned()));
    let listener = fixture.database().connect_with_listener(listen).await.unwrap();
    let channel = fixture.texts("select channel from postrider.wake_keys()").await.remove(0);
    listener.batch_execute(&format!("listen \"{channel}\"")).await.unwrap();
    let mut until = async |wanted: &str| {
        let mut before = Vec::new();
        while before.last().is_none_or(|word| word != wanted) {
            before.push(tokio::time::timeout(PATIENCE, heard.recv()).await.unwrap().unwrap());
        }
        before
    };

    let engine = fixture.engine().handle(kind("k"), echo).start().await.unwrap();
    until("hello").await;
    fixture.sql("select postrider.enqueue('k')").await;
    fixture.wait_finished().await;

    fixture.sql("select postrider.follow_jobs('[]', true)").await;
    assert!(!until("following").await.contains(&"news".to_owned()));
    until("news").await;

    fixture.sql("select postrider.enqueue('k')").await;
    until("news").await;
    assert_eq!(fixture.count("select count(*) from postrider.job_history").await, 2);
    engine.shutdown().await;
}

#[tokio::test]
async fn a_key_finds_its_newest_unfinished_job_and_else_the_newest_finished_one() {
    let mut fixture = Fixture::new().await;
    fixture.kinds(&["k", "other"]).await;
    let jobs = "select postrider.enqueue(kind, key => 'order:1', tenant => tenant)
        from (values ('k', ''), ('k', ''), ('k', 'acme'), ('other', '')) j(kind, tenant)";
    fixture.sql(jobs).await;
    let recorder = Recorder::default();

    for (cancelled, expected) in [(0, 2), (2, 1), (1, 2)] {
        fixture.sql(&format!("select postrider.cancel_job({cancelled})")).await;
        let found = recorder.find_job(&mut fixture.client, "k", "order:1", "").await.unwrap();
        assert_eq!(found, Some(expected), "after cancelling {cancelled}");
    }

    let client = &mut fixture.client;
    assert_eq!(recorder.find_job(client, "k", "order:1", "acme").await.unwrap(), Some(3));
    assert_eq!(recorder.find_job(client, "k", "order:2", "").await.unwrap(), None);
    let mistyped = recorder.find_job(client, "kk", "order:1", "").await.unwrap_err();
    assert_eq!(mistyped.kind(), ErrorKind::UndeclaredKind);
}
