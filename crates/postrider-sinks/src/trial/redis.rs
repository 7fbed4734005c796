//! A Redis stream whose entries are deleted once they are read.

use crate::redis::server::{Connection, Server};
use postrider_core::{BoxFuture, HandlerError, Settings, Uuid};
use redis::AsyncTypedCommands as _;
use redis::streams::StreamRangeReply;

use super::{Trial, id};

/// How many entries are read at once.
const READ_MAX: usize = 1000;

pub(super) struct Stream {
    url: String,
    name: String,
    connection: Connection,
}

impl Stream {
    pub(super) async fn create(url: &str, name: &str) -> Result<Self, HandlerError> {
        let connection = Server::of(&Settings::from([("url", url)]))?.connect().await?;
        Ok(Self { url: url.to_owned(), name: name.to_owned(), connection })
    }
}

impl Trial for Stream {
    fn settings(&self) -> Settings {
        Settings::from([("url", &self.url), ("stream", &self.name)])
    }

    fn arrived(&self) -> BoxFuture<'_, Result<Vec<Uuid>, HandlerError>> {
        Box::pin(async move {
            let mut connection = self.connection.commands.clone();
            let mut ids = Vec::new();
            loop {
                let entries: StreamRangeReply =
                    connection.xrange_count(&self.name, "-", "+", READ_MAX).await?;
                if entries.ids.is_empty() {
                    return Ok(ids);
                }

                for entry in &entries.ids {
                    ids.push(id(entry.get::<String>("ce-id").as_deref())?);
                }
                let read: Vec<&str> = entries.ids.iter().map(|entry| entry.id.as_str()).collect();
                connection.xdel(&self.name, &read).await?;
            }
        })
    }

    fn delete(&self) -> BoxFuture<'_, Result<(), HandlerError>> {
        Box::pin(async move {
            self.connection.commands.clone().del(&self.name).await?;
            Ok(())
        })
    }
}
