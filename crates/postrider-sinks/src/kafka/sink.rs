//! The Kafka sink: queues records in order on one client and awaits their reports together.
//!
//! If no broker is reachable, every record times out, which counts as an outage. After a failed or
//! cancelled batch the client is dropped, so that no queued record is sent later out of order and
//! the producer's state on the broker is reset. A missing topic, or a partition without a leader or
//! enough replicas, is no outage, and `faults` keeps it from delaying the other records.
//!
//! An oversized record costs the others at most one resend. That goes through a second client,
//! because the first would group the record with those of concurrent batches again. A client whose
//! count of partitions is outdated also costs one resend, through its replacement.

mod check;
mod faults;
mod pipeline;

use std::sync::Arc;
use std::time::Duration;

use postrider_core::{
    Answers, BoxFuture, Event, Feed, HandlerError, Invalid, Outcome, Outgoing, Settings, Sink,
    TOMBSTONE_HEADER, Template,
};
use rdkafka::error::RDKafkaErrorCode;
use rdkafka::producer::{BaseRecord, Producer as _};
use tokio::sync::mpsc;

use super::clients::{Clients, Grouping};
use super::destinations::{self, Destinations};
use super::layout::Layout;
use super::records::{KafkaClient, Report, UNPROVEN};
use super::{RECORD_BYTES_MAX, server, topic};
use faults::Awaited;

/// A batch of series takes two round trips however long it is, so it is longer than others.
const RUNS_BATCH_MAX: usize = 2_000;
const NO_OFFSET: &str = "Kafka gave a record no offset, so it may not be stored, and is sent again";
const WITHDRAWN: &str = "the record was taken back with those for a topic that takes none";

/// A sink that publishes to a Kafka topic.
pub(super) struct Kafka {
    topic: Template,
    layout: Layout,
    clients: Clients,
    /// The clients for records that were refused as too large. They connect on first use.
    resending: Clients,
    /// The clients for several records of a key. They connect on first use.
    gapless: Clients,
    destinations: Destinations,
    /// Whether the brokers are known to refuse a gap in a producer's sequence numbers.
    refuses_gaps: bool,
    timeout: Duration,
}

/// Guards records in flight, and drops the client if their attempt is cancelled.
struct InFlight<'a> {
    clients: &'a Clients,
    kafka: Arc<KafkaClient>,
    answers: &'a Answers,
    is_finished: bool,
}

/// The result of publishing a set of events.
#[derive(Default)]
struct Published {
    stored: Vec<usize>,
    /// Events rejected as too large, possibly only because they shared a request.
    rejected: Vec<usize>,
    /// Events that the client did not send, because its count of partitions is not the sink's.
    unplaced: Vec<usize>,
    /// The cause of an outage, if any. The affected events have no outcome yet.
    outage: Option<String>,
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        if !self.is_finished {
            // The attempt may time out before the records do.
            let cause = self.kafka.diagnosis().text();
            if !cause.is_empty() {
                self.answers.unreachable_all(cause);
            }
            self.clients.discard(&self.kafka);
        }
    }
}

impl Kafka {
    pub(super) fn open(settings: &Settings) -> Result<Self, Invalid> {
        let template = Template::parse("topic", settings.text("topic"))?;
        topic::check(&template.sample()).map_err(|problem| Invalid::new("topic", problem))?;

        let layout = Layout::of(settings)?;
        let clients = Clients::of(settings)?;
        Ok(Self {
            topic: template,
            layout,
            resending: clients.with(Grouping::Alone),
            gapless: clients.with(Grouping::Gapless),
            destinations: Destinations::new(clients.with(Grouping::Together)),
            clients,
            refuses_gaps: !server::is_event_hubs(&server::brokers(settings)?),
            timeout: Duration::from_millis(server::timeout_ms(settings)),
        })
    }

    /// Returns whether an event is the tombstone of a row that has changed its name, but keeps its
    /// topic and record key. The row's update replaces the record then. A tombstone could even
    /// overtake that update, and delete the row.
    fn is_needless(&self, event: &Event) -> bool {
        let changed = event.headers.get(TOMBSTONE_HEADER).filter(|_| self.layout.has_tombstones);
        let Some(changed) = changed else { return false };

        let mut moved = event.clone();
        for field in changed.split(',') {
            match field {
                "subject" => moved.subject.push('x'),
                "key" => moved.key.push('x'),
                "tenant" => moved.tenant.push('x'),
                _ => return false,
            }
        }

        let topic = |event| self.topic.render(event, topic::ESCAPE);
        topic(event) == topic(&moved)
            && self.layout.key.render(event) == self.layout.key.render(&moved)
    }

