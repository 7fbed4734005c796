//! The RabbitMQ sink: publishes in order on one channel and awaits the confirms together.
//!
//! If connecting fails, the batch is reported as unreachable. If a confirm takes over ten seconds,
//! the link is dropped and a new one probes whether the server accepts messages at all. A batch
//! owns the link while it runs, so a cancelled batch's link is never reused. A rejected message
//! costs the others at most one resend, and per-key order is preserved.

use std::collections::HashMap;
use std::time::Duration;

use amqprs::channel::{
    BasicPublishArguments, Channel, ExchangeDeclareArguments, QueueDeclareArguments,
};
use amqprs::connection::Connection;
use amqprs::{BasicProperties, FieldTable, FieldValue};
use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt as _};
use postrider_core::cloudevents::Envelope;
use postrider_core::{
    Answers, BoxFuture, Escape, HandlerError, Invalid, Outcome, Outgoing, Settings, Sink, Template,
};
use tokio::sync::{Mutex, oneshot};
use tokio::time::timeout;

use super::confirms::{Confirmation, Confirms, Failure};
use super::link::{Link, RESPONSE_TIMEOUT, Server, open_channel};
use super::properties::Properties;

/// AMQP's maximum name length.
const NAME_BYTES_MAX: usize = 255;
/// Escapes dots, which separate the words that a topic exchange matches.
const ESCAPE: Escape = Escape { allows: |c| c != '.' && !c.is_control(), mark: '%' };
/// Headers that make RabbitMQ route copies to other queues. A string value closes the channel.
const COPY_HEADERS: [&str; 2] = ["CC", "BCC"];
/// The timeout for the probe message's confirm.
const PROBE_MAX: Duration = Duration::from_secs(5);
/// How many channels are open at once while messages are published one by one.
const CHANNELS_MAX: usize = 50;

/// A sink that publishes to an exchange.
pub(super) struct RabbitMq {
    server: Server,
    exchange: String,
    routing_key: Template,
    queue_needed: bool,
    envelope: Envelope,
    properties: Properties,
    message_bytes_max: usize,
    link: Mutex<Option<Link>>,
}

/// The AMQP message for an event.
struct Message {
    id: String,
    properties: BasicProperties,
    body: Vec<u8>,
    to: BasicPublishArguments,
}

impl Message {
    /// Publishes the message unless the channel has closed. Returns a receiver for the result.
    async fn publish(
        self,
        channel: &Channel,
        confirms: &Confirms,
    ) -> oneshot::Receiver<Confirmation> {
        let Self { id, properties, body, to } = self;
        let answer = confirms.expect(id);
        // Publishing on a closed channel would make the server close the connection.
        if !confirms.has_ended()
            && let Err(error) = channel.basic_publish(properties, body, to).await
        {
            confirms.end(Failure::Lost(error.to_string()));
        }
        answer
    }
}

impl RabbitMq {
    pub(super) fn open(settings: &Settings) -> Result<Self, Invalid> {
        let exchange = settings.text("exchange").to_owned();
        let routing_key = Template::parse("routing_key", settings.text("routing_key"))?;
        for (name, text) in [("exchange", &exchange), ("routing_key", &routing_key.sample())] {
            check_name(text).map_err(|problem| Invalid::new(name, problem))?;
        }
        Ok(Self {
            server: Server::of(settings)?,
            exchange,
            routing_key,
            queue_needed: settings.flag("queue_needed"),
            envelope: Envelope::of(settings)?,
            properties: Properties::of(settings)?,
            message_bytes_max: usize::try_from(settings.number("message_bytes_max"))
                .unwrap_or(usize::MAX),
            link: Mutex::new(None),
        })
    }

    fn message(&self, outgoing: &Outgoing) -> Result<Message, String> {
        let event = &outgoing.event;
        let key = self.routing_key.render(event, ESCAPE);
        check_name(&key).map_err(|problem| format!("the routing key `{key}` {problem}"))?;

        let message = self.envelope.message(event, outgoing.is_replay);
        let size = message.body.len();
        let most = self.message_bytes_max;
        if size > most {
            return Err(format!("the message is {size} bytes long; `message_bytes_max` is {most}"));
        }

        let mut headers = FieldTable::new();
        let mut put = |name: String, value: &str| {
            // Event header names are always short enough for AMQP.
            if let (Ok(name), Ok(value)) = (name.try_into(), value.to_owned().try_into()) {
                headers.insert(name, FieldValue::S(value));
            }
        };
        for (name, value) in message.headers {
            if COPY_HEADERS.contains(&name.as_str()) {
                put(format!("header-{name}"), value);
            } else {
                put(name.clone(), value);
            }
        }
        for (name, value) in &message.attributes {
            put(format!("cloudEvents_{name}"), value);
        }

        let id = event.id.to_string();
        let mut properties = self.properties.for_event(event)?;
        let properties = properties
            .with_content_type(message.content_type)
            .with_message_id(&id)
            .with_persistence(true)
            .with_headers(headers)
            .finish();
        let mut to = BasicPublishArguments::new(&self.exchange, &key);
        let to = to.mandatory(self.queue_needed).finish();
        Ok(Message { id, properties, body: message.body, to })
    }

