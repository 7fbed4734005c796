//! Healthy jobs, and beside them one guilty job after another that harms its process.
//!
//! A healthy job has a single attempt, so it is discarded if it is charged for its neighbour, which
//! the rule `attempt-lost` reports. A guilty job must be discarded with an error that names its
//! misdeed. To the checker, a misdeed is a fault.

use std::rc::Rc;

use postrider_checker::{Effect, Fact, Micros, now};
use tokio_postgres::Client;

use super::writes::write_once;
use crate::journal::SECOND;
use crate::kinds::{Kind, Load, Target};
use crate::names::HEALTHY;
use crate::postgres::rows;
use crate::random::Random;
use crate::world::World;
use crate::world::misdeeds::Misdeed;
use crate::{Result, pause, spawn};

/// The first id of a misdeed in the history, beyond those of planned faults.
const FIRST_ID: u64 = 1_000_000;

const ALONE: &str = "the job ran alone, so it is the likely cause";
const TIMEOUT: &str = "took longer than";

static MISDEEDS: [Misdeed; 5] = [
    // A panic, an unhandled rejection, or `KeyboardInterrupt` in a task.
    Misdeed { name: "throw", attempts: 1, seconds: 0, may_end_process: false, errors: &["thrown"] },
    // For longer than the timeout of healthy jobs.
    Misdeed { name: "block", attempts: 1, seconds: 20, may_end_process: false, errors: &[TIMEOUT] },
    Misdeed { name: "abort", attempts: 3, seconds: 20, may_end_process: true, errors: &[ALONE] },
    Misdeed { name: "hang", attempts: 1, seconds: 90, may_end_process: true, errors: &[TIMEOUT] },
    Misdeed {
        name: "exit",
        attempts: 3,
        seconds: 20,
        may_end_process: true,
        errors: &[ALONE, "SystemExit", "with the exit code 3"],
    },
];

fn named(name: &str) -> Result<&'static Misdeed> {
    let misdeed = MISDEEDS.iter().find(|misdeed| misdeed.name == name);
    Ok(misdeed.ok_or_else(|| format!("there is no misdeed `{name}`"))?)
}

/// Enqueues two healthy jobs a second, and the misdeeds in turn.
pub(super) async fn keep_enqueueing(world: Rc<World>) {
    let mut random = Random::new(world.plan.seed, "neighbours");
    let mut client = None;
    let mut next = random.index(MISDEEDS.len());

    while world.has_load.get() {
        let Misdeed { name, attempts, .. } = MISDEEDS[next % MISDEEDS.len()];
        let sql = include_str!("../sql/neighbours_enqueue.sql").replace("MISDEED", name);
        let sql = sql.replace("ATTEMPTS", &attempts.to_string());
        next += usize::from(write_once(&world, &mut client, &sql).await.as_deref() == Some("t"));
        pause(random.between(0, 1000)).await;
    }
}

/// Records that a process is about to commit a misdeed.
pub(super) fn note(world: &Rc<World>, process: &str, name: &str) -> Result {
    let misdeed = named(name)?;

    let mut all = world.misdeeds.0.borrow_mut();
    let id = FIRST_ID + all.len() as u64;
    all.push((misdeed, process.into(), now() + i64::from(misdeed.seconds) * SECOND));

    world.journal.count("misdeeds", name, 1);

    let name = format!("{name} by a job in {process}");
    world.journal.say(&name);

    if misdeed.seconds > 0 {
        // A blocked process may lose its lease.
        let effect = if misdeed.may_end_process { Effect::Interrupt } else { Effect::Freeze };
        let fault = postrider_checker::Fault { id, name, effect, process: None };
        world.journal.record(Fact::FaultBegan(fault));

        let world = Rc::clone(world);
        spawn(async move {
            pause(misdeed.seconds * 1000).await;
            world.journal.record(Fact::FaultEnded { id });
        });
    }

    Ok(())
}

/// Returns whether this load explains the exit of a process that started at `began`.
pub(crate) fn explain_exit(world: &World, target: Target, process: &str, began: Micros) -> bool {
    let misdeeds = world.misdeeds.0.borrow();
    let is_guilty = misdeeds
        .iter()
        .any(|(misdeed, by, until)| misdeed.may_end_process && by == process && now() <= *until);

    // With this load, a `--worker` considers itself stuck so soon that a freeze can end it.
    let is_impatient = world.plan.has(Load::Neighbours) && !world.machine.workers.is_empty();
    let mut faults = world.journal.faults_between(began, now()).into_iter();
    let was_frozen = faults.any(|fault| fault.kind == Kind::Freeze && fault.target == Some(target));
    is_guilty || is_impatient && was_frozen && target.is_worker()
}

/// Checks the end of each guilty job, once the run is at rest. A fault may change its error.
pub(crate) async fn judge(world: &World, client: &Client) -> Result {
    let journal = &world.journal;
    for row in rows(client, include_str!("../sql/neighbours_ends.sql")).await? {
        let id = &row[0];
        let misdeed = named(&row[1])?;
        let state = &row[2];
        let error = &row[3];
        let created: Micros = row[4].parse()?;
        let ended: Micros = row[5].parse()?;

        let is_named = misdeed.errors.iter().any(|words| error.contains(words));
        journal.count("checked", "guilty", 1);

        if state != "discarded" || !is_named && !journal.was_disturbed(created, ended) {
            let name = misdeed.name;
            let summary = format!("job {id} is guilty of `{name}`, but was {state} with: {error}");
            journal.find("guilty", summary, created, ended, Vec::new());
        }
    }

    let completed = "select count(*) from postrider.job_history h
        join postrider.subscription s on s.id = h.subscription_id
        where s.name = 'healthy' and h.state = 'completed' having count(*) > 0";
    for count in rows(client, completed).await?.concat() {
        journal.count("effects", HEALTHY, count.parse()?);
    }

    Ok(())
}
