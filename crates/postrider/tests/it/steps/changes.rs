//! A run is checked against the record of its job's earlier runs.

use std::future::Future;

use postrider::admin::{ConcernKind, DifferenceKind, DifferenceState, WaitReason};
use postrider::{Forecast, Job, Kind, NewJob, Wait};
use serde_json::{Value, json};

use super::{HOUR, Output, declared, kind};
use crate::fixture::Fixture;

pub(super) const ENQUEUE: &str = "select enqueue('k')";
pub(super) const A_DAY: &str = "select advance_time('1 day')";
pub(super) const NOTHING: &str = "select";

const ENDS: &str = "select concat_ws(' ', state, attempt, split_part(said, E'\\n', 1)) from (
    select id, state, attempt, last_error as said from job union all
    select id, state, attempt, coalesce(output::text, last_error) from job_history) j
    where id = 1";

impl Fixture {
    /// Runs `sql`, and then the due jobs in a strict worker. Returns how the first job stands.
    pub(super) async fn strictly<F>(
        &self,
        sql: &str,
        version: i32,
        handler: impl Fn(Job<Value>) -> F + Send + Sync + 'static,
    ) -> String
    where
        F: Future<Output = Output> + Send + 'static,
    {
        self.sql(sql).await;
        self.worker(kind().version(version), handler).strict(true).run_due().await.unwrap();
        self.texts(ENDS).await.remove(0)
    }

    /// Returns the names of the first job's steps, and then its differences.
    pub(super) async fn record_of_job(&self) -> Vec<String> {
        let stored = self.admin().await.job_steps(1).await.unwrap();
        let steps = stored.steps.into_iter().map(|step| step.name);
        steps.chain(stored.differences.into_iter().map(|it| it.sentence)).collect()
    }
}

/// Runs the steps with these names. `rest` is a sleep.
pub(super) async fn steps(job: &Job<Value>, names: &[&str]) -> Output {
    for name in names {
        match *name {
            "rest" => job.steps().sleep(name, HOUR).await?,
            _ => job.steps().run(name, async { Ok(()) }).await?,
        }
    }
    Ok(json!("done"))
}

pub(super) async fn charges(job: Job<Value>) -> Output {
    steps(&job, &["charge", "rest", "ship"]).await
}

pub(super) async fn charges_card(job: Job<Value>) -> Output {
    steps(&job, &["charge card", "rest", "ship"]).await
}

