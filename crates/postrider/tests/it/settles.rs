//! What the settle and rescue statements change, and for whom.

use crate::prepared::{CLAIM, CLAIM_IN_LANES, IN_ORDER, LANES, prepared, running};

#[tokio::test]
async fn every_settle_needs_both_the_token_and_the_session_of_the_job() {
    let fixture = prepared().await;
    for _ in 0..2 {
        fixture.sql("select enqueue('k')").await;
        fixture.sql(CLAIM).await;
    }
    for settle in [
        "settle_completed('{1}', TOKENS, SESSION, 0, '{}')",
        "settle_pending('{1}', TOKENS, '{0}', '{retry}', '{failed}', SESSION, 0, '{null}')",
        "settle_discarded('{1}', TOKENS, '{discarded}', '{failed}', SESSION, 0, '{null}')",
    ] {
        // The second token, for which no job is named, is the one that the job really has.
        for (tokens, session, left) in [("2,1", "a", 2), ("1", "b", 2), ("1", "a", 1)] {
            let settle = settle.replace("TOKENS", &format!("'{{{tokens}}}'"));
            let settle = settle.replace("SESSION", &format!("md5('{session}')::uuid"));
            fixture.sql(&format!("begin; execute {settle}")).await;
            assert_eq!(running(&fixture).await.len(), left, "{settle}");
            fixture.sql("rollback").await;
        }
    }
}

#[tokio::test]
async fn a_lease_is_deleted_with_its_last_job() {
    let fixture = prepared().await;
    fixture.sql("select enqueue('k'), enqueue('k')").await;
    fixture.sql(CLAIM).await;
    for (job, leases) in [(1, 1), (2, 0)] {
        let settle = format!("settle_completed('{{{job}}}', '{{1}}', md5('a')::uuid, 0, '{{1}}')");
        fixture.sql(&format!("execute {settle}")).await;
        assert_eq!(fixture.count("select count(*) from lease").await, leases);
    }
}

#[tokio::test]
async fn a_lane_keeps_the_slots_of_jobs_that_still_run() {
    let fixture = prepared().await;
    fixture
        .sql(&format!("{LANES}; select enqueue('k', key => 'x'), enqueue('k', key => 'x')"))
        .await;
    fixture.sql(CLAIM_IN_LANES).await;
    fixture.sql("execute settle_completed('{1}', '{1}', md5('a')::uuid, 0, '{}')").await;
    fixture.sql("execute lanes_free(array[lane_of(1, 'key', '', 'x')], 0)").await;
    assert_eq!(fixture.texts("select running::text from lane").await, ["{2}"]);
}

#[tokio::test]
async fn a_rescue_leaves_live_sessions_alone_and_charges_only_the_first_job_of_a_key() {
    let fixture = prepared().await;
    fixture.sql(IN_ORDER).await;
    fixture.sql("select enqueue('k', key => 'x') from generate_series(1, 3)").await;
    fixture.sql(CLAIM_IN_LANES).await;
    fixture.sql("execute rescue_jobs(9, 0, 1e9)").await;
    assert_eq!(running(&fixture).await, ["1", "2", "3"]);
    fixture.sql("update session set ended_at = now(), end_reason = 'lost'").await;
    fixture.sql("execute rescue_jobs(9, 0, 1e9)").await;
    let attempts = "select attempt::text from job where state = 'pending' order by id";
    assert_eq!(fixture.texts(attempts).await, ["1", "0", "0"]);
}
