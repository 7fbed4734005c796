//! When a claim in a shared lane takes whole rows, and when it leaves the choice to the full claim.

use postrider::admin::{KeyRef, PullRequest};
use postrider::{OnFailure, Settings, SinkKind};

use super::order::record;
use super::{batched, declared, fan_out};
use crate::fixture::Fixture;

/// Fans out each text as one row of jobs, whose keys are its letters.
async fn rows_of(rows: &[&str]) -> Fixture {
    let subscription = batched(20, 9).in_order(OnFailure::Block).pipelined();
    let fixture = declared(&[subscription.sink(SinkKind::Pull, Settings::default())]).await;
    for keys in rows {
        record(&fixture, keys.chars().map(|key| format!("{key}:1"))).await;
        fan_out(&fixture).await;
    }
    fixture
}

/// Returns how many jobs a claim for eight would start, or that it divides rows.
async fn choice(fixture: &Fixture, takes_runs: bool, is_sink: bool) -> String {
    choice_with(fixture, &format!("8, 0, {takes_runs}, {is_sink}, now()")).await
}

/// Like [`choice`], with the function's arguments from the third on.
async fn choice_with(fixture: &Fixture, arguments: &str) -> String {
    let sql = format!(
        "select coalesce(
          cardinality(c.job_ids) || case when c.has_more then ' and more' else '' end, 'divides')
        from postrider.choose_whole_rows(
          1, array(select unnest(running) from postrider.lane where id = postrider.shared_lane(1)),
          {arguments}) c"
    );
    fixture.texts(&sql).await.remove(0)
}

#[tokio::test(flavor = "multi_thread")]
async fn rows_start_whole_if_they_fit_and_all_their_jobs_may_start() {
    for (rows, takes_runs, is_sink, expected) in [
        (&["abc", "ad"][..], true, false, "5"),
        (&["abc", "ad"], false, false, "divides"),
        (&["abc", "de"], false, false, "5"),
        (&["abcdefgh", "i"], true, false, "8 and more"),
        (&["ab", "cdefghij"], true, false, "divides"),
        (&["ab", "cdefghij"], true, true, "2 and more"),
    ] {
        let fixture = rows_of(rows).await;
        assert_eq!(choice(&fixture, takes_runs, is_sink).await, expected, "{rows:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_row_starts_whole_past_a_hold_a_lock_a_failure_or_an_earlier_job() {
    let fixture = rows_of(&["abcdefg", "hi"]).await;
    let other = fixture.db.client().await;
    other.batch_execute("begin; select from postrider.job where id = 1 for update").await.unwrap();
    assert_eq!(choice(&fixture, true, true).await, "divides");
    other.batch_execute("rollback").await.unwrap();

    for change in [
        "last_error = 'no' where id = 1",
        "due_at = now() + '1 day' where id = 1",
        "place = 7 where id = 8",
    ] {
        fixture.sql("begin; select postrider.keep_batches_whole(true)").await;
        fixture.sql(&format!("update postrider.job set {change}")).await;
        assert_eq!(choice(&fixture, true, true).await, "divides", "{change}");
        fixture.sql("rollback").await;
    }

    let admin = fixture.admin().await;
    for (key, expected) in [("z", "7 and more"), ("c", "divides")] {
        let paused = KeyRef { subscription: "s", tenant: "", key };
        admin.pause_key(paused, "repair").await.unwrap();
        assert_eq!(choice(&fixture, true, true).await, expected, "{key}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_row_starts_whole_while_one_of_its_keys_runs() {
    for (second, expected) in [("ijk", "3"), ("ijh", "divides")] {
        let fixture = rows_of(&["abcdefgh", second]).await;
        let request = PullRequest { events_max: 8, ..PullRequest::default() };
        assert_eq!(fixture.admin().await.pull("s", &request).await.unwrap().len(), 8);
        assert_eq!(choice(&fixture, true, true).await, expected, "{second}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_claim_follows_a_lease_that_it_was_offered_but_no_flood() {
    let flood = "a".repeat(16);
    for (rows, takes_runs, is_offered, expected) in [
        (&["ija"][..], true, true, "3"),
        (&["ija"], true, false, "divides"),
        (&["ija"], false, true, "divides"),
        (&[&flood], true, true, "16"),
        (&[&flood, "i"], true, true, "divides"),
    ] {
        let fixture = rows_of(&[&["abcdefgh"], rows].concat()).await;
        let request = PullRequest { events_max: 8, ..PullRequest::default() };
        assert_eq!(fixture.admin().await.pull("s", &request).await.unwrap().len(), 8);

        let offered = format!("array(select token from postrider.lease where {is_offered})");
        let arguments = format!("16, 0, {takes_runs}, true, now(), {offered}");
        assert_eq!(choice_with(&fixture, &arguments).await, expected, "{rows:?} {arguments}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_row_that_is_newer_than_the_claim_starts_and_sets_no_key_apart() {
    let fixture = rows_of(&[]).await;
    let claimer = fixture.db.client().await;
    claimer.batch_execute("begin; select now()").await.unwrap();
    record(&fixture, ["a:1".into(), "b:1".into()]).await;
    fan_out(&fixture).await;

    for choice in [
        "choose_whole_rows(1, '{}', 8, 0, true, true, now())",
        "choose_in_shared_lane(1, '{}', 8, 0, true, now())",
    ] {
        let sql = format!("select cardinality(job_ids) from postrider.{choice}");
        let jobs: Option<i32> = claimer.query_one(&sql, &[]).await.unwrap().get(0);
        assert_eq!(jobs, Some(2), "{choice}");
    }
}
