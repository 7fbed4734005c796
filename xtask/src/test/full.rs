//! The full and the long tier: all tests and doc tests, with all features.
//!
//! They use cargo-nextest, which can keep the heavy tests apart.

use super::flags::{ANYWAY, Flags, Tier};
use super::report::Report;
use super::selection::{OUTSIDE_BASIC, Selection};
use crate::build::{self, Build, RELEASED};
use crate::process::{Failed, announce, output, run as run_command, run_as};
use crate::released;
use crate::services::Services;
use crate::setup::{self, Purpose};
use anyhow::ensure;
use serde_json::Value;
use tokio::process::Command;

/// The path of cargo-nextest's report, as configured in `.config/nextest.toml`.
const JUNIT: &str = "target/nextest/default/junit.xml";

/// Installs the tools that the selected tests need, and builds the tests.
pub(super) async fn prepare(selection: &Selection, flags: Flags) -> anyhow::Result<()> {
    announce("all tests: install tools and build (minutes and gigabytes the first time), run");
    let packages = selection.tested_packages();
    let long = (flags.tier == Tier::Long && selection.needs_brokers()).then_some(Purpose::LongTier);
    for purpose in std::iter::once(Purpose::FullTier(&packages)).chain(long) {
        if let Err(error) = setup::run(purpose, flags.is_anyway).await {
            ensure!(flags.is_anyway, "{error:#}\nTo continue anyway, add {ANYWAY} after `test`.");
            announce(&format!("{error:#}\nTests that need it fail."));
        }
    }

    if setup::may_select(&packages, &[RELEASED]) {
        released::prepare().await?;
        // Those tests run the program, but do not build it.
        if !packages.is_empty() {
            Build::Full.program().await?;
        }
    }

    if selection.is_doc_only() {
        return Ok(());
    }
    run_command(nextest(&["run", "--no-run"], selection)).await
}

/// Runs the selected tests and doc tests, and adds their results to `report`. `libraries` names the
/// packages that can have doc tests.
pub(super) async fn test(
    selection: &Selection,
    flags: Flags,
    libraries: &[String],
    services: &Services,
    report: &mut Report,
) -> anyhow::Result<()> {
    let mut result = Ok(());
    if !selection.is_doc_only() {
        // Delete the previous run's report.
        let _ = std::fs::remove_file(JUNIT);
        result = run_nextest(selection, flags, services).await;
        report.add_junit(&std::fs::read_to_string(JUNIT).unwrap_or_default());
    }

    let is_interrupted = result.as_ref().is_err_and(Failed::is_interrupt);
    if selection.has_doc()
        && !is_interrupted
        && let Some(arguments) = selection.for_doc(libraries)
    {
        let mut tests = build::cargo(["test", "--doc", "--no-fail-fast", "--all-features"]);
        tests.args(arguments).envs(services.environment());
        result = result.and(report.run(tests).await);
    }

    result
}

async fn run_nextest(
    selection: &Selection,
    flags: Flags,
    services: &Services,
) -> anyhow::Result<()> {
    let mut options = vec!["run", "--run-ignored=all", "--no-tests=pass"];
    let filter;
    if flags.is_without_basic {
        let listed = output(&mut nextest(&["list", "--message-format=json"], selection)).await?;
        filter = outside_basic(&serde_json::from_str(&listed)?);
        options.extend(["--filterset", &filter]);
    }
    if flags.tier == Tier::Long {
        options.push("--profile=long");
    }

    let mut tests = nextest(&options, selection);
    tests.envs(services.environment());
    // Without this variable, a test whose release is not prepared passes with a notice.
    tests.env("POSTRIDER_TEST_ALL", "yes");
    if flags.tier == Tier::Long {
        tests.env("POSTRIDER_TEST_LONG", "yes");
    }

    run_as("cargo nextest run", tests).await
}

fn nextest(options: &[&str], selection: &Selection) -> Command {
    build::cargo([&["nextest"], options, &["--all-features"], &selection.for_nextest()].concat())
}

/// Returns the filter for the tests that the basic tier leaves out, given cargo-nextest's list. Its
/// filters cannot ask for `#[ignore]`, so this one names those tests.
fn outside_basic(list: &Value) -> String {
    let mut terms = vec!["none()".to_owned()];
    for (id, program) in list["rust-suites"].as_object().into_iter().flatten() {
        if OUTSIDE_BASIC.iter().any(|name| program["binary-name"] == *name) {
            terms.push(format!("binary_id(={id})"));
            continue;
        }

        let tests = program["testcases"].as_object().into_iter().flatten();
        let ignored = tests.filter(|(_, test)| test["ignored"] == true);
        let names: Vec<&str> = ignored.map(|(name, _)| name.as_str()).collect();
        if !names.is_empty() {
            terms.push(format!("(binary_id(={id}) & test(/^({})$/))", names.join("|")));
        }
    }

    terms.join(" | ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn without_the_basic_tier_the_ignored_tests_and_the_programs_with_other_needs_remain() {
        let list = json!({ "rust-suites": {
            "a::library": { "binary-name": "library", "testcases": {
                "x::long": { "ignored": true },
                "x::short": { "ignored": false },
                "y::long": { "ignored": true },
            } },
            "b": { "binary-name": "b", "testcases": { "unit": { "ignored": false } } },
            "c::sinks": { "binary-name": "sinks", "testcases": { "z": { "ignored": false } } },
        } });

        let expected = "none() | (binary_id(=a::library) & test(/^(x::long|y::long)$/)) \
            | binary_id(=c::sinks)";
        assert_eq!(outside_basic(&list), expected);
    }
}
