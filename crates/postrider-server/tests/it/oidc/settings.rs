//! The settings: kinds of clients, files, errors at startup, reloading and the doctor.

use std::path::PathBuf;

use nix::sys::signal::Signal;
use postrider_testkit::wait_until;
use serde_json::{Value, json};

use super::provider::{CLIENT, Provider, SECRET};
use super::visitor::Visitor;
use super::{flags, serve};
use crate::http::Served;
use crate::program::{PATIENCE, Program, command, end};

/// A file that goes with its test.
struct File(PathBuf);

impl File {
    fn with(text: &str) -> Self {
        let path = std::env::temp_dir().join(format!("oidc-{}", uuid::Uuid::new_v4()));
        std::fs::write(&path, text).unwrap();
        Self(path)
    }

    fn path(&self) -> &str {
        self.0.to_str().unwrap()
    }
}

impl Drop for File {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(&self.0);
    }
}

fn config(provider: &Provider, more: &str) -> String {
    format!("oidc_issuer = '{}/'\noidc_client_id = '{CLIENT}'\n{more}", provider.issuer)
}

#[tokio::test]
async fn a_public_client_and_one_that_must_post_its_secret_sign_in() {
    let provider = Provider::start().await;
    provider.behavior().client_login = "none";
    let public = Served::serve(Program::migrated().await, &flags(&provider)).await;
    Visitor::signed_in(&public, &provider).await;
    provider.behavior().client_login = "post";
    provider.behavior().metadata =
        json!({ "token_endpoint_auth_methods_supported": ["client_secret_post"] });
    Visitor::signed_in(&serve(&provider, &[]).await, &provider).await;
}

#[tokio::test]
async fn a_private_authority_and_the_secret_come_from_files_and_are_reloaded() {
    let (provider, certificate) = Provider::start_with_tls().await;
    let ca = File::with(&certificate);
    let secret = File::with(&format!("{SECRET}\r\n"));
    let base =
        format!("oidc_viewer_groups = ['staff']\noidc_client_secret_file = {:?}\n", secret.0);
    let file = File::with(&config(&provider, &base));
    let served = Served::serve(Program::migrated().await, &["-v", "--config", file.path()]).await;
    Visitor::of(&served).get("/sign-in/oidc").await.refuses(503, "not set up correctly");
    served.running.wait_for("must be in oidc_ca_file").await;

    let trusting = config(&provider, &format!("{base}oidc_ca_file = {:?}\n", ca.0));
    std::fs::write(&file.0, &trusting).unwrap();
    served.running.signal(Signal::SIGHUP);
    served.running.wait_for("configuration reloaded").await;
    assert_eq!(Visitor::signed_in(&served, &provider).await.role().await, "viewer");

    std::fs::write(&secret.0, "\n").unwrap();
    served.running.signal(Signal::SIGHUP);
    served.running.wait_for("not reloaded: oidc_client_secret_file").await;
    Visitor::signed_in(&served, &provider).await;
    assert!(!served.running.err().concat().contains(SECRET));
}

