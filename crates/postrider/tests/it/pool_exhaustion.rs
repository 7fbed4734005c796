//! Slow handlers cannot exhaust the connection pool, because a running handler holds no connection.
//! The minimum pool size is six: one for each loop that may hold a connection, and one for callers.

use std::time::Duration;

use postrider::{Awaited, ErrorKind, Handle};
use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::gate::Gate;
use crate::support::{Seen, eager};

/// What the engine demands at its start when no handler holds a connection.
const SMALLEST: usize = 6;
const HANDLERS: usize = 20;

/// Records an event and asks about it through the pool of the engine.
async fn record_and_ask(fixture: &mut Fixture, engine: &Handle, subject: &str) {
    let id = fixture.record("a.b", subject).await;
    let fanned = engine.await_fanout(&[id], PATIENCE).await.unwrap();
    assert_eq!(fanned, Awaited::Done(()), "{subject}");
}

/// Waits until the lease of the only process ends later than it does now.
async fn wait_renewed(fixture: &Fixture) {
    let ends = "select expires_at::text from postrider.session where ended_at is null";
    let before = fixture.texts(ends).await;
    wait_until("the lease is renewed", PATIENCE, async || {
        let now = fixture.texts(ends).await;
        (now.len() == 1 && now > before).then_some(()).ok_or(format!("{before:?}, now {now:?}"))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn slow_handlers_hold_no_connection_of_the_smallest_pool() {
    let mut fixture = Fixture::new().await;
    let seen = Seen::default();
    let gate = Gate::closed();
    let builder = |size| {
        postrider::Engine::builder(fixture.database().pool_size(size))
            .poll_interval(Duration::from_millis(100))
            .declare(event_type("a.b"))
            .subscribe(eager("s", &["a.b"], 3), seen.then(gate.handler()))
    };
    let refused = builder(SMALLEST - 1).start().await.err().unwrap();
    assert_eq!(refused.kind(), ErrorKind::Configuration);
    let engine = builder(SMALLEST).start().await.unwrap();
    fixture.record_many("a.b", "slow", i32::try_from(HANDLERS).unwrap()).await;
    seen.wait_for(HANDLERS).await;
    // Whoever is in a transaction since before this moment holds it for a handler.
    let moment = fixture.texts("select clock_timestamp()::text").await.remove(0);
    let holds = format!(
        "select count(*) from pg_stat_activity where datname = current_database()
           and state like 'idle in transaction%' and xact_start < '{moment}'"
    );
    fixture.wait_count(&holds, 0).await;
    for n in 0..3 {
        record_and_ask(&mut fixture, &engine, &format!("meanwhile{n}")).await;
    }
    wait_renewed(&fixture).await;
    seen.wait_for(HANDLERS + 3).await;
    assert_eq!(gate.most(), HANDLERS + 3, "all of them still run");
    gate.open();
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert!(seen.runs().iter().all(|run| run.attempt == 1), "a job was taken for lost");
}

#[cfg(feature = "webhook")]
#[tokio::test(flavor = "multi_thread")]
async fn twenty_open_requests_hold_no_connection_of_the_smallest_pool() {
    use crate::webhooks::receiver::{Receiver, status};
    let mut stage = crate::webhooks::Stage::new().await;
    let gate = Gate::closed();
    let passes = gate.clone();
    let receiver = Receiver::with(move |_, _| {
        let gate = passes.clone();
        async move {
            gate.pass().await;
            status(200)
        }
    })
    .await;
    for _ in 0..HANDLERS {
        stage.endpoint(&receiver).await;
    }
    let database = stage.fixture.database().pool_size(SMALLEST);
    let engine = postrider::Engine::builder(database).webhooks(stage.webhooks.clone());
    let engine = engine.poll_interval(Duration::from_millis(100)).start().await.unwrap();
    stage.fixture.record("a.b", "first").await;
    receiver.wait_for(HANDLERS).await;
    let idle = "select count(*) from pg_stat_activity
        where datname = current_database() and state like 'idle in transaction%'";
    stage.fixture.wait_count(idle, 0).await;
    record_and_ask(&mut stage.fixture, &engine, "beside them").await;
    wait_renewed(&stage.fixture).await;
    gate.open();
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
}

#[tokio::test]
async fn a_full_pool_of_supavisor_counts_as_a_full_server() {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
    const REFUSAL: &[u8] = b"E\0\0\0\x32SFATAL\0CXX000\0M(EMAXCONNSESSION) max clients\0\0";
    let pooler = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("postgres://a@{}/a?sslmode=disable", pooler.local_addr().unwrap());
    let database = postrider::Database::new(&url).unwrap();
    let (refused, _client) = tokio::join!(database.connect(), async {
        let (mut client, _) = pooler.accept().await.unwrap();
        assert!(client.read(&mut [0; 1024]).await.unwrap() > 0);
        client.write_all(REFUSAL).await.unwrap();
        client
    });
    assert_eq!(refused.unwrap_err().sqlstate(), Some("53300"));
}
