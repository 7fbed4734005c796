//! `cargo xtask test`: the tests of one tier, against services which start and stop with them.
//!
//! All tests run even after a failure. The last line printed says how many passed and failed.

mod basic;
mod basic_list;
mod flags;
mod full;
mod long_marks;
mod parts;
mod report;
mod selection;
pub(crate) mod timed;

use crate::process::{Failed, announce};
use crate::summary::{self, Summary};
use crate::{services, workspace};
use anyhow::ensure;
use flags::{Flags, Tier};
use report::Report;
use selection::Selection;

/// How many panics are repeated at the end of a run.
const PANICS_MAX: usize = 5;

/// How many cores the tests use at most. More tests at once would need too many connections.
const CORES_MAX: usize = 4;

/// What the basic tests print at their end.
const MORE: &str = "\
These were the basic tests. To run more:
  cargo xtask test -- --tests   all quick tests that need only PostgreSQL
  .ci/run                       also the lints, other languages and brokers; installs their tools
  .ci/run --long                the rest, which takes much longer
";

/// Returns how many tests run at once. A test computes for about half of its time, and more tests
/// would only make each other poll for longer.
fn tests_at_once() -> usize {
    2 * std::thread::available_parallelism().map_or(1, usize::from).min(CORES_MAX)
}

/// Sets up what is missing, builds, starts the services, runs the selected tests, and always stops
/// the services.
///
/// # Errors
///
/// When something is missing, the build fails or a test fails; with the exit code of the command.
pub(crate) async fn run(arguments: &[String]) -> anyhow::Result<()> {
    let (flags, arguments) = Flags::parse(arguments)?;
    // The build may replace this program's file, after which it no longer knows its path.
    let runner = timed::runner_option()?;
    let metadata = workspace::metadata().await?;
    let selection = Selection::of(arguments, workspace::test_targets(&metadata));
    let is_basic = flags.tier == Tier::Basic;
    let summary = Summary::begin();

    if is_basic {
        summary.time("building", basic::prepare(&selection)).await?;
    } else {
        summary.time("installing and building", full::prepare(&selection, &flags)).await?;
    }

    announce("services for the tests");
    let needs_brokers = !is_basic && selection.needs_brokers() && parts::need_brokers(&flags.parts);
    let servers = if is_basic { 1 } else { tests_at_once() };
    let services = services::start(servers, needs_brokers);
    let services = summary.time("starting services", services).await?;

    let mut report = Report::default();
    let tested = if is_basic {
        summary.time("tests", basic::test(&selection, &services, &mut report)).await
    } else {
        let tests = full::test(&selection, &flags, &runner, &services, &mut report);
        let mut tested = summary.time("tests", tests).await;

        let modules = timed::by_module(&std::fs::read_to_string(timed::FILE).unwrap_or_default());
        summary.add(summary::table("module of tests, with its work in PostgreSQL", modules));

        if flags.has_doc_tests() && !tested.as_ref().is_err_and(Failed::is_interrupt) {
            let libraries = workspace::libraries(&metadata);
            let tests = full::test_docs(&selection, &libraries, &services, &mut report);
            tested = tested.and(summary.time("doc tests", tests).await);
        }
        tested
    };

    let stopped = summary.time("PostgreSQL and brokers, until their stop", services.stop()).await;

    let failures: Vec<_> = [tested, stopped].into_iter().filter_map(Result::err).collect();
    let more = match flags.tier {
        Tier::Basic => "; `cargo xtask test --full` has more",
        Tier::Full => "; `cargo xtask test --long` has more",
        Tier::Long => "",
    };
    ensure!(!failures.is_empty() || report.ran() > 0, "no test matches the filter{more}");

    for panic in report.panics.iter().take(PANICS_MAX) {
        summary.add(panic.clone());
    }
    for failure in &failures {
        summary.add(format!("{failure:#}"));
    }
    summary.publish();

    if is_basic && selection.is_default() {
        eprintln!("\n{MORE}");
    } else if is_basic && report.skipped > 0 {
        eprintln!("The skipped tests need --full or --long after `test`.");
    }

    println!("{report}");
    failures.first().map_or(Ok(()), |first| Err(Failed::reported(first)))
}
