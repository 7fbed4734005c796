//! The sink: messages go out in order on one channel, confirms are awaited together.
//!
//! How it fails: without a line the events of a batch have reached nobody. A line on which a
//! message has no confirm after ten seconds is given up, and another one tells whether the server
//! takes messages at all. Invariants: a line is out of its place while messages are handed to it,
//! so that one which was left in the middle is never used again; one message that the server
//! refuses costs no other more than a second try, and changes the order of no key.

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

use super::confirms::{Answer, Confirms, Failure};
use super::line::{ANSWER_MAX, Line, Server, open_channel};

/// The longest name that AMQP can write.
const NAME_BYTES_MAX: usize = 255;
/// Dots separate the words by which a topic exchange finds queues, so values have none.
const ESCAPE: Escape = Escape { allows: |c| c != '.' && !c.is_control(), mark: '%' };
/// Headers by which RabbitMQ sends copies to other queues. It closes a channel over a text in them.
const COPY_HEADERS: [&str; 2] = ["CC", "BCC"];
/// How long the server may take to confirm a message that finds out whether it takes any.
const PROBE_MAX: Duration = Duration::from_secs(5);
/// How many channels are open at once while messages are published one by one.
const CHANNELS_MAX: usize = 50;

/// An exchange that takes events.
pub(super) struct RabbitMq {
    server: Server,
    exchange: String,
    routing_key: Template,
    envelope: Envelope,
    message_bytes_max: usize,
    line: Mutex<Option<Line>>,
}

/// What is published for an event.
struct Message {
    id: String,
    properties: BasicProperties,
    body: Vec<u8>,
    to: BasicPublishArguments,
}

impl Message {
    /// Hands it to a channel, unless that has ended. Returns who hears of its confirm.
    async fn publish(self, channel: &Channel, confirms: &Confirms) -> oneshot::Receiver<Answer> {
        let Self { id, properties, body, to } = self;
        let answer = confirms.expect(id);
        // The server would end the connection over a message in a channel that it has closed.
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
            check_name(text).map_err(|wrong| Invalid::new(name, wrong))?;
        }
        Ok(Self {
            server: Server::of(settings)?,
            exchange,
            routing_key,
            envelope: Envelope::of(settings)?,
            message_bytes_max: usize::try_from(settings.number("message_bytes_max"))
                .unwrap_or(usize::MAX),
            line: Mutex::new(None),
        })
    }

    fn message(&self, outgoing: &Outgoing) -> Result<Message, String> {
        let event = &outgoing.event;
        let key = self.routing_key.render(event, ESCAPE);
        check_name(&key).map_err(|wrong| format!("the routing key `{key}` {wrong}"))?;
        let message = self.envelope.message(event, outgoing.is_replay);
        let (size, most) = (message.body.len(), self.message_bytes_max);
        if size > most {
            return Err(format!("the message has {size} bytes, and RabbitMQ takes {most}"));
        }
        let mut headers = FieldTable::new();
        let mut put = |name: String, value: &str| {
            // A name that is too long for AMQP is not there in events: they have shorter ones.
            if let (Ok(name), Ok(value)) = (name.try_into(), value.to_owned().try_into()) {
                headers.insert(name, FieldValue::S(value));
            }
        };
        for (name, value) in message.headers {
            match COPY_HEADERS.contains(&name.as_str()) {
                true => put(format!("header-{name}"), value),
                false => put(name.clone(), value),
            }
        }
        for (name, value) in &message.attributes {
            put(format!("cloudEvents_{name}"), value);
        }
        let id = event.id.to_string();
        let properties = BasicProperties::default()
            .with_content_type(message.content_type)
            .with_message_id(&id)
            .with_persistence(true)
            .with_headers(headers)
            .finish();
        let mut to = BasicPublishArguments::new(&self.exchange, &key);
        let to = to.mandatory(true).finish();
        Ok(Message { id, properties, body: message.body, to })
    }

    /// The line, made anew when there is none that works.
    async fn line(&self, held: &mut Option<Line>) -> Result<Line, HandlerError> {
        match held.take().filter(Line::is_open) {
            Some(line) => Ok(line),
            None => self.server.connect().await,
        }
    }

    /// Publishes each of these events when the one before it of its key has an answer, since the
    /// server closed the channel that they shared over one of them. Keys go side by side.
    async fn publish_alone(&self, batch: &[Outgoing], indexes: Vec<usize>, answers: &Answers) {
        let Some(line) = answers.connected(self.server.connect()).await else { return };
        let connection = &line.connection;
        let mut by_key: HashMap<&str, Vec<usize>> = HashMap::new();
        for index in indexes {
            by_key.entry(&batch[index].event.key).or_default().push(index);
        }
        let keys: Vec<Vec<usize>> = by_key.into_values().collect();
        let publish = |of_key: Vec<usize>| async move {
            let mut open = None;
            let mut is_silent = false;
            for index in of_key {
                // Each has its own time: a key with many must not end for it.
                let answer = match is_silent {
                    true => Err(()),
                    false => timeout(ANSWER_MAX, self.alone(connection, &mut open, &batch[index]))
                        .await
                        .map_err(drop),
                };
                is_silent = answer.is_err();
                match answer {
                    Ok(answer) => note(answers, index, answer),
                    Err(()) => answers.set(index, Outcome::Retry(silence())),
                }
            }
        };
        stream::iter(keys).for_each_concurrent(CHANNELS_MAX, publish).await;
    }

    /// Publishes an event in a channel where nothing else waits, which stays `open` for the next
    /// one unless the server closes it.
    async fn alone(
        &self,
        connection: &Connection,
        open: &mut Option<(Channel, Confirms)>,
        outgoing: &Outgoing,
    ) -> Answer {
        let message = self.message(outgoing).map_err(Failure::OfSome)?;
        let (channel, confirms) = match open.take() {
            Some(opened) => opened,
            None => open_channel(connection)
                .await
                .map_err(|error| Failure::Passing(error.to_string()))?,
        };
        let answer = message.publish(&channel, &confirms).await.await;
        if !confirms.has_ended() {
            *open = Some((channel, confirms));
        }
        heard(answer)
    }

    /// A new line on which the server takes messages. While it is short of memory or disk it lets
    /// publishers in, and reads nothing from them.
    async fn connect_anew(&self) -> Result<Line, HandlerError> {
        let line = self.server.connect().await?;
        let properties = BasicProperties::default();
        // No queue has this name, so the message is dropped, and confirmed all the same.
        let to = BasicPublishArguments::new("", "postrider/nobody");
        let probe = Message { id: String::new(), properties, body: b"probe".to_vec(), to };
        let answer = probe.publish(&line.channel, &line.confirms).await;
        match timeout(PROBE_MAX, answer).await {
            Ok(_) if line.is_open() => Ok(line),
            // Who may not publish there has closed the channel over it, but it was read.
            Ok(_) => self.server.connect().await,
            Err(_) => Err("RabbitMQ lets us in, but takes no messages".into()),
        }
    }
}

