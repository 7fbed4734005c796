//! Business writes never wait for Postrider: its table operations yield to open transactions and do
//! not block later ones.

use std::sync::Mutex;
use std::time::Duration;

use postrider::admin::{BulkAction, JobSelection, Watch};
use postrider::{Schema, for_tests};
use tokio::sync::watch;
use tokio_postgres::Client;

use crate::fixture::{Fixture, PATIENCE};
use crate::maintenance::{DAY, keeper, today_of};

/// A service that goes on writing, each time in a transaction of its own that may take five seconds
/// on a busy machine: one that waits for an open transaction takes longer.
struct Service {
    /// How many writes went through.
    writes: watch::Receiver<usize>,
    task: tokio::task::JoinHandle<()>,
}

impl Service {
    async fn start(fixture: &Fixture, write: &'static str) -> Self {
        let client = fixture.db.client().await;
        client.batch_execute("set statement_timeout = '5s'").await.unwrap();
        let (count, writes) = watch::channel(0);
        let task = tokio::spawn(async move {
            let mut pace = tokio::time::interval(Duration::from_millis(5));
            pace.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
            while !count.is_closed() {
                client.batch_execute(write).await.unwrap();
                count.send_modify(|count| *count += 1);
                pace.tick().await;
            }
        });
        Self { writes, task }
    }

    /// Waits until several more writes have gone through.
    async fn goes_on(&self) {
        let mut writes = self.writes.clone();
        let before = *writes.borrow();
        let more = writes.wait_for(|count| *count > before + 3).await.map(|_| ());
        more.expect("a write waited for an open transaction");
    }

    /// Commits `slow` once somebody has waited for it, and the service has written since.
    async fn outlasts(&self, slow: &Client) {
        // Postrider waits only for moments, so this looks without a pause for the network.
        let blocks = format!(
            "set local statement_timeout = {};
             do $$ begin
               while not exists (select from pg_locks where not granted
                                   and pg_backend_pid() = any(pg_blocking_pids(pid))) loop
                 perform pg_sleep(0.005);
               end loop;
             end $$",
            PATIENCE.as_millis()
        );
        slow.batch_execute(&blocks).await.expect("somebody waits for the open transaction");
        self.goes_on().await;
        slow.batch_execute("commit").await.unwrap();
    }

    /// Ends it; every write must have gone through.
    async fn stop(self) {
        self.goes_on().await;
        drop(self.writes);
        self.task.await.expect("a write waited for an open transaction");
    }
}

/// A transaction that stays open with what it wrote.
async fn open(fixture: &Fixture, write: &str) -> Client {
    let client = fixture.db.client().await;
    client.batch_execute(&format!("begin; {write}")).await.unwrap();
    client
}

/// A database with a type and a kind.
async fn ready() -> Fixture {
    let fixture = Fixture::new().await;
    fixture.declare(&["a.b"]).await;
    fixture.kinds(&["mail"]).await;
    fixture
}

const ENQUEUE: &str = "select postrider.enqueue('mail')";

