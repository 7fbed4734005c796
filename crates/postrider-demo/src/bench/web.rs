//! Serves the panel and the API for a benchmark, and fetches their pages.

use std::net::SocketAddr;
use std::time::Duration;

use postrider::Handle;
use postrider::admin::Admin;
use postrider::webhook::{Client, Guard, MasterKeys, Webhooks};
use postrider_http::{Listen, Pages, Server, bind};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;

use super::BenchError;
use super::db::BenchDb;

/// Serves the panel and the API for an engine on a free port.
pub(super) async fn serve(
    db: &BenchDb,
    pages: Pages,
    engine: &Handle,
) -> Result<Server, BenchError> {
    let admin = Admin::connect(&db.database, &db.schema).await?;
    let here = Listen::At("127.0.0.1:0".to_owned());
    let listener = bind(Some(&here)).await.map_err(BenchError::new)?;
    let listener = listener.ok_or_else(|| BenchError::new("there is no address to listen on"))?;

    let webhooks = Webhooks::new(
        Some(MasterKeys::parse(&MasterKeys::generate())?),
        Client::new(Guard::default()),
    );
    let unset = postrider_http::Settings::default();
    Ok(Server::start(listener, admin, webhooks, engine.observer(), unset, pages).await?)
}

/// Gets a page and returns its size.
pub(super) async fn fetch(address: SocketAddr, path: &str) -> Result<usize, BenchError> {
    let mut connection = TcpStream::connect(address).await.map_err(BenchError::from_display)?;
    let request = format!(
        "GET {path} HTTP/1.1\r\nhost: {address}\r\naccept: text/html\r\nconnection: close\r\n\r\n"
    );

    connection.write_all(request.as_bytes()).await.map_err(BenchError::from_display)?;
    let mut response = Vec::new();
    let read = tokio::time::timeout(Duration::from_secs(60), connection.read_to_end(&mut response));
    read.await.map_err(BenchError::from_display)?.map_err(BenchError::from_display)?;

    if response.starts_with(b"HTTP/1.1 200") {
        return Ok(response.len());
    }
    let first = String::from_utf8_lossy(&response[..response.len().min(300)]).into_owned();
    Err(BenchError::new(format!("unexpected response from {path}: {first}")))
}
