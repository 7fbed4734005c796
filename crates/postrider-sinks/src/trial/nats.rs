//! An in-memory NATS JetStream stream whose messages expire after an hour.

use std::time::Duration;

use crate::nats::server::Server;
use async_nats::jetstream::{self, stream};
use futures_util::{StreamExt as _, TryStreamExt as _};
use postrider_core::{BoxFuture, HandlerError, Settings, Uuid};
use tokio::sync::Mutex;

use super::{Trial, id};

/// How many messages are fetched concurrently.
const FETCH_CONCURRENCY: usize = 50;
const KEPT_FOR: Duration = Duration::from_secs(3600);

pub(super) struct Stream {
    url: String,
    name: String,
    context: jetstream::Context,
    /// The last message that was read.
    read: Mutex<u64>,
}

impl Stream {
    pub(super) async fn create(url: &str, name: &str) -> Result<Self, HandlerError> {
        let context = Server::of(&Settings::from([("url", url)]))?.connect().await?;
        let config = stream::Config {
            name: name.to_owned(),
            subjects: vec![format!("{name}.>")],
            storage: stream::StorageType::Memory,
            max_age: KEPT_FOR,
            ..stream::Config::default()
        };
        context.create_stream(config).await?;
        Ok(Self { url: url.to_owned(), name: name.to_owned(), context, read: Mutex::default() })
    }
}

impl Trial for Stream {
    fn settings(&self) -> Settings {
        let subject = format!("{}.{{type}}", self.name);
        Settings::from([("url", self.url.clone()), ("subject", subject)])
    }

    fn arrived(&self) -> BoxFuture<'_, Result<Vec<Uuid>, HandlerError>> {
        Box::pin(async move {
            let mut read = self.read.lock().await;
            let mut stream = self.context.get_stream(&self.name).await?;
            let last = stream.info().await?.state.last_sequence;
            let stream = &stream;
            let messages = futures_util::stream::iter(*read + 1..=last).map(async |number| {
                let message = stream.get_raw_message(number).await?;
                id(message.headers.get("ce-id").map(async_nats::HeaderValue::as_str))
            });
            let ids = messages.buffered(FETCH_CONCURRENCY).try_collect().await?;
            *read = last;
            Ok(ids)
        })
    }

    fn delete(&self) -> BoxFuture<'_, Result<(), HandlerError>> {
        Box::pin(async move {
            self.context.delete_stream(&self.name).await?;
            Ok(())
        })
    }
}
