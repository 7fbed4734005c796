//! However a receiver misbehaves, the attempt ends and is logged, within limits.

use std::time::Duration;

use postrider::webhook::{DeliveryFilter, EndpointSettings, Signing};

use super::receiver::Receiver;
use super::{Stage, webhooks};

/// What a receiver sends, after which it is silent; nothing closes the connection. Then what the
/// log says, or nothing when the webhook counts as delivered.
const ANSWERS: [(&[u8], &str); 10] = [
    (b"", "incomplete HTTP"),
    (b"\0\xff\xfegarbage\r\n\r\n", "incomplete HTTP"),
    (b"HTTP/1.1 999999 OK\r\n\r\n", "incomplete HTTP"),
    // An HTTP/2 server that goes away.
    (b"\0\0\0\x04\0\0\0\0\0\0\0\x08\x07\0\0\0\0\0\0\0\0\0\0\0\x01", "incomplete HTTP"),
    (b"HTTP/1.1 200 O", "no complete response within 2000 ms"),
    (b"HTTP/1.1 200 OK\r\ncontent-le", ""),
    (b"HTTP/1.1 200 OK\r\ncontent-length: 100\r\n\r\nonly this", ""),
    (b"HTTP/1.1 200 OK\r\ncontent-encoding: gzip\r\ncontent-length: 3\r\n\r\nno!", ""),
    (b"HTTP/1.1 204 No Content\r\n\r\nHTTP/1.1 500 Oh\r\n\r\n", ""),
    (b"HTTP/1.1 500 Oh\r\ncontent-length: 2\r\n\r\n\xff\0", "the receiver returned 500"),
];

#[tokio::test(flavor = "multi_thread")]
async fn every_malformed_response_ends_its_attempt_and_is_logged() {
    let mut stage = Stage::with(webhooks().deadline(Duration::from_secs(2))).await;
    let mut endpoints = Vec::new();
    for (bytes, error) in ANSWERS {
        let receiver = Receiver::with(move |_, _| async move { bytes.to_vec() }).await;
        endpoints.push((stage.endpoint(&receiver).await.endpoint.id, error));
    }
    // Ten gigabytes are announced; only the beginning is read.
    let endless = Receiver::with(async |_, _| {
        let head = b"HTTP/1.1 200 OK\r\ncontent-length: 10000000000\r\n\r\n";
        [&head[..], &[b'x'; 100_000]].concat()
    });
    endpoints.push((stage.endpoint(&endless.await).await.endpoint.id, ""));
    let plain = Receiver::answering(|_| 200).await;
    let settings = EndpointSettings::new(plain.url().replace("http:", "https:"), ["**"]).unwrap();
    let created = stage.endpoints.create("", &settings, Signing::Hmac, None).await.unwrap();
    endpoints.push((created.endpoint.id, "TLS failed"));
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.wait_settled().await;
    engine.shutdown().await;
    for (id, error) in endpoints {
        let log = stage.endpoints.deliveries(id, &DeliveryFilter::default()).await.unwrap().items;
        let attempt = stage.endpoints.delivery(log[0].id).await.unwrap().attempts.remove(0);
        let report = attempt.report.expect("each attempt has a report");
        assert!(report.get().len() < 40_000, "{}", report.get().len());
        let told = attempt.error.unwrap_or_default();
        assert!(told.contains(error) && told.is_empty() == error.is_empty(), "{error}: {told}");
    }

    let timed_out = "select error from postrider.job_attempt where ended_because = 'timed_out'";
    let errors = stage.fixture.texts(timed_out).await;
    assert!(
        !errors.is_empty() && errors.iter().all(|error| error.contains("within")),
        "{errors:?}"
    );
}
