//! The worker protocol, with the test as the worker.

use postrider::{Error, ErrorKind, Pipe};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, DuplexStream};
use tokio::task::JoinHandle;

use crate::fixture::{Fixture, PATIENCE};

struct Worker {
    stream: BufReader<DuplexStream>,
    engine: JoinHandle<Result<(), Error>>,
}

impl Worker {
    /// Starts an engine for the job kind `k`, and enqueues a job.
    async fn start(fixture: &Fixture, policy: Value, start: Value) -> Self {
        let mut worker = Self::open(fixture, policy, start).await;
        assert_eq!(worker.next().await["type"], "ready");
        fixture.sql("select postrider.enqueue('k')").await;
        worker
    }

    /// Starts an engine for the job kind `k`.
    async fn open(fixture: &Fixture, policy: Value, mut start: Value) -> Self {
        let (ours, theirs) = tokio::io::duplex(4096);
        let (input, output) = tokio::io::split(theirs);
        let builder = fixture.engine();
        let engine = tokio::spawn(async {
            Pipe::open(input, output).await?.run(builder, std::future::pending()).await
        });
        let mut worker = Self { stream: BufReader::new(ours), engine };
        start["type"] = "start".into();
        start["protocol"] = 1.into();
        start["kinds"] = json!([{ "name": "k", "policy": policy }]);
        worker.send(start).await;
        worker
    }

    /// Takes a job, and returns its id. Jobs may come before `ready`.
    async fn job(&mut self) -> Value {
        loop {
            let line = self.next().await;
            if line["type"] == "job" {
                return line["id"].clone();
            }
        }
    }

    async fn exit(self) {
        drop(self.stream);
        self.engine.await.unwrap().unwrap();
    }

    async fn send(&mut self, line: Value) {
        self.stream.write_all(format!("{line}\n").as_bytes()).await.unwrap();
    }

    async fn next(&mut self) -> Value {
        let mut line = String::new();
        tokio::time::timeout(PATIENCE, self.stream.read_line(&mut line)).await.unwrap().unwrap();
        serde_json::from_str(&line).unwrap()
    }

    /// Takes a job, and then its interruption. Returns the job's id.
    async fn interrupted(&mut self, reason: &str) -> Value {
        let id = self.next().await["id"].clone();
        assert_eq!(self.next().await, json!({ "type": "interrupt", "id": id, "reason": reason }));
        id
    }
}

