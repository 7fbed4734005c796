//! The Kafka sink: queues records in order on one client and awaits their reports together.
//!
//! If no broker is reachable, every record times out, which counts as an outage. After a failed or
//! cancelled batch the client is dropped, so that no queued record is sent later out of order and
//! the producer's state on the broker is reset. An oversized record costs the others at most one
//! resend.

use std::sync::Arc;
use std::time::{Duration, Instant};

use postrider_core::cloudevents::Envelope;
use postrider_core::{
    Answers, BoxFuture, HandlerError, Invalid, Outcome, Outgoing, Settings, Sink, Template,
};
use rdkafka::error::RDKafkaErrorCode;
use rdkafka::message::{Header, OwnedHeaders};
use rdkafka::producer::{BaseRecord, Producer as _};
use tokio::sync::mpsc;

use super::clients::Clients;
use super::records::{KafkaClient, Report};
use super::topic;

/// The timeout for a check. The client reports login and certificate errors only when it expires,
/// so it must be shorter than the admin API's ten-second timeout.
const CHECK_MAX: Duration = Duration::from_secs(8);
const NO_TOKEN: &str =
    "timed out waiting for a token; check `oauth_token_url`, or the source of the AWS credentials";

/// A sink that publishes to a Kafka topic.
pub(super) struct Kafka {
    topic: Template,
    envelope: Envelope,
    clients: Clients,
}

/// Guards a batch in flight, and drops the client unless the batch succeeds.
struct InFlight<'a> {
    sink: &'a Kafka,
    kafka: Arc<KafkaClient>,
    answers: &'a Answers,
    succeeded: bool,
}

/// The result of publishing a set of events.
struct Published {
    /// Whether the client can be reused.
    is_reusable: bool,
    /// Events rejected as too large, possibly only because they shared a request.
    rejected: Vec<usize>,
    /// The cause of an outage, if any. The affected events have no outcome yet.
    outage: Option<String>,
}

impl Drop for InFlight<'_> {
    fn drop(&mut self) {
        if !self.succeeded {
            // The attempt may time out before the records do.
            let cause = self.kafka.diagnosis().text();
            if !cause.is_empty() {
                self.answers.unreachable_all(cause);
            }
            self.sink.clients.discard(&self.kafka);
        }
    }
}

impl Kafka {
    pub(super) fn open(settings: &Settings) -> Result<Self, Invalid> {
        let template = Template::parse("topic", settings.text("topic"))?;
        topic::check(&template.sample()).map_err(|problem| Invalid::new("topic", problem))?;
        Ok(Self {
            topic: template,
            envelope: Envelope::of(settings)?,
            clients: Clients::of(settings)?,
        })
    }

    /// Queues an event on the client, or returns the outcome if it cannot be queued.
    fn send(
        &self,
        kafka: &KafkaClient,
        outgoing: &Outgoing,
        report: Report,
    ) -> Result<(), Outcome> {
        let event = &outgoing.event;
        let topic = self.topic.render(event, topic::ESCAPE);
        topic::check(&topic)
            .map_err(|problem| Outcome::Discard(format!("the topic `{topic}` {problem}")))?;

        let message = self.envelope.message(event, outgoing.is_replay);
        let headers = message.attributes.len() + message.headers.len() + 1;
        let mut headers = OwnedHeaders::new_with_capacity(headers)
            .insert(Header { key: "content-type", value: Some(message.content_type) });

        for (name, value) in &message.attributes {
            headers = headers.insert(Header { key: &format!("ce_{name}"), value: Some(value) });
        }
        for (name, value) in message.headers {
            // Prefix headers that could be mistaken for CloudEvents attributes.
            let prefix = if name.starts_with("ce_") { "header-" } else { "" };
            headers =
                headers.insert(Header { key: &format!("{prefix}{name}"), value: Some(value) });
        }

        let record = BaseRecord::with_opaque_to(&topic, Box::new(report))
            .key(event.key.as_bytes())
            .payload(&message.body)
            .headers(headers);

        let Err((error, record)) = kafka.send(record) else { return Ok(()) };
        match error.rdkafka_error_code() {
            Some(code) if is_too_large(code) => Err(too_large(&topic, code)),
            Some(RDKafkaErrorCode::QueueFull) | None => Err(Outcome::Retry(error.to_string())),
            // The client refuses at once what it has learnt, such as that a topic is missing.
            Some(code) => {
                let Report { index, to } = *record.delivery_opaque;
                let _ = to.send((index, Err(code)));
                Ok(())
            }
        }
    }

