//! `cargo xtask setup`: installs the missing tools that tests and checks need.
//!
//! A tool that cannot be installed is reported with the command that installs it, never skipped.

mod brokers;
mod detect;
mod download;
mod install;
mod jars;
mod paths;
mod projects;
mod requirements;
mod targets;

use crate::process::announce;
use anyhow::bail;
pub(crate) use jars::{KAFKA, has_jars};
pub(crate) use paths::PYTHON;
use postrider_embedded::{FindError, find_binaries};
pub(crate) use projects::{NODE_CLIENT, NODE_GUIDES};
use requirements::{REQUIREMENTS, Requirement, Scope, Source};
pub(crate) use targets::OTHER_TARGETS;

/// The requirements of other scopes that `cargo xtask package` shares.
const FOR_PACKAGING: [&str; 5] =
    ["Python with venv", "Node.js with npm", "Python client tools", "Node client tools", "make"];
/// The requirements of `cargo xtask test-install`.
const FOR_INSTALL_TESTS: [&str; 8] = [
    "PostgreSQL",
    "Python with venv",
    "pip",
    "Node.js with npm",
    "Git",
    "OpenSSL",
    "moto",
    "Flask-CORS",
];
/// The requirements of `cargo xtask quick`, which builds all features.
const FOR_QUICK: [&str; 10] = [
    "PostgreSQL",
    "Python with venv",
    "cargo-nextest",
    "make",
    "C++",
    "pkg-config",
    "OpenSSL headers",
    "Git",
    "rustfmt",
    "Clippy",
];
/// The requirements of `cargo xtask compare`: pairs of a need that its driver reports, and a
/// requirement.
const FOR_COMPARISON: [(&str, &str); 10] = [
    ("python", "Python with venv"),
    ("node", "Node.js with npm"),
    ("node-client", "Node client tools"),
    ("java", "JDK"),
    ("java", "Maven"),
    ("kafka", "JDK"),
    ("kafka", "Maven"),
    ("kafka", "OpenSSL"),
    ("kafka", "Apache Kafka"),
    ("pooler", "PgBouncer"),
];
/// The requirements of fetching jars.
const FOR_JARS: [&str; 2] = ["JDK", "Maven"];
/// The parts of `cargo xtask test-install` that start Kafka, and the others that need Java.
const PARTS_WITH_KAFKA: [&str; 3] = ["sinks", "kafka", "kafka-tls"];
const PARTS_WITH_JAVA: [&str; 7] =
    ["binaries", "jar", "handlers", "java", "gradle", "sources", "java-client"];
/// The requirements of the site's pages.
const FOR_SITE: [&str; 2] = ["Python with venv", "Zensical"];
/// The requirements of the references of the Python, Node and Java libraries.
const FOR_REFERENCES: [&str; 5] =
    ["Python client tools", "Node.js with npm", "Node client tools", "JDK", "Maven"];

