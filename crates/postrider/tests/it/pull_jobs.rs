//! Pulling enqueued jobs: ownership, limits, timeouts and cancellation.

use std::time::Duration;

use postrider::admin::{Admin, PullRequest, PulledJob, ReceiptStatus, Refusal};
use postrider::{ErrorKind, Kind, LaneBy, Lanes, OnFailure, Policy};

use crate::fixture::Fixture;

const HOUR: Duration = Duration::from_secs(3600);
/// The whole length of the only pull's lease, in seconds.
const LEASE: &str = "select extract(epoch from expires_at - started_at)::bigint
    from postrider.session where version = 'pull'";

/// Declares the kind `mail` for pull clients, with one job per key.
async fn with_jobs(policy: Policy, keys: &[&str]) -> (Fixture, Admin) {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    admin.declare_kind(Kind::<()>::named("mail").unwrap().policy(policy).for_pull()).await.unwrap();
    for key in keys {
        fixture.sql(&format!("select postrider.enqueue('mail', '[1.0]', key => '{key}')")).await;
    }
    (fixture, admin)
}

async fn pull(admin: &Admin) -> Vec<PulledJob> {
    admin.pull_jobs("mail", &PullRequest { lease: HOUR, ..PullRequest::default() }).await.unwrap()
}

fn ids(jobs: &[PulledJob]) -> Vec<i64> {
    let mut ids: Vec<i64> = jobs.iter().map(|job| job.id).collect();
    ids.sort_unstable();
    ids
}

#[tokio::test]
async fn a_job_arrives_with_its_arguments_and_is_retried_until_acknowledged() {
    let (fixture, admin) = with_jobs(Policy::default(), &["a"]).await;
    let first = pull(&admin).await.remove(0);
    assert_eq!((first.arguments.get(), first.key.as_deref()), ("[1.0]", Some("a")));
    assert!(pull(&admin).await.is_empty());
    let now = Refusal { delay: Some(Duration::ZERO), ..Refusal::default() };
    admin.refuse(&[first.receipt], &now).await.unwrap();
    let second = pull(&admin).await.remove(0);
    assert_eq!((second.id, second.attempt), (first.id, 2));
    let results = admin.acknowledge(&[first.receipt, second.receipt]).await.unwrap();
    assert_eq!(results, [ReceiptStatus::Stale, ReceiptStatus::Taken]);
    assert_eq!(fixture.texts("select state::text from postrider.job_history").await, ["completed"]);
}

#[tokio::test]
async fn only_an_application_kind_declared_for_pulling_hands_out_jobs() {
    let (fixture, admin) = with_jobs(Policy::default(), &["a"]).await;
    let request = PullRequest::default();
    assert_eq!(admin.pull("mail", &request).await.unwrap_err().kind(), ErrorKind::Invalid);
    fixture.subscription("out", &["a.b"]).await;
    fixture.sql("update postrider.subscription set sink = 'pull'").await;
    fixture.sql("update postrider.subscription set name = 'webhook.alert' where id = 1").await;
    admin.declare_kind(Kind::<()>::named("report").unwrap()).await.unwrap();
    fixture.sql("select postrider.enqueue('report')").await;
    for (name, reason) in [
        ("report", "go to handlers"),
        ("webhook.alert", "reserved"),
        ("out", "is a subscription"),
        ("unknown", "does not exist"),
    ] {
        let error = admin.pull_jobs(name, &request).await.unwrap_err();
        assert!(error.to_string().contains(reason), "{error}");
    }
    assert_eq!(fixture.count("select count(*) from postrider.job where attempt = 0").await, 2);
}

#[tokio::test]
async fn a_paused_or_full_queue_hands_out_nothing() {
    let (_fixture, admin) = with_jobs(Policy::default(), &["a", "b"]).await;
    admin.pause_queue("default", true).await.unwrap();
    assert!(pull(&admin).await.is_empty());
    admin.pause_queue("default", false).await.unwrap();
    admin.limit_queue("default", Some(1)).await.unwrap();
    let first = pull(&admin).await;
    assert_eq!((ids(&first), pull(&admin).await.len()), (vec![1], 0));
    admin.acknowledge(&[first[0].receipt]).await.unwrap();
    assert_eq!(ids(&pull(&admin).await), [2]);
}

