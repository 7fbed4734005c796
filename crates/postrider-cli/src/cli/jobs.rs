//! `postrider jobs`: lists, shows, retries, cancels and enqueues jobs.
//!
//! Exits with code 1 if the job does not exist or is in the wrong state.

mod bulk;
mod enqueue;
mod kinds;
mod list;
mod log;
mod retry;
mod steps;
mod versions;

use std::process::ExitCode;

use postrider::EndReason;
use postrider::admin::{
    Cancelled, DifferenceState, JobContext, JobDetail, JobJson, JobParent, JobSteps, JobSummary,
    NearMiss, WaitReason, Waiting,
};
use serde::Serialize;

use super::context::Context;
use super::events::print_outcome;
use super::failure::Failure;
use super::output::{Output, Table, error_line, error_lines, safe, span, time, time_or_none};

const SHOW_HELP: &str = "\
Examples:
  postrider jobs show 4711
  postrider jobs show 4711 --step charge";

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
    Show(ShowArgs),
    /// Print what a job's handlers have logged.
    #[command(after_help = log::HELP)]
    Log(log::Args),
    /// Run a waiting job now, or retry a discarded or cancelled job.
    #[command(after_help = retry::HELP)]
    Retry(retry::Args),
    /// Cancel a job.
    #[command(after_help = CANCEL_HELP)]
    Cancel(JobArgs),
    /// Let a held job go on, although its code has changed.
    #[command(after_help = versions::ALLOW_HELP)]
    Allow(versions::AllowArgs),
    /// Count the unfinished jobs with steps by the version of their code.
    #[command(after_help = versions::VERSIONS_HELP)]
    Versions(versions::VersionsArgs),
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

/// Arguments of `jobs show`.
#[derive(Debug, clap::Args)]
pub(super) struct ShowArgs {
    #[command(flatten)]
    job: JobArgs,
    /// Show only this step, with its whole result.
    #[arg(long, value_name = "NAME")]
    step: Option<String>,
}

/// Everything that `jobs show` prints.
#[derive(Serialize)]
struct Shown {
    #[serde(flatten)]
    json: JobJson,
    #[serde(skip)]
    detail: JobDetail,
    #[serde(skip)]
    job_context: JobContext,
    waiting: Option<Waiting>,
    near_misses: Vec<NearMiss>,
    /// How many entries its log has.
    log_length: i32,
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
        Command::Show(ShowArgs { job, step: None }) => show(job.id, context).await,
        Command::Show(ShowArgs { job, step: Some(name) }) => {
            show_step(job.id, &name, context).await
        }
        Command::Log(args) => log::run(args, context).await,
        Command::Retry(args) => retry::run(args, context).await,
        Command::Cancel(JobArgs { id }) => cancel(id, context).await,
        Command::Allow(args) => versions::allow(args, context).await,
        Command::Versions(args) => versions::versions(args, context).await,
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

/// Returns a job's state, or `waiting` if a step has suspended it.
fn state_word(job: &JobSummary, waiting: Option<&Waiting>) -> &'static str {
    if waiting.is_some_and(|why| why.step.is_some()) { "waiting" } else { job.state.as_str() }
}

/// Returns a reason, unless the `word` for a state or an outcome says as much, or an error does.
fn further_reason(reason: Option<EndReason>, word: &str) -> Option<EndReason> {
    reason.filter(|reason| match reason {
        EndReason::Failed => false,
        EndReason::Suspended => !matches!(word, "waiting" | "suspended"),
        reason => reason.as_str() != word,
    })
}

/// Names the job and the step that started some children.
pub(super) fn parent(parent: &JobParent) -> String {
    format!("job {}, step {}", parent.job_id, safe(&parent.step))
}

async fn show(id: i64, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let detail = admin.job(id).await?.ok_or_else(|| not_found(id))?;
    let waiting = admin.waiting(&[id]).await?.remove(&id);
    let stored = admin.job_steps(id).await?;
    let near_misses = admin.near_misses(id).await?;
    let job_context = admin.job_context(&detail).await?;
    let log_length = admin.log_length(id).await?;

    let json = JobJson::new(detail.clone(), job_context.clone());
    let shown = Shown { json, detail, job_context, waiting, near_misses, log_length, stored };
    context.output.print(&shown, |shown| render(shown, context.output))?;
    Ok(ExitCode::SUCCESS)
}

async fn show_step(id: i64, name: &str, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    admin.job(id).await?.ok_or_else(|| not_found(id))?;

    let step = admin.job_step(id, name).await?;
    context.output.print(&step, |step| steps::render_one(step, context.output))?;
    Ok(ExitCode::SUCCESS)
}

