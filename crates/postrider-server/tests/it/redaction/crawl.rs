//! Fetches every route, page and MCP tool, and looks for the marked values of [`World`].
//!
//! The routes come from the OpenAPI document, the tools from the server's list and the pages from
//! their links, so a new one is crawled as soon as it exists. If the crawl cannot fill in one of
//! its parameters, the test fails and names it.
//!
//! The short tier visits each route, kind of page and tool with one object, and only the routes in
//! [`DETAILS`] with all. The long tier visits everything with every object, also as an admin.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use postrider_testkit::by_tier;
use reqwest::{Method, StatusCode};
use serde_json::{Map, Value, json};

use super::world::{HARMLESS, World, markers_in};
use crate::http::{Served, read_json};
use crate::mcp::Assistant;

/// The names of each collection's objects in paths and arguments, the most telling first.
const OBJECTS: [(&str, &str); 13] = [
    (
        "jobs",
        "(select id from postrider.job order by attempt desc)
         union all select id from postrider.job_history",
    ),
    ("deliveries", "select id from postrider.job_history where key ~ '^[0-9]+$'"),
    ("events", "select id from postrider.event order by seq"),
    ("endpoints", "select id from postrider.endpoint order by id desc"),
    ("groups", "select id from postrider.job_group"),
    ("replays", "select id from postrider.replay"),
    ("periodic", "select name from postrider.periodic"),
    ("sources", "select name from postrider.source"),
    ("subscriptions", "select name from postrider.subscription order by filter_error"),
    ("queues", "select 'webhook'"),
    // Only a job with a step of this name can show it.
    (
        "quoters",
        "select job_id from postrider.job_step where name = 'quote'
         order by output::text !~ 'zq-', job_id",
    ),
    ("steps", "select 'quote'"),
    // The subjects of the deliveries that have an error.
    (
        "timeline",
        "select distinct subject from postrider.event where seq in (
           select event_seq from postrider.job where last_error is not null
           union select event_seq from postrider.job_history where last_error is not null)",
    ),
];

/// The routes that show all of one object.
const DETAILS: [&str; 7] = [
    "/v1/timeline",
    "/v1/deliveries/{id}",
    "/v1/events/{event}",
    "/v1/jobs/{id}",
    "/v1/jobs/{id}/step",
    "/v1/jobs/{id}/steps",
    "/v1/jobs/{id}/log",
];

/// The queries with which a route is fetched, if it shows more or nothing without them.
const QUERIES: [(&str, &[&str]); 5] = [
    ("/v1/alerts", &["", "cleared=true"]),
    ("/v1/events", &["limit=1000", "state=poisoned"]),
    ("/v1/fleet/search", &["subject=poisoned", "id=1"]),
    ("/v1/jobs", &["limit=1000"]),
    ("/v1/jobs/errors", &["", "state=retryable"]),
];

