//! Runs commands without leaving processes behind.
//!
//! Each command runs in its own process group. On Ctrl-C or SIGTERM the whole group is killed,
//! including test binaries, and the task then stops the services it started.

use anyhow::{Context as _, bail};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use postrider_embedded::broker_places;
use std::ffi::OsStr;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio::signal::unix::{SignalKind, signal};

/// How long a command may take to exit after SIGTERM.
const GRACE_PERIOD: Duration = Duration::from_secs(5);

/// How much of a command is printed. Some name hundreds of tests.
const SHOWN_CHARACTERS_MAX: usize = 240;

/// The shell's exit code for an interrupted process.
const INTERRUPTED: u8 = 130;

/// Prefixes of the variables that cargo sets to describe the running package.
const PACKAGE_VARIABLES: [&[u8]; 2] = [b"CARGO_PKG_", b"CARGO_MANIFEST_"];

/// A command failed and has printed its own diagnostics.
#[derive(Debug)]
pub(crate) struct Failed {
    /// Empty if the failure has already been reported.
    message: String,
    /// The exit code to pass through.
    pub(crate) code: u8,
}

impl Failed {
    /// Reduces an already reported error to its exit code.
    pub(crate) fn reported(error: &anyhow::Error) -> anyhow::Error {
        let code = error.downcast_ref::<Self>().map_or(1, |failed| failed.code);
        Self { message: String::new(), code }.into()
    }

    /// Returns whether the error is an interruption by a signal.
    pub(crate) fn is_interrupt(error: &anyhow::Error) -> bool {
        error.downcast_ref::<Self>().is_some_and(|failed| failed.code == INTERRUPTED)
    }
}

impl std::fmt::Display for Failed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for Failed {}

/// Returns the directories searched for programs. The installed tools precede `PATH`, so that they
/// replace programs that are too old.
pub(crate) fn search_path() -> Vec<PathBuf> {
    let mut directories = broker_places();
    directories.sort_by_key(|directory| !directory.ends_with("target/ci-tools/bin"));
    directories
}

/// Creates a command whose `PATH` includes the installed tools.
pub(crate) fn command(program: impl AsRef<OsStr>, arguments: &[&str]) -> Command {
    let mut command = Command::new(program);
    command.args(arguments);
    // Joining fails if a directory name contains a colon; `PATH` is then inherited.
    if let Ok(path) = std::env::join_paths(search_path()) {
        command.env("PATH", path);
    }
    command
}

/// Creates a command for the cargo that started this process.
pub(crate) fn cargo<'a>(arguments: impl IntoIterator<Item = &'a str>) -> Command {
    let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
    let mut command = command(cargo, &arguments.into_iter().collect::<Vec<_>>());
    remove_package_variables(&mut command);
    command
}

/// Removes the variables with which `cargo run` describes xtask. Some dependencies are rebuilt when
/// those change, along with everything that depends on them.
pub(crate) fn remove_package_variables(command: &mut Command) {
    for (name, _) in std::env::vars_os() {
        if PACKAGE_VARIABLES.iter().any(|start| name.as_encoded_bytes().starts_with(start)) {
            command.env_remove(name);
        }
    }
}

/// Prints a heading that stands out from command output.
pub(crate) fn announce(step: &str) {
    eprintln!("\n==> {step}");
}

/// Announces a command and runs it to completion.
///
/// # Errors
///
/// [`Failed`] when it does not succeed or is interrupted.
pub(crate) async fn run(command: Command) -> anyhow::Result<()> {
    let shown = show(&command);
    announce(&shown);
    succeeded(&shown, run_quietly(command).await?)
}

/// Announces and runs a command, passing each line of its standard output to `read`.
///
/// # Errors
///
/// [`Failed`] if the command fails or is interrupted.
pub(crate) async fn run_and_read(
    command: Command,
    mut read: impl FnMut(&str),
) -> anyhow::Result<()> {
    let shown = show(&command);
    announce(&shown);

    let status = run_until(command, |line| {
        read(line);
        false
    });
    succeeded(&shown, status.await?)
}

/// Runs a command without announcing it, and kills it at the first line of its standard output for
/// which `is_enough` returns true.
///
/// # Errors
///
/// [`Failed`] if the command is interrupted.
pub(crate) async fn run_until(
    mut command: Command,
    mut is_enough: impl FnMut(&str) -> bool,
) -> anyhow::Result<ExitStatus> {
    command.stdout(Stdio::piped());
    run_with(command, async |child| {
        let output = child.stdout.take().context("the command's output is not piped")?;
        let mut lines = BufReader::new(output).lines();
        while let Some(line) = lines.next_line().await? {
            if is_enough(&line) {
                kill_group(child).await;
                break;
            }
        }
        Ok(child.wait().await?)
    })
    .await
}

