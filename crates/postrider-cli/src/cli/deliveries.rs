//! `postrider deliveries`: webhook requests, their responses, and redelivery.
//!
//! A redelivered webhook keeps its event id. An unknown delivery exits with code 1.

mod show;

use std::collections::HashMap;
use std::process::ExitCode;

use postrider::admin::{EventRef, JobView, Page, Retried, Waiting};
use postrider::webhook::{
    Delivered, DeliveryFilter, DeliverySearch, Endpoints, Recalled, Recovered, Recovery,
};
use serde_json::json;
use time::OffsetDateTime;

use super::context::Context;
use super::events::{parse_since, print_outcome};
use super::failure::Failure;
use super::fleet;
use super::output::{Output, Table, counted, error_line, exact_time, short, time};
use super::webhooks::WebhookArgs;

const LIST_HELP: &str = "\
Examples:
  postrider deliveries list 7
  postrider deliveries list 7 --subject order:42
  postrider deliveries list 7 --state discarded --json | jq -r '.items[].event_id'";
const SHOW_HELP: &str = "\
Lists the attempts, then prints the latest request's signature headers and the
response. With --json, every attempt has its request and response.

Examples:
  postrider deliveries show 4711
  postrider deliveries show 4711 --json | jq '.attempts[].report'";
const REDELIVER_HELP: &str = "\
Resends one delivery by id, or everything an endpoint missed in a period:
matching events that are neither pending nor delivered. Completed deliveries
are on record for 24 hours by default. Older events therefore count as missed,
and the command says how many of them may have been delivered. It also says how
many are older than the endpoint. To see both before sending, use --dry-run.
Receivers can detect duplicates by the webhook-id header.

Examples:
  postrider deliveries redeliver 4711
  postrider deliveries redeliver --endpoint 7 --since 2d --dry-run
  postrider deliveries redeliver --endpoint 7 --since 2d --rate 50
  postrider deliveries redeliver --endpoint 7 --since 7d --discarded";

/// Arguments of `deliveries`.
#[derive(Debug, clap::Args)]
pub(super) struct Args {
    #[command(flatten)]
    webhooks: WebhookArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// List an endpoint's deliveries, newest event first.
    #[command(after_help = LIST_HELP)]
    List(ListArgs),
    /// Show one delivery with every attempt.
    #[command(after_help = SHOW_HELP)]
    Show {
        /// The delivery id.
        #[arg(value_parser = fleet::id::<i64>)]
        id: i64,
    },
    /// Resend one delivery, or the events that an endpoint missed.
    #[command(after_help = REDELIVER_HELP)]
    Redeliver(RedeliverArgs),
}

#[derive(Debug, clap::Args)]
struct ListArgs {
    /// The endpoint id.
    #[arg(value_parser = fleet::id::<i64>)]
    endpoint: i64,
    /// Only deliveries of the event with this id or seq.
    #[arg(long, value_parser = fleet::id::<EventRef>)]
    event: Option<EventRef>,
    /// Only deliveries of events with this subject. Each page searches 10000 deliveries.
    #[arg(long)]
    subject: Option<String>,
    /// Only this state: pending, scheduled, retryable, running, completed, discarded or cancelled.
    /// Pending includes the scheduled and the retryable ones.
    #[arg(long)]
    state: Option<JobView>,
    /// Only deliveries of events before this seq, for paging.
    #[arg(long, value_name = "SEQ")]
    before: Option<i64>,
    /// Maximum number of results, 1 to 1000.
    #[arg(long, value_name = "N", default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(i64).range(1..=1000))]
    limit: i64,
}

#[derive(Debug, clap::Args)]
struct RedeliverArgs {
    /// The id of the delivery to resend.
    #[arg(required_unless_present = "endpoint", conflicts_with = "endpoint")]
    #[arg(value_parser = fleet::id::<i64>)]
    id: Option<i64>,
    /// Resend the events that this endpoint missed.
    #[arg(long, value_name = "ID", requires = "since", value_parser = fleet::id::<i64>)]
    endpoint: Option<i64>,
    /// How far back to go: an age such as 2h or 3d, or a timestamp such as 2026-01-31T12:00:00Z.
    #[arg(long, value_name = "SPAN", value_parser = parse_since, requires = "endpoint")]
    since: Option<OffsetDateTime>,
    /// Only events with a discarded delivery.
    #[arg(long, requires = "endpoint")]
    discarded: bool,
    /// Include events that were already delivered.
    #[arg(long, requires = "endpoint", conflicts_with = "discarded")]
    all: bool,
    /// Maximum deliveries per second. [default: the endpoint's limits]
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true)]
    rate: u32,
    /// Count the events without sending them.
    #[arg(long, requires = "endpoint")]
    dry_run: bool,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let endpoints = context.admin().await?.endpoints(&args.webhooks.webhooks()?);
    match args.command {
        Command::List(args) => list(args, &endpoints, context.output).await?,
        Command::Show { id } => show::run(id, &endpoints, context).await?,
        Command::Redeliver(args) => return redeliver(args, &endpoints, context).await,
    }
    Ok(ExitCode::SUCCESS)
}

