//! `postrider replay`: start sending past events to a subscription, or count them.
//!
//! An invalid or missing selection exits with code 2. An unknown subscription or event, or another
//! replay in progress, exits with code 1.

use std::process::ExitCode;
use std::time::Duration;

use postrider::admin::{Admin, NewReplay, Since};
use postrider::fields::parse_time;
use postrider::{Glob, Globs};
use time::OffsetDateTime;

use super::context::{self, Context};
use super::failure::Failure;
use super::output::{counted, time};
use super::replays;

const AFTER_HELP: &str = "\
The replay is stored, and any running `postrider serve`, `tail` or engine does
the work. Events keep their ids and are marked as replayed. The subscription's
own types, tenant and filter apply, and other subscribers get nothing.

Examples:
  postrider replay --subscription mail --since 2d --until 1d --dry-run
  postrider replay --subscription search.index --since beginning --rate 500 --wait
  postrider replay --subscription ledger --tenant acme --key account:7
  postrider replays list";

/// Arguments of `replay`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The subscription that receives the events.
    #[arg(long, short, value_name = "NAME")]
    subscription: String,
    /// Where to start: `beginning`, an age such as 2d, a timestamp, or an event's id or seq.
    #[arg(long, value_name = "WHEN")]
    since: Option<Since>,
    /// Only events recorded before this time: an age or a timestamp.
    #[arg(long, value_name = "WHEN", value_parser = parse_time)]
    until: Option<OffsetDateTime>,
    /// Only types that match this glob; repeatable. Quote it.
    #[arg(long = "type", value_name = "GLOB", value_parser = context::glob)]
    types: Vec<Glob>,
    /// Only this ordering key, which is the subject unless the event was given a key.
    #[arg(long)]
    key: Option<String>,
    /// Only this tenant.
    #[arg(long)]
    tenant: Option<String>,
    /// Only events for which the subscription never got a job.
    #[arg(long)]
    missed_only: bool,
    /// The maximum number of events per second. [default: no limit]
    #[arg(long, value_name = "N")]
    rate: Option<i32>,
    /// The maximum number of replayed jobs that are unfinished at a time. [default: 1000]
    #[arg(long, value_name = "N")]
    backlog_max: Option<i32>,
    /// Count the events without sending them.
    #[arg(long, conflicts_with = "wait")]
    dry_run: bool,
    /// Show the progress until the replay ends. Ctrl-C leaves the replay running.
    #[arg(long)]
    wait: bool,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let everything = NewReplay::new(args.subscription, args.since.unwrap_or(Since::Beginning));
    let mut new = everything.clone();
    new.until = args.until;
    new.types = Globs::new(args.types);
    new.key = args.key;
    new.tenant = args.tenant;
    new.missed_only = args.missed_only;
    if new == everything && args.since.is_none() && !args.dry_run {
        return Err(Failure::usage("no events were selected").hint(
            "pass --since, --until, --type, --key or --tenant; --since beginning sends all",
        ));
    }

    new.rate = args.rate;
    new.backlog_max = args.backlog_max.unwrap_or(new.backlog_max);

    let admin = context.admin().await?;
    if args.dry_run {
        return print_preview(&admin, &new, context).await;
    }

    let replay = admin.start_replay(&new).await?;
    let id = replay.id;
    let name = &new.subscription;
    if args.wait {
        eprintln!("started replay {id} to {name}");
        return replays::wait(&admin, id, context).await;
    }

    context.output.print(&replay, |replay| {
        let waiting = replay.waiting.as_ref().map(|why| format!("\n{why}")).unwrap_or_default();
        format!("started replay {id} to {name}; to follow it: postrider replays wait {id}{waiting}")
    })?;
    Ok(ExitCode::SUCCESS)
}

async fn print_preview(
    admin: &Admin,
    new: &NewReplay,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let preview = admin.preview_replay(new, Duration::MAX).await?;
    let name = &new.subscription;

    context.output.print(&preview, |preview| {
        let range = preview.oldest_at.zip(preview.newest_at).map(|(oldest, newest)| {
            format!(", recorded from {} to {}", time(oldest), time(newest))
        });
        let events = counted(preview.events, "event");
        format!("would replay {events} to {name}{}", range.unwrap_or_default())
    })?;
    Ok(ExitCode::SUCCESS)
}
