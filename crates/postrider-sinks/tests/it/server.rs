//! Dedicated brokers that a test can stop and restart on the same data directory.
//!
//! A broker's child processes share its process group and are stopped with it. A test that fails
//! prints the last output of its brokers.

use std::fs::File;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use postrider_testkit::{free_port, wait_until};

use crate::support::unique;

/// The startup timeout. The slowest broker takes minutes while other tests keep the cores busy.
const STARTS_WITHIN: Duration = Duration::from_secs(240);

/// The file in a broker's directory that takes the output of all its starts.
const OUTPUT: &str = "output.log";
/// How many lines of that output a failed test prints.
const LAST_LINES: usize = 40;

/// Builds a broker's command from its data directory and port.
type BuildCommand = Box<dyn Fn(&Path, u16) -> Command + Send + Sync>;

/// A broker dedicated to one test.
pub(crate) struct Server {
    build: BuildCommand,
    child: Child,
    directory: PathBuf,
    port: u16,
}

impl Server {
    /// Starts a broker and waits until it accepts connections.
    pub(crate) async fn start(
        build: impl Fn(&Path, u16) -> Command + Send + Sync + 'static,
    ) -> Self {
        let build: BuildCommand = Box::new(build);
        let directory = std::env::temp_dir().join(unique("server"));
        std::fs::create_dir_all(&directory).unwrap();
        let port = free_port();
        let mut server = Self { child: run(&build, &directory, port), build, directory, port };
        server.wait().await;
        server
    }

    async fn wait(&mut self) {
        wait_until("the server accepts connections", STARTS_WITHIN, async || {
            if let Some(status) = self.child.try_wait().unwrap() {
                panic!("the server for port {} has ended with {status}", self.port);
            }

            let connected = std::net::TcpStream::connect(("127.0.0.1", self.port));
            connected.map(drop).map_err(|error| error.to_string())
        })
        .await;
    }

    /// Stops the broker and its children with a signal such as `KILL`.
    pub(crate) fn end(&mut self, signal: &str) {
        self.signal(signal);
        self.child.wait().unwrap();
    }

    /// Sends the broker and its children a signal such as `STOP`.
    pub(crate) fn signal(&self, signal: &str) {
        let signal = format!("-{signal}");
        let group = format!("-{}", self.child.id());
        // This fails if the processes have already exited.
        let _ = Command::new("kill").args([&signal, "--", &group]).stderr(Stdio::null()).status();
    }

    /// Restarts the broker with the same directory and port.
    pub(crate) async fn start_again(&mut self) {
        self.child = run(&self.build, &self.directory, self.port);
        self.wait().await;
    }

    /// Returns the broker's `host:port`.
    pub(crate) fn address(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }

    pub(crate) fn directory(&self) -> &Path {
        &self.directory
    }

    /// Returns the path of a file in the broker's directory.
    pub(crate) fn file(&self, name: &str) -> String {
        self.directory.join(name).display().to_string()
    }

    /// Runs `rabbitmqctl` against this broker.
    pub(crate) fn control(&self, words: &[&str]) {
        let mut command = Command::new(rabbitmq_binary("rabbitmqctl"));
        set_rabbitmq_env(&mut command, &self.directory, self.port);
        let output = command.args(["-n", &node(self.port)]).args(words).output().unwrap();
        assert!(output.status.success(), "{words:?}: {output:?}");
    }

    fn print_last_output(&self) {
        let output = std::fs::read(self.directory.join(OUTPUT)).unwrap_or_default();
        let output = String::from_utf8_lossy(&output);
        let lines: Vec<&str> = output.lines().collect();
        let last = lines[lines.len().saturating_sub(LAST_LINES)..].join("\n");
        println!("The last output of the server for port {}:\n{last}\n", self.port);
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.end("KILL");
        if std::thread::panicking() {
            self.print_last_output();
        }
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

fn run(build: &BuildCommand, directory: &Path, port: u16) -> Child {
    let output = File::options().create(true).append(true).open(directory.join(OUTPUT)).unwrap();
    let mut command = build(directory, port);
    command.current_dir(directory).process_group(0);
    command.stdin(Stdio::null()).stdout(output.try_clone().unwrap()).stderr(output);
    let child = command.spawn();
    child.unwrap_or_else(|error| panic!("{command:?}: {error}; `cargo xtask setup` installs it"))
}

/// Configures NATS with a message size limit of 64 KiB.
pub(crate) fn nats(directory: &Path, port: u16) -> Command {
    nats_with(directory, port, "")
}

/// Configures NATS to require a login.
pub(crate) fn nats_with_login(directory: &Path, port: u16) -> Command {
    nats_with(directory, port, "authorization { user: app, password: \"p@ss\" }\n")
}

/// Configures NATS with an account limited to 100,000 bytes of storage.
pub(crate) fn nats_with_storage_limit(directory: &Path, port: u16) -> Command {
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

/// Configures Redis to fsync each entry before responding.
pub(crate) fn redis(_: &Path, port: u16) -> Command {
    let mut command = Command::new("redis-server");
    command.args(["--bind", "127.0.0.1", "--port", &port.to_string(), "--save", ""]);
    command.args(["--appendonly", "yes", "--appendfsync", "always"]);
    command
}

/// Configures Mosquitto to save its sessions on shutdown.
pub(crate) fn mosquitto(directory: &Path, port: u16) -> Command {
    // Without `user root`, Mosquitto would switch to a user that cannot write here.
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

/// Configures RabbitMQ with a message size limit of 100,000 bytes.
pub(crate) fn rabbitmq(directory: &Path, port: u16) -> Command {
    std::fs::write(directory.join("rabbitmq.conf"), "max_message_size = 100000\n").unwrap();
    std::fs::write(directory.join("plugins"), "[].").unwrap();
    let mut command = Command::new("sh");
    // If RabbitMQ started epmd itself, epmd would leave the process group.
    command.args(["-c", "epmd & exec \"$0\""]).arg(rabbitmq_binary("rabbitmq-server"));
    set_rabbitmq_env(&mut command, directory, port);
    command
}

/// Locates a RabbitMQ binary, avoiding Debian's wrappers in `PATH`, which switch users.
fn rabbitmq_binary(name: &str) -> PathBuf {
    let own = Path::new("/usr/lib/rabbitmq/bin").join(name);
    if own.is_file() { own } else { name.into() }
}

fn node(port: u16) -> String {
    format!("test-{port}@localhost")
}

/// Sets the environment that isolates this RabbitMQ node and its tools from other nodes.
pub(crate) fn set_rabbitmq_env(command: &mut Command, directory: &Path, port: u16) {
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
        // The log goes to the standard output.
        .env("RABBITMQ_LOGS", "-")
        .env("RABBITMQ_PID_FILE", directory.join("pid"))
        .env("RABBITMQ_ENABLED_PLUGINS_FILE", directory.join("plugins"));
}
