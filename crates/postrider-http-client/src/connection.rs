//! An open connection, and what a request can learn from it when the HTTP parser gives up.
//!
//! The parser rejects a whole response for one bad header, but a status line of 2xx is enough for a
//! delivery. So each request keeps the first bytes that arrive after it took the connection.

use std::future::Future;
use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};
use std::time::Instant;

use bytes::Bytes;
use http::{Extensions, Request, Uri};
use http_body_util::Full;
use hyper::body::{Body, Frame, SizeHint};
use hyper_rustls::{HttpsConnector, MaybeHttpsStream};
use hyper_util::client::legacy::connect::{
    CaptureConnection, Connected, Connection, capture_connection,
};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tower_service::Service;

use crate::connect::Connector;

/// How much of a response is kept: enough for its status line after some interim responses.
const START_BYTES_MAX: usize = 2048;

/// The first bytes of a response.
type Start = Arc<Mutex<Vec<u8>>>;

/// What a connection shares with the requests that use it.
#[derive(Clone)]
struct Shared {
    opened_at: Instant,
    current: Arc<Mutex<LatestRequest>>,
}

/// The request that took a connection last.
#[derive(Default)]
struct LatestRequest {
    /// How many requests have taken the connection, including this one.
    number: usize,
    start: Start,
}

impl Shared {
    fn of(captured: &CaptureConnection) -> Option<Self> {
        let mut extras = Extensions::new();
        captured.connection_metadata().as_ref()?.get_extras(&mut extras);
        extras.remove()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// One request's view of the connection that it is sent on.
#[derive(Clone)]
pub(crate) struct Exchange {
    began_at: Instant,
    captured: CaptureConnection,
    start: Start,
}

impl Exchange {
    /// Prepares a request for sending. Only a request with a body records its response's start.
    pub(crate) fn begin(mut request: Request<Bytes>) -> (Self, Request<ObservedBody>) {
        let captured = capture_connection(&mut request);
        let exchange = Self { began_at: Instant::now(), captured, start: Start::default() };
        let observed = |body| ObservedBody { body: Full::new(body), of: Some(exchange.clone()) };
        let request = request.map(observed);
        (exchange, request)
    }

    /// Returns whether the request got a connection.
    pub(crate) fn is_connected(&self) -> bool {
        self.captured.connection_metadata().is_some()
    }

    /// Returns whether the connection had been kept open before, and has sent nothing since.
    pub(crate) fn is_unanswered_on_kept_connection(&self) -> bool {
        let is_kept =
            |shared: Shared| shared.opened_at < self.began_at || lock(&shared.current).number > 1;
        Shared::of(&self.captured).is_some_and(is_kept) && lock(&self.start).is_empty()
    }

    /// Returns the final status of the response, if its whole status line has arrived.
    pub(crate) fn status(&self) -> Option<u16> {
        final_status(&lock(&self.start))
    }
}

/// Finds the status line that follows any interim responses.
fn final_status(start: &[u8]) -> Option<u16> {
    let lines = start.split_inclusive(|byte| *byte == b'\n').filter(|line| line.ends_with(b"\n"));
    let mut lines = lines.map(<[u8]>::trim_ascii);
    loop {
        let line = lines.find(|line| !line.is_empty())?;
        let mut words = line.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty());
        words.next().filter(|version| version.starts_with(b"HTTP/1"))?;
        match str::from_utf8(words.next()?).ok()?.parse().ok()? {
            100..200 => lines.find(|line| line.is_empty())?,
            status @ 200..600 => return Some(status),
            _ => return None,
        };
    }
}

/// A request body that directs the connection's next bytes to its exchange. It is first polled
/// after the previous response has ended and before any of its request is sent, so no bytes go to
/// the wrong request.
pub(crate) struct ObservedBody {
    body: Full<Bytes>,
    of: Option<Exchange>,
}

impl Body for ObservedBody {
    type Data = Bytes;
    type Error = !;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        if let Some(exchange) = self.of.take()
            && let Some(shared) = Shared::of(&exchange.captured)
        {
            let mut current = lock(&shared.current);
            *current = LatestRequest { number: current.number + 1, start: exchange.start };
        }
        Pin::new(&mut self.body).poll_frame(context)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

/// Opens [`Observed`] connections.
#[derive(Clone)]
pub(crate) struct Opener {
    pub(crate) connector: HttpsConnector<Connector>,
    /// How many connections are open.
    pub(crate) open: Arc<AtomicUsize>,
}

impl Service<Uri> for Opener {
    type Response = TokioIo<Observed>;
    type Error = Box<dyn std::error::Error + Send + Sync>;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Self::Error>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        self.connector.poll_ready(context)
    }

    fn call(&mut self, uri: Uri) -> Self::Future {
        let connecting = self.connector.call(uri);
        let open = Arc::clone(&self.open);
        Box::pin(async move {
            let stream = TokioIo::new(connecting.await?);
            let shared = Shared { opened_at: Instant::now(), current: Arc::default() };
            open.fetch_add(1, Ordering::Relaxed);
            Ok(TokioIo::new(Observed { stream, shared, open }))
        })
    }
}

/// A connection that is counted while it is open, and shows its requests what arrives.
pub(crate) struct Observed {
    stream: TokioIo<MaybeHttpsStream<TokioIo<TcpStream>>>,
    shared: Shared,
    open: Arc<AtomicUsize>,
}

impl Drop for Observed {
    fn drop(&mut self) {
        self.open.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Connection for Observed {
    fn connected(&self) -> Connected {
        Connected::new().extra(self.shared.clone())
    }
}

impl AsyncRead for Observed {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        match ready!(Pin::new(&mut self.stream).poll_read(context, buffer)) {
            // Many servers close without TLS's `close_notify`. Treating that as the end is safe,
            // because HTTP's framing reveals a truncated response.
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {}
            read => read?,
        }

        let arrived = &buffer.filled()[before..];
        let current = lock(&self.shared.current);
        let mut start = lock(&current.start);
        let room = START_BYTES_MAX - start.len();
        start.extend_from_slice(&arrived[..arrived.len().min(room)]);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Observed {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        slices: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, slices)
    }
}

#[cfg(test)]
mod tests {
    use super::final_status;

    #[test]
    fn only_a_whole_final_status_line_counts() {
        for (start, status) in [
            ("HTTP/1.1 200 OK\r\n", Some(200)),
            ("\r\nHTTP/1.0  204\n", Some(204)),
            ("HTTP/1.1 103 Hints\r\nlink: a\r\n\r\nHTTP/1.1 500 Oh\r\n", Some(500)),
            ("HTTP/1.1 100 Go\r\nHTTP/1.1 200 in a header\r\n", None),
            ("HTTP/1.1 200 O", None),
            ("HTTP/1.1 2000 OK\r\n", None),
            ("ICY 200 OK\r\nHTTP/1.1 200 OK\r\n", None),
        ] {
            assert_eq!(final_status(start.as_bytes()), status, "{start:?}");
        }
    }
}
