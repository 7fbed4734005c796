//! Delivers from a process with an environment of its own, to test the credentials of a machine.
//!
//! The process inherits no variable. The services, STS for a web identity and the metadata services
//! are all redirected to the test's mock. AWS profiles that assume a role or use single sign-on,
//! and the logins of `gcloud`, cannot be redirected, so no test may configure them.

use postrider_core::Settings;
use serde_json::{Value, json};

use crate::mock::Mock;
use crate::support::{answers, numbered};

/// The variable that tells the process what to do.
const TASK: &str = "POSTRIDER_TEST_TASK";
const ENTRY_POINT: &str = "machine::an_invalid_endpoint_is_blamed_on_its_variable";
/// What precedes an answer in the output.
const ANSWER: &str = "answer: ";

/// Opens `sink` once, delivers `batches` batches of one event, and returns their answers.
pub(crate) async fn deliver_with(
    mock: &Mock,
    variables: &[(&str, &str)],
    (sink, settings): (&str, &Settings),
    batches: usize,
) -> Vec<String> {
    let task = json!({ "sink": sink, "settings": settings.to_stored(), "batches": batches });
    let mut command = tokio::process::Command::new(std::env::current_exe().unwrap());
    command.args(["--nocapture", "--exact", ENTRY_POINT]).env_clear();
    command.env("HOME", "/no/such/home").env("GCE_METADATA_HOST", &mock.address);
    for name in [
        "AWS_ENDPOINT_URL",
        "AWS_EC2_METADATA_SERVICE_ENDPOINT",
        "CLOUDSDK_API_ENDPOINT_OVERRIDES_PUBSUB",
    ] {
        command.env(name, mock.url());
    }
    command.envs(variables.iter().copied()).env(TASK, task.to_string()).kill_on_drop(true);
    let output = command.output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    let output = String::from_utf8(output.stdout).unwrap();
    let answers = output.lines().filter_map(|line| Some(line.split_once(ANSWER)?.1.to_owned()));
    answers.collect()
}

/// Does the work of [`deliver_with`] in the new process.
async fn perform(task: &Value) {
    let settings: Settings = serde_json::from_value(task["settings"].clone()).unwrap();
    let sink = postrider_sinks::all().into_iter().find(|sink| task["sink"] == sink.kind.as_str());
    let sink = match sink.unwrap().open(&settings) {
        Ok(sink) => sink,
        Err(invalid) => return println!("{ANSWER}invalid: {invalid}"),
    };
    for _ in 0..task["batches"].as_u64().unwrap() {
        println!("{ANSWER}{}", answers(&*sink, &numbered(1)).await[0]);
    }
}

/// This is also the entry point of the new process, since a test binary can only run tests.
#[tokio::test]
async fn an_invalid_endpoint_is_blamed_on_its_variable() {
    if let Ok(task) = std::env::var(TASK) {
        return perform(&serde_json::from_str(&task).unwrap()).await;
    }
    let mock = Mock::start(|_| (500, String::new())).await;
    let url = format!("{}/queue", mock.url());
    let queue = crate::moto::arn("sqs", "a");
    let variables = [("AWS_ENDPOINT_URL_SQS", &*url)];
    let settings = Settings::from([("queue", queue)]);
    let answers = deliver_with(&mock, &variables, ("sqs", &settings), 1).await;
    assert!(answers[0].contains("AWS_ENDPOINT_URL_SQS is unusable"), "{answers:?}");
}
