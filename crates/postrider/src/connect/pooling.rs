//! Finding out whether a pooler shares server processes between connections.
//!
//! How it fails: the database's error, or a server that does not answer in time. Invariant: the
//! answer does not depend on who else is connected. A connection whose server process changes, or
//! is that of another one too, is pooled; one that hears a notification while it asks for nothing
//! has a process of its own; and one that is neither seen to change nor hears anything is taken for
//! pooled, since then it could not be woken either.

use std::time::Duration;

use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio_postgres::Client;

use super::only_text;
use crate::{Database, Error};

/// How long to wait for a notification, each time longer. It takes milliseconds where it comes.
const WAITS_MS: [u64; 6] = [100, 200, 500, 1_000, 2_000, 4_000];
/// How soon the end of a connection is noticed.
const HUNG_UP_WITHIN: Duration = Duration::from_secs(1);

/// What connections share.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Pooling {
    /// Each connection keeps its server process.
    Session,
    /// Each transaction gets one of some server processes: a connection can neither listen nor keep
    /// locks or prepared statements.
    Transaction,
    /// Each statement does, and there are no transactions.
    Statement,
}

impl Database {
    /// Looks what connections share; `other` is one that is open already.
    pub(crate) async fn pooling(&self, other: &Client) -> Result<Pooling, Error> {
        let (tell, heard) = mpsc::unbounded_channel();
        let connect = self.connect_with(move |_| {
            // Nobody waits any more once the answer is known.
            let _ = tell.send(());
        });
        let (client, driver) = connect.await?;
        let mut ear = Ear { client, driver: tokio::spawn(driver), heard };
        let pooling = self.look(&mut ear, other).await;
        ear.driver.abort();
        pooling
    }

    async fn look(&self, ear: &mut Ear, other: &Client) -> Result<Pooling, Error> {
        for wait_ms in WAITS_MS {
            let first = self.process(&ear.client).await?;
            if self.process(other).await? == first || self.process(&ear.client).await? != first {
                return Ok(self.kind_of_pooler(ear).await);
            }
            match self.in_time(ear.call(other)).await {
                Ok(()) => {}
                // A standby, or a server whose notifications pile up: there is only the look.
                Err(error) if error.sqlstate().is_some() => return Ok(Pooling::Session),
                Err(error) => return Err(error),
            }
            // Nothing is asked meanwhile, so a pooler has nobody to pass a notification on to.
            let wait = Duration::from_millis(wait_ms);
            if let Ok(Some(())) = tokio::time::timeout(wait, ear.heard.recv()).await {
                return Ok(Pooling::Session);
            }
        }
        Ok(Pooling::Transaction)
    }

    /// Which server process answers.
    async fn process(&self, client: &Client) -> Result<Option<String>, Error> {
        self.in_time(only_text(client, include_str!("../../sql/session/process.sql"))).await
    }

    /// A pooler in statement mode refuses a transaction and hangs up; which of the two is noticed
    /// first is chance.
    async fn kind_of_pooler(&self, ear: &mut Ear) -> Pooling {
        let client = &ear.client;
        let begun = async {
            client.batch_execute("start transaction read only").await?;
            Ok(client.batch_execute("commit").await?)
        };
        match self.in_time(begun).await {
            Err(error) if error.to_string().contains("statement pooling") => Pooling::Statement,
            Err(_) if tokio::time::timeout(HUNG_UP_WITHIN, &mut ear.driver).await.is_ok() => {
                Pooling::Statement
            }
            _ => Pooling::Transaction,
        }
    }
}

/// A connection that listens.
struct Ear {
    client: Client,
    driver: JoinHandle<()>,
    heard: mpsc::UnboundedReceiver<()>,
}

impl Ear {
    /// Has `other` say what this listens for.
    async fn call(&mut self, other: &Client) -> Result<(), Error> {
        self.client.batch_execute(include_str!("../../sql/session/probe_listen.sql")).await?;
        // What was heard up to here may have come with an answer.
        while self.heard.try_recv().is_ok() {}
        Ok(other.batch_execute(include_str!("../../sql/session/probe_notify.sql")).await?)
    }
}
