//! Workers that pull under one session: what it has leased, for how long, and what it may pull.

use std::time::Duration;

use postrider::admin::{Admin, NewPullWorker, PullRequest, PulledJob, ReceiptStatus};
use postrider::{ErrorKind, Kind, Policy, Uuid};

use crate::fixture::Fixture;

const HOUR: Duration = Duration::from_secs(3600);
const SESSIONS: &str = "select count(*) from postrider.session where ended_at is null";
const JOBS: &str = "select format('%s %s %s', id, state, attempt) from postrider.job order by id";
const AGE: &str = "update postrider.lease set claimed_at = claimed_at - interval '2 hours'";
const DELAYED: &str = "select count(*) from pg_stat_activity
    where datname = current_database() and wait_event = 'advisory'";

fn new_worker(kind: &str) -> NewPullWorker {
    let mut new = NewPullWorker::new("host:7", "tests 1.0");
    new.kinds = vec![kind.to_owned()];
    new.lease = HOUR;
    new
}

/// Declares the kind `mail` with three jobs that time out at once, and opens a worker for it.
async fn with_worker() -> (Fixture, Admin, Uuid) {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let policy = Policy { timeout_ms: 1, ..Policy::default() };
    admin.declare_kind(Kind::<()>::named("mail").unwrap().policy(policy).for_pull()).await.unwrap();
    fixture.sql("select postrider.enqueue('mail') from generate_series(1, 3)").await;
    let id = admin.open_worker(&new_worker("mail"), |_| false).await.unwrap();
    (fixture, admin, id)
}

async fn pull_one(admin: &Admin, worker: Uuid) -> Option<PulledJob> {
    let request = PullRequest { events_max: 1, ..PullRequest::default() };
    admin.worker(worker).pull_jobs("mail", &request).await.unwrap().pop()
}

#[tokio::test]
async fn one_session_holds_all_pulls_beyond_their_timeout_until_it_is_closed() {
    let (fixture, admin, id) = with_worker().await;
    let done = pull_one(&admin, id).await.unwrap();
    admin.acknowledge(&[done.receipt]).await.unwrap();
    let long = pull_one(&admin, id).await.unwrap();
    let cancelled = pull_one(&admin, id).await.unwrap();
    admin.cancel_job(cancelled.id).await.unwrap();
    fixture.sql(AGE).await;
    let receipts = [done.receipt, long.receipt, cancelled.receipt];
    let statuses = admin.worker(id).renew(&receipts, 2 * HOUR).await.unwrap();
    assert_eq!(statuses, [ReceiptStatus::Stale, ReceiptStatus::Taken, ReceiptStatus::Stale]);
    assert_eq!(fixture.count(SESSIONS).await, 1);
    assert_eq!(fixture.count(&format!("{SESSIONS} and expires_at > now() + '90 min'")).await, 1);
    let [process] = admin.overview().await.unwrap().processes.try_into().unwrap();
    assert_eq!((&*process.name, &*process.version), ("host:7", "tests 1.0"));

    admin.worker(id).close().await.unwrap();
    assert_eq!(fixture.texts(JOBS).await, ["2 pending 0"]);
    let pulled = admin.worker(id).pull_jobs("mail", &PullRequest::default()).await.map(drop);
    for ended in [pulled, admin.worker(id).keep_alive(HOUR).await] {
        let error = ended.unwrap_err();
        assert_eq!((error.kind(), error.field()), (ErrorKind::NotFound, Some("worker")));
    }
}

/// Makes each `change` of a table wait while somebody holds the advisory lock 42, and takes that.
async fn delay_at(fixture: &Fixture, change: &str) {
    let trigger = format!(
        "create function wait_for_42() returns trigger language plpgsql as $$
         begin perform pg_advisory_xact_lock_shared(42); return new; end $$;
         create trigger wait before {change} execute function wait_for_42();
         select pg_advisory_lock(42)"
    );
    fixture.sql(&trigger).await;
}

#[tokio::test]
async fn a_worker_that_is_closing_does_not_pull_its_own_jobs_again() {
    let (fixture, admin, id) = with_worker().await;
    let all = PullRequest { events_max: 3, ..PullRequest::default() };
    admin.worker(id).pull_jobs("mail", &all).await.unwrap();
    delay_at(&fixture, "delete on postrider.lease for each statement").await;

    let pulling = async {
        fixture.wait_count(DELAYED, 1).await;
        let pulled = admin.worker(id).pull_jobs("mail", &all).await;
        fixture.sql("select pg_advisory_unlock(42)").await;
        pulled
    };
    let (closed, pulled) = tokio::join!(admin.worker(id).close(), pulling);

    closed.unwrap();
    assert_eq!(pulled.unwrap_err().field(), Some("worker"));
    assert_eq!(fixture.texts(JOBS).await, ["1 pending 0", "2 pending 0", "3 pending 0"]);
}

