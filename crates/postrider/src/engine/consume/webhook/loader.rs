//! Loads endpoints for deliveries, with one query for all concurrent requests.
//!
//! Every result is read after its request was made, so no delivery goes to an endpoint that was
//! already disabled, deleted or moved.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::oneshot;

use crate::Error;
use crate::store::Store;
use crate::webhook::{Loaded, Webhooks};

/// The result of looking up an endpoint.
#[derive(Debug, Clone)]
pub(crate) enum Lookup {
    /// The endpoint can be called.
    Ready(Arc<Loaded>),
    /// The endpoint's secret or headers cannot be decrypted.
    Closed(Arc<Error>),
    /// The endpoint was deleted.
    Gone,
}

/// A lookup result or the database's error.
type LookupReply = Result<Lookup, Arc<Error>>;

/// The pending requests.
#[derive(Default)]
struct PendingLookups {
    waiting: HashMap<i64, Vec<oneshot::Sender<LookupReply>>>,
    has_task: bool,
}

/// Reads endpoints.
pub(crate) struct Loader {
    store: Store,
    webhooks: Webhooks,
    requests: Mutex<PendingLookups>,
}

impl Loader {
    pub(crate) fn new(store: Store, webhooks: Webhooks) -> Arc<Self> {
        Arc::new(Self { store, webhooks, requests: Mutex::default() })
    }

    /// Loads the current state of an endpoint.
    pub(crate) async fn load(self: &Arc<Self>, id: i64) -> LookupReply {
        let (sender, reply) = oneshot::channel();
        let is_first = {
            let mut requests = self.requests.lock().unwrap_or_else(PoisonError::into_inner);
            requests.waiting.entry(id).or_default().push(sender);
            !std::mem::replace(&mut requests.has_task, true)
        };
        if is_first {
            tokio::spawn(Arc::clone(self).answer());
        }

        let gone = |_| Arc::new(Error::new(crate::ErrorKind::Busy, "the process is stopping"));
        reply.await.map_err(gone)?
    }

    /// Serves requests until none is pending. Requests that arrive during a query share the next.
    async fn answer(self: Arc<Self>) {
        loop {
            // Let deliveries from the same claim join this query.
            tokio::task::yield_now().await;
            let waiting = {
                let mut requests = self.requests.lock().unwrap_or_else(PoisonError::into_inner);
                requests.has_task = !requests.waiting.is_empty();
                std::mem::take(&mut requests.waiting)
            };
            if waiting.is_empty() {
                return;
            }

            let ids: Vec<i64> = waiting.keys().copied().collect();
            let mut found = match self.store.endpoints_to_call(&ids, &self.webhooks).await {
                Ok(found) => found,
                Err(error) => {
                    let error = Arc::new(error);
                    let all = waiting.into_values().flatten();
                    all.for_each(|sender| _ = sender.send(Err(Arc::clone(&error))));
                    continue;
                }
            };

            for (id, senders) in waiting {
                let reply: LookupReply = match found.remove(&id) {
                    None => Ok(Lookup::Gone),
                    Some(Ok(endpoint)) => Ok(Lookup::Ready(Arc::new(endpoint))),
                    Some(Err(error)) => Ok(Lookup::Closed(Arc::new(error))),
                };
                // The requester may have been stopped.
                senders.into_iter().for_each(|sender| _ = sender.send(reply.clone()));
            }
        }
    }
}
