//! The servers that `host`, `hostaddr` and `port` list.
//!
//! Invariant: only a well-formed host name reaches DNS or a message.

use std::fmt;
use std::net::{IpAddr, Ipv6Addr};
use std::path::Path;

use super::parameters::Parameters;
use crate::Error;

const DEFAULT_PORT: u16 = 5432;

/// One server to try.
#[derive(Clone)]
pub(crate) struct Host {
    /// A host name, an IP address, or the directory of a Unix socket.
    pub(crate) name: String,
    /// Used instead of a DNS look-up of the name.
    pub(crate) address: Option<IpAddr>,
    pub(crate) port: u16,
}

impl Host {
    /// Returns at least one host.
    pub(crate) fn list(parameters: &Parameters) -> Result<Vec<Self>, Error> {
        let entries = |name: &str| {
            let entries = parameters.text(name).into_iter().flat_map(|list| list.split(','));
            entries.map(str::trim).collect::<Vec<_>>()
        };
        let names = entries("host");
        let addresses = entries("hostaddr");
        let ports = entries("port");

        let count = names.len().max(addresses.len()).max(1);
        let mismatch = "does not match the number of hosts";
        if !names.is_empty() && !addresses.is_empty() && names.len() != addresses.len() {
            return Err(parameters.invalid("hostaddr", mismatch, "give an address for each host"));
        }
        if ports.len() > 1 && ports.len() != count {
            return Err(parameters.invalid(
                "port",
                mismatch,
                "give one port, or one for each host",
            ));
        }

        let host = |index| {
            let name = non_empty(names.get(index));
            let address = non_empty(addresses.get(index));
            let port = non_empty(ports.get(index).or(ports.first()));
            Self::parse(parameters, name, address, port)
        };
        (0..count).map(host).collect()
    }

    fn parse(
        parameters: &Parameters,
        name: Option<&str>,
        address: Option<&str>,
        port: Option<&str>,
    ) -> Result<Self, Error> {
        let port = port.map_or(Ok(DEFAULT_PORT), str::parse).ok().filter(|port| *port > 0);
        let port = port.ok_or_else(|| {
            let hint = "a URL looks like postgres://user:password@host:5432/database";
            parameters.invalid("port", "is not a number from 1 to 65535", hint)
        })?;

        let name = name.filter(|name| address.is_none() || !name.starts_with('/'));
        let name = name.or(address).unwrap_or_else(|| default_host());
        let address = address.map(str::parse).transpose().map_err(|_| {
            parameters.invalid("hostaddr", "is not an IP address", "put a name in `host`")
        })?;

        let is_name = name.chars().all(|c| c.is_alphanumeric() || "-._".contains(c));
        let is_ipv6 = name.split('%').next().is_some_and(|ip| ip.parse::<Ipv6Addr>().is_ok());
        if !is_name && !is_ipv6 && !name.starts_with('/') {
            let hint =
                "give a host name, an IP address, or the absolute path of a socket directory";
            return Err(parameters.invalid("host", "is not valid", hint));
        }
        Ok(Self { name: name.to_owned(), address, port })
    }

    pub(crate) fn is_socket(&self) -> bool {
        cfg!(unix) && self.name.starts_with('/')
    }

    /// Returns the host's name in the password file, which calls the default socket `localhost`.
    pub(crate) fn name_in_passfile(&self) -> &str {
        if self.name == default_host() { "localhost" } else { &self.name }
    }
}

impl fmt::Display for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.name, self.port)
    }
}

fn non_empty<'a>(entry: Option<&&'a str>) -> Option<&'a str> {
    entry.copied().filter(|entry| !entry.is_empty())
}

/// Returns the default socket directory. libpq's is chosen when it is built, and Linux
/// distributions use the first of these.
fn default_host() -> &'static str {
    let mut directories = ["/var/run/postgresql", "/tmp"].into_iter();
    directories.find(|path| cfg!(unix) && Path::new(path).is_dir()).unwrap_or("localhost")
}
