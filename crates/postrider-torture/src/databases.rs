//! The databases of a fleet besides the main one. They are on the run's one server.

use postrider_checker::now;

use crate::kinds::Load;
use crate::report::located;
use crate::world::World;
use crate::{Result, pause};

/// The databases that a fleet begins with.
pub(crate) const FIRST: [&str; 2] = ["east", "west"];

/// Adds the first databases, and has them join the fleet before any process starts.
pub(crate) async fn set_up(world: &World) -> Result {
    for name in FIRST {
        add(world, name).await?;
    }
    world.operate("migrate").await.map(drop)
}

/// Creates a database and adds it to the fleet's list. It has no declarations until it joins.
pub(crate) async fn add(world: &World, name: &'static str) -> Result {
    loop {
        let began = now();
        match try_to_add(world, name).await {
            Err(_) if world.was_disturbed_since(began) => {}
            result => break result?,
        }
        pause(1000).await;
    }

    world.listed.borrow_mut().push(name);
    Ok(())
}

/// One attempt of [`add`]. Every step is safe to repeat after a fault.
async fn try_to_add(world: &World, name: &str) -> Result {
    let postgres = &world.postgres;
    let existing = format!("select datname from pg_database where datname = '{name}'");
    if postgres.run(&existing).await?.is_empty() {
        postgres.run(&format!("create database {name} owner owner")).await?;
    }

    world.operate_in(name, "migrate").await?;
    if world.plan.has(Load::LeastPrivileges) {
        postgres.run_in(name, &world.operate_in(name, "roles operator engine").await?).await?;
    }

    postgres.run_in(name, include_str!("sql/listed_setup.sql")).await?;

    let listing = format!("insert into torture.listed values ('{name}') on conflict do nothing");
    postgres.run(&listing).await.map(drop)
}

/// Reports the jobs that are unfinished at the end of the run. The checker would accept a suspended
/// or held job, but here every awaited event was recorded and every move has ended.
pub(crate) async fn judge(world: &World) -> Result {
    let journal = &world.journal;
    for name in world.listed.clone().into_inner() {
        let unfinished = world.postgres.run_in(name, include_str!("sql/unfinished.sql")).await?;
        for summary in unfinished.concat() {
            journal.find("stuck", located(name, summary), journal.began, now(), Vec::new());
        }
    }
    Ok(())
}
