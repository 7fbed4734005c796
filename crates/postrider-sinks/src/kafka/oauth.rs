//! Requests access tokens with OAuth 2 client credentials.
//!
//! The provider must use TLS. That protects the secret, and rules out the metadata services that
//! hand out a machine's own tokens. Errors quote only the error fields of a response.

use std::ffi::CString;
use std::io;
use std::time::Duration;

use oauth2::basic::{
    BasicClient, BasicErrorResponseType, BasicRequestTokenError, BasicTokenResponse,
};
use oauth2::{
    AuthType, ClientId, ClientSecret, HttpRequest, HttpResponse, RequestTokenError, Scope,
    TokenResponse as _, TokenUrl,
};
use postrider_core::settings::HIDDEN;
use postrider_core::{BoxFuture, Invalid, Setting, SettingKind, Settings};
use reqsign_core::time::Timestamp;
use serde_json::{Map, Value};

use super::token::Token;
use crate::certificates::CaFile;
use crate::login::{Client, Found, first_line};

pub(super) const MECHANISM: &str = "OAUTHBEARER";
pub(super) const SETTINGS: [Setting; 6] =
    [TOKEN_URL, CLIENT_ID, CLIENT_SECRET, SCOPE, AUDIENCE, EXTENSIONS];

const TOKEN_URL: Setting = Setting::optional(
    "oauth_token_url",
    SettingKind::Url(&["https"]),
    "For OAUTHBEARER: the token endpoint of the OAuth provider.",
);
const CLIENT_ID: Setting =
    Setting::optional("oauth_client_id", SettingKind::Text, "The client's id at that provider.");
const CLIENT_SECRET: Setting =
    Setting::optional("oauth_client_secret", SettingKind::Secret, "The secret of that client.");
const SCOPE: Setting =
    Setting::optional("oauth_scope", SettingKind::Text, "The space-separated scopes to request.");
const AUDIENCE: Setting = Setting::optional(
    "oauth_audience",
    SettingKind::Text,
    "The audience to request, if the provider needs one.",
);
const EXTENSIONS: Setting = Setting::optional(
    "oauth_extensions",
    SettingKind::Text,
    "SASL extensions to send with the token, such as logicalCluster=lkc-1,identityPoolId=pool-1.",
);

/// The life of a token whose provider states none.
const DEFAULT_LIFETIME: Duration = Duration::from_mins(5);

type Failure = BasicRequestTokenError<io::Error>;

/// An OAuth provider, and the sink's registration there.
pub(super) struct Provider {
    url: TokenUrl,
    id: ClientId,
    secret: ClientSecret,
    scopes: Vec<Scope>,
    audience: String,
    ca_file: CaFile,
    /// Names and values in turn.
    pub(super) extensions: Vec<CString>,
}

impl Provider {
    pub(super) fn of(settings: &Settings) -> Result<Self, Invalid> {
        let text = |setting: Setting| settings.text(setting.name).trim();
        let required = |setting: Setting| match text(setting) {
            "" => Err(Invalid::new(setting.name, format!("is missing; {MECHANISM} needs it"))),
            given => Ok(given.to_owned()),
        };
        Ok(Self {
            url: parse_url(required(TOKEN_URL)?)?,
            id: ClientId::new(required(CLIENT_ID)?),
            secret: ClientSecret::new(required(CLIENT_SECRET)?),
            scopes: text(SCOPE).split_whitespace().map(|scope| Scope::new(scope.into())).collect(),
            audience: text(AUDIENCE).to_owned(),
            ca_file: CaFile::of(settings, true)?,
            extensions: parse_extensions(text(EXTENSIONS))?,
        })
    }

    pub(super) async fn token(&self) -> Result<Found<Token>, String> {
        let http = Client::new(self.ca_file.client_config().map_err(|error| error.to_string())?);

        let mut response = self.request(&http, AuthType::BasicAuth).await;
        // Some providers take the secret only in the body.
        if let Err(RequestTokenError::ServerResponse(first)) = &response {
            let was_unknown = *first.error() == BasicErrorResponseType::InvalidClient;
            let second = self.request(&http, AuthType::RequestBody).await;
            response = if was_unknown { second } else { second.or(response) };
        }

        let response = response.map_err(|failure| self.describe(failure))?;
        let lifetime = response.expires_in().unwrap_or(DEFAULT_LIFETIME);
        let token = Token::new(response.access_token().secret(), Timestamp::now(), lifetime);
        let credential = token.ok_or("the token from `oauth_token_url` is empty or malformed")?;
        Ok(Found { credential, source: "`oauth_token_url`" })
    }

