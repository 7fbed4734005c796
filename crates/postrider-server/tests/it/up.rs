//! `postrider up`.

use std::fs::{self, Permissions};
use std::net::TcpListener;
use std::os::unix::fs::{PermissionsExt as _, chown, symlink};
use std::path::PathBuf;

use nix::sys::signal::Signal;
use serde_json::Value;
use tokio::process::Command;

use crate::program::{Ended, Program, Running, command, end};

#[tokio::test]
async fn a_database_that_was_named_is_refused_wherever_the_flag_stands() {
    let url = "postgres://127.0.0.1:1/nowhere";
    for arguments in [["up", "--database-url", url], ["--database-url", url, "up"]] {
        end(command(&arguments)).await.code(2).complains("hint: ").complains("postrider serve");
    }
}

/// A temporary working directory.
struct Project(PathBuf);

impl Project {
    fn new() -> Self {
        let path = std::env::temp_dir().join(format!("postrider-up-{}", uuid::Uuid::new_v4()));
        fs::create_dir(&path).unwrap();
        Self(path)
    }

    fn command(&self, line: &str) -> Command {
        let mut command = command(&line.split_whitespace().collect::<Vec<_>>());
        // This setting is meant for another server.
        command.current_dir(&self.0).env_remove("POSTRIDER_LISTEN").env("PGSSLMODE", "require");
        command
    }

    async fn run(&self, line: &str) -> Ended {
        end(self.command(line)).await
    }

    /// Starts the server, and returns it with its ready message.
    async fn up(&self, flags: &str) -> (Running, Value) {
        let mut up = self.command(&format!("up --json --data-dir data/ {flags}"));
        up.env("PGSERVICE", "production");
        let up = Running::spawn(up);
        let ready = serde_json::from_str(&up.wait_for("database_url").await).unwrap();
        (up, ready)
    }
}

impl Drop for Project {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

async fn stop(mut up: Running) {
    up.signal(Signal::SIGTERM);
    assert_eq!(up.exit_code().await, 0);
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn data_key_and_addresses_survive_restarts_and_a_temporarily_taken_port() {
    let project = Project::new();
    let (up, first) = project.up("--listen 127.0.0.1:0").await;
    let panel = first["http_url"].as_str().unwrap();
    project.run("types declare order.placed --external").await.code(0);
    project.run(&format!("endpoints create {panel}/hook --type order.*")).await.code(0);
    project.run("endpoints portal").await.code(0).says(panel);
    stop(up).await;
    project.run("types list").await.code(2).complains("is not running");

    let taken = ["database_url", "http_url"].map(|name| {
        let url = reqwest::Url::parse(first[name].as_str().unwrap()).unwrap();
        TcpListener::bind(("127.0.0.1", url.port().unwrap())).unwrap()
    });
    let (up, _) = project.up("").await;
    up.wait_for("is taken, so PostgreSQL").await;
    up.wait_for("is taken, so the panel").await;
    project.run("types list").await.code(0).says("order.placed");
    stop(up).await;
    drop(taken);

    let (up, third) = project.up("").await;
    assert_eq!(third, first);
    let database = postrider::Database::new(third["database_url"].as_str().unwrap()).unwrap();
    let client = database.connect().await.unwrap();
    let schema = client.query_one("select current_schema()::text", &[]).await.unwrap();
    assert_eq!(schema.get::<_, &str>(0), "public", "where the user's tables are created");
    // This would fail if the secret were encrypted with another key.
    project.run("endpoints rewrap").await.code(0);
    stop(up).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn its_settings_apply_only_to_its_own_database() {
    let project = Project::new();
    let other = Program::migrated().await;
    let (up, ready) = project.up("--listen 127.0.0.1:0 --schema shop").await;
    let create = format!("endpoints create {}/ --type **", ready["http_url"].as_str().unwrap());
    let own = ready["database_url"].as_str().unwrap();
    project.run(&format!("{create} --database-url {own}")).await.code(0);

    let doctor = project.run("doctor").await.says("shop (up)").says("master-key (up)");
    assert!(!doctor.says("(set) (up)").out.contains(own), "the URL has a password");

    project.run("jobs declare report").await.code(0);
    project.run("jobs enqueue report").await.code(0);
    let mut tail = project.command("tail --kind report --exec");
    tail.arg("echo $DATABASE_URL");
    Running::spawn(tail).wait_for(own).await;

    let url = other.db.url();
    fs::write(project.0.join("other.toml"), format!("database_url = '{url}'")).unwrap();
    let parts = reqwest::Url::parse(&url).unwrap();
    let port = parts.port().unwrap_or(5432).to_string();
    let libpq = vec![
        ("PGHOST", parts.host_str().unwrap()),
        ("PGPORT", &port),
        ("PGUSER", parts.username()),
        ("PGPASSWORD", parts.password().unwrap_or_default()),
        ("PGDATABASE", other.db.name()),
    ];
    for (flags, variables) in [
        (format!("--database-url {url}"), vec![]),
        ("--config other.toml".to_owned(), vec![]),
        (String::new(), vec![("DATABASE_URL", url.as_str())]),
        (String::new(), libpq),
    ] {
        for (key, problem) in [("", "no master key"), ("data.master-key", "not allowed")] {
            let mut command = project.command(&format!("{create} {flags}"));
            command.env_remove("PGSSLMODE").env("POSTRIDER_MASTER_KEY_FILE", key);
            command.envs(variables.clone());
            end(command).await.code(2).complains(problem);
        }
    }
    for line in [
        "types list --database-url=",
        &format!("tail -s a --session-url {url}"),
        "serve --listen off",
    ] {
        project.run(line).await.code(2).complains("no database");
    }
    stop(up).await;
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn an_announcement_that_somebody_else_could_have_written_is_ignored() {
    let project = Project::new();
    let linked = Project::new();
    let (up, _) = project.up("--listen off").await;
    symlink(project.0.join(".postrider"), linked.0.join(".postrider")).unwrap();
    linked.run("types list").await.code(2).complains("is a link");
    for name in [".", ".postrider", ".postrider/up.json"] {
        let path = project.0.join(name);
        let permissions = fs::metadata(&path).unwrap().permissions();
        fs::set_permissions(&path, Permissions::from_mode(0o777)).unwrap();
        project.run("types list").await.code(2).complains("is ignored");
        fs::set_permissions(&path, permissions).unwrap();
        // Only root can give files away.
        if nix::unistd::geteuid().is_root() {
            chown(&path, Some(54_321), None).unwrap();
            project.run("types list").await.code(2).complains("belongs to another user");
            chown(&path, Some(0), None).unwrap();
        }
    }
    project.run("types list").await.code(0);
    stop(up).await;
}
