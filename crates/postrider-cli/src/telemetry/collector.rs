//! Posts spans to the collector.
//!
//! The client is blocking, because the export thread has no async runtime. It honours the proxy
//! environment variables. The exporter retries connection and TLS errors within its timeout.

use std::sync::Arc;

use async_trait::async_trait;
use opentelemetry_http::{Bytes, HttpClient, HttpError, Request, Response};
use ureq::http::Uri;
use ureq::unversioned::resolver::DefaultResolver;
use ureq::unversioned::transport::{ConnectProxyConnector, Connector as _, TcpConnector};

use super::Variables;
use super::tls::TlsConnector;

/// The maximum response size. A response only reports rejected spans.
const RESPONSE_BYTES_MAX: u64 = 1024 * 1024;

/// The HTTP client for the collector.
#[derive(Debug)]
pub(super) struct Collector(ureq::Agent);

impl Collector {
    pub(super) fn new(url: &str, variables: &Variables) -> Result<Self, String> {
        let uses_tls = url.parse::<Uri>().is_ok_and(|uri| uri.scheme_str() == Some("https"));
        let trusted = match variables.option("CERTIFICATE").filter(|_| uses_tls) {
            Some((name, path)) => postrider_tls::read_certificates(path.as_ref())
                .map_err(|error| format!("{name}: {error}"))?,
            None => Vec::new(),
        };

        let connector =
            ().chain(ConnectProxyConnector::default())
                .chain(TcpConnector::default())
                .chain(TlsConnector(Arc::new(postrider_tls::client_config(trusted))));
        let config = ureq::Agent::config_builder()
            .timeout_global(Some(variables.timeout()))
            // The exporter handles statuses itself, and retries some of them.
            .http_status_as_error(false);
        Ok(Self(ureq::Agent::with_parts(config.build(), connector, DefaultResolver::default())))
    }
}

#[async_trait]
impl HttpClient for Collector {
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let (head, body) = request.into_parts();
        let (head, mut body) = self.0.run(Request::from_parts(head, &body[..]))?.into_parts();
        let body = body.with_config().limit(RESPONSE_BYTES_MAX).read_to_vec()?;
        Ok(Response::from_parts(head, body.into()))
    }
}
