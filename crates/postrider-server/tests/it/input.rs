//! Files, variables and request bodies as people and their tools write them.

use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::{Served, read_json};
use crate::program::{Program, command, end};

/// A text as Windows PowerShell saves it.
fn utf16(text: &str) -> Vec<u8> {
    let text = format!("\u{FEFF}{text}\n").replace('\n', "\r\n");
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[tokio::test]
async fn every_kind_of_file_may_be_utf_16() {
    let program = Program::migrated().await;
    let folder = std::env::temp_dir().join(program.db.name());
    std::fs::create_dir_all(&folder).unwrap();
    for (name, text) in [
        ("key", "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="),
        ("config", "master_key_file = 'key'\nredact = ['email']"),
        ("schema", r#"{"const": "Zoë", "x-owner": "shop"}"#),
        ("plan", "[types.a]\nschema = 'schema'\n[kinds.k]"),
        ("data", "\"Zoë\""),
        ("events", &format!("{:#}", json!([{"type": "b", "subject": "s", "data": "Zoë"}]))),
        ("jobs", r#"{"kind": "k"}"#),
    ] {
        std::fs::write(folder.join(name), utf16(text)).unwrap();
    }
    for line in [
        "apply plan --config config",
        "types declare b --json-schema schema --check Enforce",
        "record a s --data @data",
        "record --ndjson events",
        "jobs enqueue --ndjson jobs",
    ] {
        let mut command = program.command(&line.split(' ').collect::<Vec<_>>());
        command.current_dir(&folder);
        end(command).await.code(0);
    }
    std::fs::remove_dir_all(folder).unwrap();
    assert_eq!(program.count("select count(*) from postrider.event where data ? 'Zoë'").await, 2);
}

#[tokio::test]
async fn a_failed_import_of_an_array_says_how_many_items_to_skip() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "a"]).await;
    let events = ["a", "a", "a", "b"].map(|name| json!({"type": name, "subject": "s"}));
    let ended =
        program.feed(&["record", "--ndjson", "--batch", "2"], &json!(events).to_string()).await;
    ended
        .code(1)
        .complains("line 1, item 4: type: b")
        .complains("the first 2 events were recorded");
    assert_eq!(program.count("select count(*) from postrider.event").await, 2);
}

#[tokio::test]
async fn printed_events_are_recorded_again_by_the_command_line_and_the_api() {
    let (source, target) = tokio::join!(Program::migrated(), Served::start());
    for program in [&source, &target.program] {
        program.ok(&["types", "declare", "a"]).await;
    }
    source.ok(&["record", "a", "s", "--data", "null", "--key", "k", "--header", "h=v"]).await;
    let shown = source.ok(&["events", "show", "1", "--json"]).await;
    let mut event = shown.json()["event"].take();
    assert_eq!(target.post("/v1/events", "", &event).await.status(), StatusCode::CREATED);
    let target = &target.program;
    let both = format!("{event}\n{}", shown.out);
    target.feed(&["record", "--ndjson"], &both).await.code(0);
    assert_eq!(target.count("select count(*) from postrider.event").await, 1);
    let copy = target.ok(&["events", "show", "1", "--json"]).await.json()["event"].take();
    event["occurred_at"] = copy["occurred_at"].clone();
    assert_eq!(copy, event);
    target.feed(&["record", "--ndjson", "--new-ids"], &both).await.code(0);
    assert_eq!(target.count("select count(distinct id) from postrider.event").await, 3);
}

