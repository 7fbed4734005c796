//! What a proxy is asked for, and what its refusals mean. The program's tests use a real proxy.

use std::sync::Arc;
use std::time::Duration;

use postrider_http_client::{
    Answer, Bytes, Client, Failure, FailureKind, Guard, HeaderMap, Method, Proxy, Target,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

use crate::receiver::Receiver;
use crate::tls::{LoopbackResolver, server};

fn proxy_at(port: u16) -> Proxy {
    Proxy::parse(&format!("http://127.0.0.1:{port}")).unwrap()
}

fn loopback() -> Guard {
    Guard::default().allow("127.0.0.1").unwrap()
}

/// Starts a proxy that opens one tunnel, always to `port`. Its task returns the request.
async fn tunnel_to(port: u16) -> (Proxy, JoinHandle<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let proxy = proxy_at(listener.local_addr().unwrap().port());
    let task = tokio::spawn(async move {
        let (mut client, _) = listener.accept().await.unwrap();
        let mut request = String::new();
        while !request.ends_with("\r\n\r\n") {
            request.push(client.read_u8().await.unwrap().into());
        }

        let mut receiver = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await.unwrap();
        tokio::spawn(async move { copy_bidirectional(&mut client, &mut receiver).await });
        request
    });
    (proxy, task)
}

async fn call(
    guard: Guard,
    proxy: Proxy,
    url: &str,
    trusted: &[Vec<u8>],
) -> Result<Answer, Failure> {
    let client = Client::with(guard, Arc::new(LoopbackResolver), trusted).with_proxy(proxy);
    let target = Target::parse(url, &loopback()).unwrap();
    client
        .send(&target, Method::POST, HeaderMap::new(), Bytes::new(), Duration::from_secs(60))
        .await
}

#[tokio::test]
async fn a_proxy_gets_the_checked_address_unless_it_guards() {
    let (port, certificate) = server("hooks.example").await;
    let trusted = [certificate];
    let url = format!("https://hooks.example:{port}/");

    let (proxy, request) = tunnel_to(port).await;
    assert_eq!(call(loopback(), proxy, &url, &trusted).await.unwrap().body, b"thanks");
    assert!(request.await.unwrap().starts_with(&format!("CONNECT 127.0.0.1:{port} ")));

    let (proxy, request) = tunnel_to(port).await;
    call(Guard::default(), proxy.guarding(), &url, &trusted).await.unwrap();
    assert!(request.await.unwrap().starts_with(&format!("CONNECT hooks.example:{port} ")));

    let (proxy, _) = tunnel_to(port).await;
    assert_eq!(call(loopback(), proxy, &url, &[]).await.unwrap_err().kind(), FailureKind::Tls);
}

#[tokio::test]
async fn a_blocked_address_never_reaches_the_proxy() {
    let listener = Receiver::responding("").await;
    let proxy = || proxy_at(listener.port);
    for (proxy, host) in [
        (proxy(), "hooks.example"),
        (proxy().guarding(), "127.0.0.1"),
        (proxy().guarding(), "localhost"),
    ] {
        let url = format!("http://{host}:{}/", listener.port);
        let failure = call(Guard::default(), proxy, &url, &[]).await.unwrap_err();
        assert_eq!(failure.kind(), FailureKind::Blocked, "{host}");
    }
    assert_eq!(listener.connections(), 0);
}

#[tokio::test]
async fn a_proxys_refusal_is_no_response_and_causes_no_direct_connection() {
    let receiver = Receiver::responding("HTTP/1.1 200 OK\r\n\r\n").await;
    let url = format!("http://hooks.example:{}/", receiver.port);
    for (response, expected) in [
        ("HTTP/1.1 407 No\r\n\r\n", "asks for a login"),
        ("HTTP/1.1 410 No\r\n\r\n", "allows no CONNECT"),
        ("HTTP/1.1 502 No\r\n\r\n", "could not reach the receiver"),
        ("HTTP/1.1 200 OK\r\n\r\nHTTP/1.1 200 OK\r\n\r\n", "sent data before"),
        ("", "sent no valid response"),
    ] {
        let proxy = Receiver::responding(response).await;
        let failure = call(loopback(), proxy_at(proxy.port), &url, &[]).await.unwrap_err();
        assert_eq!(failure.kind(), FailureKind::Unreachable);
        assert!(failure.to_string().contains(expected), "{failure}");
    }
    assert_eq!(receiver.connections(), 0);
}
