//! Supervises the processes under test: starts them, reads their output and restarts them.

use std::cell::{Cell, RefCell};
use std::path::PathBuf;
use std::process::Stdio;
use std::rc::Rc;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use postrider_checker::now;
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::process::{ChildStderr, ChildStdout};
use tokio::sync::Mutex;

use crate::journal::SECOND;
use crate::kinds::{Kind, Target};
use crate::load::handlers;
use crate::plan::Fault;
use crate::proxy::{Proxy, Upstream};
use crate::world::World;
use crate::{Result, pause, spawn};

/// A supervised process and its way to the database. The producers use only the proxy.
pub(crate) struct Process {
    pub(crate) proxy: Rc<Proxy>,
    /// The id of the running child. It is cleared as the child is reaped, so it is never stale.
    pub(crate) pid: Cell<Option<u32>>,
    /// The port of a running server's API.
    pub(crate) http_port: Cell<Option<u16>>,
    /// The program for the next start.
    pub(crate) program: Cell<usize>,
    /// The pooler's socket for the next start.
    pub(crate) pooler: RefCell<Option<PathBuf>>,
    /// Held by a fault that signals the process. The process does not start meanwhile.
    pub(crate) turn: Mutex<()>,
    /// Whether the running child has said that it is ready, or has started a job.
    pub(crate) has_started: Cell<bool>,
    is_exit_expected: Cell<bool>,
}

impl Process {
    pub(crate) fn new(proxy: Rc<Proxy>) -> Self {
        Self {
            proxy,
            pid: Cell::default(),
            http_port: Cell::default(),
            program: Cell::default(),
            pooler: RefCell::default(),
            turn: Mutex::default(),
            has_started: Cell::default(),
            is_exit_expected: Cell::default(),
        }
    }

    pub(crate) fn signal(&self, signal: Signal) {
        if matches!(signal, Signal::SIGKILL | Signal::SIGTERM) {
            self.is_exit_expected.set(true);
        }
        if let Some(pid) = self.pid.get() {
            // Cannot fail for a child that has not been reaped.
            let _ = kill(Pid::from_raw(pid.cast_signed()), signal);
        }
    }
}

/// Stops a process gracefully. It starts again once the caller releases its turn.
pub(crate) async fn stop(world: &World, target: Target) {
    let (process, began) = (world.process(target), now());
    process.signal(Signal::SIGTERM);
    while process.pid.get().is_some() {
        if now() - began > 90 * SECOND {
            let summary = format!("{target} was still running 90 s after SIGTERM");
            world.journal.find("shutdown", summary, (began, now()), Vec::new());
            return process.signal(Signal::SIGKILL);
        }
        pause(50).await;
    }
}

/// Keeps a process running. An exit that nobody asked for is a finding.
pub(crate) async fn supervise(world: Rc<World>, target: Target) -> Result {
    let process = world.process(target);
    for start in 1_u32.. {
        drop(process.turn.lock().await);
        let (name, began) = (format!("{target}.{start}"), now());
        let socket = process.pooler.borrow().clone().unwrap_or(world.postgres.socket.clone());
        process.proxy.upstream.replace(Upstream::Database(socket));
        let mut command = world.program(process.program.get(), &process.proxy, &target.to_string());
        match target.is_server() {
            true => command.args(["serve", "--json", "--listen", "127.0.0.1:0"]),
            false => command.args(handlers::arguments(&world, target)),
        };
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn()?;
        process.pid.set(child.id());
        process.has_started.set(false);
        process.is_exit_expected.set(false);
        let pipes = child.stdin.take().zip(child.stdout.take()).zip(child.stderr.take());
        let ((input, output), errors) = pipes.ok_or("the process has no pipes")?;
        spawn(read_log(Rc::clone(&world), name.clone(), errors));
        if target.is_server() {
            read_port(process, output).await;
        } else {
            let serving = handlers::serve(Rc::clone(&world), target, name.clone(), input, output);
            world.start(name.clone(), Box::pin(serving));
        }
        let status = child.wait().await?;
        process.pid.set(None);
        process.http_port.set(None);
        world.journal.log(&name, &format!("ended ({status})"));
        if !process.is_exit_expected.get() {
            pause(1000).await;
            // A program that cannot use its database at startup exits.
            let prevents_start = |fault: &Fault| {
                let is_mild = fault.kind.is_harmless() || fault.kind == Kind::Kill;
                !is_mild && fault.target.is_none_or(|other| other == target)
            };
            let faults = world.journal.faults_between(began - 2 * SECOND, now());
            let failed_to_start = status.code().is_some() && !process.has_started.get();
            if !failed_to_start || !faults.iter().any(prevents_start) {
                let summary = format!("{name} ended by itself ({status})");
                world.journal.find("crash", summary, (now(), now()), Vec::new());
            }
        }
    }
    Ok(())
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

async fn read_log(world: Rc<World>, name: String, errors: ChildStderr) {
    let mut lines = BufReader::new(errors).lines();
    while let Ok(Some(line)) = lines.next_line().await {
        world.journal.log(&name, &line);
        if line.contains("panicked at") {
            world.journal.find("crash", format!("{name}: {line}"), (now(), now()), Vec::new());
        }
    }
}
