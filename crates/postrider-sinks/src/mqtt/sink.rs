//! The MQTT sink: one connection, one batch at a time.
//!
//! If the connection is lost, unacknowledged events are retried, although the broker may have
//! received them. If reconnecting fails too, that is an outage. A batch owns the connection while
//! it runs, so cancelling it drops the connection and a late acknowledgement cannot be matched to
//! the wrong message.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use postrider_core::cloudevents::Envelope;
use postrider_core::{
    Answers, BoxFuture, Event, HandlerError, Invalid, Outcome, Outgoing, Settings, Sink, Template,
};
use rumqttc::v5::mqttbytes::QoS;
use rumqttc::v5::mqttbytes::v5::{PubAckReason, Publish, PublishProperties};
use tokio::sync::Mutex;

use super::link::{Address, Link};
use super::{BATCH_MAX, topic};

/// A batch is given up once the broker has hung up on this many topics in a row, because each costs
/// a connection.
const DENIED_IN_A_ROW_MAX: usize = 8;

/// CloudEvents attribute names. Event headers with these names get a prefix.
const ATTRIBUTES: [&str; 12] = [
    "specversion",
    "id",
    "source",
    "type",
    "subject",
    "time",
    "partitionkey",
    "sequence",
    "tenant",
    "replay",
    "replayid",
    "datacontenttype",
];

/// A sink that publishes to an MQTT topic.
pub(super) struct Mqtt {
    address: Address,
    topic: Template,
    envelope: Envelope,
    subscriber_needed: bool,
    link: Mutex<Option<Link>>,
}

impl Mqtt {
    pub(super) fn open(settings: &Settings) -> Result<Self, Invalid> {
        let template = Template::parse("topic", settings.text("topic"))?;
        topic::check(&template.sample()).map_err(|problem| Invalid::new("topic", problem))?;
        Ok(Self {
            address: Address::of(settings)?,
            topic: template,
            envelope: Envelope::of(settings)?,
            subscriber_needed: settings.flag("subscriber_needed"),
            link: Mutex::new(None),
        })
    }

    /// Takes the cached connection or opens a new one.
    async fn take_link(&self, cached: &mut Option<Link>) -> Result<Link, HandlerError> {
        match cached.take().filter(Link::is_fresh) {
            Some(link) => Ok(link),
            None => Link::connect(&self.address, BATCH_MAX).await,
        }
    }

    /// Builds an event's message, or explains why it cannot be sent.
    fn message(&self, outgoing: &Outgoing, packet_bytes_max: usize) -> Result<Publish, String> {
        let topic = self.topic.render(&outgoing.event, topic::ESCAPE);
        topic::check(&topic).map_err(|problem| format!("the topic {problem}"))?;

        let message = self.envelope.message(&outgoing.event, outgoing.is_replay);
        let mut user_properties: Vec<(String, String)> =
            message.attributes.into_iter().map(|(name, value)| (name.to_owned(), value)).collect();
        for (name, value) in message.headers {
            // Only a fleet's messages have the attribute `database`, so only there is it taken.
            let is_database =
                name == "database" && user_properties.iter().any(|(known, _)| known == name);
            if ATTRIBUTES.contains(&name.as_str()) || is_database {
                user_properties.push((format!("header-{name}"), value.clone()));
            } else if !user_properties.iter().any(|(known, _)| known == name) {
                user_properties.push((name.clone(), value.clone()));
            }
        }

        let user_properties =
            user_properties.into_iter().map(|(name, value)| (name, topic::property(value)));
        let properties = PublishProperties {
            content_type: Some(topic::property(message.content_type.to_owned())),
            user_properties: user_properties.collect(),
            ..PublishProperties::default()
        };

        let publish = Publish::new(topic, QoS::AtLeastOnce, message.body, Some(properties));
        // Adds two bytes for the packet id, which is not assigned yet.
        let bytes = publish.size() + 2;
        if bytes <= packet_bytes_max {
            Ok(publish)
        } else {
            Err(format!(
                "the message is {bytes} bytes long; the broker's limit is {packet_bytes_max}"
            ))
        }
    }

