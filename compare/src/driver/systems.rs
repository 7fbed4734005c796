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

/// How an event reaches several subscribers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fanout {
    /// The producer adds a job for each.
    Jobs,
    /// The system makes a delivery for each.
    Deliveries,
    /// Each has a position in one log. No single message has a lease or an outcome.
    Cursors,
}

/// The end of an event's way, for a system that is not measured as a job queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Receiver {
    Listener,
    Kafka,
}

#[derive(Debug)]
enum Program {
    /// A package in `rust` or a script, and its arguments.
    Rust(&'static str, &'static [&'static str]),
    Node(&'static str, &'static [&'static str]),
    Python(&'static str, &'static [&'static str]),
    /// The program that is built from `go`.
    Go(&'static str),
    /// A class in `java`, and its arguments.
    Java(&'static str, &'static [&'static str]),
}

#[derive(Debug)]
pub struct System {
    pub name: &'static str,
    pub role: Role,
    /// Whether finished jobs stay in the database.
    pub keeps_history: bool,
    pub fanout: Fanout,
    program: Program,
    /// Selects a row for each job, or batch of Postrider, whose completion has not been committed.
    /// Without it, a job counts once it has reached its handler.
    pub unfinished: Option<&'static str>,
}

/// How an adapter configures its system.
#[derive(Debug, Clone, Copy)]
pub enum Settings {
    /// As the system advises for throughput.
    Tuned,
    Default,
}

impl Settings {
    pub fn name(self) -> &'static str {
        match self {
            Self::Tuned => "tuned",
            Self::Default => "default",
        }
    }
}

/// The database of an adapter.
#[derive(Clone)]
pub struct Database {
    pub url: String,
    /// The subscribers that the system itself knows of.
    pub subscribers: u32,
    pub settings: Settings,
    /// The broker's URL, once a system has needed Kafka.
    pub kafka_url: Option<String>,
}

const POSTRIDER_UNFINISHED: &str =
    "select 1 from postrider.owed union all select 1 from postrider.job";
const POSTRIDER_COMPLETED: &str = "
    select coalesce(sum(coalesce(batch_size, 1)), 0)::float8
    from postrider.job_history where state = 'completed'";
const POSTRIDER_COMPLETED_OF_KIND: &str = "
    select count(*)::float8
    from postrider.job_history job join postrider.subscription kind on kind.id = job.subscription_id
    where job.state = 'completed' and kind.name = 'order.' || $1";
const DBOS_COMPLETED_OF_KIND: &str =
    "select count(*)::float8 from dbos.workflow_status where status = 'SUCCESS' and name = $1";
const ABSURD_COMPLETED_OF_KIND: &str = "
    select count(*)::float8 from (table absurd.t_default union all table absurd.t_parcels) task
    where state = 'completed' and task_name = $1";
const PGMQ_UNFINISHED: &str = "select 1 from unfinished";
const PGQ_UNFINISHED: &str = "
    select 1 from pgq.subscription
    join pgq.tick on (tick_queue, tick_id) = (sub_queue, sub_last_tick)
    cross join lateral (
      select from pgq.event_template
      where ev_txid between txid_snapshot_xmin(tick_snapshot)
          and txid_snapshot_xmax(txid_current_snapshot())
        and not txid_visible_in_snapshot(ev_txid, tick_snapshot)
      offset 0) events";
const GRAPHILE_UNFINISHED: &str = "select 1 from graphile_worker._private_jobs";

pub const SYSTEMS: [&System; 32] = [
    &System {
        name: "postrider-batched",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Deliveries,
        program: Program::Rust("postrider-adapter", &["events", "batched"]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-events",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Deliveries,
        program: Program::Rust("postrider-adapter", &["events"]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-jobs",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Rust("postrider-adapter", &[]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-python",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Python("postrider_adapter.py", &[]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-node",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Node("postrider.mjs", &[]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-python-http",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Python("postrider_adapter.py", &["http"]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-node-http",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Node("postrider.mjs", &["http"]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-java",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Java("PostriderJobs", &[]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-spring",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Deliveries,
        program: Program::Java("PostriderSpring", &[]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-spring-tx",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Deliveries,
        program: Program::Java("PostriderSpring", &["transactional"]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-kafka",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Deliveries,
        program: Program::Java("PostriderKafka", &[]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "postrider-kafka-ordered",
        role: Role::Postrider,
        keeps_history: true,
        fanout: Fanout::Deliveries,
        program: Program::Java("PostriderKafka", &["ordered"]),
        unfinished: Some(POSTRIDER_UNFINISHED),
    },
    &System {
        name: "pgmq",
        role: Role::Peer,
        keeps_history: false,
        fanout: Fanout::Deliveries,
        program: Program::Rust("pgmq-adapter", &[]),
        unfinished: Some(PGMQ_UNFINISHED),
    },
    &System {
        name: "pgmq-archive",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Deliveries,
        program: Program::Rust("pgmq-adapter", &["archive"]),
        unfinished: Some(PGMQ_UNFINISHED),
    },
    &System {
        name: "pgq",
        role: Role::Peer,
        keeps_history: false,
        fanout: Fanout::Cursors,
        program: Program::Rust("pgq-adapter", &[]),
        unfinished: Some(PGQ_UNFINISHED),
    },
    &System {
        name: "graphile-worker-rust",
        role: Role::Peer,
        keeps_history: false,
        fanout: Fanout::Jobs,
        program: Program::Rust("graphile-worker-adapter", &[]),
        unfinished: Some(GRAPHILE_UNFINISHED),
    },
    &System {
        name: "graphile-worker-node",
        role: Role::Peer,
        keeps_history: false,
        fanout: Fanout::Jobs,
        program: Program::Node("graphile-worker.mjs", &[]),
        unfinished: Some(GRAPHILE_UNFINISHED),
    },
    &System {
        name: "awa",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Rust("awa-adapter", &[]),
        // A query on its view of the jobs can take minutes.
        unfinished: None,
    },
    &System {
        name: "apalis-postgres",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Rust("apalis-adapter", &[]),
        unfinished: Some("select 1 from apalis.jobs where status <> 'Done'"),
    },
    &System {
        name: "river",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Go("river-adapter"),
        unfinished: Some("select 1 from river_job where state <> 'completed'"),
    },
    &System {
        name: "bullmq",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Node("bullmq.mjs", &[]),
        unfinished: Some("select 1 from bullmq.job where state <> 'completed'"),
    },
    &System {
        name: "pg-boss",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Node("pg-boss.mjs", &[]),
        unfinished: Some("select 1 from pgboss.job where state <> 'completed'"),
    },
    &System {
        name: "pgqueuer",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Python("pgqueuer_adapter.py", &[]),
        unfinished: Some("select 1 from pgqueuer"),
    },
    &System {
        name: "procrastinate",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Python("procrastinate_adapter.py", &[]),
        unfinished: Some("select 1 from procrastinate_jobs where status <> 'succeeded'"),
    },
    &System {
        name: "dbos",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Python("dbos_adapter.py", &[]),
        unfinished: Some("select 1 from dbos.workflow_status where status <> 'SUCCESS'"),
    },
    &System {
        name: "absurd",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Python("absurd_adapter.py", &[]),
        unfinished: Some("select 1 from absurd.t_default where state <> 'completed'"),
    },
    &System {
        name: "db-scheduler",
        role: Role::Peer,
        keeps_history: false,
        fanout: Fanout::Jobs,
        program: Program::Java("DbScheduler", &[]),
        unfinished: Some("select 1 from scheduled_tasks"),
    },
    &System {
        name: "jobrunr",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Java("JobRunrJobs", &[]),
        unfinished: Some("select 1 from jobrunr_jobs where state <> 'SUCCEEDED'"),
    },
    &System {
        name: "spring-modulith",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Deliveries,
        program: Program::Java("SpringModulith", &[]),
        unfinished: Some("select 1 from event_publication where completion_date is null"),
    },
    &System {
        name: "debezium",
        role: Role::Peer,
        keeps_history: false,
        fanout: Fanout::Deliveries,
        program: Program::Java("Debezium", &[]),
        unfinished: None,
    },
    &System {
        name: "hand-written-relay",
        role: Role::Peer,
        keeps_history: true,
        fanout: Fanout::Deliveries,
        program: Program::Java("HandWrittenRelay", &[]),
        unfinished: Some("select 1 from outbox where sent_at is null"),
    },
    &System {
        name: "sql",
        role: Role::Baseline,
        keeps_history: true,
        fanout: Fanout::Jobs,
        program: Program::Rust("sql-adapter", &[]),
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
            Program::Go(_) => Some("Go"),
            Program::Java(..) => Some("Java"),
        }
    }

    pub fn receiver(&self) -> Option<Receiver> {
        match self.program {
            Program::Java("PostriderSpring" | "SpringModulith", _) => Some(Receiver::Listener),
            Program::Java("PostriderKafka" | "Debezium" | "HandWrittenRelay", _) => {
                Some(Receiver::Kafka)
            }
            _ => None,
        }
    }

    /// Returns the query that counts the completed jobs, where a row may stand for several.
    pub fn completed(&self) -> Option<&'static str> {
        (self.role == Role::Postrider).then_some(POSTRIDER_COMPLETED)
    }

    /// Returns the query that counts the stored steps, if the system's adapter has steps.
    pub fn stored_steps(&self) -> Option<&'static str> {
        match self.name {
            "postrider-python" => Some("select count(*)::float8 from postrider.job_step"),
            "dbos" => Some("select count(*)::float8 from dbos.operation_outputs"),
            "absurd" => Some("select count(*)::float8 from absurd.c_default"),
            _ => None,
        }
    }

    /// Returns the query that counts the completed jobs of the kind `$1`, if the system's adapter
    /// has children.
    pub fn completed_of_kind(&self) -> Option<&'static str> {
        match self.name {
            "postrider-python" => Some(POSTRIDER_COMPLETED_OF_KIND),
            "dbos" => Some(DBOS_COMPLETED_OF_KIND),
            "absurd" => Some(ABSURD_COMPLETED_OF_KIND),
            _ => None,
        }
    }

    /// Returns the extension that the server must have, and the end of its Debian package's name.
    pub fn extension(&self) -> Option<(&'static str, &'static str)> {
        (self.name == "pgq").then_some(("pgq", "pgq3"))
    }

    /// Returns the names of the things that `xtask/src/compare.rs` must build or install first.
    pub fn needs(&self) -> Vec<&'static str> {
        match (&self.program, self.role) {
            (Program::Rust(adapter, _), _) => vec![adapter],
            (Program::Node(..), Role::Postrider) => vec!["node", "node-client", "program"],
            (Program::Node(..), _) => vec!["node"],
            (Program::Python(..), Role::Postrider) => vec!["python", "program"],
            (Program::Python(..), _) => vec!["python"],
            (Program::Go(_), _) => vec!["go"],
            (Program::Java("PostriderKafka", _), _) => vec!["java", "kafka", "program-with-kafka"],
            (Program::Java("Debezium" | "HandWrittenRelay", _), _) => vec!["java", "kafka"],
            (Program::Java(..), Role::Postrider) => vec!["java", "program"],
            (Program::Java(..), _) => vec!["java"],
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
            numbers.next() >= Some(26),
            "{} needs Node.js 26 or later, but `node` is {version}. Install a newer one, or \
             choose other systems with --systems",
            self.name
        );
        Ok(())
    }

    /// Returns the command that starts the adapter on a database.
    pub fn command(&self, database: &Database) -> Result<Command> {
        let root = Path::new(env!("CARGO_MANIFEST_DIR"));
        let mut command = match self.program {
            Program::Rust(name, _) | Program::Go(name) => {
                let driver = std::env::current_exe().context("cannot find the adapters")?;
                Command::new(driver.with_file_name(name))
            }
            Program::Node(..) => Command::new("node"),
            Program::Java(..) => self.java(root)?,
            Program::Python(..) => Command::new(root.join("../target/compare/python/bin/python")),
        };
        match self.program {
            Program::Rust(_, arguments) => command.args(arguments),
            Program::Go(_) => &mut command,
            Program::Java(class, arguments) => {
                command.arg(format!("compare.{class}")).args(arguments)
            }
            Program::Node(file, arguments) => {
                command.arg(root.join("node").join(file)).args(arguments)
            }
            Program::Python(file, arguments) => {
                command.arg(root.join("python").join(file)).args(arguments)
            }
        };

        let package = std::env::var_os("POSTRIDER_PYTHON_SOURCE");
        let package = package.unwrap_or_else(|| root.join("../clients/python/src").into());
        command.env("PYTHONPATH", package);
        command.env("SUBSCRIBERS", database.subscribers.to_string());
        command.env("SETTINGS", database.settings.name());
        command.envs(database.kafka_url.iter().map(|url| ("KAFKA_URL", url)));
        command.env("DATABASE_URL", &database.url).kill_on_drop(true);
        Ok(command)
    }

    /// Returns the command for a JVM. Spring configures whatever it finds, so Postrider and the
    /// peers have separate class paths.
    fn java(&self, root: &Path) -> Result<Command> {
        let built = root.join("java/target");
        let side = if self.role == Role::Postrider { "postrider" } else { "peers" };
        let jars = std::fs::read_to_string(built.join(format!("{side}.classpath")))
            .context("the Java adapters are not built: run `cargo xtask compare`")?;

        let mut java = Command::new("java");
        java.env("CLASSPATH", format!("{}:{jars}", built.join("classes").display()));
        java.args(["-XX:+UseParallelGC", "-Xms512m"]);
        Ok(java)
    }
}
