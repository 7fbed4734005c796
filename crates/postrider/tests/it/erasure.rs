//! Erasure: what goes and what stays, with interruptions, running jobs and maintenance.

mod markers;
mod workflows;

use std::collections::BTreeSet;
use std::time::Duration;

use postrider::admin::{Admin, ConcernKind, Erased, Erasure, PullRequest, Retried};
use postrider::{Delivery, ErrorKind, Settings, SinkKind};

use crate::fixture::{Fixture, PATIENCE};
use crate::support::{Seen, eager};

/// Gives the customers 7 and 8 an owed event, a pending delivery, a discarded enqueued job and a
/// waiting outbox row each.
const CUSTOMERS: &str = "
    delete from postrider.event; delete from postrider.owed; delete from postrider.job;
    delete from postrider.job_history; delete from postrider.job_attempt;
    delete from postrider.adoption_row;
    select postrider.record('a', state, jsonb_build_object('id', n, 'note', 'secret_' || n))
    from generate_series(7, 8) n, unnest('{owed,pending}'::text[]) state;
    with fanned as (delete from postrider.owed o using postrider.event e
      where e.seq = o.seq and e.subject = 'pending' returning e.*)
    insert into postrider.job (event_seq, event_occurred_at, due_at, created_at, subscription_id,
      origin, priority, tenant, last_error)
    select seq, occurred_at, now(), now(), 1, 'fanout', 2, '', data from fanned;
    insert into postrider.adoption_row (adoption_id, is_new, source, occurred_at, tenant, data)
    select 1, true, last_error::jsonb, now(), '', last_error::jsonb from postrider.job;
    insert into postrider.job_attempt
    select id, 1, now(), now(), null, 'retry', last_error, last_error::jsonb from postrider.job;
    insert into postrider.job_history (id, finished_at, created_at, subscription_id, attempt,
      extra_attempts, state, origin, priority, tenant, last_error, arguments)
    select nextval('postrider.job_id_seq'), now(), now(), 1, 1, 0, 'discarded', 'enqueue', 2, '',
      last_error, last_error::jsonb from postrider.job";

async fn rows_with(fixture: &Fixture, text: &str) -> i64 {
    let rows = ["event", "job", "job_history", "job_attempt", "adoption_row"].map(|table| {
        format!("(select count(*) from postrider.{table} t where t::text ~ '{text}')")
    });
    fixture.count(&format!("select {}", rows.join(" + "))).await
}

/// Runs up to `count` batches from the start, and stops early at the end or to wait.
async fn batches(admin: &Admin, erasure: &Erasure, count: usize) -> Erased {
    let mut erasure = erasure.clone();
    let mut erased = admin.erase(&erasure, Duration::ZERO).await.unwrap();
    for _ in 1..count {
        if erased.next.is_some() && erased.waits_for.is_none() {
            erasure.after = erased.next;
            erased = admin.erase(&erasure, Duration::ZERO).await.unwrap();
        }
    }
    erased
}

