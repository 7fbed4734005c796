//! Client certificates, against brokers that require one. RabbitMQ is slow to start, so it shares
//! its server with `connecting`.

use std::path::Path;

use postrider_core::{Settings, Sink, SinkType};
use postrider_testkit::{free_port, wait_until};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};

use crate::connecting::{settings, write_certificate};
use crate::mock::TemporaryFile;
use crate::server::{self, Server};
use crate::support::{TIMEOUT, answers, numbered, schemes};

/// Writes the authority `clients.crt`, and `NAME.crt` and `NAME.key` for several clients. Each
/// client's file also holds the intermediate certificate.
pub(crate) fn write_clients(directory: &Path) {
    let key = || KeyPair::generate().unwrap();
    let named = |name: &str, is_ca| {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params.is_ca = is_ca;
        params
    };
    let authority = |name| named(name, IsCa::Ca(BasicConstraints::Unconstrained));
    let root = CertifiedIssuer::self_signed(authority("root"), key()).unwrap();
    let trusted = CertifiedIssuer::signed_by(authority("team"), key(), &root).unwrap();
    let other = CertifiedIssuer::self_signed(authority("other"), key()).unwrap();
    std::fs::write(directory.join("clients.crt"), root.pem()).unwrap();
    for (file, user, issuer, year) in [
        ("app", "app", &trusted, 2200),
        ("stranger", "stranger", &trusted, 2200),
        ("expired", "app", &trusted, 2020),
        ("untrusted", "app", &other, 2200),
    ] {
        let mut params = named(user, IsCa::ExplicitNoCa);
        let key = key();
        params.not_after = rcgen::date_time_ymd(year, 1, 1);
        let chain = params.signed_by(&key, issuer).unwrap().pem() + &issuer.pem();
        std::fs::write(directory.join(format!("{file}.crt")), chain).unwrap();
        std::fs::write(directory.join(format!("{file}.key")), key.serialize_pem()).unwrap();
    }
}

/// Delivers until the answer contains `expected`. Every answer before is an outage, as a busy
/// machine can cause, and none uses an attempt.
pub(crate) async fn wait_for_answer(sink: &dyn Sink, expected: &str) -> String {
    wait_until(expected, TIMEOUT, async || {
        let answer = answers(sink, &numbered(1)).await.remove(0);
        println!("{answer}");
        assert!(answer.starts_with("outage") || answer.starts_with(expected), "{answer}");
        if answer.contains(expected) { Ok(answer) } else { Err(answer) }
    })
    .await
}

fn file(directory: &Path, name: &str) -> String {
    directory.join(name).display().to_string()
}

/// Puts a client's certificate and key into `current.pem`, and returns its path.
pub(crate) fn install(directory: &Path, client: &str) -> String {
    let read = |suffix| std::fs::read_to_string(file(directory, &format!("{client}.{suffix}")));
    let path = file(directory, "current.pem");
    std::fs::write(&path, read("crt").unwrap() + &read("key").unwrap()).unwrap();
    path
}

/// Sends without a certificate, with unfit ones, and with a renewed one, which leads to `success`.
pub(crate) async fn assert_needs_certificate(
    sink: &SinkType,
    directory: &Path,
    mut settings: Settings,
    success: &str,
) {
    wait_for_answer(&*sink.open(&settings).unwrap(), "set `client_cert_file`").await;
    settings.set("client_cert_file", file(directory, "current.pem"));
    let opened = sink.open(&settings).unwrap();
    wait_for_answer(&*opened, "current.pem cannot be read").await;
    for (client, expected) in
        [("untrusted", "trusts `client_cert_file`"), ("expired", "has expired"), ("app", success)]
    {
        install(directory, client);
        wait_for_answer(&*opened, expected).await;
    }
    settings.set("client_cert_file", file(directory, "app.crt"));
    for (key, expected) in [("stranger.key", "client_key_file: "), ("app.key", success)] {
        settings.set("client_key_file", file(directory, key));
        wait_for_answer(&*sink.open(&settings).unwrap(), expected).await;
    }
}

