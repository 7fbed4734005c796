//! Short torture runs of the real program. To keep a finding as a test, save its smallest plan in
//! `torture/`.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use postrider_testkit::wait_until;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::Command;

const PROGRAM: &str = env!("CARGO_BIN_EXE_postrider");

/// Loads, and the rules of their own that a torture run must have checked.
const RULES: [(&str, &[&str]); 7] = [
    ("steps", &["step", "wait", "group"]),
    ("moves", &["twins", "database"]),
    ("fleet", &["fleet", "join", "database"]),
    ("sources", &["source", "forgery"]),
    ("logins", &["login"]),
    ("snapshots", &["snapshot"]),
    ("timers", &["timer"]),
];

/// The working and temporary directory of a torture run. Its name is short, to leave room for
/// sockets.
pub(crate) struct Scratch(PathBuf);

impl Scratch {
    pub(crate) fn new() -> Self {
        let path =
            std::env::temp_dir().join(format!("torture-{}", uuid::Uuid::new_v4().as_fields().0));
        std::fs::create_dir(&path).unwrap();
        Self(path)
    }

    pub(crate) fn torture(&self, arguments: &str) -> Command {
        let mut command = Command::new(PROGRAM);
        command.args(["torture", "--json", "--shrink-minutes=0"]).args(arguments.split(' '));
        command.env("TMPDIR", &self.0).env("DATABASE_URL", "not a database");
        command.current_dir(&self.0).kill_on_drop(true);
        command
    }

    /// Writes the program `broken`, which runs these lines of shell before the real one, `$REAL`.
    pub(crate) fn break_program(&self, lines: &str) {
        let path = self.0.join("broken");
        let script = format!("#!/bin/sh\nREAL='{PROGRAM}'\n{lines}\nexec \"$REAL\" \"$@\"\n");
        std::fs::write(&path, script).unwrap();
        std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o755)).unwrap();
    }

    fn is_empty(&self) -> bool {
        self.0.read_dir().unwrap().next().is_none()
    }

    /// Counts the processes that work in this directory.
    fn processes(&self) -> usize {
        let all = std::fs::read_dir("/proc").into_iter().flatten().flatten();
        let directories = all.filter_map(|entry| entry.path().join("cwd").read_link().ok());
        directories.filter(|directory| directory.starts_with(&self.0)).count()
    }
}

impl Drop for Scratch {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

pub(crate) async fn report_of(command: &mut Command, code: i32) -> Value {
    let output = command.output().await.unwrap();
    let [text, errors] =
        [&output.stdout, &output.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    assert_eq!(output.status.code(), Some(code), "{errors}\n{text}");
    serde_json::from_str::<Value>(&text).unwrap()["run"].take()
}

pub(crate) fn assert_that_rules_were_checked(report: &Value) {
    let loads = report["plan"]["loads"].as_array().unwrap();
    for (_, rules) in RULES.iter().filter(|(load, _)| loads.contains(&(*load).into())) {
        for rule in *rules {
            let cases = report["counts"]["checked"][rule].as_u64();
            assert!(cases > Some(0), "no {rule} in {report}");
        }
    }
}

#[tokio::test]
#[ignore = "long tier: runs torture"]
async fn the_saved_plans_run_without_findings_and_leave_nothing_behind() {
    let plans = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/torture");
    for plan in plans.read_dir().unwrap() {
        let scratch = Scratch::new();
        let report = report_of(scratch.torture("--plan").arg(plan.unwrap().path()), 0).await;
        for group in ["deliveries", "faults", "checked"] {
            assert!(report["counts"][group].is_object(), "no {group} in {report}");
        }
        if report["plan"]["loads"].as_array().unwrap().contains(&"batches".into()) {
            for group in ["batches", "shared a call"] {
                assert!(report["counts"][group].is_object(), "no {group} in {report}");
            }
        }
        assert_that_rules_were_checked(&report);
        assert!(scratch.is_empty());
    }
}

/// Lets these files of `workers` run the handlers of a torture command.
pub(crate) async fn with_workers(mut command: Command, files: &[&str]) -> Command {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    if files.contains(&"worker.mjs") {
        let mut build = Command::new("npm");
        build.args(["run", "--silent", "build"]).current_dir(root.join("clients/node"));
        assert!(build.status().await.unwrap().success());
    }

    for file in files {
        command.arg("--worker").arg(root.join("crates/postrider-torture/workers").join(file));
    }
    let tools = root.join("target/ci-tools/bin");
    let path = std::env::var("PATH").unwrap();
    command.env("PATH", format!("{}:{path}", tools.display()));
    command
}

#[tokio::test]
#[ignore = "long tier: runs torture, and needs other languages"]
async fn python_and_node_workers_survive_a_kill() {
    let scratch = Scratch::new();
    let mut command = scratch.torture("--seed=1 --minutes=0.2 --rate=5 --faults=kill");
    command.args(["--loads=workers,jobs,batches,programs", "--points=in-handler"]);
    let report = report_of(&mut with_workers(command, &["worker.py", "worker.mjs"]).await, 0).await;

    assert!(report["counts"]["deliveries"].is_object(), "{report}");
    for effect in ["batch-handler-transactional", "programs"] {
        assert!(report["counts"]["effects"][effect].is_u64(), "no {effect} in {report}");
    }
}

#[tokio::test]
#[ignore = "long tier: runs torture"]
async fn a_program_that_loses_events_is_found_and_its_plan_is_kept() {
    let scratch = Scratch::new();
    scratch.break_program(r#"[ "$2" = create ] && set -- "$@" --filter '$.type == "none"'"#);
    let arguments = "--seed=1 --minutes=0.1 --rate=5 --loads=sql --program=broken --faults";
    let report = report_of(&mut scratch.torture(arguments), 1).await;
    assert_eq!(report["findings"][0]["rule"], "lost", "{report}");
    assert!(report["findings"][0]["timeline"].to_string().contains("committed"), "{report}");
    let saved = std::fs::read(scratch.0.join("postrider-torture-1/plan.json")).unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&saved).unwrap(), report["plan"]);
}

#[tokio::test]
#[ignore = "long tier: runs torture"]
async fn ctrl_c_during_a_freeze_leaves_no_process_or_file() {
    let scratch = Scratch::new();
    let mut command =
        scratch.torture("--seed=1 --rate=1 --loads=sql --faults=freeze --points=before-fan-out");
    let mut child = command.stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines();
    while !lines.next_line().await.unwrap().unwrap().contains("freeze serve") {}
    assert!(scratch.processes() > 3 || !cfg!(target_os = "linux"));
    kill(Pid::from_raw(child.id().unwrap().cast_signed()), Signal::SIGINT).unwrap();
    assert_eq!(child.wait().await.unwrap().code(), Some(130));
    assert!(scratch.is_empty());
    wait_until("all processes have ended", Duration::from_secs(60), async || {
        (scratch.processes() == 0).then_some(()).ok_or_else(|| "some are running".to_owned())
    })
    .await;
}
