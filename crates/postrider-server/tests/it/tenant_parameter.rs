//! `?tenant=`: every operation of the API obeys it or refuses it.

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use crate::http::{Served, read_json};

/// Gives `acme` one object of each kind that a path can name. Returns the id of its delivery.
async fn fill(served: &Served, token: &str) -> i64 {
    let create = async |path: &str, mut body: Value| {
        body["tenant"] = json!("acme");
        let response = served.post(&format!("/v1/{path}?tenant=acme"), token, &body).await;
        let (status, body) = read_json(response).await;
        assert!(status.is_success(), "{path}: {body}");
    };

    let program = &served.program;
    program.ok(&["types", "declare", "a.b", "--external"]).await;
    program.ok(&["jobs", "declare", "work"]).await;
    create("jobs", json!({ "kind": "work", "group": "g" })).await;
    let schedule = "select postrider.set_schedule('work', 'k', '@daily', tenant => 'acme')";
    program.client.batch_execute(schedule).await.unwrap();
    create("endpoints", json!({ "url": format!("{}/absent", served.url), "types": ["**"] })).await;
    create("subscriptions", json!({ "name": "own", "globs": ["**"], "sink": "pull" })).await;
    create("sources", json!({ "name": "own", "preset": "github", "secret": "s3cr3t" })).await;
    create("events", json!({ "type": "a.b", "subject": "s", "data": {} })).await;

    let deliveries =
        "from postrider.job j join postrider.subscription s on s.id = j.subscription_id
        where s.name = 'webhook.delivery'";
    program.wait_for_count("a delivery", &format!("select count(*) {deliveries}"), 1).await;
    create("replays", json!({ "subscription": "own", "since": "2020-01-01T00:00:00Z" })).await;
    program.count(&format!("select j.id {deliveries}")).await
}

/// Pulls through a path below `/v1/subscriptions`, and returns the receipts.
async fn pull(served: &Served, token: &str, path: &str) -> Vec<Value> {
    let options = json!({ "wait_ms": 20_000, "lease_ms": 600_000 });
    let response = served.post(&format!("/v1/subscriptions/{path}"), token, &options).await;
    let (_, events) = read_json(response).await;
    events.as_array().unwrap().iter().map(|event| event["receipt"].clone()).collect()
}

/// Returns a body that is right for `acme`, as far as the tenant's check can tell.
fn body_for(path: &str, receipt: &Value) -> Value {
    match path {
        "/v1/pull/extend" => json!({ "receipts": [receipt], "lease_ms": 60_000 }),
        "/v1/pull/snooze" => json!({ "receipts": [receipt], "delay_ms": 0 }),
        _ if path.starts_with("/v1/pull/") => json!({ "receipts": [receipt] }),
        _ if path.ends_with("/batch") => json!([{ "tenant": "globex" }, { "tenant": "acme" }]),
        "/v1/deliveries/redeliver" => json!({ "endpoint": 1, "since": "2020-01-01T00:00:00Z" }),
        _ if path.contains('{') => json!({}),
        _ => json!({ "tenant": "acme" }),
    }
}

