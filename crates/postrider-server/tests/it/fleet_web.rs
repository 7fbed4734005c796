//! A fleet through the API, the panel, the portal and the sources of one server.

mod access;
mod waiting;

use std::path::PathBuf;

use postrider_testkit::wait_until;
use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::browser::Browser;
use crate::http::{Served, read_json};
use crate::program::{OPERATOR, PATIENCE, Program, url_as};

/// A fleet's file. It always lists `gone`, a database that does not exist.
pub(crate) struct List(PathBuf);

impl List {
    pub(crate) fn of(main: &Program, databases: &[(&str, &Program)]) -> Self {
        let list = Self(std::env::temp_dir().join(format!("{}.fleet", main.db.name())));
        list.write(main, databases);
        list
    }

    fn write(&self, main: &Program, databases: &[(&str, &Program)]) {
        let url = |program: &Program| url_as(&program.db.url(), OPERATOR, OPERATOR);
        let gone = format!("gone {}\n", url(main).replace(main.db.name(), "no_such_database"));
        let lines = databases.iter().map(|(name, program)| format!("{name} {}\n", url(program)));
        std::fs::write(self.0.with_extension("new"), String::from_iter(lines) + &gone).unwrap();
        std::fs::rename(self.0.with_extension("new"), &self.0).unwrap();
    }

    pub(crate) fn path(&self) -> &str {
        self.0.to_str().unwrap()
    }
}

impl Drop for List {
    fn drop(&mut self) {
        _ = std::fs::remove_file(&self.0);
    }
}

/// A server whose fleet is `acme`, `bolt` and `gone`. They have the type `order.placed`, and for
/// pulls the subscription `out` and the kind `mail`.
struct Stage {
    served: Served,
    acme: Program,
    bolt: Program,
    list: List,
}

impl Stage {
    async fn new(flags: &[&str]) -> Self {
        let main = Program::migrated().await;
        let acme = Program::migrated().await;
        let bolt = Program::migrated().await;
        main.ok(&["types", "declare", "order.placed", "--external"]).await;
        main.ok(&["subscriptions", "create", "out", "--type", "order.*", "--sink", "pull"]).await;
        main.ok(&["jobs", "declare", "mail", "--sink", "pull"]).await;
        let list = List::of(&main, &[("acme", &acme), ("bolt", &bolt)]);
        let served = Served::serve(main, &[&["--fleet", list.path()], flags].concat()).await;
        for one in [&acme, &bolt] {
            one.wait_for_count("it joins", "select count(*) from postrider.fleet_join", 1).await;
        }
        Self { served, acme, bolt, list }
    }

    async fn get(&self, path: &str) -> Value {
        success(self.served.get(path, "").await).await
    }

    async fn post(&self, path: &str, body: Value) -> Value {
        success(self.served.post(path, "", &body).await).await
    }

    async fn status(&self, path: &str, token: &str) -> u16 {
        self.served.get(path, token).await.status().as_u16()
    }

    /// Waits until the response holds all of `parts`.
    async fn shows(&self, path: &str, parts: &[&str]) {
        wait_until(path, PATIENCE, async || {
            let text = self.served.get(path, "").await.text().await.unwrap();
            let missing = parts.iter().find(|part| !text.contains(**part));
            missing.map_or(Ok(()), |part| Err(format!("no {part} in {text}")))
        })
        .await;
    }
}

async fn success(response: reqwest::Response) -> Value {
    let url = response.url().clone();
    let (status, body) = read_json(response).await;
    assert!(status.is_success(), "{url}: {body}");
    body
}

fn order(subject: &str) -> Value {
    let data = json!({ "email": "ann@a.example" });
    json!({ "type": "order.placed", "subject": subject, "tenant": "t", "data": data })
}

