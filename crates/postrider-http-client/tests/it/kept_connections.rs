//! A kept connection that the receiver has given up costs no failure, and lends no status.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use postrider_http_client::{Bytes, Client, FailureKind, Guard, HeaderMap, Method, Target};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpListener;

const OK: &str = "HTTP/1.1 204 Fine\r\n\r\n";

/// Sends two requests in turn to a receiver that gives these responses in order, and closes the
/// connection after each but [`OK`]. Returns the second result and the number of requests.
async fn second_of(responses: &'static [&str]) -> (Result<u16, FailureKind>, usize) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/", listener.local_addr().unwrap());
    let requests = Arc::new(AtomicUsize::new(0));
    let count = Arc::clone(&requests);
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let mut stream = BufReader::new(stream);
            let count = Arc::clone(&count);
            tokio::spawn(async move {
                while stream.read_until(b'}', &mut Vec::new()).await.is_ok_and(|bytes| bytes > 0) {
                    let response = responses[count.fetch_add(1, Ordering::Relaxed)];
                    stream.write_all(response.as_bytes()).await.unwrap();
                    if response != OK {
                        break;
                    }
                }
            });
        }
    });
    let client = Client::new(Guard::default().allow("127.0.0.1").unwrap());
    let target = Target::parse(&url, client.guard()).unwrap();
    let send = async || {
        let body = Bytes::from_static(b"{}");
        let deadline = Duration::from_secs(20);
        let sent = client.send(&target, Method::POST, HeaderMap::new(), body, deadline).await;
        sent.map(|answer| answer.status).map_err(|failure| failure.kind())
    };
    let _first = send().await;
    (send().await, requests.load(Ordering::Relaxed))
}

#[tokio::test]
async fn a_request_is_sent_again_once_if_a_kept_connection_closes_without_a_response() {
    assert_eq!(second_of(&[OK, "", OK]).await, (Ok(204), 3));
    assert_eq!(second_of(&[OK, "", "", OK]).await, (Err(FailureKind::Broken), 3));
}

#[tokio::test]
async fn a_request_is_not_sent_again_on_a_new_connection_or_after_a_response_began() {
    assert_eq!(second_of(&["", "", OK]).await, (Err(FailureKind::Broken), 2));
    assert_eq!(second_of(&[OK, "HTTP/1.", OK]).await, (Err(FailureKind::Broken), 2));
    assert_eq!(second_of(&[OK, "HTTP/1.1 500 Oh\r\n", OK]).await, (Ok(500), 2));
}
