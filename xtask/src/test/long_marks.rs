//! Finds the tests that only the long tier runs.
//!
//! Such a test is marked `#[ignore = "long tier: REASON"]`. Filters of cargo-nextest cannot ask for
//! the reason, so this module reads it from the source.

use crate::process::{command, output};
use anyhow::Context as _;
use std::path::Path;

const MARK: &str = "#[ignore = \"long tier: ";

/// Returns the filter of cargo-nextest that selects the marked tests.
pub(super) async fn filter() -> anyhow::Result<String> {
    let search = ["grep", "--untracked", "--files-with-matches", "--fixed-strings", MARK];
    let paths = output(command("git", &search).args(["--", "crates", "released"])).await?;

    let mut patterns = Vec::new();
    for path in paths.lines().filter(|path| path.ends_with(".rs")) {
        patterns.extend(patterns_of(Path::new(path), &std::fs::read_to_string(path)?)?);
    }
    Ok(format!("test(/(^|::)({})$/)", patterns.join("|")))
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
    fn a_mark_without_a_name_below_it_is_refused() {
        for below in ["#[test]\nfn slow() {}", "fn $test() {}"] {
            let source = format!("{MARK}slow\"]\n{below}");
            assert!(patterns_of(Path::new("a.rs"), &source).is_err(), "{below}");
        }
    }
}
