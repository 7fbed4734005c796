//! Runs the binary to completion, or in the background while collecting its output.
//!
//! On a migrated database it logs in as an `operator`, unless the manual gives the command to the
//! owner. So every test of a command, a route or a page also shows that this role may use it.

use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use postrider::admin::{self, DatabaseRole};
use postrider::{Database, Schema, migrate};
use postrider_testkit::{TestDatabase, key_of_this_build, set_quick_password, wait_until};
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, Command};

/// How long a test waits for what should come within moments on a busy machine.
pub(crate) const PATIENCE: Duration = Duration::from_secs(120);

/// The role of the kind `operator`, and its password.
pub(crate) const OPERATOR: &str = "operator_of_tests";

/// A database of its own, and the binary pointed at it.
pub(crate) struct Program {
    pub(crate) db: TestDatabase,
    /// A connection as the owner.
    pub(crate) client: tokio_postgres::Client,
    pub(crate) has_operator: bool,
}

/// Returns whether the manual gives a command to the schema's owner.
pub(crate) fn needs_owner(arguments: &[&str]) -> bool {
    match arguments {
        ["watch", "list", ..] | ["adopt", "list" | "rows", ..] => false,
        ["migrate" | "roles" | "watch" | "unwatch" | "rewatch" | "adopt", ..] => true,
        ["timeline", "--index", ..] | ["timers", "set" | "delete", ..] => true,
        _ => arguments.contains(&"--migrate"),
    }
}

/// Returns a database's URL with another login.
pub(crate) fn url_as(url: &str, role: &str, password: &str) -> String {
    let rest = url.split_once("://").unwrap().1;
    let place = rest.rsplit_once('@').map_or(rest, |(_, place)| place);
    format!("postgres://{role}:{password}@{place}")
}

/// How a run ended.
#[derive(Debug)]
pub(crate) struct Ended {
    pub(crate) code: i32,
    pub(crate) out: String,
    pub(crate) err: String,
}

impl Ended {
    /// The JSON document on standard output.
    #[track_caller]
    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// Asserts the exit code and gives the run on.
    #[track_caller]
    pub(crate) fn code(self, expected: i32) -> Self {
        assert_eq!(self.code, expected, "{self:?}");
        self
    }

    /// Asserts that standard output holds `words`.
    #[track_caller]
    pub(crate) fn says(self, words: &str) -> Self {
        assert!(self.out.contains(words), "no {words:?} on standard output: {self:?}");
        self
    }

    /// Asserts that standard error holds `words`.
    #[track_caller]
    pub(crate) fn complains(self, words: &str) -> Self {
        assert!(self.err.contains(words), "no {words:?} on standard error: {self:?}");
        self
    }
}

impl Program {
    /// On a database with a current schema.
    pub(crate) async fn migrated() -> Self {
        let db = TestDatabase::create_from_template(&key_of_this_build(), async |url: String| {
            let database = Database::new(&url).unwrap();
            let schema = Schema::default();
            let mut client = database.connect().await.unwrap();
            migrate::apply(&mut client, &schema).await.unwrap();
            let kind = DatabaseRole::Operator;
            admin::database_role(&database, &schema, kind, OPERATOR, true).await.unwrap();
            set_quick_password(&client, OPERATOR, OPERATOR.as_bytes()).await;

            // The functions of SQL sinks write to the tests' own tables.
            let more = format!(
                "grant pg_monitor to {OPERATOR};
                 alter default privileges in schema public grant all on tables to {OPERATOR};
                 alter default privileges in schema public grant all on sequences to {OPERATOR}"
            );
            client.batch_execute(&more).await.unwrap();
        })
        .await
        .temporary();
        let client = db.client().await;
        Self { db, client, has_operator: true }
    }

    /// On an empty database.
    pub(crate) async fn empty() -> Self {
        let db = TestDatabase::create().await.temporary();
        let client = db.client().await;
        Self { db, client, has_operator: false }
    }

    /// Runs every command as the owner.
    pub(crate) fn with_owner(self) -> Self {
        Self { has_operator: false, ..self }
    }

    /// The binary with `arguments`, pointed at the database.
    pub(crate) fn command(&self, arguments: &[&str]) -> Command {
        let mut command = command(arguments);
        let url = self.db.url();
        match self.has_operator && !needs_owner(arguments) {
            true => command.env("DATABASE_URL", url_as(&url, OPERATOR, OPERATOR)),
            false => command.env("DATABASE_URL", url),
        };
        command
    }

    /// Runs to the end.
    pub(crate) async fn run(&self, arguments: &[&str]) -> Ended {
        end(self.command(arguments)).await
    }

    /// Runs to the end and expects exit code 0.
    #[track_caller]
    pub(crate) fn ok(&self, arguments: &[&str]) -> impl Future<Output = Ended> {
        let run = end(self.command(arguments));
        async move { run.await.code(0) }
    }

