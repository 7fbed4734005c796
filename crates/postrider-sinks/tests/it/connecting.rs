//! Logins and certificates, against brokers that require both.

use std::path::Path;
use std::process::Command;

use postrider_core::{Settings, SinkType};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, KeyPair};

use crate::client_certificates::{
    assert_certificate_is_login, install, wait_for_answer, write_clients,
};
use crate::server::{self, Server};
use crate::support::schemes;

const PASSWORD: &str = "p@ss/1";
const ESCAPED: &str = "p%40ss%2F1";

/// Writes a self-signed certificate that is marked as an authority, as `openssl req -x509` does.
pub(crate) fn write_certificate(directory: &Path) {
    let mut params = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
    params.distinguished_name.push(DnType::CommonName, "broker");
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    let key = KeyPair::generate().unwrap();
    std::fs::write(directory.join("tls.crt"), params.self_signed(&key).unwrap().pem()).unwrap();
    std::fs::write(directory.join("tls.key"), key.serialize_pem()).unwrap();
}

pub(crate) fn settings(sink: &SinkType, url: &str, ca_file: &str) -> Settings {
    let required = sink.settings.iter().filter(|setting| setting.required);
    let destination = match sink.kind.as_str() {
        "pubsub" => Some(("topic", "projects/shop/topics/orders")),
        "rabbitmq" => Some(("exchange", "amq.topic")),
        "sns" => Some(("topic", "arn:aws:sns:eu-west-1:123456789012:orders")),
        "sqs" => Some(("queue", "arn:aws:sqs:eu-west-1:123456789012:orders")),
        _ => None,
    };
    let given = [("url", url), ("ca_file", ca_file)];
    required.map(|setting| (setting.name, "a")).chain(destination).chain(given).collect()
}

/// Connects with the right password after `prefix`, with a wrong one, with none, and without trust.
async fn assert_connects(sink: SinkType, server: &Server, prefix: &str, success: &str) {
    let certificate = server.file("tls.crt");
    let address = server.address();
    for (password, ca_file, expected) in [
        (ESCAPED, certificate.as_str(), success),
        ("wrong", &certificate, "refused the login"),
        ("", &certificate, "refused the login"),
        (ESCAPED, "", "set `ca_file`"),
    ] {
        let url = format!(" {prefix}{password}@{address}\n");
        let opened = sink.open(&settings(&sink, &url, ca_file)).unwrap();
        let report = opened.check().await.unwrap_or_else(|error| error.to_string());
        assert!(report.contains(expected), "{url}{report}");
        if expected != success {
            wait_for_answer(&*opened, expected).await;
        }
    }
    let mut exclusive = settings(&sink, &format!("{prefix}{ESCAPED}@{address}"), &certificate);
    exclusive.set("ca_file_only", "true");
    let report = sink.open(&exclusive).unwrap().check().await;
    let report = report.unwrap_or_else(|error| error.to_string());
    assert!(report.contains(success), "{report}");
    exclusive.set("ca_file", "");
    assert!(sink.open(&exclusive).err().unwrap().to_string().contains("needs `ca_file`"));
}

