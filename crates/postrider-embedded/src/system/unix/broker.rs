//! Runs a broker in a process group that dies with this process.

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::process::{Child, Command};

/// Forks a watchdog, then execs the broker. The watchdog kills the process group when its pipe
/// closes, which happens when this process exits. dash accepts `--` only after `-s`.
const WATCHDOG: &str =
    r#"exec 3<&0; { read -r _; kill -s KILL -- "-$$"; } <&3 & exec "$@" 3<&- </dev/null"#;

/// Returns a command that runs its arguments until its standard input closes.
pub(crate) fn broker_shell() -> std::io::Result<Command> {
    let mut command = Command::new("/bin/sh");
    command.args(["-c", WATCHDOG, "sh"]).process_group(0);
    Ok(command)
}

/// Kills a broker and its child processes.
pub(crate) fn kill_broker(broker: &Child) {
    if let Some(group) = broker.id().and_then(|id| i32::try_from(id).ok()) {
        // Fails only if the group is already empty.
        let _ = killpg(Pid::from_raw(group), Signal::SIGKILL);
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};

    #[test]
    fn the_watchdog_kills_the_broker_when_its_pipe_closes() {
        let mut shell = std::process::Command::new("/bin/sh");
        shell.args(["-c", super::WATCHDOG, "sh", "sleep", "60"]).process_group(0);
        // Waiting closes the pipe.
        let status = shell.stdin(std::process::Stdio::piped()).spawn().unwrap().wait().unwrap();
        assert_eq!(status.signal(), Some(9));
    }
}
