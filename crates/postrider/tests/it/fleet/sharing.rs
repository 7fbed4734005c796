//! Processes share the databases, and databases share handlers and connections.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use postrider::admin::DatabaseState;
use postrider::{Database, Delivery, Engine, Lanes, OnFailure, Policy, Subscription};
use postrider_testkit::{Proxy, wait_until};
use tokio::sync::Semaphore;

use super::{COMPLETED, LEASE, Stage, fleet, mail};
use crate::fixture::{Fixture, PATIENCE, event_type};
use crate::support::Seen;

const RUNNING: &str = "select count(*) from postrider.job where state = 'running'";

/// Waits until the lease is the only session, and one of these processes has it.
async fn owned_by(database: &Fixture, names: &str) -> String {
    wait_until("one process owns the database", PATIENCE, async || {
        let sql = "select s.name || case when l.service is null then '!' else '' end
            from postrider.session s left join postrider.fleet_lease l on l.session_id = s.id
            where s.ended_at is null";
        match &database.texts(sql).await[..] {
            [name] if names.contains(name) => Ok(name.clone()),
            others => Err(format!("{others:?}")),
        }
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_transactional_handler_works_in_the_database_of_its_event() {
    let stage = Stage::new(2).await;
    let engine = stage.engine().queue("default", 2);
    let engine = engine.subscribe_in_transaction(mail(), |delivery, transaction| {
        Box::pin(async move {
            let name = delivery.database().map_or("none".into(), |of| of.name().to_owned());
            transaction.execute("insert into sent values ($1)", &[&name]).await?;
            Ok(None)
        })
    });
    let engine = engine.start().await.unwrap();
    stage.until_asleep().await;
    for (database, name) in stage.listed.iter().chain([&stage.main]).zip(["d0", "d1", "none"]) {
        database.sql("create table sent (name text)").await;
        database.record_many("order.placed", "order:", 3).await;
        database.wait_count(COMPLETED, 3).await;
        assert_eq!(database.texts("table sent").await, [name; 3]);
    }
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_process_that_joins_takes_its_share_and_inherits_that_of_one_that_dies() {
    let stage = Stage::new(1).await;
    let start = async |name: &str| stage.engine().name(name).start().await.unwrap();
    let mut owner = start("<0>").await;
    let database = &stage.listed[0];
    owned_by(database, "<0>").await;
    // Each newcomer is the owner by chance. If it is not, it inherits.
    let mut was_taken = false;
    let mut was_inherited = false;
    for round in 1_usize.. {
        assert!(round < 40, "taken: {was_taken}, inherited: {was_inherited}");
        let name = format!("<{round}>");
        let newcomer = start(&name).await;
        // An owner on a busy machine may be slow to take over, so later rounds wait longer.
        renewals(&stage, &name, (4 * round.saturating_sub(3)).clamp(4, 60)).await;
        let is_taken = owned_by(database, &format!("<{}>{name}", round - 1)).await == name;
        drop(std::mem::replace(&mut owner, newcomer));
        owned_by(database, &name).await;
        stage.until(|fleet| fleet.processes.len() == 1 && fleet.processes[0].databases == 1).await;
        was_taken = was_taken || is_taken;
        was_inherited = was_inherited || !is_taken;
        if was_taken && was_inherited {
            break;
        }
    }
    owner.shutdown().await;
}

/// Waits until a process has renewed itself that often.
async fn renewals(stage: &Stage, name: &str, count: usize) {
    let sql = format!("select expires_at::text from postrider.fleet_process where name = '{name}'");
    let mut seen = std::collections::BTreeSet::new();
    wait_until("the process renews itself", PATIENCE, async || {
        seen.extend(stage.main.texts(&sql).await);
        (seen.len() >= count).then_some(()).ok_or(format!("{seen:?}"))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dead_process_is_replaced_even_while_the_main_database_is_down() {
    let stage = Stage::new(1).await;
    let proxy = Proxy::to_database(&stage.main.db.url()).await;
    let database = &stage.listed[0];
    let start = async |name: &str| {
        let main = Database::new(&proxy.url_through(&stage.main.db.url())).unwrap();
        let engine = Engine::builder(main).fleet(fleet()).lease(LEASE).name(name);
        let engine = engine.declare(event_type("order.placed"));
        engine.subscribe(mail(), async |_: Delivery| ()).start().await.unwrap()
    };
    let first = start("a").await;
    let second = start("b").await;
    stage.until(|fleet| fleet.processes.len() == 2).await;
    stage.until_asleep().await;
    proxy.cut();
    let (dead, heir) = match owned_by(database, "ab").await.as_str() {
        "a" => (first, second),
        _ => (second, first),
    };
    drop(dead);
    database.record_many("order.placed", "order:", 1).await;
    database.wait_count(COMPLETED, 1).await;
    assert_eq!(heir.counts().completed, 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_limit_of_a_queue_holds_for_all_databases_together() {
    let stage = Stage::new(2).await;
    let shared = Arc::new((Semaphore::new(0), AtomicUsize::new(0), AtomicUsize::new(0)));
    let of_handler = Arc::clone(&shared);
    let engine = stage.engine().queue("default", 2).subscribe(mail(), move |_: Delivery| {
        let shared = Arc::clone(&of_handler);
        async move {
            let (gate, running, most) = &*shared;
            most.fetch_max(running.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
            let _ = gate.acquire().await;
            running.fetch_sub(1, Ordering::SeqCst);
        }
    });
    let engine = engine.start().await.unwrap();
    stage.until_asleep().await;
    for database in stage.listed.iter().chain([&stage.main]) {
        database.record_many("order.placed", "order:", 2).await;
        database.wait_fanned_out().await;
        stage.listed[0].wait_count(RUNNING, 2).await;
    }
    // A claim would rewrite the rows, count an attempt, and hide the backlog.
    stage.until(|fleet| fleet.databases[0].lag_ms > 2_000).await;
    assert_eq!(stage.listed[1].count(&format!("{RUNNING} or ctid > '(0,2)'")).await, 0);
    shared.0.close();
    for database in &stage.listed {
        database.wait_count(COMPLETED, 2).await;
    }
    assert_eq!(shared.2.load(Ordering::SeqCst), 2);
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn databases_take_turns_within_the_budget_and_a_long_job_goes_on_meanwhile() {
    let stage = Stage::new(2).await;
    let gate = Arc::new(Semaphore::new(0));
    let seen = Seen::default();
    let of_handler = Arc::clone(&gate);
    let handler = seen.then(move |delivery| {
        let gate = Arc::clone(&of_handler);
        async move {
            if delivery.event.subject == "long1" {
                let _ = gate.acquire().await;
            }
        }
    });
    let for_one = fleet().connections(1).sleep_after(Duration::from_secs(3600));
    let engine = stage.engine().fleet(for_one).lease(LEASE * 5).drain_limit(Duration::ZERO);
    let without_timeout = mail().policy(Policy { timeout_ms: 3_600_000, ..Policy::default() });
    let engine = engine.subscribe(without_timeout, handler).start().await.unwrap();
    stage.until_asleep().await;
    let [slow, quick] = &stage.listed[..] else { unreachable!() };
    slow.record_many("order.placed", "long", 1).await;
    seen.wait_for(1).await;
    quick.record_many("order.placed", "short", 1).await;
    quick.wait_count(COMPLETED, 1).await;
    gate.close();
    slow.wait_count(COMPLETED, 1).await;
    assert_eq!(seen.subjects("mail"), ["long1", "short1"]);
    stage.until_state("d0", DatabaseState::Asleep).await;
    engine.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_single_permit_reaches_every_kind_of_subscription_in_every_database() {
    let stage = Stage::new(2).await;
    let seen = Seen::default();
    let named = |name: &str| Subscription::new(name, ["order.*"]).unwrap();
    let all = [mail(), named("a").lanes(Lanes::in_order(OnFailure::Block)), named("b").batch(5)];
    let engine = stage.engine().queue("default", 1);
    let engine = all.into_iter().fold(engine, |engine, one| engine.subscribe(one, seen.handler()));
    let engine = engine.start().await.unwrap();
    stage.until_asleep().await;
    let events = postrider_testkit::by_tier(6, 20);
    let record = format!(
        "select postrider.record('order.placed', 'order:1') from generate_series(1, {events})"
    );
    for database in &stage.listed {
        database.sql(&record).await;
    }
    for runs in 1..=2 * 3 * events {
        seen.wait_for(runs).await;
    }
    engine.shutdown().await;
}
