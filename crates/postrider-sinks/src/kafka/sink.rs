//! The sink: one client, records handed over in order, reports awaited together.
//!
//! How it fails: without a broker every record is reported as late, which is an outage. After a
//! failure, or when a batch was not waited for to its end, its client is given up: nothing is left
//! that could be sent later, out of order, and what a broker holds against a client is forgotten.
//! Invariant: one record that is too large costs no other more than a second try.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use postrider_core::cloudevents::Envelope;
use postrider_core::{
    Answers, BoxFuture, HandlerError, Invalid, Outcome, Outgoing, Settings, Sink, Template,
};
use rdkafka::error::RDKafkaErrorCode;
use rdkafka::message::{Header, OwnedHeaders};
use rdkafka::producer::{BaseRecord, Producer as _};
use tokio::sync::mpsc;

use super::records::{Line, Report};
use super::{server, topic};

/// How long a check waits. The client reports a refused login or certificate only after this time,
/// so it is shorter than the ten seconds after which administration gives a check up.
const CHECK_MAX: Duration = Duration::from_secs(8);

/// A topic of Kafka that takes events.
pub(super) struct Kafka {
    settings: Settings,
    topic: Template,
    envelope: Envelope,
    line: Mutex<Option<Arc<Line>>>,
}

/// A batch under way. Unless it ends well, its client is given up.
struct UnderWay<'a> {
    sink: &'a Kafka,
    line: Arc<Line>,
    ends_well: bool,
}

/// What came of handing events to the client.
struct Published {
    /// Whether the client is still good.
    is_good: bool,
    /// The events that were refused as too large, perhaps only together with others.
    refused: Vec<usize>,
    /// Why the brokers took events from nobody, which then have no answer yet.
    outage: Option<String>,
}

impl Drop for UnderWay<'_> {
    fn drop(&mut self) {
        if !self.ends_well {
            *self.sink.line.lock().unwrap_or_else(PoisonError::into_inner) = None;
        }
    }
}

impl Kafka {
    pub(super) fn open(settings: &Settings) -> Result<Self, Invalid> {
        let template = Template::parse("topic", settings.text("topic"))?;
        topic::check(&template.sample()).map_err(|wrong| Invalid::new("topic", wrong))?;
        server::config(settings)?;
        Ok(Self {
            settings: settings.clone(),
            topic: template,
            envelope: Envelope::of(settings)?,
            line: Mutex::new(None),
        })
    }

    /// The client, made when there is none.
    fn line(&self) -> Result<Arc<Line>, HandlerError> {
        let mut held = self.line.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(line) = &*held {
            return Ok(Arc::clone(line));
        }
        let line = Arc::new(Line::open(&server::config(&self.settings)?)?);
        *held = Some(Arc::clone(&line));
        Ok(line)
    }

    /// Hands an event over. Returns why that cannot be, if so.
    fn send(&self, line: &Line, outgoing: &Outgoing, report: Report) -> Result<(), Outcome> {
        let event = &outgoing.event;
        let topic = self.topic.render(event, topic::ESCAPE);
        topic::check(&topic)
            .map_err(|wrong| Outcome::Discard(format!("the topic `{topic}` {wrong}")))?;
        let message = self.envelope.message(event, outgoing.is_replay);
        let headers = message.attributes.len() + message.headers.len() + 1;
        let mut headers = OwnedHeaders::new_with_capacity(headers)
            .insert(Header { key: "content-type", value: Some(message.content_type) });
        for (name, value) in &message.attributes {
            headers = headers.insert(Header { key: &format!("ce_{name}"), value: Some(value) });
        }
        for (name, value) in message.headers {
            // Beside an attribute of the same name it could be taken for that.
            let apart = if name.starts_with("ce_") { "header-" } else { "" };
            headers = headers.insert(Header { key: &format!("{apart}{name}"), value: Some(value) });
        }
        let record = BaseRecord::with_opaque_to(&topic, Box::new(report))
            .key(event.key.as_bytes())
            .payload(&message.body)
            .headers(headers);
        line.send(record).map_err(|(error, _)| match error.rdkafka_error_code() {
            Some(code) if is_too_large(code) => too_large(&topic, code),
            Some(code) => Outcome::Retry(code.to_string()),
            None => Outcome::Retry(error.to_string()),
        })
    }

