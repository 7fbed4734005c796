//! Runs the server's main process, the postmaster, in a job object.
//!
//! If this process exits for any reason, Windows kills all of the server's processes. Persistent
//! data then goes through crash recovery at the next start.

use super::command;
use crate::StartError;
use crate::system::{ServerCommand, Shutdown, program};
use postrider_system::RestrictedChild;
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
    /// Starts `postgres`.
    pub(crate) fn spawn(server: &ServerCommand<'_>) -> Result<Self, StartError> {
        let log = server.log;
        let log = File::create(log).map_err(StartError::io(format!("create {}", log.display())))?;

        let postgres = program(server.programs, "postgres");
        let mut command = command(&postgres);
        (server.prepare)(command.args(server.arguments));
        let child = RestrictedChild::spawn(&command, log)
            .map_err(StartError::io(format!("run {}", postgres.display())))?;
        Ok(Self { child, pg_ctl: program(server.programs, "pg_ctl") })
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
