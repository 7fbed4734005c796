//! The example consumers, killed at each step: one entry in the ledger and one payment whatever
//! happens.

use std::collections::BTreeMap;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::{Arc, Mutex};

use postrider_testkit::wait_until;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::{Child, Command};
use tokio::sync::watch;

use crate::fixture::{Fixture, PATIENCE};

#[expect(dead_code, reason = "a program has a `main`, which a test does not call")]
#[path = "../../../../examples/rust/consumer.rs"]
mod rust;

pub(crate) const EXAMPLES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../examples");
/// The interpreter for which `cargo xtask setup` installs the examples' dependencies.
pub(crate) const PYTHON: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../target/ci-tools/bin/python3");
const CLIENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../clients");

/// A payment service: a key that it knows is an answer and no second payment.
struct Payments {
    url: String,
    /// How often each key was asked for.
    asked: Arc<Mutex<BTreeMap<String, usize>>>,
    answers: watch::Sender<bool>,
}

impl Payments {
    async fn open() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/payments", listener.local_addr().unwrap());
        let asked: Arc<Mutex<BTreeMap<String, usize>>> = Arc::default();
        let (answers, may_answer) = watch::channel(true);
        let counts = Arc::clone(&asked);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(answer(stream, Arc::clone(&counts), may_answer.clone()));
            }
        });
        Self { url, asked, answers }
    }

    fn asked(&self) -> Vec<usize> {
        self.asked.lock().unwrap().values().copied().collect()
    }
}

/// Reads one request, counts it under its key, and answers when it may.
async fn answer(
    stream: TcpStream,
    asked: Arc<Mutex<BTreeMap<String, usize>>>,
    mut may_answer: watch::Receiver<bool>,
) {
    let mut stream = BufReader::new(stream);
    let mut key = String::new();
    let mut length = 0;
    loop {
        let mut line = String::new();
        stream.read_line(&mut line).await.unwrap();
        let line = line.trim_end().to_ascii_lowercase();
        if let Some(value) = line.strip_prefix("idempotency-key: ") {
            value.clone_into(&mut key);
        } else if let Some(value) = line.strip_prefix("content-length: ") {
            length = value.parse().unwrap();
        } else if line.is_empty() {
            break;
        }
    }
    stream.read_exact(&mut vec![0; length]).await.unwrap();
    *asked.lock().unwrap().entry(key).or_default() += 1;
    may_answer.wait_for(|may| *may).await.unwrap();
    // Who asked may be dead by now.
    let ok = b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";
    let _ = stream.write_all(ok).await;
}

/// The Rust example as a process of its own. In a run of the tests it has nothing to do.
#[tokio::test(flavor = "multi_thread")]
async fn rust_part() {
    if std::env::var_os("PAYMENTS_URL").is_some() {
        let mut event = String::new();
        std::io::stdin().read_line(&mut event).unwrap();
        rust::consume(&event).await.unwrap();
    }
}

/// The command of the consumer in Rust.
fn rust_command() -> (PathBuf, Vec<String>) {
    let part = ["--exact", "consumers::rust_part", "--nocapture"].map(str::to_owned);
    (std::env::current_exe().unwrap(), part.to_vec())
}

/// The command of the consumer in Python.
fn python_command() -> (PathBuf, Vec<String>) {
    (PYTHON.into(), vec![format!("{EXAMPLES}/python/consumer.py")])
}

