//! Private message brokers for tests and demos.
//!
//! A broker listens only on 127.0.0.1 and never outlives its [`PrivateBroker`] or the owning
//! process. Its data is deleted with it.

mod programs;

use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use tokio::net::TcpStream;
use tokio::process::Child;

use crate::{BrokerError, ReservedPort, system};
pub use programs::BrokerKind;

/// How long a broker may take to accept connections. The slowest needs about ten seconds on a busy
/// machine.
const START_TIMEOUT: Duration = Duration::from_secs(90);
/// The interval between readiness checks.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A running broker.
///
/// ```no_run
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// use postrider_embedded::{BrokerKind, PrivateBroker};
/// let broker = PrivateBroker::start(BrokerKind::Nats).await?;
/// println!("NATS listens at {}", broker.url());
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct PrivateBroker {
    kind: BrokerKind,
    port: u16,
    child: Child,
    directory: PathBuf,
}

impl PrivateBroker {
    /// Starts a broker on a free port and waits until it accepts connections.
    ///
    /// # Errors
    /// [`BrokerError::Missing`], with installation instructions, if the broker is not installed.
    /// [`BrokerError::System`] on Windows, which has no private brokers.
    pub async fn start(kind: BrokerKind) -> Result<Self, BrokerError> {
        let mut command = system::broker_shell()?;
        let program = find(kind)
            .ok_or(BrokerError::Missing { name: kind.name(), how: kind.install_hint() })?;

        let port = ReservedPort::new()?.keep();
        let directory = std::env::temp_dir().join(format!("postrider-{}-{port}", kind.name()));
        std::fs::create_dir_all(&directory)?;
        let log = directory.join("output.log");
        let output = std::fs::File::create(&log)?;

        command.args(kind.launcher()).arg(program);
        kind.configure(&mut command, port, &directory)?;
        let child = command
            .current_dir(&directory)
            .stdin(Stdio::piped())
            .stdout(output.try_clone()?)
            .stderr(output)
            .spawn()?;

        let mut broker = Self { kind, port, child, directory };
        match broker.wait_ready().await? {
            None => Ok(broker),
            Some(problem) => {
                Err(BrokerError::Silent { name: kind.name(), problem, words: log_tail(&log) })
            }
        }
    }

    /// Waits until the broker accepts connections. Returns the problem if it exits or times out.
    async fn wait_ready(&mut self) -> std::io::Result<Option<String>> {
        let begin = Instant::now();
        while TcpStream::connect(("127.0.0.1", self.port)).await.is_err() {
            if let Some(status) = self.child.try_wait()? {
                return Ok(Some(format!("exited ({status})")));
            }
            if begin.elapsed() > START_TIMEOUT {
                return Ok(Some(format!("is not accepting connections on port {}", self.port)));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(None)
    }

    /// Returns the broker's URL in the form that its sink expects.
    #[must_use]
    pub fn url(&self) -> String {
        self.kind.url(self.port)
    }

    /// Kills the broker and its child processes, and deletes its data.
    ///
    /// # Errors
    /// If waiting for the process fails.
    pub async fn stop(mut self) -> std::io::Result<()> {
        self.kill();
        self.child.wait().await.map(|_| ())
    }

    fn kill(&self) {
        system::kill_broker(&self.child);
    }
}

impl Drop for PrivateBroker {
    fn drop(&mut self) {
        self.kill();
        // May fail if a killed process is still writing. The directory is temporary anyway.
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

/// Returns the last lines of a log.
fn log_tail(log: &Path) -> String {
    let text = std::fs::read_to_string(log).unwrap_or_default();
    let lines: Vec<&str> = text.lines().collect();
    lines[lines.len().saturating_sub(10)..].join("\n")
}

/// Returns the directories searched for broker binaries: `PATH`, Debian's `sbin` directories, and
/// the tools directory of `cargo xtask setup`.
#[must_use]
pub fn broker_places() -> Vec<PathBuf> {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let tools = std::env::current_dir().unwrap_or_default().join("target/ci-tools/bin");
    let servers = ["/usr/sbin", "/usr/local/sbin"].map(PathBuf::from);
    std::env::split_paths(&path).chain(servers).chain([tools]).collect()
}

/// Finds a broker's binary.
fn find(kind: BrokerKind) -> Option<PathBuf> {
    let known = kind.preferred_path().map(PathBuf::from).filter(|file| file.is_file());
    let named = || {
        let files = broker_places().into_iter().map(|dir| dir.join(kind.program()));
        files.into_iter().find(|file| file.is_file())
    };
    known.or_else(named)
}
