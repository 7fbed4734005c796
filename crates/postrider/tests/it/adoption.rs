//! An adopted outbox table loses and reorders no row, and fails no writer.

mod health;
mod ids;
mod layouts;
mod parts;

use postrider::admin::{self, AdoptionOutcome, AdoptionState, ConcernKind, Level, Limits, Outbox};
use postrider::{ErrorKind, Schema, migrate};

use crate::fixture::Fixture;

const PAYLOADS: &str = "select data::text from postrider.event order by seq";
const BEGIN: &str = "select postrider.adopt_begin('outbox', '{}')";
const STEP: &str = "select postrider.adopt_step(1, false)";

async fn outbox() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let table = "create table public.outbox (
        payload text, type text default 'a.b', key text default 'k',
        id uuid primary key default gen_random_uuid(), seq int generated always as identity,
        created_at timestamptz default now(), sent_at timestamptz)";
    fixture.sql(table).await;
    fixture
}

async fn concern(admin: &admin::Admin) -> Option<String> {
    let mut concerns = admin.attention().await.unwrap().items.into_iter();
    concerns.find(|one| one.kind == ConcernKind::StalledAdoption).map(|one| one.found)
}

async fn assert_doctor(fixture: &Fixture, level: Level, words: &str) {
    let report = admin::examine(&fixture.database(), &Schema::default(), Limits::default()).await;
    let finding = report.unwrap().findings.into_iter().find(|f| f.check == "adoptions").unwrap();
    assert!(finding.level == level && finding.found.contains(words), "{finding:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_interrupted_takeover_keeps_the_order_ids_and_times_of_old_and_new_rows() {
    let fixture = outbox().await;
    let old = "insert into outbox (payload, sent_at) values (0, now());
        insert into outbox (payload, id, created_at)
          values (1, postrider.event_id('2020-01-01'), '2020-01-01');
        insert into outbox select generate_series(2, 1010);
        update outbox set key = 'moved' where payload = '1'";
    fixture.sql(old).await;
    // Each step is lost once, and then followed by a new row.
    for (step, next) in [BEGIN, STEP, STEP].into_iter().zip(1011..) {
        if step == STEP {
            fixture.sql(&format!("begin; {step}; rollback")).await;
        }
        fixture.sql(step).await;
        fixture.sql(&format!("insert into outbox values ({next})")).await;
    }
    assert_doctor(&fixture, Level::Problem, "unfinished takeover").await;
    let admin = fixture.admin().await;
    assert_eq!(concern(&admin).await, None);
    fixture.sql("update postrider.adoption set continued_at = now() - interval '1 hour'").await;
    assert!(concern(&admin).await.unwrap().contains("until the takeover is resumed"));
    assert_eq!(admin.finish_adoption("outbox").await.unwrap(), AdoptionOutcome::NotForwarding);
    // The old relay goes on, and one writer's snapshot is from the middle of the takeover.
    fixture.sql("update outbox set sent_at = now()").await;
    fixture.sql("begin isolation level repeatable read; select 1").await;
    let adoption = admin.resume_adoption("outbox").await.unwrap();
    assert_eq!((adoption.state, adoption.taken_over), (AdoptionState::Forwarding, 1010));
    fixture.sql("insert into outbox values (1014); commit").await;
    fixture.sql("begin; insert into outbox values (-1); rollback").await;
    let expected: Vec<String> = (1..=1014).map(|n| n.to_string()).collect();
    assert_eq!(fixture.texts(PAYLOADS).await, expected);
    let same = "select count(*) from outbox o join postrider.event e using (id)
        join postrider.owed w on w.seq = e.seq where e.occurred_at = o.created_at";
    assert_eq!(fixture.count(same).await, 1014);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_open_insert_delays_the_takeover_but_no_other_writer() {
    let fixture = outbox().await;
    let admin = fixture.admin().await;
    let writer = fixture.db.client().await;
    let table = Outbox::new("outbox");
    let backs_off = "select count(*) from pg_stat_activity
        where datname = current_database() and wait_event = 'PgSleep'";
    // First while the trigger is created, then while it switches to forwarding.
    for (before, first) in [("", 1), (BEGIN, 3)] {
        fixture.sql(before).await;
        writer.batch_execute(&format!("begin; insert into outbox values ({first})")).await.unwrap();
        let take_over = async {
            match before {
                BEGIN => admin.resume_adoption("outbox").await,
                _ => admin.adopt(&table).await,
            }
        };
        let (adoption, ()) = tokio::join!(take_over, async {
            fixture.wait_count(backs_off, 1).await;
            fixture.sql(&format!("insert into outbox values ({first} + 1)")).await;
            writer.batch_execute("commit").await.unwrap();
        });
        assert_eq!(adoption.unwrap().waiting, 0);
        assert_eq!(admin.undo_adoption("outbox", false).await.unwrap(), AdoptionOutcome::Done);
    }
    assert_eq!(fixture.texts(PAYLOADS).await, ["1", "2", "3", "4"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_row_is_set_aside_and_holds_its_ordered_key() {
    let fixture = outbox().await;
    let admin = fixture.admin().await;
    fixture.subscription("ledger", &["a.b"]).await;
    admin.adopt(&Outbox::new("outbox")).await.unwrap();
    let rows = "update postrider.subscription
          set lane_by = 'key', lane_running_max = 1, lane_on_failure = 'park';
        insert into outbox values ('2', 'a.new', 'k'), ('3', 'a.b', 'k'), ('1', 'a.b', E'x\\n'),
          (repeat('x', 300000), 'a.b', 'large'), ('4', 'a.b', 'large'), ('0', null, null),
          ('0', 'postrider.alert', 'reserved');
        with old as (delete from outbox where payload = '1' returning id)
        insert into outbox select '0', 'a.b', 'taken', id from old";
    fixture.sql(rows).await;
    assert_doctor(&fixture, Level::Problem, "5 set aside, 2 waiting").await;
    assert_eq!(concern(&admin).await.unwrap(), "outbox public.outbox: 5 rows are set aside");
    let rows = admin.set_aside_rows("outbox").await.unwrap();
    let problems = ["not declared", "limit", "type: is empty", "reserved", "different content"];
    for (row, problem) in rows.iter().zip(problems) {
        assert!(row.problem.contains(problem), "{}", row.problem);
    }
    assert_eq!(admin.undo_adoption("outbox", false).await.unwrap(), AdoptionOutcome::HasRows);
    fixture.declare(&["a.new"]).await;
    assert_eq!(admin.resume_adoption("outbox").await.unwrap().set_aside, 5);
    assert_eq!(fixture.texts(PAYLOADS).await, ["1", "2", "3"]);
    let ids: Vec<i64> = rows.iter().map(|row| row.id).collect();
    for (ids, outcome) in [(&ids[..], AdoptionOutcome::NoRow), (&ids[1..], AdoptionOutcome::Done)] {
        assert_eq!(admin.discard_set_aside_rows("outbox", ids).await.unwrap(), outcome);
    }
    assert_eq!(admin.resume_adoption("outbox").await.unwrap().set_aside, 0);
    assert_eq!(concern(&admin).await, None);
    // A writer that also calls `record` with the row's id creates no second event.
    fixture
        .sql("select postrider.record(type, key, '4', id => id) from outbox where seq = 5")
        .await;
    assert_eq!(fixture.texts(PAYLOADS).await, ["1", "2", "3", "4"]);
    assert_doctor(&fixture, Level::Warning, "receives a.new").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_writer_needs_no_privileges_and_finishing_deletes_only_forwarded_rows() {
    let fixture = outbox().await;
    let admin = fixture.admin().await;
    let role = format!("writer_{}", fixture.db.name());
    let mut table = Outbox::new("outbox");
    table.only = Some("type=a.*".to_owned());
    fixture.sql(&format!("create role {role}; grant insert on outbox to {role}")).await;
    admin.adopt(&table).await.unwrap();
    assert_eq!(admin.finish_adoption("outbox").await.unwrap(), AdoptionOutcome::Done);
    let insert = "insert into outbox values (1, 'a.b'), (0, 'other')";
    fixture.sql(&format!("begin; set local role {role}; {insert}; commit")).await;
    fixture.sql(&format!("drop owned by {role}; drop role {role}")).await;
    // An ORM that deletes its own row expects to find it.
    fixture.sql("begin; insert into outbox values (2)").await;
    let delete = "delete from outbox where payload = '2' returning payload";
    assert_eq!(fixture.texts(delete).await, ["2"]);
    fixture.sql("commit; drop function postrider.adoption_1 cascade").await;
    fixture.sql("insert into outbox values (3); select postrider.adopt_renew()").await;
    assert_eq!(fixture.count("select count(*) from pg_proc where proname = 'adoption_1'").await, 0);
    assert_doctor(&fixture, Level::Problem, "a trigger is missing on public.outbox").await;
    assert!(concern(&admin).await.unwrap().contains("missing or disabled"));
    assert_eq!(admin.adopt(&table).await.unwrap().state, AdoptionState::Finished);
    assert_eq!(admin.undo_adoption("outbox", false).await.unwrap(), AdoptionOutcome::Done);
    fixture.sql("insert into outbox values (4)").await;
    assert_eq!(fixture.texts("select payload from outbox order by 1").await, ["0", "3", "4"]);
    assert_eq!(fixture.texts(PAYLOADS).await, ["1", "2", "3"]);
    assert_eq!(fixture.count("select count(*) from pg_proc where proname ~ 'adoption_1'").await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn changing_the_table_or_renaming_the_schema_loses_no_row() {
    let mut fixture = outbox().await;
    let admin = fixture.admin().await;
    admin.adopt(&Outbox::new("outbox")).await.unwrap();
    let changes = "insert into outbox values ('1');
        alter table outbox alter payload type jsonb using payload::jsonb;
        insert into outbox values ('2');
        alter table outbox drop seq; alter table outbox rename to box; insert into box values ('3');
        alter table box rename payload to doc; insert into box values ('4')";
    fixture.sql(changes).await;
    assert!(admin.set_aside_rows("box").await.unwrap()[0].problem.contains("renamed"));
    let mut table = Outbox::new("box");
    assert_eq!(admin.adopt(&table).await.unwrap_err().field(), Some("payload"));
    table.payload = Some("doc".to_owned());
    fixture.sql(r#"select postrider.adopt_begin('box', '{"payload": "doc"}')"#).await;
    fixture.sql("insert into box values ('5')").await;
    admin.adopt(&table).await.unwrap();
    assert_eq!(fixture.texts(PAYLOADS).await, ["1", "2", "3", "4", "5"]);
    for unsent in ["typo is null".to_owned(), "true and ".repeat(500) + "true"] {
        table.unsent = Some(unsent);
        assert_eq!(admin.adopt(&table).await.unwrap_err().field(), Some("unsent"));
    }
    assert_eq!(admin.adoption("outbox").await.unwrap_err().kind(), ErrorKind::NotFound);

    fixture.sql("alter schema postrider rename to bus").await;
    let schema = Schema::new("bus").unwrap();
    migrate::apply(&mut fixture.client, &schema).await.unwrap();
    fixture.sql("insert into box values ('6'); drop table box").await;
    assert_eq!(fixture.count("select count(*) from bus.event").await, 6);
    let admin = admin::Admin::connect(&fixture.database(), &schema).await.unwrap();
    let gone = admin.adoptions().await.unwrap().remove(0);
    assert_eq!(gone.state, AdoptionState::Gone);
    assert_eq!(admin.undo_adoption(&gone.table, false).await.unwrap(), AdoptionOutcome::Done);
}

#[tokio::test]
async fn a_trigger_that_fires_always_still_does_after_each_phase() {
    let fixture = outbox().await;
    fixture.sql(BEGIN).await;
    let name = fixture.texts("select postrider.adopt_trigger(1)").await.remove(0);
    fixture.sql(&format!("alter table outbox enable always trigger {name}")).await;

    let firing = format!("select tgenabled::text from pg_trigger where tgname = '{name}'");
    for phase in [BEGIN, STEP, STEP, BEGIN] {
        fixture.sql(phase).await;
        assert_eq!(fixture.texts(&firing).await, ["A"], "{phase}");
    }
}
