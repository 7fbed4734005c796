//! Bulk actions on jobs, and their preview counts.

use std::time::Duration;

use postrider::ErrorKind;
use postrider::admin::{Admin, BulkAction, EventFilter, JobSelection, JobView};
use time::OffsetDateTime;

use crate::fixture::Fixture;

/// 2,500 jobs that wait for tomorrow, 2,500 that were discarded, of two tenants; and ten others.
async fn filled() -> (Fixture, Admin) {
    let fixture = Fixture::new().await;
    fixture.kinds(&["mail", "other"]).await;
    fixture
        .sql(
            "insert into postrider.job (due_at, created_at, subscription_id, origin, priority,
               tenant, arguments, attempt, last_error)
             select now() + interval '1 day', now() - n * interval '1 s', 1, 'enqueue', 2,
               't' || n % 2, '{}', 1, 'Timeout of gateway ' || n % 5
             from generate_series(1, 2500) n;
             insert into postrider.job_history (id, finished_at, created_at, subscription_id,
               attempt,
               extra_attempts, state, origin, priority, tenant, last_error, arguments)
             select nextval('postrider.job_id_seq'), now(), now(), 1, 20, 0, 'discarded', 'enqueue',
               2, 't' || n % 2, 'boom', '{\"n\": 1}' from generate_series(1, 2500) n;
             select postrider.enqueue('other') from generate_series(1, 10)",
        )
        .await;
    let admin = fixture.admin().await;
    (fixture, admin)
}

