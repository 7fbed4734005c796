//! Three NATS servers, and a stream with three replicas.

use std::path::Path;
use std::process::Command;

use async_nats::jetstream::{self, Context, stream};
use futures_util::future::join_all;
use futures_util::{StreamExt as _, TryStreamExt as _};
use postrider::{HandlerError, Settings, SinkKind};
use postrider_testkit::{by_tier, free_port, wait_until};

use super::judge::Stored;
use super::link::Link;
use super::version::Version;
use super::{Broker, Fault, survives};
use crate::server::{self, Server};
use crate::support::TIMEOUT;

const STREAM: &str = "events";
/// How many more messages a full stream takes, so that it fills up within a burst.
const ROOM: i64 = 3;

struct Cluster {
    nodes: Vec<Server>,
    links: Vec<Link>,
    faults: Vec<Fault>,
    /// The leader when the current fault began.
    leader: usize,
}

fn node(id: usize, routes: [u16; 3], directory: &Path, port: u16) -> Command {
    let all = routes.map(|port| format!("nats://127.0.0.1:{port}"));
    // A client that learnt the servers' own addresses would go around the links.
    let cluster = format!(
        "server_name: \"{id}\"\n\
         cluster: {{ name: test, listen: \"127.0.0.1:{}\", routes: {all:?}, no_advertise: true }}",
        routes[id]
    );
    let mut command = server::nats_with(directory, port, &cluster);

    // NATS 2.10.27 has a race at its start: the goroutine that sends Raft's messages can run before
    // the system account is stored, and that server then never joins. One thread avoids the race.
    command.env("GOMAXPROCS", "1");
    command
}

fn whole_stream() -> stream::Config {
    stream::Config {
        name: STREAM.into(),
        subjects: vec!["events.>".into()],
        num_replicas: 3,
        discard: stream::DiscardPolicy::New,
        max_messages: -1,
        ..stream::Config::default()
    }
}

impl Cluster {
    async fn start(version: Version, faults: &[Fault]) -> Self {
        let routes = [(); 3].map(|()| free_port());
        let start = |id| {
            Server::start(move |directory, port| version.apply(node(id, routes, directory, port)))
        };
        let nodes = join_all((0..3).map(start)).await;
        let links = nodes.iter().map(|node| Link::to(node.address())).collect();

        let cluster = Self { nodes, links, faults: faults.to_vec(), leader: 0 };
        cluster.ask(async |context| Ok(context.create_stream(whole_stream()).await?)).await;
        cluster
    }

    /// Repeats a request on a new connection until the cluster answers it.
    async fn ask<T>(&self, request: impl AsyncFn(Context) -> Result<T, HandlerError>) -> T {
        let servers: Vec<String> = self.nodes.iter().map(Server::address).collect();
        wait_until("the cluster answers", TIMEOUT, async || {
            let client = async_nats::connect(&servers).await.map_err(|error| error.to_string())?;
            request(jetstream::new(client)).await.map_err(|error| error.to_string())
        })
        .await
    }

    async fn configure(&self, config: stream::Config) {
        self.ask(async |context| Ok(context.update_stream(&config).await?)).await;
    }

    /// Waits until the stream has a leader, and returns it.
    async fn leader(&self) -> usize {
        self.ask(async |context| {
            let cluster = context.get_stream(STREAM).await?.cached_info().cluster.clone();
            let leader = cluster.and_then(|cluster| cluster.leader);
            Ok(leader.ok_or("the stream has no leader")?.parse()?)
        })
        .await
    }

    async fn count(&self) -> i64 {
        let state = async |context: Context| {
            Ok(context.get_stream(STREAM).await?.cached_info().state.messages)
        };
        self.ask(state).await.try_into().unwrap()
    }

    fn followers(&self) -> [usize; 2] {
        [(self.leader + 1) % 3, (self.leader + 2) % 3]
    }
}

impl Broker for Cluster {
    fn sink(&self) -> (SinkKind, Settings) {
        let urls = self.links.iter().map(|link| format!("nats://{}", link.address()));
        let url = urls.collect::<Vec<_>>().join(",");
        (SinkKind::Nats, Settings::from([("url", url.as_str()), ("subject", "events.{type}")]))
    }