#[tokio::test(flavor = "multi_thread")]
async fn a_migration_waits_for_an_open_transaction_without_blocking_others_and_names_it() {
    let fixture = ready().await;
    let text = "alter table {schema}.job add column of_a_test integer;";
    let told = Mutex::new(Vec::new());
    let tell = |line: &str| told.lock().unwrap().push(line.to_owned());
    let slow = open(&fixture, ENQUEUE).await;
    let pid: i32 = slow.query_one("select pg_backend_pid()", &[]).await.unwrap().get(0);
    let service = Service::start(&fixture, ENQUEUE).await;
    let schema = Schema::default();
    let mut client = fixture.db.client().await;
    let impatient = Duration::from_secs(2);
    let step = for_tests::migrate_text(&mut client, &schema, text, impatient, tell);
    let refused = step.await.unwrap_err();
    let message = refused.to_string();
    assert!(message.contains("of_a_test") && message.contains("2 s"), "{message}");
    assert!(message.contains(&format!("process {pid}")), "{message}");
    assert!(message.contains("job") && message.contains("since 2"), "{message}");
    assert!(refused.hint().unwrap().contains("postrider migrate"), "{refused:?}");
    assert!(told.lock().unwrap()[0].contains(&format!("waiting for process {pid}")), "{told:?}");
    let step = for_tests::migrate_text(&mut client, &schema, text, PATIENCE, |_: &str| ());
    let (steps, ()) = tokio::join!(step, service.outlasts(&slow));
    assert_eq!(steps.unwrap().len(), 1);
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_index_is_built_beside_writers_in_every_partition_and_an_invalid_one_anew() {
    let fixture = ready().await;
    fixture.sql("select postrider.enqueue('mail') from generate_series(1, 10)").await;
    let admin = fixture.admin().await;
    admin.act_on_jobs(BulkAction::Cancel, &JobSelection::default(), |_| {}).await.unwrap();
    // As a build leaves it that was cut off.
    fixture
        .sql(
            "create index job_discarded_default_of_a_test
               on postrider.job_discarded_default (tenant);
             update pg_index set indisvalid = false
             where indexrelid = 'postrider.job_discarded_default_of_a_test'::regclass",
        )
        .await;
    let cancelled = "insert into postrider.job_history (id, finished_at, created_at,
          subscription_id, attempt, extra_attempts, state, origin, priority, tenant, last_error)
        select nextval('postrider.job_id_seq'), now(), now(), 1, 0, 0, 'cancelled', 'enqueue', 2,
          '', 'x'";
    let slow = open(&fixture, cancelled).await;
    let service = Service::start(&fixture, cancelled).await;
    let schema = Schema::default();
    let mut client = fixture.db.client().await;
    let told = Mutex::new(Vec::new());
    let index = ["of_a_test", "job_history", "(tenant) where tenant <> ''"];
    let tell = |line: &str| told.lock().unwrap().push(line.to_owned());
    let building = for_tests::migrate_index(&mut client, &schema, index, tell);
    let (steps, ()) = tokio::join!(building, service.outlasts(&slow));
    assert_eq!(steps.unwrap().len(), 1);
    service.stop().await;
    let told = told.into_inner().unwrap();
    assert!(told[0].contains("of_a_test") && told[0].contains("takes"), "{told:?}");
    // A partition of a later day gets its own.
    fixture.sql("select postrider.make_partitions(now() + interval '9 days', 0)").await;
    let lacking = "select count(*) from pg_partition_tree('postrider.job_history') t
        where not exists (
          select from pg_index i where i.indrelid = t.relid and i.indisvalid
            and pg_get_indexdef(i.indexrelid) like '%(tenant) WHERE %')";
    assert_eq!(fixture.count(lacking).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn watching_and_unwatching_a_table_does_not_block_its_writers() {
    let fixture = ready().await;
    fixture
        .sql(
            "create table public.orders (id integer primary key, state text);
             insert into public.orders select n from generate_series(1, 3) n",
        )
        .await;
    let admin = fixture.admin().await;
    let service =
        Service::start(&fixture, "update public.orders set state = 'x' where id = 1").await;
    let watch = Watch::new("public.orders", "a.b", "order:{id}");
    for is_watched in [true, false] {
        let slow = open(&fixture, "update public.orders set state = 'y' where id = 2").await;
        let change = async {
            match is_watched {
                true => admin.watch(&watch).await.map(|_| ()),
                false => admin.unwatch("public.orders", "a.b").await,
            }
        };
        let (changed, ()) = tokio::join!(change, service.outlasts(&slow));
        changed.unwrap();
        let triggers = "select count(*) from pg_trigger where tgrelid = 'public.orders'::regclass";
        assert_eq!(fixture.count(triggers).await > 0, is_watched);
    }
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "long tier: takes long"]
async fn partitions_and_retention_give_way_to_an_open_transaction() {
    let fixture = ready().await;
    fixture.sql("delete from postrider.owed").await;
    let slow = open(&fixture, "select postrider.record('a.b', 'slow')").await;
    let service = Service::start(&fixture, "select postrider.record('a.b', 'quick')").await;
    let engine = keeper(&fixture).await;
    for _ in 0..3 {
        engine.advance_clock(4 * DAY);
        engine.maintain().await.unwrap();
    }
    assert_eq!(fixture.count(&today_of("event")).await, 1, "an open transaction writes there");
    slow.batch_execute("commit").await.unwrap();
    service.stop().await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_purge_leaves_a_job_whose_unique_key_a_business_transaction_has() {
    let fixture = ready().await;
    let unique = |n: i32| {
        format!(
            "select postrider.enqueue('mail', '{{\"n\": {n}}}', unique_by => '{{n}}',
               unique_states => '{{pending,completed}}', unique_for => '7 days')"
        )
    };
    fixture.sql(&format!("{}; {}", unique(1), unique(2))).await;
    let admin = fixture.admin().await;
    let all = JobSelection::default();
    admin.change_jobs(BulkAction::Cancel, &all, |_, _| {}).await.unwrap();
    let business = open(&fixture, &unique(1)).await;
    let done = admin.change_jobs(BulkAction::Purge, &all, |_, _| {}).await.unwrap();
    assert_eq!((done.jobs, done.left), (1, 1));
    business.batch_execute(&format!("{}; commit", unique(2))).await.unwrap();
    let done = admin.change_jobs(BulkAction::Purge, &all, |_, _| {}).await.unwrap();
    assert_eq!((done.jobs, done.left), (1, 0));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bulk_action_leaves_what_a_business_transaction_holds_and_says_so() {
    let fixture = ready().await;
    let unique = |n: i32| {
        format!("select postrider.enqueue('mail', '{{\"n\": {n}}}', unique_by => '{{n}}')")
    };
    fixture.sql(&format!("{}; {}; {}", unique(1), unique(2), unique(3))).await;
    // It finds the job there and keeps it as it is until its end.
    let business = open(&fixture, &unique(2)).await;
    let admin = fixture.admin().await;
    let all = JobSelection::default();
    let done = admin.change_jobs(BulkAction::Cancel, &all, |_, _| {}).await.unwrap();
    assert_eq!((done.jobs, done.left), (2, 1));
    business.batch_execute(&format!("{}; commit", unique(1))).await.unwrap();
    let done = admin.change_jobs(BulkAction::Cancel, &all, |_, _| {}).await.unwrap();
    assert_eq!((done.jobs, done.left), (2, 0), "the one that was left, and the new one");
}
