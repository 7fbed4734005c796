//! Supervises one child process: reads its log, signals it, and tells how it ended.
//!
//! Threads do the waiting, so a process does not depend on the runtime that started it.

use std::collections::VecDeque;
use std::io::{self, BufRead as _, BufReader};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::process::{ChildStdin, ChildStdout};
use tokio::sync::{mpsc, watch};

/// How many trailing lines of a log are kept.
const LAST_LINES: usize = 8;
/// How many lines may wait for the reader of [`Pipes::log`]. Beyond that, the process blocks when
/// it logs.
const LOG_LINES_MAX: usize = 1024;
/// How long to wait for the end of a log, which a child of the process may keep open.
const LOG_WAIT: Duration = Duration::from_secs(1);

/// A child process, which is killed when this is dropped.
#[derive(Debug)]
pub struct Process {
    pid: u32,
    status: watch::Receiver<Option<ExitStatus>>,
    last_lines: watch::Receiver<VecDeque<String>>,
    is_exit_expected: AtomicBool,
}

/// The standard streams of a [`Process`]. Dropping `input` closes it.
#[derive(Debug)]
pub struct Pipes {
    /// Standard input.
    pub input: ChildStdin,
    /// Standard output.
    pub output: ChildStdout,
    /// The lines of standard error. Read them, or drop this.
    pub log: mpsc::Receiver<String>,
}

/// How a process ended.
#[derive(Debug, Clone)]
pub struct Exit {
    /// Its exit code or signal.
    pub status: ExitStatus,
    /// Whether it had been told to terminate, or was killed.
    pub is_expected: bool,
    /// The last lines of its log.
    pub last_lines: String,
}

impl Process {
    /// Starts `command` with pipes for its standard streams.
    ///
    /// # Errors
    /// When the program cannot be started.
    pub fn start(command: &mut Command) -> io::Result<(Self, Pipes)> {
        let piped = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = piped.spawn()?;
        let streams = child.stdin.take().zip(child.stdout.take()).zip(child.stderr.take());
        let ((input, output), errors) = streams.ok_or(io::ErrorKind::BrokenPipe)?;

        let (ended, status) = watch::channel(None);
        let (lines, log) = mpsc::channel(LOG_LINES_MAX);
        let (kept, last_lines) = watch::channel(VecDeque::new());
        let this =
            Self { pid: child.id(), status, last_lines, is_exit_expected: AtomicBool::new(false) };

        std::thread::spawn(move || ended.send(Some(child.wait().unwrap_or_default())));
        std::thread::spawn(move || {
            for line in BufReader::new(errors).split(b'\n').map_while(Result::ok) {
                let line = String::from_utf8_lossy(&line).into_owned();
                kept.send_modify(|kept| {
                    kept.drain(..kept.len().saturating_sub(LAST_LINES - 1));
                    kept.push_back(line.clone());
                });
                let _ = lines.blocking_send(line);
            }
        });

        let input = ChildStdin::from_std(input)?;
        let output = ChildStdout::from_std(output)?;
        Ok((this, Pipes { input, output, log }))
    }

    /// The process id that it was started with.
    #[must_use]
    pub fn pid(&self) -> u32 {
        self.pid
    }

    /// Whether it has not ended yet.
    #[must_use]
    pub fn is_running(&self) -> bool {
        self.status.borrow().is_none()
    }

    /// Sends a signal, unless the process has ended.
    #[cfg(unix)]
    pub fn signal(&self, signal: crate::Signal) {
        use nix::sys::signal::{Signal, kill};
        use nix::unistd::Pid;

        if self.is_running() {
            let ends = matches!(signal, Signal::SIGKILL | Signal::SIGTERM);
            self.is_exit_expected.fetch_or(ends, Ordering::Relaxed);
            // Fails only if the process has just ended.
            let _ = kill(Pid::from_raw(self.pid.cast_signed()), signal);
        }
    }

    /// Waits until the process has ended.
    pub async fn exit(&self) -> Exit {
        let status = self.status.clone().wait_for(Option::is_some).await.map(|status| *status);
        let mut lines = self.last_lines.clone();
        let _ =
            tokio::time::timeout(LOG_WAIT, async { lines.wait_for(|_| false).await.is_ok() }).await;

        let last_lines = Vec::from(lines.borrow().clone()).join("\n");
        let is_expected = self.is_exit_expected.load(Ordering::Relaxed);
        Exit { status: status.ok().flatten().unwrap_or_default(), is_expected, last_lines }
    }

    /// Kills the process, and waits until it has ended.
    pub async fn kill(&self) -> Exit {
        self.start_kill();
        self.exit().await
    }

    /// Waits up to `limit` for the process to end, and otherwise kills it. Returns whether it ended
    /// in time.
    pub async fn ends_within(&self, limit: Duration) -> bool {
        let is_in_time = tokio::time::timeout(limit, self.exit()).await.is_ok();
        self.kill().await;
        is_in_time
    }

    fn start_kill(&self) {
        if self.is_running() {
            self.is_exit_expected.store(true, Ordering::Relaxed);
            postrider_system::kill(self.pid);
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.start_kill();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str) -> (Process, Pipes) {
        Process::start(Command::new("sh").args(["-c", script])).expect("there is a shell")
    }

    #[tokio::test]
    async fn an_exit_has_its_code_and_the_end_of_the_log_although_nobody_reads_that() {
        let (process, _) = shell("seq 5000 >&2; exit 3");
        let exit = process.exit().await;
        assert_eq!((exit.status.code(), exit.is_expected), (Some(3), false));
        assert!(exit.last_lines.starts_with("4993\n") && exit.last_lines.ends_with("\n5000"));
    }

    #[tokio::test]
    async fn a_process_that_does_not_end_in_time_is_killed() {
        let (process, _pipes) = shell("read line");
        assert!(!process.ends_within(Duration::ZERO).await);
        let exit = process.exit().await;
        assert_eq!(
            (exit.status.code(), exit.is_expected, process.is_running()),
            (None, true, false)
        );
    }
}
