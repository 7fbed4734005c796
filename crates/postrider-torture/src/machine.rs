//! The programs under test, and which loads and faults this machine can run.

use std::path::PathBuf;

use postrider_embedded::Binaries;

use crate::kinds::{Broker, Kind, Load};
use crate::sandbox::{Sandbox, find, output_of};
use crate::{Result, kinds};

/// A build of `postrider`.
#[derive(Clone)]
pub(crate) struct Program {
    pub(crate) path: PathBuf,
    pub(crate) has_worker: bool,
    pub(crate) has_replays: bool,
    pub(crate) has_batches: bool,
    has_pipelining: bool,
    has_steps: bool,
    has_interpreter: bool,
    /// Whether its workers serve a fleet.
    has_fleet: bool,
    /// Whether it has sources, and so also logins and snapshots.
    has_sources: bool,
    /// Whether its timers remember the times that have had a job.
    has_timer_memory: bool,
    /// Whether its schema can repair a move, and move triggers to a table's copy.
    repairs: bool,
}

/// The programs that runs use.
#[derive(Clone)]
pub(crate) struct Machine {
    /// The first one sets up the database and starts everywhere. Deploys bring in the others.
    pub(crate) programs: Vec<Program>,
    /// This program, which reads the brokers.
    pub(crate) own: PathBuf,
    /// The `--worker` programs, which take turns running the handlers. Without any, `programs` run
    /// them.
    pub(crate) workers: Vec<PathBuf>,
    pub(crate) postgres: Binaries,
    /// The first program's list of sinks.
    sinks: String,
}

impl Machine {
    pub(crate) async fn inspect(own: PathBuf, paths: &[PathBuf]) -> Result<Self> {
        let sandbox = Sandbox::create()?;
        let mut programs = Vec::new();

        for path in if paths.is_empty() { std::slice::from_ref(&own) } else { paths } {
            let path = std::path::absolute(path)?;
            let help = async |name| output_of(sandbox.command(&path).args([name, "--help"])).await;
            if !help("serve").await?.contains("--listen") {
                Err(format!("--program {} is not a build of postrider", path.display()))?;
            }

            let worker = help("torture-worker").await;
            let has_worker = worker.is_ok();
            let has_steps = worker.as_ref().is_ok_and(|text| text.contains("--steps"));
            let has_interpreter = worker.as_ref().is_ok_and(|text| text.contains("--interpreter"));
            let has_fleet = worker.as_ref().is_ok_and(|text| text.contains("--waiter"));
            let has_batches = worker.is_ok_and(|text| text.contains("--batch-handler"));

            let has_replays = help("replay").await.is_ok();
            let has_sources = help("sources").await.is_ok();
            let repairs = help("erase").await.is_ok_and(|text| text.contains("--all-tenants"));

            let create = ["subscriptions", "create", "--help"];
            let create = output_of(sandbox.command(&path).args(create)).await;
            let has_pipelining = create.is_ok_and(|text| text.contains("--pipelined"));

            let set = output_of(sandbox.command(&path).args(["timers", "set", "--help"])).await;
            let has_timer_memory = set.is_ok_and(|text| text.contains("--expires-after"));

            programs.push(Program {
                path,
                has_worker,
                has_replays,
                has_batches,
                has_pipelining,
                has_steps,
                has_interpreter,
                has_fleet,
                has_sources,
                has_timer_memory,
                repairs,
            });
        }

        let mut list = sandbox.command(&programs[0].path);
        let sinks = output_of(list.args(["subscriptions", "sinks"])).await?;

        let postgres = postrider_embedded::find_or_download().await?;
        Ok(Self { programs, own, workers: Vec::new(), postgres, sinks })
    }

    /// Returns whether every program knows pipelined subscriptions.
    pub(crate) fn has_pipelining(&self) -> bool {
        self.programs.iter().all(|program| program.has_pipelining)
    }

    /// Returns what a load lacks here, if anything.
    pub(crate) fn lacks_for_load(&self, load: Load) -> Option<String> {
        // Deploys may leave only the programs that do not advance replays.
        if load == Load::Replays && !self.programs.iter().all(|program| program.has_replays) {
            return Some("the command `replay` in every --program".into());
        }

        let all_have_steps = self.programs.iter().all(|program| program.has_steps);
        if load == Load::Steps && !(all_have_steps && self.workers.is_empty()) {
            return Some("steps and `torture` in every --program, and no --worker".into());
        }

        // Earlier releases break the rules of these loads, also as the engine of a `--worker`.
        if load.tests_handlers() && !self.programs.iter().all(|program| program.has_interpreter) {
            return Some("version 0.2.0 or later with `torture` in every --program".into());
        }

        let all_have_fleet = self.programs.iter().all(|program| program.has_fleet);
        if load.needs_fleet() && !(all_have_fleet && self.workers.is_empty()) {
            let need = "version 0.2.0 or later with `torture` in every --program, and no --worker";
            return Some(need.into());
        }

        let came_with_sources = matches!(load, Load::Sources | Load::Logins | Load::Snapshots);
        if came_with_sources && !self.programs.iter().all(|program| program.has_sources) {
            return Some("version 0.1.1 or later in every --program".into());
        }

        if load == Load::Timers && !self.programs.iter().all(|program| program.has_timer_memory) {
            return Some("version 0.4.0 or later in every --program".into());
        }

        let came_with_replays = matches!(load, Load::Adoptions | Load::LeastPrivileges);
        if came_with_replays && !self.programs[0].has_replays {
            return Some("a first --program of schema 43 or later".into());
        }

        if load == Load::Batches && !self.programs[0].has_batches {
            return Some("a first --program of schema 48 or later with `torture`".into());
        }

        (load.needs_workers() && !self.programs[0].has_worker)
            .then(|| "a first --program that has the command `torture`".into())
    }

    /// Returns what a fault lacks here, if anything.
    pub(crate) fn lacks_for_fault(&self, kind: Kind) -> Option<String> {
        let has_tool = |name| self.postgres.directory().join(name).is_file();
        let (is_present, need) = match kind {
            Kind::ClockStep | Kind::DiskFull => {
                (cfg!(target_os = "linux") && find("cc").is_some(), "Linux and a C compiler (cc)")
            }
            // Earlier releases would write 8 GB.
            Kind::NotifyFull => (
                self.postgres.version().major() >= 17,
                "PostgreSQL 17 or later (set POSTRIDER_POSTGRES_BIN)",
            ),
            Kind::Pooler => (find("pgbouncer").is_some(), "pgbouncer"),
            Kind::Failover => (has_tool("pg_basebackup"), "pg_basebackup"),
            Kind::Move | Kind::SchemaChange if !self.programs[0].repairs => {
                (false, "a first --program of schema 46 or later")
            }
            Kind::Restore | Kind::Move => {
                (has_tool("pg_dump") && has_tool("psql"), "pg_dump and psql")
            }
            _ => return None,
        };
        (!is_present).then(|| need.into())
    }

    /// Returns what a broker lacks here, if anything.
    pub(crate) fn lacks_for_broker(&self, broker: Broker) -> Option<String> {
        if !self.sinks.contains(&broker.to_string()) {
            return Some("a program that was built with this sink".into());
        }
        let server = kinds::kind_of(broker).program();
        find(server).is_none().then(|| server.into())
    }
}
