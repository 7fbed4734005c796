//! Locations, permissions and processes on Linux and macOS.

mod account;
mod broker;
mod process;

use crate::versioned::versioned;
pub(crate) use account::Account;
pub(crate) use broker::{broker_shell, kill_broker};
pub(crate) use process::ServerProcess;

use postrider_system::is_root;
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Output};

/// Whether a process outlives a killed owner to delete its temporary data.
pub(crate) const HAS_WATCHDOG: bool = true;

/// The factor for the timeouts of a start.
pub(crate) const START_TIME_FACTOR: u32 = 1;

/// The words in the server's log when its port is taken.
pub(crate) const PORT_TAKEN: &str = "Address already in use";

/// The names for [`install_locations`] in an error.
pub(crate) const INSTALLERS: &str = "Debian, Fedora, Alpine, Homebrew and Postgres.app";

/// Returns the directories in which each installer has put PostgreSQL's programs, best first.
pub(crate) fn install_locations() -> Vec<(&'static str, Vec<PathBuf>)> {
    vec![
        ("Debian, Ubuntu", versioned("/usr/lib/postgresql", "", "bin")),
        ("Fedora, RHEL", versioned("/usr", "pgsql-", "bin")),
        ("Alpine", versioned("/usr/libexec", "postgresql", "")),
        ("built from source", existing("/usr/local/pgsql/bin")),
        ("Homebrew", versioned("/opt/homebrew/opt", "postgresql", "bin")),
        ("Homebrew", versioned("/usr/local/opt", "postgresql", "bin")),
        ("Postgres.app", versioned("/Applications/Postgres.app/Contents/Versions", "", "bin")),
        ("the macOS installer", versioned("/Library/PostgreSQL", "", "bin")),
        ("MacPorts", versioned("/opt/local/lib", "postgresql", "bin")),
    ]
}

fn existing(directory: &str) -> Vec<PathBuf> {
    Some(PathBuf::from(directory)).filter(|path| path.is_dir()).into_iter().collect()
}

/// Returns the directory for caches. For root it is outside the home directory, which the server's
/// account cannot enter.
pub(crate) fn cache_home() -> Option<PathBuf> {
    if is_root() {
        return Some(PathBuf::from("/var/cache"));
    }
    let configured = std::env::var_os("XDG_CACHE_HOME").filter(|path| !path.is_empty());
    configured.map(PathBuf::from).or_else(|| Some(std::env::home_dir()?.join(".cache")))
}

/// Follows the symbolic links in `path`.
pub(crate) fn resolve(path: &Path) -> io::Result<PathBuf> {
    path.canonicalize()
}

/// Returns a command that runs one of PostgreSQL's programs.
pub(crate) fn command(program: &Path) -> Command {
    Command::new(program)
}

/// Runs `command` to its end.
pub(crate) fn output(mut command: Command) -> io::Result<Output> {
    command.output()
}

/// Returns `path` as it is, because PostgreSQL understands every path.
pub(crate) fn argument(path: &Path) -> PathBuf {
    path.to_owned()
}

/// Has no advice, because PostgreSQL understands every path.
pub(crate) fn path_hint(_path: &Path) -> Option<String> {
    None
}

/// Has no advice, because the dynamic loader prints why a program cannot start.
pub(crate) fn exit_hint(_status: ExitStatus) -> Option<&'static str> {
    None
}

/// Renames or deletes at once, because open files are no obstacle.
pub(crate) fn when_closed(change: impl Fn() -> io::Result<()>) -> io::Result<()> {
    change()
}

/// Lets every account read `path`, and run or enter it if its owner can.
pub(crate) fn make_public(path: &Path) -> io::Result<()> {
    let mode = if fs::metadata(path)?.mode() & 0o100 == 0 { 0o644 } else { 0o755 };
    fs::set_permissions(path, Permissions::from_mode(mode))
}

/// Returns whether `path` belongs to root or to the owner of `program`.
pub(crate) fn is_trusted(path: &Path, program: &Path) -> bool {
    let owner = |path: &Path| fs::symlink_metadata(path).map(|metadata| metadata.uid()).ok();
    [Some(0), owner(program)].contains(&owner(path))
}

/// Returns whether the server's account can reach the program `server`.
pub(crate) fn can_run_in_place(server: &Path) -> bool {
    !is_root() || is_public(server)
}

/// Returns whether every account can run `program`.
pub(crate) fn is_public(program: &Path) -> bool {
    let is_open = |path: &Path| fs::metadata(path).is_ok_and(|file| file.mode() & 0o001 != 0);
    program.canonicalize().is_ok_and(|program| program.ancestors().all(is_open))
}

/// Creates the links that the dynamic loader looks for.
pub(crate) fn link_libraries(directory: &Path) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let file = entry?.file_name();
        for name in file.to_str().and_then(shorter_names).unwrap_or_default() {
            let link = directory.join(name);
            if !link.exists() {
                symlink(&file, link)?;
            }
        }
    }
    Ok(())
}

/// Returns `libpq.so.5` for `libpq.so.5.18`, and `libz.1.dylib` and `libz.dylib` for
/// `libz.1.3.dylib`.
fn shorter_names(library: &str) -> Option<Vec<String>> {
    if let Some((name, version)) = library.split_once(".so.") {
        let (major, _) = version.split_once('.')?;
        return Some(vec![format!("{name}.so.{major}")]);
    }

    let mut parts = library.strip_suffix(".dylib")?.split('.');
    let name = parts.next()?;
    let major = parts.next()?;
    Some(vec![format!("{name}.{major}.dylib"), format!("{name}.dylib")])
}
