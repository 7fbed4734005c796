//! Requests stay within their time and size limits, whatever the receiver sends.

use std::io::Write;
use std::time::Duration;

use postrider_http_client::{
    Answer, Bytes, Client, Failure, FailureKind, Guard, HeaderMap, KEPT_BYTES_MAX, Method, Target,
};

use crate::receiver::Receiver;

async fn call(receiver: &Receiver, deadline: Duration) -> Result<Answer, Failure> {
    let client = Client::new(Guard::default().allow("127.0.0.1").unwrap());
    let url = format!("http://127.0.0.1:{}/", receiver.port);
    let target = Target::parse(&url, client.guard()).unwrap();
    client.send(&target, Method::POST, HeaderMap::new(), Bytes::from_static(b"{}"), deadline).await
}

async fn receive(bytes: impl Into<Vec<u8>>) -> Result<Answer, Failure> {
    call(&Receiver::responding(bytes).await, Duration::from_secs(20)).await
}

#[tokio::test]
async fn a_response_has_status_headers_and_body() {
    let got = receive("HTTP/1.1 429 Slow\r\nretry-after: 7\r\ncontent-length: 4\r\n\r\nwait").await;
    let got = got.unwrap();
    assert_eq!((got.status, got.body.as_slice(), got.is_cut), (429, &b"wait"[..], false));
    assert_eq!(got.headers["retry-after"], "7");
}

#[tokio::test]
async fn redirects_are_not_followed() {
    let other = Receiver::responding("HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await;
    for status in [301, 302, 303, 307, 308] {
        let head = format!(
            "HTTP/1.1 {status} Go\r\nlocation: http://127.0.0.1:{}/\r\ncontent-length: 0\r\n\r\n",
            other.port
        );
        assert_eq!(receive(head).await.unwrap().status, status);
    }
    assert_eq!(other.connections(), 0);
}

#[tokio::test]
async fn an_endless_body_is_truncated() {
    for head in [
        "HTTP/1.1 200 OK\r\ncontent-length: 10000000000\r\n\r\n",
        "HTTP/1.1 200 OK\r\nconnection: close\r\n\r\n",
    ] {
        let receiver = Receiver::repeating(head, vec![b'x'; 65_536]).await;
        let got = call(&receiver, Duration::from_secs(20)).await.unwrap();
        assert_eq!((got.status, got.body.len(), got.is_cut), (200, KEPT_BYTES_MAX, true));
    }
}

#[tokio::test]
async fn a_gzipped_response_is_decompressed_up_to_the_limit() {
    let gzip = |bytes: &[u8]| {
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::best());
        encoder.write_all(bytes).unwrap();
        encoder.finish().unwrap()
    };
    let response = |body: &[u8]| {
        let head = "HTTP/1.1 200 OK\r\ncontent-encoding: gzip\r\ncontent-length";
        [format!("{head}: {}\r\n\r\n", body.len()).as_bytes(), body].concat()
    };
    let got = receive(response(&gzip(b"thanks"))).await.unwrap();
    assert_eq!((got.body.as_slice(), got.is_cut), (&b"thanks"[..], false));
    let bomb = gzip(&vec![0; 10_000_000]);
    assert!(bomb.len() < KEPT_BYTES_MAX);
    let got = receive(response(&bomb)).await.unwrap();
    assert_eq!((got.body.len(), got.is_cut), (KEPT_BYTES_MAX, true));
    let got = receive(response(b"no gzip at all")).await.unwrap();
    assert_eq!(got.body, b"no gzip at all");
}

#[tokio::test]
async fn a_response_without_a_status_is_reported_as_broken() {
    // The SETTINGS and GOAWAY frames of an HTTP/2 server.
    let goaway = b"\0\0\0\x04\0\0\0\0\0\0\0\x08\x07\0\0\0\0\0\0\0\0\0\0\0\x01".to_vec();
    for bytes in [
        b"".to_vec(),
        b"\0\xff\xfegarbage\r\n\r\n".to_vec(),
        b"HTTP/1.1 200 O".to_vec(),
        b"HTTP/1.1 100 Continue\r\n\r\n".to_vec(),
        b"HTTP/1.1 999999 OK\r\n\r\n".to_vec(),
        goaway,
    ] {
        let shown = String::from_utf8_lossy(&bytes[..bytes.len().min(60)]).into_owned();
        let failure = receive(bytes).await.expect_err(&shown);
        assert_eq!(failure.kind(), FailureKind::Broken, "{shown}: {failure}");
    }
}

