//! A deploy can be rolled back: each compatible release works on the current schema, and alongside
//! the current binary, whichever starts first.

use std::collections::BTreeSet;

use postrider_testkit::wait_until;

use crate::programs::{Program, Running, TIMEOUT};
use crate::receiver::Receiver;
use crate::release::{OLDEST_COMPATIBLE, Restored, compatible};
use crate::users::instance;

/// How many events each program records.
const EVENTS: usize = 50;

/// A running binary that fans out, sends webhooks and handles the subscription `both`.
struct Node {
    program: Program,
    serve: Running,
    tail: Running,
    /// Handles a subscription that the other binary does not, so that both must do work.
    own: Running,
}

impl Node {
    async fn start(program: Program, name: &str) -> Self {
        let serve = program.serve().await;
        let tail = program.start(&["tail", "--subscription", "both", "--type", "order.placed"]);
        tail.wait_for("following `both`").await;
        let own = program.start(&["tail", "--subscription", name, "--type", "order.placed"]);
        own.wait_for("following").await;
        Self { program, serve, tail, own }
    }

    async fn stop(self) -> Program {
        tokio::join!(self.own.stop(), self.tail.stop(), self.serve.stop());
        self.program
    }
}

async fn record(program: &Program, prefix: &str) {
    let line = |n| format!("{{\"type\": \"order.placed\", \"subject\": \"{prefix}:{n}\"}}\n");
    let lines: String = (0..EVENTS).map(line).collect();
    program.feed(&["record", "--ndjson", "--batch", "7"], lines.as_bytes()).await.code(0);
}

/// Records from both binaries concurrently, and asserts that each event is handled and sent once.
/// One of them may have done it all, so `first` then stops, and `second` must deliver its events.
async fn share_the_work(first: Node, second: Node, receiver: &Receiver, owed: usize) {
    tokio::join!(record(&first.program, "first"), record(&second.program, "second"));
    let ours = |subject: &str| subject.starts_with("first:") || subject.starts_with("second:");
    let printed = |node: &Node| -> Vec<String> {
        let events = node.tail.documents();
        let subjects = events.iter().map(|event| event["subject"].as_str().unwrap().to_owned());
        subjects.filter(|subject| ours(subject)).collect()
    };
    let handled = wait_until("all events are handled", TIMEOUT, async || {
        let handled = [printed(&first), printed(&second)].concat();
        let distinct = handled.iter().collect::<BTreeSet<_>>().len();
        if distinct == 2 * EVENTS { Ok(handled) } else { Err(format!("{distinct} handled")) }
    })
    .await;
    assert_eq!(handled.len(), 2 * EVENTS, "an event was handled twice: {handled:?}");
    // Plus the events that were still owed in the dump.
    let sent = receiver.wait_for(2 * EVENTS + owed).await;
    let ids: BTreeSet<_> = sent.iter().map(|request| &request.headers["webhook-id"]).collect();
    assert_eq!(
        (ids.len(), sent.len()),
        (2 * EVENTS + owed, 2 * EVENTS + owed),
        "duplicate webhook"
    );
    for node in [&first, &second] {
        node.own.wait_for(&format!("first:{}", EVENTS - 1)).await;
        node.own.wait_for(&format!("second:{}", EVENTS - 1)).await;
    }
    record(&first.stop().await, "alone").await;
    second.tail.wait_for(&format!("alone:{}", EVENTS - 1)).await;
    receiver.wait_for(3 * EVENTS + owed).await;
    second.stop().await;
}

#[tokio::test]
async fn the_schema_admits_the_releases_that_are_tested_as_compatible() {
    let db = instance().await;
    let oldest = "select schema_version from postrider.function_set";
    let oldest: i32 = db.client().await.query_one(oldest, &[]).await.unwrap().get(0);
    assert_eq!(
        oldest, OLDEST_COMPATIBLE.schema,
        "set `OLDEST_COMPATIBLE` to what the schema admits"
    );
}

#[tokio::test]
async fn a_compatible_release_starts_on_the_current_schema_and_shares_the_work() {
    for release in compatible() {
        let restored = Restored::migrated(release).await;
        let Some(released) = restored.released_program() else { return };
        let receiver = Receiver::start().await;
        released.ok(&["endpoints", "update", "1", "--url", &receiver.url, "--at-once", "10"]).await;
        let current = Node::start(restored.program(), "current").await;
        let released = Node::start(released, "released").await;
        share_the_work(current, released, &receiver, release.owed.len()).await;
    }
}

#[tokio::test]
async fn a_compatible_release_keeps_running_while_the_current_one_migrates_and_starts() {
    for release in compatible() {
        let restored = Restored::untouched(release).await;
        let Some(released) = restored.released_program() else { return };
        let receiver = Receiver::start().await;
        released.ok(&["endpoints", "update", "1", "--url", &receiver.url, "--at-once", "10"]).await;
        let released = Node::start(released, "released").await;
        restored.program().ok(&["migrate"]).await;
        let current = Node::start(restored.program(), "current").await;
        share_the_work(released, current, &receiver, release.owed.len()).await;
    }
}

#[tokio::test]
async fn a_compatible_release_finds_nothing_to_migrate_and_no_fault_in_the_current_schema() {
    for release in compatible() {
        let db = instance().await;
        let Some(released) = Program::released(release, &db.url()) else { return };

        released.ok(&["migrate"]).await.prints("up to date");
        let serve = released.serve().await;
        released.ok(&["doctor"]).await;
        serve.stop().await;

        Program::current(&db.url()).ok(&["migrate", "--status"]).await;
    }
}

#[tokio::test]
async fn a_compatible_release_discards_and_retries_a_job_without_losing_its_headers_and_key() {
    for release in compatible() {
        let restored = Restored::migrated(release).await;
        let Some(released) = restored.released_program() else { return };
        let current = restored.program();
        current.ok(&["jobs", "declare", "k"]).await;
        let job = current.ok(&["jobs", "enqueue", "k", "--header", "locale: de", "--json"]).await;
        let id = job.json()["job_id"].to_string();
        let context = async || {
            let shown = current.ok(&["jobs", "show", &id, "--json"]).await.json();
            (shown["headers"]["locale"].to_string(), shown["idempotency_key"].to_string())
        };
        let first = context().await;
        assert_eq!(first.0, r#""de""#);

        let worker = released.start(&["tail", "--kind", "k", "--exec", "exit 65"]);
        let discarded = format!("select id::text from postrider.job_discarded where id = {id}");
        wait_until("the job is discarded", TIMEOUT, async || {
            restored.texts(&discarded).await.pop().ok_or_else(|| "it is not".to_owned())
        })
        .await;
        worker.stop().await;
        assert_eq!(context().await, first);

        released.ok(&["jobs", "retry", &id]).await;
        assert_eq!(context().await, first);
    }
}
