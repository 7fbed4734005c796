//! Each loop names the conditions on which a visit wakes a sleeping database for it, and those on
//! which the poll wakes it. Both statements do find the loop's work by each of them.

use postrider::admin::{NewReplay, ReplayAction, Since};
use postrider::webhook::{EndpointSettings, Signing};
use postrider::{Delivery, Job, Kind, Periodic, for_tests};
use serde_json::Value;

use super::mail;
use crate::fixture::{Fixture, event_type};
use crate::statement::Statement;
use crate::webhooks::{endpoints_of, webhooks};

/// The session by which the tests own a database without running a process.
const OWNER: &str = "00000000-0000-0000-0000-000000000001";

/// Returns an owned database with something declared for every loop, but no work that is due.
async fn idle_owned_database() -> Fixture {
    let database = Fixture::new().await;
    let declarations = database
        .engine()
        .declare(event_type("order.placed"))
        .subscribe(mail(), async |_: Delivery| ())
        .handle(Kind::named("report").unwrap(), async |_: Job<Value>| ())
        .periodic(Periodic::new("leap", "report", "0 0 29 2 *").unwrap());
    declarations.declare_only().await.unwrap();

    let endpoint = EndpointSettings::new("http://127.0.0.1/never-called", ["**"]).unwrap();
    let endpoints = endpoints_of(&database, &webhooks()).await;
    endpoints.create("", &endpoint, Signing::Hmac, None).await.unwrap();

    let admin = database.admin().await;
    let replay = admin.start_replay(&NewReplay::new("mail", Since::Beginning)).await.unwrap();
    admin.change_replay(replay.id, ReplayAction::Pause).await.unwrap();

    let take_lease = format!(
        "insert into postrider.session (id, name, version, runs_relay, started_at, expires_at)
        values ('{OWNER}', 'owner', '', true, now(), now() + interval '1 day');
        insert into postrider.fleet_lease values ('service', '{OWNER}');
        insert into postrider.registration (session_id, subscription_id, globs)
        select '{OWNER}', id, '{{}}' from postrider.subscription where name = 'report'"
    );
    database.sql(&take_lease).await;
    database
}

/// Runs the owner's visit, and returns the condition on which the database has work now, if any.
async fn wake_condition(database: &Fixture) -> Option<String> {
    let arguments = format!(
        "session_id => '{OWNER}', sinks => '{{webhook}}', relays => true, maintains => true,
        lifetime_us => 0, late_us => 0, count_max => 0"
    );
    let visit = Statement::named("fleet_visit").query_one(&database.client, &arguments).await;

    let is_due = visit.get::<_, i64>("work_in_us") == 0;
    is_due.then(|| visit.get("condition"))
}

/// Returns SQL that gives a loop work, of the sort that a visit is to find by `condition`.
fn work_for(name: &str, condition: &str) -> &'static str {
    match (name, condition) {
        ("relay", "owed_event") => "select postrider.record('order.placed', 'order:1')",
        ("relay", "failed_fanout") => {
            "insert into postrider.fanout_failure (seq, occurred_at, tenant, key, retry_at)
            values (1, now(), '', 'order:1', now())"
        }
        ("relay", "unblocked_event") => {
            "insert into postrider.fanout_failure
              (seq, occurred_at, tenant, key, retry_at, is_behind)
            values (1, now(), '', 'order:1', 'infinity', true)"
        }
        ("endpoints", "due_job") => {
            "select postrider.enqueue('report', run_at => now());
            update postrider.job set subscription_id = s.id
            from postrider.subscription s where s.name = 'webhook.fanout';
            insert into postrider.queue (name, paused_at) values ('default', now())"
        }
        ("worker", "due_job") => "select postrider.enqueue('report', run_at => now())",
        ("rescue", "late_session") => {
            "insert into postrider.session (id, name, version, runs_relay, started_at, expires_at)
            values (md5('')::uuid, 'dead', '', false, now() - interval '1 hour', now())"
        }
        ("waits", "wait_feed") => {
            "insert into postrider.wait_feed (first_at, last_at, seqs) values (now(), now(), '{}')"
        }
        ("waits", "wait_call") => "insert into postrider.wait_call (subject_hash) values (1)",
        ("waits", "group_call") => "select postrider.close_group('empty', 'order.placed')",
        ("periodic", "periodic_tick") => "update postrider.periodic set next_due_at = now()",
        ("periodic", "schedule_tick") => {
            "select postrider.set_schedule('report', 'k', '@daily');
            update postrider.schedule set due_at = now()"
        }
        ("periodic", "expired_job") => {
            "select postrider.enqueue('report', delay => '1 day');
            update postrider.job set start_by = now()"
        }
        ("periodic", "unnoted_job") => "update postrider.periodic set last_job_id = 1",
        ("replay", "replay") => "update postrider.replay set paused_at = null",
        ("backpressure", "refusing_limit" | "backlog_limit") => {
            "insert into postrider.backlog_limit (scope, name, backlog_max, is_refusing)
            values ('tenant', 'acme', 1, true)"
        }
        _ => panic!("add work for the loop `{name}` that meets the condition `{condition}`"),
    }
}

#[tokio::test]
async fn a_visit_finds_the_work_of_every_loop_by_the_conditions_that_the_loop_names() {
    let database = idle_owned_database().await;

    for (name, conditions) in for_tests::loops() {
        for condition in conditions {
            assert_eq!(wake_condition(&database).await, None);

            database.sql(&format!("begin; {}", work_for(name, condition))).await;
            assert_eq!(wake_condition(&database).await.as_deref(), Some(*condition), "{name}");
            database.sql("rollback").await;
        }
    }
}

#[tokio::test]
async fn the_poll_finds_the_work_of_every_loop_by_the_conditions_that_the_loop_names() {
    let database = idle_owned_database().await;
    let kind =
        database.count("select id::bigint from postrider.subscription where name = 'report'").await;
    let arguments = format!(
        "subscriptions => '{{{kind}}}', sinks => '{{webhook}}', watermark => 0,
        ended_within_us => 0"
    );
    let conditions = async || -> Vec<String> {
        Statement::named("engine_poll")
            .query_one(&database.client, &arguments)
            .await
            .get("conditions")
    };

    for (name, condition) in for_tests::polled_conditions() {
        // A transaction cannot create this one; it needs a client that stops reading.
        if condition == "silent_client" {
            continue;
        }
        assert_eq!(conditions().await, [""; 0]);

        database.sql(&format!("begin; {}", work_for(name, condition))).await;
        assert_eq!(conditions().await, [condition], "{name}");
        database.sql("rollback").await;
    }
}
