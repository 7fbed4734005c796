//! `cargo xtask test`: the tests of one tier, against services which start and stop with them.
//!
//! The basic tier needs only Rust and PostgreSQL, so it is `cargo test` with the default features.
//! The full tier also runs the tests marked `#[ignore]` and the doc tests, with all features. It
//! uses cargo-nextest, which can keep its heavy tests apart.
//!
//! All tests run even after a failure. The last line printed says how many passed and failed.

mod report;
mod selection;

use crate::process::{self, Failed, announce, run as run_command, run_and_read};
use crate::services::{self, Services};
use crate::setup::{self, Purpose};
use crate::{build, released, tidy};
use anyhow::ensure;
use report::Report;
use selection::{RELEASED, Selection};
use std::time::Instant;
use tokio::process::Command;

/// The path of cargo-nextest's report, as configured in `.config/nextest.toml`.
const JUNIT: &str = "target/nextest/default/junit.xml";

/// The flag for the full tier.
const FULL: &str = "--full";
/// The flag to continue when a tool cannot be installed. Tests that need the tool fail.
const ANYWAY: &str = "--anyway";

/// How many tests of the basic tier run at once. Most wait rather than compute, and more would need
/// more connections than the server has.
const THREADS: &str = "8";

/// Sets up what is missing, builds, starts the services, runs the selected tests, and always stops
/// the services.
///
/// # Errors
///
/// When something is missing, the build fails or a test fails; with the exit code of the command.
pub(crate) async fn run(arguments: &[String]) -> anyhow::Result<()> {
    let begin = Instant::now();
    let own = arguments.iter().take_while(|argument| [FULL, ANYWAY].contains(&argument.as_str()));
    let (flags, arguments) = arguments.split_at(own.count());
    let [is_full, is_anyway] = [FULL, ANYWAY].map(|flag| flags.iter().any(|given| given == flag));
    ensure!(!arguments.iter().any(|argument| argument == FULL), "put {FULL} right after `test`");
    let selection = Selection::of(arguments);
    match is_full {
        true => prepare_full(&selection, is_anyway).await?,
        false => prepare_basic(&selection).await?,
    }
    announce("services for the tests");
    let services = services::start(is_full && selection.needs_brokers()).await?;
    let mut report = Report::default();
    let tested = match is_full {
        true => test_full(&selection, &services, &mut report).await,
        false => count(basic(&selection, &[]), &services, &mut report).await,
    };
    let stopped = services.stop().await;
    let failures: Vec<_> = [tested, stopped].into_iter().filter_map(Result::err).collect();
    ensure!(
        !failures.is_empty() || report.ran() > 0,
        "no test matches the filter{}",
        if is_full { "" } else { "; `cargo xtask test --full` has more" }
    );
    eprintln!("\nafter {:.0} s:", begin.elapsed().as_secs_f64());
    for name in &report.flaky {
        eprintln!("flaky, passed on a retry: {name}");
    }
    for failure in &failures {
        eprintln!("{failure:#}");
    }
    if !is_full {
        eprintln!("`cargo xtask test {FULL}` also runs the skipped tests, and those of brokers.");
    }
    println!("{report}");
    failures.first().map_or(Ok(()), |first| Err(Failed::reported(first)))
}

async fn prepare_basic(selection: &Selection) -> anyhow::Result<()> {
    ensure!(
        !selection.packages.iter().any(|package| package == RELEASED),
        "{RELEASED} runs old programs; use `cargo xtask test {FULL} -- -p {RELEASED}`"
    );
    announce("the basic tests: find PostgreSQL, build (minutes the first time), run");
    setup::postgresql().await?;
    if selection.is_doc_only() {
        return Ok(());
    }
    run_command(basic(selection, &["--no-run"])).await
}

/// Creates the command of the basic tier, with more `options` for cargo.
fn basic(selection: &Selection, options: &[&str]) -> Command {
    let mut command = process::cargo([&["test"], options, &selection.for_basic()].concat());
    command.env("RUST_TEST_THREADS", std::env::var("RUST_TEST_THREADS").unwrap_or(THREADS.into()));
    command
}

async fn prepare_full(selection: &Selection, is_anyway: bool) -> anyhow::Result<()> {
    announce("all tests: install tools and build (minutes and gigabytes the first time), run");
    if let Err(error) = setup::run(Purpose::FullTier(&selection.packages), is_anyway).await {
        ensure!(is_anyway, "{error:#}\nTo continue anyway, add {ANYWAY} after {FULL}.");
        announce(&format!("{error:#}\nTests that need it fail."));
    }
    if setup::may_select(&selection.packages, &[RELEASED]) {
        released::prepare().await?;
        // Those tests run the `postrider` binary, but do not build it.
        if !selection.packages.is_empty() {
            let server = ["build", "--package=postrider-server", "--all-features"];
            run_command(build::cargo(server)).await?;
        }
    }
    if !selection.is_doc_only() {
        let mut build = build::cargo(["nextest", "run", "--no-run", "--all-features"]);
        build.args(selection.for_nextest());
        run_command(build).await?;
    }
    Ok(())
}

async fn test_full(
    selection: &Selection,
    services: &Services,
    report: &mut Report,
) -> anyhow::Result<()> {
    let mut result = Ok(());
    if !selection.is_doc_only() {
        // Delete the previous run's report.
        let _ = std::fs::remove_file(JUNIT);
        let nextest = ["nextest", "run", "--run-ignored=all", "--no-tests=pass", "--all-features"];
        let mut tests = build::cargo(nextest);
        tests.args(selection.for_nextest()).envs(services.environment());
        // Outside this task, a test of a release passes with a notice if that is not prepared.
        tests.env("POSTRIDER_TEST_ALL", "yes");
        result = run_command(tests).await;
        report.add_junit(&std::fs::read_to_string(JUNIT).unwrap_or_default());
    }
    let is_interrupted = result.as_ref().is_err_and(Failed::is_interrupt);
    if selection.has_doc()
        && !is_interrupted
        && let Some(arguments) = selection.for_doc(&tidy::libraries().await?)
    {
        let mut tests = build::cargo(["test", "--doc", "--no-fail-fast", "--all-features"]);
        tests.args(arguments);
        result = result.and(count(tests, services, report).await);
    }
    result
}

/// Runs `cargo test`, and adds its results to `report`.
async fn count(mut tests: Command, services: &Services, report: &mut Report) -> anyhow::Result<()> {
    tests.envs(services.environment());
    run_and_read(tests, |line| {
        println!("{line}");
        report.add_line(line);
    })
    .await
}
