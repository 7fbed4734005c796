//! Incoming webhooks: what is recorded, what is refused, and what operators learn of it.

mod bodies;

use std::sync::Arc;

use nix::sys::signal::Signal;
use ring::hmac;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::task::JoinSet;

use crate::http::{MASTER_KEY, Served};
use crate::program::{Program, end};
use crate::settings::{page, run, submit};

const EVENTS: &str = "select count(*) from postrider.event";
const BODY: &str = r#"{"id": 1, "type": "paid"}"#;

/// A server with a listener for sources, and the source `a`, whose secret is `one`.
struct Stage {
    served: Served,
    url: String,
}

pub(crate) fn signature(algorithm: hmac::Algorithm, secret: &str, content: &[u8]) -> String {
    let tag = hmac::sign(&hmac::Key::new(algorithm, secret.as_bytes()), content);
    tag.as_ref().iter().map(|byte| format!("{byte:02x}")).collect()
}

pub(crate) async fn outcome(request: reqwest::RequestBuilder) -> String {
    let Ok(response) = request.send().await else { return "no response".to_owned() };
    let outcome = response.headers()["postrider-outcome"].to_str().unwrap();
    format!("{} {outcome}", response.status().as_u16())
}

impl Stage {
    async fn new(flags: &str) -> Self {
        let stage = Self::on(Program::migrated().await).await;
        let source = "sources create a --preset hmac --secret one --signature-header X-Signature";
        stage.run(&format!("{source} {flags}")).await;
        stage
    }

    async fn on(program: Program) -> Self {
        let served = Served::serve(program, &["--incoming-listen", "127.0.0.1:0"]).await;
        let ready: Value = served.running.wait_for("incoming_url").await.parse().unwrap();
        Self { url: ready["incoming_url"].as_str().unwrap().to_owned(), served }
    }

    async fn run(&self, line: &str) -> String {
        run(&self.served, &Vec::from_iter(line.split_whitespace())).await
    }

    fn post(&self, body: &[u8]) -> reqwest::RequestBuilder {
        self.served.client.post(format!("{}/incoming/a", self.url)).body(body.to_vec())
    }

    async fn send(&self, secret: &str, body: impl AsRef<[u8]>) -> String {
        let signature = signature(hmac::HMAC_SHA256, secret, body.as_ref());
        outcome(self.post(body.as_ref()).header("x-signature", signature)).await
    }

    /// Evaluates `expression` for each event, in order.
    async fn events(&self, expression: &str) -> Vec<String> {
        let query = format!("select {expression} from postrider.event order by seq");
        let rows = self.served.program.client.query(&query, &[]).await.unwrap();
        rows.iter().map(|row| row.get(0)).collect()
    }

    async fn wait_for_counts(&self, requests: i64) {
        let counted = "select coalesce(sum(requests), 0)::bigint from postrider.source_outcome";
        self.served.program.wait_for_count("the requests are counted", counted, requests).await;
    }
}

#[tokio::test]
#[ignore = "full tier: needs Node and Python"]
async fn each_preset_accepts_what_its_senders_library_signs() {
    let stage = Stage::new("").await;
    for preset in ["standard", "svix", "stripe", "github", "shopify", "slack"] {
        let secret = "whsec_plJ3nmyCDGBKInavdOK15jsl";
        stage.run(&format!("sources create {preset} --preset {preset} --secret {secret}")).await;
    }
    end(crate::logins::peer("senders.mjs", &stage.served.url)).await.code(0);
    let expected = [
        "standard.user.created u1",
        "svix.user.created msg_1",
        "stripe.invoice.paid in_1",
        "github.issues.opened ann/café",
        "github.push ann/café",
        "shopify.orders.create gid://shopify/Order/1",
        "shopify.orders.paid gid://shopify/Order/1",
        "shopify.orders.paid a.example",
        "shopify.Product.update gid://shopify/Product/1",
        "shopify.Product.update b.example",
        "slack.message C1",
        "slack.deploy C2",
        "slack.view_closed T1",
    ];
    assert_eq!(stage.events("substr(type, 10) || ' ' || subject").await, expected);
}

