//! Parses `cargo test` arguments: `[PACKAGES, TARGETS, FILTER] [-- TEST BINARY ARGUMENTS]`.
//!
//! cargo-nextest accepts the same arguments but does not run doc tests. They run separately, unless
//! the arguments select other targets.

use super::basic_list;
use crate::build::Build;
use crate::setup::{is_glob, may_select};
use crate::workspace::TestTarget;

/// `cargo test` options that take a value and also apply to doc tests.
const WITH_VALUE: [&str; 7] =
    ["-p", "--package", "--exclude", "-F", "--features", "--target", "--manifest-path"];
/// `cargo test` flags that also apply to doc tests.
const WITHOUT_VALUE: [&str; 6] = [
    "--workspace",
    "--all-features",
    "--no-default-features",
    "--release",
    "--locked",
    "--offline",
];

/// The packages with tests that need a broker.
const WITH_BROKERS: [&str; 2] = ["postrider-server", "postrider-sinks"];

/// The packages whose features include Kafka, which needs more than Rust to build.
const WITH_KAFKA: [&str; 3] = ["postrider-cli", "postrider-server", "postrider-sinks"];

/// The test programs that the basic tier leaves out: they need brokers, or `psql`.
const OUTSIDE_BASIC: [&str; 2] = ["releases", "sinks"];

/// The parsed arguments.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Selection {
    /// The selected packages; empty means all.
    packages: Vec<String>,
    /// The test programs selected with `--test`.
    programs: Vec<String>,
    /// All targets of the workspace that have tests.
    targets: Vec<TestTarget>,
    /// The arguments before `--`, including packages.
    for_cargo: Vec<String>,
    /// The arguments after `--`.
    for_programs: Vec<String>,
    /// Options other than packages that also apply to doc tests.
    options: Vec<String>,
    /// Test name filters.
    filters: Vec<String>,
    /// Whether an option chooses among targets, or is one that only cargo-nextest knows.
    is_special: bool,
}

impl Selection {
    /// Parses the arguments. A leading `--` only separates them from the task name.
    pub(super) fn of(arguments: &[String], targets: Vec<TestTarget>) -> Self {
        let arguments = match arguments.split_first() {
            Some((first, rest)) if first == "--" => rest,
            _ => arguments,
        };

        let mut parts = arguments.splitn(2, |argument| argument == "--");
        let mut selection = Self {
            for_cargo: parts.next().unwrap_or_default().to_vec(),
            for_programs: parts.next().unwrap_or_default().to_vec(),
            targets,
            ..Self::default()
        };

        let mut rest = selection.for_cargo.clone().into_iter();
        while let Some(argument) = rest.next() {
            let (name, value) = match argument.split_once('=') {
                Some((name, value)) => (name, Some(value.to_owned())),
                None => (argument.as_str(), None),
            };

            if ["-p", "--package"].contains(&name) {
                selection.packages.extend(value.or_else(|| rest.next()));
            } else if name == "--test" {
                selection.programs.extend(value.or_else(|| rest.next()));
                selection.is_special = true;
            } else if WITH_VALUE.contains(&name) {
                let value = value.or_else(|| rest.next());
                selection.options.push(name.to_owned());
                selection.options.extend(value);
            } else if WITHOUT_VALUE.contains(&name) {
                selection.options.push(argument);
            } else if let Some(package) = name.strip_prefix("-p") {
                selection.packages.push(package.to_owned());
            } else if name.starts_with('-') {
                selection.is_special = true;
            } else {
                selection.filters.push(argument);
            }
        }

        selection
    }

    /// Returns whether the arguments leave the choice of tests to the tier.
    pub(super) fn is_default(&self) -> bool {
        self.for_cargo.is_empty() && self.for_programs.is_empty()
    }

    /// Returns whether only doc tests are selected.
    pub(super) fn is_doc_only(&self) -> bool {
        self.for_cargo.iter().any(|argument| argument == "--doc")
    }

    /// Returns whether the run includes doc tests.
    pub(super) fn has_doc(&self) -> bool {
        !self.is_special || self.is_doc_only()
    }

