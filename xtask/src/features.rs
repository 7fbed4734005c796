//! Checks that crates compile without warnings under different feature sets.
//!
//! Reruns the all-features compiler command without the disabled features and their optional
//! crates, so no dependency is rebuilt. This cannot detect reliance on a dependency's feature that
//! only another feature set enables.

use crate::build::Artifact;
use crate::build::recorded::{FOR_CARGO, Recorded};
use crate::process::{announce, command, run_quietly};
use crate::workspace;
use anyhow::{Context as _, ensure};
use serde_json::Value;
use std::collections::BTreeSet;

/// The feature sets to check for each crate. Other features only add to code that all these share.
const FEATURE_SETS: [(&str, &[&str]); 4] = [
    (
        "postrider",
        &[
            "",
            "tokio-postgres",
            "deadpool-postgres",
            "sqlx",
            "sqlx-0-8",
            "diesel-async",
            "sea-orm",
            "opentelemetry",
            "engine",
            "engine,sqlx",
            "webhook",
        ],
    ),
    ("postrider-sinks", &["", "default", "trial", "kafka", "pubsub", "sns", "sqs"]),
    ("postrider-http", &["", "default"]),
    ("postrider-cli", &["", "default"]),
];

/// Checks each feature set, using the libraries found in `artifacts`.
///
/// # Errors
///
/// If the compiler emits a warning.
pub(crate) async fn run(artifacts: &[Artifact]) -> anyhow::Result<()> {
    announce("feature sets");
    for (name, choices) in FEATURE_SETS {
        check(artifacts, name, choices).await?;
    }
    Ok(())
}

/// Compiles the crate `name` with each of the feature sets in `choices`.
async fn check(artifacts: &[Artifact], name: &str, choices: &[&str]) -> anyhow::Result<()> {
    let is_library =
        |artifact: &&Artifact| !artifact.is_program && artifact.package.ends_with(name);
    let library = artifacts.iter().find(is_library);
    let library = library.with_context(|| format!("{name} is not built"))?;
    let recorded = Recorded::of(&library.path)?;

    let metadata = workspace::metadata().await?;
    let packages = metadata["packages"].as_array().into_iter().flatten();
    let package = packages.into_iter().find(|package| package["name"] == name);
    let package = package.with_context(|| format!("{name} is not a workspace member"))?;

    let mut failed = Vec::new();
    for choice in choices {
        let chosen = FeatureSet::of(package, choice);
        let arguments = recorded.only(|option, value| match option {
            "--cfg" => chosen.has_feature(value),
            "--extern" => chosen.has_crate(value),
            "-C" | "--out-dir" => false,
            _ => !FOR_CARGO.iter().any(|start| option.starts_with(start)),
        });

        let mut rustc = command("rustc", &arguments);
        rustc.args(["-D", "warnings", "--emit=metadata", "--out-dir", "target/features"]);
        rustc.envs(recorded.variables.clone());

        if !run_quietly(rustc).await?.success() {
            eprintln!("the errors above are with the features {choice:?}");
            failed.push(choice);
        }
    }

    ensure!(failed.is_empty(), "{name} does not compile with {failed:?}");
    Ok(())
}

/// A feature set, with everything that it enables.
#[derive(Debug, Default)]
struct FeatureSet {
    features: BTreeSet<String>,
    /// Optional dependencies that no enabled feature requires.
    absent: BTreeSet<String>,
}

impl FeatureSet {
    /// Resolves a comma-separated list of features transitively.
    fn of(package: &Value, choice: &str) -> Self {
        let mut features = BTreeSet::new();
        let mut crates = BTreeSet::new();
        let mut pending: Vec<&str> = choice.split(',').filter(|name| !name.is_empty()).collect();

        while let Some(name) = pending.pop() {
            if let Some(name) = name.strip_prefix("dep:") {
                crates.insert(name.to_owned());
            } else if name.contains('/') {
                // A dependency's feature, which the all-features build has already enabled.
            } else if features.insert(name.to_owned()) {
                let implied = package["features"][name].as_array().into_iter().flatten();
                pending.extend(implied.filter_map(Value::as_str));
            }
        }

        let dependencies = package["dependencies"].as_array().into_iter().flatten();
        let optional = dependencies.filter(|dependency| dependency["optional"] == true);
        let names = optional.filter_map(|it| it["rename"].as_str().or(it["name"].as_str()));
        let absent = names.filter(|name| !crates.contains(*name));
        Self { features, absent: absent.map(|name| name.replace('-', "_")).collect() }
    }

    /// Returns whether a condition such as `feature="engine"` holds.
    fn has_feature(&self, condition: &str) -> bool {
        let feature = condition.strip_prefix("feature=\"").map(|name| name.trim_end_matches('"'));
        feature.is_none_or(|feature| self.features.contains(feature))
    }

    /// Returns whether a dependency, given as `NAME=FILE`, is enabled.
    fn has_crate(&self, argument: &str) -> bool {
        !self.absent.contains(argument.split('=').next().unwrap_or(argument))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_feature_set_enables_only_its_transitive_features_and_crates() {
        let package = json!({
            "features": {
                "engine": ["sql", "tokio/rt", "dep:tokio"],
                "sql": ["dep:tokio-postgres"],
                "other": ["dep:sqlx"],
            },
            "dependencies": [
                { "name": "tokio", "optional": true },
                { "name": "tokio-postgres", "optional": true },
                { "name": "sqlx", "optional": true },
                { "name": "serde", "optional": false },
            ],
        });

        let chosen = FeatureSet::of(&package, "engine");
        let has =
            ["engine", "sql", "other"].map(|f| chosen.has_feature(&format!("feature=\"{f}\"")));
        assert_eq!(has, [true, true, false]);
        let names = ["tokio_postgres=a.rlib", "serde=a.rlib", "sqlx=a.rlib"];
        assert_eq!(names.map(|name| chosen.has_crate(name)), [true, true, false]);
    }
}
