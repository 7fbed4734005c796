//! TLS to PostgreSQL, with the meaning that libpq gives to the `ssl…` parameters.
//!
//! Invariants: `verify-full` checks the certificate and the host name, `verify-ca` the certificate
//! alone, and so does `require` when there is a root certificate. Other modes only encrypt.

mod chain;
mod files;
mod names;
mod revocation;
mod verifier;
mod x509;

use std::error::Error as _;
use std::sync::Arc;

use rustls::sign::SingleCertAndKey;
use rustls::version::{TLS12, TLS13};
use rustls::{AlertDescription, CertificateError, ClientConfig, RootCertStore};
pub(super) use tokio_postgres_rustls::MakeRustlsConnect as Connector;

use self::verifier::Verifier;
use super::parameters::Parameters;
use crate::Error;

/// Reads the certificate files and builds the connector.
pub(super) fn connector(parameters: &Parameters) -> Result<Connector, Error> {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let mut versions = Vec::new();
    if parameters.text("ssl_max_protocol_version") != Some("TLSv1.2") {
        versions.push(&TLS13);
    }
    if parameters.text("ssl_min_protocol_version") != Some("TLSv1.3") {
        versions.push(&TLS12);
    }
    let verifier = Verifier {
        trust: files::trust(parameters)?,
        checks_name: parameters.ssl_mode() == "verify-full",
        algorithms: provider.signature_verification_algorithms,
    };
    let builder = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&versions)
        .map_err(|_| {
            let hint = "remove ssl_max_protocol_version";
            parameters.invalid("ssl_min_protocol_version", "is above the maximum", hint)
        })?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(verifier));
    let mut config = match files::identity(parameters)? {
        Some(key) => builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(key))),
        None => builder.with_no_client_auth(),
    };
    config.enable_sni = parameters.number("sslsni") != Some(0);
    if parameters.text("sslnegotiation") == Some("direct") {
        config.alpn_protocols = vec![b"postgresql".to_vec()];
    }
    Ok(Connector::new(config))
}

/// For connections without TLS, so that all connections have one type. It trusts no server.
pub(super) fn unused_connector() -> Connector {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let builder = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .expect("the ring provider supports the default protocol versions");
    Connector::new(builder.with_root_certificates(RootCertStore::empty()).with_no_client_auth())
}

/// The reason and a hint, if TLS itself failed and not the network under it.
pub(super) fn explain(error: &tokio_postgres::Error) -> Option<(String, &'static str)> {
    use AlertDescription as Alert;
    let cause = error.source()?.downcast_ref::<std::io::Error>()?.get_ref()?;
    Some(match cause.downcast_ref::<rustls::Error>()? {
        rustls::Error::InvalidCertificate(problem) => {
            let (problem, hint) = explain_certificate(problem);
            (format!("the server's certificate {problem}"), hint)
        }
        rustls::Error::AlertReceived(
            alert @ (Alert::UnknownCA
            | Alert::BadCertificate
            | Alert::CertificateExpired
            | Alert::CertificateRevoked
            | Alert::CertificateRequired),
        ) => (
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
