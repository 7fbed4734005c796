//! The HTTP client for cloud services and for the sources of credentials.
//!
//! It sends a request once, follows no redirects and uses no proxy. The client for webhooks cannot
//! serve here, because it refuses the metadata addresses that serve a machine's credentials.

use std::time::Duration;

use bytes::Bytes;
use http::{Request, Response};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper_rustls::HttpsConnector;
use hyper_util::client::legacy::{self, connect::HttpConnector};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use postrider_core::HandlerError;
use postrider_tls::ClientConfig;

/// The timeout for connecting. Outside a cloud, nothing answers at the metadata address.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(4);
/// The timeout for a whole request. It is well below the default timeout of an attempt.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long an idle connection is kept. A request that races with the server's close is lost.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);
/// The maximum size of a response's body.
const RESPONSE_BYTES_MAX: usize = 1024 * 1024;

/// A pool of connections, which its clones share.
#[derive(Debug, Clone)]
pub(crate) struct Client(legacy::Client<HttpsConnector<HttpConnector>, Full<Bytes>>);

impl Client {
    pub(crate) fn new(tls: ClientConfig) -> Self {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        tcp.set_connect_timeout(Some(CONNECT_TIMEOUT));

        let mut builder = legacy::Client::builder(TokioExecutor::new());
        builder.pool_timer(TokioTimer::new()).pool_idle_timeout(IDLE_TIMEOUT);
        Self(builder.build(HttpsConnector::from((tcp, tls))))
    }

    /// Returns the response, whatever its status, or explains why there is none.
    pub(crate) async fn send(&self, request: Request<Bytes>) -> Result<Response<Bytes>, String> {
        let host = request.uri().host().unwrap_or_default();
        let port = request.uri().port();
        let server = port.map_or_else(|| host.to_owned(), |port| format!("{host}:{port}"));

        let exchange = async {
            let (head, body) = self.0.request(request.map(Full::new)).await?.into_parts();
            let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await?;
            Ok::<_, HandlerError>(Response::from_parts(head, body.to_bytes()))
        };
        match tokio::time::timeout(RESPONSE_TIMEOUT, exchange).await {
            Ok(response) => response.map_err(|error| format!("no response from {server}: {error}")),
            Err(_) => {
                Err(format!("no response from {server} within {} s", RESPONSE_TIMEOUT.as_secs()))
            }
        }
    }
}

impl reqsign_core::HttpSend for Client {
    async fn http_send(&self, request: Request<Bytes>) -> reqsign_core::Result<Response<Bytes>> {
        self.send(request).await.map_err(reqsign_core::Error::unexpected)
    }
}
