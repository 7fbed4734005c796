//! `postrider torture-worker`: the processes of a torture run that need the library.
//!
//! The driver makes every decision. A worker reports the start and the end of each attempt as a
//! line of JSON, and in between waits for a line `CALL OUTCOME` on standard input. Drivers of other
//! releases run this command too, so its arguments and lines may only be extended.

mod guilty;
mod programs;
mod steps;
mod waiter;

use std::collections::BTreeMap;
use std::io::Write as _;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use postrider::admin::Admin;
use postrider::{
    Batch, Delivery, Engine, EngineBuilder, HandlerError, Job, Kind, Outcome, SinkKind, Source,
    Subscription,
};
use serde_json::value::RawValue;
use serde_json::{Value, json};
use tokio::sync::oneshot;
use tokio_postgres::types::Type;

use super::context::Context;
use super::failure::Failure;
use super::serve::EngineArgs;
use super::signals::Signals;

/// The effect of a transactional handler. The driver creates the table.
const EFFECT: &str = "insert into torture.effect (subscription, event_id) select $1, unnest($2)";
/// The interval between reads from a broker, and the length of a snooze.
const PAUSE: Duration = Duration::from_millis(200);
/// The timeout of waits. It is longer than any torture run, so that it cannot hide a lost wake-up.
const WAIT_LIMIT: Duration = Duration::from_secs(24 * 3600);

/// The attempts that wait for their outcome, by call number.
type Waiting = BTreeMap<u64, oneshot::Sender<String>>;

/// Arguments of `torture-worker`.
#[derive(Debug, clap::Args)]
#[command(after_help = "`postrider torture` runs this command.")]
pub(super) struct Args {
    /// The existing subscriptions and job kinds to handle.
    names: Vec<String>,
    /// Those of the subscriptions whose handler runs in a transaction.
    #[arg(long, value_name = "NAME")]
    in_transaction: Vec<String>,
    /// Those of the subscriptions that have a batch handler.
    #[arg(long, value_name = "NAME")]
    batch_handler: Vec<String>,
    /// Those of the job kinds whose arguments are a program.
    #[arg(long, value_name = "NAME")]
    interpreter: Vec<String>,
    /// Those of the job kinds whose argument names a misdeed.
    #[arg(long, value_name = "NAME")]
    guilty: Vec<String>,
    /// Those of the job kinds whose arguments list the events to wait for.
    #[arg(long, value_name = "NAME")]
    waiter: Vec<String>,
    /// Also handle the processes of the load `steps`.
    #[arg(long)]
    steps: bool,
    /// The number of concurrent jobs per queue, except for handlers in a transaction.
    #[arg(long, value_name = "N", default_value_t = 50)]
    concurrency: usize,
    /// Instead of handling jobs, create a destination on a broker and print what arrives.
    #[arg(long, num_args = 2, value_names = ["SINK", "URL"])]
    consume: Vec<String>,
    #[command(flatten)]
    engine: EngineArgs,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    if let [sink, url] = args.consume.as_slice() {
        let sink: SinkKind = sink.parse().map_err(Failure::usage)?;
        return consume(sink, url).await.map_err(Failure::operation);
    }

    let signals = Signals::new();
    let admin = Admin::connect(&context.database()?, &context.schema).await?;
    let builder = Engine::builder(args.engine.database(context)?).schema(context.schema.clone());
    let mut builder = args.engine.configure(builder, context)?;

    for name in &args.names {
        builder = add_handler(builder, declaration(&admin, name).await?, &args)?;
    }

    if args.steps {
        builder = Box::pin(steps::handle(builder, &admin, context.database()?)).await?;
    }
    drop(admin);

    std::thread::spawn(read_outcomes);
    let handle = builder.start().await?;
    handle.run_until(signals.first()).await?;
    Ok(ExitCode::SUCCESS)
}

