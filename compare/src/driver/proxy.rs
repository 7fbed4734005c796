//! A proxy between a worker and the private server. It counts the worker's statements and
//! connections, so that the server spends no time on counting.

use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex, MutexGuard};

use anyhow::Result;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;

use crate::statements::StatementCounter;

#[derive(Debug, Clone, Default)]
pub struct Traffic {
    pub statements: u32,
    pub most_connections: u32,
    open_connections: u32,
    /// The port from which the server saw each connection come, including the closed ones.
    pub client_ports: Vec<i32>,
}

/// Dropping the proxy closes its port.
pub struct Proxy {
    pub port: u16,
    traffic: Arc<Mutex<Traffic>>,
    acceptor: JoinHandle<()>,
}

impl Proxy {
    pub async fn start(server_port: u16) -> Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let port = listener.local_addr()?.port();
        let traffic = Arc::default();

        let shared = Arc::clone(&traffic);
        let acceptor = tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                // A failure closes the worker's connection, and so is the worker's to report.
                tokio::spawn(serve(client, server_port, Arc::clone(&shared)));
            }
        });
        Ok(Self { port, traffic, acceptor })
    }

    /// Counts the statements and the most connections from now on.
    pub fn reset(&self) {
        let mut traffic = lock(&self.traffic);
        traffic.statements = 0;
        traffic.most_connections = traffic.open_connections;
    }

    pub fn traffic(&self) -> Traffic {
        lock(&self.traffic).clone()
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.acceptor.abort();
    }
}

impl Traffic {
    fn add_connection(&mut self, client_port: u16) {
        self.client_ports.push(client_port.into());
        self.open_connections += 1;
        self.most_connections = self.most_connections.max(self.open_connections);
    }
}

/// Connects a client to the server, until either of them closes its end.
async fn serve(
    mut client: TcpStream,
    server_port: u16,
    traffic: Arc<Mutex<Traffic>>,
) -> Result<()> {
    let mut server = TcpStream::connect((Ipv4Addr::LOCALHOST, server_port)).await?;
    server.set_nodelay(true)?;
    client.set_nodelay(true)?;
    lock(&traffic).add_connection(server.local_addr()?.port());

    let (mut from_client, mut to_client) = client.split();
    let (mut from_server, mut to_server) = server.split();
    let answers = async {
        let mut counter = StatementCounter::default();
        let mut bytes = Vec::with_capacity(8192);
        while from_server.read_buf(&mut bytes).await? > 0 {
            lock(&traffic).statements += counter.count(&bytes);
            to_client.write_all(&bytes).await?;
            bytes.clear();
        }
        Ok(())
    };
    let outcome = tokio::select! {
        outcome = tokio::io::copy(&mut from_client, &mut to_server) => outcome.map(drop),
        outcome = answers => outcome,
    };

    lock(&traffic).open_connections -= 1;
    Ok(outcome?)
}

fn lock(traffic: &Mutex<Traffic>) -> MutexGuard<'_, Traffic> {
    traffic.lock().expect("counting does not panic")
}
