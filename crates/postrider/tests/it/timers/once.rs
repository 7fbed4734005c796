//! A timer runs once each time that a row's time is set, whatever happens to its table and history.

use std::time::Duration;

use postrider::admin::Timer;
use postrider_testkit::seeds_by_tier;

use super::{SET, TABLE, WAITING, assert_tracks, timed, with_kind};
use crate::fixture::Fixture;
use crate::maintenance::keeper;

/// Stands for the runs of the due jobs, and for the expiry of their history.
pub(super) const RUN: &str = "delete from postrider.job where due_at <= now()";
const SOON: &str = "insert into t values (1, now() + interval '1 hour')";

/// Lets an engine forget the keys that it may forget after this many days.
async fn forget_keys(fixture: &Fixture, days: u64) {
    let engine = keeper(fixture).await;
    engine.advance_clock(Duration::from_secs(days * 86_400));
    engine.maintain().await.unwrap();
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn no_repair_repeats_a_run_or_a_cancelled_job_whose_history_has_expired() {
    let fixture = timed().await;
    let admin = fixture.admin().await;
    fixture.sql(&format!("{SOON}, (2, '2090-01-02Z'); {RUN}")).await;
    fixture.sql("select postrider.cancel_job(2, 'a'); delete from postrider.job_history").await;
    forget_keys(&fixture, 20).await;

    for change in [
        "alter table t add more text",
        "update t set clinic = 'b'; update t set id = id + 10",
        "alter table t rename at to starts",
        "alter table t alter starts type timestamptz(0), alter id type bigint",
        "create table copy as table t; truncate t; insert into t table copy",
        "select postrider.set_timer('k', 't', 'starts', before => '2 days', include_past => true)",
        "select postrider.delete_timer('k'), postrider.set_timer('k', 't', 'starts')",
    ] {
        fixture.sql(change).await;
        admin.rewatch("t", None).await.unwrap();
        assert_eq!(fixture.texts(WAITING).await, [""; 0], "after {change}");
    }

    // A time that is set again has another run, although it is the same.
    let again = "delete from t where id = 12; insert into t values (12, '2090-01-02Z')";
    assert_tracks(&fixture, &[(again, &["t:12  2090-01-02"])]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_time_is_forgotten_after_a_month_and_then_gets_no_job_either() {
    let fixture = timed().await;
    fixture.sql(&format!("{SOON}, (2, '2090-01-02Z'); {RUN}")).await;
    forget_keys(&fixture, 40).await;
    assert_eq!(fixture.count("select count(*) from postrider.unique_key").await, 1);

    // The database's own clock has not moved, so the table and the timer age instead.
    let age = "set session_replication_role = replica;
        update t set at = at - interval '40 days' where id = 1;
        reset session_replication_role;
        update postrider.watch_snapshot set since = since - interval '40 days',
          forgotten_from = forgotten_from - interval '40 days'";
    fixture.sql(age).await;

    let later =
        "select postrider.set_timer('k', 't', 'at', after => '60 days', include_past => true)";
    assert_tracks(&fixture, &[(later, &["t:2  2090-03-03"])]).await;
}

#[tokio::test]
async fn a_timer_of_the_previous_release_repeats_no_run_that_it_has_forgotten() {
    let fixture = timed().await;
    let released = format!(
        "{SOON}, (2, '2090-01-02Z'); {RUN};
         delete from postrider.unique_key where job_id = 1;
         update postrider.unique_key set timer_time = null, kept_until = null;
         update postrider.watch_snapshot set memory_form = null"
    );
    fixture.sql(&released).await;
    let unsure = "timer of k on t cannot tell yet whether a past time has had its run";
    assert_eq!(fixture.found_by("timers").await, [unsure]);

    let sooner = SET.replace("1 day", "1 minute");
    assert_tracks(&fixture, &[(&sooner, &["t:2 a 2090-01-01"])]).await;

    // From now on it remembers.
    fixture.sql("delete from postrider.job").await;
    fixture.admin().await.rewatch("t", None).await.unwrap();
    assert_eq!(fixture.texts(WAITING).await, [""; 0]);
}

#[tokio::test]
async fn a_driver_that_drops_microseconds_has_changed_nothing() {
    let fixture = timed().await;
    let keys = "select idempotency_key::text from postrider.job";
    let rows = "insert into t values (1, '2020-01-01 10:00:00.123789Z'),
        (2, '2090-01-02 10:00:00.123789Z')";
    fixture.sql(&format!("{rows}; {RUN}")).await;
    let before = fixture.texts(keys).await;

    for saved in
        ["at::timestamptz(3)", "date_trunc('milliseconds', at)", "date_trunc('second', at)"]
    {
        fixture.sql(&format!("update t set at = {saved}, note = 'saved'")).await;
        assert_eq!(fixture.texts(keys).await, before, "after {saved}");
    }

    let changed = "update t set at = at + interval '1 millisecond'";
    assert_tracks(&fixture, &[(changed, &["t:1 a now", "t:2 a 2090-01-01"])]).await;
    assert!(!fixture.texts(keys).await.contains(&before[0]));
}

#[tokio::test]
async fn a_time_that_has_long_passed_is_skipped_if_the_timer_says_so() {
    let fixture = with_kind(TABLE).await;
    let admin = fixture.admin().await;
    let hour = Duration::from_secs(3600);
    let timer = Timer::new("k", "t", "at").before(24 * hour).expires_after(2 * hour);
    assert_eq!(admin.set_timer(&timer, |_| ()).await.unwrap().declared, timer);

    let rows =
        "insert into t values (1, now() - interval '1 hour'), (2, now() - interval '3 hours'),
        (3, '2090-01-02Z'), (4, '2090-01-02Z')";
    let steps: [(&str, &[&str]); 2] = [
        (rows, &["t:1  now", "t:3  2090-01-01", "t:4  2090-01-01"]),
        (
            "update t set at = case id when 3 then '2020-01-01Z'::date else '2091-01-02' end
             where id > 2",
            &["t:1  now", "t:4  2091-01-01"],
        ),
    ];
    assert_tracks(&fixture, &steps).await;

    let deadlines =
        "select (j.start_by - t.at)::text from postrider.job j join t on j.key = 't:' || t.id";
    assert_eq!(fixture.texts(deadlines).await, ["02:00:00", "02:00:00"]);

    // A caller that does not know the option leaves it on.
    let unaware =
        "select postrider.set_timer('k', 't', 'at', '1 day', null, null, '', 'UTC', false)";
    assert_eq!(fixture.texts(unaware).await, ["unchanged"]);

    admin.set_timer(&Timer::new("k", "t", "at").before(24 * hour), |_| ()).await.unwrap();
    assert_eq!(fixture.count("select count(start_by) from postrider.job").await, 0);
    assert_eq!(fixture.texts(WAITING).await, ["t:1  now", "t:4  2091-01-01"]);

    let refused = admin.set_timer(&timer.expires_after(Duration::ZERO), |_| ()).await.unwrap_err();
    assert_eq!(refused.field(), Some("expires_after"));
}

#[tokio::test]
async fn timers_schedules_and_periodic_jobs_read_a_zone_alike() {
    let fixture = with_kind("create table public.t (id int primary key, at timestamp)").await;
    let due = "select to_char(due_at at time zone 'UTC', 'MM-DD HH24:MI') from postrider.job";

    // The clocks skip and repeat 02:30 in Berlin, and CET is a zone and not an abbreviation.
    for (zone, local, expected) in [
        ("Europe/Berlin", "2036-03-30 02:30", "03-30 01:00"),
        ("europe/berlin", "2036-10-26 02:30", "10-26 00:30"),
        ("Europe/Berlin", "2036-10-26 12:00", "10-26 11:00"),
        ("CET", "2036-07-01 12:00", "07-01 10:00"),
        ("Australia/Lord_Howe", "2036-10-05 02:15", "10-04 15:30"),
    ] {
        let set = format!(
            "delete from t; select postrider.set_timer('k', 't', 'at', time_zone => '{zone}');
             insert into t values (1, '{local}');
             select postrider.set_schedule('k', 'a', '0 0 * * *', time_zone => '{zone}')"
        );
        fixture.sql(&set).await;
        assert_eq!(fixture.texts(due).await, [expected], "{local} in {zone}");
        postrider::Periodic::new("p", "k", "@daily").unwrap().time_zone(zone).unwrap();
    }
}

#[tokio::test]
async fn another_zone_moves_waiting_jobs_and_repeats_none() {
    let fixture = with_kind("create table public.t (id int primary key, at timestamp)").await;
    let set = |zone: &str| {
        format!("select postrider.set_timer('k', 't', 'at', '1 day', time_zone => '{zone}')")
    };
    let rows = "insert into t values (1, now() at time zone 'UTC' + interval '23 hours'),
        (2, '2090-01-02 20:00')";
    fixture.sql(&format!("{}; {rows}; {RUN}", set("UTC"))).await;

    assert_tracks(&fixture, &[(&set("America/Denver"), &["t:2  2090-01-02"])]).await;
}

#[tokio::test]
async fn a_column_that_is_converted_in_another_zone_repeats_no_run() {
    let fixture = with_kind("create table public.t (id int primary key, at timestamp)").await;
    let set = "select postrider.set_timer('k', 't', 'at', '1 day')";
    let rows = "insert into t values (1, now() at time zone 'UTC' + interval '23 hours'),
        (2, '2090-01-02 20:00')";
    fixture.sql(&format!("{set}; {rows}; {RUN}")).await;

    let convert = "alter table t alter at type timestamptz using at at time zone 'America/Denver'";
    assert_tracks(&fixture, &[(&format!("{convert}; {set}"), &["t:2  2090-01-02"])]).await;
}

#[tokio::test]
async fn another_key_or_time_column_repeats_no_run_and_leaves_each_row_one_job() {
    let table = "create table public.t (id int, org int, at timestamp, primary key (org, id))";
    let set = "select postrider.set_timer('k', 't', 'at', '2 days', key => 't')";
    let rows = "insert into t values (1, 2, now() + '30 hours'), (3, 4, '2090-01-03 10:00')";

    for change in [
        "alter table t drop constraint t_pkey, add primary key (id)",
        "alter table t drop constraint t_pkey, add primary key (id, org)",
        "alter table t drop org, drop id, add org serial, add id serial, add primary key (org, id)",
        "alter table t alter at type date",
        "alter table t add copy timestamp; update t set copy = at;
         alter table t drop at, add at timestamp; update t set at = copy",
    ] {
        let fixture = with_kind(&format!("{table}; {set}; {rows}; {RUN}")).await;
        fixture.sql(change).await;
        fixture.admin().await.rewatch("t", None).await.unwrap();
        assert_eq!(fixture.texts(WAITING).await, ["t  2090-01-01"], "after {change}");
    }
}

#[tokio::test]
async fn a_longer_delay_makes_a_timer_remember_longer() {
    let fixture = timed().await;
    let later = "select postrider.set_timer('k', 't', 'at', after => '40 days')";
    fixture.sql(&format!("{SOON}; {RUN}; {later}")).await;

    let kept = "select count(*) from postrider.unique_key where kept_until > now() + '70 days'";
    assert_eq!(fixture.count(kept).await, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn in_any_life_of_a_table_each_time_gets_one_run_or_is_reported() {
    for seed in seeds_by_tier(2) {
        let set = SET.replace("1 day", "5 hours");
        let fixture = with_kind(&format!("{TABLE}; {set}; {}", include_str!("life.sql"))).await;

        fixture.sql(&format!("call public.live({seed} / 1000.0, 150)")).await;

        let runs = fixture.count("select count(*) from ran").await;
        assert!(runs > 5, "the life with seed {seed} had only {runs} runs");
    }
}