/// Adds the handler that the arguments choose for a subscription or job kind.
fn add_handler(
    builder: EngineBuilder,
    declared: Subscription,
    args: &Args,
) -> Result<EngineBuilder, Failure> {
    let name = &declared.name;
    let queue = declared.policy.queue.clone();

    Ok(if args.interpreter.contains(name) {
        builder.queue(queue, args.concurrency).handle(kind(declared)?, programs::interpret)
    } else if args.guilty.contains(name) {
        builder.queue(queue, args.concurrency).handle(kind(declared)?, guilty::misbehave)
    } else if args.waiter.contains(name) {
        builder.queue(queue, args.concurrency).handle(kind(declared)?, waiter::wait_for_all)
    } else if declared.source == Source::Enqueue {
        let handler = |job| attempt(of_job(&job));
        builder.queue(queue, args.concurrency).handle(kind(declared)?, handler)
    } else if args.batch_handler.contains(name) && args.in_transaction.contains(name) {
        builder.queue(queue, 2).subscribe_batch_in_transaction(declared, |batch, transaction| {
            Box::pin(attempt_batch(batch, Some(transaction)))
        })
    } else if args.batch_handler.contains(name) {
        let handler = |batch| attempt_batch(batch, None);
        builder.queue(queue, args.concurrency).subscribe_batch(declared, handler)
    } else if args.in_transaction.contains(name) {
        builder.queue(queue, 2).subscribe_in_transaction(declared, |delivery, transaction| {
            Box::pin(attempt_in(delivery, transaction))
        })
    } else {
        let handler = |delivery: Delivery| attempt(of_delivery(&delivery));
        builder.queue(queue, args.concurrency).subscribe(declared, handler)
    })
}

async fn declaration(admin: &Admin, name: &str) -> Result<Subscription, Failure> {
    let missing = || Failure::operation(format!("`{name}` does not exist"));
    Ok(admin.subscription(name).await?.ok_or_else(missing)?.declared)
}

/// Returns the job kind that repeats a stored declaration.
fn kind<A>(declared: Subscription) -> Result<Kind<A>, Failure> {
    let kind = Kind::named(declared.name.as_str()).map_err(Failure::usage)?;
    let kind = declared.discard_event_type().into_iter().fold(kind, Kind::discard_event);
    let kind = declared.cancel_event_type().into_iter().fold(kind, Kind::cancel_event);
    Ok(kind.policy(declared.policy).version(declared.version))
}

async fn consume(sink: SinkKind, url: &str) -> Result<ExitCode, HandlerError> {
    let trial = postrider_sinks::trial::open(sink, url, "torture").await?;
    let settings = trial.settings();
    let settings: Vec<String> =
        settings.iter().map(|(name, value)| format!("{name}={value}")).collect();
    report(json!({ "settings": settings }));

    loop {
        report(json!({ "arrived": trial.arrived().await? }));
        tokio::time::sleep(PAUSE).await;
    }
}

fn of_delivery(delivery: &Delivery) -> Value {
    let mut line = json!({
        "subscription": &*delivery.subscription,
        "event": delivery.event.id,
        "job": delivery.lease.job_id,
        "attempt": delivery.attempt,
    });

    // Ids mean nothing across databases, so the driver knows the work of a fleet by its content.
    if let Some(database) = delivery.database() {
        let event = &delivery.event;
        line["database"] = database.name().into();
        line["tenant"] = json!(event.tenant);
        line["key"] = json!(event.key);
        line["data"] = event.data().unwrap_or_default();
        line["identity"] = json!([delivery.idempotency_key(), event.occurred_at.to_string()]);
    }
    line
}

fn of_job(job: &Job<Box<RawValue>>) -> Value {
    let mut line = json!({
        "subscription": &*job.kind,
        "arguments": job.arguments.get(),
        "job": job.lease.job_id,
        "attempt": job.attempt,
    });

    if let Some(database) = job.database() {
        line["database"] = database.name().into();
        line["tenant"] = json!(job.tenant);
        line["key"] = json!(job.key);
        line["data"] = serde_json::from_str(job.arguments.get()).unwrap_or_default();
        line["identity"] = json!([job.idempotency_key()]);
    }
    line
}

/// Reports the end of an attempt, even if the engine drops the handler.
struct Call {
    number: u64,
    outcome: String,
}

