//! The page to which a person returns after signing in.

use axum::http::Uri;

use crate::base_path::is_dot_segment;

pub(super) fn with_next(path: &str, next: &str) -> String {
    let next: String = form_urlencoded::byte_serialize(next.as_bytes()).collect();
    format!("{path}?next={next}")
}

/// Returns `path` if it is local, and `/` otherwise, to prevent open redirects.
pub(super) fn local_path(path: &str) -> String {
    let is_local = path.starts_with('/')
        && !path.starts_with("//")
        && !path.contains(['\\', '\r', '\n', '\t'])
        && path.parse::<Uri>().is_ok_and(|uri| !uri.path().split('/').any(is_dot_segment));
    if is_local { path.to_owned() } else { "/".to_owned() }
}
