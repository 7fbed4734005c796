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

/// Rejects a malformed URL without quoting it, since it may contain a password.
pub(crate) fn check_url(url: &str) -> Result<(), &'static str> {
    // After an unescaped `/` in a password, a part of the login would be taken for the host.
    let is_valid = url.parse::<Uri>().is_ok_and(|uri| {
        let authority = uri.authority().map_or("", |authority| authority.as_str());
        let has_split_login =
            authority.contains(':') && authority.matches('@').count() < url.matches('@').count();
        uri.scheme().is_some() && !has_split_login
    });
    is_valid.then_some(()).ok_or(
        "the OTLP endpoint is not a URL such as http://localhost:4318; credentials belong in \
         OTEL_EXPORTER_OTLP_HEADERS",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_without_a_scheme_or_with_a_split_login_is_rejected() {
        assert_eq!(check_url("https://app:secret@collector:4318/v1/traces"), Ok(()));
        for url in ["collector:4318", "http://app:x@secret/9@collector", "http://a b"] {
            assert!(check_url(url).is_err(), "{url}");
        }
    }
}
