//! Fetches the dependencies of a Maven project into one directory, for use as a class path.

use crate::process::{command, run};
use std::path::{Path, PathBuf};

/// The project with Apache Kafka's jars, and the script that starts a broker from them.
pub(crate) const KAFKA: &str = "crates/postrider-sinks/tests/kafka";
/// The project with the jars of the oldest Kafka that the sink supports.
pub(super) const KAFKA_OLDEST: &str = "crates/postrider-sinks/tests/kafka-oldest";
/// The project with Debezium's jars.
pub(super) const DEBEZIUM: &str = "crates/postrider-sinks/tests/debezium";

/// Has a directory of jars for each project.
const JARS: &str = "target/ci-tools/jars";
const GOAL: &str = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies";
/// The file that lists the dependencies. Its copy among the jars shows that they are complete.
const MANIFEST: &str = "pom.xml";

/// Returns whether the jars are those that the project lists now.
pub(crate) fn has_jars(project: &str) -> bool {
    let manifest = |directory: &Path| std::fs::read(directory.join(MANIFEST)).ok();
    let fetched = manifest(&directory(project));
    fetched.is_some() && fetched == manifest(Path::new(project))
}

/// Replaces the project's jars, so that no older version stays on the class path.
pub(super) async fn fetch(project: &str) -> anyhow::Result<()> {
    let directory = std::path::absolute(directory(project))?;
    if directory.exists() {
        std::fs::remove_dir_all(&directory)?;
    }

    let output = format!("-DoutputDirectory={}", directory.display());
    run(command("mvn", &["--batch-mode", "--quiet", "--file", project, GOAL, &output])).await?;

    std::fs::copy(Path::new(project).join(MANIFEST), directory.join(MANIFEST))?;
    Ok(())
}

fn directory(project: &str) -> PathBuf {
    Path::new(JARS).join(Path::new(project).file_name().unwrap_or_default())
}
