//! The logins of endpoints on every surface, and against a real OAuth provider.

use std::path::PathBuf;
use std::process::Stdio;

use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use reqwest::Method;
use serde_json::{Value, json};
use time::{Duration, OffsetDateTime};

use crate::http::{Served, read_json};
use crate::portal::link;
use crate::program::{Program, Running};
use crate::settings::{page, run, submit};

const SECRET: &str = "hidden+/ :%secret";

/// Starts a script of `tests/peers` with Node.
pub(crate) fn peer(script: &str, argument: &str) -> tokio::process::Command {
    let here = env!("CARGO_MANIFEST_DIR");
    let mut node = tokio::process::Command::new("node");
    node.arg(format!("{here}/tests/peers/{script}"));
    node.args([&format!("{here}/../../target/ci-tools"), argument]);
    node.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true);
    node
}

/// A folder with `ca.pem`, and `NAME.pem` and `NAME.key` for the certificates that it has issued.
pub(crate) struct Certificates(PathBuf);

impl Certificates {
    pub(crate) fn new() -> Self {
        let this = Self(std::env::temp_dir().join(format!("logins-{}", uuid::Uuid::new_v4())));
        std::fs::create_dir(&this.0).unwrap();
        let mut authority = CertificateParams::default();
        authority.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let authority = CertifiedIssuer::self_signed(authority, KeyPair::generate().unwrap());
        let authority = authority.unwrap();
        std::fs::write(this.path("ca.pem"), authority.pem()).unwrap();
        for (name, days) in [("server", 90), ("ann", 90), ("bob", 3), ("expired", -1)] {
            let mut params = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
            params.distinguished_name.push(DnType::CommonName, name);
            params.not_after = OffsetDateTime::now_utc() + Duration::days(days);
            let key = KeyPair::generate().unwrap();
            let pem = params.signed_by(&key, &authority).unwrap().pem();
            std::fs::write(this.path(&format!("{name}.pem")), pem).unwrap();
            std::fs::write(this.path(&format!("{name}.key")), key.serialize_pem()).unwrap();
        }
        this
    }

    pub(crate) fn path(&self, name: &str) -> String {
        self.0.join(name).to_str().unwrap().to_owned()
    }

    fn text(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap()
    }

    /// The settings of an endpoint with both logins.
    pub(crate) fn settings(&self, origin: &str) -> Value {
        json!({
            "url": format!("{origin}/in"), "types": ["**"], "oauth_scope": "hooks",
            "oauth_token_url": format!("{origin}/token"), "oauth_client_id": "basic",
            "oauth_client_secret": SECRET, "client_certificate": self.text("ann.pem"),
            "client_key": self.text("ann.key"),
        })
    }
}

