//! Every loop of the engine keeps its cost beside an old snapshot, a long retention of another type
//! and idle groups. `loops.txt` lists the loops, and a real engine shows that the list is complete.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use postrider::{Delivery, Engine, Handle, HandlerError, Job, Kind, OnFailure, Wait, for_tests};
use postrider_testkit::{by_tier, wait_until};
use serde_json::Value;

use super::reads::{self, Reads};
use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::statement::{Statement, positional};
use crate::support::eager;
use crate::webhooks::webhooks;

/// How much more a statement may read of a table, because indexes get deeper.
const TOLERANCE: i64 = 60;
/// The connections that the loops share. The heartbeat has another.
const POOL_SIZE: usize = 5;

/// A loop of `loops.txt`.
#[derive(Default)]
struct Loop {
    name: String,
    measured: Vec<Measured>,
    unmeasured: Vec<String>,
}

struct Measured {
    statement: String,
    /// The statement with its arguments.
    call: String,
    /// The tables in which it is known to read more.
    grows_in: Vec<String>,
}

fn loops() -> Vec<Loop> {
    let names_before_reason = |text: &str| -> Vec<String> {
        let (names, _) = text.split_once(": ").expect("an exception needs a reason");
        names.split(' ').map(str::to_owned).collect()
    };

    let mut loops: Vec<Loop> = Vec::new();
    let text = reads::file("loops.txt").replace(",\n", ",");
    for line in text.lines().map(str::trim).filter(|line| line.starts_with(char::is_alphabetic)) {
        if let Some(name) = line.strip_prefix("loop ") {
            loops.push(Loop { name: name.to_owned(), ..Loop::default() });
            continue;
        }

        let current = loops.last_mut().unwrap();
        if let Some(rest) = line.strip_prefix("unmeasured ") {
            current.unmeasured.extend(names_before_reason(rest));
        } else if let Some(rest) = line.strip_prefix("grows in ") {
            current.measured.last_mut().unwrap().grows_in.extend(names_before_reason(rest));
        } else {
            let statement = line.split('(').next().unwrap().to_owned();
            current.measured.push(Measured { statement, call: line.to_owned(), grows_in: vec![] });
        }
    }
    loops
}

/// Prepares the statements with the generic plans that they keep while the tables grow.
async fn prepare(fixture: &Fixture, all: &[&Measured]) {
    fixture.sql("set plan_cache_mode = force_generic_plan").await;
    for name in BTreeSet::from_iter(all.iter().map(|measured| &measured.statement)) {
        fixture.sql(&Statement::named(name).prepare_as(name)).await;
    }
}

/// Runs a statement twice, and returns the lower reads of each table. A change of tables in any
/// database of the server can make it plan a statement again, which reads too.
async fn reads_of(fixture: &Fixture, measured: &Measured) -> Reads {
    let execute = positional(&format!("execute {}", measured.call));
    let run = async || {
        let reads = reads::of(fixture, &execute).await;
        fixture.sql("rollback to current").await;
        reads
    };

    let first = run().await;
    let mut lowest = run().await;
    lowest.iter_mut().for_each(|(table, reads)| *reads = first[table].min(*reads));
    lowest
}

/// Runs each statement on the same small amount of work.
async fn measure(fixture: &Fixture, all: &[&Measured]) -> Vec<Reads> {
    fixture.sql("begin; call add_current(); savepoint current").await;
    let mut costs = Vec::new();
    for measured in all {
        costs.push(reads_of(fixture, measured).await);
    }
    fixture.sql("rollback").await;
    costs
}

