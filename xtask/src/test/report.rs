//! Counts test results from cargo-nextest's report and the output of `cargo test`.
//!
//! Unparsable input is ignored, because exit codes decide whether the run passes.

use crate::process::run_and_read;
use std::collections::BTreeSet;
use std::fmt::{self, Display};
use tokio::process::Command;

/// How much of a panic's message is repeated at the end of a run.
const PANIC_LINES_MAX: usize = 12;
const LINE_CHARACTERS_MAX: usize = 300;

/// The test results.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Report {
    pub(super) passed: usize,
    pub(super) failed: usize,
    pub(super) skipped: usize,
    /// The first lines of each panic in a failed test.
    pub(super) panics: BTreeSet<String>,
}

impl Report {
    /// Runs `cargo test`, and adds its results.
    pub(super) async fn run(&mut self, tests: Command) -> anyhow::Result<()> {
        let mut output = String::new();
        let result = run_and_read(tests, |line| {
            println!("{line}");
            self.add_line(line);
            output.extend([line, "\n"]);
        })
        .await;

        if result.is_err() {
            self.add_panics(&output);
        }
        result
    }

    /// Adds cargo-nextest's JUnit report.
    pub(super) fn add_junit(&mut self, junit: &str) {
        for case in junit.split("<testcase ").skip(1) {
            let case = case.split("</testcase>").next().unwrap_or(case);
            for printed in case.split("<system-err>").skip(1) {
                self.add_panics(&unescape(printed.split('<').next().unwrap_or(printed)));
            }

            if case.contains("<failure") || case.contains("<error") {
                self.failed += 1;
            } else {
                self.passed += 1;
            }
        }
    }

    /// Adds the panics that a test has printed, without their backtraces.
    fn add_panics(&mut self, output: &str) {
        let panics = output.split("\nthread '").skip(1);
        for panic in panics {
            let ends = ["stack backtrace:", "note: run with", "---- ", "failures:"];
            let lines = panic
                .lines()
                .take_while(|line| !ends.iter().any(|end| line.starts_with(end)))
                .take(PANIC_LINES_MAX)
                .map(|line| String::from_iter(line.chars().take(LINE_CHARACTERS_MAX)));
            self.panics.insert(format!("thread '{}", Vec::from_iter(lines).join("\n")));
        }
    }

    /// Adds a line of `cargo test`, such as "test result: ok. 3 passed; 0 failed; 1 ignored; …".
    fn add_line(&mut self, line: &str) {
        let Some((_, counts)) = line.strip_prefix("test result: ").and_then(|l| l.split_once(". "))
        else {
            return;
        };

        for count in counts.split("; ") {
            match count.split_once(' ') {
                Some((number, "passed")) => self.passed += number.parse().unwrap_or(0),
                Some((number, "failed")) => self.failed += number.parse().unwrap_or(0),
                Some((number, "ignored")) => self.skipped += number.parse().unwrap_or(0),
                _ => {}
            }
        }
    }

    /// Returns how many tests ran.
    pub(super) fn ran(&self) -> usize {
        self.passed + self.failed
    }
}

impl Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { passed, failed, skipped, .. } = self;
        write!(f, "{passed} passed, {failed} failed, {skipped} skipped")
    }
}

/// Replaces the entities in a text of XML.
fn unescape(xml: &str) -> String {
    let entities =
        [("&apos;", "'"), ("&quot;", "\""), ("&lt;", "<"), ("&gt;", ">"), ("&amp;", "&")];
    entities.iter().fold(xml.to_owned(), |text, (entity, plain)| text.replace(entity, plain))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn results_are_counted() {
        let junit = r#"<testsuites><testsuite name="postrider::it">
            <testcase name="a" classname="postrider::it" time="0.1"/>
            <testcase name="c" classname="postrider::it"><failure type="x"/></testcase>
            </testsuite></testsuites>"#;

        let mut report = Report::default();
        report.add_junit(junit);
        assert_eq!(report, Report { passed: 1, failed: 1, ..Report::default() });
    }

    #[test]
    fn a_panic_is_kept_without_its_backtrace() {
        let junit = "<testcase name=\"b\"><failure/><system-err>a log line\n\
            thread &apos;b&apos; panicked at b.rs:1:1:\n2 &lt; 1\nstack backtrace:\n0: main\
            </system-err></testcase>";

        let mut report = Report::default();
        report.add_junit(junit);
        assert_eq!(Vec::from_iter(report.panics), ["thread 'b' panicked at b.rs:1:1:\n2 < 1"]);
    }

    #[test]
    fn doc_tests_are_added() {
        let mut report = Report { passed: 1, ..Report::default() };
        report.add_line("running 3 tests");
        report.add_line("test result: FAILED. 3 passed; 1 failed; 2 ignored; 0 measured");
        assert_eq!(report.to_string(), "4 passed, 1 failed, 2 skipped");
        assert_eq!(report.ran(), 5);
    }
}
