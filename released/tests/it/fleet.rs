//! A release's fleet file still names its databases, and a script for that fleet still works.

use std::path::{Path, PathBuf};

use postrider_testkit::TestDatabase;
use tokio::process::Command;
use tokio_postgres::Config;
use tokio_postgres::config::Host;

use crate::programs::Program;
use crate::release::{Release, since};
use crate::users::{assert_same_output, instance};

/// The first release that has fleets.
const FIRST: i32 = 56;

/// An empty main database, two others, and the release's `fleet.txt` that lists them.
pub(crate) struct Fleet {
    main: TestDatabase,
    file: PathBuf,
}

impl Fleet {
    pub(crate) async fn create(release: Release) -> Self {
        let (main, acme, globex) = tokio::join!(instance(), instance(), instance());
        let server: Config = globex.url().parse().unwrap();
        let host = match &server.get_hosts()[0] {
            Host::Tcp(name) => name.clone(),
            Host::Unix(directory) => directory.display().to_string(),
        };
        let password = String::from_utf8_lossy(server.get_password().unwrap_or_default());

        let list = std::fs::read_to_string(release.file("fleet.txt"))
            .unwrap()
            .replace("{acme_url}", &acme.url())
            .replace("{host}", &host)
            .replace("{port}", &server.get_ports().first().unwrap_or(&5432).to_string())
            .replace("{user}", server.get_user().unwrap_or("postgres"))
            .replace("{password}", &password)
            .replace("{globex}", globex.name());
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("{}.txt", main.name()));
        std::fs::write(&file, list).unwrap();
        Self { main, file }
    }

    /// Points a user program to today's binary, the main database and the list.
    pub(crate) fn set_environment(&self, command: &mut Command) {
        Program::current(&self.main.url()).set_environment(command);
        command.env("FLEET_FILE", &self.file);
    }
}

impl Drop for Fleet {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.file);
    }
}

/// Runs a user program in a new fleet, and asserts the output that is recorded for the release.
pub(crate) async fn assert_works_in_fleet(release: Release, name: &str, mut command: Command) {
    let fleet = Fleet::create(release).await;
    fleet.set_environment(&mut command);
    assert_same_output(release, name, command).await;
}

#[tokio::test]
async fn a_script_for_the_fleet_file_of_a_release_still_works() {
    for release in since(FIRST).filter(|release| release.file("fleet.sh").exists()) {
        let mut script = Command::new("sh");
        script.arg(release.file("fleet.sh"));
        assert_works_in_fleet(release, "fleet", script).await;
    }
}
