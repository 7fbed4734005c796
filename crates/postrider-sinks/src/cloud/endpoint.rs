//! The address of a cloud service, and the connections to it.
//!
//! Whoever creates a subscription chooses `url`, but does not necessarily own the machine that
//! sends. So the machine's credentials go only to the cloud's own hosts, over TLS, and to an
//! endpoint that the machine's environment names.

use std::fmt;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use http::{Request, Response};
use postrider_core::{Invalid, Settings};

use super::{Cause, Failure};
use crate::broker_url::BrokerUrl;
use crate::certificates::{CaFile, with_advice};
use crate::login::Client;

/// The schemes of the setting `url`.
pub(crate) const SCHEMES: &[&str] = &["http", "https"];

/// Where a service is reached. It displays as its URL, without a slash at the end.
pub(crate) struct Endpoint {
    origin: String,
    /// Whether the machine's credentials may be sent here.
    pub(crate) is_trusted: bool,
    ca_file: CaFile,
    client: Mutex<Option<Client>>,
}

impl Endpoint {
    /// Takes the endpoint from the setting `url`, or else from the first of `variables` that is
    /// set, or else from `default`. `is_official` recognizes the hosts of the service.
    pub(crate) fn of(
        settings: &Settings,
        variables: &[&str],
        default: Option<String>,
        is_official: impl Fn(&str) -> bool,
    ) -> Result<Self, Invalid> {
        let configured = variables.iter().find_map(|name| {
            std::env::var(name).ok().filter(|url| !url.is_empty()).map(|url| (name, url))
        });

        let (url, is_trusted) = match (settings.text("url"), configured, default) {
            ("", Some((name, url)), _) => {
                let blame = |invalid: Invalid| {
                    Invalid::new("url", format!("is not set, and {name} is unusable ({invalid})"))
                };
                (parse(&url).map_err(blame)?, true)
            }
            ("", None, Some(url)) => (parse(&url)?, true),
            ("", None, None) => {
                return Err(Invalid::new("url", "is missing; this destination has no default"));
            }
            (url, ..) => {
                let url = parse(url)?;
                let is_trusted = url.scheme() == "https"
                    && url.port().is_none()
                    && url.domain().is_some_and(is_official);
                (url, is_trusted)
            }
        };

        let ca_file = CaFile::of(settings, url.scheme() == "https")?;
        let origin = url.origin().ascii_serialization();
        Ok(Self { origin, is_trusted, ca_file, client: Mutex::new(None) })
    }

    fn cached(&self) -> MutexGuard<'_, Option<Client>> {
        self.client.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn client(&self) -> Result<Client, Invalid> {
        let mut cached = self.cached();
        if let Some(client) = &*cached {
            return Ok(client.clone());
        }
        Ok(cached.insert(Client::new(self.ca_file.client_config()?)).clone())
    }

    /// Sends a request. Without a response, it reports an outage, and the next request reads
    /// `ca_file` again and uses a new connection.
    pub(crate) async fn send(&self, request: Request<Bytes>) -> Result<Response<Bytes>, Failure> {
        let client = self.client().map_err(|error| Failure::new(Cause::Outage, error.to_string()));
        client?.send(request).await.map_err(|error| {
            *self.cached() = None;
            Failure::new(Cause::Outage, with_advice(error))
        })
    }
}

impl fmt::Display for Endpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.origin)
    }
}

fn parse(text: &str) -> Result<url::Url, Invalid> {
    let BrokerUrl { url, login } = BrokerUrl::parse(text)?;
    let problem = if login.is_some() {
        "has a login, but this sink takes its credentials from other settings"
    } else if !SCHEMES.contains(&url.scheme()) {
        "must begin with http:// or https://"
    } else if url.path() != "/" || url.query().is_some() || url.fragment().is_some() {
        "has a path or query; give only the scheme, the host and the port"
    } else if url.as_str().parse::<http::Uri>().is_err() {
        "has an invalid host name"
    } else {
        return Ok(url);
    };
    Err(Invalid::new("url", problem))
}
