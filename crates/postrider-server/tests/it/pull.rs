//! Pulling over HTTP, and other long-polling requests.

use nix::sys::signal::Signal;
use reqwest::StatusCode;
use serde_json::json;

use crate::http::{Served, read_json};

#[tokio::test]
async fn a_client_fetches_an_event_and_acknowledges_it_with_its_receipt() {
    let served = Served::start().await;
    served.program.ok(&["types", "declare", "order.placed", "--external"]).await;
    served.program.ok(&["subscriptions", "create", "out", "--type", "order.*"]).await;
    let to_pull = "update postrider.subscription set sink = 'pull'";
    served.program.client.execute(to_pull, &[]).await.unwrap();
    served.program.ok(&["record", "order.placed", "order:1"]).await;
    let wanted = json!({ "wait_ms": 30_000 });
    let (status, events) =
        read_json(served.post("/v1/subscriptions/out/pull", "", &wanted).await).await;
    assert_eq!(status, StatusCode::OK, "{events}");
    assert_eq!(events[0]["event"]["subject"], "order:1");
    let job = served.program.client.query_one("select id from postrider.job", &[]).await.unwrap();
    assert_eq!(events[0]["job_id"], job.get::<_, i64>(0));
    let receipts = json!({ "receipts": [events[0]["receipt"]] });
    for word in ["taken", "stale"] {
        let answer = read_json(served.post("/v1/pull/acknowledge", "", &receipts).await).await;
        assert_eq!(answer, (StatusCode::OK, json!([word])));
    }
    let odd = json!({ "receipts": ["1.2"] });
    let answer = served.post("/v1/pull/acknowledge", "", &odd).await;
    assert!(answer.status().is_client_error());
}

#[tokio::test]
async fn a_pull_says_that_an_attempt_is_the_last_unless_a_failure_would_block_its_lane() {
    let served = Served::start().await;
    let program = &served.program;
    program.ok(&["types", "declare", "order.placed", "--external"]).await;

    let cases: [(&str, &[&str], bool); 3] = [
        ("once", &["--max-attempts=1"], true),
        ("twice", &["--max-attempts=2"], false),
        ("blocking", &["--max-attempts=1", "--in-order=block"], false),
    ];
    for (name, policy, is_last) in cases {
        let create = ["subscriptions", "create", name, "--type=order.*", "--sink=pull"];
        program.ok(&[&create[..], policy].concat()).await;
        program.ok(&["record", "order.placed", "order:1"]).await;

        let kind = format!("{name}.job");
        program.ok(&[&["jobs", "declare", &kind, "--sink=pull"][..], policy].concat()).await;
        program.ok(&["jobs", "enqueue", &kind, "--key=order:1"]).await;

        for path in [format!("/v1/subscriptions/{name}/pull"), format!("/v1/kinds/{kind}/pull")] {
            let wanted = json!({ "wait_ms": 30_000 });
            let (_, pulled) = read_json(served.post(&path, "", &wanted).await).await;
            assert_eq!(pulled[0]["is_last_attempt"], is_last, "{path}: {pulled}");
        }
    }
}

#[tokio::test]
async fn only_a_token_that_names_a_handler_gets_its_internal_events() {
    let served = Served::start().await;
    let program = &served.program;
    program.ok(&["types", "declare", "fraud.flagged"]).await;
    program.ok(&["subscriptions", "create", "risk", "--type", "fraud.*"]).await;
    program.ok(&["record", "fraud.flagged", "customer:7"]).await;
    let create = ["tokens", "create", "ours", "--handles", "risk", "--role"];
    program.run(&[&create[..], &["viewer"]].concat()).await.code(2).complains("role consumer");
    let ours = program.ok(&[&create[..], &["consumer"]].concat()).await.out.trim().to_owned();
    assert_eq!(
        program.ok(&["tokens", "list", "--json"]).await.json()["items"][0]["handles"],
        json!(["risk"])
    );
    let admin = served.token("root", "admin").await;
    let (_, tokens) = read_json(served.get("/v1/tokens", &admin).await).await;
    assert_eq!(tokens["items"][0]["handles"], json!([]));
    assert_eq!(tokens["items"][1]["handles"], json!(["risk"]));

    let partner = served.token("partner", "consumer").await;
    let worker =
        json!({ "name": "w", "client": "c", "subscriptions": ["risk"], "lease_ms": 60_000 });
    assert_eq!(
        served.post("/v1/workers", &partner, &worker).await.status(),
        StatusCode::BAD_REQUEST
    );
    let (_, opened) = read_json(served.post("/v1/workers", &ours, &worker).await).await;
    let path = "/v1/subscriptions/risk/pull";
    assert_eq!(served.post(path, &partner, &json!({})).await.status(), StatusCode::BAD_REQUEST);
    let wanted = json!({ "worker": opened["id"], "wait_ms": 30_000 });
    assert_eq!(served.post(path, &partner, &wanted).await.status(), StatusCode::BAD_REQUEST);
    let (_, events) = read_json(served.post(path, &ours, &wanted).await).await;
    assert_eq!(events[0]["event"]["subject"], "customer:7", "{events}");
}

