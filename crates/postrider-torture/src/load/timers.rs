//! A table with a timer, and schedules, whose jobs a `tail` runs that is killed now and then.
//!
//! Writers set times a few seconds ahead, so that their changes race with claims. Meanwhile the
//! table is altered, rows change behind the triggers' back, and the timer is changed and repaired
//! by commands that are killed and repeated. No time may have two runs, and each that a row has in
//! the end must have one. A schedule must have one run for each minute.
//!
//! A failover or restore sets the jobs back together with the table, so no fault excuses anything.

use std::rc::Rc;
use std::time::Duration;

use postrider_checker::now;
use tokio::task::JoinHandle;
use tokio_postgres::Client;

use super::writes::write_once;
use crate::killer::Killer;
use crate::postgres::rows;
use crate::random::Random;
use crate::world::World;
use crate::{Result, pause, spawn};

const SET: &str = "timers set reminder torture.appointment at --include-past";
const REPAIR: &str = "rewatch torture.appointment";

/// The actions of `change_appointment`. Those that are listed twice are twice as likely.
const ACTIONS: [&str; 9] =
    ["insert", "insert", "move", "move", "save", "save", "clear", "delete", "schedule"];

/// Adds a row that gets its job only from a repair of the timer.
const UNSEEN_INSERT: &str =
    "set local session_replication_role = replica; select torture.change_appointment('insert', 1)";

/// What happens to the table without a trigger firing.
const UNSEEN_CHANGES: [&str; 4] = [
    UNSEEN_INSERT,
    "set local session_replication_role = replica; select torture.change_appointment('move', 2)",
    "alter table torture.appointment alter note type varchar(9), add if not exists extra integer",
    "alter table torture.appointment alter note type text, drop if exists extra",
];

pub(super) async fn set_up(world: &World) -> Result {
    world.operate("jobs declare reminder --max-attempts 100 --backoff 200ms..2s").await?;
    world.postgres.run(include_str!("../sql/timers_setup.sql")).await?;
    world.operate(SET).await.map(drop)
}

pub(super) fn start(world: &Rc<World>) -> Vec<JoinHandle<()>> {
    world.start("reminders".to_owned(), Box::pin(keep_running_jobs(Rc::clone(world))));

    let writers = (0..2).map(|writer| spawn(keep_writing(Rc::clone(world), writer)));
    writers.chain([spawn(keep_operating(Rc::clone(world)))]).collect()
}

async fn keep_running_jobs(world: Rc<World>) -> Result {
    let mut random = Random::new(world.plan.seed, "reminders");
    loop {
        let seconds = if world.has_load.get() { random.between(5, 40) } else { 100 };
        let running = world.operate("tail --kind reminder --exec true --concurrency 4");

        // A fault can end the command too. Jobs that it leaves undone are the checker's business.
        let _ = tokio::time::timeout(Duration::from_secs(seconds.into()), running).await;
        pause(500).await;
    }
}

/// Changes one row in each transaction, and keeps it locked for a moment.
async fn keep_writing(world: Rc<World>, writer: u32) {
    let mut random = Random::new(world.plan.seed, &format!("timers {writer}"));
    let mut client = None;

    while world.has_load.get() {
        let action = random.pick(&ACTIONS);
        let seconds = random.between(0, 4);
        let sql = format!(
            "begin; select torture.change_appointment('{action}', {seconds});
             select pg_sleep({} / 1000.0); {}",
            random.between(0, 150),
            if random.one_in(12) { "rollback" } else { "commit" }
        );

        write_once(&world, &mut client, &sql).await;
        pause(random.between(0, 300)).await;
    }
}

async fn keep_operating(world: Rc<World>) {
    let mut random = Random::new(world.plan.seed, "timer changes");
    let mut killer = Killer::new(&world, "timer");

    while world.has_load.get() {
        let change = format!("set local lock_timeout = '500ms'; {}", random.pick(&UNSEEN_CHANGES));
        if world.postgres.run(&change).await.is_ok() {
            world.journal.count("commands", "unseen changes", 1);
        }
        pause(random.between(0, 4000)).await;

        let shifted = format!("{SET} --before {}s", random.between(1, 3));
        killer.run(&world, random.pick(&[REPAIR, SET, &shifted])).await;
    }
}

/// Repairs what the last changes have hidden from the timer, and ends the schedules.
pub(super) async fn finish(world: &World) -> Result {
    // The writers may have changed every hidden row again, which leaves nothing to repair.
    world.postgres.run(UNSEEN_INSERT).await?;
    Killer::new(world, "timer").insist(world, REPAIR).await;

    let removal = "select postrider.delete_schedule(kind, key) from postrider.schedule
        where kind = 'reminder'";
    world.postgres.run(removal).await.map(drop)
}

/// Compares the times of the rows and the minutes of the schedules with their jobs, at rest.
pub(super) async fn judge(world: &World, client: &Client) -> Result {
    let journal = &world.journal;
    for row in rows(client, include_str!("../sql/timers_verdict.sql")).await? {
        journal.count("checked", "timer", row[0].parse()?);
        if !row[1].is_empty() {
            journal.find("timer", row[1].clone(), journal.began, now(), Vec::new());
        }
    }

    Ok(())
}
