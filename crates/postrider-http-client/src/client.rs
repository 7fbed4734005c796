//! The HTTP client.
//!
//! It follows no redirects, uses a proxy only if given one, and always returns by the deadline. It
//! sends a request a second time only if a kept connection broke before any response.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use http::{HeaderMap, HeaderValue, Method, Request, header};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use rustls::ClientConfig;
use rustls::pki_types::CertificateDer;
use tokio::time::{Instant, timeout_at};

use crate::connect::Connector;
use crate::connection::{Exchange, ObservedBody, Opener};
use crate::{
    Answer, CertificateFileError, Failure, FailureKind, Guard, Identity, KEPT_BYTES_MAX, Proxy,
    Resolve, SystemResolver, Target,
};

/// How long an idle connection is kept. Common servers close theirs after five seconds, and a
/// request that races with the close must be sent again.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);
/// Keep-alive is disabled once this many connections are open, so that many hosts cannot exhaust
/// the file descriptors. There is no lower limit per host, since one host may serve many endpoints.
const KEEP_ALIVE_MAX: usize = 256;
/// The maximum size of a response's status line and headers, in bytes.
const HEAD_BYTES_MAX: usize = 64 * 1024;
/// Longer deadlines are shortened to this, so that adding one to the time cannot overflow.
const DEADLINE_MAX: Duration = Duration::from_secs(365 * 24 * 60 * 60);

type Pool = legacy::Client<Opener, ObservedBody>;

/// Sends requests to user-supplied URLs. Cheap to clone; clones share their connections.
///
/// This client reaches public addresses and one private range:
///
/// ```no_run
/// # use postrider_http_client::{Client, Guard};
/// let client = Client::new(Guard::default().allow("10.20.0.0/16")?);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone)]
pub struct Client {
    pool: Pool,
    /// Keeps no connection, so each request opens a new one.
    unpooled: Pool,
    connector: Connector,
    tls: Arc<ClientConfig>,
    open: Arc<AtomicUsize>,
    body_bytes_max: usize,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client").field("guard", self.guard()).finish_non_exhaustive()
    }
}

impl Client {
    /// Creates a client that uses the system resolver. It trusts Mozilla's roots and the system's
    /// store, which `SSL_CERT_FILE` and `SSL_CERT_DIR` can override.
    #[must_use]
    pub fn new(guard: Guard) -> Self {
        Self::with(guard, Arc::new(SystemResolver), &[])
    }

    /// Creates a client that also trusts the certificates in a PEM or DER file: private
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

    /// Creates a client with a custom resolver and additional trusted certificates (DER). Invalid
    /// certificates are skipped.
    #[must_use]
    pub fn with(guard: Guard, resolver: Arc<dyn Resolve>, trusted: &[Vec<u8>]) -> Self {
        let connector = Connector { guard: Arc::new(guard), resolver, proxy: None };
        let trusted = trusted.iter().cloned().map(CertificateDer::from).collect();
        Self::of(connector, postrider_tls::client_config(trusted), Arc::default())
    }

    /// Returns a client that presents a certificate. It has the same guard and trust as this one,
    /// but shares no connection with it.
    #[must_use]
    pub fn with_identity(&self, identity: &Identity) -> Self {
        let mut tls = ClientConfig::clone(&self.tls);
        identity.present_in(&mut tls);
        Self::of(self.connector.clone(), tls, Arc::clone(&self.open))
            .body_limit(self.body_bytes_max)
    }

    /// Returns a client that makes every connection through a proxy. It has the same guard and
    /// trust as this one, but shares no connection with it.
    #[must_use]
    pub fn with_proxy(&self, proxy: Proxy) -> Self {
        let connector = Connector { proxy: Some(Arc::new(proxy)), ..self.connector.clone() };
        Self::of(connector, ClientConfig::clone(&self.tls), Arc::clone(&self.open))
            .body_limit(self.body_bytes_max)
    }

