//! The doctor compares rows with jobs, and `rewatch` mends what it finds.

use postrider::admin::{self, Finding, Level, Limits};
use postrider::{Schema, migrate};

use super::once::RUN;
use super::{SET, TABLE, WAITING, timed, with_kind};
use crate::fixture::Fixture;

const HEALTHY: &str = "1 timer follows every row of its table";

fn unseen(writes: &str) -> String {
    format!("set session_replication_role = replica; {writes}; reset session_replication_role")
}

async fn finding(fixture: &Fixture) -> Finding {
    let report = admin::examine(&fixture.database(), &Schema::default(), Limits::default()).await;
    report.unwrap().findings.into_iter().find(|finding| finding.check == "timers").unwrap()
}

#[tokio::test]
async fn a_date_at_the_end_of_the_calendar_hides_no_missed_row() {
    let table = "create table public.t (id int primary key, at date)";
    let fixture = with_kind(&format!("{table}; select postrider.set_timer('k', 't', 'at')")).await;
    fixture.sql(&unseen("insert into t values (1, '5874897-01-01'), (2, '2090-01-01')")).await;

    assert!(finding(&fixture).await.found.ends_with("1 row has no job, such as t:2"));
}

#[tokio::test]
async fn what_has_changed_behind_the_triggers_is_reported_and_mended() {
    let fixture = timed().await;
    let rows = "insert into t select n, '2090-01-02Z' from generate_series(1, 4) n;
        insert into t values (5, now() + interval '1 hour')";
    fixture.sql(&format!("{rows}; {RUN}")).await;
    assert_eq!(fixture.found_by("timers").await, [HEALTHY]);

    let writes =
        "update t set at = '2090-02-02Z' where id = 1; update t set at = null where id = 2;
        update t set clinic = 'b' where id in (3, 5); delete from t where id = 4;
        insert into t values (6, '2090-03-02Z'), (7, clock_timestamp()), (8, '2020-01-01Z')";
    fixture.sql(&unseen(writes)).await;

    let Finding { level, found, advice, .. } = finding(&fixture).await;
    let expected = "timer of k on t has missed changes: 2 rows have no job, 3 jobs do not fit \
        their rows, 1 job has no row, such as t:1, t:2, t:3, t:4, t:6";
    assert_eq!((level, found.as_str()), (Level::Problem, expected));
    let advice = advice.unwrap();
    assert!(advice.starts_with("1 job is overdue") && advice.ends_with("rewatch 't'"), "{advice}");

    fixture.admin().await.rewatch("t", None).await.unwrap();
    let waiting = ["t:1 a 2090-02-01", "t:3 b 2090-01-01", "t:6 a 2090-03-01", "t:7 a now"];
    assert_eq!(fixture.texts(WAITING).await, waiting);
    assert_eq!(fixture.found_by("timers").await, [HEALTHY]);
}

#[tokio::test]
async fn partitions_that_come_and_go_with_their_rows_are_reported() {
    let fixture = with_kind(&format!(
        "{TABLE} partition by range (id);
         create table public.early partition of public.t for values from (0) to (10);
         create table public.late (like public.t including all);
         insert into t values (1, '2090-01-02Z'); insert into late values (11, '2090-02-02Z');
         {SET};
         drop table early; alter table t attach partition late for values from (10) to (20)"
    ))
    .await;

    let found = finding(&fixture).await.found;
    assert!(found.ends_with("1 row has no job, 1 job has no row, such as t:1, t:11"), "{found}");
    fixture.admin().await.rewatch("t", None).await.unwrap();
    assert_eq!(fixture.texts(WAITING).await, ["t:11 a 2090-02-01"]);
}

