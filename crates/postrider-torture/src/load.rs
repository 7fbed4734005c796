//! The workload: declares what the plan needs, and starts receivers, producers and operators.

pub(crate) mod brokers;
pub(crate) mod handlers;
pub(crate) mod neighbours;
pub(crate) mod operators;
pub(crate) mod producers;
pub(crate) mod programs;
pub(crate) mod pull;
pub(crate) mod recipients;
pub(crate) mod replays;
pub(crate) mod steps;
mod webhooks;

use std::rc::Rc;

use tokio::task::JoinHandle;

use crate::Result;
use crate::kinds::Load;
use crate::world::World;

/// Installs the schema, starts the receivers and declares the recipients.
pub(crate) async fn set_up(world: &Rc<World>) -> Result {
    let setup = include_str!("sql/setup.sql").replace("{password}", &world.postgres.password);
    world.postgres.run(&setup).await?;
    world.operate("migrate").await?;
    let privileges = match world.plan.has(Load::LeastPrivileges) {
        true => world.operate("roles operator engine").await?,
        false => "grant owner to engine".to_owned(),
    };
    world.postgres.run(&privileges).await?;
    world.operate(&format!("types declare --external {}", recipients::TYPES.join(" "))).await?;
    for recipient in &world.recipients {
        let name = &recipient.name;
        let command = match recipient.load {
            Load::Webhooks => format!("endpoints create {}", webhooks::start(world, name).await?),
            Load::Brokers => {
                format!("subscriptions create {name} {}", brokers::start(world, name).await?)
            }
            _ if name == replays::BACKFILLED => continue,
            _ if recipient.types.is_empty() => format!("jobs declare {name}"),
            _ => format!("subscriptions create {name}"),
        };
        world.operate(&format!("{command} {}", recipient.flags())).await?;
    }
    recipients::record_promises(world).await?;
    if world.plan.has(Load::Steps) {
        steps::set_up(world).await?;
    }
    if world.plan.has(Load::Programs) {
        programs::set_up(world).await?;
    }
    if world.plan.has(Load::Watches) {
        world.operate(operators::WATCH).await?;
    }
    if world.plan.has(Load::Adoptions) {
        world.operate("adopt outbox torture.outbox --unsent false --apply").await?;
    }
    if world.plan.has(Load::Schedules) {
        let schedule = ["periodic", "declare", "clock", "ticks", "*/2 * * * * *"];
        let catch_up = ["--catch-up", "all", "--catch-up-max", "1000"];
        world.operate_with(0, &[&schedule[..], &catch_up].concat()).await?;
    }
    Ok(())
}

/// Starts the clients. Returns the tasks that end with the load.
pub(crate) fn start(world: &Rc<World>) -> Vec<JoinHandle<()>> {
    pull::start(world);
    let mut tasks = producers::start(world);
    tasks.extend(operators::start(world));
    if world.plan.has(Load::Replays) {
        tasks.push(crate::spawn(replays::keep_replaying(Rc::clone(world))));
    }
    if world.plan.has(Load::Steps) {
        tasks.push(crate::spawn(steps::keep_starting(Rc::clone(world))));
    }
    if world.plan.has(Load::Programs) {
        tasks.push(crate::spawn(programs::keep_starting(Rc::clone(world))));
    }
    if world.plan.has(Load::Neighbours) {
        tasks.push(crate::spawn(neighbours::keep_enqueueing(Rc::clone(world))));
    }
    tasks
}