    /// Sends the events at `indexes` and records their outcomes.
    async fn publish(
        &self,
        kafka: &KafkaClient,
        batch: &[Outgoing],
        indexes: impl ExactSizeIterator<Item = usize>,
        answers: &Answers,
    ) -> Published {
        use RDKafkaErrorCode::{TopicAuthorizationFailed, UnknownTopic, UnknownTopicOrPartition};
        let are_several = indexes.len() > 1;
        let mut published = Published { is_reusable: true, rejected: Vec::new(), outage: None };

        let (to, mut reported) = mpsc::unbounded_channel();
        for index in indexes {
            let report = Report { index, to: to.clone() };
            if let Err(outcome) = self.send(kafka, &batch[index], report) {
                answers.set(index, outcome);
            }
        }
        drop(to);

        while let Some((index, result)) = reported.recv().await {
            let topic = || self.topic.render(&batch[index].event, topic::ESCAPE);
            match result {
                Ok(()) => answers.set(index, Outcome::Done(None)),
                Err(code) if is_too_large(code) && are_several => published.rejected.push(index),
                Err(code) if is_too_large(code) => answers.set(index, too_large(&topic(), code)),
                Err(UnknownTopic | UnknownTopicOrPartition) => {
                    answers.unreachable(index, format!("the topic `{}` does not exist", topic()));
                }
                Err(TopicAuthorizationFailed) => {
                    published.is_reusable = false;
                    let error = format!("not authorized to write to the topic `{}`", topic());
                    answers.unreachable(index, error);
                }
                Err(_) if may_not_produce(kafka) => {
                    published.is_reusable = false;
                    published.outage = Some("not authorized to write to any topic".to_owned());
                }
                Err(code) => {
                    published.is_reusable = false;
                    let last_error = kafka.diagnosis().text();
                    let text = match last_error.as_str() {
                        "" => code.to_string(),
                        last_error => format!("{code}: {last_error}"),
                    };
                    if is_outage(code) {
                        published.outage = Some(text);
                    } else {
                        answers.set(index, Outcome::Retry(text));
                    }
                }
            }
        }

        published.rejected.sort_unstable();
        published
    }
}

impl Sink for Kafka {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let Some(kafka) = answers.connected(self.clients.producer()).await else { return };
            let mut in_flight = InFlight { sink: self, kafka, answers, succeeded: false };
            let kafka = &in_flight.kafka;

            let Published { mut is_reusable, rejected, mut outage } =
                self.publish(kafka, batch, 0..batch.len(), answers).await;
            // Brokers reject a request as a whole, so resend its records individually.
            for index in rejected {
                let alone = self.publish(kafka, batch, std::iter::once(index), answers).await;
                is_reusable &= alone.is_reusable;
                outage = outage.or(alone.outage);
            }

            if let Some(error) = outage {
                answers.unreachable_all(error);
            }
            in_flight.succeeded = is_reusable;
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async move {
            let begin = Instant::now();
            let kafka = tokio::time::timeout(CHECK_MAX, Box::pin(self.clients.for_check())).await;
            let kafka = kafka.or(Err(NO_TOKEN))??;
            let left = CHECK_MAX.saturating_sub(begin.elapsed());

            let topic = self.topic.fixed().map(str::to_owned);
            let found = tokio::task::spawn_blocking(move || {
                describe_cluster(&kafka, topic.as_deref(), left)
            });
            found.await?
        })
    }
}

/// Fetches metadata and describes the cluster and topic. Blocks the thread.
fn describe_cluster(
    kafka: &KafkaClient,
    topic: Option<&str>,
    timeout: Duration,
) -> Result<String, HandlerError> {
    let found = kafka
        .client()
        .fetch_metadata(topic, timeout)
        .map_err(|error| HandlerError::retry(format!("{error}; {}", kafka.diagnosis().text())))?;
    let cluster = format!("Kafka with {} brokers", found.brokers().len());

    let Some(topic) = topic else { return Ok(cluster) };
    let found = found.topics().iter().find(|found| found.name() == topic);
    let problem = match found {
        None => Some("not found".to_owned()),
        Some(found) => found.error().map(|code| RDKafkaErrorCode::from(code).to_string()),
    };
    match (problem, found) {
        (None, Some(found)) => {
            let partitions = found.partitions().len();
            Ok(format!("{cluster}: the topic `{topic}` has {partitions} partitions"))
        }
        (problem, _) => {
            let problem = problem.unwrap_or_default();
            Err(format!("{cluster}: the topic `{topic}`: {problem}").into())
        }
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
