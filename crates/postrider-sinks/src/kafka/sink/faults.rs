//! Keeps a faulty topic or partition from delaying a batch.
//!
//! An event for a known fault is not sent. A new fault shows as silence, and its records are then
//! taken back from the client. Their events get a result only once the client has reported them,
//! so that it cannot send them later, behind newer events of their keys.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use postrider_core::Outgoing;
use rdkafka::producer::{Producer as _, PurgeConfig};
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::time::sleep;

use super::Kafka;
use crate::kafka::records::{KafkaClient, Reported};
use crate::kafka::topic;

/// How long a client may report nothing before the topics of its records are looked up. A topic
/// that is being created usually appears in that time.
const SILENCE_MAX: Duration = Duration::from_secs(1);
/// How often a client is made to report the records that it is not to send.
pub(super) const PURGE_INTERVAL: Duration = Duration::from_millis(20);

/// The errors of the events whose destinations have a fault, by their indexes in the batch.
pub(super) type Faults = HashMap<usize, String>;

/// The records that a client has yet to report.
pub(super) struct Awaited {
    pub(super) reports: UnboundedReceiver<Reported>,
    /// Whether each event of the batch has such a record.
    pub(super) is_pending: Vec<bool>,
    /// The records that are taken back. If there are any, the client must not be used again.
    pub(super) withdrawn: Faults,
}

impl Awaited {
    pub(super) fn new(reports: UnboundedReceiver<Reported>, batch: &[Outgoing]) -> Self {
        Self { reports, is_pending: vec![false; batch.len()], withdrawn: Faults::new() }
    }
}

impl Kafka {
    /// Finds the events whose topics have had a fault, and still have one that concerns them.
    pub(super) async fn known_faults(&self, batch: &[Outgoing]) -> Faults {
        if !self.destinations.has_suspects() {
            return Faults::new();
        }

        let is_suspect = |index: &usize| {
            let event = &batch[*index].event;
            let topic = self.topic.render(event, topic::ESCAPE);
            self.destinations.is_suspect(&topic) && !self.is_needless(event)
        };
        let suspects: Vec<usize> = (0..batch.len()).filter(is_suspect).collect();
        self.look_up_faults(batch, &suspects).await
    }

    /// Asks the cluster about the destinations of the events at `indexes`.
    async fn look_up_faults(&self, batch: &[Outgoing], indexes: &[usize]) -> Faults {
        if indexes.is_empty() {
            return Faults::new();
        }

        let topic_of = |index: &usize| self.topic.render(&batch[*index].event, topic::ESCAPE);
        let topics: HashSet<String> = indexes.iter().map(topic_of).collect();
        let found = self.destinations.look_up(topics).await;

        let fault_of = |index: &usize| {
            let topic = topic_of(index);
            let fault = found.get(&topic)?;
            let content = self.layout.content(&batch[*index]);
            Some((*index, fault.error_for(&topic, content.key.as_deref())?))
        };
        indexes.iter().filter_map(fault_of).collect()
    }

    /// Waits for the client's next report, or returns `None` after the last.
    pub(super) async fn next_report(
        &self,
        kafka: &KafkaClient,
        batch: &[Outgoing],
        awaited: &mut Awaited,
    ) -> Option<Reported> {
        let Awaited { reports, is_pending, withdrawn } = awaited;
        let (index, result) = tokio::select! {
            biased;
            report = reports.recv() => report?,
            never = self.withdraw_stuck(kafka, batch, is_pending, withdrawn) => match never {},
        };

        is_pending[index] = false;
        Some((index, result))
    }

    /// Takes the pending records back, once all of them wait for a destination with a fault. The
    /// client cannot give back only some.
    async fn withdraw_stuck(
        &self,
        kafka: &KafkaClient,
        batch: &[Outgoing],
        is_pending: &[bool],
        withdrawn: &mut Faults,
    ) -> ! {
        while withdrawn.is_empty() {
            sleep(SILENCE_MAX).await;
            if kafka.diagnosis().is_refused_login() {
                continue;
            }

            let pending: Vec<usize> = (0..batch.len()).filter(|index| is_pending[*index]).collect();
            let faults = Box::pin(self.look_up_faults(batch, &pending)).await;
            if faults.len() == pending.len() {
                *withdrawn = faults;
            }
        }

        // A request in flight is awaited. If it fails, its records return to the queue.
        loop {
            kafka.purge(PurgeConfig::default().queue().non_blocking());
            sleep(PURGE_INTERVAL).await;
        }
    }
}
