//! Each role's permissions, in every panel form and in the API.

use std::collections::BTreeSet;

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use crate::http::Served;

/// The addresses of the panel that take a form, as its routes name them.
fn forms() -> Vec<String> {
    let panel = include_str!("../../../postrider-panel/src/lib.rs");
    let endpoints = include_str!("../../../postrider-panel/src/endpoints.rs");
    let mut forms = Vec::new();
    for (base, text) in [("", panel), ("/endpoints", endpoints)] {
        let routes = text.split(".route(").skip(1).filter_map(|rest| rest.split(")\n").next());
        for route in routes.filter(|route| route.contains("post(")) {
            let path = route.split('"').nth(1).unwrap();
            let path = path.replace("{name}", "x").replace("{event}", "1");
            let path = path.replace("{object}", "kind");
            forms.push(format!("{base}{}", path.replace("{id}", "1").replace("{job}", "1")));
        }
    }
    assert!(forms.len() > 15, "only {forms:?}");
    forms
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn no_panel_form_accepts_a_viewer_producer_or_consumer() {
    let served = Served::start().await;
    let proof = served.form_proof().await;
    let send = async |path: &str, token: &str| {
        let request = served.client.post(format!("{}{path}", served.url)).bearer_auth(token);
        let request = request.header("x-csrf-token", &proof).form(&[("action", "retry")]);
        let answer = request.send().await.unwrap();
        (answer.status(), answer.text().await.unwrap())
    };
    for role in ["viewer", "producer", "consumer"] {
        let token = served.token(role, role).await;
        for path in forms() {
            let (status, text) = send(&path, &token).await;
            assert_eq!(status, StatusCode::FORBIDDEN, "{role}: {path}: {text}");
            assert!(text.contains("this needs the role"), "{role}: {path}: {text}");
        }
    }
    let by_them = "select count(*) from postrider.audit where actor <> 'root' and via = 'panel'";
    assert_eq!(served.program.count(by_them).await, 0);
    // It was the role: the same forms are taken from an admin.
    let token = served.token("root", "admin").await;
    for path in forms() {
        let (status, text) = send(&path, &token).await;
        assert_ne!(status, StatusCode::FORBIDDEN, "{path}: {text}");
    }
}

/// The pages of the panel, and where the API shows the same.
const LOOKS: &[(&str, &str)] = &[
    ("/", "/v1/overview"),
    ("/alerts", "/v1/alerts"),
    ("/audit", "/v1/audit"),
    ("/endpoints", "/v1/endpoints"),
    ("/endpoints/1", "/v1/endpoints/1"),
    ("/events", "/v1/events"),
    ("/events/1", "/v1/events/1"),
    ("/fleet", "/v1/fleet"),
    ("/fleet/search", "/v1/fleet/search"),
    ("/groups", "/v1/groups"),
    ("/groups/1", "/v1/groups/1"),
    ("/jobs", "/v1/jobs"),
    ("/jobs/1", "/v1/jobs/1"),
    ("/jobs/1/log", "/v1/jobs/1/log"),
    ("/keys", "/v1/keys"),
    ("/people", "/v1/tokens"),
    ("/periodic", "/v1/periodic"),
    ("/queues", "/v1/queues"),
    ("/retention", "/v1/retention"),
    ("/schedules", "/v1/schedules"),
    ("/search?q=1", "/v1/events"),
    ("/timers", "/v1/periodic"),
    ("/timeline?subject=s", "/v1/timeline?subject=s"),
    ("/sources", "/v1/sources"),
    ("/sources/x", "/v1/sources/x"),
    ("/subscriptions", "/v1/subscriptions"),
    ("/subscriptions/x", "/v1/subscriptions/x"),
    ("/workers", "/v1/workers"),
];

/// What can be done in the panel, and the same by the API: its method and path, and a body where it
/// is read before the role is known.
fn pairs() -> Vec<(&'static str, Method, &'static str, Value)> {
    let sink =
        json!({ "name": "s", "globs": ["a.b"], "sink": "sql", "settings": { "function": "f" } });
    let nothing = Value::Null;
    let acts = [
        ("/alerts/limits", Method::PUT, "/v1/alerts/limits"),
        ("/declare/kind", Method::POST, "/v1/kinds"),
        ("/endpoints/new", Method::POST, "/v1/endpoints"),
        ("/endpoints/1/edit", Method::PATCH, "/v1/endpoints/1"),
        ("/endpoints/1/test", Method::POST, "/v1/endpoints/1/test"),
        ("/endpoints/1/enable", Method::POST, "/v1/endpoints/1/enable"),
        ("/endpoints/1/retry", Method::POST, "/v1/endpoints/1/retry"),
        ("/endpoints/1/disable", Method::POST, "/v1/endpoints/1/disable"),
        ("/endpoints/1/secret", Method::POST, "/v1/endpoints/1/rotate"),
        ("/endpoints/1/delete", Method::DELETE, "/v1/endpoints/1"),
        ("/endpoints/1/again", Method::POST, "/v1/deliveries/redeliver"),
        ("/endpoints/1/deliveries/1/again", Method::POST, "/v1/deliveries/1/redeliver"),
        ("/erase", Method::POST, "/v1/erasures"),
        ("/events/1/requeue", Method::POST, "/v1/events/1/requeue"),
        ("/events/1/skip", Method::POST, "/v1/events/1/skip"),
        ("/groups/1/cancel", Method::POST, "/v1/groups/1/cancel"),
        ("/jobs/all", Method::POST, "/v1/jobs/bulk"),
        ("/jobs/selected", Method::POST, "/v1/jobs/bulk/ids"),
        ("/schedules/1/delete", Method::DELETE, "/v1/schedules/1"),
        ("/jobs/1/allow", Method::POST, "/v1/jobs/1/allow"),
        ("/jobs/1/cancel", Method::POST, "/v1/jobs/1/cancel"),
        ("/jobs/1/retry", Method::POST, "/v1/jobs/1/retry"),
        ("/jobs/1/retry", Method::POST, "/v1/jobs/1/retry-from-step"),
        ("/keys/release", Method::POST, "/v1/keys/release"),
        ("/people/sign-out", Method::DELETE, "/v1/tokens/x"),
        ("/periodic/x/pause", Method::POST, "/v1/periodic/x/pause"),
        ("/periodic/x/resume", Method::POST, "/v1/periodic/x/resume"),
        ("/periodic/x/run", Method::POST, "/v1/periodic/x/run"),
        ("/queues/x/limit", Method::PUT, "/v1/queues/x/limit"),
        ("/queues/x/pause", Method::POST, "/v1/queues/x/pause"),
        ("/queues/x/resume", Method::POST, "/v1/queues/x/resume"),
        ("/queues/x/unlimit", Method::DELETE, "/v1/queues/x/limit"),
        ("/replays/1/cancel", Method::POST, "/v1/replays/1/cancel"),
        ("/replays/1/pause", Method::POST, "/v1/replays/1/pause"),
        ("/replays/1/resume", Method::POST, "/v1/replays/1/resume"),
        ("/retention/delete", Method::DELETE, "/v1/retention/x"),
        ("/retention/set", Method::PUT, "/v1/retention/x"),
        ("/sources/x/delete", Method::DELETE, "/v1/sources/x"),
        ("/subscriptions/x/pause", Method::POST, "/v1/subscriptions/x/pause"),
        ("/subscriptions/x/replay", Method::POST, "/v1/replays"),
        ("/subscriptions/x/resume", Method::POST, "/v1/subscriptions/x/resume"),
    ];
    let acts = acts.into_iter().map(|(page, method, path)| (page, method, path, nothing.clone()));
    let looks = LOOKS.iter().map(|&(page, path)| (page, Method::GET, path, nothing.clone()));
    acts.chain(looks).chain([("/sinks/sql", Method::POST, "/v1/subscriptions", sink)]).collect()
}

#[tokio::test]
#[ignore = "full tier: takes seconds"]
async fn the_panel_and_the_api_let_each_role_do_the_same() {
    let known: BTreeSet<String> = pairs()
        .into_iter()
        .filter(|(_, method, ..)| *method != Method::GET)
        .map(|(page, ..)| page.replace("/sinks/sql", "/sinks/{sink}"))
        .collect();
    assert_eq!(known, BTreeSet::from_iter(forms()), "each form has its operation here");
    let served = Served::start().await;
    let proof = served.form_proof().await;
    for role in ["viewer", "operator", "admin", "producer", "consumer"] {
        let token = served.token(role, role).await;
        for (page, method, path, body) in pairs() {
            let form = if method == Method::GET { Method::GET } else { Method::POST };
            let panel = served.client.request(form, format!("{}{page}", served.url));
            let panel = panel.bearer_auth(&token).header("x-csrf-token", &proof);
            let panel = panel.form(&[("action", "purge")]).send().await.unwrap().status();
            let api = served.send(method.clone(), path, &token, &body).await.status();
            let is_refused = |status| status == StatusCode::FORBIDDEN;
            let said = format!("{role}: panel {page} {panel}, API {method} {path} {api}");
            assert_eq!(is_refused(panel), is_refused(api), "{said}");
        }
    }
}
