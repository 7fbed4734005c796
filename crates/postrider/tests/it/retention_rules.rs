//! Retention by type: what stays, also across crashes and rule changes.

use postrider::admin::{Admin, RetentionSet};
use postrider::{ErrorKind, Glob, Handle};
use postrider_testkit::wait_until;

use crate::fixture::{Fixture, PATIENCE};
use crate::maintenance::{DAY, keeper, subjects};

/// Creates the partitions of ten days ago.
const OLD_DAY: &str = "set timezone = 'UTC';
    select postrider.make_partition(p, 'occurred_at', current_date - 10)
    from unnest(array['event', 'fanout']) p";
/// One step of expiring that day.
const STEP: &str = "select result from postrider.expire_event_day(current_date - 10, 2000, now())";
const SIDE_TABLES: &str = "select count(*) from pg_tables where tablename like '%\\_kept'";

async fn set(admin: &Admin, glob: &str, days: u32) -> RetentionSet {
    admin.set_retention(&Glob::parse(glob).unwrap(), days * DAY).await.unwrap()
}

/// Inserts a fanned-out event of each type, `days` old, whose subject is its type.
fn events(types: &str, days: u32) -> String {
    format!(
        "with new as (
           insert into postrider.event (seq, occurred_at, id, tenant, type, subject, key, data)
           select nextval('postrider.event_seq'), now() - {days} * interval '24 hours',
             gen_random_uuid(), '', t, t, t, '1' from string_to_table('{types}', ' ') t
           returning seq, occurred_at)
         insert into postrider.fanout select *, now(), 1, false, '{{}}', '{{}}' from new"
    )
}

async fn until_left(fixture: &Fixture, engine: &Handle, expected: &[&str]) {
    wait_until("only the retained events are left", PATIENCE, async || {
        engine.maintain().await.unwrap();
        let left = subjects(fixture, "event").await;
        (left == expected).then_some(()).ok_or(format!("{left:?}"))
    })
    .await;
    let fanned_out = subjects(fixture, "fanout left join postrider.event using (seq)").await;
    assert_eq!(fanned_out, expected);
    assert_eq!(fixture.count(SIDE_TABLES).await, 0);
}

