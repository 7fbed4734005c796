//! Detects whether the pinned dependencies of the client packages and the guides are installed.

use super::detect::runs;
use super::paths::PYTHON;
use serde_json::Value;

/// The directory of the Node package. Node looks for its dependencies there, not among the tools.
pub(crate) const NODE_CLIENT: &str = "clients/node";
/// The directory of the manual's examples in TypeScript.
pub(crate) const NODE_GUIDES: &str = "examples/guides/typescript";
/// The pip argument that names the Python package's development dependencies.
pub(super) const PYTHON_CLIENT: &str = "--requirement=clients/python/requirements-dev.txt";
/// The pip argument that names what else the manual's examples need.
pub(super) const PYTHON_GUIDES: &str = "--requirement=examples/guides/python/requirements.txt";

pub(super) fn has_python_dependencies(requirements: &str) -> bool {
    // Without an index, this succeeds only if there is nothing to install.
    runs(PYTHON, &["-m", "pip", "install", "--no-index", requirements])
}

pub(super) fn has_node_dependencies(directory: &str) -> bool {
    manifest(directory)["devDependencies"].as_object().is_some_and(|pinned| {
        pinned.iter().all(|(name, version)| {
            manifest(&format!("{directory}/node_modules/{name}"))["version"] == *version
        })
    })
}

/// Returns a package's manifest, or null if it cannot be read.
fn manifest(directory: &str) -> Value {
    let content = std::fs::read(format!("{directory}/package.json")).unwrap_or_default();
    serde_json::from_slice(&content).unwrap_or_default()
}
