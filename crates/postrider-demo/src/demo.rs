//! `postrider demo`: a small shop records events, a worker is killed, and a verdict checks the
//! results.
//!
//! This process runs the shop (`producer`), the webhook receivers (`partners`), the live
//! display (`monitor`, `view`) and the fault injection (`chaos`). The subscribers run in
//! separate processes (`supervisor`, `worker`). `db` finds or starts PostgreSQL, and
//! `verdict` checks the outcome.
//!
//! The exit code is 1 if a guarantee was violated or the demo could not finish, 2 if there is no
//! PostgreSQL or a schema name is taken, and 3 if the database is unreachable. However the demo
//! ends, it stops its workers and deletes its destination on the broker. Unless `--keep` is set, it
//! also removes the private server and the schemas.

mod args;
mod chaos;
mod db;
mod deadline;
mod failure;
mod fulfilment;
mod handling;
mod monitor;
mod numbers;
mod orders;
mod partners;
mod producer;
mod progress;
mod rng;
mod sink;
mod stats;
mod supervisor;
mod tally;
mod verdict;
mod view;
mod worker;

use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use postrider_system::StopSignals;
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::Instant;

pub use args::Args;
use chaos::Chaos;
use db::DemoDb;
use deadline::Deadline;
use failure::Failure;
use monitor::Monitor;
use partners::Partners;
use progress::Progress;
use rng::Rng;
use stats::Stats;
use supervisor::Supervisor;
use verdict::Verdict;
use view::View;

use crate::broker::Broker;
use numbers::counted;
use tally::Tally;

/// The default number of events.
const EVENTS: u32 = 2_000;
/// The default rate, in events per second.
const DEFAULT_RATE: f64 = 120.0;
/// The target duration of recording with `--events`, in seconds.
const RECORDING: f64 = 10.0;
/// The lowest rate derived from `--events`, in events per second.
const RATE_MIN: f64 = 100.0;
/// Worker processes.
const WORKERS: usize = 2;
/// When workers are killed, in percent of the events recorded.
const ONE_KILL: &[i64] = &[45];
const CHAOS: &[i64] = &[20, 50, 80];

/// How long cleanup waits for cancelled tasks to release the database.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(5);

/// Runs the demo, one of its workers, or its verdict. Starts a private server without `url`.
pub fn main(args: Args, url: Option<&str>) -> ExitCode {
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return Failure::from(error).report(),
    };

    let result = runtime.block_on(dispatch(args, url));
    // Do not wait for a read of standard input, which may block forever.
    runtime.shutdown_background();

    match result {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(failure) => failure.report(),
    }
}

async fn dispatch(args: Args, url: Option<&str>) -> Result<bool, Failure> {
    let view = View::new();
    if let Some(name) = &args.worker {
        return worker::run(url.unwrap_or_default(), name, args.seed).await;
    }

    if args.verdict_only {
        let url = url.ok_or_else(|| {
            Failure::configuration("--verdict-only needs a database", "add --database-url")
        })?;
        let db = DemoDb::reopen(url, &view).await?;
        return recheck(&args, &db).await;
    }

    run(&args, url, &view).await
}

/// Sets up the database, runs the demo, prints the verdict and always cleans up.
async fn run(args: &Args, url: Option<&str>, view: &View) -> Result<bool, Failure> {
    let mut signals = StopSignals::with_hangup()?;
    let db = tokio::select! {
        db = DemoDb::find(url, args.keep, view) => Arc::new(db?),
        () = signals.next() => return Err(Failure::new("interrupted")),
    };

    let mut broker = None;
    let outcome = tokio::select! {
        outcome = run_scenario(args, &db, view, &mut broker) => outcome,
        () = signals.next() => Err(Failure::new("interrupted")),
    };

    view.leave();
    if let Ok(verdict) = &outcome {
        print_verdict(args, verdict);
        if let (true, Some(url)) = (args.keep, db.private_url()) {
            view.print(&format!("\nThe private PostgreSQL stays up until Ctrl-C:\npsql '{url}'"));
            signals.next().await;
        }
    }

    tokio::select! {
        closed = close(&db, broker) => closed?,
        // After a second signal, the private server's watchdog finishes the cleanup.
        () = signals.next() => return Err(Failure::new("interrupted while cleaning up")),
    }
    Ok(outcome?.violations(args.chaos).is_empty())
}

/// Runs the shop, workers, chaos and monitor to completion and returns the verdict. Leaves the
/// broker in `broker`, so that the caller can clean up even after cancelling this future.
async fn run_scenario(
    args: &Args,
    db: &Arc<DemoDb>,
    view: &View,
    broker: &mut Option<Broker>,
) -> Result<Verdict, Failure> {
    db.prepare(view).await?;
    let tally = Arc::new(Tally::default());
    let _partners = Partners::open(db, view, &tally).await?;

    *broker = sink::find(args).await?;
    if let Some(broker) = broker {
        sink::subscribe(broker, args, db, view).await?;
    }

    let supervisor = Supervisor::start(db.clone(), view.clone(), args.seed, WORKERS).await?;
    let supervisor = Arc::new(Mutex::new(supervisor));
    run_workload(args, db, view, &supervisor, tally).await?;

    let client = db.database("verdict").connect().await?;
    client.execute(include_str!("demo/sql/run_finish.sql"), &[]).await?;
    if let Some(supervisor) = Arc::into_inner(supervisor) {
        supervisor.into_inner().stop().await;
    }
    if let Some(broker) = broker {
        sink::store_received(broker, &client).await?;
    }

    Verdict::take(&client).await
}

