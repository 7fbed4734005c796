//! A queue that was analysed while it was empty, as most are, stays fast when a burst fills it.

use postrider::for_tests;

use crate::fixture::Fixture;
use crate::plans::check;
use crate::support::{Seen, eager};

const QUEUES: &str = "postrider.owed, postrider.job, postrider.lane, postrider.lane_call,
    postrider.lease, postrider.unique_key, postrider.record_key, postrider.fanout_failure";
/// Leaves pages without live rows behind.
const COME_AND_GO: &str = "
    insert into postrider.job
      (due_at, created_at, subscription_id, origin, priority, tenant, lane_id)
      select now(), now(), 1, 'enqueue', 2, '', n from generate_series(1, 200) n;
    insert into postrider.lane (id, subscription_id, next_due_at)
      select lane_id, 1, now() from postrider.job;
    insert into postrider.lane_call select 1, lane_id, now() from postrider.job;
    delete from postrider.job; delete from postrider.lane; delete from postrider.lane_call";
const BURST: i32 = 1_000;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: takes seconds"]
async fn on_emptied_tables_no_hot_statement_reads_a_queue_as_a_whole() {
    let fixture = Fixture::new().await;
    for_tests::set_up(&fixture.client).await.unwrap();
    for before in ["", COME_AND_GO] {
        fixture.sql(&format!("{before}; analyze {QUEUES}")).await;
        check(&fixture.client, false).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_engine_works_through_a_burst_without_scanning_its_queues() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.sql(&format!("analyze {QUEUES}")).await;
    let seen = Seen::default();
    let in_order = eager("in-order", &["a.b"], 1).in_order(postrider::OnFailure::Block);
    let engine = fixture.engine().subscribe(eager("s", &["a.b"], 1), seen.handler());
    let engine = engine.subscribe(in_order, seen.handler()).start().await.unwrap();
    // PostgreSQL keeps a plan from the sixth call on.
    for quiet in 1..=10 {
        fixture.record("a.b", "quiet").await;
        seen.wait_for(2 * quiet).await;
    }
    fixture.record_many("a.b", "burst", BURST).await;
    seen.wait_for(2 * (10 + usize::try_from(BURST).unwrap())).await;
    engine.shutdown().await;
    fixture.wait_for_statistics().await;
    let jobs = "select n_tup_del from pg_stat_user_tables where relname = 'job'";
    fixture.wait_count(jobs, 2 * (10 + i64::from(BURST))).await;
    // `owed` is left out, because a starting relay reads its pages on purpose.
    let scanned = "select relname || ': ' || seq_tup_read from pg_stat_user_tables
        where relname in ('job', 'lane', 'lane_call') and seq_tup_read > 0";
    assert_eq!(fixture.texts(scanned).await, Vec::<String>::new());
}

#[tokio::test(flavor = "multi_thread")]
async fn the_functions_that_applications_call_scan_no_queue() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.engine().handle(kind(), async |_| ()).start().await.unwrap().shutdown().await;
    fixture.sql(&format!("analyze {QUEUES}")).await;
    let scans = "select sum(seq_scan)::bigint from pg_stat_xact_user_tables
        where relname in ('job', 'unique_key', 'record_key')";
    fixture.sql("begin").await;
    let before = fixture.count(scans).await;
    fixture
        .sql(
            "select postrider.record('a.b', 's', id => md5('')::uuid),
               postrider.enqueue('k', unique_by => '{}', debounce => '1 s')
             from generate_series(1, 8);
             do $$ begin perform postrider.complete(1, 1);
             exception when sqlstate 'PR005' then null; end $$",
        )
        .await;
    assert_eq!(fixture.count(scans).await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_function_that_turns_scans_off_is_not_compiled() {
    let fixture = Fixture::new().await;
    let compiled = "select proname::text from pg_proc
        where pronamespace = 'postrider'::regnamespace
          and 'enable_seqscan=off' = any(proconfig) and 'jit=off' <> all(proconfig)";
    assert_eq!(fixture.texts(compiled).await, Vec::<String>::new());
}

fn kind() -> postrider::Kind<serde_json::Value> {
    postrider::Kind::named("k").unwrap()
}