/// Runs a command and returns its standard output.
///
/// # Errors
///
/// If the command cannot be run or fails. The error includes its standard error.
pub(crate) async fn output(command: &mut Command) -> anyhow::Result<String> {
    let program = command.as_std().get_program().to_string_lossy().into_owned();
    let output = command.output().await.with_context(|| format!("cannot run `{program}`"))?;
    if !output.status.success() {
        bail!("`{program}` failed: {}", String::from_utf8_lossy(&output.stderr));
    }
    Ok(String::from_utf8(output.stdout)?)
}

/// Converts an unsuccessful exit status into an error.
fn succeeded(shown: &str, status: ExitStatus) -> anyhow::Result<()> {
    if status.success() {
        return Ok(());
    }
    let code = status.code().and_then(|code| u8::try_from(code).ok()).unwrap_or(1);
    Err(Failed { message: format!("`{shown}` failed ({status})"), code }.into())
}

/// Runs a command to completion without announcing it.
///
/// # Errors
///
/// [`Failed`] if the command is interrupted. An unsuccessful exit is returned as the status.
pub(crate) async fn run_quietly(command: Command) -> anyhow::Result<ExitStatus> {
    run_with(command, async |child| Ok(child.wait().await?)).await
}

/// Starts a command and awaits `wait`, killing the command on an interrupt.
async fn run_with(
    mut command: Command,
    wait: impl AsyncFnOnce(&mut Child) -> anyhow::Result<ExitStatus>,
) -> anyhow::Result<ExitStatus> {
    let shown = command.as_std().get_program().display().to_string();
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;

    command.process_group(0).stdin(Stdio::null()).kill_on_drop(true);
    let mut child = command.spawn().with_context(|| format!("cannot run `{shown}`"))?;

    tokio::select! {
        status = wait(&mut child) => return status,
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
    }

    kill_group(&mut child).await;
    Err(Failed { message: format!("`{shown}` was interrupted"), code: INTERRUPTED }.into())
}

/// Terminates a command and all its children.
async fn kill_group(child: &mut Child) {
    let Some(group) = child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw) else {
        return;
    };

    // Signalling fails only if the group is already empty, which is the goal.
    let _ = killpg(group, Signal::SIGTERM);
    let _ = tokio::time::timeout(GRACE_PERIOD, child.wait()).await;
    let _ = killpg(group, Signal::SIGKILL);
    let _ = child.wait().await;
}

/// Formats a command as it would be typed, without the end of a very long one.
fn show(command: &Command) -> String {
    let command = command.as_std();
    let program = std::path::Path::new(command.get_program());
    let program = program.file_name().unwrap_or(program.as_os_str());
    let words = std::iter::once(program).chain(command.get_args());
    let typed = words.map(OsStr::to_string_lossy).collect::<Vec<_>>().join(" ");

    match typed.char_indices().nth(SHOWN_CHARACTERS_MAX) {
        Some((end, _)) => format!("{} …", &typed[..end]),
        None => typed,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shell(script: &str) -> Command {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        command
    }

    #[test]
    fn installed_tools_precede_those_of_the_system() {
        assert!(search_path()[0].join("python3").ends_with(crate::setup::PYTHON));
    }

    #[tokio::test]
    async fn the_exit_code_of_a_command_is_passed_through() {
        let error = run(shell("exit 7")).await.unwrap_err();
        assert_eq!(error.downcast_ref::<Failed>().unwrap().code, 7);
        assert!(error.to_string().contains("`sh -c exit 7` failed"), "{error}");
    }

    #[tokio::test]
    async fn ending_a_command_ends_its_children_too() {
        let mut command = shell("sleep 1000 & echo $!; wait");
        command.process_group(0).stdout(Stdio::piped());
        let mut child = command.spawn().unwrap();

        let mut line = String::new();
        let output = tokio::process::ChildStdout::into_owned_fd(child.stdout.take().unwrap());
        let mut output = std::io::BufReader::new(std::fs::File::from(output.unwrap()));
        std::io::BufRead::read_line(&mut output, &mut line).unwrap();

        kill_group(&mut child).await;
        // The read reaches EOF only once no process holds the write end.
        assert_eq!(std::io::Read::read_to_string(&mut output, &mut line).unwrap(), 0);
    }
}