#[tokio::test]
async fn an_erasure_that_stops_after_any_batch_is_finished_by_repeating_it() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    fixture.subscription("s", &["a"]).await;
    let admin = fixture.admin().await;
    // A payload is the hardest selection, because erasing destroys what it matches.
    let mut erasure = Erasure::default();
    erasure.payload = Some(Erasure::parse_payload(r#"{"id": 7}"#).unwrap());
    for (delete, steps) in [(true, 14), (false, 12)] {
        erasure.delete = delete;
        for stop_after in 1..steps {
            fixture.sql(CUSTOMERS).await;
            let preview = admin.preview_erasure(&erasure, PATIENCE).await.unwrap().counts;
            assert_eq!((preview.events, preview.skipped_events), (2, 1));
            assert_eq!((preview.jobs, preview.cancelled_jobs), (2, 1));
            assert_eq!(batches(&admin, &erasure, stop_after).await.receipt, None);
            let check = admin.preview_erasure(&erasure, PATIENCE).await.unwrap().counts;
            assert!(!check.is_nothing() || rows_with(&fixture, "secret_7").await == 0);

            let erased = admin.erase(&erasure, PATIENCE).await.unwrap();
            assert_eq!(erased.counts, preview, "delete: {delete}, after {stop_after}");
            assert_eq!(rows_with(&fixture, "secret_7").await, 0);
            assert_eq!(rows_with(&fixture, "secret_8").await, 6);
            assert_eq!(rows_with(&fixture, "").await, if delete { 6 } else { 11 });
        }
        assert!(admin.preview_erasure(&erasure, PATIENCE).await.unwrap().counts.is_nothing());
    }
    let receipts = "select count(*) from postrider.audit where action = 'data.erase'
        and target ~ 'events: 2 .1 skipped., jobs: 2 .1 cancelled.'";
    assert_eq!(fixture.count(receipts).await, 24);
    for state in ["cancelled", "discarded"] {
        let job = format!(
            "select id from postrider.job_history
             where state = '{state}' and last_error = '[erased]'"
        );
        assert_eq!(admin.retry_job(fixture.count(&job).await).await.unwrap(), Retried::EventGone);
    }
}

#[tokio::test]
async fn an_erasure_deletes_only_the_events_whose_jobs_it_has_deleted() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    fixture.subscription("s", &["a"]).await;
    fixture.sql(CUSTOMERS).await;
    let admin = fixture.admin().await;
    let writer = fixture.db.client().await;
    let [mut first, second] = [r#"{"id": 7}"#, r#"{"id": 8}"#].map(|payload| {
        let mut erasure = Erasure::default();
        erasure.payload = Some(Erasure::parse_payload(payload).unwrap());
        erasure.delete = true;
        erasure
    });
    let late = r#"begin; select postrider.record('a', 'late', '{"id": 7}')"#;
    writer.batch_execute(late).await.unwrap();
    // The first is about to delete its events, and the second has just cleared its own.
    first.after = batches(&admin, &first, 12).await.next;
    assert_eq!(batches(&admin, &second, 6).await.receipt, None);
    writer.batch_execute("commit").await.unwrap();

    for erasure in [&first, &second] {
        assert_eq!(admin.erase(erasure, PATIENCE).await.unwrap().counts.events, 2);
    }
    assert_eq!(rows_with(&fixture, "secret").await, 0);
    first.after = None;
    assert_eq!(admin.preview_erasure(&first, PATIENCE).await.unwrap().counts.events, 1);
}

#[tokio::test]
async fn a_running_job_is_stopped_before_its_payload_goes() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    let admin = fixture.admin().await;
    let seen = Seen::default();
    let handler = seen.then(|_: Delivery| std::future::pending::<()>());
    let engine = fixture.engine().subscribe(eager("s", &["a"], 5), handler).start().await.unwrap();
    fixture.sql(r#"select postrider.record('a', 'c', '"secret"')"#).await;
    seen.wait_for(1).await;

    // The lock keeps the job running, however slow this test is.
    let erasure = Erasure::of_subject("c");
    fixture.sql("begin; select from postrider.job for update").await;
    assert!(batches(&admin, &erasure, 9).await.waits_for.unwrap().contains("is running"));
    fixture.sql("commit").await;
    assert_eq!(rows_with(&fixture, "secret").await, 1);
    fixture.sql("update postrider.erasure set continued_at = now() - interval '1 hour'").await;
    let concerns = admin.attention().await.unwrap().items;
    assert!(concerns.iter().any(|concern| concern.kind == ConcernKind::UnfinishedErasure));

    assert_eq!(admin.erase(&erasure, PATIENCE).await.unwrap().counts.cancelled_jobs, 1);
    assert_eq!((rows_with(&fixture, "secret").await, seen.runs().len()), (0, 1));
    assert_eq!(fixture.count("select count(*) from postrider.erasure").await, 0);
    engine.shutdown().await;
}

#[tokio::test]
async fn batches_cover_every_row_and_retention_cannot_copy_a_payload_back() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    let record = "select count(postrider.record('a', 's', tenant => 'acme', body => 'x',
        content_type => 'secret/x')) from generate_series(1, 2001)";
    fixture.sql(record).await;
    let admin = fixture.admin().await;
    let mut erasure = Erasure::of_tenant("acme");
    // Nearly all events are pinned, so the day stays, but the call holds its lock.
    let copy = "begin; set local timezone = 'UTC';
        select postrider.expire_event_day(day, 0, now() + '1 year'), postrider.copy_pinned(day)
        from (select distinct occurred_at::date as day from postrider.event) d";
    fixture.sql(copy).await;
    let waiting = batches(&admin, &erasure, 20).await;
    assert_eq!((waiting.counts.events, waiting.waits_for.is_some()), (0, true));
    fixture.sql("commit; select postrider.record('a', 'later', tenant => 'acme')").await;

    erasure.after = waiting.next;
    let counts = admin.erase(&erasure, PATIENCE).await.unwrap().counts;
    assert_eq!((counts.events, counts.skipped_events), (2001, 2001));
    assert_eq!(rows_with(&fixture, "secret").await, 0);
    let copies = "select tablename::text from pg_tables where tablename ~ '^event_[0-9]+_kept$'";
    let copy = fixture.texts(copies).await.remove(0);
    assert_eq!(fixture.count(&format!("select count(body) from postrider.{copy}")).await, 0);
    // The check finds the event that was recorded after the start.
    assert_eq!(admin.preview_erasure(&erasure, PATIENCE).await.unwrap().counts.events, 1);
}

