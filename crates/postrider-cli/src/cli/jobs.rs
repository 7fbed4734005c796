//! `postrider jobs`: lists, shows, retries, cancels and enqueues jobs.
//!
//! Exits with code 1 if the job does not exist or is in the wrong state.

mod bulk;
mod enqueue;
mod kinds;
mod list;
mod steps;

use std::process::ExitCode;

use postrider::JobState;
use postrider::admin::{Cancelled, JobContext, JobDetail, JobSteps, JobSummary, Retried, Waiting};
use serde::Serialize;

use super::context::Context;
use super::events::print_outcome;
use super::failure::Failure;
use super::output::{Output, Table, error_line, error_lines, safe, span, time, time_or_none};

const SHOW_HELP: &str = "Example:\n  postrider jobs show 4711";

const RETRY_HELP: &str = "\
A job that is waiting for its next attempt runs now. A discarded or cancelled
job becomes pending again, with the same id and a full set of attempts.

Finished steps are not repeated, and a sleep or wait keeps its deadline, unless
--from-step forgets them. `postrider jobs show` lists a job's steps.

Examples:
  postrider jobs retry 4711
  postrider jobs retry 4711 --from-step ship
  postrider jobs bulk retry --id 4711,4712";

const CANCEL_HELP: &str = "\
A waiting job is cancelled immediately. A running job is asked to stop, which
takes a few seconds.

Example:
  postrider jobs cancel 4711";

/// Subcommands of `jobs`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List jobs, newest first.
    #[command(after_help = list::LIST_HELP)]
    List(list::ListArgs),
    /// Group failed jobs by error, largest group first.
    #[command(after_help = list::ERRORS_HELP)]
    Errors(list::ListArgs),
    /// Count the jobs in each state.
    #[command(after_help = list::COUNTS_HELP)]
    Counts(list::CountArgs),
    /// Show one job with its steps and attempts.
    #[command(after_help = SHOW_HELP)]
    Show(JobArgs),
    /// Run a waiting job now, or retry a discarded or cancelled job.
    #[command(after_help = RETRY_HELP)]
    Retry(RetryArgs),
    /// Cancel a job.
    #[command(after_help = CANCEL_HELP)]
    Cancel(JobArgs),
    /// Retry, cancel, move or purge many jobs at once.
    #[command(subcommand)]
    Bulk(bulk::Command),
    /// Enqueue a job of a declared kind.
    Enqueue(enqueue::Args),
    /// List job kinds and their backlogs.
    #[command(after_help = kinds::LIST_HELP)]
    Kinds,
    /// Declare a job kind so that its jobs can be enqueued.
    Declare(kinds::DeclareArgs),
}

/// Identifies a job.
#[derive(Debug, clap::Args)]
pub(super) struct JobArgs {
    /// The job id.
    #[arg(value_name = "ID", value_parser = parse_id)]
    id: i64,
}

/// Arguments of `jobs retry`.
#[derive(Debug, clap::Args)]
pub(super) struct RetryArgs {
    #[command(flatten)]
    job: JobArgs,
    /// Forget this step and all later ones, so that their work is done again.
    #[arg(long, value_name = "NAME")]
    from_step: Option<String>,
}

/// Everything that `jobs show` prints.
#[derive(Serialize)]
struct Shown {
    #[serde(flatten)]
    detail: JobDetail,
    #[serde(flatten)]
    job_context: JobContext,
    waiting: Option<Waiting>,
    #[serde(flatten)]
    stored: JobSteps,
}

/// A job with what it is waiting for, if it is pending.
#[derive(Serialize)]
pub(super) struct WithWait<T> {
    #[serde(flatten)]
    pub(super) job: T,
    pub(super) waiting: Option<Waiting>,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    match command {
        Command::List(args) => list::list(args, context).await,
        Command::Errors(args) => list::errors(args, context).await,
        Command::Counts(args) => list::counts(args, context).await,
        Command::Show(JobArgs { id }) => show(id, context).await,
        Command::Retry(args) => retry(args.job.id, args.from_step.as_deref(), context).await,
        Command::Cancel(JobArgs { id }) => cancel(id, context).await,
        Command::Bulk(command) => bulk::run(command, context).await,
        Command::Enqueue(args) => enqueue::run(args, context).await,
        Command::Kinds => kinds::list(context).await,
        Command::Declare(args) => kinds::declare(args, context).await,
    }
}

fn parse_id(text: &str) -> Result<i64, &'static str> {
    super::fleet::id(text).map_err(|_| "a job id must be a number")
}

fn tries(job: &JobSummary) -> String {
    format!("{}/{}", job.attempt, job.attempts_max)
}

async fn show(id: i64, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let detail = admin.job(id).await?.ok_or_else(|| not_found(id))?;
    let waiting = admin.waiting(&[id]).await?.remove(&id);
    let stored = admin.job_steps(id).await?;
    let job_context = admin.job_context(&detail).await?;

    let shown = Shown { detail, job_context, waiting, stored };
    context.output.print(&shown, |shown| render(shown, context.output))?;
    Ok(ExitCode::SUCCESS)
}

