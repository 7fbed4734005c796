//! What a race stores, and what becomes of its losers. The scenarios in `clients/conformance` have
//! more, for all languages.

use std::time::Duration;

use postrider::admin::JobSelection;
use postrider::{HandlerError, Job, NewJob, StepOptions, Steps, Wait};
use serde_json::{Value, json};

use super::{HOUR, Output, declared};

/// Returns the data of an event of this type about `x`.
async fn data_of(steps: &Steps, name: String, event_type: &str) -> Output {
    let event = steps.wait(&name, Wait::new(event_type, "x", 100 * HOUR)).await?;
    Ok(event.ok_or("no event came")?.data()?)
}

async fn nothing_after(steps: &Steps, duration: Duration) -> Output {
    steps.sleep("patience", duration).await.map(|()| Value::Null)
}

async fn event_or_an_hour(job: Job<Value>) -> Output {
    let steps = job.steps();
    let winner = steps
        .race("answer")
        .branch("late", nothing_after(steps, HOUR))
        .branch("heard", data_of(steps, "a".into(), "a"))
        .await?;
    Ok(json!(winner.branch))
}

#[tokio::test]
async fn races_in_a_loop_get_each_event_once() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let mut heard = Vec::new();
        for round in 0..4 {
            let name = format!("round {round}");
            let winner = steps
                .race(&name)
                .branch("a", data_of(steps, format!("a {round}"), "a"))
                .branch("b", data_of(steps, format!("b {round}"), "b"))
                .await?;
            heard.extend(winner.value.as_i64());
        }
        heard.sort_unstable();
        Ok(json!(heard))
    }

    let fixture = declared().await;
    assert_eq!(fixture.after("select enqueue('k')", handler).await, ["pending 0"]);

    // Both waits end while the job is suspended, but only one of them wins.
    let hold = "update job set due_at = now() + '1 day'; update subscription set paused_at = now()";
    fixture.sql(hold).await;
    fixture.after("select record('a', 'x', '1'), record('b', 'x', '2')", handler).await;
    assert_eq!(fixture.count("select count(event_seq) from job_step").await, 2);

    fixture.after("update subscription set paused_at = null", handler).await;
    let ends = fixture.after("select record('a', 'x', '3'), record('b', 'x', '4')", handler).await;
    assert_eq!(ends, ["completed 1 [1, 2, 3, 4]"]);
    assert_eq!(fixture.count("select count(*) from job_step where finished_at is null").await, 0);
}

