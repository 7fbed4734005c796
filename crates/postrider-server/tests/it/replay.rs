//! Replays through the command line, the API, the panel and plan files.

use reqwest::StatusCode;
use serde_json::{Value, json};

use crate::http::{Served, proof_in, read_json};
use crate::plan::Written;

/// Starts a server with two events that were fanned out to nobody.
async fn with_past() -> Served {
    let served = Served::start().await;
    served.program.ok(&["types", "declare", "a.b", "--external"]).await;
    let record = "select postrider.record('a.b', 'e' || n) from generate_series(1, 2) n";
    served.program.client.batch_execute(record).await.unwrap();
    served.program.wait_for_count("the fan-out", "select count(*) from postrider.fanout", 2).await;
    served
}

#[tokio::test]
async fn a_sink_starts_in_the_past_from_a_plan_and_sees_each_replay() {
    let served = with_past().await;
    let program = &served.program;
    let sink = "create table public.got (event jsonb);
        create function public.handle(jsonb) returns void language sql
          as 'insert into public.got values ($1)'";
    program.client.batch_execute(sink).await.unwrap();
    let plan = "[subscriptions.s]\nglobs = ['a.b']\nfrom = 'beginning'\nsink = 'sql'\n\
        settings = { function = 'public.handle' }";
    let file = Written::new(program, plan);
    let apply = ["apply", file.path()];
    program.ok(&apply).await.says("beginning");
    program.ok(&["replays", "wait", "1"]).await.says("completed: 2 of 2 events");
    program.ok(&apply).await;
    program.run(&["replay", "-s", "s"]).await.code(2).complains("no events were selected");
    program.ok(&["replay", "-s", "s", "--key", "e2", "--wait"]).await.says("1 of 1 event");
    let got = "select count(*) from public.got where event ->> 'replay' = 'true'
        and concat(event ->> 'subject', event ->> 'replayid') in ('e11', 'e21', 'e22')";
    program.wait_for_count("the deliveries", got, 3).await;
    program.ok(&["events", "show", "2"]).await.says("sent by replay 1").says("sent by replay 2");
    program.run(&["replays", "cancel", "2"]).await.code(1).complains("already completed");
}

#[tokio::test]
async fn the_api_and_the_panel_start_and_control_replays() {
    let served = with_past().await;
    let post = async |path: &str, body: Value| read_json(served.post(path, "", &body).await).await;
    let new = json!({"name": "s", "globs": ["a.b"], "sink": "pull"});
    assert_eq!(post("/v1/subscriptions?from=soon", new.clone()).await.0, StatusCode::BAD_REQUEST);
    assert_eq!(post("/v1/subscriptions?from=2", new).await.0, StatusCode::CREATED);
    served.program.ok(&["replays", "wait", "1"]).await;
    let pulled = post("/v1/subscriptions/s/pull", json!({})).await.1.to_string();
    assert!(pulled.contains(r#""replay_id":1"#) && !pulled.contains("postrider-"), "{pulled}");

    let request = json!({"subscription": "s", "since": "1h", "backlog_max": 1});
    assert_eq!(post("/v1/replays/preview", request.clone()).await.1["events"], 2);
    let page = async |path: &str| served.get(path, "").await.text().await.unwrap();
    let refused = page("/subscriptions/s/replay?count=true&since=1h&rate=fast").await;
    assert!(refused.contains("must be a number") && refused.contains("\"fast\""), "{refused}");
    let counted = page("/subscriptions/s/replay?count=true&since=1h&missed_only=true").await;
    assert!(counted.contains("Replay 1 event"), "{counted}");
    let proof = proof_in(&counted);
    let submit = async |path: &str| {
        let form = [("csrf", proof.as_str()), ("since", "1h"), ("missed_only", "true")];
        let request = served.client.post(format!("{}{path}", served.url));
        assert_eq!(request.form(&form).send().await.unwrap().status(), StatusCode::SEE_OTHER);
    };
    submit("/subscriptions/s/replay").await;
    assert_eq!(post("/v1/replays/2/pause", json!({})).await.1["state"], "paused");
    assert!(page("/subscriptions").await.contains("/replays/2/resume"));
    let age = "update postrider.replay set advanced_at = now() - interval '1 hour'";
    served.program.client.batch_execute(age).await.unwrap();
    served.program.run(&["doctor"]).await.says("replay 2 to `s` is making no progress");
    submit("/replays/2/cancel").await;
    assert_eq!(post("/v1/replays/2/resume", json!({})).await.0, StatusCode::CONFLICT);

    assert_eq!(post("/v1/replays", request.clone()).await.0, StatusCode::CREATED);
    assert_eq!(post("/v1/replays", request).await.0, StatusCode::CONFLICT);
    let audited = "select count(*) from postrider.audit where action like 'replay.%'";
    assert_eq!(served.program.count(audited).await, 4);

    let form = [("csrf", proof.as_str()), ("name", "late"), ("types", "a.b"), ("from", "2")];
    let request = served.client.post(format!("{}/sinks/pull", served.url));
    assert_eq!(request.form(&form).send().await.unwrap().status(), StatusCode::SEE_OTHER);
    let backfilled = "select count(*) from postrider.job j
        join postrider.subscription s on s.id = j.subscription_id where s.name = 'late'";
    served.program.wait_for_count("the backfill", backfilled, 1).await;
}
