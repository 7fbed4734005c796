//! A mock of Kafka's logins, in front of a broker that has neither client certificates nor tokens.

use std::io;
use std::process::Command;
use std::sync::{Arc, Mutex};

use postrider_core::Settings;
use rustls_pki_types::pem::PemObject as _;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::server::WebPkiClientVerifier;
use tokio_rustls::rustls::{RootCertStore, ServerConfig, crypto};

use crate::client_certificates::write_clients;
use crate::connecting::write_certificate;
use crate::server::Server;

/// The numbers of the Kafka requests that a login takes.
const API_VERSIONS: u8 = 18;
const SASL_HANDSHAKE: u8 = 17;
const SASL_AUTHENTICATE: u8 = 36;
/// Version 2 of the request that creates the topic `a`, with one partition and one replica.
const CREATE_TOPIC: &[u8] =
    b"\0\x13\0\x02\0\0\0\x01\0\x01t\0\0\0\x01\0\x01a\0\0\0\x01\0\x01\0\0\0\0\0\0\0\0\0\0\x7f\0\0";
/// How long a login lasts, after which the client logs in again on the same connection.
const SESSION_MS: u64 = 3_000;

/// What a client must present.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Demand {
    Certificate,
    /// Any SASL message without the word `wrong`.
    Sasl,
}

/// A gateway with a broker of its own, which has the topic `a`.
pub(crate) struct Gateway {
    pub(crate) broker: Server,
    address: String,
    logins: Arc<Mutex<Vec<String>>>,
}

impl Gateway {
    pub(crate) async fn start(demand: Demand) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let broker = Server::start(move |directory, port| {
            write_certificate(directory);
            write_clients(directory);
            let mut command = Command::new("tansu");
            command.args(["broker", "--storage-engine", "memory://test/"]);
            command.args(["--listener-url", &format!("tcp://127.0.0.1:{port}")]);
            command.args(["--advertised-listener-url", &format!("tcp://{address}")]);
            command
        })
        .await;
        let acceptor = acceptor(&broker, demand);
        let target = broker.address();
        let mut direct = TcpStream::connect(&target).await.unwrap();
        write_frame(&mut direct, CREATE_TOPIC).await.unwrap();
        read_frame(&mut direct).await.unwrap();
        let gateway = Self { broker, address: address.to_string(), logins: Arc::default() };
        let logins = Arc::clone(&gateway.logins);
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                let accepting = acceptor.accept(socket);
                let target = target.clone();
                let logins = Arc::clone(&logins);
                tokio::spawn(async move {
                    converse(Box::new(accepting.await?), &target, demand, &logins).await
                });
            }
        });
        gateway
    }

    /// Returns the settings of a sink without a login.
    pub(crate) fn settings(&self) -> Settings {
        Settings::from([
            ("url", format!("kafkas://{}", self.address).as_str()),
            ("topic", "a"),
            // A refusal is reported only after this time.
            ("timeout_ms", "2000"),
            ("ca_file", &self.broker.file("tls.crt")),
            ("ca_file_only", "true"),
        ])
    }

    /// Returns the SASL messages so far.
    pub(crate) fn logins(&self) -> Vec<String> {
        self.logins.lock().unwrap().clone()
    }
}

fn acceptor(broker: &Server, demand: Demand) -> TlsAcceptor {
    let certificate = |name| CertificateDer::from_pem_file(broker.file(name)).unwrap();
    let provider = Arc::new(crypto::ring::default_provider());
    let mut roots = RootCertStore::empty();
    roots.add(certificate("clients.crt")).unwrap();
    let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), Arc::clone(&provider));
    let config = ServerConfig::builder_with_provider(provider);
    let config = config.with_safe_default_protocol_versions().unwrap();
    let config = match demand {
        Demand::Certificate => config.with_client_cert_verifier(verifier.build().unwrap()),
        Demand::Sasl => config.with_no_client_auth(),
    };
    let key = PrivateKeyDer::from_pem_file(broker.file("tls.key")).unwrap();
    Arc::new(config.with_single_cert(vec![certificate("tls.crt")], key).unwrap()).into()
}

/// Answers the requests of a login, and passes the others on once it has succeeded.
async fn converse(
    mut client: impl AsyncRead + AsyncWrite + Unpin,
    target: &str,
    demand: Demand,
    logins: &Mutex<Vec<String>>,
) -> io::Result<()> {
    let mut broker = TcpStream::connect(target).await?;
    let mut is_admitted = demand == Demand::Certificate;
    loop {
        let request = read_frame(&mut client).await?;
        // The header ends with the client's name.
        let id = &request[4..8];
        let body = &request[10 + usize::from(request[9])..];
        let response = match request[1] {
            // No error, and a list with the mechanism that was asked for.
            SASL_HANDSHAKE => [id, b"\0\0\0\0\0\x01", body].concat(),
            SASL_AUTHENTICATE => {
                let login = String::from_utf8_lossy(&body[4..]).into_owned();
                is_admitted = !login.contains("wrong");
                logins.lock().unwrap().push(login);
                let error: &[u8] = if is_admitted { b"\0\0\0\0" } else { b"\0\x3a\0\x06denied" };
                [id, error, &[0; 4], &SESSION_MS.to_be_bytes()].concat()
            }
            key if is_admitted || key == API_VERSIONS => {
                write_frame(&mut broker, &request).await?;
                read_frame(&mut broker).await?
            }
            _ => return client.shutdown().await,
        };
        write_frame(&mut client, &response).await?;
    }
}

async fn read_frame(peer: &mut (impl AsyncRead + Unpin)) -> io::Result<Vec<u8>> {
    let mut frame = vec![0; peer.read_u32().await? as usize];
    peer.read_exact(&mut frame).await?;
    Ok(frame)
}

async fn write_frame(peer: &mut (impl AsyncWrite + Unpin), frame: &[u8]) -> io::Result<()> {
    let length = u32::try_from(frame.len()).unwrap().to_be_bytes();
    peer.write_all(&[&length, frame].concat()).await?;
    peer.flush().await
}
