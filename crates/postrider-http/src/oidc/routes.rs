//! The two routes of a sign-in: to the provider, and back.
//!
//! Invariant: nothing in the provider's redirect is used or shown before its state matches the
//! browser's cookie.

use std::time::Duration;

use axum::Router;
use axum::extract::State;
use axum::http::request::Parts;
use axum::response::{IntoResponse as _, Response};
use jsonwebtoken::get_current_timestamp;
use postrider::admin::{NewToken, Via};
use serde::Deserialize;

use super::attempt::{self, Attempt, Attempts};
use super::claims::Claims;
use super::failure::{Failure, oauth_error};
use super::{CALLBACK, LOG, Oidc, PERSON_PREFIX, START};
use crate::cookie::Cookie;
use crate::handler::get;
use crate::session::{self, COOKIE_CHECK, Destination, local_path, redirect, with_cookies};
use crate::{Keys, Problem, Query, Web};

pub(crate) fn router() -> Router<Web> {
    Router::new().route(START, get(start)).route(CALLBACK, get(callback))
}

fn configured(web: &Web) -> Result<Oidc, Problem> {
    web.oidc().ok_or_else(|| {
        Problem::not_found("this server has no identity provider")
            .hint("sign in with a token, or ask an administrator to set `oidc_issuer`")
    })
}

async fn start(
    State(web): State<Web>,
    Query(Destination { next }): Query<Destination>,
    request: Parts,
) -> Result<Response, Problem> {
    let oidc = configured(&web)?;
    let next = local_path(&next);
    let now = get_current_timestamp();

    let attempt = Attempt::new(&next, now);
    let url = oidc.0.authorization_url(&attempt, web.keys()).await;
    let url = url.map_err(|failure| Problem::from(failure).of_sign_in(&next))?;

    let mut attempts = Attempts::read(Cookie::Attempts.get(&request), now);
    attempts.add(attempt);
    Ok(redirect(&url, &store(&oidc, &request, &attempts)))
}

/// Builds the `Set-Cookie` values that keep `attempts`.
fn store(oidc: &Oidc, request: &Parts, attempts: &Attempts) -> Vec<String> {
    let value = attempts.cookie();
    let lifetime = if value.is_empty() { Duration::ZERO } else { attempt::LIFETIME };
    Cookie::Attempts.set(request, oidc.settings().panel_address.origin(), &value, lifetime)
}

/// The parameters with which the provider sends the browser back.
#[derive(Deserialize)]
struct Returned {
    #[serde(default)]
    state: String,
    code: Option<String>,
    iss: Option<String>,
    error: Option<String>,
    error_description: Option<String>,
}

async fn callback(
    State(web): State<Web>,
    Query(returned): Query<Returned>,
    request: Parts,
) -> Result<Response, Problem> {
    let oidc = configured(&web)?;
    let mut attempts = Attempts::read(Cookie::Attempts.get(&request), get_current_timestamp());
    let Some(attempt) = attempts.take(web.keys(), &returned.state) else {
        return Err(Problem::from(Failure::Unknown).of_sign_in("/"));
    };

    let finish = async {
        let (issuer, claims) = authenticate(&oidc, web.keys(), &attempt, returned).await?;
        admit(&web, &oidc, &issuer, &claims).await
    };

    let response = match Box::pin(finish).await {
        Ok(session) => {
            let settings = oidc.settings();
            let origin = settings.panel_address.origin();
            let lifetime = settings.session_lifetime;
            let cookies = Cookie::Session.set(&request, origin, &session, lifetime);
            redirect(&session::with_next(COOKIE_CHECK, &attempt.next()), &cookies)
        }
        Err(problem) => problem.of_sign_in(&attempt.next()).into_response(),
    };
    Ok(with_cookies(response, &store(&oidc, &request, &attempts)))
}

/// Asks the provider who signed in. Returns its issuer and the person's claims.
async fn authenticate(
    Oidc(provider): &Oidc,
    keys: &Keys,
    attempt: &Attempt,
    returned: Returned,
) -> Result<(String, Claims), Failure> {
    if let Some(error) = &returned.error {
        return Err(Failure::Denied(oauth_error(error, returned.error_description.as_deref())));
    }

    let metadata = provider.metadata().await?;
    // RFC 9207: `iss` must match, and a provider that has promised it must send it.
    let is_promised = metadata.authorization_response_iss_parameter_supported == Some(true);
    if returned.iss.map_or(is_promised, |issuer| issuer != metadata.issuer) {
        return Err(Failure::invalid("it does not name the expected issuer"));
    }

    let code = returned.code.ok_or_else(|| Failure::invalid("it contains no code"))?;
    let tokens = provider.redeem(&metadata, code, attempt.verifier(keys)).await?;
    let claims = provider.claims(&metadata, &tokens, &attempt.nonce(keys)).await?;
    Ok((metadata.issuer.clone(), claims))
}

/// Opens a session with the person's role, and returns its secret.
async fn admit(web: &Web, oidc: &Oidc, issuer: &str, claims: &Claims) -> Result<String, Problem> {
    let settings = oidc.settings();
    let subject = claims.subject();
    // An issuer cannot contain a newline, so the separator is unambiguous.
    let hash = web.keys().oidc_hash("person", &format!("{issuer}\n{subject}"));
    let name = format!("{PERSON_PREFIX}{}", claims.name());

    let role = match claims.role(settings) {
        Ok(role) => role,
        Err(reason) => {
            // A person who has lost access also loses the sessions that are still open.
            web.admin().on_behalf_of(&name, Via::Panel).revoke_person(&hash, &name).await?;
            let groups = claims.groups_for_log(settings);
            return Err(Failure::NoAccess { name: claims.name(), reason, groups }.into());
        }
    };

    let lifetime = settings.session_lifetime;
    let revoked = || Problem::forbidden("an admin signed you out just now").hint("sign in again");
    let holder = web.admin().admit_person(&NewToken { name, role, hash, lifetime }).await?;
    let holder = holder.ok_or_else(revoked)?;
    let session = session::open(web, &holder, lifetime).await?.ok_or_else(revoked)?;

    tracing::info!(target: LOG, name = holder.name, subject, %role, "signed in");
    Ok(session)
}
