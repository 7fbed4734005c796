//! Servers between a sink and the shared Kafka broker: a mock of logins, and a proxy with faults.
//!
//! A client connects to the address that the broker advertises, so both put their own in its place.

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use postrider_testkit::Proxy;
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;

use crate::kafka_broker::{Topic, broker_file};

/// The numbers of the Kafka requests that a login takes.
const SASL_HANDSHAKE: u8 = 17;
const SASL_AUTHENTICATE: u8 = 36;
/// How long a login lasts, after which the client logs in again on the same connection.
const SESSION_MS: u64 = 3_000;

type Logins = Arc<Mutex<Vec<String>>>;

/// Accepts and records any login over TLS. Apache Kafka takes no token of Amazon MSK, and does not
/// show what it was sent.
pub(crate) struct Gateway {
    pub(crate) url: String,
    logins: Logins,
}

impl Gateway {
    pub(crate) async fn start(topic: &Topic) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let gateway = Self { url: format!("kafkas://{address}"), logins: Logins::default() };

        let acceptor = acceptor();
        let target = topic.servers.parse().unwrap();
        let logins = Arc::clone(&gateway.logins);
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                let accepting = acceptor.accept(socket);
                let logins = Arc::clone(&logins);
                tokio::spawn(async move {
                    converse(Box::new(accepting.await?), target, address, logins).await
                });
            }
        });
        gateway
    }

    /// Returns the SASL messages so far.
    pub(crate) fn logins(&self) -> Vec<String> {
        self.logins.lock().unwrap().clone()
    }
}

/// Starts a proxy to the topic's broker, which its clients take for the broker itself.
pub(crate) async fn advertised_proxy(topic: &Topic) -> Proxy {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let proxy = Proxy::to(listener.local_addr().unwrap().to_string()).await;

    let target = topic.servers.parse().unwrap();
    let address = proxy.address();
    tokio::spawn(async move {
        while let Ok((socket, _)) = listener.accept().await {
            tokio::spawn(converse(socket, target, address, Logins::default()));
        }
    });
    proxy
}

fn acceptor() -> TlsAcceptor {
    let certificate = CertificateDer::from_pem_file(broker_file("tls.crt")).unwrap();
    let key = PrivateKeyDer::from_pem_file(broker_file("tls.key")).unwrap();

    let config = ServerConfig::builder_with_provider(Arc::new(postrider_tls::provider()));
    let config = config.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
    Arc::new(config.with_single_cert(vec![certificate], key).unwrap()).into()
}

/// Answers the requests of a login, and passes the others on.
async fn converse(
    mut client: impl AsyncRead + AsyncWrite + Unpin,
    target: SocketAddr,
    advertised: SocketAddr,
    logins: Logins,
) -> io::Result<()> {
    let mut broker = TcpStream::connect(target).await?;
    loop {
        let request = read_frame(&mut client).await?;
        // The header ends with the client's name.
        let id = &request[4..8];
        let body = &request[10 + usize::from(request[9])..];

        let response = match request[1] {
            // No error, and a list with the mechanism that was asked for.
            SASL_HANDSHAKE => [id, b"\0\0\0\0\0\x01", body].concat(),
            SASL_AUTHENTICATE => {
                logins.lock().unwrap().push(String::from_utf8_lossy(&body[4..]).into_owned());
                // No error, no message and no challenge.
                [id, &[0; 8], &SESSION_MS.to_be_bytes()].concat()
            }
            _ => {
                write_frame(&mut broker, &request).await?;
                replace_address(read_frame(&mut broker).await?, target, advertised)
            }
        };
        write_frame(&mut client, &response).await?;
    }
}

/// Replaces a broker's address in a response, where the port follows the host.
pub(crate) fn replace_address(mut response: Vec<u8>, old: SocketAddr, new: SocketAddr) -> Vec<u8> {
    let [old, new] = [old, new].map(|address| {
        [address.ip().to_string().as_bytes(), &u32::from(address.port()).to_be_bytes()].concat()
    });
    if let Some(start) = response.windows(old.len()).position(|bytes| bytes == old) {
        response[start..start + old.len()].copy_from_slice(&new);
    }
    response
}

pub(crate) async fn read_frame(peer: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut frame = vec![0; peer.read_u32().await? as usize];
    peer.read_exact(&mut frame).await?;
    Ok(frame)
}

pub(crate) async fn write_frame(
    peer: &mut (impl AsyncWrite + Unpin),
    frame: &[u8],
) -> io::Result<()> {
    let length = u32::try_from(frame.len()).unwrap().to_be_bytes();
    peer.write_all(&[&length, frame].concat()).await?;
    peer.flush().await
}