    /// Takes the cached link if it can still be used, or reconnects.
    async fn link(&self, cached: &mut Option<Link>) -> Result<Link, HandlerError> {
        if let Some(link) = cached.take()
            && let Some(link) = link.reuse().await
        {
            return Ok(link);
        }
        self.server.connect().await
    }

    /// Republishes events individually after one of them made the server close their shared
    /// channel. Events with the same key go sequentially, and different keys concurrently.
    async fn publish_individually(
        &self,
        batch: &[Outgoing],
        indexes: Vec<usize>,
        answers: &Answers,
    ) {
        let Some(link) = answers.connected(self.server.connect()).await else { return };
        let connection = &link.connection;

        let mut by_key: HashMap<&str, Vec<usize>> = HashMap::new();
        for index in indexes {
            by_key.entry(&batch[index].event.key).or_default().push(index);
        }

        let keys: Vec<Vec<usize>> = by_key.into_values().collect();
        let publish = |of_key: Vec<usize>| async move {
            let mut open = None;
            let mut is_silent = false;
            for index in of_key {
                // The timeout is per message, so that a key with many events can finish.
                let answer = if is_silent {
                    Err(())
                } else {
                    timeout(
                        RESPONSE_TIMEOUT,
                        self.publish_one(connection, &mut open, &batch[index]),
                    )
                    .await
                    .map_err(drop)
                };
                is_silent = answer.is_err();
                match answer {
                    Ok(answer) => self.record_outcome(answers, index, &batch[index], answer),
                    Err(()) => answers.set(index, Outcome::Retry(timeout_message())),
                }
            }
        };

        stream::iter(keys).for_each_concurrent(CHANNELS_MAX, publish).await;
    }

    /// Publishes one event on an otherwise idle channel, which is kept in `open` for reuse unless
    /// the server closes it or answers with a nack.
    async fn publish_one(
        &self,
        connection: &Connection,
        open: &mut Option<(Channel, Confirms)>,
        outgoing: &Outgoing,
    ) -> Confirmation {
        let message = self.message(outgoing).map_err(Failure::Rejected)?;
        let (channel, confirms) = match open.take() {
            Some(opened) => opened,
            None => open_channel(connection)
                .await
                .map_err(|error| Failure::Transient(error.to_string()))?,
        };

        let answer = message.publish(&channel, &confirms).await.await;
        if !confirms.has_ended() && !confirms.has_seen_nack() {
            *open = Some((channel, confirms));
        }
        or_lost(answer)
    }

    /// Records an event's outcome. Pass a rejection only if the event was published on its own.
    fn record_outcome(
        &self,
        answers: &Answers,
        index: usize,
        sent: &Outgoing,
        answer: Confirmation,
    ) {
        match answer {
            Ok(()) => answers.set(index, Outcome::Done(None)),
            Err(Failure::Undeliverable(reason) | Failure::Denied(reason)) => {
                answers.unreachable(index, reason);
            }
            Err(Failure::Nacked) => {
                let key = self.routing_key.render(&sent.event, ESCAPE);
                let error = format!(
                    "RabbitMQ rejected the message (nack) for the routing key `{key}`, as when a \
                     queue is full or has lost its leader; any other bound queue gets a copy with \
                     each attempt"
                );
                answers.unreachable(index, error);
            }
            Err(Failure::Rejected(reason)) => answers.set(index, Outcome::Discard(reason)),
            Err(Failure::Transient(reason) | Failure::Lost(reason)) => {
                answers.set(index, Outcome::Retry(reason));
            }
        }
    }

    /// Reconnects and verifies that the server accepts messages. When low on memory or disk, it
    /// accepts connections but does not read from publishers.
    async fn reconnect(&self) -> Result<Link, HandlerError> {
        let link = self.server.connect().await?;

        let properties = BasicProperties::default();
        // No queue has this name, so the message is dropped but still confirmed.
        let to = BasicPublishArguments::new("", "postrider/nobody");
        let probe = Message { id: String::new(), properties, body: b"probe".to_vec(), to };
        let answer = probe.publish(&link.channel, &link.confirms).await;

        match timeout(PROBE_MAX, answer).await {
            Ok(_) if link.is_open() => Ok(link),
            // A permission error closed the channel, but the server did read the probe.
            Ok(_) => self.server.connect().await,
            Err(_) => Err("connected, but RabbitMQ is not accepting messages".into()),
        }
    }
}