#[tokio::test]
async fn a_cancelled_job_cannot_be_extended_and_holds_its_lane_until_it_is_refused() {
    let in_order = Some(OnFailure::Park);
    let lanes = Some(Lanes { by: LaneBy::Key, running_max: 1, in_order, rate: None });
    let policy = Policy { lanes, max_attempts: 1, timeout_ms: 86_400_000, ..Policy::default() };
    let (fixture, admin) = with_jobs(policy, &["a", "a"]).await;
    let first = pull(&admin).await;
    assert_eq!(ids(&first), [1]);
    admin.cancel_job(1).await.unwrap();
    assert_eq!(admin.extend(&[first[0].receipt], 2 * HOUR).await.unwrap(), [ReceiptStatus::Stale]);
    assert_eq!((fixture.count(LEASE).await, pull(&admin).await.len()), (3600, 0));
    admin.refuse(&[first[0].receipt], &Refusal::default()).await.unwrap();
    assert_eq!(fixture.texts("select state::text from postrider.job_history").await, ["cancelled"]);
    assert_eq!(ids(&pull(&admin).await), [2]);
}

#[tokio::test]
async fn no_lease_outlasts_the_timeout_by_more_than_five_seconds() {
    let policy = Policy { timeout_ms: 600_000, ..Policy::default() };
    let (fixture, admin) = with_jobs(policy, &["a", "b"]).await;
    let [done, slow] = pull(&admin).await.try_into().unwrap();
    assert_eq!((slow.timeout_ms, fixture.count(LEASE).await), (600_000, 605));
    admin.acknowledge(&[done.receipt]).await.unwrap();
    for (job, result) in [(&slow, ReceiptStatus::Taken), (&done, ReceiptStatus::Stale)] {
        assert_eq!(admin.extend(&[job.receipt], HOUR).await.unwrap(), [result]);
        assert_eq!(fixture.count(LEASE).await, 605);
    }
    fixture.sql("update postrider.session set started_at = started_at - interval '601 s'").await;
    assert_eq!(admin.extend(&[slow.receipt], HOUR).await.unwrap(), [ReceiptStatus::Stale]);
    assert_eq!(fixture.count(LEASE).await, 605);
}

#[tokio::test]
async fn a_snooze_uses_no_attempt_and_lasts_at_most_a_year() {
    let (fixture, admin) = with_jobs(Policy::default(), &["a"]).await;
    let first = pull(&admin).await.remove(0);
    admin.snooze(&[first.receipt], Duration::ZERO).await.unwrap();
    let second = pull(&admin).await.remove(0);
    assert_eq!(second.attempt, 1);
    let results = admin.snooze(&[first.receipt, second.receipt], Duration::MAX).await.unwrap();
    assert_eq!(results, [ReceiptStatus::Stale, ReceiptStatus::Taken]);
    let days = "select (extract(epoch from due_at - now()) / 86400)::bigint from postrider.job";
    assert_eq!(fixture.count(days).await, 365);
    let outcomes = fixture.texts("select outcome::text from postrider.job_attempt").await;
    assert_eq!(outcomes, ["snoozed", "snoozed"]);
}

/// The pull runs on a clock that stands still, so it never polls.
#[tokio::test(flavor = "multi_thread")]
async fn a_waiting_pull_is_woken_by_the_notification_of_a_new_job() {
    let (fixture, admin) = with_jobs(Policy::default(), &[]).await;
    let engine = fixture.engine().poll_interval(crate::fixture::PATIENCE).start().await.unwrap();
    fixture.wait_count(crate::listener::ASLEEP, 1).await;
    let database = fixture.database().with_application_name("pull");
    let observer = engine.observer();
    let (sender, pulled) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        let mut runtime = tokio::runtime::Builder::new_current_thread();
        runtime.enable_all().start_paused(true).build().unwrap().block_on(async {
            // A paused clock jumps ahead when nothing runs, unless a blocking task does.
            let (_running, until_done) = std::sync::mpsc::channel::<()>();
            tokio::task::spawn_blocking(move || until_done.recv());
            let admin = Admin::connect(&database, &postrider::Schema::default()).await.unwrap();
            let request = PullRequest { wait: Duration::from_secs(50), ..PullRequest::default() };
            let _ = sender.send(admin.woken_by(&observer).pull_jobs("mail", &request).await);
        });
    });
    let has_looked = "select count(*) from pg_stat_activity where datname = current_database()
        and application_name = 'pull' and state = 'idle' and lower(query) = 'commit'";
    fixture.wait_count(has_looked, 1).await;
    admin.enqueue(&postrider::NewJob::new("mail").unwrap()).await.unwrap();
    let pulled = tokio::time::timeout(crate::fixture::PATIENCE, pulled).await.expect("not woken");
    assert_eq!(pulled.unwrap().unwrap().len(), 1);
}
