//! A test receiver that stores requests and sends scripted responses.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::sync::{Arc, Mutex};

use postrider_testkit::wait_until;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::fixture::PATIENCE;

/// A request as it came.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    pub method: String,
    pub path: String,
    pub headers: BTreeMap<String, String>,
    pub body: Vec<u8>,
}

impl Request {
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", String::as_str)
    }

    /// What the official library says.
    pub fn verifies(&self, secret: &str) -> bool {
        let mut headers = http::HeaderMap::new();
        for name in ["webhook-id", "webhook-timestamp", "webhook-signature"] {
            headers.insert(name, self.header(name).parse().unwrap());
        }
        standardwebhooks::Webhook::new(secret).unwrap().verify(&self.body, &headers).is_ok()
    }
}

type Answering = Pin<Box<dyn Future<Output = Vec<u8>> + Send>>;
type Answer = Arc<dyn Fn(usize, Request) -> Answering + Send + Sync>;

/// A listener on the loopback.
#[derive(Clone)]
pub struct Receiver {
    port: u16,
    seen: Arc<Mutex<Vec<Request>>>,
}

/// An answer without a body.
pub fn status(status: u16) -> Vec<u8> {
    with_headers(status, "")
}

/// An answer with further headers, each with its line end.
pub fn with_headers(status: u16, headers: &str) -> Vec<u8> {
    format!("HTTP/1.1 {status} So\r\n{headers}content-length: 0\r\n\r\n").into_bytes()
}

impl Receiver {
    /// Answers each request with a status; gets the number of the request, from 0 on.
    pub async fn answering(answer: impl Fn(usize) -> u16 + Send + Sync + 'static) -> Self {
        Self::with(move |nth, _| {
            let answer = status(answer(nth));
            async move { answer }
        })
        .await
    }

    /// Answers each request with whatever bytes come of it; none close the connection.
    pub async fn with<Fut: Future<Output = Vec<u8>> + Send + 'static>(
        answer: impl Fn(usize, Request) -> Fut + Send + Sync + 'static,
    ) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        Self::on(listener, answer)
    }

    /// The same on a port that is known before.
    pub fn on<Fut: Future<Output = Vec<u8>> + Send + 'static>(
        listener: TcpListener,
        answer: impl Fn(usize, Request) -> Fut + Send + Sync + 'static,
    ) -> Self {
        let port = listener.local_addr().unwrap().port();
        let seen: Arc<Mutex<Vec<Request>>> = Arc::default();
        let this = Self { port, seen };
        let answer: Answer = Arc::new(move |nth, request| Box::pin(answer(nth, request)));
        let receiver = this.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(receiver.clone().serve(stream, Arc::clone(&answer)));
            }
        });
        this
    }

    async fn serve(self, stream: TcpStream, answer: Answer) {
        let mut stream = BufReader::new(stream);
        while let Some(request) = read(&mut stream).await {
            let nth = {
                let mut seen = self.seen.lock().unwrap();
                seen.push(request.clone());
                seen.len() - 1
            };
            let bytes = tokio::select! {
                biased;
                bytes = answer(nth, request) => bytes,
                // The sender has hung up.
                Ok([]) | Err(_) = stream.fill_buf() => return,
            };
            if bytes.is_empty() || stream.write_all(&bytes).await.is_err() {
                return;
            }
        }
    }

    pub fn url(&self) -> String {
        format!("http://127.0.0.1:{}/hooks", self.port)
    }

    pub fn seen(&self) -> Vec<Request> {
        self.seen.lock().unwrap().clone()
    }

    /// Waits until there were `count` requests.
    #[track_caller]
    pub fn wait_for(&self, count: usize) -> impl Future<Output = ()> {
        let seen = Arc::clone(&self.seen);
        wait_until("the receiver is called as often as it should", PATIENCE, async move || {
            let found = seen.lock().unwrap().len();
            (found >= count).then_some(()).ok_or(format!("{found} of {count} calls"))
        })
    }
}

async fn read(stream: &mut BufReader<TcpStream>) -> Option<Request> {
    let mut line = String::new();
    stream.read_line(&mut line).await.ok()?;
    let mut words = line.split_whitespace().map(str::to_owned);
    let method = words.next()?;
    let path = words.next()?;
    let mut headers = BTreeMap::new();
    loop {
        let mut line = String::new();
        stream.read_line(&mut line).await.ok()?;
        let Some((name, value)) = line.trim_end().split_once(": ") else { break };
        headers.insert(name.to_owned(), value.to_owned());
    }
    let length = headers.get("content-length").and_then(|length| length.parse().ok()).unwrap_or(0);
    let mut body = vec![0; length];
    stream.read_exact(&mut body).await.ok()?;
    Some(Request { method, path, headers, body })
}
