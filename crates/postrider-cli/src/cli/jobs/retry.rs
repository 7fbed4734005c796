//! `postrider jobs retry`.
//!
//! It never asks, because a script may run on a terminal too. Warnings go to standard error.

use std::process::ExitCode;

use postrider::JobState;
use postrider::admin::{Retried, RetryPreview};

use super::{JobArgs, not_found};
use crate::cli::context::Context;
use crate::cli::events::print_outcome;
use crate::cli::failure::Failure;
use crate::cli::output::safe;

pub(super) const HELP: &str = "\
A job that is waiting for its next attempt runs now. A discarded or cancelled
job becomes pending again, with the same id and a full set of attempts.

Finished steps are not repeated, and a sleep or wait keeps its deadline, unless
--from-step forgets them. `postrider jobs show` lists a job's steps.

A forgotten wait gets its event again. If that event is wrong, name the wait and
add --pass-over-event. You need not add it if the job's error says that this
retry passes over the event.

With --from-step, it first says what will run again. It also warns if the job's
discard event has gone out, if its parent has moved on, or if the retry breaks
an order or a deadline. To read that before you decide, use --dry-run.

Examples:
  postrider jobs retry 4711
  postrider jobs retry 4711 --from-step ship --dry-run
  postrider jobs retry 4711 --from-step payment --pass-over-event
  postrider jobs bulk retry --id 4711,4712";

/// Arguments of `jobs retry`.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct Args {
    #[command(flatten)]
    job: JobArgs,
    /// Forget this step and all later ones, so that their work is done again.
    #[arg(long, value_name = "NAME")]
    from_step: Option<String>,
    /// Pass over the event that this step has waited for, so that it takes the next.
    #[arg(long, requires = "from_step")]
    pass_over_event: bool,
    /// Say what would run again, and change nothing.
    #[arg(long)]
    dry_run: bool,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let id = args.job.id;
    let step = args.from_step.as_deref();
    let admin = context.admin().await?;
    let preview = match step {
        Some(wait) if args.pass_over_event => admin.preview_retry_past_event(id, wait).await?,
        _ => admin.preview_retry(id, step).await?,
    };

    if args.dry_run {
        let Some(preview) = preview else {
            let state = admin.job(id).await?.ok_or_else(|| not_found(id))?.summary.state;
            return Err(Failure::operation(format!("job {id} is {state}")));
        };
        context.output.print(&preview, describe)?;
        return Ok(ExitCode::SUCCESS);
    }

    if let Some(preview) = preview.filter(|preview| step.is_some() || preview.warning.is_some()) {
        eprintln!("{}", describe(&preview));
    }

    let result = match step {
        Some(wait) if args.pass_over_event => admin.retry_job_past_event(id, wait).await?,
        Some(step) => admin.retry_job_from(id, step).await?,
        None => admin.retry_job(id).await?,
    };
    print_outcome(context, &result, outcome(id, step, result))
}

fn describe(preview: &RetryPreview) -> String {
    let steps = preview.changed_steps();
    let mut lines = Vec::from_iter(
        steps.map(|step| format!("step {} {}", safe(&step.name), step.effect.words())),
    );
    if lines.is_empty() {
        lines.push("the handler runs again, and repeats no finished step".to_owned());
    }

    lines.extend(preview.repeated_event_id().map(|id| {
        format!("the wait gets event {id} again; if that is wrong, add --pass-over-event")
    }));
    lines.extend(preview.warning.as_ref().map(|warning| format!("warning: {warning}")));
    lines.extend(preview.discard_event_id.map(|id| format!("see: postrider events show {id}")));
    lines.join("\n")
}

fn outcome(id: i64, step: Option<&str>, result: Retried) -> Result<String, Failure> {
    let from = step.map(|step| format!(", and runs from step {}", safe(step))).unwrap_or_default();
    match result {
        Retried::DueNow => Ok(format!("job {id} is due now{from}")),
        Retried::WasDue => Ok(format!("job {id} is already due and waiting for a worker{from}")),
        Retried::Revived => Ok(format!("job {id} is pending again{from}")),
        Retried::Conflict(JobState::Running) => {
            Err(Failure::operation(format!("job {id} is running")))
        }
        Retried::Conflict(state) => {
            let word = state.as_str();
            Err(Failure::operation(format!("job {id} is {word} and cannot be retried")))
        }
        Retried::EventGone => {
            Err(Failure::operation(format!("the payload of job {id} has expired or was erased")))
        }
        Retried::SubscriptionDeleted => {
            Err(Failure::operation(format!("the subscription of job {id} was deleted")))
        }
        Retried::NotFound => Err(not_found(id)),
    }
}
