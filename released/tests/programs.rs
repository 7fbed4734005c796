//! Runs the program, to completion or in the background. Failures panic with its output.

use std::process::Stdio;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use postrider_testkit::wait_until;
use tokio::io::{AsyncBufReadExt as _, AsyncRead, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, Command};
use tokio::task::JoinHandle;

use crate::release::MASTER_KEY;

/// How long tests wait, with ample margin for a busy machine.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

/// The program, pointed at one database.
#[derive(Clone)]
pub(crate) struct Program {
    url: String,
}

/// The exit code and output of a run.
#[derive(Debug)]
pub(crate) struct Outcome {
    pub(crate) code: i32,
    pub(crate) out: String,
    pub(crate) err: String,
}

impl Outcome {
    /// Parses standard output as JSON.
    #[track_caller]
    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.out).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// Asserts the exit code.
    #[track_caller]
    pub(crate) fn code(self, expected: i32) -> Self {
        assert_eq!(self.code, expected, "{self:?}");
        self
    }

    /// Asserts that standard output contains `text`.
    #[track_caller]
    pub(crate) fn prints(self, text: &str) -> Self {
        assert!(self.out.contains(text), "no {text:?} on standard output: {self:?}");
        self
    }
}

impl Program {
    pub(crate) fn on(url: &str) -> Self {
        Self { url: url.to_owned() }
    }

    /// Builds a command without the variables that could point it beyond the test's database.
    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_postrider"));
        let is_ours = |name: &str| {
            let prefixes = ["POSTRIDER_", "DATABASE_URL", "PG", "OTEL_", "RUST_LOG"];
            prefixes.iter().any(|prefix| name.starts_with(prefix))
        };
        for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(is_ours))
        {
            command.env_remove(name);
        }

        command
            .args(arguments)
            .env("DATABASE_URL", &self.url)
            .env("POSTRIDER_MASTER_KEY", MASTER_KEY)
            .env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.0/8")
            // Many test servers run concurrently; a test that needs HTTP passes `--listen`.
            .env("POSTRIDER_LISTEN", "off")
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .kill_on_drop(true);
        command
    }

    /// Runs to completion.
    pub(crate) async fn run(&self, arguments: &[&str]) -> Outcome {
        run_to_end(self.command(arguments)).await
    }

    /// Runs to completion and expects exit code 0.
    #[track_caller]
    pub(crate) fn ok(&self, arguments: &[&str]) -> impl Future<Output = Outcome> {
        let run = run_to_end(self.command(arguments));
        async move { run.await.code(0) }
    }

    /// Runs to completion with `input` on standard input.
    pub(crate) async fn feed(&self, arguments: &[&str], input: &[u8]) -> Outcome {
        let mut command = self.command(arguments);
        let mut child = command.stdin(Stdio::piped()).spawn().unwrap();
        let mut stdin = child.stdin.take().unwrap();
        // A run that fails early reads nothing more.
        let _ = stdin.write_all(input).await;
        drop(stdin);
        to_outcome(child.wait_with_output().await.unwrap())
    }

    /// Starts the binary in the background.
    pub(crate) fn start(&self, arguments: &[&str]) -> Running {
        Running::spawn(self.command(arguments))
    }

    /// Starts `serve` and waits until it is ready.
    pub(crate) async fn serve(&self) -> Running {
        let serve = self.start(&["serve"]);
        serve.wait_for("ready: ").await;
        serve
    }
}

/// Runs a command to completion.
async fn run_to_end(mut command: Command) -> Outcome {
    to_outcome(command.output().await.unwrap())
}

fn to_outcome(output: std::process::Output) -> Outcome {
    Outcome {
        code: output.status.code().unwrap_or(-1),
        out: String::from_utf8(output.stdout).unwrap(),
        err: String::from_utf8(output.stderr).unwrap(),
    }
}

/// A run in the background; it is killed when dropped.
pub(crate) struct Running {
    child: Child,
    out: Lines,
    err: Lines,
}

/// The lines written so far, and the task that collects them until EOF.
struct Lines {
    kept: Arc<Mutex<Vec<String>>>,
    collector: JoinHandle<()>,
}

impl Running {
    pub(crate) fn spawn(mut command: Command) -> Self {
        let mut child = command.spawn().unwrap();
        let out = Lines::of(child.stdout.take().unwrap());
        let err = Lines::of(child.stderr.take().unwrap());
        Self { child, out, err }
    }

    /// Returns the lines on standard output so far.
    pub(crate) fn printed(&self) -> Vec<String> {
        self.out.so_far()
    }

    /// Parses each line printed so far as JSON.
    pub(crate) fn documents(&self) -> Vec<serde_json::Value> {
        self.printed().iter().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    /// Waits for a line on standard output or standard error that contains `text`.
    pub(crate) async fn wait_for(&self, text: &str) {
        self.wait_until(&format!("a line contains {text:?}"), |out, err| {
            out.iter().chain(err).any(|line| line.contains(text))
        })
        .await;
    }

    /// Waits for `count` lines of output and returns them as JSON.
    pub(crate) async fn wait_for_documents(&self, count: usize) -> Vec<serde_json::Value> {
        self.wait_until(&format!("{count} lines are printed"), |out, _| out.len() >= count).await;
        self.documents()
    }

    /// Waits until the output satisfies `condition`. Panics if the process exits first.
    async fn wait_until(&self, what: &str, condition: impl Fn(&[String], &[String]) -> bool) {
        wait_until(what, TIMEOUT, async || {
            let has_ended = self.out.collector.is_finished() && self.err.collector.is_finished();
            let out = self.out.so_far();
            let err = self.err.so_far();
            let found = condition(&out, &err);
            assert!(found || !has_ended, "exited before {what}; out: {out:?}, err: {err:?}");
            found.then_some(()).ok_or_else(|| format!("out: {out:?}, err: {err:?}"))
        })
        .await;
    }

    /// Sends SIGTERM and asserts a clean exit.
    pub(crate) async fn stop(mut self) {
        let pid = i32::try_from(self.child.id().unwrap()).unwrap();
        kill(Pid::from_raw(pid), Signal::SIGTERM).unwrap();
        let status = tokio::time::timeout(TIMEOUT, self.child.wait()).await;
        let status = status.unwrap_or_else(|_| panic!("did not exit: {:?}", self.err.so_far()));
        assert_eq!(status.unwrap().code(), Some(0), "{:?}", self.err.so_far());
    }
}

impl Lines {
    /// Collects lines in the background.
    fn of(from: impl AsyncRead + Unpin + Send + 'static) -> Self {
        let kept: Arc<Mutex<Vec<String>>> = Arc::default();
        let lines = Arc::clone(&kept);
        let collector = tokio::spawn(async move {
            let mut from = BufReader::new(from).lines();
            while let Ok(Some(line)) = from.next_line().await {
                lines.lock().unwrap().push(line);
            }
        });
        Self { kept, collector }
    }

    fn so_far(&self) -> Vec<String> {
        self.kept.lock().unwrap().clone()
    }
}
