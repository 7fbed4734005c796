//! `postrider jobs enqueue`: one job of a declared kind, or many from NDJSON.
//!
//! How it fails: exit code 2 for what cannot be a job, 1 for a kind that is not declared, for a bad
//! line, and for a job that was waited for and did not complete. Invariant: an id is printed only
//! when its job is committed.

use std::process::ExitCode;
use std::time::Duration;

use postrider::admin::Admin;
use postrider::input::{JsonRecord, timestamp};
use postrider::{Awaited, Enqueued, Error, JobState, NewJob, Priority, Recorder, Transaction};
use postrider_http::NewJobBody;
use serde::Serialize;
use serde_json::value::RawValue;
use time::OffsetDateTime;

use crate::cli::context::Context;
use crate::cli::events::answered;
use crate::cli::fail::Failure;
use crate::cli::files::json_argument;
use crate::cli::ndjson::{self, Item};
use crate::cli::output::safe;
use crate::cli::subscriptions::parse_span;

const AFTER_HELP: &str = "\
A service enqueues jobs in its own transactions, through the library or select
postrider.enqueue(…); this is for trying out and scripts.

Examples:
  postrider jobs enqueue mail.receipt --arguments '{\"order_id\": 42}'
  postrider jobs enqueue report.build --arguments @report.json --delay 10m --priority low
  postrider jobs enqueue report.build --run-at 2027-01-31T06:00:00Z
  postrider jobs enqueue report.build --wait 60 --json | jq .output
  postrider jobs enqueue index.refresh --arguments '{\"doc\": 7}' --unique-by doc
  postrider jobs enqueue index.refresh --arguments '{\"doc\": 7}' --unique-by doc \\
    --debounce 5s --debounce-max 1m
  jq -c '{kind: \"mail.receipt\", arguments: {order_id: .id}}' orders.json |
    postrider jobs enqueue --ndjson

Each NDJSON line is an object with kind, and optionally arguments, run_at or
delay_ms, priority, max_attempts, tenant, key, unique_by, unique_states,
unique_for_ms, debounce_ms and debounce_max_ms, as the HTTP API has them. A batch
is a transaction: a bad line is named by its number and nothing of its batch is
enqueued. Pretty-printed objects and an array of objects work too.";

const USAGE: &str = "\
postrider jobs enqueue [OPTIONS] KIND
       postrider jobs enqueue [OPTIONS] --ndjson [FILE]";

/// What to enqueue.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP, override_usage = USAGE)]
pub(in crate::cli) struct Args {
    /// The kind; it must be declared.
    #[arg(required_unless_present = "ndjson")]
    kind: Option<String>,
    /// The arguments: JSON, or @FILE, or - for standard input.
    #[arg(long, value_name = "JSON", default_value = "{}", allow_hyphen_values = true)]
    arguments: String,
    /// From when on it may run, such as 2027-01-31T06:00:00Z. [default: at once]
    #[arg(long, value_name = "TIME", value_parser = timestamp::parse)]
    run_at: Option<OffsetDateTime>,
    /// How long it waits at least, such as 90s, 10m or 2h.
    #[arg(long, value_name = "TIME", value_parser = parse_span)]
    delay: Option<Duration>,
    /// Which of two due jobs goes first: high, normal, low or bulk. [default: what the kind says]
    #[arg(long)]
    priority: Option<Priority>,
    /// How often it is tried, 1 to 1000. [default: what the kind says]
    #[arg(long, value_name = "N")]
    max_attempts: Option<i32>,
    /// Its owner.
    #[arg(long)]
    tenant: Option<String>,
    /// What it is about.
    #[arg(long)]
    key: Option<String>,
    /// Enqueue it only if no job waits with the same value of this argument; repeat for more, or *
    /// for all arguments.
    #[arg(long, value_name = "NAME")]
    unique_by: Vec<String>,
    /// A job in this state stands for it too: pending, running, completed, discarded or cancelled;
    /// repeat for more. [default: pending alone]
    #[arg(long = "unique-state", value_name = "STATE", requires = "unique_by")]
    #[arg(value_parser = parse_state)]
    unique_states: Vec<JobState>,
    /// Only a job that was enqueued less than this long ago stands for it. [default: any]
    #[arg(long, value_name = "TIME", value_parser = parse_span, requires = "unique_by")]
    unique_for: Option<Duration>,
    /// Give the job that waits these arguments, and run it when none was enqueued for this long.
    #[arg(long, value_name = "TIME", value_parser = parse_span)]
    #[arg(requires = "unique_by", requires = "debounce_max")]
    debounce: Option<Duration>,
    /// Run a debounced job this long after the first was enqueued in any case.
    #[arg(long, value_name = "TIME", value_parser = parse_span, requires = "debounce")]
    debounce_max: Option<Duration>,
    /// Wait so long until it has ended, and tell how; a day at most.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(..=86_400))]
    wait: Option<u64>,
    /// Enqueue a line each from FILE, or from standard input when it is - or left out.
    #[arg(long, value_name = "FILE", num_args = 0..=1, default_missing_value = "-")]
    #[arg(conflicts_with_all = [
        "kind", "arguments", "run_at", "delay", "priority", "max_attempts", "tenant", "key",
        "unique_by", "wait",
    ])]
    ndjson: Option<String>,
    /// How many lines of NDJSON are one transaction, 1 to 10000.
    #[arg(long, value_name = "N", default_value_t = 1000, requires = "ndjson")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=10_000))]
    batch: u16,
}

