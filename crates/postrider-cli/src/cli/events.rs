//! `postrider events`: lists and shows events, and requeues or skips poisoned ones.
//!
//! Exits with code 1 if the event does not exist or is in the wrong state.

pub(super) mod trail;

use std::process::ExitCode;

use postrider::Glob;
use postrider::admin::{
    EventFilter, EventRef, EventSearch, EventState, EventSummary, EventTrail, Page, Requeued,
    Skipped,
};
pub(super) use postrider::fields::parse_time as parse_since;
use time::OffsetDateTime;

use super::context::{self, Context};
use super::failure::Failure;
use super::fleet;
use super::output::{Output, Table, error_line, safe, short, time, time_or_none};

const LIST_HELP: &str = "\
Examples:
  postrider events list --state poisoned
  postrider events list --type 'order.**' --tenant acme --since 2h
  postrider events list --subject order:42
  postrider events list --error 'timed out'
  postrider events list --json --limit 1000 | jq -r '.items[].id'";

const SHOW_HELP: &str = "\
Lists each subscription and each endpoint of the event's tenant with its job and
what happens next, or with the reason that it got no job at the time.

Examples:
  postrider events show 4711
  postrider events show 01990f6e-6a3c-7cc1-8b1e-3d2f5a6b7c8d --json | jq .event.data";

const REQUEUE_HELP: &str = "\
An event whose fan-out has failed five times is poisoned: it is no longer
retried automatically. Fix the cause, then requeue it to reset its attempts.

Examples:
  postrider events requeue 4711
  postrider events list --state poisoned --json | jq -r '.items[].seq' |
    xargs -n1 postrider events requeue";

const SKIP_HELP: &str = "\
The event is kept, but no subscription receives it. This cannot be undone.

Example:
  postrider events skip 4711";

/// Subcommands of `events`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List events, newest first.
    List(ListArgs),
    /// Show an event and what became of it at each subscription and endpoint.
    #[command(after_help = SHOW_HELP)]
    Show {
        /// The event's id or seq (sequence number).
        #[arg(value_parser = fleet::id::<EventRef>)]
        event: EventRef,
        /// Also list the subscribers to other types or tenants.
        #[arg(long)]
        all: bool,
    },
    /// Retry an event whose fan-out failed.
    #[command(after_help = REQUEUE_HELP)]
    Requeue(EventArgs),
    /// Skip an event whose fan-out failed.
    #[command(after_help = SKIP_HELP)]
    Skip(EventArgs),
}

/// Identifies an event.
#[derive(Debug, clap::Args)]
pub(super) struct EventArgs {
    /// The event's id or seq (sequence number).
    #[arg(value_parser = fleet::id::<EventRef>)]
    event: EventRef,
}

/// Arguments of `events list`.
#[derive(Debug, clap::Args)]
#[command(after_help = LIST_HELP)]
pub(super) struct ListArgs {
    /// Only types that match this glob.
    #[arg(long = "type", value_name = "GLOB", value_parser = context::glob)]
    type_glob: Option<Glob>,
    /// Only this tenant.
    #[arg(long)]
    tenant: Option<String>,
    /// Only this subject.
    #[arg(long)]
    subject: Option<String>,
    /// Only this ordering key.
    #[arg(long)]
    key: Option<String>,
    /// Only events whose fan-out, job or webhook is failing or was discarded with an error that
    /// contains this text, ignoring case.
    #[arg(long, value_name = "TEXT")]
    error: Option<String>,
    /// Only this state: owed (awaiting fan-out), failing, poisoned (out of fan-out attempts),
    /// fanned_out or skipped.
    #[arg(long)]
    state: Option<EventState>,
    /// Only events recorded since this time: an age such as 30m, 2h or 7d, or a timestamp such as
    /// 2026-01-31T12:00:00Z.
    #[arg(long, value_name = "WHEN", value_parser = parse_since)]
    since: Option<OffsetDateTime>,
    /// Only events below this seq, for paging.
    #[arg(long, value_name = "SEQ", value_parser = parse_seq)]
    before: Option<i64>,
    /// Maximum number of results, 1 to 1000.
    #[arg(long, value_name = "N", default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(i64).range(1..=1000))]
    limit: i64,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    match command {
        Command::List(args) => list(args, context).await,
        Command::Show { event, all } => show(event, all, context).await,
        Command::Requeue(EventArgs { event }) => requeue(event, context).await,
        Command::Skip(EventArgs { event }) => skip(event, context).await,
    }
}

async fn list(args: ListArgs, context: &Context) -> Result<ExitCode, Failure> {
    let filter = EventFilter {
        type_glob: args.type_glob,
        tenant: args.tenant,
        subject: args.subject,
        state: args.state,
        since: args.since,
        before: args.before,
        limit: args.limit,
        look_max: None,
    };
    let search = EventSearch::default().key(args.key).error(args.error);
    let page = context.admin().await?.search_events(&filter, &search).await?;

    let EventFilter { type_glob, tenant, subject, state, since, before, .. } = &filter;
    let is_unfiltered = type_glob.is_none()
        && search == EventSearch::default()
        && (state.is_none() && since.is_none() && before.is_none())
        && [tenant, subject].into_iter().all(Option::is_none);
    let empty = if is_unfiltered { "no events yet" } else { "no matching events" };
    context.output.print(&page, |page| table(page, empty, context.output))?;
    Ok(ExitCode::SUCCESS)
}

