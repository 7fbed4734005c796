//! Maintenance and work do not deadlock. Bounded by an amount of work, not by minutes.

use std::time::Duration;

use postrider::admin::{Admin, BulkAction, JobSelection};
use postrider::webhook::{Endpoints, Recovered, Recovery};
use postrider::{Database, Delivery, Engine, Handle, HandlerError};
use postrider_testkit::TestServer;
use time::OffsetDateTime;

use crate::fixture::Fixture;
use crate::maintenance::DAY;
use crate::support::eager;
use crate::webhooks::receiver::Receiver;
use crate::webhooks::{Stage, endpoints_of, webhooks};

const ROUNDS: i32 = 12;
const WRITERS: i32 = 3;
/// How far back the replay of a round goes: some hundred events.
const REPLAYED: Duration = Duration::from_millis(200);

/// A relay and worker of which some deliveries fail.
async fn engine(stage: &Stage) -> Handle {
    let handler = async |delivery: Delivery| match delivery.event.seq % 5 {
        0 => Err(HandlerError::from("not now")),
        1 => Err(HandlerError::permanent("never")),
        _ => Ok(()),
    };
    Engine::builder(stage.fixture.database().pool_size(8))
        .poll_interval(Duration::from_millis(20))
        .relay_batch(20)
        .webhooks(stage.webhooks.clone())
        .subscribe(eager("s", &["a.*"], 3), handler)
        .subscribe(eager("t", &["a.*"], 3), handler)
        .start()
        .await
        .unwrap()
}

/// Records in transactions of a few events each; a business transaction is never the victim.
async fn write(database: Database, writer: i32) {
    let client = database.connect().await.unwrap();
    for round in 0..ROUNDS * 20 {
        let sql =
            "select count(postrider.record('a.b', $1 || n::text)) from generate_series(1, 5) n";
        client.execute(sql, &[&format!("{writer}/{round}/")]).await.unwrap();
    }
}

/// Calls off every job and brings them back, sends an endpoint what it had, and creates and deletes
/// a subscription, again and again. Returns how many jobs were called off, and events sent again.
async fn interfere(admin: Admin, endpoints: Endpoints, endpoint: i64) -> (i64, i64) {
    let everything = JobSelection::default();
    let mut cancelled = 0;
    let mut sent_again = 0;
    for round in 0..ROUNDS {
        let recovery = Recovery::new(Recovered::All, OffsetDateTime::now_utc() - REPLAYED);
        sent_again += endpoints.recover(endpoint, &recovery, |_| ()).await.unwrap().events;
        cancelled += admin.act_on_jobs(BulkAction::Cancel, &everything, |_| ()).await.unwrap();
        admin.act_on_jobs(BulkAction::Retry, &everything, |_| ()).await.unwrap();
        let name = format!("short-lived.{round}");
        admin.create_subscription(&eager(&name, &["a.b"], 1)).await.unwrap();
        admin.delete_subscription(&name).await.unwrap();
    }
    (cancelled, sent_again)
}

/// A migrated database of the server that keeps nothing for longer than an hour.
async fn forgetful(server: &postrider_embedded::PrivateServer) -> Stage {
    let fixture = Fixture::on(server).await;
    fixture
        .sql(
            "insert into postrider.event_type (type, exposure) values ('a.b', 'external');
             update postrider.setting set event_retention = '1 hour',
               completed_retention = '1 hour', discarded_retention = '1 hour'",
        )
        .await;
    let webhooks = webhooks();
    let endpoints = endpoints_of(&fixture, &webhooks).await;
    Stage { fixture, webhooks, endpoints }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn four_relays_with_maintenance_bulk_cancels_replays_and_writers_meet_no_deadlock() {
    let server = TestServer::own().await;
    let stage = forgetful(&server).await;
    let receiver = Receiver::answering(|_| 200).await;
    let created = stage.endpoint_with(&receiver, |settings| settings.running_max = 20).await;
    let mut engines = Vec::new();
    for _ in 0..4 {
        engines.push(engine(&stage).await);
    }
    let database = stage.fixture.database();
    let writers = (0..WRITERS).map(|writer| tokio::spawn(write(database.clone(), writer)));
    let writers: Vec<_> = writers.collect();
    let admin = stage.fixture.admin().await;
    let endpoints = stage.endpoints.clone();
    let interfering = tokio::spawn(interfere(admin, endpoints, created.endpoint.id));
    for round in 0..ROUNDS {
        // Each round all four keep house at once; some find days to drop.
        if round % 3 == 0 {
            engines.iter().for_each(|engine| engine.advance_clock(DAY));
        }
        let all = engines.iter().map(Handle::maintain);
        for done in futures_util::future::join_all(all).await {
            done.unwrap();
        }
    }
    let (cancelled, sent_again) = interfering.await.unwrap();
    assert!(cancelled > 0 && sent_again > 0, "{cancelled} cancelled, {sent_again} sent again");
    for writer in writers {
        writer.await.unwrap();
    }
    for engine in engines {
        engine.shutdown().await;
    }
    let log = std::fs::read_to_string(server.log_file()).unwrap();
    let deadlocks: Vec<&str> = log.lines().filter(|line| line.contains("deadlock")).collect();
    assert!(deadlocks.is_empty(), "{deadlocks:#?}");
    server.stop().await.unwrap();
}