impl Drop for Call {
    fn drop(&mut self) {
        waiting().remove(&self.number);
        report(json!({ "call": self.number, "end": self.outcome }));
    }
}

impl Call {
    /// Reports the start of an attempt. The receiver gets the driver's decision.
    fn start(mut start: Value) -> (Self, oneshot::Receiver<String>) {
        static NEXT: AtomicU64 = AtomicU64::new(0);
        let number = NEXT.fetch_add(1, Ordering::Relaxed);
        let (sender, outcome) = oneshot::channel();
        waiting().insert(number, sender);
        start["call"] = number.into();
        report(start);
        (Self { number, outcome: "stopped".to_owned() }, outcome)
    }
}

async fn attempt(start: Value) -> Outcome {
    let (mut call, outcome) = Call::start(start);
    call.outcome = outcome.await.unwrap_or_default();
    match call.outcome.as_str() {
        "done" => Outcome::Done(None),
        "snooze" => Outcome::Snooze(PAUSE),
        "discard" => Outcome::Discard("discarded on purpose".to_owned()),
        _ => Outcome::Retry("failed on purpose".to_owned()),
    }
}

async fn attempt_in(
    delivery: Delivery,
    transaction: &tokio_postgres::Transaction<'_>,
) -> Result<Option<Box<RawValue>>, HandlerError> {
    apply(transaction, &delivery.subscription, &[delivery.event.id]).await?;
    match attempt(of_delivery(&delivery)).await {
        Outcome::Done(_) => Ok(None),
        _ => Err("failed on purpose".into()),
    }
}

/// Reports each delivery as an attempt that lasts as long as the call. If the driver answers
/// `fail-call` for any of them, the whole call fails after the effects are written.
async fn attempt_batch(
    batch: Batch,
    transaction: Option<&tokio_postgres::Transaction<'_>>,
) -> Result<(), HandlerError> {
    let deliveries = batch.deliveries();
    let start = |delivery| {
        let mut line = of_delivery(delivery);
        line["together"] = deliveries.len().into();
        Call::start(line)
    };
    let (mut calls, decisions): (Vec<_>, Vec<_>) = deliveries.iter().map(start).unzip();

    let mut outcomes = Vec::new();
    let mut done = Vec::new();
    for (index, decision) in decisions.into_iter().enumerate() {
        let outcome = decision.await.unwrap_or_default();
        match outcome.as_str() {
            "done" => done.push(deliveries[index].event.id),
            "snooze" => batch.snooze(index, PAUSE),
            "fail-call" => {}
            _ => batch.fail(index, "failed on purpose".into()),
        }
        outcomes.push(outcome);
    }

    if let Some(transaction) = transaction {
        apply(transaction, &deliveries[0].subscription, &done).await?;
    }
    if outcomes.iter().any(|outcome| outcome == "fail-call") {
        return Err("the call failed on purpose".into());
    }

    calls.iter_mut().zip(outcomes).for_each(|(call, outcome)| call.outcome = outcome);
    Ok(())
}

async fn apply(
    transaction: &tokio_postgres::Transaction<'_>,
    subscription: &str,
    events: &[uuid::Uuid],
) -> Result<u64, tokio_postgres::Error> {
    transaction
        .execute_typed(EFFECT, &[(&subscription, Type::TEXT), (&events, Type::UUID_ARRAY)])
        .await
}

fn waiting() -> MutexGuard<'static, Waiting> {
    static WAITING: Mutex<Waiting> = Mutex::new(BTreeMap::new());
    WAITING.lock().unwrap_or_else(PoisonError::into_inner)
}

fn read_outcomes() {
    for line in std::io::stdin().lines().map_while(Result::ok) {
        if let Some((number, outcome)) = line.split_once(' ')
            && let Ok(number) = number.parse::<u64>()
            && let Some(sender) = waiting().remove(&number)
        {
            // The attempt may have been stopped meanwhile.
            let _ = sender.send(outcome.to_owned());
        }
    }
}

fn report(line: Value) {
    // Fails only if the driver is gone, and then this process is about to be killed.
    let _ = std::io::stdout().write_all(format!("{line}\n").as_bytes());
}
