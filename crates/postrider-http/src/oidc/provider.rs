//! The requests to the identity provider: discovery, keys and userinfo, and the client for all.
//!
//! Invariants: every endpoint uses TLS, unless the provider is on this machine; requests are
//! limited in time, size and number; redirects are not followed.

use std::sync::Arc;
use std::time::Duration;

use axum::http::header::{ACCEPT, AUTHORIZATION, USER_AGENT};
use oauth2::HttpRequest;
use postrider_http_client::{Answer, Client, FailureKind, Guard, HeaderValue, Target};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::sync::Semaphore;

use super::cache::Cache;
use super::claims::Claims;
use super::failure::{Failure, quote};
use super::id_token::{Expected, KeySet};
use super::settings::is_secure;
use super::tokens::Tokens;
use super::{OidcError, OidcSettings};

/// The time for one request. A sign-in makes up to five, within the server's limit of a minute.
const DEADLINE: Duration = Duration::from_secs(10);
/// The largest response. Tokens that list hundreds of groups have tens of kilobytes.
const BODY_BYTES_MAX: usize = 512 * 1024;
/// The most requests at a time.
const REQUESTS_MAX: usize = 16;

pub(super) const UNEXPECTED_JSON: &str = "JSON that lacks the expected fields";

pub(super) struct Provider {
    pub(super) settings: OidcSettings,
    client: Client,
    requests: Semaphore,
    metadata: Cache<Metadata>,
    keys: Cache<KeySet>,
}

/// The discovery document. Only these fields are read, so no other can prevent a sign-in.
#[derive(Deserialize)]
pub(super) struct Metadata {
    pub(super) issuer: String,
    pub(super) authorization_endpoint: String,
    pub(super) token_endpoint: String,
    jwks_uri: String,
    userinfo_endpoint: Option<String>,
    pub(super) token_endpoint_auth_methods_supported: Option<Vec<String>>,
    pub(super) id_token_signing_alg_values_supported: Option<Vec<String>>,
    pub(super) code_challenge_methods_supported: Option<Vec<String>>,
    pub(super) authorization_response_iss_parameter_supported: Option<bool>,
}

#[derive(Deserialize)]
struct Jwks {
    keys: Vec<Value>,
}

impl Provider {
    pub(super) fn new(settings: OidcSettings) -> Result<Self, OidcError> {
        // The operator chose the provider, and it is often on a private network. The addresses of
        // cloud metadata services stay blocked.
        let guard = Guard::default().allow("0.0.0.0/0").and_then(|guard| guard.allow("::/0"));
        let mut guard = guard.expect("the ranges are valid");
        if settings.issuer.as_str().starts_with("https://") {
            guard = guard.https_only();
        }
        Target::parse(&settings.issuer.discovery_url(), &guard)
            .map_err(|refused| OidcError::new("oidc_issuer", refused))?;

        let client = match &settings.ca_file {
            Some(path) => Client::with_ca_file(guard, path)
                .map_err(|error| OidcError::new("oidc_ca_file", error))?,
            None => Client::new(guard),
        };

        Ok(Self {
            settings,
            client: client.body_limit(BODY_BYTES_MAX),
            requests: Semaphore::new(REQUESTS_MAX),
            metadata: Cache::new(),
            keys: Cache::new(),
        })
    }

    pub(super) async fn metadata(&self) -> Result<Arc<Metadata>, Failure> {
        self.metadata.get(None, Box::pin(self.discover())).await
    }

    async fn discover(&self) -> Result<Metadata, Failure> {
        let issuer = &self.settings.issuer;
        let mut metadata: Metadata = self.get(&issuer.discovery_url(), None).await?;

        if metadata.issuer.trim_end_matches('/') != issuer.as_str() {
            let found = quote(&metadata.issuer);
            let expected = issuer.as_str();
            let cause = format!("the provider calls itself {found}, but oidc_issuer is {expected}");
            return Err(Failure::Misconfigured(cause));
        }

        let others = [&metadata.token_endpoint, &metadata.jwks_uri];
        for url in others.into_iter().chain(&metadata.userinfo_endpoint) {
            self.target(url)?;
        }
        metadata.authorization_endpoint =
            self.target(&metadata.authorization_endpoint)?.as_str().to_owned();
        Ok(metadata)
    }

    /// Returns the signing keys. `outdated` is a set that lacks a key.
    pub(super) async fn keys(
        &self,
        metadata: &Metadata,
        outdated: Option<&Arc<KeySet>>,
    ) -> Result<Arc<KeySet>, Failure> {
        let fetch = async {
            let keys = KeySet::read(self.get::<Jwks>(&metadata.jwks_uri, None).await?.keys);
            let none = || format!("{} has no public key for signatures", metadata.jwks_uri);
            if keys.count() == 0 { Err(Failure::Misconfigured(none())) } else { Ok(keys) }
        };
        self.keys.get(outdated, Box::pin(fetch)).await
    }

