//! Reads the reports of test runners.

use std::collections::{BTreeMap, BTreeSet};

/// The tests of a suite by name, without the skipped ones.
#[derive(Debug, Default)]
pub(super) struct Results {
    pub(super) passed: BTreeSet<String>,
    /// With the text of each failure.
    pub(super) failed: BTreeMap<String, String>,
}

impl Results {
    fn add_failure(&mut self, test: String, failure: &str) {
        self.failed.entry(test).or_default().push_str(failure);
    }

    /// Adds the results of another run, with `prefix` before their names.
    pub(super) fn add(&mut self, prefix: &str, other: Self) {
        self.passed.extend(other.passed.iter().map(|test| format!("{prefix}{test}")));
        for (test, failure) in other.failed {
            self.add_failure(format!("{prefix}{test}"), &failure);
        }
    }

    /// Reads the XML of pytest or JUnit. A test is named `CLASS::NAME`, without its package.
    pub(super) fn from_junit(xml: &str) -> Self {
        let mut results = Self::default();
        for case in xml.split("<testcase ").skip(1) {
            let case = format!(" {}", case.split("</testcase>").next().unwrap());
            let attribute = |name: &str| {
                let (_, rest) = case.split_once(&format!(" {name}=\"")).unwrap_or_default();
                unescaped(rest.split('"').next().unwrap())
            };
            let class = attribute("classname");
            let test = format!("{}::{}", class.rsplit('.').next().unwrap(), attribute("name"));

            if let Some(start) = case.find("<failure").or_else(|| case.find("<error")) {
                results.add_failure(test, &unescaped(&case[start..]));
            } else if !case.contains("<skipped") {
                results.passed.insert(test);
            }
        }
        results
    }

    /// Reads Node's TAP. Its XML would omit the failure of a test that has subtests. A subtest is
    /// named `TEST > NAME`.
    pub(super) fn from_tap(tap: &str) -> Self {
        let mut results = Self::default();
        let mut lines = tap.lines();
        let mut names = Vec::new();
        while let Some(line) = lines.next() {
            let indent = &line[..line.len() - line.trim_start().len()];
            let depth = indent.len() / 4;
            if let Some(name) = line.trim_start().strip_prefix("# Subtest: ") {
                names.truncate(depth);
                names.push(name);
                continue;
            }

            let Some((verdict, test)) = line.trim_start().split_once(" - ") else { continue };
            let is_skipped = test.contains(" # SKIP");
            let test = names[..names.len().min(depth + 1)].join(" > ").replace("\\#", "#");

            if verdict.starts_with("not ok ") {
                let end = format!("{indent}  ...");
                let failure = Vec::from_iter(lines.by_ref().take_while(|line| *line != end));
                let failure = failure.join("\n");
                // The subtests that have failed are reported too.
                if !failure.contains("failureType: 'subtestsFailed'") {
                    results.add_failure(test, &failure);
                }
            } else if verdict.starts_with("ok ") && !is_skipped {
                results.passed.insert(test);
            }
        }

        // A crash also exits with 1, but leaves out the final count.
        if !tap.lines().any(|line| line.starts_with("1..")) {
            results.add_failure("the whole suite".to_owned(), "it ended early");
        }
        results
    }
}

fn unescaped(xml: &str) -> String {
    let entities =
        [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&#10;", "\n"), ("&amp;", "&")];
    entities.iter().fold(xml.to_owned(), |text, (entity, plain)| text.replace(entity, plain))
}

#[test]
fn reports_give_passed_and_failed_tests_and_leave_out_skipped_ones() {
    let junit = Results::from_junit(
        r#"<testsuite name="all"><testcase classname="a.B" name="good[1&gt;0]" />
        <testcase name="bad" classname="a.B"><failure message="1 &lt; 0" /></testcase>
        <testcase classname="B" name="broken"><error /></testcase>
        <testcase classname="B" name="left"><skipped /></testcase></testsuite>"#,
    );
    let tap = [
        "# Subtest: one - two",
        "ok 1 - one - two",
        "# Subtest: left",
        "ok 2 - left # SKIP",
        "# Subtest: outer",
        "    # Subtest: inner",
        "    not ok 1 - inner",
        "      error: |-",
        "        ok 1 - quoted",
        "      ...",
        "not ok 3 - outer",
        "  failureType: 'subtestsFailed'",
        "  ...",
        "1..3",
    ];
    let mut results = Results::from_tap(&tap.join("\n"));
    results.add("boot3 ", junit);

    assert_eq!(Vec::from_iter(&results.passed), ["boot3 B::good[1>0]", "one - two"]);
    assert_eq!(
        Vec::from_iter(results.failed.keys()),
        ["boot3 B::bad", "boot3 B::broken", "outer > inner"]
    );
    assert!(results.failed["boot3 B::bad"].contains("1 < 0"), "{results:?}");
    assert!(Results::from_tap(tap[1]).failed.contains_key("the whole suite"));
}