    fn of(connector: Connector, tls: ClientConfig, open: Arc<AtomicUsize>) -> Self {
        let tls = Arc::new(tls);
        let secure = HttpsConnector::from((connector.clone(), Arc::clone(&tls)));
        let opener = Opener { connector: secure, open: Arc::clone(&open) };

        let keeping = |connections| {
            legacy::Client::builder(TokioExecutor::new())
                .pool_timer(TokioTimer::new())
                .pool_idle_timeout(IDLE_TIMEOUT)
                .pool_max_idle_per_host(connections)
                .http1_max_buf_size(HEAD_BYTES_MAX)
                .http1_allow_spaces_after_header_name_in_responses(true)
                .http1_allow_obsolete_multiline_headers_in_responses(true)
                .http1_ignore_invalid_headers_in_responses(true)
                .build(opener.clone())
        };

        let pool = keeping(KEEP_ALIVE_MAX);
        let unpooled = keeping(0);
        Self { pool, unpooled, connector, tls, open, body_bytes_max: KEPT_BYTES_MAX }
    }

    /// Reads up to `bytes` of each response body, instead of 16 KiB.
    #[must_use]
    pub fn body_limit(mut self, bytes: usize) -> Self {
        self.body_bytes_max = bytes;
        self
    }

    /// The guard that restricts this client's destinations.
    #[must_use]
    pub fn guard(&self) -> &Guard {
        &self.connector.guard
    }

    /// Returns whether the guard blocks an address that the target's host has now. It only looks up
    /// the name, and returns false if that fails or takes longer than `deadline`.
    pub async fn blocks(&self, target: &Target, deadline: Duration) -> bool {
        let looking = self.connector.blocks(target.uri.host().unwrap_or_default());
        tokio::time::timeout(deadline, looking).await.unwrap_or(false)
    }

    /// Sends one request and reads the response. `deadline` covers the whole exchange.
    ///
    /// A response counts from its status line on. If the rest is invalid, short or late, the answer
    /// has what could be read, and its `is_cut` is set. If the receiver turns out to have closed a
    /// kept connection, the request is sent once more on a new one.
    ///
    /// # Errors
    /// If no status arrives. An HTTP error status is not a failure.
    pub async fn send(
        &self,
        target: &Target,
        method: Method,
        headers: HeaderMap,
        body: Bytes,
        deadline: Duration,
    ) -> Result<Answer, Failure> {
        let mut request = Request::new(body);
        *request.method_mut() = method;
        *request.uri_mut() = target.uri.clone();
        *request.headers_mut() = headers;

        if self.open.load(Ordering::Relaxed) >= KEEP_ALIVE_MAX {
            request.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
        }

        let mut pool = &self.pool;
        let mut again = Some(request.clone());
        let end = Instant::now() + deadline.min(DEADLINE_MAX);
        loop {
            let (exchange, observed) = Exchange::begin(request);
            let failure = match timeout_at(end, pool.request(observed)).await {
                Ok(Ok(response)) => {
                    return Ok(Answer::read(response, self.body_bytes_max, end).await);
                }
                // If the connection broke while it was being established, the handshake failed.
                Ok(Err(error)) if error.is_connect() => {
                    return Err(Failure::of(&error).during_handshake());
                }
                Ok(Err(error)) => Failure::of(&error).after_handshake(),
                Err(_) => Failure::timed_out(exchange.is_connected(), deadline),
            };

            if let Some(status) = exchange.status() {
                return Ok(Answer::of_status(status));
            }

            let was_closed = failure.kind() == FailureKind::Broken
                && exchange.is_unanswered_on_kept_connection();
            let has_identity = self.tls.client_auth_cert_resolver.has_certs();
            let failure = if has_identity { failure.with_identity() } else { failure };
            request = again.take().filter(|_| was_closed).ok_or(failure)?;
            pool = &self.unpooled;
        }
    }
}
