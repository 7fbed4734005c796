//! Groups in the command line, the API and the panel, and the findings about waits and groups.

use serde_json::json;

use crate::doctor::{examine, expect};
use crate::http::{Served, read_json};
use crate::program::{Ended, Program, end};
use crate::steps::text;
use crate::timeline::submit;

const FINISHED: &str = "select count(finished_at) from postrider.job_group";

async fn run(program: &Program, line: &str) -> Ended {
    program.run(&Vec::from_iter(line.split(' '))).await
}

async fn declared() -> Program {
    let program = Program::migrated().await;
    run(&program, "types declare import.finished").await.code(0);
    run(&program, "jobs declare import.file").await.code(0);
    program
}

#[tokio::test]
async fn a_group_is_filled_closed_and_followed_to_its_end() {
    let served = Served::serve(declared().await, &[]).await;
    let program = &served.program;
    let viewer = served.token("eve", "viewer").await;
    let producer = served.token("shop", "producer").await;
    run(program, "jobs enqueue import.file --group a/b --tenant acme").await.code(0);
    let job = json!({ "kind": "import.file", "group": "a/b", "tenant": "acme" });
    served.post("/v1/jobs/batch", &producer, &json!([job])).await;
    program.feed(&["jobs", "enqueue", "--ndjson"], &job.to_string()).await.code(0);
    run(program, "jobs cancel 2").await.code(0);
    run(program, "groups show a/b").await.code(1).complains("--tenant");
    run(program, "groups show a/b --tenant acme").await.says("open").says("unfinished ids  1,3");
    run(program, "groups list --tenant other").await.says("no groups");
    let page = text(&served, "/groups/1", &viewer).await;
    assert!(page.contains("1 of 3 ended") && page.contains("/jobs/2"), "{page}");

    let mut forgotten = program.command(&["groups", "close", "a/b", "--event", "import.finished"]);
    forgotten.env("POSTRIDER_STRICT", "1");
    end(forgotten).await.complains(r#"have the tenant "acme""#);

    for (token, event, status) in [
        (&viewer, "import.finished", 403),
        (&producer, "import.unknown", 400),
        (&producer, "import.finished", 204),
    ] {
        let close = json!({ "group": "a/b", "tenant": "acme", "type": event });
        assert_eq!(served.post("/v1/groups/close", token, &close).await.status(), status);
    }
    run(program, "groups list --unfinished").await.says("closed");
    run(program, "jobs bulk cancel --all").await.code(0);
    program.wait_for_count("the group finishes", FINISHED, 1).await;
    run(program, "groups list --unfinished").await.says("no groups");
    run(program, "jobs retry 1").await.code(0);
    let group = read_json(served.get("/v1/groups/1", &viewer).await).await.1;
    assert_eq!((&group["cancelled"], &group["cancelled_job_ids"]), (&json!(2), &json!([2, 3])));
    assert_eq!(served.get("/v1/groups/9", &viewer).await.status(), 404);
    let listed = &run(program, "groups list --json").await.json()["items"][0];
    assert_eq!((&listed["state"], &listed["unfinished"]), (&json!("finished"), &json!(1)));

    cancel_in_each_way(&served).await;
}

/// Cancels the retried job of the finished group 1, and three new groups.
async fn cancel_in_each_way(served: &Served) {
    let program = &served.program;
    let operator = served.token("bob", "operator").await;
    let fill = "select postrider.enqueue_many(jsonb_agg(jsonb_build_object(
          'kind', 'import.file', 'group', 'g' || n))) from generate_series(2, 4) n";
    program.client.batch_execute(fill).await.unwrap();

    run(program, "groups cancel a/b --tenant acme").await.code(0).says("with 1 unfinished job");
    run(program, "groups cancel a/b --tenant acme").await.code(1).complains("already finished");
    run(program, "groups cancel g2").await.code(0).says("with 1 unfinished job");

    let id = program.count("select id from postrider.job_group where name = 'g3'").await;
    for (id, status) in [(1, 409), (99, 404), (id, 200)] {
        let response = served.post(&format!("/v1/groups/{id}/cancel"), &operator, &json!({})).await;
        assert_eq!(response.status(), status);
    }

    let page = format!("/groups/{}/cancel", id + 1);
    assert!(text(served, &page, &operator).await.contains("Unfinished jobs: 1."));
    assert!(submit(served, &page, &operator).await.ends_with("group-cancelled"));
    assert_eq!(program.count("select count(*) from postrider.job where id > 3").await, 0);
}

#[tokio::test]
async fn a_list_marks_the_counts_that_are_lower_bounds() {
    let program = declared().await;
    let fill = "select postrider.enqueue_many(jsonb_agg(jsonb_build_object(
          'kind', 'import.file', 'group', case when n > 50 then 'large' else 'exact' end)))
        from generate_series(1, 101) n";
    program.client.batch_execute(fill).await.unwrap();
    let listed = run(&program, "groups list --limit 1000").await;
    listed.says("large  open   50+").says("exact  open   50 ");
    let large = run(&program, "groups show large --json").await.json();
    assert_eq!((&large["total"], &large["is_partial"]), (&json!(51), &json!(false)));
    assert_eq!(large["unfinished_job_ids"].as_array().unwrap().len(), 50);
    run(&program, "groups list --limit 1").await.says("more: --before 2");
}

#[tokio::test]
async fn stalled_waits_and_groups_are_reported_until_an_engine_takes_them_up() {
    let program = declared().await;
    let sql = async |sql: &str| program.client.batch_execute(sql).await.unwrap();
    for group in ["closed", "open", "busy"] {
        run(&program, &format!("jobs enqueue import.file --group {group}")).await.code(0);
    }
    run(&program, "groups close closed --event import.finished").await.says("with 1 job;");
    let audited = "select count(*) from postrider.audit where target = 'group/1'";
    assert_eq!(program.count(audited).await, 1);
    sql("update postrider.job_group
           set created_at = now() - interval '2 days', closed_at = closed_at - interval '1 hour';
         select postrider.cancel_or_stop(n, 'cancelled', 'just now', now() + interval '1 hour')
           from generate_series(1, 2) n")
    .await;
    let report = examine(&program).await;
    expect(&report, "groups", "ok", &["no group is stalled"]);
    expect(&report, "waits", "ok", &[]);

    // Neither older open groups nor its own size hide the closed one.
    sql("delete from postrider.job_history;
         insert into postrider.job_group (id, tenant, name) overriding system value
           select -n, '', n from generate_series(1, 1001) n;
         insert into postrider.group_member
           select 1, n, null, false from generate_series(10, 1010) n")
    .await;
    run(&program, "alerts list").await.says("waits and groups have been stalled");
    sql("delete from postrider.job_group where id < 0;
         insert into postrider.awaited_type values ('import.finished', now() + interval '8 days');
         insert into postrider.wait_call (subject_hash, due_at)
           values (1, now() - interval '1 hour')")
    .await;
    let report = examine(&program).await;
    expect(&report, "groups", "warning", &["not finished: group 1 ->", "jobs: group 2 ->"]);
    expect(&report, "waits", "warning", &["an engine of this version"]);

    let _engine = program.start(&["serve"]);
    program.wait_for_count("the closed group finishes", FINISHED, 1).await;
    expect(&examine(&program).await, "waits", "ok", &[]);
}