/// Renders the lines above the tables of steps and attempts.
fn facts(Shown { detail, job_context, waiting, stored }: &Shown, output: Output) -> String {
    let job = &detail.summary;
    let deleted = if job.subscription_deleted { " (deleted)" } else { "" };
    let event = match (job.event_seq, &job.event_type) {
        (Some(seq), Some(kind)) => {
            let subject = safe(job.subject.as_deref().unwrap_or_default());
            format!("{seq}: {kind} about {subject}")
        }
        (Some(seq), None) => format!("{seq} (expired)"),
        (None, _) => String::new(),
    };
    let is_final = job.state.stored().is_final();
    let headers = serde_json::to_string(&job_context.headers).unwrap_or_default();

    output.fields(&[
        ("job", job.id.to_string()),
        ("state", output.word(job.state.as_str())),
        ("waiting", waiting.as_ref().map(|why| safe(&why.sentence)).unwrap_or_default()),
        ("progress", safe(stored.progress.as_deref().map_or("", serde_json::value::RawValue::get))),
        ("subscription", format!("{}{deleted}", job.subscription)),
        ("queue", job.queue.clone()),
        ("origin", job.origin.clone()),
        ("tenant", safe(&job.tenant)),
        ("event", event),
        (
            "arguments",
            safe(detail.arguments.as_deref().map_or("", serde_json::value::RawValue::get)),
        ),
        ("headers", if job_context.headers.is_empty() { String::new() } else { safe(&headers) }),
        (
            "idempotency key",
            job_context.idempotency_key.map(|key| key.to_string()).unwrap_or_default(),
        ),
        ("key", safe(detail.key.as_deref().unwrap_or_default())),
        ("groups", Vec::from_iter(stored.groups.iter().map(|group| safe(&group.name))).join(", ")),
        ("tick", time_or_none(detail.tick_at)),
        ("tries", tries(job)),
        ("created", time(job.created_at)),
        ("due", if is_final { String::new() } else { time_or_none(job.due_at) }),
        ("ended", time_or_none(job.finished_at)),
        ("stop requested", time_or_none(job.cancel_requested_at)),
        ("worker", safe(job.worker.as_deref().unwrap_or_default())),
        ("output", safe(detail.output.as_deref().map_or("", serde_json::value::RawValue::get))),
        ("error", error_lines(job.unresolved_error())),
    ])
}

fn render(shown: &Shown, output: Output) -> String {
    let Shown { detail, stored, .. } = shown;
    let mut text = facts(shown, output);
    if !stored.steps.is_empty() {
        text.push('\n');
        text.push_str(&steps::render(&stored.steps, output));
    }

    if detail.attempts.is_empty() {
        return text;
    }

    let mut table = Table::new(output, &["TRY", "STARTED", "TOOK", "OUTCOME", "WORKER", "ERROR"]);
    for attempt in &detail.attempts {
        let took = attempt.started_at.zip(attempt.finished_at).map(|(start, end)| {
            span(i64::try_from((end - start).whole_milliseconds()).unwrap_or(i64::MAX))
        });
        table.row([
            attempt.attempt.to_string(),
            time_or_none(attempt.started_at),
            took.unwrap_or_default(),
            attempt.outcome.clone(),
            attempt.worker.clone().unwrap_or_default(),
            error_line(attempt.error.as_deref().unwrap_or_default(), 200),
        ]);
    }

    text.push('\n');
    text.push_str(&table.render(""));
    text
}

async fn retry(id: i64, step: Option<&str>, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let result = match step {
        Some(step) => admin.retry_job_from(id, step).await?,
        None => admin.retry_job(id).await?,
    };

    let from = step.map(|step| format!(", and runs from step {}", safe(step))).unwrap_or_default();
    print_outcome(
        context,
        &result,
        match result {
            Retried::DueNow => Ok(format!("job {id} is due now{from}")),
            Retried::WasDue => {
                Ok(format!("job {id} is already due and waiting for a worker{from}"))
            }
            Retried::Revived => Ok(format!("job {id} is pending again{from}")),
            Retried::Conflict(JobState::Running) => {
                Err(Failure::operation(format!("job {id} is running")))
            }
            Retried::Conflict(state) => {
                let word = state.as_str();
                Err(Failure::operation(format!("job {id} is {word} and cannot be retried")))
            }
            Retried::EventGone => Err(Failure::operation(format!(
                "the payload of job {id} has expired or was erased"
            ))),
            Retried::SubscriptionDeleted => {
                Err(Failure::operation(format!("the subscription of job {id} was deleted")))
            }
            Retried::NotFound => Err(not_found(id)),
        },
    )
}

async fn cancel(id: i64, context: &Context) -> Result<ExitCode, Failure> {
    let result = context.admin().await?.cancel_job(id).await?;
    print_outcome(
        context,
        &result,
        match result {
            Cancelled::Cancelled => Ok(format!("cancelled job {id}")),
            Cancelled::AskedToStop => {
                Ok(format!("job {id} is running and was asked to stop; this takes a few seconds"))
            }
            Cancelled::AlreadyFinished(state) => {
                let word = state.as_str();
                Err(Failure::operation(format!("job {id} is already {word}")))
            }
            Cancelled::NotFound => Err(not_found(id)),
        },
    )
}

fn not_found(id: i64) -> Failure {
    Failure::operation(format!("job {id} does not exist"))
        .hint("it may have expired; see: postrider jobs list")
}
