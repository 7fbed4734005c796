//! A wait returns the oldest event, also if a later one is fanned out or listed first.

use tokio_postgres::Client;

use super::declared;
use crate::fixture::Fixture;
use crate::statement::Statement;

/// The filter refuses the first of these events, and the second is about another subject.
const EVENTS: &str = "select record('a', 'x', '1'), record('b', 'y', '9'), record('b', 'x', '2'),
    record('a', 'x', '3')";

const SNOOZE: &str = "update job set state = 'pending', lease_token = null, started_at = null,
    due_at = now() + interval '1 day'";

/// The events that a wait for `a` or `b` hears.
const SELECTION: &str = r#"{"types": {"a": null, "b": null}, "filter": "$.data > 1"}"#;

/// A database in which job 1 is running, and no engine is.
async fn running() -> Fixture {
    let fixture = declared().await;
    let running = "select enqueue('k');
        update job set state = 'running', lease_token = 1, started_at = now(), attempt = 1";
    fixture.sql(running).await;
    fixture
}

/// As [`running`], but the past of both types is listed.
async fn awaiting() -> Fixture {
    let fixture = running().await;
    fixture.sql("insert into awaited_type values ('a', 'infinity', null)").await;
    fixture.sql("insert into awaited_type values ('b', 'infinity', null)").await;
    fixture
}

/// Begins or continues a wait for `a` or `b`. Returns its event's data, or nothing while it waits.
async fn wait(fixture: &Fixture, name: &str) -> String {
    let call =
        format!("open_wait(1, 1, '{name}', '1 day', 'a, b', 'x', null, '0', '{SELECTION}', false)");
    fixture.texts(&format!("select concat(result -> 'data') from {call}")).await.concat()
}

/// As [`awaiting`], but 50 jobs are suspended in such a wait.
async fn suspended() -> Fixture {
    let fixture = awaiting().await;
    let waits = format!(
        "select enqueue('k') from generate_series(2, 50);
        update job set state = 'running', lease_token = 1, started_at = now(), attempt = 1;
        select open_wait(id, 1, 'w', '1 day', 'a, b', 'x', null, '0', '{SELECTION}', false)
        from job;
        {SNOOZE};
        select wake_waits('0')"
    );
    fixture.sql(&waits).await;
    fixture
}

/// Adds owed events about a subject, which the filter refuses.
async fn owe(fixture: &Fixture, events: i64, subject: &str) {
    let insert = format!(
        "with new as (
          insert into event (seq, occurred_at, id, tenant, type, subject, key, data)
          select nextval('event_seq'), now(), gen_random_uuid(), '', 'a', '{subject}', 'k', '0'
          from generate_series(1, {events}) returning seq, occurred_at)
        insert into owed select * from new"
    );
    fixture.sql(&insert).await;
}

/// Fans out the events after the seq `above`, and leaves the transaction open.
async fn begin_fan_out(relay: &Client, above: i64, events_max: i32) {
    // The real routing lock comes with a timeout, which a busy machine could reach.
    relay.batch_execute("begin; set local postrider.routing = 'shared'").await.unwrap();

    let arguments = format!(
        "above => {above}, checkpoint => null, events_max => {events_max}, session => null"
    );
    Statement::named("fanout_owed").query_one(relay, &arguments).await;
}

async fn fan_out(relay: &Client, above: i64, events_max: i32) {
    begin_fan_out(relay, above, events_max).await;
    relay.batch_execute("commit").await.unwrap();
}

#[tokio::test]
async fn an_event_that_one_relay_still_holds_comes_before_a_later_one_of_another_relay() {
    let fixture = awaiting().await;
    fixture.sql(EVENTS).await;

    let slow_relay = fixture.db.client().await;
    begin_fan_out(&slow_relay, 0, 3).await;
    fan_out(&fixture.client, 0, 3).await;
    fixture.sql("select wake_waits('0')").await;
    assert_eq!(wait(&fixture, "first").await, "2");

    slow_relay.batch_execute("commit").await.unwrap();
    assert_eq!(wait(&fixture, "second").await, "3");

    fixture.sql("select wake_waits('0')").await;
    assert_eq!(wait(&fixture, "third").await, "", "a job gets each event once");
}

#[tokio::test]
async fn an_event_that_is_fanned_out_but_not_listed_comes_before_a_later_one() {
    let fixture = awaiting().await;
    fixture.sql(EVENTS).await;

    fan_out(&fixture.client, 3, 1).await;
    fixture.sql("select wake_waits('0')").await;
    fan_out(&fixture.client, 0, 3).await;

    assert_eq!(wait(&fixture, "first").await, "2");
    assert_eq!(wait(&fixture, "second").await, "3");
}

#[tokio::test]
async fn an_owed_event_comes_before_a_later_one_that_is_listed_with_the_past_of_its_type() {
    let fixture = running().await;
    fixture.sql("insert into awaited_type values ('b', 'infinity', null)").await;
    assert_eq!(wait(&fixture, "first").await, "");
    fixture.sql(SNOOZE).await;

    fixture.sql(EVENTS).await;
    fixture.sql("select wake_waits('0')").await;

    let heard = "select concat(output -> 'data') from job_step where name = 'first'";
    assert_eq!(fixture.texts(heard).await, ["2"]);
}

#[tokio::test]
async fn a_whole_batch_of_a_slow_relay_delays_no_wait() {
    let fixture = awaiting().await;
    owe(&fixture, 1000, "y").await;
    fixture.sql(EVENTS).await;

    fan_out(&fixture.client, 1003, 1).await;
    fixture.sql("select wake_waits('0')").await;
    assert_eq!(wait(&fixture, "first").await, "2");
    assert_eq!(wait(&fixture, "second").await, "3");
}

#[tokio::test]
async fn a_wait_goes_on_while_too_many_earlier_events_are_unlisted_to_read_them() {
    let fixture = awaiting().await;
    owe(&fixture, 10_000, "y").await;
    fixture.sql(EVENTS).await;

    fan_out(&fixture.client, 10_003, 1).await;
    fixture.sql("select wake_waits('0')").await;
    assert_eq!(wait(&fixture, "first").await, "");

    fan_out(&fixture.client, 0, 200).await;
    fixture.sql("select wake_waits('0')").await;
    assert_eq!(wait(&fixture, "first").await, "2");
}

#[tokio::test]
async fn a_round_reads_the_owed_events_once_for_all_its_waits() {
    let fixture = suspended().await;
    owe(&fixture, 200, "y").await;
    fixture.sql(EVENTS).await;
    fan_out(&fixture.client, 203, 1).await;

    let entries = "select pg_stat_get_xact_tuples_returned('owed_pkey'::regclass)";
    fixture.sql("begin").await;
    let before = fixture.count(entries).await;
    fixture.sql("select wake_waits('0')").await;
    let read = fixture.count(entries).await - before;
    assert!((200..400).contains(&read), "{read}");

    let heard = "select count(*) from job_step where output -> 'data' = '2'";
    assert_eq!(fixture.count(heard).await, 50);
}

#[tokio::test]
async fn the_owed_events_that_waits_pass_over_count_towards_the_budget_of_a_round() {
    let fixture = suspended().await;
    owe(&fixture, 400, "x").await;
    fixture.sql(EVENTS).await;
    fan_out(&fixture.client, 403, 1).await;

    let round = "select concat(woken, ', ', next) from wake_waits('0')";
    assert_eq!(fixture.texts(round).await, ["5, now"]);
}
