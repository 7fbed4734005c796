//! What the settle and rescue statements change, and for whom.

use crate::prepared::{CLAIM, CLAIM_IN_LANES, IN_ORDER, LANES, prepared, running};
use crate::statement::{Statement, positional};

#[tokio::test]
async fn every_settle_needs_both_the_token_and_the_session_of_the_job() {
    let fixture = prepared().await;
    for _ in 0..2 {
        fixture.sql("select enqueue('k')").await;
        fixture.execute(CLAIM).await;
    }
    for settle in [
        "settle_completed(ids => '{1}', TOKENS, SESSION, emptied_tokens => '{}')",
        "settle_pending(ids => '{1}', TOKENS, SESSION, delays_us => '{0}', outcomes => '{retry}',
           reasons => '{failed}',
           errors => '{failed}', reports => '{null}')",
        "settle_discarded(ids => '{1}', TOKENS, SESSION, states => '{discarded}',
           reasons => '{failed}',
           errors => '{failed}', reports => '{null}')",
    ] {
        // The second token, for which no job is named, is the one that the job really has.
        for (tokens, session, left) in [("2,1", "a", 2), ("1", "b", 2), ("1", "a", 1)] {
            let settle = settle.replace("TOKENS", &format!("tokens => '{{{tokens}}}'"));
            let settle = settle.replace("SESSION", &format!("session => md5('{session}')::uuid"));
            fixture.execute(&format!("begin; execute {settle}")).await;
            assert_eq!(running(&fixture).await.len(), left, "{settle}");
            fixture.sql("rollback").await;
        }
    }
}

#[tokio::test]
async fn a_job_gets_the_output_that_came_with_its_own_token() {
    let fixture = prepared().await;
    for _ in 0..3 {
        fixture.sql("select enqueue('k')").await;
        fixture.execute(CLAIM).await;
    }

    let settle = "execute settle_with_output(ids => '{1,2,2,2,3}', tokens => '{1,1,2,3,2}',
        outputs => '{10,20,30,40,50}', session => md5('a')::uuid, emptied_tokens => '{1,2,3}')";
    fixture.execute(settle).await;

    let outputs = fixture.texts("select output::text from job_history order by id").await;
    assert_eq!(outputs, ["10", "30"]);
    assert_eq!(fixture.texts("select token::text from lease").await, ["3"]);
}

#[tokio::test]
async fn a_lease_is_deleted_with_its_last_job() {
    let fixture = prepared().await;
    fixture.sql("select enqueue('k'), enqueue('k')").await;
    fixture.execute(CLAIM).await;
    for (job, leases) in [(1, 1), (2, 0)] {
        let settle = format!(
            "execute settle_completed(ids => '{{{job}}}', tokens => '{{1}}',
               session => md5('a')::uuid, emptied_tokens => '{{1}}')"
        );
        fixture.execute(&settle).await;
        assert_eq!(fixture.count("select count(*) from lease").await, leases);
    }
}

#[tokio::test]
async fn a_lane_keeps_the_slots_of_jobs_that_still_run() {
    let fixture = prepared().await;
    fixture
        .sql(&format!("{LANES}; select enqueue('k', key => 'x'), enqueue('k', key => 'x')"))
        .await;
    fixture.execute(CLAIM_IN_LANES).await;
    let settle = "execute settle_completed(ids => '{1}', tokens => '{1}',
          session => md5('a')::uuid, emptied_tokens => '{}');
        execute lanes_free(lanes => array[lane_of(1, 'key', '', 'x')])";
    fixture.execute(settle).await;
    assert_eq!(fixture.texts("select running::text from lane").await, ["{2}"]);
}