    async fn request(&self, http: &Client, way: AuthType) -> Result<BasicTokenResponse, Failure> {
        let client = BasicClient::new(self.id.clone())
            .set_client_secret(self.secret.clone())
            .set_token_uri(self.url.clone())
            .set_auth_type(way);
        let mut request = client.exchange_client_credentials().add_scopes(self.scopes.clone());
        if !self.audience.is_empty() {
            request = request.add_extra_param("audience", &self.audience);
        }
        request.request_async(http).await
    }

    fn describe(&self, failure: Failure) -> String {
        let problem = match failure {
            RequestTokenError::ServerResponse(refusal) => {
                let advice = match refusal.error() {
                    BasicErrorResponseType::InvalidClient => {
                        "`oauth_client_id` and `oauth_client_secret`"
                    }
                    BasicErrorResponseType::InvalidScope => "`oauth_scope`",
                    _ => {
                        "`oauth_client_id`, `oauth_client_secret`, `oauth_scope` and \
                         `oauth_audience`, and that the client has the grant client_credentials"
                    }
                };
                let reason = first_line(&refusal.to_string().replace(self.secret.secret(), HIDDEN));
                return format!("the OAuth provider refused the login ({reason}); check {advice}");
            }
            RequestTokenError::Request(error) if error.to_string().contains("UnknownIssuer") => {
                format!("{error}; add the certificate of the provider or its CA to `ca_file`")
            }
            RequestTokenError::Request(error) => error.to_string(),
            // A parser's error may quote the token.
            _ => "the response is not that of a token endpoint".to_owned(),
        };
        format!("no token from `oauth_token_url`: {problem}")
    }
}

impl<'c> oauth2::AsyncHttpClient<'c> for Client {
    type Error = io::Error;
    type Future = BoxFuture<'c, io::Result<HttpResponse>>;

    fn call(&'c self, request: HttpRequest) -> Self::Future {
        Box::pin(async move {
            let response = self.send(request.map(Into::into)).await.map_err(io::Error::other)?;
            standard_response(response.status(), response.body())
        })
    }
}

/// Mends the common departures from RFC 6749, which `oauth2` would reject.
fn standard_response(status: http::StatusCode, body: &[u8]) -> io::Result<HttpResponse> {
    let mut fields: Map<String, Value> = serde_json::from_slice(body).unwrap_or_default();
    match status.as_u16() {
        200 => {}
        400 | 401 | 403 if fields.get("error").is_some_and(Value::is_string) => {}
        401 => drop(fields.insert("error".into(), "invalid_client".into())),
        _ => return Err(io::Error::other(format!("it answered with status {status}"))),
    }

    if let Some(lifetime) = fields.get_mut("expires_in") {
        let seconds = lifetime.as_f64().or_else(|| lifetime.as_str()?.parse().ok());
        *lifetime = seconds.map(|seconds| seconds as u64).into();
    }
    fields.entry("token_type").or_insert("bearer".into());
    fields.remove("scope");
    let body = serde_json::to_vec(&fields)?;
    http::Response::builder().status(status).body(body).map_err(io::Error::other)
}

fn parse_url(text: String) -> Result<TokenUrl, Invalid> {
    let invalid = |problem: &str| Invalid::new(TOKEN_URL.name, problem);
    let url = TokenUrl::new(text).map_err(|error| invalid(&format!("is not a URL ({error})")))?;
    let parsed = url.url();
    let has_secret = parsed.query_pairs().any(|(name, _)| name == "client_secret");
    if has_secret || parsed.authority().contains('@') {
        return Err(invalid("has a login; use `oauth_client_id` and `oauth_client_secret`"));
    }
    Ok(url)
}

/// Parses `name=value,name=value` by the rules of RFC 7628.
fn parse_extensions(text: &str) -> Result<Vec<CString>, Invalid> {
    let parse = |pair: &str| {
        let (name, value) = pair.split_once('=')?;
        let name = name.trim();
        let value = value.trim();
        let is_name = !matches!(name, "" | "auth") && name.chars().all(|c| c.is_ascii_alphabetic());
        let pair = [CString::new(name).ok()?, CString::new(value).ok()?];
        (is_name && !value.is_empty() && value.is_ascii()).then_some(pair)
    };
    let pairs: Option<Vec<_>> = text.split_terminator(',').map(parse).collect();
    let problem = "must be name=value,name=value in ASCII; a name has only letters and is not auth";
    Ok(pairs.ok_or_else(|| Invalid::new(EXTENSIONS.name, problem))?.concat())
}
