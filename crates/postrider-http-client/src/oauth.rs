//! Access tokens from the OAuth 2 client credentials grant.
//!
//! Concurrent callers share one request and its result. Errors quote nothing that the provider
//! sent except an error code, because a response may repeat the secret.

mod refusals;

use std::pin::Pin;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use http::HeaderValue;
use oauth2::basic::BasicClient;
use oauth2::{
    AsyncHttpClient, AuthType, ClientId, ClientSecret, HttpRequest, HttpResponse,
    RequestTokenError, Scope, TokenResponse as _, TokenUrl,
};
use serde_json::{Value, json};
use tokio::sync::OnceCell;
use tokio::time::Instant;

use self::refusals::Refusals;
use crate::{Answer, Client, Failure, FailureKind, Target};

/// How long a token is assumed to last if the provider does not say.
const LIFETIME_DEFAULT: Duration = Duration::from_mins(10);
const LIFETIME_MAX: Duration = Duration::from_hours(24);
/// How long before its expiry a token is renewed, unless that is over half its lifetime.
const RENEW_BEFORE: Duration = Duration::from_mins(1);
/// The maximum size of the provider's response. Tokens with many claims exceed the client's limit.
const RESPONSE_KIB_MAX: usize = 64;
/// The maximum length of an unknown error code that is quoted.
const CODE_BYTES_MAX: usize = 40;

/// The error codes of RFC 6749, RFC 8707 and Microsoft Entra, and what to do about each.
const ADVICE: [(&str, &str); 9] = [
    ("invalid_client", "check the client id, the client secret and how they are sent"),
    ("invalid_grant", "check the client id and the client secret"),
    ("invalid_request", "check the scope, the audience and how the client secret is sent"),
    ("invalid_resource", "check the scope, and that its API is registered at the provider"),
    ("invalid_scope", "check the scope"),
    ("invalid_target", "check the audience"),
    ("access_denied", "check the client secret and the audience"),
    ("unauthorized_client", "allow this client the grant client_credentials"),
    ("unsupported_grant_type", "turn on the grant client_credentials at the provider"),
];

type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// What a client needs to ask for tokens.
#[derive(Default)]
#[non_exhaustive]
pub struct ClientCredentials {
    /// The provider's token endpoint. The client's guard applies to it.
    pub token_url: String,
    /// The client's id.
    pub client_id: String,
    /// The client's secret; none if a certificate identifies it.
    pub client_secret: Option<String>,
    /// Whether the secret goes into the body, instead of HTTP Basic authentication.
    pub is_secret_in_body: bool,
    /// The scopes, separated by spaces.
    pub scope: Option<String>,
    /// The parameter `audience`, which some providers require.
    pub audience: Option<String>,
}

/// A bearer token.
#[derive(Debug, Clone)]
pub struct AccessToken {
    header: HeaderValue,
    renew_at: Instant,
    expires_at: Instant,
}

impl AccessToken {
    /// The value of the `Authorization` header.
    #[must_use]
    pub fn header(&self) -> &HeaderValue {
        &self.header
    }

    /// Whether both are the same token. Compares the expiry, because a provider may issue the same
    /// text again.
    fn is(&self, other: &Self) -> bool {
        self.expires_at == other.expires_at
    }
}

/// Fetches, keeps and renews the token of one client.
pub struct AccessTokens {
    client: Client,
    credentials: ClientCredentials,
    kept: Mutex<Kept>,
}

#[derive(Default)]
struct Kept {
    token: Option<AccessToken>,
    refusals: Refusals,
    /// The latest request for a token.
    fetch: Arc<OnceCell<Result<AccessToken, Failure>>>,
}

impl std::fmt::Debug for AccessTokens {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("AccessTokens").finish_non_exhaustive()
    }
}

impl AccessTokens {
    /// Creates an empty cache that asks for tokens through `client`.
    #[must_use]
    pub fn new(client: Client, credentials: ClientCredentials) -> Self {
        Self {
            client: client.body_limit(RESPONSE_KIB_MAX << 10),
            credentials,
            kept: Mutex::default(),
        }
    }

    /// Returns the kept token, or a new one if that is about to expire. If the renewal fails, the
    /// kept one serves until it has expired.
    ///
    /// # Errors
    /// [`FailureKind::Blocked`] if the guard refuses the token URL, and otherwise
    /// [`FailureKind::Unreachable`].
    pub async fn get(&self, deadline: Duration) -> Result<AccessToken, Failure> {
        let fetch = {
            let mut kept = self.kept();
            if let Some(token) = kept.token.clone().filter(|token| Instant::now() < token.renew_at)
            {
                return Ok(token);
            }
            if kept.fetch.initialized() {
                kept.fetch = Arc::default();
            }
            Arc::clone(&kept.fetch)
        };

        let shared = fetch.get_or_init(|| async {
            let fetched = Box::pin(self.fetch(deadline)).await;
            fetched.inspect(|token| self.kept().token = Some(token.clone()))
        });

        let result = tokio::time::timeout(deadline, shared).await.cloned();
        result.unwrap_or_else(|_| Err(Failure::timed_out(true, deadline))).or_else(|failure| {
            let kept = self.kept().token.clone();
            kept.filter(|token| Instant::now() < token.expires_at).ok_or_else(|| explain(failure))
        })
    }

    /// Stops using a token at once. [`AccessTokens::note_status`] bounds how often that happens.
    pub fn forget(&self, refused: &AccessToken) {
        self.kept().token.take_if(|token| token.is(refused));
    }

