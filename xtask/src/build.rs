//! The two builds of the workspace: a basic one that needs only Rust, and a full one that lints.
//!
//! Using Clippy as the compiler for workspace crates lets lints, tests and documentation share one
//! build of the dependencies. Cargo replays cached diagnostics when nothing needs rebuilding, so no
//! warning is lost.
//!
//! Every cargo command that shares the full build must be created with [`cargo`].

pub(crate) mod recorded;
pub(crate) mod sharing;

use crate::process::{self, run_and_read};
use anyhow::{Context as _, ensure};
use serde_json::Value;
use std::collections::BTreeSet;
use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use tokio::process::Command;

/// A wrapper that runs Clippy and records its arguments.
const COMPILER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/src/build/compiler.sh");

/// All targets that the tests need.
pub(crate) const EVERYTHING: &[&str] = &["--lib", "--bins", "--tests", "--examples"];

/// The variable that makes the demo and the basic tests use the full build.
const FULL_BUILD: &str = "POSTRIDER_FULL_BUILD";

/// A way to compile the workspace.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Build {
    /// The default features, with rustc.
    Basic,
    /// All features, with Clippy.
    Full,
}

impl Build {
    /// Returns the build of the demo and the basic tests.
    pub(crate) fn chosen() -> Self {
        let is_set = std::env::var_os(FULL_BUILD).is_some_and(|value| !value.is_empty());
        if is_set { Self::Full } else { Self::Basic }
    }

    /// Creates a cargo command with the compiler of this build.
    pub(crate) fn cargo<'a>(self, arguments: impl IntoIterator<Item = &'a str>) -> Command {
        match self {
            Self::Basic => process::cargo(arguments),
            Self::Full => cargo(arguments),
        }
    }

    /// Returns the options that select the packages of the basic tests. Together they decide the
    /// features of each dependency, so every command of this build selects all of them.
    pub(crate) fn packages(self) -> &'static [&'static str] {
        match self {
            Self::Basic => &["--workspace"],
            Self::Full => &["--workspace", "--all-features"],
        }
    }

    /// Builds the `postrider` program as the tests need it, and returns its path.
    ///
    /// # Errors
    ///
    /// When it cannot be compiled.
    pub(crate) async fn program(self) -> anyhow::Result<PathBuf> {
        // Cargo enables the features of dev-dependencies only with a test or an example among the
        // targets. This example is the smallest, and the setup runs it to download PostgreSQL.
        let targets = ["--bin=postrider", "--example=find"];
        let mut build = self.cargo([&["build"], self.packages(), &targets].concat());
        build.arg("--message-format=json-render-diagnostics");

        let mut program = None;
        run_and_read(build, |line| {
            let message = serde_json::from_str(line).unwrap_or_default();
            if let Some(built) = artifact(&message).filter(|built| built.is_program) {
                program = Some(built.path);
            }
        })
        .await?;
        program.context("cargo built no program")
    }
}

/// Creates a cargo command that compiles workspace crates with Clippy.
pub(crate) fn cargo<'a>(arguments: impl IntoIterator<Item = &'a str>) -> Command {
    let mut command = process::cargo(arguments);
    command.env("RUSTC_WORKSPACE_WRAPPER", COMPILER);
    command
}

/// A compiled library or binary of the workspace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Artifact {
    /// The directory of its package.
    pub(crate) package: PathBuf,
    pub(crate) is_program: bool,
    /// The output file.
    pub(crate) path: PathBuf,
}

/// The result of a build.
#[derive(Debug)]
pub(crate) struct Built {
    pub(crate) artifacts: Vec<Artifact>,
    warnings: usize,
}

impl Built {
    /// Checks that neither the compiler nor Clippy emitted a warning.
    ///
    /// # Errors
    ///
    /// When there was a warning; it has been printed.
    pub(crate) fn without_warnings(&self) -> anyhow::Result<()> {
        ensure!(self.warnings == 0, "the compiler emitted {} warnings", self.warnings);
        Ok(())
    }
}

/// Builds `targets` of all crates with `subcommand`, either `build` or `test --no-run`. Prints each
/// warning once.
///
/// # Errors
///
/// When something cannot be compiled.
pub(crate) async fn run(subcommand: &[&str], targets: &[&str]) -> anyhow::Result<Built> {
    let format = if std::io::stderr().is_terminal() {
        "--message-format=json-diagnostic-rendered-ansi"
    } else {
        "--message-format=json"
    };

    let options = ["--workspace", "--all-features", "--locked", format];
    let mut warnings = BTreeSet::new();
    let mut artifacts = Vec::new();
    run_and_read(cargo([subcommand, &options, targets].concat()), |line| {
        let Ok(line) = serde_json::from_str(line) else { return };
        // A library and its tests share source files, so their warnings repeat.
        if let Some(warning) = message(&line)
            && warnings.insert(warning.to_owned())
        {
            eprint!("{warning}");
        }
        artifacts.extend(artifact(&line));
    })
    .await?;

    Ok(Built { artifacts, warnings: warnings.len() })
}

/// Extracts the rendered compiler diagnostic from a cargo message.
fn message(message: &Value) -> Option<&str> {
    let is_diagnostic = message["reason"] == "compiler-message";
    is_diagnostic.then(|| message["message"]["rendered"].as_str()).flatten()
}

/// Extracts the workspace library or binary from a cargo message.
fn artifact(message: &Value) -> Option<Artifact> {
    let is_ours = message["package_id"].as_str()?.starts_with("path+file:");
    let kind = message["target"]["kind"][0].as_str()?;
    let is_test = message["profile"]["test"].as_bool()?;
    if !is_ours || is_test || !["bin", "lib"].contains(&kind) {
        return None;
    }

    Some(Artifact {
        package: Path::new(message["manifest_path"].as_str()?).parent()?.to_owned(),
        is_program: kind == "bin",
        path: message["filenames"][0].as_str()?.into(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_compiler_warning_is_extracted() {
        let warning = json!({ "reason": "compiler-message", "message": { "rendered": "unused" } });
        assert_eq!(message(&warning), Some("unused"));
        assert_eq!(message(&json!({ "reason": "build-finished" })), None);
    }

    #[test]
    fn workspace_libraries_and_binaries_are_artifacts_but_tests_are_not() {
        let parse = |id: &str, kind: &str, is_test: bool| {
            artifact(&json!({
                "reason": "compiler-artifact",
                "package_id": id,
                "manifest_path": "/a/Cargo.toml",
                "target": { "kind": [kind] },
                "profile": { "test": is_test },
                "filenames": ["/target/debug/a"],
            }))
        };

        let program = parse("path+file:///a#0.1.0", "bin", false).unwrap();
        assert!(program.is_program && program.package == Path::new("/a"));
        assert!(!parse("path+file:///a#0.1.0", "lib", false).unwrap().is_program);
        assert_eq!(parse("path+file:///a#0.1.0", "lib", true), None);
        assert_eq!(parse("path+file:///a#0.1.0", "example", false), None);
        assert_eq!(parse("registry+https://a#0.1.0", "lib", false), None);
    }
}
