//! Erasure of the results of children, of filters, and of events that a tenant's job has copied.

use std::time::Duration;

use postrider::admin::Erasure;
use postrider::{HandlerError, Job, Kind, NewJob, Outcome, Wait};
use serde_json::{Value, json};

use crate::fixture::{Fixture, PATIENCE};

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
    let mut children = steps.map::<String>("all", children).await?;

    let mut results = Vec::new();
    while let Some(result) = children.next().await? {
        results.push(result.unwrap_or_else(|failure| failure.error));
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
        assert_eq!(output, [r#"[7, ["[erased]", "[erased]", "public", "[erased]"]]"#]);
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