#[tokio::test]
async fn a_status_counts_however_untidy_the_rest_is() {
    for (rest, body, is_cut) in [
        ("", "", true),
        ("content-le", "", true),
        ("content-length: 100\r\n\r\nonly this", "only this", true),
        ("content-length: -1\r\n\r\n", "", true),
        ("content-length: 1\r\ncontent-length: 2\r\n\r\nok", "", true),
        ("transfer-encoding: chunked\r\n\r\n2\r\nok\r\nnot a chunk", "ok", true),
        ("no colon\r\na b: c\r\nd : e\r\nf: g\r\n h\r\ncontent-length: 2\r\n\r\nok", "ok", false),
        (&format!("{}\r\n", "set-cookie: a\r\n".repeat(200)), "", true),
        (&format!("x: {}", "y".repeat(200_000)), "", true),
    ] {
        for status in [200, 500] {
            let response = format!("HTTP/1.1 {status} So\r\n{rest}");
            let got = receive(response).await.unwrap_or_else(|error| panic!("{rest:.60}: {error}"));
            let found = (got.status, got.body.as_slice(), got.is_cut);
            assert_eq!(found, (status, body.as_bytes(), is_cut), "{rest:.60}");
        }
    }
}

#[tokio::test]
async fn bytes_after_the_response_are_ignored() {
    let got = receive("HTTP/1.1 204 No Content\r\n\r\nHTTP/1.1 500 Oh\r\n\r\n").await.unwrap();
    assert_eq!((got.status, got.body.len()), (204, 0));
}

#[tokio::test]
async fn a_silent_receiver_times_out() {
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = silent.local_addr().unwrap().port();
    let client = Client::new(Guard::default().allow("127.0.0.1").unwrap());
    let target = Target::parse(&format!("http://127.0.0.1:{port}/"), client.guard()).unwrap();
    let headers = HeaderMap::new();
    let body = Bytes::new();
    let result = client.send(&target, Method::POST, headers, body, Duration::from_millis(30)).await;
    let failure = result.unwrap_err();
    assert_eq!(failure.kind(), FailureKind::TimedOut);
    assert_eq!(failure.to_string(), "no complete response within 30 ms");
}

#[tokio::test]
async fn a_stalled_handshake_counts_as_unreachable() {
    let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = silent.local_addr().unwrap().port();
    let client = Client::new(Guard::default().allow("127.0.0.1").unwrap());
    let target = Target::parse(&format!("https://127.0.0.1:{port}/"), client.guard()).unwrap();
    let headers = HeaderMap::new();
    let body = Bytes::new();
    let result = client.send(&target, Method::POST, headers, body, Duration::from_millis(50)).await;
    let failure = result.unwrap_err();
    assert_eq!(failure.kind(), FailureKind::Unreachable);
    assert_eq!(failure.to_string(), "no connection within 50 ms");
}

#[tokio::test]
async fn a_closed_port_is_unreachable() {
    // Bound, so that no other test gets the port, but not listening.
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let port = socket.local_addr().unwrap().port();

    let client = Client::new(Guard::default().allow("127.0.0.1").unwrap());
    let target = Target::parse(&format!("http://127.0.0.1:{port}/"), client.guard()).unwrap();
    let headers = HeaderMap::new();
    let body = Bytes::new();
    let result = client.send(&target, Method::POST, headers, body, Duration::from_secs(20)).await;
    assert_eq!(result.unwrap_err().kind(), FailureKind::Unreachable);
}

#[tokio::test]
async fn the_deadline_covers_the_whole_response() {
    let stall = async |partial| {
        let receiver = Receiver::silent_after(partial).await;
        call(&receiver, Duration::from_secs(2)).await.map(|got| (got.status, got.body, got.is_cut))
    };
    let (line, head, sized, chunked) = tokio::join!(
        stall("HTTP/1.1 200 O"),
        stall("HTTP/1.1 200 OK\r\ncontent-le"),
        stall("HTTP/1.1 200 OK\r\ncontent-length: 9\r\n\r\nhalf"),
        stall("HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n4\r\nhalf\r\n"),
    );
    assert_eq!(line.unwrap_err().kind(), FailureKind::TimedOut);
    assert_eq!(head, Ok((200, Vec::new(), true)));
    for got in [sized, chunked] {
        assert_eq!(got, Ok((200, b"half".to_vec(), true)));
    }
}
