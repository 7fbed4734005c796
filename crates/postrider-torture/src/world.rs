//! Everything that the loads and faults of a torture run share. All tasks run on one thread.

pub(crate) mod acknowledged;
pub(crate) mod ledger;
pub(crate) mod misdeeds;
pub(crate) mod observations;
pub(crate) mod provider;
pub(crate) mod starts;

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::path::Path;
use std::pin::Pin;
use std::rc::Rc;
use std::time::Duration;

use clap::ValueEnum as _;
use postrider_checker::{Micros, now};
use postrider_harness::Upstream;
use tokio::process::Command;
use tokio::sync::Mutex;
use tokio::task::JoinHandle;

use crate::journal::{Journal, SECOND};
use crate::kinds::{Kind, Target};
use crate::machine::Machine;
use crate::plan::Plan;
use crate::postgres::{MAIN, Postgres};
use crate::process::Process;
use crate::proxy::Proxy;
use crate::recipients::Recipient;
use crate::sandbox::{Sandbox, output_of};
use crate::witness::LogReader;
use crate::{Result, describe, recipients};
use acknowledged::Acknowledged;
use ledger::Ledger;
use misdeeds::Misdeeds;
use observations::Observations;
use provider::Provider;
use starts::Starts;

/// The master key. It protects only the secrets of the run's own endpoints.
const MASTER_KEY: &str = "dG9ydHVyZSBydW5zIGtlZXAgbm8gc2VjcmV0cy4uLi4=";

/// The query that lists the fleet. Its databases inherit the main one's address, so each process
/// reaches them through its proxy.
const FLEET_QUERY: &str = "select name, name as dbname from torture.listed";
/// The variable that enables the fleet. Without it, a program works on a single database.
pub(crate) const FLEET_VARIABLE: &str = "POSTRIDER_FLEET_QUERY";

/// How long the driver waits for something that a healthy system does within seconds.
const PATIENCE: Micros = 120 * SECOND;

/// The state of a torture run.
pub(crate) struct World {
    pub(crate) plan: Plan,
    pub(crate) machine: Machine,
    pub(crate) journal: Journal,
    pub(crate) recipients: Vec<Recipient>,
    /// The databases of the fleet besides the main one. Without any, there is no fleet.
    pub(crate) listed: RefCell<Vec<&'static str>>,
    pub(crate) ledger: Ledger,
    pub(crate) starts: Starts,
    pub(crate) misdeeds: Misdeeds,
    pub(crate) observations: RefCell<Observations>,
    pub(crate) acknowledged: Acknowledged,
    pub(crate) provider: Provider,
    /// Whether a move is in progress. Its held jobs do not count as a stall.
    pub(crate) is_moving: Cell<bool>,
    /// The proxies in front of brokers and webhook receivers.
    pub(crate) receivers: RefCell<Vec<Rc<Proxy>>>,
    /// The reads from each broker since all work was finished.
    pub(crate) broker_reads: RefCell<BTreeMap<&'static str, u32>>,
    /// The programs whose migrations were applied.
    pub(crate) migrated: RefCell<Vec<usize>>,
    /// Whether producers and operators should go on.
    pub(crate) has_load: Cell<bool>,
    /// The planned end of the load, which is 0 until the load begins.
    pub(crate) planned_end: Cell<Micros>,
    /// One lock for each kind of fault, for those that must not overlap.
    pub(crate) turns: Vec<Mutex<()>>,
    pub(crate) witness: LogReader,
    processes: Vec<Process>,
    /// The proxy through which commands reach the database. No fault affects it.
    operators: Rc<Proxy>,
    pub(crate) postgres: Postgres,
    // Dropped last, because it contains the server's socket.
    pub(crate) sandbox: Sandbox,
}

impl World {
    pub(crate) async fn create(plan: &Plan, machine: &Machine, output: &Path) -> Result<Rc<Self>> {
        let sandbox = Sandbox::create()?;
        let postgres = Postgres::start(&sandbox, &machine.postgres, plan).await?;

        let proxy = || Proxy::start(Upstream::Socket(postgres.socket.clone()));
        let mut processes = Vec::new();
        for _ in Target::value_variants() {
            processes.push(Process::new(proxy()?));
        }

        Ok(Rc::new(Self {
            plan: plan.clone(),
            machine: machine.clone(),
            journal: Journal::create(output)?,
            recipients: recipients::of(plan, machine),
            listed: RefCell::default(),
            ledger: Ledger::default(),
            starts: Starts::default(),
            misdeeds: Misdeeds::default(),
            observations: RefCell::default(),
            acknowledged: Acknowledged::default(),
            provider: Provider::default(),
            is_moving: Cell::default(),
            receivers: RefCell::default(),
            broker_reads: RefCell::default(),
            migrated: RefCell::new(vec![0]),
            has_load: Cell::new(true),
            planned_end: Cell::default(),
            turns: Kind::value_variants().iter().map(|_| Mutex::new(())).collect(),
            witness: LogReader::default(),
            processes,
            operators: proxy()?,
            postgres,
            sandbox,
        }))
    }

