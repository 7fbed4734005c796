//! A PgBouncer in transaction mode.
//!
//! It accepts any user and logs in to the server as the user in the URL. Dropping the value stops
//! the process and deletes its files.

use crate::{url, wait_until};
use postrider_harness::Process;
use std::io::Write as _;
#[cfg(unix)]
use std::os::unix::process::CommandExt as _;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;
use tokio::net::TcpStream;

/// Where to look for the executable. Debian installs it outside most users' PATH.
const PROGRAM_PATHS: [&str; 3] = ["pgbouncer", "/usr/sbin/pgbouncer", "/usr/local/sbin/pgbouncer"];

/// The startup timeout. Starting normally takes a few milliseconds.
const START_TIMEOUT: Duration = Duration::from_secs(20);

/// A PgBouncer in transaction mode between a program and the server of a URL.
///
/// Each transaction gets any free server connection, so session state does not persist: no LISTEN,
/// no session locks, and no prepared statements unless PgBouncer tracks them.
///
/// ```no_run
/// use postrider_testkit::{Pooler, TestDatabase};
///
/// # async fn example() {
/// let database = TestDatabase::create().await;
/// let mut pooler = Pooler::start(&database.url(), 2, 0).await;
/// let url = pooler.url_through(&database.url());
/// // … start the program on `url` …
/// pooler.restart().await; // every connection breaks
/// # }
/// ```
#[derive(Debug)]
pub struct Pooler {
    directory: PathBuf,
    port: u16,
    child: Process,
}

impl Pooler {
    /// Starts a pooler in front of `server_url`, with `server_connections` (at least 1) per
    /// database. It tracks up to `prepared_statements` statements per connection; versions before
    /// 1.21 track none.
    ///
    /// # Panics
    ///
    /// When PgBouncer is not installed or does not come up; the message says what to do.
    pub async fn start(
        server_url: &str,
        server_connections: u16,
        prepared_statements: u16,
    ) -> Self {
        let suffix = crate::database::random_hex();
        let directory = std::env::temp_dir().join(format!("postrider-pooler-{suffix}"));
        std::fs::create_dir(&directory).expect("the temporary directory can be written");

        let port = crate::free_port();
        let address = url::address_of(server_url);
        let (host, server_port) = address.rsplit_once(':').expect("an address has a port");
        let (user, password) = url::credentials_of(server_url);
        let prepared = if supports_prepared_statements() {
            format!("max_prepared_statements = {prepared_statements}\n")
        } else {
            String::new()
        };

        let settings = format!(
            "[databases]\n* = host={host} port={server_port} user={user} password={password}\n\
             [pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n\
             auth_type = any\npool_mode = transaction\ndefault_pool_size = {server_connections}\n\
             max_client_conn = 500\nserver_login_retry = 1\nlog_connections = 0\n\
             log_disconnections = 0\n{prepared}",
        );

        let file = directory.join("pgbouncer.ini");
        let mut file = std::fs::File::create(file).expect("a new directory can be written");
        file.write_all(settings.as_bytes()).expect("a new file can be written");

        let child = launch(&directory);
        let pooler = Self { directory, port, child };
        pooler.wait_ready().await;
        pooler
    }

    /// Rewrites a PostgreSQL URL to connect through the pooler.
    ///
    /// # Panics
    ///
    /// When `url` is not a URL.
    pub fn url_through(&self, url: &str) -> String {
        url::with_address(url, &format!("127.0.0.1:{}", self.port))
    }

    /// Whether the installed PgBouncer can track prepared statements.
    ///
    /// # Panics
    ///
    /// When PgBouncer is not installed.
    #[must_use]
    pub fn can_track_statements() -> bool {
        supports_prepared_statements()
    }

    /// Changes how many prepared statements it tracks, without closing a connection. The change
    /// takes effect shortly after the call.
    ///
    /// # Panics
    ///
    /// When its settings cannot be written.
    #[cfg(unix)]
    pub fn track_statements(&self, prepared_statements: u16) {
        let file = self.directory.join("pgbouncer.ini");
        let mut file = std::fs::File::options().append(true).open(file).expect("it was written");

        // The last line for a setting counts.
        writeln!(file, "max_prepared_statements = {prepared_statements}").expect("it is writable");
        self.child.signal(postrider_harness::Signal::SIGHUP);
    }

    /// Kills the pooler and restarts it at the same address, breaking every connection.
    ///
    /// # Panics
    ///
    /// When it does not come up again.
    pub async fn restart(&mut self) {
        self.child.kill().await;
        self.child = launch(&self.directory);
        self.wait_ready().await;
    }

    async fn wait_ready(&self) {
        let port = self.port;
        let child = &self.child;
        wait_until("PgBouncer accepts connections", START_TIMEOUT, async || {
            if !child.is_running() {
                let exit = child.exit().await;
                panic!("PgBouncer exited with {}: {}", exit.status, exit.last_lines);
            }
            TcpStream::connect(("127.0.0.1", port)).await.map_err(|error| error.to_string())
        })
        .await;
    }
}

impl Drop for Pooler {
    fn drop(&mut self) {
        // Best effort: any leftovers are in the temporary directory.
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

fn launch(directory: &std::path::Path) -> Process {
    let mut command = Command::new(program());
    command.arg(directory.join("pgbouncer.ini"));
    #[cfg(unix)]
    if nix::unistd::geteuid().is_root() {
        // PgBouncer does not run as root. Its configuration file is world-readable.
        let nobody = nix::unistd::User::from_name("nobody").ok().flatten();
        let nobody = nobody.expect("every system has the user nobody");
        command.uid(nobody.uid.as_raw()).gid(nobody.gid.as_raw());
    }

    Process::start(&mut command).expect("PgBouncer was found a moment ago").0
}

/// Finds the PgBouncer executable.
fn program() -> &'static str {
    let runs = |path: &&str| {
        let result = Command::new(path).arg("--version").stdout(Stdio::null()).status();
        result.is_ok_and(|status| status.success())
    };
    PROGRAM_PATHS.into_iter().find(runs).unwrap_or_else(|| {
        panic!("these tests need PgBouncer: install the pgbouncer package (no service needed)")
    })
}

/// Whether the installed version supports prepared statements.
fn supports_prepared_statements() -> bool {
    let result = Command::new(program()).arg("--version").output().expect("it ran a moment ago");
    let text = String::from_utf8_lossy(&result.stdout);

    let version = text.split_whitespace().find(|word| word.starts_with("1."));
    let minor = version.and_then(|version| version.split('.').nth(1));
    minor.and_then(|minor| minor.parse::<u32>().ok()).is_some_and(|minor| minor >= 21)
}
