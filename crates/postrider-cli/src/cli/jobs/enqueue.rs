//! `postrider jobs enqueue`: one job of a declared kind, or many from NDJSON.
//!
//! An id is printed only after its job is committed. An invalid job exits with code 2. An
//! undeclared kind, an invalid line, or an awaited job that did not complete exits with code 1.

use std::process::ExitCode;
use std::time::Duration;

use postrider::admin::Admin;
use postrider::fields::Given;
use postrider::input::JsonRecord;
use postrider::{Awaited, EndReason, Enqueued, Error, JobRequest, JobState, Recorder, Transaction};
use serde::Serialize;
use serde_json::value::RawValue;

use crate::cli::context::Context;
use crate::cli::events::print_outcome;
use crate::cli::failure::Failure;
use crate::cli::fields::Flags;
use crate::cli::files::json_argument;
use crate::cli::ndjson::{self, Item};
use crate::cli::output::{error_line, safe};

const AFTER_HELP: &str = "\
This command is for experiments and scripts. A service enqueues jobs in its own
transactions, with the library or `select postrider.enqueue(…)`.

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

Each NDJSON line is an object with kind, and optionally arguments and the other
fields of the HTTP API, such as delay_ms, priority, key and unique_by. Each batch
is one transaction: an invalid line is reported by number, and nothing in its
batch is enqueued. Pretty-printed objects and an array of objects work too.";

const USAGE: &str = "\
postrider jobs enqueue [OPTIONS] KIND
       postrider jobs enqueue [OPTIONS] --ndjson [FILE]";

/// Arguments of `jobs enqueue`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP, override_usage = USAGE)]
pub(in crate::cli) struct Args {
    /// The job kind; it must be declared.
    #[arg(required_unless_present = "ndjson")]
    kind: Option<String>,
    /// The arguments: JSON, or @FILE, or - for standard input.
    #[arg(long, value_name = "JSON", default_value = "{}", allow_hyphen_values = true)]
    arguments: String,
    #[command(flatten)]
    options: Flags<JobRequest>,
    /// Wait up to this long (at most a day) for the job to finish, and print the result.
    #[arg(long, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(..=86_400))]
    wait: Option<u64>,
    /// Enqueue one job per line of FILE, or of standard input if FILE is - or omitted.
    #[arg(long, value_name = "FILE", num_args = 0..=1, default_missing_value = "-")]
    #[arg(conflicts_with_all = ["kind", "arguments", "wait"])]
    #[arg(conflicts_with_all = Flags::<JobRequest>::ids())]
    ndjson: Option<String>,
    /// The number of NDJSON lines per transaction, 1 to 10000.
    #[arg(long, value_name = "N", default_value_t = 1000, requires = "ndjson")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=10_000))]
    batch: u16,
}

/// The result of `--wait`.
#[derive(Debug, Serialize)]
struct WaitResult {
    #[serde(flatten)]
    enqueued: Enqueued,
    /// The final state, or `None` if the job did not finish in time.
    ended: Option<JobState>,
    output: Option<Box<RawValue>>,
    error: Option<String>,
    reason: Option<EndReason>,
    /// Whether no attempt has failed, so that `error` only tells of the job's end.
    #[serde(skip)]
    never_failed: bool,
}

impl WaitResult {
    /// Returns the message for a completed job, or else a failure with the hint `see`.
    fn outcome(&self, wait: Duration, see: String) -> Result<String, Failure> {
        let id = self.enqueued.job_id();
        match self.ended {
            Some(JobState::Completed) => {
                let output =
                    self.output.as_deref().map(|output| format!(": {}", safe(output.get())));
                Ok(format!("job {id} completed{}", output.unwrap_or_default()))
            }
            Some(state) => {
                Err(Failure::operation(format!("job {id} was {}", self.describe(state))).hint(see))
            }
            None => {
                let message = format!("job {id} did not finish within {} s", wait.as_secs());
                Err(Failure::operation(message).hint(format!("the job was not cancelled; {see}")))
            }
        }
    }

    /// Says how the job has ended, and gives its error as the cause only if it is that.
    fn describe(&self, state: JobState) -> String {
        let (end, is_cause) = match self.reason {
            Some(EndReason::Cancelled) if self.never_failed => return state.as_str().to_owned(),
            Some(EndReason::Skipped) if self.never_failed => return "skipped".to_owned(),
            Some(EndReason::Skipped) => ("skipped", false),
            Some(EndReason::Replaced | EndReason::Obsolete | EndReason::Moved) => {
                (state.as_str(), true)
            }
            _ => (state.as_str(), state == JobState::Discarded || self.never_failed),
        };

        match self.error.as_deref().map(|error| safe(&error_line(error, 500))) {
            Some(error) if is_cause => format!("{end}: {error}"),
            Some(error) => format!("{end} (last error: {error})"),
            None => end.to_owned(),
        }
    }
}