#[tokio::test]
async fn a_freed_lane_says_whether_a_claim_should_follow() {
    let claim = CLAIM_IN_LANES.replace("prefetch_depth => 9", "prefetch_depth => 1");
    let change_lanes = "update subscription set lanes_change_up_to = 1";
    for (jobs, meanwhile, expects_job) in [(1, "", false), (2, "", true), (1, change_lanes, true)] {
        let fixture = prepared().await;
        let enqueue = format!("select enqueue('k', key => 'x') from generate_series(1, {jobs})");
        fixture.sql(&format!("{IN_ORDER}; {enqueue}")).await;
        fixture.execute(&claim).await;
        fixture.sql(meanwhile).await;
        let settle = "execute settle_completed(ids => '{1}', tokens => '{1}',
            session => md5('a')::uuid, emptied_tokens => '{}')";
        fixture.execute(settle).await;

        let lanes = "lanes => array[lane_of(1, 'key', '', 'x')]";
        let freed = Statement::named("lanes_free").query_one(&fixture.client, lanes).await;
        assert_eq!(freed.get::<_, bool>("expects_job"), expects_job, "{jobs} jobs; {meanwhile}");
    }
}

#[tokio::test]
async fn a_rescue_leaves_live_sessions_alone_and_charges_only_the_first_job_of_a_key() {
    let fixture = prepared().await;
    fixture.sql(IN_ORDER).await;
    fixture.sql("select enqueue('k', key => 'x') from generate_series(1, 3)").await;
    fixture.execute(CLAIM_IN_LANES).await;
    let rescue = "execute rescue_jobs(leases_max => 9, ended_within_us => 1e9)";
    fixture.execute(rescue).await;
    assert_eq!(running(&fixture).await, ["1", "2", "3"]);
    fixture.sql("update session set ended_at = now(), end_reason = 'lost'").await;
    fixture.execute(rescue).await;
    let attempts = "select attempt::text from job where state = 'pending' order by id";
    assert_eq!(fixture.texts(attempts).await, ["1", "0", "0"]);
}

/// Two due batches of two jobs, of which the one with the higher id is stored and claimed first.
const BATCHES: &str = "
    insert into job (id, event_seq, event_occurred_at, due_at, created_at, subscription_id, origin,
      priority, tenant, batch_size, batch)
    select n, n, now(), now(), now(), 1, 'fanout', 2, '', 2,
      (array[n, n + 1], array[n, n + 1], array[now(), now()])::job_batch
    from unnest('{3,1}'::bigint[]) n";

#[tokio::test]
async fn settled_batches_say_whether_their_lease_is_gone() {
    let fixture = prepared().await;
    fixture.sql(BATCHES).await;
    fixture.execute(CLAIM).await;
    for (ids, expected) in [("{1}", &[false][..]), ("{1,3}", &[true, true])] {
        fixture.sql("begin").await;
        let settle = format!(
            "execute settle_batches(ids => '{ids}', tokens => '{{1,1}}', sizes => '{{2,2}}',
               session => md5('a')::uuid)"
        );
        let rows = fixture.client.query(&positional(&settle), &[]).await.unwrap();
        let released: Vec<bool> = rows.iter().map(|row| row.get("is_released")).collect();
        assert_eq!(released, expected);
        assert_eq!(fixture.count("select count(*) from lease").await == 0, expected[0]);
        fixture.sql("rollback").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_settle_of_batches_waits_for_no_lock_and_completes_all_or_none() {
    let fixture = prepared().await;
    fixture.sql(BATCHES).await;
    fixture.execute(CLAIM).await;
    let settle = "execute settle_batches(ids => '{3,1}', tokens => '{1,1}', sizes => '{2,2}',
        session => md5('a')::uuid)";
    let before = running(&fixture).await;

    let other = fixture.db.client().await;
    other.batch_execute("begin; select from postrider.job where id = 1 for update").await.unwrap();
    fixture.execute(settle).await;
    assert_eq!(running(&fixture).await, before);

    other.batch_execute("rollback").await.unwrap();
    fixture.execute(settle).await;
    assert!(!before.is_empty() && running(&fixture).await.is_empty());
}
