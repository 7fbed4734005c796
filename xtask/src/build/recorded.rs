//! The compiler arguments that `compiler.sh` recorded for each workspace crate.
//!
//! With these arguments, rustdoc and later compiler runs reuse the built dependencies. Cargo would
//! check them again for each run, which takes minutes.

use anyhow::Context as _;
use std::fs::DirEntry;
use std::os::unix::fs::{DirEntryExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

/// Compiler options that take a value.
const WITH_VALUE: [&str; 8] =
    ["--crate-name", "--crate-type", "-C", "--cfg", "--check-cfg", "--out-dir", "-L", "--extern"];

/// The beginnings of the options that only produce output for Cargo.
pub(crate) const FOR_CARGO: [&str; 4] = ["--emit", "--error-format", "--json", "--force-warn"];

/// How one crate was compiled.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Recorded {
    /// Options with their values, and the source file.
    arguments: Vec<(String, Option<String>)>,
    /// The variables that the crate reads with `env!`, such as its build script's `OUT_DIR`.
    pub(crate) variables: Vec<(String, String)>,
}

impl Recorded {
    /// Loads the arguments that built the library or binary at `artifact`.
    ///
    /// # Errors
    ///
    /// If none were recorded, because the crate was built without the wrapper.
    pub(crate) fn of(artifact: &Path) -> anyhow::Result<Self> {
        let load = || {
            let stem = stem_of_original(artifact)?;
            let read = |extension| std::fs::read_to_string(stem.with_extension(extension));
            anyhow::Ok(Self::parse(&read("args")?, &read("d")?))
        };
        load().with_context(|| {
            format!("cannot read the compiler arguments of {}", artifact.display())
        })
    }

    /// Parses the wrapper's file of arguments, and the compiler's list of the crate's inputs.
    fn parse(arguments: &str, inputs: &str) -> Self {
        let mut lines = arguments.lines();
        let mut arguments = Vec::new();
        while let Some(line) = lines.next() {
            let value = WITH_VALUE.contains(&line).then(|| lines.next()).flatten();
            arguments.push((line.to_owned(), value.map(str::to_owned)));
        }

        let variables = inputs
            .lines()
            .filter_map(|line| line.strip_prefix("# env-dep:")?.split_once('='))
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect();

        Self { arguments, variables }
    }

    /// Returns the arguments for which `keep(option, value)` is true.
    pub(crate) fn only(&self, keep: impl Fn(&str, &str) -> bool) -> Vec<&str> {
        let kept = self
            .arguments
            .iter()
            .filter(|(name, value)| keep(name, value.as_deref().unwrap_or("")));
        kept.flat_map(|(name, value)| [Some(name.as_str()), value.as_deref()]).flatten().collect()
    }
}

/// Returns the path of the files that describe an artifact, without their extension.
fn stem_of_original(artifact: &Path) -> anyhow::Result<PathBuf> {
    let inode = std::fs::metadata(artifact)?.ino();

    // Cargo builds the file in `build/PACKAGE/HASH/out`, and hard-links it to its final path.
    let units = entries(artifact.with_file_name("build")).flat_map(|each| entries(each.path()));
    let mut outputs = units.flat_map(|unit| entries(unit.path().join("out")));
    let original = outputs.find(|output| output.ino() == inode).context("it has no original")?;

    let path = original.path().with_extension("");
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let name = if artifact.extension().is_some() { &name["lib".len()..] } else { name };
    Ok(path.with_file_name(name))
}

/// Lists a directory. One that does not exist is empty.
fn entries(directory: PathBuf) -> impl Iterator<Item = DirEntry> {
    std::fs::read_dir(directory).into_iter().flatten().flatten()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_keep_their_values() {
        let lines = ["--crate-name", "a", "src/lib.rs", "--edition=2024", "-C", "metadata=1"];
        let recorded = Recorded::parse(&lines.join("\n"), "");
        let kept = recorded.only(|name, _| name != "-C");
        assert_eq!(kept, ["--crate-name", "a", "src/lib.rs", "--edition=2024"]);
    }

    #[test]
    fn only_variables_that_were_set_are_repeated() {
        let inputs = "src/lib.rs:\n# env-dep:UNSET\n# env-dep:OUT_DIR=a=b\n";
        assert_eq!(Recorded::parse("", inputs).variables, [("OUT_DIR".into(), "a=b".into())]);
    }
}
