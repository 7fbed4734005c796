//! A queue of RabbitMQ.
//!
//! How it fails: with the server's error. Invariant: the queue goes an hour after its last use.

use crate::rabbitmq::line::Server;
use amqprs::callbacks::DefaultChannelCallback;
use amqprs::channel::{BasicGetArguments, Channel, QueueDeclareArguments};
use amqprs::connection::Connection;
use amqprs::{FieldTable, FieldValue};
use postrider_core::{BoxFuture, HandlerError, Settings, Uuid};

use super::{Trial, id};

/// How long the queue stays without a use, in milliseconds.
const KEPT_MS: i32 = 3_600_000;

pub(super) struct Queue {
    url: String,
    name: String,
    channel: Channel,
    _connection: Connection,
}

impl Queue {
    pub(super) async fn make(url: &str, name: &str) -> Result<Self, HandlerError> {
        let connection = Server::of(&Settings::from([("url", url)]))?.open().await?;
        let channel = connection.open_channel(None).await?;
        channel.register_callback(DefaultChannelCallback).await?;
        let mut expiry = FieldTable::new();
        expiry.insert("x-expires".try_into()?, FieldValue::I(KEPT_MS));
        let mut queue = QueueDeclareArguments::new(name);
        // Who sends has a connection of its own, so the queue cannot belong to this one.
        channel.queue_declare(queue.arguments(expiry).finish()).await?;
        Ok(Self { url: url.to_owned(), name: name.to_owned(), channel, _connection: connection })
    }
}

impl Trial for Queue {
    fn settings(&self) -> Settings {
        // The exchange without a name leads to the queue of the routing key.
        let (exchange, key) = (String::new(), self.name.clone());
        Settings::from([("url", self.url.clone()), ("exchange", exchange), ("routing_key", key)])
    }

    fn arrived(&self) -> BoxFuture<'_, Result<Vec<Uuid>, HandlerError>> {
        Box::pin(async move {
            let mut next = BasicGetArguments::new(&self.name);
            let (next, mut ids) = (next.no_ack(true).finish(), Vec::new());
            while let Some((_, properties, _)) = self.channel.basic_get(next.clone()).await? {
                ids.push(id(properties.message_id().map(String::as_str))?);
            }
            Ok(ids)
        })
    }
}
