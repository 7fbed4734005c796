//! `watch --snapshot` beside writers, and after kills.

use nix::sys::signal::Signal;

use crate::program::Program;

const RESUME: [&str; 4] = ["watch", "public.item", "a", "--snapshot"];
const ROWS: &str = "select coalesce(max(rows), 0) from postrider.watch_snapshot";

async fn program() -> Program {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "a"]).await;
    program.client.batch_execute(include_str!("snapshot.sql")).await.unwrap();
    program
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn the_events_of_a_snapshot_under_writes_and_kills_add_up_to_the_table() {
    let program = program().await;
    program.ok(&["watch", "public.item", "a", "item:{id}", "--include", "new"]).await;
    let stop = tokio::sync::watch::Sender::new(false);
    let mut writers = tokio::task::JoinSet::new();
    for _ in 0..4 {
        let client = program.db.client().await;
        let stop = stop.subscribe();
        writers.spawn(async move {
            while !*stop.borrow() {
                _ = client.batch_execute("select public.write()").await;
            }
        });
    }
    let end_session = "select count(pg_terminate_backend(pid)) from pg_stat_activity
        where datname = current_database() and application_name like 'postrider%'";
    for round in 1..=8 {
        let mut snapshot = program.start(&RESUME);
        let is_further = format!("select (({ROWS}) > {})::int::int8", round * 1500);
        program.wait_for_count("the snapshot goes on", &is_further, 1).await;
        if round % 2 == 0 {
            program.count(end_session).await;
        }
        snapshot.signal(Signal::SIGKILL);
        snapshot.exit_code().await;
    }
    program.ok(&RESUME).await.says("finished");
    stop.send_replace(true);
    writers.join_all().await;
    let apply = "select public.apply(to_jsonb(e)) from (table postrider.event order by seq) e";
    program.client.batch_execute(apply).await.unwrap();
    let differing = "select count(*) from public.item i full join public.copy c using (id)
        where i.v is distinct from c.v";
    assert_eq!(program.count(differing).await, 0);
    let recorded = "select count(*) from postrider.event where data ->> 'op' = 'snapshot'";
    assert_eq!(program.count(recorded).await, program.count(ROWS).await);
    assert_eq!(program.count("select count(distinct data -> 'op') from postrider.event").await, 4);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_snapshot_is_reported_until_it_is_finished() {
    let program = program().await;
    let sql = async |text: &str| program.client.batch_execute(text).await.unwrap();
    sql("delete from public.item where id > 8; analyze public.item").await;
    let holder = program.db.client().await;
    holder.batch_execute("begin; select from public.item where id = 4 for update").await.unwrap();
    let snapshot = program.start(&[&RESUME[..], &["item:{id}"]].concat());
    snapshot.wait_for("1 row of about 4 (25 %), waiting for a transaction").await;
    drop(snapshot);
    let ended = "select count(*) from pg_stat_activity
        where datname = current_database() and application_name like 'postrider%'";
    program.wait_for_count("its session has ended", ended, 0).await;
    drop(holder);
    sql("update postrider.watch_snapshot set advanced_at = '2000-01-01'").await;
    program.ok(&["watch", "list"]).await.says("stalled");
    program.run(&["doctor"]).await.says("postrider watch 'public.item' a --snapshot");
    program.run(&[&RESUME[..], &["--include", "new"]].concat()).await.code(2).complains("SUBJECT");
    program.ok(&RESUME).await.says("finished with 4 rows");
    program.ok(&RESUME).await.says("already finished");
    program.run(&["doctor"]).await.says("no snapshot of a table was left unfinished");
    program.ok(&["watch", "public.item", "a", "--snapshot=again"]).await;
    assert_eq!(program.count("select count(*) from postrider.event").await, 8);
    program.ok(&["watch", "public.item", "a", "--snapshot=forget"]).await;
    assert_eq!(program.count(ROWS).await, 0);
}