    /// Queues an event on the client, or returns the outcome if it cannot be queued. Returns false
    /// if the client has refused it at once, and `report` has the reason.
    fn send(
        &self,
        kafka: &KafkaClient,
        outgoing: &Outgoing,
        partition: Option<i32>,
        report: Report,
    ) -> Result<bool, Outcome> {
        let event = &outgoing.event;
        let topic = self.topic.render(event, topic::ESCAPE);
        topic::check(&topic)
            .map_err(|problem| Outcome::Discard(format!("the topic `{topic}` {problem}")))?;

        let content = self.layout.content(outgoing);
        let mut record =
            BaseRecord::with_opaque_to(&topic, Box::new(report)).headers(content.headers);
        record.key = content.key.as_deref();
        record.payload = content.value.as_deref();
        record.partition = partition;

        let Err((error, record)) = kafka.send(record) else { return Ok(true) };
        match error.rdkafka_error_code() {
            Some(code) if is_too_large(code) => Err(self.above_own_limit(outgoing)),
            Some(RDKafkaErrorCode::QueueFull) | None => Err(Outcome::Retry(error.to_string())),
            // The client refuses at once what it has learnt, such as that a topic is missing.
            Some(code) => {
                let Report { index, to } = *record.delivery_opaque;
                let _ = to.send((index, Err(code)));
                Ok(false)
            }
        }
    }

    /// Describes a record that the client has refused by itself, without asking a broker.
    fn above_own_limit(&self, outgoing: &Outgoing) -> Outcome {
        let bytes = self.layout.content(outgoing).bytes();
        let name = RECORD_BYTES_MAX.name;
        let limit = self.clients.settings.number(name);
        Outcome::Discard(format!(
            "the record is too large for the sink's setting `{name}`: it has {bytes} bytes, and \
             the limit is {limit}; raise that, up to the topic's `max.message.bytes`"
        ))
    }

    /// Sends the events at `indexes` like `publish_once`, but replaces an outdated client.
    async fn publish(
        &self,
        clients: &Clients,
        batch: &[Outgoing],
        indexes: impl Iterator<Item = usize>,
        answers: &Answers,
    ) -> Option<Published> {
        let first = self.publish_once(clients, batch, indexes, answers).await?;
        if first.unplaced.is_empty() || first.outage.is_some() {
            return Some(first);
        }

        let unplaced = first.unplaced.into_iter();
        let mut again = self.publish_once(clients, batch, unplaced, answers).await?;
        for index in again.unplaced.drain(..) {
            let topic = self.topic.render(&batch[index].event, topic::ESCAPE);
            let error = format!(
                "the number of partitions of the topic `{topic}` has changed; the event waits \
                 until the brokers agree on it"
            );
            answers.unreachable(index, error);
        }

        again.stored.extend(first.stored);
        again.rejected.extend(first.rejected);
        again.rejected.sort_unstable();
        Some(again)
    }

    /// Sends the events at `indexes` and records their outcomes. Returns `None` if there is no
    /// client, which is reported as an outage.
    async fn publish_once(
        &self,
        clients: &Clients,
        batch: &[Outgoing],
        indexes: impl Iterator<Item = usize>,
        answers: &Answers,
    ) -> Option<Published> {
        use RDKafkaErrorCode::{TopicAuthorizationFailed, UnknownTopic, UnknownTopicOrPartition};

        let kafka = answers.connected(clients.producer()).await?;
        let mut in_flight = InFlight { clients, kafka, answers, is_finished: false };
        let kafka = &in_flight.kafka;

        let (to, reports) = mpsc::unbounded_channel();
        let mut awaited = Awaited::new(reports, batch);
        for index in indexes {
            answers.before_send().await;
            let report = Report { index, to: to.clone() };
            match self.send(kafka, &batch[index], None, report) {
                Ok(_) => awaited.is_pending[index] = true,
                Err(outcome) => answers.set(index, outcome),
            }
        }
        drop(to);

        let is_grouped = clients.grouping == Grouping::Together;
        let mut published = Published::default();
        let mut is_reusable = true;
        while let Some((index, result)) = self.next_report(kafka, batch, &mut awaited).await {
            let topic = || self.topic.render(&batch[index].event, topic::ESCAPE);
            match result {
                Ok(_) => {
                    answers.set(index, Outcome::Done(None));
                    published.stored.push(index);
                }
                Err(code) if is_too_large(code) && is_grouped => published.rejected.push(index),
                Err(code) if is_too_large(code) => answers.set(index, too_large(&topic(), code)),
                Err(UnknownTopic | UnknownTopicOrPartition) => {
                    self.destinations.suspect(topic());
                    answers.unreachable(index, destinations::missing(&topic()));
                }
                Err(RDKafkaErrorCode::PurgeQueue) => {
                    // A record without a fault was taken back by a concurrent batch.
                    let error = awaited.withdrawn.get(&index).map_or(WITHDRAWN, String::as_str);
                    answers.unreachable(index, error);
                }
                Err(RDKafkaErrorCode::UnknownPartition) => {
                    is_reusable = false;
                    published.unplaced.push(index);
                }
                Err(TopicAuthorizationFailed) => {
                    is_reusable = false;
                    self.destinations.suspect(topic());
                    answers.unreachable(index, destinations::denied(&topic()));
                }
                Err(UNPROVEN) => {
                    is_reusable = false;
                    published.outage = Some(NO_OFFSET.to_owned());
                }
                Err(_) if may_not_produce(kafka) => {
                    is_reusable = false;
                    published.outage = Some("not authorized to write to any topic".to_owned());
                }
                Err(code) => {
                    is_reusable = false;
                    let text = explain(kafka, code);
                    if is_outage(code) {
                        published.outage = Some(text);
                    } else {
                        answers.set(index, Outcome::Retry(text));
                    }
                }
            }
        }

        if !is_reusable || !awaited.withdrawn.is_empty() {
            clients.discard(kafka);
        }
        in_flight.is_finished = true;

        published.rejected.sort_unstable();
        published.unplaced.sort_unstable();
        Some(published)
    }

