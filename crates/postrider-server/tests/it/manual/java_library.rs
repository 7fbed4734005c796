//! The Java library and its Spring Boot starter: their own test suites, and the library's README.

use super::clients::{developer_shell, passes};
use super::{blocks, page};
use crate::program::Program;

/// Builds the jars unless they are current, and sets `CLASSPATH` to the library and its tests.
pub(super) const PREPARE: &str = r#""$ROOT/clients/java/install.sh"
    built="$ROOT/clients/java/postrider-client/target"
    export CLASSPATH="$built/classes:$built/test-classes:$(cat "$built/classpath.txt")""#;
pub(super) const JAVA: &str = "java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC";
const MAVEN: &str = "mvn --batch-mode --no-transfer-progress";

/// The goal compiles nothing, so other tests can read the classes meanwhile.
#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_java_package_passes_its_tests() {
    let test = format!(r#"cd "$ROOT/clients/java" && ./install.sh && {MAVEN} surefire:test"#);
    passes(&format!("{test} --fail-at-end -Djunit.jupiter.execution.timeout.default=20m")).await;

    passes(&format!(r#"cd "$ROOT/clients/java/kotlin-test" && {MAVEN} -DfailIfNoTests test"#))
        .await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_java_library_runs_its_readme_with_either_jackson_alone() {
    let readme = page("clients/java/README.md");
    let section = readme.split("\n## ").nth(1).unwrap();
    let [code] = blocks(section, "java");
    let [output] = blocks(section, "text");

    let program = Program::empty().await;
    let shell = developer_shell(&program);
    std::fs::write(shell.directory.join("Shop.java"), code).unwrap();

    for absent in ["tools/jackson", "fasterxml/jackson/core/jackson-databind"] {
        let jars = format!(r#"$(echo "$CLASSPATH" | tr : '\n' | grep -v {absent} | tr '\n' :)"#);
        let script = format!("{PREPARE}\nexec {JAVA} -cp \"{jars}\" Shop.java");
        assert_eq!(shell.ok(&script).await.out, output);
    }
}
