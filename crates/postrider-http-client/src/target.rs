//! Validates a URL without resolving its host.
//!
//! The URL parser normalizes the host, so `127.1` and `0x7f000001` are recognized as loopback. IP
//! literals are checked here. Host names are resolved and checked for each new connection.

use std::fmt;
use std::net::IpAddr;

use http::Uri;
use url::{Host, Url};

use crate::guard::BLOCKED;
use crate::{Guard, address};

/// The maximum URL length in bytes.
pub const URL_BYTES_MAX: usize = 4096;

/// Why a URL is rejected.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refused(pub(crate) &'static str);

impl fmt::Display for Refused {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.0)
    }
}

impl std::error::Error for Refused {}

/// A validated URL.
///
/// ```
/// use postrider_http_client::{Guard, Target};
/// let guard = Guard::default();
/// assert!(Target::parse("https://example.com/hooks?v=1", &guard).is_ok());
/// assert!(Target::parse("https://127.1/", &guard).is_err());
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Target {
    pub(crate) url: Url,
    pub(crate) uri: Uri,
}

impl Target {
    /// Parses and validates a URL.
    ///
    /// # Errors
    /// [`Refused`] if it is not an absolute http or https URL, exceeds [`URL_BYTES_MAX`] bytes, or
    /// has credentials, a port below 1024 other than 80 and 443, or a blocked address.
    pub fn parse(text: &str, guard: &Guard) -> Result<Self, Refused> {
        if text.len() > URL_BYTES_MAX {
            return Err(Refused("the URL is over 4096 bytes long"));
        }
        let mut url = Url::parse(text)
            .map_err(|_| Refused("expected a URL such as https://example.com/hooks"))?;
        check_parts(&url, guard)?;

        match url.host() {
            Some(Host::Ipv4(address)) => check_address(address.into(), guard)?,
            Some(Host::Ipv6(address)) => check_address(address.into(), guard)?,
            Some(Host::Domain(name)) => {
                // Remove the trailing dot, to match the name in certificates.
                let plain = name.strip_suffix('.').unwrap_or(name).to_owned();
                if plain.is_empty() || plain.ends_with('.') {
                    return Err(Refused("the URL has no host"));
                }
                address::localhost(&plain).map_or(Ok(()), |at| check_address(at, guard))?;
                url.set_host(Some(&plain)).map_err(|_| Refused("the host name is invalid"))?;
            }
            None => return Err(Refused("the URL has no host")),
        }

        url.set_fragment(None);
        if url.as_str().len() > URL_BYTES_MAX {
            return Err(Refused("the URL is over 4096 bytes long once it is percent-encoded"));
        }
        let uri =
            url.as_str().parse().map_err(|_| Refused("the URL is not valid in an HTTP request"))?;
        Ok(Self { url, uri })
    }

    /// The normalized URL.
    #[must_use]
    pub fn as_str(&self) -> &str {
        self.url.as_str()
    }

    /// The scheme, host and port.
    #[must_use]
    pub fn origin(&self) -> String {
        self.url.origin().ascii_serialization()
    }
}

fn check_parts(url: &Url, guard: &Guard) -> Result<(), Refused> {
    match url.scheme() {
        "https" => {}
        "http" if !guard.is_https_only() => {}
        "http" => return Err(Refused("the URL must begin with https://")),
        _ => return Err(Refused("the URL must begin with https:// or http://")),
    }

    if !url.username().is_empty() || url.password().is_some() {
        return Err(Refused("the URL has a user name; put credentials into a header"));
    }
    match url.port() {
        // Low ports serve mail, shells and databases, which may interpret HTTP as commands.
        Some(port) if port < 1024 && port != 80 && port != 443 => {
            Err(Refused("the port must be 80, 443 or at least 1024"))
        }
        _ => Ok(()),
    }
}

fn check_address(address: IpAddr, guard: &Guard) -> Result<(), Refused> {
    if guard.admits(address) { Ok(()) } else { Err(Refused(BLOCKED)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fuzzed_urls_mean_the_same_to_the_guard_and_the_connection() {
        let examples = [
            "https://a.example.:8443/b?c#d",
            "http://0x7f.1/",
            "http://[::ffff:127.0.0.1]/",
            "127.0.0.0/8",
        ];
        postrider_fuzz::text(&examples, &|text| {
            _ = Guard::default().allow(text);
            let guard = Guard::default();
            let Ok(target) = Target::parse(text, &guard) else { return };
            assert_eq!(target.uri.host(), target.url.host_str());
            let host = target.uri.host().unwrap().trim_matches(['[', ']']);
            assert!(host.parse::<IpAddr>().ok().is_none_or(|address| guard.admits(address)));
            assert_eq!(Target::parse(target.as_str(), &guard).as_ref(), Ok(&target));
        });
    }
}
