//! An engine from an sqlx pool, and that pool's transactions in handlers and steps.

use std::time::Duration;

use postrider::prelude::*;
use postrider::testing::Testing;
use postrider_testkit::{TestDatabase, wait_until};
use sqlx::PgPool;
use sqlx::postgres::{PgConnectOptions, PgPoolOptions, PgSslMode};

use super::{HOUR, Paid, Task, slow};
use crate::fixture::{Fixture, PATIENCE};
use crate::warnings::Warnings;

const ENTRIES: &str = "select entry from ledger order by entry";

async fn with_ledger(connections: u32) -> (Fixture, PgPool) {
    let fixture = Fixture::new().await;
    fixture.sql("create table ledger (entry text)").await;
    let pool = PgPoolOptions::new().max_connections(connections);
    let pool = pool.connect(&fixture.db.url()).await.unwrap();
    (fixture, pool)
}

async fn book(connection: &mut sqlx::PgConnection, entry: &str) -> sqlx::Result<()> {
    sqlx::query("insert into ledger values ($1)").bind(entry).execute(connection).await?;
    Ok(())
}

#[tokio::test]
async fn the_writes_of_a_job_s_transaction_commit_only_with_the_job() {
    async fn task(job: Job<Task>, mut tx: JobTransaction) -> anyhow::Result<String> {
        let Task(what) = &job.arguments;
        book(&mut tx, what).await?;
        Paid { amount: 1 }.record(&mut tx, what).await?;

        match what.as_str() {
            "fails" => anyhow::bail!("no"),
            "panics" => panic!("on purpose"),
            "sleeps" => job.workflow().sleep("nap", HOUR).await?,
            "steps" => job.workflow().run("book", book(&mut tx, "step")).await?,
            "swallows" => drop(sqlx::query("select 1 / 0").execute(&mut *tx).await),
            "keeps" => std::mem::forget(tx),
            _ => {}
        }
        Ok(what.clone())
    }

    let (mut fixture, pool) = with_ledger(20).await;
    let engine = || Engine::with_pool(&pool).strict(true).event::<Paid>().job_with(slow, task);
    let arguments = ["works", "fails", "panics", "sleeps", "steps", "swallows", "keeps"];
    fixture.enqueue_tasks(engine(), &arguments).await;

    let ends = fixture.run_jobs(engine()).await;
    assert_eq!(ends[0], "completed 1 \"works\"");
    assert!(ends[1..].iter().all(|end| !end.starts_with("completed")), "{ends:#?}");
    assert!(ends[4].contains("take the pool instead, and write with `run_in`"), "{ends:#?}");
    assert_eq!(fixture.texts(ENTRIES).await, ["works"]);
    assert_eq!(fixture.texts("select subject from postrider.event").await, ["works"]);
}

#[tokio::test]
async fn handlers_that_need_a_second_connection_do_not_starve_a_small_pool() {
    async fn one(paid: Delivery<Paid>, mut tx: JobTransaction, pool: PgPool) -> sqlx::Result<()> {
        sqlx::query("select").execute(&pool).await?;
        book(&mut tx, &format!("one {}", paid.data.amount)).await
    }

    async fn many(batch: Batch, mut tx: JobTransaction) -> sqlx::Result<()> {
        for delivery in batch.deliveries() {
            book(&mut tx, &format!("many {}", delivery.event.subject)).await?;
        }
        Ok(())
    }

    let (mut fixture, pool) = with_ledger(2).await;
    let engine = || {
        let batched = Subscription::new("many", ["order.*"]).unwrap().batch(8);
        let builder = Engine::with_pool(&pool).strict(true).event::<Paid>();
        builder.subscription("one", one).subscription_to(batched, many)
    };
    engine().declare_only().await.unwrap();
    for amount in 0..20 {
        Paid { amount }.record(&mut fixture.client, amount.to_string()).await.unwrap();
    }

    let report = engine().run_due().await.unwrap();
    assert_eq!((report.completed, report.failed), (40, 0));
    assert_eq!(fixture.count("select count(distinct entry) from ledger").await, 40);
    assert_eq!(fixture.count("select count(*) from ledger").await, 40);
}

#[tokio::test]
async fn a_handler_that_times_out_in_a_statement_keeps_its_share_of_the_pool() {
    async fn task(job: Job<Task>, mut tx: JobTransaction) -> sqlx::Result<String> {
        book(&mut tx, &job.arguments.0).await?;
        Ok(String::new())
    }

    let (mut fixture, pool) = with_ledger(2).await;
    let hasty = |kind: Kind<Task>| kind.timeout(Duration::from_millis(500)).max_attempts(1);
    let engine = || Engine::with_pool(&pool).job_with(hasty, task);
    fixture.enqueue_tasks(engine(), &["a", "b"]).await;

    let locker = fixture.db.client().await;
    locker.batch_execute("begin; lock table ledger").await.unwrap();
    let engine = engine().start().await.unwrap();

    // The server ends the first statement, and only then does the second begin.
    wait_until("both jobs have timed out", PATIENCE, async || {
        let waiting = "select count(*) from pg_locks l join pg_database d on d.oid = l.database
            where not granted and datname = current_database() and relation = 'ledger'::regclass";
        assert!(fixture.count(waiting).await <= 1, "the handlers have taken the whole pool");

        let ended = fixture.count("select count(*) from postrider.job_history").await;
        (ended == 2).then_some(()).ok_or(format!("{ended} have"))
    })
    .await;
    engine.shutdown().await;
}

