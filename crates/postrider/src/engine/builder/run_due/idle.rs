//! Waits until a running engine has no work left.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use crate::Error;
use crate::engine::lifecycle::EngineParts;
use crate::engine::observer::Observer;
use crate::engine::upkeep::waits;
use crate::store::{Outlook, OutlookRequest};

/// The pause between checks is a tenth of the wait so far, within these limits.
const PAUSE_MIN: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The work that a single run waits for.
pub(super) struct Work {
    pub(super) engine: Observer,
    /// The subscriptions and job kinds that the engine has handlers for.
    names: Vec<String>,
    sinks: Vec<&'static str>,
    pub(super) relays: bool,
    /// A test also waits for the jobs that other engines run, and for none that is due soon.
    is_test: bool,
}

impl Work {
    pub(super) fn of(engine: Observer, parts: &EngineParts) -> Self {
        let names = parts.config.declared.iter().map(|own| own.subscription.name.clone()).collect();
        Self { engine, names, sinks: parts.sinks(), relays: parts.relay.is_some(), is_test: false }
    }

    pub(super) fn of_test(engine: Observer, names: Vec<String>, relays: bool) -> Self {
        Self { engine, names, sinks: Vec::new(), relays, is_test: true }
    }

    pub(super) async fn until_idle(&self) -> Result<(), Error> {
        let began = Instant::now();
        let mut last_wake_up = 0;

        while !self.is_idle().await? {
            waits::round(&self.engine.store, &self.engine.signals, &mut last_wake_up).await?;
            sleep((began.elapsed() / 10).clamp(PAUSE_MIN, PAUSE_MAX)).await;
        }
        Ok(())
    }

    async fn is_idle(&self) -> Result<bool, Error> {
        if self.is_test {
            self.engine.store.are_idle(&self.names, self.relays).await
        } else {
            Ok(self.outlook().await?.is_idle)
        }
    }

    pub(super) async fn outlook(&self) -> Result<Outlook, Error> {
        self.engine.store.outlook(self.request()).await
    }

    /// Warns of due work that the single run cannot take, and returns whether there is any.
    pub(super) async fn report_untaken(&self) -> Result<bool, Error> {
        let untaken = self.engine.store.untaken(self.request()).await?;
        if untaken.is_empty() {
            return Ok(false);
        }

        tracing::warn!(
            "this run cannot take some due work: {}. A handler needs its worker, a pull its \
             client, a webhook the master key, and a broker a process that delivers to sinks",
            untaken.join(", "),
        );
        Ok(true)
    }

    fn request(&self) -> OutlookRequest<'_> {
        let session = *self.engine.signals.session.borrow();
        OutlookRequest { session, names: &self.names, sinks: &self.sinks, relays: self.relays }
    }
}
