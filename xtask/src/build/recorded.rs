//! The compiler arguments that `compiler.sh` recorded for each workspace crate.
//!
//! With these arguments, rustdoc and later compiler runs reuse the built dependencies. Cargo would
//! check them again for each run, which takes minutes.

use anyhow::{Context as _, bail};
use std::os::unix::fs::{DirEntryExt as _, MetadataExt as _};
use std::path::Path;

/// Compiler options that take a value.
const WITH_VALUE: [&str; 8] =
    ["--crate-name", "--crate-type", "-C", "--cfg", "--check-cfg", "--out-dir", "-L", "--extern"];

/// The arguments for one crate: options with their values, and the source file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Recorded(Vec<(String, Option<String>)>);

impl Recorded {
    /// Loads the arguments that built the library or binary at `artifact`.
    ///
    /// # Errors
    ///
    /// If none were recorded, because the crate was built without the wrapper.
    pub(crate) fn of(artifact: &Path) -> anyhow::Result<Self> {
        let text = read(artifact).with_context(|| {
            format!("cannot read the compiler arguments of {}", artifact.display())
        })?;
        Ok(Self::parse(text.lines()))
    }

    fn parse<'a>(lines: impl IntoIterator<Item = &'a str>) -> Self {
        let mut lines = lines.into_iter();
        let mut arguments = Vec::new();
        while let Some(line) = lines.next() {
            let value = WITH_VALUE.contains(&line).then(|| lines.next()).flatten();
            arguments.push((line.to_owned(), value.map(str::to_owned)));
        }

        Self(arguments)
    }

    /// Returns the arguments for which `keep(option, value)` is true.
    pub(crate) fn only(&self, keep: impl Fn(&str, &str) -> bool) -> Vec<&str> {
        let kept = self.0.iter().filter(|(name, value)| keep(name, value.as_deref().unwrap_or("")));
        kept.flat_map(|(name, value)| [Some(name.as_str()), value.as_deref()]).flatten().collect()
    }
}

/// Reads the artifact's `.args` file.
fn read(artifact: &Path) -> anyhow::Result<String> {
    let inode = std::fs::metadata(artifact)?.ino();

    // Cargo builds the file in `deps` under a suffixed name and hard-links it to its final path.
    for entry in artifact.with_file_name("deps").read_dir()? {
        let entry = entry?;
        if entry.ino() == inode {
            let path = entry.path().with_extension("args");
            let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
            let name = if artifact.extension().is_some() { &name["lib".len()..] } else { name };
            return Ok(std::fs::read_to_string(path.with_file_name(name))?);
        }
    }
    bail!("no matching file in `deps`")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_keep_their_values() {
        let lines = ["--crate-name", "a", "src/lib.rs", "--edition=2024", "-C", "metadata=1"];
        let recorded = Recorded::parse(lines);
        let kept = recorded.only(|name, _| name != "-C");
        assert_eq!(kept, ["--crate-name", "a", "src/lib.rs", "--edition=2024"]);
    }
}
