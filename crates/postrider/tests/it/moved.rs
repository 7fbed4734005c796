//! A database that was moved, or loaded without its rows, is recognized and repaired.

use postrider::admin::{self, Level, Limits, Outbox, Watch};
use postrider::{ErrorKind, Job, Kind, Lanes, OnFailure, Schema, migrate};

use crate::fixture::Fixture;
use crate::support::{Seen, eager};
use crate::webhooks::Stage;
use crate::webhooks::receiver::Receiver;

/// What logical replication leaves.
const REPLICATED: &str = "select setval(seqrelid, seqstart, false) from pg_sequence";
/// What a schema-only dump or a test cleaner leaves.
const EMPTY: &str = "do $$ begin
    execute (select 'truncate ' || string_agg(oid::regclass::text, ', ') || ' restart identity'
      from pg_class where relnamespace = 'postrider'::regnamespace and relkind in ('r', 'p'));
    end $$";

/// The doctor's findings of one check.
async fn findings(fixture: &Fixture, check: &str) -> Vec<(Level, String)> {
    let report = admin::examine(&fixture.database(), &Schema::default(), Limits::default()).await;
    let findings = report.unwrap().findings.into_iter();
    findings.filter(|one| one.check == check).map(|one| (one.level, one.found)).collect()
}

/// Migrates, and returns what that reported.
async fn repair(fixture: &mut Fixture) -> Vec<String> {
    let schema = Schema::default();
    let mut lines = Vec::new();
    let report = |line: &str| lines.push(line.to_owned());
    migrate::apply_telling(&mut fixture.client, &schema, migrate::PATIENCE, report).await.unwrap();
    lines
}

#[tokio::test(flavor = "multi_thread")]
async fn sequences_that_are_behind_stop_an_engine_until_migrate_has_advanced_them() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let seen = Seen::default();
    let subscription = || eager("s", &["a.b"], 1);
    let engine =
        fixture.whole_engine().subscribe(subscription(), seen.handler()).start().await.unwrap();
    fixture.record_many("a.b", "x", 3).await;
    seen.wait_for(3).await;
    engine.shutdown().await;
    assert_eq!(repair(&mut fixture).await, [""; 0]);

    fixture.sql(REPLICATED).await;
    let refused = fixture.whole_engine().start().await.err().unwrap();
    assert_eq!(refused.kind(), ErrorKind::Schema);
    let found = "sequences are behind their tables, as after a move: \
                 event_seq, job_id_seq, subscription_id_seq";
    assert_eq!(refused.to_string(), found);
    assert_eq!(findings(&fixture, "move").await, [(Level::Problem, found.to_owned())]);

    let repairs = repair(&mut fixture).await;
    assert_eq!(repairs[0], "advanced the sequence postrider.event_seq to 3");
    assert_eq!(findings(&fixture, "move").await, []);
    let engine =
        fixture.whole_engine().subscribe(subscription(), seen.handler()).start().await.unwrap();
    fixture.record("a.b", "y").await;
    seen.wait_for(4).await;
    engine.shutdown().await;
    assert_eq!(fixture.count("select seq from postrider.event where subject = 'y'").await, 4);
    let forgotten = "select postrider.first_time('c', gen_random_uuid(), '2001-01-01')";
    let refused = fixture.client.batch_execute(forgotten).await.unwrap_err();
    assert_eq!(refused.code().unwrap().code(), "PR009");
}