#[tokio::test(flavor = "multi_thread")]
async fn nats_takes_a_token_over_tls_with_either_scheme() {
    let server = Server::start(|directory, port| {
        write_certificate(directory);
        let tls = "tls { cert_file: tls.crt, key_file: tls.key, timeout: 30 }";
        let more = format!("{tls}\nauthorization {{ token: {PASSWORD:?} }}\n");
        server::nats_with(directory, port, &more)
    })
    .await;
    for prefix in ["tls://", "nats://"] {
        assert_connects(postrider_sinks::nats(), &server, prefix, "no stream covers").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn redis_takes_a_password_over_tls_with_or_without_a_user() {
    let server = Server::start(|directory, port| {
        write_certificate(directory);
        let mut command = server::redis(directory, 0);
        command.args(["--tls-port", &port.to_string(), "--tls-auth-clients", "no"]);
        command.args(["--tls-cert-file", "tls.crt", "--tls-key-file", "tls.key"]);
        command.args(["--requirepass", PASSWORD]);
        command
    })
    .await;
    for prefix in ["rediss://:", "rediss://default:"] {
        assert_connects(postrider_sinks::redis(), &server, prefix, "`a`").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn mqtt_takes_a_password_over_tls() {
    let server = Server::start(|directory, port| {
        write_certificate(directory);
        let mut users = Command::new("mosquitto_passwd");
        users.current_dir(directory).args(["-c", "-b", "users", "app", PASSWORD]);
        assert!(users.status().unwrap().success());
        let command = server::mosquitto(directory, port);
        let files = "certfile tls.crt\nkeyfile tls.key\npassword_file users";
        let configuration = format!("listener {port} 127.0.0.1\nuser root\n{files}\n");
        std::fs::write(directory.join("server.conf"), configuration).unwrap();
        command
    })
    .await;
    assert_connects(postrider_sinks::mqtt(), &server, "mqtts://app:", "the broker accepts").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: runs alone"]
async fn rabbitmq_takes_a_password_over_tls() {
    let server = Server::start(|directory, port| {
        write_certificate(directory);
        write_clients(directory);
        let mut command = server::rabbitmq(directory, port);
        std::fs::write(directory.join("plugins"), "[rabbitmq_auth_mechanism_ssl].").unwrap();
        command.env_remove("RABBITMQ_NODE_PORT").env_remove("RABBITMQ_NODE_IP_ADDRESS");
        let configuration = format!(
            "listeners.tcp = none\nlisteners.ssl.1 = 127.0.0.1:{port}\n\
             ssl_options.certfile = {0}/tls.crt\nssl_options.keyfile = {0}/tls.key\n\
             ssl_options.cacertfile = {0}/clients.crt\nssl_options.verify = verify_peer\n\
             ssl_options.fail_if_no_peer_cert = false\nssl_cert_login_from = common_name\n\
             auth_mechanisms.1 = PLAIN\nauth_mechanisms.2 = EXTERNAL\n\
             default_user = app\ndefault_pass = {PASSWORD}\n",
            directory.display()
        );
        std::fs::write(directory.join("rabbitmq.conf"), configuration).unwrap();
        command
    })
    .await;
    assert_connects(postrider_sinks::rabbitmq(), &server, "amqps://app:", "has the exchange").await;
    // No queue is bound, so an accepted message is returned.
    let sink = postrider_sinks::rabbitmq();
    let success = "unreachable";
    assert_certificate_is_login(&sink, &server, success).await;
    // A user in the URL takes the place of the certificate's name.
    let url = format!("amqps://app:{ESCAPED}@{}", server.address());
    let mut both = settings(&sink, &url, &server.file("tls.crt"));
    both.set("client_cert_file", install(server.directory(), "stranger"));
    wait_for_answer(&*sink.open(&both).unwrap(), success).await;
}

#[test]
fn every_sink_refuses_a_misplaced_password_without_quoting_it() {
    for sink in postrider_sinks::all() {
        let Some(schemes) = schemes(&sink) else { continue };
        for (rest, advice) in [
            ("app:x@hidden/9@broker:1", "%2F"),
            ("app:x@hidden.y/9@broker:1", "%2F"),
            ("app:12/hidden@broker/0", "%2F"),
            ("app:hidden/x@broker", "%2F"),
            ("hidden/token@broker:1", "%2F"),
            ("app:x@hidden?y@broker", "%3F"),
            ("app:#hidden@broker", "%23"),
            ("app:hidden,x@broker", "%2C"),
            ("app:hidden%ff@broker", "%25"),
            ("broker?password=hidden", "user:password@host"),
        ] {
            let url = format!("{}://{rest}", schemes[0]);
            let error = sink.open(&settings(&sink, &url, "")).err().expect(&url).to_string();
            assert!(error.contains(advice) && !error.contains("hidden"), "{url}: {error}");
        }
    }
}