const ATTEMPTS: &str = "select outcome || ': ' || error from postrider.job_attempt";
const RUNNING: &str = "select count(*) from postrider.job where state = 'running'";

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_timed_out_is_held_until_its_handler_answers() {
    let fixture = Fixture::new().await;
    let policy = json!({ "timeout_ms": 1, "backoff": "1ms" });
    let mut worker = Worker::start(&fixture, policy, json!({})).await;
    let first = worker.interrupted("timeout").await;
    // Another job goes all the way, and a retry of the first would have come before it.
    fixture.sql("select postrider.enqueue('k')").await;
    let second = worker.interrupted("timeout").await;
    worker.send(json!({ "type": "done", "id": second })).await;
    fixture.wait_count("select count(*) from postrider.job_history", 1).await;
    assert_eq!((fixture.count(RUNNING).await, fixture.texts(ATTEMPTS).await), (1, Vec::new()));

    worker.send(json!({ "type": "failed", "id": first, "error": "at line 7" })).await;
    assert_eq!(worker.next().await["attempt"], 2);
    let attempts = fixture.texts(ATTEMPTS).await;
    assert_eq!(attempts, ["retry: the handler took longer than 1 ms\nat line 7"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_that_never_answers_ends_the_engine_and_its_job_waits_for_that() {
    let fixture = Fixture::new().await;
    let policy = json!({ "timeout_ms": 1, "backoff": "1ms" });
    let worker = Worker::start(&fixture, policy, json!({ "stuck_after_ms": 1 })).await;
    let error = worker.engine.await.unwrap().unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Stuck, "{error}");
    let stuck = "retry: the handler took longer than 1 ms, and did not stop within 1 ms; its \
        worker was ended";
    assert_eq!(fixture.texts(ATTEMPTS).await, [stuck]);
    let later = "select count(*) from postrider.job where due_at > created_at + '45 s'";
    assert_eq!(fixture.count(later).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_jobs_of_a_worker_that_exits_fail_at_once() {
    let fixture = Fixture::new().await;
    let mut worker = Worker::start(&fixture, json!({ "backoff": "1h" }), json!({})).await;
    worker.next().await;
    // An answer that the exit cuts off is none.
    worker.stream.write_all(br#"{"type": "done", "id": 1}"#).await.unwrap();
    drop(worker.stream);
    worker.engine.await.unwrap().unwrap();
    assert_eq!(fixture.texts(ATTEMPTS).await, ["retry: the worker exited during this attempt"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_an_exiting_worker_has_not_read_is_not_taken_for_the_cause() {
    let fixture = Fixture::new().await;
    let mut worker = Worker::start(&fixture, json!({ "max_attempts": 1 }), json!({})).await;
    let guilty = worker.job().await;
    fixture.sql("select postrider.enqueue('k')").await;
    worker.job().await;

    worker.send(json!({ "type": "stop" })).await;
    worker.send(json!({ "type": "failed", "id": guilty, "error": "it called exit" })).await;
    worker.exit().await;
    let discarded = fixture.texts("select last_error from postrider.job_discarded").await;
    assert_eq!(discarded, ["it called exit"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn jobs_that_were_in_two_crashes_run_alone_and_only_a_crash_there_uses_an_attempt() {
    let fixture = Fixture::new().await;
    let policy = json!({ "max_attempts": 1 });
    let mut worker = Worker::start(&fixture, policy.clone(), json!({})).await;
    fixture.sql("select postrider.enqueue('k'), postrider.enqueue('k')").await;
    for _crash in 0..2 {
        for _ in 0..3 {
            worker.job().await;
        }
        worker.exit().await;
        worker = Worker::open(&fixture, policy.clone(), json!({})).await;
    }

    for _ in 0..3 {
        let id = worker.job().await;
        assert_eq!(fixture.count(RUNNING).await, 1, "job {id} has neighbours");
        if id == 2 {
            worker.exit().await;
            worker = Worker::open(&fixture, policy.clone(), json!({})).await;
        } else {
            worker.send(json!({ "type": "done", "id": id })).await;
        }
    }
    fixture.wait_finished().await;
    let ends =
        "select concat_ws(' ', state, attempt, case state when 'discarded' then last_error end)
        from postrider.job_history order by id";
    let guilty = "discarded 1 the worker exited during this attempt; the job ran alone, so it is \
        the likely cause";
    assert_eq!(fixture.texts(ends).await, ["completed 1", guilty, "completed 1"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_job_that_must_run_alone_waits_for_running_jobs_and_holds_back_new_ones() {
    let fixture = Fixture::new().await;
    let mut worker = Worker::start(&fixture, json!({ "backoff": "1h" }), json!({})).await;
    assert_eq!(worker.job().await, 1);
    fixture
        .sql("select postrider.enqueue('k'); update postrider.job set crashes = 2 where id = 2")
        .await;
    fixture.wait_count(RUNNING, 2).await;

    // The reply to a request is the next line, so the second job was not sent.
    worker.send(json!({ "type": "step", "id": 1, "call": 1, "name": "s" })).await;
    assert_eq!(worker.next().await["type"], "reply");
    worker.send(json!({ "type": "done", "id": 1 })).await;
    assert_eq!(worker.job().await, 2);

    fixture.sql("select postrider.enqueue('k')").await;
    worker.send(json!({ "type": "step", "id": 2, "call": 1, "name": "s" })).await;
    assert_eq!(worker.next().await["type"], "reply");
    worker.send(json!({ "type": "failed", "id": 2, "error": "no crash" })).await;
    assert_eq!(worker.job().await, 3);
    let suspects = "select count(crashes) from postrider.job";
    assert_eq!(fixture.count(suspects).await, 0, "a run that its handler ends clears the job");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_blocked_worker_with_several_jobs_costs_none_of_them_an_attempt() {
    let fixture = Fixture::new().await;
    let policy = json!({ "max_attempts": 1 });
    let start = json!({ "stuck_after_ms": 1, "grace_ms": 0 });
    let mut worker = Worker::start(&fixture, policy, start).await;
    worker.job().await;
    fixture
        .sql("update postrider.subscription set timeout_ms = 1; select postrider.enqueue('k')")
        .await;

    assert_eq!(worker.engine.await.unwrap().unwrap_err().kind(), ErrorKind::Stuck);
    let suspects = "select count(*) from postrider.job
        where attempt = 0 and crashes = 1 and due_at > created_at + '25 s'";
    assert_eq!(fixture.count(suspects).await, 2, "also the one that has not timed out");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_quiet_worker_keeps_its_jobs_and_learns_the_order_of_their_steps() {
    let fixture = Fixture::new().await;
    let mut worker = Worker::start(&fixture, json!({}), json!({})).await;
    worker.job().await;
    for (request, name) in [("step", "a"), ("step", "b"), ("save", "b"), ("save", "a")] {
        worker.send(json!({ "type": request, "id": 1, "call": 1, "name": name })).await;
        worker.next().await;
    }
    worker.send(json!({ "type": "snoozed", "id": 1 })).await;
    worker.job().await;

    worker.send(json!({ "type": "quiet" })).await;
    for (name, order) in [("a", 1), ("b", 0)] {
        worker.send(json!({ "type": "step", "id": 1, "call": 1, "name": name })).await;
        assert_eq!(worker.next().await["order"], order);
        fixture.sql("select postrider.enqueue('k')").await;
    }
    worker.send(json!({ "type": "done", "id": 1 })).await;
    fixture.wait_count("select count(*) from postrider.job_history", 1).await;
    worker.exit().await;
    let untouched = "select count(*) from postrider.job where attempt = 0 and last_error is null";
    assert_eq!(fixture.count(untouched).await, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn after_a_lost_session_a_job_is_not_sent_again_before_its_answer() {
    let fixture = Fixture::new().await;
    let mut worker = Worker::start(&fixture, json!({}), json!({})).await;
    let id = worker.next().await["id"].clone();
    // As another engine's rescue would.
    let rescue = "update postrider.session set ended_at = now(), end_reason = 'lost';
        update postrider.job set state = 'pending', lease_token = null, started_at = null";
    fixture.sql(rescue).await;
    assert_eq!(worker.next().await["reason"], "lease_lost");
    fixture.wait_count(&format!("{RUNNING} and attempt = 2"), 1).await;
    fixture.sql("select postrider.enqueue('k')").await;
    assert_ne!(worker.next().await["id"], id);
    worker.send(json!({ "type": "failed", "id": id })).await;
    let again = worker.next().await;
    assert_eq!((&again["id"], &again["attempt"]), (&id, &json!(2)));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_against_the_protocol_ends_the_engine() {
    for (line, problem) in [
        (json!({ "type": "done", "id": 99 }), "job 99 is not running"),
        (json!({ "type": "done", "id": "acme:1" }), "job acme:1 is not running"),
        (json!({ "type": "done", "id": "1" }), "`id` must be as in the job's line"),
        (json!({ "type": "done" }), "missing field `id`"),
        (json!({ "type": "failed", "id": 1, "permanant": true }), "unknown field `permanant`"),
    ] {
        let fixture = Fixture::new().await;
        let mut worker = Worker::start(&fixture, json!({}), json!({})).await;
        worker.send(line).await;
        let error = worker.engine.await.unwrap().unwrap_err();
        assert!(error.to_string().contains(problem), "{error}");
        assert_eq!(fixture.count(RUNNING).await, 0);
    }
}

#[tokio::test]
async fn an_invalid_first_line_names_its_problem() {
    let start = |rest: &str| format!("{{\"type\": \"start\", \"protocol\": 1, {rest}}}\n");
    for (line, problem) in [
        (String::new(), "the input ended"),
        ("hello\n".to_owned(), "first line must be JSON"),
        ("x".repeat(17 << 20), "longer than"),
        ("{\"type\": \"start\", \"protocol\": 2, \"new\": 1}\n".to_owned(), "speaks protocol 2"),
        (start(r#""kind": []"#), "unknown field `kind`"),
        (start(r#""types": [{"name": "A B"}]"#), "event type `A B`"),
        (start(r#""kinds": [{"name": "k", "policy": {"backoff": "x"}}]"#), "`k`: policy.backoff"),
        (start(r#""periodic": [{"name": "p", "kind": "k", "cron": "x"}]"#), "periodic job `p`"),
        (start(r#""backfills": {"s": "2d"}"#), "`s` is not a subscription"),
        (start(r#""completes_in_transaction": ["s"]"#), "`s` is not a subscription or job kind"),
    ] {
        let opened = Pipe::open(std::io::Cursor::new(line), tokio::io::sink()).await;
        let error = opened.err().expect(problem);
        assert!(error.to_string().contains(problem), "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_branch_that_lags_behind_another_still_gets_its_results_in_their_stored_order() {
    let fixture = Fixture::new().await;
    let mut worker = Worker::start(&fixture, json!({}), json!({ "probes": true })).await;
    let request = |kind: &str, name: &str, call: u8| -> serde_json::Value {
        json!({ "type": kind, "id": 1, "call": call, "name": name, "alone": true })
    };
    let idle = || json!({ "type": "idle", "id": 1 });

    worker.job().await;
    for name in ["winner", "other branch", "loser"] {
        for kind in ["step", "save"] {
            worker.send(request(kind, name, 1)).await;
            assert_eq!(worker.next().await["type"], "reply");
        }
    }
    worker.send(json!({ "type": "snoozed", "id": 1 })).await;
    worker.job().await;

    worker.send(request("step", "other branch", 1)).await;
    assert_eq!(worker.next().await["type"], "probe");
    worker.send(idle()).await;
    assert_eq!(worker.next().await["call"], 1);

    // The request for the winner is still on its way.
    worker.send(request("step", "loser", 2)).await;
    assert_eq!(worker.next().await["type"], "probe");
    worker.send(request("step", "winner", 3)).await;
    worker.send(idle()).await;
    assert_eq!(worker.next().await["call"], 3);
    assert_eq!(worker.next().await["call"], 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_worker_s_entries_are_stored_before_its_answer() {
    let fixture = Fixture::new().await;
    let mut worker = Worker::start(&fixture, json!({}), json!({})).await;
    let id = worker.job().await;
    for entry in [json!({ "output": "a", "level": "error" }), json!({ "output": null }), json!({})]
    {
        let mut line = entry;
        line["type"] = "log".into();
        line["id"] = id.clone();
        worker.send(line).await;
    }
    worker.send(json!({ "type": "done", "id": id })).await;
    worker.send(json!({ "type": "log", "id": id, "output": "too late" })).await;

    fixture.wait_finished().await;
    let entries = "select concat_ws(' ', level, value, dropped) from postrider.job_log(1)";
    assert_eq!(fixture.texts(entries).await, ["error \"a\" 0", "null 0", "1"]);
    worker.exit().await;
}
