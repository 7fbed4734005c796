//! A test receiver that responds with arbitrary bytes.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// A listener on the loopback.
pub struct Receiver {
    pub port: u16,
    connections: Arc<AtomicUsize>,
}

/// What a receiver does after its response.
#[derive(Clone)]
enum Then {
    Close,
    /// Write these bytes repeatedly until the client disconnects.
    Repeat(Vec<u8>),
    /// Keep the connection open and send nothing more.
    StaySilent,
}

impl Then {
    async fn run(self, mut stream: TcpStream) {
        match self {
            Self::Close => {}
            Self::Repeat(more) => while stream.write_all(&more).await.is_ok() {},
            Self::StaySilent => _ = stream.read(&mut [0]).await,
        }
    }
}

impl Receiver {
    /// Reads the head of a request, writes `response`, and closes.
    pub async fn responding(response: impl Into<Vec<u8>>) -> Self {
        Self::start(response.into(), Then::Close).await
    }

    /// Writes `response`, then repeats `more` until the client disconnects.
    pub async fn repeating(response: impl Into<Vec<u8>>, more: Vec<u8>) -> Self {
        Self::start(response.into(), Then::Repeat(more)).await
    }

    /// Writes `response`, then stalls until the client disconnects.
    pub async fn silent_after(response: impl Into<Vec<u8>>) -> Self {
        Self::start(response.into(), Then::StaySilent).await
    }

    async fn start(response: Vec<u8>, then: Then) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let connections = Arc::new(AtomicUsize::new(0));
        let count = Arc::clone(&connections);
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                count.fetch_add(1, Ordering::Relaxed);
                let response = response.clone();
                let then = then.clone();
                tokio::spawn(async move {
                    let mut head = [0; 4096];
                    let _ = stream.read(&mut head).await;
                    let _ = stream.write_all(&response).await;
                    then.run(stream).await;
                });
            }
        });
        Self { port, connections }
    }

    /// The number of accepted connections.
    pub fn connections(&self) -> usize {
        self.connections.load(Ordering::Relaxed)
    }
}
