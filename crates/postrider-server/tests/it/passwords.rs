//! Password commands and callbacks, with a role whose password changes.

use std::path::PathBuf;

use nix::sys::signal::Signal;
use postrider::{Database, Engine, Fleet, PasswordSource};
use postrider_testkit::wait_until;
use tokio::process::Command;

use crate::program::{PATIENCE, Program, Running, command, end, url_as};

/// A role of its own, whose password a command reads from a file.
struct Stage {
    program: Program,
    role: String,
    folder: PathBuf,
}

impl Stage {
    async fn new() -> Self {
        let program = Program::migrated().await;
        let role = format!("iam_{}", program.db.name());
        program.client.batch_execute(&format!("create role {role} login superuser")).await.unwrap();

        let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(&role);
        std::fs::create_dir_all(&folder).unwrap();

        let stage = Self { program, role, folder };
        stage.change_password("hunter1").await;
        stage.write("token", "hunter1\n");
        stage
    }

    /// Also ends the role's connections.
    async fn change_password(&self, password: &str) {
        let role = &self.role;
        for sql in [
            format!("alter role {role} password '{password}'"),
            format!(
                "select pg_terminate_backend(pid) from pg_stat_activity where usename = '{role}'"
            ),
        ] {
            self.program.client.batch_execute(&sql).await.unwrap();
        }
    }

    fn write(&self, file: &str, text: &str) {
        std::fs::write(self.folder.join(file), text).unwrap();
    }

    fn url_of(&self, program: &Program) -> String {
        url_as(&program.db.url(), &self.role, "")
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = command(arguments);
        command.args(["--password-command", "echo $PGHOST >> calls; cat token >&2; cat token"]);
        command.env("DATABASE_URL", self.url_of(&self.program)).current_dir(&self.folder);
        command
    }

    fn database_with_callback(&self) -> Database {
        let source = PasswordSource::callback(async |_| Ok::<_, String>("hunter1".to_owned()));
        Database::new(&self.url_of(&self.program)).unwrap().password_source(source)
    }

    async fn wait_for_direct_connection(&self) {
        let direct = "select count(*) from pg_stat_activity
            where datname = current_database() and application_name like 'direct%'";
        self.program.wait_for_count("the listener has connected", direct, 1).await;
    }

    async fn clean_up(self) {
        std::fs::remove_dir_all(&self.folder).unwrap();
        let sql = format!("reassign owned by {0} to current_user; drop role {0}", self.role);
        self.program.client.batch_execute(&sql).await.unwrap();
    }
}

#[tokio::test]
async fn a_server_outlasts_a_failing_command_and_reconnects_with_the_new_password() {
    let stage = Stage::new().await;
    let program = &stage.program;
    program.ok(&["types", "declare", "order.placed"]).await;
    let direct = format!("{}?application_name=direct", stage.url_of(program));
    let mut server = Running::spawn(stage.command(&["serve", "-v", "--session-url", &direct]));
    server.wait_for("ready").await;

    stage.write("token", "hunter2\nhunter2\n");
    stage.change_password("hunter2").await;
    wait_until("the failure is logged", PATIENCE, async || {
        let log = server.err().join("\n");
        log.contains("the password command failed").then_some(()).ok_or(log)
    })
    .await;

    program.ok(&["record", "order.placed", "order:1"]).await;
    stage.write("token", "hunter2\n");
    program.wait_for_count("the fan-out", "select count(*) from postrider.fanout", 1).await;
    stage.wait_for_direct_connection().await;

    server.signal(Signal::SIGTERM);
    assert_eq!(server.exit_code().await, 0);
    assert!(!server.err().concat().contains("hunter"));
    stage.clean_up().await;
}

#[tokio::test]
async fn a_failing_command_is_an_outage_and_a_wrong_password_a_mistake() {
    let stage = Stage::new().await;
    let list = || stage.command(&["types", "list"]);
    stage.write("token", "");
    end(list()).await.code(3).complains("it gave an empty password");
    stage.write("token", "wrong");
    end(list()).await.code(2).complains("what the password command gives");

    let mut with_own_password = list();
    with_own_password.env("DATABASE_URL", stage.program.db.url());
    end(with_own_password).await.code(0);
    stage.clean_up().await;
}

#[tokio::test]
async fn a_single_run_serves_a_fleet_with_a_call_for_each_host_despite_a_missing_database() {
    let stage = Stage::new().await;
    let other = Program::migrated().await;
    other.ok(&["types", "declare", "order.placed"]).await;
    other.ok(&["record", "order.placed", "order:1"]).await;

    let url = stage.url_of(&other).replace("127.0.0.1", "localhost");
    stage.write("fleet", &format!("acme {url}\ngone {url}_gone"));
    let run = end(stage.command(&["serve", "--once", "--fleet", "fleet"])).await;
    run.code(2).complains("database gone");
    assert_eq!(other.count("select count(*) from postrider.fanout").await, 1);

    let calls = std::fs::read_to_string(stage.folder.join("calls")).unwrap();
    assert!(calls.contains("127.0.0.1") && calls.contains("localhost"), "{calls}");
    let disown = format!("reassign owned by {} to current_user", stage.role);
    other.client.batch_execute(&disown).await.unwrap();
    stage.clean_up().await;
}

#[tokio::test]
async fn a_callback_also_serves_the_direct_connection() {
    let stage = Stage::new().await;
    let direct = format!("{}?application_name=direct", stage.url_of(&stage.program));
    let builder = Engine::builder(stage.database_with_callback());

    let engine = builder.session_database(Database::new(&direct).unwrap()).start().await.unwrap();
    stage.wait_for_direct_connection().await;

    engine.shutdown().await;
    stage.clean_up().await;
}

#[tokio::test]
async fn a_listed_database_that_names_its_own_address_gets_no_password() {
    let stage = Stage::new().await;
    let url = stage.url_of(&stage.program).replace("127.0.0.1", "localhost");

    for (suffix, is_accepted) in [("", true), ("?hostaddr=127.0.0.1", false)] {
        stage.write("fleet", &format!("acme {url}{suffix}"));
        let fleet = Fleet::file(stage.folder.join("fleet"));
        let list = fleet.list(&stage.database_with_callback()).await.unwrap();

        let connected = list.databases[0].database().connect().await;
        assert_eq!(connected.is_ok(), is_accepted, "{suffix}: {connected:?}");
    }
    stage.clean_up().await;
}