    /// Returns the packages whose tests may run; empty means all.
    pub(super) fn tested_packages(&self) -> Vec<String> {
        if !self.packages.is_empty() || self.programs.iter().any(|name| is_glob(name)) {
            return self.packages.clone();
        }
        let named = self.targets.iter().filter(|target| self.programs.contains(&target.name));
        named.map(|target| target.package.clone()).collect()
    }

    /// Returns whether a selected test may need a broker.
    pub(super) fn needs_brokers(&self) -> bool {
        may_select(&self.tested_packages(), &WITH_BROKERS)
    }

    /// Returns a selected test program that the basic tier cannot run.
    pub(super) fn named_outside_basic(&self) -> Option<&String> {
        self.programs.iter().find(|name| OUTSIDE_BASIC.contains(&name.as_str()))
    }

    /// Returns the arguments for `cargo test` in the basic tier.
    pub(super) fn for_basic(&self, build: Build) -> Vec<&str> {
        let mut arguments = vec!["--no-fail-fast"];
        if self.packages.is_empty() {
            arguments.extend(build.packages());
        } else if !may_select(&self.packages, &WITH_KAFKA) {
            // Without the program, nothing turns on the features that tests require.
            arguments.push("--all-features");
        }

        if !self.is_special {
            arguments.extend(self.basic_targets(build));
        }

        arguments.extend(self.for_cargo.iter().map(String::as_str));
        arguments.push("--");
        arguments.extend(self.for_programs.iter().map(String::as_str));
        arguments
    }

    /// Returns the options that select the targets of the basic tier.
    fn basic_targets(&self, build: Build) -> Vec<&str> {
        if self.is_default() {
            return basic_list::PROGRAMS.into_iter().flat_map(|name| ["--test", name]).collect();
        }
        if build == Build::Basic || !self.packages.is_empty() {
            // Cargo skips the sinks' tests, whose features are off.
            return vec!["--tests"];
        }

        let mut options = vec!["--lib"];
        for target in &self.targets {
            match target.kind.as_str() {
                _ if OUTSIDE_BASIC.contains(&target.name.as_str()) => {}
                "bin" => options.extend(["--bin", &target.name]),
                "test" => options.extend(["--test", &target.name]),
                _ => {}
            }
        }
        options
    }

    /// Returns the arguments for cargo-nextest.
    pub(super) fn for_nextest(&self) -> Vec<&str> {
        let scope = self.packages.is_empty().then_some("--workspace");
        let given = scope.into_iter().chain(self.for_cargo.iter().map(String::as_str));
        given.chain(["--"]).chain(self.for_programs.iter().map(String::as_str)).collect()
    }

