//! An endpoint's login at its receiver: OAuth 2 client credentials, a client certificate, or both.
//!
//! Tokens and connections are kept by the login's settings. So a changed secret takes effect with
//! the next request, and endpoints share them only if they have the same secrets.

use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant, SystemTime};

use postrider_http_client::{
    AccessTokens, Answer, Bytes, Client, ClientCredentials, Failure, Guard, HeaderMap, Identity,
    IdentityError, Method, Target,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest as _, Sha256};
use time::OffsetDateTime;

use super::refused;
use crate::Error;
use crate::fields::{LOGIN, Values};

pub(super) const TOKEN_URL: &str = "oauth_token_url";
const CLIENT_ID: &str = "oauth_client_id";
const CLIENT_SECRET: &str = "oauth_client_secret";
const CERTIFICATE: &str = "client_certificate";
const KEY: &str = "client_key";
const AUTHORIZATION: &str = "authorization";

const NOT_PEM: &str = "must be PEM text, with a line that starts with -----BEGIN; convert a .p12 \
    or .pfx file with `openssl pkcs12 -in FILE -nodes`, a DER certificate with `openssl x509 \
    -inform DER -in FILE`, and a DER key with `openssl pkey -inform DER -in FILE`";

/// The number of logins that a process keeps, and for how long after their last use.
const KEPT_MAX: usize = 10_000;
const UNUSED_MAX: Duration = Duration::from_hours(24);

/// The settings of a login, by key, secrets included. Empty for an endpoint without one.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct LoginSettings(BTreeMap<String, String>);

impl LoginSettings {
    /// Takes the login from an endpoint's settings.
    pub(crate) fn of(values: &Values) -> Self {
        let all = LOGIN.fields().map(|field| (field.key, values.text(field.key).trim()));
        let set = all.filter(|(_, text)| !text.is_empty());
        Self(set.map(|(key, text)| (key.to_owned(), text.to_owned())).collect())
    }

    /// Puts the login into an endpoint's settings.
    pub(crate) fn write_to(&self, values: &mut Values) {
        LOGIN.fields().for_each(|field| values.set(field.key, self.get(field.key)));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The keys of the secrets that are set.
    pub(crate) fn secret_keys(&self) -> Vec<&'static str> {
        let secrets = LOGIN.fields().filter(|field| field.kind.is_sealed());
        secrets.map(|field| field.key).filter(|key| self.get(key).is_some()).collect()
    }

    pub(crate) fn certificate_expires_at(&self) -> Result<Option<OffsetDateTime>, Error> {
        Ok(self.identity()?.map(|identity| identity.expires_at().into()))
    }

    fn get(&self, key: &str) -> Option<&str> {
        self.0.get(key).map(String::as_str)
    }

    fn identity(&self) -> Result<Option<Identity>, Error> {
        let Some(certificate) = self.get(CERTIFICATE) else { return Ok(None) };
        let key = self.get(KEY);
        for field in [CERTIFICATE, KEY] {
            if self.get(field).is_some_and(|text| !text.contains("-----BEGIN")) {
                return Err(refused(field, NOT_PEM));
            }
        }

        match Identity::parse(certificate.as_bytes(), key.unwrap_or(certificate).as_bytes()) {
            Ok(identity) => Ok(Some(identity)),
            Err(IdentityError::NoKey) if key.is_none() => {
                Err(refused(KEY, "is required with a client certificate"))
            }
            Err(error) if error == IdentityError::NoCertificate || key.is_none() => {
                Err(refused(CERTIFICATE, &error.to_string()))
            }
            Err(error) => Err(refused(KEY, &error.to_string())),
        }
    }

    fn credentials(&self) -> Option<ClientCredentials> {
        let text = |key| self.0.get(key).cloned();
        let mut credentials = ClientCredentials::default();
        credentials.token_url = text(TOKEN_URL)?;
        credentials.client_id = text(CLIENT_ID)?;
        credentials.client_secret = text(CLIENT_SECRET);
        credentials.is_secret_in_body = self.get("oauth_client_auth") == Some("post");
        credentials.scope = text("oauth_scope");
        credentials.audience = text("oauth_audience");
        Some(credentials)
    }
}

/// Validates the login among an endpoint's settings, and normalizes it.
pub(crate) fn check(values: &mut Values, guard: &Guard) -> Result<(), Error> {
    let login = LoginSettings::of(values);
    login.write_to(values);

    if let Some(url) = login.get(TOKEN_URL) {
        let target =
            Target::parse(url, guard).map_err(|why| refused(TOKEN_URL, &why.to_string()))?;
        values.set(TOKEN_URL, target.as_str());
    }

    match problem(&login, values) {
        Some((key, problem)) => Err(refused(key, problem)),
        None => login.identity().map(drop),
    }
}