#[tokio::test]
#[ignore = "long tier: takes long"]
async fn a_large_table_is_sampled_and_the_doctor_says_so() {
    let fixture = timed().await;
    fixture.sql(&unseen("insert into t select generate_series(1, 60000); analyze t")).await;

    let Finding { level, found, numbers, .. } = finding(&fixture).await;
    assert!(level == Level::Ok && found.starts_with("a sample of "), "{found}");
    assert!((10_000..=30_000).contains(&numbers["compared_rows"].as_i64().unwrap()), "{found}");

    fixture.sql("alter table t alter at type timestamp").await;
    assert!(finding(&fixture).await.found.contains("since their columns were altered"));

    fixture.sql(&unseen("insert into t values (60001, '2090-01-02')")).await;
    assert!(finding(&fixture).await.found.contains("1 row has no job in a sample of"));
}

#[tokio::test]
async fn the_usual_migrations_run_and_the_jobs_keep_up() {
    let fixture = timed().await;
    let admin = fixture.admin().await;
    fixture.sql("insert into t values (1, '2090-01-02Z')").await;

    // A session that has planned the trigger function before a change, and one that has not.
    for (round, change) in [
        "alter at type timestamp using at at time zone 'UTC'",
        "alter clinic type varchar(20)",
        "alter id type bigint",
        "alter at type timestamptz using at at time zone 'UTC'",
        "drop constraint t_pkey, alter id type numeric, add primary key (id)",
        "drop note, add note int",
    ]
    .into_iter()
    .enumerate()
    {
        fixture.sql(&format!("alter table t {change}")).await;
        let fresh = fixture.db.client().await;
        let sessions =
            if round % 2 == 0 { [&fresh, &fixture.client] } else { [&fixture.client, &fresh] };

        for (day, session) in (11 + 2 * round..).zip(sessions) {
            let write = format!("update public.t set at = '2090-01-{day} 12:00Z'");
            session.batch_execute(&write).await.unwrap();
            assert_eq!(fixture.texts(WAITING).await, [format!("t:1 a 2090-01-{}", day - 1)]);
            let arguments = fixture.texts("select arguments::text from postrider.job").await;
            assert_eq!(arguments, [r#"{"id": 1}"#], "after {change}");
        }
        assert_eq!(fixture.found_by("timers").await, [HEALTHY], "after {change}");
    }

    // Tools edit a generated column by dropping it and adding it again.
    fixture.sql("alter table t drop at; update t set clinic = 'b'").await;
    assert_eq!(fixture.texts(WAITING).await, ["t:1 a 2090-01-21"]);
    assert!(finding(&fixture).await.found.ends_with("is gone or unusable: at"));

    let generated =
        "alter table t add at date generated always as ('2090-02-02'::date + note) stored;
        insert into t (id, note) values (2, 1)";
    fixture.sql(generated).await;
    assert_eq!(fixture.texts(WAITING).await, ["t:1 a 2090-01-21", "t:2 a 2090-02-02"]);
    assert!(finding(&fixture).await.found.ends_with("1 job does not fit its row, such as t:1"));

    admin.rewatch("t", None).await.unwrap();
    assert_eq!(fixture.texts(WAITING).await, ["t:2 a 2090-02-02"]);
}

#[tokio::test]
async fn an_upgrade_frees_the_columns_that_older_triggers_name() {
    let fixture = timed().await;
    let released = r#"delete from postrider.watch_layout;
        create or replace trigger "0_postrider_watch_1_update" after update on t for each row
          when (record_image_ne(row(old.id, old.at, old.clinic), row(new.id, new.at, new.clinic)))
          execute function postrider.watch_1();
        update postrider.function_set set revision = 1"#;
    fixture.sql(released).await;
    let retype = "alter table t alter at type timestamp";
    assert!(fixture.client.batch_execute(retype).await.is_err());

    migrate::apply(&mut fixture.db.client().await, &Schema::default()).await.unwrap();
    fixture.sql(&format!("{retype}; insert into t values (1, '2090-01-02')")).await;
    assert_eq!(fixture.texts(WAITING).await, ["t:1 a 2090-01-01"]);
}
