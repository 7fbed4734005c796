//! Why an attempt or a job has ended is stored, and only a failure is an incident.

use std::collections::HashMap;
use std::time::Duration;

use postrider::admin::{Admin, BulkAction, JobFilter, JobSearch, JobSelection, JobView, Retried};
use postrider::{Backoff, EndReason, HandlerError, Job, Outcome, Policy};
use serde_json::Value;

use crate::enqueue::kind;
use crate::fixture::Fixture;

const HOUR: Duration = Duration::from_secs(3600);

/// Each way in which a job can end, with the error by which version 0.3.0 tells it, if it does.
const ENDS: [(EndReason, &str, Option<&str>); 13] = [
    (EndReason::Failed, "discarded", Some("no")),
    (EndReason::TimedOut, "discarded", None),
    (EndReason::Crashed, "discarded", Some("attempt 1 of 1 died with its process (a)")),
    (EndReason::Unreachable, "discarded", Some("unreachable for five days: down")),
    (EndReason::Expired, "discarded", Some("expired before it started")),
    (EndReason::Skipped, "discarded", None),
    (EndReason::Disabled, "discarded", Some("the endpoint is disabled: by a person")),
    (EndReason::Deleted, "discarded", Some("the endpoint was deleted")),
    (EndReason::Erased, "discarded", Some("[erased]")),
    (EndReason::Cancelled, "cancelled", Some("cancelled by a person")),
    (EndReason::Replaced, "cancelled", Some("replaced by job 7")),
    (EndReason::Obsolete, "cancelled", Some("its row was deleted")),
    (EndReason::Moved, "cancelled", Some("moved to billing:8080")),
];

/// Makes job 1 of the kind `k` the only job, and lets it have ended so.
async fn store_ended(fixture: &Fixture, state: &str, reason: Option<EndReason>, error: &str) {
    let reason = reason.map_or("null".to_owned(), |reason| format!("'{reason}'"));
    let insert = format!(
        "truncate postrider.job, postrider.job_history;
        insert into postrider.job_history (id, subscription_id, origin, priority, tenant, attempt,
          extra_attempts, created_at, finished_at, arguments, state, ended_because, last_error)
        select 1, s.id, 'enqueue', 2, '', 1, 0, now(), now(), '{{}}', '{state}', {reason}, '{error}'
        from postrider.subscription s where s.name = 'k';
        select setval('postrider.job_id_seq', 1)"
    );
    fixture.sql(&insert).await;
}

/// Checks all that follows from the reason of job 1.
async fn check_end(admin: &Admin, reason: EndReason, case: &str) {
    assert_eq!(admin.job_reasons(&[1]).await.unwrap()[&1], reason, "{case}");
    assert_eq!(admin.reason_counts().await.unwrap(), HashMap::from([(reason, 1)]), "{case}");
    for wanted in [reason, EndReason::Snoozed] {
        let search = JobSearch::default().reason(Some(wanted));
        let listed = admin.search_jobs(&JobFilter::default(), &search).await.unwrap();
        assert_eq!(listed.items.len(), usize::from(wanted == reason), "{case}");
    }

    let concerns = admin.subscription_attention(None).await.unwrap().items;
    assert_eq!(!concerns.is_empty(), reason.is_failure(), "{case}");
    let failed = admin.job_totals(None).await.unwrap().discarded.at_least;
    assert_eq!(failed, i64::from(reason.is_failure()), "{case}");
    let errors = admin.job_errors(&JobFilter::default(), &JobSearch::default()).await.unwrap();
    assert!(errors.items.is_empty() || !reason.rules_out_retry(), "{case}");

    let all = JobSelection::default();
    let taken = admin.preview_jobs(BulkAction::Retry, &all, |_| {}).await.unwrap();
    assert_eq!(taken, i64::from(!reason.rules_out_retry()), "{case}");

    let is_gone = matches!(reason, EndReason::Erased | EndReason::Moved);
    let is_risky = matches!(reason, EndReason::Expired | EndReason::Replaced | EndReason::Obsolete);
    assert_eq!(admin.retry_warning(&[1]).await.unwrap().is_some(), is_risky, "{case}");
    assert_eq!(matches!(admin.retry_job(1).await, Ok(Retried::Revived)), !is_gone, "{case}");
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn alerts_lists_and_retries_follow_the_reason_whatever_the_error_says() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    let admin = fixture.admin().await;

    let misleading = ["no", "[erased]", "moved to billing:8080", "expired before it started"];
    for (reason, state, _) in ENDS {
        for error in misleading {
            store_ended(&fixture, state, Some(reason), error).await;
            check_end(&admin, reason, &format!("{reason}: {error}")).await;
        }
    }
}

#[tokio::test]
async fn the_jobs_of_an_older_release_get_their_reason_from_its_words() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    let admin = fixture.admin().await;

    for (reason, state, error) in ENDS {
        let Some(error) = error else { continue };
        store_ended(&fixture, state, None, error).await;
        check_end(&admin, reason, error).await;
    }
}

