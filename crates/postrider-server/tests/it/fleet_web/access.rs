//! Credentials are those of the main database, and links and sources belong to one database.

use reqwest::Method;
use ring::hmac;
use serde_json::{Value, json};

use super::{Stage, order, success};
use crate::http::read_json;
use crate::incoming::{outcome, signature};

#[tokio::test]
async fn the_tokens_and_sessions_of_the_main_database_hold_everywhere() {
    let stage = Stage::new(&["--redact", "email", "--base-path", "/ops"]).await;
    let served = &stage.served;
    let acme = &stage.acme;
    stage.post("/db/acme/v1/events", order("o:1")).await;
    let root = stage.post("/db/acme/v1/tokens", json!({ "name": "root", "role": "admin" })).await;
    let root = root["token"].as_str().unwrap();
    let viewer = served.token("eve", "viewer").await;
    assert_eq!(acme.count("select count(*) from postrider.access_token").await, 0);
    let own = stage.bolt.ok(&["tokens", "create", "own", "--role", "admin", "--json"]).await.json();
    assert_eq!(stage.status("/db/bolt/v1/jobs", own["token"].as_str().unwrap()).await, 401);
    for path in ["/db/acme/", "/v1/events/acme:1", "/db/x/v1/jobs", "/db/gone/metrics", "/fleet"] {
        assert_eq!(stage.status(path, "").await, 401, "{path}");
    }
    for (token, is_admin) in [(&*viewer, false), (root, true)] {
        let event = success(served.get("/v1/events/acme:1", token).await).await;
        assert_eq!(event.to_string().contains("ann@"), is_admin);
        let paused = served.post("/db/acme/v1/queues/default/pause", token, &json!({})).await;
        assert_eq!(paused.status().is_success(), is_admin);
    }
    let audited = "select count(*) from postrider.audit where actor = 'root' and via = 'api'";
    assert_eq!((acme.count(audited).await, served.program.count(audited).await), (1, 0));

    let url = |path: &str| format!("{}/ops{path}", served.url);
    let page = |path: &str| served.client.get(url(path)).header("accept", "text/html");
    let sent = page("/db/acme/jobs").send().await.unwrap();
    assert_eq!(sent.headers()["location"], "/ops/sign-in?next=%2Fdb%2Facme%2Fjobs");
    let form = [("csrf", served.form_proof().await), ("token", viewer)];
    let signed = served.client.post(url("/db/acme/sign-in")).form(&form).send().await.unwrap();
    let (cookie, rest) = signed.headers()["set-cookie"].to_str().unwrap().split_once(';').unwrap();
    assert!(rest.contains("Path=/ops;"), "{rest}");
    for (path, status) in [("/db/bolt/", 200), ("/db/bolt/v1/jobs", 401), ("/db/bolt/metrics", 401)]
    {
        assert_eq!(page(path).header("cookie", cookie).send().await.unwrap().status(), status);
    }
}

#[tokio::test]
async fn an_idempotency_key_belongs_to_one_token_and_one_database() {
    let stage = Stage::new(&[]).await;
    let served = &stage.served;
    let send = async |database: &str, token: &str| {
        let mut results = Vec::new();
        for (path, body) in [("events", order("o:1")), ("jobs", json!({ "kind": "mail" }))] {
            let request = served.client.post(format!("{}/db/{database}/v1/{path}", served.url));
            let request = request.bearer_auth(token).header("idempotency-key", "k").json(&body);
            results.push(success(request.send().await.unwrap()).await);
        }
        results
    };
    let token = served.token("shop", "admin").await;
    let first = send("acme", &token).await;
    assert_eq!(send("acme", &token).await, first);
    assert_ne!(send("bolt", &token).await[0], first[0]);
    served.send(Method::DELETE, "/v1/tokens/shop", &token, &Value::Null).await;
    let successor = send("acme", &served.token("shop", "producer").await).await;
    assert!(successor[0] != first[0] && successor[1] != first[1], "{successor:?}");
}