#[tokio::test]
async fn a_new_job_comes_after_those_that_a_tenants_move_has_placed() {
    let mut fixture = Fixture::new().await;
    let kind = Kind::named("k").unwrap().lanes(Lanes::in_order(OnFailure::Block));
    let engine = fixture.engine().handle(kind, |_: Job<String>| std::future::ready(()));
    engine.declare_only().await.unwrap();

    // As after a tenant's move, the place is above all ids.
    let released = r#"select postrider.enqueue('k', '"released"');
        update postrider.job set place = nextval('postrider.job_id_seq')"#;
    fixture.sql(released).await;
    fixture.sql(REPLICATED).await;
    repair(&mut fixture).await;

    fixture.sql(r#"select postrider.enqueue('k', '"new"')"#).await;
    let order = "select arguments #>> '{}' from postrider.job order by place, id desc";
    assert_eq!(fixture.texts(order).await, ["released", "new"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_endpoint_does_not_get_the_id_and_the_deliveries_of_a_deleted_one() {
    let mut stage = Stage::new().await;
    let receiver = Receiver::answering(|_| 200).await;
    let deleted = stage.endpoint(&receiver).await.endpoint.id;
    let engine = stage.engine().await;
    stage.fixture.record("a.b", "x").await;
    stage.wait_settled().await;
    engine.shutdown().await;
    stage.endpoints.delete(deleted).await.unwrap();
    stage.fixture.sql(&format!("truncate postrider.routing_history; {REPLICATED}")).await;
    repair(&mut stage.fixture).await;
    assert_eq!(stage.endpoint(&receiver).await.endpoint.id, deleted + 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_checkpoint_from_another_server_is_discarded() {
    let mut fixture = Fixture::new().await;
    fixture.whole_engine().start().await.unwrap().shutdown().await;
    let kept = "select count(floor) from postrider.session";
    for (ahead, left) in [(0, 1), (1_000_000_000, 0)] {
        let checkpoint = format!(
            "update postrider.session
             set floor = array[9, pg_current_xact_id()::text::bigint + {ahead}, 0]"
        );
        fixture.sql(&checkpoint).await;
        repair(&mut fixture).await;
        assert_eq!(fixture.count(kept).await, left);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn emptied_tables_get_their_rows_back_and_unlisted_triggers_are_replaced() {
    let mut fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let tables = "create table public.one (id int primary key);
        create table public.two (id int primary key);
        create table public.outbox (id int, type text, payload text, sent_at date);
        select postrider.watch('one', 'a.b', 'one'), postrider.watch('two', 'a.b', 'two')";
    fixture.sql(tables).await;
    fixture.admin().await.adopt(&Outbox::new("outbox")).await.unwrap();
    fixture.sql(EMPTY).await;
    repair(&mut fixture).await;
    let status = migrate::status(&fixture.client, &Schema::default()).await.unwrap();
    assert_eq!(status, migrate::Status::Current);
    assert_eq!(fixture.count("select max(version)::bigint from postrider.migration").await, 56);
    let oldest_program = "select schema_version::bigint from postrider.function_set";
    assert_eq!(fixture.count(oldest_program).await, 80);
    let named = findings(&fixture, "move").await;
    assert!(named[0].1.ends_with("an adoption that is not stored: public.outbox"), "{named:?}");
    assert!(named[1].1.ends_with("a watch that is not stored: public.one, public.two"));

    fixture.declare(&["a.b"]).await;
    let admin = fixture.admin().await;
    for table in ["two", "one"] {
        admin.watch(&Watch::new(table, "a.b", table)).await.unwrap();
    }
    admin.adopt(&Outbox::new("outbox")).await.unwrap();
    assert_eq!(findings(&fixture, "move").await, []);
    let writes = "insert into one values (1); insert into two values (1);
        insert into outbox values (1, 'a.b', '1')";
    fixture.sql(writes).await;
    let subjects = "select subject from postrider.event order by seq";
    assert_eq!(fixture.texts(subjects).await, ["one", "two", "a.b"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_emptied_table_is_named_and_repaired() {
    let mut fixture = Fixture::new().await;
    fixture.sql("truncate postrider.routing").await;
    let refused = fixture.whole_engine().start().await.err().unwrap();
    assert_eq!(refused.to_string(), "tables that need a row are empty: routing");
    fixture.sql("truncate postrider.function_set").await;
    repair(&mut fixture).await;
    fixture.whole_engine().start().await.unwrap().shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn tables_of_an_unknown_version_are_refused_with_a_way_out() {
    let mut fixture = Fixture::new().await;
    let unknown = "drop function postrider.installed_version; drop index postrider.job_next";
    fixture.sql(&format!("{EMPTY}; {unknown}")).await;
    let refused = migrate::apply(&mut fixture.client, &Schema::default()).await.unwrap_err();
    assert!(refused.hint().unwrap().contains("drop schema"), "{refused:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_engine_discards_a_checkpoint_from_another_server_when_it_starts() {
    let fixture = Fixture::new().await;
    fixture.whole_engine().start().await.unwrap().shutdown().await;
    let kept = "select count(*) from postrider.session where floor[1] = 9";
    for (ahead, left) in [(0, 1), (1_000_000_000, 0)] {
        let checkpoint = format!(
            "update postrider.session
             set floor = array[9, pg_current_xact_id()::text::bigint + {ahead}, 0]"
        );
        fixture.sql(&checkpoint).await;
        fixture.whole_engine().declare_only().await.unwrap();
        assert_eq!(fixture.count(kept).await, left);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn functions_that_every_role_may_call_are_reported_until_that_is_revoked() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let tables = "create table public.one (id int primary key);
        create table public.outbox (id int, type text, payload text, sent_at date);
        select postrider.watch('one', 'a.b', 'one')";
    fixture.sql(tables).await;
    fixture.admin().await.adopt(&Outbox::new("outbox")).await.unwrap();
    assert_eq!(findings(&fixture, "public access").await, []);

    // What a restore with --no-acl leaves.
    fixture.sql("grant execute on all functions in schema postrider to public").await;
    let report = admin::examine(&fixture.database(), &Schema::default(), Limits::default()).await;
    let mut all = report.unwrap().findings.into_iter();
    let finding = all.find(|one| one.check == "public access").unwrap();
    assert_eq!(finding.level, Level::Warning);

    fixture.sql(finding.advice.unwrap().rsplit_once("run: ").unwrap().1).await;
    assert_eq!(findings(&fixture, "public access").await, []);
}