async fn expect_steps(fixture: &Fixture, results: &[&str]) {
    for result in results {
        assert_eq!(fixture.texts(STEP).await, [*result], "of {results:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_type_expires_by_its_own_rule_unless_its_event_is_pinned() {
    let fixture = Fixture::new().await;
    let all = ["order.paid", "order.viewed", "other", "pinned", "user.paid"];
    fixture.declare(&all).await;
    let admin = fixture.admin().await;
    for (glob, days) in [("order.**", 12), ("*.paid", 9), ("order.viewed", 1)] {
        assert_eq!(set(&admin, glob, days).await, RetentionSet::Created);
    }
    fixture.sql(&events(&all.join(" "), 0)).await;
    let pin = "insert into postrider.owed
        select seq, occurred_at from postrider.event where type = 'pinned'";
    fixture.sql(pin).await;
    let rules = admin.retention().await.unwrap().rules;
    let types: Vec<_> = rules.iter().map(|rule| (rule.glob.as_str(), rule.types)).collect();
    assert_eq!(types, [("*.paid", 1), ("order.**", 1), ("order.viewed", 1), ("**", 2)]);

    let engine = keeper(&fixture).await;
    engine.advance_clock(DAY);
    until_left(&fixture, &engine, &all).await;
    engine.advance_clock(DAY);
    until_left(&fixture, &engine, &["order.paid", "other", "pinned", "user.paid"]).await;
    engine.advance_clock(6 * DAY);
    until_left(&fixture, &engine, &["order.paid", "pinned", "user.paid"]).await;
    let place = "select tableoid::bigint from postrider.event limit 1";
    let before = fixture.count(place).await;
    engine.maintain().await.unwrap();
    assert_eq!(fixture.count(place).await, before, "the day was copied for nothing");
    fixture.sql("delete from postrider.owed").await;
    until_left(&fixture, &engine, &["order.paid", "user.paid"]).await;
    engine.advance_clock(2 * DAY);
    until_left(&fixture, &engine, &["order.paid"]).await;
    admin.delete_retention(&Glob::parse("order.**").unwrap()).await.unwrap();
    until_left(&fixture, &engine, &[]).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_crash_at_any_step_loses_and_repeats_nothing() {
    let fixture = Fixture::new().await;
    set(&fixture.admin().await, "kept", 90).await;
    fixture.sql(OLD_DAY).await;
    // The two retained events are in different batches.
    fixture.sql(&events(&format!("kept {}kept", "x ".repeat(20_000)), 10)).await;
    for result in ["more", "more", "more", "more", "dropped"] {
        let doomed = fixture.db.client().await;
        let pid: i32 = doomed.query_one("select pg_backend_pid()", &[]).await.unwrap().get(0);
        doomed.batch_execute(&format!("begin; set timezone = 'UTC'; {STEP}")).await.unwrap();
        expect_steps(&fixture, &["busy"]).await;
        fixture.sql(&format!("select pg_terminate_backend({pid}, 60000)")).await;
        assert_eq!(fixture.count("select count(*) from postrider.event").await, 20_002);
        // Autovacuum may lock the day for a moment.
        let step = wait_until("the step is repeated", PATIENCE, async || {
            let step = fixture.texts(STEP).await;
            (step != ["busy"]).then_some(step).ok_or("busy".to_owned())
        });
        assert_eq!(step.await, [result]);
    }
    let left = subjects(&fixture, "event full join postrider.fanout using (seq)").await;
    assert_eq!(left, ["kept", "kept"]);
    assert_eq!(fixture.count("select count(*) from postrider.fanout").await, 2);
    assert_eq!(fixture.count(SIDE_TABLES).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_copy_includes_late_commits_late_fan_outs_and_new_rules() {
    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let slow = fixture.db.client().await;
    set(&admin, "kept.*", 90).await;
    fixture.sql(OLD_DAY).await;
    slow.batch_execute(&format!("begin; {}", events("kept.slow", 10))).await.unwrap();
    fixture.sql(&events("expired saved kept.owed", 10)).await;
    let owe = "with undone as (delete from postrider.fanout where seq = 4 returning *)
        insert into postrider.owed select seq, occurred_at from undone";
    fixture.sql(owe).await;
    expect_steps(&fixture, &["busy"]).await;
    slow.batch_execute("commit").await.unwrap();
    expect_steps(&fixture, &["more"; 3]).await;

    // Each of these restarts a copy that was complete.
    set(&admin, "saved", 30).await;
    expect_steps(&fixture, &["more"; 3]).await;
    fixture.sql(&events("kept.late", 10)).await;
    expect_steps(&fixture, &["more"; 3]).await;

    let fan_out = "with done as (delete from postrider.owed returning seq, occurred_at)
        insert into postrider.fanout select *, now(), 1, false, '{}', '{}' from done";
    fixture.sql(fan_out).await;
    expect_steps(&fixture, &["dropped", "more", "kept"]).await;
    let left = subjects(&fixture, "event join postrider.fanout using (seq)").await;
    assert_eq!(left, ["kept.late", "kept.owed", "kept.slow", "saved"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn retained_events_in_the_default_partition_are_protected_and_get_a_partition() {
    let fixture = Fixture::new().await;
    set(&fixture.admin().await, "kept", 90).await;
    fixture.sql(&events("expired kept", 10)).await;
    let ignoring_the_rules = "delete from postrider.event_default";
    let refused = fixture.client.batch_execute(ignoring_the_rules).await.unwrap_err();
    assert!(refused.as_db_error().unwrap().message().contains("a retention rule keeps"));
    let engine = keeper(&fixture).await;
    until_left(&fixture, &engine, &["kept"]).await;
    assert!(subjects(&fixture, "event_default").await.is_empty());
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn large_pinned_events_are_not_moved_while_writers_wait() {
    let fixture = Fixture::new().await;
    fixture.sql(OLD_DAY).await;
    fixture.sql(&events("large x x", 10)).await;
    let pin = "update postrider.event set body = (
          select string_agg(sha512(int4send(n)), '') from generate_series(1, 16000) n)
        where seq = 1;
        insert into postrider.owed select seq, occurred_at from postrider.event where seq = 1";
    fixture.sql(pin).await;
    expect_steps(&fixture, &["dropped", "pinned"]).await;
    assert_eq!(subjects(&fixture, "event").await, ["large"]);
    assert!(subjects(&fixture, "event_default").await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn rules_are_bounded_and_their_storage_is_estimated_before_they_are_set() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a", "b"]).await;
    let admin = fixture.admin().await;
    let a = Glob::parse("a").unwrap();
    fixture.sql(&events("a a a b", 0)).await;
    let estimate = admin.estimate_retention(&[(a.clone(), 99 * DAY)]).await.unwrap();
    let [of_a, of_b] = &estimate.rules[..] else { panic!("{estimate:?}") };
    assert!(of_b.bytes_per_day > 0 && (of_a.bytes_per_day - 3 * of_b.bytes_per_day).abs() < 3);
    assert_eq!(estimate.projected_bytes, 100 * of_a.bytes_per_day + 8 * of_b.bytes_per_day);
    for time in [DAY / 2, 3_651 * DAY] {
        assert_eq!(admin.set_retention(&a, time).await.unwrap_err().kind(), ErrorKind::Invalid);
    }
    assert_eq!(admin.delete_retention(&a).await.unwrap_err().kind(), ErrorKind::NotFound);

    assert_eq!(set(&admin, "**", 7).await, RetentionSet::Unchanged);
    assert_eq!(set(&admin, "**", 40).await, RetentionSet::Updated);
    set(&admin, "a", 99).await;
    assert!(admin.retention().await.unwrap().warnings.is_empty());
    fixture.sql("insert into postrider.inbox values (now(), gen_random_uuid(), 'c', '')").await;
    assert!(admin.retention().await.unwrap().warnings[0].contains("inbox_retention (47 days)"));
    assert_eq!(set(&admin, "a", 3_650).await, RetentionSet::Updated);
    fixture
        .sql("update postrider.setting set event_retention = '900y', inbox_retention = '901y'")
        .await;
    assert!(admin.retention().await.unwrap().warnings[0].contains("max_locks_per_transaction"));

    let fill = "insert into postrider.retention_rule
        select n, n, '1 day' from generate_series(1, 99) n";
    fixture.sql(fill).await;
    assert_eq!(set(&admin, "a", 2).await, RetentionSet::Updated);
    let refused = admin.set_retention(&Glob::parse("b").unwrap(), DAY).await.unwrap_err();
    assert!(refused.to_string().contains("at most 100"), "{refused}");
}