impl Sink for RabbitMq {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let mut cached = self.link.lock().await;
            let Some(link) = answers.connected(self.link(&mut cached)).await else { return };

            let mut waiting = Vec::with_capacity(batch.len());
            for (index, outgoing) in batch.iter().enumerate() {
                let message = match self.message(outgoing) {
                    Ok(message) => message,
                    Err(problem) => {
                        answers.set(index, Outcome::Discard(problem));
                        continue;
                    }
                };
                answers.before_send().await;
                let answer = message.publish(&link.channel, &link.confirms).await;
                waiting.push(async move {
                    match or_lost(answer.await) {
                        Err(reason @ (Failure::Rejected(_) | Failure::Lost(_))) => {
                            Some((index, reason))
                        }
                        // A topic permission may deny another message's routing key only.
                        Err(reason @ Failure::Denied(_)) if self.routing_key.fixed().is_none() => {
                            Some((index, reason))
                        }
                        answer => {
                            self.record_outcome(answers, index, outgoing, answer);
                            None
                        }
                    }
                });
            }

            let unanswered = timeout(RESPONSE_TIMEOUT, join_all(waiting)).await;
            let unanswered: Vec<(usize, Failure)> = match unanswered {
                Ok(unanswered) => unanswered.into_iter().flatten().collect(),
                Err(_) => {
                    drop(link);
                    *cached = answers.lost(&timeout_message(), self.reconnect()).await;
                    return;
                }
            };

            let lost = unanswered.iter().find_map(|(_, reason)| match reason {
                Failure::Lost(reason) => Some(reason),
                _ => None,
            });
            if let Some(reason) = lost {
                drop(link);
                *cached = answers.lost(reason, self.reconnect()).await;
            } else if unanswered.is_empty() {
                *cached = Some(link);
            } else {
                drop(link);
                let refused = unanswered.into_iter().map(|(index, _)| index).collect();
                self.publish_individually(batch, refused, answers).await;
            }
        })
    }

    fn is_portable(&self) -> bool {
        true
    }

    fn unchecked(&self) -> Option<&'static str> {
        Some(match (self.exchange.is_empty(), self.routing_key.fixed()) {
            (false, _) => "whether a binding matches each event, and whether the user may publish",
            (true, Some(_)) => "whether the user may publish",
            (true, None) => "whether the queues exist, and whether the user may publish",
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async move {
            let link = self.server.connect().await?;
            let server = link.connection.server_properties();
            let at = self.server.address();
            let server = format!("{} {} at {at}", server.product(), server.version());
            let confirms = &link.confirms;

            if !self.exchange.is_empty() {
                let mut exchange = ExchangeDeclareArguments::new(&self.exchange, "topic");
                let found = link.channel.exchange_declare(exchange.passive(true).finish()).await;
                return report_existence(
                    found.is_ok(),
                    confirms,
                    &server,
                    "exchange",
                    &self.exchange,
                )
                .await;
            }

            let Some(queue) = self.routing_key.fixed() else { return Ok(server) };
            let mut arguments = QueueDeclareArguments::new(queue);
            let found = link.channel.queue_declare(arguments.passive(true).finish()).await;
            report_existence(found.is_ok(), confirms, &server, "queue", queue).await
        })
    }
}

/// Treats a dropped result sender as a lost channel.
fn or_lost(answer: Result<Confirmation, oneshot::error::RecvError>) -> Confirmation {
    answer.unwrap_or_else(|_| Err(Failure::Lost("the RabbitMQ channel was closed".to_owned())))
}

/// Returns the error message for a confirm timeout.
fn timeout_message() -> String {
    format!("no confirm within {} s", RESPONSE_TIMEOUT.as_secs())
}

/// Reports whether an exchange or queue exists. A refused declaration closes the channel.
async fn report_existence(
    is_declared: bool,
    confirms: &Confirms,
    server: &str,
    what: &str,
    name: &str,
) -> Result<String, HandlerError> {
    if is_declared && !confirms.has_ended() {
        return Ok(format!("{server} has the {what} `{name}`"));
    }
    match timeout(RESPONSE_TIMEOUT, confirms.expect(String::new())).await {
        Ok(Ok(Err(Failure::Denied(reason)))) => Err(format!(
            "{server} does not tell this user whether it has the {what} `{name}`, although \
                 publishing may work: {reason}"
        )
        .into()),
        _ => Err(format!("{server} has no {what} `{name}`").into()),
    }
}

/// Validates an exchange name or routing key.
fn check_name(name: &str) -> Result<(), String> {
    match name.len() {
        0..=NAME_BYTES_MAX => Ok(()),
        length => Err(format!("is {length} bytes long; the maximum is {NAME_BYTES_MAX}")),
    }
}
