//! Runs SQL scripts as a load, with the same driver for both sides of a comparison.
//!
//! `begin` and `commit` are sent as simple queries and everything else as prepared statements, like
//! `pgbench -M prepared`.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use postrider::Database;
use tokio::task::JoinSet;
use tokio_postgres::{Client, Statement};

use super::BenchError;

/// How long a load runs before measuring starts. A new connection, including a new relay's,
/// compiles functions and replans each statement for its first five executions.
const WARM_UP: Duration = Duration::from_secs(1);

/// A script of statements.
#[derive(Debug, Clone)]
pub(crate) struct Script {
    statements: Vec<String>,
}

impl Script {
    /// Strips comments, substitutes the values and splits the script into statements.
    pub(crate) fn new(text: &str, schema: &str, values: &[(&str, i64)]) -> Self {
        let code: Vec<&str> =
            text.lines().filter(|line| !line.trim_start().starts_with("--")).collect();
        let mut code = code.join("\n").replace("{schema}", schema);
        for (name, value) in values {
            code = code.replace(&format!(":{name}"), &value.to_string());
        }
        let statements = split(&code);
        Self { statements }
    }

    /// Runs every statement once, unprepared.
    pub(crate) async fn run_once(&self, client: &Client) -> Result<(), BenchError> {
        for statement in &self.statements {
            client.batch_execute(statement).await?;
        }
        Ok(())
    }

    /// Prepares the script on a connection.
    pub(crate) async fn prepare(&self, client: Client) -> Result<Prepared, BenchError> {
        let mut steps = Vec::new();
        for statement in &self.statements {
            let plain = matches!(statement.as_str(), "begin" | "commit")
                || statement.starts_with("create temp");
            steps.push(if plain {
                Step::Plain(statement.clone())
            } else {
                Step::Prepared(client.prepare(statement).await?)
            });
        }
        Ok(Prepared { client, steps })
    }
}

/// Splits at semicolons, but not inside the body of a function.
fn split(code: &str) -> Vec<String> {
    let mut statements = vec![String::new()];
    for (number, part) in code.split("$$").enumerate() {
        if number % 2 == 1 {
            let last = statements.last_mut().expect("the list is never empty");
            last.push_str(&format!("$${part}$$"));
            continue;
        }

        for (index, piece) in part.split(';').enumerate() {
            match statements.last_mut() {
                Some(last) if index == 0 => last.push_str(piece),
                _ => statements.push(piece.to_owned()),
            }
        }
    }

    statements.retain(|statement| !statement.trim().is_empty());
    statements.iter().map(|statement| statement.trim().to_owned()).collect()
}

enum Step {
    Plain(String),
    Prepared(Statement),
}

/// A script prepared on one connection.
pub(crate) struct Prepared {
    client: Client,
    steps: Vec<Step>,
}

impl Prepared {
    /// Runs the script once.
    pub(crate) async fn run(&self) -> Result<(), BenchError> {
        for step in &self.steps {
            match step {
                Step::Plain(text) => self.client.batch_execute(text).await?,
                Step::Prepared(statement) => {
                    self.client.query(statement, &[]).await?;
                }
            }
        }
        Ok(())
    }
}

/// Runs `script` on `connections` connections for [`WARM_UP`] and then for `time`. Returns runs per
/// second, excluding the warm-up.
pub(crate) async fn rate(
    database: &Database,
    script: &Script,
    connections: usize,
    time: Duration,
) -> Result<f64, BenchError> {
    let mut clients = Vec::new();
    for _ in 0..connections {
        clients.push(database.connect().await?);
    }

    let counts_from = Instant::now() + WARM_UP;
    let mut tasks = JoinSet::new();
    for client in clients {
        let script = script.clone();
        tasks.spawn(async move {
            let prepared = script.prepare(client).await?;
            let mut count = 0_u32;
            while counts_from.elapsed() < time {
                prepared.run().await?;
                count += u32::from(counts_from <= Instant::now());
            }
            Ok(count)
        });
    }

    let total: u32 = all(tasks).await?.iter().sum();
    Ok(f64::from(total) / counts_from.elapsed().as_secs_f64())
}

/// Collects the tasks' results. The first failure aborts the remaining tasks.
pub(super) async fn all<T: 'static>(
    mut tasks: JoinSet<Result<T, BenchError>>,
) -> Result<Vec<T>, BenchError> {
    let mut results = Vec::new();
    while let Some(task) = tasks.join_next().await {
        results.push(task.map_err(|_| BenchError::new("a load generator panicked"))??);
    }
    Ok(results)
}

/// Runs the baseline relay: repeats a hand-written fan-out until `stop` is set, sleeping briefly
/// whenever there is no work.
pub(crate) async fn relay(
    database: &Database,
    script: &Script,
    stop: Arc<AtomicBool>,
) -> Result<tokio::task::JoinHandle<Result<(), BenchError>>, BenchError> {
    let client = database.connect().await?;
    let script = script.clone();

    Ok(tokio::spawn(async move {
        let statement = client.prepare(&script.statements.join(";")).await?;
        while !stop.load(Ordering::Relaxed) {
            if client.execute(&statement, &[]).await? == 0 {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        }
        Ok(())
    }))
}

/// Runs `script` `times` times, split across `connections`. Returns runs per second.
pub(crate) async fn rate_of(
    database: &Database,
    script: &Script,
    connections: u32,
    times: u32,
) -> Result<f64, BenchError> {
    let mut tasks = JoinSet::new();
    let started = Instant::now();

    for _ in 0..connections {
        let client = database.connect().await?;
        let script = script.clone();
        tasks.spawn(async move {
            // The script's temporary table must exist before the script can be prepared.
            if let Some(first) = script.statements.iter().find(|one| one.starts_with("create temp"))
            {
                client.batch_execute(first).await?;
            }
            let prepared = script.prepare(client).await?;
            for _ in 0..times / connections {
                prepared.run().await?;
            }
            Ok(())
        });
    }

    all(tasks).await?;
    Ok(f64::from(times) / started.elapsed().as_secs_f64())
}
