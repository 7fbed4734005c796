//! A webhook receiver that stores each request and responds with 200.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use postrider_testkit::wait_until;
use postrider_webhook::{Now, VerifyingSecret, verify};
use time::OffsetDateTime;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::programs::TIMEOUT;

/// One request.
#[derive(Debug, Clone)]
pub(crate) struct Request {
    /// Keyed by lowercase name.
    pub(crate) headers: HashMap<String, String>,
    pub(crate) body: Vec<u8>,
}

/// A receiver that listens until the test's runtime shuts down.
pub(crate) struct Receiver {
    pub(crate) url: String,
    requests: Arc<Mutex<Vec<Request>>>,
}

impl Receiver {
    pub(crate) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let requests: Arc<Mutex<Vec<Request>>> = Arc::default();
        let kept = Arc::clone(&requests);
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve(stream, Arc::clone(&kept)));
            }
        });
        Self { url, requests }
    }

    /// Waits for `count` requests and returns them in arrival order.
    pub(crate) async fn wait_for(&self, count: usize) -> Vec<Request> {
        wait_until(&format!("{count} webhooks have arrived"), TIMEOUT, async || {
            let requests = self.requests.lock().unwrap().clone();
            if requests.len() >= count { Ok(requests) } else { Err(requests.len().to_string()) }
        })
        .await
    }
}

impl Request {
    /// Parses the body as JSON.
    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_slice(&self.body).unwrap()
    }

    /// Asserts that the signature verifies with `secret` alone.
    #[track_caller]
    pub(crate) fn verify(&self, secret: &str) {
        let header = |name: &str| self.headers[name].as_str();
        let id = header("webhook-id");
        let timestamp = header("webhook-timestamp");
        let now = OffsetDateTime::now_utc().unix_timestamp().try_into().unwrap();
        let secrets = [VerifyingSecret::parse(secret).unwrap()];
        let now = Now::At(now);
        let signatures = header("webhook-signature");
        let verified = verify(&secrets, id, timestamp, signatures, &self.body, now);
        verified.unwrap_or_else(|refusal| panic!("{refusal}: {self:?}"));
    }
}

/// Serves the requests on one connection.
async fn serve(stream: TcpStream, kept: Arc<Mutex<Vec<Request>>>) -> std::io::Result<()> {
    let mut stream = BufReader::new(stream);
    loop {
        let mut headers = HashMap::new();
        let mut line = String::new();
        if stream.read_line(&mut line).await? == 0 {
            return Ok(());
        }
        loop {
            line.clear();
            stream.read_line(&mut line).await?;
            let Some((name, value)) = line.trim_end().split_once(": ") else { break };
            headers.insert(name.to_lowercase(), value.to_owned());
        }
        let length = headers.get("content-length").map_or(0, |length| length.parse().unwrap());
        let mut body = vec![0; length];
        stream.read_exact(&mut body).await?;
        kept.lock().unwrap().push(Request { headers, body });
        stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n").await?;
    }
}
