//! Reads endpoints for the deliveries that need them, many with one question.
//!
//! How it fails: as the database does. Invariant: what a delivery gets was read after it asked, so
//! nothing is sent to an endpoint that was disabled, deleted or moved before.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};

use tokio::sync::oneshot;

use crate::Error;
use crate::store::Store;
use crate::webhook::{Loaded, Webhooks};

/// What is known of an endpoint.
#[derive(Debug, Clone)]
pub(crate) enum Known {
    /// It can be called.
    Ready(Arc<Loaded>),
    /// It cannot: its secret or its headers do not open, for this reason.
    Closed(Arc<Error>),
    /// There is none any more.
    Gone,
}

/// What is told to who asked, or why the database did not answer.
type Told = Result<Known, Arc<Error>>;

/// Those who wait for an answer.
#[derive(Default)]
struct Asked {
    waiting: HashMap<i64, Vec<oneshot::Sender<Told>>>,
    is_at_work: bool,
}

/// Reads endpoints.
pub(crate) struct Loader {
    store: Store,
    webhooks: Webhooks,
    asked: Mutex<Asked>,
}

impl Loader {
    pub(crate) fn new(store: Store, webhooks: Webhooks) -> Arc<Self> {
        Arc::new(Self { store, webhooks, asked: Mutex::default() })
    }

    /// The endpoint as it is now.
    pub(crate) async fn load(self: &Arc<Self>, id: i64) -> Told {
        let (tell, told) = oneshot::channel();
        let is_first = {
            let mut asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
            asked.waiting.entry(id).or_default().push(tell);
            !std::mem::replace(&mut asked.is_at_work, true)
        };
        if is_first {
            tokio::spawn(Arc::clone(self).answer());
        }
        let gone = |_| Arc::new(Error::new(crate::ErrorKind::Busy, "the process is stopping"));
        told.await.map_err(gone)?
    }

    /// Answers until nobody waits. What is asked meanwhile is one question together.
    async fn answer(self: Arc<Self>) {
        loop {
            // Lets those that were claimed together ask together.
            tokio::task::yield_now().await;
            let waiting = {
                let mut asked = self.asked.lock().unwrap_or_else(PoisonError::into_inner);
                asked.is_at_work = !asked.waiting.is_empty();
                std::mem::take(&mut asked.waiting)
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
                    all.for_each(|tell| _ = tell.send(Err(Arc::clone(&error))));
                    continue;
                }
            };
            for (id, tells) in waiting {
                let told: Told = match found.remove(&id) {
                    None => Ok(Known::Gone),
                    Some(Ok(endpoint)) => Ok(Known::Ready(Arc::new(endpoint))),
                    Some(Err(error)) => Ok(Known::Closed(Arc::new(error))),
                };
                // Who asked may have been stopped.
                tells.into_iter().for_each(|tell| _ = tell.send(told.clone()));
            }
        }
    }
}
