//! The bodies of incoming webhooks: their limits, their compression, and many large ones at once.

use std::io::Read as _;
use std::sync::Arc;

use flate2::Compression;
use flate2::read::GzEncoder;
use nix::sys::signal::Signal;
use postrider_testkit::by_tier;
use ring::hmac::HMAC_SHA256;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

use super::{BODY, EVENTS, Stage, outcome, signature};
use crate::http::read_json;
use crate::settings::page;

/// Returns JSON of exactly `length` bytes, which PostgreSQL prints longer.
fn compact(id: usize, length: usize) -> String {
    let start = format!(r#"{{"id":{id},"files":["#);
    let files = format!("\"{:60}\",", "src/main.rs").repeat((length - start.len() - 4) / 63);
    let rest = " ".repeat(length - start.len() - files.len() - 4);
    format!("{start}{files}\"{rest}\"]}}")
}

fn gzip(plain: &[u8]) -> Vec<u8> {
    let mut sent = Vec::new();
    GzEncoder::new(plain, Compression::fast()).read_to_end(&mut sent).unwrap();
    sent
}

impl Stage {
    async fn send_encoded(&self, encoding: &str, sent: &[u8], signed: &[u8]) -> String {
        let request = self.post(sent).header("content-encoding", encoding);
        outcome(request.header("x-signature", signature(HMAC_SHA256, "one", signed))).await
    }

    /// Sends the start of a request that announces `length` bytes.
    async fn begin(&self, signature: &str, length: usize, start: &[u8]) -> TcpStream {
        let headers = format!("x-signature: {signature}\r\ncontent-length: {length}");
        let head = format!("POST /incoming/a HTTP/1.1\r\n{headers}\r\n\r\n");
        let mut stream = TcpStream::connect(&self.url["http://".len()..]).await.unwrap();
        stream.write_all(&[head.as_bytes(), start].concat()).await.unwrap();
        stream
    }

    async fn limit_of(&self, name: &str) -> Value {
        let response = self.served.get(&format!("/v1/sources/{name}"), "").await;
        read_json(response).await.1["body_bytes_max"].take()
    }
}

#[tokio::test]
async fn the_limit_that_is_shown_is_the_only_one_and_counts_the_bytes_sent() {
    let stage = Stage::new("--id-from $.id --body-bytes-max 300000").await;
    assert_eq!(stage.send("one", compact(1, 300_000)).await, "200 recorded");
    assert_eq!(stage.events("data ->> 'id'").await, ["1"]);
    let stream = stage.begin("00", 300_001, b"").await;
    assert_eq!(status(stream).await, "413");

    for (preset, limit) in [("github", 25 << 20), ("shopify", 5 << 20), ("slack", 1 << 20)] {
        let new = json!({ "name": preset, "preset": preset, "secret": "one" });
        stage.served.post("/v1/sources", "", &new).await;
        assert_eq!(stage.limit_of(preset).await, limit);
    }

    stage.run("sources update github --body-bytes-max 262144").await;
    let doctor = stage.served.program.run(&["doctor"]).await;
    doctor.says("a 300000, github 262144").says("sources update github --reset body-bytes-max");
    assert!(stage.run("sources update github --reset body-bytes-max").await.contains("26214400"));
}

async fn status(mut stream: TcpStream) -> String {
    let mut start = [0; "HTTP/1.1 200".len()];
    stream.read_exact(&mut start).await.unwrap();
    String::from_utf8_lossy(&start["HTTP/1.1 ".len()..]).into_owned()
}

#[tokio::test]
async fn a_compressed_body_is_decoded_within_the_limit_whichever_form_is_signed() {
    let stage = Stage::new("--body-bytes-max 300000").await;
    let small = gzip(BODY.as_bytes());
    assert_eq!(stage.send_encoded("gzip", &small, &small).await, "200 recorded");
    assert_eq!(stage.send_encoded("gzip", &small, BODY.as_bytes()).await, "200 duplicate");
    assert_eq!(stage.send_encoded("gzip", &small, b"other").await, "401 wrong_signature");

    for (length, expected) in [(300_000, "200 recorded"), (300_001, "413 too_large")] {
        let plain = compact(2, length).into_bytes();
        assert_eq!(stage.send_encoded("gzip", &gzip(&plain), &plain).await, expected);
    }

    let cut = &small[..small.len() - 1];
    assert_eq!(stage.send_encoded("gzip", cut, cut).await, "400 invalid");
    assert_eq!(stage.send_encoded("gzip", cut, b"other").await, "401 wrong_signature");
    assert_eq!(stage.send_encoded("br", &small, &small).await, "415 unsupported_encoding");
    assert_eq!(outcome(stage.post(b"x").header("content-encoding", "br")).await, "401 unsigned");
    assert_eq!(stage.events("data ->> 'id'").await, ["1", "2"]);
}

#[tokio::test]
async fn a_body_of_plain_text_is_recorded_whatever_its_encoding_is_called() {
    let stage = Stage::new("--body-bytes-max 300000").await;
    for (id, name) in (1..).zip(["none", "ISO-8859-1", "br", "gzip", "deflate", "gzip, br"]) {
        let plain = compact(id, 200).replacen('{', "{\n  ", 1).into_bytes();
        assert_eq!(stage.send_encoded(name, &plain, &plain).await, "200 recorded", "{name}");
    }
    assert_eq!(stage.events("data ->> 'id'").await, ["1", "2", "3", "4", "5", "6"]);
}

#[tokio::test]
async fn large_requests_take_turns_and_neither_they_nor_strangers_hold_up_the_rest() {
    let count = by_tier(4, 20);
    let length = by_tier(2_200_000, 25_000_000);
    let stage = Arc::new(Stage::new("--id-from $.id --body-bytes-max 26214400").await);
    let program = &stage.served.program;
    let idle = stage.served.running.peak_memory();

    // Large events cannot commit for now, so they keep their turns and connections.
    let hold = "create function public.hold() returns trigger language plpgsql
          as 'begin perform pg_advisory_xact_lock_shared(7); return null; end';
        create trigger hold after insert on postrider.event
          for each row when (new.data ? 'files') execute function public.hold();
        select pg_advisory_lock(7)";
    program.client.batch_execute(hold).await.unwrap();

    let mut strangers = Vec::new();
    for _ in 0..8 {
        strangers.push(stage.begin("00", 25 << 20, &vec![b' '; 300_000]).await);
    }
    let mut senders = JoinSet::new();
    for id in 1..=count {
        let stage = Arc::clone(&stage);
        senders.spawn(async move {
            let body = compact(id, length).into_bytes();
            stage.begin(&signature(HMAC_SHA256, "one", &body), length, &body).await
        });
    }
    let senders = senders.join_all().await;

    let held = "select count(*) from pg_locks where pg_backend_pid() = any(pg_blocking_pids(pid))
        and not granted";
    program.wait_for_count("two large requests have a turn", held, 2).await;
    assert_eq!(stage.send("one", r#"{"id": 0}"#).await, "200 recorded");
    assert!(page(&stage.served, "/events").await.contains("incoming.a.received"));
    assert_eq!(program.count(held).await, 2);

    program.client.batch_execute("select pg_advisory_unlock(7)").await.unwrap();
    for sender in senders {
        assert_eq!(status(sender).await, "200");
    }
    assert_eq!(program.count(EVENTS).await, i64::try_from(count).unwrap() + 1);
    if let Some((idle, peak)) = idle.zip(stage.served.running.peak_memory()) {
        println!("peak memory: {peak} MiB, and {idle} MiB before the requests");
        assert!(peak - idle < 320, "{peak} MiB, and {idle} MiB before the requests");
    }
}

#[tokio::test]
async fn a_large_request_is_recorded_although_its_sender_hangs_up_and_the_server_stops() {
    let stage = Stage::new("").await;
    let program = &stage.served.program;
    program.client.batch_execute("begin; lock postrider.record_key").await.unwrap();

    // These numbers print too long, so a second statement must follow the one that waits.
    let body = format!("[{}\"{}\"]", "1e131000,".repeat(30), "x".repeat(270_000)).into_bytes();
    let mut sender = stage.begin(&signature(HMAC_SHA256, "one", &body), body.len(), &body).await;
    let waiting = "select least(count(*), 1) from pg_locks
        where not granted and pg_backend_pid() = any(pg_blocking_pids(pid)) and pid in (
          select pid from pg_locks where relation = 'postrider.source'::regclass)";
    program.wait_for_count("the request waits for the lock", waiting, 1).await;

    // The server closes its side once it has given up the response.
    sender.shutdown().await.unwrap();
    assert_eq!(sender.read(&mut [0]).await.unwrap_or(0), 0);

    stage.served.running.signal(Signal::SIGTERM);
    stage.served.running.wait_for("waiting for large incoming webhooks").await;

    program.client.batch_execute("commit").await.unwrap();
    program.wait_for_count("it is recorded", "select count(body) from postrider.event", 1).await;
}
