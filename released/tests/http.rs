//! A minimal client for the HTTP API of a running server.

use serde_json::Value;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use crate::programs::{Program, Running};

/// A server on a free port. It is killed when dropped.
pub(crate) struct Server {
    /// `host:port`.
    pub(crate) address: String,
    pub(crate) running: Running,
}

impl Server {
    pub(crate) async fn start(program: &Program) -> Self {
        let running = program.start(&["serve", "--json", "--listen", "127.0.0.1:0"]);
        running.wait_for("http_url").await;
        let ready = running.documents().remove(0);
        let address = ready["http_url"].as_str().unwrap().trim_start_matches("http://").to_owned();
        Self { address, running }
    }

    /// Sends a POST if there is a body and a GET otherwise. Returns the status and response body.
    pub(crate) async fn request(
        &self,
        path: &str,
        token: &str,
        body: Option<Value>,
    ) -> (u16, String) {
        let address = &self.address;
        let body = body.map(|body| body.to_string());
        let method = if body.is_some() { "POST" } else { "GET" };
        let body = body.unwrap_or_default();
        let request = format!(
            "{method} {path} HTTP/1.1\r\nhost: {address}\r\nconnection: close\r\n\
             authorization: Bearer {token}\r\ncontent-type: application/json\r\n\
             content-length: {}\r\n\r\n{body}",
            body.len()
        );
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut response = String::new();
        stream.read_to_string(&mut response).await.unwrap();
        let (head, body) = response.split_once("\r\n\r\n").unwrap();
        (head.split(' ').nth(1).unwrap().parse().unwrap(), body.to_owned())
    }

    /// Sends a request, asserts status 200 and returns the JSON body.
    pub(crate) async fn json(&self, path: &str, token: &str, body: Option<Value>) -> Value {
        let (status, text) = self.request(path, token, body).await;
        assert_eq!(status, 200, "{path}: {text}");
        serde_json::from_str(&text).unwrap()
    }
}
