//! Every resolved address is checked for each new connection.
//!
//! All names resolve to loopback addresses, so that even a broken guard reaches no other host.

use std::io;
use std::net::IpAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use postrider_http_client::{
    Answer, Bytes, Client, Failure, FailureKind, Guard, HeaderMap, Method, Resolve, Resolving,
    Target,
};

use crate::receiver::Receiver;

const OK: &str = "HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";

/// A resolver that returns each list in turn, repeats the last one, and records the queried names.
#[derive(Default)]
struct Zone {
    answers: Vec<Vec<&'static str>>,
    lookups: AtomicUsize,
    names: Mutex<Vec<String>>,
}

impl Resolve for Zone {
    fn resolve(&self, name: String) -> Resolving {
        self.names.lock().unwrap().push(name);
        let turn = self.lookups.fetch_add(1, Ordering::Relaxed).min(self.answers.len() - 1);
        let answer: Vec<IpAddr> =
            self.answers[turn].iter().map(|address| address.parse().unwrap()).collect();
        Box::pin(async move { io::Result::Ok(answer) })
    }
}

fn zone(answers: &[&[&'static str]]) -> Arc<Zone> {
    let answers = answers.iter().map(|answer| answer.to_vec()).collect();
    Arc::new(Zone { answers, ..Zone::default() })
}

async fn call(client: &Client, port: u16) -> Result<Answer, Failure> {
    let target = Target::parse(&format!("http://hooks.example:{port}/"), client.guard()).unwrap();
    let headers = HeaderMap::new();
    let body = Bytes::from_static(b"{}");
    client.send(&target, Method::POST, headers, body, Duration::from_secs(20)).await
}

fn kind(result: Result<Answer, Failure>) -> FailureKind {
    result.unwrap_err().kind()
}

#[tokio::test]
async fn one_blocked_address_blocks_the_host() {
    let receiver = Receiver::responding(OK).await;
    let guard = Guard::default().allow("127.0.0.1").unwrap();
    for answer in [
        &["127.0.0.1", "127.0.0.2"][..],
        &["127.0.0.2", "127.0.0.1"],
        &["127.0.0.1", "::1"],
        &["::ffff:127.0.0.1"],
    ] {
        let client = Client::with(guard.clone(), zone(&[answer]), &[]);
        let failure = call(&client, receiver.port).await.unwrap_err();
        assert_eq!(failure.kind(), FailureKind::Blocked, "{answer:?}");
        assert_eq!(failure.to_string(), "the URL points to an address that is not allowed");
    }
    assert_eq!(receiver.connections(), 0);
}

#[tokio::test]
async fn a_changed_dns_answer_is_checked_again() {
    let receiver = Receiver::responding(OK).await;
    let guard = Guard::default().allow("127.0.0.1").unwrap();
    let zone = zone(&[&["127.0.0.1"], &["127.0.0.2"]]);
    let client = Client::with(guard, Arc::clone(&zone) as Arc<dyn Resolve>, &[]);
    assert_eq!(call(&client, receiver.port).await.unwrap().status, 200);
    assert_eq!(kind(call(&client, receiver.port).await), FailureKind::Blocked);
    assert_eq!(receiver.connections(), 1);
    assert_eq!(*zone.names.lock().unwrap(), ["hooks.example."; 2], "absolute, once for each");
}

#[tokio::test]
async fn localhost_is_loopback_without_a_lookup() {
    let receiver = Receiver::responding(OK).await;
    let zone = zone(&[&["127.0.0.2"]]);
    let guard = Guard::default().allow("127.0.0.1").unwrap();
    let client = Client::with(guard, Arc::clone(&zone) as Arc<dyn Resolve>, &[]);
    for name in ["localhost", "localhost.", "a.LOCALHOST"] {
        let url = format!("http://{name}:{}/", receiver.port);
        assert!(Target::parse(&url, &Guard::default()).is_err(), "{name}");
        let target = Target::parse(&url, client.guard()).unwrap();
        let headers = HeaderMap::new();
        let body = Bytes::new();
        let result =
            client.send(&target, Method::POST, headers, body, Duration::from_secs(20)).await;
        assert_eq!(result.unwrap().status, 200, "{name}");
    }
    assert!(zone.names.lock().unwrap().is_empty());
}

#[tokio::test]
async fn a_name_without_an_address_is_unresolved() {
    let client = Client::with(Guard::default(), zone(&[&[]]), &[]);
    let failure = call(&client, 80).await.unwrap_err();
    assert_eq!(failure.kind(), FailureKind::Unresolved);
    assert_eq!(failure.to_string(), "`hooks.example` could not be resolved");
}