/// The command of the consumer in Node, with its libraries beside the build.
fn node_command() -> (PathBuf, Vec<String>) {
    let place = Path::new(env!("CARGO_TARGET_TMPDIR")).join("consumers");
    let at = |path: &str| place.join(path).to_str().unwrap().to_owned();
    // Install the client into a project of its own, which shares the client's driver.
    let source = format!("{CLIENTS}/node");
    let client = at("node/node_modules/postrider-client");
    let _ = std::fs::remove_dir_all(at("node"));

    let mut build = std::process::Command::new("npm");
    build.args(["run", "--silent", "--prefix", &source, "build", "--", "--declaration", "false"]);
    assert!(build.args(["--outDir", &format!("{client}/dist")]).status().unwrap().success());
    std::fs::copy(format!("{source}/package.json"), format!("{client}/package.json")).unwrap();

    symlink(format!("{source}/node_modules/pg"), at("node/node_modules/pg")).unwrap();
    std::fs::copy(format!("{EXAMPLES}/node/consumer.mjs"), at("node/consumer.mjs")).unwrap();
    ("node".into(), vec![at("node/consumer.mjs")])
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs other languages"]
async fn the_payment_service_of_the_examples_pays_once_for_an_event_that_comes_twice() {
    let mut service = Command::new(PYTHON)
        .arg(format!("{EXAMPLES}/python/payments.py"))
        .arg("0")
        .stdout(Stdio::piped())
        .kill_on_drop(true)
        .spawn()
        .unwrap();
    let mut said = BufReader::new(service.stdout.take().unwrap()).lines();
    let mut stage = Stage::set(python_command()).await;
    let listening = said.next_line().await.unwrap().unwrap();
    stage.payments.url = listening.rsplit(' ').next().unwrap().to_owned();
    for words in [": paid", ": asked 2 times, paid once"] {
        assert!(stage.deliver().await.wait().await.unwrap().success());
        let line = said.next_line().await.unwrap().unwrap();
        assert!(line.ends_with(words), "{line}");
    }
}

/// What the consumer does while it is killed.
const STEPS: [&str; 4] = ["it asks for the payment", "it marks", "it enters", "it commits"];

/// A ledger whose commit waits for an advisory lock.
const LEDGER: &str = "
    create table ledger (event_id uuid, amount numeric);
    create function hold() returns trigger language plpgsql as
      'begin perform pg_advisory_xact_lock_shared(38); return null; end';
    create constraint trigger held after insert on ledger deferrable initially deferred
      for each row execute function hold()";

struct Stage {
    fixture: Fixture,
    payments: Payments,
    command: (PathBuf, Vec<String>),
    event: String,
}

impl Stage {
    async fn set(command: (PathBuf, Vec<String>)) -> Self {
        let mut fixture = Fixture::new().await;
        fixture.declare(&["order.placed"]).await;
        fixture.sql(LEDGER).await;
        fixture.record("order.placed", "order:1").await;
        let event = "select json_build_object('id', id, 'occurred_at', occurred_at, 'seq', seq,
            'type', 'order.placed', 'subject', subject, 'key', subject, 'tenant', '',
            'headers', json_build_object(),
            'data', json_build_object('amount', 12))::text from postrider.event";
        let event = fixture.texts(event).await.remove(0);
        Self { fixture, payments: Payments::open().await, command, event }
    }

    /// Delivers the event once more.
    async fn deliver(&self) -> Child {
        let (program, arguments) = &self.command;
        let mut child = Command::new(program)
            .args(arguments)
            .env("DATABASE_URL", self.fixture.db.url())
            .env("PYTHONPATH", format!("{CLIENTS}/python/src"))
            .env("PAYMENTS_URL", &self.payments.url)
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .kill_on_drop(true)
            .spawn()
            .unwrap();
        let mut stdin = child.stdin.take().unwrap();
        stdin.write_all(format!("{}\n", self.event).as_bytes()).await.unwrap();
        child
    }

    /// Delivers the event and kills the consumer in the middle of `step`.
    async fn kill_while(&mut self, step: &str) {
        let holder = self.fixture.db.client().await;
        let hold = match step {
            "it asks for the payment" => {
                self.payments.answers.send_replace(false);
                "select 1"
            }
            "it marks" => "lock table postrider.inbox in exclusive mode",
            "it enters" => "lock table ledger in exclusive mode",
            _ => "select pg_advisory_xact_lock(38)",
        };
        holder.batch_execute(&format!("begin; {hold}")).await.unwrap();
        let asked_before: usize = self.payments.asked().iter().sum();
        let mut child = self.deliver().await;
        wait_until(step, PATIENCE, async || {
            let asked: usize = self.payments.asked().iter().sum();
            let waiting = "select count(*) from pg_stat_activity
                where datname = current_database() and wait_event_type = 'Lock'";
            let is_there = match step {
                "it asks for the payment" => asked > asked_before,
                _ => self.fixture.count(waiting).await == 1,
            };
            is_there.then_some(()).ok_or("not yet".to_owned())
        })
        .await;
        child.kill().await.unwrap();
        holder.batch_execute("rollback").await.unwrap();
        self.payments.answers.send_replace(true);
        // What the dead one has sent is carried out; then its session finds nobody at the other
        // end.
        let others = "select count(*) from pg_stat_activity where datname = current_database()
            and pid <> pg_backend_pid() and state <> 'idle'";
        self.fixture.wait_count(others, 0).await;
    }
}

async fn killed_at_any_step_it_pays_once_and_enters_once(command: (PathBuf, Vec<String>)) {
    let mut stage = Stage::set(command).await;
    for (step, entries) in STEPS.into_iter().zip([0, 0, 0, 1]) {
        stage.kill_while(step).await;
        let found = stage.fixture.count("select count(*) from ledger").await;
        assert_eq!(found, entries, "{:?}, killed while {step}", stage.command);
    }
    // Acknowledged at last; and delivered again, as if that had been lost.
    for _ in 0..2 {
        assert!(stage.deliver().await.wait().await.unwrap().success(), "{:?}", stage.command);
    }
    assert_eq!(stage.payments.asked(), [6], "one payment, asked for under one key");
    assert_eq!(stage.fixture.texts("select amount::text from ledger").await, ["12"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_consumer_killed_at_any_step_pays_once_and_enters_once() {
    killed_at_any_step_it_pays_once_and_enters_once(rust_command()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn consumers_in_python_and_node_killed_at_any_step_pay_once_and_enter_once() {
    for command in [python_command(), node_command()] {
        killed_at_any_step_it_pays_once_and_enters_once(command).await;
    }
}
