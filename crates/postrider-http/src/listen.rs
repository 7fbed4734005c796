//! Accepts connections and shuts them down gracefully.
//!
//! Invariants: there are at most [`CONNECTIONS_MAX`] connections, and those in the last slots close
//! after one response; a connection that is slow to send headers or stops reading is closed; at
//! shutdown, running requests get [`DRAIN_MAX`] to finish, and [`Detached`] ones longer.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::Request;
use axum::{Extension, Router};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::{GracefulShutdown, Watcher};
use hyper_util::service::TowerToHyperService;
use postrider::Observer;
use postrider::admin::Admin;
use postrider::webhook::Webhooks;
use socket2::SockRef;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinHandle;
use tower::ServiceExt as _;

use super::incoming::Detached;
use super::listen_address::Listen;
use super::peer::Peer;
use super::write_timeout::WriteTimeout;
use super::{BasePath, Databases, Keys, Oidc, Pages, Settings, Web, fleet_router};

/// The log target, which log filters refer to.
const LOG: &str = "postrider::http::listen";
/// The default listen address.
const DEFAULT: &str = "127.0.0.1:8340";
/// The connection limit. Further connections wait in the kernel's backlog.
const CONNECTIONS_MAX: usize = 512;
/// The number of slots without keep-alive, so that persistent connections cannot lock others out.
const SINGLE_REQUEST_SLOTS: usize = 64;
/// The timeout for receiving a request's headers, including the idle time before it.
const HEADERS_MAX: Duration = Duration::from_secs(30);
/// The size of each socket's send buffer. The kernel reports it writable once a third is free, so a
/// client that reads a few kilobytes per second still shows progress.
const UNSENT_BYTES_MAX: usize = 128 * 1024;
/// How long requests may take to finish at shutdown.
const DRAIN_MAX: Duration = Duration::from_secs(5);
/// How long storing the last counts may take at shutdown.
const FLUSH_MAX: Duration = Duration::from_secs(2);
/// The delay after a failed accept, for example because of too many open files.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(100);

/// The routes that a server adds to the API, and how people reach them and sign in.
pub struct Site {
    /// The path under which a proxy publishes the server.
    pub base_path: BasePath,
    /// The sign-in with OpenID Connect, if any. Its provider need not be reachable.
    pub oidc: Option<Oidc>,
    /// The panel and the portal.
    pub pages: Pages,
    /// Further routes. They get the server's limits, and must authenticate their callers.
    pub routes: Router<Web>,
}

/// A running server.
pub struct Server {
    /// The bound address.
    pub address: SocketAddr,
    web: Web,
    stop: watch::Sender<bool>,
    accepting: Accepting,
}

/// Binds the address before anything else starts, so that a failure is reported immediately.
/// Failing to bind the default address is only a warning: another local server may be using it, and
/// the engine runs without HTTP.
pub async fn bind(listen: Option<&Listen>) -> Result<Option<TcpListener>, String> {
    match listen {
        Some(Listen::Off) => Ok(None),
        Some(Listen::At(at)) => match TcpListener::bind(at).await {
            Ok(listener) => Ok(Some(listener)),
            Err(error) => Err(format!("--listen {at}: {error}")),
        },
        None => match TcpListener::bind(DEFAULT).await {
            Ok(listener) => Ok(Some(listener)),
            Err(error) => {
                tracing::warn!(target: LOG, %error, "no panel or API: cannot bind {DEFAULT}");
                Ok(None)
            }
        },
    }
}

impl Server {
    /// Starts the server.
    pub async fn start(
        listener: TcpListener,
        admin: Admin,
        webhooks: Webhooks,
        observer: Observer,
        settings: Settings,
        pages: Pages,
    ) -> Result<Self, postrider::Error> {
        let root = BasePath::default();
        Self::start_under(root, listener, admin, webhooks, observer, settings, pages).await
    }

    /// Starts a server that a proxy publishes under `base_path`.
    ///
    /// # Errors
    ///
    /// Fails if the key for hashing tokens cannot be read.
    pub async fn start_under(
        base_path: BasePath,
        listener: TcpListener,
        admin: Admin,
        webhooks: Webhooks,
        observer: Observer,
        settings: Settings,
        pages: Pages,
    ) -> Result<Self, postrider::Error> {
        let site = Site { base_path, oidc: None, pages, routes: Router::new() };
        Self::start_site(site, listener, admin, webhooks, observer, settings).await
    }

