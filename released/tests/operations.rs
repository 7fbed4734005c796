//! What an operator set up or began in a release goes on after the upgrade: retention rules,
//! backlog limits, replays, erasures, adopted outboxes and jobs for pull clients.

use postrider_testkit::wait_until;
use serde_json::json;

use crate::http::Server;
use crate::programs::TIMEOUT;
use crate::release::{Restored, since};

/// The first release whose dump has all this.
const FIRST: i32 = 43;

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_retention_rule_still_keeps_its_events_longer_than_the_others() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        // An unfinished replay would keep them all.
        restored.program().ok(&["replays", "cancel", "1"]).await;
        let old = "
            insert into postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)
            select nextval('postrider.event_seq'), now() - days * interval '24 hours',
              gen_random_uuid(), '', type, days::text, 'old', '1'
            from unnest(array['payment.made', 'stock.changed']) type, unnest(array[390, 410]) days
            returning type::text";
        restored.texts(old).await;
        restored.maintain().await;
        let kept = "select concat_ws(' ', type, subject) from postrider.event where key = 'old'";
        assert_eq!(restored.texts(kept).await, ["payment.made 390"]);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_backlog_limit_keeps_its_size_and_still_refuses() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let limit = restored.program().ok(&["backpressure", "list", "--json"]).await.json();
        assert_eq!((&limit[0]["name"], &limit[0]["backlog_max"]), (&json!("acme"), &json!(5000)));
        let record = "select postrider.record_many(jsonb_agg(jsonb_build_object(
            'type', 'order.note', 'subject', 'note', 'tenant', 'acme')))
            from generate_series(1, $1)";
        restored.client.execute(record, &[&1]).await.unwrap();
        let refused = restored.client.execute(record, &[&5000]).await.unwrap_err();
        assert_eq!(refused.code().unwrap().code(), "PR010", "{refused:?}");
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_paused_replay_resumes_and_leaves_out_what_was_erased() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        let replay = program.ok(&["replays", "show", "1", "--json"]).await.json();
        assert_eq!(replay["state"], "paused");
        program.ok(&["subscriptions", "resume", "slow"]).await;
        program.ok(&["replays", "resume", "1"]).await;
        let tail = program.start(&["tail", "--subscription", "slow"]);
        wait_until("the replay is completed", TIMEOUT, async || {
            let replay = program.ok(&["replays", "show", "1", "--json"]).await.json();
            (replay["state"] == "completed").then_some(()).ok_or(replay.to_string())
        })
        .await;
        tail.stop().await;
        let replayed = "select distinct subject::text from postrider.job_history job
            join postrider.event on event.seq = job.event_seq
            where job.origin::text = 'replay' and job.state = 'completed' order by 1";
        let expected = ["order:1", "order:2", "order:big", "order:bytes", "order:own"];
        assert_eq!(restored.texts(replayed).await, expected);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn an_erased_event_stays_empty_and_keeps_its_receipt() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        // Later dumps have a parcel with this subject, from after the erasure.
        if release.schema == FIRST {
            program.ok(&["erase", "--subject", "order:3", "--check"]).await;
        }
        program.run(&["erase", "--subject", "order:2", "--check"]).await.code(1);
        let event = program.ok(&["events", "show", "4", "--json"]).await.json()["event"].take();
        assert_eq!((&event["subject"], &event["data"]), (&json!("order:3"), &json!(null)));
        assert!(event["headers"]["postrider-erased"].is_string(), "{event}");
        let receipts = "select action from postrider.audit where target like '%(T-1)%' order by id";
        assert_eq!(restored.texts(receipts).await, ["data.erase_start", "data.erase"]);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn an_adopted_outbox_is_still_forwarded_until_that_is_undone() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        let insert = async |of: &str| {
            let values = format!("values ('{of}', '{{\"amount\": 5}}') returning event_type");
            restored.texts(&format!("insert into outbox (event_type, payload) {values}")).await;
        };
        insert("order.placed").await;
        insert("order.palced").await;
        let set_aside = program.ok(&["adopt", "rows", "outbox", "--json"]).await.json();
        assert_eq!(set_aside[0]["type"], "order.palced", "{set_aside}");
        program.ok(&["adopt", "discard", "outbox", &set_aside[0]["id"].to_string()]).await;
        program.ok(&["adopt", "undo", "outbox"]).await;
        insert("order.placed").await;
        let events = "select concat_ws(' ', headers ->> 'outbox-id', data) from postrider.event
            where headers ? 'outbox-id' order by seq";
        assert_eq!(restored.texts(events).await, ["1 {}", r#"2 {"amount": 5}"#]);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_job_that_waited_for_a_pull_client_can_be_pulled() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        let token = program.ok(&["tokens", "create", "puller", "--role", "consumer", "--json"]);
        let token = token.await.json()["token"].as_str().unwrap().to_owned();
        let server = Server::start(&program).await;
        let jobs = server.json("/v1/kinds/mail.pulled/pull", &token, Some(json!({}))).await;
        assert_eq!(jobs[0]["arguments"], json!({ "pulled": 1 }), "{jobs}");
        let receipts = Some(json!({ "receipts": [jobs[0]["receipt"]] }));
        assert_eq!(server.json("/v1/pull/acknowledge", &token, receipts).await, json!(["taken"]));
        server.running.stop().await;
    }
}
