//! Sleeps, and which events end a wait. `worlds/wait.world` has the races.

use postrider::{Delivery, HandlerError, Job, OnFailure, Outcome, Wait};
use serde_json::{Value, json};
use time::OffsetDateTime;

use super::{HOUR, Output, declared, kind, policy, waits_for_x};
use crate::statement::Statement;
use crate::support::eager;

#[tokio::test]
async fn a_sleep_uses_no_attempt_and_is_ended_by_neither_a_retry_nor_its_handler() {
    async fn handler(job: Job<Value>) -> Output {
        let has_slept = job.steps().sleep("nap", HOUR).await.is_ok();
        Ok(json!(job.steps().run("next", async { Ok(has_slept) }).await.ok()))
    }
    let fixture = declared().await;
    assert_eq!(fixture.after("select enqueue('k')", handler).await, ["pending 0"]);
    let early = "select advance_time('30 min'); update job set due_at = now()";
    assert_eq!(fixture.after(early, handler).await, ["pending 0"]);
    assert_eq!(fixture.after("select advance_time('31 min')", handler).await, ["completed 1 true"]);
}

#[tokio::test]
async fn only_an_event_with_its_type_subject_and_tenant_ends_a_wait_before_the_timeout() {
    let fixture = declared().await;
    let others = "select enqueue('k', tenant => 'one'), enqueue('k', tenant => 'two'),
        record('a', 'x', tenant => 'one'), record('b', 'y', tenant => 'one'), record('b', 'x')";
    assert_eq!(fixture.after(others, waits_for_x).await, ["pending 0", "pending 0"]);
    let late = "select record('b', 'x', '7', tenant => 'one'), advance_time('2 hours')";
    let ends = fixture.after(late, waits_for_x).await;
    assert_eq!(ends, ["completed 1 7", r#"completed 1 "timeout""#]);
}

#[tokio::test]
async fn a_job_goes_on_after_waiting_for_an_event_far_over_the_limit_of_its_results() {
    async fn handler(job: Job<Value>) -> Output {
        let event = json!(job.steps().wait("push", Wait::new("b", "x", HOUR)).await?);
        let length = event["data"].as_str().map(str::len);
        Ok(json!(job.steps().run("next", async { Ok(length) }).await?))
    }
    let fixture = declared().await;
    let start = "update setting set data_bytes_max = 1024; select enqueue('k')";
    assert_eq!(fixture.after(start, handler).await, ["pending 0"]);

    let large = "select record_own('b', 'x', 'x', '', to_jsonb(repeat('x', 40000)),
        null, null, null)";
    assert_eq!(fixture.after(large, handler).await, ["completed 1 40000"]);
}

#[tokio::test]
async fn waits_in_a_loop_get_earlier_events_in_order_unless_they_are_too_old() {
    async fn handler(job: Job<Value>) -> Output {
        let mut payloads = Vec::new();
        for n in 0..2 {
            let wait = Wait::new("b", "x", HOUR).since(OffsetDateTime::now_utc() - HOUR);
            let event = json!(job.steps().wait(&format!("w{n}"), wait).await?);
            payloads.push(event.get("data").unwrap_or(&event["body"]).clone());
        }
        Ok(json!(payloads))
    }
    let fixture = declared().await;
    let past = "select record('b', 'x', '1');
        update event set occurred_at = now() - interval '2 hours';
        select record('b', 'x', '2');
        select record_many(jsonb_agg('{\"type\": \"a\", \"subject\": \"x\"}'::jsonb))
        from generate_series(1, 10000);
        select record('b', 'x', body => '\\x00ff', content_type => 'a/b'), enqueue('k');
        delete from owed";
    assert_eq!(fixture.after(past, handler).await, [r#"completed 1 [2, "00ff"]"#]);
}

#[tokio::test]
async fn an_event_whose_fan_out_failed_counts_at_the_deadline() {
    let fixture = declared().await;
    fixture.after("select enqueue('k')", waits_for_x).await;
    let poisoned = "select record('b', 'x', '7'), advance_time('2 hours'); delete from owed;
        insert into fanout_failure (seq, occurred_at, tenant, key, poisoned_at, last_error)
        select seq, occurred_at, tenant, key, now(), 'failed' from event";
    assert_eq!(fixture.after(poisoned, waits_for_x).await, ["completed 1 7"]);
}

#[tokio::test]
async fn a_wait_for_an_undeclared_type_fails_at_once() {
    let ends =
        declared().await.after("delete from event_type; select enqueue('k')", waits_for_x).await;
    assert_eq!(ends, ["pending 1 step `w`: type: b is not declared"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn one_event_wakes_more_jobs_than_a_round_takes_and_a_queue_has_slots() {
    let fixture = declared().await;
    let _engine = fixture.worker(kind(), waits_for_x).queue("default", 20).start().await.unwrap();
    fixture.sql("select enqueue('k') from generate_series(1, 520)").await;
    fixture.wait_count("select count(*) from job_attempt where outcome = 'snoozed'", 520).await;
    fixture.wait_count("select count(*) from wait_call", 0).await;
    fixture.sql("select record('b', 'x', '7')").await;
    fixture.wait_count("select count(*) from job_completed where output = '7'", 520).await;
}

#[tokio::test]
async fn a_waiting_delivery_holds_up_its_key_until_a_later_event_of_that_key_wakes_it() {
    async fn handler(delivery: Delivery) -> Result<Outcome, HandlerError> {
        let next = match delivery.event.seq {
            1 => delivery.steps().wait("next", Wait::new("a", "x", HOUR)).await?,
            _ => None,
        };
        Ok(Outcome::done_with(&[delivery.event.seq, next.map_or(0, |event| event.seq)])?)
    }
    let fixture = declared().await;
    let ordered = || eager("s", &["a", "b"], 1).in_order(OnFailure::Park);
    let mut ends = Vec::new();
    for events in ["record('a', 'x'), record('b', 'x'), record('a', 'y')", "record('a', 'x')"] {
        fixture.sql(&format!("select {events}")).await;
        fixture.engine().subscribe(ordered(), handler).run_due().await.unwrap();
        let done = "select output::text from job_history order by finished_at, id";
        ends.push(fixture.texts(done).await.concat());
    }
    assert_eq!(ends, ["[3, 0]", "[3, 0][1, 4][2, 0][4, 0]"]);
}

#[tokio::test]
async fn a_fan_out_notes_nothing_where_nobody_waits() {
    let fixture = declared().await;
    fixture.after("select record('b', 'x')", waits_for_x).await;
    assert_eq!(fixture.count("select count(*) from wait_feed_id_seq where is_called").await, 0);
}

#[tokio::test]
async fn a_waiting_delivery_does_not_fill_the_backlog_that_its_event_must_pass() {
    async fn handler(delivery: Delivery) -> Result<(), HandlerError> {
        delivery.steps().wait("w", Wait::new("b", "x", HOUR)).await.map(drop)
    }
    let fixture = declared().await;
    for (sql, unfinished) in [
        ("select record('a', 'x', tenant => 't')", 1),
        ("select limit_backlog('tenant', 't', 1); select record('b', 'x', tenant => 't')", 0),
    ] {
        fixture.sql(sql).await;
        fixture.engine().subscribe(eager("s", &["a"], 1), handler).run_due().await.unwrap();
        assert_eq!(fixture.count("select count(*) from job").await, unfinished);
    }
}

#[tokio::test]
async fn the_wait_of_a_cancelled_job_costs_its_events_nothing_until_a_retry() {
    let fixture = declared().await;
    fixture.after("select enqueue('k')", waits_for_x).await;
    let calls = "select last_value from wait_call_id_seq";
    let before = fixture.count(calls).await;
    fixture.after("select cancel_job(1), record('b', 'x', '7')", waits_for_x).await;
    assert_eq!(fixture.count(calls).await, before);
    fixture.admin().await.retry_job(1).await.unwrap();
    assert_eq!(fixture.after("", waits_for_x).await, ["completed 1 7"]);
}

#[tokio::test]
async fn a_handler_in_a_transaction_cannot_wait() {
    let fixture = declared().await;
    fixture.sql("select enqueue('k')").await;
    let worker = fixture.engine().queue("default", 1).handle_in_transaction(kind(), |job, _| {
        Box::pin(async move { job.steps().sleep("nap", HOUR).await.map(|()| None) })
    });
    worker.run_due().await.unwrap();
    let errors = fixture.texts("select last_error from job where attempt = 1").await;
    assert!(errors.concat().contains("cannot sleep or wait"), "{errors:?}");
}

#[tokio::test]
async fn a_delivery_that_has_recovered_and_sleeps_is_reported_neither_for_its_key_nor_its_event() {
    async fn handler(delivery: Delivery) -> Result<(), HandlerError> {
        match delivery.attempt {
            1 => Err(HandlerError::permanent("no")),
            _ => delivery.steps().sleep("nap", HOUR).await,
        }
    }
    let fixture = declared().await;
    let old_event = "select record('a', 'x'); update event set occurred_at = '2020-01-01';
        update owed set occurred_at = '2020-01-01'";
    for (sql, reported) in [(old_event, 1), ("select advance_time('2 min')", 0)] {
        fixture.sql(sql).await;
        let ordered = eager("s", &["a"], 1).policy(policy()).in_order(OnFailure::Block);
        fixture.engine().subscribe(ordered, handler).run_due().await.unwrap();

        let stalled = Statement::named("alert_stalled");
        let stalls = stalled.query(&fixture.client, "limit => 9, subscription => null").await;
        let held = stalls.iter().filter(|row| row.get::<_, &str>("stall") == "held").count();
        assert_eq!(i64::try_from(held), Ok(reported));

        let partitions = Statement::named("doctor_partitions");
        let tables = partitions.query(&fixture.client, "count_max => 0").await;
        let stray = tables.iter().filter_map(|row| row.get::<_, Option<i64>>("in_default")).max();
        assert_eq!(stray, Some(reported));
    }
}

#[tokio::test]
async fn a_later_wait_gets_an_older_event_that_committed_late_or_that_an_earlier_wait_ignored() {
    let fixture = declared().await;
    let late = fixture.db.client().await;
    let running = "select enqueue('k'), record('b', 'x', '1');
        update event set occurred_at = now() - interval '2 hours'; delete from owed;
        update job set state = 'running', lease_token = 1, started_at = now(), attempt = 1;
        insert into awaited_type values ('b', 'infinity')";
    fixture.sql(running).await;
    late.batch_execute("begin; select postrider.record('b', 'x', '2')").await.unwrap();
    fixture.sql("select record('b', 'x', '3'), record('b', 'x', '4'), wake_waits('0')").await;

    let wait = async |name: &str, since: &str| {
        let call =
            format!("open_wait(1, 1, '{name}', '1 hour', 'b', 'x', {since}, '0', null, false)");
        fixture.texts(&format!("select concat(result -> 'data') from {call}")).await.concat()
    };
    let recently = "current_setting('test.since')::timestamptz";
    fixture.sql("select set_config('test.since', (now() - interval '1 hour')::text, false)").await;
    assert_eq!(wait("first", recently).await, "3");

    late.batch_execute("commit").await.unwrap();
    let fan_out = "insert into wait_feed (first_at, last_at, seqs)
        select occurred_at, occurred_at, array[seq] from event where data = '2';
        select wake_waits('0')";
    fixture.sql(fan_out).await;
    assert_eq!(wait("late", recently).await, "2");
    assert_eq!(wait("ignored", "null").await, "1");
    assert_eq!(wait("next", "null").await, "4");
    assert_eq!(wait("none", "null").await, "");
}

#[tokio::test]
async fn a_subject_with_many_waits_hides_no_other_from_its_call() {
    let fixture = declared().await;
    let waits = "
        insert into job_step (job_id, name, tenant, started_at, due_at, check_at, subject_hash)
        select n, 'w', '', now(), now(), now(), case n when 1 then -1 when 2 then 3 else 1 end
        from generate_series(1, 1500) n;
        select add_wait_wake_ups('{3, 1, 2, 3, 0, -1}')";
    fixture.sql(waits).await;

    let called = "select c.subject_hash::text from wait_call c order by c.subject_hash";
    assert_eq!(fixture.texts(called).await, ["-1", "1", "3"]);
}

/// Two waits, of which the second takes an event that is no number. `fails` words its error.
async fn with_unreadable_event(fails: fn(uuid::Uuid) -> String) -> crate::fixture::Fixture {
    let handler = move |job: Job<Value>| async move {
        job.steps().wait("first", Wait::new("b", "x", HOUR)).await?;
        let second = job.steps().wait("second", Wait::new("b", "x", HOUR)).await?;
        Err(HandlerError::permanent(fails(second.unwrap().id)))
    };
    let fixture = declared().await;
    fixture.after("select enqueue('k')", handler).await;
    let events = r#"select record('b', 'x', n::jsonb) from unnest(array['1', '"bad"', '3']) n"#;
    assert!(fixture.after(events, handler).await[0].starts_with("discarded"));
    fixture
}

async fn data_of_both_waits(job: Job<Value>) -> Output {
    let mut data = Vec::new();
    for name in ["first", "second"] {
        let event = job.steps().wait(name, Wait::new("b", "x", HOUR)).await?;
        data.push(event.unwrap().data::<Value>()?);
    }
    Ok(json!(data))
}

#[tokio::test]
async fn a_retry_passes_over_an_event_only_if_asked_or_if_that_very_wait_could_not_read_it() {
    let other: fn(uuid::Uuid) -> String = |_| "no".to_owned();
    let unreadable: fn(uuid::Uuid) -> String = |id| format!("a retry passes over event {id}");

    for (fails, step, is_asked, expected) in [
        (other, "second", false, r#"[1, "bad"]"#),
        (other, "second", true, "[1, 3]"),
        (other, "first", true, r#"["bad", 3]"#),
        (unreadable, "second", false, "[1, 3]"),
        (unreadable, "first", false, r#"[1, "bad"]"#),
    ] {
        let fixture = with_unreadable_event(fails).await;
        let admin = fixture.admin().await;
        let preview = if is_asked {
            let preview = admin.preview_retry_past_event(1, step).await;
            admin.retry_job_past_event(1, step).await.unwrap();
            preview
        } else {
            let preview = admin.preview_retry(1, Some(step)).await;
            admin.retry_job_from(1, step).await.unwrap();
            preview
        };
        let is_repeated = preview.unwrap().unwrap().repeated_event_id().is_some();
        assert_eq!(is_repeated, expected == r#"[1, "bad"]"#);

        let ends = fixture.after("", data_of_both_waits).await;
        assert!(ends[0].ends_with(expected), "{step} {is_asked}: {ends:?}");
    }
}

#[tokio::test]
async fn an_event_stays_passed_over_for_its_job_and_counts_for_others() {
    let fixture = with_unreadable_event(|_| "no".to_owned()).await;
    let admin = fixture.admin().await;
    admin.retry_job_past_event(1, "second").await.unwrap();
    admin.retry_job_from(1, "first").await.unwrap();

    let ends = fixture.after("select enqueue('k')", data_of_both_waits).await;
    assert_eq!(ends, ["completed 2 [1, 3]", r#"completed 1 [1, "bad"]"#]);
}

#[tokio::test]
async fn an_event_that_a_later_attempt_has_read_is_not_passed_over() {
    let mended = async |job: Job<Value>| {
        data_of_both_waits(job.clone()).await?;
        job.steps().sleep("nap", HOUR).await?;
        Ok(json!(null))
    };
    let fixture = with_unreadable_event(|id| format!("a retry passes over event {id}")).await;
    let admin = fixture.admin().await;
    admin.retry_job(1).await.unwrap();
    fixture.after("", mended).await;

    admin.retry_job_from(1, "second").await.unwrap();
    assert_eq!(fixture.after("", data_of_both_waits).await, [r#"completed 2 [1, "bad"]"#]);
}

#[tokio::test]
async fn an_unreadable_event_comes_again_unless_a_newer_one_has_been_recorded() {
    async fn handler(job: Job<Value>) -> Output {
        let event = job.steps().wait("w", Wait::new("b", "x", HOUR)).await?.unwrap();
        Err(HandlerError::permanent(format!("a retry passes over event {}", event.id)))
    }

    for (newer, expected) in [("y", "completed 2 1"), ("x", "completed 2 2")] {
        let fixture = declared().await;
        fixture.after("select enqueue('k'), record('b', 'x', '1')", handler).await;
        fixture.after("", handler).await;

        fixture.sql(&format!("select record('b', '{newer}', '2')")).await;
        fixture.admin().await.retry_job_from(1, "w").await.unwrap();
        assert_eq!(fixture.after("", super::waits_for_x).await, [expected]);
    }
}
