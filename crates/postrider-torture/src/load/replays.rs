//! Replays to a pull subscription, and an ordered subscription that starts late with a backfill.
//!
//! The replays cover consecutive periods, so no event is replayed twice and all replays can share
//! one name in the history. Their ids are no use for that: older programs omit them, and a restore
//! reuses them.

use std::rc::Rc;

use postrider_checker::{Action, Fact};
use tokio_postgres::Client;

use crate::names::{BACKFILLED, REPLAYED};
use crate::postgres::rows;
use crate::random::Random;
use crate::world::World;
use crate::{Result, pause};

pub(super) async fn keep_replaying(world: Rc<World>) {
    let mut random = Random::new(world.plan.seed, "replays");
    let mut since = "beginning".to_owned();

    let recipient = Some(REPLAYED.into());
    world.journal.record(Fact::Operator { action: Action::Replay, recipient, item: None });

    while world.has_load.get() {
        pause(500).await;
        let (name, result) = match random.between(1, 100) {
            1 => ("backfills", backfill(&world).await),
            2..=5 => ("replays", replay(&world, &mut since, random.pick(&[3, 20, 1000])).await),
            _ => continue,
        };
        world.journal.count_command(name, &result);
    }
}

async fn replay(world: &World, since: &mut String, backlog_max: u32) -> Result {
    let sql = r#"select to_char(now(), 'YYYY-MM-DD"T"HH24:MI:SS"Z"')"#;
    let until = world.postgres.run(sql).await?.concat().concat();
    if since != "beginning" && until <= *since {
        Err("no time has passed on the server's clock")?;
    }

    // A command that fails may have started its replay, so the period is not used again.
    let since = std::mem::replace(since, until.clone());
    let flags = format!("--since {since} --until {until} --backlog-max {backlog_max}");
    world.operate(&format!("replay --subscription {REPLAYED} {flags}")).await.map(drop)
}

/// Creates the late subscription, unless it exists. A restore may have removed it.
pub(super) async fn backfill(world: &World) -> Result {
    let sql = format!("select id from postrider.subscription where name = '{BACKFILLED}'");
    if world.postgres.run(&sql).await?.is_empty()
        && let Some(late) = world.recipients.iter().find(|recipient| recipient.name == BACKFILLED)
    {
        world.operate(&format!("subscriptions create {BACKFILLED} {}", late.flags())).await?;
    }
    Ok(())
}

/// Tells the checker which events the accepted replays had to deliver.
pub(crate) async fn record_expected(world: &World, client: &Client) -> Result {
    for items in rows(client, include_str!("../sql/replayed.sql")).await?.concat().chunks(1000) {
        world.journal.count("events", "replayed", items.len() as u64);
        let recipient = REPLAYED.into();
        let replay = REPLAYED.into();
        world.journal.record(Fact::ReplayExpected { recipient, replay, items: items.to_vec() });
    }
    Ok(())
}
