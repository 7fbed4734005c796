//! Google's credentials, against a mock of the token endpoint and the metadata server.

use std::process::Command;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use postrider_core::Settings;
use ring::signature::{RSA_PKCS1_2048_8192_SHA256, RsaKeyPair, UnparsedPublicKey};
use rustls_pki_types::PrivatePkcs8KeyDer;
use rustls_pki_types::pem::PemObject as _;
use serde_json::{Value, json};

use crate::machine::deliver_with;
use crate::mock::{Mock, TemporaryFile};
use crate::pubsub_mock::{Topics, error};
use crate::support::{answers, kinds, numbered};

const METADATA: &str = "/computeMetadata/v1/instance/service-accounts/default/token";
const EMAIL: &str = "app@shop.example";

/// Starts the mock. It names each token after its source and numbers it, as in `metadata-1`.
async fn google(lifetime_s: u32, revoked: &'static str) -> Mock {
    let mut topics = Topics::with("orders");
    let mut issued = 0;
    Mock::start(move |request| {
        let source = match request.path.as_str() {
            METADATA if request.header("metadata-flavor") == "Google" => "metadata",
            "/token" if request.field("grant_type").ends_with(":jwt-bearer") => "key",
            "/sts" if request.field("subject_token") == "jwt" => "federated",
            _ if request.header("authorization").ends_with(revoked) => {
                return error(401, "UNAUTHENTICATED", &format!("{revoked} is revoked"));
            }
            _ => return topics.answer(request),
        };
        issued += 1;
        let token = format!("{source}-{issued}");
        let json =
            json!({ "access_token": token, "expires_in": lifetime_s, "token_type": "Bearer" });
        (200, json.to_string())
    })
    .await
}

/// Returns the token of each request that publishes.
fn tokens(mock: &Mock) -> Vec<String> {
    let published = mock.seen().into_iter().filter(|request| request.path.ends_with(":publish"));
    published.map(|request| request.header("authorization").replace("Bearer ", "")).collect()
}

fn settings(more: &[(&str, &str)]) -> Settings {
    [("topic", "projects/shop/topics/orders")].iter().chain(more).copied().collect()
}

/// Returns a new key file, whose tokens come from the mock.
fn key_file(mock: &Mock) -> Value {
    let generate = ["genpkey", "-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048"];
    let pem = String::from_utf8(Command::new("openssl").args(generate).output().unwrap().stdout);
    json!({
        "type": "service_account", "client_email": EMAIL, "private_key": pem.unwrap(),
        "token_uri": format!("{}/token", mock.url()),
    })
}

#[tokio::test]
async fn a_key_in_the_settings_signs_for_one_token_that_is_limited_to_pubsub() {
    let mock = google(3600, "none").await;
    let key = key_file(&mock);
    let settings = settings(&[("url", &mock.url()), ("credentials", &key.to_string())]);
    let sink = postrider_sinks::pubsub().open(&settings).unwrap();
    assert!(sink.check().await.unwrap().contains("`credentials` for the topic `orders`"));
    assert_eq!(answers(&*sink, &numbered(1)).await, ["done"]);
    assert_eq!(tokens(&mock), ["key-1"]);
    let assertion = mock.seen()[0].field("assertion");
    let (signed, signature) = assertion.rsplit_once('.').unwrap();
    let pem = key["private_key"].as_str().unwrap().as_bytes();
    let der = PrivatePkcs8KeyDer::from_pem_slice(pem).unwrap();
    let pair = RsaKeyPair::from_pkcs8(der.secret_pkcs8_der()).unwrap();
    let decode = |part: &str| BASE64_URL_SAFE_NO_PAD.decode(part).unwrap();
    let public = UnparsedPublicKey::new(&RSA_PKCS1_2048_8192_SHA256, pair.public());
    public.verify(signed.as_bytes(), &decode(signature)).unwrap();
    let claims: Value = serde_json::from_slice(&decode(signed.split_once('.').unwrap().1)).unwrap();
    assert_eq!([&claims["iss"], &claims["aud"]], [&key["client_email"], &key["token_uri"]]);
    assert_eq!(claims["scope"], "https://www.googleapis.com/auth/pubsub");
}