impl Drop for Certificates {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

pub(crate) async fn patch(served: &Served, change: &Value) -> Value {
    read_json(served.send(Method::PATCH, "/v1/endpoints/1", "", change).await).await.1
}

#[tokio::test]
#[ignore = "full tier: needs Node"]
async fn a_real_provider_and_receiver_accept_the_login_and_its_rotation() {
    let files = Certificates::new();
    let others = Certificates::new();
    let untrusted = others.text("ann.pem") + &others.text("ann.key");
    let receiver = Running::spawn(peer("receiver.mjs", &files.path("")));
    let origin = receiver.wait_for("https://127.0.0.1:").await;
    let trust = ["--webhook-ca-file", &files.path("ca.pem")];
    let served = Served::serve(Program::migrated().await, &trust).await;
    served.post("/v1/endpoints", "", &files.settings(&origin)).await.error_for_status().unwrap();
    for (change, is_delivered, expected) in [
        (json!({}), true, "ann basic"),
        (json!({}), true, "ann basic"),
        (json!({ "oauth_client_id": "post", "oauth_client_auth": "post" }), true, "ann post"),
        (
            json!({ "client_certificate": files.text("bob.key") + &files.text("bob.pem") }),
            true,
            "bob",
        ),
        (json!({ "oauth_client_secret": "wrong" }), false, "(invalid_client); check the client id"),
        (json!({ "oauth_token_url": null }), false, "401"),
        (json!({ "client_certificate": untrusted }), false, "client certificate"),
        (json!({ "client_certificate": null }), false, "client certificate"),
    ] {
        assert_eq!(patch(&served, &change).await["id"], 1);
        let sent = read_json(served.post("/v1/endpoints/1/test", "", &json!({})).await).await.1;
        assert!(sent["delivered"] == is_delivered && sent.to_string().contains(expected), "{sent}");
    }
}

#[tokio::test]
#[ignore = "full tier: needs Node"]
async fn a_receiver_that_asks_for_the_certificate_by_renegotiation_is_told_the_remedy() {
    let files = Certificates::new();
    let receiver = Running::spawn(peer("renegotiating.mjs", &files.path("")));
    let url = receiver.wait_for("https://127.0.0.1:").await;
    let trust = ["--webhook-ca-file", &files.path("ca.pem")];
    let served = Served::serve(Program::migrated().await, &trust).await;
    let identity = files.text("ann.pem") + &files.text("ann.key");
    let endpoint = json!({ "url": url, "types": ["**"], "client_certificate": identity });
    served.post("/v1/endpoints", "", &endpoint).await.error_for_status().unwrap();

    let sent = read_json(served.post("/v1/endpoints/1/test", "", &json!({})).await).await.1;
    let failure = sent.to_string();
    assert!(
        failure.contains("ask in the first handshake") && !failure.contains("cipher"),
        "{sent}"
    );
}

#[tokio::test]
async fn a_login_is_checked_and_stays_with_its_urls() {
    let served = Served::start().await;
    let files = Certificates::new();
    served.post("/v1/endpoints", "", &files.settings("https://a.example")).await;
    let before = patch(&served, &json!({})).await;
    let other = "https://b.example/";
    let certificate = files.text("ann.pem");
    let expired = files.text("expired.pem");
    for (change, expected) in [
        (json!({ "oauth_token_url": "http://10.0.0.1/" }), "oauth_token_url: the URL points to"),
        (json!({ "url": other }), "oauth_client_secret: the URL has changed"),
        (json!({ "oauth_token_url": other }), "oauth_client_secret: the token URL has changed"),
        (
            json!({ "url": other, "oauth_client_secret": "a", "client_certificate": certificate }),
            "client_key: the URL has changed",
        ),
        (json!({ "oauth_token_url": "https://a.example/?client_secret=a" }), "must not contain"),
        (json!({ "oauth_client_id": null }), "oauth_client_id: is required"),
        (json!({ "oauth_token_url": null, "oauth_scope": "a" }), "oauth_token_url: is required"),
        (json!({ "headers": { "Authorization": "a" } }), "is set by the OAuth login"),
        (json!({ "client_key": files.text("bob.key") }), "does not match"),
        (json!({ "client_key": null }), "client_key: is required"),
        (json!({ "client_certificate": "MIIKCQIBAzCC" }), "with `openssl pkcs12 -in FILE -nodes`"),
        (json!({ "client_certificate": expired + &files.text("expired.key") }), "expired on"),
    ] {
        let refused = patch(&served, &change).await;
        assert!(refused["status"] == 400 && refused.to_string().contains(expected), "{refused}");
    }
    assert_eq!(patch(&served, &json!({})).await, before);
    assert_eq!(patch(&served, &files.settings("https://b.example")).await["id"], 1);
}

#[tokio::test]
async fn a_tenant_sets_a_login_whose_secrets_nothing_shows() {
    let served = Served::start().await;
    let files = Certificates::new();
    let base = link(&served, "acme").await;
    let settings = files.settings("https://a.example");
    let texts = settings.as_object().unwrap().iter();
    let entered = texts.map(|(key, value)| (key.clone(), value.as_str().unwrap_or("**")));
    submit(&served, &format!("{base}/new"), entered.collect()).await;
    let row = "select n::text || encode(headers_sealed, 'escape') from postrider.endpoint n";
    let mut texts = vec![served.program.client.query_one(row, &[]).await.unwrap().get(0)];
    texts.push(run(&served, &["endpoints", "show", "1"]).await);
    for path in [&format!("{base}/1"), &format!("{base}/1/edit"), "/endpoints/1", "/v1/endpoints"] {
        texts.push(page(&served, path).await);
    }
    for text in texts {
        assert!(text.contains("a.example/token"), "{text}");
        assert!(!text.contains("hidden+") && !text.contains("PRIVATE"), "{text}");
    }
    let certificate = files.path("bob.pem");
    let key = files.path("bob.key");
    let renew = ["--client-certificate", &certificate, "--client-key", &key];
    run(&served, &[&["endpoints", "update", "1"], &renew[..]].concat()).await;
    served.program.run(&["doctor"]).await.says("that of endpoint 1 expires in");
    submit(&served, &format!("{base}/1/edit"), vec![("no_client_certificate".into(), "yes")]).await;
    assert_eq!(patch(&served, &json!({})).await["login_secrets"], json!(["oauth_client_secret"]));
}

#[tokio::test]
async fn a_plan_shows_no_client_secret_and_keeps_a_login_that_it_does_not_name() {
    let served = Served::start().await;
    let files = Certificates::new();
    let plan = "[endpoints.a]\nurl = 'https://a.example/'\ntypes = ['**']\noauth_client_id = 'a'
        oauth_token_url = 'https://a.example/token'\noauth_client_secret = { env = 'SECRET' }";
    let path = files.path("plan.toml");
    std::fs::write(&path, plan).unwrap();
    assert!(!run(&served, &["apply", &path]).await.contains("whsk_"));
    run(&served, &["plan", "--check", &path]).await;
    patch(&served, &json!({ "oauth_client_secret": SECRET })).await;
    let shown = run(&served, &["plan", &path]).await;
    assert!(shown.contains(r#"oauth_client_secret  "(a value)" -> "(another value)""#), "{shown}");
    for (rest, secrets) in
        [("", json!(["oauth_client_secret"])), ("oauth_token_url = ''", json!([]))]
    {
        std::fs::write(&path, plan.split("oauth").next().unwrap().to_owned() + rest).unwrap();
        run(&served, &["apply", &path]).await;
        assert_eq!(patch(&served, &json!({})).await["login_secrets"], secrets);
    }
}
