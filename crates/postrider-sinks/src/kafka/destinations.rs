//! Finds the topics and partitions that take no records, although the cluster is up.
//!
//! The producer holds a record for such a destination for seconds, and the whole sink waits with
//! it. So a topic that has had a fault is looked up before each batch, until it is well again.
//! Only its name is remembered, so no event is refused for a fault that has ended.

use std::collections::{HashMap, HashSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use futures_util::stream::{self, StreamExt as _};
use rdkafka::error::RDKafkaErrorCode;
use rdkafka::metadata::{MetadataPartition, MetadataTopic};
use rdkafka::producer::Producer as _;

use super::clients::Clients;
use super::partitions::partition_of;
use super::records::KafkaClient;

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
    Leaderless {
        /// The number of partitions of the topic.
        count: i32,
        /// The partitions without a leader.
        partitions: Vec<i32>,
    },
}

/// The topics of a sink that have had a fault.
pub(super) struct Destinations {
    /// The clients for lookups, which would otherwise wait behind the producer's requests. They
    /// connect on first use.
    clients: Clients,
    suspects: Mutex<HashSet<String>>,
}

impl Fault {
    fn of(topic: &MetadataTopic) -> Option<Self> {
        match topic.error().map(RDKafkaErrorCode::from) {
            Some(RDKafkaErrorCode::UnknownTopicOrPartition) => return Some(Self::Missing),
            Some(RDKafkaErrorCode::TopicAuthorizationFailed) => return Some(Self::Denied),
            Some(_) => return None,
            None => {}
        }

        let count = topic.partitions().len().try_into().ok()?;
        let leaderless = topic.partitions().iter().filter(|partition| partition.leader() < 0);
        let partitions: Vec<i32> = leaderless.map(MetadataPartition::id).collect();
        (!partitions.is_empty()).then_some(Self::Leaderless { count, partitions })
    }

    /// Returns the error for a record with this key, unless the fault spares its partition.
    pub(super) fn error_for(&self, topic: &str, key: Option<&[u8]>) -> Option<String> {
        match (self, key) {
            (Self::Missing, _) => Some(missing(topic)),
            (Self::Denied, _) => Some(denied(topic)),
            (Self::Leaderless { count, partitions }, Some(key)) => {
                let partition = partition_of(key, *count);
                let error =
                    || format!("partition {partition} of the topic `{topic}` has no leader");
                partitions.contains(&partition).then(error)
            }
            // A record without a key goes to any partition that has a leader.
            (Self::Leaderless { count, partitions }, None) => {
                let error = || format!("no partition of the topic `{topic}` has a leader");
                (i32::try_from(partitions.len()) == Ok(*count)).then(error)
            }
        }
    }
}

impl Destinations {
    pub(super) fn new(clients: Clients) -> Self {
        Self { clients, suspects: Mutex::default() }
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

            while let Some(Some((topic, fault))) = lookups.next().await {
                if let Some(fault) = fault {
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

/// Returns the topic with its fault if it has one, or `None` if the cluster does not answer.
async fn look_up(kafka: Arc<KafkaClient>, topic: String) -> Option<(String, Option<Fault>)> {
    let fetch = move || {
        let found = kafka.client().fetch_metadata(Some(&topic), LOOKUP_MAX).ok()?;
        let fault = Fault::of(found.topics().iter().find(|found| found.name() == topic)?);
        Some((topic, fault))
    };
    tokio::task::spawn_blocking(fetch).await.ok().flatten()
}

pub(super) fn missing(topic: &str) -> String {
    format!("the topic `{topic}` does not exist")
}

pub(super) fn denied(topic: &str) -> String {
    format!("not authorized to write to the topic `{topic}`")
}
