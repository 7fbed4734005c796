//! The client.
//!
//! How it fails: [`Failure`]. Invariants: a request is written at most once; it never follows a
//! redirect and knows no proxy; a call is over at its deadline.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, header};
use http_body_util::Full;
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy;
use hyper_util::client::legacy::connect::capture_connection;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use rustls::pki_types::CertificateDer;

use crate::connect::Connector;
use crate::{
    Answer, CertificateFileError, Failure, FailureKind, Guard, Resolve, SystemResolver, Target,
};

/// How long an unused connection is kept: shorter than the five seconds after which common servers
/// close it, since a request that meets the close is lost.
const IDLE: Duration = Duration::from_secs(4);
/// From this many open connections on none is kept, so that many hosts cannot use up the files that
/// a process may open. Below that all are, also those to one host: many endpoints may be there.
const KEEPING_MAX: usize = 256;
/// The longest head of an answer, in bytes.
const HEAD_BYTES_MAX: usize = 64 * 1024;

/// Calls targets that others chose. Cheap to clone; clones share their connections.
///
/// ```no_run
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// use std::time::Duration;
/// use postrider_http_client::{Bytes, Client, Guard, HeaderMap, Method, Target};
/// let guard = Guard::default();
/// let target = Target::parse("https://example.com/hooks", &guard)?;
/// let client = Client::new(guard);
/// let (headers, body) = (HeaderMap::new(), Bytes::from_static(b"{}"));
/// let answer = client.send(&target, Method::POST, headers, body, Duration::from_secs(10)).await?;
/// println!("{}", answer.status);
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct Client {
    inner: legacy::Client<HttpsConnector<Connector>, Full<Bytes>>,
    guard: Arc<Guard>,
    open: Arc<AtomicUsize>,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client").field("guard", &self.guard).finish_non_exhaustive()
    }
}

impl Client {
    /// A client that asks the system for names and trusts Mozilla's roots and the system's
    /// store, which `SSL_CERT_FILE` and `SSL_CERT_DIR` can name.
    #[must_use]
    pub fn new(guard: Guard) -> Self {
        Self::with(guard, Arc::new(SystemResolver), &[])
    }

    /// Like [`Client::new`], and also trusts the certificates in a PEM or DER file: private
    /// authorities, or the self-signed certificates of receivers.
    ///
    /// # Errors
    /// [`CertificateFileError`] if the file is unreadable, damaged or without a certificate.
    pub fn with_ca_file(
        guard: Guard,
        path: impl AsRef<Path>,
    ) -> Result<Self, CertificateFileError> {
        let certificates = postrider_tls::read_certificates(path.as_ref())?;
        let trusted: Vec<_> = certificates.iter().map(|der| der.to_vec()).collect();
        Ok(Self::with(guard, Arc::new(SystemResolver), &trusted))
    }

    /// The same with another resolver, and with certificates (DER) of further authorities that are
    /// trusted. Certificates that cannot be read are passed over.
    #[must_use]
    pub fn with(guard: Guard, resolver: Arc<dyn Resolve>, trusted: &[Vec<u8>]) -> Self {
        let (guard, open) = (Arc::new(guard), Arc::new(AtomicUsize::new(0)));
        let connector = Connector { guard: Arc::clone(&guard), resolver, open: Arc::clone(&open) };
        let trusted = trusted.iter().cloned().map(CertificateDer::from).collect();
        let connector = HttpsConnector::from((connector, postrider_tls::client_config(trusted)));
        let inner = legacy::Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE)
            .pool_max_idle_per_host(KEEPING_MAX)
            .http1_max_buf_size(HEAD_BYTES_MAX)
            .build(connector);
        Self { inner, guard, open }
    }

    /// What this client may call.
    #[must_use]
    pub fn guard(&self) -> &Guard {
        &self.guard
    }

    /// Sends one request and reads the answer, within `deadline` for all of it.
    ///
    /// # Errors
    /// [`Failure`] when there is no whole answer. A status of any kind is an answer.
    pub async fn send(
        &self,
        target: &Target,
        method: Method,
        headers: HeaderMap,
        body: Bytes,
        deadline: Duration,
    ) -> Result<Answer, Failure> {
        let mut request = Request::new(Full::new(body));
        *request.method_mut() = method;
        *request.uri_mut() = target.uri.clone();
        *request.headers_mut() = headers;
        if self.open.load(Ordering::Relaxed) >= KEEPING_MAX {
            request.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
        }
        let captured = capture_connection(&mut request);
        let call = async {
            let answer = self.inner.request(request).await.map_err(|error| {
                // Without a connection there was no answer to break off: this was a handshake.
                let failure = Failure::of(&error);
                if error.is_connect() { failure.of_handshake() } else { failure }
            })?;
            let (parts, body) = answer.into_parts();
            Answer::read(parts, body).await
        };
        tokio::time::timeout(deadline, call).await.unwrap_or_else(|_| {
            let (kind, what) = match captured.connection_metadata().is_some() {
                true => (FailureKind::TimedOut, "whole answer"),
                false => (FailureKind::Unreachable, "connection"),
            };
            Err(Failure::new(kind, format!("no {what} within {} ms", deadline.as_millis())))
        })
    }
}