#[tokio::test]
async fn a_portal_link_leads_to_its_tenants_database_and_is_valid_only_there() {
    let stage = Stage::new(&[]).await;
    let served = &stage.served;
    let endpoint = json!({ "url": format!("{}/hook", served.url), "types": ["**"], "tenant": "t" });
    stage.post("/db/bolt/v1/endpoints", endpoint.clone()).await;
    let command = async |more: &[&str]| {
        let flags = ["--json", "--fleet", stage.list.path(), "--portal-address", &served.url];
        served.program.run(&[&["endpoints", "portal"], more, &flags].concat()).await
    };
    for (link, database) in [
        (stage.post("/v1/portal/links", json!({ "tenant": "acme" })).await, "/db/acme"),
        (stage.post("/v1/portal/links", json!({ "tenant": "t" })).await, "/db/bolt"),
        (stage.post("/db/main/v1/portal/links", json!({ "tenant": "t" })).await, ""),
        (command(&["t"]).await.code(0).json(), "/db/bolt"),
        (command(&["t", "--in", "acme"]).await.code(0).json(), "/db/acme"),
    ] {
        let prefix = format!("{}{database}", served.url);
        let path = link["url"].as_str().unwrap().strip_prefix(&prefix).unwrap();
        for other in ["", "/db/acme", "/db/bolt"] {
            let page = served.get(&format!("{other}{path}"), "").await;
            assert_eq!(page.status(), if other == database { 200 } else { 403 }, "{other} {link}");
            let has_endpoint = page.text().await.unwrap().contains(&format!("{other}{path}/1"));
            assert_eq!(has_endpoint, [other, database] == ["/db/bolt"; 2]);
        }
    }
    let audited = "select count(*) from postrider.audit where action = 'portal.link'";
    assert_eq!(stage.bolt.count(audited).await, 2);
    let mut moved = endpoint.clone();
    stage.post("/db/acme/v1/endpoints", endpoint).await;
    command(&["t"]).await.code(2).complains("acme, bolt").complains("--in NAME");
    let unknown = served.post("/v1/portal/links", "", &json!({ "tenant": "new" })).await;
    let (status, problem) = read_json(unknown).await;
    assert!(status == 409 && problem.to_string().contains("gone"), "{problem}");
    moved["tenant"] = json!("acme");
    stage.post("/db/bolt/v1/endpoints", moved).await;
    let link = stage.post("/v1/portal/links", json!({ "tenant": "acme" })).await;
    assert!(link["url"].as_str().unwrap().contains("/db/bolt/"), "{link}");
}

#[tokio::test]
async fn a_revocation_reaches_every_database_and_fails_for_one_that_does_not_answer() {
    let stage = Stage::new(&[]).await;
    let served = &stage.served;
    let tenant = json!({ "tenant": "t" });
    let revoke = ["endpoints", "portal", "t", "--revoke", "--fleet", stage.list.path()];

    for is_by_command in [false, true] {
        let mut paths = Vec::new();
        for database in ["main", "acme", "bolt"] {
            let link = stage.post(&format!("/db/{database}/v1/portal/links"), tenant.clone()).await;
            paths.push(link["url"].as_str().unwrap().replace(&served.url, ""));
            assert_eq!(stage.status(paths.last().unwrap(), "").await, 200);
        }

        if is_by_command {
            let ended = served.program.run(&revoke).await;
            assert!(ended.code != 0 && format!("{ended:?}").contains("gone"), "{ended:?}");
        } else {
            let response = served.post("/v1/portal/links/revoke", "", &tenant).await;
            let (status, problem) = read_json(response).await;
            assert!(status == 503 && problem.to_string().contains("gone"), "{problem}");
        }

        for path in paths {
            assert_eq!(stage.status(&path, "").await, 403, "{path}");
        }
    }
}

#[tokio::test]
async fn a_source_records_in_its_database_and_its_listener_has_nothing_else() {
    let stage = Stage::new(&["--incoming-listen", "127.0.0.1:0"]).await;
    let served = &stage.served;
    let source = json!({
        "name": "a", "preset": "hmac", "secret": "one", "signature_header": "X-Signature",
    });
    assert_eq!(stage.post("/db/acme/v1/sources", source).await["path"], "/db/acme/incoming/a");
    let ready: Value = served.running.wait_for("incoming_url").await.parse().unwrap();
    let listener = ready["incoming_url"].as_str().unwrap();
    for url in [listener, &served.url] {
        let body = json!({ "via": url }).to_string();
        let signature = signature(hmac::HMAC_SHA256, "one", body.as_bytes());
        for (name, status) in [("acme", "200"), ("bolt", "404"), ("x", "404"), ("gone", "503")] {
            let request = served.client.post(format!("{url}/db/{name}/incoming/a"));
            let found = outcome(request.header("x-signature", &signature).body(body.clone())).await;
            assert!(found.starts_with(status), "{name}: {found}");
        }
    }
    assert_eq!(stage.acme.count("select count(*) from postrider.event").await, 2);
    for path in ["/db/acme/", "/db/acme/v1/events", "/v1/fleet"] {
        let response = served.client.get(format!("{listener}{path}")).send().await.unwrap();
        assert_eq!(response.status(), 404, "{path}");
    }
}