#[tokio::test]
async fn the_api_decodes_bodies_and_names_the_refused_field() {
    let served = Served::start().await;
    for (path, body, field, cause) in [
        ("events", r#"{"type":"a","subject":null}"#, "subject", "found null"),
        ("events/batch", r#"[{"data":{"n":1,"n":2}}]"#, "[0].data.n", "twice"),
        ("jobs", r#"{"kind":"k","run_at":"2027-01-31T06:00:00"}"#, "run_at", "no time zone"),
        ("periodic", r#"{"arguments":NaN}"#, "body", "NaN"),
        ("events?since=2027-01-31T06:00:00+01:00", "", "since", "%2B"),
        ("events?limit=ten", "", "limit", "expected an integer"),
        ("jobs/seven", "", "id", "expected an integer"),
    ] {
        let url = format!("{}/v1/{path}", served.url);
        let request = match body {
            "" => served.client.get(url),
            body => served.client.post(url).body(utf16(body)),
        };
        let (status, problem) = read_json(request.send().await.unwrap()).await;
        let part = match body {
            "" if path.contains('?') => "query",
            "" => "path",
            _ => "body",
        };
        assert_eq!((status, &problem["field"]), (StatusCode::BAD_REQUEST, &json!(part)));
        assert_eq!(problem["location"].as_str().unwrap_or(part), field);
        let detail = problem["detail"].as_str().unwrap();
        assert!(detail.contains(field) && detail.contains(cause), "{problem}");
    }
}

#[tokio::test]
async fn declaring_a_schedule_shows_how_it_was_understood() {
    let served = Served::start().await;
    let program = &served.program;
    let cron = "0 0 12 ? * 7 2090";
    let zone = "Asia/Tokyo";
    program.ok(&["jobs", "declare", "k"]).await;
    let ended = program.ok(&["periodic", "declare", "p", "k", cron, "--time-zone", zone]).await;
    ended.says("Sunday 2090-01-15 12:00:00 +09:00").complains("in Quartz");
    let body = json!({"name": "p", "kind": "k", "cron": cron, "time_zone": zone});
    let (_, answer) = read_json(served.post("/v1/periodic", "", &body).await).await;
    let ticks = ["01", "08", "15"].map(|day| format!("2090-01-{day}T12:00:00+09:00"));
    assert_eq!((&answer["result"], &answer["next_ticks"]), (&json!("unchanged"), &json!(ticks)));
    assert!(answer["warnings"][0].as_str().unwrap().contains("in Quartz"));
}

#[tokio::test]
async fn empty_variables_are_unset_and_others_are_read_as_people_write_them() {
    let program = Program::migrated().await;
    let help = program.ok(&["serve", "--help"]).await.out;
    let names = help.split("[env: ").skip(1).filter_map(|rest| rest.split(['=', ']']).next());
    let mut doctor = program.command(&["doctor", "--json"]);
    doctor.envs(names.filter(|name| *name != "DATABASE_URL").map(|name| (name, ""))).envs([
        ("POSTRIDER_LOG_FORMAT", "JSON"),
        ("POSTRIDER_POOL_SIZE", "12\r\n"),
        ("POSTRIDER_POLL_ONLY", "No"),
        ("POSTRIDER_SESSION_URL", &program.db.url()),
        ("POSTRIDER_WEBHOOK_HTTPS_ONLY", "1"),
        ("POSTRIDER_REDACT", "email, phone"),
    ]);
    let report = end(doctor).await.json();
    let settings = report["settings"].as_array().unwrap().iter();
    let set = settings.filter(|setting| setting["source"] != "default");
    let set: Value = set.map(|one| (one["key"].as_str().unwrap(), one["value"].clone())).collect();
    let expected = json!({
        "database_url": "(set)", "log_format": "JSON", "pool_size": "12", "poll_only": "false",
        "session_url": "(set)", "webhook_https_only": "true", "redact": "email,phone",
    });
    assert_eq!(set, expected);
}

#[tokio::test]
async fn an_error_names_the_variable_that_caused_it() {
    let program = Program::migrated().await;
    for (name, value) in [
        ("POSTRIDER_LOG_FORMAT", "xml"),
        ("POSTRIDER_POOL_SIZE", " many"),
        ("POSTRIDER_POLL_ONLY", "maybe"),
        ("POSTRIDER_REDACT", "a,b..c"),
        ("POSTRIDER_LOG", "a=b=c"),
        ("POSTRIDER_CONFIG", "missing.toml"),
        ("POSTRIDER_MASTER_KEY", "short"),
        ("POSTRIDER_SESSION_URL", "direct"),
        ("POSTRIDER_ALSO_DATABASE_URL", "other"),
        ("POSTRIDER_WEBHOOK_ALLOW", "everything"),
    ] {
        let mut serve = program.command(&["serve"]);
        serve.env(name, value);
        end(serve).await.code(2).complains(name);
    }
    let mut serve = command(&["serve", "--pool-size", "0"]);
    serve.env("POSTRIDER_POOL_SIZE", "10");
    end(serve).await.code(2).complains("--pool-size");
}

#[tokio::test]
async fn an_empty_variable_beside_access_granted_in_the_file_is_warned_of() {
    let program = Program::migrated().await;
    let file = std::env::temp_dir().join(program.db.name());
    std::fs::write(&file, "webhook_allow = ['127.0.0.1/32']").unwrap();
    for (value, warns) in [("", true), ("[]", true), ("127.0.0.1/32", false)] {
        let mut command = program.command(&["types", "list"]);
        command.env("POSTRIDER_CONFIG", &file).env("POSTRIDER_WEBHOOK_ALLOW", value);
        let ended = end(command).await.code(0);
        assert_eq!(ended.err.contains("POSTRIDER_WEBHOOK_ALLOW is empty"), warns, "{ended:?}");
    }
    std::fs::remove_file(file).unwrap();
}
