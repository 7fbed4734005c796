//! Commands that operators run during the load. Faults may make any of them fail.

use std::rc::Rc;

use postrider_checker::{Action, Fact};
use tokio::task::JoinHandle;

use crate::kinds::Load;
use crate::random::Random;
use crate::world::World;
use crate::{Result, pause, spawn};

/// The command that watches the accounts.
pub(super) const WATCH: &str =
    "watch torture.account account.changed account:{id} --columns balance";

/// The recipients that operators act on.
const CHORES: &str = "chores";
const BATCHED_CHORES: &str = "batched-chores";

/// Finds the endpoints that have unfinished deliveries.
const BUSY_ENDPOINTS: &str = "select distinct j.key from postrider.job j
    join postrider.subscription s on s.id = j.subscription_id where s.name = 'webhook.delivery'";

/// Commands that end with a recipient's name.
const BULK: [(&str, Option<Action>); 6] = [
    ("jobs bulk cancel --subscription", Some(Action::Cancel)),
    ("jobs bulk retry --subscription", Some(Action::Retry)),
    ("jobs bulk move --in 2s --subscription", None),
    ("subscriptions pause", None),
    ("subscriptions resume", None),
    ("subscriptions resume", None),
];

pub(super) fn start(world: &Rc<World>) -> Vec<JoinHandle<()>> {
    let loads = [
        (Load::Bulk, 5),
        (Load::Batches, 4),
        (Load::Watches, 20),
        (Load::Webhooks, 30),
        (Load::Logins, 10),
        (Load::Moves, 15),
    ];

    let loads = loads.into_iter().filter(|(load, _)| world.plan.has(*load));
    loads.map(|(load, seconds)| spawn(keep_acting(Rc::clone(world), load, seconds))).collect()
}

async fn keep_acting(world: Rc<World>, load: Load, mean_seconds: u32) {
    let mut random = Random::new(world.plan.seed, &load.to_string());
    while world.has_load.get() {
        if random.one_in(mean_seconds * 2) {
            world.journal.count_command(&load.to_string(), &act(&world, load, &mut random).await);
        }
        pause(500).await;
    }
}

async fn act(world: &World, load: Load, random: &mut Random) -> Result {
    let name = if load == Load::Batches { BATCHED_CHORES } else { CHORES };
    let (command, action) = match load {
        Load::Webhooks | Load::Logins | Load::Moves => return retry_endpoints(world).await,
        Load::Watches => {
            (format!("{WATCH} --include {}", random.pick(&["none", "new", "both"])), None)
        }
        Load::Batches if random.one_in(3) => {
            let jobs = world.postgres.run(include_str!("../sql/batched_job.sql")).await?.concat();
            let Some(job) = jobs.first() else { return Ok(()) };
            (format!("jobs cancel {job}"), Some(Action::Cancel))
        }
        _ => {
            let (command, action) = random.pick(&BULK);
            (format!("{command} {name}"), action)
        }
    };

    match action {
        Some(action) => act_on(world, name, &command, action).await,
        None => world.operate(&command).await.map(drop),
    }
}

/// Runs a command, and records its action every second until it ends, because it may take effect at
/// any time in between.
async fn act_on(world: &World, name: &str, command: &str, action: Action) -> Result {
    let recording = async {
        loop {
            let recipient = Some(name.into());
            world.journal.record(Fact::Operator { action, recipient, item: None });
            pause(1000).await;
        }
    };

    tokio::select! {
        biased;
        never = recording => never,
        result = world.operate(command) => result.map(drop),
    }
}

/// Retries failed webhooks now, because their next attempt may be hours away.
pub(crate) async fn retry_endpoints(world: &World) -> Result {
    for database in world.databases() {
        for id in world.postgres.run_in(database, BUSY_ENDPOINTS).await?.concat() {
            if world.operate_in(database, &format!("endpoints retry {id}")).await.is_err() {
                // The first releases lack the command.
                let bulk = "jobs bulk move --subscription webhook.delivery --in 1s";
                world.operate_in(database, bulk).await?;
            }
        }
    }
    Ok(())
}

/// Ends whatever would keep the system from coming to rest.
pub(crate) async fn finish(world: &World) -> Result {
    for (load, name) in [(Load::Bulk, CHORES), (Load::Batches, BATCHED_CHORES)] {
        if world.plan.has(load) {
            world.operate(&format!("subscriptions resume {name}")).await?;
            world.operate(&format!("jobs bulk move --subscription {name} --in 1s")).await?;
        }
    }

    if world.plan.has(Load::Schedules) {
        for database in world.databases() {
            world.operate_in(database, "periodic pause clock").await?;
        }
    }

    if world.plan.has(Load::Steps) {
        super::steps::finish(world).await?;
    }
    if world.plan.has(Load::Programs) {
        super::programs::finish(world).await?;
    }
    if world.plan.has(Load::Snapshots) {
        super::snapshots::finish(world).await?;
    }
    if world.plan.has(Load::Timers) {
        super::timers::finish(world).await?;
    }

    super::replays::backfill(world).await
}
