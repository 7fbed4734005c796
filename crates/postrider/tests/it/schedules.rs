//! The schedules that applications set in their transactions.

use std::time::Duration;

use futures_util::StreamExt as _;
use postrider::admin::{Limits, ScheduleFilter};
use postrider::{CatchUp, ErrorKind, NewSchedule, Periodic, Recorder, ScheduleSet, Schema};
use proptest::prelude::*;
use proptest::strategy::ValueTree as _;
use proptest::test_runner::TestRunner;
use tokio_postgres::{AsyncMessage, NoTls};

use crate::fixture::Fixture;
use crate::warnings::logged;

const YEAR: Duration = Duration::from_secs(366 * 86_400);
const JOBS: &str = "select count(*) from postrider.job";

/// Lets the schedules have been set just before the third last of their yearly ticks.
const OVERDUE: &str = "update postrider.schedule set next_tick_at = null, due_at = now(),
    counts_from = date_trunc('year', now(), 'UTC') - interval '2 years 1 day',
    revision = revision + 1";

fn yearly(key: &str) -> NewSchedule {
    NewSchedule::new("digest", key, "@yearly").unwrap().tenant("acme")
}

#[tokio::test(flavor = "multi_thread")]
async fn a_schedule_commits_with_its_transaction_and_ticks_for_its_tenant() {
    let mut fixture = Fixture::new().await;
    fixture.kinds(&["digest"]).await;
    let engine = fixture.engine().start().await.unwrap();
    let recorder = Recorder::default();

    let mut undone = fixture.client.transaction().await.unwrap();
    recorder.set_schedule(&mut undone, &yearly("user:0")).await.unwrap();
    undone.rollback().await.unwrap();

    let in_tokyo = yearly("user:7").time_zone("Asia/Tokyo").arguments(&[7]).unwrap();
    for (schedule, expected) in [
        (&yearly("user:7"), ScheduleSet::Created),
        (&yearly("user:7"), ScheduleSet::Unchanged),
        (&in_tokyo, ScheduleSet::Changed),
    ] {
        assert_eq!(recorder.set_schedule(&mut fixture.client, schedule).await.unwrap(), expected);
    }
    fixture.wait_count("select count(next_tick_at) from postrider.schedule", 1).await;

    engine.advance_clock(YEAR);
    fixture.wait_count(JOBS, 1).await;
    let job = "select concat_ws(' ', tenant, key, arguments,
        to_char(tick_at at time zone 'UTC', 'MM-DD HH24:MI')) from postrider.job";
    assert_eq!(fixture.texts(job).await, ["acme user:7 [7] 12-31 15:00"]);

    let client = &mut fixture.client;
    let listed = recorder.schedules(client, "acme", Some("digest"), 0).await.unwrap();
    assert_eq!(Vec::from_iter(listed.iter().map(|it| it.last_job_id)), [Some(1)]);
    assert!(recorder.schedules(client, "", None, 0).await.unwrap().is_empty());
    for (tenant, existed) in [("", false), ("acme", true), ("acme", false)] {
        let deleted = recorder.delete_schedule(client, "digest", "user:7", tenant).await;
        assert_eq!(deleted.unwrap(), existed);
    }

    engine.advance_clock(YEAR);
    engine.enqueue_ticks().await.unwrap();
    assert_eq!(fixture.count(JOBS).await, 1);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn engines_enqueue_each_missed_tick_once_and_pass_a_schedule_that_is_being_changed() {
    let mut fixture = Fixture::new().await;
    fixture.kinds(&["digest"]).await;
    let many = "select postrider.set_schedule('digest', 'all:' || n, '@yearly', catch_up => 'all')
        from generate_series(1, 500) n";
    fixture.sql(many).await;
    for (key, catch_up) in [("once", CatchUp::Once), ("skip", CatchUp::Skip)] {
        let schedule = yearly(key).catch_up(catch_up);
        Recorder::default().set_schedule(&mut fixture.client, &schedule).await.unwrap();
    }
    fixture.sql(OVERDUE).await;

    let changing = fixture.db.client().await;
    let change = "begin; select postrider.set_schedule('digest', 'all:1', '@yearly', '\"new\"')";
    changing.batch_execute(change).await.unwrap();
    let (one, other) = tokio::join!(fixture.engine().start(), fixture.engine().start());
    let due = "select count(*) from postrider.schedule where due_at <= now()";
    fixture.wait_count(due, 1).await;
    changing.batch_execute("commit").await.unwrap();
    fixture.wait_count(due, 0).await;

    let by_key = "select concat_ws(' ', split_part(key, ':', 1), arguments, count(*),
        count(distinct (key, tick_at))) from postrider.job
        group by split_part(key, ':', 1), arguments order by count(*), split_part(key, ':', 1)";
    let expected = [r#"all "new" 1 1"#, "once {} 1 1", "all {} 1497 1497"];
    assert_eq!(fixture.texts(by_key).await, expected);
    tokio::join!(one.unwrap().shutdown(), other.unwrap().shutdown());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_schedule_follows_a_rename_and_the_doctor_names_one_whose_kind_is_deleted() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["digest"]).await;
    let admin = fixture.admin().await;
    let set = async |kind: &str| {
        fixture.texts(&format!("select postrider.set_schedule('{kind}', 'a', '@yearly')")).await
    };
    set("digest").await;
    admin.rename_subscription("digest", "summary").await.unwrap();
    assert_eq!([set("digest").await, set("summary").await].concat(), ["unchanged"; 2]);

    let engine = fixture.engine().without_maintenance().start().await.unwrap();
    fixture.sql(OVERDUE).await;
    fixture.wait_count(JOBS, 1).await;
    admin.delete_subscription("summary").await.unwrap();
    fixture.sql(OVERDUE).await;
    fixture.wait_count("select count(problem) from postrider.schedule", 1).await;
    engine.shutdown().await;

    let database = fixture.database();
    let schema = Schema::default();
    let report = postrider::admin::examine(&database, &schema, Limits::default()).await.unwrap();
    assert!(format!("{report:?}").contains("schedule 1 enqueues no jobs"), "{report:?}");

    admin.delete_schedule(1).await.unwrap();
    assert!(admin.schedules(&ScheduleFilter::default()).await.unwrap().items.is_empty());
    assert_eq!(admin.delete_schedule(1).await.unwrap_err().kind(), ErrorKind::NotFound);
}

