//! Finds the topics and partitions that take no records, although the cluster is up.
//!
//! The producer keeps a record for such a destination for seconds, and the whole sink waits with
//! it. So a topic that has had a fault is looked up before each batch, until it is well again.
//! Only its name is remembered, so no event is refused once a leader or a replica is back.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::stream::{self, StreamExt as _};
use rdkafka::error::RDKafkaErrorCode;
use rdkafka::metadata::{MetadataPartition, MetadataTopic};
use rdkafka::producer::Producer as _;

use super::clients::Clients;
use super::partitions::partition_of;
use super::records::KafkaClient;
use super::replicas::Minimums;

/// The timeout for all lookups of a batch.
const LOOKUP_MAX: Duration = Duration::from_secs(2);
/// How many topics are looked up at once. Each lookup blocks a thread.
const LOOKUPS_MAX: usize = 16;
/// How many topics are remembered.
const SUSPECTS_MAX: usize = 10_000;

/// Why a topic, or a part of it, takes no records.
pub(super) enum Fault {
    Missing,
    Denied,
    Partitions {
        /// The number of partitions of the topic.
        count: i32,
        /// What each of those lacks that take no records.
        lacks: BTreeMap<i32, Lack>,
    },
}

/// What a partition lacks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Lack {
    Leader,
    Replicas { in_sync: usize, needed: usize },
}

/// What the cluster says about a topic.
enum Found {
    Fault(Fault),
    Partitions(Vec<Partition>),
}

struct Partition {
    id: i32,
    has_leader: bool,
    /// The number of replicas that are in sync, unless all are.
    only_in_sync: Option<usize>,
}

/// The topics of a sink that have had a fault.
pub(super) struct Destinations {
    /// The clients for lookups, which would otherwise wait behind the producer's requests. They
    /// connect on first use.
    clients: Clients,
    suspects: Mutex<HashSet<String>>,
    minimums: Minimums,
}

impl Found {
    fn of(topic: &MetadataTopic) -> Self {
        let partition = |found: &MetadataPartition| Partition {
            id: found.id(),
            has_leader: found.leader() >= 0,
            only_in_sync: Some(found.isr().len()).filter(|count| *count < found.replicas().len()),
        };

        match topic.error().map(RDKafkaErrorCode::from) {
            Some(RDKafkaErrorCode::UnknownTopicOrPartition) => Self::Fault(Fault::Missing),
            Some(RDKafkaErrorCode::TopicAuthorizationFailed) => Self::Fault(Fault::Denied),
            Some(_) => Self::Partitions(Vec::new()),
            None => Self::Partitions(topic.partitions().iter().map(partition).collect()),
        }
    }

    /// Whether the topic's fault depends on how many replicas it needs.
    fn lacks_replica(&self) -> bool {
        let lacks_one = |it: &Partition| it.has_leader && it.only_in_sync.is_some();
        matches!(self, Self::Partitions(partitions) if partitions.iter().any(lacks_one))
    }

    /// Returns the fault of a topic that needs this many replicas in sync.
    fn fault(self, needed: usize) -> Option<Fault> {
        let partitions = match self {
            Self::Fault(fault) => return Some(fault),
            Self::Partitions(partitions) => partitions,
        };

        let lack_of = |partition: &Partition| match partition.only_in_sync {
            _ if !partition.has_leader => Some(Lack::Leader),
            Some(in_sync) if in_sync < needed => Some(Lack::Replicas { in_sync, needed }),
            _ => None,
        };
        let lacks = partitions.iter().filter_map(|it| Some((it.id, lack_of(it)?)));
        let lacks = BTreeMap::from_iter(lacks);

        let count = partitions.len().try_into().ok()?;
        (!lacks.is_empty()).then_some(Fault::Partitions { count, lacks })
    }
}

