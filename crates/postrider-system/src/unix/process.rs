//! This process, its parent and its children.

use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::process::{Command, ExitCode, ExitStatus};

use nix::errno::Errno;
use nix::sys::signal::{self, Signal};
use nix::unistd::{Pid, getpgid, getppid};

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

    /// Whether the parent is a container's first process, which nothing in the container can kill.
    #[must_use]
    pub fn is_first_process(&self) -> bool {
        self.0.as_raw() == 1
    }

    /// Ends the parent at once. On Linux, so do the programs that it has started in its process
    /// group since it started this one.
    pub fn kill(&self) {
        // They are found first, because the parent's end gives them another.
        let programs = descendants(self.0);
        for process in [self.0].into_iter().chain(programs) {
            let _ = signal::kill(process, Signal::SIGKILL);
        }
    }
}

/// Returns a process's parent, and its start in clock ticks. Needs `/proc`.
fn parent_and_start(process: Pid) -> Option<(Pid, u64)> {
    let status = std::fs::read_to_string(format!("/proc/{process}/stat")).ok()?;
    // The fields follow the program's name, which may have spaces.
    let fields = Vec::from_iter(status.rsplit_once(')')?.1.split_whitespace());
    Some((Pid::from_raw(fields.get(1)?.parse().ok()?), fields.get(19)?.parse().ok()?))
}

/// Lists the descendants of a process that are in its group, and not older than this process. An
/// older one is a helper of the application, such as a proxy, and no handler has started it.
fn descendants(ancestor: Pid) -> Vec<Pid> {
    let Some((_, own_start)) = parent_and_start(Pid::this()) else { return Vec::new() };
    let group = getpgid(Some(ancestor)).ok();

    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    let members = entries.filter_map(|entry| {
        let process = Pid::from_raw(entry.file_name().to_str()?.parse().ok()?);
        let (parent, start) = parent_and_start(process)?;

        let is_in_group = process != Pid::this() && getpgid(Some(process)).ok() == group;
        (is_in_group && start >= own_start).then_some((process, parent))
    });
    let mut members = Vec::from_iter(members);

    let mut found = Vec::new();
    let is_child = |found: &[Pid], parent| parent == ancestor || found.contains(&parent);
    while let Some(index) = members.iter().position(|(_, parent)| is_child(&found, *parent)) {
        found.push(members.swap_remove(index).0);
    }
    found
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::io::{BufRead as _, BufReader, Read as _};
    use std::process::Stdio;

    use super::*;

    #[test]
    fn a_killed_parent_takes_its_programs_along() {
        let script = "(sleep 600 & echo started; wait) & wait";
        let mut shell = Command::new("sh");
        shell.args(["-c", script]).stdout(Stdio::piped()).process_group(0);
        let mut shell = shell.spawn().unwrap();
        let mut output = BufReader::new(shell.stdout.take().unwrap());
        output.read_line(&mut String::new()).unwrap();

        let parent = Pid::from_raw(shell.id().cast_signed());
        assert_eq!(descendants(parent).len(), 2);
        Parent(parent).kill();

        // The output ends only when all three have.
        assert_eq!(output.read_to_end(&mut Vec::new()).unwrap(), 0);
        assert_eq!(shell.wait().unwrap().signal(), Some(9));
    }
}
