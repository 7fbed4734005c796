//! Keeps one consumer open for each live subscription whose kind of sink the process serves.
//!
//! Consumers track the stored settings: every change increments the routing version, which is
//! checked when a notification or the poll reports a change. If a sink cannot be opened, because
//! its settings are invalid or a file is missing, its jobs wait and each new attempt to open it
//! logs a warning. The session then does not count as handling that subscription.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use postrider_core::{Invalid, Settings, SinkKind, SinkType, Subscription, Uuid};
use tokio::sync::Semaphore;
use tokio::time::Instant;

use super::caller::{Caller, SerialLimits};
use super::consumer::Consumer;
use super::serial::SerialDispatcher;
use super::sink::SinkConsumer;
use super::sql::SqlConsumer;
use super::stream::Owner;
use super::supervisor::SupervisorContext;
use crate::Error;
use crate::engine::claim::{Dispatchers, Queues};
use crate::store::Store;

/// The retry delay for a sink that failed to open. A missing file may have appeared by then.
const OPEN_AGAIN: Duration = Duration::from_secs(30);

/// The sinks of one session.
pub(crate) struct Sinks {
    store: Store,
    session: Uuid,
    context: SupervisorContext,
    owner: Arc<Owner>,
    types: Vec<SinkType>,
    /// The connections that SQL functions may hold at once: those that the pool check left spare.
    connections: Arc<Semaphore>,
    /// By subscription.
    open: HashMap<i32, OpenSink>,
    /// The subscriptions whose sinks failed to open, as the session's row has them.
    unopened: Vec<i32>,
    /// The handlers of subscriptions that have since been given a sink, which may be undone.
    displaced: Dispatchers,
    /// The routing version that `open` reflects.
    version: Option<i64>,
    /// When to retry the sinks that failed to open.
    retry_at: Option<Instant>,
    checked_at: Option<Instant>,
}

/// A subscription's sink, with the kind and settings that opened it.
struct OpenSink {
    kind: SinkKind,
    settings: Settings,
    tenant: Option<String>,
    caller: Arc<Caller>,
    /// `None` for a stream.
    dispatcher: Option<SerialDispatcher>,
}

impl OpenSink {
    /// Returns whether the subscription is still as it was when this sink was opened for it.
    fn suits(&self, declared: &Subscription) -> bool {
        self.kind == declared.sink
            && self.settings == declared.settings
            && self.tenant == declared.tenant
            && self.dispatcher.is_none() == declared.is_pipelined()
    }
}

impl Sinks {
    pub(crate) fn new(
        store: Store,
        session: Uuid,
        context: SupervisorContext,
        owner: Arc<Owner>,
        types: Vec<SinkType>,
        connections: usize,
    ) -> Self {
        Self {
            store,
            session,
            context,
            owner,
            types,
            connections: Arc::new(Semaphore::new(connections)),
            open: HashMap::new(),
            unopened: Vec::new(),
            displaced: Dispatchers::new(),
            version: None,
            retry_at: None,
            checked_at: None,
        }
    }

    /// The time until the sinks that failed to open are tried again.
    pub(crate) fn until_retry(&self) -> Duration {
        self.retry_at.map_or(Duration::MAX, |at| at.saturating_duration_since(Instant::now()))
    }

    /// Brings `dispatchers` up to date, unless that was done within `every`. Each sink takes its
    /// slots from one of `queues`. Returns whether the subscriptions were read anew.
    pub(crate) async fn refresh(
        &mut self,
        dispatchers: &mut Dispatchers,
        queues: &mut Queues,
        every: Duration,
    ) -> Result<bool, Error> {
        // A stream takes slots of its queue only while this session owns it.
        if self.owner.take_new_owners() {
            self.retry_at = Some(Instant::now());
        }

        let must_retry = self.until_retry().is_zero();
        let is_recent = self.checked_at.is_some_and(|at| at.elapsed() < every);
        if self.types.is_empty() || is_recent && !must_retry {
            return Ok(false);
        }
        self.checked_at = None;

        // Read the routing version first, so that a concurrent change triggers another round.
        let version = self.store.routing_version().await?;
        let is_current = self.version == Some(version) && !must_retry;
        if !is_current {
            self.reload(dispatchers, queues).await?;
            self.version = Some(version);
            self.retry_at = (!self.unopened.is_empty()).then(|| Instant::now() + OPEN_AGAIN);
        }

        self.checked_at = Some(Instant::now());
        Ok(!is_current)
    }