    fn links(&self) -> &[Link] {
        &self.links
    }

    fn faults(&self) -> Vec<Fault> {
        self.faults.clone()
    }

    async fn begin(&mut self, fault: Fault) {
        self.leader = self.leader().await;

        match fault {
            Fault::Refusals => {
                let subjects = vec!["elsewhere".to_owned()];
                self.configure(stream::Config { subjects, ..whole_stream() }).await;
            }
            Fault::Full => {
                let max_messages = self.count().await + ROOM;
                self.configure(stream::Config { max_messages, ..whole_stream() }).await;
            }
            Fault::LeaderChange => self.nodes[self.leader].end("KILL"),
            Fault::LostMajority => {
                self.followers().into_iter().for_each(|id| self.nodes[id].end("KILL"));
            }
            _ => unreachable!("{fault:?}"),
        }
    }

    async fn end(&mut self, fault: Fault) {
        match fault {
            Fault::LeaderChange => self.nodes[self.leader].start_again().await,
            Fault::LostMajority => {
                self.nodes[self.leader].end("KILL");
                for id in self.followers().into_iter().chain([self.leader]) {
                    self.nodes[id].start_again().await;
                }
            }
            _ => self.configure(whole_stream()).await,
        }
        self.leader().await;
    }

    async fn stored(&mut self) -> Vec<Stored> {
        self.ask(async |context| {
            let stream = &context.get_stream(STREAM).await?;
            let sequences =
                futures_util::stream::iter(1..=stream.cached_info().state.last_sequence);
            let messages = sequences.map(|sequence| read(stream, sequence)).buffered(50);
            let messages: Vec<_> = messages.try_collect().await?;
            Ok(messages.into_iter().flatten().collect())
        })
        .await
    }
}

/// Reads one message. A stream can have a gap, and only the judge knows whether an event is lost.
async fn read(stream: &stream::Stream, sequence: u64) -> Result<Option<Stored>, HandlerError> {
    match stream.get_raw_message(sequence).await {
        Ok(message) => Ok(Some(Stored::of(&message.payload))),
        Err(error) if error.kind() == stream::RawMessageErrorKind::NoMessageFound => Ok(None),
        Err(error) => Err(error.into()),
    }
}

const ALL: &[Fault] = &[Fault::Refusals, Fault::Full, Fault::LeaderChange, Fault::LostMajority];

// NATS 2.9 itself loses acknowledged messages in two cases, which these lists avoid. One is a lost
// majority. The other is a restart after `Fault::Full`: the server applies the former limit again,
// and deletes its oldest messages. That shows once a second kill has made it the leader.
const WITH_MAJORITY: &[Fault] = &[Fault::Refusals, Fault::Full, Fault::LeaderChange];
const WITHOUT_LIMITS: &[Fault] = &[Fault::Refusals, Fault::LeaderChange];
const WITHOUT_KILLS: &[Fault] = &[Fault::Full];

/// The system's version may be 2.9, and only the long tier kills a leader more than once.
#[tokio::test(flavor = "multi_thread")]
async fn a_cluster_stores_every_event() {
    let faults = by_tier(WITH_MAJORITY, WITHOUT_LIMITS);
    survives(Cluster::start(Version::System, faults).await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: needs another version"]
async fn the_oldest_cluster_stores_every_event() {
    for faults in [WITHOUT_LIMITS, WITHOUT_KILLS] {
        survives(Cluster::start(Version::Named("nats-oldest"), faults).await).await;
    }
}

/// This version of NATS calls the repeat of a refused message a duplicate.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: needs another version"]
async fn a_cluster_of_version_2_10_stores_every_event() {
    survives(Cluster::start(Version::Named("nats-2.10"), ALL).await).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: needs another version"]
async fn the_newest_cluster_stores_every_event() {
    survives(Cluster::start(Version::Named("nats-newest"), ALL).await).await;
}
