//! Children: their results, their retries and their cancellation.

use postrider::admin::{ConcernKind, JobSelection};
use postrider::{HandlerError, Job, Lanes, NewJob, OnFailure, Unique};
use postrider_testkit::by_tier;
use serde_json::{Value, json};

use super::{HOUR, Output, declared, kind};

fn child(arguments: &Value) -> NewJob {
    NewJob::new("k").unwrap().arguments(arguments).unwrap()
}

/// Has a child for each item of an array. Fails once for "flaky", sleeps for "naps", and otherwise
/// returns its arguments.
pub(super) async fn tree(job: Job<Value>) -> Output {
    let steps = job.steps();
    if let Some(items) = job.arguments.as_array() {
        let jobs = Vec::from_iter(items.iter().map(child));
        let children = match job.key.as_deref() {
            Some("detached") => steps.map_detached::<Value>("all", jobs).await?,
            _ => steps.map("all", jobs).await?,
        };
        if job.key.as_deref() == Some("goes on") {
            steps.sleep("nap", HOUR).await?;
        }
        return Ok(json!(children.outputs().await??));
    }

    if job.arguments == "flaky" && job.attempt == 1 {
        return Err(HandlerError::permanent("down"));
    } else if job.arguments == "naps" {
        steps.sleep("nap", HOUR).await?;
    }
    Ok(job.arguments)
}

