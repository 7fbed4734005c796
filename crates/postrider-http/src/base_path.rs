//! The path under which a reverse proxy publishes the server, such as `/ops/postrider`.
//!
//! Invariant: a base path needs no escaping in HTML, JSON, a header or a cookie, and cannot turn a
//! link into a link to another host.

use std::fmt;
use std::str::FromStr;

use axum::http::Extensions;

const BYTES_MAX: usize = 256;

/// A URL path with a leading slash and no trailing slash. The default is the root, which is empty.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BasePath(String);

impl BasePath {
    /// Returns the base path of a request.
    pub(crate) fn of(request: &Extensions) -> Self {
        request.get::<Self>().cloned().unwrap_or_default()
    }

    pub(crate) fn is_root(&self) -> bool {
        self.0.is_empty()
    }

    /// Strips this base path from a request target (path and query).
    pub(crate) fn strip(&self, target: &str) -> Option<String> {
        let rest = target.strip_prefix(&self.0).filter(|_| !self.is_root())?;
        match rest.chars().next() {
            Some('/') => Some(rest.to_owned()),
            Some('?') | None => Some(format!("/{rest}")),
            Some(_) => None,
        }
    }
}

/// Whether a browser reads a path segment as `.` or `..`.
pub(crate) fn is_dot_segment(segment: &str) -> bool {
    matches!(segment.to_ascii_lowercase().replace("%2e", ".").as_str(), "." | "..")
}

impl FromStr for BasePath {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.contains("://") {
            return Err("give only the path of the URL, such as /ops/postrider".to_owned());
        }
        if text.strip_prefix('/').unwrap_or(text).len() > BYTES_MAX {
            return Err(format!("the path is longer than {BYTES_MAX} bytes"));
        }
        let is_allowed = |c: &char| c.is_ascii_alphanumeric() || "/-._~%:@+=!$()".contains(*c);
        if let Some(character) = text.chars().find(|c| !is_allowed(c)) {
            return Err(format!("the path contains {character:?}; remove or percent-encode it"));
        }

        let path = text.strip_prefix('/').unwrap_or(text).trim_end_matches('/');
        if path.is_empty() {
            return Ok(Self::default());
        }
        if path.split('/').any(|segment| segment.is_empty() || is_dot_segment(segment)) {
            return Err("the path must not contain `//` or the segments `.` and `..`".to_owned());
        }
        Ok(Self(format!("/{path}")))
    }
}

impl fmt::Display for BasePath {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outer_slashes_are_optional() {
        for (text, path) in [("", ""), ("/", ""), ("ops", "/ops"), ("/a/b%20c/", "/a/b%20c")] {
            assert_eq!(text.parse::<BasePath>().unwrap().to_string(), path);
        }
    }

    #[test]
    fn a_path_that_needs_escaping_or_leaves_the_host_is_refused() {
        let long = "a".repeat(BYTES_MAX + 1);
        let elsewhere = ["https://a.example/b", "//a.example", "/\\a.example", "/a/..", "/%2E%2e"];
        let unescaped = ["/a\"b", "/a;b", "/a b", "/a?b", "/a#b", "/a&b", "/ü", "/a\n", &long];
        for text in elsewhere.into_iter().chain(unescaped) {
            assert!(text.parse::<BasePath>().is_err(), "{text:?}");
        }
    }

    #[test]
    fn only_whole_segments_are_stripped() {
        let base: BasePath = "/ops".parse().unwrap();
        for (target, rest) in [
            ("/ops", Some("/")),
            ("/ops?span=day", Some("/?span=day")),
            ("/ops/jobs?state=pending", Some("/jobs?state=pending")),
            ("/opsjobs", None),
            ("/jobs", None),
        ] {
            assert_eq!(base.strip(target).as_deref(), rest, "{target}");
        }
    }
}
