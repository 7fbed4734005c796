//! Renders the errors of the panel and the portal as pages.
//!
//! This layer wraps the whole router, so it also covers unknown addresses, rejected forms, timeouts
//! and panics. Invariants: the API always responds with JSON; a page keeps the status and headers
//! of the error; tenants never see a message that is meant for the operator.

use axum::body::to_bytes;
use axum::extract::{Request, State};
use axum::http::header::{ACCEPT, CONTENT_LENGTH, CONTENT_TYPE};
use axum::http::{HeaderMap, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use postrider::Fleet;

use super::fleet::Scope;
use super::identity::Identity;
use super::mount::{self, Area, Location};
use super::portal_settings::PortalContext;
use super::{BasePath, Pages, Problem, Web, portal_session};

/// The maximum size of a plain-text rejection that is quoted on a page, in bytes.
const REJECTION_BYTES_MAX: usize = 1024;

/// Returns whether the client accepts HTML.
pub(super) fn wants_page(headers: &HeaderMap) -> bool {
    let accept = headers.get(ACCEPT).and_then(|kinds| kinds.to_str().ok());
    accept.is_some_and(|kinds| kinds.contains("text/html"))
}

pub(super) async fn render(
    State((web, pages)): State<(Web, Pages)>,
    request: Request,
    next: Next,
) -> Response {
    let uri = request.uri().clone();
    let wants_page = wants_page(request.headers());
    let headers = if wants_page { request.headers().clone() } else { HeaderMap::new() };
    let listed = Scope::listed_in(request.extensions());
    let listed = listed.as_deref();
    let in_application = Identity::of_application(request.extensions())
        .map(|_| Location::in_application(BasePath::of(request.extensions()), uri.clone()));

    let mut response = next.run(request).await;
    if response.status() < StatusCode::BAD_REQUEST {
        return response;
    }

    let location = response.extensions_mut().remove::<Location>().or(in_application);
    let location = location.unwrap_or_else(|| Location::unrouted(&web, uri, &headers));
    if location.area == Area::Api || (location.area == Area::Panel && !wants_page) {
        return response;
    }

    let (mut parts, body) = response.into_parts();
    let content_type = parts.headers.get(CONTENT_TYPE);
    let is_page = content_type.is_some_and(|value| value.as_bytes().starts_with(b"text/html"));
    let mut problem = match parts.extensions.remove::<Problem>() {
        Some(problem) => problem,
        None if is_page || !wants_page => return Response::from_parts(parts, body),
        None => {
            let text = to_bytes(body, REJECTION_BYTES_MAX).await.unwrap_or_default();
            rejected_form(parts.status, &String::from_utf8_lossy(&text))
        }
    };

    if location.area == Area::Portal {
        let base = portal_session::base_of(&web.keys().of_database(listed), location.uri.path());
        let settings = web.settings().portal.clone();
        problem = problem.for_tenant(PortalContext { settings, logo: web.logo(), base });
    }
    let problem = problem.in_database(web.fleet().map(|_| listed.unwrap_or(Fleet::MAIN)));

    let page = if wants_page { (pages.problem)(&problem) } else { problem.into_response() };
    let (page, body) = mount::prefix_response(page, &location.base, listed).await.into_parts();
    parts.headers.remove(CONTENT_LENGTH);
    parts.headers.extend(page.headers);
    parts.extensions.extend(page.extensions);
    Response::from_parts(parts, body)
}

/// Converts the plain text with which axum rejects a form.
fn rejected_form(status: StatusCode, text: &str) -> Problem {
    let cause = text.split_once(": ").map(|(_, cause)| format!(" ({cause})")).unwrap_or_default();
    Problem::new(status, "invalid", format!("the form could not be read{cause}"))
        .hint("go back, check the values and try again")
}
