//! The addresses and origins that an operator configures.
//!
//! Invariant: an address that ends up in a header or a page has been validated here.

use std::str::FromStr;

use super::{BasePath, Listen};

/// An HTTP(S) URL without characters that could end an HTML attribute or a header line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebAddress(String);

impl Default for WebAddress {
    /// Returns the URL of the default listen address.
    fn default() -> Self {
        Self("http://127.0.0.1:8340".to_owned())
    }
}

impl WebAddress {
    /// Returns the URL, which needs no escaping.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns the local URL of a server that listens on `listen`.
    pub fn local(listen: Option<&Listen>, base_path: &BasePath) -> Self {
        let address = match listen {
            Some(Listen::At(at)) => match at.rsplit_once(':') {
                Some(("0.0.0.0", port)) => format!("http://127.0.0.1:{port}").parse().ok(),
                Some(("[::]", port)) => format!("http://[::1]:{port}").parse().ok(),
                _ => format!("http://{at}").parse().ok(),
            },
            Some(Listen::Off) | None => None,
        };

        let Self(origin) = address.unwrap_or_default();
        Self(format!("{origin}{base_path}"))
    }

    /// Returns the URL's scheme, host and port.
    pub(crate) fn origin(&self) -> &str {
        self.0.match_indices('/').nth(2).map_or(&self.0, |(at, _)| &self.0[..at])
    }

    /// Returns the URL's path, or the root if that is not a valid base path.
    pub(crate) fn base_path(&self) -> BasePath {
        self.0.splitn(4, '/').nth(3).and_then(|path| path.parse().ok()).unwrap_or_default()
    }
}

impl FromStr for WebAddress {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
        let is_plain = |c: char| c.is_ascii_graphic() && !"\"'<>;,\\".contains(c);
        match rest {
            Some(rest) if rest.starts_with(|c| c != '/') && rest.chars().all(is_plain) => {
                Ok(Self(text.trim_end_matches('/').to_owned()))
            }
            _ => Err("expected a URL such as https://example.com"),
        }
    }
}

/// A web origin: scheme, host and port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin(WebAddress);

impl Origin {
    /// Returns the origin, which needs no escaping.
    pub fn as_str(&self) -> &str {
        self.0.as_str()
    }
}

impl FromStr for Origin {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let address: WebAddress = text.parse()?;
        let host = address.as_str().split_once("://").map_or("", |(_, host)| host);

        // Wildcards are refused, because one could allow every site.
        let is_host = !host.starts_with('*') && !host.contains(['/', '?', '#', '@', '*']);
        if is_host {
            Ok(Self(address))
        } else {
            Err("expected an origin such as https://example.com")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_local_address_has_the_port_of_the_listener_and_no_wildcard() {
        for (listen, expected) in [
            ("0.0.0.0:9000", "http://127.0.0.1:9000/ops"),
            ("[::]:9000", "http://[::1]:9000/ops"),
            ("10.0.0.5:9000", "http://10.0.0.5:9000/ops"),
            ("off", "http://127.0.0.1:8340/ops"),
        ] {
            let address = WebAddress::local(listen.parse().ok().as_ref(), &"ops".parse().unwrap());
            assert_eq!(address.as_str(), expected);
        }
    }

    #[test]
    fn an_origin_has_no_path_and_cannot_inject_into_a_header() {
        assert_eq!("https://a.example/".parse::<Origin>().unwrap().as_str(), "https://a.example");
        assert!("http://localhost:3000".parse::<Origin>().is_ok());

        for invalid in [
            "",
            "*",
            "https://*",
            "https://*.example",
            "a.example",
            "https://",
            "https://a.example/path",
            "https://a.example; script-src *",
            "https://a.example 'unsafe-inline'",
            "javascript:alert(1)",
            "https://a\r\nx: y",
        ] {
            assert!(invalid.parse::<Origin>().is_err(), "{invalid:?}");
        }
        assert!("javascript:alert(1)".parse::<WebAddress>().is_err());
    }

    #[test]
    fn fuzzed_addresses_and_colours_survive_printing() {
        let examples =
            ["https://a.example:8443/ops/", "https:///", "/ops/a%20b", "[::1]:80", "#0a7"];
        postrider_fuzz::text(&examples, &|text| {
            if let Ok(address) = text.parse::<WebAddress>() {
                assert_eq!(address.as_str().parse::<WebAddress>().as_ref(), Ok(&address));
            }
            if let Ok(origin) = text.parse::<Origin>() {
                assert_eq!(origin.as_str().matches('/').count(), 2);
            }
            if let Ok(path) = text.parse::<BasePath>() {
                assert!(!path.to_string().contains("//"));
                assert_eq!(path.to_string().parse::<BasePath>(), Ok(path));
            }
            if let Ok(color) = text.parse::<crate::Color>() {
                assert_eq!(color.to_string().parse::<crate::Color>().ok(), Some(color));
            }
            _ = text.parse::<Listen>();
        });
    }
}
