//! What the operator has set about pages and answers.
//!
//! How it fails: a value that cannot be is refused when the server starts, and when it is told to
//! read its settings again. Invariant: what gets into headers or styles was checked here.

use std::str::FromStr;

use super::{BasePath, Color, Listen, Redaction};

/// What can change while the server runs.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// How the portal of tenants looks.
    pub portal: Portal,
    /// What only admins see of payloads.
    pub redaction: Redaction,
}

/// How the portal of tenants looks, and who may show it.
#[derive(Debug, Clone, Default)]
pub struct Portal {
    /// Where tenants reach it.
    pub address: WebAddress,
    /// Its name, instead of ours.
    pub name: String,
    /// Where that leads to.
    pub home: Option<WebAddress>,
    /// The colour of buttons and links.
    pub accent: Option<Color>,
    /// The sites that may show it in a frame.
    pub frames: Vec<Origin>,
}

/// An address of the web, without what would end an attribute or a line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WebAddress(String);

impl Default for WebAddress {
    /// Where the server listens unless it is told otherwise.
    fn default() -> Self {
        Self("http://127.0.0.1:8340".to_owned())
    }
}

impl WebAddress {
    /// The text, which needs no escaping.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// The address at which this machine reaches a server that listens at `listen`.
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

    /// The path of the address, or the root if it cannot be a base path.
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
            Some(rest) if !rest.is_empty() && rest.chars().all(is_plain) => {
                Ok(Self(text.trim_end_matches('/').to_owned()))
            }
            _ => Err("it looks like https://example.com"),
        }
    }
}

/// A site: scheme, host and port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin(WebAddress);

impl Origin {
    /// The text, which needs no escaping.
    pub fn as_str(&self) -> &str {
        self.0.as_str()
    }
}

impl FromStr for Origin {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let address: WebAddress = text.parse()?;
        let host = address.as_str().split_once("://").map_or("", |(_, host)| host);
        // A star alone would be everybody.
        let is_host = !host.starts_with('*') && !host.contains(['/', '?', '#', '@', '*']);
        if is_host { Ok(Self(address)) } else { Err("it is a site, such as https://example.com") }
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
    fn a_site_is_no_page_and_nothing_that_would_change_a_header() {
        assert_eq!("https://a.example/".parse::<Origin>().unwrap().as_str(), "https://a.example");
        assert!("http://localhost:3000".parse::<Origin>().is_ok());
        for odd in [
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
            assert!(odd.parse::<Origin>().is_err(), "{odd:?}");
        }
        assert!("javascript:alert(1)".parse::<WebAddress>().is_err());
    }
}
