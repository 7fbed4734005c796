//! The cookies of the panel: their names and attributes for each way of reaching the panel.
//!
//! Invariants: scripts cannot read them, and browsers never send them unencrypted over a network.

use std::time::Duration;

use axum::http::header::{COOKIE, HOST, ORIGIN};
use axum::http::request::Parts;

use super::BasePath;
use super::peer::is_loopback_host;

/// A copy without `Secure` for `http://localhost`, where Safari drops secure cookies.
const LOOPBACK_NAME: &str = "postrider-localhost";

/// A cookie of the panel.
#[derive(Debug, Clone, Copy)]
pub(super) enum Cookie {
    Session,
    /// The sign-ins that wait for the identity provider.
    Attempts,
}

impl Cookie {
    fn suffix(self) -> &'static str {
        match self {
            Self::Session => "",
            Self::Attempts => "-oidc",
        }
    }

    /// Builds the `Set-Cookie` values. A lifetime of zero deletes the cookies. `origin` is where
    /// the browser sees the panel: `Host` may be the loopback address behind a public proxy.
    pub(super) fn set(
        self,
        request: &Parts,
        origin: &str,
        value: &str,
        lifetime: Duration,
    ) -> Vec<String> {
        let (name, path) = scope(request);
        let suffix = self.suffix();

        // Not `Strict`: the return from an identity provider is a navigation from another site.
        let attributes = format!("HttpOnly; SameSite=Lax; Max-Age={}", lifetime.as_secs());
        let mut cookies =
            vec![format!("{name}{suffix}={value}; Path={path}; Secure; {attributes}")];
        if origin.strip_prefix("http://").is_some_and(is_loopback_host) {
            cookies.push(format!("{LOOPBACK_NAME}{suffix}={value}; Path={path}; {attributes}"));
        }
        cookies
    }

    /// Returns the value that a request carries.
    pub(super) fn get(self, request: &Parts) -> Option<&str> {
        // On other hosts, anybody on the network could plant a cookie that is not secure.
        let is_loopback = is_loopback_host(header(request, HOST.as_str()))
            && header(request, "x-forwarded-proto") != "https";
        let named = |name: &str| find(request, &format!("{name}{}", self.suffix()));
        named(scope(request).0).or_else(|| named(LOOPBACK_NAME).filter(|_| is_loopback))
    }
}

/// The name and path of the secure cookie. `__Host-` requires `Path=/`, which under a base path
/// would send the session to every other application on the host.
fn scope(request: &Parts) -> (&'static str, String) {
    match BasePath::of(&request.extensions) {
        base if base.is_root() => ("__Host-postrider", "/".to_owned()),
        base => ("__Secure-postrider", base.to_string()),
    }
}

fn header<'a>(request: &'a Parts, name: &str) -> &'a str {
    request.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// Builds the `Set-Cookie` values that store a session, in response to a form.
pub(super) fn set(request: &Parts, session: &str, lifetime: Duration) -> Vec<String> {
    Cookie::Session.set(request, header(request, ORIGIN.as_str()), session, lifetime)
}

/// Returns the session that a request carries.
pub(super) fn session(request: &Parts) -> Option<&str> {
    Cookie::Session.get(request)
}

/// Works on bytes, because other applications on the host may set cookies that are not ASCII.
fn find<'a>(request: &'a Parts, name: &str) -> Option<&'a str> {
    let headers = request.headers.get_all(COOKIE).into_iter();
    headers
        .flat_map(|header| header.as_bytes().split(|byte| *byte == b';'))
        .filter_map(|pair| str::from_utf8(pair).ok()?.split_once('='))
        .find_map(|(found, value)| (found.trim() == name).then(|| value.trim()))
}

#[cfg(test)]
mod tests {
    use axum::http::Request;

    use super::*;

    fn request(base: &str, headers: &[(&str, &str)]) -> Parts {
        let mut request = Request::builder().extension(base.parse::<BasePath>().unwrap());
        for (name, value) in headers {
            request = request.header(*name, value.as_bytes());
        }
        request.body(()).unwrap().into_parts().0
    }

    #[test]
    fn only_a_browser_on_plain_loopback_gets_a_cookie_without_secure() {
        for (origin, expected) in [
            ("http://localhost:8340", true),
            ("http://127.0.0.1", true),
            ("http://[::1]:8340", true),
            ("https://localhost", false),
            ("https://panel.example", false),
            ("http://panel.example", false),
            ("http://localhost.example", false),
            ("null", false),
            ("", false),
        ] {
            let request = request("", &[("host", "127.0.0.1:8340"), ("origin", origin)]);
            let cookies = set(&request, "s", Duration::ZERO);
            assert!(cookies[0].starts_with("__Host-postrider=s; Path=/; Secure; HttpOnly"));
            let has_plain = cookies.iter().any(|cookie| !cookie.contains("; Secure"));
            assert_eq!(has_plain, expected, "{origin}");
        }
    }

    #[test]
    fn a_cookie_is_read_only_where_it_would_be_set() {
        let all = "postrider-localhost=a; city=Köln; __Secure-postrider=b; __Host-postrider=c";
        for (base, host, scheme, cookies, expected) in [
            ("", "localhost", "", all, Some("c")),
            ("/ops", "localhost", "", all, Some("b")),
            ("", "localhost:8340", "", "postrider-localhost=a", Some("a")),
            ("", "localhost:8340", "https", "postrider-localhost=a", None),
            ("", "panel.example", "", "postrider-localhost=a; __Secure-postrider=b", None),
        ] {
            let headers = [("host", host), ("x-forwarded-proto", scheme), ("cookie", cookies)];
            assert_eq!(session(&request(base, &headers)), expected, "{base} {headers:?}");
        }
    }

    #[test]
    fn fuzzed_cookies_of_other_applications_do_not_hide_ours() {
        let examples: [&[u8]; _] = [b"a=1; b=\"x=y\"; c", b"\xff=;"];
        postrider_fuzz::bytes(&examples, &|others| {
            let header = [others, b"; our-session=7".as_slice()].concat();
            if let Ok(request) = Request::builder().header(COOKIE, header).body(()) {
                assert_eq!(find(&request.into_parts().0, "our-session"), Some("7"));
            }
        });
    }
}
