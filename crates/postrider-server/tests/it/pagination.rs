//! Pagination in the HTTP API.

use serde_json::{Value, json};

use crate::http::{Served, read_json};

/// A list, the parameter that goes on with it, what tells its rows apart, and all of them.
const LISTS: &[(&str, &str, &str, &str)] = &[
    ("/v1/types", "after", "name", "select type from postrider.event_type order by type"),
    (
        "/v1/subscriptions",
        "after",
        "name",
        "select name from postrider.subscription where deleted_at is null order by name",
    ),
    ("/v1/periodic", "after", "name", "select name from postrider.periodic order by name"),
    (
        "/v1/keys",
        "after",
        "key",
        "select key from postrider.lane where held is not null order by held_at, id",
    ),
    (
        "/v1/alerts",
        "before",
        "about",
        "select about from postrider.alert where cleared_at is null order by id desc",
    ),
];

/// Five rows for each list, in one transaction: those of keys and alerts have the same time.
async fn fill(served: &Served) {
    let make = async |path: &str, body: Value| {
        let answer = served.post(path, "", &body).await;
        assert!(answer.status().is_success(), "{path}: {}", answer.text().await.unwrap());
    };
    let policy = json!({ "lanes": { "by": "key", "in_order": "park" } });
    make("/v1/kinds", json!({ "name": "report" })).await;
    for n in 1..=5 {
        make("/v1/types", json!([{ "name": format!("order.n{n}") }])).await;
        let name = format!("s{n}");
        make("/v1/subscriptions", json!({ "name": name, "globs": ["order.*"], "policy": policy }))
            .await;
        make("/v1/periodic", json!({ "name": name, "kind": "report", "cron": "0 0 1 1 *" })).await;
        make("/v1/keys/pause", json!({ "subscription": name, "key": format!("o:{n}") })).await;
    }
    let alike = "
        update postrider.lane set held_at = '2026-01-01';
        insert into postrider.alert (cause, about, details, raised_at, seen_at)
          select 'discarded_jobs', 's' || n, '{\"jobs\": 1}', now(), now()
          from generate_series(1, 5) n";
    served.program.client.batch_execute(alike).await.unwrap();
}

#[tokio::test]
async fn a_paginated_list_is_complete_and_in_order() {
    let served = Served::start().await;
    fill(&served).await;
    for (path, on, field, all) in LISTS {
        let mut seen = Vec::new();
        let mut rest = String::new();
        loop {
            let (_, page) = read_json(served.get(&format!("{path}?limit=2{rest}"), "").await).await;
            let items = page["items"].as_array().unwrap_or_else(|| panic!("{path}: {page}"));
            assert!(items.len() <= 2, "{path}: {page}");
            seen.extend(items.iter().map(|item| item[field].as_str().unwrap().to_owned()));
            rest = match &page["next"] {
                Value::Null => break,
                Value::String(next) => format!("&{on}={next}"),
                next => format!("&{on}={next}"),
            };
        }
        let rows = served.program.client.query(*all, &[]).await.unwrap();
        let all: Vec<String> = rows.iter().map(|row| row.get(0)).collect();
        assert!(seen == all && all.len() >= 5, "{path}: {seen:?}, not {all:?}");
    }
}
