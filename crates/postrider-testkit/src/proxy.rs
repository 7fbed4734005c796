//! A TCP proxy that injects network faults: resets, stalls and latency.
//!
//! Bytes are never dropped from the middle of a connection. Data held back during a stall arrives
//! after [`Proxy::restore`], as it would with TCP retransmission.

use crate::url;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::Duration;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// The current behaviour of the link.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Mode {
    Forward,
    Silent,
    Stranded,
    Cut,
}

/// The state of the link. Each connection remembers the initial value of `cuts`, so it notices a
/// cut even if the link is restored before it checks.
#[derive(Debug, Clone, Copy)]
struct Link {
    mode: Mode,
    cuts: u64,
    /// The delay added to each chunk.
    delay: Duration,
    /// The response size in bytes above which the link stalls.
    response_max: usize,
}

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
    address: SocketAddr,
    link: Arc<watch::Sender<Link>>,
    accepted: Arc<AtomicU64>,
    acceptor: JoinHandle<()>,
}

impl Proxy {
    /// Starts a proxy to `target`, an address such as "127.0.0.1:5432". Its tasks run on the
    /// current tokio runtime until the proxy is dropped.
    ///
    /// # Panics
    ///
    /// When there is no free port on 127.0.0.1.
    pub async fn to(target: impl Into<String>) -> Self {
        let listener =
            TcpListener::bind(("127.0.0.1", 0)).await.expect("127.0.0.1 has a free port");
        let address = listener.local_addr().expect("a listener has an address");
        let (mode, delay) = (Mode::Forward, Duration::ZERO);
        let link = Link { mode, cuts: 0, delay, response_max: usize::MAX };
        let link = Arc::new(watch::Sender::new(link));
        let accepted = Arc::default();
        let accepting = accept(listener, target.into(), Arc::clone(&link), Arc::clone(&accepted));
        let acceptor = tokio::spawn(accepting);
        Self { address, link, accepted, acceptor }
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
        self.address
    }

    /// Rewrites a PostgreSQL URL to connect through the proxy.
    ///
    /// # Panics
    ///
    /// When `url` is not a URL.
    pub fn url_through(&self, url: &str) -> String {
        url::with_address(url, &self.address.to_string())
    }

    /// The total number of connections accepted. An increase shows that a program has abandoned a
    /// stalled connection and opened another.
    pub fn accepted(&self) -> u64 {
        self.accepted.load(Ordering::Relaxed)
    }

    /// Resets all existing and new connections until [`Self::restore`].
    pub fn cut(&self) {
        self.link.send_modify(|link| (link.mode, link.cuts) = (Mode::Cut, link.cuts + 1));
    }

    /// Stalls traffic in both directions, without closing connections, until [`Self::restore`]. New
    /// connections are accepted but receive nothing.
    pub fn blackhole(&self) {
        self.link.send_modify(|link| link.mode = Mode::Silent);
    }

    /// Triggers [`Self::blackhole`] partway through the first response longer than `bytes`. This
    /// simulates a host or process that stops while reading.
    pub fn blackhole_in_answer(&self, bytes: usize) {
        self.link.send_modify(|link| link.response_max = bytes);
    }

    /// Whether the proxy is blackholing traffic.
    pub fn is_silent(&self) -> bool {
        self.link.borrow().mode == Mode::Silent
    }

    /// Adds `delay` in each direction, so a round trip is delayed twice. Zero removes the delay.
    pub fn slow(&self, delay: Duration) {
        self.link.send_modify(|link| link.delay = delay);
    }

    /// Stalls existing connections and resets new ones until [`Self::restore`]. This simulates a
    /// dead host behind a router that knows it is down.
    pub fn strand(&self) {
        self.link.send_modify(|link| link.mode = Mode::Stranded);
    }

    /// Resumes forwarding. Connections stalled by [`Self::blackhole`] continue where they stopped.
    pub fn restore(&self) {
        self.link.send_modify(|link| (link.mode, link.response_max) = (Mode::Forward, usize::MAX));
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.cut();
        self.acceptor.abort();
    }
}

