//! Measures a fleet whose processes are copies of this program, with a no-op handler.
//!
//! The drain in one database uses the main one, which all processes serve at once.

mod stage;

use std::time::{Duration, Instant};

use postrider::{Database, Delivery, Engine, EventType, Fleet, Subscription};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};

use self::stage::{LIST, Stage, number, until};
use super::load::Script;
use super::report::{Metric, Report, median};
use super::web::fetch;
use super::{BenchError, Settings};

const PROCESSES: usize = 3;
const BUSY: usize = 20;
const FILL: &str = include_str!("../../bench/ours/fill_jobs.sql");
const PAUSE: &str = "update postrider.subscription set paused_at = now()";
const RESUME: &str = "update postrider.subscription set paused_at = null";
const RECORD: &str = "select postrider.record('order.placed', 'order:0')";
const LEFT: &str = "select (exists (table postrider.owed) or exists (table postrider.job))::int";
const FIRST_START: &str = "select extract(epoch from min(started_at)) from postrider.job_history";
const LAST_END: &str = "select extract(epoch from max(finished_at)) from postrider.job_history";
const NOW: &str = "select extract(epoch from now())";
const CONNECTIONS: &str = "select count(*) from pg_stat_activity
    where datname <> 'postgres' and backend_type = 'client backend'";

/// Serves the fleet until standard input ends.
pub(super) async fn work(url: &str, settings: &Settings) -> Result<Report, BenchError> {
    let _engine = Engine::builder(Database::without_environment(url)?)
        .fleet(Fleet::query(LIST))
        .declare(EventType::new("order.placed")?)
        .subscribe(Subscription::new("drain", ["order.placed"])?, async |_: Delivery| ())
        .queue("default", settings.concurrency)
        .start()
        .await?;
    let _ = tokio::io::stdin().read_u8().await;
    Err(BenchError::new("the benchmark has ended"))
}

pub(super) async fn fleet(databases: usize, settings: &Settings) -> Result<Report, BenchError> {
    eprintln!("creating {databases} databases on two private servers");
    let mut stage = Stage::new(databases).await?;

    let concurrency = settings.concurrency.to_string();
    for _ in 0..PROCESSES {
        stage.start(&["bench", "fleet", "--worker", "--concurrency", &concurrency])?;
    }
    stage.until(|fleet| fleet.processes.len() == PROCESSES).await?;
    let without_mb = stage.memory_mb()?;
    stage.list_all().await?;

    eprintln!("waking each database once");
    let all = Vec::from_iter(stage.listed.values().cloned());
    let wake_s = deliver(&all[..1]).await?;
    let wake_all_s = deliver(&all).await?;
    stage.until_asleep().await?;
    let memory_mb = (stage.memory_mb()? - without_mb) / databases as f64;
    let connections = idle_connections(&stage, settings).await? / databases as f64;

    let mut rounds = vec![json!({"wake_one_s": wake_s, "wake_all_s": wake_all_s})];
    let jobs = settings.events.unwrap_or(400_000);
    let mut ratios = Vec::new();
    for _ in 0..settings.rounds {
        let in_one = drain(std::slice::from_ref(&stage.main), jobs).await?;
        let in_many = drain(&all[..BUSY.min(databases)], jobs).await?;
        eprintln!("{in_one:.0} jobs a second in one database, {in_many:.0} in many");
        rounds.push(json!({"one_per_s": in_one, "many_per_s": in_many}));
        ratios.push(in_many / in_one);
    }

    let metrics = vec![
        Metric::at_most("connections_per_idle_database", connections, 2.0),
        Metric::at_most("memory_per_database_mb", memory_mb, 1.0),
        Metric::at_most("takeover_s", takeover(&stage).await?, 30.0),
        Metric::at_least("drain_many_vs_one", median(ratios), 0.8),
        Metric::at_most("overview_ms", overview(&mut stage).await?, 300.0),
    ];
    Ok(Report { name: "fleet", metrics, rounds })
}

