//! Kafka's logins, against the mock gateway and a mock of an OAuth provider.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine as _};
use postrider_core::{Answer, Answers, Settings, Sink};
use postrider_sinks::kafka;
use postrider_testkit::wait_until;
use serde_json::json;

use crate::client_certificates::{assert_needs_certificate, install, wait_for_answer};
use crate::kafka_gateway::{Demand, Gateway};
use crate::machine::deliver_with;
use crate::mock::{Mock, Seen, TemporaryFile, with_tls};
use crate::support::{TIMEOUT, answers, numbered};

const OAUTH: [(&str, &str); 3] = [
    ("mechanism", "OAUTHBEARER"),
    ("oauth_client_id", "shop"),
    ("oauth_client_secret", "hidden+\n"),
];
const IAM: [(&str, &str); 2] = [("mechanism", "AWS_MSK_IAM"), ("region", "eu-west-1")];

fn with(settings: &Settings, more: &[(&str, &str)]) -> Settings {
    settings.iter().chain(more.iter().copied()).collect()
}

fn token(text: &str, seconds: u64) -> (u16, String) {
    let body = json!({ "access_token": text, "token_type": "Bearer", "expires_in": seconds });
    (200, body.to_string())
}

/// A gateway and an OAuth provider.
struct Cluster {
    gateway: Gateway,
    provider: Mock,
    url: String,
    ca_file: TemporaryFile,
}

impl Cluster {
    async fn start(answer: impl FnMut(&Seen) -> (u16, String) + Send + 'static) -> Self {
        let gateway = Gateway::start(Demand::Sasl).await;
        let provider = Mock::start(answer).await;
        let (address, certificate) = with_tls(provider.address.clone()).await;
        let files = [&gateway.broker.file("tls.crt"), &certificate.0];
        let trusted = files.map(|path| std::fs::read_to_string(path).unwrap()).concat();
        let url = format!("https://{address}/token");
        Self { gateway, provider, url, ca_file: TemporaryFile::with(&trusted) }
    }

