//! Serves all routes under a [`BasePath`], whether or not the proxy strips it from requests.
//!
//! Handlers write links and redirects as if the server were at the root. This module adds the base
//! path, and that of a fleet's database, to every response, so a new page cannot forget them.
//!
//! Invariants: a path that matches a route as it is always reaches that route. Only configured
//! paths are stripped: a request header must not get a client past the path rules of a proxy.

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE, LOCATION};
use axum::http::{HeaderMap, StatusCode, Uri};
use axum::middleware::{Next, from_fn_with_state};
use axum::response::{IntoResponse as _, Response};
use tower::ServiceExt as _;

use super::fleet::{Scope, is_shared};
use super::peer::Peer;
use super::{BasePath, Problem, Web};

const PORTAL: &str = "/portal/";
const ASSETS: &str = "/assets/";

/// The HTML attributes that contain a URL.
const URL_ATTRIBUTES: [&str; 4] = ["href", "src", "action", "formaction"];

/// The configured base paths.
struct Paths {
    /// The base path of the panel and the API.
    base: BasePath,
    portal: BasePath,
}

impl Paths {
    fn of(web: &Web) -> Self {
        Self { base: web.base_path(), portal: web.settings().portal.address.base_path() }
    }
}

/// Returns the configured base paths.
pub(super) fn base_paths(web: &Web) -> Vec<BasePath> {
    let Paths { base, portal } = Paths::of(web);
    vec![portal, base]
}

/// Returns the path under which a listed database has its routes.
pub(super) fn database_path(listed: Option<&str>) -> String {
    listed.map(|name| format!("/db/{name}")).unwrap_or_default()
}

/// A part of the server with its own error format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Area {
    /// Everything that programs read, including metrics, health checks and assets.
    Api,
    Panel,
    Portal,
}

/// The target of a failed request.
#[derive(Debug, Clone)]
pub(super) struct Location {
    pub(super) area: Area,
    pub(super) base: BasePath,
    /// The URI without the base path.
    pub(super) uri: Uri,
}

impl Location {
    fn new(base: BasePath, uri: Uri) -> Self {
        let area = match uri.path().split('/').nth(1) {
            Some("v1" | "mcp" | "metrics" | "health" | "assets" | "incoming") => Area::Api,
            Some("portal") => Area::Portal,
            _ => Area::Panel,
        };
        Self { area, base, uri }
    }

    /// Locates a request that came through an application's router, where there is no portal.
    pub(super) fn in_application(base: BasePath, uri: Uri) -> Self {
        match Self::new(base, uri) {
            portal @ Self { area: Area::Portal, .. } => Self { area: Area::Panel, ..portal },
            other => other,
        }
    }

    /// Locates a request to which no route responded.
    pub(super) fn unrouted(web: &Web, uri: Uri, headers: &HeaderMap) -> Self {
        let paths = Paths::of(web);
        match split(&paths, &uri) {
            Some((base, rest)) => Self::new(base, rest),
            None if paths.portal.strip(uri.path()).is_some() => {
                Self { area: Area::Portal, base: paths.portal, uri }
            }
            None => Self::new(implied_base_path(&paths, uri.path(), headers), uri),
        }
    }
}

/// Makes `routes` available both at the root and under the configured base paths.
pub(super) fn router(routes: Router<Web>, web: &Web) -> Router {
    let routes: Router =
        routes.layer(from_fn_with_state(web.clone(), add_base_path)).with_state(web.clone());
    let stripped = routes.clone().fallback(async || not_found());
    let web = web.clone();
    routes.fallback(move |request: Request| route_stripped(stripped, web, request))
}

pub(super) fn not_found() -> Problem {
    Problem::not_found("there is nothing at this address")
}

/// Routes a request again, without its base path.
async fn route_stripped(routes: Router, web: Web, mut request: Request) -> Response {
    let Some((base, uri)) = split(&Paths::of(&web), request.uri()) else {
        return not_found().into_response();
    };
    retarget(&mut request, uri);
    request.extensions_mut().insert(base);
    routes.oneshot(request).await.into_response()
}

/// Prepares a request to be routed again, to `uri`.
pub(super) fn retarget(request: &mut Request, uri: Uri) {
    *request.uri_mut() = uri;

    // Only the peer and the scope are kept. The other extensions describe the first, failed match.
    let mut before = std::mem::take(request.extensions_mut());
    if let Some(peer) = before.remove::<Peer>() {
        request.extensions_mut().insert(peer);
    }
    if let Some(scope) = before.remove::<Scope>() {
        request.extensions_mut().insert(scope);
    }
}

/// Splits a URI into a configured base path and the rest. The portal's path opens only the portal.
fn split(paths: &Paths, uri: &Uri) -> Option<(BasePath, Uri)> {
    let target = uri.path_and_query()?.as_str();
    let portal = paths.portal.clone();
    let (base, rest) = match portal.strip(target) {
        Some(rest) if rest.starts_with(PORTAL) || rest.starts_with(ASSETS) => (portal, rest),
        _ => (paths.base.clone(), paths.base.strip(target)?),
    };
    Some((base, rest.parse().ok()?))
}

/// Returns the base path of a request that arrived without it.
fn implied_base_path(paths: &Paths, path: &str, headers: &HeaderMap) -> BasePath {
    let configured =
        if path.starts_with(PORTAL) { paths.portal.clone() } else { paths.base.clone() };
    if configured.is_root() { forwarded_prefix(headers).unwrap_or_default() } else { configured }
}

