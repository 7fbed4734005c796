//! Detects whether a pooler shares backends between connections.
//!
//! The result does not depend on other clients. A connection is pooled if its backend changes or
//! also serves another connection. It has a dedicated backend if it receives a notification while
//! idle. If neither is observed, it is treated as pooled, because it could not be woken anyway.

use std::time::Duration;

use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio_postgres::Client;

use super::only_text;
use crate::{Database, Error};

/// Increasing timeouts for the probe notification, which normally arrives within milliseconds.
const WAITS_MS: [u64; 6] = [100, 200, 500, 1_000, 2_000, 4_000];
/// How long it may take to notice that a connection has closed.
const HUNG_UP_WITHIN: Duration = Duration::from_secs(1);

/// How connections share server processes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pooling {
    /// Each connection keeps its server process.
    Session,
    /// Each transaction may get a different server process, so a connection cannot listen or keep
    /// locks or prepared statements.
    Transaction,
    /// Each statement may get a different server process, and transactions are not allowed.
    Statement,
}

impl Database {
    /// Detects the pooling mode. `other` is a connection that is already open.
    pub(crate) async fn pooling(&self, other: &Client) -> Result<Pooling, Error> {
        let (sender, notifications) = mpsc::unbounded_channel();
        let connect = || {
            let sender = sender.clone();
            self.connect_with(move |_| {
                // The receiver is gone once the result is known.
                let _ = sender.send(());
            })
        };
        let (client, driver) = self.when_free(connect).await?;
        drop(sender);
        let mut listener = Listener { client, driver: tokio::spawn(driver), notifications };

        let pooling = self.detect(&mut listener, other).await;
        listener.driver.abort();
        pooling
    }

    async fn detect(&self, listener: &mut Listener, other: &Client) -> Result<Pooling, Error> {
        for wait_ms in WAITS_MS {
            let first = self.process(&listener.client).await?;
            if self.process(other).await? == first || self.process(&listener.client).await? != first
            {
                return Ok(self.kind_of_pooler(listener).await);
            }

            match self.in_time(listener.probe(other)).await {
                Ok(()) => {}
                // On a standby, or with a full notification queue, only backend ids can be
                // compared.
                Err(error) if error.sqlstate().is_some() => return Ok(Pooling::Session),
                Err(error) => return Err(error),
            }

            // The connection is idle, so a pooler has no client to forward the notification to.
            let wait = Duration::from_millis(wait_ms);
            if let Ok(Some(())) = tokio::time::timeout(wait, listener.notifications.recv()).await {
                return Ok(Pooling::Session);
            }
        }
        Ok(Pooling::Transaction)
    }

    /// Identifies the connection's current server process.
    async fn process(&self, client: &Client) -> Result<Option<String>, Error> {
        self.in_time(only_text(client, include_str!("../../sql/session/process.sql"))).await
    }

    /// Tells a pooler's statement mode from its transaction mode. In statement mode it rejects a
    /// transaction and disconnects; either may be noticed first.
    async fn kind_of_pooler(&self, listener: &mut Listener) -> Pooling {
        let client = &listener.client;
        let begun = async {
            client.batch_execute("start transaction read only").await?;
            Ok(client.batch_execute("commit").await?)
        };
        match self.in_time(begun).await {
            Err(error) if error.to_string().contains("statement pooling") => Pooling::Statement,
            Err(_) if tokio::time::timeout(HUNG_UP_WITHIN, &mut listener.driver).await.is_ok() => {
                Pooling::Statement
            }
            _ => Pooling::Transaction,
        }
    }
}

/// A connection that listens.
struct Listener {
    client: Client,
    driver: JoinHandle<()>,
    notifications: mpsc::UnboundedReceiver<()>,
}

impl Listener {
    /// Sends the probe notification from `other`.
    async fn probe(&mut self, other: &Client) -> Result<(), Error> {
        self.client.batch_execute(include_str!("../../sql/session/probe_listen.sql")).await?;
        // Earlier notifications may have arrived along with a query response.
        while self.notifications.try_recv().is_ok() {}
        Ok(other.batch_execute(include_str!("../../sql/session/probe_notify.sql")).await?)
    }
}