    fn open(&self, more: &[(&str, &str)]) -> Arc<dyn Sink> {
        let own = [("oauth_token_url", &*self.url), ("ca_file", &self.ca_file.0)];
        kafka().open(&with(&self.gateway.settings(), &[&OAUTH[..], &own, more].concat())).unwrap()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_certificate_is_presented_and_read_again_when_it_changes() {
    let gateway = Gateway::start(Demand::Certificate).await;
    assert_needs_certificate(&kafka(), &gateway.broker, gateway.settings(), "done").await;
    let file = install(&gateway.broker, "app");
    let sink = kafka().open(&with(&gateway.settings(), &[("client_cert_file", &file)])).unwrap();
    wait_for_answer(&*sink, "done").await;
    install(&gateway.broker, "expired");
    wait_for_answer(&*sink, "has expired").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_or_wrong_password_uses_no_attempt() {
    let gateway = Gateway::start(Demand::Sasl).await;
    for (login, expected) in [
        ("//", "requires a login, check the user name"),
        ("//app:wrong@", "); check the user name"),
        ("//app:right@", "done"),
    ] {
        let mut settings = gateway.settings();
        settings.set("url", settings.text("url").replace("//", login));
        wait_for_answer(&*kafka().open(&settings).unwrap(), expected).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_attempt_that_times_out_during_refusals_is_an_outage() {
    let cluster = Cluster::start(|_| token("wrong", 3600)).await;
    let sink = cluster.open(&[("timeout_ms", "300000")]);
    let batch = numbered(1);
    wait_until("the refusal is reported", TIMEOUT, async || {
        let answers = Answers::new(1);
        let _ = tokio::time::timeout(Duration::from_secs(1), sink.deliver(&batch, &answers)).await;
        match answers.take_answers().remove(0) {
            Some(Answer::Unreachable { error, .. }) if error.contains("refused the") => Ok(()),
            other => Err(format!("{other:?}")),
        }
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn one_token_serves_all_batches_and_is_sent_with_its_extensions() {
    let cluster = Cluster::start(|_| token("t", 3600)).await;
    let sink = cluster.open(&[
        ("oauth_scope", "read write"),
        ("oauth_audience", "kafka"),
        ("oauth_extensions", "logicalCluster=lkc-1, identityPoolId=p"),
    ]);
    tokio::join!(wait_for_answer(&*sink, "done"), wait_for_answer(&*sink, "done"));
    assert!(sink.check().await.unwrap().contains("`a` has 1 partitions"));
    let [request] = cluster.provider.seen().try_into().unwrap();
    let fields = ["grant_type", "scope", "audience"].map(|name| request.field(name));
    assert_eq!(fields, ["client_credentials", "read write", "kafka"]);
    let basic = format!("Basic {}", BASE64_STANDARD.encode("shop:hidden%2B"));
    assert_eq!(request.header("authorization"), basic);
    let expected = "n,,\x01auth=Bearer t\x01logicalCluster=lkc-1\x01identityPoolId=p\x01\x01";
    assert_eq!(cluster.gateway.logins()[0], expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_idle_client_gets_new_tokens_and_a_failed_renewal_is_reported() {
    let state = Arc::new(Mutex::new(token("old", 3)));
    let answer = Arc::clone(&state);
    let cluster = Cluster::start(move |_| answer.lock().unwrap().clone()).await;
    let sink = cluster.open(&[]);
    wait_for_answer(&*sink, "done").await;
    *state.lock().unwrap() = token("new", 3);
    wait_until("the client logs in with the new token", TIMEOUT, async || {
        let login = cluster.gateway.logins().pop().unwrap();
        login.contains("Bearer new").then_some(()).ok_or(login)
    })
    .await;
    *state.lock().unwrap() = (503, String::new());
    wait_until("a batch reports the provider", TIMEOUT, async || {
        let answer = answers(&*sink, &numbered(1)).await.remove(0);
        answer.starts_with("outage: no token").then_some(()).ok_or(answer)
    })
    .await;
    *state.lock().unwrap() = token("last", 3600);
    wait_for_answer(&*sink, "done").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_token_uses_no_attempt_and_is_replaced() {
    static IS_MENDED: AtomicBool = AtomicBool::new(false);
    let text = || if IS_MENDED.load(Ordering::SeqCst) { "right" } else { "wrong" };
    let cluster = Cluster::start(move |_| token(text(), 3600)).await;
    let sink = cluster.open(&[]);
    let answer = wait_for_answer(&*sink, "Kafka refused the login").await;
    assert!(answer.contains("`oauth_scope`") && !answer.contains("wrong"), "{answer}");
    IS_MENDED.store(true, Ordering::SeqCst);
    wait_for_answer(&*sink, "done").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unobtainable_token_uses_no_attempt_and_shows_no_secret() {
    const CASES: [(u16, &str, &str); 8] = [
        (401, r#"{"error":"invalid_client","error_description":"hidden+"}"#, "_secret`"),
        (401, "hidden", "`oauth_client_secret`"),
        (400, r#"{"error":"invalid_scope"}"#, "check `oauth_scope`"),
        (400, r#"{"error":"unauthorized_client"}"#, "client_credentials"),
        (302, "hidden", "`oauth_token_url`: it answered with status 302"),
        (503, r#"{"error":"hidden"}"#, "`oauth_token_url`: it answered with status 503"),
        (200, r#""hidden""#, "`oauth_token_url`: the response is not"),
        (200, r#"{"access_token":"hidden\u0001"}"#, "`oauth_token_url` is empty or malformed"),
    ];
    let cluster = Cluster::start(|request| {
        let (status, body, _) = CASES[request.field("scope").parse::<usize>().unwrap()];
        (status, body.to_owned())
    })
    .await;
    for (index, (.., expected)) in CASES.iter().enumerate() {
        let sink = cluster.open(&[("oauth_scope", &index.to_string())]);
        assert!(!wait_for_answer(&*sink, expected).await.contains("hidden"));
    }
    let sink = cluster.open(&[("ca_file", &cluster.gateway.broker.file("tls.crt"))]);
    wait_for_answer(&*sink, "the provider or its CA to `ca_file`").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_provider_may_want_the_secret_in_the_body_and_answer_loosely() {
    let cluster = Cluster::start(|request| match &*request.field("client_secret") {
        "hidden+" => (200, r#"{"access_token":"t","expires_in":"3599","scope":["a"]}"#.to_owned()),
        _ => (401, String::new()),
    })
    .await;
    wait_for_answer(&*cluster.open(&[]), "done").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_machine_s_aws_credentials_sign_only_for_hosts_that_it_names() {
    let gateway = Gateway::start(Demand::Sasl).await;
    let mock = Mock::start(|_| (404, String::new())).await;
    let settings = with(&with(&gateway.settings(), &IAM), &[("timeout_ms", "60000")]);
    let variables = [
        ("AWS_ACCESS_KEY_ID", "MACHINE"),
        ("AWS_SECRET_ACCESS_KEY", "hidden"),
        ("POSTRIDER_MSK_HOSTS", "localhost, 127.0.0.1"),
    ];
    for (variables, expected) in [
        (&variables[..2], "invalid: url: 127.0.0.1 is not a broker of MSK"),
        (&variables[2..], "outage: cannot get credentials"),
        (&variables[..], "done"),
    ] {
        assert!(gateway.logins().is_empty());
        let answers = deliver_with(&mock, variables, ("kafka", &settings), 1).await;
        assert!(answers[0].starts_with(expected), "{answers:?}");
    }
    let last_url = || {
        let login = gateway.logins().pop().unwrap();
        let token = login.split([' ', '\x01']).nth(2).unwrap();
        String::from_utf8(BASE64_URL_SAFE_NO_PAD.decode(token).unwrap()).unwrap()
    };
    assert!(last_url().contains("Credential=MACHINE%2F"));
    let settings = with(&settings, &[("access_key_id", "OWN"), ("access_key_secret", "hidden")]);
    wait_for_answer(&*kafka().open(&settings).unwrap(), "done").await;
    assert!(last_url().contains("Credential=OWN%2F"));
}

/// Opening a sink connects to nothing.
#[test]
fn settings_that_do_not_fit_the_mechanism_are_rejected() {
    const MSK: &str = "kafkas://b-1.a.kafka.eu-west-1.amazonaws.com:9098";
    let plain = Settings::from([("url", "kafkas://127.0.0.1:1"), ("topic", "a")]);
    let oauth = with(&with(&plain, &OAUTH), &[("oauth_token_url", "https://127.0.0.1:1")]);
    let iam = with(&plain, &[IAM[0], ("url", MSK)]);
    for (valid, name, value) in [
        (&plain, "oauth_client_secret", "hidden"),
        (&plain, "profile", "a"),
        (&oauth, "url", "kafkas://app:hidden@127.0.0.1:1"),
        (&oauth, "oauth_client_secret", ""),
        (&oauth, "oauth_token_url", "http://127.0.0.1:1"),
        (&oauth, "oauth_token_url", "https://app:hidden@127.0.0.1:1"),
        (&oauth, "oauth_token_url", "https://127.0.0.1:1?client_secret=hidden"),
        (&oauth, "oauth_extensions", "auth=hidden"),
        (&oauth, "oauth_extensions", "a=b,c"),
        (&iam, "region", "s3"),
        (&iam, "url", &MSK.replace("kafkas:", "kafka:")),
        (&iam, "url", &format!("{MSK},kafkas://127.0.0.1:1")),
    ] {
        assert!(kafka().open(valid).is_ok());
        let error = kafka().open(&with(valid, &[(name, value)])).err().expect(value);
        assert!(error.field() == name && !error.to_string().contains("hidden"), "{error}");
    }
}