    /// Runs to the end with `input` on standard input.
    pub(crate) async fn feed(&self, arguments: &[&str], input: &str) -> Ended {
        let mut command = self.command(arguments);
        let mut child = command.stdin(Stdio::piped()).spawn().unwrap();
        let mut stdin = child.stdin.take().unwrap();
        // A run that fails early reads nothing more.
        let _ = stdin.write_all(input.as_bytes()).await;
        drop(stdin);
        ended(child.wait_with_output().await.unwrap())
    }

    /// Starts it in the background.
    pub(crate) fn start(&self, arguments: &[&str]) -> Running {
        Running::spawn(self.command(arguments))
    }

    /// The first column of the only row.
    pub(crate) async fn count(&self, sql: &str) -> i64 {
        self.client.query_one(sql, &[]).await.unwrap().get(0)
    }

    /// Waits until a count is as expected.
    pub(crate) async fn wait_for_count(&self, what: &str, sql: &str, expected: i64) {
        wait_until(what, PATIENCE, async || {
            let found = self.count(sql).await;
            (found == expected).then_some(()).ok_or(format!("{found} of {expected}"))
        })
        .await;
    }
}

/// The binary with `arguments` and nothing of this process's environment that could matter.
pub(crate) fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(env!("CARGO_BIN_EXE_postrider"));
    for (name, _) in std::env::vars().filter(|(name, _)| name.starts_with("PG")) {
        command.env_remove(name);
    }
    command
        .args(arguments)
        .env_remove("DATABASE_URL")
        .env_remove("POSTRIDER_SCHEMA")
        .env_remove("RUST_LOG")
        // Servers of many tests run at once; who wants one names its address.
        .env("POSTRIDER_LISTEN", "off")
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .kill_on_drop(true);
    command
}

/// Runs a command to its end.
pub(crate) async fn end(mut command: Command) -> Ended {
    ended(command.output().await.unwrap())
}

/// How a run ended that was waited for.
pub(crate) fn ended(output: std::process::Output) -> Ended {
    Ended {
        code: output.status.code().unwrap_or(-1),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

/// A run in the background; it is killed when dropped.
pub(crate) struct Running {
    child: Child,
    out: Arc<Mutex<Vec<String>>>,
    err: Arc<Mutex<Vec<String>>>,
}

impl Running {
    pub(crate) fn spawn(mut command: Command) -> Self {
        Self::spawned(command.spawn().unwrap())
    }

    /// Collects the output of a process that is already running.
    pub(crate) fn spawned(mut child: Child) -> Self {
        let out = lines(child.stdout.take().unwrap());
        let err = lines(child.stderr.take().unwrap());
        Self { child, out, err }
    }

    /// The lines on standard output so far.
    pub(crate) fn out(&self) -> Vec<String> {
        self.out.lock().unwrap().clone()
    }

    /// The lines on standard error so far.
    pub(crate) fn err(&self) -> Vec<String> {
        self.err.lock().unwrap().clone()
    }

    /// Waits for a line on standard output or standard error that holds `words`.
    pub(crate) async fn wait_for(&self, words: &str) -> String {
        wait_until(&format!("a line holds {words:?}"), PATIENCE, async || {
            let out = self.out();
            let err = self.err();
            let found = out.iter().chain(&err).find(|line| line.contains(words)).cloned();
            found.ok_or(format!("out: {out:?}, err: {err:?}"))
        })
        .await
    }

    /// Returns the most memory that it has used so far, in MiB, if the system tells.
    pub(crate) fn peak_memory(&self) -> Option<usize> {
        let status = std::fs::read_to_string(format!("/proc/{}/status", self.child.id()?)).ok()?;
        let kib = status.split_once("VmHWM:")?.1.split_whitespace().next()?;
        Some(kib.parse::<usize>().ok()? >> 10)
    }

    /// Sends a signal.
    pub(crate) fn signal(&self, signal: Signal) {
        let pid = i32::try_from(self.child.id().unwrap()).unwrap();
        kill(Pid::from_raw(pid), signal).unwrap();
    }

    /// Waits for its end and gives the exit code.
    pub(crate) async fn exit_code(&mut self) -> i32 {
        let status = tokio::time::timeout(PATIENCE, self.child.wait()).await;
        let status = status.unwrap_or_else(|_| panic!("it does not end: {:?}", self.err()));
        status.unwrap().code().unwrap_or(-1)
    }
}

/// Collects lines in the background.
fn lines(from: impl AsyncRead + Unpin + Send + 'static) -> Arc<Mutex<Vec<String>>> {
    let kept: Arc<Mutex<Vec<String>>> = Arc::default();
    let lines = Arc::clone(&kept);
    tokio::spawn(async move {
        let mut from = BufReader::new(from).lines();
        while let Ok(Some(line)) = from.next_line().await {
            lines.lock().unwrap().push(line);
        }
    });
    kept
}
