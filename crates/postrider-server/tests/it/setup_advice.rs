//! What the commands say when a set-up would lose or reveal data, and that following it ends that.

use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::json;
use sha2::Sha256;

use crate::doctor::{examine, expect};
use crate::endpoint_advice::{Stage, has_finding};
use crate::http::Served;
use crate::plan::Written;
use crate::program::Program;

const SECRET: &str = "--secret 0123456789abcdef0123";

#[tokio::test]
async fn a_file_without_a_name_warns_before_it_deletes() {
    let stage = Stage::new().await;
    let run = async |command: &str, text: &str| {
        let file = Written::new(&stage.program, text);
        stage.ok(&format!("{command} {}", file.path())).await
    };

    assert_eq!(run("apply", "[kinds.one]").await.err, "");
    for command in ["plan", "apply"] {
        run(command, "[kinds.two]").await.complains("name = \"default\"");
    }
    assert_eq!(run("plan", "name = 'default'\n[kinds.two]").await.says("- kinds one").err, "");
}

#[tokio::test]
async fn a_new_source_says_what_its_preset_would_lose_or_reveal() {
    let stage = Stage::new().await;
    let hmac = format!("--preset hmac --signature-header x-signature {SECRET}");
    stage.ok(&format!("sources create a {hmac}")).await.complains("the same body");
    assert_eq!(stage.ok(&format!("sources create b {hmac} --id-from hash")).await.err, "");

    let slack = format!("--preset slack {SECRET}");
    stage.ok(&format!("sources create c {slack}")).await.complains("=token,response_url");
    let redacted = [("POSTRIDER_REDACT", "token,response_url")];
    let created = stage.run_with(&format!("sources create d {slack}"), &redacted).await;
    assert_eq!(created.code(0).err, "");

    let text = "[sources.e]\npreset = 'slack'\nsecret = { env = 'SLACK' }";
    let file = Written::new(&stage.program, text);
    let applied = stage.run_with(&format!("apply {}", file.path()), &[("SLACK", "hush")]).await;
    applied.code(0).complains("the events of `e` contain secrets");
}

#[tokio::test]
async fn an_overlap_of_nothing_is_mentioned_until_it_is_reset() {
    let stage = Stage::new().await;
    stage.ok(&format!("sources create a --preset github {SECRET}")).await;

    stage.ok("sources update a --overlap 0s").await.complains("also holds for later rotations");
    let rotated = stage.ok("sources update a --secret second").await.complains("refused at once");

    let advice = rotated.err.split_once("run: postrider ").unwrap().1;
    assert_eq!(stage.ok(advice).await.err, "");
    assert_eq!(stage.ok("sources update a --secret third").await.err, "");
}

/// Posts a request of a type to the source `crm`, as GitHub would.
async fn receive(served: &Served, event_type: &str) {
    let id = uuid::Uuid::new_v4().to_string();
    let body = json!({ "id": id }).to_string();
    let mut mac = Hmac::<Sha256>::new_from_slice(b"hush").unwrap();
    mac.update(body.as_bytes());
    let digits = mac.finalize().into_bytes().into_iter().map(|byte| format!("{byte:02x}"));
    let signature = format!("sha256={}", Vec::from_iter(digits).concat());

    let request = served.client.post(format!("{}/incoming/crm", served.url));
    let request = request.header("x-hub-signature-256", signature);
    let request = request.header("x-github-event", event_type).header("x-github-delivery", id);
    request.body(body).send().await.unwrap().error_for_status().unwrap();
}

#[tokio::test]
async fn the_doctor_warns_of_a_source_whose_events_lose_their_type() {
    const CHECK: &str = "source types";
    let served = Served::start().await;
    let program = &served.program;
    let source = json!({ "name": "crm", "preset": "github", "secret": "hush" });
    served.post("/v1/sources", "", &source).await.error_for_status().unwrap();

    // The sender may have a type of this name.
    receive(&served, "other").await;
    assert!(!has_finding(&examine(program).await, CHECK));

    let types = (1..1000).map(|number| json!({ "name": format!("incoming.crm.t{number}") }));
    let types = serde_json::Value::from_iter(types);
    served.post("/v1/types", "", &types).await.error_for_status().unwrap();
    receive(&served, "lead").await;
    let words = ["incoming.crm.other", "postrider types declare incoming.crm.TYPE"];
    expect(&examine(program).await, CHECK, "warning", &words);

    program.ok(&["types", "declare", "incoming.crm.lead"]).await;
    receive(&served, "lead").await;
    let typed = "select count(*) from postrider.event where type = 'incoming.crm.lead'";
    assert_eq!(program.count(typed).await, 1);

    let later = "select postrider.record('incoming.crm.lead', 's') from generate_series(1, 1000)";
    program.client.batch_execute(later).await.unwrap();
    assert!(!has_finding(&examine(program).await, CHECK));
}

