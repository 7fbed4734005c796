//! Which jobs the claim statements take. A worker checks some of this first, from older knowledge.

use crate::prepared::{CLAIM, CLAIM_IN_LANES, IN_ORDER, LANES, prepared, running};
use crate::statement::positional;

#[tokio::test]
async fn nothing_is_claimed_while_paused_or_for_a_deleted_kind_or_an_ended_session() {
    let fixture = prepared().await;
    for (lanes, claim) in [("", CLAIM), (LANES, CLAIM_IN_LANES)] {
        for (change, expected) in [
            ("", 1),
            ("update subscription set paused_at = now()", 0),
            ("update subscription set deleted_at = now()", 0),
            ("insert into queue (name, paused_at) values ('default', now())", 0),
            ("update session set ended_at = now(), end_reason = 'lost'", 0),
        ] {
            let enqueue = "select enqueue('k', key => 'x', run_at => now())";
            fixture.execute(&format!("begin; {lanes}; {enqueue}; {change}; {claim}")).await;
            assert_eq!(running(&fixture).await.len(), expected, "{change}; {claim}");
            fixture.sql("rollback").await;
        }
    }
}

#[tokio::test]
async fn a_job_in_a_lane_is_not_claimed_past_its_lane() {
    let fixture = prepared().await;
    fixture.sql(&format!("{LANES}; select enqueue('k', key => 'x')")).await;
    fixture.execute(CLAIM).await;
    assert!(running(&fixture).await.is_empty());
}

#[tokio::test]
async fn nothing_is_claimed_while_jobs_move_to_new_lanes() {
    let fixture = prepared().await;
    fixture.sql(&format!("{LANES}; select enqueue('k', key => 'x')")).await;
    for (up_to, expected) in [("1", 0), ("null", 1)] {
        fixture.sql(&format!("update subscription set lanes_change_up_to = {up_to}")).await;
        fixture.execute(CLAIM_IN_LANES).await;
        assert_eq!(running(&fixture).await.len(), expected);
    }
}

#[tokio::test]
async fn due_jobs_are_claimed_oldest_first_and_later_ones_wait() {
    let fixture = prepared().await;
    fixture.sql("select enqueue('k') from generate_series(1, 3)").await;
    fixture
        .sql("update job set due_at = now() + ('{-1,-2,600}'::int[])[id] * interval '1 s'")
        .await;
    fixture.execute(&CLAIM.replace('9', "1")).await;
    assert_eq!(running(&fixture).await, ["2"]);
    fixture.execute(CLAIM).await;
    assert_eq!(running(&fixture).await, ["1", "2"]);
}

#[tokio::test]
async fn a_running_job_is_not_claimed_along_with_an_older_one() {
    let fixture = prepared().await;
    for due in ["now()", "now() - interval '1 s'"] {
        fixture.sql("select enqueue('k')").await;
        fixture.sql(&format!("update job set due_at = {due} where state = 'pending'")).await;
        fixture.execute(CLAIM).await;
    }
    assert_eq!(fixture.texts("select attempt::text from job order by id").await, ["1", "1"]);
}

#[tokio::test]
async fn a_claim_does_not_wait_for_a_locked_job() {
    let fixture = prepared().await;
    fixture.sql("select enqueue('k'), enqueue('k'); set lock_timeout = 1").await;
    let other = fixture.db.client().await;
    other.batch_execute("begin; select from postrider.job where id = 1 for share").await.unwrap();
    fixture.execute(CLAIM).await;
    assert_eq!(running(&fixture).await, ["2"]);
}

#[tokio::test]
async fn lanes_share_a_claim_equally() {
    let fixture = prepared().await;
    let enqueue = "select enqueue('k', key => (n % 3)::text) from generate_series(1, 15) n";
    fixture.sql(&format!("{LANES}; {enqueue}")).await;
    fixture.execute(CLAIM_IN_LANES).await;
    let per_key = "select count(*)::text from job where state = 'running' group by key";
    assert_eq!(fixture.texts(per_key).await, ["3"; 3]);
}

#[tokio::test]
async fn an_ordered_lane_starts_nothing_while_its_first_job_is_not_due() {
    let fixture = prepared().await;
    fixture.sql(IN_ORDER).await;
    fixture.sql("select enqueue('k', key => 'x') from generate_series(1, 4)").await;
    fixture.sql("update job set due_at = now() + interval '1 hour' where id = 1").await;

    fixture.execute(CLAIM_IN_LANES).await;
    assert!(running(&fixture).await.is_empty());
}

#[tokio::test]
async fn a_prefetch_stops_before_the_first_job_that_is_not_due() {
    let fixture = prepared().await;
    fixture.sql(IN_ORDER).await;
    fixture.sql("select enqueue('k', key => 'x') from generate_series(1, 4)").await;
    fixture.sql("update job set due_at = now() + interval '1 hour' where id = 3").await;
    fixture.execute(CLAIM_IN_LANES).await;
    assert_eq!(running(&fixture).await, ["1", "2"]);
}

#[tokio::test]
async fn only_the_claims_that_a_session_does_not_know_are_returned() {
    let fixture = prepared().await;
    for session in ["'a'", "'a'", "'b'"] {
        fixture.sql("select enqueue('k')").await;
        fixture.execute(&CLAIM.replace("'a'", session)).await;
    }
    fixture
        .execute("execute claims_return(session => md5('a')::uuid, known_tokens => '{1}')")
        .await;
    assert_eq!(running(&fixture).await, ["1", "3"]);
}

#[tokio::test]
async fn only_a_lone_small_job_comes_with_its_lease() {
    let fixture = prepared().await;
    for (jobs, arguments, expected) in [
        (1, "'[7]'", Some("[7]")),
        (2, "'[7]'", None),
        (1, "to_jsonb(repeat('x', 9000))", None),
        // Small on disk, and six times as long as text.
        (1, "to_jsonb(repeat(chr(1), 1500))", None),
    ] {
        let enqueue = format!("select enqueue('k', {arguments}) from generate_series(1, {jobs})");
        fixture.sql(&enqueue).await;
        let row = fixture.client.query_one(&positional(CLAIM), &[]).await.unwrap();
        let sent: Option<serde_json::Value> = row.get("arguments");
        assert_eq!(sent.map(|sent| sent.to_string()).as_deref(), expected, "{enqueue}");
        assert_eq!(row.get::<_, Option<i32>>("attempt"), expected.and(Some(1)));
    }
}

#[tokio::test]
async fn a_claim_says_whether_another_may_find_more() {
    let fixture = prepared().await;
    for (jobs, expected) in [
        ("enqueue('k') from generate_series(1, 8)", false),
        ("enqueue('k') from generate_series(1, 10)", true),
        ("enqueue('k'), enqueue('k', priority => 'low')", true),
        ("enqueue('k'), enqueue('k', priority => 'low', delay => '1 hour')", false),
    ] {
        fixture.sql(&format!("delete from job; select {jobs}")).await;
        let row = fixture.client.query_one(&positional(CLAIM), &[]).await.unwrap();
        assert_eq!(row.get::<_, bool>("has_more"), expected, "{jobs}");
    }
}