#[tokio::test]
async fn only_a_search_for_its_whole_error_retries_an_expired_job_with_a_warning() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    store_ended(&fixture, "discarded", Some(EndReason::Expired), "expired before it started").await;
    let admin = fixture.admin().await;

    let search = |text: &str| JobSelection { error: Some(text.into()), ..JobSelection::default() };
    assert_eq!(admin.preview_jobs(BulkAction::Retry, &search("expired"), |_| {}).await.unwrap(), 0);
    assert_eq!(admin.preview_jobs_by_id(BulkAction::Retry, &[1, 2]).await.unwrap(), 1);

    let selection = search("Expired before it started");
    let warning = admin.bulk_retry_warning(&selection).await.unwrap().unwrap();
    assert_eq!(warning, "the deadline of 1 job has passed, and a retry ignores that");
    assert_eq!(admin.act_on_jobs(BulkAction::Retry, &selection, |_| {}).await.unwrap(), 1);
}

#[tokio::test]
async fn a_bulk_retry_without_a_state_warns_of_the_jobs_that_have_not_failed() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    store_ended(&fixture, "cancelled", Some(EndReason::Cancelled), "cancelled by a person").await;
    fixture
        .sql("select postrider.enqueue('k', delay => unnest('{0,1 day,2 days}'::interval[]))")
        .await;
    let admin = fixture.admin().await;

    let warning = admin.bulk_retry_warning(&JobSelection::default()).await.unwrap().unwrap();
    let expected = "the retry revives 1 job that somebody cancelled and runs 2 jobs ahead";
    assert!(warning.starts_with(expected), "{warning}");

    let states = vec![JobView::Cancelled, JobView::Scheduled];
    let named = JobSelection { states, ..JobSelection::default() };
    assert_eq!(admin.bulk_retry_warning(&named).await.unwrap(), None);
}

#[tokio::test]
async fn the_database_and_the_library_know_the_same_reasons() {
    let fixture = Fixture::new().await;
    let stored = fixture.texts("select unnest(enum_range(null::postrider.end_reason))::text").await;
    assert_eq!(stored, Vec::from_iter(EndReason::ALL.iter().map(ToString::to_string)));
}

#[tokio::test(flavor = "multi_thread")]
async fn each_attempt_has_its_reason_and_only_failures_are_charted() {
    let handler = async |job: Job<Value>| match job.key.as_deref().unwrap_or_default() {
        "snoozed" => Ok(Outcome::Snooze(HOUR)),
        "suspended" => job.steps().sleep("rest", HOUR).await.map(|()| Outcome::Done(None)),
        _ => Err(HandlerError::retry("no")),
    };
    let hangs = async |_: Job<Value>| std::future::pending::<()>().await;
    let patient = Policy { backoff: Backoff::list([HOUR]).unwrap(), ..Policy::default() };
    let hasty = Policy { max_attempts: 1, timeout_ms: 20, ..patient.clone() };

    let fixture = Fixture::new().await;
    let engine = fixture.engine().handle(kind("k").policy(patient), handler);
    let engine = engine.handle(kind("slow").policy(hasty), hangs).start().await.unwrap();
    engine.maintain().await.unwrap();
    let jobs = "select postrider.enqueue('k', key => unnest('{failed,snoozed,suspended}'::text[]));
        select postrider.enqueue('slow', key => 'timed_out')";
    fixture.sql(jobs).await;
    fixture.wait_count("select count(*) from postrider.job_attempt", 4).await;

    let admin = fixture.admin().await;
    for id in 1..=4 {
        let job = admin.job(id).await.unwrap().unwrap();
        let reason: EndReason = job.key.as_ref().unwrap().parse().unwrap();
        let context = admin.job_context(&job).await.unwrap();
        assert_eq!(context.reason, Some(reason));
        assert_eq!(context.reason_of(&job.attempts[0]), Some(reason));
        assert_eq!(engine.observer().counts().ended_because(reason), 1, "{reason}");

        let details =
            fixture.texts(&format!("select reason from postrider.job_details({id})")).await;
        assert_eq!(details, [reason.as_str()]);
    }

    engine.advance_clock(Duration::from_secs(100));
    engine.maintain().await.unwrap();
    let samples = "select concat(min(failures), ' ', max(failures)) from postrider.sample";
    assert_eq!(fixture.texts(samples).await, ["0 2"]);

    let rates = admin.rates(HOUR, Duration::from_secs(10)).await.unwrap();
    let charted = rates.iter().filter_map(|rate| rate.failed_per_s).fold(0.0, f64::max);
    assert!(charted > 0.0, "{rates:?}");
    engine.shutdown().await;
}

#[tokio::test]
async fn only_due_jobs_count_as_due_and_only_those_of_a_handler_for_workers() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["idle", "k", "paused"]).await;
    let jobs = "select postrider.enqueue(kind, delay => wait, priority => level)
        from unnest('{k,paused}'::text[]) kind, unnest('{0,1 hour}'::interval[]) wait,
          unnest('{high,bulk}'::text[]) level";
    fixture.sql(jobs).await;
    let admin = fixture.admin().await;
    admin.pause_subscription("paused").await.unwrap();

    let all = admin.due_jobs().await.unwrap();
    let due = all.iter().map(|due| (&*due.subscription, due.jobs.at_least, due.is_for_workers));
    assert_eq!(Vec::from_iter(due), [("idle", 0, true), ("k", 2, true), ("paused", 2, false)]);
    assert_eq!(admin.job_totals(None).await.unwrap().due.at_least, 4);

    let counts = admin.job_counts(None, None).await.unwrap();
    let scheduled = counts.iter().find(|count| count.state == JobView::Scheduled).unwrap();
    assert_eq!(scheduled.jobs.at_least, 4);
}
