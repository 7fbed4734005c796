//! The fault-injecting proxy.

use crate::text;
use postrider_testkit::{Proxy, TestDatabase, wait_until};
use std::time::Duration;
use tokio_postgres::{Client, NoTls};

/// Long enough for a response to arrive on any healthy machine, yet short enough to wait out.
const SILENCE: Duration = Duration::from_millis(300);

struct Link {
    database: TestDatabase,
    proxy: Proxy,
}

impl Link {
    async fn new() -> Self {
        let database = TestDatabase::create().await;
        let proxy = Proxy::to_database(&database.url()).await;
        Self { database, proxy }
    }

    async fn connect(&self) -> Result<Client, tokio_postgres::Error> {
        let url = self.proxy.url_through(&self.database.url());
        let (client, connection) = tokio_postgres::connect(&url, NoTls).await?;
        tokio::spawn(connection);
        Ok(client)
    }
}

#[tokio::test]
async fn forwarded_data_is_unchanged() {
    let link = Link::new().await;
    let client = link.connect().await.unwrap();
    // More than fits into the buffers on the way.
    let long = text(&client, "select repeat('0123456789', 1000000)").await;
    assert_eq!(long, "0123456789".repeat(1_000_000));
}

#[tokio::test]
async fn the_link_stalls_partway_through_a_long_response() {
    let link = Link::new().await;
    link.proxy.blackhole_in_answer(100_000);
    let client = link.connect().await.unwrap();
    for _ in 0..3 {
        assert_eq!(text(&client, "select repeat('x', 90000)").await.len(), 90_000);
    }
    assert!(!link.proxy.is_silent());
    let long = text(&client, "select repeat('x', 1000000)");
    tokio::pin!(long);
    assert!(tokio::time::timeout(SILENCE, &mut long).await.is_err());
    assert!(link.proxy.is_silent());
    link.proxy.restore();
    assert_eq!(long.await.len(), 1_000_000);
}

#[tokio::test]
async fn a_cut_link_resets_sessions_and_refuses_new_ones_until_it_is_restored() {
    let link = Link::new().await;
    let client = link.connect().await.unwrap();
    link.proxy.cut();
    assert!(client.batch_execute("select 1").await.is_err());
    assert!(link.connect().await.is_err());
    link.proxy.restore();
    link.connect().await.unwrap().batch_execute("select 1").await.unwrap();
}

#[tokio::test]
async fn a_cut_is_noticed_even_if_the_link_is_restored_at_once() {
    let link = Link::new().await;
    let client = link.connect().await.unwrap();
    link.proxy.cut();
    link.proxy.restore();
    wait_until("the session notices", Duration::from_secs(5), async || {
        if client.is_closed() { Ok(()) } else { Err("it is still open".to_owned()) }
    })
    .await;
}

#[tokio::test]
async fn the_server_side_of_a_cut_link_ends_too() {
    let link = Link::new().await;
    let client = link.connect().await.unwrap();
    let pid: i32 = client.query_one("select pg_backend_pid()", &[]).await.unwrap().get(0);
    link.proxy.cut();
    let watcher = link.database.client().await;
    wait_until("the server has ended the session", Duration::from_secs(5), async || {
        let query = "select 1 from pg_stat_activity where pid = $1";
        match watcher.query_opt(query, &[&pid]).await.unwrap() {
            None => Ok(()),
            Some(_) => Err(format!("session {pid} is still there")),
        }
    })
    .await;
}

#[tokio::test]
async fn a_silent_link_holds_everything_back_and_loses_nothing() {
    let link = Link::new().await;
    let client = link.connect().await.unwrap();
    link.proxy.blackhole();
    let mut response = std::pin::pin!(text(&client, "select 'late'::text"));
    assert!(tokio::time::timeout(SILENCE, &mut response).await.is_err());
    assert!(tokio::time::timeout(SILENCE, link.connect()).await.is_err());
    assert!(!client.is_closed());
    link.proxy.restore();
    assert_eq!(response.await, "late");
}

#[tokio::test]
async fn a_silent_link_can_still_be_cut() {
    let link = Link::new().await;
    let client = link.connect().await.unwrap();
    link.proxy.blackhole();
    assert!(tokio::time::timeout(SILENCE, client.batch_execute("select 1")).await.is_err());
    link.proxy.cut();
    assert!(client.batch_execute("select 1").await.is_err());
}

#[tokio::test]
async fn a_slow_link_delays_requests_and_responses() {
    let link = Link::new().await;
    let client = link.connect().await.unwrap();
    let delay = Duration::from_millis(50);
    link.proxy.slow(delay);
    let started = std::time::Instant::now();
    client.batch_execute("select 1").await.unwrap();
    assert!(started.elapsed() >= delay * 2);
    link.proxy.slow(Duration::ZERO);
    client.batch_execute("select 1").await.unwrap();
}

#[tokio::test]
async fn dropping_the_proxy_resets_its_sessions() {
    let link = Link::new().await;
    let client = link.connect().await.unwrap();
    drop(link.proxy);
    assert!(client.batch_execute("select 1").await.is_err());
}