/// Returns the most connections that were seen at once.
async fn idle_connections(stage: &Stage, settings: &Settings) -> Result<f64, BenchError> {
    let mut most = 0.0_f64;
    for _ in 0..settings.seconds * 10 {
        let [first, second] = &stage.clients;
        most = most.max(number(first, CONNECTIONS).await? + number(second, CONNECTIONS).await?);
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    Ok(most)
}

/// Records an event in each database. Returns the seconds until the last was handled.
async fn deliver(databases: &[Database]) -> Result<f64, BenchError> {
    let mut began = None;
    for database in databases {
        let client = database.connect().await?;
        began = began.or(Some(number(&client, NOW).await?));
        client.batch_execute(RECORD).await?;
    }
    Ok(finished(databases).await?.1 - began.unwrap_or_default())
}

/// Waits for all jobs. Returns the times of the first start and the last end.
async fn finished(databases: &[Database]) -> Result<(f64, f64), BenchError> {
    let mut first = f64::MAX;
    let mut last = 0.0_f64;
    for database in databases {
        let client = database.connect().await?;
        until(async || Ok(number(&client, LEFT).await? == 0.0)).await?;
        first = first.min(number(&client, FIRST_START).await?);
        last = last.max(number(&client, LAST_END).await?);
    }
    Ok((first, last))
}

/// Divides the jobs among the databases, and returns how many are done in a second.
async fn drain(databases: &[Database], jobs: i64) -> Result<f64, BenchError> {
    let each = jobs / databases.len() as i64;
    let mut clients = Vec::new();

    // Deletes instead of truncating, which would have to lock the tables that the engines read.
    let fill = Vec::from_iter(FILL.lines().filter(|line| !line.starts_with("truncate"))).join("\n");
    let clear = "delete from postrider.job_history; delete from postrider.event; vacuum";
    let fill = Script::new(&format!("{PAUSE}; {clear};\n{fill}"), "postrider", &[("n", each)]);

    for database in databases {
        let client = database.connect().await?;
        fill.run_once(&client).await?;
        clients.push(client);
    }

    for client in clients {
        client.batch_execute(&format!("{RESUME}; {RECORD}")).await?;
    }

    let (first, last) = finished(databases).await?;
    Ok((each as f64 * databases.len() as f64) / (last - first))
}

/// Kills the process with the most databases. Returns the seconds until each of them has delivered
/// a new event.
async fn takeover(stage: &Stage) -> Result<f64, BenchError> {
    let fleet = stage.admin.fleet_overview().await?;
    let shares = stage.processes.iter().map(|(process, ..)| {
        let is_it = |name: &String| name.ends_with(&format!(":{}", process.pid()));
        let owned = fleet.databases.iter().filter(|one| one.processes.iter().any(is_it));
        (process, Vec::from_iter(owned.map(|one| stage.listed[&one.name].clone())))
    });

    let (process, owned) =
        shares.max_by_key(|(_, owned)| owned.len()).expect("there are processes");
    eprintln!("killing a process that owns {} databases", owned.len());
    process.kill().await;
    deliver(&owned).await
}

/// Adds a `serve`, and returns the time of the slower of its two overviews.
async fn overview(stage: &mut Stage) -> Result<f64, BenchError> {
    let serve = ["serve", "--json", "--listen", "127.0.0.1:0", "--fleet-query", LIST];
    let ready = BufReader::new(stage.start(&serve)?).lines().next_line().await;
    let ready = ready.ok().flatten().and_then(|line| serde_json::from_str::<Value>(&line).ok());
    let address =
        ready.and_then(|ready| ready["http_url"].as_str()?.rsplit('/').next()?.parse().ok());
    let address = address.ok_or_else(|| BenchError::new("`serve` did not start"))?;

    stage.until(|fleet| fleet.databases.iter().all(|one| one.processes.len() == 2)).await?;

    let mut slowest = 0.0_f64;
    for path in ["/fleet", "/v1/fleet"] {
        let mut times = Vec::new();
        for _ in 0..9 {
            let started = Instant::now();
            fetch(address, path).await?;
            times.push(started.elapsed().as_secs_f64() * 1e3);
        }
        slowest = slowest.max(median(times));
    }
    Ok(slowest)
}
