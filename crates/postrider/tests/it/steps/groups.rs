//! A closed group ends in one event. `worlds/group.world` has the races.

use postrider::{GroupState, HandlerError, Job, JobRequest, NewJob};
use serde_json::{Value, json};

use super::{Output, declared, waits_for_x};

const EVENTS: &str = "select concat_ws(' ', tenant, type, subject, data) from event order by seq";
/// Three rounds, because on a busy machine each may have time for only one call.
const FINISH: &str = "select finish_groups(0) from generate_series(1, 3)";

/// Job 1 waits for the group `x`, and job 2 fails.
async fn handler(job: Job<Value>) -> Output {
    match job.id() {
        1 => Ok(waits_for_x(job).await?["total"].take()),
        2 => Err(HandlerError::permanent("no")),
        _ => Ok(json!(0)),
    }
}

#[tokio::test]
async fn a_group_finishes_once_it_is_closed_with_counts_that_outlive_the_history() {
    let mut fixture = declared().await;
    fixture.sql("select enqueue('k', tenant => 't')").await;
    let member = |tenant: &str| {
        JobRequest::from(NewJob { tenant: tenant.into(), ..NewJob::new("k").unwrap() }).group("x")
    };
    let members = ["t", "t", "t", "t", "other"].map(member);
    fixture.recorder.enqueue_requests(&mut fixture.client, &members).await.unwrap();
    fixture.sql("select cancel_job(3, 't')").await;
    let status =
        fixture.recorder.group_status(&mut fixture.client, "x", "t").await.unwrap().unwrap();
    assert_eq!((status.state, status.unfinished, status.cancelled), (GroupState::Open, 3, 1));
    assert_eq!(fixture.after("", handler).await[0], "pending 0");
    for sql in ["delete from job_history", ""] {
        fixture.recorder.close_group(&mut fixture.client, "x", "b", "t").await.unwrap();
        assert_eq!(fixture.after(sql, handler).await, ["completed 1 4"]);
    }
    let counts = r#"t b x {"total": 4, "cancelled": 1, "completed": 2, "discarded": 1}"#;
    assert_eq!(fixture.texts(EVENTS).await, [counts]);
    let late = fixture.recorder.enqueue_request(&mut fixture.client, &members[0]).await;
    assert_eq!(late.unwrap_err().to_string(), r#"group: "x" has finished"#);
}

#[tokio::test]
async fn an_existing_unique_job_joins_a_group_and_an_empty_group_finishes() {
    let fixture = declared().await;
    fixture.sql("select enqueue('k', unique_by => '{}'), cancel_job(1)").await;
    let groups = r#"select enqueue_many(
            '[{"kind": "k", "group": "g", "unique_by": [], "unique_states": ["cancelled"]}]');
        select close_group('g', 'a'), close_group('empty', 'a')"#;
    fixture.after(groups, handler).await;
    assert_eq!(
        fixture.texts(EVENTS).await,
        [
            r#" a g {"total": 1, "cancelled": 1, "completed": 0, "discarded": 0}"#,
            r#" a empty {"total": 0, "cancelled": 0, "completed": 0, "discarded": 0}"#,
        ]
    );
}

