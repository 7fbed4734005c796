//! Jobs that have not started by their deadline.

use std::time::Duration;

use postrider::{
    Backoff, ErrorKind, HandlerError, Job, JobRef, JobRequest, Kind, Lanes, NewJob, OnFailure,
    Outcome, Policy, Recorder,
};
use serde_json::Value;
use time::macros::datetime;

use crate::enqueue::kind;
use crate::fixture::Fixture;

const HOUR: Duration = Duration::from_secs(3600);
const ENDS: &str = "select concat_ws(' ', key, state, attempt, last_error)
    from postrider.job_history order by key";

fn enqueue(jobs: &str) -> String {
    format!("select postrider.enqueue_many('[{jobs}]')")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_expires_with_its_discard_event_although_no_worker_handles_its_kind() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["code.lost"]).await;
    fixture.kinds(&["code"]).await;
    fixture.sql("update postrider.subscription set discard_event = 'code.lost'").await;

    for (key, delay) in [("now", Duration::ZERO), ("later", 5 * HOUR)] {
        let job = NewJob::new("code").unwrap().key(key).delay(delay);
        let job = JobRequest::from(job).expires_after(HOUR);
        Recorder::default().enqueue_request(&mut fixture.client, &job).await.unwrap();
    }
    let engine = fixture.engine().start().await.unwrap();
    engine.advance_clock(2 * HOUR);

    fixture.wait_count("select count(*) from postrider.job_history", 1).await;
    engine.enqueue_ticks().await.unwrap();
    assert_eq!(fixture.texts(ENDS).await, ["now discarded 0 expired before it started"]);
    let events = "select concat_ws(' ', type, subject, headers ->> 'postrider-reason',
        headers ->> 'postrider-error')
        from postrider.event";
    assert_eq!(fixture.texts(events).await, ["code.lost now expired expired before it started"]);

    // An operator's retry has no deadline.
    fixture.admin().await.retry_job(1).await.unwrap();
    engine.enqueue_ticks().await.unwrap();
    assert_eq!(fixture.count("select count(*) from postrider.job").await, 2);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_claim_starts_no_expired_job_and_its_lane_goes_on() {
    let plain = kind::<Value>("k");
    let ordered = kind::<Value>("k").lanes(Lanes::in_order(OnFailure::Block));
    for (declared, others) in [(plain.clone(), 0), (plain, 1), (ordered, 1)] {
        let fixture = Fixture::new().await;
        fixture.admin().await.declare_kind(Kind::clone(&declared)).await.unwrap();
        fixture.sql(&enqueue(r#"{"kind": "k", "key": "a", "expires_at": "2020-01-01Z"}"#)).await;
        let other = "select postrider.enqueue('k', key => 'a') from generate_series(1, ";
        fixture.sql(&format!("{other}{others})")).await;

        // Without a relay, only the claim can find the deadline.
        let engine = fixture.engine().without_relay().handle(declared, async |_: Job<Value>| {});
        let engine = engine.start().await.unwrap();
        fixture.wait_count("select count(*) from postrider.job", 0).await;
        engine.shutdown().await;

        let ends = fixture.texts(&format!("{ENDS}, id")).await;
        let expected = ["a discarded 0 expired before it started", "a completed 1"];
        assert_eq!(ends, expected[..=others]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_has_started_outlives_its_deadline() {
    let handler = async |job: Job<Value>| match job.key.as_deref() {
        Some("snoozed") => Ok(Outcome::Snooze(10 * HOUR)),
        Some("asleep") => job.steps().sleep("rest", 10 * HOUR).await.map(|()| Outcome::Done(None)),
        _ => Err(HandlerError::retry("no")),
    };
    let fixture = Fixture::new().await;
    let backoff = Backoff::list([11 * HOUR]).unwrap();
    let patient = kind("k").policy(Policy { backoff, ..Policy::default() });
    let engine = fixture.engine().handle(patient, handler).start().await.unwrap();
    for key in ["snoozed", "asleep", "failed"] {
        let job = format!(r#"{{"kind": "k", "key": "{key}", "expires_after": "1 hour"}}"#);
        fixture.sql(&enqueue(&job)).await;
    }
    let put_off = "select count(*) from postrider.job where due_at > now() + interval '2 hours'";
    fixture.wait_count(put_off, 3).await;
    let deadlines = "select count(start_by) from postrider.job";
    assert_eq!(fixture.count(deadlines).await, 0);

    // A rescue leaves the deadline.
    fixture.sql("update postrider.job set start_by = now()").await;
    fixture.wait_count(deadlines, 0).await;
    assert_eq!(fixture.count(put_off).await, 3);
    engine.shutdown().await;
}

#[tokio::test]
async fn a_debounce_takes_the_newest_deadline_and_a_duplicate_leaves_it() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    let year = "select coalesce(to_char(start_by, 'YYYY'), 'none') from postrider.job";

    for (options, expected) in [
        (r#""expires_at": "2090-06-01Z""#, "2090"),
        (r#""expires_at": "2091-06-01Z""#, "2090"),
        (r#""expires_at": "2092-06-01Z", "debounce": "1 s""#, "2092"),
        (r#""debounce": "1 s""#, "none"),
    ] {
        fixture.sql(&enqueue(&format!(r#"{{"kind": "k", "unique_by": [], {options}}}"#))).await;
        assert_eq!(fixture.texts(year).await, [expected], "{options}");
    }
}

#[tokio::test]
async fn a_deadline_that_cannot_be_met_is_refused() {
    let mut fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    let now = time::OffsetDateTime::now_utc();
    let job = || JobRequest::from(NewJob::new("k").unwrap().run_at(now + HOUR));

    for (request, field) in [
        (job().expires_after(Duration::ZERO), "expires_after"),
        (job().expires_after(9000 * HOUR), "expires_after"),
        (job().expires_at(now).unwrap(), "expires_at"),
        (job().expires_at(now + 2 * HOUR).unwrap().expires_after(HOUR), "expires_at"),
    ] {
        let enqueued = Recorder::default().enqueue_request(&mut fixture.client, &request).await;
        let error = enqueued.unwrap_err();
        assert_eq!((error.kind(), error.field()), (ErrorKind::Invalid, Some(field)), "{error}");
    }
    assert_eq!(fixture.count("select count(*) from postrider.job").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_knows_when_its_job_was_enqueued() {
    let handler = async |job: Job<Value>| Outcome::done_with(&job.enqueued_at().year()).unwrap();
    let fixture = Fixture::new().await;
    let engine = fixture.engine().handle(kind("k"), handler).start().await.unwrap();

    // A lone job comes with its claim, and several are read afterwards.
    for jobs in [1, 3] {
        fixture
            .sql(&format!(
                "select postrider.enqueue('k') from generate_series(1, {jobs});
                 update postrider.job set created_at = '2020-06-01Z'"
            ))
            .await;
        fixture.wait_finished().await;
    }
    let knew = "select count(*) from postrider.job_history where output = '2020'";
    assert_eq!(fixture.count(knew).await, 4);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_debounced_job_expires_while_it_waits_for_its_predecessor() {
    let fixture = Fixture::new().await;
    let handler = async |job: Job<Value>| job.steps().sleep("rest", 10 * HOUR).await;
    let engine = fixture.engine().strict(true).handle(kind("k"), handler).start().await.unwrap();
    let job = r#"{"kind": "k", "key": "a", "unique_by": [], "debounce": "0 s",
        "expires_after": "1 hour"}"#;
    for jobs in [1, 2] {
        fixture.sql(&enqueue(job)).await;
        fixture.wait_count("select count(distinct job_id) from postrider.job_attempt", jobs).await;
    }

    engine.advance_clock(2 * HOUR);
    fixture.wait_count("select count(*) from postrider.job_history where id = 2", 1).await;
    assert_eq!(fixture.texts(ENDS).await, ["a discarded 0 expired before it started"]);
    engine.shutdown().await;
}

#[tokio::test]
async fn enqueue_takes_a_deadline_and_the_status_has_it_and_the_due_time() {
    let mut fixture = Fixture::new().await;
    fixture.kinds(&["k"]).await;
    let jobs = "select postrider.enqueue('k', expires_at => '2090-06-01Z');
        select postrider.enqueue('k', run_at => '2080-06-01Z', expires_after => '1 hour')";
    fixture.sql(jobs).await;

    let recorder = Recorder::default();
    let mut status = async |id| {
        recorder.job_status(&mut fixture.client, JobRef::new(id)).await.unwrap().unwrap()
    };
    assert_eq!(status(1).await.expires_at, Some(datetime!(2090-06-01 0:00 UTC)));
    assert_eq!(status(2).await.due_at, Some(datetime!(2080-06-01 0:00 UTC)));
    assert_eq!(status(2).await.expires_at, Some(datetime!(2080-06-01 1:00 UTC)));

    let never = "select postrider.enqueue('k', expires_after => '0')";
    let refused = fixture.client.batch_execute(never).await.unwrap_err();
    assert_eq!(refused.code().unwrap().code(), "PR002");
}
