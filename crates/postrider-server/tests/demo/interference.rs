//! How the demo handles signals, other demos and schemas that it does not own.

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use postrider_testkit::{TestDatabase, wait_until};
use tokio::process::{Child, Command};
use tokio_postgres::Client;

use crate::support::{TIMEOUT, all_gone, count, demo, end_of, ended, schemas};

/// Starts a long demo and waits until its workers are handling events.
async fn running(database: &TestDatabase, client: &Client) -> Child {
    let child = demo(database, "--events 100000 --rate 50").spawn().unwrap();
    wait_until("the workers have handled an event", TIMEOUT, async || {
        if schemas(client).await < 2 {
            return Err("there are no schemas yet".into());
        }
        let sql = "select case when to_regclass('postrider_demo_shop.run') is null
                          then 0 else 1 end::bigint";
        if count(client, sql).await == 0 {
            return Err("there are no tables yet".into());
        }
        match count(client, "select count(*) from postrider_demo_shop.audit").await {
            0 => Err("nothing is handled yet".into()),
            _ => Ok(()),
        }
    })
    .await;
    child
}

fn send(signal: Signal, pid: &str) -> nix::Result<()> {
    kill(Pid::from_raw(pid.parse().unwrap()), signal)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_conflicting_schema_is_reported_and_left_untouched() {
    for name in ["postrider_demo", "postrider_demo_shop"] {
        let database = TestDatabase::create().await;
        let client = database.client().await;
        let theirs = format!("create schema {name}; create table {name}.t as select 1 as x");
        client.batch_execute(&theirs).await.unwrap();
        let ended = ended(&database, "--events 10 --json").await;
        assert_eq!(ended.code(), Some(2), "{ended:#?}");
        assert!(ended.errors.contains(&format!("the schema `{name}` exists")), "{ended:#?}");
        assert!(ended.errors.contains("not created by the demo"), "{ended:#?}");
        assert_eq!(count(&client, &format!("select count(*) from {name}.t")).await, 1);
        assert_eq!(schemas(&client).await, 1);
        database.drop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn a_second_demo_in_the_same_database_is_refused_and_an_interrupt_cleans_up() {
    let database = TestDatabase::create().await;
    let client = database.client().await;
    let first = running(&database, &client).await;
    let second = ended(&database, "--events 10").await;
    assert_eq!(second.code(), Some(2), "{second:#?}");
    assert!(second.errors.contains("another `postrider demo` is running"), "{second:#?}");
    send(Signal::SIGINT, &first.id().unwrap().to_string()).unwrap();
    let first = end_of(first).await;
    assert_eq!(first.code(), Some(1), "{first:#?}");
    assert!(first.errors.contains("interrupted"), "{first:#?}");
    assert_eq!(schemas(&client).await, 0);
    all_gone(&client).await;
    database.drop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn workers_exit_when_the_demo_is_killed_and_the_next_demo_replaces_its_schemas() {
    let database = TestDatabase::create().await;
    let client = database.client().await;
    let mut child = running(&database, &client).await;
    child.kill().await.unwrap();
    all_gone(&client).await;
    assert_eq!(schemas(&client).await, 2);
    let next = ended(&database, "--events 20 --json").await;
    assert_eq!(next.code(), Some(0), "{next:#?}");
    assert!(next.errors.contains("Removing the schemas left by"), "{next:#?}");
    assert_eq!(next.json()["recorded"], 20);
    assert_eq!(schemas(&client).await, 0);
    database.drop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn an_externally_killed_worker_is_reported_and_replaced() {
    let database = TestDatabase::create().await;
    let client = database.client().await;
    let mut child = running(&database, &client).await;
    let mut errors = child.stderr.take().unwrap();
    let reader = tokio::spawn(async move {
        let mut text = String::new();
        let mut bytes = [0_u8; 4096];
        while !text.contains("Worker 1 is back") {
            let read = tokio::io::AsyncReadExt::read(&mut errors, &mut bytes).await.unwrap();
            assert!(read > 0, "the demo ended: {text}");
            text.push_str(&String::from_utf8_lossy(&bytes[..read]));
            if let Some((_, rest)) = text.split_once("Worker 1 is ready (pid ")
                && !text.contains("ended unexpectedly")
                && let Some((pid, _)) = rest.split_once(')')
            {
                // Repeating the kill is harmless: the process is already gone.
                let _ = send(Signal::SIGKILL, pid);
            }
        }
        (text, errors)
    });
    // The pipe stays open, because the demo still writes to it.
    let (text, _errors) =
        tokio::time::timeout(TIMEOUT, reader).await.expect("it is replaced in time").unwrap();
    assert!(text.contains("ended unexpectedly (signal 9)"), "{text}");
    send(Signal::SIGTERM, &child.id().unwrap().to_string()).unwrap();
    child.wait().await.unwrap();
    assert_eq!(schemas(&client).await, 0);
    database.drop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unreachable_database_and_an_invalid_url_have_distinct_exit_codes() {
    for (url, code) in [("postgres://u@127.0.0.1:1/d", 3), ("postgres://", 2), ("nonsense", 2)] {
        let program = env!("CARGO_BIN_EXE_postrider");
        let output = Command::new(program)
            .args(["demo", "--database-url", url])
            .env_clear()
            .output()
            .await
            .unwrap();
        assert_eq!(output.status.code(), Some(code), "{url}: {output:?}");
        assert!(!output.stderr.is_empty());
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn the_demo_finishes_and_cleans_up_when_its_output_is_closed() {
    let database = TestDatabase::create().await;
    let client = database.client().await;
    let mut child = demo(&database, "--events 10").spawn().unwrap();
    drop((child.stdout.take(), child.stderr.take()));
    assert_eq!(child.wait().await.unwrap().code(), Some(0));
    assert_eq!(schemas(&client).await, 0);
    all_gone(&client).await;
    database.drop().await;
}
