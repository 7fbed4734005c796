//! Replaces the module `tls` in a build without the feature: URLs that require TLS are refused.

pub(crate) use tokio_postgres::NoTls as Connector;

use super::parameters::Parameters;
use crate::Error;

pub(crate) fn connector(parameters: &Parameters, _: bool) -> Result<Connector, Error> {
    if parameters.requires_tls() {
        let problem = "requires TLS, which this build lacks";
        return Err(parameters.invalid("sslmode", problem, "build with the feature `tls`"));
    }
    Ok(Connector)
}

pub(crate) fn unused_connector() -> Connector {
    Connector
}

pub(crate) fn explain(_: &tokio_postgres::Error) -> Option<(String, &'static str)> {
    None
}

pub(crate) fn rejects_client_certificate(_: &tokio_postgres::Error) -> bool {
    false
}
