//! Signing in to the panel with a token, and signing out.
//!
//! Invariants: the session cookie is hidden from scripts, is sent only over HTTPS or loopback, and
//! stops working when its token is revoked.

pub(super) mod oidc;

use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::http::header::{LOCATION, ORIGIN, REFRESH, SET_COOKIE};
use axum::http::request::Parts;
use axum::middleware::Next;
use axum::response::{Html, IntoResponse as _, Response};
use axum::{Form, Router};
use postrider::admin::{Holder, Via};
use serde::Deserialize;

use super::PERSON_PREFIX;
use super::caller::holder_of;
use super::error_page::wants_page;
use super::fleet::Scope;
use super::handler::{get, post};
use super::hashing::{self, Purpose};
use super::identity::actor;
use super::return_path::{local_path, with_next};
use super::{Problem, Query, Web, cookie, mount};

/// How long a session lasts: a working day.
const LIFETIME: Duration = Duration::from_secs(12 * 3600);

/// The sign-in page.
const SIGN_IN: &str = "/sign-in";
/// The page that checks whether the browser stored the cookie.
const COOKIE_CHECK: &str = "/sign-in/check";

pub(super) fn router() -> Router<Web> {
    Router::new()
        .route(SIGN_IN, post(sign_in))
        .route(COOKIE_CHECK, get(check_cookie))
        .route("/sign-out", post(sign_out))
}

/// The sign-in form.
#[derive(Deserialize)]
struct SignIn {
    token: String,
    /// The page to open after signing in.
    #[serde(default)]
    next: String,
}

async fn sign_in(
    State(web): State<Web>,
    parts: Parts,
    Form(form): Form<SignIn>,
) -> Result<Response, Problem> {
    let holder = holder_of(form.token.trim(), &parts, &web).await?;
    let Some(session) = open(&web, &holder, LIFETIME).await? else {
        return Err(Problem::unauthorized("the token was revoked just now"));
    };

    let next = local_path(&form.next);
    let is_browser = wants_page(&parts.headers) && parts.headers.contains_key(ORIGIN);
    let location = if is_browser { with_next(COOKIE_CHECK, &next) } else { next };
    Ok(redirect(&location, &cookie::set(&parts, &session, LIFETIME)))
}

/// Opens a session and returns its secret, or `None` if the holder's token was revoked.
async fn open(web: &Web, holder: &Holder, lifetime: Duration) -> Result<Option<String>, Problem> {
    let session = hashing::secret();
    let hash = web.keys().hash(Purpose::Session, &session);
    let admin = web.admin().on_behalf_of(actor(&holder.name), Via::Panel);
    Ok(admin.sign_in(&hash, holder, lifetime).await?.map(|_| session))
}

/// The page to open after signing in.
#[derive(Deserialize)]
struct Destination {
    #[serde(default)]
    next: String,
}

/// Explains a dropped cookie, which would otherwise just bring the form back.
async fn check_cookie(
    Query(Destination { next }): Query<Destination>,
    parts: Parts,
) -> Result<Response, Problem> {
    if cookie::session(&parts).is_some() {
        return Ok(redirect(&local_path(&next), &[]));
    }
    Err(Problem::forbidden("your browser did not send the session cookie back").hint(
        "open the panel over HTTPS or at http://localhost, allow cookies for this site, and sign \
         in again",
    ))
}

async fn sign_out(State(web): State<Web>, parts: Parts) -> Result<Response, Problem> {
    let mut at_provider = None;
    if let Some(session) = cookie::session(&parts) {
        let hash = web.keys().hash(Purpose::Session, session);
        if let Some(address) = web.oidc().and_then(|oidc| oidc.sign_out_address().cloned())
            && let Some(holder) = web.admin().holder_of_session(&hash).await?
            && holder.name.starts_with(PERSON_PREFIX)
        {
            at_provider = Some(address);
        }
        web.admin().sign_out(&hash).await?;
    }

    let cookies = cookie::set(&parts, "", Duration::ZERO);
    let Some(address) = at_provider else { return Ok(redirect(SIGN_IN, &cookies)) };

    // The page leaves with `Refresh`, because the content security policy forbids a form to
    // redirect to another site.
    let refresh = [(REFRESH, format!("0; url={}", address.as_str()))];
    let page = Html("<!DOCTYPE html><html lang=\"en\"><title>Signed out</title>Signed out.</html>");
    Ok(with_cookies((refresh, page).into_response(), &cookies))
}

fn redirect(path: &str, cookies: &[String]) -> Response {
    with_cookies((StatusCode::SEE_OTHER, [(LOCATION, path.as_bytes())]).into_response(), cookies)
}

fn with_cookies(mut response: Response, cookies: &[String]) -> Response {
    for cookie in cookies.iter().filter_map(|cookie| cookie.parse().ok()) {
        response.headers_mut().append(SET_COOKIE, cookie);
    }
    response
}

/// Redirects unauthenticated browsers to the sign-in page.
pub(super) async fn redirect_to_sign_in(request: Request, next: Next) -> Response {
    let may_redirect = wants_page(request.headers()) && request.method().is_safe();
    let uri = request.uri().clone();
    let database = mount::database_path(Scope::listed_in(request.extensions()).as_deref());

    let response = next.run(request).await;
    if may_redirect && response.status() == StatusCode::UNAUTHORIZED {
        return redirect(&with_next(SIGN_IN, &format!("{database}{uri}")), &[]);
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signing_in_never_redirects_to_another_site() {
        assert_eq!(local_path("/jobs?state=discarded"), "/jobs?state=discarded");
        for invalid in [
            "",
            "https://evil.example",
            "//evil.example",
            "/\\evil.example",
            "/\t/evil",
            "x",
            "/../shop",
        ] {
            assert_eq!(local_path(invalid), "/", "{invalid:?}");
        }
    }
}