#[tokio::test]
async fn a_renamed_step_holds_its_job_until_mended_code_arrives() {
    let fixture = declared().await;
    let admin = fixture.admin().await;
    fixture.strictly(ENQUEUE, 1, charges).await;

    assert_eq!(fixture.strictly(A_DAY, 2, charges_card).await, "pending 0");
    let difference = "version 2 would skip `charge`, `rest` and run `charge card`";
    assert_eq!(fixture.record_of_job().await, ["charge", "rest", difference]);
    assert_eq!(admin.waiting(&[1]).await.unwrap()[&1].reason, WaitReason::Difference);

    let concerns = admin.attention().await.unwrap().items;
    assert_eq!(Vec::from_iter(concerns.iter().map(|it| it.kind)), [ConcernKind::HeldJobs]);
    assert_eq!(
        concerns[0].found,
        "k: 1 job is held, because the code differs from the stored steps"
    );

    // No time passes, and the held run has not made the job need its workflow version.
    assert_eq!(fixture.strictly(NOTHING, 1, charges).await, r#"completed 1 "done""#);
    assert_eq!(fixture.record_of_job().await, ["charge", "rest", "ship"]);
    assert!(admin.attention().await.unwrap().items.is_empty());
}

#[tokio::test]
async fn an_operator_lets_a_held_job_go_on() {
    let ships_only = async |job: Job<Value>| steps(&job, &["rest", "ship"]).await;
    let fixture = declared().await;
    let admin = fixture.admin().await;
    fixture.strictly(ENQUEUE, 1, charges).await;
    assert!(!admin.allow_job(1).await.unwrap());

    assert_eq!(fixture.strictly(A_DAY, 1, ships_only).await, "pending 0");
    assert_eq!(admin.allow_jobs_of("k").await.unwrap(), 1);
    assert_eq!(fixture.count("select count(*) from job where due_at <= now()").await, 1);

    assert_eq!(fixture.strictly(NOTHING, 1, ships_only).await, r#"completed 1 "done""#);
    let allowed = "version 1 may skip `charge` and run `rest`";
    assert_eq!(fixture.record_of_job().await, ["charge", "rest", "ship", allowed]);
}

#[tokio::test]
async fn without_strict_a_changed_job_goes_on_with_one_warning() {
    let fixture = declared().await;
    fixture.after(ENQUEUE, charges).await;
    assert_eq!(fixture.after(A_DAY, charges_card).await, [r#"completed 1 "done""#]);

    let warning = "version 1 skipped `charge` and ran `charge card`";
    assert_eq!(fixture.record_of_job().await, ["charge", "charge card", "rest", "ship", warning]);
}

#[tokio::test]
async fn a_handler_that_has_lost_all_its_steps_completes_no_job_in_any_way() {
    let fixture = declared().await;
    fixture.strictly(ENQUEUE, 1, charges).await;
    let held = ["charge", "rest", "version 1 would skip `charge`, `rest` and complete"];

    assert_eq!(fixture.strictly(A_DAY, 1, async |_| Ok(json!("plain"))).await, "pending 0");
    assert_eq!(fixture.record_of_job().await, held);

    fixture.sql("create table paid ()").await;
    let pays = fixture.engine().queue("default", 1).strict(true).handle_in_transaction(
        kind(),
        |_, transaction| {
            Box::pin(async move {
                transaction.batch_execute("insert into paid default values").await?;
                Ok(None)
            })
        },
    );
    pays.run_due().await.unwrap();
    assert_eq!(fixture.count("select count(*) from paid").await, 0);
    assert_eq!(fixture.count("select count(*) from job_attempt").await, 3);
    assert_eq!(fixture.record_of_job().await, held);
}

#[tokio::test]
async fn a_renamed_step_keeps_its_result_and_key_and_a_dropped_wait_ends() {
    async fn first(job: Job<Value>) -> Output {
        let key = job.steps().idempotency_key("charge");
        job.steps().run("charge", async { Ok(key) }).await?;
        job.steps().wait("review", Wait::new("a", "x", HOUR * 100)).await?;
        Ok(Value::Null)
    }
    async fn second(job: Job<Value>) -> Output {
        let steps = job.steps();
        steps.rename_step("charge", "pay");
        steps.rename_step("pay", "charge card");
        steps.drop_step("review");

        let used = steps.run("charge card", async { Ok(postrider::Uuid::nil()) }).await?;
        steps.sleep("rest", HOUR).await?;
        Ok(json!([used == steps.idempotency_key("charge card"), steps.first_version()]))
    }
    let fixture = declared().await;
    fixture.strictly(ENQUEUE, 1, first).await;
    fixture.admin().await.retry_job(1).await.unwrap();

    assert_eq!(fixture.strictly(NOTHING, 2, second).await, "pending 0");
    assert_eq!(fixture.record_of_job().await, ["charge card", "rest"]);
    assert_eq!(fixture.strictly(A_DAY, 2, second).await, "completed 1 [true, 1]");
}

#[tokio::test]
async fn a_right_run_may_repeat_a_caught_failure_and_leave_out_inner_steps() {
    async fn handler(job: Job<Value>) -> Output {
        let failing = job.steps().run::<()>("primary", async { Err("down".into()) });
        if failing.await.is_err() {
            job.steps().run("fallback", steps(&job, &["inner"])).await?;
        }
        steps(&job, &["rest", "last"]).await
    }
    let fixture = declared().await;
    fixture.strictly(ENQUEUE, 1, handler).await;

    let report = fixture.worker(kind(), handler).rehearse().await.unwrap();
    assert_eq!((report.is_safe(), report.findings[0].forecast), (true, Forecast::Unknown));
    assert_eq!(fixture.strictly(A_DAY, 1, handler).await, r#"completed 1 "done""#);
}

/// Runs code that has a child for each item, and returns their outputs.
async fn after_items(fixture: &Fixture, is_strict: bool, items: &'static [i32]) -> String {
    let handler = move |job: Job<Value>| async move {
        let children =
            items.iter().map(|item| NewJob::new("echo").unwrap().arguments(item).unwrap());
        let outputs: Vec<i32> = job.steps().map("all", children).await?.outputs().await??;
        steps(&job, &["rest"]).await?;
        Ok(json!(outputs))
    };
    let echo = async |job: Job<i32>| postrider::Outcome::done_with(&job.arguments).unwrap();

    let worker = fixture.worker(kind(), handler).handle(Kind::named("echo").unwrap(), echo);
    worker.strict(is_strict).run_due().await.unwrap();
    fixture.texts(ENDS).await.remove(0)
}

#[tokio::test]
async fn children_in_another_order_get_their_own_results_and_others_are_a_difference() {
    let fixture = declared().await;
    fixture.sql(ENQUEUE).await;
    after_items(&fixture, false, &[1, 2, 2, 3]).await;
    fixture.sql(A_DAY).await;
    assert_eq!(after_items(&fixture, false, &[2, 3, 1, 2]).await, "completed 1 [2, 3, 1, 2]");
    assert_eq!(fixture.record_of_job().await, ["all", "rest"]);

    let fixture = declared().await;
    fixture.sql(ENQUEUE).await;
    after_items(&fixture, true, &[1, 2]).await;
    fixture.sql(A_DAY).await;
    assert_eq!(after_items(&fixture, true, &[1, 3]).await, "pending 0");
    assert_eq!(after_items(&fixture, false, &[1, 3]).await, "completed 1 [1, 2]");

    let found = fixture.admin().await.job_steps(1).await.unwrap().differences;
    let found = Vec::from_iter(found.iter().map(|it| (it.kind, it.state)));
    assert_eq!(found, [(DifferenceKind::OtherChildren, DifferenceState::Warned)]);
}

#[tokio::test]
async fn a_step_that_was_not_committed_fails_the_attempt_unless_it_is_dropped() {
    let outcome = async |is_strict: bool, drops: bool, then: &'static [&'static str]| {
        let fixture = declared().await;
        let url = fixture.db.url();
        let handler = move |job: Job<Value>| {
            let url = url.clone();
            async move {
                let (mut client, connection) =
                    tokio_postgres::connect(&url, tokio_postgres::NoTls).await?;
                tokio::spawn(connection);

                let mut transaction = client.transaction().await?;
                job.steps()
                    .run_in("refund", &mut transaction, |_| Box::pin(async { Ok(()) }))
                    .await?;
                transaction.rollback().await?;
                if drops {
                    job.steps().drop_step("refund");
                }
                steps(&job, then).await
            }
        };

        fixture.sql(ENQUEUE).await;
        fixture.worker(kind(), handler).strict(is_strict).run_due().await.unwrap();
        (fixture.texts(ENDS).await.remove(0), fixture.record_of_job().await)
    };
    let refused = "pending 1 step `refund`: has returned, but its transaction was not committed";

    for then in [&["mail"][..], &[]] {
        let (end, record) = outcome(true, false, then).await;
        assert!(end.starts_with(refused) && !record.contains(&"mail".to_owned()), "{end}");
    }
    assert_eq!(outcome(true, true, &["mail"]).await.1, ["mail"]);

    let warning = "version 1 ran `mail` without a commit of `refund`";
    assert_eq!(outcome(false, false, &["mail"]).await.1, ["mail", warning]);
}

#[tokio::test]
async fn a_rehearsal_reports_what_code_would_do_and_changes_nothing() {
    async fn changed(job: Job<Value>) -> Output {
        match job.id() {
            1 | 2 => charges_card(job).await,
            3 => Ok(json!(job.steps().run::<i32>("charge", async { unreachable!() }).await?)),
            _ => {
                job.steps().report_progress(&1).await?;
                charges(job).await
            }
        }
    }
    let fixture = declared().await;
    fixture.after("select enqueue('k') from generate_series(1, 4)", charges).await;
    fixture.sql("select enqueue('k'), advance_time('1 day')").await;

    let all = "select j::text from job j union all select s::text from job_step s
        union all select u::text from subscription u order by 1";
    let before = fixture.texts(all).await;
    let report = fixture.worker(kind().version(2), changed).rehearse().await.unwrap();
    assert_eq!(fixture.texts(all).await, before);

    let text = report.to_string();
    let lines = Vec::from_iter(text.lines());
    assert!(!report.is_safe());
    assert_eq!(lines[0], "k: 2 jobs would skip `charge`, `rest` and run `charge card` (jobs 1, 2)");
    assert!(lines[1].starts_with("k: 1 job would fail: step `charge`: cannot read"), "{text}");
    assert_eq!(lines[2], "1 of 4 unfinished jobs with steps would go on as before.");
}

#[tokio::test]
async fn a_name_that_each_run_renames_or_drops_is_not_used_again() {
    let handler = async |job: Job<Value>| {
        match job.id() {
            1 => job.steps().drop_step("rest"),
            _ => job.steps().rename_step("charge", "first charge"),
        }
        charges(job).await
    };
    let fixture = declared().await;
    let ends = fixture.after("select enqueue('k'), enqueue('k')", handler).await;

    assert!(ends[0].starts_with("pending 1 step `rest`: was renamed or dropped"), "{ends:?}");
    assert!(ends[1].starts_with("pending 1 step `charge`: was renamed or dropped"), "{ends:?}");
}
