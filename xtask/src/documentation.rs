//! Builds the documentation of every crate, and fails on broken links.
//!
//! rustdoc reuses the dependencies built for the tests. `cargo doc` would check them all again.

use crate::build::Artifact;
use crate::build::recorded::{FOR_CARGO, Recorded};
use crate::process::{announce, command, run_quietly};
use anyhow::ensure;
use std::path::Path;

/// The output directory, with a subdirectory for each crate that is not in the reference.
const PAGES: &str = "target/documentation";
/// The Rust reference of the manual. Its crates share a directory, and so link to each other.
pub(crate) const REFERENCE: &str = "target/documentation/reference";
/// The packages that applications use.
const IN_REFERENCE: [&str; 6] = [
    "postrider",
    "postrider-core",
    "postrider-panel",
    "postrider-sinks",
    "postrider-testkit",
    "postrider-webhook",
];

/// Returns whether the manual's reference covers an artifact.
pub(crate) fn is_in_reference(artifact: &Artifact) -> bool {
    IN_REFERENCE.iter().any(|package| artifact.package.ends_with(Path::new("crates").join(package)))
}

/// Builds the documentation of `artifacts`.
///
/// # Errors
///
/// If rustdoc emits a warning.
pub(crate) async fn run(artifacts: &[Artifact]) -> anyhow::Result<()> {
    announce("documentation");

    // rustdoc would keep the pages of items that are gone.
    let _ = std::fs::remove_dir_all(REFERENCE);

    let mut failed = Vec::new();
    for artifact in artifacts {
        if !document(artifact).await? {
            failed.push(artifact.path.display().to_string());
        }
    }

    ensure!(failed.is_empty(), "rustdoc failed for: {}", failed.join(", "));
    Ok(())
}

/// Builds the documentation of one artifact. Returns whether it built without warnings.
async fn document(artifact: &Artifact) -> anyhow::Result<bool> {
    let recorded = Recorded::of(&artifact.path)?;
    let arguments = recorded.only(|option, _| {
        let compiler_only = ["-C", "--out-dir"].contains(&option);
        let mut starts = FOR_CARGO.iter().chain(&["--allow", "--warn", "--deny"]);
        !compiler_only && !starts.any(|start| option.starts_with(start))
    });

    let name = artifact.path.file_name().unwrap_or_default();
    let pages =
        if is_in_reference(artifact) { REFERENCE.into() } else { Path::new(PAGES).join(name) };

    let mut rustdoc = command("rustdoc", &arguments);
    rustdoc.args(["-D", "warnings", "--out-dir"]).arg(pages);
    rustdoc.envs(recorded.variables);

    if artifact.is_program {
        // Only contributors read the documentation of a binary.
        rustdoc.arg("--document-private-items");
    }

    Ok(run_quietly(rustdoc).await?.success())
}
