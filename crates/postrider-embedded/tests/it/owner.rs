//! A server must stop when its owning process is killed.
//!
//! The owner is a second instance of this test binary, running only
//! [`an_owner_waits_to_be_killed`]. That test does nothing unless [`DIRECTORY`] is set.

use crate::{Scratch, connect, count, fast_server};
use postrider_embedded::{PrivateServer, ServerOptions, find_binaries};
use postrider_testkit::wait_until;
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

/// Tells the owner in which directory to run the server; empty for a temporary one.
const DIRECTORY: &str = "POSTRIDER_TEST_OWNER_DIRECTORY";

#[tokio::test]
async fn an_owner_waits_to_be_killed() {
    let Ok(directory) = std::env::var(DIRECTORY) else {
        return;
    };
    let mut options = ServerOptions::fast_and_unsafe();
    if !directory.is_empty() {
        options = options.directory(directory);
    }
    let server = PrivateServer::start(options).await.unwrap();
    let client = connect(&server.url()).await.unwrap();
    client.batch_execute("create table t as select 1 as n").await.unwrap();
    println!("\nowner {} {}", server.pid().unwrap(), server.data_dir().display());
    std::future::pending::<()>().await;
}

struct Owner {
    process: Child,
    server: i32,
    data: PathBuf,
}

fn start_owner(directory: &Path) -> Owner {
    let mut process = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", "owner::an_owner_waits_to_be_killed", "--nocapture"])
        .env(DIRECTORY, directory)
        // The watchdog must not depend on the owner's PATH.
        .env("PATH", "/nonexistent")
        .env("POSTRIDER_POSTGRES_BIN", find_binaries().unwrap().directory())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let lines = BufReader::new(process.stdout.take().unwrap()).lines();
    let line = lines.map_while(Result::ok).find(|line| line.starts_with("owner ")).unwrap();
    let mut words = line.splitn(3, ' ').skip(1);
    let server = words.next().unwrap().parse().unwrap();
    Owner { process, server, data: words.next().unwrap().into() }
}

impl Owner {
    fn kill(&mut self) {
        self.process.kill().unwrap();
        self.process.wait().unwrap();
    }

    #[cfg(unix)]
    fn server_runs(&self) -> bool {
        nix::sys::signal::kill(nix::unistd::Pid::from_raw(self.server), None).is_ok()
    }

    #[cfg(windows)]
    fn server_runs(&self) -> bool {
        let list = Command::new("tasklist").args(["/fo", "csv"]).output().unwrap().stdout;
        String::from_utf8_lossy(&list).contains(&format!(r#""postgres.exe","{}""#, self.server))
    }
}

async fn wait_for(what: &str, mut done: impl FnMut() -> bool) {
    let look = async || done().then_some(()).ok_or("not yet".to_owned());
    wait_until(what, Duration::from_secs(20), look).await;
}

#[tokio::test]
async fn the_server_of_a_killed_owner_goes_away_with_its_temporary_data() {
    let mut owner = start_owner(Path::new(""));
    let directory = owner.data.parent().unwrap().to_path_buf();
    assert!(owner.server_runs());
    assert!(directory.exists());
    owner.kill();
    wait_for("the server ends", || !owner.server_runs()).await;
    if cfg!(windows) {
        // Windows has no watchdog, so the next temporary server removes the data.
        fast_server().await;
    }
    wait_for("its directory is removed", || !directory.exists()).await;
}

#[tokio::test]
async fn after_a_killed_owner_its_directory_can_be_used_at_once() {
    let scratch = Scratch::new("orphaned");
    let mut owner = start_owner(scratch.path());
    owner.kill();
    let server = PrivateServer::start(scratch.options()).await.unwrap();
    let client = connect(&server.url()).await.unwrap();
    assert_eq!(count(&client, "select count(*) from t").await, 1);
}
