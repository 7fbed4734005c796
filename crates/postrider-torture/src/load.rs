//! The workload: declares what the plan needs, and starts receivers, producers and operators.

pub(crate) mod brokers;
mod fleet;
pub(crate) mod handlers;
pub(crate) mod logins;
mod moves;
pub(crate) mod neighbours;
pub(crate) mod observations;
pub(crate) mod operators;
pub(crate) mod producers;
pub(crate) mod programs;
mod promises;
pub(crate) mod pull;
pub(crate) mod replays;
mod snapshots;
pub(crate) mod sources;
mod steps;
mod timers;
mod twins;
mod webhooks;
mod writes;

use std::rc::Rc;

use tokio::task::JoinHandle;
use tokio_postgres::Client;

use crate::kinds::Load;
use crate::names::{BACKFILLED, FLEET_SENT};
use crate::world::World;
use crate::{Result, databases, recipients};

/// Installs the schema, starts the receivers and declares the recipients.
pub(crate) async fn set_up(world: &Rc<World>) -> Result {
    let setup = include_str!("sql/setup.sql").replace("{password}", &world.postgres.password);
    world.postgres.run(&setup).await?;
    world.operate("migrate").await?;

    let privileges = if world.plan.has(Load::LeastPrivileges) {
        world.operate("roles operator engine").await?
    } else {
        "grant owner to engine".to_owned()
    };
    world.postgres.run(&privileges).await?;

    let mut types = recipients::TYPES.to_vec();
    if world.plan.has(Load::Moves) {
        types.extend(twins::TYPES);
    }
    if world.plan.has(Load::Fleet) {
        types.push(FLEET_SENT);
    }
    world.operate(&format!("types declare --external {}", types.join(" "))).await?;

    if world.plan.has(Load::Logins) {
        logins::start_provider(world).await?;
    }

    for recipient in &world.recipients {
        let name = &recipient.name;
        let command = match recipient.load {
            Load::Webhooks => format!("endpoints create {}", webhooks::start(world, name).await?),
            Load::Logins => format!("endpoints create {}", logins::start(world, recipient).await?),
            Load::Brokers => {
                format!("subscriptions create {name} {}", brokers::start(world, name).await?)
            }
            _ if name == BACKFILLED => continue,
            _ if recipient.types.is_empty() => format!("jobs declare {name}"),
            _ => format!("subscriptions create {name}"),
        };
        world.operate(&format!("{command} {}", recipient.flags())).await?;
    }

    promises::record_promises(world).await?;

    prepare_loads(world).await
}

/// Sets up what the loads need besides their recipients.
async fn prepare_loads(world: &Rc<World>) -> Result {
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
    if world.plan.has(Load::Sources) {
        sources::set_up(world).await?;
    }
    if world.plan.has(Load::Snapshots) {
        snapshots::set_up(world).await?;
    }
    if world.plan.has(Load::Timers) {
        timers::set_up(world).await?;
    }

    // The databases of a fleet come last, because they join with the declarations above.
    if world.plan.has_fleet() {
        databases::set_up(world).await?;
    }
    if world.plan.has(Load::Moves) {
        moves::set_up(world).await?;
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
    if world.plan.has(Load::Moves) {
        tasks.push(crate::spawn(moves::run(Rc::clone(world))));
    }
    if world.plan.has(Load::Fleet) {
        tasks.extend(fleet::start(world));
    }
    if world.plan.has(Load::Sources) {
        tasks.extend(sources::start(world));
    }
    if world.plan.has(Load::Snapshots) {
        tasks.extend(snapshots::start(world));
    }
    if world.plan.has(Load::Timers) {
        tasks.extend(timers::start(world));
    }

    tasks
}

/// Applies the rules that are specific to each load, once the run is at rest. `client` is connected
/// to the main database.
pub(crate) async fn judge(world: &World, client: &Client) -> Result {
    for load in &world.plan.loads {
        match load {
            Load::Steps => steps::judge(world, client).await?,
            Load::Programs => programs::judge(world, client).await?,
            Load::Neighbours => neighbours::judge(world, client).await?,
            Load::Moves => moves::judge(world),
            Load::Fleet => fleet::judge(world).await?,
            Load::Sources => sources::judge(world, client).await?,
            Load::Snapshots => snapshots::judge(world, client).await?,
            Load::Timers => timers::judge(world, client).await?,
            _ => {}
        }
    }

    databases::judge(world).await
}