/// Records all events and returns when they are handled and the last kill is over.
async fn run_workload(
    args: &Args,
    db: &Arc<DemoDb>,
    view: &View,
    supervisor: &Arc<Mutex<Supervisor>>,
    tally: Arc<Tally>,
) -> Result<(), Failure> {
    let target = i64::from(args.events.unwrap_or(EVENTS));
    let rate = pace(args);
    introduce(args, target, view);

    let progress = Arc::new(Progress::new(target, rate));
    let mut tasks = producers(args, db, &progress, rate);
    let chaos = Chaos {
        db: db.clone(),
        progress: progress.clone(),
        supervisor: supervisor.clone(),
        tally: tally.clone(),
        view: view.clone(),
        at_percent: if args.chaos { CHAOS } else { ONE_KILL },
    };
    tasks.spawn(async { chaos.run().await.map_err(|failure| failure.while_doing("killing")) });

    let mut monitor = Monitor {
        client: db.database("watch").connect().await?,
        progress: progress.clone(),
        supervisor: supervisor.clone(),
        tally,
        view: view.clone(),
        stats: Stats { target, ..Stats::default() },
        deadline: Deadline::new(args.give_up_after),
    };

    let finished = tokio::select! {
        watched = monitor.run() => watched.map_err(|failure| failure.while_doing("watching")),
        Err(failure) = all(&mut tasks) => Err(failure),
    };

    progress.set_idle();
    if finished.is_ok() {
        all(&mut tasks).await?;
    }
    tasks.shutdown().await;
    finished
}

/// Prints what the demo is about to do.
fn introduce(args: &Args, target: i64, view: &View) {
    view.print(
        "Both workers run three subscribers: search.index follows changes to the orders table in \
         batches and keeps each order's latest state, billing.ledger books each payment exactly \
         once, and audit sometimes fails and is retried.",
    );
    view.print(
        "Every tenth order also starts a process with steps: it reserves the goods, waits up to a \
         second for the payment, and then packs or releases them.",
    );
    view.print(
        "Three partners receive webhooks for the first orders: `prompt` accepts them immediately, \
         `shaky` rejects a few and then recovers, and `slow` responds slowly without delaying the \
         others.",
    );
    view.print(&format!(
        "The shop records {} from {}; some of its transactions roll back, some commit late.\n",
        counted(target as usize, "event"),
        counted(args.producers as usize, "connection")
    ));
}

/// Returns the maximum recording rate, in events per second.
fn pace(args: &Args) -> f64 {
    match (args.rate, args.events) {
        (Some(rate), _) => f64::from(rate),
        (None, Some(events)) => (f64::from(events) / RECORDING).max(RATE_MIN),
        (None, None) => DEFAULT_RATE,
    }
}

fn producers(
    args: &Args,
    db: &Arc<DemoDb>,
    progress: &Arc<Progress>,
    rate: f64,
) -> JoinSet<Result<(), Failure>> {
    // Higher rates use larger transactions, as busy services do.
    let events_max = (rate / 250.0).clamp(4.0, 60.0) as u64;
    let mut tasks = JoinSet::new();
    for number in 0..args.producers {
        let rng = Rng::new(args.seed, u64::from(number));
        let producer = producer::run(db.clone(), progress.clone(), rng, events_max);
        tasks.spawn(async { producer.await.map_err(|failure| failure.while_doing("recording")) });
    }
    tasks
}

/// Waits for all tasks, or returns the first failure.
async fn all(tasks: &mut JoinSet<Result<(), Failure>>) -> Result<(), Failure> {
    while let Some(ended) = tasks.join_next().await {
        ended.map_err(|error| Failure::new(format!("a task panicked: {error}")))??;
    }
    Ok(())
}

/// Cleans up the broker and the database, once cancelled tasks and workers have released them.
async fn close(db: &Arc<DemoDb>, broker: Option<Broker>) -> Result<(), Failure> {
    let deadline = Instant::now() + RELEASE_TIMEOUT;
    while Arc::strong_count(db) > 1 && Instant::now() < deadline {
        tokio::time::sleep(Duration::from_millis(5)).await;
    }

    if let Some(broker) = broker {
        broker.close().await;
    }
    db.close().await.map_err(|failure| failure.while_doing("cleaning up"))
}

async fn recheck(args: &Args, db: &DemoDb) -> Result<bool, Failure> {
    let verdict = Verdict::take(&db.database("verdict").connect().await?).await?;
    print_verdict(args, &verdict);
    Ok(verdict.violations(args.chaos).is_empty())
}

fn print_verdict(args: &Args, verdict: &Verdict) {
    if !args.json {
        print!("{}", verdict.text(args.chaos));
        return;
    }

    for violation in verdict.violations(args.chaos) {
        eprintln!("error: {violation}");
    }
    let line = serde_json::to_string(verdict).expect("numbers can be written as JSON");
    println!("{line}");
}
