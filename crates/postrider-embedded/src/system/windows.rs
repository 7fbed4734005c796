//! Locations, permissions and processes on Windows.

mod account;
mod process;

use crate::versioned::versioned;
pub(crate) use account::Account;
pub(crate) use postrider_system::is_trusted;
pub(crate) use process::ServerProcess;

use std::io;
use std::os::windows::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Output, Stdio};
use std::time::{Duration, Instant};
use windows_sys::Win32::Foundation::{
    ERROR_ACCESS_DENIED, ERROR_DIR_NOT_EMPTY, ERROR_SHARING_VIOLATION, STATUS_DLL_NOT_FOUND,
};
use windows_sys::Win32::System::Threading::CREATE_NO_WINDOW;

/// Whether a process outlives a killed owner to delete its temporary data. None would: test runners
/// and `taskkill /T` kill a process with all its descendants.
pub(crate) const HAS_WATCHDOG: bool = false;

/// The factor for the timeouts of a start. Each connection loads a new process, and a killed owner
/// leaves a crash recovery, which opens every file.
pub(crate) const START_TIME_FACTOR: u32 = 4;

/// The words in the server's log when its port is taken or reserved. The reason that follows them
/// is in the system's language.
pub(crate) const PORT_TAKEN: &str = "could not bind IPv4 address";

/// The names for [`install_locations`] in an error.
pub(crate) const INSTALLERS: &str = "the Windows installer and Scoop";

/// How long to wait for other processes to close a file, and how often to look.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);
const CLOSE_PAUSE: Duration = Duration::from_millis(50);

/// Returns the directories in which each installer has put PostgreSQL's programs, best first.
/// WinGet and Chocolatey run the Windows installer.
pub(crate) fn install_locations() -> Vec<(&'static str, Vec<PathBuf>)> {
    let installer =
        variable("ProgramFiles").map(|path| versioned(path.join("PostgreSQL"), "", "bin"));
    let scoop = variable("SCOOP").or_else(|| Some(std::env::home_dir()?.join("scoop")));
    let scoop = scoop.map(|path| versioned(path.join("apps"), "postgresql", r"current\bin"));
    vec![
        ("the Windows installer", installer.unwrap_or_default()),
        ("Scoop", scoop.unwrap_or_default()),
    ]
}

/// Returns the directory for caches.
pub(crate) fn cache_home() -> Option<PathBuf> {
    variable("LOCALAPPDATA").or_else(|| Some(std::env::home_dir()?.join(r"AppData\Local")))
}

fn variable(name: &str) -> Option<PathBuf> {
    std::env::var_os(name).filter(|path| !path.is_empty()).map(PathBuf::from)
}

/// Follows the symbolic links in `path`.
pub(crate) fn resolve(path: &Path) -> io::Result<PathBuf> {
    dunce::canonicalize(path)
}

/// Returns a command that runs one of PostgreSQL's programs, without a window.
pub(crate) fn command(program: &Path) -> Command {
    postrider_system::suppress_error_dialogs();

    let mut command = Command::new(argument(program));
    command.creation_flags(CREATE_NO_WINDOW);
    command
}

/// Runs `command` to its end, on one of the runtime's blocking threads. It dies with this process,
/// because its open files would obstruct the next start.
pub(crate) fn output(mut command: Command) -> io::Result<Output> {
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let (child, _tree) = postrider_system::ProcessTree::spawn(&mut command.into())?;
    tokio::runtime::Handle::current().block_on(child.wait_with_output())
}

/// Returns an existing `path` in ASCII, if its volume keeps short names. PostgreSQL reads paths in
/// the system's code page, which lacks most characters, and `initdb` takes its own path for UTF-8.
pub(crate) fn argument(path: &Path) -> PathBuf {
    let path = std::path::absolute(dunce::simplified(path)).unwrap_or_else(|_| path.to_owned());
    if path.as_os_str().is_ascii() {
        return path;
    }

    postrider_system::short_path(&path).unwrap_or(path)
}

/// Returns advice if `path` may be why one of PostgreSQL's programs failed.
pub(crate) fn path_hint(path: &Path) -> Option<String> {
    let advice = "use a directory whose path has only ASCII characters";
    (!argument(path).as_os_str().is_ascii()).then(|| {
        format!("\nPostgreSQL may be unable to read the path {}: {advice}.", path.display())
    })
}

/// Returns advice for a program that Windows could not load, which prints nothing.
pub(crate) fn exit_hint(status: ExitStatus) -> Option<&'static str> {
    (status.code() == Some(STATUS_DLL_NOT_FOUND)).then_some(
        "a DLL is missing; most builds need `winget install Microsoft.VCRedist.2015+.x64`",
    )
}

/// Repeats a rename or a deletion while a file is open, as in a virus scanner or an exiting server.
pub(crate) fn when_closed(change: impl Fn() -> io::Result<()>) -> io::Result<()> {
    let is_open = |error: &io::Error| {
        let code = error.raw_os_error().map(i32::cast_unsigned);
        matches!(code, Some(ERROR_ACCESS_DENIED | ERROR_SHARING_VIOLATION | ERROR_DIR_NOT_EMPTY))
    };

    let deadline = Instant::now() + CLOSE_TIMEOUT;
    loop {
        match change() {
            Err(error) if is_open(&error) && Instant::now() < deadline => {
                std::thread::sleep(CLOSE_PAUSE);
            }
            other => return other,
        }
    }
}

/// Does nothing, because the server runs as the user of this process.
pub(crate) fn make_public(_path: &Path) -> io::Result<()> {
    Ok(())
}

/// Returns whether the program `server` can read its own path, and may read its file without an
/// administrator's rights.
pub(crate) fn can_run_in_place(server: &Path) -> bool {
    argument(server).as_os_str().is_ascii() && postrider_system::is_readable_when_restricted(server)
}

/// Does nothing, because DLLs are found by their own names.
pub(crate) fn link_libraries(_directory: &Path) -> io::Result<()> {
    Ok(())
}

/// Refuses, because the brokers are started through a POSIX shell.
pub(crate) fn broker_shell() -> io::Result<tokio::process::Command> {
    let reason = "private brokers need Linux or macOS; on Windows, run this in WSL";
    Err(io::Error::new(io::ErrorKind::Unsupported, reason))
}

/// Does nothing, because no broker can have started.
pub(crate) fn kill_broker(_broker: &tokio::process::Child) {}
