//! The systems under test, and how their adapters are started.

use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use tokio::process::Command;

/// A system's part in the comparison.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    Postrider,
    Peer,
    /// Hand-written SQL, which does less than any of the others.
    Baseline,
}

#[derive(Debug)]
enum Program {
    /// A binary of this crate or a script, and its arguments.
    Rust(&'static str, &'static [&'static str]),
    Node(&'static str, &'static [&'static str]),
    Python(&'static str, &'static [&'static str]),
}

#[derive(Debug)]
pub struct System {
    pub name: &'static str,
    pub role: Role,
    /// Whether finished jobs stay in the database.
    pub keeps_history: bool,
    program: Program,
    /// Selects a row for each job whose completion has not been committed. Without it, a job counts
    /// once it has reached its handler.
    pub unfinished: Option<&'static str>,
}

const POSTRIDER_UNFINISHED: &str =
    "select 1 from postrider.owed union all select 1 from postrider.job";
const GRAPHILE_UNFINISHED: &str = "select 1 from graphile_worker._private_jobs";

pub const SYSTEMS: [&System; 15] = [
    &System {
        name: "postrider-events",
        role: Role::Postrider,
        keeps_history: true,
        program: Program::Rust("postrider", &["events"]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-jobs",
        role: Role::Postrider,
        keeps_history: true,
        program: Program::Rust("postrider", &[]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-python",
        role: Role::Postrider,
        keeps_history: true,
        program: Program::Python("postrider_adapter.py", &[]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-node",
        role: Role::Postrider,
        keeps_history: true,
        program: Program::Node("postrider.mjs", &[]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-python-http",
        role: Role::Postrider,
        keeps_history: true,
        program: Program::Python("postrider_adapter.py", &["http"]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-node-http",
        role: Role::Postrider,
        keeps_history: true,
        program: Program::Node("postrider.mjs", &["http"]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "pgmq",
        role: Role::Peer,
        keeps_history: false,
        program: Program::Rust("pgmq", &[]),
        unfinished: Some("select 1 from pgmq.q_orders"),
    },
    &System {
        name: "graphile-worker-rust",
        role: Role::Peer,
        keeps_history: false,
        program: Program::Rust("graphile-worker", &[]),
        unfinished: Some(GRAPHILE_UNFINISHED),
    },
    &System {
        name: "graphile-worker-node",
        role: Role::Peer,
        keeps_history: false,
        program: Program::Node("graphile-worker.mjs", &[]),
        unfinished: Some(GRAPHILE_UNFINISHED),
    },
    &System {
        name: "awa",
        role: Role::Peer,
        keeps_history: true,
        program: Program::Rust("awa", &[]),
        // A query on its view of the jobs can take minutes.
        unfinished: None,
    },
    &System {
        name: "apalis-postgres",
        role: Role::Peer,
        keeps_history: true,
        program: Program::Rust("apalis", &[]),
        unfinished: Some("select 1 from apalis.jobs where status <> 'Done'"),
    },
    &System {
        name: "pg-boss",
        role: Role::Peer,
        keeps_history: true,
        program: Program::Node("pg-boss.mjs", &[]),
        unfinished: Some("select 1 from pgboss.job where state <> 'completed'"),
    },
    &System {
        name: "pgqueuer",
        role: Role::Peer,
        keeps_history: true,
        program: Program::Python("pgqueuer_adapter.py", &[]),
        unfinished: Some("select 1 from pgqueuer"),
    },
    &System {
        name: "procrastinate",
        role: Role::Peer,
        keeps_history: true,
        program: Program::Python("procrastinate_adapter.py", &[]),
        unfinished: Some("select 1 from procrastinate_jobs where status <> 'succeeded'"),
    },
    &System {
        name: "sql",
        role: Role::Baseline,
        keeps_history: true,
        program: Program::Rust("sql", &[]),
        unfinished: Some("select 1 from job"),
    },
];

impl System {
    /// The language whose peers the system is measured against. Rust is measured against all.
    pub fn language(&self) -> Option<&'static str> {
        match self.program {
            Program::Rust(..) => None,
            Program::Node(..) => Some("Node"),
            Program::Python(..) => Some("Python"),
        }
    }

    /// Checks that the system can run here, so that a run does not fail halfway.
    pub async fn check(&self) -> Result<()> {
        if !matches!(self.program, Program::Node(..)) {
            return Ok(());
        }
        let output = Command::new("node").arg("--version").output().await;
        let output = output.context("cannot run `node`")?;
        let version = String::from_utf8_lossy(&output.stdout).trim().to_owned();
        let mut numbers = version.split(['v', '.']).filter_map(|part| part.parse::<u32>().ok());
        ensure!(
            (numbers.next(), numbers.next()) >= (Some(22), Some(18)),
            "{} needs Node.js 22.18 or later, but `node` is {version}. Install a newer one, or \
             choose other systems with --systems",
            self.name
        );
        Ok(())
    }

    /// Returns the command that starts the adapter on a database.
    pub fn command(&self, url: &str) -> Result<Command> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let mut command = match self.program {
            Program::Rust(name, _) => {
                let driver = std::env::current_exe().context("cannot find the adapters")?;
                Command::new(driver.with_file_name(name))
            }
            Program::Node(..) => Command::new("node"),
            Program::Python(..) => Command::new(root.join("../target/compare/python/bin/python")),
        };
        match self.program {
            Program::Rust(_, arguments) => command.args(arguments),
            Program::Node(file, arguments) => {
                command.arg(root.join("node").join(file)).args(arguments)
            }
            Program::Python(file, arguments) => {
                command.arg(root.join("python").join(file)).args(arguments)
            }
        };
        command.env("PYTHONPATH", root.join("../clients/python/src"));
        command.env("DATABASE_URL", url).kill_on_drop(true);
        Ok(command)
    }
}
