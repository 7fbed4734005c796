//! `postrider replays`: list, show, wait for, pause, resume and cancel replays.
//!
//! Exits with code 1 for an unknown replay, an action on a finished one, or a wait for one that
//! was cancelled.

use std::process::ExitCode;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use postrider::admin::{Admin, Replay, ReplayAction, ReplayChanged, ReplayFilter, ReplayState};

use super::context::Context;
use super::failure::Failure;
use super::fleet;
use super::output::{Table, counted, safe, span, time, time_or_none};

/// How often `wait` reads the progress.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

const CANCEL_HELP: &str = "\
A new subscription's backfill keeps the jobs that it has created, and the
subscription begins to deliver.

Example:
  postrider replays cancel 7";

/// Subcommands of `replays`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List replays, newest first.
    #[command(after_help = "Example:\n  postrider replays list --subscription mail")]
    List(ListArgs),
    /// Show a replay's selection and progress.
    #[command(after_help = "Example:\n  postrider replays show 7")]
    Show(IdArgs),
    /// Show the progress until a replay ends; fail if it is cancelled.
    #[command(after_help = "Example:\n  postrider replays wait 7")]
    Wait(IdArgs),
    /// Stop creating jobs; the jobs that exist still run.
    #[command(after_help = "Example:\n  postrider replays pause 7")]
    Pause(IdArgs),
    /// Continue a paused replay.
    #[command(after_help = "Example:\n  postrider replays resume 7")]
    Resume(IdArgs),
    /// End a replay and cancel its unfinished jobs.
    #[command(after_help = CANCEL_HELP)]
    Cancel(IdArgs),
}

/// Identifies a replay.
#[derive(Debug, clap::Args)]
pub(super) struct IdArgs {
    /// The replay's id.
    #[arg(value_parser = fleet::id::<i64>)]
    id: i64,
}

/// Arguments of `replays list`.
#[derive(Debug, clap::Args)]
pub(super) struct ListArgs {
    /// Only the replays of this subscription.
    #[arg(long, short, value_name = "NAME")]
    subscription: Option<String>,
    /// Only replays that have not ended.
    #[arg(long)]
    unfinished: bool,
    /// Only replays below this id.
    #[arg(long, value_name = "ID")]
    before: Option<i64>,
    /// The maximum number of replays.
    #[arg(long, value_name = "N", default_value_t = 50)]
    limit: i64,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let (id, action) = match command {
        Command::List(args) => return list(&admin, args, context).await,
        Command::Show(IdArgs { id }) => return show(&admin.replay(id).await?, context),
        Command::Wait(IdArgs { id }) => return wait(&admin, id, context).await,
        Command::Pause(IdArgs { id }) => (id, ReplayAction::Pause),
        Command::Resume(IdArgs { id }) => (id, ReplayAction::Resume),
        Command::Cancel(IdArgs { id }) => (id, ReplayAction::Cancel),
    };

