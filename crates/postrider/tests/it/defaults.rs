//! Postrider works under any database-level defaults, directly and through a transaction pooler.
//! Triggers record the settings in force, to check that statements run with the ones they need.

use std::time::Duration;

use postrider::admin::{self, Admin, Limits};
use postrider::{
    Database, Engine, HandlerError, Kind, NewEvent, NewJob, OnFailure, Schema, Subscription,
    migrate,
};
use postrider_testkit::{Pooler, TestDatabase, TestServer, wait_until};

use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::health::wait_well;
use crate::support::{Seen, eager};
use crate::warnings::logged;

/// Each is what some database has.
const DEFAULTS: [&[&str]; 6] = [
    &["default_transaction_isolation = 'repeatable read'"],
    &["default_transaction_isolation = 'serializable'"],
    &["default_transaction_read_only = on"],
    &["statement_timeout = '2s'", "lock_timeout = '2s'", IDLE],
    &[
        "search_path = ''",
        "row_security = off",
        "plan_cache_mode = 'force_custom_plan'",
        "jit = on",
        "jit_above_cost = 0",
        "synchronous_commit = off",
    ],
    &[
        "timezone = 'Asia/Kathmandu'",
        "datestyle = 'German'",
        "intervalstyle = 'sql_standard'",
        "bytea_output = 'escape'",
        "standard_conforming_strings = off",
        "extra_float_digits = -15",
        "array_nulls = off",
        "transform_null_equals = on",
    ],
];
const IDLE: &str = "idle_in_transaction_session_timeout = '2s'";

