//! A job's steps and waits cost the same each, however many it has had.

use super::reads;
use crate::fixture::Fixture;

/// Job 1 is running, and 500 events about `x` are listed. They all have the same time.
const RUNNING: &str = "
    insert into event (seq, occurred_at, id, tenant, type, subject, key, data)
    select n, now(), gen_random_uuid(), '', 'a', 'x', 'x', '{}' from generate_series(1, 500) n;
    insert into job (id, due_at, created_at, subscription_id, origin, priority, tenant, arguments,
      state, lease_token, started_at, attempt)
    values (1, now(), now(), 1, 'enqueue', 2, '', '{}', 'running', 1, now(), 1);
    insert into awaited_type values ('a', 'infinity');
    select wake_waits('0')";

#[tokio::test]
async fn ten_times_the_steps_or_waits_read_about_ten_times_as_much() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a"]).await;
    fixture.subscription("s", &["a"]).await;
    reads::set_up(&fixture).await;
    fixture.sql(RUNNING).await;

    let wait = "open_wait(1, 1, n::text, '1 hour', 'a', 'x', null, '0', null, false)";
    for call in ["save_step(1, 1, n::text, '7')", wait] {
        let mut costs = Vec::new();
        for steps in [50, 500] {
            fixture.sql("begin; truncate job_step").await;
            let calls = format!("select {call} from generate_series(1, {steps}) n");
            costs.push(reads::of(&fixture, &calls).await.values().sum::<i64>());

            assert_eq!(
                fixture.count("select count(finished_at) from job_step where name <> ''").await,
                steps
            );
            fixture.sql("rollback").await;
        }
        assert!(costs[1] < 18 * costs[0], "{call}: {costs:?}");
    }
}
