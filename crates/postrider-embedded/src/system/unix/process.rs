//! Runs the server's main process, the postmaster, under a watchdog.
//!
//! A small shell script (`watchdog.sh`) starts the postmaster and reads from a pipe whose other end
//! we hold. If this process exits for any reason, including SIGKILL, the script sees EOF, stops the
//! server and deletes temporary data.

use crate::StartError;
use crate::system::{ServerCommand, Shutdown, program};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};

/// The script that starts and supervises the server.
const WATCHDOG: &str = include_str!("watchdog.sh");

/// A running server.
#[derive(Debug)]
pub(crate) struct ServerProcess {
    /// Exits when the server does, with the same status.
    shell: Child,
    /// The watchdog's stdin. `None` once the watchdog has been notified that the server exited.
    pipe: Option<ChildStdin>,
    pid: Pid,
}

impl ServerProcess {
    /// Starts `postgres`.
    pub(crate) fn spawn(server: &ServerCommand<'_>) -> Result<Self, StartError> {
        let (temp_dir, stop_signal) = match server.temporary {
            Some(directory) => (directory.as_os_str(), "QUIT"),
            None => ("".as_ref(), "INT"),
        };

        let mut command = Command::new("/bin/sh");
        command.args(["-c", WATCHDOG, "postrider-watchdog"]).arg(temp_dir).arg(stop_signal);
        command.arg(server.log).arg(program(server.programs, "postgres")).args(server.arguments);

        (server.prepare)(&mut command);
        // A separate process group keeps Ctrl-C from reaching the server, so we decide when it
        // stops.
        command.process_group(0).stdin(Stdio::piped()).stdout(Stdio::piped());
        Self::read_pid(command).map_err(StartError::io("start the server through /bin/sh"))
    }

    fn read_pid(mut command: Command) -> std::io::Result<Self> {
        let mut shell = command.spawn()?;
        let pipe = shell.stdin.take();
        let output = shell.stdout.take().expect("standard output is a pipe");

        let mut line = String::new();
        BufReader::new(output).read_line(&mut line)?;
        let pid = line.trim().parse().map_err(|_| {
            std::io::Error::other(format!("the shell printed {line:?} instead of the server's PID"))
        })?;
        Ok(Self { shell, pipe, pid: Pid::from_raw(pid) })
    }

    pub(crate) fn pid(&self) -> u32 {
        self.pid.as_raw().cast_unsigned()
    }

    /// Returns the exit status and dismisses the watchdog, or returns `None` while the server runs.
    pub(crate) fn ended(&mut self) -> Option<ExitStatus> {
        let status = self.shell.try_wait().ok().flatten()?;
        if let Some(mut pipe) = self.pipe.take() {
            // Fails only if the watchdog was killed, in which case there is nothing to do.
            let _ = pipe.write_all(b"done\n");
        }
        Some(status)
    }

    /// Tells the running server to stop.
    pub(crate) fn signal(&self, shutdown: Shutdown) {
        let signal = match shutdown {
            Shutdown::Fast => Signal::SIGINT,
            Shutdown::Immediate => Signal::SIGQUIT,
            Shutdown::Kill => Signal::SIGKILL,
        };
        // Fails only if the server has just exited.
        let _ = kill(self.pid, signal);
    }
}
