//! Where to look for PostgreSQL's programs.
//!
//! This module only lists candidates; [`crate::Binaries::at`] decides whether one is usable.
//! Distributions install the server binaries outside `PATH`, often several versions side by side.
//! The highest version comes first.

use crate::system;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// A directory that may contain the PostgreSQL binaries, and where the suggestion came from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Candidate {
    pub(crate) origin: &'static str,
    pub(crate) directory: PathBuf,
}

/// Returns all candidate directories, best first.
pub(crate) fn candidates() -> Vec<Candidate> {
    let mut candidates = Vec::new();
    let mut add = |origin, directories: Vec<PathBuf>| {
        for directory in directories {
            let known =
                candidates.iter().any(|candidate: &Candidate| candidate.directory == directory);
            if !known {
                candidates.push(Candidate { origin, directory });
            }
        }
    };
    add("pg_config --bindir", pg_config().into_iter().collect());
    add("PATH", on_path());
    for (origin, directories) in system::install_locations() {
        add(origin, directories);
    }
    candidates
}

/// Returns the output of `pg_config --bindir`. That tool also ships with the client development
/// files, so the directory may not contain a server.
fn pg_config() -> Option<PathBuf> {
    let output = Command::new("pg_config").arg("--bindir").stderr(Stdio::null()).output().ok()?;
    let line = String::from_utf8(output.stdout).ok()?;
    let line = line.trim();
    (output.status.success() && !line.is_empty()).then(|| PathBuf::from(line))
}

/// Returns the directories in `PATH` that contain `initdb`. Follows symlinks, which often lead to
/// the directory with the other binaries.
fn on_path() -> Vec<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path)
        .filter(|directory| system::program(directory, "initdb").is_file())
        .map(|directory| {
            let real = system::resolve(&system::program(&directory, "initdb")).ok();
            real.as_deref().and_then(Path::parent).map_or(directory, Path::to_path_buf)
        })
        .collect()
}