async fn list(args: ListArgs, endpoints: &Endpoints, output: Output) -> Result<(), Failure> {
    let filter = DeliveryFilter { state: args.state, before: args.before, limit: args.limit };
    let search = DeliverySearch::default().event(args.event).subject(args.subject);
    let page = endpoints.search_deliveries(args.endpoint, &filter, &search).await?;
    let ids: Vec<i64> = page.items.iter().map(|delivered| delivered.id).collect();
    let waiting = endpoints.waiting(&ids).await?;

    let is_unfiltered =
        search == DeliverySearch::default() && args.state.is_none() && args.before.is_none();
    let empty = match args.event {
        Some(event) => format!(
            "no matching deliveries; see: postrider endpoints why {} {event}",
            args.endpoint
        ),
        None if is_unfiltered => "no deliveries yet".to_owned(),
        None => "no matching deliveries".to_owned(),
    };

    output.print(&page, |page| table(page, &waiting, &empty, output))?;
    if !output.json && page.items.iter().any(Delivered::has_uncounted_tries) {
        fleet::note(
            "note: TRIES does not count requests for which the receiver was unreachable or busy",
        );
    }
    Ok(())
}

fn table(
    page: &Page<Delivered>,
    waiting: &HashMap<i64, Waiting>,
    empty: &str,
    output: Output,
) -> String {
    let head =
        ["ID", "STATE", "STATUS", "TOOK", "TRIES", "EVENT", "TYPE", "SUBJECT", "WHEN", "ERROR"];
    let mut table = Table::new(output, &head);

    for delivered in &page.items {
        let when = waiting
            .get(&delivered.id)
            .map(ToString::to_string)
            .or_else(|| delivered.finished_at.or(delivered.due_at).map(time));

        // A completed delivery keeps the error of an earlier attempt, which `show` lists.
        let error =
            delivered.last_error.as_deref().filter(|_| delivered.state != JobView::Completed);

        table.row([
            delivered.id.to_string(),
            delivered.state.to_string(),
            delivered.status.map(|status| status.to_string()).unwrap_or_default(),
            delivered.took_ms.map(|took| format!("{took}ms")).unwrap_or_default(),
            delivered.attempt.to_string(),
            delivered.event_id.map(|id| id.to_string()).unwrap_or_default(),
            delivered.event_type.clone().unwrap_or_default(),
            short(delivered.subject.as_deref().unwrap_or_default(), 40),
            when.unwrap_or_default(),
            error_line(error.unwrap_or_default(), 60),
        ]);
    }

    let mut text = table.render(empty);
    if let Some(next) = page.next {
        text.push_str(&format!("\nmore: --before {next}\n"));
    }
    text
}

async fn redeliver(
    args: RedeliverArgs,
    endpoints: &Endpoints,
    context: &Context,
) -> Result<ExitCode, Failure> {
    if let Some(id) = args.id {
        return redeliver_one(id, endpoints, context).await;
    }

    let (Some(endpoint), Some(since)) = (args.endpoint, args.since) else {
        return Err(Failure::usage("pass a delivery id, or --endpoint and --since"));
    };

    let which = match (args.all, args.discarded) {
        (true, _) => Recovered::All,
        (_, true) => Recovered::Discarded,
        _ => Recovered::Missing,
    };

    let progress =
        |events| tracing::info!(target: "postrider::cli::deliveries", events, "redelivering");
    let per_second = args.rate;
    let dry_run = args.dry_run;
    let recovery = Recovery { per_second, dry_run, ..Recovery::new(which, since) };
    let resent = endpoints.resend(endpoint, &recovery, progress).await?;

    let result = json!({
        "events": resent.events,
        "unverified": resent.unverified,
        "before_creation": resent.before_creation,
        "dry_run": dry_run,
    });
    context.output.print(&result, |_| {
        let warning = resent.warning().map(|text| format!("\nwarning: {text}")).unwrap_or_default();
        let verb = if dry_run { "would" } else { "will" };
        format!("{} {verb} be sent again{warning}", counted(resent.events, "event"))
    })?;

    if let Some(warning) = resent.creation_warning() {
        let created = exact_time(endpoints.get(endpoint).await?.created_at);
        fleet::note(&format!("warning: {warning}; to leave those out, pass --since {created}"));
    }
    Ok(ExitCode::SUCCESS)
}

async fn redeliver_one(
    id: i64,
    endpoints: &Endpoints,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let result = endpoints.redeliver(id).await?;
    let outcome = match result {
        Recalled::SentAgain => Ok(format!("delivery {id} will be sent again")),
        Recalled::NotWanted => Err(Failure::operation(
            "the endpoint is disabled or no longer matches this event, or it was erased",
        )),
        Recalled::Retried(Retried::DueNow | Retried::WasDue | Retried::Revived) => {
            Ok(format!("delivery {id} is due now"))
        }
        Recalled::Retried(Retried::EventGone) => {
            Err(Failure::operation(format!("the event of delivery {id} has expired or was erased")))
        }
        Recalled::Retried(Retried::SubscriptionDeleted) => {
            Err(Failure::operation(format!("the job kind of delivery {id} was deleted")))
        }
        Recalled::Retried(Retried::NotFound) => {
            Err(Failure::operation(format!("delivery {id} does not exist")))
        }
        Recalled::Retried(Retried::Conflict(state)) => {
            Err(Failure::operation(format!("delivery {id} is {}", state.as_str())))
        }
    };

    print_outcome(context, &result, outcome)
}
