//! The example's order process is killed at every step, and has each effect once.

use std::time::Duration;

use postrider::{Database, EngineBuilder};

use crate::fixture::Fixture;
use crate::process::Process;

#[expect(dead_code, reason = "a program has a `main`, which a test does not call")]
#[path = "../../../examples/order_process.rs"]
mod order_process;

/// Blocks the transaction that inserts a row whose table and text match `trap`.
const TRAP: &str = "create table trap as select '' as pattern;
    create function trap() returns trigger language plpgsql as $$ begin
      perform pg_advisory_xact_lock(49) from public.trap where tg_table_name || new::text ~ pattern;
      return null;
    end $$;
    create trigger trap after insert on order_effect for each row execute function trap();
    create trigger trap after insert or update on job_step
      for each row execute function trap();
    create trigger trap after insert on group_member for each row execute function trap();
    create trigger trap after insert on job_attempt for each row execute function trap();
    create trigger trap after insert on job_history for each row execute function trap();
    select pg_advisory_lock(49), record('order.placed', 'order:1')";
const PAID: &str = "select record('payment.succeeded', 'order:1')";
const TRAPPED: &str = "from pg_stat_activity where pg_backend_pid() = any(pg_blocking_pids(pid))";

pub(crate) async fn worker(database: &Database) -> EngineBuilder {
    order_process::worker(database.clone()).await.unwrap().poll_interval(Duration::from_millis(100))
}

/// Kills a worker at each point before the wait, runs `meanwhile`, and does the same after it.
/// Returns each effect with the number of its rows, and of its different rows.
async fn effects(before: &[&str], meanwhile: &str, after: &[&str]) -> Vec<String> {
    let fixture = super::declared().await;
    worker(&fixture.database()).await.declare_only().await.unwrap();
    fixture.sql(TRAP).await;
    for point in before {
        kill_at(&fixture, point).await;
    }
    fixture.sql(meanwhile).await;
    for point in after {
        kill_at(&fixture, point).await;
    }
    fixture.sql("delete from trap").await;
    let _last = Process::start(&fixture, "fulfils orders");
    fixture.wait_finished().await;
    let counted =
        "select concat_ws(' ', split_part(effect, ' ', 1), count(*), count(distinct effect))
        from order_effect group by split_part(effect, ' ', 1) order by 1";
    fixture.texts(counted).await
}

async fn kill_at(fixture: &Fixture, point: &str) {
    fixture.sql(&format!("update trap set pattern = '{point}'")).await;
    let mut process = Process::start(fixture, "fulfils orders");
    fixture.wait_count(&format!("select least(count(*), 1) {TRAPPED}"), 1).await;
    process.kill();
    fixture.sql(&format!("select pg_terminate_backend(pid, 60000) {TRAPPED}")).await;
}

#[tokio::test]
#[ignore = "full tier: takes seconds"]
async fn a_paid_order_is_charged_printed_and_shipped_once() {
    let before = ["effect.*charge", "step.*charge", "step.*payment", "snoozed"];
    let after = ["group_member", "effect.*/25", "step.*total", "step.*ship", "completed.*fanout"];
    let effects = effects(&before, PAID, &after).await;
    assert_eq!(effects, ["charge 1 1", "print 50 50", "ship 1 1"]);
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn an_order_that_cannot_be_shipped_is_refunded_once() {
    let broken = format!("alter table order_effect add check (effect !~ 'ship'); {PAID}");
    let after = ["step.*failure,[0-9]+,3,,", "step.*failure,[0-9]+,3,t", "step.*refund"];
    let effects = effects(&[], &broken, &after).await;
    assert_eq!(effects, ["charge 1 1", "print 50 50", "refund 1 1"]);
}
