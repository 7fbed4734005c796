//! A Python receiver that uses the official library, in a separate process.

use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider::webhook::{EndpointSettings, Signing};
use postrider_testkit::{free_port, wait_until};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};

use super::Stage;
use crate::consumers::{EXAMPLES, PYTHON};
use crate::fixture::PATIENCE;

/// `examples/python/receiver.py`.
struct Receiver {
    child: Child,
    port: u16,
    /// What it said of each webhook.
    lines: Arc<Mutex<Vec<String>>>,
}

impl Receiver {
    async fn start(port: u16, secret: &str) -> Self {
        let mut child = Command::new(PYTHON)
            .args([&format!("{EXAMPLES}/python/receiver.py"), &port.to_string()])
            .env("POSTRIDER_WEBHOOK_SECRET", secret)
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        let mut said = BufReader::new(child.stdout.take().unwrap()).lines();
        let first = said.next_line().await.unwrap().expect("it says where it listens");
        let port = first.trim_end_matches('/').rsplit(':').next().unwrap().parse().unwrap();
        let lines: Arc<Mutex<Vec<String>>> = Arc::default();
        let kept = Arc::clone(&lines);
        tokio::spawn(async move {
            while let Ok(Some(line)) = said.next_line().await {
                kept.lock().unwrap().push(line);
            }
        });
        Self { child, port, lines }
    }

    fn lines(&self) -> Vec<String> {
        self.lines.lock().unwrap().clone()
    }

    async fn wait_for(&self, count: usize) {
        wait_until("the receiver has said so many lines", PATIENCE, async || {
            let lines = self.lines();
            (lines.len() >= count).then_some(()).ok_or(format!("{count} wanted: {lines:?}"))
        })
        .await;
    }
}

/// An endpoint at a port that nobody listens on yet; returns its secret.
async fn endpoint(stage: &Stage, port: u16) -> String {
    let url = format!("http://127.0.0.1:{port}/");
    let settings = EndpointSettings::new(url, ["**"]).unwrap();
    stage.endpoints.create("", &settings, Signing::Hmac, None).await.unwrap().secret
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs other languages"]
async fn the_official_library_for_python_verifies_every_delivery_and_refuses_another_secret() {
    let mut stage = Stage::new().await;
    let [port, other_port] = [free_port(), free_port()];
    let secret = endpoint(&stage, port).await;
    endpoint(&stage, other_port).await;
    let receiver = Receiver::start(port, &secret).await;
    let stranger = Receiver::start(other_port, &secret).await;
    let engine = stage.engine().await;
    let mut expected = Vec::new();
    for data in [
        r#"{"z": 1, "a":  [1.50, 1e3, 12345678901234567890], "": null}"#,
        r#"{"text": "</script> / \\ \u2028 ü 😀 e\u0301"}"#,
        "{}",
        &format!("{{\"long\": \"{}\"}}", "é".repeat(100_000)),
    ] {
        let event = postrider::NewEvent::new("a.b", "x").unwrap();
        let event = event.raw_json(serde_json::from_str(data).unwrap());
        let recorded = stage.fixture.recorder.record(&mut stage.fixture.client, &event).await;
        expected.push(format!("{} a.b", recorded.unwrap()));
    }
    receiver.wait_for(4).await;
    stranger.wait_for(4).await;
    engine.shutdown().await;
    let mut lines = receiver.lines();
    lines.sort();
    expected.sort();
    assert_eq!(lines, expected);
    let refused = "refused: No matching signature found";
    assert!(stranger.lines().iter().all(|line| line == refused), "{:?}", stranger.lines());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs other languages"]
async fn a_receiver_that_was_killed_gets_everything_once_it_is_back() {
    let mut stage = Stage::new().await;
    let port = free_port();
    let secret = endpoint(&stage, port).await;
    let mut receiver = Receiver::start(port, &secret).await;
    let engine = stage.engine().await;
    let mut events = Vec::new();
    for number in 0..30 {
        if number == 10 {
            receiver.wait_for(5).await;
            receiver.child.kill().await.unwrap();
        }
        events.push(stage.fixture.record("a.b", "x").await);
    }
    let failing = "select count(*) from postrider.lane where held = 'failing'";
    stage.fixture.wait_count(failing, 1).await;
    let back = Receiver::start(receiver.port, &secret).await;
    // Past the second wait of the schedule.
    engine.advance_clock(Duration::from_secs(60 * 60));
    stage.fixture.wait_finished().await;
    engine.shutdown().await;
    let lines = [receiver.lines(), back.lines()].concat();
    for event in events {
        assert!(lines.contains(&format!("{event} a.b")), "{event} is missing in {lines:?}");
    }
    let given_up = "select count(*) from postrider.job_history where state <> 'completed'";
    assert_eq!(stage.fixture.count(given_up).await, 0);
}
