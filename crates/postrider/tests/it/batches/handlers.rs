//! Batch handlers, and completing the jobs of a batch in transactions.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::admin::{Erasure, PullRequest, Refusal, Retried};
use postrider::{Batch, Delivery, EngineBuilder, ErrorKind, HandlerError, Settings, SinkKind};

use super::{batched, declared, exceptions, fan_out, sizes, with_backlog};
use crate::fixture::{Fixture, PATIENCE};
use crate::support::eager;

fn subjects(batch: &Batch) -> Vec<String> {
    batch.deliveries().iter().map(|delivery| delivery.event.subject.clone()).collect()
}

/// Runs a batch handler until `left` jobs are unfinished, and returns the subjects of its calls.
async fn calls(
    fixture: &Fixture,
    max_attempts: i32,
    left: i64,
    handler: fn(&Batch) -> Result<(), HandlerError>,
) -> Vec<String> {
    let calls = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&calls);
    let engine = fixture.engine().subscribe_batch(batched(4, max_attempts), move |batch| {
        noted.lock().unwrap().push(subjects(&batch).join(" "));
        async move { handler(&batch) }
    });
    let engine = engine.start().await.unwrap();
    fixture.wait_count("select count(*) from each_job where state <= 'running'", left).await;
    engine.shutdown().await;
    let mut calls = calls.lock().unwrap().clone();
    calls.sort();
    calls
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_handler_ends_single_deliveries_and_completes_the_rest() {
    let fixture = with_backlog(&[batched(4, 2)], 8).await;
    let calls = calls(&fixture, 2, 1, |batch| {
        for (index, subject) in subjects(batch).iter().enumerate() {
            match subject.as_str() {
                "x1" => batch.fail(index, HandlerError::retry("not now")),
                "x3" => batch.fail(index, HandlerError::permanent("never")),
                "x6" => batch.snooze(index, Duration::from_secs(3600)),
                _ => {}
            }
        }
        Ok(())
    });
    assert_eq!(calls.await, ["x1", "x1 x2 x3 x4", "x5 x6 x7 x8"]);
    let expected = ["x1 discarded after 2", "x3 discarded after 1", "x6 pending after 0"];
    assert_eq!(exceptions(&fixture).await, expected);
    assert_eq!(sizes(&fixture, "job_history").await, "1 2 1 3");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_call_that_fails_as_a_whole_is_repeated_for_each_event_alone() {
    let fixture = with_backlog(&[batched(4, 1)], 6).await;
    let calls = calls(&fixture, 1, 0, |batch| {
        assert!(!subjects(batch).contains(&"x6".into()), "secret of x6");
        match subjects(batch).contains(&"x2".into()) {
            true => Err(HandlerError::permanent("secret of x2")),
            false => Ok(()),
        }
    });
    assert_eq!(calls.await, ["x1", "x1 x2 x3 x4", "x2", "x3", "x4", "x5", "x5 x6", "x6"]);
    assert_eq!(exceptions(&fixture).await, ["x2 discarded after 1", "x6 discarded after 1"]);
    let quoted = "select job_id::text from postrider.job_attempt where error ~ 'secret' order by 1";
    assert_eq!(fixture.texts(quoted).await, ["2", "6"], "erasure finds an error by its job");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_delivery_that_was_failed_keeps_its_outcome_when_the_call_panics() {
    let fixture = with_backlog(&[batched(4, 1)], 3).await;
    let calls = calls(&fixture, 1, 0, |batch| {
        if batch.deliveries().len() > 1 {
            batch.fail(1, HandlerError::permanent("never"));
            panic!("after failing x2");
        }
        Ok(())
    });

    assert_eq!(calls.await, ["x1", "x1 x2 x3", "x3"]);
    assert_eq!(exceptions(&fixture).await, ["x2 discarded after 1"]);
}

/// Every stored error that quotes something, by the table that has it.
const QUOTES: &str = "
    select 'attempt ' || error from postrider.job_attempt where error ~ 'quotes'
    union all select 'job ' || last_error from postrider.job where last_error ~ 'quotes'
    union all select 'history ' || last_error from postrider.job_history where last_error ~ 'quotes'
    order by 1";

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_clears_the_errors_that_others_got_in_the_same_call() {
    for deletes in [false, true] {
        let fixture = with_backlog(&[batched(4, 1)], 8).await;
        let calls = calls(&fixture, 1, 0, |batch| {
            let error = format!("quotes {}", subjects(batch).join(" "));
            batch.fail(0, HandlerError::permanent(error));
            Ok(())
        });
        assert_eq!(calls.await, ["x1 x2 x3 x4", "x5 x6 x7 x8"]);

        // The job of `x3` has completed, and still shares its row.
        let admin = fixture.admin().await;
        let mut erasure = Erasure::of_subject("x3");
        erasure.delete = deletes;
        let check = async || admin.preview_erasure(&erasure, PATIENCE).await.unwrap();
        assert_eq!(check().await.counts.other_rows, 1);
        admin.erase(&erasure, PATIENCE).await.unwrap();

        let of_other_call = ["attempt quotes x5 x6 x7 x8", "history quotes x5 x6 x7 x8"];
        assert_eq!(fixture.texts(QUOTES).await, of_other_call);
        assert_eq!(check().await.counts.other_rows, 0);
        let job = admin.job(1).await.unwrap().unwrap();
        assert_eq!(job.summary.last_error.unwrap(), "[erased with its batch]");
        assert!(job.attempts[0].report.is_none(), "only webhooks show a report");
        assert_eq!(admin.retry_job(1).await.unwrap(), Retried::Revived);

        // Completed jobs expire before discarded ones, which must not turn a check dirty.
        let expire = "select keep_batches_whole(true); delete from job_completed";
        fixture.sql(expire).await;
        assert_eq!(check().await.counts.other_rows, 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_preview_that_finds_the_customer_counts_the_errors_of_calls_with_expired_jobs() {
    let fixture = with_backlog(&[batched(4, 1)], 4).await;
    let calls = calls(&fixture, 1, 0, |batch| {
        batch.fail(0, HandlerError::permanent("quotes x3"));
        Ok(())
    });
    assert_eq!(calls.await, ["x1 x2 x3 x4"]);
    fixture.sql("select keep_batches_whole(true); delete from job_completed").await;

    let admin = fixture.admin().await;
    let erasure = Erasure::of_subject("x3");
    let preview = admin.preview_erasure(&erasure, PATIENCE).await.unwrap().counts;
    assert_eq!(preview.other_rows, 1);
    assert_eq!(admin.erase(&erasure, PATIENCE).await.unwrap().counts, preview);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_erasure_clears_the_error_of_a_job_that_was_pulled_in_the_same_batch() {
    let pulled = batched(4, 2).sink(SinkKind::Pull, Settings::default());
    let fixture = with_backlog(&[pulled], 2).await;
    let admin = fixture.admin().await;
    let request = PullRequest { events_max: 2, lease: PATIENCE, wait: Duration::ZERO };
    let events = admin.pull("s", &request).await.unwrap();

    // A worker over HTTP reports each delivery of a call by itself.
    admin.acknowledge(&[events[1].receipt]).await.unwrap();
    let refusal = Refusal { error: "quotes x2".into(), ..Refusal::default() };
    admin.refuse(&[events[0].receipt], &refusal).await.unwrap();
    assert_eq!(fixture.texts(QUOTES).await, ["attempt quotes x2", "job quotes x2"]);

    admin.erase(&Erasure::of_subject("x2"), PATIENCE).await.unwrap();
    assert!(fixture.texts(QUOTES).await.is_empty());
    assert_eq!(fixture.count("select count(*) from postrider.job").await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_that_were_fanned_out_singly_share_a_call() {
    let fixture = declared(&[batched(4, 1)]).await;
    for prefix in ["a", "b", "c"] {
        fixture.record_many("a.b", prefix, 1).await;
        fan_out(&fixture).await;
    }
    assert_eq!(calls(&fixture, 1, 0, |_| Ok(())).await, ["a1 b1 c1"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_handler_needs_a_batch_size() {
    let fixture = declared(&[]).await;
    let engine = fixture.engine().subscribe_batch(eager("s", &["a.b"], 1), async |_| ());
    let error = engine.declare_only().await.unwrap_err();
    assert_eq!((error.kind(), error.field()), (ErrorKind::Configuration, Some("batch")));
}

const LEDGER: &str = "create table ledger (subject text check (subject <> 'x6'))";
const WRITTEN: &str = "select string_agg(subject, ' ' order by subject) from ledger";

#[tokio::test(flavor = "multi_thread")]
async fn a_batch_commits_with_its_writes_or_not_at_all() {
    let fixture = with_backlog(&[batched(4, 1)], 7).await;
    fixture.sql(LEDGER).await;
    let engine = fixture.engine().queue("default", 2);
    let engine = engine.subscribe_batch_in_transaction(batched(4, 1), |batch, transaction| {
        Box::pin(async move {
            for (index, subject) in subjects(&batch).iter().enumerate() {
                match subject.as_str() {
                    "x1" => batch.fail(index, HandlerError::retry("no")),
                    _ => {
                        transaction.execute("insert into ledger values ($1)", &[subject]).await?;
                    }
                }
            }
            Ok(())
        })
    });
    let engine = engine.start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(fixture.texts(WRITTEN).await, ["x2 x3 x4 x5 x7"]);
    assert_eq!(exceptions(&fixture).await, ["x1 discarded after 1", "x6 discarded after 1"]);
    let together = "select count(*) from ledger l, postrider.job_history h
        where h.batch_size = 3 and l.xmin = h.xmin";
    assert_eq!(fixture.count(together).await, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_event_of_a_batch_can_commit_in_a_transaction_of_its_own() {
    let fixture = with_backlog(&[batched(9, 1)], 9).await;
    fixture.sql(LEDGER).await;
    let strict = "select format('alter database %I set default_transaction_isolation = %L',
        current_database(), 'repeatable read')";
    fixture.sql(&fixture.texts(strict).await[0]).await;
    let engine = fixture.engine().queue("default", 5);
    let engine =
        engine.subscribe_in_transaction(batched(9, 1), |delivery: Delivery, transaction| {
            Box::pin(async move {
                transaction
                    .execute("insert into ledger values ($1)", &[&delivery.event.subject])
                    .await?;
                Ok(None)
            })
        });
    let engine = engine.start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(fixture.texts(WRITTEN).await, ["x1 x2 x3 x4 x5 x7 x8 x9"]);
    assert_eq!(exceptions(&fixture).await, ["x6 discarded after 1"]);
}

/// Adds a handler that completes each event in a transaction of its own, one at a time. Also
/// returns how many batches were left unsplit at the start of each call.
fn completing_singly(fixture: &Fixture) -> (EngineBuilder, Arc<Mutex<Vec<i64>>>) {
    let seen = Arc::new(Mutex::new(Vec::new()));
    let noted = Arc::clone(&seen);
    let database = fixture.database();

    let engine = fixture.engine().queue("default", 1);
    let engine = engine.subscribe(batched(3, 1), move |delivery: Delivery| {
        let noted = Arc::clone(&noted);
        let database = database.clone();
        async move {
            let mut client = database.connect().await?;
            let mut transaction = client.transaction().await?;
            let batches = transaction.query_one("select count(batch_size) from postrider.job", &[]);
            let batches = batches.await?.get(0);
            noted.lock().unwrap().push(batches);

            delivery.complete(&mut transaction).await?;
            Ok::<(), HandlerError>(transaction.commit().await?)
        }
    });
    (engine, seen)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_first_claim_splits_batches_for_a_handler_that_declares_its_transactions() {
    let fixture = with_backlog(&[batched(3, 1)], 3).await;
    assert_eq!(sizes(&fixture, "job").await, "3");

    let (engine, seen) = completing_singly(&fixture);
    let engine = engine.completes_in_transaction().start().await.unwrap();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(*seen.lock().unwrap(), [0, 0, 0]);

    let without_handler = fixture.engine().completes_in_transaction().declare_only().await;
    assert_eq!(without_handler.unwrap_err().kind(), ErrorKind::Configuration);
}

#[tokio::test(flavor = "multi_thread")]
async fn later_claims_split_batches_for_a_handler_that_does_not_declare_its_transactions() {
    let fixture = with_backlog(&[batched(3, 1)], 1).await;
    let (engine, seen) = completing_singly(&fixture);
    let engine = engine.start().await.unwrap();
    fixture.wait_finished().await;

    // The only slot is free again only after the engine has seen the first call's transaction.
    fixture.record_many("a.b", "y", 3).await;
    fixture.wait_fanned_out().await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(*seen.lock().unwrap(), [0, 0, 0, 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn completing_needs_the_token_of_every_job() {
    let fixture = with_backlog(&[batched(4, 1)], 8).await;
    fixture
        .sql(
            "select postrider.keep_batches_whole(true);
        update postrider.job set state = 'running', lease_token = id,
          started_at = now(), attempt = 1",
        )
        .await;
    for (call, code) in [
        ("complete(2, 5)", "PR005"),
        ("complete_many('{2,3}', 5)", "PR005"),
        ("complete_many('{4,5}', 1)", "PR005"),
        ("complete_many('{1}', null)", "PR005"),
        ("complete_many(null, 1)", "PR002"),
    ] {
        let error = fixture.client.batch_execute(&format!("select postrider.{call}")).await;
        assert_eq!(error.unwrap_err().code().unwrap().code(), code, "{call}");
    }
    fixture
        .sql("select postrider.complete_many('{}', 1), postrider.complete_many('{1,3,3}', 1)")
        .await;
    let completed = "select subject from each_job where state = 'completed' order by id";
    assert_eq!(fixture.texts(completed).await, ["x1", "x3"]);
    assert_eq!(sizes(&fixture, "job").await, "2 4");
    fixture.sql("select postrider.complete(7, 5)").await;
    assert_eq!(fixture.texts(completed).await, ["x1", "x3", "x7"]);
    assert_eq!(sizes(&fixture, "job").await, "2 1 1 1");
}