/// Returns the path that proxies report having stripped. Each proxy in a chain appends its part.
pub(super) fn forwarded_prefix(headers: &HeaderMap) -> Option<BasePath> {
    let mut path = String::new();
    for value in headers.get_all("x-forwarded-prefix") {
        path.extend(value.to_str().ok()?.split(',').map(|part| part.trim().trim_end_matches('/')));
    }
    path.parse().ok()
}

/// Applies the base path to a routed request, and notes the location of an error.
async fn add_base_path(State(web): State<Web>, mut request: Request, next: Next) -> Response {
    let base = match request.extensions().get::<BasePath>() {
        Some(stripped) => stripped.clone(),
        None => implied_base_path(&Paths::of(&web), request.uri().path(), request.headers()),
    };
    if !base.is_root() {
        request.extensions_mut().insert(base.clone());
    }

    let uri = request.uri().clone();
    let listed = Scope::listed_in(request.extensions());
    let mut response = prefix_response(next.run(request).await, &base, listed.as_deref()).await;
    if response.status() >= StatusCode::BAD_REQUEST {
        response.extensions_mut().insert(Location::new(base, uri));
    }
    response
}

/// Adds the base path and the listed database to the redirect and the links of a response.
pub(super) async fn prefix_response(
    response: Response,
    base: &BasePath,
    listed: Option<&str>,
) -> Response {
    if base.is_root() && listed.is_none() {
        return response;
    }

    let (mut parts, body) = response.into_parts();
    if let Some(path) = parts.headers.get(LOCATION).map(|to| String::from_utf8_lossy(to.as_bytes()))
        && path.starts_with('/')
        && let Ok(location) = prefixed(&path, base, listed).as_bytes().try_into()
    {
        parts.headers.insert(LOCATION, location);
    }

    let content_type = parts.headers.get(CONTENT_TYPE);
    if !content_type.is_some_and(|value| value.as_bytes().starts_with(b"text/html")) {
        return Response::from_parts(parts, body);
    }

    // Pages are rendered in memory, so this reads nothing new.
    let Ok(page) = to_bytes(body, usize::MAX).await else {
        return Problem::bug("a rendered page could not be read").into_response();
    };
    parts.headers.remove(CONTENT_LENGTH);
    Response::from_parts(
        parts,
        Body::from(prefix_links(&String::from_utf8_lossy(&page), base, listed)),
    )
}

/// Adds the prefix to a text that begins with a path.
fn prefixed(text: &str, base: &BasePath, listed: Option<&str>) -> String {
    format!("{base}{}{text}", database_path(listed.filter(|_| !is_shared(text))))
}

/// Prefixes the links of a page. A plain search finds them: templates escape every `"` in content,
/// so `="/` can only be the start of an attribute value.
fn prefix_links(page: &str, base: &BasePath, listed: Option<&str>) -> String {
    URL_ATTRIBUTES.iter().fold(page.to_owned(), |page, name| {
        let attribute = format!(" {name}=\"");
        let parts = page.split(&attribute).enumerate().map(|(index, part)| match part {
            link if index > 0 && link.starts_with('/') => prefixed(link, base, listed),
            other => other.to_owned(),
        });
        Vec::from_iter(parts).join(&attribute)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn paths(base_path: &str, portal_path: &str) -> Paths {
        Paths { base: base_path.parse().unwrap(), portal: portal_path.parse().unwrap() }
    }

    #[test]
    fn links_get_the_base_path_and_content_stays_as_it_is() {
        let base = "/ops".parse().unwrap();
        assert_eq!(
            prefix_links(r#"<a href="/"><form action="/jobs"><script src="/a.js">"#, &base, None),
            r#"<a href="/ops/"><form action="/ops/jobs"><script src="/ops/a.js">"#
        );

        let content = r##"<a href="#main"><a href="https://a.example/"> href=&quot;/a
            <input value="/jobs" title=" href=">/"##;
        assert_eq!(prefix_links(content, &base, Some("a")), content);
        assert_eq!(
            prefix_links(r#"<a href="/"><a href="/fleet"><a href="/db/b/">"#, &base, Some("a")),
            r#"<a href="/ops/db/a/"><a href="/ops/fleet"><a href="/ops/db/b/">"#
        );
    }

    #[test]
    fn the_path_of_the_portal_opens_neither_the_panel_nor_the_api() {
        for (target, expected) in [
            ("/ops/v1/me?a=b", Some("/ops /v1/me?a=b")),
            ("/hooks/portal/style.css", Some("/hooks /portal/style.css")),
            ("/hooks/assets/a", Some("/hooks /assets/a")),
            ("/hooks/v1/me", None),
            ("/hooks/", None),
        ] {
            let found = split(&paths("/ops", "/hooks"), &target.parse().unwrap());
            let found = found.map(|(base, rest)| format!("{base} {rest}"));
            assert_eq!(found.as_deref(), expected, "{target}");
        }
    }

    #[test]
    fn the_forwarded_prefix_counts_only_when_no_path_is_configured() {
        for (base, portal, path, header, expected) in [
            ("/ops", "/hooks", "/jobs", "/a", "/ops"),
            ("/ops", "/hooks", "/portal/x", "/a", "/hooks"),
            ("/ops", "", "/portal/x", "", ""),
            ("", "/hooks", "/jobs", "", ""),
            ("", "", "/jobs", "/a/, /b", "/a/b"),
            ("", "", "/jobs", "//a.example", ""),
            ("", "", "/jobs", "/\"><b>", ""),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert("x-forwarded-prefix", header.parse().unwrap());
            let found = implied_base_path(&paths(base, portal), path, &headers);
            assert_eq!(found.to_string(), expected, "{base} {portal} {path} {header}");
        }
    }
}
