//! Resolves a host, checks its addresses and connects. No other module opens a socket.
//!
//! One blocked address blocks the whole host, since any of its addresses might be dialled.
//! Connections go to a checked address, without a second lookup. Names are resolved as absolute
//! names, so search domains do not apply.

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

use crate::failure::BLOCKED;
use crate::{Failure, FailureKind, Guard, address};

/// The connect timeout per address, so that a dead address leaves time for the next.
const ADDRESS_TIMEOUT: Duration = Duration::from_secs(3);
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
}

impl Connector {
    async fn connect(self, uri: Uri) -> Result<TokioIo<TcpStream>, Failure> {
        let host = uri.host().unwrap_or_default();
        let port = match (uri.port_u16(), uri.scheme_str()) {
            (Some(port), _) => port,
            (None, Some("https")) => 443,
            (None, _) => 80,
        };
        let literal = host.trim_start_matches('[').trim_end_matches(']').parse::<IpAddr>();
        let addresses = match literal.ok().or_else(|| address::localhost(host)) {
            Some(address) => vec![address],
            None => self.resolve(host).await?,
        };

        if !addresses.iter().all(|address| self.guard.admits(*address)) {
            return Err(Failure::new(FailureKind::Blocked, BLOCKED));
        }

        let stream = dial(&addresses, port).await?;
        // Requests are small and should be sent immediately, so disable Nagle's algorithm.
        let _ = stream.set_nodelay(true);
        Ok(TokioIo::new(stream))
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

async fn dial(addresses: &[IpAddr], port: u16) -> Result<TcpStream, Failure> {
    let mut problem = "timed out".to_owned();
    for address in addresses.iter().take(ADDRESSES_MAX) {
        let connecting = TcpStream::connect(SocketAddr::new(*address, port));
        match tokio::time::timeout(ADDRESS_TIMEOUT, connecting).await {
            Ok(Ok(stream)) => return Ok(stream),
            Ok(Err(error)) => problem = error.to_string(),
            Err(_) => "timed out".clone_into(&mut problem),
        }
    }
    Err(Failure::new(FailureKind::Unreachable, format!("no connection: {problem}")))
}

impl Service<Uri> for Connector {
    type Response = TokioIo<TcpStream>;
    type Error = Failure;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Failure>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Failure>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        Box::pin(self.clone().connect(uri))
    }
}