    /// Notes the status that a server answered to a request with `sent`, and returns whether that
    /// token is no longer in use.
    ///
    /// The first 401 or 403 ends its use. Further tokens are given up only after a pause that grows
    /// from ten seconds to five minutes, and at most hourly for 403s among accepted requests.
    #[must_use]
    pub fn note_status(&self, sent: &AccessToken, status: u16) -> bool {
        let mut kept = self.kept();
        if !kept.token.as_ref().is_some_and(|token| token.is(sent)) {
            return true;
        }
        if kept.refusals.replaces(status, Instant::now()) {
            kept.token = None;
        }
        kept.token.is_none()
    }

    fn kept(&self) -> MutexGuard<'_, Kept> {
        self.kept.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn fetch(&self, deadline: Duration) -> Result<AccessToken, Failure> {
        let given = &self.credentials;
        let target = Target::parse(&given.token_url, self.client.guard())?;
        let mut client = BasicClient::new(ClientId::new(given.client_id.clone()))
            .set_token_uri(TokenUrl::from_url(target.url.clone()));
        if let Some(secret) = &given.client_secret {
            client = client.set_client_secret(ClientSecret::new(secret.clone()));
        }
        if given.is_secret_in_body {
            client = client.set_auth_type(AuthType::RequestBody);
        }

        let mut exchange =
            client.exchange_client_credentials().add_scopes(given.scope.clone().map(Scope::new));
        if let Some(audience) = &given.audience {
            exchange = exchange.add_extra_param("audience", audience);
        }

        let asked_at = Instant::now();
        let secret = given.client_secret.as_deref();
        let endpoint = TokenEndpoint { client: &self.client, target, secret, deadline };
        // Without the box, the compiler cannot prove that the callers' futures are `Send`.
        let response: Boxed<'_, _> = Box::pin(exchange.request_async(&endpoint));
        let response = response.await.map_err(|error| match error {
            RequestTokenError::Request(failure) => failure,
            _ => no_token(),
        })?;

        let header = format!("Bearer {}", response.access_token().secret());
        let mut header = HeaderValue::try_from(header.into_bytes()).map_err(|_| no_token())?;
        header.set_sensitive(true);

        let lifetime = response.expires_in().unwrap_or(LIFETIME_DEFAULT).min(LIFETIME_MAX);
        let expires_at = asked_at + lifetime;
        Ok(AccessToken {
            header,
            renew_at: expires_at - RENEW_BEFORE.min(lifetime / 2),
            expires_at,
        })
    }
}

fn no_token() -> Failure {
    Failure::new(FailureKind::Broken, "its response has no bearer token; check the token URL")
}

/// Marks a failure as that of the token URL. The receiver has seen nothing.
fn explain(failure: Failure) -> Failure {
    let kind = match failure.kind() {
        FailureKind::Blocked => FailureKind::Blocked,
        _ => FailureKind::Unreachable,
    };
    Failure::new(kind, format!("no access token from the token URL: {failure}"))
}

/// Lets `oauth2` send its request through the guarded client.
struct TokenEndpoint<'a> {
    client: &'a Client,
    target: Target,
    secret: Option<&'a str>,
    deadline: Duration,
}

impl<'c> AsyncHttpClient<'c> for TokenEndpoint<'_> {
    type Error = Failure;
    type Future = Boxed<'c, Result<HttpResponse, Failure>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        let (mut head, body) = request.into_parts();
        // Some firewalls refuse a request without a user agent.
        head.headers.insert("user-agent", HeaderValue::from_static("Postrider"));
        let sent =
            self.client.send(&self.target, head.method, head.headers, body.into(), self.deadline);
        Box::pin(async {
            let body = standard_form(&sent.await?, self.secret)?;
            Ok(HttpResponse::new(body.to_string().into()))
        })
    }
}

/// Judges a response, and repairs what `oauth2` would refuse: providers omit `token_type`, or send
/// `expires_in` as a string or a fraction.
fn standard_form(answer: &Answer, secret: Option<&str>) -> Result<Value, Failure> {
    let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
    let token = body["access_token"].as_str().filter(|token| !token.is_empty());
    let reason = body["error"].as_str().and_then(|code| describe_code(code, secret));
    if !(200..300).contains(&answer.status) || token.is_none() && reason.is_some() {
        let text = format!("it returned {}{}", answer.status, reason.unwrap_or_default());
        return Err(Failure::new(FailureKind::Broken, text));
    }
    if answer.is_cut && token.is_none() {
        let text = format!("its response is incomplete, or larger than {RESPONSE_KIB_MAX} KiB");
        return Err(Failure::new(FailureKind::Broken, text));
    }

    let lifetime = &body["expires_in"];
    let seconds = lifetime.as_f64().or_else(|| lifetime.as_str()?.parse().ok());
    let seconds = seconds.map(|seconds| seconds as u64);
    Ok(json!({ "access_token": token, "token_type": "bearer", "expires_in": seconds }))
}

/// Returns an error code with its advice. An unknown one is quoted only if it is plainly a code.
fn describe_code(code: &str, secret: Option<&str>) -> Option<String> {
    if let Some((_, advice)) = ADVICE.iter().find(|(known, _)| *known == code) {
        return Some(format!(" ({code}); {advice}"));
    }

    let is_code = (1..=CODE_BYTES_MAX).contains(&code.len())
        && code.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
    let has_secret = secret.is_some_and(|secret| code.contains(secret) || secret.contains(code));
    (is_code && !has_secret).then(|| format!(" ({code})"))
}
