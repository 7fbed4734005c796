//! `postrider adopt outbox`: shows how a table would be adopted, or adopts it with `--apply`.

use std::process::ExitCode;

use postrider::admin::{Admin, AdoptionPlan, AdoptionStep, Outbox};

use super::losses;
use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::output::{counted, name_list, safe};

const HELP: &str = "\
Changes nothing without --apply. The table's rows stay as they are, so the old
relay keeps working until `postrider adopt finish`.

Columns are recognized by name. An option overrides that, and '' turns it off.
A TEMPLATE is a column name, or text with columns in braces.

Examples:
  postrider adopt outbox outbox
  postrider adopt outbox outbox --apply
  postrider adopt outbox '\"OutboxMessage\"' --apply
  postrider adopt outbox mail --type 'mail.{kind}' --payload doc --unsent \"status = 'new'\"";

/// The table to adopt.
#[derive(Debug, clap::Args)]
#[command(after_help = HELP)]
pub(in crate::cli) struct Args {
    /// The table name, as written in SQL.
    table: String,
    /// Install the trigger and take over the unsent rows.
    #[arg(long)]
    apply: bool,
    /// Apply even if some rows would be set aside, be misread or reach no subscription.
    #[arg(long, requires = "apply")]
    force: bool,
    /// Apply even if this column or partition key would be misread; repeat for more.
    #[arg(long, value_name = "NAME", requires = "apply")]
    accept: Vec<String>,
    /// The library that writes the table, if it is not recognized.
    #[arg(long, value_parser = ["debezium", "wolverine", "masstransit", "modulith", "custom"])]
    layout: Option<String>,
    /// The condition for the rows to take over: true for all, false for none.
    #[arg(long, value_name = "SQL")]
    unsent: Option<String>,
    /// The column that orders the unsent rows. Ties are ordered by time.
    #[arg(long, value_name = "COLUMN")]
    order: Option<String>,
    /// Forward only the rows with this value, in which * matches any text.
    #[arg(long, value_name = "COLUMN=VALUE")]
    only: Option<String>,
    /// The event id. Values other than UUIDs are hashed to one.
    #[arg(long, value_name = "TEMPLATE")]
    id: Option<String>,
    /// The event type.
    #[arg(long = "type", value_name = "TEMPLATE")]
    event_type: Option<String>,
    /// The subject. Without one, the type is used.
    #[arg(long, value_name = "TEMPLATE")]
    subject: Option<String>,
    /// The ordering key. Without one, the subject is used.
    #[arg(long, value_name = "TEMPLATE")]
    key: Option<String>,
    /// The tenant.
    #[arg(long, value_name = "TEMPLATE")]
    tenant: Option<String>,
    /// A timestamp or Unix time. The zone is UTC, unless given as in '{created} Europe/Berlin'.
    #[arg(long, value_name = "TEMPLATE")]
    time: Option<String>,
    /// The payload: JSON, text or bytes.
    #[arg(long, value_name = "COLUMN")]
    payload: Option<String>,
    /// Send JSON as the bytes that were stored, which keeps the order of its keys.
    #[arg(long)]
    verbatim: bool,
    /// The media type of the payload.
    #[arg(long, value_name = "TEMPLATE")]
    content_type: Option<String>,
    /// A JSON object of headers.
    #[arg(long, value_name = "COLUMN")]
    headers: Option<String>,
    /// One header; repeat for more.
    #[arg(long, value_name = "NAME=TEMPLATE", value_parser = header)]
    header: Vec<(String, String)>,
}

fn header(text: &str) -> Result<(String, String), &'static str> {
    let (name, template) = text.split_once('=').ok_or("expected NAME=TEMPLATE")?;
    Ok((name.to_owned(), template.to_owned()))
}

impl Args {
    fn into_outbox(self) -> Outbox {
        let mut outbox = Outbox::new(self.table);
        outbox.layout = self.layout;
        outbox.unsent = self.unsent;
        outbox.order = self.order;
        outbox.only = self.only;
        outbox.id = self.id;
        outbox.event_type = self.event_type;
        outbox.subject = self.subject;
        outbox.key = self.key;
        outbox.tenant = self.tenant;
        outbox.time = self.time;
        outbox.payload = self.payload;
        outbox.verbatim = self.verbatim;
        outbox.content_type = self.content_type;
        outbox.headers = self.headers;
        outbox.named_headers = self.header;
        outbox
    }
}

pub(super) async fn run(args: Args, admin: &Admin, context: &Context) -> Result<ExitCode, Failure> {
    let Args { apply, force, .. } = args;
    let accepted = args.accept.clone();
    let outbox = args.into_outbox();
    let plan = admin.adoption_plan(&outbox).await?;

    if plan.may_repeat_ids {
        eprintln!(
            "note: the events' ids come from the rows' numbers. If another installation sends to \
             the same broker or consumer, that drops some as repeats, unless you name this one: \
             update {}.setting set installation = 'NAME'",
            context.schema.name()
        );
    }

    if !apply {
        context.output.print(&plan, |plan| describe(plan, context))?;
        return Ok(ExitCode::SUCCESS);
    }

    let warnings = warnings(&plan);
    if !force && !warnings.is_empty() {
        let failure =
            Failure::operation("some rows would not be delivered, so nothing was changed");
        return Err(warnings.iter().fold(failure, Failure::hint).hint("or pass --force"));
    }

    losses::check(&plan.parts, AdoptionStep::Apply, &accepted, force)?;
    for part in plan.parts.iter().filter(|part| part.stops == Some(AdoptionStep::Finish)) {
        eprintln!("warning: {}; this stops `adopt finish`", safe(&losses::describe(part)));
    }

    let adoption = admin.adopt(&outbox).await.map_err(|error| {
        Failure::from(error)
            .hint("repeat the command: once a takeover begins, new rows wait for it")
    })?;
    super::report(&adoption, context)
}

fn warnings(plan: &AdoptionPlan) -> Vec<String> {
    let mut warnings = Vec::new();

    if !plan.undeclared.is_empty() {
        let types = plan.undeclared.join(" ");
        warnings.push(format!(
            "declare the types, with --external for brokers and webhooks: \
             postrider types declare {types}"
        ));
    }

    if !plan.unrouted.is_empty() {
        let types = name_list(&plan.unrouted);
        warnings.push(format!(
            "create a subscription or endpoint for {types}; all but handlers and SQL sinks \
             get only types that are declared with --external"
        ));
    }

    warnings.extend(plan.problems.iter().map(|text| format!("rows would be set aside: {text}")));
    warnings
}

fn describe(plan: &AdoptionPlan, context: &Context) -> String {
    let mapping: Vec<_> =
        plan.mapping.iter().map(|(name, value)| (name.as_str(), value.clone())).collect();
    let mut lines = vec![
        format!("{};\n", plan.statements.join(";\n")),
        format!("{}\n", context.output.fields(&mapping).trim_end()),
    ];
    lines.extend(plan.parts.iter().map(|part| match part.stops {
        Some(AdoptionStep::Apply) => {
            format!("warning: {}; this stops --apply", losses::describe(part))
        }
        Some(_) => format!("warning: {}; this stops `adopt finish`", losses::describe(part)),
        None => losses::describe(part),
    }));

    lines.push(String::new());

    lines.extend(warnings(plan).iter().map(|text| format!("warning: {text}")));
    lines.push(format!(
        "Nothing was changed. --apply runs this SQL, takes over {}, then forwards inserts.",
        counted(plan.unsent, "unsent row")
    ));
    lines.join("\n")
}