#[tokio::test]
async fn fifty_requests_with_one_id_at_once_give_one_internal_event() {
    let stage = Arc::new(Stage::new("--id-from $.id --tenant acme").await);
    stage.run("subscriptions create own --type incoming.a.*").await;
    stage.run("types declare other --external").await;
    stage.run("subscriptions create foreign --type ** --sink pull").await;
    let mut requests = JoinSet::new();
    for stage in vec![Arc::clone(&stage); 50] {
        requests.spawn(async move { stage.send("one", BODY).await });
    }
    let mut outcomes = requests.join_all().await;
    outcomes.retain(|outcome| outcome != "200 duplicate");
    assert_eq!(outcomes, ["200 recorded"]);
    assert_eq!(stage.send("one", r#"{"id": 1, "retry": 2}"#).await, "200 duplicate");
    let event = stage.events("concat_ws(' ', type, tenant, data, headers)").await;
    assert_eq!(event, [format!(r#"incoming.a.paid acme {BODY} {{"postrider-sender-id": "1"}}"#)]);
    let program = &stage.served.program;
    program.wait_for_count("only `own` has a job", "select count(*) from postrider.job", 1).await;
    program.ok(&["check"]).await;
}

#[tokio::test]
async fn a_job_can_wait_for_a_type_that_has_never_arrived() {
    let stage = Stage::new("--id-from $.id").await;
    stage.run("jobs declare waits").await;
    let wait = "set search_path = postrider; select enqueue('waits', delay => '1 day');
        update job set state = 'running', lease_token = 1, started_at = now(), attempt = 1;
        select open_wait(1, 1, 'w', '1 day', 'incoming.a.paid', '1', null, '0', null, false);
        update job set state = 'pending', lease_token = null, started_at = null";
    stage.served.program.client.batch_execute(wait).await.unwrap();
    stage.send("one", BODY).await;
    let received = "select count(event_seq) from job_step";
    stage.served.program.wait_for_count("the wait has its event", received, 1).await;
}

#[tokio::test]
async fn a_request_gets_no_answer_before_its_commit_and_can_be_repeated_after_a_kill() {
    let stage = Stage::new("").await;
    let program = &stage.served.program;
    let hold_commits = "create function public.hold() returns trigger language plpgsql
          as 'begin perform pg_advisory_xact_lock(7); return null; end';
        create constraint trigger hold after insert on postrider.owed initially deferred
          for each row execute function public.hold();
        select pg_advisory_lock(7)";
    program.client.batch_execute(hold_commits).await.unwrap();
    let kill = async {
        let waiting = "select count(*) from pg_stat_activity
            where pg_backend_pid() = any(pg_blocking_pids(pid))";
        program.wait_for_count("the commit waits", waiting, 1).await;
        stage.served.running.signal(Signal::SIGKILL);
    };
    assert_eq!(tokio::join!(stage.send("one", BODY), kill).0, "no response");
    program.client.batch_execute("select pg_advisory_unlock(7)").await.unwrap();
    let stage = Stage::on(stage.served.program).await;
    assert!(stage.send("one", BODY).await.starts_with("200"));
    assert_eq!(stage.served.program.count(EVENTS).await, 1);
}

#[tokio::test]
async fn refusals_store_no_event_and_operators_see_why() {
    let stage = Stage::new("--id-from $.id --body-bytes-max 40 --rate 1/1h").await;
    assert_eq!(stage.send("one", "x".repeat(41)).await, "413 too_large");
    let mut stream = tokio::net::TcpStream::connect(&stage.url[7..]).await.unwrap();
    let head = "POST /incoming/a HTTP/1.1\r\nx-signature: a\r\ntransfer-encoding: chunked\r\n\r\n";
    stream.write_all(format!("{head}29\r\n{:41}\r\n", "").as_bytes()).await.unwrap();
    assert!(BufReader::new(stream).lines().next_line().await.unwrap().unwrap().contains("413"));
    // Refusals that are moments apart may be stored in either order.
    stage.wait_for_counts(2).await;
    assert_eq!(stage.send("one", "{}").await, "400 invalid");
    assert_eq!(stage.send("two", BODY).await, "401 wrong_signature");
    stage.wait_for_counts(4).await;
    let found = "source a has refused webhooks: signature mismatch";
    stage.served.program.run(&["doctor"]).await.says(found).says("postrider sources show a");
    assert!(page(&stage.served, "/").await.contains(found));

    assert_eq!(stage.send("one", BODY).await, "200 recorded");
    assert_eq!(outcome(stage.post(&[0; 41])).await, "401 unsigned");
    stage.wait_for_counts(6).await;
    assert!(stage.run("sources list").await.contains("has no id"));
    let later = "update postrider.source set updated_at = updated_at - interval '2 h';
        update postrider.source_outcome set last_at = last_at - interval '2 h'";
    stage.served.program.client.batch_execute(later).await.unwrap();
    assert!(stage.run("sources list").await.contains("active"));
    assert_eq!(stage.send("one", r#"{"id": 2}"#).await, "429 over_rate");
    stage.wait_for_counts(7).await;
    let shown = page(&stage.served, "/sources/a").await;
    for reason in ["over 40 bytes", "has no id", "wrong secret", "no signature", "rate of 1/1h"] {
        assert!(shown.contains(reason), "{reason}: {shown}");
    }
    assert_eq!(stage.served.program.count(EVENTS).await, 1);
}

#[tokio::test]
async fn a_rotation_its_end_and_a_deletion_count_from_the_next_request() {
    let stage = Stage::new("").await;
    assert_eq!(stage.send("one", "1").await, "200 recorded");
    stage.run("sources update a --secret two").await;
    assert_eq!(stage.send("two", "2").await, "200 recorded");
    submit(&stage.served, "/declare/source?name=a", vec![("rate".into(), "9/1s")]).await;
    assert_eq!(stage.send("one", "3").await, "200 recorded");
    stage.run("sources update a --overlap 0s").await;
    stage.run("sources update a --overlap 1d").await;
    assert_eq!(stage.send("one", "4").await, "401 wrong_signature");
    submit(&stage.served, "/sources/a/delete", Vec::new()).await;
    assert_eq!(stage.send("two", "5").await, "404 unknown_source");
}

#[tokio::test]
async fn bytes_are_kept_on_request_and_when_they_are_no_storable_json() {
    let stage = Stage::new("--subject-from $.a").await;
    let deep = "[".repeat(100_000) + &"]".repeat(100_000);
    let bodies = [&b"<a>\xff"[..], b"", b"1e999999", b"[1e99999]", deep.as_bytes()];
    for body in bodies {
        assert_eq!(stage.send("one", body).await, "200 recorded");
    }
    stage.run("sources update a --payload bytes").await;
    let spaced = b"{ \"type\":\"x\",  \"a\":1.0e1 }\n";
    stage.send("one", spaced).await;
    let stored = "select array_agg(body order by seq), max(type) from postrider.event";
    let row = stage.served.program.client.query_one(stored, &[]).await.unwrap();
    assert!(row.get::<_, Vec<&[u8]>>(0) == [&bodies[..], &[spaced]].concat());
    assert_eq!(row.get::<_, &str>(1), "incoming.a.x");
}

#[tokio::test]
async fn a_source_that_gets_only_unsigned_requests_is_failing() {
    let stage = Stage::new("").await;
    assert_eq!(outcome(stage.post(b"{}")).await, "401 unsigned");
    stage.wait_for_counts(1).await;
    assert!(stage.run("sources list").await.contains("failing"));
}

#[tokio::test]
async fn characters_that_cannot_be_stored_are_replaced() {
    let stage = Stage::new("--subject-from $.a").await;
    stage.send("one", r#"{"a": "\u0000\ud83d\ud83d\ude00\\u0000"}"#).await;
    assert_eq!(stage.events("data ->> 'a'").await, ["\u{fffd}\u{fffd}😀\\u0000"]);
}

#[tokio::test]
async fn a_general_hmac_can_cover_a_timestamp_with_another_hash() {
    let stage = Stage::new("--timestamp-header t --signed-content {body}:{timestamp}").await;
    let now = time::OffsetDateTime::now_utc().unix_timestamp();
    for (name, algorithm, at, expected) in [
        ("sha512", hmac::HMAC_SHA512, now + 900, "401 wrong_time"),
        ("sha512", hmac::HMAC_SHA512, now * 1000, "200 recorded"),
        ("sha1", hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, now, "200 duplicate"),
    ] {
        stage.run(&format!("sources update a --algorithm {name} --signature-prefix v=")).await;
        let signature = signature(algorithm, "one", format!("x:{at}").as_bytes());
        let request =
            stage.post(b"x").header("t", at).header("x-signature", format!("v={signature}"));
        assert_eq!(outcome(request).await, expected);
    }
}

#[tokio::test]
async fn the_limits_of_types_and_backlogs_apply_and_a_refused_id_stays_free() {
    let stage = Stage::new("--id-from $.id --tenant acme").await;
    let program = &stage.served.program;
    let types = "insert into postrider.event_type select 'incoming.a.' || generate_series(1, 1000)";
    program.client.batch_execute(types).await.unwrap();
    let strict = ["types", "declare", "incoming.a.strict", "--json-schema", "/dev/stdin"];
    program.feed(&strict, r#"{"required": ["n"]}"#).await.code(0);
    stage.run("subscriptions create own --type incoming.a.other").await;
    assert_eq!(stage.send("one", r#"{"id": 1, "type": "strict"}"#).await, "400 invalid");
    assert_eq!(stage.send("one", BODY).await, "200 recorded");
    assert_eq!(stage.events("type").await, ["incoming.a.other"]);
    stage.run("backpressure set --tenant acme --backlog-max 1").await;
    let refusing = "select count(*) from postrider.backlog_limit where is_refusing";
    program.wait_for_count("the backlog is at its limit", refusing, 1).await;
    assert_eq!(stage.send("one", r#"{"id": 2}"#).await, "429 backpressure");
    assert_eq!(stage.send("one", BODY).await, "200 duplicate");
}

#[tokio::test]
async fn the_listener_for_sources_has_nothing_else() {
    let stage = Stage::new("").await;
    for path in ["/", "/v1/sources", "/sign-in", "/metrics", "/health/ready", "/mcp", "/portal/a"] {
        let response = stage.served.client.get(format!("{}{path}", stage.url)).send().await;
        assert_eq!(response.unwrap().status(), 404, "{path}");
    }
    let keyless = stage.served.program.run(&["serve", "--incoming-listen", "127.0.0.1:0"]).await;
    keyless.code(2).complains("master key");
}

#[tokio::test]
async fn a_secret_follows_the_master_key_and_a_source_goes_with_its_tenant() {
    let mut stage = Stage::new("--tenant acme").await;
    stage.served.running.signal(Signal::SIGTERM);
    assert_eq!(stage.served.running.exit_code().await, 0);
    let rewrap = async |program: &Program, keys: String| {
        program.ok(&["endpoints", "rewrap", "--master-key", &keys]).await.says("re-encrypted 1");
    };
    let other = MASTER_KEY.replace('A', "B");
    rewrap(&stage.served.program, format!("{other},{MASTER_KEY}")).await;
    let stage = Stage::on(stage.served.program).await;
    stage.served.running.wait_for("which this process lacks").await;
    assert_eq!(stage.send("one", BODY).await, "503 unavailable");
    rewrap(&stage.served.program, format!("{MASTER_KEY},{other}")).await;
    assert_eq!(stage.send("one", BODY).await, "200 recorded");
    stage.run("erase --tenant acme --delete").await;
    assert_eq!(stage.send("one", BODY).await, "404 unknown_source");
    assert_eq!(stage.served.program.count(EVENTS).await, 0);
    let named = "select count(*) from postrider.audit where target = 'source/a'";
    assert_eq!(stage.served.program.count(named).await, 0);
}

#[tokio::test]
async fn settings_that_cannot_work_are_refused() {
    let program = Program::migrated().await;
    for (rest, expected) in [
        ("a.b --preset github", "name: may have only"),
        ("a --preset stripe", "begins with whsec_"),
        ("a --preset svix", "followed by base64"),
        ("a --preset hmac", "signature_header: is required"),
        ("a --preset slack --algorithm sha1", "only for the preset hmac"),
        ("a --preset slack --id-from id", "id_from: expected"),
        ("a --preset hmac --signature-header s --timestamp-header t", "need each other"),
        ("a --preset hmac --signature-header s --signed-content x", "must have {body}"),
        ("a --preset github", "no master key"),
    ] {
        let line = format!("sources create --secret sk_live {rest}");
        program.run(&Vec::from_iter(line.split(' '))).await.code(2).complains(expected);
    }
}

#[tokio::test]
async fn a_plan_deletes_only_the_sources_that_it_has_created() {
    let stage = Stage::new("").await;
    let path = std::env::temp_dir().join(format!("{}.toml", stage.served.program.db.name()));
    let entry = "{ preset = 'hmac', signature_header = 's', secret = { env = 'SECRET' } }";
    let both = format!("sources.a = {entry}\nsources.b = {entry}\n")
        + "subscriptions.s.globs = ['incoming.b.*']";
    for (text, left) in [(both, 2), (String::new(), 1)] {
        std::fs::write(&path, text).unwrap();
        assert!(!stage.run(&format!("apply --delete {}", path.display())).await.contains("whsk_"));
        assert_eq!(stage.served.program.count("select count(*) from postrider.source").await, left);
    }
    assert!(stage.run("sources show a").await.contains("old secret until"));
    std::fs::remove_file(path).unwrap();
}