    /// Sends the events at `indexes`, and resends singly those that were rejected together. Returns
    /// those that were stored, or `None` after an outage, which it reports for the whole batch.
    async fn publish_and_resend(
        &self,
        batch: &[Outgoing],
        indexes: impl Iterator<Item = usize>,
        answers: &Answers,
    ) -> Option<Vec<usize>> {
        let all = self.publish(&self.clients, batch, indexes, answers).await?;
        let Published { mut stored, rejected, mut outage, .. } = all;

        for index in rejected {
            let alone = self.publish(&self.resending, batch, index..=index, answers).await?;
            stored.extend(alone.stored);
            // Each further record would wait for its own timeout, or overtake this one.
            if alone.outage.is_some() {
                outage = alone.outage;
                break;
            }
        }

        let Some(error) = outage else { return Some(stored) };
        answers.unreachable_all(error);
        None
    }
}

impl Sink for Kafka {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let (needless, needed): (Vec<_>, Vec<_>) =
                (0..batch.len()).partition(|index| self.is_needless(&batch[*index].event));
            for index in needless {
                answers.set(index, Outcome::Done(None));
            }

            let faults = self.known_faults(batch).await;
            for (index, error) in &faults {
                answers.unreachable(*index, error);
            }

            let sendable = needed.into_iter().filter(|index| !faults.contains_key(index));
            self.publish_and_resend(batch, sendable, answers).await;
        })
    }

    fn takes_runs(&self) -> bool {
        self.refuses_gaps
    }

    fn runs_batch_max(&self) -> Option<usize> {
        Some(RUNS_BATCH_MAX)
    }

    fn deliver_runs<'a>(
        &'a self,
        batch: &'a [Outgoing],
        answers: &'a Answers,
    ) -> BoxFuture<'a, ()> {
        Box::pin(self.publish_series(batch, answers))
    }

    fn unchecked(&self) -> Option<&'static str> {
        Some(match self.topic.fixed() {
            Some(_) => "whether the login may write to the topic",
            None => "whether the topics exist, and whether the login may write to them",
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(self.describe())
    }

    fn review(&self, feed: &Feed) -> Vec<String> {
        super::compaction::of_tombstones(&self.clients.settings, feed)
    }

    fn examine<'a>(&'a self, feed: &'a Feed) -> BoxFuture<'a, Vec<String>> {
        Box::pin(self.warnings(feed))
    }
}

/// Describes an error, with its cause if the client has reported one.
fn explain(kafka: &KafkaClient, code: RDKafkaErrorCode) -> String {
    match kafka.diagnosis().text().as_str() {
        "" => code.to_string(),
        cause => format!("{code}: {cause}"),
    }
}

/// Returns whether the brokers refused the client a producer id, which fails every record.
fn may_not_produce(kafka: &KafkaClient) -> bool {
    matches!(kafka.client().fatal_error(), Some((RDKafkaErrorCode::ClusterAuthorizationFailed, _)))
}

fn is_too_large(code: RDKafkaErrorCode) -> bool {
    matches!(code, RDKafkaErrorCode::MessageSizeTooLarge | RDKafkaErrorCode::MessageBatchTooLarge)
}

/// Returns whether the error means that the brokers are unavailable for every record.
fn is_outage(code: RDKafkaErrorCode) -> bool {
    use RDKafkaErrorCode::{
        AllBrokersDown, Authentication, BrokerNotAvailable, BrokerTransportFailure,
        LeaderNotAvailable, MessageTimedOut, NotEnoughReplicas, NotEnoughReplicasAfterAppend,
        NotLeaderForPartition, PolicyViolation, RequestTimedOut, Resolve, SSL,
        SaslAuthenticationFailed,
    };
    matches!(
        code,
        AllBrokersDown
            | Authentication
            | BrokerNotAvailable
            | BrokerTransportFailure
            | LeaderNotAvailable
            | MessageTimedOut
            | NotEnoughReplicas
            | NotEnoughReplicasAfterAppend
            | NotLeaderForPartition
            // Azure Event Hubs answers this when it throttles.
            | PolicyViolation
            | RequestTimedOut
            | Resolve
            | SSL
            | SaslAuthenticationFailed
    )
}

fn too_large(topic: &str, code: RDKafkaErrorCode) -> Outcome {
    Outcome::Discard(format!("the record is too large for the topic `{topic}`: {code}"))
}
