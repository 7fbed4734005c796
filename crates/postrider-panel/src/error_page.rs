//! The error page: what went wrong, and where to go next.
//!
//! Invariant: rendering needs no database, because the database may be the cause.

use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use maud::{Markup, html};
use postrider_http::Problem;

use super::parts::{address, prose};
use super::{display, frame, portal};

const SIGN_IN_FAILED: &str = "Sign-in failed";

/// Renders a problem as a page of the panel or the portal.
pub(super) fn render(problem: &Problem) -> Response {
    page(problem, &html! { a .button href="/sign-in" { "Sign in" } " " })
}

/// Renders a problem for a panel behind an application's login.
pub(super) fn render_without_sign_in(problem: &Problem) -> Response {
    page(problem, &html! {})
}

fn page(problem: &Problem, sign_in: &Markup) -> Response {
    let status = problem.status();
    let message = message(problem);
    if let Some(portal) = problem.portal() {
        return portal::error_page(portal, status, title(status), &message);
    }
    if let Some(next) = problem.failed_sign_in() {
        let again = address("/sign-in", &[("next", next)]);
        let body = html! { (message) a .button href=(again) { "Back to sign-in" } };
        return (status, frame::standalone(SIGN_IN_FAILED, &body)).into_response();
    }

    let overview = html! { a .button href="/" { "Go to the overview" } };
    let page = match status {
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN | StatusCode::TOO_MANY_REQUESTS => {
            let body = html! { (message) (sign_in) (overview) };
            frame::standalone(title(status), &body)
        }
        _ => {
            let body = html! { div .paper .none { (message) (overview) } };
            frame::anonymous(title(status), problem.database(), &body)
        }
    };
    (status, page).into_response()
}

fn title(status: StatusCode) -> &'static str {
    match status {
        StatusCode::UNAUTHORIZED => "Not signed in",
        StatusCode::FORBIDDEN => "Access denied",
        StatusCode::NOT_FOUND => "Not found",
        StatusCode::METHOD_NOT_ALLOWED => "This address cannot be opened directly",
        StatusCode::CONFLICT => "Not possible right now",
        StatusCode::TOO_MANY_REQUESTS => "Too many requests",
        StatusCode::SERVICE_UNAVAILABLE => "Service unavailable",
        _ if status.is_client_error() => "Invalid request",
        _ => "Something went wrong",
    }
}

fn message(problem: &Problem) -> Markup {
    // The portal omits a hint that names a command, because tenants cannot run one.
    let hint =
        problem.hinted().filter(|hint| problem.portal().is_none() || !hint.contains("postrider "));
    html! {
        p .status-code { "Error " (problem.status().as_u16()) }
        h1 { (problem.failed_sign_in().map_or(title(problem.status()), |_| SIGN_IN_FAILED)) }
        p { (prose(&display::sentence(problem.detail()))) }
        @if let Some(hint) = hint { p .soft { (prose(&display::sentence(hint))) } }
    }
}
