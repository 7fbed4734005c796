//! Faults that other users of a database cause with SQL.

use super::{release_and_wait, tolerate};
use crate::kinds::{Kind, Load, Target};
use crate::load::producers;
use crate::plan::Fault;
use crate::postgres::value;
use crate::world::World;
use crate::{Result, pause};

/// Defaults that suit an application and would hurt an engine. A fault sets two thirds of them.
const DEFAULTS: [&str; 15] = [
    "default_transaction_isolation = serializable",
    "default_transaction_read_only = on",
    "statement_timeout = 200",
    "lock_timeout = 1",
    "idle_in_transaction_session_timeout = 500",
    "idle_session_timeout = 2000",
    "search_path = ''",
    "standard_conforming_strings = off",
    "datestyle = 'SQL, DMY'",
    "intervalstyle = sql_standard",
    "timezone = 'Pacific/Chatham'",
    "plan_cache_mode = force_generic_plan",
    "bytea_output = escape",
    "synchronous_commit = off",
    "work_mem = 64",
];

/// The tables that are almost empty until a burst comes.
const QUEUES: [&str; 4] = ["postrider.owed", "postrider.job", "postrider.lane", "postrider.lease"];

/// Analyzes `TABLE`, and stops autovacuum from refreshing its statistics.
const FREEZE: &str = "begin; alter table TABLE set (autovacuum_enabled = off); analyze TABLE; end;";

/// Changes that a schema tool makes to `TABLE`. The last one swaps it for a copy, where `REPAIR`
/// stands for the statement that moves its triggers.
const CHANGES: [&str; 5] = [
    "alter table torture.TABLE add column if not exists added text",
    "alter table torture.TABLE alter column added type varchar(99)",
    "create index if not exists TABLE_added on torture.TABLE (added)",
    "alter table torture.TABLE drop column if exists added cascade",
    "lock table torture.TABLE;
     create table torture.copy (like torture.TABLE including all);
     insert into torture.copy table torture.TABLE;
     alter table torture.TABLE rename to retired; alter table torture.copy rename to TABLE;
     REPAIR; drop table torture.retired cascade",
];

/// Alters the watched and the adopted table once a second. Each write must still become an event.
pub(super) async fn change_schema(world: &World, fault: &Fault) -> Result {
    let adopt = r#"select postrider.adopt_begin('torture.outbox', '{"unsent": "false"}');
        select postrider.adopt_step(id, false) from postrider.adoption, generate_series(1, 2)"#;
    let rewatch = "select postrider.rewatch('torture.account')";
    let tables = [(Load::Watches, "account", rewatch), (Load::Adoptions, "outbox", adopt)];

    for change in CHANGES.iter().cycle().take(fault.seconds as usize) {
        for (_, table, repair) in tables.iter().filter(|(load, ..)| world.plan.has(*load)) {
            let change = change.replace("TABLE", table).replace("REPAIR", repair);
            // A change that does not get its lock must not keep writers waiting.
            let sql = format!("set role owner; set lock_timeout = '500ms'; {change}");
            let outcome = if world.postgres.run(&sql).await.is_ok() { "made" } else { "failed" };
            world.journal.count("schema changes", outcome, 1);
        }
        pause(1000).await;
    }
    Ok(())
}

/// Terminates the backends of one process, or of all.
pub(super) async fn terminate(world: &World, target: Option<Target>) -> Result {
    let name = target.map_or("%".into(), |target| target.to_string());
    let sql = format!(
        "select pg_terminate_backend(pid) from pg_stat_activity
         where usename in ('engine', 'owner') and application_name like '{name}%'"
    );
    world.postgres.run(&sql).await.map(drop)
}

pub(super) async fn disturb(world: &World, fault: Fault) -> Result {
    tolerate(world, &fault, keep_in_force(world, &fault).await);

    let undo = match fault.kind {
        Kind::Publication => "drop publication if exists everything",
        Kind::Defaults => "alter role engine reset all; alter role owner reset all",
        Kind::StaleStatistics => {
            &QUEUES.map(|table| format!("alter table {table} reset (autovacuum_enabled);")).concat()
        }
        _ => return Ok(()),
    };

    // Wait until the server is up, and no failover can bring the fault back.
    let _turn = world.turns[Kind::ServerKill as usize].lock().await;
    world.postgres.run(undo).await.map(drop)
}

/// Causes the fault on a connection that stays open for its duration.
async fn keep_in_force(world: &World, fault: &Fault) -> Result {
    let client = world.postgres.connect().await?;
    let sql = match fault.kind {
        Kind::Snapshot => "begin isolation level repeatable read; select 1",
        Kind::Slot => "select pg_create_logical_replication_slot('unread', 'pgoutput', true)",
        Kind::Publication => "create publication everything for all tables",
        Kind::NotifyFull => "begin; listen torture; commit; begin; select 1",
        Kind::StaleStatistics => &QUEUES.map(|table| FREEZE.replace("TABLE", table)).concat(),
        _ => {
            let skipped = fault.variant as usize % 3;
            let chosen = DEFAULTS.iter().enumerate().filter(|(index, _)| index % 3 != skipped);
            &chosen
                .flat_map(|(_, set)| {
                    ["alter role engine set ", set, "; alter role owner set ", set, ";"]
                })
                .collect::<String>()
        }
    };
    client.batch_execute(sql).await?;

    if fault.kind == Kind::Defaults {
        // Only new connections get the defaults.
        terminate(world, None).await?;
    } else if fault.kind == Kind::StaleStatistics {
        producers::write_burst(world).await?;
    } else if fault.kind == Kind::NotifyFull {
        // The listener does not read inside its transaction, so the queue fills until this fails.
        let _ = world.postgres.run(include_str!("../sql/fill_notifications.sql")).await;
        if value(&client, "select pg_notification_queue_usage() > 0.99").await? != "t" {
            Err("the queue did not fill")?;
        }
    }

    release_and_wait(fault, None).await;
    drop(client);
    // Give the backend time to exit, which frees the slot's name.
    pause(200).await;
    Ok(())
}
