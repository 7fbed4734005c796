//! A deploy can be rolled back: a released binary works on the current schema, and alongside the
//! current binary, whichever starts first.

use std::collections::BTreeSet;

use postrider_testkit::wait_until;

use crate::programs::{Program, Running, TIMEOUT};
use crate::receiver::Receiver;
use crate::release::{RELEASES, Restored};

/// How many events each program records.
const EVENTS: usize = 50;

/// A running binary that fans out, sends webhooks and handles the subscription `both`.
struct Node {
    program: Program,
    serve: Running,
    tail: Running,
}

impl Node {
    async fn start(program: Program) -> Self {
        let serve = program.serve().await;
        let tail = program.start(&["tail", "--subscription", "both", "--type", "order.placed"]);
        tail.wait_for("following `both`").await;
        Self { program, serve, tail }
    }

    async fn record(&self, prefix: &str) {
        let line = |n| format!("{{\"type\": \"order.placed\", \"subject\": \"{prefix}:{n}\"}}\n");
        let lines: String = (0..EVENTS).map(line).collect();
        self.program.feed(&["record", "--ndjson", "--batch", "7"], lines.as_bytes()).await.code(0);
    }
}

/// Records from both binaries concurrently, and asserts that each event is handled and sent once.
async fn share_the_work(released: Node, current: Node, receiver: &Receiver) {
    tokio::join!(released.record("released"), current.record("current"));
    let ours = |subject: &str| subject.starts_with("released:") || subject.starts_with("current:");
    let printed = |node: &Node| -> Vec<String> {
        let events = node.tail.documents();
        let subjects = events.iter().map(|event| event["subject"].as_str().unwrap().to_owned());
        subjects.filter(|subject| ours(subject)).collect()
    };
    let handled = wait_until("all events are handled", TIMEOUT, async || {
        let handled = [printed(&released), printed(&current)].concat();
        let distinct = handled.iter().collect::<BTreeSet<_>>().len();
        if distinct == 2 * EVENTS { Ok(handled) } else { Err(format!("{distinct} handled")) }
    })
    .await;
    assert_eq!(handled.len(), 2 * EVENTS, "an event was handled twice: {handled:?}");
    // Plus the two events that were still owed in the dump.
    let sent = receiver.wait_for(2 * EVENTS + 2).await;
    let ids: BTreeSet<_> = sent.iter().map(|request| &request.headers["webhook-id"]).collect();
    assert_eq!((ids.len(), sent.len()), (2 * EVENTS + 2, 2 * EVENTS + 2), "duplicate webhook");
    for node in [released, current] {
        node.tail.stop().await;
        node.serve.stop().await;
    }
}

#[tokio::test]
async fn a_released_binary_starts_on_the_current_schema_and_shares_the_work() {
    for release in RELEASES {
        let restored = Restored::migrated(release).await;
        let Some(released) = restored.released_program() else { return };
        let receiver = Receiver::start().await;
        released.ok(&["endpoints", "update", "1", "--url", &receiver.url, "--at-once", "10"]).await;
        let current = Node::start(restored.program()).await;
        let released = Node::start(released).await;
        share_the_work(released, current, &receiver).await;
    }
}

#[tokio::test]
async fn a_released_binary_keeps_running_while_the_current_one_migrates_and_starts() {
    for release in RELEASES {
        let restored = Restored::untouched(release).await;
        let Some(released) = restored.released_program() else { return };
        let receiver = Receiver::start().await;
        released.ok(&["endpoints", "update", "1", "--url", &receiver.url, "--at-once", "10"]).await;
        let released = Node::start(released).await;
        restored.program().ok(&["migrate"]).await;
        let current = Node::start(restored.program()).await;
        share_the_work(released, current, &receiver).await;
    }
}