#[tokio::test]
async fn every_loop_keeps_its_cost_beside_an_old_snapshot_and_a_long_retention() {
    let fixture = Fixture::new().await;
    let loops = loops();
    let all: Vec<&Measured> = loops.iter().flat_map(|one| &one.measured).collect();
    fixture.sql(&reads::file("data.sql")).await;
    reads::set_up(&fixture).await;
    prepare(&fixture, &all).await;

    let holder = fixture.db.client().await;
    holder.batch_execute("begin isolation level repeatable read; select 1").await.unwrap();
    fixture.sql("call add_retained(100); call add_finished(100)").await;
    let mut before = measure(&fixture, &all).await;

    let mut grown = Vec::new();
    let more = by_tier(1_000, 20_000);
    for (beside, adding) in [
        ("retained rows", format!("call add_retained({more}); call add_finished(0)")),
        ("an old snapshot", format!("call add_finished({more})")),
    ] {
        fixture.sql(&adding).await;
        let after = measure(&fixture, &all).await;
        for ((measured, small), large) in all.iter().zip(&before).zip(&after) {
            for (table, cost) in large {
                if *cost > small[table] + TOLERANCE && !measured.grows_in.contains(table) {
                    let Measured { statement, .. } = measured;
                    let costs = format!("{} and then {cost}", small[table]);
                    grown.push(format!("beside {beside}, {statement} read {costs} of {table}"));
                }
            }
        }
        before = after;
    }
    assert!(grown.is_empty(), "{grown:#?}");
}

/// Starts an engine with all its loops, and gives it work of several kinds.
async fn busy_engine(fixture: &Fixture) -> Handle {
    let waiting = async |job: Job<Value>| {
        job.steps().run("step", async { Ok(()) }).await?;
        job.steps().wait("wait", Wait::new("done", "empty", PATIENCE)).await.map(drop)
    };
    let failing = async |_: Delivery| Err::<(), _>(HandlerError::retry("no"));
    let engine = Engine::builder(fixture.database().pool_size(POOL_SIZE + 1))
        .poll_interval(Duration::from_millis(100))
        .declare(event_type("a"))
        .declare(event_type("done"))
        .webhooks(webhooks())
        .handle(Kind::<Value>::named("kind").unwrap(), waiting)
        .subscribe(eager("failing", &["a"], 2), failing)
        .subscribe(eager("ordered", &["a"], 1).in_order(OnFailure::Park), async |_: Delivery| {})
        .subscribe(eager("batched", &["a"], 1).batch(10), async |_: Delivery| {});
    let engine = for_tests::without_database_checks(engine).start().await.unwrap();

    fixture.record_many("a", "x", 3).await;
    fixture.sql("select postrider.enqueue('kind'), postrider.close_group('empty', 'done')").await;
    fixture.wait_finished().await;
    engine.maintain().await.unwrap();
    for_tests::wake_loops(&engine);
    engine
}

#[tokio::test(flavor = "multi_thread")]
async fn the_list_has_every_loop_and_every_statement_that_an_engine_runs() {
    let fixture = Fixture::new().await;
    let engine = busy_engine(&fixture).await;
    let loops = loops();
    let name_of: BTreeMap<&str, &str> =
        Statement::all().iter().map(|known| (known.text.as_str(), known.name)).collect();

    let running = for_tests::task_names(&engine);
    let mut firsts = Vec::new();
    for (name, _) in for_tests::loops() {
        let listed = loops.iter().find(|one| one.name == name);
        let listed = listed.unwrap_or_else(|| panic!("add the loop `{name}` to loops.txt"));
        if running.contains(&name) {
            firsts.extend(listed.measured.first().map(|first| first.statement.as_str()));
        }
    }

    let mut run = wait_until("every loop has run", PATIENCE, async || {
        let prepared = "select statement from pg_prepared_statements";
        let texts = for_tests::query_pool(&engine, POOL_SIZE, prepared).await.unwrap();
        let run: BTreeSet<&str> =
            texts.iter().filter_map(|text| name_of.get(text.as_str()).copied()).collect();
        let missing = firsts.iter().find(|first| !run.contains(**first));
        missing.map_or(Ok(run), |missing| Err(format!("{missing} has not")))
    })
    .await;
    engine.shutdown().await;

    for one in &loops {
        let measured = one.measured.iter().map(|measured| &measured.statement);
        for name in measured.chain(&one.unmeasured) {
            run.remove(Statement::named(name).name);
        }
    }
    assert!(run.is_empty(), "add these statements to loops.txt: {run:?}");
}
