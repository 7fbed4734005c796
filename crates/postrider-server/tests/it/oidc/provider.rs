//! A small OpenID Connect provider. It checks the client as a real one does, and tests can change
//! whatever it says.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, MutexGuard};

use axum::extract::{RawQuery, Request, State};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{Html, IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use axum::{Form, Json, Router};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use reqwest::Url;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use tokio::net::TcpListener;

use super::keys::{Key, encode};
use crate::trust::TlsListener;

pub(super) const CLIENT: &str = "panel";
/// Has characters that HTTP basic authentication must encode.
pub(super) const SECRET: &str = "s3cret:with+signs";
const BASIC_LOGIN: &str = "panel:s3cret%3Awith%2Bsigns";
const ACCESS_TOKEN: &str = "the-access-token";

type Parameters = HashMap<String, String>;

/// What the provider does. In the changes to its documents, `null` removes a field.
pub(super) struct Behavior {
    pub(super) claims: Value,
    pub(super) header: Value,
    pub(super) metadata: Value,
    pub(super) tokens: Value,
    pub(super) userinfo: Value,
    pub(super) signer: Key,
    pub(super) published: Vec<Value>,
    /// How the client must authenticate: `basic`, `post` or `none`.
    pub(super) client_login: &'static str,
    pub(super) is_down: bool,
    /// Whether it refuses a code before it looks at the client, as Entra ID does.
    pub(super) is_entra: bool,
    /// The paths that were requested.
    pub(super) requests: Vec<String>,
    /// The authorization request behind each unused code.
    codes: HashMap<String, Parameters>,
}

#[derive(Clone)]
pub(super) struct Provider {
    pub(super) issuer: String,
    behavior: Arc<Mutex<Behavior>>,
}

pub(super) fn now() -> i64 {
    time::OffsetDateTime::now_utc().unix_timestamp()
}

fn changed(mut document: Value, changes: &Value) -> Value {
    let fields = document.as_object_mut().unwrap();
    fields.extend(changes.as_object().cloned().unwrap_or_default());
    fields.retain(|_, value| !value.is_null());
    document
}

impl Provider {
    /// Calls itself `localhost`, which for a browser is another site than the panel's 127.0.0.1.
    pub(super) async fn start() -> Self {
        let socket = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = socket.local_addr().unwrap().port();
        let (provider, router) = Self::new(format!("http://localhost:{port}"));
        tokio::spawn(async move { axum::serve(socket, router).await });
        provider
    }

    /// Returns its self-signed certificate too.
    pub(super) async fn start_with_tls() -> (Self, String) {
        let socket = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (provider, router) = Self::new(format!("https://{}", socket.local_addr().unwrap()));
        let (listener, certificate) = TlsListener::new(socket);
        tokio::spawn(async move { axum::serve(listener, router).await });
        (provider, certificate)
    }

    fn new(issuer: String) -> (Self, Router) {
        let signer = Key::generate("ES256", "first");
        let behavior = Behavior {
            claims: Value::Null,
            header: Value::Null,
            metadata: Value::Null,
            tokens: Value::Null,
            userinfo: json!({ "sub": "1" }),
            published: vec![signer.jwk()],
            signer,
            client_login: "basic",
            is_down: false,
            is_entra: false,
            requests: Vec::new(),
            codes: HashMap::new(),
        };
        let provider = Self { issuer, behavior: Arc::new(Mutex::new(behavior)) };
        let router = Router::new()
            .route("/.well-known/openid-configuration", get(metadata))
            .route("/authorize", get(login_page).post(login))
            .route("/token", post(token))
            .route("/keys", get(keys))
            .route("/userinfo", get(userinfo))
            .route("/logout", get(Html("Signed out")))
            .layer(from_fn_with_state(provider.clone(), count))
            .with_state(provider.clone());
        (provider, router)
    }

    pub(super) fn behavior(&self) -> MutexGuard<'_, Behavior> {
        self.behavior.lock().unwrap()
    }

    pub(super) fn requests(&self, path: &str) -> usize {
        self.behavior().requests.iter().filter(|requested| *requested == path).count()
    }

    /// Signs the person in, and returns the URL to which the browser is sent back.
    pub(super) fn approve(&self, url: &str) -> Url {
        assert!(url.starts_with(&format!("{}/authorize?", self.issuer)), "{url}");
        let asked: Parameters = Url::parse(url).unwrap().query_pairs().into_owned().collect();
        assert_eq!((&*asked["response_type"], &*asked["client_id"]), ("code", CLIENT));
        assert_eq!(asked["scope"], "openid profile email");
        assert_eq!(asked["code_challenge_method"], "S256");
        let code = uuid::Uuid::new_v4().to_string();
        let back = [("code", &code), ("state", &asked["state"]), ("iss", &self.issuer)];
        let back = Url::parse_with_params(&asked["redirect_uri"], back).unwrap();
        self.behavior().codes.insert(code, asked);
        back
    }
}

