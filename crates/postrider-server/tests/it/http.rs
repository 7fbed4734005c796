//! The HTTP server: authentication, audit logging and shutdown.

use nix::sys::signal::Signal;
use postrider_testkit::{TestServer, wait_until};
use reqwest::{Client, Method, Response, StatusCode};
use serde_json::{Value, json};
use tokio_postgres::NoTls;

use crate::program::{PATIENCE, Program, Running};

/// Seals the secrets of endpoints.
pub(crate) const MASTER_KEY: &str = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";

/// A server on a port of its own.
pub(crate) struct Served {
    pub(crate) program: Program,
    pub(crate) url: String,
    pub(crate) client: Client,
    pub(crate) running: Running,
}

impl Served {
    pub(crate) async fn start() -> Self {
        let program = Program::migrated().await;
        Self::serve(program, &[]).await
    }

    /// Serves on a port of its own, with webhooks to this machine.
    pub(crate) async fn serve(program: Program, more: &[&str]) -> Self {
        let mut arguments = vec!["serve", "--json", "--listen", "127.0.0.1:0"];
        arguments.extend(["--master-key", MASTER_KEY, "--webhook-allow", "127.0.0.1"]);
        arguments.extend(more);
        let running = program.start(&arguments);
        let line = running.wait_for("http_url").await;
        let ready: Value = serde_json::from_str(&line).unwrap();
        let url = ready["http_url"].as_str().unwrap().to_owned();
        // Only the first can; all install the same.
        let _ = postrider_tls::provider().install_default();
        // Redirects are part of what is tested.
        let client = Client::builder().redirect(reqwest::redirect::Policy::none());
        Self { program, url, client: client.build().unwrap(), running }
    }

    /// Makes a token and returns its text.
    pub(crate) async fn token(&self, name: &str, role: &str) -> String {
        let made = self.program.ok(&["tokens", "create", name, "--role", role, "--json"]).await;
        made.json()["token"].as_str().unwrap().to_owned()
    }

    pub(crate) async fn get(&self, path: &str, token: &str) -> Response {
        let request = self.client.get(format!("{}{path}", self.url));
        let request = if token.is_empty() { request } else { request.bearer_auth(token) };
        request.send().await.unwrap()
    }

    /// What a form of the panel must carry for whoever sends a token and no cookie.
    pub(crate) async fn form_proof(&self) -> String {
        proof_in(&self.get("/sign-in", "").await.text().await.unwrap())
    }

    pub(crate) async fn post(&self, path: &str, token: &str, body: &Value) -> Response {
        self.send(Method::POST, path, token, body).await
    }

    pub(crate) async fn send(
        &self,
        method: Method,
        path: &str,
        token: &str,
        body: &Value,
    ) -> Response {
        let request = self.client.request(method, format!("{}{path}", self.url)).json(body);
        let request = if token.is_empty() { request } else { request.bearer_auth(token) };
        request.send().await.unwrap()
    }
}

/// The status of an answer and its body.
pub(crate) async fn read_json(response: Response) -> (StatusCode, Value) {
    let status = response.status();
    (status, response.json().await.unwrap())
}

#[tokio::test]
async fn without_a_token_only_this_machine_under_its_own_name_is_answered() {
    let served = Served::start().await;
    let (status, me) = read_json(served.get("/v1/me", "").await).await;
    assert_eq!((status, me), (StatusCode::OK, json!({ "name": "local", "role": "admin" })));
    let url = format!("{}/v1/me", served.url);
    for (header, value) in [("host", "rebound.example"), ("x-forwarded-for", "10.1.1.1")] {
        let answer = served.client.get(&url).header(header, value).send().await.unwrap();
        assert_eq!(answer.status(), StatusCode::FORBIDDEN, "{header}");
    }
    let token = served.token("alice", "viewer").await;
    assert_eq!(served.get("/v1/me", "").await.status(), StatusCode::UNAUTHORIZED);
    let (status, me) = read_json(served.get("/v1/me", &token).await).await;
    assert_eq!((status, me), (StatusCode::OK, json!({ "name": "alice", "role": "viewer" })));
    served.program.ok(&["tokens", "revoke", "alice"]).await;
    assert_eq!(served.get("/v1/me", &token).await.status(), StatusCode::UNAUTHORIZED);
    assert_eq!(served.get("/v1/me", "").await.status(), StatusCode::UNAUTHORIZED, "still closed");
}

#[tokio::test]
async fn cross_site_requests_change_nothing() {
    let served = Served::start().await;
    let url = format!("{}/v1/types", served.url);
    let post = || served.client.post(&url).json(&json!([{ "name": "order.placed" }]));
    for (header, value) in [("origin", "https://evil.example"), ("sec-fetch-site", "cross-site")] {
        let answer = post().header(header, value).send().await.unwrap();
        assert_eq!(answer.status(), StatusCode::FORBIDDEN, "{header}");
    }
    assert_eq!(served.program.count("select count(*) from postrider.event_type").await, 0);
    let own = post().header("origin", served.url.as_str()).send().await.unwrap();
    assert_eq!(own.status(), StatusCode::OK);
    // A proxy that calls this server by its own address: the browser knows better than the host.
    let proxied = post().header("origin", "https://panel.example");
    let proxied = proxied.header("sec-fetch-site", "same-origin").send().await.unwrap();
    assert_eq!(proxied.status(), StatusCode::OK);
}