fn table(page: &Page<EventSummary>, empty: &str, output: Output) -> String {
    let head = ["SEQ", "RECORDED", "TYPE", "SUBJECT", "TENANT", "STATE", "TRIES", "ERROR", "ID"];
    let mut table = Table::new(output, &head);
    for event in &page.items {
        table.row([
            event.seq.to_string(),
            time(event.occurred_at),
            event.event_type.clone(),
            short(&event.subject, 40),
            event.tenant.clone(),
            event.state.to_string(),
            event.attempts.map(|attempts| attempts.to_string()).unwrap_or_default(),
            error_line(event.last_error.as_deref().unwrap_or_default(), 60),
            event.id.map(|id| id.to_string()).unwrap_or_default(),
        ]);
    }

    let mut text = table.render(empty);
    if let Some(next) = page.next {
        text.push_str(&format!("\nmore: --before {next}\n"));
    }
    text
}

async fn show(event: EventRef, all: bool, context: &Context) -> Result<ExitCode, Failure> {
    let found = context.admin().await?.event_trail(event).await?.ok_or_else(|| not_found(event))?;
    let output = context.output;
    output.print(&found, |found| render(found, output) + &trail::render(found, all, output))?;
    Ok(ExitCode::SUCCESS)
}

fn render(found: &EventTrail, output: Output) -> String {
    let detail = &found.detail;
    let mut fields = vec![("seq", detail.seq.to_string())];
    if let Some(event) = &detail.event {
        fields.extend([
            ("id", event.id.to_string()),
            ("type", event.event_type.clone()),
            ("subject", safe(&event.subject)),
            ("tenant", safe(&event.tenant)),
            ("key", if event.key == event.subject { String::new() } else { safe(&event.key) }),
            ("recorded", time(event.occurred_at)),
        ]);
        let header =
            |(name, value): (&String, &String)| ("header", safe(&format!("{name}: {value}")));
        fields.extend(event.headers.iter().map(header));
        fields.push(match &event.payload {
            postrider::Payload::Json(text) => ("data", safe(text.get())),
            postrider::Payload::Bytes { content_type, body } => {
                ("body", format!("{} bytes of {}", body.len(), safe(content_type)))
            }
        });
    }

    fields.push(("state", output.word(detail.state.as_str())));
    fields.push(("fanned out", time_or_none(detail.fanned_out_at)));
    if let Some(failure) = &detail.failure {
        fields.extend([
            ("tries", failure.attempts.to_string()),
            ("next try", time_or_none(failure.retry_at)),
            ("poisoned", time_or_none(failure.poisoned_at)),
            ("error", safe(failure.last_error.as_deref().unwrap_or_default())),
        ]);
    }

    let outcome = output.word(&found.outcome.to_string());
    fields.push(("outcome", format!("{outcome}: {}", found.summary)));
    output.fields(&fields)
}

async fn requeue(event: EventRef, context: &Context) -> Result<ExitCode, Failure> {
    let result = context.admin().await?.requeue_event(event).await?;
    print_outcome(
        context,
        &result,
        match result {
            Requeued::Requeued => Ok(format!("requeued event {event}")),
            Requeued::NotPoisoned(state) => Err(not_poisoned(event, state)),
            Requeued::NotFound => Err(not_found(event)),
        },
    )
}

async fn skip(event: EventRef, context: &Context) -> Result<ExitCode, Failure> {
    let result = context.admin().await?.skip_event(event).await?;
    print_outcome(
        context,
        &result,
        match result {
            Skipped::Skipped => {
                Ok(format!("skipped event {event}: no subscription will receive it"))
            }
            Skipped::NotPoisoned(state) => Err(not_poisoned(event, state)),
            Skipped::NotFound => Err(not_found(event)),
        },
    )
}

/// Prints `result` as JSON, or the message in `outcome`. Fails if `outcome` is an error.
pub(super) fn print_outcome<T: serde::Serialize>(
    context: &Context,
    result: &T,
    outcome: Result<String, Failure>,
) -> Result<ExitCode, Failure> {
    if context.output.json || outcome.is_ok() {
        let message = outcome.as_deref().unwrap_or_default().to_owned();
        context.output.print(result, |_| message)?;
    }
    outcome.map(|_| ExitCode::SUCCESS)
}

fn not_poisoned(event: EventRef, state: EventState) -> Failure {
    let description = match state {
        EventState::Owed => "owed: its fan-out has not failed",
        EventState::FannedOut => "already fanned out",
        EventState::Skipped => "already skipped",
        EventState::Failing | EventState::Poisoned => "being retried right now",
    };

    Failure::operation(format!(
        "event {event} is neither failing nor poisoned; it is {description}"
    ))
}

fn not_found(event: EventRef) -> Failure {
    Failure::operation(format!("event {event} does not exist"))
        .hint("it was never committed or has expired; see: postrider events list")
}

fn parse_seq(text: &str) -> Result<i64, &'static str> {
    text.parse().map_err(|_| "a seq must be a number")
}
