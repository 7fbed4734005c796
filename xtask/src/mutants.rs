//! `cargo xtask mutants`: breaks statements on purpose, and checks that something notices.
//!
//! The lists are in `xtask/mutants`. Each mutant is written into a copy of a built program, so none
//! needs a build of its own.

mod list;
mod patch;

use crate::build;
use crate::process::{
    announce, cargo, command, run as run_command, run_and_read, run_quietly, run_until,
};
use crate::services::{self, Services};
use anyhow::{Context as _, bail, ensure};
use list::{Judge, Mutant};
use patch::Original;
use serde_json::Value;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Instant;
use tokio::process::Command;

/// The package whose integration tests judge mutants.
const PACKAGE: &str = "crates/postrider";
/// The test that every mutant must pass. Any other would catch a statement that cannot run at all.
const VALIDITY: &str = "plans::every_statement_can_be_prepared";

/// Runs the mutants whose names contain one of `names`, or all.
///
/// # Errors
///
/// If a mutant cannot be run, survives without a stated reason, or is caught despite one.
pub(crate) async fn run(names: &[String]) -> anyhow::Result<()> {
    let mut mutants = list::read(Path::new("."))?;
    mutants.retain(|one| names.is_empty() || names.iter().any(|name| one.name.contains(name)));
    ensure!(!mutants.is_empty(), "no mutant in xtask/mutants has such a name");
    let services = services::start(1, false).await?;
    let scratch = std::path::absolute(format!("target/mutants/{}", std::process::id()))?;
    std::fs::create_dir_all(&scratch)?;
    let result = judge_all(&mutants, &services, &scratch).await;
    std::fs::remove_dir_all(&scratch)?;
    result.and(services.stop().await)
}

async fn judge_all(mutants: &[Mutant], services: &Services, scratch: &Path) -> anyhow::Result<()> {
    let original = Original::read(Path::new(crate::sql::DIRECTORY))?;
    let filters: BTreeSet<&String> = mutants.iter().flat_map(|one| one.judge.filters()).collect();
    let mut tests = PathBuf::new();
    if !filters.is_empty() {
        tests = build_tests().await?;
        announce("the tests without mutants");
        let status = run_quietly(tests_of(&tests, filters, services)).await?;
        ensure!(status.success(), "a test fails without a mutant");
    }
    if mutants.iter().any(|one| matches!(one.judge, Judge::Torture { .. })) {
        run_command(cargo(["build", "--release", "--locked"])).await?;
    }
    announce("the mutants");
    let copy = scratch.join("mutant");
    let mut caught = 0;
    let mut surprises = Vec::new();
    for mutant in mutants {
        let began = Instant::now();
        let catcher = match &mutant.judge {
            Judge::Tests(filters) => {
                original.write(&tests, &mutant.edits, &copy)?;
                let invalid = first_failure(tests_of(&copy, [VALIDITY], services)).await?;
                ensure!(invalid.is_none(), "`{}` is not valid SQL", mutant.name);
                first_failure(tests_of(&copy, filters, services)).await?
            }
            Judge::Torture { options, rule } => {
                original.write(Path::new("target/release/postrider"), &mutant.edits, &copy)?;
                finding(&copy, options, rule, scratch).await?
            }
        };
        for (_, url) in services.servers() {
            services::postgresql::drop_test_databases(&url).await?;
        }

        let verdict = match (&catcher, &mutant.survives) {
            (Some(catcher), _) => format!("caught by {catcher}"),
            (None, Some(reason)) => format!("survived, as expected: {reason}"),
            (None, None) => "SURVIVED".to_owned(),
        };
        println!("{} ({} s)\n    {verdict}", mutant.name, began.elapsed().as_secs());
        caught += usize::from(catcher.is_some());
        if catcher.is_some() == mutant.survives.is_some() {
            surprises.push(mutant.name.as_str());
        }
    }
    println!("\n{caught} of {} mutants were caught", mutants.len());
    ensure!(surprises.is_empty(), "these did not end as listed:\n  {}", surprises.join("\n  "));
    Ok(())
}

/// Builds the tests as `cargo xtask test --full` does, and returns the program of [`PACKAGE`]'s.
async fn build_tests() -> anyhow::Result<PathBuf> {
    let mut build = build::cargo(["build", "--workspace", "--all-features", "--locked"]);
    build.args(["--test=library", "--message-format=json-render-diagnostics"]);
    let mut program = None;
    run_and_read(build, |line| {
        let message: Value = serde_json::from_str(line).unwrap_or_default();
        let source = Path::new(message["target"]["src_path"].as_str().unwrap_or_default());
        if source.ends_with(format!("{PACKAGE}/tests/it/main.rs")) {
            program = message["executable"].as_str().map(PathBuf::from);
        }
    })
    .await?;
    program.context("cargo built no test program")
}

fn tests_of(
    program: &Path,
    filters: impl IntoIterator<Item = impl AsRef<OsStr>>,
    services: &Services,
) -> Command {
    let mut tests = command(program, &["--include-ignored", "--test-threads=4", "--color=never"]);
    tests.args(filters).current_dir(PACKAGE);
    tests.envs(services.environment()).env("POSTRIDER_IT_WORLDS", "mutant");
    tests
}

/// Runs tests until one fails, and returns its name.
async fn first_failure(mut tests: Command) -> anyhow::Result<Option<String>> {
    tests.stderr(Stdio::null());
    let mut failed = None;
    let mut passed = 0;
    let status = run_until(tests, |line| {
        match line.strip_prefix("test ").and_then(|rest| rest.split_once(" ... ")) {
            Some((name, "FAILED")) => failed = Some(name.to_owned()),
            Some((_, "ok")) => passed += 1,
            _ => {}
        }
        failed.is_some()
    });
    let status = status.await?;
    ensure!(failed.is_some() || status.success(), "the tests ended with {status}");
    ensure!(failed.is_some() || passed > 0, "no test matches the mutant's filters");
    Ok(failed)
}

/// Runs `postrider torture`, and returns its first finding if that violates `rule`.
async fn finding(
    program: &Path,
    options: &str,
    rule: &str,
    scratch: &Path,
) -> anyhow::Result<Option<String>> {
    let mut torture = command(program, &["torture", "--json", "--shrink-minutes=0", "--seed=1"]);
    torture.args(options.split(' ')).current_dir(scratch);
    let mut report = Value::Null;
    let status = run_until(torture, |line| {
        report = serde_json::from_str(line).unwrap_or_default();
        false
    });
    let status = status.await?;
    let found = &report["run"]["findings"][0];
    let found = found["rule"].as_str().zip(found["summary"].as_str());
    match (status.code(), found) {
        (Some(0), _) => Ok(None),
        (Some(1), Some((found, summary))) if found == rule => {
            Ok(Some(format!("{rule}: {summary}")))
        }
        (_, Some((found, summary))) => bail!("expected `{rule}`, but found {found}: {summary}"),
        _ => bail!("`postrider torture {options}` ended with {status}"),
    }
}