#[tokio::test]
async fn changes_are_audited_with_actor_and_channel_and_reads_are_not() {
    let served = Served::start().await;
    let token = served.token("bob", "operator").await;
    let types = json!([{ "name": "order.placed", "description": "An order was placed." }]);
    let (status, declared) = read_json(served.post("/v1/types", &token, &types).await).await;
    assert_eq!((status, &declared[0]["result"]), (StatusCode::OK, &json!("declared")));
    assert_eq!(served.get("/v1/types", &token).await.status(), StatusCode::OK);
    let noted = "select via || ' ' || action || ' ' || target from postrider.audit
                 where actor = 'bob' order by id";
    let rows = served.program.client.query(noted, &[]).await.unwrap();
    let lines: Vec<&str> = rows.iter().map(|row| row.get(0)).collect();
    assert_eq!(lines, ["api type.declare type/order.placed"]);
    let made = "select count(*) from postrider.audit where via = 'cli' and action = 'token.create'";
    assert_eq!(served.program.count(made).await, 1);
    served.program.ok(&["queues", "pause", "default"]).await;
    let paused = "select count(*) from postrider.audit
        where action = 'queue.pause' and target = 'queue/default'";
    assert_eq!(served.program.count(paused).await, 1);
}

#[tokio::test]
async fn a_token_named_like_this_machine_can_sign_out_and_is_distinct_in_the_log() {
    let served = Served::start().await;
    let declare = async |name: &str, token: &str| {
        let declared = served.post("/v1/types", token, &json!([{ "name": name }])).await;
        assert_eq!(declared.status(), StatusCode::OK);
    };
    declare("by.machine", "").await;
    let page = served.get("/", "").await.text().await.unwrap();
    assert!(!page.contains("Sign out"), "{page}");
    let token = served.token("local", "admin").await;
    declare("by.token", &token).await;
    let page = served.get("/", &token).await.text().await.unwrap();
    assert!(page.contains("Signed in as local") && page.contains("Sign out"), "{page}");
    let noted = "select actor || ' ' || target from postrider.audit where via = 'api' order by id";
    let rows = served.program.client.query(noted, &[]).await.unwrap();
    let lines: Vec<&str> = rows.iter().map(|row| row.get(0)).collect();
    assert_eq!(lines, ["local type/by.machine", "local (token) type/by.token"]);
    let same = served.program.run(&["tokens", "create", "local (token)", "--role", "admin"]).await;
    same.code(2).complains("audit log");
}

#[tokio::test]
async fn a_session_needs_its_cookie_its_proof_and_its_token() {
    let served = Served::start().await;
    let token = served.token("carol", "viewer").await;
    let url = |path: &str| format!("{}{path}", served.url);
    let page = |path: &str| served.client.get(url(path)).header("accept", "text/html");
    let sent = page("/").send().await.unwrap();
    assert_eq!(sent.status(), StatusCode::SEE_OTHER);
    assert_eq!(sent.headers()["location"], "/sign-in?next=%2F");
    let proof = proof_in(&page("/sign-in").send().await.unwrap().text().await.unwrap());
    let sign_in = |form: &[(&str, &str)]| served.client.post(url("/sign-in")).form(form).send();
    let unproven = sign_in(&[("token", &token)]).await.unwrap();
    assert_eq!(unproven.status(), StatusCode::FORBIDDEN);
    let wrong = sign_in(&[("csrf", &proof), ("token", "guess")]).await.unwrap();
    assert_eq!(wrong.status(), StatusCode::UNAUTHORIZED);
    let signed = sign_in(&[("csrf", &proof), ("token", &token)]).await.unwrap();
    assert_eq!(signed.status(), StatusCode::SEE_OTHER);
    let cookie = signed.headers()["set-cookie"].to_str().unwrap().to_owned();
    for word in ["__Host-postrider=", "; Path=/;", "; Secure", "; HttpOnly", "; SameSite=Lax"] {
        assert!(cookie.contains(word), "{word} in {cookie}");
    }
    let cookie = cookie.split(';').next().unwrap();
    let home = page("/").header("cookie", cookie).send().await.unwrap();
    assert_eq!(home.status(), StatusCode::OK);
    for path in ["/v1/me", "/metrics"] {
        let api = served.client.get(url(path)).header("cookie", cookie).send().await.unwrap();
        assert_eq!(api.status(), StatusCode::UNAUTHORIZED, "{path} takes no cookie");
    }
    let out = served.client.post(url("/sign-out")).header("cookie", cookie);
    let stolen = out.try_clone().unwrap().form(&[("csrf", &proof)]).send().await.unwrap();
    assert_eq!(stolen.status(), StatusCode::FORBIDDEN, "the proof is that of another session");
    served.program.ok(&["tokens", "revoke", "carol"]).await;
    let over = page("/").header("cookie", cookie).send().await.unwrap();
    assert_eq!(over.status(), StatusCode::SEE_OTHER);
}