impl Item for JobRequest {
    const NAME: &'static str = "job";
    const DONE: &'static str = "enqueued";

    async fn write<T: Transaction>(
        recorder: &Recorder,
        to: &mut T,
        chunk: &[Self],
    ) -> Result<usize, Error> {
        let enqueued = recorder.enqueue_requests(to, chunk).await?;
        Ok(enqueued.iter().filter(|job| matches!(job, Enqueued::Inserted(_))).count())
    }
}

pub(in crate::cli) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    if let Some(source) = &args.ndjson {
        return ndjson::run(source, read_job, usize::from(args.batch), context).await;
    }

    let wait = args.wait.map(Duration::from_secs);
    let job = job(&args)?;
    let admin = context.admin().await?;
    let enqueued = admin.enqueue_request(&job, None).await?;
    if let Some(wait) = wait {
        return wait_for(enqueued, wait, &admin, context).await;
    }

    context.output.print(&enqueued, |enqueued| match enqueued {
        Enqueued::Inserted(id) => format!("enqueued job {id}"),
        Enqueued::Exists(id) => format!("not enqueued: duplicate of job {id}"),
        Enqueued::Replaced(id) => format!("job {id} was already waiting; replaced its arguments"),
    })?;
    Ok(ExitCode::SUCCESS)
}

fn read_job(record: &JsonRecord<'_>) -> Result<JobRequest, Failure> {
    let given = record.parse::<Given<JobRequest>>().map_err(Failure::operation)?;
    given.values.into_job().map_err(Failure::operation)
}

/// Builds a job from the options.
fn job(args: &Args) -> Result<JobRequest, Failure> {
    let mut values = args.options.values()?;
    // clap guarantees that the kind is present.
    values.set("kind", args.kind.clone());
    values.set("arguments", json_argument("--arguments", &args.arguments)?.get());
    values.into_job().map_err(|error| Failure::usage(Flags::<JobRequest>::explain(&error)))
}

/// Waits for a job to finish and prints the result.
async fn wait_for(
    enqueued: Enqueued,
    wait: Duration,
    admin: &Admin,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let id = enqueued.job_id();
    let mut waited = WaitResult {
        enqueued,
        ended: None,
        output: None,
        error: None,
        reason: None,
        never_failed: false,
    };
    let see = format!("see: postrider jobs show {id}");

    match admin.await_job(id, wait).await {
        Ok(Awaited::Done(end)) => {
            waited.ended = Some(end.state);
            waited.output = end.output;
            waited.error = end.last_error;

            // The result is known, so it is printed even if the reason cannot be read.
            let reasons = admin.job_reasons(&[id]).await.unwrap_or_default();
            waited.reason = reasons.get(&id).copied();
            if end.state == JobState::Cancelled
                && let Ok(Some(job)) = admin.job(id).await
            {
                waited.never_failed = job.attempts.iter().all(|attempt| attempt.error.is_none());
            }
        }
        Ok(Awaited::TimedOut) => {}
        Err(error) => {
            let failure = Failure::from(error);
            let prefix = format!("job {id} was enqueued, but its result is unknown: ");
            return print_outcome(context, &waited, Err(failure.prefixed(prefix).hint(see)));
        }
    }

    print_outcome(context, &waited, waited.outcome(wait, see))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_is_given_as_the_cause_of_an_end_only_if_it_is_that() {
        use EndReason::{Cancelled, Failed, Replaced, Skipped};

        for (state, reason, error, expected) in [
            (JobState::Discarded, Failed, Some("no ink"), "discarded: no ink"),
            (JobState::Discarded, Skipped, Some("no ink"), "skipped (last error: no ink)"),
            (JobState::Cancelled, Cancelled, Some("no ink"), "cancelled (last error: no ink)"),
            (JobState::Cancelled, Cancelled, None, "cancelled"),
            (JobState::Cancelled, Replaced, Some("by job 2"), "cancelled: by job 2"),
        ] {
            let result = WaitResult {
                enqueued: Enqueued::Inserted(1),
                ended: Some(state),
                output: None,
                error: error.map(str::to_owned),
                reason: Some(reason),
                never_failed: false,
            };
            assert_eq!(result.describe(state), expected);
        }
    }
}