#[tokio::test]
async fn a_public_portal_warns_of_allowed_networks_but_not_of_single_addresses() {
    let public = ["--portal-address", "https://hooks.example.com"];
    for (portal, range, warns) in [
        (&public[..], "127.0.0.0/8", true),
        (&public[..], "127.0.0.2/32", false),
        (&[][..], "127.0.0.0/8", false),
    ] {
        let flags = [portal, &["--webhook-allow", range]].concat();
        let served = Served::serve(Program::migrated().await, &flags).await;
        let link = served.program.ok(&[&["endpoints", "portal"], portal].concat()).await;
        assert_eq!(link.err.contains("pass --portal-address"), portal.is_empty());

        let log = served.running.err().concat();
        assert_eq!(log.contains("can make Postrider post to 127.0.0."), warns, "{range}: {log}");
    }
}

#[tokio::test]
async fn an_adoption_says_when_ids_could_repeat_and_that_updates_send_nothing() {
    let stage = Stage::new().await;
    let columns = "event_type text, aggregate_id text, payload jsonb, sent_at timestamptz";
    let tables = format!(
        "create table public.numbered (id bigserial primary key, {columns});
         create table public.timed (id bigserial primary key, created_at timestamptz, {columns});
         create table public.random (id uuid primary key, {columns})"
    );
    stage.sql(&tables).await;

    assert_eq!(stage.ok("adopt outbox public.timed").await.err, "");
    assert_eq!(stage.ok("adopt outbox public.random").await.err, "");
    let plan = stage.ok("adopt outbox public.numbered").await.complains("drops some as repeats");
    stage.sql(plan.err.split_once("this one: ").unwrap().1).await;
    assert_eq!(stage.ok("adopt outbox public.numbered --apply").await.err, "");

    stage.ok("adopt finish public.numbered --force").await.complains("only inserts become events");
}

#[cfg(feature = "kafka")]
#[tokio::test]
async fn tombstones_without_a_tenant_in_the_key_warn_when_the_subscription_is_made() {
    let stage = Stage::new().await;
    let url = format!("kafka://127.0.0.1:{}", postrider_testkit::free_port());
    let create = async |name: &str, more: &str| {
        let sink = format!("--sink kafka --set url={url} --set topic=orders {more}");
        stage.ok(&format!("subscriptions create {name} --type order.* {sink}")).await
    };

    assert_eq!(create("plain", "").await.err, "");
    let shared = create("shared", "--set tombstones=true").await.complains("delete each other's");
    let advice = shared.err.split_whitespace().last().unwrap();
    assert_eq!(create("apart", &format!("--set tombstones=true --set {advice}")).await.err, "");

    let text = format!(
        "[subscriptions.planned]\nglobs = ['order.*']\nsink = 'kafka'\n\
         settings = {{ url = '{url}', topic = 'orders', tombstones = 'true' }}"
    );
    let file = Written::new(&stage.program, &text);
    stage.ok(&format!("apply {}", file.path())).await.complains("delete each other's");
}

#[cfg(feature = "sqs")]
#[tokio::test]
async fn a_check_says_what_it_cannot_see_and_that_it_uses_no_proxy() {
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    let stage = Stage::new().await;
    let service = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let closed = format!("http://127.0.0.1:{}", postrider_testkit::free_port());
    for (name, url) in
        [("up", &format!("http://{}", service.local_addr().unwrap())), ("down", &closed)]
    {
        let sink = "--sink sqs --set queue=arn:aws:sqs:eu-west-1:123456789012:orders \
            --set access_key_id=AKIAEXAMPLE --set access_key_secret=hush";
        stage.ok(&format!("subscriptions create {name} --type ** {sink} --set url={url}")).await;
    }

    tokio::spawn(async move {
        let body = r#"{"Attributes": {"QueueArn": "arn:aws:sqs:eu-west-1:123456789012:orders"}}"#;
        let response = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        while let Ok((mut stream, _)) = service.accept().await {
            _ = stream.read_u8().await;
            _ = stream.write_all(response.as_bytes()).await;
            _ = stream.read_to_end(&mut Vec::new()).await;
        }
    });

    stage.ok("subscriptions check up").await.complains("cannot see whether the credentials may");
    assert!(stage.ok("subscriptions check up --json").await.json()["unchecked"].is_string());

    let check = "subscriptions check down";
    stage.run_with(check, &[("HTTPS_PROXY", &closed)]).await.code(1).complains("is ignored");
    assert_eq!(stage.run_with(check, &[]).await.code(1).err, "");
}

#[tokio::test]
async fn the_list_of_keys_says_when_a_backlog_may_hide_some() {
    let stage = Stage::new().await;
    let function = "create function public.take(jsonb) returns void language sql as ''";
    stage.sql(function).await;
    let sink = "--sink sql --set function=public.take";
    stage.ok(&format!("subscriptions create out --type order.* --in-order block {sink}")).await;
    stage.ok("subscriptions create own --type order.* --in-order block").await;
    stage.ok("subscriptions pause out").await;

    stage.ok("record order.placed order:1").await;
    stage.ok("serve --once").await;
    assert_eq!(stage.ok("keys list").await.err, "");

    stage.sql("update postrider.job set due_at = due_at - interval '2 hours'").await;
    stage.ok("keys list").await.complains("`out` has a backlog");
    assert_eq!(stage.ok("keys list own").await.err, "");
    stage.ok("jobs list --subscription out --state retryable").await;

    stage.ok("subscriptions resume out").await;
    stage.ok("serve --once").await;
    assert_eq!(stage.ok("keys list").await.err, "");
}