#[tokio::test]
async fn an_invalid_group_changes_nothing() {
    let fixture = declared().await;
    for (call, refusal) in [
        ("close_group('g', 'c')", "PR001 type: c is not declared"),
        ("close_group('g', null)", "PR002 type: is empty"),
        ("close_group('', 'a')", "PR002 group: is empty"),
        ("close_group('g', 'a'), close_group('g', 'b')", "was closed with the type a"),
        (r#"enqueue_many('[{"kind": "k"}, {"kind": "k", "group": 1}]')"#, "not be a JSON number"),
    ] {
        let found = fixture.refusal_of(&format!("select {call}")).await;
        assert!(found.ends_with(refusal), "{found}");
    }
    assert_eq!(fixture.count("select count(*) from job_group").await, 0);
}

#[tokio::test]
async fn a_large_group_waits_for_a_member_that_was_retried_after_it_had_been_passed() {
    let fixture = declared().await;
    let members = r#"select enqueue_many(jsonb_agg('{"kind": "k", "group": "g"}'::jsonb))
        from generate_series(1, 300); select close_group('g', 'a'), cancel_job(2);
        delete from job where id > 2; select finish_groups(0)"#;
    fixture.sql(members).await;
    fixture.admin().await.retry_job(2).await.unwrap();
    for id in [1, 2] {
        let awaited = "select awaited_job_id from job_group where finished_at is null";
        assert_eq!(fixture.count(awaited).await, id);
        fixture.sql(&format!("select cancel_job({id}), finish_groups(0), finish_groups(0)")).await;
    }
    let counts = r#" a g {"total": 300, "cancelled": 2, "completed": 298, "discarded": 0}"#;
    assert_eq!(fixture.texts(EVENTS).await, [counts]);
}

#[tokio::test]
async fn an_empty_group_that_may_have_been_meant_for_another_tenant_finishes_once_that_is_closed() {
    let fixture = declared().await;
    let member = r#"select enqueue_many('[{"kind": "k", "group": "g", "tenant": "acme"}]')"#;
    fixture.sql(&format!("{member}; select close_group('g', 'a'); {FINISH}")).await;
    // A test's run does not wait for that group.
    fixture.engine().run_due().await.unwrap();
    assert_eq!(fixture.count("select count(*) from event").await, 0);

    fixture.sql("select close_group('g', 'a', 'acme')").await;
    fixture.engine().run_due().await.unwrap();
    assert_eq!(fixture.texts("select tenant || ':' || subject from event").await, [":g"]);
}

#[tokio::test]
async fn strict_refuses_an_empty_group_only_if_it_was_plainly_meant_for_another_tenant() {
    let fixture = declared().await;
    let members = r#"select enqueue_many('[
        {"kind": "k", "group": "g", "tenant": "acme"}, {"kind": "k", "group": "h"}]')"#;
    fixture.sql(members).await;
    fixture.sql("set postrider.strict = on").await;
    for (call, has) in [
        ("close_group('g', 'a')", r#"the tenant "acme", not an empty one"#),
        ("close_group('g', 'a', 'Acme ')", r#"the tenant "acme", not the tenant "Acme ""#),
        ("close_group('h', 'a', 'acme')", r#"no tenant, not the tenant "acme""#),
    ] {
        let found = fixture.refusal_of(&format!("select {call}")).await;
        assert!(found.starts_with("PR002 tenant: ") && found.ends_with(has), "{found}");
    }
    assert_eq!(fixture.count("select count(*) from job_group").await, 2);

    // Another tenant may use the name, an empty group hinders nobody, and closing can be repeated.
    let accepted = r#"select close_group('g', 'a', 'globex'), close_group('e', 'a', 'acme'),
            close_group('e', 'a');
        select enqueue_many('[{"kind": "k", "group": "e", "tenant": "acme"}]');
        select close_group('e', 'a')"#;
    fixture.sql(&format!("{accepted}; {FINISH}")).await;
    let finished = "select tenant || ':' || subject from event order by seq";
    assert_eq!(fixture.texts(finished).await, ["globex:g", ":e"]);

    // A group that is closed cannot be the one that was meant.
    fixture.sql("select close_group('h', 'a'), close_group('h', 'a', 'acme')").await;
    fixture.sql("select close_group('g', 'a', 'acme'), close_group('g', 'a')").await;
}

#[tokio::test]
async fn a_group_is_checked_again_only_when_its_watched_job_has_ended() {
    let fixture = declared().await;
    let members = r#"select enqueue_many('[{"kind": "k", "group": "g", "unique_by": []},
            {"kind": "k", "group": "h", "unique_by": []}]');
        select close_group('g', 'a'), close_group('h', 'a')"#;
    fixture.sql(&format!("{members}; {FINISH}")).await;
    assert_eq!(fixture.count("select count(*) from group_call").await, 0);

    // As any program's settle does.
    fixture.sql(&format!("delete from job; {FINISH}")).await;
    assert_eq!(fixture.texts("select subject from event order by 1").await, ["g", "h"]);
    assert_eq!(fixture.count("select count(*) from group_call").await, 0);
}

#[tokio::test]
async fn watching_a_running_job_does_not_fail_the_transaction_of_its_handler() {
    let fixture = declared().await;
    let running = r#"select enqueue_many('[{"kind": "k", "group": "g"}]'), close_group('g', 'a');
        update job set state = 'running', lease_token = 1, started_at = now(), attempt = 1"#;
    fixture.sql(running).await;

    let handler = fixture.db.client().await;
    handler.batch_execute("begin isolation level repeatable read; select 1").await.unwrap();
    fixture.sql("select finish_groups(0)").await;
    handler.batch_execute("select postrider.complete(1, 1); commit").await.unwrap();

    fixture.sql("select finish_groups(0)").await;
    assert_eq!(fixture.texts("select subject from event").await, ["g"]);
}

#[tokio::test]
async fn a_call_that_commits_late_is_answered_and_those_that_roll_back_are_forgotten() {
    let fixture = declared().await;
    let late = fixture.db.client().await;
    late.batch_execute("begin; select postrider.close_group('late', 'a')").await.unwrap();
    for n in 0..20 {
        fixture.sql("begin; select close_group('undone', 'a'); rollback").await;
        fixture.sql(&format!("select close_group('{n}', 'a'), finish_groups(0)")).await;
    }
    let ranges = "select count(*) from unhandled_ranges('group_call', 0)";
    assert_eq!(fixture.count(ranges).await, 21);

    late.batch_execute("commit").await.unwrap();
    fixture.sql("select finish_groups(0)").await;
    assert_eq!(fixture.count("select count(*) from event").await, 21);
    assert_eq!(fixture.count(ranges).await, 1);

    // As after logical replication.
    fixture.sql("select setval('group_call_id_seq', 1, false)").await;
    fixture.sql("select close_group('moved', 'a'), finish_groups(0)").await;
    assert_eq!(fixture.count("select count(*) from event").await, 22);

    // Writers may pass the former position before an engine runs.
    let moved = "select setval('group_call_id_seq', 1, false);
        select setval('scan_position_id_seq', 1, false);
        select repair_move();
        select close_group('moved ' || n, 'a') from generate_series(1, 3) n;
        select finish_groups(0)";
    fixture.sql(moved).await;
    assert_eq!(fixture.count("select count(*) from event").await, 25);
}
