//! Resolves a host, checks its addresses and connects. No other module opens a socket.
//!
//! One blocked address blocks the whole host, since any of its addresses might be dialled.
//! Connections go to a checked address, without a second lookup. Names are resolved as absolute
//! names, so search domains do not apply.
//!
//! A proxy is asked for a checked address too, so that its own lookup cannot lead elsewhere. The
//! operator chose the proxy, so its address is not checked, and its name is resolved as usual.

use std::future::Future;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use http::Uri;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tower_service::Service;

use crate::guard::BLOCKED;
use crate::{Failure, FailureKind, Guard, Proxy, address};

/// The connect timeout per address, so that a dead address leaves time for the next.
const ADDRESS_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a proxy may take to reach the last address. The pool can go on connecting after a
/// request has ended, so the request's deadline is not enough.
const TUNNEL_TIMEOUT: Duration = Duration::from_secs(30);
/// The maximum number of addresses to try.
const ADDRESSES_MAX: usize = 4;

/// A pending DNS lookup.
pub type Resolving = Pin<Box<dyn Future<Output = io::Result<Vec<IpAddr>>> + Send>>;

/// Resolves host names.
pub trait Resolve: Send + Sync {
    /// Returns all addresses of `name`, an absolute name that ends with a dot.
    fn resolve(&self, name: String) -> Resolving;
}

/// The operating system's resolver.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemResolver;

impl Resolve for SystemResolver {
    fn resolve(&self, name: String) -> Resolving {
        Box::pin(async move {
            let found = tokio::net::lookup_host((name, 0)).await?;
            Ok(found.map(|address| address.ip()).collect())
        })
    }
}

/// Connects only to addresses that the guard allows.
#[derive(Clone)]
pub(crate) struct Connector {
    pub(crate) guard: Arc<Guard>,
    pub(crate) resolver: Arc<dyn Resolve>,
    pub(crate) proxy: Option<Arc<Proxy>>,
}

/// Returns the address of a host that needs no lookup.
fn fixed_address(host: &str) -> Option<IpAddr> {
    let literal = host.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>();
    literal.ok().or_else(|| address::localhost(host))
}

impl Connector {
    async fn connect(self, uri: Uri) -> Result<TcpStream, Failure> {
        let host = uri.host().unwrap_or_default();
        let port = match (uri.port_u16(), uri.scheme_str()) {
            (Some(port), _) => port,
            (None, Some("https")) => 443,
            (None, _) => 80,
        };
        let addresses = match fixed_address(host) {
            Some(address) => vec![address],
            None => match self.proxy.as_deref().filter(|proxy| proxy.is_guard) {
                Some(proxy) => return dial_through(proxy, &[format!("{host}:{port}")]).await,
                None => self.resolve(host).await?,
            },
        };

        if !addresses.iter().all(|address| self.guard.admits(*address)) {
            return Err(Failure::new(FailureKind::Blocked, BLOCKED));
        }

        let addresses = addresses.into_iter().map(|address| SocketAddr::new(address, port));
        if let Some(proxy) = &self.proxy {
            return dial_through(proxy, &destinations(addresses)).await;
        }

        let stream = dial(addresses.collect()).await;
        stream
            .map_err(|why| Failure::new(FailureKind::Unreachable, format!("no connection: {why}")))
    }

    /// Returns whether `connect` would refuse the addresses that `host` has now.
    pub(crate) async fn blocks(&self, host: &str) -> bool {
        let addresses = match fixed_address(host) {
            Some(address) => vec![address],
            None if self.proxy.as_deref().is_some_and(|proxy| proxy.is_guard) => return false,
            None => self.resolve(host).await.unwrap_or_default(),
        };
        !addresses.iter().all(|address| self.guard.admits(*address))
    }

    async fn resolve(&self, host: &str) -> Result<Vec<IpAddr>, Failure> {
        let unknown =
            || Failure::new(FailureKind::Unresolved, format!("`{host}` could not be resolved"));
        let found = self.resolver.resolve(format!("{host}.")).await;
        match found {
            Ok(addresses) if !addresses.is_empty() => Ok(addresses),
            _ => Err(unknown()),
        }
    }
}

async fn dial(addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
    let mut problem = io::ErrorKind::TimedOut.into();
    for address in addresses.into_iter().take(ADDRESSES_MAX) {
        match tokio::time::timeout(ADDRESS_TIMEOUT, TcpStream::connect(address)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => problem = error,
            Err(_) => problem = io::ErrorKind::TimedOut.into(),
        }
    }
    Err(problem)
}

/// Chooses the addresses to ask a proxy for. The resolver's order says nothing about the proxy's
/// routes, so IPv4 and IPv6 take turns.
fn destinations(addresses: impl Iterator<Item = SocketAddr>) -> Vec<String> {
    let (v4, v6): (Vec<_>, Vec<_>) = addresses.partition(SocketAddr::is_ipv4);
    let in_turns = (0..ADDRESSES_MAX).flat_map(|index| [v4.get(index), v6.get(index)]).flatten();
    in_turns.take(ADDRESSES_MAX).map(ToString::to_string).collect()
}

/// Opens a tunnel to the first of `destinations` that the proxy reaches.
///
/// Every failure counts as unreachable, so that a proxy's wrong settings use no attempts.
/// Tenants read the message, which therefore does not say where the proxy is.
async fn dial_through(proxy: &Proxy, destinations: &[String]) -> Result<TcpStream, Failure> {
    let failure = |problem: &str| {
        Failure::new(FailureKind::Unreachable, format!("no connection: the proxy {problem}"))
    };

    let mut problem = String::new();
    for (index, destination) in destinations.iter().enumerate() {
        let stream = dial_proxy(proxy).await;
        let stream = stream.map_err(|why| failure(&format!("cannot be reached: {why}")))?;

        let is_last = index + 1 == destinations.len();
        let timeout = if is_last { TUNNEL_TIMEOUT } else { ADDRESS_TIMEOUT };
        match tokio::time::timeout(timeout, proxy.tunnel(stream, destination)).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(refusal)) => problem = refusal,
            Err(_) => "did not answer in time".clone_into(&mut problem),
        }
    }
    Err(failure(&problem))
}

async fn dial_proxy(proxy: &Proxy) -> io::Result<TcpStream> {
    dial(tokio::net::lookup_host(&proxy.address).await?.collect()).await
}

impl Service<Uri> for Connector {
    type Response = TokioIo<TcpStream>;
    type Error = Failure;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Failure>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Failure>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connecting = self.clone().connect(uri);
        Box::pin(async move {
            let stream = connecting.await?;
            // Requests are small and should be sent immediately, so disable Nagle's algorithm.
            let _ = stream.set_nodelay(true);
            Ok(TokioIo::new(stream))
        })
    }
}