    /// Records the event's outcome for a PUBACK reason code.
    fn record_outcome(&self, answers: &Answers, index: usize, event: &Event, reason: PubAckReason) {
        let topic = || self.topic.render(event, topic::ESCAPE);
        let refused = || format!("the broker rejected the message for `{}`: {reason:?}", topic());
        let outcome = match reason {
            PubAckReason::Success => Outcome::Done(None),
            PubAckReason::NoMatchingSubscribers if !self.subscriber_needed => Outcome::Done(None),
            PubAckReason::NoMatchingSubscribers => {
                let error = format!(
                    "the broker accepted the message, but nobody has subscribed to the topic `{}`",
                    topic()
                );
                return answers.unreachable(index, error);
            }
            PubAckReason::QuotaExceeded | PubAckReason::NotAuthorized => {
                return answers.unreachable(index, refused());
            }
            PubAckReason::TopicNameInvalid | PubAckReason::PayloadFormatInvalid => {
                Outcome::Discard(refused())
            }
            _ => Outcome::Retry(refused()),
        };
        answers.set(index, outcome);
    }

    /// Publishes some events of a batch, and records their outcomes. Returns the error of the link,
    /// with the events that are left without an outcome.
    async fn publish(
        &self,
        link: &mut Link,
        batch: &[Outgoing],
        indexes: &[usize],
        answers: &Answers,
    ) -> Result<(), (HandlerError, BTreeSet<usize>)> {
        let mut messages = Vec::with_capacity(indexes.len());
        for &index in indexes {
            match self.message(&batch[index], link.packet_bytes_max) {
                Ok(message) => messages.push((index, message)),
                Err(problem) => answers.set(index, Outcome::Discard(problem)),
            }
        }

        let mut unanswered: BTreeSet<usize> = messages.iter().map(|(index, _)| *index).collect();
        let record = |index: usize, reason| {
            unanswered.remove(&index);
            self.record_outcome(answers, index, &batch[index].event, reason);
        };
        let published = link.publish(messages, answers, record).await;
        published.map_err(|error| (error, unanswered))
    }

    /// Sorts events by their topics.
    fn by_topic(
        &self,
        batch: &[Outgoing],
        indexes: BTreeSet<usize>,
    ) -> BTreeMap<String, Vec<usize>> {
        let mut topics = BTreeMap::<_, Vec<_>>::new();
        for index in indexes {
            topics
                .entry(self.topic.render(&batch[index].event, topic::ESCAPE))
                .or_default()
                .push(index);
        }
        topics
    }
}

impl Sink for Mqtt {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let mut cached = self.link.lock().await;
            let mut parts = VecDeque::from([Vec::from_iter(0..batch.len())]);
            let mut denied_in_a_row = 0;

            while let Some(part) = parts.pop_front() {
                if denied_in_a_row >= DENIED_IN_A_ROW_MAX {
                    let error = "not sent, because the broker has closed the connection for \
                                 several other topics; check the user's permissions";
                    for index in part {
                        answers.unreachable(index, error);
                    }
                    continue;
                }

                let Some(mut link) = answers.connected(self.take_link(&mut cached)).await else {
                    return;
                };
                let published = self.publish(&mut link, batch, &part, answers).await;
                let Err((error, unanswered)) = published else {
                    *cached = Some(link);
                    denied_in_a_row = 0;
                    continue;
                };

                // RabbitMQ answers a missing permission by closing the connection. Only a new
                // connection with a single topic shows for which.
                let topics = self.by_topic(batch, unanswered);
                if link.was_turned_away() && topics.len() == 1 {
                    denied_in_a_row += 1;
                    *cached = answers.connected(Link::connect(&self.address, BATCH_MAX)).await;
                    if cached.is_none() {
                        return;
                    }
                    for (topic, indexes) in topics {
                        let error = format!(
                            "{error}; check that the user may publish to the topic `{topic}`"
                        );
                        indexes.into_iter().for_each(|index| answers.unreachable(index, &error));
                    }
                } else if link.is_closed() && self.topic.fixed().is_none() {
                    topics.into_values().rev().for_each(|part| parts.push_front(part));
                } else {
                    let connecting = Link::connect(&self.address, BATCH_MAX);
                    *cached = answers.lost(&error.to_string(), connecting).await;
                    return;
                }
            }
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async move {
            let link = Link::connect(&self.address, 1).await?;
            let bytes = link.packet_bytes_max;
            Ok(format!(
                "connected; the broker accepts messages of up to {bytes} bytes. MQTT cannot tell \
                 whether the user may publish"
            ))
        })
    }
}