#[tokio::test]
async fn a_key_in_the_settings_cannot_fetch_its_token_from_a_third_host() {
    let internal = google(3600, "none").await;
    let own = google(3600, "none").await;
    let key = key_file(&internal).to_string();
    let settings = settings(&[("url", &own.url()), ("credentials", &key)]);
    let refused = postrider_sinks::pubsub().open(&settings).err().unwrap().to_string();
    assert!(refused.contains("`token_uri` that is not Google's"), "{refused}");
}

#[tokio::test]
async fn the_file_of_the_machine_comes_before_its_metadata_server() {
    let mock = google(3600, "none").await;
    let jwt = TemporaryFile::with("jwt");
    let federation = json!({
        "type": "external_account", "audience": "shop", "credential_source": { "file": jwt.0 },
        "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
        "token_url": format!("{}/sts", mock.url()),
    });
    let files = [key_file(&mock), federation].map(|json| TemporaryFile::with(&json.to_string()));
    for file in [files[0].0.as_str(), &files[1].0, ""] {
        let variables = [("GOOGLE_APPLICATION_CREDENTIALS", file)];
        assert_eq!(
            deliver_with(&mock, &variables, ("pubsub", &settings(&[])), 2).await,
            ["done"; 2]
        );
    }
    let expected = ["key-1", "federated-2", "metadata-3"].map(|token| [token; 2]);
    assert_eq!(tokens(&mock), expected.concat());
}

#[tokio::test]
async fn a_missing_file_is_reported_instead_of_using_the_metadata_server() {
    let mock = google(3600, "none").await;
    let variables = [("GOOGLE_APPLICATION_CREDENTIALS", "/no/such/file")];
    let answers = deliver_with(&mock, &variables, ("pubsub", &settings(&[])), 1).await;
    assert!(answers[0].starts_with("outage: cannot read /no/such/file"), "{answers:?}");
    assert!(mock.seen().is_empty());
}

#[tokio::test]
async fn a_token_is_replaced_when_it_is_about_to_expire_or_is_refused() {
    for (lifetime_s, revoked, expected) in [(100, "none", "done"), (3600, "metadata-1", "outage")] {
        let mock = google(lifetime_s, revoked).await;
        let answers = deliver_with(&mock, &[], ("pubsub", &settings(&[])), 2).await;
        assert_eq!(kinds(&answers), [expected, "done"]);
        assert!(!answers[0].contains("metadata-1"));
        assert_eq!(tokens(&mock), ["metadata-1", "metadata-2"]);
    }
}

#[tokio::test]
async fn an_endpoint_in_the_settings_gets_no_token_of_the_machine() {
    let mock = google(3600, "none").await;
    let settings = settings(&[("url", &mock.url())]);
    assert_eq!(deliver_with(&mock, &[], ("pubsub", &settings), 1).await, ["done"]);
    assert_eq!((tokens(&mock), mock.seen().len()), (vec![String::new()], 1));
}

#[test]
fn the_settings_take_only_a_service_account_and_never_quote_it() {
    let account =
        json!({ "type": "service_account", "client_email": EMAIL, "private_key": "s3cret" });
    for (credentials, expected) in [
        ("/keys/s3cret.json".to_owned(), "not its path"),
        (
            json!({ "type": "external_account", "audience": "s3cret" }).to_string(),
            "is not a service",
        ),
        (json!({ "type": "service_account" }).to_string(), "has no `client_email`"),
        (account.to_string(), "has no RSA key"),
    ] {
        let refused = postrider_sinks::pubsub().open(&settings(&[("credentials", &credentials)]));
        let refused = refused.err().unwrap().to_string();
        assert!(refused.contains(expected) && !refused.contains("s3cret"), "{refused}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_emulator_of_the_environment_gets_the_events_and_no_token() {
    let real = google(3600, "none").await;
    let emulator = google(3600, "none").await;
    let variables = [("PUBSUB_EMULATOR_HOST", &*emulator.address)];
    assert_eq!(deliver_with(&real, &variables, ("pubsub", &settings(&[])), 1).await, ["done"]);
    assert_eq!((real.seen().len(), tokens(&emulator)), (0, vec![String::new()]));
}