#[tokio::test]
async fn no_operation_reaches_another_tenant_than_that_of_the_query() {
    let served = Served::start().await;
    let token = served.token("backend", "admin").await;
    let delivery = fill(&served, &token).await.to_string();
    let receipt = pull(&served, &token, "own/pull?tenant=acme").await.remove(0);
    let audited = "select count(*) from postrider.audit";
    let changes = served.program.count(audited).await;

    let (_, document) = read_json(served.get("/v1/openapi.json", &token).await).await;
    let mut obeyed = Vec::new();
    for (template, methods) in document["paths"].as_object().unwrap() {
        let id = if template.contains("/deliveries/") { &delivery } else { "1" };
        let name = if template.contains("/backpressure/") { "acme" } else { "own" };
        let values = [("{id}", id), ("{event}", "1"), ("{name}", name), ("{scope}", "tenant")];
        let path = values.iter().fold(template.clone(), |path, (from, to)| path.replace(from, to));
        let path =
            path.replace("why/1", &format!("why/{}", uuid::Uuid::nil())).replace("{glob}", "a");
        let more = match path.as_str() {
            "/v1/deliveries" => "&endpoint=1",
            "/v1/timeline" => "&subject=s",
            _ => "",
        };

        for method in methods.as_object().unwrap().keys() {
            let method: Method = method.to_uppercase().parse().unwrap();
            let body = body_for(template, &receipt);
            let url = format!("{path}?tenant=globex{more}");
            let (status, answer) =
                read_json(served.send(method.clone(), &url, &token, &body).await).await;

            let detail = answer["detail"].as_str().unwrap_or_default();
            let is_obeyed = match status {
                StatusCode::OK => {
                    [&answer, &answer["items"], &answer["limits"]].contains(&&json!([]))
                        || path == "/v1/me"
                }
                StatusCode::BAD_REQUEST => detail.starts_with("tenant: "),
                _ => status == StatusCode::NOT_FOUND,
            };
            assert!(is_obeyed, "{method} {url}: {status} {answer}");

            if status == StatusCode::NOT_FOUND && !path.contains("/fleet") {
                obeyed.push((method, format!("{path}?tenant=acme{more}"), body));
            }
        }
    }
    assert_eq!(served.program.count(audited).await, changes);

    let event = json!({ "type": "a.b", "subject": "s", "data": {}, "tenant": "globex" });
    let (_, event) = read_json(served.post("/v1/events", &token, &event).await).await;
    let why = format!("/v1/endpoints/1/why/{}", event["id"].as_str().unwrap());
    assert_eq!(served.get(&why, &token).await.status(), StatusCode::OK);
    let limited = served.get(&format!("{why}?tenant=acme"), &token).await;
    assert_eq!(limited.status(), StatusCode::NOT_FOUND);
    let unnamed = served.get("/v1/fleet/search?subject=s&tenant=", &token).await;
    assert_eq!(unnamed.status(), StatusCode::BAD_REQUEST);

    // The objects exist, and their own tenant reaches them.
    assert!(obeyed.len() > 40, "{}", obeyed.len());
    obeyed.retain(|(_, url, _)| !url.contains("/why/") && !url.contains("/backpressure/"));
    obeyed.sort_by_key(|(method, ..)| (method == Method::DELETE, method != Method::GET));
    for (method, url, body) in obeyed {
        let status = served.send(method.clone(), &url, &token, &body).await.status();
        assert_ne!(status, StatusCode::NOT_FOUND, "{method} {url}");
    }
}

#[tokio::test]
async fn a_tenant_answers_only_for_its_own_events_even_if_they_share_a_batch() {
    let served = Served::start().await;
    let token = served.token("backend", "admin").await;
    let program = &served.program;
    program.ok(&["types", "declare", "a.b", "--external"]).await;
    let batched = ["--type", "a.b", "--sink", "pull", "--batch", "10"];
    program.ok(&[&["subscriptions", "create", "all"], &batched[..]].concat()).await;

    let record =
        "select postrider.record('a.b', 's', tenant => t) from unnest('{acme,globex}'::text[]) t";
    program.client.batch_execute(record).await.unwrap();
    let [of_acme, of_globex] = &pull(&served, &token, "all/pull").await[..] else { panic!() };

    let acknowledge = async |tenant: &str, receipts: Value| {
        let path = format!("/v1/pull/acknowledge?tenant={tenant}");
        read_json(served.post(&path, &token, &json!({ "receipts": receipts })).await).await
    };
    assert_eq!(acknowledge("acme", json!([of_acme, of_globex])).await.0, StatusCode::NOT_FOUND);
    assert_eq!(acknowledge("globex", json!([of_globex])).await.1, json!(["taken"]));
    assert_eq!(acknowledge("acme", json!([of_acme])).await.1, json!(["taken"]));
    assert_eq!(acknowledge("acme", json!([of_acme])).await.1, json!(["stale"]));
}

#[tokio::test]
async fn a_tenant_lists_its_own_sources_and_backlog_limits() {
    let served = Served::start().await;
    let token = served.token("backend", "admin").await;
    served.program.ok(&["types", "declare", "a.b"]).await;

    for tenant in ["a.b", "globex"] {
        let name = tenant.replace('.', "");
        let source = json!({ "name": name, "preset": "github", "secret": "s3", "tenant": tenant });
        assert!(served.post("/v1/sources", &token, &source).await.status().is_success());
    }
    for limited in ["tenant/a.b", "tenant/globex", "type/a.b"] {
        let path = format!("/v1/backpressure/{limited}");
        let limit = json!({ "backlog_max": 1_000 });
        assert!(served.send(Method::PUT, &path, &token, &limit).await.status().is_success());
    }

    let fields = |list: &Value, field: &str| -> Value {
        list.as_array().unwrap().iter().map(|item| item[field].clone()).collect()
    };
    let (_, sources) = read_json(served.get("/v1/sources?tenant=a.b", &token).await).await;
    assert_eq!(fields(&sources, "name"), json!(["ab"]));
    let (_, answer) = read_json(served.get("/v1/backpressure?tenant=a.b", &token).await).await;
    assert_eq!(fields(&answer["limits"], "scope"), json!(["tenant"]));
}
