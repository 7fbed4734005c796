//! `postrider jobs log`: prints what a job's handlers have logged.

use std::io::Write as _;
use std::process::ExitCode;
use std::time::Duration;

use postrider::LogEntry;
use postrider::text::json_for_terminal;

use super::{JobArgs, not_found};
use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::output::{Output, time};

pub(super) const HELP: &str = "\
Each line has the entry's number, time, attempt and level. With --json, each
entry is a line of JSON.

Examples:
  postrider jobs log 4711
  postrider jobs log 4711 --follow";

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Arguments of `jobs log`.
#[derive(Debug, clap::Args)]
pub(in crate::cli) struct Args {
    #[command(flatten)]
    job: JobArgs,
    /// Only the entries after this number.
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    #[arg(value_parser = clap::value_parser!(i32).range(0..))]
    after: i32,
    /// Go on until the job has ended.
    #[arg(long)]
    follow: bool,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let Args { job: JobArgs { id }, mut after, follow } = args;
    let admin = context.admin().await?;

    loop {
        let page = admin.job_log(id, after).await?.ok_or_else(|| not_found(id))?;
        for entry in &page.entries {
            print(entry, context.output)?;
            after = entry.number;
        }

        if page.is_last || page.entries.is_empty() && !follow {
            break;
        }
        if page.entries.is_empty() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    if after == 0 {
        eprintln!("job {id} has logged nothing");
    }
    Ok(ExitCode::SUCCESS)
}

fn print(entry: &LogEntry, output: Output) -> std::io::Result<()> {
    if output.json {
        let line = json_for_terminal(&serde_json::to_string(entry)?);
        return writeln!(std::io::stdout(), "{line}");
    }

    output.print(entry, |entry| {
        let level = entry.level.map_or("", postrider::LogLevel::as_str);
        let number = entry.number;
        let attempt = entry.attempt;
        format!("{number:>4}  {}  try {attempt}  {level:7}  {}", time(entry.at), entry.text())
    })
}
