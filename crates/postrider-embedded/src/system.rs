//! Everything that differs between Unix and Windows. Both modules offer the same items.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(unix)]
pub(crate) use unix::*;
#[cfg(windows)]
pub(crate) use windows::*;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A way to stop a server.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Shutdown {
    /// Closes the sessions and flushes to disk.
    Fast,
    /// Exits without flushing, so the next start needs crash recovery.
    Immediate,
    /// Ends the process without its help.
    Kill,
}

/// How to start a server.
pub(crate) struct ServerCommand<'a> {
    /// The directory of PostgreSQL's programs.
    pub(crate) programs: &'a Path,
    /// The arguments of `postgres`.
    pub(crate) arguments: &'a [OsString],
    /// The file that gets the server's output.
    pub(crate) log: &'a Path,
    /// The directory that the watchdog deletes after the server has stopped.
    #[cfg_attr(windows, expect(dead_code, reason = "Windows has no watchdog"))]
    pub(crate) temporary: Option<&'a Path>,
    /// Sets the account, the working directory and the environment of the process.
    pub(crate) prepare: &'a dyn Fn(&mut Command),
}

/// Returns the path of the program `name` in `directory`.
pub(crate) fn program(directory: &Path, name: &str) -> PathBuf {
    directory.join(format!("{name}{}", std::env::consts::EXE_SUFFIX))
}