#[tokio::test]
async fn an_output_that_comes_after_the_handler_s_own_completion_is_reported() {
    async fn task(job: Job<Task>, mut tx: JobTransaction) -> anyhow::Result<String> {
        job.complete(&mut tx).await?;
        Ok("late".into())
    }

    let (mut fixture, pool) = with_ledger(2).await;
    let engine = || Engine::with_pool(&pool).job(task);
    fixture.enqueue_tasks(engine(), &["a"]).await;

    let warnings = Warnings::collect();
    assert!(fixture.run_jobs(engine()).await[0].starts_with("completed 1"));
    assert_eq!(warnings.with("after `complete` is dropped").len(), 1);
}

#[test]
fn the_mode_of_tls_is_taken_from_the_options() {
    let options = PgConnectOptions::new_without_pgpass().host("db").ssl_mode(PgSslMode::VerifyFull);
    let taken = Database::try_from(&options.ssl_root_cert("/none/root.pem"));
    let error = taken.unwrap_err().to_string();
    assert!(error.contains("/none/root.pem") || error.contains("TLS"), "{error}");
}

#[test]
fn options_that_sqlx_cannot_write_as_a_url_keep_their_meaning() {
    let options = || PgConnectOptions::new_without_pgpass().port(5433).password("secret");
    for (options, place) in [
        (options().host("/run/postgresql").database("shop"), "/run/postgresql:5433/shop"),
        (options().socket("/run/pg").database("shop"), "/run/pg:5433/shop"),
        (options().host("::1").database("shop"), "::1"),
        (options().host("db").username("a#b/c").database("d%41?"), "db:5433/d%41?"),
    ] {
        let shown = format!("{:?}", Database::try_from(&options).unwrap());
        assert!(shown.contains(place) && !shown.contains("secret"), "{shown}");
    }
}

#[tokio::test]
async fn a_step_writes_once_in_a_transaction_of_the_pool() {
    async fn task(job: Job<Task>, pool: PgPool) -> anyhow::Result<String> {
        let steps = job.workflow();
        let mut tx = pool.begin().await?;
        steps.run_in("book", &mut tx, async |tx| book(tx, &job.arguments.0).await).await?;
        tx.commit().await?;

        steps.sleep("nap", HOUR).await?;
        Ok(String::new())
    }

    let (mut fixture, pool) = with_ledger(2).await;
    let engine = || Engine::with_pool(&pool).strict(true).job(task);
    fixture.enqueue_tasks(engine(), &["once"]).await;
    fixture.run_jobs(engine()).await;

    fixture.pass_two_hours().await;
    assert_eq!(fixture.run_jobs(engine()).await, ["completed 1 \"\""]);
    assert_eq!(fixture.texts(ENTRIES).await, ["once"]);
}

#[tokio::test]
async fn the_engine_connects_with_the_options_of_the_pool() {
    let db = TestDatabase::create().await;
    let options: PgConnectOptions = db.url().parse().unwrap();
    let options = options.options([("work_mem", "5MB"), ("search_path", "shop,public")]);
    let pool = PgPool::connect_with(options).await.unwrap();

    let warnings = Warnings::collect();
    let client = Database::try_from(&pool).unwrap().connect().await.unwrap();
    assert_eq!(warnings.with(""), [""; 0]);

    let settings = "select current_setting('work_mem') || ' ' || current_setting('search_path')";
    let settings: String = client.query_one(settings, &[]).await.unwrap().get(0);
    assert_eq!(settings, "5MB shop,public");

    let testing = Testing::with_pool(&pool).await.unwrap();
    Engine::with_pool(&pool).event::<Paid>().declare_only().await.unwrap();
    let mut connection = pool.acquire().await.unwrap();
    Paid { amount: 1 }.record(&mut connection, "s").await.unwrap();
    assert_eq!(testing.recorded(&mut connection).await.unwrap().len(), 1);
}

#[tokio::test]
async fn a_transaction_needs_a_pool() {
    let fixture = Fixture::new().await;
    let builder = fixture.engine().job(async |_: Job<Task>, _: JobTransaction| String::new());
    let error = builder.start().await.unwrap_err().to_string();
    assert!(error.contains("Pool<") && error.contains("no such state"), "{error}");
}
