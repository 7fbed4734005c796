//! `cargo xtask check`: everything but the tests that must pass before a change is merged.
//!
//! All checks run even after a failure. Those that need no build run beside it, because they
//! often wait for downloads or use only one core. `--long` instead runs those that compile or
//! install much that nothing else needs.

use crate::process::{Failed, announce, cargo, output, run as run_command, run_quietly};
use crate::setup::{self, Purpose};
use crate::summary::Summary;
use crate::{
    build, clients, compare, deploy, documentation, features, package, site, systems, tidy,
};
use anyhow::{bail, ensure};
use std::collections::BTreeSet;
use std::process::Stdio;

/// The maximum number of crates that the library may pull in, by feature: for recording only, and
/// for running an engine.
const CRATES_MAX: [(&str, usize); 2] = [("tokio-postgres", 80), ("engine", 130)];

/// Runs the checks.
///
/// # Errors
///
/// The first failure, after all checks have run. A tool that cannot be installed or a compile error
/// ends the checks that need it.
pub(crate) async fn run(arguments: &[String]) -> anyhow::Result<()> {
    let is_long = match arguments {
        [] => false,
        [flag] if flag == "--long" => true,
        _ => bail!("`cargo xtask check` takes only --long, but got {arguments:?}"),
    };

    let summary = Summary::begin();
    setup::run(Purpose::Quick, false).await?;
    let failures = if is_long {
        Box::pin(check_the_rest(&summary)).await
    } else {
        let (of_sources, of_build) = tokio::join!(check_sources(&summary), check_build(&summary));
        of_sources
            .and_then(|of_sources| Ok(Vec::from_iter(of_sources.into_iter().chain(of_build?))))
    };
    summary.publish();
    let failures = failures?;

    announce(if failures.is_empty() { "all checks passed" } else { "these checks failed" });
    for failure in &failures {
        eprintln!("{failure:#}");
    }
    failures.first().map_or(Ok(()), |first| Err(Failed::reported(first)))
}

/// Installs all tools, and runs the checks that need no build. Returns their failures.
async fn check_sources(summary: &Summary) -> anyhow::Result<Vec<anyhow::Error>> {
    let mut checks = Checks { summary, failures: Vec::new() };

    checks.run("formatting", run_command(cargo(["fmt", "--all", "--check"]))).await?;
    checks.run("tidy", tidy::run()).await?;
    checks.run("shared builds", build::sharing::check()).await?;
    checks.run("size of the library", library_size()).await?;

    summary.time("installing tools", setup::run(Purpose::Ci, false)).await?;
    checks.run("deployment files", deploy::run()).await?;
    checks.run("packaging", package::lint()).await?;
    checks.run("Python", clients::lint_python()).await?;
    checks.run("Node", clients::lint_node()).await?;
    checks.run("Java", clients::lint_java()).await?;
    checks.run("sources of the comparison", compare::lint_sources()).await?;
    checks.run("dependencies", dependencies()).await?;

    Ok(checks.failures)
}

/// Builds everything with Clippy. Returns the failure if there is a warning.
async fn check_build(summary: &Summary) -> anyhow::Result<Option<anyhow::Error>> {
    Ok(build_everything(summary).await?.without_warnings().err())
}

async fn build_everything(summary: &Summary) -> anyhow::Result<build::Built> {
    summary.time("build with Clippy", build::run(&["build"], build::EVERYTHING)).await
}

/// Runs the checks of the long tier. Returns their failures.
async fn check_the_rest(summary: &Summary) -> anyhow::Result<Vec<anyhow::Error>> {
    summary.time("installing tools", setup::run(Purpose::Ci, false)).await?;
    summary.time("installing the site's tools", setup::run(Purpose::Site, false)).await?;
    let built = build_everything(summary).await?;

    // Most of these use one core.
    let with_the_build = async {
        let mut checks = Checks { summary, failures: Vec::new() };
        checks.run("documentation", documentation::run(&built.artifacts)).await?;
        checks.run("site", site::assemble()).await?;
        checks.run("feature sets", features::run(&built.artifacts)).await?;
        anyhow::Ok(checks.failures)
    };
    let without_it = async {
        let mut checks = Checks { summary, failures: Vec::new() };
        checks
            .run("Python, in other checkers and systems", clients::check_python_further())
            .await?;
        checks.run("other systems", systems::lint()).await?;
        checks.run("comparison, against the peers", compare::lint_against_peers()).await?;
        anyhow::Ok(checks.failures)
    };

    let (failures, more) = tokio::join!(with_the_build, without_it);
    Ok(failures?.into_iter().chain(more?).collect())
}

/// A series of checks, which only an interrupt ends early.
struct Checks<'a> {
    summary: &'a Summary,
    failures: Vec<anyhow::Error>,
}

impl Checks<'_> {
    /// Waits for a check, and notes its time. Keeps its failure for the end.
    async fn run(
        &mut self,
        name: &str,
        check: impl Future<Output = anyhow::Result<()>>,
    ) -> anyhow::Result<()> {
        match self.summary.time(name, check).await {
            Err(error) if Failed::is_interrupt(&error) => return Err(error),
            Err(error) => {
                eprintln!("{error:#}");
                self.failures.push(error);
            }
            Ok(()) => {}
        }
        Ok(())
    }
}

/// Checks how many crates the library pulls in.
async fn library_size() -> anyhow::Result<()> {
    for (feature, max) in CRATES_MAX {
        let tree = ["tree", "--locked", "--package", "postrider", "--edges", "normal"];
        let mut tree = cargo(tree.into_iter().chain(["--prefix", "none"]));
        tree.args(["--no-default-features", "--features", feature]);
        let listed = output(&mut tree).await?;
        let crates = distinct(&listed);

        announce(&format!("the library with `{feature}` alone: {crates} of {max} crates"));
        ensure!(crates <= max, "the library with only `{feature}` pulls in too many crates");
    }
    Ok(())
}

/// Counts the distinct crates in the output of `cargo tree`, which marks repeats with `(*)`.
fn distinct(listed: &str) -> usize {
    listed.lines().map(|line| line.trim_end_matches(" (*)")).collect::<BTreeSet<_>>().len()
}

/// Checks the dependencies against `deny.toml`.
async fn dependencies() -> anyhow::Result<()> {
    let check = ["deny", "check", "--hide-inclusion-graph"];
    run_command(cargo(check.into_iter().chain(["licenses", "bans", "sources"]))).await?;

    // The advisory database is a git repository that is not reachable everywhere. Report that, but
    // do not fail.
    if succeeds(&["deny", "fetch", "db"]).await? {
        return run_command(cargo(check.into_iter().chain(["--disable-fetch", "advisories"])))
            .await;
    }

    announce("cannot fetch the advisory database, so advisories are NOT checked");
    Ok(())
}

/// Returns whether a cargo command succeeds, discarding its output.
async fn succeeds(arguments: &[&str]) -> anyhow::Result<bool> {
    let mut command = cargo(arguments.iter().copied());
    command.stdout(Stdio::null()).stderr(Stdio::null());
    Ok(run_quietly(command).await?.success())
}

#[cfg(test)]
mod tests {
    use super::distinct;

    #[test]
    fn a_crate_that_is_listed_again_counts_once() {
        let listed = "postrider v0.1.0\nserde v1.0.0\nsyn v2.0.0\nserde v1.0.0 (*)\nsyn v1.0.0";
        assert_eq!(distinct(listed), 4);
    }
}
