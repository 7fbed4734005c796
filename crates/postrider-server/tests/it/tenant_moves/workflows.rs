//! What a move does with children, conditions, cancelled groups and events without a tenant.

use std::time::Duration;

use postrider::{Database, Engine, HandlerError, Job, Kind, NewJob, Outcome, Wait};
use serde_json::{Value, json};

use super::{JOBS, MOVE, Pair, sql};
use crate::program::{Program, end};

const DAY: Duration = Duration::from_secs(24 * 3600);

/// Does what the job's argument names. A condition holds if `is_ready`.
async fn handle(job: Job<String>, is_ready: bool) -> Result<Outcome, HandlerError> {
    let steps = job.steps();
    let child = |name| NewJob::new("flow")?.arguments(name);

    let output = match job.arguments.as_str() {
        "parent" => {
            let jobs = [child("null")?, child("fail")?, child("early")?, child("late")?.delay(DAY)];
            let mut children = steps.map::<Value>("all", jobs).await?;
            let mut results = Vec::new();
            while let Some(result) = children.next().await? {
                results.push(result.unwrap_or_else(|failure| failure.error.into()));
            }
            results.into()
        }
        "cancelled parent" => steps.call("one", child("never")?.delay(DAY)).await??,
        "condition" => {
            let check = async { Ok(is_ready.then(|| json!("ready"))) };
            json!(steps.wait_until("ready", Wait::new("a.b", "silent", 9 * DAY), check).await?)
        }
        "listener" => {
            let mut heard = Vec::new();
            for name in ["first", "second", "third"] {
                let wait = Wait::any_of(["a.*"], "s", DAY).filter("$.data > 0").or_without_tenant();
                heard.push(steps.wait(name, wait).await?.ok_or("timed out")?.data::<Value>()?);
            }
            heard.into()
        }
        "fail" => return Err(HandlerError::permanent("refused")),
        "null" => Value::Null,
        other => other.into(),
    };
    Ok(Outcome::done_with(&output)?)
}

/// Runs the statements, and then the due jobs.
async fn run(program: &Program, statements: &str, is_ready: bool) {
    sql(program, &format!("set search_path = postrider; {statements}")).await;
    let engine = Engine::builder(Database::new(&program.db.url()).unwrap());
    let kind = Kind::named("flow").unwrap().discard_event("a.b");
    engine.handle(kind, move |job| handle(job, is_ready)).run_due().await.unwrap();
}

/// Returns a pair in whose main database the tenant has begun jobs with these arguments.
async fn begun(arguments: &str) -> Pair {
    let pair = Pair::new().await;
    run(&pair.new, "select setval('job_id_seq', 100), setval('event_seq', 100)", false).await;
    run(&pair.main, "", false).await;

    let jobs = format!("unnest('{{{arguments}}}'::text[]) name");
    let enqueue = format!("select enqueue('flow', to_jsonb(name), tenant => 'acme') from {jobs}");
    run(&pair.main, &enqueue, false).await;
    pair
}

/// Returns the output of the job with this argument, or else its state.
async fn end_of(program: &Program, argument: &str) -> String {
    let query = "select coalesce(output::text, state::text) from job_history
        where arguments = to_jsonb($1::text)";
    program.client.query_one(query, &[&argument]).await.expect(argument).get(0)
}

#[tokio::test(flavor = "multi_thread")]
async fn parents_and_conditions_go_on_after_a_move_and_a_job_keeps_its_one_discard_event() {
    let pair = begun("parent,cancelled parent,condition").await;
    sql(&pair.main, "delete from job_history where state = 'completed'").await;
    pair.move_with("--run true").await.code(0);
    let left = "select count(*) from job_step full join group_member on false";
    assert_eq!(pair.main.count(left).await, 0);

    let failed = pair.new.count("select id from job_history where state = 'discarded'").await;
    pair.ok(&format!("jobs retry new:{failed}")).await;
    run(&pair.new, "select cancel_job(102, 'acme'), advance_time('2 days')", true).await;

    assert_eq!(end_of(&pair.new, "parent").await, r#"[null, "refused", "early", "late"]"#);
    assert_eq!(end_of(&pair.new, "never").await, "cancelled");
    assert_eq!(end_of(&pair.new, "condition").await, r#""ready""#);
    assert_eq!(pair.new.count("select count(*) from event").await, 1);
    pair.ok("check").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn a_job_that_returns_to_an_event_without_a_tenant_does_not_get_it_again() {
    let pair = begun("listener").await;
    run(&pair.main, "select record('a.b', 's', '1'), record('a.b', 's', '0')", false).await;
    end(pair.command(MOVE)).await.code(1).complains("job 1 waits for events without a tenant");

    pair.move_with("--run true --allow-differences").await.code(0);
    run(&pair.new, "select record('a.b', 's', '2', tenant => 'acme')", false).await;
    assert_eq!(pair.new.count("select count(finished_at) from job_step where name <> ''").await, 2);

    pair.ok("tenants move acme --to main --run true --allow-differences").await;
    run(&pair.main, "select record('a.b', 's', '3')", false).await;
    assert_eq!(end_of(&pair.main, "listener").await, "[1, 2, 3]");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_new_database_finishes_the_cancellation_of_a_group() {
    let pair = Pair::new().await;
    let join = r#"select postrider.enqueue_many(
        '[{"kind": "later", "tenant": "acme", "group": "g"}]')"#;
    // As if the transaction had already cancelled as many members as it may.
    let cancel = "set local postrider.cancelled = 1000; select postrider.cancel_group('g', 'acme')";
    sql(&pair.main, &format!("{join}; {cancel}")).await;

    pair.ok(MOVE).await;
    sql(&pair.new, join).await;

    // The old database's engines must pass over the group, because its jobs can no longer change.
    sql(&pair.main, "select postrider.tenant_switch(to_jsonb(postrider.tenant_moving()))").await;
    sql(&pair.main, "select postrider.finish_groups(0)").await;
    pair.move_with("--switched").await.code(0);

    assert_eq!(pair.new.count(JOBS).await, 2);
    sql(&pair.new, "select postrider.finish_groups(0)").await;
    assert_eq!(pair.new.count(JOBS).await, 0);
    let refusal = pair.new.client.batch_execute(join).await.unwrap_err();
    assert!(format!("{refusal:?}").contains("was cancelled"), "{refusal:?}");
}
