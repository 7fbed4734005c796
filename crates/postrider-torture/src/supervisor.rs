//! Supervises the processes under test: starts them, reads their output and restarts them.

use std::process::ExitStatus;
use std::rc::Rc;
use std::time::Duration;

use postrider_checker::{Micros, now};
use postrider_harness::{Pipes, Signal, Upstream};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{ChildStdout, Command};
use tokio::sync::mpsc;

use crate::journal::SECOND;
use crate::kinds::{Kind, Target};
use crate::load::{handlers, neighbours};
use crate::plan::Fault;
use crate::process::Process;
use crate::world::{FLEET_VARIABLE, World};
use crate::{Result, pause, spawn};

/// Stops a process gracefully. It starts again once the caller releases its turn.
pub(crate) async fn stop(world: &World, target: Target) {
    let Some(child) = world.process(target).child.borrow().clone() else { return };
    let began = now();
    child.signal(Signal::SIGTERM);

    if !child.ends_within(Duration::from_secs(90)).await {
        let summary = format!("{target} was still running 90 s after SIGTERM");
        world.journal.find("shutdown", summary, began, now(), Vec::new());
    }
}

/// Keeps a process running. An unexpected exit is a finding.
pub(crate) async fn supervise(world: Rc<World>, target: Target) -> Result {
    let process = world.process(target);
    for start in 1_u32.. {
        drop(process.turn.lock().await);
        let name = format!("{target}.{start}");
        let began = now();

        let socket = process.pooler.borrow().clone().unwrap_or(world.postgres.socket.clone());
        process.proxy.change(|now| now.upstream = Upstream::Socket(socket));

        let mut command = command(&world, target, start);
        let (child, Pipes { input, output, log }) =
            postrider_harness::Process::start(command.as_std_mut())?;
        let child = Rc::new(child);
        process.child.replace(Some(Rc::clone(&child)));
        process.has_started.set(false);

        spawn(read_log(Rc::clone(&world), name.clone(), log));
        if target.is_server() {
            read_port(process, output).await;
        } else {
            let serving = handlers::serve(Rc::clone(&world), target, name.clone(), input, output);
            world.start(name.clone(), Box::pin(serving));
        }

        let postrider_harness::Exit { status, is_expected, .. } = child.exit().await;
        process.http_port.set(None);
        world.journal.log(&name, &format!("ended ({status})"));
        if !is_expected {
            pause(1000).await;
            judge_exit(&world, target, &name, began, status);
        }
    }

    Ok(())
}

/// Reports an unexpected exit of the process that started at `began`, unless a fault explains it.
fn judge_exit(world: &World, target: Target, name: &str, began: Micros, status: ExitStatus) {
    // A program that cannot use its database at startup exits.
    let prevents_start = |fault: &Fault| {
        let is_mild = fault.kind.is_harmless() || fault.kind == Kind::Kill;
        !is_mild && fault.target.is_none_or(|other| other == target)
    };
    let faults = world.journal.faults_between(began - 2 * SECOND, now());
    let failed_to_start = status.code().is_some() && !world.process(target).has_started.get();

    let is_explained = failed_to_start && faults.iter().any(prevents_start)
        || neighbours::explain_exit(world, target, name, began);
    if !is_explained {
        let summary = format!("{name} ended by itself ({status})");
        world.journal.find("crash", summary, now(), now(), Vec::new());
    }
}

/// Prepares a target's process for the start with this number.
fn command(world: &World, target: Target, start: u32) -> Command {
    let process = world.process(target);
    let name = target.to_string();
    let workers = &world.machine.workers;
    let program = process.program.get();

    if target.is_worker() && !workers.is_empty() {
        let worker = &workers[(start as usize + target as usize) % workers.len()];
        let mut command = world.command(worker, &process.proxy, &name);
        command.env("POSTRIDER_PROGRAM", &world.machine.programs[program].path);
        command.args(handlers::declarations(world));
        return command;
    }

    let mut command = world.program(program, &process.proxy, &name);
    if !target.is_server() && !target.is_worker() {
        command.env_remove(FLEET_VARIABLE);
    }
    if target.is_server() {
        command.args(["serve", "--json", "--listen", "127.0.0.1:0"]);
    } else {
        command.args(handlers::arguments(world, target));
    }

    command
}

async fn read_port(process: &Process, output: ChildStdout) {
    let mut lines = BufReader::new(output).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        let ready: serde_json::Value = serde_json::from_str(&line).unwrap_or_default();
        if let Some((_, port)) = ready["http_url"].as_str().and_then(|url| url.rsplit_once(':')) {
            process.has_started.set(true);
            process.http_port.set(port.parse().ok());
        }
    }
}

async fn read_log(world: Rc<World>, name: String, mut log: mpsc::Receiver<String>) {
    while let Some(line) = log.recv().await {
        world.journal.log(&name, &line);
        if line.contains("panicked at") {
            world.journal.find("crash", format!("{name}: {line}"), now(), now(), Vec::new());
        }
    }
}