#[tokio::test]
async fn an_empty_or_malformed_selection_changes_nothing() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    for json in [
        "{}",
        r#"{"tenant": ""}"#,
        r#"{"tenant": "", "subject": "c"}"#,
        r#"{"tenant": "acme", "subject": ""}"#,
        r#"{"tenant": "acme", "payload": null}"#,
        r#"{"payload": {}}"#,
        r#"{"payload": {"customer": {"name": ""}}}"#,
        r#"{"subject": "c", "reference": "a\nb"}"#,
        r#"{"subject": "c", "after": "1"}"#,
    ] {
        let erasure: Erasure = serde_json::from_str(json).unwrap();
        let error = admin.erase(&erasure, PATIENCE).await.unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Invalid, "{json}: {error}");
    }
    assert!(serde_json::from_str::<Erasure>(r#"{"tenant": "acme", "subject": null}"#).is_err());
    assert!(admin.read_only().erase(&Erasure::of_subject("c"), PATIENCE).await.is_err());
    assert_eq!(fixture.count("select count(*) from postrider.audit").await, 0);
}

#[tokio::test]
async fn every_column_is_classified() {
    let mut classified = BTreeSet::new();
    for line in include_str!("erasure/columns.txt").lines().filter(|line| !line.starts_with('#')) {
        let words: Vec<&str> = line.split(' ').collect();
        assert!(["cleared", "deleted", "kept"].contains(&words[0]), "{line}");
        classified.extend(words[2..].iter().map(|column| format!("{}.{column}", words[1])));
    }
    let columns = "select c.relname || '.' || a.attname::text from pg_class c
        join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
        where c.relnamespace = 'postrider'::regnamespace and c.relkind in ('r', 'p')
          and not c.relispartition";
    let columns = BTreeSet::from_iter(Fixture::new().await.texts(columns).await);
    let odd: Vec<_> = columns.symmetric_difference(&classified).collect();
    assert!(odd.is_empty(), "decide in erasure/columns.txt what an erasure does to {odd:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_is_retried_during_an_erasure_never_gets_the_cleared_event() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    let admin = fixture.admin().await;
    let seen = Seen::default();
    let ordered = || eager("s", &["a"], 5).in_order(postrider::OnFailure::Block);
    let engine = || fixture.engine().subscribe(ordered(), seen.handler());
    engine().declare_only().await.unwrap();
    let pulled = eager("pulled", &["a"], 5).sink(SinkKind::Pull, Settings::default());
    fixture.sql("update postrider.event_type set exposure = 'external'").await;
    admin.create_subscription(&pulled).await.unwrap();
    fixture.sql(r#"select postrider.record('a', 'c', '"secret"')"#).await;
    fixture.engine().run_due().await.unwrap();
    for job in [1, 2] {
        admin.cancel_job(job).await.unwrap();
    }

    // The erasure has found no unfinished job, and is about to clear the event.
    let mut erasure = Erasure::of_subject("c");
    erasure.after = batches(&admin, &erasure, 9).await.next;
    for job in [1, 2] {
        assert_eq!(admin.retry_job(job).await.unwrap(), Retried::Revived);
    }
    assert_eq!(batches(&admin, &erasure, 1).await.counts.events, 1);

    engine().run_due().await.unwrap();
    let request = PullRequest { events_max: 1, lease: PATIENCE, wait: Duration::ZERO };
    assert_eq!((admin.pull("pulled", &request).await.unwrap().len(), seen.runs().len()), (0, 0));
    let erased = "select count(*) from postrider.job_history where ended_because = 'erased'";
    assert_eq!(fixture.count(erased).await, 2);

    admin.erase(&Erasure::of_subject("c"), PATIENCE).await.unwrap();
    assert!(admin.preview_erasure(&Erasure::of_subject("c"), PATIENCE).await.unwrap().is_clean());
}
