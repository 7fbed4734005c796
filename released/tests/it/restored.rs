//! Command lines and builds that a release accepted still work, with the same result.

use std::path::Path;

use tokio::process::Command;

use crate::programs::run_to_end;
use crate::release::{RELEASES, Restored};

const TYPES: &str = "select concat_ws(' ', type, exposure, version, description, schema)
    from postrider.event_type where type like 'file.%' order by type";
const SUBSCRIPTIONS: &str = "select concat_ws(' ', name, sink, settings ->> 'ca_file')
    from postrider.subscription where name like 'far.%' order by name";

/// Command lines that a stricter check of the input could reject, and a query for their effect.
const LINES: [(&str, &str); 7] = [
    ("types declare --file FILE --external", TYPES),
    ("types declare --file FILE --internal", TYPES),
    ("types declare --file FILE --description text --version 2", TYPES),
    ("types declare --file FILE --json-schema FILE --check warn", TYPES),
    (
        "subscriptions create far.nats --type order.placed --sink nats --set subject=a \
         --set url=tls://broker.invalid --set ca_file=/no/such/file",
        SUBSCRIPTIONS,
    ),
    (
        "subscriptions create far.rabbitmq --type order.placed --sink rabbitmq \
         --set url=amqps://broker.invalid --set ca_file=/no/such/file",
        SUBSCRIPTIONS,
    ),
    ("apply FILE", SUBSCRIPTIONS),
];

const FILE: &str = r#"
[types."file.kept"]
[types."file.sent"]
exposure = "external"

[subscriptions."far.applied"]
globs = ["file.sent"]
sink = "nats"
settings = { url = "tls://broker.invalid", subject = "a", ca_file = "/no/such/file" }
"#;

#[tokio::test]
async fn a_command_line_that_a_release_accepted_has_the_same_effect() {
    let mut accepted = [false; LINES.len()];
    for release in RELEASES {
        let then = Restored::untouched(release).await;
        let now = Restored::migrated(release).await;
        let Some(released) = then.released_program() else { return };
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{}.toml", now.db.name()));
        std::fs::write(&file, FILE).unwrap();
        let word = |word| if word == "FILE" { file.to_str().unwrap() } else { word };
        for ((line, effect), accepted) in LINES.into_iter().zip(&mut accepted) {
            let arguments: Vec<&str> = line.split_whitespace().map(word).collect();
            if released.run(&arguments).await.code != 0 {
                continue;
            }
            *accepted = true;
            now.program().ok(&arguments).await;
            let expected = then.texts(effect).await;
            assert!(!expected.is_empty(), "{line}");
            assert_eq!(now.texts(effect).await, expected, "{line}");
        }
        std::fs::remove_file(file).unwrap();
    }
    assert_eq!(accepted, [true; LINES.len()], "no release accepts one of the lines");
}

#[tokio::test]
async fn tail_runs_the_jobs_of_a_kind_that_is_given_as_the_subscription() {
    for release in RELEASES {
        let restored = Restored::migrated(release).await;
        let tail = ["tail", "--subscription", "report.build", "--exec", "cat"];
        let tail = restored.program().start(&tail);
        let job = tail.wait_for_documents(1).await.remove(0);
        assert_eq!(job["kind"], "report.build");
        tail.stop().await;
        let state =
            format!("select state::text from postrider.job_history where id = {}", job["id"]);
        assert_eq!(restored.texts(&state).await, ["completed"]);
    }
}

/// Builds nothing: the commands `demo` and `bench` are there if their crate is.
#[tokio::test]
async fn the_binary_keeps_its_features_and_has_the_demo_without_any() {
    let released = "demo kafka mcp mqtt nats pubsub rabbitmq redis sns sqs torture";
    for features in ["", released] {
        let mut tree = Command::new(env!("CARGO"));
        tree.current_dir(env!("CARGO_MANIFEST_DIR"));
        tree.args(["tree", "--frozen", "--package=postrider-server", "--edges=normal"]);
        tree.args(["--no-default-features", "--features", features]);
        run_to_end(tree).await.code(0).prints("postrider-demo v");
    }
}
