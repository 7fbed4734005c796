//! A folder for the files of one test.

use std::ops::Deref;
use std::path::{Path, PathBuf};

/// A folder below `target`. It is removed when dropped.
pub(crate) struct Scratch(PathBuf);

impl Scratch {
    /// Creates an empty folder. Tests that run side by side need different names.
    pub(crate) fn create(name: &str) -> Self {
        let name = format!("{name}-{}", std::process::id());
        let path = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        // A killed run may have had the same process id.
        let _ = std::fs::remove_dir_all(&path);
        std::fs::create_dir_all(&path).unwrap();
        Self(path)
    }
}

impl Deref for Scratch {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.0
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}