/// Renders the lines above the tables of steps and attempts.
fn facts(shown: &Shown, output: Output) -> String {
    let Shown { detail, job_context, waiting, near_misses, log_length, stored, .. } = shown;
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
    let failed_in = stored.failing_step(detail);
    let is_final = job.state.stored().is_final();
    let is_moving = waiting.as_ref().is_some_and(|why| why.reason == WaitReason::Move);
    let headers = serde_json::to_string(&job_context.headers).unwrap_or_default();
    let state = state_word(job, waiting.as_ref());
    let reason = further_reason(job_context.reason, state);

    output.fields(&[
        ("job", job.id.to_string()),
        ("state", output.word(state)),
        ("reason", reason.map(|it| format!("{it}: {}", it.words())).unwrap_or_default()),
        ("waiting", waiting.as_ref().map(|why| safe(&why.sentence)).unwrap_or_default()),
        ("warning", warnings(stored)),
        ("allowed", differences(stored, DifferenceState::Allowed)),
        ("near miss", steps::near_misses(near_misses)),
        (
            "failed in",
            failed_in.map(|step| format!("step {}", safe(&step.name))).unwrap_or_default(),
        ),
        ("discard event", stored.discard_event_id.map(|id| id.to_string()).unwrap_or_default()),
        ("cancel event", stored.cancel_event_id.map(|id| id.to_string()).unwrap_or_default()),
        ("parent", stored.parent.as_ref().map(parent).unwrap_or_default()),
        ("progress", safe(stored.progress.as_deref().map_or("", serde_json::value::RawValue::get))),
        ("subscription", format!("{}{deleted}", job.subscription)),
        ("version", stored.versions_in_words().unwrap_or_default()),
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
        ("due", if is_final || is_moving { String::new() } else { time_or_none(job.due_at) }),
        ("expires", time_or_none(job_context.expires_at)),
        ("ended", time_or_none(job.finished_at)),
        ("stop requested", time_or_none(job.cancel_requested_at)),
        ("worker", safe(job.worker.as_deref().unwrap_or_default())),
        ("output", safe(detail.output.as_deref().map_or("", serde_json::value::RawValue::get))),
        ("error", error_lines(job.unresolved_error())),
        (
            "log",
            if *log_length > 0 {
                format!("see: postrider jobs log {}", job.id)
            } else {
                String::new()
            },
        ),
    ])
}

fn warnings(stored: &JobSteps) -> String {
    let mut lines = Vec::from_iter(stored.oversights_in_words().iter().map(|words| safe(words)));
    lines.push(differences(stored, DifferenceState::Warned));
    lines.join("\n").trim_end().to_owned()
}

fn differences(stored: &JobSteps, state: DifferenceState) -> String {
    let chosen = stored.differences.iter().filter(|difference| difference.state == state);
    Vec::from_iter(chosen.map(|difference| safe(&difference.sentence))).join("\n")
}

fn render(shown: &Shown, output: Output) -> String {
    let Shown { detail, job_context, stored, .. } = shown;
    let mut text = facts(shown, output);
    if !stored.steps.is_empty() {
        text.push('\n');
        text.push_str(&steps::render(&stored.steps, output));
    }
    if stored.steps.iter().any(|step| step.omitted_bytes.is_some()) {
        text.push_str("\nfor a result that is not shown: postrider jobs show ID --step NAME\n");
    }

    if detail.attempts.is_empty() {
        return text;
    }

    let mut table = Table::new(
        output,
        &["TRY", "STARTED", "TOOK", "OUTCOME", "REASON", "STEP", "WORKER", "ERROR"],
    );
    for attempt in &detail.attempts {
        let took = attempt.started_at.zip(attempt.finished_at).map(|(start, end)| {
            span(i64::try_from((end - start).whole_milliseconds()).unwrap_or(i64::MAX))
        });
        let wait = stored.suspended_in(attempt);
        let step = wait.or_else(|| stored.failed_in(attempt));
        let outcome = if wait.is_some() { "suspended" } else { &attempt.outcome };
        let reason = further_reason(job_context.reason_of(attempt), outcome);
        table.row([
            attempt.attempt.to_string(),
            time_or_none(attempt.started_at),
            took.unwrap_or_default(),
            outcome.to_owned(),
            reason.map(|reason| reason.to_string()).unwrap_or_default(),
            step.map(|step| step.name.clone()).unwrap_or_default(),
            attempt.worker.clone().unwrap_or_default(),
            error_line(attempt.error.as_deref().unwrap_or_default(), 200),
        ]);
    }

    text.push('\n');
    text.push_str(&table.render(""));
    text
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
