//! The basic tier: the listed tests, or those that the arguments select and that are not marked
//! `#[ignore]`. It uses `cargo test`, so it needs no tool.

use super::basic_list::{self, BasicList};
use super::report::Report;
use super::selection::Selection;
use crate::build::Build;
use crate::process::{announce, output, run as run_command};
use crate::services::Services;
use crate::setup::{self, Purpose};
use anyhow::{bail, ensure};
use tokio::process::Command;

/// Sets up PostgreSQL, and builds the selected tests.
pub(super) async fn prepare(selection: &Selection) -> anyhow::Result<()> {
    if let Some(name) = selection.named_outside_basic() {
        bail!("the tests of `{name}` need more than PostgreSQL; add --full after `test`");
    }

    announce("the basic tests: find PostgreSQL, build (minutes the first time), run");
    setup::postgresql().await?;
    if Build::chosen() == Build::Full {
        setup::run(Purpose::Quick, false).await?;
    }

    if selection.is_doc_only() {
        return Ok(());
    }
    run_command(cargo_test(selection, &["--no-run"])).await
}

/// Runs the selected tests, and adds their results to `report`.
pub(super) async fn test(
    selection: &Selection,
    services: &Services,
    report: &mut Report,
) -> anyhow::Result<()> {
    let mut tests = cargo_test(selection, &[]);
    tests.envs(services.environment());
    if std::env::var_os("RUST_TEST_THREADS").is_none() {
        tests.env("RUST_TEST_THREADS", super::tests_at_once().to_string());
    }
    if !selection.is_default() {
        return report.run(tests).await;
    }

    let list = BasicList::read()?;
    list.check_against(&output(cargo_test(selection, &[]).arg("--list")).await?)?;

    tests.arg("--exact").args(list.names());
    report.run(tests).await?;
    ensure!(report.skipped == 0, "{} names a test that is marked `#[ignore]`", basic_list::FILE);
    Ok(())
}

fn cargo_test(selection: &Selection, options: &[&str]) -> Command {
    let build = Build::chosen();
    build.cargo([&["test"], options, &selection.for_basic(build)].concat())
}
