//! Routes a request to the database that it names, with `/db/NAME` or in an id.

use axum::Router;
use axum::extract::Request;
use axum::http::HeaderValue;
use axum::response::IntoResponse as _;
use postrider::Fleet;
use tower::ServiceExt as _;

use crate::fleet::{Databases, Scope, is_name, is_shared, resource, split_id};
use crate::{BasePath, mount};

/// The routes whose paths contain ids.
const WITH_IDS: [&str; 7] =
    ["deliveries", "endpoints", "events", "groups", "jobs", "replays", "schedules"];

/// Makes `routes` available for every database, at the root and under each of `bases`.
pub(crate) fn route(
    routes: Router,
    databases: Databases,
    bases: impl Fn() -> Vec<BasePath> + Clone + Send + Sync + 'static,
) -> Router {
    Router::new().fallback(move |mut request: Request| async move {
        let (path, names) = locate(&bases(), request.uri().path());
        let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();
        let Ok(uri) = format!("{path}{query}").parse() else {
            return mount::not_found().into_response();
        };
        mount::retarget(&mut request, uri);

        let scope = Scope::of_path(&databases, &names);
        if let Some(scope) = &scope {
            request.extensions_mut().insert(scope.clone());
        }

        let mut response = routes.oneshot(request).await.into_response();
        if let Ok(name) = HeaderValue::from_str(scope.as_ref().map_or(Fleet::MAIN, Scope::name)) {
            response.headers_mut().insert("postrider-database", name);
        }
        response
    })
}

/// Returns a path without the databases that it names, and their names.
fn locate(bases: &[BasePath], path: &str) -> (String, Vec<String>) {
    let under = bases.iter().filter_map(|base| Some((base.to_string(), base.strip(path)?)));
    let mut readings = Vec::from_iter(under);
    if readings.is_empty() || !path.starts_with("/db/") {
        readings.push((String::new(), path.to_owned()));
    }

    let found = readings.iter().find_map(|(base, rest)| {
        let (plain, names) = take_names(rest);
        let path = format!("{base}{plain}");
        // Health probes describe the process. `/db/NAME/health` keeps its path and so gets a 404,
        // because a success would seem to describe that database.
        (!names.is_empty() && resource(&plain) != "health")
            .then_some((path, if is_shared(&plain) { Vec::new() } else { names }))
    });
    found.unwrap_or_else(|| (path.to_owned(), Vec::new()))
}

fn take_names(path: &str) -> (String, Vec<String>) {
    let named = path.strip_prefix("/db/").map(|rest| rest.split_once('/').unwrap_or((rest, "")));
    let (mut path, mut names) = match named.filter(|(name, _)| is_name(name)) {
        Some((name, rest)) => (format!("/{rest}"), vec![name.to_owned()]),
        None => (path.to_owned(), Vec::new()),
    };

    if WITH_IDS.contains(&resource(&path)) {
        let decoded = path.replace("%3A", ":").replace("%3a", ":");
        let segments = decoded.split('/').map(|segment| {
            let (name, id) = split_id(segment);
            names.extend(name.map(str::to_owned));
            id
        });
        path = Vec::from_iter(segments).join("/");
    }
    (path, names)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_taken_from_the_prefix_and_from_ids() {
        let bases = ["/ops", "/db/bus"].map(|base| base.parse().unwrap());
        for (path, expected) in [
            ("/db/a", "/ a"),
            ("/ops/db/a/v1/jobs", "/ops/v1/jobs a"),
            ("/ops/v1/jobs/a%3A7/retry", "/ops/v1/jobs/7/retry a"),
            ("/db/a/v1/endpoints/1/why/b:2", "/v1/endpoints/1/why/2 a,b"),
            ("/db/a/v1/tokens/x", "/v1/tokens/x "),
            ("/db/a/health/ready", "/db/a/health/ready "),
            ("/db/bus/jobs", "/db/bus/jobs "),
            ("/db/bus/db/a/jobs", "/db/bus/jobs a"),
            ("/v1/subscriptions/a:7", "/v1/subscriptions/a:7 "),
            ("/v1/jobs/a:counts", "/v1/jobs/a:counts "),
            ("/db/../jobs", "/db/../jobs "),
            ("/db/a\"b/jobs", "/db/a\"b/jobs "),
        ] {
            let (plain, names) = locate(&bases, path);
            assert_eq!(format!("{plain} {}", names.join(",")), expected);
        }
    }
}