fn mail() -> JobSelection {
    JobSelection { subscription: Some("mail".into()), ..JobSelection::default() }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preview_counts_what_the_action_then_changes_and_changes_nothing() {
    let (fixture, admin) = filled().await;
    let of_tenant = JobSelection { tenant: Some("t1".into()), ..mail() };
    let of_error = JobSelection { error: Some("GATEWAY 3".into()), ..mail() };
    let oldest = "select floor(extract(epoch from min(created_at)))::bigint from postrider.job";
    let oldest = OffsetDateTime::from_unix_timestamp(fixture.count(oldest).await).unwrap();
    let of_age = JobSelection {
        created_before: Some(oldest + Duration::from_secs(400)),
        states: vec![JobView::Retryable],
        ..mail()
    };
    let everything = "select md5(string_agg(j::text, ' ' order by id)) from postrider.job j";
    let before = fixture.texts(everything).await;
    for (action, selection, expected) in [
        (BulkAction::Retry, &of_tenant, 2500),
        (BulkAction::Cancel, &of_error, 500),
        (BulkAction::Cancel, &of_age, 400),
        (BulkAction::Purge, &mail(), 2500),
        (BulkAction::Cancel, &JobSelection::default(), 2510),
    ] {
        let counted = admin.preview_jobs(action, selection, |_| {}).await.unwrap();
        assert_eq!(counted, expected, "{action:?} {selection:?}");
    }
    assert_eq!(fixture.texts(everything).await, before);
    let mut steps = Vec::new();
    let changed = admin.act_on_jobs(BulkAction::Cancel, &of_error, |step| steps.push(step)).await;
    assert_eq!(changed.unwrap(), 500);
    assert!(
        steps.len() >= 3 && steps.windows(2).all(|two| two[0].jobs <= two[1].jobs),
        "{steps:?}"
    );
    let cancelled = "select count(*) from postrider.job_history where state = 'cancelled'
        and last_error = 'Timeout of gateway 3' and arguments = '{}'";
    assert_eq!(fixture.count(cancelled).await, 500);
}

#[tokio::test(flavor = "multi_thread")]
async fn retrying_brings_discarded_jobs_back_and_makes_waiting_ones_due() {
    let (fixture, admin) = filled().await;
    assert_eq!(admin.act_on_jobs(BulkAction::Retry, &mail(), |_| {}).await.unwrap(), 5000);
    let due = "select count(*) from postrider.job where due_at <= clock_timestamp()
        and subscription_id = 1";
    assert_eq!(fixture.count(due).await, 5000);
    let again = "select count(*) from postrider.job where arguments = '{\"n\": 1}'
        and extra_attempts = attempt and attempts_before = attempt";
    assert_eq!(fixture.count(again).await, 2500, "each has all its attempts again");
    assert_eq!(admin.act_on_jobs(BulkAction::Retry, &mail(), |_| {}).await.unwrap(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_time_that_overflows_in_utc_is_refused() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["mail"]).await;
    fixture.sql("select postrider.enqueue('mail')").await;
    let admin = fixture.admin().await;
    let west = time::UtcOffset::from_hms(-23, 0, 0).unwrap();
    let run_at = time::PrimitiveDateTime::MAX.assume_offset(west);
    let error = admin.act_on_jobs(BulkAction::Move { run_at }, &mail(), |_| {}).await.unwrap_err();
    assert_eq!((error.kind(), error.field()), (ErrorKind::Invalid, Some("run_at")));
    let older = JobSelection { created_before: Some(run_at), ..mail() };
    let error = admin.preview_jobs(BulkAction::Cancel, &older, |_| {}).await.unwrap_err();
    assert_eq!(error.field(), Some("created_before"));
    let filter = EventFilter { since: Some(run_at), ..EventFilter::default() };
    assert_eq!(admin.events(&filter).await.unwrap_err().field(), Some("since"));
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_are_rescheduled_and_finished_ones_are_deleted() {
    let (fixture, admin) = filled().await;
    let run_at = OffsetDateTime::now_utc() + Duration::from_secs(7 * 24 * 3600);
    let moved = admin.act_on_jobs(BulkAction::Move { run_at }, &mail(), |_| {}).await.unwrap();
    assert_eq!(moved, 2500);
    let later = "select count(*) from postrider.job where due_at > now() + interval '6 days'";
    assert_eq!(fixture.count(later).await, 2500);
    assert_eq!(admin.act_on_jobs(BulkAction::Purge, &mail(), |_| {}).await.unwrap(), 2500);
    assert_eq!(fixture.count("select count(*) from postrider.job_history").await, 0);
    let odd = JobSelection { states: vec![JobView::Running], ..mail() };
    let error = admin.preview_jobs(BulkAction::Purge, &odd, |_| {}).await.unwrap_err();
    assert_eq!((error.kind(), error.field()), (ErrorKind::Invalid, Some("state")));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preview_of_a_retry_leaves_out_what_cannot_come_back() {
    let (fixture, admin) = filled().await;
    // The events of ten are over their retention, and the kind of seven more is deleted.
    fixture
        .sql(
            "update postrider.job_history
             set event_seq = id, event_occurred_at = created_at, origin = 'fanout', arguments = null
             where id in (select id from postrider.job_history order by id limit 10);
             update postrider.job_history set subscription_id = 2
             where id in (select id from postrider.job_history order by id desc limit 7);
             update postrider.subscription set deleted_at = now() where id = 2",
        )
        .await;
    let finished = JobSelection { states: vec![JobView::Discarded], ..JobSelection::default() };
    let counted = admin.preview_jobs(BulkAction::Retry, &finished, |_| {}).await.unwrap();
    assert_eq!(counted, 2500 - 17);
    let changed = admin.act_on_jobs(BulkAction::Retry, &finished, |_| {}).await.unwrap();
    assert_eq!(changed, counted);
    assert_eq!(fixture.count("select count(*) from postrider.job_history").await, 17);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_action_resumes_without_including_newer_jobs() {
    let (fixture, admin) = filled().await;
    let run_at = OffsetDateTime::now_utc() + Duration::from_secs(3600);
    let action = BulkAction::Move { run_at };
    let mut steps = Vec::new();
    admin.act_on_jobs(action, &mail(), |step| steps.push(step)).await.unwrap();
    fixture.sql("select postrider.enqueue('mail')").await;
    // What was moved still matches.
    for (step, left) in steps.iter().zip([2500, 1500, 500]) {
        let rest = JobSelection { after: Some(step.place()), ..mail() };
        let changed = admin.act_on_jobs(action, &rest, |_| {}).await.unwrap();
        assert_eq!(changed, left, "from {step:?}");
    }
    let odd = JobSelection { after: Some("x.1.2".into()), ..mail() };
    let error = admin.preview_jobs(BulkAction::Purge, &odd, |_| {}).await.unwrap_err();
    assert_eq!((error.kind(), error.field()), (ErrorKind::Invalid, Some("after")));
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_to_retry_are_found_behind_any_number_of_others_in_several_goes() {
    let (fixture, admin) = filled().await;
    // As many completed ones as two batches contain stand before those that were given up.
    let complete = "update postrider.job_history set state = 'completed', started_at = now()
        where id in (select id from postrider.job_history order by id limit 2000)";
    fixture.sql(complete).await;
    let discarded = JobSelection { states: vec![JobView::Discarded], ..mail() };
    let mut steps = Vec::new();
    admin.preview_jobs(BulkAction::Retry, &discarded, |step| steps.push(step)).await.unwrap();
    assert_eq!((steps[1].jobs, steps[2].jobs), (0, 0), "{steps:?}");
    let rest = JobSelection { after: Some(steps[2].place()), ..discarded };
    assert_eq!(admin.act_on_jobs(BulkAction::Retry, &rest, |_| {}).await.unwrap(), 500);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_is_claimed_while_many_are_cancelled_is_asked_to_stop() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["mail"]).await;
    fixture.sql("select postrider.enqueue('mail') from generate_series(1, 3)").await;
    let admin = fixture.admin().await;
    let worker = fixture.db.client().await;
    let claim = "begin; update postrider.job
        set state = 'running', attempt = 1, lease_token = 1, started_at = now() where id = 2";
    worker.batch_execute(claim).await.unwrap();
    let selection = mail();
    let claim_ends = async {
        let gone = "select count(*) from postrider.job_history where state = 'cancelled'";
        fixture.wait_count(gone, 2).await;
        worker.batch_execute("commit").await.unwrap();
    };
    let cancelling = admin.act_on_jobs(BulkAction::Cancel, &selection, |_| {});
    let (cancelled, ()) = tokio::join!(cancelling, claim_ends);
    assert_eq!(cancelled.unwrap(), 3);
    let asked = "select count(*) from postrider.job where cancel_requested_at is not null";
    assert_eq!(fixture.count(asked).await, 1);
    let gone = "select count(*) from postrider.job_history where state = 'cancelled'";
    assert_eq!(fixture.count(gone).await, 2);
}
