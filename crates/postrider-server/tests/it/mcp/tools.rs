//! What each tool shows and changes.

use reqwest::Method;
use serde_json::{Value, json};

use super::{Assistant, Start, User, audit, enqueue, with_jobs};
use crate::endpoints::{declare, deliveries, receiver};
use crate::http::{Served, read_json};
use crate::program::Program;

#[tokio::test]
async fn an_assistant_follows_a_failed_webhook_and_sends_it_again() {
    let served = Served::start().await;
    declare(&served).await;
    let (_refusing, url) = receiver(&served, &["--answer", "404"]).await;
    let new = json!({
        "url": url, "types": ["**"], "permanent_statuses": [404],
        "headers": { "authorization": "Bearer of-the-receiver" },
    });
    let (_, created) = read_json(served.post("/v1/endpoints", "", &new).await).await;
    served.post("/v1/events", "", &json!({ "type": "order.placed", "subject": "o:1" })).await;
    let id = deliveries(&served, &json!(1), "discarded", 1).await[0]["id"].clone();
    let flags = ["--role", "admin"];
    let ai = Assistant::stdio(&served.program, &flags, Start::Handshake, User::default()).await;

    let secret = created["secret"].as_str().unwrap().trim_start_matches("whsec_");
    for (tool, arguments, words) in [
        ("list_events", json!({ "error": "404", "type": "order.*" }), "o:1"),
        ("show_event", json!({ "event": 1 }), "1 discarded"),
        ("list_endpoints", json!({}), url.as_str()),
        ("show_endpoint", json!({ "id": 1 }), r#""header_names":["authorization"]"#),
        ("show_endpoint_health", json!({ "id": 1 }), "next_attempt_at"),
        ("list_deliveries", json!({ "endpoint": 1, "state": "discarded" }), r#""status":404"#),
        ("show_delivery", json!({ "id": id }), "webhook-id"),
        ("group_job_errors", json!({}), "404"),
        ("test_endpoint", json!({ "id": 1 }), r#""delivered":false"#),
    ] {
        let text = ai.text(tool, arguments, false).await;
        assert!(text.contains(words), "{tool}: {text}");
        assert!(!text.contains(secret) && !text.contains("of-the-receiver"), "{tool}: {text}");
    }

    let (_accepting, url) = receiver(&served, &[]).await;
    let moved = json!({ "url": url, "headers": {} });
    served.send(Method::PATCH, "/v1/endpoints/1", "", &moved).await.error_for_status().unwrap();
    assert_eq!(ai.call("test_endpoint", json!({ "id": 1 })).await["delivered"], true);
    let confirmed = ai.preview("redeliver", json!({ "id": id }), "gets new attempts").await;
    assert_eq!(ai.call("redeliver", confirmed).await["result"], "retried");
    deliveries(&served, &json!(1), "completed", 1).await;
    ai.confirm("redeliver", json!({ "id": id }), "gets it a second time").await;
    deliveries(&served, &json!(1), "completed", 2).await;
    let all = json!({ "endpoint": 1, "since": "2020-01-01T00:00:00Z", "which": "all" });
    assert_eq!(ai.confirm("redeliver_events", all, "Affected now: 1.").await["events"], 1);
    deliveries(&served, &json!(1), "completed", 3).await;
    let disable = json!({ "id": 1, "reason": "moved" });
    let words = r#"Disable endpoint 1 at 127.0.0.1 (reason = "moved")"#;
    let disabled = ai.confirm("disable_endpoint", disable, words).await;
    assert_eq!(disabled["disabled_reason"], "moved");
    assert_eq!(ai.call("enable_endpoint", json!({ "id": 1 })).await["state"], "healthy");

    let log = audit(&served.program).await;
    let actions = log.iter().filter_map(|entry| entry.rsplit(' ').nth(1));
    // A successful test also resumes the endpoint's deliveries.
    let actions: Vec<&str> = actions.filter(|action| *action != "endpoint.resume").collect();
    let expected = "endpoint.test endpoint.test delivery.redeliver delivery.redeliver \
                    endpoint.recover endpoint.disable endpoint.enable";
    assert_eq!(actions.join(" "), expected);
}

#[tokio::test]
async fn an_assistant_manages_jobs_and_each_change_is_audited_under_its_token() {
    let served = Served::serve(with_jobs(3).await, &[]).await;
    served.program.ok(&["periodic", "declare", "leap", "mail", "0 0 29 2 *"]).await;
    served
        .program
        .client
        .batch_execute("select postrider.lock_group('', 'import:42')")
        .await
        .unwrap();
    let token = served.token("bob", "operator").await;
    let ai = Assistant::http(&served.url, &token, Start::Discovery, User::default()).await;
    let job = json!({ "id": 1 });
    let mail = json!({ "name": "mail" });

    ai.confirm("pause_subscription", mail.clone(), "Pause `mail`").await;
    let cancelled = ai.confirm("cancel_job", job.clone(), "Cancel job 1 of `mail`").await;
    assert_eq!(cancelled["result"], "cancelled");
    for (tool, arguments, words) in [
        ("list_subscriptions", json!({}), r#""name":"mail""#),
        ("show_subscription", mail.clone(), r#""paused_at":""#),
        ("list_jobs", json!({ "arguments": { "email": "a@b.example" } }), r#""id":3"#),
        ("show_job", job.clone(), r#""state":"cancelled""#),
        ("explain_waiting_job", json!({ "id": "2" }), "paused"),
        ("count_jobs", json!({ "subscription": "mail" }), r#""at_least":2"#),
        ("show_job_steps", job.clone(), r#""steps":[]"#),
        ("list_job_near_misses", job.clone(), "[]"),
        ("preview_job_retry", job.clone(), r#""warning":null"#),
        ("list_groups", json!({ "unfinished": true }), "import:42"),
        ("show_group", json!({ "id": 1 }), r#""state":"open""#),
        ("list_periodic_jobs", json!({}), "0 0 29 2 *"),
        ("list_held_keys", json!({}), r#""items":[]"#),
        ("list_audit_entries", json!({ "actor": "bob (MCP)" }), "job.cancel"),
    ] {
        let text = ai.text(tool, arguments, false).await;
        assert!(text.contains(words), "{tool}: {text}");
    }
    assert_eq!(ai.call("retry_job", job).await["result"], "revived");
    assert_eq!(ai.call("resume_subscription", mail).await["result"], "done");
    ai.confirm("run_periodic_job", json!({ "name": "leap" }), "one `mail` job").await;
    let cancel = json!({ "action": "cancel", "subscription": "mail" });
    assert_eq!(ai.confirm("change_jobs", cancel, "Affected now: 4.").await["jobs"], 4);

    let log = audit(&served.program).await;
    let expected = [
        "bob (MCP) api subscription.pause subscription/mail",
        "bob (MCP) api job.cancel job/1",
        "bob (MCP) api job.retry job/1",
        "bob (MCP) api subscription.resume subscription/mail",
        "bob (MCP) api periodic.run periodic/leap",
    ];
    assert_eq!(log[..5], expected);
    assert!(log.len() == 6 && log[5].starts_with("bob (MCP) api jobs.cancel"), "{log:?}");

    ai.confirm("cancel_group", json!({ "id": 1 }), "Cancel group 1.").await;
    assert_eq!(audit(&served.program).await[6], "bob (MCP) api group.cancel group/1");
}

#[tokio::test]
async fn an_assistant_finds_poisoned_events_and_requeues_or_skips_them() {
    let program = Program::migrated().await;
    program.ok(&["types", "declare", "order.placed"]).await;
    let poison = "
      select postrider.record('order.placed', 'o:1', '{}'::jsonb) from generate_series(1, 2);
      with taken as (delete from postrider.owed returning seq, occurred_at)
      insert into postrider.fanout_failure
        (seq, occurred_at, tenant, key, attempts, poisoned_at, last_error)
      select seq, occurred_at, '', 'o:1', 5, now(), 'it never works' from taken";
    program.client.batch_execute(poison).await.unwrap();
    let flags = ["--role", "operator"];
    let ai = Assistant::stdio(&program, &flags, Start::Discovery, User::default()).await;
    let state = async |seq| ai.call("show_event", json!({ "event": seq })).await["state"].clone();

    assert_eq!(ai.call("show_overview", json!({})).await["poisoned"]["at_least"], 2);
    assert!(ai.text("list_concerns", json!({}), false).await.contains("poisoned_events"));
    let alerts = ai.call("list_alerts", json!({ "cleared": true })).await;
    assert_eq!(alerts, json!({ "items": [], "next": null }));
    assert_eq!(ai.call("requeue_event", json!({ "event": "1" })).await["result"], "requeued");
    assert_ne!(state(1).await, "poisoned");
    ai.confirm("skip_event", json!({ "event": "2" }), "No recipient will get it").await;
    assert_eq!(state(2).await, "skipped");

    let user = nix::unistd::User::from_uid(nix::unistd::getuid()).unwrap();
    let user = user.map_or_else(|| nix::unistd::getuid().to_string(), |user| user.name);
    let expected = ["event.requeue event/1", "event.skip event/2"];
    assert_eq!(audit(&program).await, expected.map(|entry| format!("{user} (MCP) cli {entry}")));
}

#[tokio::test]
async fn results_are_bounded_and_paging_skips_nothing() {
    let program = with_jobs(24).await;
    let large = format!(r#"{{"n": 12345678901234567890.10, "text": "{}"}}"#, "x".repeat(200_000));
    enqueue(&program, 1, &large).await;
    let ai = Assistant::stdio(&program, &[], Start::Handshake, User::default()).await;
    let text = ai.text("show_job", json!({ "id": 25 }), false).await;
    assert!(text.len() <= 40 * 1024 && text.contains("bytes omitted]"), "{}", text.len());
    assert!(text.contains("12345678901234567890.10") && text.contains(r#""state":"pending""#));

    assert_eq!(ai.call("list_jobs", json!({})).await["items"].as_array().unwrap().len(), 20);
    let fail = "update postrider.job set last_error = repeat('e', 2000)";
    program.client.execute(fail, &[]).await.unwrap();
    let mut ids = Vec::new();
    let mut pages = 0;
    let mut before = Value::Null;
    while pages == 0 || !before.is_null() {
        let page = ai.call("list_jobs", json!({ "limit": 100, "before": before })).await;
        for job in page["items"].as_array().unwrap() {
            assert_eq!(job["last_error"], "e".repeat(2000));
            ids.push(job["id"].as_i64().unwrap());
        }
        pages += 1;
        before = page["next"].clone();
    }
    assert_eq!(ids, (1..=25).rev().collect::<Vec<_>>());
    assert!(pages > 1, "the errors do not fit on one page");
}

#[tokio::test]
async fn bad_arguments_are_tool_errors_that_say_what_to_correct() {
    let program = with_jobs(1).await;
    let flags = ["--role", "operator"];
    let ai = Assistant::stdio(&program, &flags, Start::Handshake, User::default()).await;
    for (tool, arguments, words) in [
        ("show_job", json!({}), "id: is required"),
        ("show_job", json!({ "job": 1 }), "the arguments of show_job are: id"),
        ("show_job", json!({ "id": 1.5 }), "id: expected an integer"),
        ("show_job", json!({ "id": 99 }), "there is no job 99"),
        ("skip_event", json!({ "event": "batch" }), "nothing has this id"),
        ("list_jobs", json!({ "state": "lost" }), "discarded"),
        ("list_jobs", json!({ "state": ["pending"] }), "not a list"),
        ("list_jobs", json!({ "limit": 101 }), "from 1 to 100"),
        ("list_events", json!({ "since": "yesterday" }), "since"),
        ("retry_job", json!({ "id": 1, "confirmation": "x" }), "is not an argument"),
        ("cancel_job", json!({ "id": 99 }), "there is no job 99"),
        ("change_jobs", json!({ "action": "move" }), "needs the new time"),
        ("change_jobs", json!({ "action": "purge", "subscripton": "a" }), "is not an argument"),
        ("redeliver_events", json!({ "endpoint": 1, "dry_run": false }), "is not an argument"),
    ] {
        ai.fails(tool, arguments, words).await;
    }
    let unknown = ai.client.call_tool_once(super::request("create_token", json!({}))).await;
    assert!(unknown.unwrap_err().to_string().contains("no such tool"));
    assert_eq!(audit(&program).await, [""; 0]);
}

#[tokio::test]
async fn an_assistant_reads_one_step_and_allows_a_held_job_after_a_confirmation() {
    let served = Served::serve(with_jobs(2).await, &[]).await;
    let held = r#"insert into postrider.job_step
        (job_id, name, tenant, started_at, finished_at, check_at, output, hold)
        values (1, 'charge', '', now(), now(), now(), '"paid"', null),
          (1, '', '', now(), now(), now(), null, '{"kind": "lower_version", "state": "held",
            "steps": [], "version": 1, "found_at": "2027-01-01T00:00:00Z"}')"#;
    served.program.client.batch_execute(held).await.unwrap();
    let token = served.token("bob", "operator").await;
    let ai = Assistant::http(&served.url, &token, Start::Discovery, User::default()).await;

    let step = ai.call("show_job_step", json!({ "id": 1, "step": "charge" })).await;
    assert_eq!(step["result"], "paid");

    ai.fails("allow_job", json!({ "id": 2 }), "job 2 is not held").await;
    let allowed = ai.confirm("allow_job", json!({ "id": 1 }), "Let job 1 of `mail` go on").await;
    assert_eq!(allowed["result"], "due_now");
    ai.fails("allow_job", json!({ "id": 1 }), "job 1 is not held").await;
}