#[tokio::test]
async fn an_event_that_came_before_the_deadline_wins_although_no_engine_ran() {
    let fixture = declared().await;
    fixture.after("select enqueue('k')", event_or_an_hour).await;

    let backlog = "select count(record('b', 'y')) from generate_series(1, 2000);
        select record('a', 'x', '7'); select advance_time('2 hours')";
    assert_eq!(fixture.after(backlog, event_or_an_hour).await, [r#"completed 1 "heard""#]);
}

#[tokio::test]
async fn what_happened_first_wins_whenever_an_engine_runs() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let heard = |name: &'static str| {
            let wait = Wait::new(name, job.id().to_string(), 100 * HOUR);
            async move { steps.wait(name, wait).await.map(drop) }
        };
        let race = steps.race("r").branch("a", heard("a")).branch("b", heard("b"));
        Ok(json!(race.branch("late", steps.sleep("late", HOUR)).await?.branch))
    }
    let happening = |id: usize, what: &str| match what {
        "late" => format!(
            "update job set due_at = now() where id = {id};
            update job_step set due_at = clock_timestamp() where job_id = {id} and name = 'late'"
        ),
        event => format!("select record('{event}', '{id}')"),
    };

    let orders = [["a", "b"], ["b", "a"], ["a", "late"], ["late", "a"], ["late", "b"], ["b", "a"]];
    let fixture = declared().await;
    fixture.after("select enqueue('k') from generate_series(1, 6)", handler).await;
    for (id, order) in (1..).zip(orders) {
        fixture.sql(&order.map(|what| happening(id, what)).join("; ")).await;
    }

    // The events of two more races are there before those begin.
    let before = "select enqueue('k'), enqueue('k'), record('b', '7'), record('a', '7'),
        record('a', '8'), record('b', '8')";
    let winners = orders.map(|order| order[0]).into_iter().chain(["b", "a"]);
    let ends = Vec::from_iter(winners.map(|winner| format!(r#"completed 1 "{winner}""#)));
    assert_eq!(fixture.after(before, handler).await, ends);
}

#[tokio::test]
async fn a_condition_beats_a_sleep_only_if_its_change_came_first() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let is_first_run = job.headers().is_empty();
        let wait = Wait::new("a", job.id().to_string(), 100 * HOUR);
        let changed = async {
            let check = async { Ok((!is_first_run).then_some(true)) };
            steps.wait_until("changed", wait, check).await.map(drop)
        };
        let race = steps.race("r").branch("changed", changed);
        Ok(json!(race.branch("late", steps.sleep("late", HOUR)).await?.branch))
    }

    let fixture = declared().await;
    fixture.after("select enqueue('k'), enqueue('k')", handler).await;
    let changes = r#"update subscription set paused_at = now();
        update job set headers = '{"a": "b"}';
        select record('a', '1'); select advance_time('2 hours'); select record('a', '2')"#;
    fixture.after(changes, handler).await;

    let ends = fixture.after("update subscription set paused_at = null", handler).await;
    assert_eq!(ends, [r#"completed 1 "changed""#, r#"completed 1 "late""#]);
}

#[tokio::test]
async fn the_branches_of_a_race_and_of_a_join_log_each_line_once() {
    async fn reminders(job: &Job<Value>) -> Result<(), HandlerError> {
        let steps = job.steps();
        for round in 0..3 {
            steps.sleep(&format!("grace {round}"), HOUR).await?;
            job.log("overdue");
            steps.run(&format!("remind {round}"), async { Ok(()) }).await?;
            job.log(format!("sent {round} at {:?}", std::time::Instant::now()));
        }
        Ok(())
    }
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        job.log("begun");
        if job.id() == 1 {
            let paid = async { data_of(steps, "a".into(), "a").await.map(drop) };
            steps.race("r").branch("paid", paid).branch("late", reminders(&job)).await?;
        } else {
            let brief =
                async { steps.sleep("brief", HOUR).await.map(|()| job.log("brief is over")) };
            tokio::try_join!(brief, reminders(&job))?;
        }
        Ok(Value::Null)
    }

    let fixture = declared().await;
    fixture.after("select enqueue('k'), enqueue('k')", handler).await;
    for _ in 0..3 {
        fixture.after("select advance_time('61 minutes')", handler).await;
    }

    let logs = "select string_agg(line, ', ' order by line) from (
          select job_id, split_part(data #>> '{}', ' at ', 1) as line from log_entry) e
        group by job_id order by job_id";
    let reminded = "overdue, overdue, overdue, sent 0, sent 1, sent 2";
    let expected = [format!("begun, {reminded}"), format!("begun, brief is over, {reminded}")];
    assert_eq!(fixture.texts(logs).await, expected);
}

#[tokio::test]
async fn a_sleep_ends_while_a_step_runs() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let winner = steps
            .race("quote")
            .branch("quoted", steps.run("ask", std::future::pending()))
            .branch("late", nothing_after(steps, Duration::from_millis(20)))
            .await?;
        Ok(json!(winner.branch))
    }

    let fixture = declared().await;
    assert_eq!(fixture.after("select enqueue('k')", handler).await, [r#"completed 1 "late""#]);
    let stored = "select concat_ws(' ', name, output) from job_step where name <> ''
        order by finished_at";
    assert_eq!(fixture.texts(stored).await, ["patience", r#"quote {"winner": "late"}"#]);
}

#[tokio::test]
async fn a_deployment_that_drops_the_winner_of_a_race_fails_the_attempt() {
    async fn before(job: Job<Value>) -> Output {
        let winner = job.steps().race("answer").branch("gone", async { Ok(()) }).await?;
        Err(HandlerError::retry(winner.branch))
    }

    let fixture = declared().await;
    assert_eq!(fixture.after("select enqueue('k')", before).await, ["pending 1 gone"]);

    let ends = fixture.after("select advance_time('1 hour')", event_or_an_hour).await;
    assert!(ends[0].contains("step `answer`: was won by `gone`, which is none of"), "{ends:?}");
}

#[tokio::test]
async fn a_retry_leaves_the_children_of_a_loser_cancelled() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let child = async { Ok(steps.call("child", NewJob::new("k")?.delay(9 * HOUR)).await??) };
        steps
            .race("quote")
            .branch("child", child)
            .branch("late", nothing_after(steps, HOUR))
            .await?;
        Err(HandlerError::permanent("no"))
    }

    let fixture = declared().await;
    fixture.after("select enqueue('k')", handler).await;
    let ends = fixture.after("select advance_time('2 hours')", handler).await;
    assert!(ends[0] == "discarded 1 no" && ends[1].starts_with("cancelled 0"), "{ends:?}");

    let admin = fixture.admin().await;
    let warning = admin.bulk_retry_warning(&JobSelection::default()).await.unwrap().unwrap();
    assert!(warning.starts_with("the parent of 1 job has moved on"), "{warning}");

    let steps = admin.job_steps(1).await.unwrap().steps;
    let losers = steps.iter().filter(|step| step.has_lost());
    assert_eq!(Vec::from_iter(losers.map(|step| &*step.name)), ["child"]);
    let children = steps.iter().find_map(|step| step.children.as_ref()).unwrap();
    assert_eq!(Vec::from_iter(children.by_state().map(|(state, ..)| state)), ["cancelled"]);

    fixture.sql("select forget_failures(1)").await;
    assert_eq!(fixture.count("select count(*) from job_step where finished_at is null").await, 0);
}

#[tokio::test]
async fn a_race_inside_a_race_ends_when_its_winner_did() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let inner = async {
            Ok(steps.race("inner").branch("a", data_of(steps, "a".into(), "a")).await?.value)
        };
        let outer = steps.race("outer").branch("late", nothing_after(steps, HOUR));
        Ok(outer.branch("heard", inner).await?.value)
    }

    let fixture = declared().await;
    fixture.after("select enqueue('k')", handler).await;
    let both = "select record('a', 'x', '7'); select advance_time('2 hours')";
    assert_eq!(fixture.after(both, handler).await, ["completed 1 7"]);
}

