//! Three RabbitMQ nodes that belong to one test.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use postrider_testkit::wait_until;
use serde_json::Value;

use crate::faults::version::Version;
use crate::server::{Server, set_rabbitmq_env};
use crate::support::TIMEOUT;

pub(super) struct Cluster {
    pub(super) nodes: Vec<Server>,
    /// The daemon through which Erlang's nodes find each other.
    names: Server,
    version: Version,
}

fn name(id: usize) -> String {
    format!("node{id}@localhost")
}

/// Prepares a program of the node `id`, whose cluster uses the daemon on `names_port`.
fn command(program: &str, id: usize, names_port: &str, directory: &Path, port: u16) -> Command {
    let mut command = Command::new(program);
    set_rabbitmq_env(&mut command, directory, port);
    command.env("ERL_EPMD_PORT", names_port).env("RABBITMQ_NODENAME", name(id));
    command
}

fn write_files(id: usize, directory: &Path) {
    // A node lists no peer that starts after it. RabbitMQ 4 would look for that peer thirty times,
    // which takes minutes, before it opens its port.
    let peers = (0..=id)
        .map(|peer| format!("cluster_formation.classic_config.nodes.{peer} = {}", name(peer)));
    let peers = peers.collect::<Vec<_>>().join("\n");
    let settings = format!("cluster_formation.peer_discovery_backend = classic_config\n{peers}\n");
    std::fs::write(directory.join("rabbitmq.conf"), settings).unwrap();
    std::fs::write(directory.join("plugins"), "[].").unwrap();

    let cookie = directory.join(".erlang.cookie");
    std::fs::write(&cookie, "tests").unwrap();
    std::fs::set_permissions(&cookie, Permissions::from_mode(0o600)).unwrap();
}

impl Cluster {
    pub(super) async fn start(version: Version) -> Self {
        let names = Server::start(move |_, port| {
            let mut epmd = Command::new("epmd");
            epmd.args(["-address", "127.0.0.1", "-port", &port.to_string()]);
            version.apply(epmd)
        })
        .await;

        // Nodes that start together can each form a cluster of their own.
        let mut nodes = Vec::new();
        for id in 0..3 {
            let names_port = names.port().to_string();
            let node = move |directory: &Path, port| {
                write_files(id, directory);
                version.apply(command("rabbitmq-server", id, &names_port, directory, port))
            };
            nodes.push(Server::start(node).await);
        }
        Self { nodes, names, version }
    }

    /// Waits until all three nodes serve the only queue, and returns its leader.
    pub(super) async fn leader(&self) -> usize {
        let node = &self.nodes[0];
        let names_port = self.names.port().to_string();

        wait_until("the queue has three replicas", TIMEOUT, async || {
            let control = command("rabbitmqctl", 0, &names_port, node.directory(), node.port());
            let mut control = tokio::process::Command::from(self.version.apply(control));
            control.args(["list_queues", "leader", "online", "--formatter=json"]);
            let output = control.output().await.unwrap();

            let queues: Value = serde_json::from_slice(&output.stdout).unwrap_or_default();
            let is_whole = queues[0]["online"].as_array().is_some_and(|nodes| nodes.len() == 3);
            let leader = (0..3).find(|id| queues[0]["leader"] == name(*id));
            leader.filter(|_| is_whole).ok_or(format!("{output:?}"))
        })
        .await
    }
}