pub(crate) fn proof_in(page: &str) -> String {
    let (_, rest) = page.split_once("name=\"csrf\" value=\"").unwrap();
    rest.chars().take_while(char::is_ascii_hexdigit).collect()
}

#[tokio::test]
async fn token_guessing_is_throttled_without_affecting_others_at_the_address() {
    let served = Served::start().await;
    let token = served.token("dave", "viewer").await;
    for _ in 0..10 {
        assert_eq!(served.get("/v1/me", "guess").await.status(), StatusCode::UNAUTHORIZED);
    }
    let refused = served.get("/v1/me", "guess").await;
    assert_eq!(refused.status(), StatusCode::TOO_MANY_REQUESTS);
    assert!(refused.headers()["retry-after"].to_str().unwrap().parse::<u64>().unwrap() > 0);
    // Behind a proxy everybody has the same.
    assert_eq!(served.get("/metrics", &token).await.status(), StatusCode::OK);
    let form = [("csrf", served.form_proof().await), ("token", token)];
    let sign_in = served.client.post(format!("{}/sign-in", served.url)).form(&form);
    assert_eq!(sign_in.send().await.unwrap().status(), StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn continued_guessing_uses_at_most_one_connection_and_blocks_no_known_token() {
    let served = Served::start().await;
    let token = served.token("dave", "viewer").await;
    assert_eq!(served.get("/v1/me", &token).await.status(), StatusCode::OK);
    for _ in 0..10 {
        served.get("/v1/me", "guess").await;
    }
    let slow = served.program.db.client().await;
    slow.batch_execute("begin; lock table postrider.access_token").await.unwrap();
    let waiting = "select count(*) from pg_stat_activity where datname = current_database()
        and wait_event_type = 'Lock' and query like '%access_token%'";
    let meanwhile = async {
        served.program.wait_for_count("a guess is looked up", waiting, 1).await;
        let refused = served.get("/v1/me", "other").await;
        assert_eq!(refused.status(), StatusCode::TOO_MANY_REQUESTS);
        let end = async {
            served.program.wait_for_count("so is the good token", waiting, 2).await;
            slow.batch_execute("commit").await.unwrap();
        };
        tokio::join!(served.get("/v1/me", &token), end).0
    };
    let (_, known) = tokio::join!(served.get("/v1/me", "guess"), meanwhile);
    assert_eq!(known.status(), StatusCode::OK);
}

#[tokio::test]
async fn every_answer_forbids_frames_scripts_of_others_and_caches() {
    let served = Served::start().await;
    for path in ["/", "/v1/types", "/health/live", "/nowhere", "/metrics"] {
        let answer = served.get(path, "").await;
        let header = |name: &str| answer.headers()[name].to_str().unwrap().to_owned();
        let policy = header("content-security-policy");
        assert!(policy.contains("frame-ancestors 'none'") && !policy.contains("unsafe"), "{path}");
        assert_eq!(header("x-content-type-options"), "nosniff", "{path}");
        assert_eq!(header("cache-control"), "no-store", "{path}");
    }
}

#[tokio::test]
async fn readiness_follows_the_database_and_liveness_does_not() {
    let served = Served::start().await;
    assert_eq!(served.get("/health/ready", "").await.status(), StatusCode::OK);
    let name = served.program.db.name();
    let deny = format!("alter database {name} allow_connections false");
    let (server, connection) =
        tokio_postgres::connect(&TestServer::shared().await, NoTls).await.unwrap();
    tokio::spawn(connection);
    server.batch_execute(&deny).await.unwrap();
    let end = "select pg_terminate_backend(pid) from pg_stat_activity where datname = $1";
    server.query(end, &[&name]).await.unwrap();
    wait_until("it is not ready", PATIENCE, async || {
        let (status, health) = read_json(served.get("/health/ready", "").await).await;
        let is_told =
            health["troubles"].as_array().is_some_and(|all| all.contains(&"database".into()));
        (status == StatusCode::SERVICE_UNAVAILABLE && is_told)
            .then_some(())
            .ok_or(health.to_string())
    })
    .await;
    assert_eq!(served.get("/health/live", "").await.status(), StatusCode::OK);
    let allow = format!("alter database {name} allow_connections true");
    server.batch_execute(&allow).await.unwrap();
    wait_until("it is ready again", PATIENCE, async || {
        let (status, health) = read_json(served.get("/health/ready", "").await).await;
        (status == StatusCode::OK).then_some(()).ok_or(health.to_string())
    })
    .await;
}

#[tokio::test]
async fn the_server_stops_gracefully_and_reports_a_taken_address_immediately() {
    let mut served = Served::start().await;
    let taken = served.url.strip_prefix("http://").unwrap().to_owned();
    let second = served.program.run(&["serve", "--listen", &taken]).await;
    second.code(2).complains("--listen").complains("in use");
    served.running.signal(Signal::SIGTERM);
    assert_eq!(served.running.exit_code().await, 0);
}
