//! Options for starting a private server.

use crate::{Binaries, system};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

/// Settings of every private server, which [`ServerOptions::setting`] can override.
const SETTINGS: [(&str, &str); 6] = [
    // Tests open many concurrent connections, most of them idle.
    ("max_connections", "200"),
    // Allows testing two-phase commit.
    ("max_prepared_transactions", "20"),
    // Allows testing logical decoding.
    ("wal_level", "logical"),
    ("shared_buffers", "128MB"),
    ("timezone", "UTC"),
    ("log_timezone", "UTC"),
];

/// Settings which trade the data's safety for speed. `synchronous_commit` stays on: without fsync
/// it costs next to nothing, and without it a test that crashes the server would lose commits.
const UNSAFE_SETTINGS: [(&str, &str); 3] = [
    ("fsync", "off"),
    ("full_page_writes", "off"),
    // Checkpoints write to disk what nobody will read; 1 h is longer than any test.
    ("checkpoint_timeout", "1h"),
];

/// Options for starting a private server. The default is a temporary server with normal durability:
/// fsync is on.
///
/// ```
/// use postrider_embedded::ServerOptions;
///
/// let demo = ServerOptions::new().directory("data/postgres").setting("log_statement", "all");
/// let test = ServerOptions::fast_and_unsafe();
/// ```
#[derive(Debug, Clone)]
#[must_use]
pub struct ServerOptions {
    pub(crate) directory: Option<PathBuf>,
    pub(crate) temporary_in: PathBuf,
    pub(crate) binaries: Option<Binaries>,
    pub(crate) port: Option<u16>,
    /// Sorted, so that the same options give the same command line.
    pub(crate) settings: BTreeMap<String, String>,
    pub(crate) start_timeout: Duration,
    pub(crate) durable: bool,
}

impl ServerOptions {
    /// Returns options for a temporary server with normal durability.
    pub fn new() -> Self {
        Self {
            directory: None,
            temporary_in: std::env::temp_dir(),
            binaries: None,
            port: None,
            settings: owned(&SETTINGS).collect(),
            start_timeout: Duration::from_secs(30) * system::START_TIME_FACTOR,
            durable: true,
        }
    }

    /// Returns options for a temporary test server whose commits do not wait for the disk.
    /// Committed data survives a server crash, but not a machine crash.
    pub fn fast_and_unsafe() -> Self {
        let mut options = Self::new();
        options.settings.extend(owned(&UNSAFE_SETTINGS));
        options.durable = false;
        options
    }

    /// Keeps the server's data, password and log in `directory`, creating it if necessary and
    /// reusing any existing cluster. Defaults to a temporary directory that is deleted when the
    /// server stops.
    pub fn directory(mut self, directory: impl Into<PathBuf>) -> Self {
        self.directory = Some(directory.into());
        self
    }

    /// Sets where the temporary directory is created. Defaults to [`std::env::temp_dir`].
    pub fn temporary_in(mut self, parent: impl Into<PathBuf>) -> Self {
        self.temporary_in = parent.into();
        self
    }

    /// Sets the binaries to run. Defaults to the result of [`crate::find_or_download`], or for an
    /// existing cluster, to an installation of its major version.
    pub fn binaries(mut self, binaries: Binaries) -> Self {
        self.binaries = Some(binaries);
        self
    }

    /// Sets the port on 127.0.0.1. Defaults to any free port between 20000 and 31999.
    pub fn port(mut self, port: u16) -> Self {
        self.port = Some(port);
        self
    }

    /// Sets a parameter of the server, as in `postgresql.conf`. The server refuses to start when it
    /// does not know the parameter. Defaults to 200 connections, 20 prepared transactions,
    /// `wal_level` logical, 128 MB of shared buffers and UTC.
    pub fn setting(mut self, name: impl Into<String>, value: impl Into<String>) -> Self {
        self.settings.insert(name.into(), value.into());
        self
    }

    /// Sets how long to wait for the server to be ready. Defaults to 30 s, or 120 s on Windows;
    /// crash recovery of a large database may take longer.
    pub fn start_timeout(mut self, limit: Duration) -> Self {
        self.start_timeout = limit;
        self
    }
}

impl Default for ServerOptions {
    fn default() -> Self {
        Self::new()
    }
}

fn owned(settings: &[(&str, &str)]) -> impl Iterator<Item = (String, String)> {
    settings.iter().map(|(name, value)| (name.to_string(), value.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fsync_is_on_by_default() {
        assert!(!ServerOptions::new().settings.contains_key("fsync"));
        assert_eq!(ServerOptions::fast_and_unsafe().settings["fsync"], "off");
    }

    #[test]
    fn even_the_fast_server_keeps_what_it_committed_when_its_process_crashes() {
        assert!(!ServerOptions::fast_and_unsafe().settings.contains_key("synchronous_commit"));
    }

    #[test]
    fn a_setting_overrides_the_default() {
        let options = ServerOptions::new().setting("max_connections", "7");
        assert_eq!(options.settings["max_connections"], "7");
    }
}
