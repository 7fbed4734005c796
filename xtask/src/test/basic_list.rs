//! The list of the basic tests.

use anyhow::{Context as _, ensure};
use std::collections::BTreeSet;

/// Has the whole name of a test on each line, and comments that begin with `#`.
pub(super) const FILE: &str = ".config/basic-tests.txt";

/// The test programs that have the listed tests. Each further one would have to be compiled.
pub(super) const PROGRAMS: [&str; 2] = ["library", "program"];

/// The names of the basic tests.
#[derive(Debug)]
pub(super) struct BasicList(BTreeSet<String>);

impl BasicList {
    /// Reads [`FILE`].
    pub(super) fn read() -> anyhow::Result<Self> {
        let text = std::fs::read_to_string(FILE).with_context(|| format!("cannot read {FILE}"))?;
        Ok(Self::parse(&text))
    }

    fn parse(text: &str) -> Self {
        let lines = text.lines().map(str::trim);
        let names = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
        Self(names.map(str::to_owned).collect())
    }

    /// Returns the names, sorted.
    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(String::as_str)
    }

    /// Checks that each name is in `listed`, which test programs print for `--list`. Otherwise a
    /// renamed test would leave the tier unnoticed.
    pub(super) fn check_against(&self, listed: &str) -> anyhow::Result<()> {
        let known: BTreeSet<_> =
            listed.lines().filter_map(|line| line.strip_suffix(": test")).collect();
        let unknown: Vec<_> = self.names().filter(|name| !known.contains(name)).collect();
        ensure!(
            unknown.is_empty(),
            "{FILE} names tests that do not exist; correct or replace them:\n  {}",
            unknown.join("\n  ")
        );
        Ok(())
    }

    /// Returns the filter of cargo-nextest that selects these tests.
    pub(super) fn filter(&self) -> String {
        let names = Vec::from_iter(self.names());
        format!("binary(/^({})$/) & test(/^({})$/)", PROGRAMS.join("|"), names.join("|"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_filter_has_the_names_and_no_comment() {
        let list = BasicList::parse("# Jobs\njobs::run\n\n  inbox::once\n");
        let expected = "binary(/^(library|program)$/) & test(/^(inbox::once|jobs::run)$/)";
        assert_eq!(list.filter(), expected);
    }

    #[test]
    fn a_name_that_no_test_has_is_reported() {
        let list = BasicList::parse("jobs::run\ninbox::once");
        list.check_against("inbox::once: test\njobs::run: test\n\n2 tests").unwrap();

        let error = list.check_against("inbox::once: test\njobs::run_twice: test").unwrap_err();
        assert!(error.to_string().ends_with("replace them:\n  jobs::run"), "{error}");
    }
}
