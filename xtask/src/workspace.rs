//! What `cargo metadata` says about the packages of the workspace.

use crate::process::{cargo, output};
use serde_json::Value;

/// A target that is compiled as a test program.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct TestTarget {
    pub(crate) package: String,
    /// `lib`, `bin` or `test`, as in cargo's options.
    pub(crate) kind: String,
    pub(crate) name: String,
}

/// Returns the `cargo metadata` of the workspace packages.
///
/// # Errors
///
/// When `cargo metadata` fails.
pub(crate) async fn metadata() -> anyhow::Result<Value> {
    let mut command = cargo(["metadata", "--no-deps", "--format-version", "1"]);
    Ok(serde_json::from_str(&output(&mut command).await?)?)
}

/// Returns the names of the packages that have a library.
pub(crate) fn libraries(metadata: &Value) -> Vec<String> {
    targets(metadata)
        .filter(|(_, target)| target["kind"][0] == "lib")
        .map(|(package, _)| text(&package["name"]))
        .collect()
}

/// Returns the targets that have tests.
pub(crate) fn test_targets(metadata: &Value) -> Vec<TestTarget> {
    targets(metadata)
        .filter(|(_, target)| target["test"] == true)
        .map(|(package, target)| TestTarget {
            package: text(&package["name"]),
            kind: text(&target["kind"][0]),
            name: text(&target["name"]),
        })
        .collect()
}

/// Lists every target, each with its package.
fn targets(metadata: &Value) -> impl Iterator<Item = (&Value, &Value)> {
    let packages = metadata["packages"].as_array().into_iter().flatten();
    packages.flat_map(|package| {
        let targets = package["targets"].as_array().into_iter().flatten();
        targets.map(move |target| (package, target))
    })
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
