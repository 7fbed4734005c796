//! The private PostgreSQL of a run, and the ways to reach it.

use std::fs::File;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::PathBuf;
use std::time::Duration;

use postrider_embedded::{Binaries, PrivateServer, ServerOptions};
use tokio::process::Command;
use tokio::sync::Mutex;
use tokio_postgres::{Client, Config, NoTls, SimpleQueryMessage};

use crate::kinds::Kind;
use crate::plan::Plan;
use crate::sandbox::{Sandbox, output_of, set_mode};
use crate::{Result, spawn};

/// The database that every run has. In a fleet, it is the main one.
pub(crate) const MAIN: &str = "postgres";

/// A running server. Processes log in as `engine`, commands as `owner`, producers as `app`, and the
/// driver as the superuser.
pub(crate) struct Postgres {
    pub(crate) server: Mutex<PrivateServer>,
    pub(crate) port: u16,
    pub(crate) socket: PathBuf,
    pub(crate) data: PathBuf,
    /// The random password of all roles.
    pub(crate) password: String,
    /// The user and group that the server runs as.
    pub(crate) owner: (u32, u32),
    superuser: Config,
    tools: PathBuf,
    control: File,
}

impl Postgres {
    pub(crate) async fn start(sandbox: &Sandbox, binaries: &Binaries, plan: &Plan) -> Result<Self> {
        let control = sandbox.write("control", &[0; 16], 0o644)?;
        let has = |kind| plan.faults.iter().any(|fault| fault.kind == kind);

        let mut options = ServerOptions::fast_and_unsafe()
            .binaries(binaries.clone())
            .setting("unix_socket_directories", sandbox.sockets().to_string_lossy())
            .setting("checkpoint_timeout", "1min")
            .setting("log_min_error_statement", "panic")
            .start_timeout(Duration::from_secs(300));
        if has(Kind::ClockStep) || has(Kind::DiskFull) {
            options = options.binaries(with_preload(sandbox, binaries).await?);
        }
        if has(Kind::NotifyFull) {
            options = options.setting("max_notify_queue_pages", "256");
        }

        let server = PrivateServer::start(options).await?;
        let login: Config = server.url().parse()?;
        let password = String::from_utf8_lossy(login.get_password().unwrap_or_default());
        let port = server.port();
        let data = server.data_dir();

        let mut superuser = Config::new();
        superuser.host_path(sandbox.sockets()).port(port).dbname(MAIN);
        superuser.user(login.get_user().unwrap_or_default()).password(&*password);

        let metadata = data.metadata()?;
        // From now on, no other user may replace the server's or the pooler's socket.
        std::os::unix::fs::chown(sandbox.sockets(), Some(metadata.uid()), None)?;
        set_mode(&sandbox.sockets(), 0o700)?;

        Ok(Self {
            server: Mutex::new(server),
            port,
            socket: sandbox.sockets().join(format!(".s.PGSQL.{port}")),
            data,
            password: password.into_owned(),
            owner: (metadata.uid(), metadata.gid()),
            superuser,
            tools: binaries.directory().to_owned(),
            control: File::options().write(true).open(control)?,
        })
    }

    /// Returns the URL of a database, for a role and a proxy's port.
    pub(crate) fn url(&self, database: &str, role: &str, port: u16, application: &str) -> String {
        let options = format!("sslmode=disable&application_name={application}");
        format!("postgres://{role}:{}@127.0.0.1:{port}/{database}?{options}", self.password)
    }

    /// Connects to the main database as the superuser, bypassing all proxies.
    pub(crate) async fn connect(&self) -> Result<Client> {
        self.connect_to(MAIN).await
    }

    /// Connects to any database as the superuser, bypassing all proxies.
    pub(crate) async fn connect_to(&self, database: &str) -> Result<Client> {
        connect(self.superuser.clone().dbname(database)).await
    }

    /// Runs statements in the main database as the superuser, on a new connection.
    pub(crate) async fn run(&self, sql: &str) -> Result<Vec<Vec<String>>> {
        self.run_in(MAIN, sql).await
    }

    /// Runs statements in any database as the superuser, on a new connection.
    pub(crate) async fn run_in(&self, database: &str, sql: &str) -> Result<Vec<Vec<String>>> {
        rows(&self.connect_to(database).await?, sql).await
    }

    /// Prepares one of PostgreSQL's client programs, which runs as the server's user.
    pub(crate) fn tool(&self, sandbox: &Sandbox, name: &str) -> Command {
        let mut command = sandbox.command(&self.tools.join(name));
        command.env("PGHOST", sandbox.sockets()).env("PGPORT", self.port.to_string());
        command.env("PGUSER", self.superuser.get_user().unwrap_or_default());
        command.env("PGPASSWORD", &self.password).env("PGDATABASE", MAIN);
        self.as_owner(&mut command);
        command
    }

    /// Makes a command run as the server's user.
    pub(crate) fn as_owner(&self, command: &mut Command) {
        if self.control.metadata().is_ok_and(|ours| ours.uid() != self.owner.0) {
            command.uid(self.owner.0).gid(self.owner.1);
        }
    }

    pub(crate) fn set_clock_offset(&self, seconds: i64) -> Result {
        Ok(self.control.write_all_at(&seconds.to_ne_bytes(), 0)?)
    }

    pub(crate) fn set_disk_full(&self, is_full: bool) -> Result {
        Ok(self.control.write_all_at(&i64::from(is_full).to_ne_bytes(), 8)?)
    }
}

/// Compiles `preload.c`, and returns binaries whose server loads it.
async fn with_preload(sandbox: &Sandbox, binaries: &Binaries) -> Result<Binaries> {
    const WRAPPER: &[u8] = b"#!/bin/sh\nhere=${0%/*}\n\
        LD_PRELOAD=$here/preload.so TORTURE_CONTROL=$here/control exec \"$here/server\" \"$@\"\n";

    sandbox.write("preload.c", include_bytes!("preload.c"), 0o644)?;
    let arguments = ["-shared", "-fPIC", "-o", "preload.so", "preload.c", "-ldl"];
    output_of(sandbox.command(&"cc").args(arguments)).await?;
    set_mode(&sandbox.path.join("preload.so"), 0o755)?;

    sandbox.write("postgres", WRAPPER, 0o755)?;
    for (real, name) in [(binaries.postgres(), "server"), (binaries.initdb(), "initdb")] {
        std::os::unix::fs::symlink(real.canonicalize()?, sandbox.path.join(name))?;
    }

    Ok(Binaries::at(&sandbox.path)?)
}

pub(crate) async fn connect(config: &Config) -> Result<Client> {
    let (client, connection) = Box::pin(config.connect(NoTls)).await?;
    // The client reports a broken connection.
    spawn(async { drop(connection.await) });
    Ok(client)
}

/// Runs statements and returns all their rows as text. A null is empty.
pub(crate) async fn rows(client: &Client, sql: &str) -> Result<Vec<Vec<String>>> {
    let mut rows = Vec::new();
    for message in client.simple_query(sql).await? {
        if let SimpleQueryMessage::Row(row) = message {
            rows.push((0..row.len()).map(|at| row.get(at).unwrap_or_default().into()).collect());
        }
    }
    Ok(rows)
}

/// Runs statements and returns the first value of the last row, or an empty text.
pub(crate) async fn value(client: &Client, sql: &str) -> Result<String> {
    Ok(rows(client, sql).await?.pop().and_then(|row| row.into_iter().next()).unwrap_or_default())
}
