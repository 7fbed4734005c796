//! `cargo xtask check`: everything but the tests that must pass before a change is merged.
//!
//! All checks run even after a failure. Those that need no build run beside it, because they
//! often wait for downloads or use only one core.

use crate::process::{Failed, announce, cargo, output, run as run_command, run_quietly};
use crate::setup::{self, Purpose};
use crate::{
    build, clients, compare, deploy, documentation, features, package, site, systems, tidy,
};
use anyhow::ensure;
use std::collections::BTreeSet;
use std::process::Stdio;

/// The maximum number of crates that the library may pull in, by feature: for recording only, and
/// for running an engine.
const CRATES_MAX: [(&str, usize); 2] = [("tokio-postgres", 80), ("engine", 130)];

/// Runs every check.
///
/// # Errors
///
/// The first failure, after all checks have run. A tool that cannot be installed or a compile error
/// ends the checks that need it.
pub(crate) async fn run() -> anyhow::Result<()> {
    setup::run(Purpose::Quick, false).await?;
    let (of_sources, of_build) = tokio::join!(check_sources(), check_build());

    let mut failures = of_sources?;
    failures.extend(of_build?);

    announce(if failures.is_empty() { "all checks passed" } else { "these checks failed" });
    for failure in &failures {
        eprintln!("{failure:#}");
    }
    failures.first().map_or(Ok(()), |first| Err(Failed::reported(first)))
}

/// Installs all tools, and runs the checks that need no build. Returns their failures.
async fn check_sources() -> anyhow::Result<Vec<anyhow::Error>> {
    let mut failures = Vec::new();

    check(&mut failures, run_command(cargo(["fmt", "--all", "--check"]))).await?;
    check(&mut failures, tidy::run()).await?;
    check(&mut failures, build::sharing::check()).await?;
    check(&mut failures, library_size()).await?;

    setup::run(Purpose::Everything, false).await?;
    check(&mut failures, deploy::run()).await?;
    check(&mut failures, site::run(&[])).await?;
    check(&mut failures, package::lint()).await?;
    check(&mut failures, clients::lint()).await?;
    check(&mut failures, compare::lint()).await?;
    check(&mut failures, systems::lint()).await?;
    check(&mut failures, dependencies()).await?;

    Ok(failures)
}

/// Builds everything with Clippy, and runs the checks that reuse that build. Returns their
/// failures.
async fn check_build() -> anyhow::Result<Vec<anyhow::Error>> {
    let mut failures = Vec::new();
    let built = build::run(&["build"], build::EVERYTHING).await?;
    check(&mut failures, async { built.without_warnings() }).await?;

    // Each of these uses one core, so they run concurrently.
    let artifacts = &built.artifacts;
    let (documented, chosen) =
        tokio::join!(documentation::run(artifacts), features::run(artifacts));
    check(&mut failures, async { documented }).await?;
    check(&mut failures, async { chosen }).await?;

    Ok(failures)
}

/// Waits for a check, and keeps its failure for the end.
async fn check(
    failures: &mut Vec<anyhow::Error>,
    check: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<()> {
    match check.await {
        Err(error) if Failed::is_interrupt(&error) => return Err(error),
        Err(error) => {
            eprintln!("{error:#}");
            failures.push(error);
        }
        Ok(()) => {}
    }
    Ok(())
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
