//! Brokers of one test alone, which it may end and start again on what they have on disk.
//!
//! How it fails: by panics that name the program. Invariant: whatever a broker starts is in its
//! process group, and ends with it.

use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use postrider_testkit::wait_until;

use crate::support::{free_port, unique};

/// How long a broker may take until it answers: the slowest needs some ten seconds of a busy
/// machine.
const STARTS_WITHIN: Duration = Duration::from_secs(90);

/// The command of a broker that keeps its data in a directory and listens on a port.
type Made = fn(&Path, u16) -> Command;

/// A broker of this test alone.
pub(crate) struct Server {
    made: Made,
    child: Child,
    directory: PathBuf,
    port: u16,
}

impl Server {
    /// Starts one, and waits until it answers.
    pub(crate) async fn start(made: Made) -> Self {
        let directory = std::env::temp_dir().join(unique("server"));
        std::fs::create_dir_all(&directory).unwrap();
        let port = free_port();
        let server = Self { made, child: run(made, &directory, port), directory, port };
        server.wait().await;
        server
    }

    async fn wait(&self) {
        wait_until("the server answers", STARTS_WITHIN, async || {
            let connected = std::net::TcpStream::connect(("127.0.0.1", self.port));
            connected.map(drop).map_err(|error| error.to_string())
        })
        .await;
    }

    /// Ends it and all that it started, by a signal such as `KILL`.
    pub(crate) fn end(&mut self, signal: &str) {
        let (signal, group) = (format!("-{signal}"), format!("-{}", self.child.id()));
        // It fails when nobody is left.
        let _ = Command::new("kill").args([&signal, "--", &group]).stderr(Stdio::null()).status();
        self.child.wait().unwrap();
    }

    /// Starts it on the same directory and port.
    pub(crate) async fn start_again(&mut self) {
        self.child = run(self.made, &self.directory, self.port);
        self.wait().await;
    }

    /// Where it listens, as `host:port`.
    pub(crate) fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// The path of a file in its directory.
    pub(crate) fn file(&self, name: &str) -> String {
        self.directory.join(name).display().to_string()
    }

    /// Has RabbitMQ do what its own program for that can ask for.
    pub(crate) fn control(&self, words: &[&str]) {
        let mut command = Command::new(program_of_rabbitmq("rabbitmqctl"));
        surround(&mut command, &self.directory, self.port);
        let asked = command.args(["-n", &node(self.port)]).args(words).output().unwrap();
        assert!(asked.status.success(), "{words:?}: {asked:?}");
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.end("KILL");
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

fn run(made: Made, directory: &Path, port: u16) -> Child {
    let mut command = made(directory, port);
    command.current_dir(directory).process_group(0);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    let child = command.spawn();
    child.unwrap_or_else(|error| {
        panic!("{command:?}: {error}; `cargo xtask test` says how to get it")
    })
}

/// NATS that takes 64 KiB in one message.
pub(crate) fn nats(directory: &Path, port: u16) -> Command {
    nats_with(directory, port, "")
}

/// The same for one user alone.
pub(crate) fn nats_with_login(directory: &Path, port: u16) -> Command {
    nats_with(directory, port, "authorization { user: app, password: \"p@ss\" }\n")
}

/// The same for an account that may store 100,000 bytes.
pub(crate) fn nats_with_little_room(directory: &Path, port: u16) -> Command {
    let account = "jetstream: { max_store: 100000 }, users: [ { user: app, password: app } ]";
    let more = format!("accounts: {{ APP: {{ {account} }} }}\nno_auth_user: app\n");
    nats_with(directory, port, &more)
}

pub(crate) fn nats_with(directory: &Path, port: u16, more: &str) -> Command {
    let configuration = format!(
        "listen: 127.0.0.1:{port}\nmax_payload: 65536\njetstream: {{ store_dir: {:?} }}\n{more}",
        directory.join("data")
    );
    std::fs::write(directory.join("server.conf"), configuration).unwrap();
    let mut command = Command::new("nats-server");
    command.args(["-c", "server.conf"]);
    command
}

/// Redis that has each entry on disk before it answers.
pub(crate) fn redis(_: &Path, port: u16) -> Command {
    let mut command = Command::new("redis-server");
    command.args(["--bind", "127.0.0.1", "--port", &port.to_string(), "--save", ""]);
    command.args(["--appendonly", "yes", "--appendfsync", "always"]);
    command
}

/// Mosquitto that keeps sessions, and writes them down when it is told to end.
pub(crate) fn mosquitto(directory: &Path, port: u16) -> Command {
    // As another user, whom it would become, it could not write here.
    let configuration = format!(
        "listener {port} 127.0.0.1\nallow_anonymous true\nuser root\nmax_queued_messages 0\n\
         persistence true\npersistence_location {}/\n",
        directory.display()
    );
    std::fs::write(directory.join("server.conf"), configuration).unwrap();
    let mut command = Command::new("mosquitto");
    command.args(["-c", "server.conf"]);
    command
}

/// RabbitMQ that takes 100,000 bytes in one message.
pub(crate) fn rabbitmq(directory: &Path, port: u16) -> Command {
    std::fs::write(directory.join("rabbitmq.conf"), "max_message_size = 100000\n").unwrap();
    std::fs::write(directory.join("plugins"), "[].").unwrap();
    let mut command = Command::new("sh");
    // Its name server would leave the group if it had to start one.
    command.args(["-c", "epmd & exec \"$0\""]).arg(program_of_rabbitmq("rabbitmq-server"));
    surround(&mut command, directory, port);
    command
}

/// Debian's scripts in `PATH` want to be another user.
fn program_of_rabbitmq(name: &str) -> PathBuf {
    let own = Path::new("/usr/lib/rabbitmq/bin").join(name);
    if own.is_file() { own } else { name.into() }
}

fn node(port: u16) -> String {
    format!("test-{port}@localhost")
}

/// The environment by which RabbitMQ and its tools find each other and nobody else.
fn surround(command: &mut Command, directory: &Path, port: u16) {
    let kept_port = |name: &str| {
        let file = directory.join(name);
        std::fs::read_to_string(&file).unwrap_or_else(|_| {
            let port = free_port().to_string();
            std::fs::write(&file, &port).unwrap();
            port
        })
    };
    command
        .env("HOME", directory)
        .env("ERL_EPMD_ADDRESS", "127.0.0.1")
        .env("ERL_EPMD_PORT", kept_port("epmd.port"))
        // Erlang spins while it waits, which makes it crawl on a busy machine.
        .env("ERL_FLAGS", "+sbwt none +sbwtdcpu none +sbwtdio none")
        .env("RABBITMQ_NODENAME", node(port))
        .env("RABBITMQ_NODE_IP_ADDRESS", "127.0.0.1")
        .env("RABBITMQ_NODE_PORT", port.to_string())
        .env("RABBITMQ_DIST_PORT", kept_port("dist.port"))
        .env("RABBITMQ_CONFIG_FILE", directory.join("rabbitmq.conf"))
        .env("RABBITMQ_MNESIA_BASE", directory.join("data"))
        .env("RABBITMQ_LOG_BASE", directory.join("log"))
        .env("RABBITMQ_PID_FILE", directory.join("pid"))
        .env("RABBITMQ_ENABLED_PLUGINS_FILE", directory.join("plugins"));
}
