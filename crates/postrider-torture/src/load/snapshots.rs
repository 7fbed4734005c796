//! Tables that already have rows when their watch begins, with a snapshot beside writers.
//!
//! A SQL function applies the events to a copy, in the order of their keys. The copy must end with
//! the content of the tables, and no row may have two snapshot events, although the command is
//! killed and repeated. Each snapshot has a new table, so that none repairs an earlier one.
//!
//! A failover or restore sets the copy back together with the tables, so no fault excuses anything.

use std::rc::Rc;

use postrider_checker::now;
use tokio::task::JoinHandle;
use tokio_postgres::Client;

use super::writes::write_once;
use crate::journal::SECOND;
use crate::killer::Killer;
use crate::postgres::rows;
use crate::random::Random;
use crate::world::World;
use crate::{Result, pause, spawn};

/// The number of writers. Each has its own rows, so that they cannot deadlock with each other.
const WRITERS: u32 = 2;
/// The most tables that a run adds after its first, however long it is.
const TABLES_MAX: u32 = 100;

pub(super) async fn set_up(world: &World) -> Result {
    world.operate("types declare item.changed").await?;
    world.postgres.run(include_str!("../sql/snapshots_setup.sql")).await?;
    world.postgres.run(&next_table(world)).await?;

    let subscription = "subscriptions create copy --type item.changed --in-order block \
        --backoff 200ms..2s --timeout-ms 900000 --sink sql --set function=torture.copy_item";
    world.operate(subscription).await.map(drop)
}

pub(super) fn start(world: &Rc<World>) -> Vec<JoinHandle<()>> {
    let writers = (0..WRITERS).map(|writer| spawn(keep_writing(Rc::clone(world), writer)));
    writers.chain([spawn(keep_taking_snapshots(Rc::clone(world)))]).collect()
}

/// Returns the number of rows that a table begins with.
fn size(world: &World) -> u32 {
    6 * world.plan.rate.clamp(20, 200)
}

fn next_table(world: &World) -> String {
    format!("select torture.next_table({})", size(world))
}

fn command(table: &str) -> String {
    format!("watch torture.item_{table} item.changed {table}:{{id}} --include new --snapshot")
}

/// Inserts, updates and deletes rows of the newest table, and keeps them locked for a moment.
async fn keep_writing(world: Rc<World>, writer: u32) {
    let mut random = Random::new(world.plan.seed, &format!("snapshots {writer}"));
    let mut client = None;
    // A fifth of the ids is beyond the rows that a table begins with.
    let ids_per_writer = size(&world) * 5 / 4 / WRITERS;

    while world.has_load.get() {
        let mut sql = "begin;".to_owned();
        for _ in 0..random.between(1, 3) {
            let id = random.between(0, ids_per_writer) * WRITERS + writer;
            sql += &format!("select torture.change_item({id}, {});", random.one_in(4));
        }
        sql += &format!("select pg_sleep({} / 1000.0);", random.between(0, 150));
        sql += if random.one_in(12) { "rollback" } else { "commit" };

        write_once(&world, &mut client, &sql).await;
        pause(random.between(0, 500)).await;
    }
}

async fn keep_taking_snapshots(world: Rc<World>) {
    let mut killer = Killer::new(&world, "snapshot");
    let mut client = None;
    let mut due = now();
    let gap = i64::from((world.plan.seconds / TABLES_MAX).max(8)) * SECOND;

    while world.has_load.get() {
        if now() >= due
            && let Some(table) = write_once(&world, &mut client, &next_table(&world)).await
            && killer.run(&world, &command(&table)).await
        {
            world.journal.count("commands", "snapshots", 1);
            due = now() + gap;
        }
        pause(500).await;
    }
}

/// Finishes the snapshot of the newest table. If it has already finished, this must record nothing.
pub(super) async fn finish(world: &World) -> Result {
    let newest = world.postgres.run("select max(number) from torture.item_table").await?;
    Killer::new(world, "snapshot").insist(world, &command(&newest[0][0])).await;
    Ok(())
}

/// Compares the copy with the tables, once the run is at rest.
pub(super) async fn judge(world: &World, client: &Client) -> Result {
    let journal = &world.journal;
    for row in rows(client, include_str!("../sql/snapshots_verdict.sql")).await? {
        journal.count("checked", "snapshot", row[0].parse()?);
        journal.count("effects", "snapshots", row[1].parse()?);
        if !row[2].is_empty() {
            journal.find("snapshot", row[2].clone(), journal.began, now(), Vec::new());
        }
    }

    Ok(())
}