    /// Sends the events at `indexes` and notes the answers.
    async fn publish(
        &self,
        line: &Line,
        batch: &[Outgoing],
        indexes: impl ExactSizeIterator<Item = usize>,
        answers: &Answers,
    ) -> Published {
        use RDKafkaErrorCode::{TopicAuthorizationFailed, UnknownTopic, UnknownTopicOrPartition};
        let are_several = indexes.len() > 1;
        let mut published = Published { is_good: true, refused: Vec::new(), outage: None };
        let (to, mut reported) = mpsc::unbounded_channel();
        for index in indexes {
            let report = Report { index, to: to.clone() };
            if let Err(outcome) = self.send(line, &batch[index], report) {
                answers.set(index, outcome);
            }
        }
        drop(to);
        while let Some((index, result)) = reported.recv().await {
            let topic = || self.topic.render(&batch[index].event, topic::ESCAPE);
            match result {
                Ok(()) => answers.set(index, Outcome::Done(None)),
                Err(code) if is_too_large(code) && are_several => published.refused.push(index),
                Err(code) if is_too_large(code) => answers.set(index, too_large(&topic(), code)),
                Err(UnknownTopic | UnknownTopicOrPartition) => {
                    answers.unreachable(index, format!("there is no topic `{}`", topic()));
                }
                Err(TopicAuthorizationFailed) => {
                    published.is_good = false;
                    let error = format!("the user may not write to the topic `{}`", topic());
                    answers.unreachable(index, error);
                }
                Err(code) => {
                    published.is_good = false;
                    let trouble = line.client().context().trouble();
                    let text = match trouble.as_str() {
                        "" => code.to_string(),
                        trouble => format!("{code}: {trouble}"),
                    };
                    match is_outage(code) {
                        true => published.outage = Some(text),
                        false => answers.set(index, Outcome::Retry(text)),
                    }
                }
            }
        }
        published.refused.sort_unstable();
        published
    }
}

impl Sink for Kafka {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let line = match self.line() {
                Ok(line) => line,
                Err(error) => return answers.unreachable_all(error.to_string()),
            };
            let mut under_way = UnderWay { sink: self, line, ends_well: false };
            let line = &under_way.line;
            let Published { mut is_good, refused, mut outage } =
                self.publish(line, batch, 0..batch.len(), answers).await;
            // The client sends many records in one request, and brokers refuse it as a whole.
            for index in refused {
                let alone = self.publish(line, batch, std::iter::once(index), answers).await;
                is_good &= alone.is_good;
                outage = outage.or(alone.outage);
            }
            if let Some(error) = outage {
                answers.unreachable_all(error);
            }
            under_way.ends_well = is_good;
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async move {
            let (line, topic) = (self.line()?, self.topic.fixed().map(str::to_owned));
            let found = tokio::task::spawn_blocking(move || look(&line, topic.as_deref()));
            found.await?
        })
    }
}

/// Asks a broker for what it knows. It blocks.
fn look(line: &Line, topic: Option<&str>) -> Result<String, HandlerError> {
    let found = line.client().fetch_metadata(topic, CHECK_MAX).map_err(|error| {
        HandlerError::retry(format!("{error}; {}", line.client().context().trouble()))
    })?;
    let cluster = format!("Kafka with {} brokers", found.brokers().len());
    let Some(topic) = topic else { return Ok(cluster) };
    let found = found.topics().iter().find(|found| found.name() == topic);
    let problem = match found {
        None => Some("is not there".to_owned()),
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

fn is_too_large(code: RDKafkaErrorCode) -> bool {
    matches!(code, RDKafkaErrorCode::MessageSizeTooLarge | RDKafkaErrorCode::MessageBatchTooLarge)
}

/// Whether brokers are away or take nothing, whatever the record.
fn is_outage(code: RDKafkaErrorCode) -> bool {
    use RDKafkaErrorCode::{
        AllBrokersDown, Authentication, BrokerNotAvailable, BrokerTransportFailure,
        LeaderNotAvailable, MessageTimedOut, NotEnoughReplicas, NotEnoughReplicasAfterAppend,
        NotLeaderForPartition, RequestTimedOut, Resolve, SSL,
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
            | RequestTimedOut
            | Resolve
            | SSL
    )
}

fn too_large(topic: &str, code: RDKafkaErrorCode) -> Outcome {
    Outcome::Discard(format!("the record is too large for the topic `{topic}`: {code}"))
}