#[tokio::test]
async fn a_wrong_schedule_is_refused_and_names_its_field() {
    let mut fixture = Fixture::new().await;
    fixture.kinds(&["digest"]).await;
    let at = |cron| NewSchedule::new("digest", "a", cron).unwrap();

    for (schedule, field) in [
        (at("* * * * * *"), "cron"),
        (at("60 * * * *"), "cron"),
        (at("0 0 31 4,6 *"), "cron"),
        (at("@reboot"), "cron"),
        (at("@daily").time_zone("Mars/Olympus"), "time_zone"),
        (at("@daily").time_zone("UTC+3"), "time_zone"),
        (at("@daily").time_zone("Etc/GMT+15"), "time_zone"),
        (yearly(""), "key"),
        (NewSchedule::new("digets", "a", "@daily").unwrap(), "kind"),
    ] {
        let set = Recorder::default().set_schedule(&mut fixture.client, &schedule).await;
        assert_eq!(set.unwrap_err().field(), Some(field), "{schedule:?}");
    }
    assert_eq!(fixture.count("select count(*) from postrider.schedule").await, 0);
}

#[tokio::test]
async fn an_engine_finds_a_tick_for_every_expression_that_sql_accepts() {
    let field = |value: &str, special: &str| {
        let item = format!("(\\*|{value}(-{value})?)(/([0-9]|[1-6][0-9]))?");
        format!("(\\*|\\*|{item}|{item},{item}|{special})")
    };
    let weekday = "([0-8]|SUN|mon|Fri|SAT)";
    let pattern = [
        field("([0-9]|[0-6]0|59)", "0"),
        field("([0-9]|2[34])", "0"),
        field("([0-9]|29|3[0-2])", "L|l|\\?"),
        field("([0-4]|1[23]|JAN|feb|DEC)", "2"),
        field(weekday, &format!("\\?|{weekday}(#[0-6]|L)|\\+{weekday}(-{weekday}|#2)?")),
    ]
    .join(" ");
    let expressions = proptest::string::string_regex(&pattern).unwrap().boxed();
    let mut runner = TestRunner::deterministic();
    let cases = postrider_testkit::by_tier(3_000, 100_000);
    let mut generate = || expressions.new_tree(&mut runner).unwrap().current();
    let generated = Vec::from_iter((0..cases).map(|_| generate()));

    let fixture = Fixture::new().await;
    let admin = fixture.admin().await;
    let accept = "select c from unnest($1::text[]) c where postrider.cron_problem(c) is null";
    let accepted = fixture.client.query(accept, &[&generated]).await.unwrap();
    assert!(accepted.len() > cases / 10, "only {} are accepted", accepted.len());

    let mut refused = Vec::new();
    for cron in accepted.iter().map(|row| row.get::<_, &str>(0)) {
        let checked = async { admin.check_periodic(&Periodic::new("p", "k", cron)?).await };
        refused.extend(checked.await.err().map(|error| error.to_string()));
    }
    assert_eq!(refused[..refused.len().min(20)], [""; 0]);
}

