//! The panel and the API in an axum application, behind that application's login.

use std::collections::BTreeSet;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::extract::{FromRequestParts, Request, State};
use axum::http::request::{Builder, Parts};
use axum::http::{HeaderMap, StatusCode};
use axum::response::Redirect;
use axum::routing::get;
use postrider::admin::{Admin, AuditFilter, NewToken};
use postrider::{Database, Engine, ErrorKind, Handle, Schema};
use postrider_panel::{Caller, Panel, Role};
use postrider_testkit::{TestDatabase, wait_until};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tower::ServiceExt as _;

const PREFIX: &str = "/admin/postrider";
const EMAIL: &str = "ada@customer.example";

/// The application's state: its staff, with their roles.
#[derive(Clone)]
struct Staff(&'static [(&'static str, Role)]);

const STAFF: Staff =
    Staff(&[("vera", Role::Viewer), ("olga", Role::Operator), ("adam", Role::Admin)]);

/// The user whom the application's cookie names.
struct User(String);

impl FromRequestParts<Staff> for User {
    type Rejection = Redirect;

    async fn from_request_parts(parts: &mut Parts, _: &Staff) -> Result<Self, Redirect> {
        let cookie = parts.headers.get("cookie").and_then(|cookie| cookie.to_str().ok());
        let name = cookie.and_then(|cookie| cookie.strip_prefix("user="));
        name.map(|name| Self(name.to_owned())).ok_or(Redirect::to("/login"))
    }
}

async fn staff_only(
    (State(staff), User(name)): (State<Staff>, User),
) -> Result<Caller, (StatusCode, &'static str)> {
    let member = staff.0.iter().find(|(member, _)| *member == name);
    let (_, role) = member.ok_or((StatusCode::FORBIDDEN, "staff only"))?;
    Ok(Caller::new(name, *role))
}

/// An application's database and its engine.
struct Shop {
    test_database: TestDatabase,
    database: Database,
    engine: Handle,
}

impl Shop {
    async fn start() -> Self {
        let test_database = TestDatabase::create().await;
        let database = Database::new(&test_database.url()).expect("a URL");
        let engine = Box::pin(Engine::builder(database.clone()).migrate_on_start().start()).await;
        Self { test_database, database, engine: engine.expect("an engine") }
    }

    fn panel(&self) -> Panel {
        Panel::new(&self.database)
    }

    async fn with_api(&self) -> App {
        App::with(self.panel().api(&self.engine)).await
    }

    async fn admin(&self) -> Admin {
        Admin::connect(&self.database, &Schema::default()).await.expect("an admin")
    }

    /// Returns who paused a queue, and through which interface, newest first.
    async fn pauses(&self) -> Vec<String> {
        let log = self.admin().await.audit(&AuditFilter::default()).await.expect("the log");
        let pauses = log.items.into_iter().filter(|entry| entry.action == "queue.pause");
        pauses.map(|entry| format!("{} {}", entry.actor, entry.via)).collect()
    }

    async fn end(self) {
        self.engine.shutdown().await;
        self.test_database.drop().await;
    }
}

/// An application with a route, a fallback and the panel.
struct App(Router);

#[derive(Debug)]
struct Reply {
    status: u16,
    headers: HeaderMap,
    text: String,
}

impl Reply {
    fn header(&self, name: &str) -> &str {
        self.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }

    fn json(&self) -> Value {
        self.text.parse().expect(&self.text)
    }

    /// Returns the values of the attribute `name` that begin with a slash.
    fn paths(&self, name: &str) -> Vec<String> {
        let start = format!(" {name}=\"");
        let values = self.text.split(&start).skip(1).filter_map(|rest| rest.split('"').next());
        values.filter(|url| url.starts_with('/')).map(|url| url.replace("&amp;", "&")).collect()
    }

    /// Checks that the page has links, and that all stay under `base`.
    fn stays_under(&self, base: &str) {
        let paths = ["href", "src", "action", "formaction"].map(|name| self.paths(name)).concat();
        assert!(!paths.is_empty(), "{self:?}");
        for path in paths {
            assert!(path.starts_with(&format!("{base}/")), "{path} in {}", self.text);
            assert!(!path.contains("/sign-"), "{path} in {}", self.text);
        }
    }
}

/// Begins a request of a user's browser, to a path under the prefix.
fn request(user: &str, method: &str, path: &str) -> Builder {
    Request::builder()
        .method(method)
        .uri(format!("{PREFIX}{path}"))
        .header("host", "shop.example")
        .header("accept", "text/html")
        .header("cookie", format!("user={user}"))
}

