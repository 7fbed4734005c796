//! This process, its parent and its children.

use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::process::{Command, ExitCode, ExitStatus};

use nix::errno::Errno;
use nix::sys::signal::{self, Signal};
use nix::unistd::{Pid, getppid};

/// Runs a program's main function, with limits that suit a server.
pub fn run_main(main: impl FnOnce() -> ExitCode + Send) -> ExitCode {
    #[cfg(target_os = "macos")]
    allow_more_open_files();
    main()
}

/// Raises the limit of 256 open files, which a few hundred webhooks at once would exhaust.
#[cfg(target_os = "macos")]
fn allow_more_open_files() {
    use nix::sys::resource::{Resource, getrlimit, setrlimit};

    /// The highest limit that every version of macOS accepts.
    const OPEN_MAX: u64 = 10_240;

    if let Ok((soft, hard)) = getrlimit(Resource::RLIMIT_NOFILE)
        && soft < OPEN_MAX
    {
        let _ = setrlimit(Resource::RLIMIT_NOFILE, hard.min(OPEN_MAX), hard);
    }
}

/// Gives a child its own process group, which Ctrl-C in the terminal does not reach.
pub fn shield_from_ctrl_c(command: &mut Command) {
    command.process_group(0);
}

/// Ends a process at once, unless it has just ended.
pub fn kill(id: u32) {
    let _ = signal::kill(Pid::from_raw(id.cast_signed()), Signal::SIGKILL);
}

/// Whether a process runs. Without `/proc`, one that has exited counts until its parent reaps it.
#[must_use]
pub fn is_running(id: u32) -> bool {
    // Zero and negative ids would name groups of processes.
    let Ok(id @ 1..) = i32::try_from(id) else { return false };

    if let Ok(stat) = std::fs::read_to_string(format!("/proc/{id}/stat")) {
        // The state follows the parenthesized program name, which may itself contain parentheses.
        let state = stat.rsplit(')').next().unwrap_or_default().trim_start();
        return !state.starts_with(['Z', 'X']);
    }

    // No signal is sent. A refusal shows that the process is another user's.
    matches!(signal::kill(Pid::from_raw(id), None), Ok(()) | Err(Errno::EPERM))
}

/// Returns the signal that ended a process.
#[must_use]
pub fn exit_signal(status: ExitStatus) -> Option<i32> {
    status.signal()
}

/// The process that started this one.
#[derive(Debug, Clone)]
pub struct Parent(Pid);

impl Parent {
    /// Finds the parent. Call this early: an exit before it goes unnoticed.
    #[must_use]
    pub fn find() -> Self {
        Self(getppid())
    }

    /// Whether the parent has exited, which gives this process another one.
    #[must_use]
    pub fn has_exited(&self) -> bool {
        getppid() != self.0
    }

    /// Ends the parent at once.
    pub fn kill(&self) {
        let _ = signal::kill(self.0, Signal::SIGKILL);
    }
}