#[tokio::test]
async fn a_schedule_that_restricts_both_days_warns_until_it_requires_both() {
    let fixture = Fixture::new().await;
    fixture.kinds(&["digest"]).await;
    let (client, mut connection) = tokio_postgres::connect(&fixture.db.url(), NoTls).await.unwrap();
    let notices = futures_util::stream::poll_fn(move |context| connection.poll_message(context));
    let notices = tokio::spawn(notices.collect::<Vec<_>>());

    for cron in ["0 0 13 * FRI", "0 0 13 * FRI", "0 0 13 * +FRI", "0 0 ? * FRI", "@daily"] {
        let set = "select postrider.set_schedule('digest', 'k', $1)";
        client.execute(set, &[&cron]).await.unwrap();
    }
    drop(client);

    let notices = notices.await.unwrap();
    let [Ok(AsyncMessage::Notice(warning))] = &notices[..] else { panic!("{notices:?}") };
    assert!(warning.hint().unwrap().contains("+FRI"), "{warning:?}");
}

#[tokio::test]
async fn ticks_beyond_the_limit_of_catching_up_are_reported() {
    let mut fixture = Fixture::new().await;
    fixture.kinds(&["digest"]).await;
    let periodic = Periodic::new("yearly", "digest", "@yearly").unwrap();
    let engine = fixture.engine().periodic(periodic.catch_up(CatchUp::All, 100));
    engine.declare_only().await.unwrap();
    let schedule = yearly("k").catch_up(CatchUp::All);
    Recorder::default().set_schedule(&mut fixture.client, &schedule).await.unwrap();

    // Without a relay, it fires only when it is asked to.
    let engine = fixture.engine().without_relay().start().await.unwrap();
    for (years_ago, expected) in [(99, 0), (100, 2)] {
        let first = format!("date_trunc('year', now(), 'UTC') - interval '{years_ago} years'");
        let overdue = format!(
            "set timezone = 'UTC'; delete from postrider.periodic_tick;
             update postrider.periodic set next_due_at = {first};
             update postrider.schedule set due_at = {first}, next_tick_at = {first}"
        );
        fixture.sql(&overdue).await;
        let lines = logged("get no job", async { engine.enqueue_ticks().await.unwrap() }).await;
        assert_eq!(lines.len(), expected, "{lines:?}");
    }
    engine.shutdown().await;
}