#[tokio::test]
async fn each_listed_database_has_the_routes_and_the_list_is_followed() {
    let stage = Stage::new(&["--base-path", "/ops"]).await;
    stage.post("/db/acme/v1/jobs", json!({ "kind": "mail" })).await;
    for (path, status, database) in [
        ("/db/acme/v1/jobs/1", 200, "acme"),
        ("/ops/db/acme/v1/jobs/acme:1", 200, "acme"),
        ("/v1/jobs/acme%3A1/steps", 200, "acme"),
        ("/v1/jobs/bolt:1", 404, "bolt"),
        ("/v1/jobs/1", 404, "main"),
        ("/db/main/v1/jobs", 200, "main"),
        ("/db/acme/v1/jobs/bolt:1", 400, "acme"),
        ("/db/gone/v1/jobs", 503, "gone"),
        ("/db/other/v1/jobs", 404, "other"),
    ] {
        let response = stage.served.get(path, "").await;
        let named = response.headers()["postrider-database"].to_str().unwrap();
        assert_eq!((response.status().as_u16(), named), (status, database), "{path}");
    }
    let links = ["\"/ops/db/acme/jobs/1/cancel", "\"/ops/fleet\"", "\"/ops/assets/", "acme:1"];
    stage.shows("/ops/jobs/acme:1", &links).await;
    assert_eq!(stage.get("/db/acme/v1/openapi.json").await["servers"][0]["url"], "/ops/db/acme");
    stage.list.write(&stage.served.program, &[("other", &stage.acme)]);
    stage.shows("/db/other/v1/jobs/1", &["mail"]).await;
    assert_eq!(stage.status("/db/acme/v1/jobs/1", "").await, 404);
}

#[tokio::test]
async fn overview_metrics_and_search_name_the_database_that_fails() {
    let stage = Stage::new(&[]).await;
    let series = ["served{database=\"acme\"} 1", "served{database=\"gone\"} 0", "\"failing\"} 1"];
    stage.shows("/metrics", &series).await;
    crate::telemetry::assert_documented(
        &stage.served.get("/metrics", "").await.text().await.unwrap(),
    );
    let page = stage.get("/v1/fleet?limit=1").await;
    assert_eq!((&page["databases"][0]["name"], &page["next"]), (&json!("gone"), &json!(1)));
    stage.shows("/alerts", &["/fleet?name=gone"]).await;
    stage.shows("/fleet?state=failing", &["no_such_database"]).await;

    let first = stage.post("/db/acme/v1/events", order("o:1")).await;
    stage.post("/db/bolt/v1/jobs", json!({ "kind": "mail", "key": "o:1" })).await;
    stage.post("/v1/events", order("o:1")).await;
    for (query, expected) in [
        ("key=o:1", "main:1 bolt:1 acme:1"),
        (&format!("id={}", first["id"].as_str().unwrap()), "acme:1"),
        ("subject=o:1&tenant=other", ""),
    ] {
        let found = stage.get(&format!("/v1/fleet/search?{query}")).await;
        let ids = found["items"].as_array().unwrap().iter().map(|one| one["id"].as_str().unwrap());
        assert_eq!(Vec::from_iter(ids).join(" "), expected, "{query}: {found}");
        assert_eq!(found["unsearched"][0]["database"], "gone");
    }
    stage.shows("/v1/fleet/search?id=bolt:1", &["\"job\"", "\"searched\":1"]).await;
    stage.shows("/v1/fleet/search?key=o:1&limit=2", &["\"more_in\":[\"acme\""]).await;
    stage.shows("/fleet/search?subject=o:1", &["/db/acme/events/1", "not be searched"]).await;
    stage.shows("/fleet/search?q=o:1", &["/db/acme/events/1", "/db/bolt/jobs/1"]).await;
    stage.shows("/db/acme/search?q=o:1", &["/db/acme/events/1", "\"/fleet/search?q="]).await;
    let only = stage.served.get("/db/acme/search?q=bolt:1", "").await;
    assert_eq!(only.headers()["location"], "/db/bolt/jobs/1");
    stage.shows("/search?q=gone:1", &["could not be searched"]).await;
    for query in ["/search", "/search?id=x", "/search?id=1&key=k", "?state=x", "?limit=0"] {
        assert_eq!(stage.status(&format!("/v1/fleet{query}"), "").await, StatusCode::BAD_REQUEST);
    }
}

#[tokio::test]
#[ignore = "long tier: needs Chromium"]
async fn the_pages_of_a_fleet_have_no_barriers_and_an_action_stays_in_its_database() {
    let stage = Stage::new(&[]).await;
    stage.post("/db/acme/v1/jobs", json!({ "kind": "mail" })).await;
    stage.shows("/fleet", &["/db/acme/", "/db/gone/"]).await;
    let browser = Browser::start(&stage.served.url).await;
    browser.resize(360, 800).await;
    for path in ["/fleet", "/fleet/search?id=1"] {
        assert_eq!(browser.barriers(path).await, [""; 0]);
        assert_eq!(browser.run("return document.documentElement.scrollWidth > 360").await, false);
    }
    browser.follow("mail").await;
    browser.press("Cancel").await;
    assert_eq!(browser.text("#database").await, "Database acme");
    stage.shows("/v1/jobs/acme:1", &["cancelled"]).await;
    browser.close().await;
}
