//! Timers: the job of a row tracks each write to it, and each change to its table.

mod compared;
mod declared;
mod once;

use postrider::Kind;
use serde_json::Value;

use crate::fixture::Fixture;

const TABLE: &str = "create table public.t (
    id int primary key, at timestamptz, clinic text not null default 'a', note text)";
const SET: &str = "select postrider.set_timer('k', 'public.t', 'at', before => '1 day',
    tenant => '{clinic}')";
/// Each waiting job as its key, its tenant and the day on which it is due.
const WAITING: &str = "select concat_ws(' ', key, tenant, case when due_at <= now() then 'now'
        else to_char(due_at at time zone 'UTC', 'YYYY-MM-DD') end)
    from postrider.job where state = 'pending' order by key, id";
const START: &str = "update postrider.job
    set state = 'running', attempt = 1, started_at = now(), lease_token = 7";

async fn with_kind(sql: &str) -> Fixture {
    let fixture = Fixture::new().await;
    fixture.admin().await.declare_kind(Kind::<Value>::named("k").unwrap()).await.unwrap();
    fixture.sql(sql).await;
    fixture
}

async fn timed() -> Fixture {
    with_kind(&format!("{TABLE}; {SET}")).await
}

/// Runs each statement, and compares the waiting jobs after it.
async fn assert_tracks(fixture: &Fixture, steps: &[(&str, &[&str])]) {
    for (statement, waiting) in steps {
        fixture.sql(statement).await;
        assert_eq!(fixture.texts(WAITING).await, *waiting, "after {statement}");
    }
}

#[tokio::test]
async fn a_write_sets_moves_or_cancels_the_job_of_its_row() {
    let fixture = timed().await;
    let steps: [(&str, &[&str]); 13] = [
        ("insert into t values (1, '2090-01-02Z'), (2, null)", &["t:1 a 2090-01-01"]),
        ("update t set at = '2090-02-02Z' where id = 1", &["t:1 a 2090-02-01"]),
        ("begin; delete from t; rollback", &["t:1 a 2090-02-01"]),
        ("update t set clinic = 'b'", &["t:1 b 2090-02-01"]),
        ("update t set id = 3 where id = 1", &["t:3 b 2090-02-01"]),
        ("update t set at = '2001-01-01Z' where id = 2", &["t:2 b now", "t:3 b 2090-02-01"]),
        ("update t set id = -id; update t set id = 5 + id", &["t:2 b 2090-02-01", "t:3 b now"]),
        ("update t set at = null where id = 3", &["t:2 b 2090-02-01"]),
        ("update t set at = 'infinity'", &[]),
        ("update t set at = '-infinity' where id = 2", &["t:2 b now"]),
        ("delete from t", &[]),
        ("insert into t values (1, '2090-01-02Z'), (2, '9999-12-31Z')", &["t:1 a 2090-01-01"]),
        ("select postrider.enqueue('k', key => 'own'); truncate t", &["own  now"]),
    ];
    assert_tracks(&fixture, &steps).await;

    // The first job has tracked its time, and only the new tenant has replaced it.
    let first = "select concat_ws(' ', arguments, headers ->> 'postrider-timer', ended_because,
        last_error) from postrider.job_history where id = 1";
    let expected = r#"{"id": 1} 2090-02-02T00:00:00+00:00 replaced its row has changed"#;
    assert_eq!(fixture.texts(first).await, [expected]);

    let deleted = "select distinct ended_because::text from postrider.job_history
        where last_error = 'its row was deleted'";
    assert_eq!(fixture.texts(deleted).await, ["obsolete"]);
}

