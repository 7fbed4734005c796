//! Receivers and collectors with certificates that no public authority signed.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use axum::Router;
use axum::body::Bytes;
use axum::routing::post;
use nix::sys::signal::Signal;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::server::TlsStream;

use crate::http::{Served, proof_in};
use crate::portal::link;
use crate::program::{PATIENCE, Program, Running, end};
use crate::webhooks::KEY;

pub(crate) struct TlsListener(TcpListener, TlsAcceptor);

impl TlsListener {
    /// Adds TLS to a socket on 127.0.0.1. Returns the self-signed certificate too, as PEM.
    pub(crate) fn new(socket: TcpListener) -> (Self, String) {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
        let key = made.signing_key.serialize_der().try_into().unwrap();
        let config = ServerConfig::builder_with_provider(Arc::new(postrider_tls::provider()))
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![made.cert.der().clone()], key)
            .unwrap();
        (Self(socket, Arc::new(config).into()), made.cert.pem())
    }
}

impl axum::serve::Listener for TlsListener {
    type Io = TlsStream<TcpStream>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Self::Io, SocketAddr) {
        loop {
            let (socket, peer) = self.0.accept().await.unwrap();
            if let Ok(stream) = self.1.accept(socket).await {
                return (stream, peer);
            }
        }
    }

    fn local_addr(&self) -> std::io::Result<SocketAddr> {
        self.0.local_addr()
    }
}

/// An HTTPS server whose self-signed certificate is `ca.pem` in `directory`.
struct Server {
    url: String,
    directory: PathBuf,
    bodies: mpsc::UnboundedReceiver<Bytes>,
}

impl Server {
    async fn start() -> Self {
        let directory = std::env::temp_dir().join(format!("trust-{}", uuid::Uuid::new_v4()));
        std::fs::create_dir(&directory).unwrap();
        let socket = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}/in", socket.local_addr().unwrap());
        let (sender, bodies) = mpsc::unbounded_channel();
        let router =
            Router::new().route("/in", post(async move |body: Bytes| sender.send(body).unwrap()));
        let (listener, certificate) = TlsListener::new(socket);
        std::fs::write(directory.join("ca.pem"), certificate).unwrap();
        tokio::spawn(async move { axum::serve(listener, router).await });
        Self { url, directory, bodies }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.directory);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_receiver_is_trusted_through_the_setting_or_the_variables_of_openssl() {
    let program = Program::migrated().await;
    let receiver = Server::start().await;
    program.ok(&["types", "declare", "order.placed", "--external"]).await;
    let command = |arguments: &[&str]| {
        let mut command = program.command(arguments);
        command.env("POSTRIDER_MASTER_KEY", KEY).env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1");
        command
    };
    let create = command(&["endpoints", "create", &receiver.url, "--type", "**", "--json"]);
    let id = end(create).await.code(0).json()["id"].to_string();
    let test = |variable: &str, file: &str| {
        let mut test = command(&["endpoints", "test", &id, "--json"]);
        test.env(variable, receiver.directory.join(file));
        end(test)
    };
    test("POSTRIDER_WEBHOOK_CA_FILE", "ca.pem").await.code(0);
    test("SSL_CERT_FILE", "ca.pem").await.code(0);
    test("SSL_CERT_DIR", "").await.code(0);
    test("SSL_CERT_FILE", "gone").await.code(1).says("--webhook-ca-file").complains("gone");
    test("POSTRIDER_WEBHOOK_CA_FILE", "gone").await.code(2).complains("gone cannot be read");
}

