//! A webhook sender that is killed or has a skewed clock.

use std::time::Duration;

use postrider::webhook::{Client, Guard, MasterKeys, Webhooks};
use postrider::{Database, Engine};

use super::Stage;
use super::receiver::{Receiver, status};
use crate::gate::Gate;
use crate::process::Process;

/// Both processes have it.
const KEY: &str = "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA=";

/// How webhooks are sent by two processes that know the same key.
pub(crate) fn webhooks() -> Webhooks {
    let keys = MasterKeys::parse(KEY).unwrap();
    Webhooks::new(Some(keys), Client::new(Guard::default().allow("127.0.0.1").unwrap()))
        .deadline(Duration::from_secs(30))
}

/// The other process: sends webhooks until it is killed.
pub(crate) async fn delivers(database: Database) {
    let _engine = Engine::builder(database)
        .poll_interval(Duration::from_millis(100))
        .webhooks(webhooks())
        .start()
        .await
        .unwrap();
    std::future::pending::<()>().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_kill_between_request_and_settle_makes_one_more_request_with_the_same_id() {
    let mut stage = Stage::with(webhooks()).await;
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
    let created = stage.endpoint(&receiver).await;
    let mut process = Process::start(&stage.fixture, "delivers");
    stage.fixture.record("a.b", "x").await;
    receiver.wait_for(1).await;
    process.kill();
    gate.open();
    let engine = stage.engine().await;
    stage.fixture.pass_a_lease(&engine).await;
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let [first, second] = receiver.seen().try_into().unwrap();
    assert_eq!(first.header("webhook-id"), second.header("webhook-id"));
    assert_eq!(first.body, second.body);
    assert!(second.verifies(&created.secret));
    let done = "select count(*) from postrider.job_history where key is not null and attempt = 2";
    assert_eq!(stage.fixture.count(done).await, 1);
}
