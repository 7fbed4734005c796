//! The setting that says where a server listens.

use std::str::FromStr;

/// Where to listen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Listen {
    /// Do not listen.
    Off,
    /// Listen on `HOST:PORT`.
    At(String),
}

impl FromStr for Listen {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // `0` does not mean `off`, because it could also be meant as a port.
        if text != "0" && postrider::input::parse_switch(text) == Ok(false) {
            return Ok(Self::Off);
        }
        match text.rsplit_once(':') {
            Some((host, port)) if !host.is_empty() && port.parse::<u16>().is_ok() => {
                Ok(Self::At(text.to_owned()))
            }
            _ => Err("expected HOST:PORT, such as 127.0.0.1:8340, or `off`".to_owned()),
        }
    }
}
