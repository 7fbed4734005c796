//! Erasure of the results of children, of filters, and of events that a tenant's job has copied.

use std::time::Duration;

use postrider::admin::Erasure;
use postrider::{Delivery, HandlerError, Job, Kind, NewJob, Outcome, Wait};
use serde_json::{Value, json};

use crate::fixture::{Fixture, PATIENCE};
use crate::support::eager;

const DAY: Duration = Duration::from_secs(24 * 3600);

/// The tables in which the word `secret` occurs.
const SECRETS: &str = "select distinct name from (
    select 'event', t::text from event t union all select 'job_step', t::text from job_step t
    union all select 'group_member', t::text from group_member t) t(name, line)
    where line ~ 'secret' order by 1";

/// Has an event without a tenant and a condition about `customer`, and waits for the last child.
async fn parent(job: Job<Value>) -> Result<Outcome, HandlerError> {
    let steps = job.steps();
    let wait = || Wait::new("paid", "customer", DAY);
    steps.wait("paid", wait().filter(r#"$.data == "secret""#).or_without_tenant()).await?;
    let checked = steps.wait_until("checked", wait(), async { Ok(Some(7)) }).await?;

    let child = |key, output| NewJob::new("child")?.key(key).arguments(output);
    let children = [
        child("customer", "secret")?,
        child("customer", "failure")?,
        child("other", "public")?,
        child("customer", "late")?.delay(DAY),
    ];
    let mut children = steps.map::<Option<String>>("all", children).await?;

    let mut results = Vec::new();
    while let Some(result) = children.next().await? {
        results.push(result.unwrap_or_else(|failure| Some(failure.error)));
    }
    Ok(Outcome::done_with(&json!([checked, results]))?)
}

async fn child(job: Job<String>) -> Result<Outcome, HandlerError> {
    match job.arguments.as_str() {
        "failure" => Err(HandlerError::permanent("a secret error")),
        output => Ok(Outcome::done_with(&output)?),
    }
}

async fn run_due(fixture: &Fixture) {
    let engine = fixture.engine().handle(Kind::named("parent").unwrap(), parent);
    let kind = Kind::named("child").unwrap().discard_event("failed");
    engine.handle(kind, child).run_due().await.unwrap();
}

async fn with_waiting_parent() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.declare(&["paid", "failed"]).await;
    run_due(&fixture).await;

    let work = r#"set search_path = postrider;
        select enqueue('parent', tenant => 'acme'), record('paid', 'customer', '"secret"')"#;
    fixture.sql(work).await;
    run_due(&fixture).await;
    assert_eq!(fixture.texts(SECRETS).await, ["event", "group_member", "job_step"]);
    fixture
}

/// Erases a selection, and expects that its check then finds nothing to erase.
async fn erase(fixture: &Fixture, tenant: Option<&str>, subject: Option<&str>, delete: bool) {
    let mut erasure = Erasure::default();
    erasure.tenant = tenant.map(Into::into);
    erasure.subject = subject.map(Into::into);
    erasure.delete = delete;

    let admin = fixture.admin().await;
    admin.erase(&erasure, PATIENCE).await.unwrap();
    assert!(admin.preview_erasure(&erasure, PATIENCE).await.unwrap().counts.is_nothing());
}

async fn mentions(fixture: &Fixture, tenant: &str) -> Vec<String> {
    let search = format!("erasure_mentions({tenant}, 'secret', null, false, false, '{{1,0}}')");
    fixture.texts(&format!("select unnest(mentions) from {search} order by 1")).await
}

#[tokio::test]
async fn a_parent_goes_on_without_the_results_and_the_event_of_an_erased_subject() {
    for delete in [false, true] {
        let fixture = with_waiting_parent().await;
        erase(&fixture, None, Some("customer"), delete).await;
        assert_eq!(fixture.texts(SECRETS).await, ["event", "group_member"]);
        erase(&fixture, Some("acme"), Some("customer"), delete).await;
        assert_eq!(fixture.texts(SECRETS).await, [""; 0]);

        run_due(&fixture).await;
        let output = fixture.texts("select output::text from job_status(1, 'acme')").await;
        assert_eq!(output, [r#"[7, [null, "[erased]", "public", "[erased]"]]"#]);
    }
}

#[tokio::test]
async fn copies_that_outlive_their_origin_are_found_and_go_with_their_tenant() {
    for delete in [false, true] {
        let fixture = with_waiting_parent().await;
        fixture.sql("delete from event; delete from job_history; delete from job_attempt").await;

        let of_children = ["group_member 2: output", "group_member 3: error"];
        assert_eq!(mentions(&fixture, "'acme'").await, of_children);
        let of_event = ["job_step 1: output", "job_step 1: selection"];
        assert_eq!(mentions(&fixture, "null").await, of_event);
        assert_eq!(mentions(&fixture, "'stranger'").await, [""; 0]);

        erase(&fixture, Some("acme"), None, delete).await;
        assert_eq!(fixture.texts(SECRETS).await, [""; 0]);

        run_due(&fixture).await;
        let expiring = "select type::text from job_group where finished_at is not null";
        assert_eq!(fixture.texts(expiring).await, ["postrider.orphans"]);
    }
}

#[tokio::test]
async fn a_parent_whose_group_is_deleted_gets_a_failure() {
    let fixture = with_waiting_parent().await;
    let name = fixture.texts("select name from job_group").await.remove(0);
    erase(&fixture, Some("acme"), Some(&name), true).await;

    run_due(&fixture).await;
    let output = fixture.texts("select output::text from job_status(1, 'acme')").await;
    assert_eq!(output, [r#"[7, ["[erased]"]]"#]);
}

/// Passes its arguments on to two children, of which one is detached, for two generations. The
/// last sleep if the arguments say so.
async fn passes_on(job: Job<(Value, u8)>) -> Result<Outcome, HandlerError> {
    let (data, depth) = &job.arguments;
    let steps = job.steps();
    if *depth < 2 {
        let child = || NewJob::new("tree")?.arguments(&(data, depth + 1));
        let owned = steps.map::<Value>("owned", [child()?]);
        let detached = steps.map_detached::<Value>("free", [child()?]);
        tokio::try_join!(owned, detached)?;
    } else if data["sleeps"] == true {
        steps.sleep("nap", DAY).await?;
    }
    Ok(Outcome::done_with(data)?)
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn an_erased_job_takes_all_its_descendants_along_and_no_strangers() {
    let holding = |word: &str| {
        format!(
            "select count(*) from (select t::text from job t union all
            select t::text from job_history t union all select t::text from group_member t) t(line)
            where line ~ '{word}'"
        )
    };

    for (delete, sleeps) in [(false, false), (false, true), (true, false), (true, true)] {
        let fixture = Fixture::new().await;
        let worker = || fixture.engine().handle(Kind::named("tree").unwrap(), passes_on);
        worker().declare_only().await.unwrap();

        // The jobs in between put the first into another chunk than its descendants.
        let root = |word: &str| json!([{ "word": word, "sleeps": sleeps }, 0]);
        let [secret, public] = ["secret", "public"].map(root);
        let start = format!(
            "set search_path = postrider; select enqueue('tree', '{secret}', key => 'customer');
            select count(cancel_job(job_id)) from enqueue_many((
              select jsonb_agg(jsonb_build_object('kind', 'tree')) from generate_series(1, 2000)));
            select enqueue('tree', '{public}', key => 'stranger')"
        );
        fixture.sql(&start).await;
        worker().run_due().await.unwrap();
        let of_stranger = fixture.count(&holding("public")).await;
        assert!(fixture.count(&holding("secret")).await >= 7);

        let mut erasure = Erasure::of_subject("customer");
        erasure.delete = delete;
        let preview = fixture.admin().await.preview_erasure(&erasure, PATIENCE).await.unwrap();
        assert_eq!(preview.counts.jobs, 7);

        erase(&fixture, None, Some("customer"), delete).await;
        assert_eq!(fixture.count(&holding("secret")).await, 0);
        assert_eq!(fixture.count(&holding("public")).await, of_stranger);
        let links = "select count(*) from job_step where kind = 'children'";
        assert_eq!(fixture.count(links).await, 6);
    }
}

/// Returns a database in which a delivery about `customer` has failed with its child, and whose two
/// jobs are in different chunks of an erasure.
async fn with_failed_child() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.declare(&["paid"]).await;
    let passes_on = async |delivery: Delivery| {
        let child = NewJob::new("child")?.arguments(&"failure")?;
        Ok::<_, HandlerError>(delivery.steps().call::<()>("child", child).await??)
    };
    let others = "select count(cancel_job(job_id)) from enqueue_many((
        select jsonb_agg(jsonb_build_object('kind', 'child')) from generate_series(1, 2000)))";

    let engine = || fixture.engine().subscribe(eager("parent", &["paid"], 1), passes_on);
    let worker = || engine().handle(Kind::named("child").unwrap(), child);
    worker().declare_only().await.unwrap();
    fixture.admin().await.pause_subscription("parent").await.unwrap();
    fixture.sql("set search_path = postrider; select record('paid', 'customer', '1')").await;
    worker().run_due().await.unwrap();

    fixture.sql(others).await;
    fixture.admin().await.resume_subscription("parent").await.unwrap();
    worker().run_due().await.unwrap();
    fixture
}

const FAILED_CHILD: &str = r#"select id from job_history where arguments = '"failure"'"#;

#[tokio::test]
async fn the_child_of_a_parent_that_an_interrupted_erasure_has_deleted_is_still_found() {
    let fixture = with_failed_child().await;
    let admin = fixture.admin().await;
    let mut erasure = Erasure::of_subject("customer");
    erasure.delete = true;
    while fixture.count("select count(*) from job_history where id = 1").await == 1 {
        erasure.after = admin.erase(&erasure, Duration::ZERO).await.unwrap().next;
    }

    let check = admin.preview_erasure(&Erasure::of_subject("customer"), PATIENCE).await.unwrap();
    assert_eq!(check.counts.jobs, 1);

    admin.retry_job(fixture.count(FAILED_CHILD).await).await.unwrap();
    erase(&fixture, None, Some("customer"), true).await;
    assert_eq!(fixture.count("select count(*) from job").await, 0);
    assert_eq!(fixture.count(&format!("select count(*) from ({FAILED_CHILD}) c")).await, 0);
}

#[tokio::test]
async fn a_parent_of_unknown_owner_is_cleared_without_its_children() {
    for is_retried in [false, true] {
        let fixture = with_failed_child().await;
        let child = fixture.count(FAILED_CHILD).await;
        if is_retried {
            fixture.admin().await.retry_job(child).await.unwrap();
        }
        fixture.sql("delete from event").await;

        erase(&fixture, None, Some("stranger"), false).await;
        assert_eq!(fixture.count("select count(*) from job_step").await, 0);
        let state = if is_retried { "pending" } else { "discarded" };
        let status = format!("select state || ': ' || error from job_status({child})");
        assert_eq!(fixture.texts(&status).await, [format!("{state}: a secret error")]);
    }
}

#[tokio::test]
async fn an_erased_child_that_had_succeeded_is_no_failure_whether_its_parent_waits_or_replays() {
    let counts = async |job: Job<Value>| {
        let children = [
            NewJob::new("child")?.key("customer").arguments(&"secret")?,
            NewJob::new("child")?.arguments(&"public")?.delay(DAY),
        ];
        let children = job.steps().map::<Value>("all", children).await?;
        job.steps().sleep("nap", DAY).await?;
        let failed = children.failed();
        Ok::<_, HandlerError>(Outcome::done_with(&(failed, children.outputs().await??))?)
    };

    for (delete, days_before) in [(false, 0), (false, 1), (true, 0), (true, 1)] {
        let fixture = Fixture::new().await;
        let engine = || fixture.engine().handle(Kind::named("parent").unwrap(), counts);
        let worker = || engine().handle(Kind::named("child").unwrap(), child);
        worker().declare_only().await.unwrap();
        fixture.sql("set search_path = postrider; select enqueue('parent')").await;

        for day in 0..3 {
            worker().run_due().await.unwrap();
            if day == days_before {
                erase(&fixture, None, Some("customer"), delete).await;
            }
            fixture.sql("select advance_time('25 hours')").await;
        }
        let output = fixture.texts("select output::text from job_status(1)").await;
        assert_eq!(output, [r#"[0, [null, "public"]]"#]);
    }
}

/// The rows that contain a word, among events, jobs and steps.
fn rows_with(word: &str) -> String {
    format!(
        "select count(*) from (select t::text from event t union all select t::text from job t
        union all select t::text from job_history t union all select t::text from job_step t)
          t(line)
        where line ~ '{word}'"
    )
}

/// Returns a database in which the jobs of `customer` and `stranger` have two children each. One
/// is discarded and one cancelled. The subscriber to their events has a child that fails too.
async fn with_end_events() -> Fixture {
    let starts = async |job: Job<String>| {
        let child = || NewJob::new("fails")?.arguments(&job.arguments);
        job.steps().map::<()>("all", [child()?, child()?.delay(DAY)]).await?;
        Ok::<_, HandlerError>(())
    };
    let undoes = async |delivery: Delivery| {
        let child = NewJob::new("undo")?.arguments(&delivery.event.data::<String>()?)?;
        delivery.steps().map::<()>("undo", [child]).await?;
        Ok::<_, HandlerError>(())
    };
    let fails = async |_: Job<Value>| Err::<(), _>(HandlerError::permanent("no"));

    let fixture = Fixture::new().await;
    fixture.declare(&["failed", "undone"]).await;
    let worker = || {
        let kind = Kind::named("fails").unwrap().discard_event("failed").cancel_event("failed");
        let engine = fixture.engine().handle(Kind::named("parent").unwrap(), starts);
        let engine = engine.handle(kind, fails).subscribe(eager("saga", &["failed"], 1), undoes);
        engine.handle(Kind::named("undo").unwrap().discard_event("undone"), fails)
    };
    worker().declare_only().await.unwrap();

    let start = r#"set search_path = postrider;
        select enqueue('parent', '"secret"', key => 'customer'),
          enqueue('parent', '"public"', key => 'stranger')"#;
    for sql in [start, "select cancel_job(id, kind => 'fails') from job"] {
        fixture.sql(sql).await;
        worker().run_due().await.unwrap();
    }
    assert_eq!(fixture.count(r#"select count(*) from event where data = '"secret"'"#).await, 4);
    fixture
}

#[tokio::test]
async fn the_discard_and_cancel_events_of_erased_children_go_with_all_that_followed_them() {
    for delete in [false, true] {
        let fixture = with_end_events().await;
        let of_stranger = fixture.count(&rows_with("public")).await;
        let erasure = Erasure::of_subject("customer");
        let preview = fixture.admin().await.preview_erasure(&erasure, PATIENCE).await.unwrap();
        assert_eq!(preview.counts.events, 2);

        erase(&fixture, None, Some("customer"), delete).await;
        assert_eq!(fixture.count(&rows_with("secret")).await, 0);
        assert_eq!(fixture.count(&rows_with("public")).await, of_stranger);
        assert_eq!(fixture.count("select count(*) from event").await, if delete { 4 } else { 8 });
    }
}

#[tokio::test]
async fn children_are_erased_after_their_parent_has_expired_and_deleted_by_a_later_erasure() {
    let fixture = with_end_events().await;
    let expire = "delete from job_history where id < 3; delete from job_step where job_id < 3";
    fixture.sql(expire).await;
    let of_stranger = fixture.count(&rows_with("public")).await;

    erase(&fixture, None, Some("customer"), false).await;
    assert_eq!(fixture.count(&rows_with("secret")).await, 0);
    assert_eq!(fixture.count(&rows_with("public")).await, of_stranger);

    erase(&fixture, None, Some("customer"), true).await;
    let children = "select count(*) from job_history
        where subscription_id = (select id from subscription where name = 'fails')";
    assert_eq!(fixture.count(children).await, 2, "only the stranger's are left");
    let hashed = "select count(*) from job_group
        where hashtextextended('customer', 0) = any(owner_hashes)";
    assert_eq!(fixture.count(hashed).await, 0);
}

#[tokio::test]
async fn the_child_of_a_delivery_is_erased_after_the_event_has_expired() {
    let fixture = with_failed_child().await;
    fixture.sql("delete from event").await;

    erase(&fixture, None, Some("customer"), false).await;
    assert_eq!(fixture.count(&format!("select count(*) from ({FAILED_CHILD}) c")).await, 0);
}

#[tokio::test]
async fn the_child_of_a_delivery_that_began_after_the_erasure_is_not_selected() {
    let fixture = with_failed_child().await;
    for (last_seq, selected) in [(0, 0), (1_000, 1)] {
        let selection = json!({ "subject": "customer", "delete": false, "last_seq": last_seq });
        let count = format!(
            "select coalesce(cardinality(ids), 0)::bigint
            from postrider.selected_jobs('{selection}', 'job_history', 2000)"
        );
        assert_eq!(fixture.count(&count).await, selected, "{last_seq}");
    }
}