    /// Starts a server for `site`.
    ///
    /// # Errors
    ///
    /// Fails if the key for hashing tokens cannot be read.
    pub async fn start_site(
        site: Site,
        listener: TcpListener,
        admin: Admin,
        webhooks: Webhooks,
        observer: Observer,
        settings: Settings,
    ) -> Result<Self, postrider::Error> {
        Self::start_with_fleet(None, site, listener, admin, webhooks, observer, settings).await
    }

    /// Starts a server that also has the databases of `fleet`, under `/db/NAME`. `admin` is for the
    /// main database.
    ///
    /// # Errors
    ///
    /// Fails if the key for hashing tokens cannot be read.
    pub async fn start_with_fleet(
        fleet: Option<Databases>,
        Site { base_path, oidc, pages, routes }: Site,
        listener: TcpListener,
        admin: Admin,
        webhooks: Webhooks,
        observer: Observer,
        settings: Settings,
    ) -> Result<Self, postrider::Error> {
        let (stop, stopping) = watch::channel(false);
        let routes = routes.merge(super::incoming::router(&admin, &webhooks));
        let keys = Keys::new(admin.access_key().await?);
        let web = Web::new(admin, keys, webhooks, Some(observer), stopping, settings);
        web.set_base_path(base_path);
        web.set_oidc(oidc);

        let web = web.with_fleet(fleet);
        let router = super::router(&web, pages, routes);
        let (address, accepting) = Accepting::start(listener, router);
        Ok(Self { address, web, stop, accepting })
    }

    /// Returns the shared state, through which settings can be changed.
    pub fn web(&self) -> Web {
        self.web.clone()
    }

    /// Returns the shutdown signal. Setting it fails the readiness probe and ends long responses.
    pub fn stopping(&self) -> watch::Sender<bool> {
        self.stop.clone()
    }

    /// Stops accepting connections, lets running requests finish, and stores the counts of pulls.
    pub async fn close(self) {
        self.stop.send_replace(true);
        self.accepting.close().await;

        let flushing = async {
            self.web.admin().flush_counts().await;
            for admin in self.web.fleet().map(Databases::connected).unwrap_or_default() {
                admin.flush_counts().await;
            }
        };
        // A chart can bear the loss, so an outage does not delay the shutdown.
        let _ = tokio::time::timeout(FLUSH_MAX, flushing).await;
    }
}

/// A running server that receives the webhooks of sources, and has neither panel nor API.
pub struct IncomingServer {
    /// The bound address.
    pub address: SocketAddr,
    accepting: Accepting,
}

impl IncomingServer {
    /// Starts the server. `webhooks` provides the keys that decrypt the secrets of sources.
    #[must_use]
    pub fn start(listener: TcpListener, admin: &Admin, webhooks: &Webhooks) -> Self {
        Self::start_with_fleet(None, listener, admin, webhooks)
    }

    /// Starts a server that also has the sources of the databases of `fleet`, under `/db/NAME`.
    #[must_use]
    pub fn start_with_fleet(
        fleet: Option<Databases>,
        listener: TcpListener,
        admin: &Admin,
        webhooks: &Webhooks,
    ) -> Self {
        let mut router = super::incoming_router(admin, webhooks);
        if let Some(databases) = fleet {
            router = fleet_router::route(router, databases, Vec::new);
        }

        let (address, accepting) = Accepting::start(listener, router);
        Self { address, accepting }
    }

    /// Stops accepting connections and lets running requests finish.
    pub async fn close(self) {
        self.accepting.close().await;
    }
}

/// The task that accepts a listener's connections.
struct Accepting {
    close: watch::Sender<bool>,
    task: JoinHandle<()>,
}