    pub(crate) fn process(&self, target: Target) -> &Process {
        &self.processes[target as usize]
    }

    /// Returns the main database, and then those of the fleet.
    pub(crate) fn databases(&self) -> Vec<&'static str> {
        [&[MAIN][..], &self.listed.borrow()].concat()
    }

    /// Returns whether a fault or a guilty job may have cut or repeated work since `time`.
    pub(crate) fn was_disturbed_since(&self, time: Micros) -> bool {
        self.journal.was_disturbed(time, now()) || self.misdeeds.since(time)
    }

    /// Returns whether a wait that began at `time` has lasted too long without an excuse.
    pub(crate) fn is_overdue(&self, time: Micros) -> bool {
        now() - time > PATIENCE && !self.was_disturbed_since(now() - PATIENCE)
    }

    /// Starts a task whose failure makes the run invalid.
    pub(crate) fn start(
        self: &Rc<Self>,
        name: String,
        task: Pin<Box<dyn Future<Output = Result>>>,
    ) -> JoinHandle<()> {
        let world = Rc::clone(self);
        crate::spawn(async move {
            if let Err(error) = task.await {
                world.journal.fail(format!("{name}: {}", describe(&*error)));
            }
        })
    }

    /// Prepares a program that reaches the database through `proxy`.
    pub(crate) fn program(&self, program: usize, proxy: &Proxy, name: &str) -> Command {
        self.command(&self.machine.programs[program].path, proxy, name)
    }

    /// Prepares any executable with the settings of a program.
    pub(crate) fn command(&self, path: &Path, proxy: &Proxy, name: &str) -> Command {
        let mut command = self.sandbox.command(&path);
        command.env("DATABASE_URL", self.postgres.url(MAIN, "engine", proxy.port, name));
        command.env("POSTRIDER_MASTER_KEY", MASTER_KEY).env("HOSTNAME", name);
        command.env("POSTRIDER_WEBHOOK_ALLOW", "127.0.0.1/32").env("NO_COLOR", "1");

        if !self.listed.borrow().is_empty() {
            // The processes that remain after a kill can keep all databases awake.
            command.env(FLEET_VARIABLE, FLEET_QUERY).env("POSTRIDER_FLEET_CONNECTIONS", "200");
            command.env("POSTRIDER_FLEET_SLEEP_AFTER", "5s");
        }
        command
    }

    /// Runs a command of the first program, given as words with spaces between them.
    pub(crate) async fn operate(&self, line: &str) -> Result<String> {
        self.operate_with(0, &line.split_whitespace().collect::<Vec<_>>()).await
    }

    /// Runs a command of the first program on one database, as if there were no fleet.
    pub(crate) async fn operate_in(&self, database: &str, line: &str) -> Result<String> {
        let mut command = self.operator(0, database);
        command.env_remove(FLEET_VARIABLE);
        self.output(command, &line.split_whitespace().collect::<Vec<_>>()).await
    }

    /// Runs a command and returns its output.
    pub(crate) async fn operate_with(&self, program: usize, words: &[&str]) -> Result<String> {
        self.output(self.operator(program, MAIN), words).await
    }

    fn operator(&self, program: usize, database: &str) -> Command {
        let url = self.postgres.url(database, "owner", self.operators.port, "operator");
        let mut command = self.program(program, &self.operators, "operator");
        command.env("DATABASE_URL", url);
        command
    }

    async fn output(&self, mut command: Command, words: &[&str]) -> Result<String> {
        let running = Box::pin(output_of(command.args(words)));
        let result = tokio::time::timeout(Duration::from_secs(120), running).await;
        let result = result.unwrap_or_else(|_| Err("it did not end in two minutes".into()));

        let line = words.join(" ");
        let outcome = result.as_ref().map_or_else(ToString::to_string, |_| "done".into());
        self.journal.log("operator", &format!("{line}: {outcome}"));
        result.map_err(|error| format!("`postrider {line}`: {error}").into())
    }
}
