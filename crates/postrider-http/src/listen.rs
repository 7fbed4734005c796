//! Takes connections, and ends them in order.
//!
//! How it fails: an address that cannot be had is refused at start. Invariants: there are never
//! more connections than [`CONNECTIONS_MAX`], and the last of them end with their first answer; one
//! that does not send its headers in time, or does not read its answers, is closed; at a stop
//! requests that run are finished, [`DRAIN_MAX`] at most.

use std::net::SocketAddr;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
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

use super::caller::Peer;
use super::unread::Unread;
use super::{BasePath, Pages, Settings, Web};

/// What this is called in the log, where filters name it so.
const LOG: &str = "postrider::http::listen";
/// Where the server listens unless it is told otherwise.
const DEFAULT: &str = "127.0.0.1:8340";
/// How many connections there may be; others wait in the queue of the system.
const CONNECTIONS_MAX: usize = 512;
/// How many of them are for one request each, so that those who keep theirs do not shut others out.
const BRIEF: usize = 64;
/// How long a connection may take for the headers of a request, the wait for it included.
const HEADERS_MAX: Duration = Duration::from_secs(30);
/// How much of an answer the system may hold back for each connection. It says that there is room
/// once a third is free, so a client that reads some kilobytes a second is seen to read.
const UNSENT_BYTES_MAX: usize = 128 * 1024;
/// How long requests may take to finish at a stop.
const DRAIN_MAX: Duration = Duration::from_secs(5);
/// The wait after a connection could not be taken, as when there are too many open files.
const ACCEPT_AGAIN: Duration = Duration::from_millis(100);

/// Where to listen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Listen {
    /// Nowhere.
    Off,
    /// At an address or a name, with a port.
    At(String),
}

impl FromStr for Listen {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        // `0` could also be meant as a port.
        if text != "0" && postrider::input::parse_switch(text) == Ok(false) {
            return Ok(Self::Off);
        }
        match text.rsplit_once(':') {
            Some((host, port)) if !host.is_empty() && port.parse::<u16>().is_ok() => {
                Ok(Self::At(text.to_owned()))
            }
            _ => Err("it is HOST:PORT, such as 127.0.0.1:8340, or `off`".to_owned()),
        }
    }
}

/// A server that runs.
pub struct Server {
    /// Where it listens.
    pub address: SocketAddr,
    web: Web,
    stop: watch::Sender<bool>,
    close: watch::Sender<bool>,
    task: JoinHandle<()>,
}

/// Takes the address before anything is started, so that one that cannot be had is told at once.
/// Without a wish the default is tried: another server of this machine may have it, and the engine
/// runs without.
pub async fn bind(wish: Option<&Listen>) -> Result<Option<TcpListener>, String> {
    match wish {
        Some(Listen::Off) => Ok(None),
        Some(Listen::At(at)) => match TcpListener::bind(at).await {
            Ok(listener) => Ok(Some(listener)),
            Err(error) => Err(format!("--listen {at}: {error}")),
        },
        None => match TcpListener::bind(DEFAULT).await {
            Ok(listener) => Ok(Some(listener)),
            Err(error) => {
                tracing::warn!(target: LOG, %error, "no panel and no API: {DEFAULT} cannot be had");
                Ok(None)
            }
        },
    }
}

impl Server {
    /// Starts to serve.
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
    /// When the key of the tokens cannot be read.
    pub async fn start_under(
        base_path: BasePath,
        listener: TcpListener,
        admin: Admin,
        webhooks: Webhooks,
        observer: Observer,
        settings: Settings,
        pages: Pages,
    ) -> Result<Self, postrider::Error> {
        let (stop, stopping) = watch::channel(false);
        let (close, closing) = watch::channel(false);
        let web = Web::new(admin, webhooks, observer, stopping, settings, base_path).await?;
        let router = super::router(&web, pages);
        let unknown = SocketAddr::from(([0, 0, 0, 0], 0));
        let address = listener.local_addr().unwrap_or(unknown);
        let places = Arc::new(Semaphore::new(CONNECTIONS_MAX));
        let task = tokio::spawn(accept(listener, places, router, closing));
        Ok(Self { address, web, stop, close, task })
    }

