//! `cargo xtask test`: all tests, against services which start and stop with them.
//!
//! cargo-nextest runs each test in its own process, and doc tests follow. All tests run even after
//! a failure. The last line printed says how many passed and failed.

mod report;
mod selection;

use crate::build::cargo;
use crate::process::{Failed, announce, run as run_command, run_and_read};
use crate::services::{self, Services};
use crate::setup::{self, Purpose};
use crate::tidy;
use anyhow::ensure;
use report::Report;
use selection::Selection;
use std::time::Instant;
use tokio::process::Command;

/// The path of cargo-nextest's report, as configured in `.config/nextest.toml`.
const JUNIT: &str = "target/nextest/default/junit.xml";

/// The package whose tests run the `postrider` binary but do not build it.
const WITH_PROGRAM: &str = "postrider-released";

/// The flag to continue when a tool cannot be installed. Tests that need the tool fail.
const ANYWAY: &str = "--anyway";

/// Installs missing tools, builds, starts the services, runs the selected tests, and always stops
/// the services. `failures` come from earlier checks and are printed again just before the test
/// summary.
///
/// # Errors
///
/// When something is missing, the build fails or a test fails; with the exit code of the command.
pub(crate) async fn run(
    arguments: &[String],
    mut failures: Vec<anyhow::Error>,
) -> anyhow::Result<()> {
    let begin = Instant::now();
    let (arguments, is_anyway) = match arguments.split_first() {
        Some((first, rest)) if first == ANYWAY => (rest, true),
        _ => (arguments, false),
    };
    let selection = Selection::of(arguments);
    if let Err(error) = setup::run(Purpose::Tests(&selection.packages), is_anyway).await {
        ensure!(is_anyway, "{error:#}\nTo continue anyway, run `cargo xtask test {ANYWAY}`.");
        announce(&format!("{error:#}\nTests that need it fail."));
    }
    if !selection.packages.is_empty() && setup::may_select(&selection.packages, &[WITH_PROGRAM]) {
        run_command(cargo(["build", "--package=postrider-server", "--all-features"])).await?;
    }
    if !selection.is_doc_only() {
        let mut build = cargo(["nextest", "run", "--no-run", "--all-features"]);
        build.args(selection.for_nextest());
        run_command(build).await?;
    }
    announce("services for the tests");
    let services = services::start(selection.needs_brokers()).await?;
    let mut report = Report::default();
    failures.extend(test(&selection, &services, &mut report).await.err());
    failures.extend(services.stop().await.err());
    eprintln!("\nafter {:.0} s:", begin.elapsed().as_secs_f64());
    for name in &report.flaky {
        eprintln!("flaky, passed on a retry: {name}");
    }
    for failure in &failures {
        eprintln!("{failure:#}");
    }
    println!("{report}");
    failures.first().map_or(Ok(()), |first| Err(Failed::reported(first)))
}

async fn test(
    selection: &Selection,
    services: &Services,
    report: &mut Report,
) -> anyhow::Result<()> {
    let with_services = |mut command: Command| {
        command.envs(services.environment()).env("POSTRIDER_TEST_ALL", "yes");
        command
    };
    let mut result = Ok(());
    if !selection.is_doc_only() {
        // Delete the previous run's report.
        let _ = std::fs::remove_file(JUNIT);
        let mut tests = cargo(["nextest", "run", "--no-tests=pass", "--all-features"]);
        tests.args(selection.for_nextest());
        result = run_command(with_services(tests)).await;
        report.add_junit(&std::fs::read_to_string(JUNIT).unwrap_or_default());
    }
    let is_interrupted = result.as_ref().is_err_and(Failed::is_interrupt);
    if selection.has_doc()
        && !is_interrupted
        && let Some(arguments) = selection.for_doc(&tidy::libraries().await?)
    {
        let mut tests = cargo(["test", "--doc", "--no-fail-fast", "--all-features"]);
        tests.args(arguments);
        let tested = run_and_read(with_services(tests), |line| {
            println!("{line}");
            report.add_line(line);
        });
        let tested = tested.await;
        result = result.and(tested);
    }
    ensure!(result.is_err() || report.ran() > 0, "no test matches the filter");
    result
}
