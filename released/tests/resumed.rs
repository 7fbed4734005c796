//! What an application began in a release goes on after the upgrade: steps, sleeps, waits, groups,
//! batches, sources, logins and snapshots.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::testing::Testing;
use postrider::{
    Batch, Engine, EngineBuilder, HandlerError, Job, Kind, Schema, Subscription, Wait,
};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::http::Server;
use crate::receiver::Receiver;
use crate::release::{Restored, since};

/// The first release whose dump has all this.
const FIRST: i32 = 56;

/// How long the jobs in the dump sleep and wait.
const PATIENCE: Duration = Duration::from_hours(300 * 24);

/// The handler that began the jobs of `order.fulfil`, except that it refuses to charge again.
async fn fulfil(job: Job<i64>) -> Result<(), HandlerError> {
    let refuse = async { Err(HandlerError::permanent("charged twice")) };
    let charged: Value = job.steps().run("charge", refuse).await?;
    if charged != json!({ "charge": job.arguments }) {
        return Err(HandlerError::permanent(format!("the charge is now {charged}")));
    }

    if job.arguments == 2 {
        job.steps().sleep("pause", PATIENCE).await?;
    }
    let packed = Wait::new("parcel.packed", format!("order:{}", job.arguments), PATIENCE);
    let packed = job.steps().wait("packed", packed).await?;
    packed.map(drop).ok_or_else(|| HandlerError::permanent("never packed"))
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn jobs_keep_their_steps_and_go_on_after_their_wait_and_their_sleep() {
    let completed = r#"completed {"charged": true}"#;
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let first = restored.job_id("order.fulfil", "1").await;
        let states = &format!(
            "select concat_ws(' ', state, waits_in, progress, error)
             from generate_series({first}, {first} + 2) id, postrider.job_status(id) order by id"
        );
        let run_due = async || {
            let engine = Engine::builder(restored.database());
            engine.handle(Kind::named("order.fulfil").unwrap(), fulfil).run_due().await.unwrap();
        };
        let waiting = r#"pending packed {"charged": true}"#;
        let sleeping = r#"pending pause {"charged": true}"#;
        run_due().await;
        assert_eq!(restored.texts(states).await, [waiting, sleeping, completed]);

        let pack = "select postrider.record('parcel.packed', 'order:' || n)::text
            from generate_series(1, 2) n";
        restored.texts(pack).await;
        run_due().await;
        assert_eq!(restored.texts(states).await, [completed, sleeping, completed]);

        let testing = Testing::new(&restored.database(), &Schema::default());
        testing.advance_time(PATIENCE).await.unwrap();
        run_due().await;
        assert_eq!(restored.texts(states).await, [completed; 3]);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_closed_group_finishes_with_its_last_job_and_a_finished_one_stays_so() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let build = async |_: Job<Value>| Ok::<(), HandlerError>(());
        let engine = Engine::builder(restored.database());
        engine.handle(Kind::named("report.build").unwrap(), build).run_due().await.unwrap();

        let events = "select concat_ws(' ', subject, data -> 'completed', data -> 'total')
            from postrider.event where type = 'import.finished' order by seq";
        assert_eq!(restored.texts(events).await, ["done 1 1", "open 2 2"]);
    }
}

/// Adds a batch handler for `bulk` that notes the subjects of its deliveries.
fn noting(engine: EngineBuilder, subjects: &Arc<Mutex<Vec<String>>>) -> EngineBuilder {
    let subjects = Arc::clone(subjects);
    let bulk = Subscription::new("bulk", ["click.made"]).unwrap().batch(50);
    engine.subscribe_batch(bulk, move |batch: Batch| {
        let got = batch.deliveries().iter().map(|delivery| delivery.event.subject.clone());
        subjects.lock().unwrap().extend(got);
        async { Ok::<(), HandlerError>(()) }
    })
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn the_deliveries_of_a_batched_subscription_are_each_handled_once() {
    for release in since(FIRST) {
        // In the other dump of schema 56, each delivery has its own row.
        let restored = match release.schema {
            FIRST => Restored::rare(release).await,
            _ => Restored::migrated(release).await,
        };
        let batches = "select id::text from postrider.job where batch_size > 1";
        assert!(!restored.texts(batches).await.is_empty(), "the release made no batch");

        let subjects = Arc::default();
        noting(Engine::builder(restored.database()), &subjects).run_due().await.unwrap();
        let mut handled = subjects.lock().unwrap().clone();
        let mut expected: Vec<_> = (1..=120).map(|number| format!("click:{number}")).collect();
        handled.sort();
        expected.sort();
        assert_eq!(handled, expected);
    }
}

/// Posts a webhook to the source `crm`, and returns its outcome.
async fn post_to_crm(server: &Server, id: &str, signature: &str) -> String {
    let address = &server.address;
    let body = format!(r#"{{"id":"{id}","type":"contact.made"}}"#);
    let request = format!(
        "POST /incoming/crm HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\
         x-signature: {signature}\r\ncontent-type: application/json\r\n\
         content-length: {}\r\n\r\n{body}",
        body.len()
    );
    let mut stream = TcpStream::connect(address).await.unwrap();
    stream.write_all(request.as_bytes()).await.unwrap();

    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    let outcome = response.lines().find_map(|line| line.strip_prefix("postrider-outcome: "));
    outcome.unwrap_or(&response).to_owned()
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_source_keeps_its_secret_and_the_ids_that_it_has_recorded() {
    // The HMACs of the two bodies, with the secret `of-the-sender`.
    let first = "9f0200348f58856c2cce2708cd3e74829ce7bcd486ffc43650716bfb5058952f";
    let second = "6b7cb5c584eb94deea1e3d1634a2f71bf5b649331e2a10a40fde1fad9ca81395";
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let server = Server::start(&restored.program()).await;
        assert_eq!(post_to_crm(&server, "evt_1", first).await, "duplicate");
        assert_eq!(post_to_crm(&server, "evt_2", first).await, "wrong_signature");
        assert_eq!(post_to_crm(&server, "evt_2", second).await, "recorded");
        server.running.stop().await;
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn an_endpoint_logs_in_with_its_encrypted_client_secret() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        let provider = Receiver::start().await;
        let url = provider.url.as_str();
        program.ok(&["endpoints", "update", "5", "--url", url, "--oauth-token-url", url]).await;
        program.ok(&["record", "stock.changed", "stock:9", "--tenant", "other"]).await;

        let serve = program.serve().await;
        let login = provider.wait_for(1).await.remove(0);
        // `shop:of-the-client` in base64.
        assert_eq!(login.headers["authorization"], "Basic c2hvcDpvZi10aGUtY2xpZW50");
        serve.stop().await;
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_finished_snapshot_is_not_taken_again_and_its_watch_goes_on() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        restored.program().ok(&["watch", "shelf", "shelf.changed", "--snapshot"]).await;
        restored.client.batch_execute("insert into shelf values (4)").await.unwrap();

        let events = "select data ->> 'op' from postrider.event where type = 'shelf.changed'
            order by seq";
        assert_eq!(restored.texts(events).await, ["snapshot", "snapshot", "snapshot", "created"]);
    }
}
