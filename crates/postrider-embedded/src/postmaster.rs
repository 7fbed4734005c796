//! Starts and stops the server's main process, the postmaster.

use crate::directory::Directory;
use crate::initdb::prepare;
use crate::system::{self, ServerCommand, ServerProcess, Shutdown};
use crate::{Binaries, StartError};
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::process::ExitStatus;
use std::time::{Duration, Instant};

/// How often to check whether the server has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A way to stop, and how long to wait for its effect before the next one.
pub(crate) type Step = (Shutdown, Duration);

/// Closes sessions and flushes to disk, then escalates if the server does not exit.
pub(crate) const STOP_CLEANLY: [Step; 3] = [
    (Shutdown::Fast, Duration::from_secs(10)),
    (Shutdown::Immediate, Duration::from_secs(5)),
    (Shutdown::Kill, Duration::from_secs(5)),
];

/// Stops without flushing, for data that will be deleted.
pub(crate) const STOP_IMMEDIATELY: [Step; 2] =
    [(Shutdown::Immediate, Duration::from_secs(3)), (Shutdown::Kill, Duration::from_secs(3))];

/// Stops cleanly with shorter timeouts, for persistent data when the caller cannot wait long.
pub(crate) const STOP_SOON: [Step; 3] = [
    (Shutdown::Fast, Duration::from_secs(5)),
    (Shutdown::Immediate, Duration::from_secs(2)),
    (Shutdown::Kill, Duration::from_secs(3)),
];

/// A running server.
#[derive(Debug)]
pub(crate) struct Postmaster(ServerProcess);

impl Postmaster {
    /// Starts the server without waiting for it to be ready.
    pub(crate) fn spawn(
        directory: &Directory,
        binaries: &Binaries,
        port: u16,
        settings: &BTreeMap<String, String>,
    ) -> Result<Self, StartError> {
        let data = system::argument(&directory.data());
        let mut arguments: Vec<OsString> =
            vec!["-D".into(), data.into(), "-p".into(), port.to_string().into()];

        // Loopback only, and no Unix socket, whose path might exceed the system limit.
        for (name, value) in [("listen_addresses", "127.0.0.1"), ("unix_socket_directories", "")] {
            arguments.extend(["-c".into(), format!("{name}={value}").into()]);
        }
        for (name, value) in settings {
            arguments.extend(["-c".into(), format!("{name}={value}").into()]);
        }

        let server = ServerCommand {
            programs: binaries.directory(),
            arguments: &arguments,
            log: &directory.log(),
            temporary: directory.is_temporary().then(|| directory.path()),
            prepare: &|command| prepare(command, directory),
        };
        ServerProcess::spawn(&server).map(Self)
    }

    pub(crate) fn pid(&self) -> u32 {
        self.0.pid()
    }

    /// Returns the exit status, or `None` while the server runs.
    pub(crate) fn ended(&mut self) -> Option<ExitStatus> {
        self.0.ended()
    }

    /// Tells the server to stop, if it still runs.
    pub(crate) fn signal(&mut self, shutdown: Shutdown) {
        if self.ended().is_none() {
            self.0.signal(shutdown);
        }
    }

    /// Stops the server, blocking until it exits or the last step times out. Returns whether it
    /// exited.
    pub(crate) fn stop(&mut self, steps: &[Step]) -> bool {
        steps.iter().any(|&(shutdown, timeout)| {
            self.signal(shutdown);
            let deadline = Instant::now() + timeout;
            while self.ended().is_none() && Instant::now() < deadline {
                std::thread::sleep(POLL_INTERVAL);
            }
            self.ended().is_some()
        })
    }
}