#[tokio::test]
async fn any_sequence_of_writes_leaves_each_row_with_one_job_for_its_time() {
    // The second trigger changes the next row too, perhaps before the timer's has seen its change.
    let fixture = with_kind(&format!(
        "{TABLE}; {SET};
         create function public.adjust() returns trigger language plpgsql as $$ begin
           update public.t set note = null, at = case when id % 2 = 0 then at + interval '1 day' end
           where id in (new.id, new.id + 1);
           return null;
         end $$;
         create trigger adjust after insert or update on public.t for each row
           when (new.note = 'adjust') execute function public.adjust()"
    ))
    .await;

    let writes = "do $$
      declare
        n int;
        time timestamptz;
        said text;
      begin
        perform setseed(0.25);
        for round in 1..400 loop
          n := floor(random() * 6);
          time := case when random() < 0.8
            then '2090-01-01Z'::timestamptz + round * interval '1 h' end;
          said := case when random() < 0.2 then 'adjust' end;
          case floor(random() * 6)
            when 0, 1 then
              insert into public.t select n, time, 'a', said
              where not exists (select from public.t where id = n);
            when 2 then update public.t set at = time, note = said where id between n and n + 1;
            when 3 then update public.t set clinic = chr(97 + round % 3) where id >= n;
            when 4 then
              update public.t set id = n, note = said
              where id = (n + 1) % 6 and not exists (select from public.t where id = n);
            else delete from public.t where id = n;
          end case;

          assert not exists (
            select from public.t r full join postrider.job j
              on (j.key, j.tenant, j.due_at) = ('t:' || r.id, r.clinic, r.at - interval '24 h')
            where (r.at is null) <> (j.id is null)), 'a wrong job in round ' || round;
          assert (select count(*) from postrider.job) = (select count(at) from public.t),
            'two jobs in round ' || round;
          commit;
        end loop;
      end $$";
    fixture.sql(writes).await;
    assert!(fixture.count("select count(*) from postrider.job_history").await > 100);
}

#[tokio::test]
async fn a_job_that_runs_is_left_alone_and_one_that_waits_for_a_retry_is_replaced() {
    let fixture = timed().await;
    let fail = "update postrider.job set state = 'pending', started_at = null, lease_token = null";
    let steps: [(&str, &[&str]); 8] = [
        ("insert into t values (1, '2001-01-01Z')", &["t:1 a now"]),
        (START, &[]),
        // The time has had its job.
        ("update t set clinic = 'b'; update t set clinic = 'a'", &[]),
        ("update t set at = null", &[]),
        ("update t set at = '2090-01-02Z'", &["t:1 a 2090-01-01"]),
        (fail, &["t:1 a now", "t:1 a 2090-01-01"]),
        ("update t set clinic = 'b'", &["t:1 a now", "t:1 b 2090-01-01"]),
        ("update t set at = '2090-02-02Z'", &["t:1 b 2090-02-01"]),
    ];
    assert_tracks(&fixture, &steps).await;

    let asked = "select count(*) from postrider.job_history where state = 'cancelled'";
    assert_eq!(fixture.count(asked).await, 3);
}

#[tokio::test]
async fn existing_rows_get_jobs_unless_their_time_has_passed_or_has_had_its_run() {
    let rows = "insert into t values (1, '2090-01-02Z'), (2, now() + interval '1 hour'),
        (3, '2001-01-01Z'), (4, null)";
    let fixture = with_kind(&format!("{TABLE}; {rows}")).await;
    let set = |more: &str| SET.replace("'1 day'", more);
    let ran = format!("{START} where key = 't:2'");

    let steps: [(&str, &[&str]); 5] = [
        (SET, &["t:1 a 2090-01-01", "t:2 a now"]),
        (&ran, &["t:1 a 2090-01-01"]),
        (&set("'2 days'"), &["t:1 a 2089-12-31"]),
        (&set("'2 days', include_past => true"), &["t:1 a 2089-12-31", "t:3 a now"]),
        (&SET.replace("{clinic}", "x{clinic}"), &["t:1 xa 2090-01-01", "t:3 xa now"]),
    ];
    assert_tracks(&fixture, &steps[..4]).await;
    assert_eq!(fixture.texts(&set("'2 days', include_past => true")).await, ["unchanged"]);
    assert_tracks(&fixture, &steps[4..]).await;

    let delete = "update postrider.job set last_error = 'failed';
        select postrider.delete_timer('k')";
    let steps: [(&str, &[&str]); 4] = [
        (delete, &[]),
        ("insert into t values (5, '2001-01-01Z'), (6, '2001-01-01Z')", &[]),
        (SET, &["t:1 a 2090-01-01"]),
        (
            "delete from t where id = 4; update t set id = id - 1 where id > 4",
            &["t:1 a 2090-01-01"],
        ),
    ];
    assert_tracks(&fixture, &steps).await;
}

