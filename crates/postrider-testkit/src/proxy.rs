//! A TCP proxy that injects network faults: resets, stalls and latency.
//!
//! Bytes are never dropped from the middle of a connection. Data held back during a stall arrives
//! after [`Proxy::restore`], as it would with TCP retransmission.

use crate::{url, wait_until};
use postrider_harness::{Conditions, Direction, Message, Tap, Upstream};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::sync::{Semaphore, watch};

/// A TCP proxy that fails on demand, to test how a program handles network faults.
///
/// It listens on a free port of 127.0.0.1 and forwards to its target. Dropping it resets all
/// connections.
///
/// ```no_run
/// use postrider_testkit::{Proxy, TestDatabase};
///
/// # async fn example() {
/// let database = TestDatabase::create().await;
/// let proxy = Proxy::to_database(&database.url()).await;
/// let url = proxy.url_through(&database.url());
/// // … start the program on `url` …
/// proxy.blackhole(); // the database falls silent
/// proxy.cut(); // and now it is gone
/// proxy.restore();
/// # }
/// ```
#[derive(Debug)]
pub struct Proxy {
    proxy: postrider_harness::Proxy,
    /// The response size in bytes above which the link stalls.
    response_max: Arc<AtomicUsize>,
    /// How many connections wait for a slot of [`Proxy::as_session_pooler`].
    holding: Arc<AtomicUsize>,
}

impl Proxy {
    /// Starts a proxy to `target`, an address such as "127.0.0.1:5432". Its tasks run on the
    /// current tokio runtime until the proxy is dropped.
    ///
    /// # Panics
    ///
    /// When there is no free port on 127.0.0.1.
    pub async fn to(target: impl Into<String>) -> Self {
        let response_max = Arc::new(AtomicUsize::new(usize::MAX));
        let limit = Arc::clone(&response_max);
        let tap = move |link: &_| Some(stall_in_long_response(link, Arc::clone(&limit)));

        let proxy = postrider_harness::Proxy::start(Upstream::Tcp(target.into()), tap);
        Self {
            proxy: proxy.expect("127.0.0.1 has a free port"),
            response_max,
            holding: Arc::default(),
        }
    }

    /// Starts a proxy that acts as a pooler in session mode: it accepts every login, but holds a
    /// connection's first statement until one of its `slots` is free.
    ///
    /// # Panics
    ///
    /// When `url` is not a URL, or there is no free port on 127.0.0.1.
    pub async fn as_session_pooler(url: &str, slots: usize) -> Self {
        let slots = Arc::new(Semaphore::new(slots));
        let holding = Arc::<AtomicUsize>::default();
        let count = Arc::clone(&holding);
        let tap = move |_: &_| Some(hold_first_statement(Arc::clone(&slots), Arc::clone(&count)));

        let server = Upstream::Tcp(url::address_of(url));
        let proxy = postrider_harness::Proxy::start(server, tap);
        let proxy = proxy.expect("127.0.0.1 has a free port");
        Self { proxy, response_max: Arc::default(), holding }
    }

    /// Waits until at least `connections` wait for a slot. Some may have been closed meanwhile.
    pub async fn wait_holding(&self, connections: usize) {
        wait_until("the pooler holds connections", Duration::from_secs(120), async || {
            let holding = self.holding.load(Ordering::Relaxed);
            (holding >= connections).then_some(()).ok_or(format!("it holds {holding}"))
        })
        .await;
    }

    /// Starts a proxy to the server in a PostgreSQL URL.
    ///
    /// # Panics
    ///
    /// When `url` is not a URL, or there is no free port on 127.0.0.1.
    pub async fn to_database(url: &str) -> Self {
        Self::to(url::address_of(url)).await
    }

    /// Where the proxy listens.
    pub fn address(&self) -> SocketAddr {
        self.proxy.address()
    }

    /// Rewrites a PostgreSQL URL to connect through the proxy.
    ///
    /// # Panics
    ///
    /// When `url` is not a URL.
    pub fn url_through(&self, url: &str) -> String {
        url::with_address(url, &self.address().to_string())
    }

    /// The total number of connections accepted. An increase shows that a program has abandoned a
    /// stalled connection and opened another.
    pub fn accepted(&self) -> u64 {
        self.proxy.accepted()
    }

    /// Resets all existing and new connections until [`Self::restore`].
    pub fn cut(&self) {
        self.proxy.change(|link| {
            link.resets = true;
            link.silences = 0;
            link.cuts += 1;
        });
    }

    /// Stalls traffic in both directions, without closing connections, until [`Self::restore`]. New
    /// connections are accepted but receive nothing.
    pub fn blackhole(&self) {
        self.proxy.change(|link| {
            link.resets = false;
            link.silences = 1;
        });
    }

    /// Triggers [`Self::blackhole`] partway through the first response longer than `bytes`. This
    /// simulates a host or process that stops while reading.
    pub fn blackhole_in_answer(&self, bytes: usize) {
        self.response_max.store(bytes, Ordering::Relaxed);
    }

    /// Whether the proxy is blackholing traffic.
    pub fn is_silent(&self) -> bool {
        let link = self.proxy.conditions();
        link.silences > 0 && !link.resets
    }

    /// Adds `delay` in each direction, so a round trip is delayed twice. Zero removes the delay.
    pub fn slow(&self, delay: Duration) {
        self.proxy.change(|link| link.delay = delay);
    }

    /// Stalls existing connections and resets new ones until [`Self::restore`]. This simulates a
    /// dead host behind a router that knows it is down.
    pub fn strand(&self) {
        self.proxy.change(|link| {
            link.resets = true;
            link.silences = 1;
        });
    }

    /// Resumes forwarding. Connections stalled by [`Self::blackhole`] continue where they stopped.
    pub fn restore(&self) {
        self.response_max.store(usize::MAX, Ordering::Relaxed);
        self.proxy.change(|link| {
            link.resets = false;
            link.silences = 0;
        });
    }
}

/// Holds the first statement until it gets a slot, which the connection keeps until it closes.
fn hold_first_statement(slots: Arc<Semaphore>, holding: Arc<AtomicUsize>) -> Tap {
    let slot = Arc::new(OnceLock::new());
    Box::new(move |direction, bytes| {
        let is_statement = direction == Direction::Request && matches!(bytes[0], b'Q' | b'P');
        if !is_statement || slot.get().is_some() {
            return Some(Message { length: bytes.len(), hold: None });
        }

        let slots = Arc::clone(&slots);
        let holding = Arc::clone(&holding);
        let slot = Arc::clone(&slot);
        let until_free = async move {
            holding.fetch_add(1, Ordering::Relaxed);
            let _ = slot.set(slots.acquire_owned().await);
            holding.fetch_sub(1, Ordering::Relaxed);
        };
        Some(Message { length: bytes.len(), hold: Some((0, Box::pin(until_free))) })
    })
}

/// Silences the link once a response is longer than `limit`.
fn stall_in_long_response(link: &watch::Sender<Conditions>, limit: Arc<AtomicUsize>) -> Tap {
    let link = link.clone();
    let mut response = 0;
    Box::new(move |direction, bytes| {
        response = if direction == Direction::Response { response + bytes.len() } else { 0 };
        if response > limit.load(Ordering::Relaxed) {
            link.send_modify(|link| link.silences = 1);
        }
        Some(Message { length: bytes.len(), hold: None })
    })
}
