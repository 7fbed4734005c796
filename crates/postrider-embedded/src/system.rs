//! Everything that differs between Unix and Windows. Both modules offer the same items.

#[cfg(unix)]
mod unix;
#[cfg(windows)]
mod windows;

#[cfg(unix)]
pub(crate) use unix::*;
#[cfg(windows)]
pub(crate) use windows::*;

use std::path::{Path, PathBuf};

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

/// Returns the path of the program `name` in `directory`.
pub(crate) fn program(directory: &Path, name: &str) -> PathBuf {
    directory.join(format!("{name}{}", std::env::consts::EXE_SUFFIX))
}
