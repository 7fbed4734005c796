//! A topic of Kafka with one partition.
//!
//! How it fails: with the client's error. Invariant: no consumer group is made.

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

/// How long a broker may take to answer.
const ANSWER_MAX: Duration = Duration::from_secs(10);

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
    pub(super) async fn make(url: &str, name: &str) -> Result<Self, HandlerError> {
        let settings = Settings::from([("url", url), ("mechanism", "PLAIN")]);
        let mut config = server::connection_config(&settings)?;
        // The client wants one, though it is not used.
        config.set("group.id", name).set("enable.partition.eof", "true");
        let admin: AdminClient<DefaultClientContext> = config.create()?;
        let topic = NewTopic::new(name, 1, TopicReplication::Fixed(1));
        let options = AdminOptions::new().operation_timeout(Some(ANSWER_MAX));
        for made in admin.create_topics([&topic], &options).await? {
            made.map_err(|(_, problem)| problem.to_string())?;
        }
        let reader = Arc::new(Reader { config, next: Mutex::new(0) });
        Ok(Self { url: url.to_owned(), name: name.to_owned(), reader })
    }
}

impl Reader {
    /// Reads to the end of the topic. It blocks.
    fn read(&self, topic: &str) -> Result<Vec<Uuid>, HandlerError> {
        let mut next = self.next.lock().unwrap_or_else(PoisonError::into_inner);
        // A consumer tells of the end once, so each look has one of its own.
        let consumer: BaseConsumer = self.config.create()?;
        let mut place = TopicPartitionList::new();
        place.add_partition_offset(topic, 0, Offset::Offset(*next))?;
        consumer.assign(&place)?;
        let mut ids = Vec::new();
        loop {
            let record = match consumer.poll(ANSWER_MAX).ok_or("the broker sends no records")? {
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
        let (reader, name) = (Arc::clone(&self.reader), self.name.clone());
        Box::pin(async move { tokio::task::spawn_blocking(move || reader.read(&name)).await? })
    }
}