async fn accept(
    listener: TcpListener,
    target: String,
    link: Arc<watch::Sender<Link>>,
    accepted: Arc<AtomicU64>,
) {
    // An accept error affects only one connection, such as a peer that has already disconnected.
    loop {
        if let Ok((client, _)) = listener.accept().await {
            accepted.fetch_add(1, Ordering::Relaxed);
            tokio::spawn(serve(client, target.clone(), Arc::clone(&link)));
        }
    }
}

/// Serves one connection until either side has closed it or the link is cut.
async fn serve(mut client: TcpStream, target: String, state: Arc<watch::Sender<Link>>) {
    let mut link = state.subscribe();
    let Link { mode, cuts, .. } = *link.borrow_and_update();
    if matches!(mode, Mode::Cut | Mode::Stranded)
        || until_forward(&mut link.clone(), cuts).await.is_err()
    {
        return reset(&client);
    }
    // To the client, a failed connection to the target looks like a cut link.
    let Ok(mut server) = TcpStream::connect(&target).await else {
        return reset(&client);
    };
    let done = {
        let (client_read, client_write) = client.split();
        let (server_read, server_write) = server.split();
        // The bytes received so far in response to the latest request.
        let response_bytes = AtomicUsize::new(0);
        let on_request = |_: usize| response_bytes.store(0, Ordering::Relaxed);
        let on_response = |length: usize| {
            let so_far = response_bytes.fetch_add(length, Ordering::Relaxed) + length;
            state.send_if_modified(|link| {
                let is_over = so_far > link.response_max && link.mode == Mode::Forward;
                if is_over {
                    link.mode = Mode::Silent;
                }
                is_over
            });
        };
        tokio::try_join!(
            pump(client_read, server_write, link.clone(), cuts, on_request),
            pump(server_read, client_write, link, cuts, on_response),
        )
    };
    if done.is_err() {
        reset(&client);
        reset(&server);
    }
}

/// Copies one direction until the stream ends, passing each chunk's length to `on_read` first.
///
/// # Errors
///
/// When the link is cut or a connection breaks.
async fn pump(
    mut from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    mut link: watch::Receiver<Link>,
    cuts: u64,
    on_read: impl Fn(usize),
) -> io::Result<()> {
    let mut buffer = vec![0; 16 * 1024];
    loop {
        until_forward(&mut link, cuts).await?;
        let length = tokio::select! {
            biased;
            changed = link.changed() => match changed {
                Ok(()) => continue,
                Err(_) => return Err(cut()),
            },
            length = from.read(&mut buffer) => length?,
        };
        on_read(length);
        let delay = link.borrow().delay;
        if !delay.is_zero() {
            tokio::select! {
                () = tokio::time::sleep(delay) => {}
                error = until_cut(link.clone(), cuts) => return Err(error),
            }
        }
        // The link may have just stalled, in which case this chunk must wait.
        until_forward(&mut link, cuts).await?;
        if length == 0 {
            return to.shutdown().await;
        }
        tokio::select! {
            biased;
            written = to.write_all(&buffer[..length]) => written?,
            error = until_cut(link.clone(), cuts) => return Err(error),
        }
    }
}

/// Waits until the link forwards.
///
/// # Errors
///
/// When the link has been cut since the connection was opened.
async fn until_forward(link: &mut watch::Receiver<Link>, cuts: u64) -> io::Result<()> {
    let is_silent = |link: &Link| matches!(link.mode, Mode::Silent | Mode::Stranded);
    let settled = |link: &Link| !is_silent(link) || link.cuts != cuts;
    match link.wait_for(settled).await {
        Ok(link) if link.cuts == cuts && link.mode == Mode::Forward => Ok(()),
        _ => Err(cut()),
    }
}

/// Waits until the link is cut.
async fn until_cut(mut link: watch::Receiver<Link>, cuts: u64) -> io::Error {
    // It fails when the proxy has been dropped, which is a cut as well.
    let _ = link.wait_for(|link| link.cuts != cuts).await;
    cut()
}

fn cut() -> io::Error {
    io::ErrorKind::ConnectionReset.into()
}

/// Makes closing the connection send a reset, so the peer gets an error immediately.
fn reset(stream: &TcpStream) {
    // If it fails, the connection has gone already.
    let _ = stream.set_zero_linger();
}
