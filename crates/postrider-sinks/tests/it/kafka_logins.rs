//! TLS, client certificates and passwords, against Apache Kafka.

use std::path::PathBuf;

use postrider_core::Settings;
use postrider_sinks::kafka;
use postrider_testkit::free_port;
use serde_json::json;

use crate::client_certificates::{
    assert_needs_certificate, install, wait_for_answer, write_clients,
};
use crate::kafka_broker::{PASSWORD, Topic, broker_file};
use crate::support::{numbered, unique, unreached, with};

async fn assert_answer(settings: &Settings, expected: &str) -> String {
    wait_for_answer(&*kafka().open(settings).unwrap(), expected).await
}

#[tokio::test(flavor = "multi_thread")]
async fn the_broker_s_certificate_must_be_trusted_and_have_its_name() {
    let topic = Topic::with_partitions(1).await;
    let settings = topic.tls_settings("tls");

    let untrusting = with(&settings, &[("ca_file", ""), ("ca_file_only", "false")]);
    assert_answer(&untrusting, "`ca_file`").await;
    let other_name = settings.text("url").replace("127.0.0.1", "localhost");
    assert_answer(&with(&settings, &[("url", &other_name)]), "certificate verify failed").await;
    assert!(topic.records().await.is_empty());

    assert_answer(&settings, "done").await;
    assert_eq!(topic.records().await[0].json(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_certificate_is_the_login_and_is_read_again_when_it_changes() {
    let topic = Topic::of_user("app").await;
    let settings = topic.tls_settings("certificate");
    let directory = PathBuf::from(broker_file(&unique("clients")));
    std::fs::create_dir(&directory).unwrap();
    write_clients(&directory);

    // No other test uses this listener.
    let trust = json!({ "settings": {
        "listener.name.certificate.ssl.truststore.location": directory.join("clients.crt"),
    } });
    topic.java("configure-broker", trust).await.unwrap();

    assert_needs_certificate(&kafka(), &directory, settings.clone(), "done").await;
    assert_eq!(topic.records().await[0].json(), 1);

    let file = install(&directory, "app");
    let sink = kafka().open(&with(&settings, &[("client_cert_file", &file)])).unwrap();
    wait_for_answer(&*sink, "done").await;
    install(&directory, "stranger");
    assert_eq!(unreached(&*sink, &numbered(1)).await, 1);
    install(&directory, "expired");
    wait_for_answer(&*sink, "has expired").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn each_mechanism_takes_the_right_password_and_a_wrong_one_uses_no_attempt() {
    for mechanism in ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] {
        let topic = Topic::of_user("app").await;
        let settings = with(&topic.login_settings("app"), &[("mechanism", mechanism)]);

        let wrong = with(&settings, &[("password", "hidden")]);
        let answer = assert_answer(&wrong, "Kafka refused the login").await;
        assert!(answer.contains("check the user name") && !answer.contains("hidden"), "{answer}");

        assert_answer(&with(&settings, &[("password", PASSWORD)]), "done").await;
        assert_eq!(topic.records().await[0].json(), 1);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_login_uses_no_attempt() {
    let settings = Topic::missing().tls_settings("login");
    assert_answer(&settings, "requires a login, check the user name").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_ca_file_uses_no_attempt() {
    let file = std::env::temp_dir().join(unique("certificates"));
    let certificate = rcgen::generate_simple_self_signed(["a".to_owned()]).unwrap().cert.pem();
    std::fs::write(&file, certificate).unwrap();
    let url = format!("kafkas://127.0.0.1:{}", free_port());
    let settings = [("url", url.as_str()), ("topic", "a"), ("ca_file", file.to_str().unwrap())];
    let sink = kafka().open(&Settings::from(settings)).unwrap();
    std::fs::remove_file(&file).unwrap();
    assert_eq!(unreached(&*sink, &numbered(3)).await, 3);
}
