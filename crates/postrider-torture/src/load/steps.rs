//! Processes with steps, sleeps, waits, groups and discard events.
//!
//! One to five start each second, as jobs and as deliveries. Each has four steps in transactions, a
//! sleep, and a wait whose event is recorded before, around or after its start. It then waits for a
//! group whose members add members. The waits last a day, so no timeout hides a lost wake-up.
//!
//! The evidence is in the application's tables and not in the history. A failover or restore sets
//! them back together with Postrider's, so no fault excuses a missing or repeated effect.

use std::rc::Rc;

use postrider_checker::now;
use tokio_postgres::Client;

use super::writes::write_once;
use crate::postgres::rows;
use crate::random::Random;
use crate::world::World;
use crate::{Result, pause};

const TYPES: &str = "process.started process.signalled process.joined member.discarded";

/// What `torture-worker --steps` handles. A wake-up has to reach a job in a lane, and one that came
/// in a batch. Members have so few attempts that a rescue discards some.
const RECIPIENTS: [&str; 3] = [
    "jobs declare process --max-attempts 1000 --lanes tenant --running 4",
    "subscriptions create process-delivery --max-attempts 1000 --type process.started --batch 4",
    "jobs declare member --max-attempts 2 --discard-event member.discarded",
];

/// The rules of `steps_verdict.sql`.
const RULES: [&str; 4] = ["step", "wait", "group", "discard-event"];

pub(super) async fn set_up(world: &World) -> Result {
    world.operate(&format!("types declare {TYPES}")).await?;

    for command in RECIPIENTS {
        world.operate(&format!("{command} --queue steps --backoff 200ms..2s")).await?;
    }

    world.postgres.run(include_str!("../sql/steps_setup.sql")).await.map(drop)
}

/// Starts one to five processes a second, and records the events that should come late.
pub(super) async fn keep_starting(world: Rc<World>) {
    let mut random = Random::new(world.plan.seed, "steps");
    let mut client = None;
    let gap_ms = 40_000 / world.plan.rate.clamp(20, 100);

    while world.has_load.get() {
        let mut sql = "begin; select torture.signal_late(false);".to_owned();
        for _ in 0..random.between(1, 3) {
            let tenant = random.between(0, 1);
            let is_delivery = random.one_in(2);
            let timing = random.pick(&["before", "around", "after"]);
            sql +=
                &format!("select torture.start_process('t{tenant}', '{timing}', {is_delivery});");
        }
        sql += if random.one_in(12) { "rollback" } else { "commit" };
        write_once(&world, &mut client, &sql).await;
        pause(random.between(0, 2 * gap_ms)).await;
    }
}

/// Records the remaining events, so that every process can end.
pub(super) async fn finish(world: &World) -> Result {
    world.postgres.run("select torture.signal_late(true)").await.map(drop)
}

/// Compares the effects with the processes, once the run has come to rest.
pub(super) async fn judge(world: &World, client: &Client) -> Result {
    let journal = &world.journal;
    for row in rows(client, include_str!("../sql/steps_verdict.sql")).await? {
        let rule = RULES.into_iter().find(|rule| *rule == row[0]).ok_or("a rule has no name")?;
        journal.count("checked", rule, row[1].parse()?);
        if !row[2].is_empty() {
            journal.find(rule, row[2].clone(), journal.began, now(), Vec::new());
        }
    }

    let effects = "select count(*) from torture.step_effect having count(*) > 0";
    for count in rows(client, effects).await?.concat() {
        journal.count("effects", "steps", count.parse()?);
    }

    Ok(())
}
