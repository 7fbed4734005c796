//! Finds the tests that only the long tier runs, and those that it runs at a larger size.
//!
//! The former are marked `#[ignore = "long tier: REASON"]`, and the latter call `by_tier`. Filters
//! of cargo-nextest can ask for neither, so this module reads the source.

use crate::process::{command, output};
use anyhow::Context as _;
use std::path::{Path, PathBuf};

const MARK: &str = "#[ignore = \"long tier: ";

/// The tests whose size another module chooses: those of the dumps, and the clouds' faults.
const SIZED_ELSEWHERE: &str = "binary(=releases) | test(/::every_event_arrives_through_faults$/)";

/// Returns the filter of cargo-nextest that selects the marked tests.
pub(super) async fn marked() -> anyhow::Result<String> {
    let mut patterns = Vec::new();
    for path in files_with(MARK).await? {
        patterns.extend(patterns_of(&path, &std::fs::read_to_string(&path)?)?);
    }
    Ok(format!("test(/(^|::)({})$/)", patterns.join("|")))
}

/// Returns the filter that selects every module in which something has two sizes.
pub(super) async fn with_two_sizes() -> anyhow::Result<String> {
    let files = files_with("by_tier(").await?;
    let modules = files.iter().filter_map(|path| module_of(path));
    Ok(format!("{SIZED_ELSEWHERE} | test(/^({})::/)", Vec::from_iter(modules).join("|")))
}

async fn files_with(text: &str) -> anyhow::Result<Vec<PathBuf>> {
    let search = ["grep", "--untracked", "--files-with-matches", "--fixed-strings", text];
    let paths =
        output(command("git", &search).args(["--", "crates/*.rs", "released/*.rs"])).await?;
    Ok(paths.lines().map(PathBuf::from).collect())
}

/// Returns the module that a file of integration tests is.
fn module_of(path: &Path) -> Option<String> {
    let (_, below) = path.to_str()?.strip_suffix(".rs")?.split_once("/tests/")?;
    let (_program, module) = below.split_once('/')?;
    Some(module.replace('/', "::"))
}

/// Returns a regular expression for the end of each marked test's name, from the file's module on.
fn patterns_of(path: &Path, source: &str) -> anyhow::Result<Vec<String>> {
    let module = path.file_stem().unwrap_or_default().display();
    let pattern = |after_mark: &str| {
        let next_line = after_mark.lines().nth(1)?;
        let (name, _) = next_line.split_once("fn ")?.1.split_once('(')?;
        name.starts_with(char::is_alphabetic).then(|| format!("{module}::(\\w+::)*{name}"))
    };

    let patterns: Option<_> = source.split(MARK).skip(1).map(pattern).collect();
    patterns.with_context(|| {
        format!("{}: put each mark of the long tier right above a named test", path.display())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_marked_tests_are_found() {
        let source = format!(
            "{MARK}slow\"]\nasync fn slow() {{}}\n#[ignore = \"full tier: x\"]\nfn other() {{}}"
        );
        let patterns = patterns_of(Path::new("it/steps/killed.rs"), &source).unwrap();
        assert_eq!(patterns, [r"killed::(\w+::)*slow"]);
    }

    #[test]
    fn only_a_file_of_integration_tests_has_a_module() {
        let module = |path| module_of(Path::new(path));
        assert_eq!(module("crates/a/tests/it/steps/stored.rs").unwrap(), "steps::stored");
        assert_eq!(module("crates/a/src/tier.rs"), None);
    }

    #[test]
    fn a_mark_without_a_name_below_it_is_refused() {
        for below in ["#[test]\nfn slow() {}", "fn $test() {}"] {
            let source = format!("{MARK}slow\"]\n{below}");
            assert!(patterns_of(Path::new("a.rs"), &source).is_err(), "{below}");
        }
    }
}
