//! A cluster of three NATS servers that loses a node: see `docs/application/sinks/nats.md`.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use async_nats::jetstream::{self, stream};
use postrider::{Settings, SinkKind};
use postrider_testkit::{free_port, wait_until};

use crate::engine::Outbox;
use crate::support::{TIMEOUT, unique};

/// Three servers on the loopback interface, each with its own directory.
struct Cluster {
    nodes: Vec<(Child, u16)>,
    directory: PathBuf,
}

impl Cluster {
    fn start() -> Self {
        let directory = std::env::temp_dir().join(unique("cluster"));
        let routes: Vec<u16> = (0..3).map(|_| free_port()).collect();
        let all: Vec<String> =
            routes.iter().map(|port| format!("nats://127.0.0.1:{port}")).collect();
        let node = |(number, route): (usize, &u16)| {
            let port = free_port();
            let node_dir = directory.join(number.to_string());
            std::fs::create_dir_all(&node_dir).unwrap();
            let configuration = format!(
                "server_name: node{number}\nlisten: 127.0.0.1:{port}\n\
                 jetstream: {{ store_dir: {node_dir:?} }}\n\
                 cluster: {{ name: test, listen: \"127.0.0.1:{route}\", routes: {all:?} }}\n"
            );
            std::fs::write(node_dir.join("server.conf"), configuration).unwrap();
            let mut command = Command::new("nats-server");
            command.arg("-c").arg(node_dir.join("server.conf"));
            let child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
            (child.expect("nats-server is installed; `cargo xtask setup` does that"), port)
        };
        let nodes = routes.iter().enumerate().map(node).collect();
        Self { nodes, directory }
    }

    fn urls(&self) -> String {
        let url = |(_, port): &(Child, u16)| format!("nats://127.0.0.1:{port}");
        self.nodes.iter().map(url).collect::<Vec<_>>().join(",")
    }

    /// Kills a node with SIGKILL.
    fn kill(&mut self, name: &str) {
        let number: usize = name.strip_prefix("node").unwrap().parse().unwrap();
        self.nodes[number].0.kill().unwrap();
        self.nodes[number].0.wait().unwrap();
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for (child, _) in &mut self.nodes {
            // One is dead already.
            let _ = child.kill();
            let _ = child.wait();
        }
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

/// Creates a stream replicated to every node, once the cluster has formed.
async fn stream_of(urls: &str) -> stream::Stream {
    wait_until("the cluster creates a stream", TIMEOUT, async || {
        let servers: Vec<&str> = urls.split(',').collect();
        let client = async_nats::connect(servers).await.map_err(|error| error.to_string())?;
        let config = stream::Config {
            name: "events".into(),
            subjects: vec!["events.>".into()],
            num_replicas: 3,
            ..stream::Config::default()
        };
        let created = jetstream::new(client).create_stream(config).await;
        created.map_err(|error| error.to_string())
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_that_loses_the_leader_of_a_stream_loses_no_event() {
    let mut cluster = Cluster::start();
    let outbox = Outbox::new().await;
    let mut stream = stream_of(&cluster.urls()).await;
    let settings = Settings::from([("url", cluster.urls()), ("subject", "events.{type}".into())]);
    outbox.subscribe("out", SinkKind::Nats, settings).await;
    let engine = outbox.engine().start().await.unwrap();
    outbox.record(1..=200).await;
    outbox.wait_finished().await;
    let leader = stream.info().await.unwrap().cluster.clone().unwrap().leader.unwrap();
    // Kill the leader with some events in flight and more to come.
    outbox.record(201..=300).await;
    cluster.kill(&leader);
    outbox.record(301..=400).await;
    outbox.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(outbox.ended("completed").await, 400);
    let messages = wait_until("the new leader responds", TIMEOUT, async || {
        stream.info().await.map(|info| info.state.messages).map_err(|error| error.to_string())
    })
    .await;
    assert_eq!(messages, 400, "the stream deduplicates retries by id");
    let mut bodies = BTreeSet::new();
    for sequence in 1..=400 {
        bodies.insert(stream.get_raw_message(sequence).await.unwrap().payload);
    }
    assert_eq!(bodies.len(), 400);
}
