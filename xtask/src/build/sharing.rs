//! Checks that each dependency is compiled once.
//!
//! Cargo compiles a crate again for each set of features, together with all that depends on it.
//! Which features it enables depends on the packages that a command selects.

use super::Build;
use crate::process::{announce, cargo, output};
use anyhow::ensure;
use std::collections::BTreeSet;

/// Compares the features of the commands that should share a build.
///
/// # Errors
///
/// If a crate's features differ.
pub(crate) async fn check() -> anyhow::Result<()> {
    announce("shared builds");

    let basic = crates(Build::Basic.packages()).await?;
    let full = crates(Build::Full.packages()).await?;

    let xtask = crates(&["--package", "xtask", "--edges", "normal,build"]).await?;

    let advice = "give it the same features in xtask/Cargo.toml";
    is_shared(&xtask, &basic, advice)?;
    is_shared(&xtask, &full, advice)
}

/// Lists the crates from a registry that `options` select, as `NAME VERSION FEATURES`.
async fn crates(options: &[&str]) -> anyhow::Result<BTreeSet<String>> {
    let mut tree = cargo(["tree", "--locked", "--prefix", "none", "--format", "{p} {f}"]);
    let listed = output(tree.args(options)).await?;

    // Packages of the workspace are listed with their path.
    let lines = listed.lines().filter(|line| !line.contains(" (/"));
    Ok(lines.map(|line| line.trim_end_matches(" (*)").to_owned()).collect())
}

/// Checks that every crate of `part` has the same features in `whole`.
fn is_shared(
    part: &BTreeSet<String>,
    whole: &BTreeSet<String>,
    advice: &str,
) -> anyhow::Result<()> {
    let mut differences = String::new();
    for line in part.difference(whole) {
        let name = line.split(' ').next();
        differences += &format!("\n  {line}");
        for other in whole.iter().filter(|other| other.split(' ').next() == name) {
            differences += &format!("\n    in the tests: {other}");
        }
    }

    ensure!(differences.is_empty(), "a crate is compiled twice; {advice}:{differences}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_crate_with_other_features_is_named_with_both_sets() {
        let set = |lines: &[&str]| lines.iter().map(ToString::to_string).collect();
        let whole = set(&["libc v0.2.0 std", "tokio v1.0.0 net,rt"]);
        is_shared(&set(&["libc v0.2.0 std"]), &whole, "").unwrap();

        let error = is_shared(&set(&["tokio v1.0.0 rt"]), &whole, "mend it").unwrap_err();
        let expected = "mend it:\n  tokio v1.0.0 rt\n    in the tests: tokio v1.0.0 net,rt";
        assert!(error.to_string().ends_with(expected), "{error}");
    }
}
