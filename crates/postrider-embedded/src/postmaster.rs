//! Runs the server's main process, the postmaster, under a watchdog.
//!
//! A small shell script (`watchdog.sh`) starts the postmaster and reads from a pipe whose other end
//! we hold. If this process exits for any reason, including SIGKILL, the script sees EOF, stops the
//! server and deletes temporary data. This needs no unsafe or OS-specific code.

use crate::directory::Directory;
use crate::initdb::prepare;
use crate::{Binaries, StartError};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{Child, ChildStdin, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

/// The script that starts and supervises the server.
const WATCHDOG: &str = include_str!("watchdog.sh");

/// How often to check whether the server has exited.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// A signal, and how long to wait for its effect before the next one.
pub(crate) type Step = (Signal, Duration);

/// Closes sessions and flushes to disk, then escalates if the server does not exit.
pub(crate) const STOP_CLEANLY: [Step; 3] = [
    (Signal::SIGINT, Duration::from_secs(10)),
    (Signal::SIGQUIT, Duration::from_secs(5)),
    (Signal::SIGKILL, Duration::from_secs(5)),
];

/// Stops without flushing, for data that will be deleted.
pub(crate) const STOP_IMMEDIATELY: [Step; 2] =
    [(Signal::SIGQUIT, Duration::from_secs(3)), (Signal::SIGKILL, Duration::from_secs(3))];

/// Stops cleanly with shorter timeouts, for persistent data when the caller cannot wait long.
pub(crate) const STOP_SOON: [Step; 3] = [
    (Signal::SIGINT, Duration::from_secs(5)),
    (Signal::SIGQUIT, Duration::from_secs(2)),
    (Signal::SIGKILL, Duration::from_secs(3)),
];

/// A running server.
#[derive(Debug)]
pub(crate) struct Postmaster {
    /// Exits when the server does, with the same status.
    shell: Child,
    /// The watchdog's stdin. `None` once the watchdog has been notified that the server exited.
    pipe: Option<ChildStdin>,
    pid: Pid,
}

impl Postmaster {
    /// Starts the server without waiting for it to be ready.
    pub(crate) fn spawn(
        directory: &Directory,
        binaries: &Binaries,
        port: u16,
        settings: &BTreeMap<String, String>,
    ) -> Result<Self, StartError> {
        let (temp_dir, stop_signal) = if directory.is_temporary() {
            (directory.path().as_os_str(), "QUIT")
        } else {
            ("".as_ref(), "INT")
        };

        let mut command = Command::new("/bin/sh");
        command.args(["-c", WATCHDOG, "postrider-watchdog"]).arg(temp_dir).arg(stop_signal);
        command.arg(directory.log()).arg(binaries.postgres()).arg("-D").arg(directory.data());
        command.arg("-p").arg(port.to_string());

        // Loopback only, and no Unix socket, whose path might exceed the system limit.
        for (name, value) in [("listen_addresses", "127.0.0.1"), ("unix_socket_directories", "")] {
            command.arg("-c").arg(format!("{name}={value}"));
        }
        for (name, value) in settings {
            command.arg("-c").arg(format!("{name}={value}"));
        }

        prepare(&mut command, directory);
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

    /// Sends a signal to the server, if it still runs.
    pub(crate) fn signal(&mut self, signal: Signal) {
        if self.ended().is_none() {
            // Fails only if the server has just exited.
            let _ = kill(self.pid, signal);
        }
    }

    /// Stops the server, blocking until it exits or the last step times out. Returns whether it
    /// exited.
    pub(crate) fn stop(&mut self, steps: &[Step]) -> bool {
        steps.iter().any(|&(signal, timeout)| {
            self.signal(signal);
            let deadline = Instant::now() + timeout;
            while self.ended().is_none() && Instant::now() < deadline {
                std::thread::sleep(POLL_INTERVAL);
            }
            self.ended().is_some()
        })
    }
}
