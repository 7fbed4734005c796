//! A Citus cluster of private servers.

use std::io::Write as _;

use postrider::Database;
use postrider_embedded::{PrivateServer, ServerOptions};
use postrider_testkit::TestServer;
use tokio::process::Command;
use tokio_postgres::{Client, SimpleQueryMessage};

use crate::program::{Ended, command, end};

/// The coordinator, and then the workers by their group.
pub(super) struct Cluster(pub(super) Vec<PrivateServer>);

impl Cluster {
    /// Starts a coordinator and workers, or says that the test is skipped.
    pub(super) async fn start(workers: usize) -> Option<Self> {
        let shared = Database::new(&TestServer::shared().await).unwrap().connect().await.unwrap();
        let available = "select from pg_available_extensions where name = 'citus'";
        if shared.query(available, &[]).await.unwrap().is_empty() {
            let test = std::thread::current().name().unwrap_or("citus").to_owned();
            // Unlike `eprintln!`, this is shown for a test that passes.
            let _ = writeln!(std::io::stderr(), "skipped {test}: PostgreSQL lacks Citus");
            return None;
        }
        let mut cluster = Self(Vec::new());
        for _ in 0..=workers {
            cluster.add_node().await;
        }
        Some(cluster)
    }

    pub(super) async fn add_node(&mut self) {
        let options = ServerOptions::fast_and_unsafe()
            .setting("shared_preload_libraries", "citus")
            .setting("citus.node_conninfo", "sslmode=disable")
            .setting("citus.local_hostname", "127.0.0.1")
            .setting("citus.shard_count", "4")
            .setting("citus.recover_2pc_interval", "1s");
        let mut server = PrivateServer::start(options).await.unwrap();
        // Each server has its own password, and the nodes log in to each other.
        let trusted = "host all all 127.0.0.1/32 trust";
        std::fs::write(server.data_dir().join("pg_hba.conf"), trusted).unwrap();
        server.restart().await.unwrap();
        let node = self.0.len();
        let port = server.port();
        self.0.push(server);
        self.sql(node, "create extension citus").await;
        let add = if node == 0 { "citus_set_coordinator_host" } else { "citus_add_node" };
        self.sql(0, &format!("select {add}('127.0.0.1', {port})")).await;
    }

    pub(super) fn urls(&self) -> Vec<String> {
        self.0.iter().map(PrivateServer::url).collect()
    }

    pub(super) async fn client(&self, node: usize) -> Client {
        Database::new(&self.0[node].url()).unwrap().connect().await.unwrap()
    }

    /// Runs statements, and returns the first value of the last row.
    pub(super) async fn sql(&self, node: usize, statements: &str) -> String {
        let messages = self.client(node).await.simple_query(statements).await.unwrap();
        let value = messages.iter().rev().find_map(|message| match message {
            SimpleQueryMessage::Row(row) => row.get(0),
            _ => None,
        });
        value.unwrap_or_default().to_owned()
    }

    /// Runs statements that must fail on the coordinator with these words.
    pub(super) async fn refuses(&self, statements: &str, words: &str) {
        let error = self.client(0).await.batch_execute(statements).await.unwrap_err();
        assert!(format!("{error:?}").contains(words), "{error:?}");
    }

    pub(super) async fn node_of(&self, tenant: &str) -> usize {
        let shard = format!("(select postrider.citus_shard('{tenant}'))");
        let group = format!("select groupid from pg_dist_placement where shardid = {shard}");
        self.sql(0, &group).await.parse().unwrap()
    }

    pub(super) fn command(&self, line: &str) -> Command {
        let mut command = command(&Vec::from_iter(line.split(' ')));
        command.env("DATABASE_URL", self.0[0].url());
        command
    }

    pub(super) async fn run(&self, line: &str) -> Ended {
        end(self.command(line)).await
    }
}
