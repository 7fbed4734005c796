//! A listener's copy of the sources, with their secrets and their rate limits.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use postrider_http_client::HeaderMap;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::fields::FieldKind;
use crate::store::Store;
use crate::store::source_settings::StoredSource;
use crate::webhook::incoming::{Arrival, Reader};
use crate::webhook::{Reply, RequestBody, RequestOutcome, Webhooks};
use crate::{Error, Rate};

/// The pause after each read of the sources, which limits the reads that refused requests cause.
const PAUSE: Duration = Duration::from_millis(25);
/// How much is read of a request without a signature, which can only be a check of the URL.
const UNSIGNED_BYTES_MAX: usize = 64 << 10;

/// One revision of a source.
pub(super) struct CachedSource {
    pub(super) stored: StoredSource,
    body_bytes_max: usize,
    read_at: Instant,
    /// What requests are checked with, or why this process cannot use the source.
    verifier: Result<Verifier, Error>,
    /// When the token bucket of the rate limit will be full again.
    full_at: Mutex<Instant>,
}

/// The settings of a source that are parsed or decrypted once, and not for each request.
struct Verifier {
    reader: Reader,
    /// The current secret, and then the previous one, if any.
    secrets: Vec<String>,
    rate: Rate,
}

impl Verifier {
    fn new(stored: &StoredSource, webhooks: &Webhooks) -> Result<Self, Error> {
        Ok(Self {
            reader: Reader::new(&stored.values)?,
            secrets: stored.secrets(webhooks.keys()?)?,
            rate: stored.values.typed("rate")?,
        })
    }
}

impl CachedSource {
    fn new(mut stored: StoredSource, webhooks: &Webhooks) -> Self {
        stored.values = stored.values.with_defaults();
        let now = Instant::now();
        let verifier = Verifier::new(&stored, webhooks);
        let body_bytes_max = stored.values.typed("body_bytes_max").unwrap_or(0);
        Self { stored, body_bytes_max, read_at: now, verifier, full_at: Mutex::new(now) }
    }

    /// Returns the refusal of a request that has no signature at all.
    pub(super) fn unsigned(&self, headers: &HeaderMap) -> Option<Reply> {
        self.verifier.as_ref().ok().and_then(|verifier| verifier.reader.unsigned(headers))
    }

    /// Returns the limit for a request's body, or the refusal if `length` is over it.
    pub(super) fn body_limit(&self, headers: &HeaderMap, length: usize) -> Result<usize, Reply> {
        let unsigned = self.unsigned(headers);
        let limit = match unsigned {
            Some(_) => self.body_bytes_max.min(UNSIGNED_BYTES_MAX),
            None => self.body_bytes_max,
        };
        if length <= limit {
            return Ok(limit);
        }

        let reason = format!("the body is over {limit} bytes long; see `body_bytes_max`");
        Err(unsigned.unwrap_or_else(|| RequestOutcome::TooLarge.with(reason)))
    }

    /// Verifies a request, and only then counts it against the rate limit, so that strangers cannot
    /// use up the limit.
    pub(super) fn read(&self, headers: &HeaderMap, body: &RequestBody) -> Result<Arrival, Reply> {
        if body.size() > self.body_bytes_max {
            self.body_limit(headers, body.size())?;
        }

        let Verifier { reader, secrets, rate } = self.verifier.as_ref().map_err(|error| {
            RequestOutcome::Unavailable.with(format!("the server cannot use the source: {error}"))
        })?;

        // The previous secret is valid only until the overlap of its rotation ends.
        let valid = if self.read_at.elapsed() < self.stored.overlap_left { 2 } else { 1 };
        let secrets = Vec::from_iter(secrets.iter().take(valid).map(String::as_str));
        let arrival = reader.read(&secrets, headers, body)?;

        if take_token(&mut lock(&self.full_at), *rate, Instant::now()) {
            return Ok(arrival);
        }

        let rate = FieldKind::Rate.format(self.stored.values.get("rate")).concat();
        Err(RequestOutcome::OverRate.with(format!("the requests are over the rate of {rate}")))
    }
}

/// Takes a token from a bucket that refills evenly, and is stored as the time when it will be full.
fn take_token(full_at: &mut Instant, rate: Rate, now: Instant) -> bool {
    let period = Duration::from_millis(rate.per_ms.unsigned_abs());
    let later = now.max(*full_at) + period / rate.jobs.unsigned_abs().max(1);
    let has_token = later <= now + period;
    if has_token {
        *full_at = later;
    }
    has_token
}

pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[derive(Default)]
struct Reloads {
    /// Tells those who wait for the next read whether it has succeeded.
    next: Option<watch::Sender<bool>>,
    /// Whether a task runs [`SourceCache::read_while_awaited`].
    is_reading: bool,
}

pub(super) struct SourceCache {
    store: Store,
    webhooks: Webhooks,
    sources: Mutex<HashMap<String, Arc<CachedSource>>>,
    reloads: Mutex<Reloads>,
}

impl SourceCache {
    pub(super) fn new(store: Store, webhooks: Webhooks) -> Arc<Self> {
        Arc::new(Self { store, webhooks, sources: Mutex::default(), reloads: Mutex::default() })
    }

    pub(super) fn get(&self, name: &str) -> Option<Arc<CachedSource>> {
        lock(&self.sources).get(name).cloned()
    }

    /// Waits for a read that begins after this call. Returns whether it has succeeded.
    pub(super) async fn reload(self: &Arc<Self>) -> bool {
        let mut next = {
            let mut reloads = lock(&self.reloads);
            if !std::mem::replace(&mut reloads.is_reading, true) {
                tokio::spawn(Arc::clone(self).read_while_awaited());
            }
            reloads.next.get_or_insert_default().subscribe()
        };
        next.changed().await.is_ok() && *next.borrow()
    }

    /// Reads the sources again and again, for as long as somebody waits for the next read.
    async fn read_while_awaited(self: Arc<Self>) {
        let awaited = || {
            let mut reloads = lock(&self.reloads);
            reloads.is_reading = reloads.next.is_some();
            reloads.next.take()
        };

        while let Some(waiting) = awaited() {
            let read = self.store.stored_sources(None).await.map(|all| self.replace(all));
            if let Err(error) = &read {
                crate::log_rarely!(
                    warn, cause = error,
                    %error, "could not read the sources of incoming webhooks"
                );
            }
            waiting.send_replace(read.is_ok());
            tokio::time::sleep(PAUSE).await;
        }
    }

    /// Replaces the copy. An unchanged source keeps its entry, and so the state of its rate limit.
    fn replace(&self, all: Vec<StoredSource>) {
        let entry = |stored: StoredSource| {
            let name = stored.name.clone();
            let unchanged = self.get(&name).filter(|old| old.stored.revision == stored.revision);
            (name, unchanged.unwrap_or_else(|| CachedSource::new(stored, &self.webhooks).into()))
        };
        let sources = all.into_iter().map(entry).collect();
        *lock(&self.sources) = sources;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_allows_one_period_at_once_and_refills_evenly() {
        let start = Instant::now();
        let rate = Rate { jobs: 10, per_ms: 1000 };
        let mut full_at = start;
        for (ms, allowed) in [(0, 10), (300, 3), (60_000, 10)] {
            let now = start + Duration::from_millis(ms);
            assert_eq!((0..50).filter(|_| take_token(&mut full_at, rate, now)).count(), allowed);
        }
    }
}
