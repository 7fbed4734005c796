//! Graceful restarts: into another release, or behind a pooler.

use std::fs::File;
use std::path::{Path, PathBuf};

use tokio::process::Child;

use crate::plan::Fault;
use crate::supervisor::stop;
use crate::world::World;
use crate::{Result, pause, sandbox};

/// Migrates with one of the programs, and restarts the target with it.
pub(super) async fn deploy(world: &World, fault: Fault) -> Result {
    let target = fault.target.ok_or("a deploy needs a target")?;

    let program = fault.variant as usize % world.machine.programs.len();
    if !world.migrated.borrow().contains(&program) {
        world.migrated.borrow_mut().push(program);
    }
    world.operate_with(program, &["migrate"]).await?;

    if world.machine.programs[program].has_worker || !target.is_worker() {
        world.process(target).program.set(program);
    }
    stop(world, target).await;
    Ok(())
}

/// Moves the targets behind PgBouncer, kills it after two thirds of the time, and moves them back.
pub(super) async fn use_pooler(world: &World, fault: Fault) -> Result {
    let postgres = &world.postgres;
    let sockets = world.sandbox.sockets();
    let users = format!("\"engine\" \"{}\"\n", postgres.password);
    let users = world.sandbox.write("pooler.users", users.as_bytes(), 0o600)?;
    std::os::unix::fs::chown(&users, Some(postgres.owner.0), None)?;

    let settings = format!(
        "[databases]\n* = host={sockets} port={port}\n[pgbouncer]\n\
         unix_socket_dir = {sockets}\nlisten_port = 1\nauth_type = plain\n\
         auth_file = pooler.users\npool_mode = transaction\ndefault_pool_size = 20\n\
         max_client_conn = 500\nserver_login_retry = 1\n",
        sockets = sockets.display(),
        port = postgres.port,
    );
    world.sandbox.write("pooler.ini", settings.as_bytes(), 0o644)?;

    let socket = sockets.join(".s.PGSQL.1");
    let mut pooler = start_pooler(world, &socket).await?;
    reconnect(world, &fault, Some(socket.clone())).await;
    pause(fault.seconds * 667).await;

    pooler.kill().await?;
    pooler = start_pooler(world, &socket).await?;
    pause(fault.seconds * 333).await;

    reconnect(world, &fault, None).await;
    Ok(pooler.kill().await?)
}

async fn start_pooler(world: &World, socket: &Path) -> Result<Child> {
    let log = world.sandbox.path.join("pooler.log");
    let mut command = world.sandbox.command(&sandbox::find("pgbouncer").ok_or("no pgbouncer")?);
    world.postgres.as_owner(command.arg("pooler.ini").stderr(File::create(&log)?));
    let mut pooler = command.spawn()?;

    while tokio::net::UnixStream::connect(socket).await.is_err() {
        if pooler.try_wait()?.is_some() {
            Err(format!("PgBouncer did not start: {}", std::fs::read_to_string(&log)?))?;
        }
        pause(50).await;
    }

    Ok(pooler)
}

/// Restarts the targets, because an engine detects a pooler only at startup.
async fn reconnect(world: &World, fault: &Fault, pooler: Option<PathBuf>) {
    for target in super::targets(world, fault) {
        let _turn = world.process(target).turn.lock().await;
        world.process(target).pooler.replace(pooler.clone());
        stop(world, target).await;
    }
}
