//! Causes the planned faults, and undoes each when its time is over.
//!
//! A fault waits for its time, then for any fault that it must not overlap, then for its point. The
//! connection or handler stays at that point until the fault is in force.

mod database;
mod processes;
mod server;

use std::rc::Rc;
use std::time::Duration;

use nix::sys::signal::Signal;
use postrider_checker::{Effect, Micros, now};
use postrider_harness::Conditions;
use tokio::sync::mpsc;

use crate::journal::SECOND;
use crate::kinds::{Kind, Target};
use crate::load::{producers, pull};
use crate::plan::Fault;
use crate::proxy::{Hold, Proxy};
use crate::world::World;
use crate::{Result, describe, pause};

/// How long a fault waits for its point before it begins anyway.
const POINT_TIMEOUT: Duration = Duration::from_secs(15);
/// How long after the planned end of a run a fault may still begin. Restores and failovers take
/// longer as the database grows, and would otherwise prolong a run many times over.
const OVERTIME: Micros = 120 * SECOND;

/// Runs one fault from its start to its end.
pub(crate) async fn run(world: Rc<World>, mut fault: Fault) -> Result {
    pause(fault.at * 1000).await;
    let _turn = match (fault.kind, fault.target) {
        (Kind::Kill | Kind::Freeze | Kind::Deploy, Some(target)) => {
            Some(world.process(target).turn.lock().await)
        }
        (Kind::Silence | Kind::CutCommit | Kind::Outage | Kind::Slow, _) => None,
        (kind, _) if kind.changes_server() => {
            Some(world.turns[Kind::ServerKill as usize].lock().await)
        }
        (kind, _) => Some(world.turns[kind as usize].lock().await),
    };

    if now() > world.planned_end.get() + OVERTIME {
        world.journal.count("skipped", &fault.kind.to_string(), 1);
        return Ok(());
    }
    if fault.kind.rewinds() {
        return Box::pin(server::rewind(&world, fault)).await;
    }

    let hold = reach_point(&world, &mut fault).await;
    let id = world.journal.begin(fault, effect(&fault));
    let result = Box::pin(cause(&world, fault, hold)).await;
    world.journal.end(id);
    result
}

/// Returns what the checker may excuse because of a fault.
fn effect(fault: &Fault) -> Effect {
    match fault.kind {
        kind if kind.is_harmless() => Effect::Delay,
        Kind::Freeze | Kind::ClockStep | Kind::LateAck => Effect::Freeze,
        Kind::ServerKill | Kind::DiskFull => Effect::ServerCrash,
        _ => Effect::Interrupt,
    }
}

/// Returns the processes that a fault affects.
fn targets(world: &World, fault: &Fault) -> Vec<Target> {
    fault.target.map_or_else(|| world.plan.processes(), |target| vec![target])
}

fn proxies(world: &World, fault: &Fault) -> Vec<Rc<Proxy>> {
    if fault.kind == Kind::ReceiverOutage {
        return world.receivers.borrow().clone();
    }
    targets(world, fault).iter().map(|target| Rc::clone(&world.process(*target).proxy)).collect()
}

/// Waits until a target is at the fault's point. Removes the point from `fault` if none gets there.
async fn reach_point(world: &World, fault: &mut Fault) -> Option<Hold> {
    let point = fault.point?;

    let (sender, mut holds) = mpsc::channel(1);
    proxies(world, fault).iter().for_each(|proxy| proxy.trap(point, sender.clone()));
    let hold = tokio::time::timeout(POINT_TIMEOUT, holds.recv()).await.ok().flatten();

    let group = if hold.is_some() { "points" } else { "points missed" };
    world.journal.count(group, &point.to_string(), 1);

    fault.point = hold.as_ref().map(|_| point);
    hold
}

/// Lets the paused connection continue, and waits until the fault's time is over.
async fn release_and_wait(fault: &Fault, hold: Option<Hold>) {
    drop(hold);
    pause(fault.seconds * 1000).await;
}

async fn cause(world: &Rc<World>, fault: Fault, hold: Option<Hold>) -> Result {
    let signal = |signal| fault.target.map(|target| world.process(target).signal(signal));
    match fault.kind {
        Kind::Kill | Kind::Freeze => {
            signal(if fault.kind == Kind::Kill { Signal::SIGKILL } else { Signal::SIGSTOP });
            release_and_wait(&fault, hold).await;
            signal(Signal::SIGCONT);
        }
        Kind::Silence | Kind::CutCommit | Kind::Outage | Kind::Slow | Kind::ReceiverOutage => {
            let proxies = proxies(world, &fault);
            proxies.iter().for_each(|proxy| proxy.change(|now| disturb(now, &fault, 1)));
            release_and_wait(&fault, hold).await;
            proxies.iter().for_each(|proxy| proxy.change(|now| disturb(now, &fault, -1)));
        }
        Kind::Terminate => tolerate(world, &fault, database::terminate(world, fault.target).await),
        kind if kind.changes_server() => server::disturb(world, fault, hold).await?,
        kind => {
            drop(hold);
            let attempt = match kind {
                Kind::Pooler => return processes::use_pooler(world, fault).await,
                Kind::Deploy => processes::deploy(world, fault).await,
                Kind::OpenWriter => producers::write_slowly(world, fault.seconds).await,
                Kind::SchemaChange => database::change_schema(world, &fault).await,
                Kind::LateAck => pull::acknowledge_late(world, fault.seconds).await,
                _ => return database::disturb(world, fault).await,
            };
            tolerate(world, &fault, attempt);
        }
    }
    Ok(())
}

/// Records that a fault was cut short, usually by another fault.
fn tolerate(world: &World, fault: &Fault, attempt: Result) {
    if let Err(error) = attempt {
        world.journal.count("cut short", &fault.kind.to_string(), 1);
        world.journal.say(&format!("{} was cut short: {}", fault.kind, describe(&*error)));
    }
}

/// Adds a network fault to a proxy's conditions (`step` is 1), or removes it (-1).
fn disturb(conditions: &mut Conditions, fault: &Fault, step: i32) {
    let drops_packets = fault.kind == Kind::Outage && fault.variant % 3 == 2;
    if fault.kind == Kind::Silence || drops_packets {
        conditions.silences += step;
        // Afterwards the delayed bytes arrive, or the connections turn out to be dead.
        conditions.cuts += u64::from(step < 0 && fault.variant % 2 == 1);
    } else if fault.kind == Kind::Slow {
        let delay = Duration::from_millis([20, 100, 400][fault.variant as usize % 3]);
        conditions.delay =
            if step > 0 { conditions.delay + delay } else { conditions.delay - delay };
    } else if fault.kind == Kind::CutCommit {
        conditions.cuts += u64::from(step > 0);
    } else {
        conditions.refusals += step;
    }
}