async fn count(State(provider): State<Provider>, request: Request, next: Next) -> Response {
    provider.behavior().requests.push(request.uri().path().to_owned());
    if provider.behavior().is_down {
        return StatusCode::BAD_GATEWAY.into_response();
    }
    next.run(request).await
}

async fn metadata(State(provider): State<Provider>) -> Json<Value> {
    let issuer = &provider.issuer;
    let document = json!({
        "issuer": issuer,
        "authorization_endpoint": format!("{issuer}/authorize?policy=staff"),
        "token_endpoint": format!("{issuer}/token"),
        "jwks_uri": format!("{issuer}/keys"),
        "userinfo_endpoint": format!("{issuer}/userinfo"),
        "authorization_response_iss_parameter_supported": true,
    });
    Json(changed(document, &provider.behavior().metadata))
}

async fn login_page() -> Html<&'static str> {
    Html("<form method=post><button id=login>Continue as Alice</button></form>")
}

async fn login(State(provider): State<Provider>, RawQuery(query): RawQuery) -> Redirect {
    let url = format!("{}/authorize?{}", provider.issuer, query.unwrap());
    Redirect::to(provider.approve(&url).as_str())
}

async fn keys(State(provider): State<Provider>) -> Json<Value> {
    Json(json!({ "keys": provider.behavior().published }))
}

async fn userinfo(State(provider): State<Provider>, headers: HeaderMap) -> Json<Value> {
    assert_eq!(headers["authorization"], format!("Bearer {ACCESS_TOKEN}"));
    Json(provider.behavior().userinfo.clone())
}

async fn token(
    State(provider): State<Provider>,
    headers: HeaderMap,
    Form(form): Form<Parameters>,
) -> (StatusCode, Json<Value>) {
    let mut behavior = provider.behavior();
    let field = |name: &str| form.get(name).map(String::as_str);
    if behavior.is_entra && field("code").is_some() {
        let error = json!({ "error": "invalid_grant", "error_description": "AADSTS9002313" });
        return (StatusCode::BAD_REQUEST, Json(error));
    }
    let header = headers.get("authorization").map(|value| value.to_str().unwrap());
    let basic = format!("Basic {}", STANDARD.encode(BASIC_LOGIN));
    let expected = match behavior.client_login {
        "basic" => (Some(basic.as_str()), None, None),
        "post" => (None, Some(CLIENT), Some(SECRET)),
        _ => (None, Some(CLIENT), None),
    };
    if (header, field("client_id"), field("client_secret")) != expected {
        let description = format!("{SECRET} is not what was expected");
        let error = json!({ "error": "invalid_client", "error_description": description });
        return (StatusCode::UNAUTHORIZED, Json(error));
    }
    let asked = behavior.codes.remove(field("code").unwrap_or_default()).filter(|asked| {
        form["grant_type"] == "authorization_code"
            && asked["redirect_uri"] == form["redirect_uri"]
            && asked["code_challenge"] == encode(Sha256::digest(&form["code_verifier"]))
    });
    let Some(asked) = asked else {
        return (StatusCode::BAD_REQUEST, Json(json!({ "error": "invalid_grant" })));
    };
    let claims = json!({
        "iss": provider.issuer, "sub": "1", "aud": CLIENT, "nonce": asked["nonce"],
        "iat": now(), "exp": now() + 3600,
        "email": "alice@example.com", "email_verified": true, "groups": ["staff", "ops"],
    });
    let header = changed(behavior.signer.header(), &behavior.header);
    let id_token = behavior.signer.sign(&header, &changed(claims, &behavior.claims));
    let tokens = json!({ "id_token": id_token, "access_token": ACCESS_TOKEN });
    (StatusCode::OK, Json(changed(tokens, &behavior.tokens)))
}
