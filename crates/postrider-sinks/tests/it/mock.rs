//! Servers of the tests' own: an HTTP server with scripted answers, and TLS in front of a server.

use std::sync::{Arc, Mutex};

use axum::body::to_bytes;
use axum::extract::Request;
use axum::http::{HeaderMap, StatusCode};
use serde_json::Value;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::PrivatePkcs8KeyDer;

use crate::support::unique;

/// A request as the mock received it.
#[derive(Debug, Clone)]
pub(crate) struct Seen {
    pub(crate) method: String,
    /// The path, without the query.
    pub(crate) path: String,
    headers: HeaderMap,
    pub(crate) body: String,
}

impl Seen {
    /// Returns a header's value, which is empty if it is missing.
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap()
    }

    /// Returns a field of the form in the body, which is empty if it is missing.
    pub(crate) fn field(&self, name: &str) -> String {
        let mut fields = url::form_urlencoded::parse(self.body.as_bytes());
        fields.find(|(field, _)| field == name).map(|(_, value)| value.into()).unwrap_or_default()
    }
}

/// An HTTP server that lasts as long as the test's runtime.
pub(crate) struct Mock {
    pub(crate) address: String,
    seen: Arc<Mutex<Vec<Seen>>>,
}

impl Mock {
    /// Starts a server. `answer` gets one request at a time, and returns a status and a body.
    pub(crate) async fn start(answer: impl FnMut(&Seen) -> (u16, String) + Send + 'static) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mock =
            Self { address: listener.local_addr().unwrap().to_string(), seen: Arc::default() };
        let seen = Arc::clone(&mock.seen);
        let answer = Arc::new(Mutex::new(answer));
        let handler = move |request: Request| async move {
            let (head, body) = request.into_parts();
            let Ok(body) = to_bytes(body, usize::MAX).await else {
                return (StatusCode::BAD_REQUEST, String::new());
            };
            let request = Seen {
                method: head.method.to_string(),
                path: head.uri.path().to_owned(),
                headers: head.headers,
                body: String::from_utf8(body.into()).unwrap(),
            };
            let mut answer = answer.lock().unwrap();
            let (status, body) = answer(&request);
            seen.lock().unwrap().push(request);
            (StatusCode::from_u16(status).unwrap(), body)
        };
        tokio::spawn(axum::serve(listener, axum::Router::new().fallback(handler)).into_future());
        mock
    }

    pub(crate) fn url(&self) -> String {
        format!("http://{}", self.address)
    }

    /// Returns the requests so far.
    pub(crate) fn seen(&self) -> Vec<Seen> {
        self.seen.lock().unwrap().clone()
    }
}

/// A file that is deleted when this is dropped.
pub(crate) struct TemporaryFile(pub(crate) String);

impl TemporaryFile {
    pub(crate) fn with(contents: &str) -> Self {
        let path = std::env::temp_dir().join(unique("sinks"));
        std::fs::write(&path, contents).unwrap();
        Self(path.display().to_string())
    }
}

impl Drop for TemporaryFile {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.0);
    }
}

/// Accepts TLS connections and forwards them to `target`. Returns its address and certificate.
pub(crate) async fn with_tls(target: String) -> (String, TemporaryFile) {
    let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let key = PrivatePkcs8KeyDer::from(issued.signing_key.serialize_der());
    let provider = Arc::new(postrider_tls::provider());
    let config =
        ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let config = config.unwrap().with_no_client_auth();
    let config = config.with_single_cert(vec![issued.cert.der().clone()], key.into()).unwrap();
    let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(config));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            let accepting = acceptor.accept(socket);
            let target = target.clone();
            tokio::spawn(async move {
                let mut outer = Box::new(accepting.await?);
                let mut inner = TcpStream::connect(target).await?;
                tokio::io::copy_bidirectional(&mut outer, &mut inner).await
            });
        }
    });
    (address, TemporaryFile::with(&issued.cert.pem()))
}
