//! Where the installed tools are.

/// Where programs from PyPI and npm go. Tests look there, too.
pub(super) const TOOLS: &str = "target/ci-tools";

/// The Python interpreter that has the PyPI packages.
pub(crate) const PYTHON: &str = "target/ci-tools/bin/python3";