impl Accepting {
    fn start(listener: TcpListener, router: Router) -> (SocketAddr, Self) {
        let address = listener.local_addr().unwrap_or(SocketAddr::from(([0, 0, 0, 0], 0)));
        let (close, closing) = watch::channel(false);
        let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX));
        (address, Self { close, task: tokio::spawn(accept(listener, slots, router, closing)) })
    }

    async fn close(self) {
        self.close.send_replace(true);
        if self.task.await.is_err() {
            tracing::error!(target: LOG, "the HTTP server panicked; please report it");
        }
    }
}

async fn accept(
    listener: TcpListener,
    slots: Arc<Semaphore>,
    router: Router,
    mut closing: watch::Receiver<bool>,
) {
    let detached = Detached::default();
    let router = router.layer(Extension(detached.clone()));
    let graceful = GracefulShutdown::new();

    loop {
        let next = async {
            let slot = Arc::clone(&slots).acquire_owned().await;
            (slot, listener.accept().await)
        };
        let (slot, accepted) = tokio::select! {
            next = next => next,
            _ = closing.wait_for(|close| *close) => break,
        };

        let (stream, peer) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                postrider::log_rarely!(
                    warn, cause = error,
                    target: LOG, %error, "failed to accept a connection"
                );
                tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                continue;
            }
        };

        let keep_alive = slots.available_permits() >= SINGLE_REQUEST_SLOTS;
        let watcher = graceful.watcher();
        let router = router.clone();
        tokio::spawn(async move {
            let _slot = slot;
            serve(stream, peer, keep_alive, router, watcher).await;
        });
    }

    drop(listener);
    if tokio::time::timeout(DRAIN_MAX, graceful.shutdown()).await.is_err() {
        tracing::warn!(target: LOG, "shutdown interrupted some requests");
    }
    detached.finish().await;
}

/// Serves one connection, closing it after the first request unless `keep_alive` is set.
async fn serve(
    stream: TcpStream,
    peer: SocketAddr,
    keep_alive: bool,
    router: Router,
    watcher: Watcher,
) {
    let service = router.map_request(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(Peer(peer));
        request.map(axum::body::Body::new)
    });

    if let Err(error) = SockRef::from(&stream).set_send_buffer_size(UNSENT_BYTES_MAX) {
        tracing::debug!(target: LOG, %error, "failed to set the send buffer size");
    }

    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADERS_MAX)
        .keep_alive(keep_alive)
        .serve_connection(
            TokioIo::new(WriteTimeout::new(stream)),
            TowerToHyperService::new(service),
        );
    // Connection errors are caused by the client.
    let _ = watcher.watch(connection).await;
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    /// Sends a request and returns the response in lowercase.
    async fn get(stream: &mut TcpStream) -> String {
        stream.write_all(b"GET / HTTP/1.1\r\nhost: localhost\r\n\r\n").await.expect("sent");
        let mut response = [0; 1024];
        let read = stream.read(&mut response).await.expect("answered");
        String::from_utf8_lossy(&response[..read]).to_lowercase()
    }

    #[tokio::test]
    async fn the_last_slots_are_freed_after_one_response() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let (_close, closing) = watch::channel(false);
        let slots = Arc::new(Semaphore::new(SINGLE_REQUEST_SLOTS + 1));
        tokio::spawn(accept(listener, slots, Router::new(), closing));

        let mut first = TcpStream::connect(address).await.expect("a slot");
        for _ in 0..2 {
            let response = get(&mut first).await;
            assert!(
                response.starts_with("http/1.1 404") && !response.contains("connection: close")
            );
        }

        let mut second = TcpStream::connect(address).await.expect("a slot");
        let response = get(&mut second).await;
        assert!(response.contains("connection: close"), "{response}");
        assert_eq!(second.read(&mut [0; 1]).await.expect("the end"), 0);
    }

    #[test]
    fn an_address_has_a_host_and_a_port_or_is_off() {
        assert_eq!("off".parse(), Ok(Listen::Off));
        for good in ["127.0.0.1:0", "[::1]:8340", "localhost:80"] {
            assert_eq!(good.parse(), Ok(Listen::At(good.to_owned())));
        }
        for bad in ["", "8340", ":8340", "localhost", "localhost:x", "localhost:70000"] {
            assert!(bad.parse::<Listen>().is_err(), "{bad}");
        }
    }
}