impl App {
    async fn with(panel: Panel) -> Self {
        let router = Router::new()
            .route("/admin/orders", get(async || "orders"))
            .fallback(async || (StatusCode::NOT_FOUND, "the shop's own 404"))
            .merge(panel.router(PREFIX, staff_only).await.expect("a router"));
        Self(router.with_state(STAFF))
    }

    async fn send(&self, request: Builder, body: &str) -> Reply {
        let request = request.body(Body::from(body.to_owned())).expect("a request");
        let Ok(response) = self.0.clone().oneshot(request).await;
        let (parts, body) = response.into_parts();
        let body = to_bytes(body, usize::MAX).await.expect("a body");
        let text = String::from_utf8_lossy(&body).into_owned();
        Reply { status: parts.status.as_u16(), headers: parts.headers, text }
    }

    async fn get(&self, user: &str, path: &str) -> Reply {
        self.send(request(user, "GET", path), "").await
    }

    async fn post(&self, user: &str, path: &str, body: Value) -> Reply {
        let request = request(user, "POST", path).header("content-type", "application/json");
        self.send(request, &body.to_string()).await
    }

    async fn submit(&self, request: Builder, csrf: &str) -> Reply {
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        self.send(request, &format!("csrf={csrf}")).await
    }

    /// Returns the CSRF token in a user's forms.
    async fn csrf(&self, user: &str) -> String {
        let page = self.get(user, "/declare/kind").await;
        let (_, rest) = page.text.split_once(r#"name="csrf" value=""#).expect(&page.text);
        rest[..64].to_owned()
    }

    /// Enqueues a job that nothing handles, and returns its id.
    async fn enqueue(&self) -> i64 {
        let declared = self.post("olga", "/v1/kinds", json!({ "name": "receipt" })).await;
        assert!(declared.status < 300, "{declared:?}");

        let job = json!({ "kind": "receipt", "arguments": { "email": EMAIL } });
        let enqueued = self.post("olga", "/v1/jobs", job).await;
        assert_eq!(enqueued.status, 201, "{enqueued:?}");
        let jobs = self.get("olga", "/v1/jobs").await.json();
        jobs["items"][0]["id"].as_i64().expect("a job")
    }
}

#[tokio::test]
async fn a_caller_whom_the_application_refuses_gets_only_its_response() {
    let shop = Shop::start().await;
    let app = shop.with_api().await;
    let script = app.get("vera", "").await.paths("src").remove(0);

    for path in ["", "/", "/jobs", "/v1/me", "/v1/openapi.json", "/none", &script[PREFIX.len()..]] {
        for method in ["GET", "POST"] {
            let anonymous = Request::builder().method(method).uri(format!("{PREFIX}{path}"));
            let reply = app.send(anonymous.header("host", "localhost"), "").await;
            assert_eq!((reply.status, reply.header("location"), &*reply.text), (303, "/login", ""));

            let reply = app.send(request("customer", method, path), "").await;
            assert_eq!((reply.status, &*reply.text), (403, "staff only"), "{path}");
        }
    }
    shop.end().await;
}

#[tokio::test]
async fn the_other_routes_and_the_fallback_of_the_application_are_untouched() {
    let shop = Shop::start().await;
    let app = shop.with_api().await;

    for path in ["/", "/jobs", "/v1/me", "/admin", "/admin/postriders", "/admin/orders"] {
        let reply = app.send(Request::builder().uri(path), "").await;
        let expected = if path == "/admin/orders" { "orders" } else { "the shop's own 404" };
        assert_eq!((&*reply.text, reply.header("content-security-policy")), (expected, ""));
    }
    shop.end().await;
}

#[tokio::test]
async fn every_link_of_the_panel_stays_under_the_prefix_and_opens() {
    let shop = Shop::start().await;
    let app = shop.with_api().await;
    let job = app.enqueue().await;

    // Filters multiply the addresses of a page, so each path is opened once.
    let mut seen = BTreeSet::new();
    let mut left = vec![PREFIX.to_owned()];
    while let Some(url) = left.pop() {
        let url = url.split('#').next().unwrap_or_default();
        if !seen.insert(url.split('?').next().unwrap_or_default().to_owned()) {
            continue;
        }

        let page = app.get("adam", &url[PREFIX.len()..]).await;
        assert_eq!(page.status, 200, "{url}: {}", page.text);
        if page.header("content-type").starts_with("text/html") {
            page.stays_under(PREFIX);
            assert!(page.text.contains("Signed in as adam"), "{url}");
            assert!(page.header("content-security-policy").starts_with("default-src 'none'"));
            left.extend([page.paths("href"), page.paths("src")].concat());
        }
    }

    for end in ["/", "/audit", "/queues", &format!("/jobs/{job}"), "/panel.css", "/panel.js"] {
        assert!(seen.iter().any(|path| path.ends_with(end)), "{end} in {seen:?}");
    }
    shop.end().await;
}

#[tokio::test]
async fn an_action_of_an_operator_is_audited_under_the_name_that_the_application_gave() {
    let shop = Shop::start().await;
    let app = shop.with_api().await;

    // The form may come from another process of the application.
    let csrf = App::with(shop.panel()).await.csrf("olga").await;
    let form = request("olga", "POST", "/queues/mail/pause");
    let reply = app.submit(form.header("origin", "https://shop.example"), &csrf).await;
    assert_eq!(reply.status, 303, "{reply:?}");
    assert!(reply.header("location").starts_with("/admin/postrider/queues?"), "{reply:?}");

    let reply = app.send(request("adam", "POST", "/v1/queues/print/pause"), "").await;
    assert!(reply.status < 300, "{reply:?}");
    assert_eq!(shop.pauses().await, ["adam api", "olga panel"]);
    shop.end().await;
}

#[tokio::test]
async fn a_viewer_cannot_act() {
    let shop = Shop::start().await;
    let app = shop.with_api().await;

    // Only pages for operators have forms, so the token is from before a change of the role.
    let as_operator = async |_: User| Ok::<_, Redirect>(Caller::new("vera", Role::Operator));
    let earlier = shop.panel().router(PREFIX, as_operator).await.expect("a router");
    let csrf = App(earlier.with_state(STAFF)).csrf("vera").await;

    let page = app.submit(request("vera", "POST", "/queues/mail/pause"), &csrf).await;
    page.stays_under(PREFIX);
    let problem = app.send(request("vera", "POST", "/v1/queues/mail/pause"), "").await;
    for reply in [page, problem] {
        assert!(reply.status == 403 && reply.text.contains("has the role viewer"), "{reply:?}");
    }
    assert!(shop.pauses().await.is_empty());
    shop.end().await;
}

#[tokio::test]
async fn a_request_from_another_site_or_with_the_form_of_another_user_is_refused() {
    let shop = Shop::start().await;
    let app = shop.with_api().await;
    let csrf = app.csrf("olga").await;

    for (name, value) in [("origin", "https://other.example"), ("sec-fetch-site", "cross-site")] {
        for path in ["/queues/mail/pause", "/v1/queues/mail/pause"] {
            let reply = app.submit(request("olga", "POST", path).header(name, value), &csrf).await;
            assert!(reply.status == 403 && reply.text.contains("another web site"), "{reply:?}");
        }
    }

    for csrf in ["", &app.csrf("adam").await] {
        let reply = app.submit(request("olga", "POST", "/queues/mail/pause"), csrf).await;
        assert!(reply.status == 403 && reply.text.contains("another session"), "{reply:?}");
        reply.stays_under(PREFIX);
    }
    assert!(shop.pauses().await.is_empty());
    shop.end().await;
}

#[tokio::test]
async fn a_form_over_http_2_is_accepted_from_the_host_in_its_uri() {
    let shop = Shop::start().await;
    let app = App::with(shop.panel()).await;

    let form = Request::post(format!("https://shop.example{PREFIX}/queues/mail/pause"))
        .header("cookie", "user=olga")
        .header("origin", "https://shop.example");
    assert_eq!(app.submit(form, &app.csrf("olga").await).await.status, 303);
    shop.end().await;
}

#[tokio::test]
async fn the_api_answers_the_caller_of_the_application_also_when_tokens_exist() {
    let shop = Shop::start().await;
    let app = shop.with_api().await;
    let lifetime = Duration::from_secs(3600);
    let token = NewToken { name: "ci".to_owned(), role: Role::Admin, hash: [7; 32], lifetime };
    shop.admin().await.create_token(&token).await.expect("a token");

    let me = request("vera", "GET", "/v1/me").header("authorization", "Bearer of-the-shop");
    assert_eq!(app.send(me, "").await.json(), json!({ "name": "vera", "role": "viewer" }));
    // A request that may wait checks its caller again at the end.
    assert_eq!(app.get("vera", "/v1/queues/mail/drain?wait=1").await.status, 200);
    assert_eq!(app.get("vera", "/v1/openapi.json").await.json()["servers"][0]["url"], PREFIX);

    let link = app.post("adam", "/v1/portal/links", json!({})).await;
    assert!(link.status == 404 && link.text.contains("postrider serve"), "{link:?}");
    shop.end().await;
}

#[tokio::test]
async fn only_the_panel_is_mounted_unless_the_application_asks_for_the_api() {
    let shop = Shop::start().await;
    let app = App::with(Panel::from_admin(shop.admin().await)).await;

    for path in ["/v1/me", "/metrics", "/health/ready", "/incoming/a"] {
        assert_eq!(app.get("adam", path).await.status, 404, "{path}");
    }
    for path in ["/sign-in", "/sign-out", "/portal/style.css", "/none"] {
        let page = app.get("adam", path).await;
        assert_eq!(page.status, 404, "{path}");
        page.stays_under(PREFIX);
    }
    shop.end().await;
}

#[tokio::test]
async fn redacted_arguments_are_shown_only_to_admins() {
    let shop = Shop::start().await;
    let app = App::with(shop.panel().api(&shop.engine).redact(["email"]).redact(["phone"])).await;
    let job = app.enqueue().await;

    for path in [format!("/jobs/{job}"), format!("/v1/jobs/{job}")] {
        for (user, is_shown) in [("olga", false), ("adam", true)] {
            let reply = app.get(user, &path).await;
            assert_eq!((reply.status, reply.text.contains(EMAIL)), (200, is_shown), "{path}");
        }
    }
    shop.end().await;
}

#[tokio::test]
async fn links_include_the_paths_of_an_outer_router_and_of_a_proxy() {
    let shop = Shop::start().await;
    let app = App(Router::new().nest("/in/{region}", App::with(shop.panel()).await.0));

    for (path, status) in [("", 200), ("/", 200), ("/queues", 200), ("/jobs/7", 404)] {
        let nested = || request("vera", "GET", path).uri(format!("/in/eu{PREFIX}{path}"));
        let page = app.send(nested(), "").await;
        assert_eq!(page.status, status, "{path}");
        page.stays_under("/in/eu/admin/postrider");

        let page = app.send(nested().header("x-forwarded-prefix", "/shop"), "").await;
        page.stays_under("/shop/in/eu/admin/postrider");
    }
    shop.end().await;
}

#[tokio::test]
async fn a_bad_prefix_or_rule_is_refused_before_connecting() {
    let test_database = TestDatabase::create().await;
    let database = Database::new(&test_database.url()).expect("a URL");

    for prefix in ["", "/", "/{tenant}/panel", "/:tenant/panel", "/a/*b", "/a/../b"] {
        let error = Panel::new(&database).router(prefix, staff_only).await.expect_err(prefix);
        assert_eq!((error.kind(), error.field()), (ErrorKind::Invalid, Some("prefix")), "{error}");
    }

    let panel = Panel::new(&database).redact(["a..b"]);
    let error = panel.router(PREFIX, staff_only).await.expect_err("a bad rule");
    assert!(error.to_string().contains("`a..b`"), "{error}");
    test_database.drop().await;
}

#[tokio::test]
#[ignore = "full tier: waits for seconds"]
async fn a_waiting_request_does_not_hold_up_the_shutdown_of_the_application() {
    let shop = Shop::start().await;
    let stop = watch::Sender::new(false);
    let stopped = || {
        let mut stopping = stop.subscribe();
        async move { _ = stopping.wait_for(|stops| *stops).await }
    };
    let app = App::with(shop.panel().api(&shop.engine).with_graceful_shutdown(stopped())).await;
    app.enqueue().await;

    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    let server = axum::serve(listener, app.0.clone()).with_graceful_shutdown(stopped());
    let server = tokio::spawn(server.into_future());

    let body = r#"{"kind":"receipt"}"#;
    let waiting = format!(
        "POST {PREFIX}/v1/jobs?wait=30 HTTP/1.1\r\nhost: localhost\r\ncookie: user=olga\r\n\
         content-type: application/json\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    );
    let mut client = TcpStream::connect(address).await.expect("a connection");
    client.write_all(waiting.as_bytes()).await.expect("sent");
    wait_until("the request waits for its job", Duration::from_secs(30), async || {
        let jobs = app.get("olga", "/v1/jobs").await.json();
        jobs["items"].get(1).map(drop).ok_or(jobs.to_string())
    })
    .await;

    stop.send_replace(true);
    let ended = tokio::time::timeout(Duration::from_secs(20), server).await;
    ended.expect("the server ends before the wait would").expect("no panic").expect("no error");

    let mut response = String::new();
    client.read_to_string(&mut response).await.expect("a response");
    assert!(response.starts_with("HTTP/1.1 201"), "{response}");
    shop.end().await;
}