#[tokio::test]
async fn a_pull_that_commits_after_its_worker_has_closed_uses_no_attempt() {
    let (fixture, admin, id) = with_worker().await;
    delay_at(&fixture, "insert on postrider.lease for each row").await;

    let closing = async {
        fixture.wait_count(DELAYED, 1).await;
        admin.worker(id).close().await.unwrap();
        fixture.sql("select pg_advisory_unlock(42)").await;
    };
    let (pulled, ()) = tokio::join!(pull_one(&admin, id), closing);
    assert_eq!(pulled.unwrap().id, 1);

    let engine = fixture.engine().start().await.unwrap();
    fixture.wait_count("select count(*) from postrider.lease", 0).await;
    engine.shutdown().await;
    assert_eq!(fixture.texts(JOBS).await, ["1 pending 0", "2 pending 0", "3 pending 0"]);
    assert_eq!(fixture.count("select count(*) from postrider.job_attempt").await, 0);
}

#[tokio::test]
async fn a_job_that_never_reached_its_worker_is_retried_once_its_pull_is_old() {
    let (fixture, admin, id) = with_worker().await;
    let known = [pull_one(&admin, id).await.unwrap().receipt];
    pull_one(&admin, id).await.unwrap();
    admin.worker(id).renew(&known, HOUR).await.unwrap();
    fixture.sql(AGE).await;
    admin.worker(id).keep_alive(HOUR).await.unwrap();
    assert_eq!(fixture.texts(JOBS).await, ["1 running 1", "2 running 1", "3 pending 0"]);
    admin.worker(id).renew(&known, HOUR).await.unwrap();
    assert_eq!(fixture.texts(JOBS).await, ["1 running 1", "2 pending 1", "3 pending 0"]);
}

#[tokio::test]
async fn a_worker_keeps_to_a_queues_limit_and_renews_its_shares() {
    let (fixture, admin, id) = with_worker().await;
    admin.limit_queue("default", Some(2)).await.unwrap();
    let first = pull_one(&admin, id).await.unwrap();
    let second = pull_one(&admin, id).await.unwrap();
    assert!(pull_one(&admin, id).await.is_none());
    admin.worker(id).renew(&[first.receipt, second.receipt], 2 * HOUR).await.unwrap();
    assert_eq!(fixture.count(&format!("{SESSIONS} and expires_at > now() + '90 min'")).await, 3);
    assert_eq!(admin.overview().await.unwrap().processes.len(), 1);
    admin.acknowledge(&[first.receipt]).await.unwrap();
    pull_one(&admin, id).await.unwrap();
    admin.worker(id).close().await.unwrap();
    assert_eq!(fixture.texts(JOBS).await, ["2 pending 0", "3 pending 0"]);
    assert_eq!(fixture.count(SESSIONS).await, 0);
}

#[tokio::test]
async fn a_worker_stands_in_for_a_handler_only_while_it_may() {
    let (fixture, admin, other) = with_worker().await;
    admin.declare_kind(Kind::<()>::named("report").unwrap()).await.unwrap();
    fixture.sql("select postrider.enqueue('report')").await;
    let refused = admin.open_worker(&new_worker("report"), |_| false).await.unwrap_err();
    assert!(refused.hint().unwrap().contains("--handles report"), "{refused}");
    admin.open_worker(&new_worker("webhook.delivery"), |_| true).await.unwrap_err();
    let request = PullRequest::default();
    let id = admin.open_worker(&new_worker("report"), |name| name == "report").await.unwrap();
    admin.worker(id).pull_jobs("report", &request).await.unwrap_err();
    let jobs = admin.worker(id).may_handle(true).pull_jobs("report", &request).await.unwrap();
    assert_eq!(jobs.len(), 1);
    admin.declare_kind(Kind::<()>::named("mail").unwrap()).await.unwrap();
    admin.worker(other).pull_jobs("mail", &request).await.unwrap_err();
}

#[tokio::test]
async fn the_session_of_an_engine_is_no_worker() {
    let (fixture, admin, _) = with_worker().await;
    let engine = fixture.engine().start().await.unwrap();
    let id = fixture.texts("select id::text from postrider.session where version <> 'pull'").await;
    let worker = admin.worker(id[0].parse().unwrap());
    worker.pull_jobs("mail", &PullRequest::default()).await.unwrap_err();
    worker.close().await.unwrap_err();
    assert_eq!(fixture.count(SESSIONS).await, 2);
    engine.shutdown().await;
}