/// The requests with a body that a viewer may make.
const PREVIEWS: [(&str, &str); 1] = [("/v1/jobs/bulk/preview", r#"{"action": "retry"}"#)];

/// Where the panel's crawl starts. Only forms lead to the searches.
const FIRST_PAGES: [&str; 6] = [
    "/",
    "/jobs?state=discarded",
    "/subscriptions/odd",
    "/search?q=poisoned",
    "/search?q=1",
    "/fleet/search?q=poisoned",
];

/// Where an admin must see a marker, so that the viewer's not seeing one means something.
const QUOTING: &str = "
    /v1/alerts /v1/attention /v1/audit /v1/deliveries /v1/deliveries/{id} /v1/events
    /v1/events/{event} /v1/events/{event}/trail /v1/jobs /v1/jobs/errors /v1/jobs/{id}
    /v1/jobs/{id}/log /v1/timeline show_timeline /v1/schedules list_schedules read_job_log
    /v1/jobs/{id}/step /v1/jobs/{id}/steps /v1/keys /v1/periodic /v1/periodic/{name} /v1/replays
    /v1/replays/{id} /v1/subscriptions /v1/subscriptions/{name}
    / /alerts /audit /endpoints/3 /events /jobs /keys /periodic /subscriptions/odd
    /subscriptions/out /subscriptions/work
    group_job_errors list_audit_entries list_concerns list_deliveries list_held_keys list_jobs
    list_periodic_jobs show_delivery show_event show_job show_job_step show_job_steps
    show_subscription";

/// The markers that were seen, by route, page or tool.
#[derive(Default)]
struct Seen(BTreeMap<String, BTreeSet<String>>);

impl Seen {
    fn note(&mut self, place: &str, text: &str) {
        for marker in markers_in(text) {
            self.0.entry(place.to_owned()).or_default().insert(marker);
        }
    }

    fn markers(&self) -> BTreeSet<String> {
        self.0.values().flatten().cloned().collect()
    }
}

/// One caller's way through the server.
struct Crawler<'a> {
    served: &'a Served,
    token: String,
    objects: BTreeMap<&'static str, Vec<String>>,
    /// The OpenAPI document's operations, by path and method.
    paths: Map<String, Value>,
}

impl<'a> Crawler<'a> {
    async fn new(served: &'a Served, role: &str) -> Self {
        let token = served.token(role, role).await;
        let mut objects = BTreeMap::new();
        for (collection, query) in OBJECTS {
            let query = format!("select name::text from ({query}) objects(name)");
            let rows = served.program.client.query(&query, &[]).await.unwrap();
            objects.insert(collection, rows.iter().map(|row| row.get(0)).collect());
        }
        let (_, document) = read_json(served.get("/v1/openapi.json", &token).await).await;
        Self { served, token, objects, paths: document["paths"].as_object().unwrap().clone() }
    }

    async fn get(&self, path: &str) -> (StatusCode, String) {
        let response = self.served.get(path, &self.token).await;
        let status = response.status();
        let headers = format!("{:?}", response.headers());
        let text = response.text().await.unwrap();

        assert!(!status.is_server_error(), "{path}: {text}");
        (status, text + &headers)
    }

    /// Returns the values for a parameter of a route or tool that is about `collection`.
    fn values(&self, collection: &str, parameter: &str, takes_all: bool) -> &[String] {
        let collection = match parameter {
            "event" => "events",
            "endpoint" => "endpoints",
            "step" => "steps",
            _ => collection,
        };
        let unknown = || panic!("add the values of {parameter} in {collection} to OBJECTS");
        let values: &Vec<String> = self.objects.get(collection).unwrap_or_else(unknown);
        if by_tier(takes_all, true) { values } else { &values[..1] }
    }

    /// Returns a route's addresses, with all of its [`QUERIES`].
    fn addresses(&self, route: &str, operation: &Value, takes_all: bool) -> Vec<String> {
        let queries = QUERIES.iter().find(|(of, _)| *of == route).map_or(&[""][..], |(_, all)| all);
        let mut addresses = Vec::from_iter(queries.iter().map(|query| format!("{route}?{query}")));

        let parameters = operation["parameters"].as_array().into_iter().flatten();
        for parameter in parameters.filter(|parameter| parameter["required"] == true) {
            let name = parameter["name"].as_str().unwrap();
            let collection = match route {
                "/v1/jobs/{id}/step" => "quoters",
                _ => route.split('/').nth(2).unwrap(),
            };
            let values = self.values(collection, name, takes_all);
            let fill = |address: &String, value: &String| match parameter["in"] == "path" {
                true => address.replace(&format!("{{{name}}}"), value),
                false => format!("{address}&{name}={value}"),
            };
            let filled =
                addresses.iter().flat_map(|one| values.iter().map(|value| fill(one, value)));
            addresses = filled.collect();
        }
        addresses
    }

    /// Fetches every `GET` route, and the `details` for every object.
    async fn api(&self, details: &[&str]) -> Seen {
        let mut seen = Seen::default();
        for (route, operations) in self.paths.iter().filter(|(_, all)| all["get"].is_object()) {
            let mut statuses = BTreeSet::new();
            for address in
                self.addresses(route, &operations["get"], details.contains(&route.as_str()))
            {
                let (status, text) = self.get(&address).await;
                seen.note(route, &text);
                statuses.insert(status);
            }
            let is_covered = [StatusCode::OK, StatusCode::FORBIDDEN].map(|s| statuses.contains(&s));
            assert!(is_covered.contains(&true), "{route} only answered {statuses:?}");
        }
        seen.note("/metrics", &self.get("/metrics").await.1);
        seen
    }

    /// Makes every request that is not a `GET`. A viewer is refused all but the [`PREVIEWS`].
    async fn changes(&self) -> Seen {
        let mut seen = Seen::default();
        for (route, operations) in &self.paths {
            for method in operations.as_object().unwrap().keys().filter(|method| *method != "get") {
                let preview = PREVIEWS.iter().find(|(of, _)| of == route);
                let body = preview.map_or(json!({}), |(_, body)| body.parse().unwrap());
                let path = route.split('/').map(|part| if part.contains('{') { "1" } else { part });
                let path = Vec::from_iter(path).join("/");
                let method: Method = method.to_uppercase().parse().unwrap();

                let response = self.served.send(method, &path, &self.token, &body).await;
                let expected = preview.map_or(StatusCode::FORBIDDEN, |_| StatusCode::OK);
                assert_eq!(response.status(), expected, "{route}: see PREVIEWS");
                seen.note(route, &response.text().await.unwrap());
            }
        }
        seen
    }

    /// Follows all links under `root`. Of those that differ only in the values of their filters,
    /// it follows one for each state. The short tier follows one for each kind of page.
    async fn pages(&self, root: &str, first: &[&str]) -> Seen {
        let mut seen = Seen::default();
        let mut followed = BTreeSet::new();
        let mut links = VecDeque::from_iter(first.iter().map(|link| (*link).to_owned()));
        while let Some(link) = links.pop_front() {
            let (path, query) = link.split_once('?').unwrap_or((&link, ""));
            let filters = query.split('&').map(|filter| match filter.split_once('=') {
                Some((name, _)) if !["state", "q"].contains(&name) => name,
                _ => filter,
            });
            let kind = by_tier(kind_of(path), format!("{path}?{}", String::from_iter(filters)));
            if !followed.insert(kind) && !first.contains(&link.as_str()) {
                continue;
            }

            let (_, page) = self.get(&link).await;
            seen.note(path, &page);
            links.extend(
                links_in(&page)
                    .filter(|link| link.starts_with(root) && !first.contains(&link.as_str())),
            );
        }
        seen
    }

    /// Calls every tool that only reads.
    async fn tools(&self) -> Seen {
        let mut seen = Seen::default();
        let assistant = Assistant::at(&self.served.url, &self.token).await;
        for (tool, required) in assistant.reading_tools().await {
            let calls = match (tool.as_str(), required.as_slice()) {
                ("search_fleet", _) => vec![json!({ "subject": "poisoned" })],
                ("show_timeline", _) => {
                    let subjects = self.values("timeline", "subject", true).iter();
                    subjects.map(|subject| json!({ "subject": subject })).collect()
                }
                ("list_jobs", _) => vec![json!({}), json!({ "state": "discarded" })],
                ("show_job_step", _) => {
                    let ids = self.values("quoters", "id", true).iter();
                    ids.map(|id| json!({ "id": id, "step": "quote" })).collect()
                }
                (_, []) => vec![json!({})],
                (_, [parameter]) => {
                    let values = self.values(collection_of(&tool), parameter, false).iter();
                    let typed = values.map(|value| value.parse().unwrap_or_else(|_| json!(value)));
                    typed.map(|value: Value| json!({ parameter: value })).collect()
                }
                _ => panic!("say how to call {tool} with {required:?}"),
            };

            let mut has_answered = false;
            for arguments in calls {
                let (text, is_error) = assistant.answer(&tool, arguments).await;
                seen.note(&tool, &text);
                has_answered |= !is_error;
            }
            assert!(has_answered, "{tool} only failed");
        }
        seen
    }

    /// Sends a true and a false guess in every text parameter of every list, and expects the same
    /// answer to both.
    async fn guess(&self, marker: &str) {
        for (route, operations) in self.paths.iter().filter(|(route, _)| !route.contains('{')) {
            for parameter in operations["get"]["parameters"].as_array().into_iter().flatten() {
                if !parameter["schema"]["type"].to_string().contains("string") {
                    continue;
                }
                let name = parameter["name"].as_str().unwrap();
                let mut answers = BTreeSet::new();
                for guess in [marker, "zq-wrong-0"] {
                    let query = if route == "/v1/deliveries" { "endpoint=3&" } else { "" };
                    let address = format!("{route}?{query}{name}={guess}");
                    let (status, body) =
                        read_json(self.served.get(&address, &self.token).await).await;
                    answers.insert((status, body["items"].as_array().map(Vec::len)));
                }
                assert_eq!(answers.len(), 1, "{route} tells whether {name} is guessed");
            }
        }
    }
}

/// Returns a path without the ids and names of its objects.
fn kind_of(path: &str) -> String {
    let mut parts = Vec::from_iter(path.split('/'));
    if let [_, "periodic" | "sources" | "subscriptions", name, ..] = parts.as_mut_slice() {
        *name = "name";
    }
    parts.join("/").replace(|c: char| c.is_ascii_digit(), "")
}

/// Returns the links of a page to the pages of the main database.
fn links_in(page: &str) -> impl Iterator<Item = String> {
    let targets = page.split("href=\"").skip(1).filter_map(|rest| rest.split(['"', '#']).next());
    let targets = targets.map(|target| target.strip_prefix("/db/main").unwrap_or(target));
    let pages =
        targets.filter(|target| !target.starts_with("/db/") && !target.contains("/assets/"));
    pages.map(|target| target.replace("&amp;", "&"))
}

/// Returns the collection that a tool is about, by a word in its name.
fn collection_of(tool: &str) -> &'static str {
    let is_named = |collection: &&str| {
        let singular = collection.trim_end_matches("ies").trim_end_matches('s');
        tool.contains(singular)
    };
    OBJECTS.map(|(collection, _)| collection).into_iter().find(is_named).unwrap_or("nothing")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_viewer_finds_no_marked_value_on_any_route_page_or_tool_and_an_admin_finds_each() {
    let world = Box::pin(World::new()).await;
    let portal = crate::portal::link(&world.served, "").await;
    let viewer = Crawler::new(&world.served, "viewer").await;
    let admin = Crawler::new(&world.served, "admin").await;

    let mut leaks = viewer.api(&DETAILS).await.0;
    leaks.append(&mut viewer.changes().await.0);
    leaks.append(&mut viewer.pages("/", &FIRST_PAGES).await.0);
    leaks.append(&mut viewer.tools().await.0);
    assert!(leaks.is_empty(), "a viewer sees {leaks:#?}");

    // In the short tier, timelines and deliveries are the only details that no list quotes.
    let mut silent = BTreeSet::from_iter(QUOTING.split_whitespace());
    let mut crawls = vec![("API", admin.api(&DETAILS[..2]).await)];
    if by_tier(false, true) {
        crawls.push(("panel", admin.pages("/", &FIRST_PAGES).await));
        crawls.push(("MCP", admin.tools().await));
        viewer.guess("zq-").await;
    } else {
        silent.retain(|place| place.starts_with("/v1/"));
    }

    let mut unseen = BTreeMap::new();
    for (interface, seen) in crawls {
        for marker in world.markers.difference(&seen.markers()) {
            unseen.insert(marker.clone(), interface);
        }
        silent.retain(|place| !seen.0.contains_key(*place));
    }
    assert!(
        unseen.is_empty() && silent.is_empty(),
        "an admin does not see {unseen:?}, and sees no marker in {silent:?}"
    );

    // Redaction does not simply withhold every error, not even in a batched subscription.
    for subscription in ["work", "search"] {
        let (_, jobs) =
            viewer.get(&format!("/v1/jobs?subscription={subscription}&limit=1000")).await;
        assert_eq!(jobs.matches(&format!("cannot use {HARMLESS}")).count(), 1, "{jobs}");
    }

    assert_no_oracle(&viewer).await;
    assert_portal_shows_only_webhooks(&viewer, &portal).await;

    // The doctor's report gets passed on, also if a setting is invalid.
    for rules in ["email", "email,a..b"] {
        let mut doctor = world.served.program.command(&["doctor", "--json"]);
        doctor.env("POSTRIDER_REDACT", rules);
        let report = crate::program::end(doctor).await.out;
        assert_eq!(report.matches("the errors are redacted").count(), 2, "{report}");
        assert!(markers_in(&report).is_empty(), "{report}");
    }
}

async fn assert_no_oracle(viewer: &Crawler<'_>) {
    let guess = json!({ "action": "retry", "error": "zq-" });
    let counted = viewer.served.post("/v1/jobs/bulk/preview", &viewer.token, &guess).await;
    assert_eq!(counted.status(), StatusCode::FORBIDDEN);

    for search in [
        "/v1/events?error=zq-",
        "/jobs?error=zq-",
        "/jobs?arguments=zq-",
        "/jobs/all?action=retry&error=zq-",
        "/events?error=zq-",
        "/search?q=%7B%22input%22:1%7D",
        "/fleet/search?q=%7B%22input%22:1%7D",
        "/v1/audit?target=jobs,+error+with+%22zq-%22",
    ] {
        assert_eq!(viewer.get(search).await.0, StatusCode::FORBIDDEN, "{search}");
    }
}

/// A tenant sees its webhooks and its receivers' responses whole, and nothing of any handler.
async fn assert_portal_shows_only_webhooks(viewer: &Crawler<'_>, portal: &str) {
    let root = portal.trim_end_matches("/endpoints");
    let seen = viewer.pages(root, &[portal]).await.markers();
    let is_delivered = |marker: &&String| {
        let input = marker.split('-').nth(1).unwrap();
        ["payload", "eventheader", "bytes", "filter", "response"].contains(&input)
    };
    assert!(!seen.is_empty(), "the portal shows no payload");
    assert_eq!(seen.iter().find(|marker| !is_delivered(marker)), None);
}