#[tokio::test]
async fn invalid_settings_stop_the_server_before_it_connects_to_anything() {
    let provider = Provider::start().await;
    let discovery = format!("{}/.well-known/openid-configuration", provider.issuer);
    for (name, value, words) in [
        ("OIDC_ISSUER", "", "oidc_issuer is not set"),
        ("OIDC_ISSUER", "http://id.example", "must begin with https://"),
        ("OIDC_ISSUER", &discovery, "leave out /.well-known"),
        ("OIDC_CLIENT_ID", "", "oidc_client_id: expected"),
        ("OIDC_ADMIN_GROUPS", "", "nobody could sign in"),
        ("OIDC_CLIENT_SECRET", "hidden\nlines", "comes from POSTRIDER_OIDC_CLIENT_SECRET"),
        ("OIDC_CLIENT_SECRET_FILE", "no-such-file", "no-such-file cannot be read"),
        ("OIDC_CA_FILE", "no-such-file", "oidc_ca_file: the file"),
        ("OIDC_GROUPS_CLAIM", "preferred_username", "choose their role"),
        ("OIDC_REQUIRED_CLAIMS", "hd", "CLAIM=VALUE"),
        ("OIDC_SESSION_LIFETIME", "8d", "from 1m to 7d"),
        ("PANEL_ADDRESS", "http://panel.example", "browsers drop the session cookie"),
        ("PANEL_ADDRESS", "https://panel.example/other", "not base_path, /ops"),
        ("PANEL_ADDRESS", "https://panel.example?a", "only the panel's host"),
    ] {
        let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--base-path", "/ops"]);
        serve.env("POSTRIDER_OIDC_ISSUER", &provider.issuer);
        serve.env("POSTRIDER_OIDC_CLIENT_ID", CLIENT).env("POSTRIDER_OIDC_ADMIN_GROUPS", "owners");
        serve.env(format!("POSTRIDER_{name}"), value);
        let ended = end(serve).await.code(2).complains(words);
        assert!(!ended.err.contains("hidden"), "{ended:?}");
    }
    assert!(provider.behavior().requests.is_empty());
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn the_doctor_tries_the_provider_and_the_client_and_hides_the_secret() {
    let provider = Provider::start().await;
    let program = Program::migrated().await;
    let more = format!("oidc_admin_groups = 'owners'\noidc_client_secret = '{SECRET}'");
    let file = File::with(&config(&provider, &more));
    let finds = async |listen: &str, level: &str, words: &str| {
        let mut doctor = program.command(&["doctor", "--json", "--config", file.path()]);
        doctor.env("POSTRIDER_LISTEN", listen);
        let ended = end(doctor).await;
        assert!(!ended.out.contains(SECRET) && !ended.err.contains(SECRET), "{ended:?}");
        let report = ended.json();
        let finding = report["findings"].as_array().unwrap().last().unwrap();
        assert_eq!((&finding["check"], &finding["level"]), (&json!("sign-in"), &json!(level)));
        assert!(finding["found"].as_str().unwrap().contains(words), "{finding}");
        assert!(level != "problem" || ended.code == 1, "{ended:?}");
    };
    finds("127.0.0.1:9000", "ok", "allow http://127.0.0.1:9000/sign-in/oidc/callback").await;
    finds("0.0.0.0:9000", "problem", "panel_address: is needed").await;
    let missing = format!("{}/missing", provider.issuer);
    for (metadata, level, words) in [
        (json!({ "issuer": "https://other.example" }), "problem", "calls itself"),
        (json!({ "authorization_endpoint": "http://id.example" }), "problem", "with https://"),
        (json!({ "token_endpoint": null }), "problem", "lacks the expected fields"),
        (json!({ "jwks_uri": missing }), "problem", "status 404"),
        (json!({ "padding": "a".repeat(600_000) }), "problem", "more than 524288 bytes"),
        (json!({ "id_token_signing_alg_values_supported": ["HS256"] }), "problem", "none of"),
        (json!({ "code_challenge_methods_supported": ["plain"] }), "warning", "PKCE"),
    ] {
        provider.behavior().metadata = metadata;
        finds("off", level, words).await;
    }
    provider.behavior().metadata = Value::Null;
    provider.behavior().client_login = "none";
    finds("off", "problem", "rejects the client id or secret").await;
    provider.behavior().is_entra = true;
    finds("off", "problem", "rejects the client id or secret").await;
    provider.behavior().client_login = "basic";
    finds("off", "ok", "responds").await;
}

#[tokio::test]
async fn a_reload_names_what_it_leaves_as_it_was() {
    let provider = Provider::start().await;
    let file = File::with(&config(&provider, "oidc_viewer_groups = ['staff', 'guests']"));
    let served = Served::serve(Program::migrated().await, &["-v", "--config", file.path()]).await;
    let mut reloads = 0;
    let mut warnings_after = async |settings: &str| {
        let earlier = served.running.err().len();
        std::fs::write(&file.0, config(&provider, settings)).unwrap();
        served.running.signal(Signal::SIGHUP);
        reloads += 1;
        wait_until("the file is reloaded", PATIENCE, async || {
            let log = served.running.err().concat();
            (log.matches("configuration reloaded").count() == reloads).then_some(()).ok_or(log)
        })
        .await;
        served.running.err()[earlier..].concat()
    };
    let restart = "after a restart";
    let sessions = "keep their role";

    // A flag overrides `webhook_allow`.
    let wider = "oidc_viewer_groups = ['staff', 'guests', 'more']\nredact = 'email'\n\
        webhook_allow = '127.0.0.2'";
    let log = warnings_after(wider).await;
    assert!(!log.contains(restart) && !log.contains(sessions), "{log}");

    let log = warnings_after("oidc_viewer_groups = ['staff']\npool_size = 77").await;
    assert!(log.contains(&format!("{restart}: pool_size")) && log.contains(sessions), "{log}");

    let log = warnings_after("oidc_viewer_groups = ['staff']").await;
    assert!(!log.contains(restart) && !log.contains(sessions), "{log}");
}

#[tokio::test]
async fn an_unreachable_provider_is_reported_with_the_proxy_that_is_not_used() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let closing = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { while listener.accept().await.is_ok() {} });
    let program = Program::migrated().await;
    let settings = "oidc_client_id = 'c'\noidc_viewer_groups = 'staff'";
    let file = File::with(&format!("oidc_issuer = '{closing}'\n{settings}"));

    for proxy in [closing.as_str(), ""] {
        let mut doctor = program.command(&["doctor", "--config", file.path()]);
        doctor.env("HTTPS_PROXY", proxy).env_remove("https_proxy");
        let out = end(doctor).await.code(1).out;
        assert_eq!(out.contains("sign-in does not use HTTPS_PROXY"), !proxy.is_empty(), "{out}");
    }
}
