//! A single-partition Kafka topic, read without creating a consumer group.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use crate::kafka::server;
use postrider_core::{BoxFuture, HandlerError, Settings, Uuid};
use rdkafka::admin::{AdminClient, AdminOptions, NewTopic, TopicReplication};
use rdkafka::client::DefaultClientContext;
use rdkafka::consumer::{BaseConsumer, Consumer as _};
use rdkafka::error::KafkaError;
use rdkafka::message::{Headers as _, Message as _};
use rdkafka::{ClientConfig, Offset, TopicPartitionList};

use super::{Trial, id};

/// The timeout for broker requests.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(10);

pub(super) struct Topic {
    url: String,
    name: String,
    reader: Arc<Reader>,
}

struct Reader {
    config: ClientConfig,
    /// The offset of the next record.
    next: Mutex<i64>,
}

impl Topic {
    pub(super) async fn create(url: &str, name: &str) -> Result<Self, HandlerError> {
        let settings = Settings::from([("url", url), ("mechanism", "PLAIN")]);
        let mut config = server::connection_config(&settings)?;
        // The client requires a group id, although it is unused.
        config.set("group.id", name).set("enable.partition.eof", "true");

        let admin: AdminClient<DefaultClientContext> = config.create()?;
        let topic = NewTopic::new(name, 1, TopicReplication::Fixed(1));
        let options = AdminOptions::new().operation_timeout(Some(RESPONSE_TIMEOUT));
        for created in admin.create_topics([&topic], &options).await? {
            created.map_err(|(_, problem)| problem.to_string())?;
        }

        let reader = Arc::new(Reader { config, next: Mutex::new(0) });
        Ok(Self { url: url.to_owned(), name: name.to_owned(), reader })
    }
}

impl Reader {
    /// Reads to the end of the topic. Blocks the thread.
    fn read(&self, topic: &str) -> Result<Vec<Uuid>, HandlerError> {
        let mut next = self.next.lock().unwrap_or_else(PoisonError::into_inner);

        // A consumer reports the end of a partition only once, so each read uses a new one.
        let consumer: BaseConsumer = self.config.create()?;
        let mut partitions = TopicPartitionList::new();
        partitions.add_partition_offset(topic, 0, Offset::Offset(*next))?;
        consumer.assign(&partitions)?;

        let mut ids = Vec::new();
        loop {
            let record =
                match consumer.poll(RESPONSE_TIMEOUT).ok_or("timed out waiting for records")? {
                    Err(KafkaError::PartitionEOF(_)) => return Ok(ids),
                    record => record?,
                };
            let header = record.headers().and_then(|headers| {
                headers.iter().find(|header| header.key == "ce_id").and_then(|header| header.value)
            });
            ids.push(id(header.and_then(|value| std::str::from_utf8(value).ok()))?);
            *next = record.offset() + 1;
        }
    }
}

impl Trial for Topic {
    fn settings(&self) -> Settings {
        Settings::from([("url", &self.url), ("topic", &self.name)])
    }

    fn arrived(&self) -> BoxFuture<'_, Result<Vec<Uuid>, HandlerError>> {
        let reader = Arc::clone(&self.reader);
        let name = self.name.clone();
        Box::pin(async move { tokio::task::spawn_blocking(move || reader.read(&name)).await? })
    }

    fn delete(&self) -> BoxFuture<'_, Result<(), HandlerError>> {
        Box::pin(async move {
            let admin: AdminClient<DefaultClientContext> = self.reader.config.create()?;
            let options = AdminOptions::new().operation_timeout(Some(RESPONSE_TIMEOUT));
            for deleted in admin.delete_topics(&[&self.name], &options).await? {
                deleted.map_err(|(_, problem)| problem.to_string())?;
            }
            Ok(())
        })
    }
}