    match admin.change_replay(id, action).await? {
        ReplayChanged::Done(replay) => context.output.print(&replay, summary)?,
        ReplayChanged::AlreadyFinished(replay) => {
            return Err(Failure::operation(format!("replay {id} is already {}", replay.state)));
        }
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(admin: &Admin, args: ListArgs, context: &Context) -> Result<ExitCode, Failure> {
    let mut filter = ReplayFilter::of(args.subscription);
    filter.unfinished = args.unfinished;
    filter.before = args.before;
    filter.limit = args.limit;
    let page = admin.replays(&filter).await?;

    context.output.print(&page, |page| {
        let head = ["ID", "SUBSCRIPTION", "STATE", "DONE", "EVENTS", "LEFT", "STARTED", "NOTE"];
        let mut table = Table::new(context.output, &head);
        for replay in &page.items {
            table.row([
                replay.id.to_string(),
                replay.subscription.clone(),
                replay.state.to_string(),
                replay.done.to_string(),
                replay.events.to_string(),
                replay.remaining_ms.map(span).unwrap_or_default(),
                time(replay.created_at),
                note(replay).unwrap_or_default(),
            ]);
        }
        let more = page.next.map(|id| format!("\nfor more, add: --before {id}"));
        table.fit_terminal().render("no replays; see: postrider replay --help")
            + &more.unwrap_or_default()
    })?;
    Ok(ExitCode::SUCCESS)
}

fn show(replay: &Replay, context: &Context) -> Result<ExitCode, Failure> {
    let since = replay.since.map(time).or(replay.since_seq.map(|seq| format!("event {seq}")));
    let yes = |is_set: bool| if is_set { "yes" } else { "" }.to_owned();

    let fields = [
        ("replay", replay.id.to_string()),
        ("subscription", replay.subscription.clone()),
        ("backfill", yes(replay.is_backfill)),
        ("state", context.output.word(replay.state.as_str())),
        ("progress", progress(replay)),
        ("jobs created", replay.jobs.to_string()),
        ("note", safe(&note(replay).unwrap_or_default())),
        ("since", since.unwrap_or_else(|| "beginning".to_owned())),
        ("until", time_or_none(replay.until)),
        ("types", replay.types.join(" ")),
        ("key", safe(replay.key.as_deref().unwrap_or_default())),
        ("tenant", safe(replay.tenant.as_deref().unwrap_or_default())),
        ("missed only", yes(replay.missed_only)),
        ("rate", replay.rate.map(|rate| format!("{rate} per second")).unwrap_or_default()),
        ("backlog max", replay.backlog_max.map(|max| max.to_string()).unwrap_or_default()),
        ("started", time(replay.created_at)),
        ("finished", time_or_none(replay.finished_at)),
    ];

    context.output.print(replay, |_| context.output.fields(&fields))?;
    Ok(ExitCode::SUCCESS)
}

/// Follows a replay to its end. The bar is hidden unless standard error is a terminal.
pub(super) async fn wait(admin: &Admin, id: i64, context: &Context) -> Result<ExitCode, Failure> {
    let bar = ProgressBar::new(1);
    if let Ok(style) = ProgressStyle::with_template("{bar:32} {percent:>3} %  {wide_msg}") {
        bar.set_style(style);
    }

    let mut replay = admin.replay(id).await?;
    let mut reported = None;
    while !replay.state.is_final() {
        bar.set_length(replay.events.max(1).unsigned_abs());
        bar.set_position(replay.done.unsigned_abs());
        bar.set_message(format!("{}: {}", replay.state, progress(&replay)));
        if let Some(why) = replay.waiting.take().filter(|why| Some(why) != reported.as_ref()) {
            bar.suspend(|| eprintln!("{}", safe(&why)));
            reported = Some(why);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
        replay = admin.replay(id).await?;
    }

    bar.finish_and_clear();
    context.output.print(&replay, summary)?;
    Ok(if replay.state == ReplayState::Completed { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Describes a replay in one line.
pub(super) fn summary(replay: &Replay) -> String {
    let id = replay.id;
    let name = &replay.subscription;
    let state = replay.state;
    let note = note(replay).map(|note| format!("; {}", safe(&note))).unwrap_or_default();
    format!("replay {id} to {name} is {state}: {}{note}", progress(replay))
}

fn progress(replay: &Replay) -> String {
    let events = counted(replay.events, "event");
    match (replay.state, replay.remaining_ms) {
        (ReplayState::Counting, _) => format!("{events} so far"),
        (_, Some(ms)) => format!("{} of {events}, about {} left", replay.done, span(ms)),
        (_, None) => format!("{} of {events}", replay.done),
    }
}

fn note(replay: &Replay) -> Option<String> {
    replay.waiting.clone().or_else(|| match replay.skipped {
        0 => (replay.is_backfill && !replay.state.is_final())
            .then(|| "delivery begins when it ends".to_owned()),
        skipped => Some(format!("{skipped} skipped: erased, deleted or no longer matching")),
    })
}
