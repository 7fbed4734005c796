//! Follows the guides in each language. `examples/guides/README.md` explains how.

use super::clients::{PYTHON, developer_shell, passes};
use crate::program::Program;

async fn follow(language: &str) {
    let program = Program::empty().await;
    let mut shell = developer_shell(&program);
    for service in ["POSTRIDER_TEST_DATABASE_URL", "POSTRIDER_TEST_KAFKA_URL"] {
        shell = shell.with(service, &std::env::var(service).unwrap());
    }

    let ended = shell.run(&format!(r#""$ROOT/examples/guides/follow" {language}"#)).await;
    assert_eq!(ended.code, 0, "{}\n{}", ended.out, ended.err);
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_pages_show_the_code_of_their_programs() {
    passes(&format!(r#"{PYTHON} "$ROOT/examples/guides/runner/excerpts.py" --check"#)).await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_runner_notices_a_page_that_is_wrong() {
    passes(&format!(r#"{PYTHON} -m pytest -p no:cacheprovider "$ROOT/examples/guides/runner""#))
        .await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_pages_of_commands_print_what_they_show() {
    follow("shell").await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn the_python_examples_print_what_the_pages_show() {
    follow("python").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_typescript_examples_print_what_the_pages_show() {
    follow("typescript").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_java_examples_print_what_the_pages_show() {
    follow("java").await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_rust_examples_print_what_the_pages_show() {
    follow("rust").await;
}