/// What a run is going to do.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Purpose<'a> {
    /// The full tier of tests, of these packages or of all when none is named.
    FullTier(&'a [String]),
    /// What the long tier needs besides the tools of the full tier.
    LongTier,
    /// The lints and unit tests.
    Quick,
    /// The full tier and all checks.
    Ci,
    /// The lints for Windows and macOS.
    OtherSystems,
    /// Building the pages of the manual's site.
    Site,
    /// Generating the libraries' references.
    References,
    /// Building the packages.
    Packaging,
    /// What only some packages need, given the task's arguments.
    PackageParts(&'a [String]),
    /// Installing and running the packages.
    InstallTests,
    /// What only some tests of packages need, given the task's arguments.
    InstallParts(&'a [String]),
    /// The comparison with other job queues, with these needs of the chosen systems.
    Comparison(&'a [String]),
}

impl Purpose<'_> {
    fn needs(self, need: &Requirement) -> bool {
        match (self, &need.scope) {
            (Self::LongTier, scope) => *scope == Scope::LongTier || FOR_JARS.contains(&need.name),
            (Self::Quick, _) => FOR_QUICK.contains(&need.name),
            (Self::OtherSystems, _) => matches!(need.source, Source::OtherTargets),
            (Self::Site, _) => FOR_SITE.contains(&need.name),
            (Self::References, _) => FOR_REFERENCES.contains(&need.name),
            (Self::Packaging, Scope::Packaging) => true,
            (Self::Packaging, _) => FOR_PACKAGING.contains(&need.name),
            (Self::InstallTests, _) => FOR_INSTALL_TESTS.contains(&need.name),
            (Self::PackageParts(arguments), _) => {
                FOR_JARS.contains(&need.name) && selects(arguments, &["java-client"])
            }
            (Self::InstallParts(arguments), _) if selects(arguments, &PARTS_WITH_KAFKA) => {
                FOR_JARS.contains(&need.name) || need.name == "Apache Kafka"
            }
            (Self::InstallParts(arguments), _) => {
                FOR_JARS.contains(&need.name) && selects(arguments, &PARTS_WITH_JAVA)
            }
            (Self::Comparison(needs), _) => {
                needs.iter().any(|name| FOR_COMPARISON.contains(&(name.as_str(), need.name)))
            }
            (_, Scope::Packaging | Scope::LongTier | Scope::OnDemand)
            | (Self::FullTier(_), Scope::Checks) => false,
            (Self::Ci, _) | (Self::FullTier(_), Scope::FullTier) => true,
            (Self::FullTier(named), Scope::Packages(packages)) => may_select(named, packages),
        }
    }

    fn missing(self) -> Vec<&'static Requirement> {
        REQUIREMENTS.iter().filter(|need| self.needs(need) && !(need.is_installed)()).collect()
    }
}

/// Returns whether a task's arguments select one of `parts`. Naming no part selects all.
fn selects(arguments: &[String], parts: &[&str]) -> bool {
    let mut named = Vec::new();
    let mut arguments = arguments.iter();
    while let Some(argument) = arguments.next() {
        if argument == "--program" {
            // The option's value is not a part.
            arguments.next();
        } else if !argument.starts_with('-') {
            named.push(argument.as_str());
        }
    }

    named.is_empty() || named.iter().any(|name| parts.contains(name))
}

/// Returns whether Cargo treats a package name as a glob.
pub(crate) fn is_glob(name: &str) -> bool {
    name.contains(['*', '?', '['])
}

/// Returns whether the `--package` arguments `named` may select one of `packages`. An empty list
/// selects all packages, and a glob is assumed to match.
pub(crate) fn may_select(named: &[String], packages: &[&str]) -> bool {
    named.is_empty() || named.iter().any(|name| is_glob(name) || packages.contains(&name.as_str()))
}

/// Downloads PostgreSQL if none is installed.
///
/// # Errors
///
/// If that fails, or if the directory that the user named is unusable.
pub(crate) async fn postgresql() -> anyhow::Result<()> {
    match find_binaries() {
        Ok(_) => Ok(()),
        Err(FindError::NotFound { .. }) => download::and_start_again().await,
        Err(error) => Err(error.into()),
    }
}

/// Installs the tools of all tiers and checks.
///
/// # Errors
///
/// If an installation fails or requires root.
pub(crate) async fn everything() -> anyhow::Result<()> {
    for purpose in [Purpose::Ci, Purpose::LongTier, Purpose::Site, Purpose::OtherSystems] {
        run(purpose, false).await?;
    }
    Ok(())
}

/// Installs the tools missing for `purpose`. With `anyway`, installs the other tools even if the
/// system packages fail.
///
/// # Errors
///
/// If an installation fails or requires root.
pub(crate) async fn run(purpose: Purpose<'_>, anyway: bool) -> anyhow::Result<()> {
    let missing = purpose.missing();
    if missing.is_empty() {
        return Ok(());
    }

    announce("not installed yet");
    for Requirement { name, purpose, .. } in &missing {
        eprintln!("{name}: {purpose}");
    }

    let packages = if missing.iter().any(|need| matches!(need.source, Source::System { .. })) {
        install::packages(&missing).await
    } else {
        Ok(())
    };
    if anyway {
        let tools = install::tools(&missing).await;
        packages.and(tools)?;
    } else {
        packages?;
        install::tools(&missing).await?;
    }

    let describe = |need: &&Requirement| format!("{}: {}", need.name, need.purpose);
    let left: Vec<String> = purpose.missing().iter().map(describe).collect();
    if !left.is_empty() {
        bail!("still missing, or too old; install these yourself:\n{}", left.join("\n"));
    }

    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn needed(purpose: Purpose<'_>, name: &str) -> bool {
        purpose.needs(REQUIREMENTS.iter().find(|need| need.name == name).unwrap())
    }

    #[test]
    fn only_packaging_requires_its_toolchain() {
        assert!(needed(Purpose::Packaging, "Zig") && !needed(Purpose::Ci, "Zig"));
        assert!(!needed(Purpose::Packaging, "PostgreSQL"));
        assert!(FOR_PACKAGING.iter().all(|name| needed(Purpose::Packaging, name)));
        assert!(FOR_INSTALL_TESTS.iter().all(|name| needed(Purpose::InstallTests, name)));
        assert!(FOR_SITE.iter().all(|name| needed(Purpose::Site, name)));
        assert!(FOR_QUICK.iter().all(|name| needed(Purpose::Quick, name)));
    }

    #[test]
    fn a_comparison_requires_only_the_tools_of_its_systems() {
        for (need, name) in FOR_COMPARISON {
            assert!(needed(Purpose::Comparison(&[need.to_owned()]), name));
            assert!(!needed(Purpose::Comparison(&["pgmq-adapter".to_owned()]), name));
        }
    }

    #[test]
    fn only_the_parts_with_java_require_it() {
        assert!(!needed(Purpose::Packaging, "JDK") && !needed(Purpose::InstallTests, "JDK"));
        assert!(needed(Purpose::PackageParts(&["--program".into(), "a".into()]), "JDK"));
        assert!(needed(Purpose::InstallParts(&[]), "Apache Kafka"));

        let jar = ["jar".to_owned()];
        assert!(!needed(Purpose::PackageParts(&jar), "JDK"));
        assert!(needed(Purpose::InstallParts(&jar), "JDK"));
        assert!(!needed(Purpose::InstallParts(&jar), "Apache Kafka"));
    }

    #[test]
    fn only_the_long_tier_requires_debezium_and_chromium() {
        assert!(needed(Purpose::LongTier, "Debezium") && needed(Purpose::LongTier, "Maven"));
        assert!(!needed(Purpose::Ci, "Debezium"));
        assert!(needed(Purpose::LongTier, "Chromium") && !needed(Purpose::Ci, "Chromium"));
    }

    #[test]
    fn tests_of_one_package_require_only_its_tools() {
        let core = ["postrider-core".to_owned()];
        assert!(needed(Purpose::FullTier(&core), "PostgreSQL"));
        assert!(!needed(Purpose::FullTier(&core), "Tinyproxy"));
        assert!(needed(Purpose::FullTier(&["postrider-server".to_owned()]), "Tinyproxy"));
        assert!(needed(Purpose::FullTier(&["postrider-*".to_owned()]), "Tinyproxy"));
    }

    #[test]
    fn tests_do_not_require_the_tools_of_other_checks() {
        assert!(needed(Purpose::FullTier(&[]), "Tinyproxy"));
        assert!(!needed(Purpose::FullTier(&[]), "cargo-deny"));
        assert!(needed(Purpose::Ci, "cargo-deny"));
    }
}