/// Checks a broker that takes the certificate's name as the user.
pub(crate) async fn assert_certificate_is_login(sink: &SinkType, server: &Server, success: &str) {
    let mut settings = over_tls(sink, server);
    assert_needs_certificate(sink, server.directory(), settings.clone(), success).await;
    settings.set("client_cert_file", install(server.directory(), "stranger"));
    wait_for_answer(&*sink.open(&settings).unwrap(), "has a user for its name").await;
}

fn over_tls(sink: &SinkType, server: &Server) -> Settings {
    let url = format!("{}://{}", schemes(sink).unwrap()[1], server.address());
    settings(sink, &url, &server.file("tls.crt"))
}

#[tokio::test(flavor = "multi_thread")]
async fn nats_takes_a_certificate_as_the_login() {
    let server = Server::start(|directory, port| {
        write_certificate(directory);
        write_clients(directory);
        let more = "tls { cert_file: tls.crt, key_file: tls.key, ca_file: clients.crt, \
                    verify_and_map: true, timeout: 30 }\n\
                    authorization { users: [ { user: \"CN=app\" } ] }\n";
        server::nats_with(directory, port, more)
    })
    .await;
    assert_certificate_is_login(&postrider_sinks::nats(), &server, "unreachable: no stream").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn redis_takes_a_certificate_under_either_version_of_tls() {
    fn redis<const MINOR: u8>(directory: &Path, port: u16) -> std::process::Command {
        write_certificate(directory);
        write_clients(directory);
        let mut command = server::redis(directory, 0);
        command.args(["--tls-port", &port.to_string(), "--tls-ca-cert-file", "clients.crt"]);
        command.args(["--tls-cert-file", "tls.crt", "--tls-key-file", "tls.key"]);
        command.args(["--tls-protocols", &format!("TLSv1.{MINOR}")]);
        command
    }
    for build in [redis::<2>, redis::<3>] {
        let sink = postrider_sinks::redis();
        let server = Server::start(build).await;
        assert_needs_certificate(&sink, server.directory(), over_tls(&sink, &server), "done").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn mqtt_takes_a_certificate() {
    let server = Server::start(|directory, port| {
        write_certificate(directory);
        write_clients(directory);
        let command = server::mosquitto(directory, port);
        let configuration = format!(
            "listener {port} 127.0.0.1\nuser root\ncertfile tls.crt\nkeyfile tls.key\n\
             cafile clients.crt\nrequire_certificate true\nuse_identity_as_username true\n"
        );
        std::fs::write(directory.join("server.conf"), configuration).unwrap();
        command
    })
    .await;
    let sink = postrider_sinks::mqtt();
    assert_needs_certificate(&sink, server.directory(), over_tls(&sink, &server), "done").await;
}

#[tokio::test]
async fn unusable_settings_and_files_are_named_without_quoting_them() {
    let sink = postrider_sinks::mqtt();
    let text = TemporaryFile::with("hidden");
    // The start of a PKCS #12 file.
    let container = TemporaryFile::with("0\x10\x02\x01\x030hidden");
    for (scheme, name, value, expected) in [
        ("mqtts", "client_cert_file", &*container.0, "convert it with `openssl pkcs12"),
        ("mqtt", "client_cert_file", "a.pem", "client_cert_file: needs a `url` with TLS"),
        ("mqtts", "client_key_file", "a.pem", "client_cert_file: is missing"),
        ("mqtts", "client_key_file", "-----BEGIN hidden", "client_key_file: must be the path"),
        ("mqtts", "client_cert_file", "/dev/zero", "is larger than"),
        ("mqtts", "client_cert_file", &text.0, "is not in PEM form"),
    ] {
        let mut settings = settings(&sink, &format!("{scheme}://127.0.0.1:{}", free_port()), "");
        settings.set(name, value);
        let error = match sink.open(&settings) {
            Ok(opened) => opened.check().await.unwrap_err().to_string(),
            Err(invalid) => invalid.to_string(),
        };
        assert!(error.contains(expected) && !error.contains("hidden"), "{error}");
    }
}
