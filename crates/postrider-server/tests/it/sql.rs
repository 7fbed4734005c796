//! The `sql` sink when its process is killed at the worst moment.

use nix::sys::signal::Signal;

use crate::program::Program;

/// Writes a line and then waits for a lock, if somebody holds it.
const FUNCTION: &str = "
    create table public.ledger (n integer);
    create function public.enter(event jsonb) returns void language plpgsql as $$
    begin
      insert into public.ledger values ((event->>'data')::integer);
      perform pg_advisory_xact_lock_shared(7);
    end $$";
const WAITING: &str = "select count(*) from pg_locks where locktype = 'advisory' and not granted
    and database = (select oid from pg_database where datname = current_database())";

#[tokio::test]
async fn a_process_killed_between_the_effect_and_the_settle_leaves_each_effect_once() {
    let program = Program::migrated().await;
    program.client.batch_execute(FUNCTION).await.unwrap();
    program.ok(&["types", "declare", "a.b"]).await;
    let create = "subscriptions create ledger --type a.b --sink sql --set function=public.enter";
    program.ok(&create.split(' ').collect::<Vec<_>>()).await;
    program.client.batch_execute("select pg_advisory_lock(7)").await.unwrap();
    let serve = program.start(&["serve", "--listen", "off"]);
    serve.wait_for("ready").await;
    for n in ["1", "2", "3"] {
        program.ok(&["record", "a.b", "x", "--data", n]).await;
    }
    program.wait_for_count("a function has written its line", WAITING, 1).await;
    serve.signal(Signal::SIGKILL);
    program.client.batch_execute("select pg_advisory_unlock(7)").await.unwrap();
    let mut serve = program.start(&["serve", "--listen", "off"]);
    serve.wait_for("ready").await;
    let left = "select (select count(*) from postrider.owed) + count(*) from postrider.job";
    program.wait_for_count("every event is settled", left, 0).await;
    let entries = "select count(*) + 100 * count(distinct n) from public.ledger";
    assert_eq!(program.count(entries).await, 303, "three lines, each once");
    serve.signal(Signal::SIGTERM);
    assert_eq!(serve.exit_code().await, 0);
}
