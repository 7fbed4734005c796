//! A program outside the workspace brings its own sink, and a program without that sink leaves its
//! subscription and its jobs alone.

use std::path::{Path, PathBuf};
use std::process::Stdio;

use nix::sys::signal::Signal;
use serde_json::Value;
use tokio::process::Command;

use crate::compiler;
use crate::program::{Program, Running, end};

const EXAMPLE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples/custom-sink");
const SUBSCRIPTION: &str = "select s::text from postrider.subscription s where name = 'archive'";
const LIVE_REGISTRATIONS: &str = "select count(*) from postrider.registration r
    join postrider.session s on s.id = r.session_id where s.ended_at is null";
const UNTOUCHED_JOBS: &str = "select count(*) from postrider.job j
    join postrider.subscription s on s.id = j.subscription_id
    where s.name = 'archive' and j.state = 'pending' and j.attempt = 0
      and not exists (select from postrider.job_attempt a where a.job_id = j.id)";

/// Compiles the example with only the dependencies of its own manifest.
async fn compile_example(directory: &Path) -> PathBuf {
    let manifest = std::fs::read_to_string(format!("{EXAMPLE}/Cargo.toml")).unwrap();
    let is_dependency = |name: &str| manifest.contains(&format!("\n{} = ", name.replace('_', "-")));
    let example = directory.join("custom-sink");

    let mut rustc = compiler::rustc(is_dependency);
    rustc.args(["-Dwarnings", "-Cstrip=debuginfo", "-o"]).arg(&example);
    rustc.arg(format!("{EXAMPLE}/src/main.rs"));
    end(rustc).await.code(0);
    example
}

async fn start_example(example: &Path, file: &Path, program: &Program) -> Running {
    let mut command = Command::new(example);
    command.arg(file).env("DATABASE_URL", program.db.url());
    command.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);

    let running = Running::spawn(command);
    running.wait_for("archiving").await;
    running
}

async fn stop(mut running: Running) {
    running.signal(Signal::SIGTERM);
    assert_eq!(running.exit_code().await, 0);
}

/// Routes, records, fans out and handles one internal and one external event with `program` alone.
async fn work_without_the_sink(program: &Program) {
    program.ok(&["types", "declare", "order.note"]).await;
    program.ok(&["types", "declare", "order.placed", "--external"]).await;
    let serve = program.start(&["serve"]);
    serve.wait_for("ready: ").await;
    let tail = program.start(&["tail", "--subscription", "mail", "--type", "order.**"]);
    tail.wait_for("following `mail`").await;

    program.ok(&["record", "order.note", "note:1"]).await;
    program.ok(&["record", "order.placed", "order:1"]).await;
    tail.wait_for("note:1").await;
    tail.wait_for("order:1").await;

    program.ok(&["subscriptions", "list"]).await.says("archive");
    program.ok(&["subscriptions", "pause", "archive"]).await;
    program.ok(&["subscriptions", "resume", "archive"]).await;
    program.run(&["tail", "--subscription", "archive"]).await.code(1);
    stop(tail).await;
    stop(serve).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn only_the_program_with_a_custom_sink_delivers_its_jobs() {
    let program = Program::migrated().await;
    let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(program.db.name());
    std::fs::create_dir_all(&directory).unwrap();
    let example = compile_example(&directory).await;
    let file = directory.join("orders.ndjson");

    let subscription =
        async || -> String { program.client.query_one(SUBSCRIPTION, &[]).await.unwrap().get(0) };
    let sink = async || {
        program.ok(&["subscriptions", "show", "archive", "--json"]).await.json()["sink"].take()
    };

    stop(start_example(&example, &file, &program).await).await;
    let declared = subscription().await;
    assert_eq!(sink().await, "file");

    work_without_the_sink(&program).await;
    assert_eq!(program.count(UNTOUCHED_JOBS).await, 1);
    assert_eq!(subscription().await, declared);

    let running = start_example(&example, &file, &program).await;
    program.wait_for_count("no job is left", "select count(*) from postrider.job", 0).await;
    program.wait_for_count("it is registered", LIVE_REGISTRATIONS, 1).await;
    stop(running).await;
    let archived: Value = std::fs::read_to_string(&file).unwrap().parse().unwrap();
    assert_eq!(archived["type"], "order.placed");

    // An outage is reported as it is for a broker.
    let running = start_example(&example, &directory.join("missing/file"), &program).await;
    program.ok(&["record", "order.placed", "order:2"]).await;
    let unreached = "select count(unreached_since) from postrider.job";
    program.wait_for_count("the job waits for its sink", unreached, 1).await;
    stop(running).await;
    program.run(&["doctor"]).await.says("No such file or directory");

    // A program without the sink can replace it.
    let plan = directory.join("plan.toml");
    std::fs::write(&plan, "[subscriptions.archive]\nglobs = ['order.**']\nsink = 'pull'").unwrap();
    program.ok(&["apply", plan.to_str().unwrap()]).await;
    assert_eq!(sink().await, "pull");
    std::fs::remove_dir_all(directory).unwrap();
}

#[test]
fn the_manual_shows_the_code_of_the_example() {
    let code = std::fs::read_to_string(format!("{EXAMPLE}/src/main.rs")).unwrap();
    let setup = code.split("\n\n").find(|part| part.contains("sink_type()")).unwrap();
    let setup = setup.lines().map(str::trim).collect::<Vec<_>>().join("\n");
    assert!(crate::manual::page("docs/application/sinks/custom.md").contains(&setup));
}
