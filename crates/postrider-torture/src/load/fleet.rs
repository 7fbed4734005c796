//! A producer in each database of a fleet, and one more database that joins during the run.
//!
//! Each database has one tenant, of the same name. Everything that a producer commits must be
//! handled in that database, and the effects of a transactional handler must be there exactly once.

use std::rc::Rc;

use postrider_checker::now;
use serde_json::json;
use tokio::task::JoinHandle;

use super::writes::{write_once_in, write_surely};
use crate::databases::{self, FIRST};
use crate::journal::SECOND;
use crate::kinds::Load;
use crate::names::{FLEET_JOBS, FLEET_SENT};
use crate::random::Random;
use crate::report::located;
use crate::world::World;
use crate::world::observations::Work;
use crate::{Result, pause, spawn};

/// The database that joins late.
const LATE: &str = "north";
/// The minimum number of transactions that a producer writes, even if the load is over.
const TRANSACTIONS_MIN: u32 = 5;
/// A pause long enough for a database to fall asleep, unless another load keeps it awake.
const IDLE_SECONDS: u32 = 8;

pub(super) fn start(world: &Rc<World>) -> Vec<JoinHandle<()>> {
    let mut tasks = Vec::from(FIRST.map(|database| spawn(produce(Rc::clone(world), database))));
    tasks.push(world.start(LATE.into(), Box::pin(join_late(Rc::clone(world)))));
    tasks
}

/// Adds a database to the fleet's list, lets the running processes join it, and writes to it as
/// soon as it accepts events. Even the first event must reach every subscriber.
async fn join_late(world: Rc<World>) -> Result {
    let mut random = Random::new(world.plan.seed, "joining");
    pause(world.plan.seconds * random.between(100, 500)).await;

    databases::add(&world, LATE).await?;
    world.journal.say(&format!("{LATE} is on the fleet's list"));

    let listed_at = now();
    let probe = format!("begin; select postrider.record('{FLEET_SENT}', 'probe'); rollback");
    while world.postgres.run_in(LATE, &probe).await.is_err() {
        if world.is_overdue(listed_at) {
            let summary = format!("{LATE} took no events two minutes after it was listed");
            world.journal.find("join", summary, listed_at, now(), Vec::new());
        }
        pause(300).await;
    }

    world.journal.count("checked", "join", 1);
    produce(world, LATE).await;
    Ok(())
}

/// Writes 3 to 15 transactions a second, each with an event and a job, and rolls some back.
async fn produce(world: Rc<World>, database: &'static str) {
    world.observations.borrow_mut().of(database).home = database;
    let mut random = Random::new(world.plan.seed, database);
    let mut client = None;
    let gap_ms = 6000 / world.plan.rate.clamp(20, 100);

    for number in (1..).take_while(|number| world.has_load.get() || *number <= TRANSACTIONS_MIN) {
        let label = format!("parcel {number} of {database}");
        let data = json!({ "label": label, "position": number });
        let subject = format!("depot:{}", random.between(1, 3));
        let statements = format!(
            "select postrider.record('{FLEET_SENT}', '{subject}', '{data}', tenant => '{database}');
             select postrider.enqueue('{FLEET_JOBS}', '{data}', tenant => '{database}');"
        );

        if random.one_in(12) {
            let undone = format!("begin; {statements} rollback");
            write_once_in(&world, database, &mut client, &undone).await;
        } else {
            write_surely(&world, database, &mut client, &label, &statements).await;
            expect(&world, database, &label);
        }

        let seconds_left = (world.planned_end.get() - now()) / SECOND;
        let idles = random.one_in(60) && seconds_left > IDLE_SECONDS.into();
        pause(if idles { IDLE_SECONDS * 1000 } else { random.between(0, 2 * gap_ms) }).await;
    }
}

/// Records that every recipient of the load must handle a parcel.
fn expect(world: &World, database: &str, label: &str) {
    for recipient in world.recipients.iter().filter(|recipient| recipient.load == Load::Fleet) {
        let work = Work { recipient: recipient.name.clone(), label: label.into() };
        world.observations.borrow_mut().of(database).committed.insert(work);
    }
}

/// Compares what was handled with what was committed, once the run is at rest.
pub(super) async fn judge(world: &World) -> Result {
    let journal = &world.journal;
    for database in world.listed.clone().into_inner() {
        let find = |rule, summary| {
            journal.find(rule, located(database, summary), journal.began, now(), Vec::new());
        };
        let done = world.observations.borrow_mut().of(database).done();
        let committed = std::mem::take(&mut world.observations.borrow_mut().of(database).committed);
        journal.count("checked", "fleet", committed.len() as u64);

        for work in committed.difference(&done) {
            find("lost", format!("{work} was committed, but never handled"));
        }
        for work in done.difference(&committed) {
            find("phantom", format!("{work} was handled, but never committed"));
        }

        let effects = include_str!("../sql/fleet_effects.sql").replace("TYPE", FLEET_SENT);
        for summary in world.postgres.run_in(database, &effects).await?.concat() {
            find("database", summary);
        }
    }

    Ok(())
}