    /// What the handlers share, to give them other settings.
    pub fn web(&self) -> Web {
        self.web.clone()
    }

    /// Says that the process stops: it is not ready any more, and long answers end.
    pub fn stopping(&self) -> watch::Sender<bool> {
        self.stop.clone()
    }

    /// Takes no more connections and lets requests finish.
    pub async fn close(self) {
        self.stop.send_replace(true);
        self.close.send_replace(true);
        if self.task.await.is_err() {
            tracing::error!(target: LOG, "the HTTP server panicked; please report it");
        }
    }
}

async fn accept(
    listener: TcpListener,
    places: Arc<Semaphore>,
    router: Router,
    mut closing: watch::Receiver<bool>,
) {
    let graceful = GracefulShutdown::new();
    loop {
        let taken = async {
            let place = Arc::clone(&places).acquire_owned().await;
            (place, listener.accept().await)
        };
        let (place, accepted) = tokio::select! {
            taken = taken => taken,
            _ = closing.wait_for(|close| *close) => break,
        };
        let (stream, peer) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!(target: LOG, %error, "a connection could not be taken");
                tokio::time::sleep(ACCEPT_AGAIN).await;
                continue;
            }
        };
        let keeps = places.available_permits() >= BRIEF;
        let (watcher, router) = (graceful.watcher(), router.clone());
        tokio::spawn(async move {
            let _place = place;
            serve(stream, peer, keeps, router, watcher).await;
        });
    }
    drop(listener);
    if tokio::time::timeout(DRAIN_MAX, graceful.shutdown()).await.is_err() {
        tracing::warn!(target: LOG, "some requests were cut off by the stop");
    }
}

/// Answers the requests of one connection until it ends: after the first, unless it `keeps`.
async fn serve(stream: TcpStream, peer: SocketAddr, keeps: bool, router: Router, watcher: Watcher) {
    let service = router.map_request(move |mut request: Request<Incoming>| {
        request.extensions_mut().insert(Peer(peer));
        request.map(axum::body::Body::new)
    });
    if let Err(error) = SockRef::from(&stream).set_send_buffer_size(UNSENT_BYTES_MAX) {
        tracing::debug!(target: LOG, %error, "a connection keeps its buffer");
    }
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADERS_MAX)
        .keep_alive(keeps)
        .serve_connection(TokioIo::new(Unread::new(stream)), TowerToHyperService::new(service));
    // Errors of a connection are those of the other side.
    let _ = watcher.watch(connection).await;
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    /// The answer to a request, in small letters.
    async fn ask(stream: &mut TcpStream) -> String {
        stream.write_all(b"GET / HTTP/1.1\r\nhost: localhost\r\n\r\n").await.expect("sent");
        let mut answer = [0; 1024];
        let read = stream.read(&mut answer).await.expect("answered");
        String::from_utf8_lossy(&answer[..read]).to_lowercase()
    }

    #[tokio::test]
    async fn the_last_places_are_free_again_after_an_answer() {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let address = listener.local_addr().expect("an address");
        let (_close, closing) = watch::channel(false);
        let places = Arc::new(Semaphore::new(BRIEF + 1));
        tokio::spawn(accept(listener, places, Router::new(), closing));
        let mut first = TcpStream::connect(address).await.expect("a place");
        for _ in 0..2 {
            let answer = ask(&mut first).await;
            assert!(answer.starts_with("http/1.1 404") && !answer.contains("connection: close"));
        }
        let mut second = TcpStream::connect(address).await.expect("a place");
        let answer = ask(&mut second).await;
        assert!(answer.contains("connection: close"), "{answer}");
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
