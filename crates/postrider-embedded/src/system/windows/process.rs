//! Runs the server's main process, the postmaster, in a job object.
//!
//! If this process exits for any reason, Windows kills all of the server's processes. Persistent
//! data then goes through crash recovery at the next start.

use super::command;
use crate::directory::Directory;
use crate::initdb::prepare;
use crate::system::{Shutdown, program};
use crate::{Binaries, StartError};
use postrider_system::RestrictedChild;
use std::ffi::OsString;
use std::fs::File;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};

/// A running server.
#[derive(Debug)]
pub(crate) struct ServerProcess {
    child: RestrictedChild,
    /// The program that sends the signals which PostgreSQL emulates on Windows.
    pg_ctl: PathBuf,
}

impl ServerProcess {
    /// Starts `postgres` with `arguments`.
    pub(crate) fn spawn(
        directory: &Directory,
        binaries: &Binaries,
        arguments: &[OsString],
    ) -> Result<Self, StartError> {
        let log = directory.log();
        let log =
            File::create(&log).map_err(StartError::io(format!("create {}", log.display())))?;

        let mut command = command(&binaries.postgres());
        prepare(command.args(arguments), directory);
        let child = RestrictedChild::spawn(&command, log)
            .map_err(StartError::io(format!("run {}", binaries.postgres().display())))?;
        Ok(Self { child, pg_ctl: program(binaries.directory(), "pg_ctl") })
    }

    pub(crate) fn pid(&self) -> u32 {
        self.child.pid()
    }

    /// Returns the exit status, or `None` while the server runs.
    pub(crate) fn ended(&mut self) -> Option<ExitStatus> {
        self.child.ended()
    }

    /// Tells the running server to stop.
    pub(crate) fn signal(&self, shutdown: Shutdown) {
        let signal = match shutdown {
            Shutdown::Fast => "INT",
            Shutdown::Immediate => "QUIT",
            Shutdown::Kill => return self.child.kill(),
        };

        let mut command = command(&self.pg_ctl);
        command.args(["kill", signal, &self.pid().to_string()]);
        // `pg_ctl` hangs if the server does, so only the server is awaited. If the signal is lost,
        // the caller goes on to kill the server.
        let _ = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    }
}