/// Waits until a request with the token of this name was let in, and revokes it.
async fn revoke_once_used(served: &Served, name: &str) {
    let used = format!(
        "select count(*) from postrider.access_token where name = '{name}' and used_at is not null"
    );
    served.program.wait_for_count("the request was let in", &used, 1).await;
    served.program.ok(&["tokens", "revoke", name]).await;
}

#[tokio::test]
async fn a_consumer_whose_token_is_revoked_while_it_waits_gets_no_event() {
    let served = Served::start().await;
    served.program.ok(&["types", "declare", "order.placed", "--external"]).await;
    let out = ["subscriptions", "create", "out", "--type", "order.*", "--sink", "pull"];
    served.program.ok(&out).await;
    let [token, other] =
        [served.token("client", "consumer").await, served.token("other", "consumer").await];
    let path = "/v1/subscriptions/out/pull";
    let wanted = json!({ "wait_ms": 30_000 });
    let after = async {
        revoke_once_used(&served, "client").await;
        served.program.ok(&["record", "order.placed", "order:1"]).await;
    };
    let (answer, ()) = tokio::join!(served.post(path, &token, &wanted), after);
    let (status, problem) = read_json(answer).await;
    assert_eq!(status, StatusCode::UNAUTHORIZED, "{problem}");
    assert!(!problem.to_string().contains("order:1"), "{problem}");
    let (_, events) = read_json(served.post(path, &other, &wanted).await).await;
    let first = &events[0];
    assert_eq!((&first["event"]["subject"], &first["attempt"]), (&json!("order:1"), &json!(1)));
}

#[tokio::test]
async fn a_producer_whose_token_is_revoked_while_waiting_sees_only_what_it_created() {
    let served = Served::start().await;
    served.program.ok(&["types", "declare", "order.placed"]).await;
    served.program.ok(&["subscriptions", "create", "mail", "--type", "order.*"]).await;
    served.program.ok(&["jobs", "declare", "report"]).await;
    for (name, path, body, made, came_of_it) in [
        (
            "one",
            "/v1/events?handled_by=mail",
            json!({ "type": "order.placed", "subject": "o" }),
            "id",
            ["handled", "fanned_out"],
        ),
        ("two", "/v1/jobs?wait=30", json!({ "kind": "report" }), "job_id", ["ended", "ended"]),
    ] {
        let token = served.token(name, "producer").await;
        let cancel = json!({ "action": "cancel" });
        let admin = served.token(&format!("{name}.admin"), "admin").await;
        let after = async {
            revoke_once_used(&served, name).await;
            let left = "select count(*) from postrider.job";
            served.program.wait_for_count("there is a job", left, 1).await;
            // So that it ends.
            served.post("/v1/jobs/bulk", &admin, &cancel).await;
        };
        let (answer, ()) = tokio::join!(served.post(path, &token, &body), after);
        let (status, told) = read_json(answer).await;
        assert_eq!(status, StatusCode::CREATED, "{told}");
        assert!(!told[made].is_null(), "{told}");
        assert!(came_of_it.iter().all(|field| told[field].is_null()), "{told}");
    }
}

#[tokio::test]
async fn a_producer_sees_only_a_subscriptions_outcome_for_its_own_event() {
    let served = Served::start().await;
    for name in ["order.placed", "order.paid"] {
        served.program.ok(&["types", "declare", name]).await;
    }
    served.program.ok(&["subscriptions", "create", "mail", "--type", "order.paid"]).await;
    let token = served.token("shop", "producer").await;
    let event = json!({ "type": "order.placed", "subject": "o:1" });
    for name in ["mail", "nobody"] {
        let path = format!("/v1/events?handled_by={name}");
        let (status, mut answer) = read_json(served.post(&path, &token, &event).await).await;
        answer["id"].take();
        let expected = json!({ "id": null, "fanned_out": true });
        assert_eq!((status, answer), (StatusCode::CREATED, expected), "{name}");
    }
}

#[tokio::test]
async fn a_server_that_stops_stores_its_last_counts_of_pulls() {
    let mut served = Served::start().await;
    served.program.ok(&["types", "declare", "a", "--external"]).await;
    served.program.ok(&["subscriptions", "create", "out", "--type", "a", "--sink", "pull"]).await;
    served.program.ok(&["record", "a", "s"]).await;
    let wanted = json!({ "wait_ms": 30_000 });
    let (_, events) = read_json(served.post("/v1/subscriptions/out/pull", "", &wanted).await).await;
    served.post("/v1/pull/acknowledge", "", &json!({ "receipts": [events[0]["receipt"]] })).await;

    served.running.signal(Signal::SIGTERM);
    assert_eq!(served.running.exit_code().await, 0);
    let counted = "select coalesce(sum(completed), 0)::bigint from postrider.subscription_sample";
    assert_eq!(served.program.count(counted).await, 1);
}
