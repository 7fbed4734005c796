//! Each language's client runs the generated programs of `clients/conformance`, and their changes.

use postrider_testkit::by_tier;

use super::Worker;

async fn runs_generated_programs(worker: Worker) {
    let quick = ["--changes 4", "--programs 12"];
    let long = ["--changes 8 --seconds 60", "--programs 30 --seconds 60"];
    worker.passes(&by_tier(quick, long)).await;
}

#[tokio::test]
#[ignore = "full tier: needs other languages"]
async fn in_python() {
    runs_generated_programs(Worker::python()).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn in_python_threads() {
    runs_generated_programs(Worker::python_threads()).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn in_minified_javascript() {
    let command = "node minified.mjs".to_owned();
    runs_generated_programs(Worker { command, ..Worker::node() }).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn in_java() {
    runs_generated_programs(Worker::java()).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn in_rust() {
    runs_generated_programs(Worker::rust()).await;
}
