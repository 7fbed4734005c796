//! What a benchmark may touch in a user's database.

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use postrider_testkit::{TestDatabase, wait_until};
use tokio::process::Child;

use crate::support::{TIMEOUT, count, end_of, program};

const SCHEMAS: &str =
    "select count(*) from pg_namespace where nspname in ('ceiling', 'postrider_bench')";

fn bench(database: &TestDatabase) -> Child {
    program(database, "bench write --seconds 600").spawn().unwrap()
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_benchmark_leaves_a_schema_that_it_did_not_create_alone() {
    for name in ["ceiling", "postrider_bench"] {
        let database = TestDatabase::create().await;
        let client = database.client().await;
        let theirs = format!("create schema {name}; create table {name}.theirs as select 1");
        client.batch_execute(&theirs).await.unwrap();
        let ended = end_of(bench(&database)).await;
        assert_eq!(ended.code(), Some(1), "{ended:#?}");
        assert!(ended.errors.contains(&format!("the schema `{name}` exists")), "{ended:#?}");
        assert_eq!(count(&client, &format!("select count(*) from {name}.theirs")).await, 1);
        assert_eq!(count(&client, SCHEMAS).await, 1);
    }
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_benchmark_replaces_leftovers_excludes_another_and_cleans_up_when_interrupted() {
    let database = TestDatabase::create().await;
    let client = database.client().await;
    client.batch_execute(include_str!("../../../postrider-demo/bench/create.sql")).await.unwrap();
    let first = bench(&database);
    let tables = "select count(*) from pg_tables where schemaname = 'ceiling'";
    wait_until("the benchmark creates tables", TIMEOUT, async || {
        (count(&client, tables).await > 0).then_some(()).ok_or_else(|| "none yet".to_owned())
    })
    .await;
    let second = end_of(bench(&database)).await;
    assert!(second.errors.contains("another `postrider bench` is running"), "{second:#?}");
    assert_eq!(count(&client, SCHEMAS).await, 2);
    kill(Pid::from_raw(first.id().unwrap().try_into().unwrap()), Signal::SIGINT).unwrap();
    let first = end_of(first).await;
    assert!(first.errors.contains("interrupted"), "{first:#?}");
    assert_eq!(count(&client, SCHEMAS).await, 0);
}
