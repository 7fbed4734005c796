//! Which jobs a claim starts at the head of a shared lane.

use postrider::admin::{KeyRef, PullRequest};
use postrider::{OnFailure, Settings, SinkKind};

use super::order::record;
use super::{batched, declared, fan_out};
use crate::fixture::Fixture;

/// The arguments of a claim for eight jobs, from the third on.
const ONE_OF_EACH_KEY: &str = "8, 0, false, null";
const SERIES: &str = "8, 0, true, null";
const AS_OWNER: &str = "8, 0, true, '{}'";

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

/// Returns the keys of the jobs that a claim would start after `change`, and undoes both.
async fn started(fixture: &Fixture, change: &str, arguments: &str) -> String {
    let sql = format!(
        "select coalesce(string_agg(e.key, '' order by e.seq), '')
         from postrider.choose_by_key(
           1, array(select unnest(running) from postrider.lane where id = postrider.shared_lane(1)),
           {arguments}, now()) c
         join postrider.event e on e.seq = any(c.job_ids)"
    );
    fixture.sql(&format!("begin; select postrider.keep_batches_whole(true); {change}")).await;
    let keys = fixture.texts(&sql).await.remove(0);
    fixture.sql("rollback").await;
    keys
}

#[tokio::test(flavor = "multi_thread")]
async fn the_oldest_jobs_start_as_far_as_there_is_room_and_an_owner_gets_whole_rows() {
    for (rows, one_of_each_key, series, as_owner) in [
        (&["abc", "ad"], "abcd", "abcad", "abcad"),
        (&["abcdefgh", "i"], "abcdefgh", "abcdefgh", "abcdefgh"),
        (&["ab", "cdefghij"], "abcdefgh", "abcdefgh", "ab"),
    ] {
        let fixture = rows_of(rows).await;
        assert_eq!(started(&fixture, "", ONE_OF_EACH_KEY).await, one_of_each_key);
        assert_eq!(started(&fixture, "", SERIES).await, series);
        assert_eq!(started(&fixture, "", AS_OWNER).await, as_owner);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_job_starts_past_a_lock_a_failure_or_a_hold_of_its_key() {
    let fixture = rows_of(&["abc", "dae"]).await;
    let other = fixture.db.client().await;

    for arguments in [SERIES, AS_OWNER] {
        other
            .batch_execute("begin; select from postrider.job where id = 1 for update")
            .await
            .unwrap();
        assert_eq!(started(&fixture, "", arguments).await, "de");
        other.batch_execute("rollback").await.unwrap();

        for change in ["last_error = 'no'", "due_at = now() + '1 day'"] {
            let change = format!("update postrider.job set {change} where id = 1");
            assert_eq!(started(&fixture, &change, arguments).await, "de", "{change}");
        }
    }

    let admin = fixture.admin().await;
    for (key, expected) in [("z", "abcdae"), ("a", "bcde")] {
        admin.pause_key(KeyRef { subscription: "s", tenant: "", key }, "repair").await.unwrap();
        assert_eq!(started(&fixture, "", SERIES).await, expected);
        assert_eq!(started(&fixture, "", AS_OWNER).await, expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_job_starts_past_an_earlier_one_that_lies_beyond_the_head() {
    let fixture = rows_of(&["abcdefg", "hi"]).await;
    let change = "update postrider.job set place = 7 where id = 8";
    assert_eq!(started(&fixture, change, AS_OWNER).await, "abcdef");
}

#[tokio::test(flavor = "multi_thread")]
async fn no_job_starts_while_another_lease_has_its_key() {
    let fixture = rows_of(&["abcdefgh", "ihj"]).await;
    let request = PullRequest { events_max: 8, ..PullRequest::default() };
    assert_eq!(fixture.admin().await.pull("s", &request).await.unwrap().len(), 8);
    assert_eq!(started(&fixture, "", SERIES).await, "ij");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_owner_gets_no_job_of_a_key_that_it_has_sent_away() {
    let fixture = rows_of(&["abc", "dae"]).await;
    let arguments = "8, 0, true, array[postrider.lane_of(1, 'key', '', 'a')]";
    assert_eq!(started(&fixture, "", arguments).await, "bcde");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_row_that_is_newer_than_the_claim_starts_and_sets_no_key_apart() {
    let fixture = rows_of(&[]).await;
    let claimer = fixture.db.client().await;
    claimer.batch_execute("begin; select now()").await.unwrap();
    record(&fixture, ["a:1".into(), "b:1".into()]).await;
    fan_out(&fixture).await;

    let sql = format!(
        "select cardinality(job_ids) from postrider.choose_by_key(1, '{{}}', {SERIES}, now())"
    );
    let jobs: i32 = claimer.query_one(&sql, &[]).await.unwrap().get(0);
    assert_eq!(jobs, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_is_said_to_wait_only_for_a_job_of_its_own_key() {
    let fixture = rows_of(&["aba", "cb"]).await;
    let admin = fixture.admin().await;
    let request = PullRequest { events_max: 1, ..PullRequest::default() };
    let behind = async |id| admin.waiting(&[id]).await.unwrap()[&id].behind_job_id;

    let receipt = admin.pull("s", &request).await.unwrap()[0].receipt;
    assert_eq!((behind(2).await, behind(3).await, behind(4).await), (None, Some(1), None));

    admin.acknowledge(&[receipt]).await.unwrap();
    assert_eq!((behind(3).await, behind(5).await), (None, Some(2)));
}
