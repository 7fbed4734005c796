//! Lets tests keep generated files current, such as the reference pages of the manual.
//!
//! The files are checked in, so that they can be read on a code host and a review shows their
//! changes. A test generates the text and compares it, or writes it when asked to.

mod page;

use std::path::{Path, PathBuf};

pub use page::{Page, capitalized, code, codes, prose, sentence};

/// The variable that makes tests write the files.
const WRITE: &str = "POSTRIDER_WRITE_GENERATED";

/// Resolves a path from the root of the repository.
fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

/// Compares a file with `generated`, or writes it if `POSTRIDER_WRITE_GENERATED` is set. The path
/// starts at the root of the repository.
///
/// # Panics
///
/// If the file differs or cannot be written.
#[track_caller]
pub fn assert_current(path: &str, generated: &str) {
    let stored = std::fs::read_to_string(in_repository(path)).unwrap_or_default();
    if stored == generated {
        return;
    }

    if std::env::var_os(WRITE).is_some() {
        return std::fs::write(in_repository(path), generated).expect(path);
    }

    let same = stored.lines().zip(generated.lines()).take_while(|(a, b)| a == b).count();
    let stored = stored.lines().nth(same).unwrap_or("");
    let generated = generated.lines().nth(same).unwrap_or("");
    panic!(
        "{path}:{} is out of date: run this test with {WRITE}=1\nfile: {stored}\ncode: {generated}",
        same + 1
    );
}

/// Returns the text of a file, or of all files below a directory in the order of their names. The
/// path starts at the root of the repository.
///
/// # Panics
///
/// If a file cannot be read.
#[must_use]
pub fn sources(path: &str) -> String {
    let Ok(entries) = in_repository(path).read_dir() else {
        return std::fs::read_to_string(in_repository(path)).expect(path);
    };
    let mut names: Vec<_> = entries.map(|entry| entry.expect(path).file_name()).collect();
    names.retain(|name| !name.to_string_lossy().starts_with('.'));
    names.sort();
    names.iter().map(|name| sources(&format!("{path}/{}", name.display()))).collect()
}