    /// Validates the ID token, and adds the userinfo response if the token leaves something open.
    pub(super) async fn claims(
        &self,
        metadata: &Metadata,
        tokens: &Tokens,
        nonce: &str,
    ) -> Result<Claims, Failure> {
        let token = tokens.id_token.as_deref();
        let token = token.ok_or_else(|| Failure::invalid("it contains no ID token"))?;
        let client_id = &self.settings.client_id;
        let expected = Expected { issuer: &metadata.issuer, client_id, nonce };

        let keys = self.keys(metadata, None).await?;
        let id_token = match keys.validate(token, &expected)? {
            Some(claims) => Some(claims),
            // The provider may have rotated its keys.
            None => self.keys(metadata, Some(&keys)).await?.validate(token, &expected)?,
        };

        let unsigned = || Failure::invalid("none of the provider's keys signed the ID token");
        let mut claims = Claims { id_token: id_token.ok_or_else(unsigned)?, userinfo: Value::Null };

        let is_needed = claims.is_incomplete(&self.settings);
        if let (Some(url), Some(token)) = (&metadata.userinfo_endpoint, &tokens.access_token)
            && (is_needed || claims.readable_name().is_none())
        {
            match self.get::<Value>(url, Some(token.secret())).await {
                Ok(userinfo) if userinfo["sub"] == claims.subject() => claims.userinfo = userinfo,
                Ok(_) => return Err(Failure::invalid("the userinfo is about another person")),
                Err(failure) if is_needed => return Err(failure),
                // Only the readable name is missing, and the subject serves as one.
                Err(_) => {}
            }
        }
        Ok(claims)
    }

    fn target(&self, url: &str) -> Result<Target, Failure> {
        let problem = match Target::parse(url, self.client.guard()) {
            Ok(target) if is_secure(&target.origin()) => return Ok(target),
            Ok(_) => "the URL must begin with https://".to_owned(),
            Err(refused) => refused.to_string(),
        };
        Err(Failure::Misconfigured(format!("the provider's endpoint {}: {problem}", quote(url))))
    }

    async fn get<T: DeserializeOwned>(
        &self,
        url: &str,
        access_token: Option<&str>,
    ) -> Result<T, Failure> {
        let mut request = HttpRequest::default();

        if let Some(token) = access_token {
            let malformed = |_| Failure::invalid("the access token is malformed");
            let value = format!("Bearer {token}").try_into().map_err(malformed)?;
            request.headers_mut().insert(AUTHORIZATION, value);
        }
        parse(url, &self.send(url, request).await?)
    }

    /// Sends the method, the headers and the body of `request` to `url`.
    pub(super) async fn send(&self, url: &str, request: HttpRequest) -> Result<Answer, Failure> {
        let target = self.target(url)?;

        let (head, body) = request.into_parts();
        let method = head.method;
        let mut headers = head.headers;
        headers.insert(ACCEPT, HeaderValue::from_static("application/json"));
        headers.insert(USER_AGENT, HeaderValue::from_static("Postrider"));

        // The semaphore is never closed.
        let _permit = self.requests.acquire().await;
        let sent =
            Box::pin(self.client.send(&target, method, headers, body.into(), DEADLINE)).await;

        // A cut response is a failure here, unlike for a webhook, because its body is needed.
        if sent.as_ref().is_ok_and(|answer| answer.is_cut && answer.body.len() < BODY_BYTES_MAX) {
            return Err(Failure::Unreachable(format!("{url}: the response is incomplete")));
        }

        sent.map_err(|failure| {
            let cause = format!("{url}: {failure}");
            match (failure.kind(), cause.split_once("; the receiver")) {
                // The client's advice for an untrusted certificate is about webhooks, so it is
                // replaced.
                (_, Some((cause, _))) => Failure::Misconfigured(format!(
                    "{cause}; a private authority must be in oidc_ca_file"
                )),
                (FailureKind::Blocked, _) => Failure::Misconfigured(cause),
                _ if is_proxy_set() => Failure::Unreachable(format!(
                    "{cause}; sign-in does not use HTTPS_PROXY, so allow a direct connection"
                )),
                _ => Failure::Unreachable(cause),
            }
        })
    }
}

/// Returns whether the environment names a proxy, which suggests that direct connections fail.
fn is_proxy_set() -> bool {
    let is_set = |name| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    ["HTTPS_PROXY", "https_proxy"].into_iter().any(is_set)
}

pub(super) fn is_outage(status: u16) -> bool {
    status >= 500 || status == 429
}

/// Reads a successful JSON response. Errors never quote it, since it may contain tokens.
pub(super) fn parse<T: DeserializeOwned>(url: &str, answer: &Answer) -> Result<T, Failure> {
    let problem = match (answer.status, serde_json::from_slice(&answer.body)) {
        (status, _) if is_outage(status) => {
            return Err(Failure::Unreachable(format!("{url} responded with status {status}")));
        }
        (200, _) if answer.is_cut => format!("more than {BODY_BYTES_MAX} bytes"),
        (200, Ok(parsed)) => return Ok(parsed),
        (200, Err(error)) if error.is_data() => UNEXPECTED_JSON.to_owned(),
        (200, Err(_)) => "something other than JSON".to_owned(),
        (status @ 300..400, _) => format!("a redirect (status {status}), which is not followed"),
        (status, _) => format!("status {status}"),
    };
    Err(Failure::Misconfigured(format!("{url} responded with {problem}")))
}
