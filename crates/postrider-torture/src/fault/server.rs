//! Faults of the private PostgreSQL. Only one runs at a time, and each leaves the server running.

use std::path::Path;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use postrider_checker::{Effect, now};

use super::release_and_wait;
use crate::kinds::Kind;
use crate::plan::Fault;
use crate::proxy::Hold;
use crate::sandbox::output_of;
use crate::world::World;
use crate::{Result, pause};

/// Drops the schemas before a restore. The long timeout makes the other party the victim of any
/// deadlock.
const DROP: &str = "set deadlock_timeout = '1min';
    select pg_terminate_backend(pid) from pg_stat_activity where usename = 'app';
    drop schema postrider, torture cascade";

/// Terminates the transactions that block the restore, as an operator would.
const END_BLOCKERS: &str = "select pg_terminate_backend(unnest(pg_blocking_pids(pid)))
    from pg_stat_activity where application_name = 'psql'";

pub(super) async fn disturb(world: &World, fault: Fault, hold: Option<Hold>) -> Result {
    let postgres = &world.postgres;
    let mut server = postgres.server.lock().await;

    match fault.kind {
        Kind::ClockStep => {
            let direction = if fault.variant.is_multiple_of(2) { 1 } else { -1 };
            let offset = direction * i64::from(fault.seconds);
            let before = now() / 1_000_000 + offset;
            postgres.set_clock_offset(offset)?;
            let clock = postgres.run("select floor(extract(epoch from now()))").await?;
            if !(before..=now() / 1_000_000 + offset).contains(&clock.concat().concat().parse()?) {
                Err("the clock of this PostgreSQL cannot be changed; pass --without clock-step")?;
            }

            release_and_wait(&fault, hold).await;
            postgres.set_clock_offset(0)?;
            // Work that was scheduled by the fast clock is due only when the real one catches up.
            pause(if offset > 0 { fault.seconds * 1000 } else { 0 }).await;
            return Ok(());
        }
        Kind::DiskFull => {
            postgres.set_disk_full(true)?;
            if postgres.run("create temporary table probe as select 1").await.is_ok() {
                Err("the disk of this PostgreSQL cannot be filled; pass --without disk-full")?;
            }

            release_and_wait(&fault, hold).await;
            postgres.set_disk_full(false)?;
            // The server stops if it cannot write its log.
            if postgres.run("checkpoint").await.is_ok() {
                return Ok(());
            }
        }
        Kind::ServerKill => {
            server.kill_hard().await;
            release_and_wait(&fault, hold).await;
        }
        _ => drop(hold),
    }

    Ok(server.restart().await?)
}

/// Copies the database, lets the run continue, and then returns to the copy.
pub(super) async fn rewind(world: &World, fault: Fault) -> Result {
    let postgres = &world.postgres;
    let to = now();
    let copy = postgres.data.with_file_name("copy");
    world.ledger.is_rewinding.set(true);

    let (tool, arguments) = match fault.kind {
        Kind::Failover => ("pg_basebackup", ["--checkpoint=fast", "--no-manifest", "--pgdata"]),
        _ => ("pg_dump", ["--schema=postrider", "--schema=torture", "--file"]),
    };
    let mut copying = postgres.tool(&world.sandbox, tool);
    // A dump fails if a watch or a migration changes the schema at the wrong moment.
    if let Err(error) = output_of(copying.args(arguments).arg(&copy).arg("--no-sync")).await {
        world.ledger.is_rewinding.set(false);
        super::tolerate(world, &fault, Err(error));
        return Ok(());
    }
    release_and_wait(&fault, None).await;

    let suspended = world.witness.suspend(&world.postgres, &world.journal).await?;
    let id = world.journal.begin(fault, Effect::Rewind { to });
    match fault.kind {
        Kind::Failover => promote(world, &copy, fault.variant % 6).await?,
        kind => restore(world, &copy, kind == Kind::Move).await?,
    }

    // The copy may predate the migration of a deploy.
    let migrated = world.migrated.borrow()[1..].to_vec();
    for program in migrated {
        super::tolerate(world, &fault, world.operate_with(program, &["migrate"]).await.map(drop));
    }

    drop(suspended);
    world.ledger.is_rewinding.set(false);
    world.journal.end(id);
    Ok(())
}

/// Replaces the server with a standby at the same address, which is read-only at first.
async fn promote(world: &World, standby: &Path, read_only_seconds: u32) -> Result {
    let data = &world.postgres.data;
    let mut server = world.postgres.server.lock().await;

    // Unlike SIGKILL, this leaves neither backends nor shared memory behind.
    kill(Pid::from_raw(server.pid().ok_or("the server is down")?.cast_signed()), Signal::SIGQUIT)?;
    while data.join("postmaster.pid").exists() {
        pause(20).await;
    }
    server.kill_hard().await;

    std::fs::remove_dir_all(data)?;
    std::fs::rename(standby, data)?;
    std::fs::write(data.join("standby.signal"), "")?;

    server.restart().await?;
    pause(read_only_seconds * 1000).await;
    world.postgres.run("select pg_promote(true, 300)").await.map(drop)
}

/// Replaces both schemas in one transaction, while the engines stay connected. A move loses the
/// sequences, and ends with the repair that `migrate` makes.
async fn restore(world: &World, dump: &Path, is_move: bool) -> Result {
    if is_move {
        let text = std::fs::read_to_string(dump)?;
        let is_kept = |line: &&str| !line.starts_with("SELECT pg_catalog.setval('postrider.");
        let moved: String = text.split_inclusive('\n').filter(is_kept).collect();
        std::fs::write(dump, moved + "select postrider.repair_move();")?;
    }

    let mut psql = world.postgres.tool(&world.sandbox, "psql");
    psql.arg("--set=VERBOSITY=verbose");
    psql.args(["-X", "--single-transaction", "--set=ON_ERROR_STOP=1", "-c", DROP, "-f"]).arg(dump);

    let ending_blockers = async {
        loop {
            pause(3000).await;
            let _ = world.postgres.run(END_BLOCKERS).await;
        }
    };
    let restored = tokio::select! {
        restored = output_of(&mut psql) => restored,
        never = ending_blockers => never,
    };

    // Class 42 has the errors of syntax and of missing objects, which no other fault causes.
    let errors = restored.as_ref().err().map(ToString::to_string).unwrap_or_default();
    let is_in_dump = |line: &&str| line.starts_with("psql:/") && line.contains("ERROR:  42");
    match errors.lines().find(is_in_dump) {
        Some(error) => {
            let summary = format!("pg_dump wrote a dump that cannot be restored: {error}");
            world.journal.find("backup", summary, now(), now(), Vec::new());
        }
        None => drop(restored?),
    }

    world.postgres.run("analyze").await?;
    Ok(std::fs::remove_file(dump)?)
}