/// Returns the first setting of a login that does not fit the others, and what is wrong with it.
fn problem(login: &LoginSettings, values: &Values) -> Option<(&'static str, &'static str)> {
    let has = |key| login.get(key).is_some();
    let has_token_url = has(TOKEN_URL);
    let has_tls = ["url", TOKEN_URL].iter().any(|key| values.text(key).starts_with("https:"));
    let mut headers = values.get("headers").as_object().into_iter().flatten();

    if has_token_url && values.text(TOKEN_URL).contains("client_secret=") {
        Some((TOKEN_URL, "is shown to others, and must not contain the client secret"))
    } else if has_token_url && !has(CLIENT_ID) {
        Some((CLIENT_ID, "is required with a token URL"))
    } else if has_token_url && !has(CLIENT_SECRET) && !has(CERTIFICATE) {
        Some((CLIENT_SECRET, "is required with a token URL, unless there is a client certificate"))
    } else if has_token_url && headers.any(|(name, _)| name.eq_ignore_ascii_case(AUTHORIZATION)) {
        Some(("headers", "`authorization` is set by the OAuth login; remove one of the two"))
    } else if !has_token_url && login.0.keys().any(|key| key.starts_with("oauth_")) {
        Some((TOKEN_URL, "is required with the other OAuth settings"))
    } else if has(KEY) && !has(CERTIFICATE) {
        Some((CERTIFICATE, "is required with a private key"))
    } else if has(CERTIFICATE) && !has_tls {
        Some((CERTIFICATE, "needs a URL that begins with https://"))
    } else {
        None
    }
}

/// Rejects a certificate that has expired, unless the endpoint had it `before`.
pub(crate) fn check_expiry(before: Option<&Values>, after: &Values) -> Result<(), Error> {
    let is_new = before.is_none_or(|before| before.get(CERTIFICATE) != after.get(CERTIFICATE));
    match LoginSettings::of(after).certificate_expires_at()? {
        Some(at) if is_new && at < SystemTime::now() => {
            Err(refused(CERTIFICATE, &format!("expired on {}", at.date())))
        }
        _ => Ok(()),
    }
}

/// Completes an update with the removals that it implies.
pub(crate) fn with_removals(mut given: Values) -> Values {
    let removes = |key| given.has(key) && given.text(key).is_empty();
    let ends_oauth = removes(TOKEN_URL);
    let ends_key = removes(CERTIFICATE) || given.text(CERTIFICATE).contains("PRIVATE KEY");
    for key in LOGIN.fields().map(|field| field.key) {
        if !given.has(key) && (ends_oauth && key.starts_with("oauth_") || ends_key && key == KEY) {
            given.set(key, Value::Null);
        }
    }
    given
}

/// A request to a receiver, before any login is added to it.
pub(super) struct HttpRequest<'a> {
    pub(super) target: &'a Target,
    pub(super) method: Method,
    pub(super) headers: HeaderMap,
    pub(super) body: Bytes,
}

/// A login that is ready for requests.
#[derive(Debug)]
pub(crate) struct Login {
    client: Client,
    tokens: Option<AccessTokens>,
}

impl Login {
    /// Sends a request, and repeats it once with a new token if the receiver rejects the token with
    /// a 401. `deadline` covers all of that. The tokens that the receiver has seen are appended to
    /// `secrets`.
    pub(super) async fn send(
        &self,
        request: HttpRequest<'_>,
        deadline: Duration,
        secrets: &mut HeaderMap,
    ) -> Result<Answer, Failure> {
        let HttpRequest { target, method, mut headers, body } = request;
        let Some(tokens) = &self.tokens else {
            return self.client.send(target, method, headers, body, deadline).await;
        };

        let started = Instant::now();
        let mut is_repeat = false;
        let left = || deadline.saturating_sub(started.elapsed());
        loop {
            // The token's provider gets half of the time left, so that the receiver has some too.
            let token = tokens.get(left() / 2).await?;
            headers.insert(AUTHORIZATION, token.header().clone());
            secrets.append(AUTHORIZATION, token.header().clone());

            let sent =
                self.client.send(target, method.clone(), headers.clone(), body.clone(), left());
            let answer = sent.await?;
            let is_replaced = tokens.note_status(&token, answer.status);
            if answer.status != 401 || !is_replaced || std::mem::replace(&mut is_repeat, true) {
                return Ok(answer);
            }
        }
    }
}

/// Logins and their last use, by the hash of their settings.
type Kept = HashMap<[u8; 32], (Arc<Login>, Instant)>;

/// The logins that a process has used lately. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct Logins(Arc<Mutex<Kept>>);

impl std::fmt::Debug for Logins {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Logins").finish_non_exhaustive()
    }
}

impl Logins {
    /// Returns the login with these settings, if they are not empty.
    pub(crate) fn get(
        &self,
        settings: &LoginSettings,
        client: &Client,
    ) -> Result<Option<Arc<Login>>, Error> {
        if settings.is_empty() {
            return Ok(None);
        }

        let hash = Sha256::digest(serde_json::to_vec(settings).unwrap_or_default()).into();
        let mut kept = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let now = Instant::now();
        if let Some((login, used_at)) = kept.get_mut(&hash) {
            *used_at = now;
            return Ok(Some(Arc::clone(login)));
        }

        // Forgets the logins that are unused for long, and the oldest one if too many are kept.
        let oldest = kept.values().map(|(_, at)| *at).min().filter(|_| kept.len() >= KEPT_MAX);
        kept.retain(|_, (_, used_at)| Some(*used_at) != oldest && now - *used_at < UNUSED_MAX);

        let client = match settings.identity()? {
            Some(identity) => client.with_identity(&identity),
            None => client.clone(),
        };
        let tokens = settings.credentials().map(|given| AccessTokens::new(client.clone(), given));
        let login = Arc::new(Login { client, tokens });
        kept.insert(hash, (Arc::clone(&login), now));
        Ok(Some(login))
    }
}
