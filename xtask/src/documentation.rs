//! Builds the documentation of every crate, and fails on broken links.
//!
//! rustdoc reuses the dependencies built for the tests. `cargo doc` would check them all again.

use crate::build::Artifact;
use crate::build::recorded::Recorded;
use crate::process::{announce, command, run_quietly};
use anyhow::ensure;
use std::path::Path;

/// The output directory, with one subdirectory per crate.
const PAGES: &str = "target/documentation";

/// Builds the documentation of `artifacts`.
///
/// # Errors
///
/// If rustdoc emits a warning.
pub(crate) async fn run(artifacts: &[Artifact]) -> anyhow::Result<()> {
    announce("documentation");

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
        let starts = ["--emit", "--error-format", "--json", "--allow", "--warn", "--deny"];
        !compiler_only && !starts.iter().any(|start| option.starts_with(start))
    });

    let name = artifact.path.file_name().unwrap_or_default();
    let mut rustdoc = command("rustdoc", &arguments);
    rustdoc.args(["-D", "warnings", "--out-dir"]).arg(Path::new(PAGES).join(name));
    rustdoc.envs(recorded.variables);

    if artifact.is_program {
        // Only contributors read the documentation of a binary.
        rustdoc.arg("--document-private-items");
    }

    Ok(run_quietly(rustdoc).await?.success())
}
