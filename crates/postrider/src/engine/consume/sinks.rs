//! Keeps one consumer open for each live subscription whose kind of sink the process serves.
//!
//! Consumers follow the stored settings: every change increments the routing version, which is
//! checked when a change is notified and at least once per poll interval. If a sink cannot be
//! opened, because its settings are invalid or a file is missing, its jobs wait and each new
//! attempt to open it logs a warning.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::{Invalid, Settings, SinkKind, SinkType, Subscription, Uuid};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::consumer::Consumer;
use super::serial::{Intake, Serial};
use super::sink::Broker;
use super::sql::Caller;
use super::supervisor::Supervision;
use crate::Error;
use crate::engine::claim::{Queues, Takers};
use crate::store::Store;

/// The retry delay for a sink that failed to open. A missing file may have appeared by then.
const OPEN_AGAIN: Duration = Duration::from_secs(30);

/// The sinks of one session.
pub(crate) struct Sinks {
    store: Store,
    session: (Uuid, Supervision),
    types: Vec<SinkType>,
    /// The connections that SQL functions may hold at once: those that the pool check left spare.
    connections: Arc<Semaphore>,
    /// By subscription, each with what opened it.
    open: HashMap<i32, (SinkKind, Settings, Serial)>,
    /// The handlers of subscriptions that have since been given a sink, which may be undone.
    displaced: Takers,
    /// The routing version that `open` reflects, and when to retry the sinks that failed to open.
    version: Option<(i64, Option<Instant>)>,
    checked_at: Option<Instant>,
}

impl Sinks {
    pub(crate) fn new(
        store: Store,
        session: (Uuid, Supervision),
        types: Vec<SinkType>,
        connections: usize,
    ) -> Self {
        let connections = Arc::new(Semaphore::new(connections));
        let open = HashMap::new();
        Self {
            store,
            session,
            types,
            connections,
            open,
            displaced: Takers::new(),
            version: None,
            checked_at: None,
        }
    }

    /// Brings `takers` up to date, unless that was done within `every`. Each sink takes its slots
    /// from one of `queues`. Returns whether the subscriptions were read anew.
    pub(crate) async fn follow(
        &mut self,
        takers: &mut Takers,
        queues: &mut Queues,
        every: Duration,
    ) -> Result<bool, Error> {
        if self.types.is_empty() || self.checked_at.is_some_and(|at| at.elapsed() < every) {
            return Ok(false);
        }
        // Read the version first, so that a concurrent change triggers another round.
        let version = self.store.routing_version().await?;
        let is_current = self.version.is_some_and(|(known, again_at)| {
            known == version && again_at.is_none_or(|at| at > Instant::now())
        });
        if !is_current {
            let is_all_open = self.reload(takers, queues).await?;
            self.version = Some((version, (!is_all_open).then(|| Instant::now() + OPEN_AGAIN)));
        }
        self.checked_at = Some(Instant::now());
        Ok(!is_current)
    }

    /// Opens, closes and replaces sinks to match the subscriptions. Returns whether all opened.
    async fn reload(&mut self, takers: &mut Takers, queues: &mut Queues) -> Result<bool, Error> {
        let stored = self.store.subscriptions().await?;
        let mut before = std::mem::take(&mut self.open);
        let mut is_all_open = true;
        takers.retain(|id, _| !before.contains_key(id));
        takers.append(&mut self.displaced);
        for (id, declared) in stored.into_iter().map(|stored| (stored.id, stored.declared)) {
            let Some(of) = self.types.iter().find(|of| of.kind == declared.sink) else { continue };
            let queue = queues.of(&declared.policy.queue);
            let serial = match before.remove(&id) {
                Some((kind, settings, mut serial))
                    if kind == of.kind && settings == declared.settings =>
                {
                    serial.move_to(queue);
                    serial
                }
                _ => match self.consumer(of, &declared) {
                    Ok(consumer) => {
                        Serial::start(&declared.name, consumer, queue, self.session.1.clone())
                    }
                    Err(error) => {
                        let subscription = declared.name;
                        tracing::warn!(subscription, %error, "cannot open the sink; jobs wait");
                        is_all_open = false;
                        continue;
                    }
                },
            };
            let handler = takers.insert(id, Arc::new(serial.clone()));
            self.displaced.extend(handler.map(|handler| (id, handler)));
            self.open.insert(id, (of.kind, declared.settings, serial));
        }
        if self.types.iter().any(|of| matches!(of.kind, SinkKind::Custom(_))) {
            let open: Vec<i32> = self.open.keys().copied().collect();
            self.store.register_sinks(self.session.0, &open, &[]).await?;
        }
        Ok(is_all_open)
    }

    fn consumer(
        &self,
        of: &SinkType,
        declared: &Subscription,
    ) -> Result<(Arc<dyn Consumer>, Intake), Invalid> {
        let sink = of.open(&declared.settings)?;
        let claim = of.batch_max;
        Ok(match sink.function().cloned() {
            Some(function) => {
                let intake = Intake { claim, attempt: 1, permits: Some(self.connections.clone()) };
                (Arc::new(Caller::new(function, self.store.clone())), intake)
            }
            None => {
                let intake = Intake { claim, attempt: claim, permits: None };
                (Arc::new(Broker { sink, settings: declared.settings.clone() }), intake)
            }
        })
    }
}
