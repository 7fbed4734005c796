//! Receives webhooks: verifies a request, records its event, and counts the outcome.
//!
//! Requests are checked against a cached copy of the sources, yet a change of a source takes effect
//! at once: the statement that records checks the source's revision, and a request is refused only
//! after the copy has been reloaded. Refused requests share those reloads and the writes of their
//! counts, so a flood of them costs the database little.

mod cache;
mod counts;

use std::sync::Arc;
use std::time::Duration;

use postrider_http_client::HeaderMap;

use self::cache::{CachedSource, SourceCache};
use self::counts::RequestCounts;
use super::Admin;
use crate::store::Store;
use crate::webhook::incoming::Arrival;
use crate::webhook::{Reply, RequestBody, RequestOutcome, Webhooks};
use crate::{Error, ErrorKind};

/// How long a refusal waits for a new copy of the sources.
const CONFIRM_WITHIN: Duration = Duration::from_secs(1);
/// How often a request is checked while its source keeps changing.
const ROUNDS_MAX: usize = 3;
/// A larger body is verified and parsed on a thread of its own, so that it delays no other task.
const INLINE_BYTES_MAX: usize = 256 << 10;
/// After a larger body, idle database connections are closed, because their buffers never shrink.
const KEPT_BYTES_MAX: usize = 2 << 20;

/// Why a listener has no body to hand over.
#[derive(Debug, Clone, Copy)]
pub enum Unread {
    /// It was interrupted or too slow.
    Incomplete,
    /// It is compressed in an unknown way.
    UnsupportedEncoding,
    /// The listener failed to keep it.
    Lost,
}

/// Receives the webhooks of one listener.
pub struct Incoming {
    store: Store,
    cache: Arc<SourceCache>,
    counts: Arc<RequestCounts>,
}

impl Incoming {
    /// Creates a receiver. It reads the sources at the first request.
    #[must_use]
    pub fn new(admin: &Admin, webhooks: &Webhooks) -> Self {
        let store = admin.store.clone();
        let cache = SourceCache::new(store.clone(), webhooks.clone());
        Self { cache, counts: RequestCounts::new(store.clone()), store }
    }

    /// Returns the limit for a body that has at least `length` bytes, as sent or decompressed.
    ///
    /// # Errors
    /// The reply, if there is no such source or the body is too long.
    pub async fn body_limit(
        &self,
        name: &str,
        headers: &HeaderMap,
        length: usize,
    ) -> Result<usize, Reply> {
        let source = self.source(name).await?;
        if let Ok(limit) = source.body_limit(headers, length) {
            return Ok(limit);
        }

        // The limit may have been raised, so the request is checked against a reloaded copy.
        self.has_changed(&source).await;
        let limit = self.source(name).await?.body_limit(headers, length);
        limit.map_err(|reply| self.counted(name, reply))
    }

    /// Refuses a request to a source that exists, without its body.
    pub fn unread(&self, name: &str, headers: &HeaderMap, why: Unread) -> Reply {
        let reply = match why {
            Unread::Incomplete => {
                RequestOutcome::Incomplete.with("the body was interrupted or too slow")
            }
            Unread::UnsupportedEncoding => {
                let unsigned = self.cache.get(name).and_then(|source| source.unsigned(headers));
                let reason = "the `Content-Encoding` is neither `gzip` nor `deflate`";
                unsigned.unwrap_or_else(|| RequestOutcome::UnsupportedEncoding.with(reason))
            }
            Unread::Lost => unavailable(),
        };
        self.counted(name, reply)
    }

    /// Handles a request. It succeeds only after its event has been committed.
    pub async fn receive(&self, name: &str, headers: &HeaderMap, body: &RequestBody) -> Reply {
        for _ in 0..ROUNDS_MAX {
            let source = match self.source(name).await {
                Ok(source) => source,
                Err(reply) => return reply,
            };
            match read(&source, headers, body).await {
                Ok(arrival) => match self.record(&source, arrival).await {
                    Some(reply) => return self.counted(name, reply),
                    None => _ = self.cache.reload().await,
                },
                Err(reply) if !self.has_changed(&source).await => return self.counted(name, reply),
                Err(_) => {}
            }
        }
        self.counted(name, unavailable())
    }

    async fn source(&self, name: &str) -> Result<Arc<CachedSource>, Reply> {
        if self.cache.get(name).is_none() && !self.cache.reload().await {
            return Err(unavailable());
        }
        self.cache
            .get(name)
            .ok_or_else(|| RequestOutcome::UnknownSource.with("there is no such source"))
    }

    /// Reloads the sources, and returns whether `source` has been changed or deleted.
    async fn has_changed(&self, source: &Arc<CachedSource>) -> bool {
        _ = tokio::time::timeout(CONFIRM_WITHIN, self.cache.reload()).await;
        self.cache.get(&source.stored.name).is_none_or(|now| !Arc::ptr_eq(&now, source))
    }

    /// Records the event of a verified request. Returns `None` if the source has changed.
    async fn record(&self, source: &CachedSource, mut arrival: Arrival) -> Option<Reply> {
        loop {
            let recorded = self.store.record_incoming(&source.stored, &arrival).await;
            if arrival.body.len() > KEPT_BYTES_MAX {
                self.store.close_idle();
            }

            let error = match recorded {
                Ok(outcome) => return outcome.map(|outcome| outcome.with("")),
                Err(error) => error,
            };

            // `jsonb` cannot store huge numbers or deep nesting, and may print far longer than the
            // body was. After such an error, the event is recorded with only the body's bytes.
            let is_about_json = error.sqlstate().is_some_and(|code| {
                code.starts_with("22") || code.starts_with("54") || code == "PR003"
            });
            if !is_about_json || arrival.data.take().is_none() {
                return Some(refusal(&source.stored.name, &error));
            }
        }
    }

    fn counted(&self, name: &str, reply: Reply) -> Reply {
        self.counts.add(name, &reply);
        reply
    }
}

/// Verifies and parses a request.
async fn read(
    source: &Arc<CachedSource>,
    headers: &HeaderMap,
    body: &RequestBody,
) -> Result<Arrival, Reply> {
    if body.size() <= INLINE_BYTES_MAX {
        return source.read(headers, body);
    }

    let source = Arc::clone(source);
    let headers = headers.clone();
    let body = body.clone();
    let read = tokio::task::spawn_blocking(move || source.read(&headers, &body));
    read.await.unwrap_or_else(|_| Err(unavailable()))
}

fn refusal(source: &str, error: &Error) -> Reply {
    match error.kind() {
        ErrorKind::Backpressure => RequestOutcome::Backpressure.with("a backlog is at its limit"),
        _ if error.sqlstate() == Some("PR002") => RequestOutcome::Invalid.with(error.to_string()),
        _ => {
            crate::log_rarely!(
                error, cause = format!("{source} {error}"),
                source, %error, "an incoming webhook could not be recorded"
            );
            unavailable()
        }
    }
}

fn unavailable() -> Reply {
    RequestOutcome::Unavailable.with("the event could not be recorded; see the server's log")
}