#[tokio::test]
async fn looking_at_the_rows_again_disturbs_no_job_and_revives_no_past_time() {
    let fixture = timed().await;
    let history = "alter table t add earlier date default '2001-01-01';
        insert into t select n, '2090-01-02Z' from generate_series(1, 3) n;
        select postrider.cancel_job(2, 'a');
        update postrider.job set attempt = 1, due_at = '2090-06-01Z' where id = 3";
    fixture.sql(history).await;

    let jobs = "select j::text from postrider.job j order by id";
    let before = fixture.texts(jobs).await;
    fixture.admin().await.rewatch("t", None).await.unwrap();
    assert_eq!((before.len(), fixture.texts(jobs).await), (2, before));

    assert_tracks(&fixture, &[(&SET.replace("'at'", "'earlier'"), &[])]).await;
}

#[tokio::test]
async fn a_table_of_another_owner_is_followed_without_running_that_owners_code() {
    let fixture = with_kind(
        "create table public.t (id int primary key, at timestamptz);
         create function public.postpone() returns trigger language plpgsql as $$ begin
           update public.t set at = at + interval '5 days' where id = new.id;
           return null;
         end $$;
         create trigger a after insert on public.t for each row execute function public.postpone();
         alter table public.t owner to pg_database_owner;
         select postrider.set_timer('k', 'public.t', 'at')",
    )
    .await;
    let may_read = "select postrider.timer_may_read('public.t')::text";
    assert_eq!(fixture.texts(may_read).await, ["false"]);

    let steps: [(&str, &[&str]); 2] = [
        ("insert into t values (1, '2090-01-01Z')", &["t:1  2090-01-06"]),
        ("update t set id = 2", &["t:2  2090-01-06"]),
    ];
    assert_tracks(&fixture, &steps).await;
}

#[tokio::test]
async fn times_without_a_zone_are_in_the_timers_whatever_the_writers() {
    let fixture = with_kind(
        "create domain public.day as date;
         create table public.t (region text, id uuid, day public.day, at timestamp,
           primary key (region, id)) partition by list (region);
         create table public.north partition of public.t for values in ('n');
         create table public.south partition of public.t for values in ('s');
         insert into t values ('n', md5('a')::uuid, '2090-07-01', '2090-01-01 12:00');
         set timezone = 'Asia/Tokyo'; set datestyle = 'German'",
    )
    .await;
    let due = "select concat_ws(' ', left(key, 6), arguments ->> 'region',
        to_char(due_at at time zone 'UTC', 'MM-DD HH24')) from postrider.job";

    for (column, expected) in [("day", "06-30 23"), ("at", "01-01 12")] {
        let set = format!(
            "select postrider.set_timer('k', 't', '{column}', after => '1 hour',
               time_zone => 'Europe/Berlin')"
        );
        fixture.sql(&set).await;
        for region in ["s", "n"] {
            fixture.sql(&format!("update t set region = '{region}'")).await;
            let expected = format!("t:{region}:0c {region} {expected}");
            assert_eq!(fixture.texts(due).await, [expected]);
        }
    }

    fixture
        .sql("select postrider.set_timer('k', 't', 'day'); update t set day = '999999-01-01'")
        .await;
    assert_eq!(fixture.texts(due).await, [""; 0]);
}

