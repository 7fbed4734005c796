//! Certificates are verified.

use std::io;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use postrider_http_client::{
    Answer, Bytes, Client, Failure, FailureKind, Guard, HeaderMap, Method, Resolve, Resolving,
    Target,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

/// Resolves every name to the loopback address.
pub struct LoopbackResolver;

impl Resolve for LoopbackResolver {
    fn resolve(&self, _: String) -> Resolving {
        Box::pin(async { io::Result::Ok(vec![IpAddr::from([127, 0, 0, 1])]) })
    }
}

/// Starts a server with a self-signed certificate for `name`. Returns the port and certificate.
pub async fn server(name: &str) -> (u16, Vec<u8>) {
    let generated = rcgen::generate_simple_self_signed([name.to_owned()]).unwrap();
    let certificate = generated.cert.der().clone();
    let key = PrivateKeyDer::try_from(generated.signing_key.serialize_der()).unwrap();
    let config = ServerConfig::builder_with_provider(Arc::new(postrider_tls::provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certificate.clone()], key)
        .unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let acceptor = TlsAcceptor::from(Arc::new(config));
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let Ok(mut stream) = acceptor.accept(stream).await else { continue };
            let _ = stream.read(&mut [0; 4096]).await;
            let _ = stream.write_all(b"HTTP/1.0 200 OK\r\n\r\nthanks").await;
            // Dropping the stream closes it without `close_notify`.
        }
    });
    (port, certificate.to_vec())
}

async fn call(name: &str, port: u16, trusted: &[Vec<u8>]) -> Result<Answer, Failure> {
    let guard = Guard::default().allow("127.0.0.1").unwrap();
    let client = Client::with(guard, Arc::new(LoopbackResolver), trusted);
    let target = Target::parse(&format!("https://{name}:{port}/"), client.guard()).unwrap();
    let headers = HeaderMap::new();
    let body = Bytes::new();
    client.send(&target, Method::POST, headers, body, Duration::from_secs(20)).await
}

#[tokio::test]
async fn only_a_trusted_certificate_of_the_right_name_is_accepted() {
    let (port, certificate) = server("hooks.example").await;
    let trusted = [certificate];
    assert_eq!(call("hooks.example", port, &trusted).await.unwrap().status, 200);
    assert_eq!(call("hooks.example.", port, &trusted).await.unwrap().status, 200);
    let unknown = call("hooks.example", port, &[]).await.unwrap_err();
    assert_eq!(unknown.kind(), FailureKind::Tls, "{unknown}");
    let wrong_name = call("other.example", port, &trusted).await.unwrap_err();
    assert_eq!(wrong_name.kind(), FailureKind::Tls, "{wrong_name}");
}

#[tokio::test]
async fn https_to_a_plain_http_server_is_a_tls_failure() {
    for response in ["HTTP/1.1 200 OK\r\n\r\n", ""] {
        let receiver = crate::receiver::Receiver::responding(response).await;
        let failure = call("hooks.example", receiver.port, &[]).await.unwrap_err();
        assert_eq!(failure.kind(), FailureKind::Tls, "{response:?}: {failure}");
    }
}

#[tokio::test]
async fn a_body_may_end_with_a_connection_that_is_just_closed() {
    let (port, certificate) = server("hooks.example").await;
    let got = call("hooks.example", port, &[certificate]).await.unwrap();
    assert_eq!((got.status, got.body.as_slice(), got.is_cut), (200, &b"thanks"[..], false));
}

#[tokio::test]
async fn a_refused_handshake_names_the_ciphers_that_are_needed() {
    // The alerts `handshake_failure` and `protocol_version`.
    for alert in [40, 70] {
        let receiver = crate::receiver::Receiver::responding([21, 3, 3, 0, 2, 2, alert]).await;
        let failure = call("hooks.example", receiver.port, &[]).await.unwrap_err().to_string();
        assert!(failure.contains("fatal alert") && failure.contains("ECDHE"), "{failure}");
    }
}