impl Lack {
    fn error_for(self, topic: &str, partition: i32) -> String {
        let lack = match self {
            Self::Leader => "has no leader".to_owned(),
            Self::Replicas { in_sync, needed } => {
                format!("has {in_sync} of the {needed} replicas in sync that it needs")
            }
        };
        format!("partition {partition} of the topic `{topic}` {lack}")
    }
}

impl Fault {
    /// Returns the error for a record with this key, unless the fault spares its partition.
    pub(super) fn error_for(&self, topic: &str, key: Option<&[u8]>) -> Option<String> {
        match (self, key) {
            (Self::Missing, _) => Some(missing(topic)),
            (Self::Denied, _) => Some(denied(topic)),
            (Self::Partitions { count, lacks }, Some(key)) => {
                let partition = partition_of(key, *count);
                Some(lacks.get(&partition)?.error_for(topic, partition))
            }
            // A record without a key goes to any partition with a leader, whatever else it lacks.
            (Self::Partitions { count, lacks }, None) => {
                match lacks.iter().find(|(_, lack)| **lack != Lack::Leader) {
                    Some((partition, lack)) => Some(lack.error_for(topic, *partition)),
                    None => (i32::try_from(lacks.len()) == Ok(*count))
                        .then(|| format!("no partition of the topic `{topic}` has a leader")),
                }
            }
        }
    }
}

impl Destinations {
    pub(super) fn new(clients: Clients) -> Self {
        Self { clients, suspects: Mutex::default(), minimums: Minimums::default() }
    }

    pub(super) fn has_suspects(&self) -> bool {
        !self.suspects().is_empty()
    }

    pub(super) fn is_suspect(&self, topic: &str) -> bool {
        self.suspects().contains(topic)
    }

    /// Notes that a topic has had a fault.
    pub(super) fn suspect(&self, topic: String) {
        let mut suspects = self.suspects();
        if suspects.len() >= SUSPECTS_MAX {
            suspects.clear();
        }
        suspects.insert(topic);
    }

    /// Asks the cluster for the faults of topics. Omits those for which it gives no answer in time.
    pub(super) async fn look_up(&self, topics: HashSet<String>) -> HashMap<String, Fault> {
        let mut faults = HashMap::new();
        let lookups = async {
            let Ok(kafka) = self.clients.producer().await else { return };
            let lookups = stream::iter(topics).map(|topic| look_up(Arc::clone(&kafka), topic));
            let mut lookups = lookups.buffer_unordered(LOOKUPS_MAX);

            // The client would go on with a token that the brokers have refused.
            if kafka.diagnosis().is_refused_login() {
                return self.clients.discard(&kafka);
            }

            while let Some(Some((topic, found))) = lookups.next().await {
                let needed = if found.lacks_replica() {
                    self.minimums.of(&topic, &self.clients).await
                } else {
                    None
                };

                if let Some(fault) = found.fault(needed.unwrap_or(0)) {
                    self.suspect(topic.clone());
                    faults.insert(topic, fault);
                } else {
                    self.suspects().remove(&topic);
                }
            }
        };

        let _ = tokio::time::timeout(LOOKUP_MAX, Box::pin(lookups)).await;
        faults
    }

    fn suspects(&self) -> MutexGuard<'_, HashSet<String>> {
        self.suspects.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Returns the topic with what the cluster says about it, or `None` if that does not answer.
async fn look_up(kafka: Arc<KafkaClient>, topic: String) -> Option<(String, Found)> {
    let fetch = move || {
        let found = kafka.client().fetch_metadata(Some(&topic), LOOKUP_MAX).ok()?;
        let found = Found::of(found.topics().iter().find(|found| found.name() == topic)?);
        Some((topic, found))
    };
    tokio::task::spawn_blocking(fetch).await.ok().flatten()
}

pub(super) fn missing(topic: &str) -> String {
    format!("the topic `{topic}` does not exist")
}

pub(super) fn denied(topic: &str) -> String {
    format!("not authorized to write to the topic `{topic}`")
}
