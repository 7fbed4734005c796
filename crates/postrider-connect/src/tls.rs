//! TLS to PostgreSQL, with the meaning that libpq gives to the `ssl…` parameters.
//!
//! Invariants: `verify-full` checks the certificate and the host name, `verify-ca` the certificate
//! alone, and so does `require` when there is a root certificate. Other modes only encrypt.

mod files;

use std::error::Error as _;
use std::sync::Arc;

use rustls::version::{TLS12, TLS13};
use rustls::{CertificateError, ClientConfig, RootCertStore};
pub(crate) use tokio_postgres_rustls::MakeRustlsConnect as Connector;

use super::parameters::Parameters;
use crate::Error;

/// Reads the certificate files and builds the connector.
pub(crate) fn connector(
    parameters: &Parameters,
    with_certificate: bool,
) -> Result<Connector, Error> {
    let provider = Arc::new(postrider_tls::provider());

    let mut versions = Vec::new();
    if parameters.text("ssl_max_protocol_version") != Some("TLSv1.2") {
        versions.push(&TLS13);
    }
    if parameters.text("ssl_min_protocol_version") != Some("TLSv1.3") {
        versions.push(&TLS12);
    }

    let verifier = match files::trust(parameters)? {
        Some(trust) if parameters.ssl_mode() == "verify-full" => trust.verify_full(),
        Some(trust) => trust.verify_ca(),
        None => postrider_tls::libpq::encrypt_only(),
    };
    let builder = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&versions)
        .map_err(|_| {
            let hint = "remove ssl_max_protocol_version";
            parameters.invalid("ssl_min_protocol_version", "is above the maximum", hint)
        })?
        .dangerous()
        .with_custom_certificate_verifier(verifier);
    let mut config = builder.with_no_client_auth();
    if with_certificate && let Some(identity) = files::identity(parameters)? {
        identity.present_in(&mut config);
    }

    config.enable_sni = parameters.number("sslsni") != Some(0);
    if parameters.text("sslnegotiation") == Some("direct") {
        config.alpn_protocols = vec![b"postgresql".to_vec()];
    }
    Ok(Connector::new(config))
}

/// Returns a connector for connections without TLS, so that all connections have one type. It
/// trusts no server.
pub(crate) fn unused_connector() -> Connector {
    let provider = Arc::new(postrider_tls::provider());
    let builder = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("the ring provider supports the default protocol versions");
    Connector::new(builder.with_root_certificates(RootCertStore::empty()).with_no_client_auth())
}

fn cause(error: &tokio_postgres::Error) -> Option<&rustls::Error> {
    error.source()?.downcast_ref::<std::io::Error>()?.get_ref()?.downcast_ref()
}

/// Whether the server sent an alert about the client certificate.
pub(crate) fn rejects_client_certificate(error: &tokio_postgres::Error) -> bool {
    cause(error).is_some_and(postrider_tls::is_identity_refused)
}

/// The reason and a hint, if TLS itself failed and not the network under it.
pub(crate) fn explain(error: &tokio_postgres::Error) -> Option<(String, &'static str)> {
    Some(match cause(error)? {
        rustls::Error::InvalidCertificate(problem) => {
            let (problem, hint) = explain_certificate(problem);
            (format!("the server's certificate {problem}"), hint)
        }
        rustls::Error::AlertReceived(alert) if rejects_client_certificate(error) => (
            format!("the server rejected the client certificate ({alert:?})"),
            "check sslcert, and the server's ssl_ca_file",
        ),
        other => (other.to_string(), "check the TLS versions and ciphers that the server allows"),
    })
}

fn explain_certificate(problem: &CertificateError) -> (String, &'static str) {
    use CertificateError as Problem;
    let (problem, hint) = match problem {
        Problem::UnknownIssuer | Problem::BadSignature => (
            "is not signed by a trusted, valid authority",
            "set sslrootcert to the authority's certificate; the default is ~/.postgresql/root.crt",
        ),
        Problem::NotValidForNameContext { expected, presented } => {
            let problem = format!("is for {presented:?}, not for {:?}", expected.to_str());
            return (problem, "connect by a name in the certificate, or use sslmode=verify-ca");
        }
        Problem::Expired | Problem::ExpiredContext { .. } => ("has expired", "renew it"),
        Problem::NotValidYet | Problem::NotValidYetContext { .. } => {
            ("is not valid yet", "check this machine's clock")
        }
        Problem::Revoked => ("or its authority was revoked", "replace the server's certificate"),
        Problem::UnknownRevocationStatus => (
            "is not covered by a current revocation list",
            "put a complete, unexpired list of every authority in sslcrl or sslcrldir",
        ),
        other => {
            let hint = "issue a version 3 server certificate with subjectAltName and SHA-256";
            return (format!("cannot be used: {other}"), hint);
        }
    };
    (problem.to_owned(), hint)
}
