//! `postrider tail`.

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use postrider_testkit::wait_until;

use crate::program::{PATIENCE, Program};

const COMPLETED: &str = "select count(*) from postrider.job_history where state = 'completed'";

async fn with_types() -> Program {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "order.placed", "order.paid"]).await;
    program
}

#[tokio::test]
async fn it_prints_what_another_process_records_and_goes_on_with_the_next_run() {
    let program = with_types().await;
    let tail = ["tail", "--subscription", "debug", "--type", "order.*"];
    let mut first = program.start(&tail);
    first.wait_for("following `debug`").await;
    program.ok(&["record", "order.placed", "o:1", "--data", r#"{"n": 1.0}"#]).await;
    let line = first.wait_for("o:1").await;
    assert!(line.contains(r#""data":{"n": 1.0}"#), "{line}");
    let event: serde_json::Value = serde_json::from_str(&line).unwrap();
    assert_eq!((&event["type"], &event["seq"]), (&"order.placed".into(), &1.into()));
    program.wait_for_count("it is settled", COMPLETED, 1).await;
    first.signal(Signal::SIGTERM);
    assert_eq!(first.exit_code().await, 0);
    // What comes while nobody follows waits; what was printed does not come again.
    program.ok(&["record", "order.paid", "o:2"]).await;
    let second = program.start(&["tail", "-s", "debug"]);
    second.wait_for("o:2").await;
    assert_eq!(second.out().len(), 1);
}

#[tokio::test]
async fn a_failed_command_is_retried_and_its_output_is_stored() {
    let program = with_types().await;
    let script = r#"read -r event
        test "$POSTRIDER_EVENT_ATTEMPT" -gt 1 || { echo "no mail today" >&2; exit 7; }
        echo "$POSTRIDER_EVENT_TYPE $POSTRIDER_EVENT_SUBJECT $POSTRIDER_EVENT_ID $event""#;
    let create = ["subscriptions", "create", "mail", "--type", "order.placed", "--backoff", "10ms"];
    program.ok(&create).await;
    let mut tail = program.start(&["tail", "-s", "mail", "--exec", script]);
    let id = program.ok(&["record", "order.placed", "o:1"]).await.out.trim().to_owned();
    let line = tail.wait_for("order.placed o:1").await;
    assert!(line.contains(&format!("{id} {{\"id\":\"{id}\"")), "{line}");
    program.wait_for_count("it is settled", COMPLETED, 1).await;
    let job = program.ok(&["jobs", "show", "1", "--json"]).await.json();
    assert_eq!((&job["state"], &job["attempt"]), (&"completed".into(), &2.into()));
    let attempts = job["attempts"].as_array().unwrap();
    assert_eq!(attempts.len(), 2);
    assert_eq!(attempts[0]["error"], "exit code 7: no mail today");
    assert_eq!(attempts[0]["outcome"], "retry");
    assert_eq!(attempts[1]["outcome"], "completed");
    tail.signal(Signal::SIGINT);
    assert_eq!(tail.exit_code().await, 0);
}

#[tokio::test]
async fn exit_code_65_discards_the_job_for_good() {
    let program = with_types().await;
    let command = "echo broken for good >&2; exit 65";
    let tail = program.start(&["tail", "-s", "x", "--type", "order.paid", "--exec", command]);
    tail.wait_for("following").await;
    program.ok(&["record", "order.paid", "o:1"]).await;
    let discarded = "select count(*) from postrider.job_history where state = 'discarded'";
    program.wait_for_count("it is discarded", discarded, 1).await;
    program
        .ok(&["jobs", "list", "--state", "discarded"])
        .await
        .says("exit code 65: broken for good");
}

#[tokio::test]
async fn a_command_that_takes_too_long_is_killed_with_what_it_started() {
    let program = with_types().await;
    program
        .ok(&["subscriptions", "create", "slow", "--type", "order.paid", "--timeout-ms", "2000"])
        .await;
    let tail = program.start(&["tail", "-s", "slow", "--exec", "sleep 4711 & echo pid $!; wait"]);
    program.ok(&["record", "order.paid", "o:1"]).await;
    let line = tail.wait_for("pid ").await;
    wait_until_gone(line.trim_start_matches("pid ")).await;
    let has_attempts = "select least(count(*), 1) from postrider.job_attempt";
    program.wait_for_count("the attempt is kept", has_attempts, 1).await;
    program.ok(&["jobs", "list"]).await.says("longer than 2000 ms");
}

#[tokio::test]
async fn a_closed_pipe_ends_it_and_the_event_goes_to_the_next_one() {
    let program = with_types().await;
    program.ok(&["subscriptions", "create", "x", "--type", "order.paid"]).await;
    let mut command = program.command(&["tail", "-s", "x"]);
    let mut child = command.spawn().unwrap();
    drop(child.stdout.take());
    program.ok(&["record", "order.paid", "o:1"]).await;
    let output = tokio::time::timeout(PATIENCE, child.wait_with_output()).await.unwrap().unwrap();
    assert_eq!(output.status.code(), Some(0), "{}", String::from_utf8_lossy(&output.stderr));
    let next = program.start(&["tail", "-s", "x"]);
    next.wait_for("o:1").await;
}

#[tokio::test]
async fn a_subscription_is_used_as_it_is_and_not_changed_in_passing() {
    let program = with_types().await;
    let create = [
        "subscriptions",
        "create",
        "x",
        "--type",
        "order.paid",
        "--filter",
        "$.data.n > 1",
        "--max-attempts",
        "3",
    ];
    program.ok(&create).await;
    let before = program.ok(&["subscriptions", "list", "--json"]).await.json();
    let ended = program.run(&["tail", "-s", "x", "--type", "order.placed"]).await.code(1);
    ended.complains("with different types: order.paid");
    let tail = program.start(&["tail", "-s", "x", "--type", "order.paid"]);
    tail.wait_for("following").await;
    program.ok(&["record", "order.paid", "no", "--data", r#"{"n": 1}"#]).await;
    program.ok(&["record", "order.paid", "yes", "--data", r#"{"n": 2}"#]).await;
    tail.wait_for("yes").await;
    assert_eq!(tail.out().len(), 1);
    let after = program.ok(&["subscriptions", "list", "--json"]).await.json();
    for field in ["filter", "policy", "globs", "version"] {
        assert_eq!(before[0][field], after[0][field], "{field}");
    }
    program.run(&["tail", "-s", "y"]).await.code(1).complains("--type GLOB");
    program
        .run(&["tail", "-s", "y", "--type", "oder.*"])
        .await
        .code(1)
        .complains("no declared type");
}

/// Waits until the process is no more.
async fn wait_until_gone(pid: &str) {
    wait_until("the process of the command is gone", PATIENCE, async || {
        let exists = kill(Pid::from_raw(pid.parse().unwrap()), None).is_ok();
        // A zombie has ended, too. Only a Linux container may have nobody to collect it.
        let state = std::fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
        (!exists || state.contains(") Z ")).then_some(()).ok_or(format!("it runs: {state}"))
    })
    .await;
}

#[tokio::test]
async fn a_second_signal_ends_it_at_once_with_the_command_that_runs() {
    let program = with_types().await;
    let command = "echo pid $$; exec sleep 4711";
    let mut tail = program.start(&["tail", "-s", "x", "--type", "order.paid", "--exec", command]);
    tail.wait_for("following").await;
    program.ok(&["record", "order.paid", "o:1"]).await;
    let line = tail.wait_for("pid ").await;
    tail.signal(Signal::SIGTERM);
    tail.wait_for("stopping").await;
    tail.signal(Signal::SIGTERM);
    assert_eq!(tail.exit_code().await, 130);
    wait_until_gone(line.trim_start_matches("pid ")).await;
}

#[tokio::test]
async fn killing_tail_kills_running_commands_but_not_the_children_of_finished_ones() {
    let program = with_types().await;
    let command = r#"case $POSTRIDER_EVENT_SUBJECT in
        first) sleep 4711 >/dev/null 2>&1 & echo "left $!" ;;
        *) sleep 4712 & echo "pid $!"; sleep 4713; echo "not reached" ;;
        esac"#;
    let mut tail = program.start(&["tail", "-s", "x", "--type", "order.paid", "--exec", command]);
    tail.wait_for("following").await;
    program.ok(&["record", "order.paid", "first"]).await;
    let left = tail.wait_for("left ").await;
    program.wait_for_count("it is settled", COMPLETED, 1).await;
    program.ok(&["record", "order.paid", "second"]).await;
    let line = tail.wait_for("pid ").await;
    tail.signal(Signal::SIGKILL);
    tail.exit_code().await;
    wait_until_gone(line.trim_start_matches("pid ")).await;
    let left = left.trim_start_matches("left ");
    let ended = kill(Pid::from_raw(left.parse().unwrap()), Signal::SIGTERM);
    assert!(ended.is_ok(), "what the first command left in the background is its own affair");
}

#[tokio::test]
async fn a_job_reaches_the_command_and_the_exit_code_decides_its_outcome() {
    let program = Program::migrated().await;
    let declare = ["jobs", "declare", "report", "--backoff", "10ms", "--max-attempts", "2"];
    let declare = [&declare[..], &["--discard-event", "report.failed"]].concat();
    program.ok(&declare).await;
    for _ in 0..3 {
        program.ok(&["jobs", "enqueue", "report", "--arguments", "[1.0]", "--key", "k"]).await;
    }
    let script = "case $POSTRIDER_JOB_KIND.$POSTRIDER_JOB_ID.$POSTRIDER_JOB_ATTEMPT in
        report.1.2) cat ;; report.2.1) exit 65 ;; *) exit 1 ;; esac";
    let tail = program.start(&["tail", "--kind", "report", "--exec", script]);
    let line = tail.wait_for(r#"{"id":1,"kind":"report","arguments":[1.0],"attempt":2,"#).await;
    assert!(line.contains(r#""tenant":"","key":"k","tick_at":null,"headers":{},"#), "{line}");
    let ended = "select count(*) from postrider.job_history where (id, attempt, state::text)
        in ((1, 2, 'completed'), (2, 1, 'discarded'), (3, 2, 'discarded'))";
    program.wait_for_count("all jobs have ended", ended, 3).await;
    program.ok(&declare).await.says("unchanged");
}

#[tokio::test]
async fn a_kind_given_as_the_subscription_has_its_jobs_run_or_printed() {
    let program = Program::migrated().await;
    program.ok(&["jobs", "declare", "report", "--max-attempts", "7"]).await;
    let exec = ["--exec", "echo $POSTRIDER_JOB_KIND $(cat)"];
    for (id, flags, prefix) in [(1, &exec[..], "report "), (2, &[], "")] {
        program.ok(&["jobs", "enqueue", "report", "--arguments", "[1.0]"]).await;
        let mut tail = program.start(&[&["tail", "--subscription", "report"], flags].concat());
        let job = format!(r#"{prefix}{{"id":{id},"kind":"report","arguments":[1.0],"attempt":1,"#);
        assert!(tail.wait_for(&job).await.starts_with(&job));
        program.wait_for_count("the job is done", COMPLETED, id).await;
        tail.signal(Signal::SIGTERM);
        assert_eq!(tail.exit_code().await, 0);
    }
    program.ok(&["jobs", "declare", "report", "--max-attempts", "7"]).await.says("unchanged");
}

#[tokio::test]
async fn jobs_are_left_alone_unless_their_kind_is_named_and_meant_for_handlers() {
    let program = with_types().await;
    program.ok(&["subscriptions", "create", "mail", "--type", "**"]).await;
    for (kind, sink) in [("report", "handler"), ("pulled", "pull")] {
        program.ok(&["jobs", "declare", kind, "--sink", sink]).await;
        program.ok(&["jobs", "enqueue", kind]).await;
    }
    for (flags, code, problem) in [
        ("-s report --exec cat --type order.*", 1, "omit --type and --from"),
        ("-s report --exec cat --from beginning", 1, "omit --type and --from"),
        ("-s pulled --exec cat", 1, "pull clients"),
        ("--kind report", 2, "--exec"),
        ("--kind pulled --exec cat", 1, "pull clients"),
        ("--kind mail --exec cat", 1, "--subscription mail"),
        ("--kind unknown --exec cat", 1, "does not exist"),
        ("-s unknown --listen 127.0.0.1:0", 1, "--listen has no effect"),
    ] {
        let arguments: Vec<&str> = std::iter::once("tail").chain(flags.split(' ')).collect();
        program.run(&arguments).await.code(code).complains(problem);
    }
    assert_eq!(program.count("select count(*) from postrider.job where attempt = 0").await, 2);
}

#[tokio::test]
async fn it_follows_a_subscription_under_its_former_name_and_is_no_app() {
    let program = with_types().await;
    program.ok(&["subscriptions", "create", "mail", "--type", "order.placed"]).await;
    program.ok(&["subscriptions", "rename", "mail", "receipts"]).await;

    let tail = program.start(&["tail", "-s", "mail"]);
    program.ok(&["record", "order.placed", "o:1"]).await;
    tail.wait_for("o:1").await;
    assert_eq!(program.count("select count(*) from postrider.app_declaration").await, 0);
}
