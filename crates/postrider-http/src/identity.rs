//! The callers who have no token: those for whom someone else vouches, and the local one.

use std::borrow::Cow;

use axum::http::Extensions;
use axum::http::request::Parts;
use postrider::admin::{Role, TOKEN_LOCAL, Via};

use crate::cookie;

/// The caller's name until the first token is created.
pub(super) const LOCAL: &str = "local";

/// The caller of a delegated request.
#[derive(Debug, Clone)]
pub(super) struct Identity {
    /// The actor in the audit log.
    pub(super) name: String,
    pub(super) role: Role,
    pub(super) via: Via,
    pub(super) voucher: Voucher,
}

impl Identity {
    /// Returns the caller of a request that came through an application's router.
    pub(super) fn of_application(request: &Extensions) -> Option<&Self> {
        request.get::<Self>().filter(|identity| identity.voucher == Voucher::Application)
    }
}

/// Who authenticated the caller of a delegated request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Voucher {
    Delegate,
    /// The application in whose router the routes are mounted.
    Application,
}

/// Returns the audit log's name for the holder of a token.
pub(super) fn actor(name: &str) -> &str {
    if name == LOCAL { TOKEN_LOCAL } else { name }
}

/// Returns the session that a form belongs to: the cookie's, or else the local one. In an
/// application, the caller's name stands for it.
pub(super) fn form_session(request: &Parts) -> Cow<'_, str> {
    match Identity::of_application(&request.extensions) {
        // No cookie has a line break, so the sign-in page of a server never shows this token.
        Some(identity) => format!("\n{}", identity.name).into(),
        None => cookie::session(request).unwrap_or(LOCAL).into(),
    }
}