/// A job that was waited for.
#[derive(Debug, Serialize)]
struct Waited {
    #[serde(flatten)]
    enqueued: Enqueued,
    /// How it ended; `None` when it did not in time.
    ended: Option<JobState>,
    output: Option<Box<RawValue>>,
    error: Option<String>,
}

impl Item for NewJob {
    const NAME: &'static str = "job";
    const DONE: &'static str = "enqueued";

    async fn write<T: Transaction>(
        recorder: &Recorder,
        to: &mut T,
        batch: &[Self],
    ) -> Result<usize, Error> {
        let enqueued = recorder.enqueue_many(to, batch).await?;
        Ok(enqueued.iter().filter(|job| matches!(job, Enqueued::Inserted(_))).count())
    }
}

pub(in crate::cli) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    if let Some(source) = &args.ndjson {
        return ndjson::run(source, read_job, usize::from(args.batch), context).await;
    }
    let wait = args.wait.map(Duration::from_secs);
    let job = job(args)?;
    let admin = context.admin().await?;
    let enqueued = admin.enqueue(&job).await?;
    if let Some(wait) = wait {
        return wait_for(enqueued, wait, &admin, context).await;
    }
    context.output.print(&enqueued, |enqueued| match enqueued {
        Enqueued::Inserted(id) => format!("enqueued job {id}"),
        Enqueued::Exists(id) => format!("job {id} is there already and stands for it"),
        Enqueued::Replaced(id) => format!("job {id} waits already and has these arguments now"),
    })?;
    Ok(ExitCode::SUCCESS)
}

fn read_job(record: &JsonRecord<'_>) -> Result<NewJob, Failure> {
    record.parse::<NewJobBody>().map_err(Failure::operation)?.job().map_err(Failure::operation)
}

/// The job that the options describe.
fn job(args: Args) -> Result<NewJob, Failure> {
    let ms = |span: Duration| u64::try_from(span.as_millis()).unwrap_or(u64::MAX);
    let new = NewJobBody {
        // clap has seen to it that it is there.
        kind: args.kind.unwrap_or_default(),
        arguments: Some(json_argument("--arguments", &args.arguments)?),
        run_at: args.run_at,
        delay_ms: args.delay.map(ms),
        priority: args.priority,
        max_attempts: args.max_attempts,
        tenant: args.tenant,
        key: args.key,
        unique_by: Some(args.unique_by).filter(|names| !names.is_empty()),
        unique_states: Some(args.unique_states).filter(|states| !states.is_empty()),
        unique_for_ms: args.unique_for.map(ms),
        debounce_ms: args.debounce.map(ms),
        debounce_max_ms: args.debounce_max.map(ms),
    };
    // Options have spans with a unit, and so no unit in their names.
    new.job().map_err(|error| Failure::usage(error.to_string().replacen("_ms: ", ": ", 1)))
}

/// Waits for the end of a job and tells how it was.
async fn wait_for(
    enqueued: Enqueued,
    wait: Duration,
    admin: &Admin,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let id = enqueued.job_id();
    let mut waited = Waited { enqueued, ended: None, output: None, error: None };
    let see = format!("see: postrider jobs show {id}");
    match admin.await_job(id, wait).await {
        Ok(Awaited::Done(end)) => {
            waited.ended = Some(end.state);
            (waited.output, waited.error) = (end.output, end.last_error);
        }
        Ok(Awaited::TimedOut) => {}
        Err(error) => {
            let failure = Failure::from(error);
            let words = format!("job {id} is enqueued, but nobody knows how it ended: ");
            return answered(context, &waited, Err(failure.prefixed(words).hint(see)));
        }
    }
    let told = match waited.ended {
        Some(JobState::Completed) => {
            let output = waited.output.as_deref().map(|output| format!(": {}", safe(output.get())));
            Ok(format!("job {id} is completed{}", output.unwrap_or_default()))
        }
        Some(state) => {
            let error = waited.error.as_deref().unwrap_or("nobody said why");
            let message = format!("job {id} is {}: {}", state.as_str(), safe(error));
            Err(Failure::operation(message).hint(see))
        }
        None => {
            let message = format!("job {id} has not ended within {} s", wait.as_secs());
            Err(Failure::operation(message).hint(format!("it is still there; {see}")))
        }
    };
    answered(context, &waited, told)
}

/// Reads the state of a job as it is stored.
fn parse_state(word: &str) -> Result<JobState, String> {
    let found = JobState::ALL.into_iter().find(|state| state.as_str().eq_ignore_ascii_case(word));
    found.ok_or_else(|| {
        let known = JobState::ALL.map(JobState::as_str).join(", ");
        format!("`{word}` is none of {known}")
    })
}