    /// Opens, closes and replaces sinks to match the subscriptions.
    async fn reload(
        &mut self,
        dispatchers: &mut Dispatchers,
        queues: &mut Queues,
    ) -> Result<(), Error> {
        let stored = self.store.subscriptions().await?;

        let mut open_before = std::mem::take(&mut self.open);
        dispatchers.retain(|id, _| !open_before.contains_key(id));
        dispatchers.append(&mut self.displaced);

        let mut unopened = Vec::new();
        for (id, declared) in stored.into_iter().map(|stored| (stored.id, stored.declared)) {
            let sink_type = self.types.iter().find(|sink_type| sink_type.kind == declared.sink);
            let Some(sink_type) = sink_type else { continue };

            let kept = open_before.remove(&id).filter(|sink| sink.suits(&declared));
            let mut sink = match kept.map_or_else(|| self.open_sink(sink_type, &declared), Ok) {
                Ok(sink) => sink,
                Err(error) => {
                    let subscription = declared.name;
                    crate::log_rarely!(
                        warn, cause = format!("{subscription} {error}"),
                        subscription, %error, "cannot open the sink; jobs wait"
                    );
                    unopened.push(id);
                    continue;
                }
            };

            let caller = Arc::clone(&sink.caller);
            let mut queue = || queues.of(&declared.policy.queue);
            let handler = if declared.is_pipelined() {
                self.owner.serve(id, caller, queue);
                dispatchers.remove(&id)
            } else {
                let dispatcher =
                    sink.dispatcher.get_or_insert_with(|| SerialDispatcher::start(caller, queue()));
                dispatcher.move_to(queue());
                dispatchers.insert(id, Arc::new(dispatcher.clone()))
            };
            self.displaced.extend(handler.map(|handler| (id, handler)));
            self.open.insert(id, sink);
        }
        self.owner
            .close_others(|id| self.open.get(&id).is_some_and(|sink| sink.dispatcher.is_none()));

        if self.types.iter().any(|sink_type| matches!(sink_type.kind, SinkKind::Custom(_))) {
            let open: Vec<i32> = self.open.keys().copied().collect();
            self.store.register_sinks(self.session, &open, &[]).await?;
        }
        if unopened != self.unopened {
            self.store.note_unopened_sinks(self.session, &unopened).await?;
            self.unopened = unopened;
        }
        Ok(())
    }

    /// Opens a subscription's sink.
    fn open_sink(
        &self,
        sink_type: &SinkType,
        declared: &Subscription,
    ) -> Result<OpenSink, Invalid> {
        let sink = sink_type.open(&declared.settings)?;
        let per_claim = sink_type.batch_max;

        let mut limits = SerialLimits { per_claim, per_call: per_claim, permits: None };
        let consumer: Arc<dyn Consumer> = match sink.function().cloned() {
            Some(function) => {
                limits.per_call = 1;
                limits.permits = Some(Arc::clone(&self.connections));
                Arc::new(SqlConsumer::new(function, self.store.clone()))
            }
            None => Arc::new(SinkConsumer {
                sink,
                settings: declared.settings.clone(),
                has_tenant: declared.tenant.is_some(),
            }),
        };

        Ok(OpenSink {
            kind: sink_type.kind,
            settings: declared.settings.clone(),
            tenant: declared.tenant.clone(),
            caller: Caller::new(&declared.name, consumer, limits, self.context.clone()),
            dispatcher: None,
        })
    }
}
