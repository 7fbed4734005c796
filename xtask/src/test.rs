//! `cargo xtask test`: the tests of one tier, against services which start and stop with them.
//!
//! All tests run even after a failure. The last line printed says how many passed and failed.

mod basic;
mod flags;
mod full;
mod report;
mod selection;

use crate::process::{Failed, announce};
use crate::{services, workspace};
use anyhow::ensure;
use flags::{Flags, Tier};
use report::Report;
use selection::Selection;
use std::time::Instant;

/// Holds the panics of the last run, which `.ci/run` repeats at the end of its long output.
const PANICS: &str = "target/panics.txt";

/// Sets up what is missing, builds, starts the services, runs the selected tests, and always stops
/// the services.
///
/// # Errors
///
/// When something is missing, the build fails or a test fails; with the exit code of the command.
pub(crate) async fn run(arguments: &[String]) -> anyhow::Result<()> {
    let begin = Instant::now();
    let (flags, arguments) = Flags::parse(arguments)?;
    let metadata = workspace::metadata().await?;
    let selection = Selection::of(arguments, workspace::test_targets(&metadata));

    let is_basic = flags.tier == Tier::Basic;

    if is_basic {
        basic::prepare(&selection).await?;
    } else {
        full::prepare(&selection, flags).await?;
    }

    announce("services for the tests");
    let services = services::start(!is_basic && selection.needs_brokers()).await?;

    let mut report = Report::default();
    let tested = if is_basic {
        basic::test(&selection, &services, &mut report).await
    } else {
        let libraries = workspace::libraries(&metadata);
        full::test(&selection, flags, &libraries, &services, &mut report).await
    };

    let stopped = services.stop().await;

    // The output has the panics too, so the run does not depend on this file.
    let panics = String::from_iter(report.panics.iter().flat_map(|panic| [panic, "\n"]));
    let _ = std::fs::write(PANICS, panics);

    let failures: Vec<_> = [tested, stopped].into_iter().filter_map(Result::err).collect();
    ensure!(
        !failures.is_empty() || report.ran() > 0,
        "no test matches the filter{}",
        if is_basic { "; `cargo xtask test --full` has more" } else { "" }
    );

    eprintln!("\nafter {:.0} s:", begin.elapsed().as_secs_f64());
    for name in &report.flaky {
        eprintln!("flaky, passed on a retry: {name}");
    }
    for failure in &failures {
        eprintln!("{failure:#}");
    }
    if is_basic {
        eprintln!("`cargo xtask test --full` also runs the skipped tests, and those of brokers.");
    }

    println!("{report}");
    failures.first().map_or(Ok(()), |first| Err(Failed::reported(first)))
}
