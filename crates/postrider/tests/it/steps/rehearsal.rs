//! A rehearsal fails for whatever a deployment would strand, and for nothing else.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use postrider::admin::Timer;
use postrider::{Delivery, EngineBuilder, Job, Kind, NewJob, Subscription, Wait};
use serde::Deserialize;
use serde_json::{Value, json};

use super::changes::{A_DAY, ENQUEUE, steps};
use super::{HOUR, Output, declared, kind};

/// Rehearses, and returns whether that is safe, and the lines before the summary.
async fn rehearsed(builder: EngineBuilder) -> (bool, Vec<String>) {
    let report = builder.rehearse().await.unwrap();
    let mut lines = Vec::from_iter(report.to_string().lines().map(str::to_owned));
    lines.truncate(lines.len() - 2);
    (report.is_safe(), lines)
}

fn payment(event_type: &str, subject: &str) -> Wait {
    Wait::new(event_type, subject, 100 * HOUR)
}

#[tokio::test]
async fn a_job_that_would_miss_the_events_of_the_new_code_is_reported() {
    let waiting_for = |wait: Wait| {
        move |job: Job<Value>| {
            let wait = wait.clone();
            async move { Ok(json!(job.steps().wait("payment", wait).await?.is_some())) }
        }
    };
    let fixture = declared().await;
    fixture.after(ENQUEUE, waiting_for(payment("a", "x"))).await;

    for (wait, instead) in [
        (payment("b", "x"), "waits for `b`"),
        (Wait::any_of(["a", "b"], "x", HOUR), "waits for `a, b`"),
        (payment("a", "y"), "has another subject"),
        (payment("a", "x").filter("$.data == 1"), "selects other events of that type"),
    ] {
        let line = format!(
            "k: 1 job would go on waiting in `payment` for `a`, while the code {instead} (job 1)"
        );
        assert_eq!(rehearsed(fixture.worker(kind(), waiting_for(wait))).await, (false, vec![line]));
    }

    let with_other_timeout = fixture.worker(kind(), waiting_for(Wait::new("a", "x", HOUR)));
    assert_eq!(rehearsed(with_other_timeout).await, (true, vec![]));

    // A job that is about to run stores the new wait by itself.
    fixture.admin().await.retry_job(1).await.unwrap();
    assert!(rehearsed(fixture.worker(kind(), waiting_for(payment("b", "x")))).await.0);
}

