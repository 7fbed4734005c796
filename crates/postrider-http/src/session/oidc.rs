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

use super::{COOKIE_CHECK, Destination, open, redirect, with_cookies};
use crate::cookie::Cookie;
use crate::handler::get;
use crate::oidc::attempt::{Attempt, Attempts, LIFETIME};
use crate::oidc::callback::{Returned, authenticate};
use crate::oidc::claims::Claims;
use crate::oidc::failure::Failure;
use crate::oidc::{CALLBACK, LOG, Oidc, PERSON_PREFIX, START};
use crate::return_path::{local_path, with_next};
use crate::{Problem, Query, Web};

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
    let url = oidc.authorization_url(&attempt, web.keys()).await;
    let url = url.map_err(|failure| Problem::from(failure).of_sign_in(&next))?;

    let mut attempts = Attempts::read(Cookie::Attempts.get(&request), now);
    attempts.add(attempt);
    Ok(redirect(&url, &store(&oidc, &request, &attempts)))
}

/// Builds the `Set-Cookie` values that keep `attempts`.
fn store(oidc: &Oidc, request: &Parts, attempts: &Attempts) -> Vec<String> {
    let value = attempts.cookie();
    let lifetime = if value.is_empty() { Duration::ZERO } else { LIFETIME };
    Cookie::Attempts.set(request, oidc.settings().panel_address.origin(), &value, lifetime)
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
            redirect(&with_next(COOKIE_CHECK, &attempt.next()), &cookies)
        }
        Err(problem) => problem.of_sign_in(&attempt.next()).into_response(),
    };
    Ok(with_cookies(response, &store(&oidc, &request, &attempts)))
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
    let session = open(web, &holder, lifetime).await?.ok_or_else(revoked)?;

    tracing::info!(target: LOG, name = holder.name, subject, %role, "signed in");
    Ok(session)
}
