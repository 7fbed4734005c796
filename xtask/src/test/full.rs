//! The full and the long tier: tests and doc tests, with all features.
//!
//! They use cargo-nextest, which can keep the heavy tests apart.

use super::basic_list::BasicList;
use super::flags::{ANYWAY, Flags, Tier};
use super::report::Report;
use super::selection::Selection;
use super::{long_marks, parts, tests_at_once, timed};
use crate::build;
use crate::process::{announce, run as run_command};
use crate::services::Services;
use crate::setup::{self, Purpose};
use anyhow::ensure;
use tokio::process::Command;

/// The path of cargo-nextest's report, as configured in `.config/nextest.toml`.
const JUNIT: &str = "target/nextest/default/junit.xml";

/// Installs the tools that the selected tests need, and builds the tests.
pub(super) async fn prepare(selection: &Selection, flags: &Flags) -> anyhow::Result<()> {
    announce("the tests: install tools and build (minutes and gigabytes the first time), run");
    let packages = selection.tested_packages();
    let long = (flags.tier == Tier::Long && selection.needs_brokers()).then_some(Purpose::LongTier);
    for purpose in std::iter::once(Purpose::FullTier(&packages)).chain(long) {
        if let Err(error) = setup::run(purpose, flags.is_anyway).await {
            ensure!(flags.is_anyway, "{error:#}\nTo continue anyway, add {ANYWAY} after `test`.");
            announce(&format!("{error:#}\nTests that need it fail."));
        }
    }

    if selection.is_doc_only() {
        return Ok(());
    }

    // The tests of the manual run this program, which belongs to another package.
    if setup::may_select(&packages, &["postrider-server"]) {
        build::run(&["build"], &["--bin=postrider-guides", "--example=find"]).await?;
    }
    run_command(nextest(&["run", "--no-run"], selection)).await
}

/// Runs the selected tests but the doc tests, each through the `runner`, and adds their results to
/// `report`.
pub(super) async fn test(
    selection: &Selection,
    flags: &Flags,
    runner: &str,
    services: &Services,
    report: &mut Report,
) -> anyhow::Result<()> {
    if selection.is_doc_only() {
        return Ok(());
    }

    let mut filter = parts::filter(&flags.parts);
    if flags.is_without_basic {
        filter = format!("({filter}) - ({})", BasicList::read()?.filter());
    }
    if flags.tier == Tier::Full {
        filter = format!("({filter}) - {}", long_marks::marked().await?);
    } else if flags.is_without_full {
        let long = [long_marks::marked().await?, long_marks::with_two_sizes().await?];
        filter = format!("({filter}) & ({})", long.join(" | "));
    }

    let threads = format!("--test-threads={}", tests_at_once());
    let mut options = vec!["run", "--run-ignored=all", "--no-tests=pass", runner, &threads];
    options.extend(["--filterset", &filter]);

    let mut tests = nextest(&options, selection);
    tests.envs(services.environment());
    timed::configure(&mut tests, services.servers())?;
    if flags.tier == Tier::Long {
        tests.env("POSTRIDER_TEST_LONG", "yes");
    }

    // Delete the previous run's report.
    let _ = std::fs::remove_file(JUNIT);
    let result = run_command(tests).await;
    report.add_junit(&std::fs::read_to_string(JUNIT).unwrap_or_default());
    result
}

/// Runs the selected doc tests, and adds their results to `report`. `libraries` names the packages
/// that can have doc tests.
pub(super) async fn test_docs(
    selection: &Selection,
    libraries: &[String],
    services: &Services,
    report: &mut Report,
) -> anyhow::Result<()> {
    let Some(arguments) = selection.for_doc(libraries).filter(|_| selection.has_doc()) else {
        return Ok(());
    };

    let mut tests = build::cargo(["test", "--doc", "--no-fail-fast", "--all-features"]);
    tests.args(arguments).envs(services.environment());
    report.run(tests).await
}

fn nextest(options: &[&str], selection: &Selection) -> Command {
    build::cargo([&["nextest"], options, &["--all-features"], &selection.for_nextest()].concat())
}
