//! What the Rust adapters share: the payload, and the commands that `README.md` describes.

mod connection;

use std::num::NonZeroU16;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt as _, BufReader};
use tokio::task::JoinSet;

pub use connection::Connection;

/// How many jobs a worker fetches at a time.
pub const FETCH: u16 = 500;
/// How many fetches a worker may have in progress, where a system lets us choose.
pub const FETCHES: u16 = 2;
/// How often an idle worker polls.
pub const POLL: Duration = Duration::from_millis(50);

const INSERT_ORDER: &str = "insert into orders (customer) values ($1)";
const INSERT_BARE: &str = "insert into bare (payload) values ($1::text::jsonb)";

/// New server processes compile functions and plan statements, so the first moments do not count.
const WARM_UP: Duration = Duration::from_millis(500);

static HANDLED: AtomicU64 = AtomicU64::new(0);
static IS_TRACING: AtomicBool = AtomicBool::new(false);

/// The payload of every job, about 120 bytes of JSON.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Order {
    /// Differs between the jobs of a batch.
    pub id: u64,
    customer: String,
    currency: String,
    cents: u64,
    note: String,
}

impl Order {
    fn new(id: u64) -> Self {
        Self {
            id,
            customer: format!("customer-{id:08}"),
            currency: "EUR".to_owned(),
            cents: 1250,
            note: "Please ring twice and wait a moment.".to_owned(),
        }
    }
}

/// A job queue under test.
pub trait System: Sized + Send + Sync + 'static {
    /// The application's connection, in the driver that the system uses.
    type Connection: Connection;

    /// The role of the application's connections, if it is not the owner of the tables.
    const ROLE: Option<&str> = None;

    /// Creates the system's tables.
    fn install(url: &str) -> impl Future<Output = Result<()>>;

    /// Connects to a database that has the tables.
    fn open(url: &str) -> impl Future<Output = Result<Self>>;

    /// Adds one job within the open transaction of `connection`.
    fn send(
        &self,
        connection: &mut Self::Connection,
        order: Order,
    ) -> impl Future<Output = Result<()>> + Send;

    /// Adds and commits a batch of jobs, in the fastest way that the system documents.
    fn send_batch(
        &self,
        connection: &mut Self::Connection,
        orders: Vec<Order>,
    ) -> impl Future<Output = Result<()>>;

    /// Starts a worker in the background that calls [`handle`] for each job.
    fn work(&self) -> impl Future<Output = Result<()>>;
}

/// Returns whether the adapter was started with this argument.
pub fn has_argument(name: &str) -> bool {
    std::env::args().any(|argument| argument == name)
}

/// Returns whether the system must run with its default settings, and not those for throughput.
pub fn uses_defaults() -> bool {
    std::env::var("SETTINGS").is_ok_and(|settings| settings == "default")
}

/// Returns how many loops fetch jobs for a system that has no worker of its own.
pub fn fetch_loops() -> u16 {
    if uses_defaults() { 1 } else { FETCHES }
}

/// Returns a name for each subscriber.
///
/// # Errors
///
/// When `SUBSCRIBERS` is set, but not to a positive number.
pub fn subscribers() -> Result<Vec<String>> {
    let count = std::env::var("SUBSCRIBERS").map_or(Ok(NonZeroU16::MIN), |text| text.parse());
    let count = count.context("SUBSCRIBERS must be a positive number")?;
    Ok((1..=count.get()).map(|number| format!("shipping{number}")).collect())
}

/// The handler of every job.
pub fn handle(_order: &Order) {
    HANDLED.fetch_add(1, Ordering::Relaxed);
    if IS_TRACING.load(Ordering::Relaxed) {
        println!("handled");
    }
}

/// Runs a worker in the background, and ends the process if it stops.
pub fn spawn_worker(worker: impl Future<Output = Result<()>> + Send + 'static) {
    tokio::spawn(async {
        eprintln!("the worker stopped: {:?}", worker.await);
        std::process::exit(1);
    });
}

/// Installs the system if `install` is an argument, and otherwise answers commands.
///
/// # Errors
///
/// When a command is unknown or fails.
pub async fn serve<S: System>() -> Result<()> {
    let url = std::env::var("DATABASE_URL").context("DATABASE_URL is not set")?;
    if has_argument("install") {
        return S::install(&url).await;
    }
    let system = Arc::new(S::open(&url).await?);
    let mut connection = connect::<S>(&url).await?;
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    println!("0");
    while let Some(line) = lines.next_line().await? {
        let mut answer = 0.0;
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["write", what, connections, seconds] => {
                let time = Duration::from_secs_f64(seconds.parse()?);
                answer = write(&system, &url, what == "job", connections.parse()?, time).await?;
            }
            ["send"] => transact(&*system, &mut connection, true, 0).await?,
            ["batch", size] => {
                let orders = (0..size.parse()?).map(Order::new).collect();
                system.send_batch(&mut connection, orders).await?;
            }
            ["work"] => system.work().await?,
            ["trace"] => IS_TRACING.store(true, Ordering::Relaxed),
            ["count"] => answer = HANDLED.load(Ordering::Relaxed) as f64,
            _ => bail!("unknown command {line:?}"),
        }
        println!("{answer}");
    }
    Ok(())
}

/// Opens a connection of the application.
async fn connect<S: System>(url: &str) -> Result<S::Connection> {
    let mut connection = S::Connection::open(url).await?;
    if let Some(role) = S::ROLE {
        connection.insert("select set_config('role', $1, false)", role).await?;
    }
    Ok(connection)
}

/// Commits a business row together with a job, or with a bare insert of the same payload.
async fn transact<S: System>(
    system: &S,
    connection: &mut S::Connection,
    with_job: bool,
    id: u64,
) -> Result<()> {
    let order = Order::new(id);
    connection.run("begin").await?;
    connection.insert(INSERT_ORDER, &order.customer).await?;
    match with_job {
        true => system.send(connection, order).await?,
        false => connection.insert(INSERT_BARE, &serde_json::to_string(&order)?).await?,
    }
    connection.run("commit").await
}

/// Repeats the transaction on several connections, and returns transactions per second.
async fn write<S: System>(
    system: &Arc<S>,
    url: &str,
    with_job: bool,
    connections: u32,
    time: Duration,
) -> Result<f64> {
    let mut opened = Vec::new();
    for _ in 0..connections {
        opened.push(connect::<S>(url).await?);
    }
    let start = Instant::now() + WARM_UP;
    let mut writers = JoinSet::new();
    for mut connection in opened {
        let system = Arc::clone(system);
        writers.spawn(async move {
            let mut count = 0;
            while start.elapsed() < time {
                transact(&*system, &mut connection, with_job, count).await?;
                count += u64::from(start <= Instant::now());
            }
            anyhow::Ok(count)
        });
    }
    let count = writers.join_all().await.into_iter().sum::<Result<u64>>()?;
    Ok(count as f64 / start.elapsed().as_secs_f64())
}