#[tokio::test]
async fn a_wait_that_is_added_to_a_race_fails_and_one_that_is_dropped_is_a_note() {
    async fn racing(job: Job<Value>, types: &[&'static str]) -> Output {
        let steps = job.steps();
        let race = types.iter().fold(steps.race("outcome"), |race, name| {
            race.branch(*name, steps.wait(name, payment(name, "x")))
        });
        Ok(json!(race.await?.branch))
    }
    let fixture = declared().await;
    fixture.after(ENQUEUE, |job| racing(job, &["a"])).await;

    let added = fixture.worker(kind(), |job| racing(job, &["a", "b"]));
    let line = "k: 1 job would not wait in `b` for `b` before `a` ends (job 1)";
    assert_eq!(rehearsed(added).await, (false, vec![line.to_owned()]));

    let replaced = fixture.worker(kind().version(2), |job| {
        job.steps().drop_step("a");
        racing(job, &["b"])
    });
    let (is_safe, lines) = rehearsed(replaced).await;
    assert!(is_safe && lines[0].starts_with("note: k: 1 job would stay in `a`"), "{lines:?}");
}

#[tokio::test]
async fn a_wait_that_has_moved_before_a_stored_step_is_no_difference() {
    #[derive(Deserialize)]
    struct Paid {
        #[expect(dead_code, reason = "only whether it can be read matters")]
        amount: i64,
    }
    async fn pause(job: &Job<Value>) -> Result<bool, postrider::HandlerError> {
        let steps = job.steps();
        match job.id() {
            1 => match steps.wait("pause", payment("a", "x")).await? {
                Some(event) => Ok(event.data::<Paid>().map(|_| true)?),
                None => Ok(false),
            },
            _ => steps.call::<Value>("pause", NewJob::new("k")?.delay(HOUR)).await.map(|_| true),
        }
    }
    async fn old(job: Job<Value>) -> Output {
        steps(&job, &["charge"]).await?;
        pause(&job).await.map(Value::from)
    }
    async fn moved(job: Job<Value>) -> Output {
        if pause(&job).await? { steps(&job, &["charge", "ship"]).await } else { Ok(Value::Null) }
    }

    let fixture = declared().await;
    let begin = r#"select enqueue('k'), enqueue('k'), record('a', 'y', '{"amount": 1}')"#;
    fixture.after(begin, old).await;

    assert_eq!(rehearsed(fixture.worker(kind(), moved)).await, (true, vec![]));
    assert_eq!(
        fixture.strictly(r#"select record('a', 'x', '{"amount": 1}')"#, 1, moved).await,
        r#"completed 1 "done""#
    );
}

#[tokio::test]
async fn a_step_that_is_lost_before_a_wait_is_found_by_running_past_it_once() {
    static PASSED: AtomicUsize = AtomicUsize::new(0);
    async fn pay(job: &Job<Value>) -> Output {
        Ok(json!(job.steps().wait("payment", payment("a", "x")).await?.is_some()))
    }
    async fn old(job: Job<Value>) -> Output {
        steps(&job, &["charge"]).await?;
        pay(&job).await
    }
    async fn without_charge(job: Job<Value>) -> Output {
        pay(&job).await?;
        PASSED.fetch_add(1, Ordering::Relaxed);
        Ok(Value::Null)
    }
    let fixture = declared().await;
    fixture.after("select enqueue('k') from generate_series(1, 3)", old).await;

    let line = "k: 3 jobs would skip `charge` and run `payment` (jobs 1, 2, 3)";
    assert_eq!(rehearsed(fixture.worker(kind(), without_charge)).await, (false, vec![line.into()]));
    assert_eq!(PASSED.load(Ordering::Relaxed), 1);
    assert_eq!(fixture.strictly("select record('a', 'x')", 1, without_charge).await, "pending 0");
}

#[tokio::test]
async fn a_sleep_that_has_moved_before_a_stored_step_is_reported_and_holds_its_job() {
    let moved = |job| async move { steps(&job, &["rest", "charge"]).await };
    let fixture = declared().await;
    fixture.after(ENQUEUE, super::changes::charges).await;

    let line = "k: 1 job would skip `charge` and run `rest` (job 1)";
    assert_eq!(rehearsed(fixture.worker(kind(), moved)).await, (false, vec![line.into()]));
    assert_eq!(fixture.strictly(A_DAY, 1, moved).await, "pending 0");
}

#[tokio::test]
async fn the_arguments_of_jobs_without_steps_and_of_schedules_are_read_but_not_run() {
    #[derive(Deserialize)]
    struct Visit {
        number: i64,
    }
    let fixture = declared().await;
    let work = r#"create table public.t (id int primary key, at date);
        select set_timer('k', 't', 'at'), enqueue('k', '{"number": 1}'),
          set_schedule('k', 'old', '@daily', '{"id":1}'),
          set_schedule('k', 'new', '@daily', '{"number": 1}');
        insert into t values (7, '2090-01-01')"#;
    fixture.sql(work).await;

    let never = async |job: Job<Visit>| -> () { panic!("job {} has run", job.arguments.number) };
    let timer = Timer::new("k", "t", "at").before(Duration::from_secs(60));
    let builder = fixture.engine().handle(Kind::named("k").unwrap(), never).timer(timer);

    let (is_safe, lines) = rehearsed(builder).await;
    let failure = "would fail: invalid arguments for `k`: missing field `number`";
    assert!(!is_safe && lines.len() == 3, "{lines:?}");
    assert!(lines[0].starts_with(&format!("k: the jobs of 1 schedule {failure}")), "{lines:?}");
    assert!(lines[1].starts_with(&format!("k: 1 job {failure}")), "{lines:?}");
    let remark = "note: the timer of k would change, and its waiting jobs with it: \
        due 1m before at, not due at at";
    assert_eq!(lines[2], remark);
}

#[tokio::test]
async fn the_jobs_of_a_handler_that_the_app_drops_are_reported_and_those_of_other_apps_are_not() {
    let fixture = declared().await;
    let handling = |app: &str, kinds: &[&str]| {
        kinds.iter().fold(fixture.engine().app_name(app), |builder, name| {
            let charges = async |job| super::changes::charges(job).await.map(drop);
            builder.handle(Kind::named(*name).unwrap(), charges)
        })
    };
    let mail = Subscription::new("mail", ["a"]).unwrap();
    let shop = || handling("shop", &["k", "child"]).subscribe(mail.clone(), async |_: Delivery| ());

    handling("billing", &["invoice"]).declare_only().await.unwrap();
    shop().declare_only().await.unwrap();
    fixture.sql("select enqueue('child'), enqueue('invoice')").await;
    shop().run_due().await.unwrap();
    fixture.sql("select enqueue('child')").await;
    assert_eq!(rehearsed(shop()).await, (true, vec![]));

    let lines = [
        "child: 2 jobs would have no handler (jobs 1, 3)",
        "note: job kind `child` is no longer declared, and would go on accepting jobs until you \
         delete it",
        "note: subscription `mail` is no longer declared, and would go on getting events until you \
         delete it",
    ];
    assert_eq!(rehearsed(handling("shop", &["k"])).await, (false, lines.map(String::from).into()));

    let renamed = handling("shop", &["k", "offspring"]).rename("child", "offspring");
    assert!(rehearsed(renamed).await.0);
}
