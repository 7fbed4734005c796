//! A subject's timeline on the command line, over the API and in the panel.

use serde_json::{Value, json};

use crate::http::{Served, read_json};
use crate::program::Program;

fn kinds(timeline: &Value) -> Vec<&str> {
    let entries = timeline["items"].as_array().unwrap().iter();
    entries.map(|entry| entry["kind"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn every_interface_shows_a_row_change_with_its_batched_delivery_and_the_job_of_its_key() {
    let served = Served::start().await;
    let program = &served.program;
    let table = "create table public.orders (id integer primary key)";
    program.client.batch_execute(table).await.unwrap();
    program.ok(&["types", "declare", "order.changed"]).await;
    program.ok(&["watch", "public.orders", "order.changed", "order:{id}"]).await;
    program.ok(&["subscriptions", "create", "audit", "--type", "order.*", "--batch", "10"]).await;
    program.ok(&["jobs", "declare", "ship"]).await;

    program.client.batch_execute("insert into public.orders values (41), (42)").await.unwrap();
    program.wait_for_count("the fan-outs", "select count(*) from postrider.fanout", 2).await;
    let job = json!({ "kind": "ship", "key": "order:42", "tenant": "acme" });
    assert!(served.post("/v1/jobs", "", &job).await.status().is_success());

    let (_, all) = read_json(served.get("/v1/timeline?subject=order:42", "").await).await;
    assert_eq!(kinds(&all), ["row_change", "delivery", "job"]);
    assert_eq!(program.ok(&["timeline", "order:42", "--json"]).await.json(), all);
    let own = served.get("/v1/timeline?subject=order:42&tenant=acme", "").await;
    assert_eq!(kinds(&read_json(own).await.1), ["job"]);

    for path in ["/search?q=order:42", "/timeline?subject=order:42"] {
        let page = served.get(path, "").await.text().await.unwrap();
        assert!(page.contains("created in public.orders") && page.contains("to handler"), "{path}");
    }

    program.ok(&["timeline", "--index", "on"]).await.says("the index by subject is on");
    let indexed = program.ok(&["timeline", "order:42", "--json"]).await.json();
    assert_eq!((&indexed["items"], &indexed["is_indexed"]), (&all["items"], &json!(true)));
    program.ok(&["timeline", "order:42"]).await.says("row change");
}

#[tokio::test]
async fn changed_columns_and_the_winner_of_a_race_are_shown_unless_they_are_redacted() {
    let happened = "update public.orders set state = 'paid', total = 7;
        set search_path = postrider;
        select enqueue('ship', '{\"email\": \"a@example.com\"}', key => 'order:42');
        insert into job_step (job_id, name, tenant, started_at, finished_at, check_at, bytes,
            output, selection)
          select id, 'answer', '', now(), now(), now(), 1, '{\"winner\": \"by_courier\"}',
            '{\"is_race\": true}'
          from job";

    for (rules, shows_columns, shows_winner) in
        [("phone", true, true), ("email", true, false), ("changed,winner", false, false)]
    {
        let served = Served::serve(Program::migrated().await, &["--redact", rules]).await;
        let program = &served.program;
        let table =
            "create table public.orders (id integer primary key, state text, total integer);
            insert into public.orders values (42, 'new', 0)";
        program.client.batch_execute(table).await.unwrap();
        program.ok(&["types", "declare", "order.changed"]).await;
        program.ok(&["watch", "public.orders", "order.changed", "order:{id}"]).await;
        program.ok(&["jobs", "declare", "ship"]).await;
        program.client.batch_execute(happened).await.unwrap();

        let printed = program.ok(&["timeline", "order:42"]).await;
        printed.says("updated in public.orders: state, total").says("race won by by_courier");

        let token = served.token("vera", "viewer").await;
        for path in ["/v1/timeline?subject=order:42", "/timeline?subject=order:42"] {
            let text = served.get(path, &token).await.text().await.unwrap();
            let has_columns = text.contains("state, total") || text.contains(r#""state","total""#);
            let shown = (has_columns, text.contains("by_courier"));
            assert_eq!(shown, (shows_columns, shows_winner), "{rules} {path}");
        }
    }
}
