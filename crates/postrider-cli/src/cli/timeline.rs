//! `postrider timeline`: all that happened about a subject, and the switch for its optional index.

use std::process::ExitCode;

use postrider::admin::{Timeline, TimelineEntry, TimelineFilter};
use postrider::migrate;
use serde_json::json;

use super::context::Context;
use super::failure::Failure;
use super::fleet::{self, Outcome, Work};
use super::output::{Output, Table, error_line, safe, short, span, time};

const AFTER_HELP: &str = "\
Shows the subject's events with their deliveries, the jobs that have it as their
key or wait for it, and their steps, oldest first. Without the index, a page
searches the newest 50000 events and as many steps.

Examples:
  postrider timeline order:42
  postrider timeline order:42 --tenant acme --json
  postrider timeline --index on";

/// Arguments of `timeline`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The whole subject, such as order:42.
    #[arg(required_unless_present = "index")]
    subject: Option<String>,
    /// Only this tenant.
    #[arg(long)]
    tenant: Option<String>,
    /// Look further back, from where the previous page ended.
    #[arg(long, value_name = "CURSOR")]
    before: Option<String>,
    /// Maximum number of events, and of jobs, 1 to 100.
    #[arg(long, value_name = "N", default_value_t = 50)]
    #[arg(value_parser = clap::value_parser!(i64).range(1..=100))]
    limit: i64,
    /// Build or drop the index by subject, as the schema's owner. Writers go on meanwhile, and pay
    /// for it while it is on.
    #[arg(long, value_name = "STATE", value_parser = ["on", "off"])]
    #[arg(conflicts_with_all = ["subject", "tenant", "before", "limit"])]
    index: Option<String>,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    if let Some(state) = &args.index {
        return Box::pin(set_index(state, context)).await;
    }

    let mut filter = TimelineFilter::new(args.subject.unwrap_or_default());
    filter.tenant = args.tenant;
    filter.before = args.before;
    filter.limit = args.limit;

    let timeline = context.admin().await?.timeline(&filter).await?;
    context.output.print(&timeline, |timeline| render(timeline, context.output))?;
    Ok(ExitCode::SUCCESS)
}

async fn set_index(state: &str, context: &Context) -> Result<ExitCode, Failure> {
    let set = async |context: &Context| {
        let mut client = context.database()?.connect().await?;
        let name = context.listed().map(|one| format!("{}: ", one.name())).unwrap_or_default();
        let report = |line: &str| eprintln!("{name}{}", safe(line));

        let is_on = state == "on";
        migrate::set_subject_index(&mut client, &context.schema, is_on, migrate::PATIENCE, report)
            .await?;
        Ok(Outcome::new(json!({ "index": state }), |_| format!("the index by subject is {state}")))
    };
    fleet::each(context, Work::Long, set).await
}

fn render(timeline: &Timeline, output: Output) -> String {
    let head = ["TIME", "WHAT", "ID", "NAME", "STATE", "TOOK", "TENANT", "DETAILS"];
    let mut table = Table::new(output, &head);
    for entry in &timeline.items {
        let error = entry.error.as_deref().map(|error| error_line(error, 200));
        let group =
            entry.group_id.and(entry.job_id).map(|id| format!("see: postrider jobs show {id}"));
        let details: Vec<String> =
            [entry.description(), group, error].into_iter().flatten().collect();
        table.row([
            time(entry.at),
            entry.kind.to_string(),
            id(entry),
            short(&entry.name, 40),
            entry.shown_state().to_owned(),
            entry.duration_ms.map(span).unwrap_or_default(),
            entry.tenant.clone(),
            details.join("; "),
        ]);
    }

    let mut notes: Vec<String> = timeline.notes.iter().map(|note| safe(note)).collect();
    notes.extend(timeline.next.as_ref().map(|next| format!("more: --before {next}")));
    let text = table.fit_terminal().render("nothing found about this subject");
    if notes.is_empty() { text } else { format!("{}\n\n{}\n", text.trim_end(), notes.join("\n")) }
}

/// Names what `jobs show` or `events show` takes.
fn id(entry: &TimelineEntry) -> String {
    match (entry.job_id, entry.event_seq) {
        (Some(id), _) => format!("job {id}"),
        (None, Some(seq)) => format!("event {seq}"),
        (None, None) => String::new(),
    }
}