    /// Returns the arguments for `cargo test --doc`, which rejects packages without a library, or
    /// `None` if no selected package has one.
    pub(super) fn for_doc(&self, libraries: &[String]) -> Option<Vec<&str>> {
        let is_library = |name: &&String| is_glob(name) || libraries.contains(name);
        let named: Vec<&String> = self.packages.iter().filter(is_library).collect();
        let mut arguments = if self.packages.is_empty() {
            vec!["--workspace"]
        } else if named.is_empty() {
            return None;
        } else {
            named.iter().flat_map(|name| ["--package", name.as_str()]).collect()
        };

        let rest = self.options.iter().map(String::as_str).chain(["--"]);
        arguments.extend(rest.chain(self.filters.iter().map(String::as_str)));
        arguments.extend(self.for_programs.iter().map(String::as_str));
        Some(arguments)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selected(arguments: &[&str]) -> Selection {
        let targets = [
            ["postrider", "lib", "postrider"],
            ["postrider", "test", "library"],
            ["postrider-sinks", "test", "sinks"],
            ["xtask", "bin", "xtask"],
        ];
        let targets = targets.map(|target| {
            let [package, kind, name] = target.map(str::to_owned);
            TestTarget { package, kind, name }
        });

        let arguments: Vec<String> = arguments.iter().map(ToString::to_string).collect();
        Selection::of(&arguments, targets.into())
    }

    fn doc(arguments: &[&str]) -> Option<String> {
        let selection = selected(arguments);
        let libraries = ["postrider".to_owned()];
        selection.for_doc(&libraries).map(|arguments| arguments.join(" "))
    }

    #[test]
    fn without_arguments_the_whole_workspace_is_tested() {
        assert_eq!(selected(&[]).for_nextest(), ["--workspace", "--"]);
        assert_eq!(selected(&["--", "retry"]).for_nextest(), ["--workspace", "retry", "--"]);
        assert_eq!(doc(&["retry"]).unwrap(), "--workspace -- retry");
    }

    #[test]
    fn the_basic_tier_does_not_build_kafka() {
        let basic = |arguments| selected(arguments).for_basic(Build::Basic)[1..].join(" ");
        assert_eq!(basic(&["x"]), "--workspace --tests x --");
        assert_eq!(basic(&["-p", "postrider"]), "--all-features --tests -p postrider --");
        assert_eq!(basic(&["-p", "postrider-cli", "--lib"]), "-p postrider-cli --lib --");
    }

    #[test]
    fn the_listed_tests_need_only_two_test_programs() {
        let arguments = selected(&[]).for_basic(Build::Basic).join(" ");
        assert!(arguments.ends_with("--workspace --test library --test program --"));
    }

    #[test]
    fn the_full_build_gives_the_basic_tier_no_further_test_programs() {
        let selection = selected(&["x"]);
        let arguments = selection.for_basic(Build::Full).join(" ");
        assert!(arguments.ends_with("--all-features --lib --test library --bin xtask x --"));
        assert_eq!(selected(&["--test=sinks"]).named_outside_basic().unwrap(), "sinks");
    }

    #[test]
    fn a_test_program_is_built_with_the_workspace_but_needs_only_the_tools_of_its_package() {
        let selection = selected(&["--test", "library", "retry"]);
        assert_eq!(selection.for_nextest(), ["--workspace", "--test", "library", "retry", "--"]);
        assert_eq!(selection.tested_packages(), ["postrider"]);
        assert!(!selection.needs_brokers() && selected(&["--test", "sinks"]).needs_brokers());
    }

    #[test]
    fn packages_can_be_named() {
        for form in [&["-p", "postrider"][..], &["--package=postrider"], &["-ppostrider"]] {
            assert_eq!(selected(form).packages, ["postrider"]);
            assert_eq!(selected(form).for_nextest()[..form.len()], *form);
            assert_eq!(doc(form).unwrap(), "--package postrider --");
        }
    }

    #[test]
    fn a_package_without_a_library_has_no_doc_tests() {
        assert_eq!(doc(&["-p", "postrider-server"]), None);
        let both = ["-p", "postrider-server", "-p", "postrider"];
        assert_eq!(doc(&both).unwrap(), "--package postrider --");
    }

    #[test]
    fn selecting_a_target_skips_doc_tests() {
        assert!(selected(&["-p", "postrider", "--release", "retry"]).has_doc());
        assert!(!selected(&["--test", "library", "-p", "postrider"]).has_doc());
        assert!(selected(&["--doc"]).is_doc_only() && selected(&["--doc"]).has_doc());
    }

    #[test]
    fn brokers_are_started_for_the_packages_that_publish() {
        assert!(selected(&[]).needs_brokers());
        assert!(selected(&["--", "-p", "postrider-sinks"]).needs_brokers());
        assert!(selected(&["--package=postrider-server"]).needs_brokers());
        for glob in ["postrider-*", "postrider-s?nks", "postrider-[s]erver"] {
            assert!(selected(&["-p", glob]).needs_brokers(), "{glob}");
        }
        assert!(!selected(&["-p", "postrider", "--test", "library"]).needs_brokers());
    }

    #[test]
    fn arguments_of_the_test_programs_are_left_alone() {
        let selection = selected(&["--", "retry", "--", "--nocapture"]);
        assert_eq!(selection.for_nextest(), ["--workspace", "retry", "--", "--nocapture"]);
        assert_eq!(
            doc(&["retry", "--", "--nocapture"]).unwrap(),
            "--workspace -- retry --nocapture"
        );
    }
}