#[tokio::test]
async fn a_parent_gets_outputs_in_order_even_after_its_children_have_left_the_history() {
    let fixture = declared().await;
    let start = r#"select enqueue('k', '["naps", [1, null], [], 2]', tenant => 'acme')"#;
    assert_eq!(fixture.after(start, tree).await[0], "pending 0");
    assert_eq!(fixture.texts("select distinct tenant from job_history").await, ["acme"]);

    let ends = fixture.after("delete from job_history; select advance_time('2 hours')", tree).await;
    assert_eq!(ends[0], r#"completed 1 ["naps", [1, null], [], 2]"#);
    assert_eq!(fixture.count("select count(*) from event").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn many_children_start_all_or_none_and_return_in_pages() {
    async fn handler(job: Job<Value>) -> Output {
        let Some(last_kind) = job.arguments.as_str() else { return Ok(job.arguments) };
        let count = by_tier(2_001, 100_000);
        let mut jobs = Vec::from_iter((1..count).map(|number| child(&json!(number))));
        jobs.push(NewJob::new(last_kind)?.arguments(&count)?);

        let outputs = job.steps().map::<i32>("all", jobs).await?.outputs().await??;
        Ok(json!(outputs.into_iter().eq(1..=count)))
    }
    let fixture = declared().await;
    let ends = fixture.after(r#"select enqueue('k', '"other"')"#, handler).await;
    assert!(ends.len() == 1 && ends[0].contains("other is not declared"), "{:?}", ends[0]);

    // On a busy machine, so many children outlast the limit of `run_due`.
    fixture.sql(r#"select enqueue('k', '"k"')"#).await;
    fixture.worker(kind(), handler).run_once(HOUR, std::future::pending()).await.unwrap();
    assert_eq!(fixture.after("", handler).await[1], "completed 1 true");
}

#[tokio::test]
async fn a_retried_parent_retries_only_its_failed_children_and_sees_those_that_an_operator_retried()
{
    let fixture = declared().await;
    let ends = fixture.after(r#"select enqueue('k', '[1, "flaky", "flaky"]')"#, tree).await;
    assert_eq!(ends[0], "discarded 1 step `all`: its child 3 failed: down");

    fixture.admin().await.retry_job(3).await.unwrap();
    fixture.after("", tree).await;
    let counts = "select (s.completed, s.discarded)::text from job_group g, group_status(g.name) s";
    assert_eq!(fixture.texts(counts).await, ["(2,1)"]);

    fixture.admin().await.retry_job(1).await.unwrap();
    let retried = r#"completed 2 "flaky""#;
    let parent = r#"completed 2 [1, "flaky", "flaky"]"#;
    assert_eq!(fixture.after("", tree).await, [parent, "completed 1 1", retried, retried]);
}

#[tokio::test]
async fn a_parent_that_went_on_keeps_its_results_until_it_is_retried_from_that_step() {
    let fixture = declared().await;
    let admin = fixture.admin().await;
    fixture.after(r#"select enqueue('k', '[1, "flaky"]', key => 'goes on')"#, tree).await;
    admin.retry_job(3).await.unwrap();
    fixture.after("", tree).await;
    let ends = fixture.after("select advance_time('2 hours')", tree).await;
    assert_eq!(ends[0], "discarded 1 step `all`: its child 3 failed: down");

    admin.retry_job_from(1, "all").await.unwrap();
    assert_eq!(fixture.after("", tree).await.len(), 3);
    let counts = "select output ->> 'failed' from job_step where name = 'all'";
    assert_eq!(fixture.texts(counts).await, ["0"]);

    // Without a failure, the step is repeated whole, and its first children may expire.
    admin.retry_job_from(1, "all").await.unwrap();
    assert_eq!(fixture.after("", tree).await.len(), 5);
    let expire = "select (retention_of(type) < '1 year')::text from job_group order by id";
    assert_eq!(fixture.texts(expire).await, ["true", "false"]);
}

#[tokio::test]
async fn a_cancelled_parent_cancels_all_but_detached_children_and_its_retry_brings_them_back() {
    let fixture = declared().await;
    let start = r#"select enqueue('k', '[["naps"]]'), enqueue('k', '["naps"]', key => 'detached')"#;
    fixture.after(start, tree).await;
    fixture.sql("select cancel_job(1), cancel_job(2)").await;
    assert_eq!(fixture.count("select count(*) from job_discarded").await, 4);
    assert_eq!(fixture.count("select count(*) from job").await, 1);

    fixture.admin().await.retry_job_from(1, "all").await.unwrap();
    fixture.after("", tree).await;
    let ends = fixture.after("select advance_time('2 hours')", tree).await;
    assert_eq!((ends.len(), &*ends[0]), (5, r#"completed 1 [["naps"]]"#));
}

#[tokio::test]
async fn a_group_is_cancelled_in_parts_refuses_jobs_and_still_has_its_event() {
    let fixture = declared().await;
    let member = r#"'{"kind": "k", "group": "g", "delay": "1 day"}'::jsonb"#;
    let add = |count| {
        format!("select enqueue_many(jsonb_agg({member})) from generate_series(1, {count})")
    };
    fixture.sql(&add(1_002)).await;
    assert_eq!(fixture.texts("select cancel_group('g')").await, ["cancelled"]);
    assert_eq!(fixture.count("select count(*) from job").await, 2);
    assert_eq!(fixture.refusal_of(&add(1)).await, r#"PR002 group: "g" was cancelled"#);

    fixture.after("select close_group('g', 'a')", tree).await;
    assert_eq!(fixture.texts("select data ->> 'cancelled' from event").await, ["1002"]);
    let again = "select cancel_group('g') || ' ' || cancel_group('g', 'other')";
    assert_eq!(fixture.texts(again).await, ["already_finished not_found"]);
}

#[tokio::test]
async fn a_job_that_is_retried_from_its_wait_for_a_group_gets_the_counts_after_retries() {
    async fn handler(job: Job<Value>) -> Output {
        if job.arguments == "flaky" {
            return tree(job).await;
        }
        Err(HandlerError::permanent(super::waits_for_x(job).await?["discarded"].to_string()))
    }
    let fixture = declared().await;
    let start = r#"select enqueue('k');
        select enqueue_many('[{"kind": "k", "arguments": "flaky", "group": "x"}]');
        select close_group('x', 'b')"#;
    assert_eq!(fixture.after(start, handler).await[0], "discarded 1 1");

    fixture.admin().await.retry_job(2).await.unwrap();
    fixture.after("", handler).await;
    fixture.admin().await.retry_job_from(1, "w").await.unwrap();
    assert_eq!(fixture.after("", handler).await[0], "discarded 2 0");
}

#[tokio::test]
async fn a_child_cannot_be_unique_of_another_tenant_or_started_inside_a_step() {
    async fn handler(job: Job<Value>) -> Output {
        let call = async |child: NewJob| Ok(job.steps().call::<Value>("c", child).await??);
        match job.lease.job_id {
            1 => call(NewJob::new("k")?.unique(Unique::by_arguments())).await,
            2 => call(NewJob::new("k")?.tenant("other")).await,
            _ => job.steps().run("outer", call(NewJob::new("k")?)).await,
        }
    }
    let ends =
        declared().await.after("select enqueue('k') from generate_series(1, 3)", handler).await;
    assert_eq!(ends.len(), 3);
    for (end, problem) in ends.iter().zip(["be unique", "tenant of its parent", "inside a step"]) {
        assert!(end.contains(problem), "{end}");
    }
}

#[tokio::test]
async fn a_child_that_would_wait_in_order_behind_its_ancestor_is_refused() {
    async fn handler(job: Job<Value>) -> Output {
        let other_key = if job.key.as_deref() == Some("one") { "two" } else { "one" };
        Ok(job.steps().call("c", NewJob::new("k")?.key(other_key)).await??)
    }
    let fixture = declared().await;
    let ordered = || kind().lanes(Lanes::in_order(OnFailure::Park)).version(2);
    fixture.worker(ordered(), handler).declare_only().await.unwrap();
    let root = fixture.count("select job_id from enqueue('k', key => 'one')").await;
    fixture.worker(ordered(), handler).run_due().await.unwrap();

    let errors = fixture.texts("select coalesce(last_error, '') from job order by id").await;
    assert!(errors.len() == 2 && errors[1].contains(&format!("behind job {root},")), "{errors:?}");
}

#[tokio::test]
async fn parents_whose_children_are_in_order_behind_each_other_are_reported_until_one_is_cancelled()
{
    async fn handler(job: Job<Value>) -> Output {
        let Some([key, rest @ ..]) = job.arguments.as_array().map(Vec::as_slice) else {
            return Ok(Value::Null);
        };
        let child = child(&json!(rest)).key(key.as_str().unwrap());
        Ok(job.steps().call("c", child).await??)
    }
    let fixture = declared().await;
    let worker =
        || fixture.worker(kind().lanes(Lanes::in_order(OnFailure::Park)).version(2), handler);
    worker().declare_only().await.unwrap();

    // The first waits for the second through a child. The third only waits behind the cycle.
    let start = r#"select enqueue('k', '["c", "b"]', key => 'a'), enqueue('k', '["a"]', key => 'b'),
        enqueue('k', '["a"]', key => 'd')"#;
    fixture.sql(start).await;
    worker().run_due().await.unwrap();
    // Choosing the child to watch is no due work, so the single run may end before the engine has
    // done it.
    fixture.sql("select finish_groups(0)").await;

    let admin = fixture.admin().await;
    let concerns = admin.attention().await.unwrap().items;
    let cycles = Vec::from_iter(concerns.iter().filter(|it| it.kind == ConcernKind::WaitCycle));
    let first_of = async |key: &str| {
        fixture.count(&format!("select min(id) from job where key = '{key}'")).await
    };
    let jobs = [first_of("a").await, first_of("c").await, first_of("b").await];
    assert_eq!(cycles.len(), 1, "{concerns:?}");
    assert_eq!(cycles[0].details["cycle"], json!(jobs));

    fixture.sql(&format!("select cancel_job({})", jobs[2])).await;
    worker().run_due().await.unwrap();
    assert_eq!(fixture.count("select count(*) from job").await, 0);
}

#[tokio::test]
async fn the_retry_of_a_parent_warns_of_a_child_that_has_expired() {
    let fixture = declared().await;
    fixture.after(r#"select enqueue('k', '["flaky"]', key => 'fails with it')"#, tree).await;
    let admin = fixture.admin().await;
    assert_eq!(admin.retry_warning(&[1]).await.unwrap(), None);

    fixture.sql("update job_history set ended_because = 'expired' where id = 2").await;
    for words in [
        admin.preview_retry(1, None).await.unwrap().unwrap().warning,
        admin.retry_warning(&[1]).await.unwrap(),
        admin.bulk_retry_warning(&JobSelection::default()).await.unwrap(),
    ] {
        assert!(words.as_ref().is_some_and(|words| words.contains("child")), "{words:?}");
    }
}

#[tokio::test]
async fn the_retry_of_a_child_warns_only_if_its_parent_has_moved_on() {
    for (key, then, has_moved_on) in [
        ("fails with it", "", false),
        ("goes on", "", true),
        ("goes on", "select cancel_job(1)", true),
        ("fails with it", "delete from job_step", true),
    ] {
        let fixture = declared().await;
        fixture.after(&format!(r#"select enqueue('k', '["flaky"]', key => '{key}')"#), tree).await;
        fixture.sql(then).await;

        let admin = fixture.admin().await;
        let concerns = admin.attention().await.unwrap().items;
        let discards = concerns.iter().find(|it| it.kind == ConcernKind::DiscardedJobs).unwrap();
        for words in [
            admin.preview_retry(2, None).await.unwrap().unwrap().warning,
            admin.retry_warning(&[1, 2]).await.unwrap(),
            admin.bulk_retry_warning(&JobSelection::default()).await.unwrap(),
            Some(discards.advice.to_owned()),
        ] {
            let warns = words.as_ref().is_some_and(|words| words.contains("has moved on"));
            assert_eq!(warns, has_moved_on, "{key}, {then}: {words:?}");
        }
    }
}

#[tokio::test]
async fn parents_that_race_such_children_against_a_deadline_are_not_reported() {
    async fn handler(job: Job<Value>) -> Output {
        let Some(key) = job.arguments.as_str() else { return Ok(Value::Null) };
        let steps = job.steps();
        let asks = async { Ok(steps.call::<()>("c", child(&Value::Null).key(key)).await??) };
        steps.race("r").branch("asks", asks).branch("late", steps.sleep("s", HOUR)).await?;
        Ok(Value::Null)
    }
    let fixture = declared().await;
    let worker =
        || fixture.worker(kind().lanes(Lanes::in_order(OnFailure::Park)).version(2), handler);
    worker().declare_only().await.unwrap();
    fixture.sql(r#"select enqueue('k', '"b"', key => 'a'), enqueue('k', '"a"', key => 'b')"#).await;
    worker().run_due().await.unwrap();

    assert_eq!(fixture.count("select count(*) from job").await, 4);
    let concerns = fixture.admin().await.attention().await.unwrap().items;
    assert!(concerns.iter().all(|it| it.kind != ConcernKind::WaitCycle), "{concerns:?}");
}