#[tokio::test(flavor = "multi_thread")]
async fn spans_reach_a_private_collector_from_a_system_without_certificates() {
    let program = Program::migrated().await;
    let mut collector = Server::start().await;
    program.ok(&["types", "declare", "order.placed"]).await;
    let mut command = program.command(&["tail", "--subscription", "mail", "--type", "order.*"]);
    command
        .env("SSL_CERT_FILE", "/dev/null")
        .env_remove("SSL_CERT_DIR")
        .env("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", &collector.url)
        .env("OTEL_EXPORTER_OTLP_CERTIFICATE", collector.directory.join("ca.pem"))
        .env("OTEL_SERVICE_NAME", "outbox-eu");
    let mut tail = Running::spawn(command);
    let subscriptions = "select count(*) from postrider.subscription";
    program.wait_for_count("the subscription exists", subscriptions, 1).await;
    let header = "traceparent=01-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01-later";
    program.ok(&["record", "order.placed", "o:1", "--header", header]).await;
    tail.wait_for("o:1").await;
    tail.signal(Signal::SIGTERM);
    assert_eq!(tail.exit_code().await, 0);
    let body = tokio::time::timeout(PATIENCE, collector.bodies.recv()).await.unwrap().unwrap();
    assert!(String::from_utf8_lossy(&body).contains("outbox-eu"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unusable_traces_endpoint_and_an_unneeded_certificate_are_ignored() {
    let program = Program::migrated().await;
    let collector = Server::start().await;
    program.ok(&["types", "declare", "order.placed"]).await;
    for general in [String::new(), collector.url.replace("https", "http")] {
        // The unknown type ends the command after telemetry has started.
        let mut command = program.command(&["tail", "--subscription", "mail", "--type", "unknown"]);
        command
            .env("OTEL_EXPORTER_OTLP_ENDPOINT", general)
            .env("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "collector.invalid:4317")
            .env("OTEL_EXPORTER_OTLP_CERTIFICATE", collector.directory.join("gone"));
        end(command).await.complains("TRACES_ENDPOINT is ignored").complains("unknown");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sink_with_exclusive_trust_ignores_the_system_store() {
    let program = Program::migrated().await;
    let server = Server::start().await;
    let other = Server::start().await;
    program.ok(&["types", "declare", "a", "--external"]).await;
    let url = server.url.replace("https", "url=mqtts").replace("/in", "");
    let ca_file = format!("ca_file={}", other.directory.join("ca.pem").display());
    for only in ["true", "false"] {
        let mut create = vec!["subscriptions", "create", only, "--type", "a", "--sink", "mqtt"];
        let flag = format!("ca_file_only={only}");
        create.extend(["--set", &url, "--set", "topic=a", "--set", &ca_file, "--set", &flag]);
        program.ok(&create).await;
        let mut check = program.command(&["subscriptions", "check", only]);
        check.env("SSL_CERT_FILE", server.directory.join("ca.pem"));
        // The server speaks no MQTT, so only the handshake can succeed.
        let error = end(check).await.out;
        assert_eq!(error.contains("invalid peer certificate"), only == "true", "{error}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn errors_in_the_portal_name_no_flag_command_or_master_key() {
    let program = Program::migrated().await;
    let receiver = Server::start().await;
    let served = Served::serve(program, &["--webhook-origin", "hooks.example"]).await;
    let portal = link(&served, "acme").await;
    let get = async |path: String| served.get(&path, "").await.text().await.unwrap();
    let create = async |base: &str| {
        let csrf = proof_in(&get(format!("{base}/new")).await);
        let request = served.client.post(format!("{}{base}/new", served.url));
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let body = format!("csrf={csrf}&url={}&types=**", receiver.url);
        request.body(body).send().await.unwrap().text().await.unwrap()
    };
    let page = create("/endpoints").await;
    assert!(page.contains("--webhook-ca-file"), "{page}");
    let page = create(&portal).await;
    assert!(page.contains("certificate chain") && !page.contains("--webhook"), "{page}");

    let page = get(format!("{portal}/7")).await;
    assert!(page.contains("does not exist") && !page.contains("endpoints list"), "{page}");

    let other_key = "update postrider.session set master_key_ids = '{0badc0de}'";
    served.program.client.batch_execute(other_key).await.unwrap();
    assert!(create("/endpoints").await.contains("0badc0de"));
    let page = create(&portal).await;
    assert!(page.contains("contact support") && !page.contains("0badc0de"), "{page}");
}
