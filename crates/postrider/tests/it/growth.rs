//! The cost of an action grows with its own work, and not with other rows.

mod loops;
mod reads;
mod steps;

use postrider::admin::{BulkAction, Erasure, JobSelection};
use postrider::webhook::{Recovered, Recovery};
use time::OffsetDateTime;

use crate::fixture::{Fixture, PATIENCE};
use crate::support::eager;
use crate::webhooks::Stage;
use crate::webhooks::receiver::Receiver;

/// Returns how many rows of a table were read, once the other connections have ended and reported.
async fn rows_read(fixture: &Fixture, table: &str) -> i64 {
    let others = "from pg_stat_activity where datname = current_database()
        and pid <> pg_backend_pid() and backend_type = 'client backend'";
    fixture.sql(&format!("select pg_terminate_backend(pid, 60000) {others}")).await;
    let sql = format!(
        "select seq_tup_read + coalesce(idx_tup_fetch, 0) from pg_stat_user_tables
         where relname = '{table}'"
    );
    fixture.count(&sql).await
}

#[tokio::test(flavor = "multi_thread")]
async fn purging_and_erasing_read_only_their_own_unique_keys() {
    let fixture = Fixture::new().await;
    let jobs = "insert into postrider.job_history (id, finished_at, created_at, subscription_id,
          attempt, extra_attempts, state, origin, priority, tenant, last_error, arguments)
        select n, now(), now(), 1, 1, 0, 'discarded', 'enqueue', 2, 't' || n % 100, 'no', '{}'
        from generate_series(1, 5000) n;
        insert into postrider.unique_key (hash, job_id, enqueued_at, looked_at)
        select sha256(n::text::bytea), n, now(), now() from generate_series(1, 5000) n;
        select setval('postrider.job_id_seq', 5000); analyze postrider.unique_key";
    fixture.subscription("s", &["a"]).await;
    fixture.sql(jobs).await;
    let admin = fixture.admin().await;
    let mut erasure = Erasure::of_tenant("t1");
    erasure.delete = true;
    assert_eq!(admin.erase(&erasure, PATIENCE).await.unwrap().counts.jobs, 50);
    let selection = JobSelection { tenant: Some("t2".to_owned()), ..JobSelection::default() };
    admin.act_on_jobs(BulkAction::Purge, &selection, |_| ()).await.unwrap();
    assert_eq!(fixture.count("select count(*) from postrider.job_history").await, 4900);
    assert!(rows_read(&fixture, "unique_key").await < 500);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_redelivery_does_not_read_its_own_jobs_again() {
    let stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let id = stage.endpoint(&receiver).await.endpoint.id;
    let missed = "with e as (
          insert into postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)
          select nextval('postrider.event_seq'), now(), gen_random_uuid(), '', 'a.b', n, n, '{}'
          from generate_series(1, 4000) n returning *)
        insert into postrider.fanout select seq, now(), now(), 1, false, '{}', '{}' from e";
    stage.fixture.sql(missed).await;
    let recovery = Recovery::new(Recovered::Missing, OffsetDateTime::UNIX_EPOCH);
    assert_eq!(stage.endpoints.resend(id, &recovery, |_| ()).await.unwrap().events, 4000);
    assert!(rows_read(&stage.fixture, "job").await < 1000);
}

#[tokio::test]
async fn a_filter_may_not_grow_when_it_is_printed() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    let with = |number: &str| eager("s", &["a"], 1).filter(format!("$.data == {number}"));
    let refused = fixture.admin().await.create_subscription(&with("1e131000")).await.unwrap_err();
    assert!(refused.to_string().contains("too many digits"), "{refused}");
    fixture.admin().await.create_subscription(&with("1e300")).await.unwrap();
}

#[tokio::test]
async fn writers_count_their_backlog_across_a_gap_in_the_sequence() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    fixture
        .admin()
        .await
        .limit_backlog(postrider::admin::BacklogScope::Type, "a", 3)
        .await
        .unwrap();
    fixture.sql("select setval('postrider.event_seq', 1e12::bigint)").await;
    let mut accepted = 0;
    while accepted < 9
        && fixture.client.batch_execute("select postrider.record('a', 's')").await.is_ok()
    {
        accepted += 1;
    }
    assert_eq!(accepted, 3);
}