#[tokio::test]
async fn the_backoff_after_a_timeout_ends_with_a_sleep_that_races_the_step() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let brief = StepOptions::new().max_attempts(9).timeout(Duration::from_millis(1));
        let hangs = async {
            steps.sleep("first", HOUR).await?;
            Ok(steps.run_with("ask", brief, std::future::pending()).await??)
        };
        let late = nothing_after(steps, HOUR + Duration::from_secs(50));
        Ok(steps.race("quote").branch("quoted", hangs).branch("late", late).await?.value)
    }

    let fixture = declared().await;
    fixture.after("select enqueue('k')", handler).await;
    fixture.after("select advance_time('1 hour')", handler).await;

    let in_time = "select count(*) from job_step s where name = 'patience' and (
        finished_at is not null or exists (select from job where due_at < s.due_at + '5 seconds'))";
    assert_eq!(fixture.count(in_time).await, 1);
}

#[tokio::test]
async fn a_failed_step_keeps_its_backoff_when_a_wait_beside_it_ends_but_not_after_a_retry() {
    async fn handler(job: Job<Value>) -> Output {
        let steps = job.steps();
        let ship = async {
            let work = async {
                steps.run("label", async { Ok(()) }).await?;
                Err(HandlerError::retry_after("down", 10 * HOUR))
            };
            Ok(steps.run_with("ship", StepOptions::new().max_attempts(9), work).await??)
        };
        let remind = async {
            steps.sleep("first", HOUR).await?;
            steps.wait("answer", Wait::new("a", "x", 2 * HOUR)).await?;
            nothing_after(steps, 100 * HOUR).await
        };
        Ok(steps.race("r").branch("ship", ship).branch("remind", remind).await?.value)
    }

    let fixture = declared().await;
    let failures = "select failures::bigint from job_step where name = 'ship'";
    let failures_after = async |sql| {
        let end = fixture.strictly(sql, 1, handler).await;
        assert!(end.starts_with("pending"), "{end}");
        fixture.count(failures).await
    };

    assert_eq!(failures_after("select enqueue('k')").await, 1);
    assert_eq!(failures_after("select advance_time('1 hour')").await, 1);
    assert_eq!(failures_after("select record('a', 'x')").await, 1);
    assert_eq!(fixture.count("select count(*) from job_step where name = 'patience'").await, 1);
    assert_eq!(failures_after("select advance_time('9 hours')").await, 2);

    fixture.admin().await.retry_job(1).await.unwrap();
    assert_eq!(failures_after("").await, 3);
}
