//! The current binary migrates a release's data without loss, and all pending work continues.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use postrider::admin::Admin;
use postrider::{
    Database, Engine, Invalid, MasterKeys, Schema, Setting, SettingKind, SinkKind, SinkType,
};
use serde_json::{Value, json};

use crate::http::Server;
use crate::receiver::Receiver;
use crate::release::{MASTER_KEY, RELEASES, Release, Restored, since};

/// The first release whose dump has all this.
const FIRST: i32 = 26;

/// The subjects of the orders that were fanned out before the dump, without the last.
const ORDERS: [&str; 5] = ["order:1", "order:2", "order:3", "order:big", "order:own"];

/// Returns the subjects that a subscription still gets: [`ORDERS`] and `more` unless they were
/// erased, and then the late and the owed ones.
fn pending(release: Release, more: &[&'static str]) -> Vec<&'static str> {
    let all = [&ORDERS, more, release.late, release.owed].concat().into_iter();
    all.filter(|subject| !release.erased.contains(subject)).collect()
}

/// Returns the subjects of `events`, in order.
fn subjects(events: &[Value]) -> Vec<&str> {
    events.iter().map(|event| event["subject"].as_str().unwrap()).collect()
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn owed_events_and_a_dead_workers_jobs_are_delivered_after_the_upgrade() {
    for release in RELEASES {
        let restored = Restored::migrated(release).await;
        let running = "select id::text from postrider.job where state = 'running'";
        let orphan = restored.texts(running).await.remove(0);
        let tail = restored.program().start(&["tail", "--subscription", "mail"]);
        let expected = pending(release, &["note:ü", "order:bytes"]);
        let mut events = tail.wait_for_documents(expected.len()).await;
        events.sort_by_key(|event| event["seq"].as_i64());
        assert_eq!(subjects(&events), expected);
        let of = |subject: &str| events.iter().find(|event| event["subject"] == subject).unwrap();
        assert_eq!(of("order:own")["id"], "7b0c2b9e-5d1a-4c58-9d0e-3f3a4c1d2e3f");
        assert_eq!(of("note:ü")["data"], json!({ "text": "Grüße, 世界 🎉" }));
        let bytes = of("order:bytes");
        assert_eq!((&bytes["body"], &bytes["content_type"]), (&json!("00ff"), &json!("image/png")));
        // A parser would round it.
        let big =
            r#""data":{"amount": 123456789012345678901234567890.123},"headers":{"trace":"abc"}"#;
        assert!(tail.printed().iter().any(|line| line.contains(big)), "{:?}", tail.printed());
        tail.stop().await;
        let left = "select subject from postrider.event join postrider.owed using (seq)";
        assert!(restored.texts(left).await.is_empty());
        // The attempt that died with its worker counts.
        let jobs = restored.program().ok(&["jobs", "show", &orphan, "--json"]).await.json();
        assert_eq!((&jobs["state"], &jobs["attempt"]), (&json!("completed"), &json!(2)), "{jobs}");
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn events_are_still_delivered_after_a_hundred_days_of_downtime() {
    for release in since(FIRST) {
        let restored = Restored::migrated_after(release, 100).await;
        restored.let_events_expire(release).await;
        restored.maintain().await;
        let old_days = "select relname::text from pg_class where relname like 'event_2%'
            and relname < to_char(now() - interval '9 days', '\"event_\"YYYYMMDD')";
        assert!(restored.texts(old_days).await.is_empty(), "expired partitions are dropped");
        let tail = restored.program().start(&["tail", "--subscription", "mail"]);
        let expected = BTreeSet::from_iter(pending(release, &["note:ü", "order:bytes"]));
        let events = tail.wait_for_documents(expected.len()).await;
        tail.stop().await;
        assert_eq!(BTreeSet::from_iter(subjects(&events)), expected);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn subscriptions_keep_their_backlog_filters_and_lanes() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        program.ok(&["subscriptions", "resume", "slow"]).await;
        for (name, expected) in [
            ("slow", pending(release, &["order:bytes"])),
            ("odd", vec!["order:big"]),
            ("fair", vec!["stock:1", "stock:2", "stock:1"]),
            ("applied", [release.late, release.owed].concat()),
        ] {
            let tail = program.start(&["tail", "--subscription", name]);
            let mut events = tail.wait_for_documents(expected.len()).await;
            tail.stop().await;
            events.sort_by_key(|event| event["seq"].as_i64());
            assert_eq!(subjects(&events), expected, "{name}");
        }
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn parked_and_blocked_keys_resume_in_order() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        let held = program.ok(&["keys", "list", "--json"]).await.json();
        let of =
            |name: &str| held.as_array().unwrap().iter().find(|key| key["subscription"] == name);
        assert_eq!(of("ledger").unwrap()["held"], "parked", "{held}");
        assert_eq!(of("wall").unwrap()["held"], "blocked", "{held}");
        program.ok(&["keys", "release", "ledger", "account:1"]).await;
        for name in ["ledger", "wall"] {
            let tail = program.start(&["tail", "--subscription", name]);
            let events = tail.wait_for_documents(2).await;
            let amounts: Vec<_> = events.iter().map(|event| &event["data"]["amount"]).collect();
            assert_eq!(amounts, [1, 2], "{name}");
            tail.stop().await;
        }
        let held = program.ok(&["keys", "list", "--json"]).await.json();
        assert!(held.as_array().unwrap().iter().all(|key| key["key"] != "account:1"), "{held}");
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn webhooks_keep_their_encrypted_secrets_and_headers() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        let good = Receiver::start().await;
        let failing = Receiver::start().await;
        program.ok(&["endpoints", "update", "1", "--url", &good.url]).await;
        program.ok(&["endpoints", "update", "2", "--url", &failing.url]).await;
        program.ok(&["endpoints", "update", "3", "--url", &good.url]).await;
        let serve = program.serve().await;
        let owed = release.owed.len();
        for request in good.wait_for(owed).await {
            request.verify(&release.secret("endpoint1"));
            request.verify(&release.secret("rotated1"));
            assert_eq!(request.headers["authorization"], "Bearer of-the-receiver");
            assert_eq!(request.json()["type"], "order.placed");
        }
        for request in failing.wait_for(pending(release, &["order:bytes"]).len()).await {
            request.verify(&release.secret("endpoint2"));
        }
        // A disabled endpoint receives only manual deliveries.
        program.ok(&["endpoints", "test", "3"]).await;
        let test = good.wait_for(owed + 1).await.remove(owed);
        test.verify(&release.secret("endpoint3"));
        serve.stop().await;
        let second_attempts = "select endpoint.id::text from postrider.job_history job
            join postrider.endpoint on endpoint.id::text = job.key where job.attempt = 2";
        let retried = vec!["2"; ORDERS.len() - release.erased.len()];
        assert_eq!(restored.texts(second_attempts).await, retried, "retries go on");
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn an_encrypted_password_reaches_its_sink_and_the_paused_subscription_resumes() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let url = Arc::new(Mutex::new(String::new()));
        let seen = Arc::clone(&url);
        let settings = vec![
            Setting::required("url", SettingKind::Url(&["nats"]), "Where it is."),
            Setting::required("subject", SettingKind::Template, "What it is called there."),
        ];
        let sink = SinkType::new(SinkKind::Nats, "Looks.", settings, 1, move |settings| {
            settings.text("url").clone_into(&mut seen.lock().unwrap());
            Err(Invalid::new("url", "was looked at"))
        });
        let database = Database::new(&restored.db.url()).unwrap();
        let keys = MasterKeys::parse(MASTER_KEY).unwrap();
        let admin = Admin::connect(&database, &Schema::default()).await.unwrap();
        let admin = admin.with_sinks([sink]).with_master_keys(Some(keys));
        admin.check_sink("out").await.unwrap_err();
        assert_eq!(*url.lock().unwrap(), "nats://user:secret@127.0.0.1:4222");
        restored.program().ok(&["subscriptions", "resume", "out"]).await;
        let listed = restored.program().ok(&["subscriptions", "list", "--json"]).await.json();
        let out = listed.as_array().unwrap().iter().find(|one| one["name"] == "out").unwrap();
        assert_eq!(
            (&out["paused_at"], &out["lag"]["waiting"]["at_least"]),
            (&Value::Null, &json!(3))
        );
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn tokens_keep_their_validity_and_events_can_be_pulled() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        let server = Server::start(&program).await;
        let reader = release.secret("token");
        assert_eq!(
            server.json("/v1/me", &reader, None).await,
            json!({ "name": "reader", "role": "viewer" })
        );
        assert_eq!(
            server.request("/v1/subscriptions/slow/resume", &reader, Some(json!({}))).await.0,
            403
        );
        assert_eq!(
            server.request("/v1/me", "", None).await.0,
            401,
            "there are tokens, so one is needed"
        );
        let tokens = program.ok(&["tokens", "list", "--json"]).await.json();
        let gone = tokens["items"].as_array().unwrap().iter().find(|token| token["name"] == "gone");
        assert!(gone.unwrap()["revoked_at"].is_string(), "{tokens}");
        let consumer =
            program.ok(&["tokens", "create", "puller", "--role", "consumer", "--json"]).await;
        let consumer = consumer.json()["token"].as_str().unwrap().to_owned();
        let body = Some(json!({ "events_max": 6 }));
        let events = server.json("/v1/subscriptions/fetch/pull", &consumer, body).await;
        assert_eq!(events[0]["event"]["subject"], "order:1", "{events}");
        let receipts: Vec<_> =
            events.as_array().unwrap().iter().map(|event| &event["receipt"]).collect();
        let output = server
            .json("/v1/pull/acknowledge", &consumer, Some(json!({ "receipts": receipts })))
            .await;
        assert_eq!(output, Value::from(vec!["taken"; 6]));
        server.running.stop().await;
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_table_that_a_release_watched_is_recorded_as_before() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let change = "update stock set place = 'c' where id = 1;
            update stock set amount = 8 where id = 2; delete from stock where id = 1";
        restored.client.batch_execute(change).await.unwrap();
        let events =
            "select concat_ws(' ', subject, data - '{key, changed}'::text[]) from postrider.event
            join postrider.owed using (seq) where type = 'stock.changed' order by seq";
        let expected = [
            r#"stock:2 {"op": "updated", "new": {"amount": 8}, "old": {"amount": 6}}"#,
            r#"stock:1 {"op": "deleted", "old": {"amount": 7}}"#,
        ];
        assert_eq!(restored.texts(events).await, expected);
        restored.program().ok(&["watch", "list"]).await.prints("stock.changed").prints("active");
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn jobs_and_schedules_keep_their_uniqueness_due_times_and_ticks() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        let enqueue = async |month: &str| {
            let arguments = format!("{{\"month\": {month}}}");
            let enqueue = ["jobs", "enqueue", "report.build", "--unique-by", "month", "--json"];
            let enqueued = program.ok(&[&enqueue[..], &["--arguments", &arguments]].concat()).await;
            enqueued.json()["result"].as_str().unwrap().to_owned()
        };
        assert_eq!((&*enqueue("1").await, &*enqueue("4").await), ("exists", "inserted"));
        // Advance only this engine's clock past the next tick.
        let engine = Engine::builder(Database::new(&restored.db.url()).unwrap()).start();
        let engine = engine.await.unwrap();
        engine.advance_clock(std::time::Duration::from_secs(25 * 3600));
        engine.enqueue_ticks().await.unwrap();
        engine.shutdown().await;
        let ticks = "select distinct key from postrider.job where tick_at is not null";
        assert_eq!(restored.texts(ticks).await, ["nightly"], "the other schedule is paused");
        let due =
            "select extract(day from due_at - created_at)::text from postrider.job where id = 2";
        assert_eq!(restored.texts(due).await, ["30"]);
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_poisoned_event_can_be_requeued_or_skipped() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let program = restored.program();
        let poisoned = ["events", "list", "--state", "poisoned", "--json"];
        let seq = program.ok(&poisoned).await.json()["items"][0]["seq"].to_string();
        assert_eq!(seq, "14");
        program.ok(&["events", "requeue", &seq]).await.prints("requeued");
        assert_eq!(program.ok(&poisoned).await.json()["items"], json!([]));
        program.ok(&["events", "skip", &seq]).await.prints("skipped");
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn the_inbox_audit_log_and_plan_keep_their_state() {
    for release in since(FIRST) {
        let restored = Restored::migrated(release).await;
        let applied =
            "select postrider.first_time('shop', id, occurred_at)::text from postrider.event
            where subject in ('order:1', 'order:2') order by subject";
        assert_eq!(restored.texts(applied).await, ["false", "true"]);
        let audited = "select action from postrider.audit where target = 'endpoint/1' order by id";
        assert_eq!(restored.texts(audited).await, ["endpoint.create", "endpoint.rotate"]);
        let plan = std::env::temp_dir().join(format!("{}.toml", restored.db.name()));
        std::fs::write(&plan, "name = \"kept\"\n").unwrap();
        let output = restored.program().ok(&["plan", plan.to_str().unwrap()]).await;
        std::fs::remove_file(&plan).unwrap();
        // The file created this subscription and no longer lists it.
        output.prints("- ").prints("applied");
    }
}

#[tokio::test]
#[ignore = "full tier: needs psql"]
async fn a_schema_only_dump_of_a_release_is_migrated() {
    for release in since(FIRST) {
        let restored = Restored::untouched(&release.dump(), 0).await;
        let empty = "do $$ begin
            execute (select 'truncate ' || string_agg(oid::regclass::text, ', ') from pg_class
              where relnamespace = 'postrider'::regnamespace and relkind in ('r', 'p'));
            end $$";
        restored.client.batch_execute(empty).await.unwrap();
        let program = restored.program();
        program.ok(&["migrate"]).await;
        program.ok(&["types", "declare", "a.b"]).await;
        program.ok(&["record", "a.b", "x"]).await;
    }
}
