//! Keeps the development server's ports the same across restarts.
//!
//! They are saved beside the data directory, because earlier releases reject unknown files in it. A
//! saved port that is taken is replaced for one start only.

use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;

use postrider_http::Listen;
use serde::{Deserialize, Serialize};

use crate::cli::discovery;

/// The panel's preferred port.
const HTTP_DEFAULT: u16 = 8340;
/// How many consecutive ports to try for the panel.
const HTTP_TRIES: usize = 100;

/// The saved ports on 127.0.0.1.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Ports {
    pub(super) postgres: Option<u16>,
    pub(super) http: Option<u16>,
}

impl Ports {
    /// Reads the ports of a data directory. A missing or damaged file means that none are saved.
    pub(super) fn load(directory: &Path) -> Self {
        let text = std::fs::read_to_string(directory.with_added_extension("ports"));
        text.ok().and_then(|text| serde_json::from_str(&text).ok()).unwrap_or_default()
    }

    pub(super) fn save(&self, directory: &Path) {
        let path = directory.with_added_extension("ports");
        let text = serde_json::to_vec(self).map_err(std::io::Error::from);
        if let Err(error) = text.and_then(|text| discovery::replace(&path, &text)) {
            eprintln!("warning: cannot save the ports in {}: {error}", path.display());
        }
    }

    /// Chooses the panel's address: the saved port, or else the next free one.
    pub(super) fn choose_http(&self) -> Listen {
        let is_free = |port: &u16| TcpListener::bind((Ipv4Addr::LOCALHOST, *port)).is_ok();
        let first = self.http.unwrap_or(HTTP_DEFAULT);
        let port = (first..=u16::MAX).take(HTTP_TRIES).find(is_free).unwrap_or(0);
        if self.http.is_some() && port != first {
            warn_taken("the panel", first, "--listen");
        }
        Listen::At(format!("127.0.0.1:{port}"))
    }
}

pub(super) fn warn_taken(server: &str, port: u16, flag: &str) {
    eprintln!(
        "warning: port {port} is taken, so {server} uses another for this run; \
         {flag} changes it permanently"
    );
}