/// Writes down under which settings Postrider's connections write.
const WATCH: &str = "
    create table public.told
      (place text, setting text, value text, primary key (place, setting, value));
    create function public.tell() returns trigger language plpgsql as $$
    begin
      if current_setting('application_name') like 'postrider%' then
        insert into public.told select tg_table_name, s, current_setting(s)
        from unnest(array['transaction_isolation', 'statement_timeout', 'jit', 'synchronous_commit',
          'max_parallel_workers_per_gather',
          'idle_in_transaction_session_timeout']) s on conflict do nothing;
      end if;
      return null;
    end $$;
    do $$ begin
      for n in 1..4 loop
        execute format('create trigger tell after insert or update or delete on postrider.%I
          execute function public.tell()', (array['owed', 'job', 'lease', 'session'])[n]);
      end loop;
    end $$";

/// What was in force and should not have been. Fan-outs have a shorter limit on silence.
const WRONG: &str =
    "select place || ': ' || setting || ' = ' || value from public.told where not case setting
    when 'transaction_isolation' then value = 'read committed'
    when 'statement_timeout' then value = '0'
    when 'jit' then value = 'off'
    when 'max_parallel_workers_per_gather' then value = '0'
    when 'synchronous_commit' then place <> 'lease' or value <> 'off'
    else value in ('30s', '5s') end order by 1";

/// Makes each a default of the database, for connections to come.
async fn set(fixture: &Fixture, defaults: &[&str]) {
    for default in defaults {
        fixture.sql(&format!("alter database {} set {default}", fixture.db.name())).await;
    }
}

async fn everything_works_under(defaults: &[&str], url: &str, fixture: &mut Fixture) {
    set(fixture, defaults).await;
    let database = Database::new(url).unwrap().pool_size(16);
    let seen = Seen::default();
    let worked = Seen::default();
    let fails_once = seen.then(async |delivery| match delivery.attempt {
        1 => Err(HandlerError::retry("once more")),
        _ => Ok(()),
    });
    let engine = Engine::builder(database.clone())
        .poll_interval(Duration::from_millis(100))
        .lease(Duration::from_secs(6))
        .subscribe(eager("s", &["a.b"], 3), fails_once)
        .subscribe(eager("w", &["a.b"], 3), worked.handler())
        .handle(Kind::<serde_json::Value>::named("k").unwrap(), async |_| ())
        .start()
        .await
        .unwrap();
    fixture.record("a.b", "x1").await;
    let admin = Admin::connect(&database, &Schema::default()).await.unwrap();
    let event = |subject: &str| NewEvent::new("a.b", subject).unwrap();
    admin.record(&[event("x2")]).await.unwrap();
    admin.record(&[event("x3"), event("x4")]).await.unwrap();
    let job = NewJob::new("k").unwrap();
    admin.enqueue(&job).await.unwrap();
    admin.enqueue_many(&[job.clone(), job]).await.unwrap();
    seen.wait_for(8).await;
    fixture.wait_finished().await;
    engine.maintain().await.unwrap();
    let renewed = "select count(*) from postrider.session
        where ended_at is null and expires_at > started_at + interval '6.5 seconds'";
    fixture.wait_count(renewed, 1).await;
    wait_well(&engine).await;
    admin::examine(&database, &Schema::default(), Limits::default()).await.unwrap();
    engine.shutdown().await;
    assert_eq!(worked.subjects("w"), ["x1", "x2", "x3", "x4"], "{defaults:?}");
    let completed = "select count(*) from postrider.job_history where state = 'completed'";
    assert_eq!(fixture.count(completed).await, 11, "{defaults:?}");
    assert_eq!(fixture.texts(WRONG).await, Vec::<String>::new(), "{defaults:?}");
    assert!(fixture.count("select count(distinct place) from public.told").await == 4);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn database_defaults_do_not_matter_on_a_direct_connection() {
    for defaults in DEFAULTS {
        let mut fixture = Fixture::new().await;
        fixture.declare(&["a.b"]).await;
        fixture.sql(WATCH).await;
        let url = fixture.db.url();
        everything_works_under(defaults, &url, &mut fixture).await;
        fixture.db.drop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn no_default_of_the_database_matters_through_a_pooler() {
    for defaults in DEFAULTS {
        let mut fixture = Fixture::new().await;
        fixture.declare(&["a.b"]).await;
        fixture.sql(WATCH).await;
        let pooler = Pooler::start(&fixture.db.url(), 3, 0).await;
        let url = pooler.url_through(&fixture.db.url());
        everything_works_under(defaults, &url, &mut fixture).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs PgBouncer"]
async fn an_engine_behind_a_pooler_goes_on_when_read_only_becomes_a_default() {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    let mut pooler = Pooler::start(&fixture.db.url(), 3, 0).await;
    let database = Database::new(&pooler.url_through(&fixture.db.url())).unwrap();
    let seen = Seen::default();
    let admin = Admin::connect(&database, &Schema::default()).await.unwrap();
    admin.now().await.unwrap();
    let database = Database::new(&pooler.url_through(&fixture.db.url())).unwrap();
    let engine = Engine::builder(database).poll_interval(Duration::from_millis(100));
    let engine = engine.subscribe(eager("s", &["a.b"], 3), seen.handler()).start().await.unwrap();
    set(&fixture, &["default_transaction_read_only = on"]).await;
    // Only new server processes have the default.
    pooler.restart().await;
    wait_until("an event is recorded", PATIENCE, async || {
        let event = NewEvent::new("a.b", "x").unwrap();
        admin.record(&[event]).await.map_err(|error| error.to_string())
    })
    .await;
    // After a failed pass the event is briefly set aside, and is then neither owed nor a job.
    seen.wait_for(1).await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    assert_eq!(seen.subjects("s"), ["x"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs PgBouncer"]
async fn claims_stay_durable_when_asynchronous_commit_becomes_a_default() {
    for is_pooled in [false, true] {
        let mut fixture = Fixture::new().await;
        fixture.declare(&["a.b"]).await;
        fixture.sql(WATCH).await;
        let mut pooler = Pooler::start(&fixture.db.url(), 3, 0).await;
        let url = fixture.db.url();
        let url = if is_pooled { pooler.url_through(&url) } else { url };
        let seen = Seen::default();
        let engine = Engine::builder(Database::new(&url).unwrap())
            .poll_interval(Duration::from_millis(100))
            .subscribe(eager("s", &["a.b"], 3), seen.handler());
        let engine = engine.start().await.unwrap();
        set(&fixture, &["synchronous_commit = off"]).await;
        // Only new server processes have the default.
        let terminate = "select pg_terminate_backend(pid, 10000) from pg_stat_activity
            where datname = current_database() and application_name like 'postrider%'
              and pid <> pg_backend_pid()";
        fixture.sql(terminate).await;
        pooler.restart().await;
        // The engine may have claimed under the old default.
        fixture.sql("delete from told").await;
        fixture.record("a.b", "x").await;
        seen.wait_for(1).await;
        engine.shutdown().await;
        let levels =
            "select value from told where place = 'lease' and setting = 'synchronous_commit'";
        assert_eq!(fixture.texts(levels).await, ["local"], "behind a pooler: {is_pooled}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_database_is_migrated_whatever_its_defaults_are() {
    let db = TestDatabase::create().await;
    let client = db.client().await;
    for default in DEFAULTS.concat() {
        // Shorter than some steps take.
        let default = match default {
            IDLE => default.to_owned(),
            default => default.replace("'2s'", "'20ms'"),
        };
        client.batch_execute(&format!("alter database {} set {default}", db.name())).await.unwrap();
    }
    let mut own = Database::new(&db.url()).unwrap().connect().await.unwrap();
    let applied = migrate::apply(&mut own, &Schema::default()).await.unwrap();
    assert!(applied.len() > 20, "{applied:?}");
    // The connection is its owner's, and as it was.
    let left: String = own.query_one("show lock_timeout", &[]).await.unwrap().get(0);
    assert_eq!(left, "20ms");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_handler_in_a_transaction_may_be_silent_as_long_as_its_job_and_keeps_the_roles_defaults()
{
    let mut fixture = Fixture::new().await;
    set(&fixture, &["default_transaction_isolation = 'serializable'", IDLE]).await;
    set(&fixture, &["statement_timeout = '7s'"]).await;
    let policy = postrider::Policy { timeout_ms: 100_000, ..postrider::Policy::default() };
    let engine = fixture
        .whole_engine()
        .queue("default", 4)
        .declare(event_type("a.b"))
        .subscribe_in_transaction(
            Subscription::new("s", ["a.b"]).unwrap().policy(policy),
            |_, transaction| {
                Box::pin(async move {
                    let sql = "select json_build_object(
                        'isolation', current_setting('transaction_isolation'),
                        'statement', current_setting('statement_timeout'),
                        'scans', current_setting('enable_seqscan'),
                        'idle', current_setting('idle_in_transaction_session_timeout'))::text";
                    let told: String = transaction.query_one(sql, &[]).await?.get(0);
                    Ok(Some(serde_json::value::RawValue::from_string(told)?))
                })
            },
        )
        .start()
        .await
        .unwrap();
    fixture.record("a.b", "x").await;
    fixture.wait_finished().await;
    engine.shutdown().await;
    let told = "select (output ->> 'isolation') || ' ' || (output ->> 'statement') || ' '
        || (output ->> 'idle') || ' ' || (output ->> 'scans') from postrider.job_history";
    assert_eq!(fixture.texts(told).await, ["serializable 7s 105s on"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_server_is_told_to_notice_a_closed_connection_during_a_statement() {
    let fixture = Fixture::new().await;
    let probe = "create table public.seen (value text);
        create function public.note() returns trigger language plpgsql as $$ begin
          insert into public.seen values (current_setting('client_connection_check_interval'));
          return null; end $$;
        create trigger note after insert on postrider.queue execute function public.note()";
    fixture.sql(probe).await;
    fixture.admin().await.pause_queue("default", true).await.unwrap();
    let expected = if cfg!(target_os = "linux") { "5s" } else { "0" };
    assert_eq!(fixture.texts("select distinct value from public.seen").await, [expected]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "full tier: needs its own server"]
async fn claims_stay_durable_when_a_reload_turns_synchronous_commit_off() {
    let server = TestServer::own().await;
    let mut fixture = Fixture::on(&server).await;
    fixture.declare(&["a.b"]).await;
    // A trigger that waits for the commit sees the level with which it is made.
    let watch = "create table public.told (level text);
        create function public.tell() returns trigger language plpgsql as $$
          begin insert into public.told values (current_setting('synchronous_commit')); return null;
          end $$;
        create constraint trigger tell after insert on postrider.lease initially deferred
          for each row execute function public.tell()";
    fixture.sql(watch).await;

    let seen = Seen::default();
    let ordered = |name| eager(name, &["a.b"], 3).in_order(OnFailure::Block);
    let subscriptions = [eager("plain", &["a.b"], 3), ordered("keys"), ordered("batches").batch(9)];
    let engine = subscriptions
        .into_iter()
        .fold(fixture.engine(), |engine, one| engine.subscribe(one, seen.handler()));
    let engine = engine.start().await.unwrap();
    fixture.record("a.b", "before").await;
    seen.wait_for(3).await;

    fixture.sql("alter system set synchronous_commit = off").await;
    fixture.sql("select pg_reload_conf()").await;
    let is_off = "select count(*) where current_setting('synchronous_commit') = 'off'";
    fixture.wait_count(is_off, 1).await;
    fixture.record("a.b", "after").await;
    seen.wait_for(6).await;
    engine.shutdown().await;

    let levels = fixture.texts("select distinct level from public.told order by 1").await;
    assert_eq!(levels, ["local", "on"]);
}

#[tokio::test]
async fn a_start_says_that_it_writes_although_read_only_is_a_default() {
    let fixture = Fixture::new().await;
    for (default, expected) in [("on", 1), ("off", 0)] {
        set(&fixture, &[&format!("default_transaction_read_only = {default}")]).await;
        let start = async { fixture.engine().start().await.unwrap().shutdown().await };
        assert_eq!(logged("default_transaction_read_only", start).await.len(), expected);
    }
}