#[tokio::test]
async fn a_timer_follows_renames_and_catches_up_after_a_repair() {
    let fixture = timed().await;
    let admin = fixture.admin().await;
    let steps: [(&str, &[&str]); 2] = [
        ("insert into t values (1, '2090-01-02Z'), (2, null)", &["t:1 a 2090-01-01"]),
        (
            "alter table t rename at to starts; alter table t rename id to n;
             alter table t rename to u; update u set starts = '2090-02-02Z' where n = 1",
            &["t:1 a 2090-02-01"],
        ),
    ];
    assert_tracks(&fixture, &steps).await;
    assert!(fixture.found_by("timers").await[0].contains("at is now starts"));

    admin.rename_subscription("k", "remind").await.unwrap();
    let missed = "set session_replication_role = replica;
        update u set starts = case n when 2 then '2090-03-02Z'::timestamptz end;
        reset session_replication_role";
    assert_tracks(&fixture, &[(missed, &["t:1 a 2090-02-01"])]).await;
    admin.rewatch("u", Some("alter table public.u alter n type bigint")).await.unwrap();
    assert_eq!(fixture.texts(WAITING).await, ["t:2 a 2090-03-01"]);
    assert_eq!(fixture.texts("select arguments::text from postrider.job").await, [r#"{"n": 2}"#]);
    assert_eq!(admin.timer("k").await.unwrap().unwrap().declared.when(), "1d before starts");

    let error = admin.rewatch("u", Some("alter table public.u drop starts")).await.unwrap_err();
    assert!(error.to_string().contains("has no column \"starts\""), "{error}");

    admin.delete_subscription("remind").await.unwrap();
    fixture.sql("insert into u values (3, now())").await;
    let problem = "timer of remind on u misses changes: the job kind remind was deleted";
    assert_eq!(fixture.found_by("timers").await, [problem]);
    assert!(admin.watches().await.unwrap().is_empty());
}

#[tokio::test]
async fn a_writer_with_an_old_snapshot_is_asked_to_repeat_rather_than_miss_a_job() {
    let fixture = Fixture::new().await;
    fixture.sql(&format!("{TABLE}; insert into t values (1, '2090-01-02Z')")).await;
    let begin = async || {
        let writer = fixture.db.client().await;
        writer.batch_execute("begin isolation level repeatable read; select 1").await.unwrap();
        writer
    };

    let before_kind = begin().await;
    fixture.admin().await.declare_kind(Kind::<Value>::named("k").unwrap()).await.unwrap();
    let before_job = begin().await;
    let before_cancel = begin().await;
    fixture.sql(SET).await;

    for (writer, at) in [(before_kind, "now()"), (before_job, "now()"), (before_cancel, "null")] {
        let error = writer.batch_execute(&format!("update t set at = {at}")).await.unwrap_err();
        assert_eq!(error.code().unwrap().code(), "40001", "{error:?}");
    }
}

#[tokio::test]
async fn an_invalid_timer_is_refused_with_its_reason() {
    let fixture = with_kind(&format!("{TABLE}; create table public.bare (at date)")).await;
    fixture.sql("create table public.late (id int primary key deferrable, at date)").await;
    let in_order = "update postrider.subscription
        set lane_by = 'key', lane_running_max = 1, lane_on_failure = 'skip' where name = 'k'";
    fixture.sql(in_order).await;

    for (arguments, reason) in [
        ("'k', 't', 'at', key => '{clinic}'", "key: k runs in order"),
        ("'kk', 't', 'at'", "kind: kk is not declared"),
        ("'k', 'bare', 'at'", "has no primary key"),
        ("'k', 'late', 'at'", "is deferrable"),
        ("'k', 't', 'att'", "column: the table public.t has no column"),
        ("'k', 't', 'note'", "column: \"note\" is of type text"),
        ("'k', 't', 'at', '1 day', '1 day'", "only one of before and after"),
        ("'k', 't', 'at', '-1 day'", "before: -1 days is out of range"),
        ("'k', 't', 'at', after => '1 month'", "after: months and years have no fixed length"),
        ("'k', 't', 'at', key => 'n:{note}'", "key: the column \"note\" may be null"),
        ("'k', 't', 'at', tenant => '{nobody}'", "tenant: the table public.t has no column"),
        ("'k', 't', 'at', time_zone => 'Mars'", "time_zone: \"Mars\" is not known"),
    ] {
        let set = format!("select postrider.set_timer({arguments})");
        let error = fixture.client.batch_execute(&set).await.unwrap_err();
        let message = error.as_db_error().unwrap().message();
        assert!(message.contains(reason), "{arguments}: {message}");
    }
    assert_eq!(fixture.count("select count(*) from postrider.watch").await, 0);
}