impl Sink for RabbitMq {
    fn deliver<'a>(&'a self, batch: &'a [Outgoing], answers: &'a Answers) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let mut held = self.line.lock().await;
            let Some(line) = answers.connected(self.line(&mut held)).await else { return };
            let mut waiting = Vec::with_capacity(batch.len());
            for (index, outgoing) in batch.iter().enumerate() {
                let message = match self.message(outgoing) {
                    Ok(message) => message,
                    Err(problem) => {
                        answers.set(index, Outcome::Discard(problem));
                        continue;
                    }
                };
                let answer = message.publish(&line.channel, &line.confirms).await;
                waiting.push(async move {
                    match heard(answer.await) {
                        Err(why @ (Failure::OfSome(_) | Failure::Lost(_))) => Some((index, why)),
                        answer => {
                            note(answers, index, answer);
                            None
                        }
                    }
                });
            }
            let unanswered = timeout(ANSWER_MAX, join_all(waiting)).await;
            let unanswered: Vec<(usize, Failure)> = match unanswered {
                Ok(unanswered) => unanswered.into_iter().flatten().collect(),
                Err(_) => {
                    drop(line);
                    *held = answers.lost(&silence(), self.connect_anew()).await;
                    return;
                }
            };
            let lost = unanswered.iter().find_map(|(_, why)| match why {
                Failure::Lost(why) => Some(why),
                _ => None,
            });
            if let Some(why) = lost {
                drop(line);
                *held = answers.lost(why, self.connect_anew()).await;
            } else if unanswered.is_empty() {
                *held = Some(line);
            } else {
                drop(line);
                let refused = unanswered.into_iter().map(|(index, _)| index).collect();
                self.publish_alone(batch, refused, answers).await;
            }
        })
    }

    fn check(&self) -> BoxFuture<'_, Result<String, HandlerError>> {
        Box::pin(async move {
            let line = self.server.connect().await?;
            let server = line.connection.server_properties();
            let at = self.server.place();
            let server = format!("{} {} at {at}", server.product(), server.version());
            let confirms = &line.confirms;
            if !self.exchange.is_empty() {
                let mut exchange = ExchangeDeclareArguments::new(&self.exchange, "topic");
                let found = line.channel.exchange_declare(exchange.passive(true).finish()).await;
                return told(found.is_ok(), &server, "exchange", &self.exchange);
            }
            let Some(queue) = self.routing_key.fixed() else { return Ok(server) };
            let mut look = QueueDeclareArguments::new(queue);
            let found = line.channel.queue_declare(look.passive(true).finish()).await;
            told(found.is_ok() && !confirms.has_ended(), &server, "queue", queue)
        })
    }
}

/// The answer to a message; one that never comes was lost with its channel.
fn heard(answer: Result<Answer, oneshot::error::RecvError>) -> Answer {
    answer.unwrap_or_else(|_| Err(Failure::Lost("the channel of RabbitMQ is gone".to_owned())))
}

/// Notes what an answer means for the event that is published alone, or is not refused.
fn note(answers: &Answers, index: usize, answer: Answer) {
    match answer {
        Ok(()) => answers.set(index, Outcome::Done(None)),
        Err(Failure::NoPlace(why)) => answers.unreachable(index, why),
        Err(Failure::OfSome(why)) => answers.set(index, Outcome::Discard(why)),
        Err(Failure::Passing(why) | Failure::Lost(why)) => {
            answers.set(index, Outcome::Retry(why));
        }
    }
}

/// What is said of messages without an answer.
fn silence() -> String {
    format!("no confirm within {} s", ANSWER_MAX.as_secs())
}

/// What a look for an exchange or a queue came to.
fn told(is_there: bool, server: &str, what: &str, name: &str) -> Result<String, HandlerError> {
    match is_there {
        true => Ok(format!("{server} has the {what} `{name}`")),
        false => Err(format!("{server} has no {what} `{name}`").into()),
    }
}

/// Says what is wrong with the name of an exchange or a routing key.
fn check_name(name: &str) -> Result<(), String> {
    match name.len() {
        0..=NAME_BYTES_MAX => Ok(()),
        length => Err(format!("is {length} bytes long, at most {NAME_BYTES_MAX} fit")),
    }
}
