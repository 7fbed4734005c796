//! A RabbitMQ queue that expires an hour after its last use.

use crate::rabbitmq::link::Server;
use amqprs::callbacks::DefaultChannelCallback;
use amqprs::channel::{BasicGetArguments, Channel, QueueDeclareArguments, QueueDeleteArguments};
use amqprs::connection::Connection;
use amqprs::{FieldTable, FieldValue};
use postrider_core::{BoxFuture, HandlerError, Settings, Uuid};

use super::{Trial, id};

/// How long the unused queue is kept, in milliseconds.
const KEPT_MS: i32 = 3_600_000;

pub(super) struct Queue {
    url: String,
    name: String,
    channel: Channel,
    _connection: Connection,
}

impl Queue {
    pub(super) async fn create(url: &str, name: &str) -> Result<Self, HandlerError> {
        let connection = Server::of(&Settings::from([("url", url)]))?.open().await?;
        let channel = connection.open_channel(None).await?;
        channel.register_callback(DefaultChannelCallback).await?;

        let mut expiry = FieldTable::new();
        expiry.insert("x-expires".try_into()?, FieldValue::I(KEPT_MS));
        let mut queue = QueueDeclareArguments::new(name);
        // The publisher uses a separate connection, so the queue is not exclusive.
        channel.queue_declare(queue.arguments(expiry).finish()).await?;
        Ok(Self { url: url.to_owned(), name: name.to_owned(), channel, _connection: connection })
    }
}

impl Trial for Queue {
    fn settings(&self) -> Settings {
        // The default exchange routes to the queue named by the routing key.
        let exchange = String::new();
        let key = self.name.clone();
        Settings::from([("url", self.url.clone()), ("exchange", exchange), ("routing_key", key)])
    }

    fn arrived(&self) -> BoxFuture<'_, Result<Vec<Uuid>, HandlerError>> {
        Box::pin(async move {
            let mut next = BasicGetArguments::new(&self.name);
            let next = next.no_ack(true).finish();
            let mut ids = Vec::new();
            while let Some((_, properties, _)) = self.channel.basic_get(next.clone()).await? {
                ids.push(id(properties.message_id().map(String::as_str))?);
            }
            Ok(ids)
        })
    }

    fn delete(&self) -> BoxFuture<'_, Result<(), HandlerError>> {
        Box::pin(async move {
            self.channel.queue_delete(QueueDeleteArguments::new(&self.name)).await?;
            Ok(())
        })
    }
}
