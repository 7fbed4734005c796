//! `postrider record`: one event, or many from NDJSON.
//!
//! An id is printed only after its event is committed. An invalid event exits with code 2. An
//! undeclared type, a conflicting id or an invalid NDJSON line exits with code 1.

mod line;

use std::process::ExitCode;

use postrider::{Invalid, NewEvent, Recorder};
use serde::Serialize;
use uuid::Uuid;

use super::context::Context;
use super::failure::Failure;
use super::{files, ndjson};

const AFTER_HELP: &str = "\
This command is for experiments, scripts and imports. A service records events
in its own transactions, with the library or `select postrider.record(…)`.

Examples:
  postrider record order.placed order:42 --data '{\"amount\": 12}'
  postrider record order.placed order:42 --data @order.json --tenant acme --header trace=abc
  jq -c '{type: \"order.placed\", subject: .id, data: ., id: .uuid}' orders.json |
    postrider record --ndjson

Each NDJSON line is an object with type and subject, and optionally data, key,
tenant, headers and id, or body (hex) and content_type instead of data. Each
batch is one transaction: an invalid line is reported by number, and nothing in
its batch is recorded. Lines with an id are deduplicated for a week.
Pretty-printed objects and an array of objects work too.

The output of `tail` and of `events show --json` can be recorded again. Events
keep their id, get a new seq and occurred_at, and lose the headers that begin
with postrider-. Use --new-ids for events that are over a week old, or that go
back into the database they came from.

Exits with code 2 for an invalid event on the command line, and 1 for an invalid
NDJSON line, in which case earlier lines may have been recorded.";

const USAGE: &str = "\
postrider record [OPTIONS] TYPE SUBJECT
       postrider record [OPTIONS] --ndjson [FILE]";

/// Arguments of `record`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP, override_usage = USAGE)]
pub(super) struct Args {
    /// The type, such as order.placed; it must be declared.
    #[arg(value_name = "TYPE", required_unless_present = "ndjson", conflicts_with = "ndjson")]
    event_type: Option<String>,
    /// What the event is about, such as order:42.
    #[arg(required_unless_present = "ndjson", conflicts_with = "ndjson")]
    subject: Option<String>,
    /// The payload: JSON, or @FILE, or - for standard input.
    #[arg(long, value_name = "JSON", default_value = "{}", conflicts_with = "ndjson")]
    #[arg(allow_hyphen_values = true)]
    data: String,
    /// The ordering key. [default: the subject]
    #[arg(long, conflicts_with = "ndjson")]
    key: Option<String>,
    /// The tenant that owns the event.
    #[arg(long, conflicts_with = "ndjson")]
    tenant: Option<String>,
    /// An event header; repeatable.
    #[arg(long = "header", value_name = "NAME=VALUE", conflicts_with = "ndjson")]
    #[arg(value_parser = parse_header)]
    headers: Vec<(String, String)>,
    /// Your own event id. Recording it again within a week has no effect.
    #[arg(long, value_name = "UUID", value_parser = parse_id, conflicts_with = "ndjson")]
    id: Option<Uuid>,
    /// Record one event per line of FILE, or of standard input if FILE is - or omitted.
    #[arg(long, value_name = "FILE", num_args = 0..=1, default_missing_value = "-")]
    ndjson: Option<String>,
    /// The number of NDJSON lines per transaction, 1 to 10000.
    #[arg(long, value_name = "N", default_value_t = 1000, requires = "ndjson")]
    #[arg(value_parser = clap::value_parser!(u16).range(1..=10_000))]
    batch: u16,
    /// Ignore the ids in the input, so that every line becomes a new event.
    #[arg(long, requires = "ndjson")]
    new_ids: bool,
}

/// An event that was recorded.
#[derive(Debug, Serialize)]
struct Recorded {
    id: Uuid,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    if let Some(source) = &args.ndjson {
        let read = if args.new_ids { line::read_without_id } else { line::read };
        return ndjson::run(source, read, usize::from(args.batch), context).await;
    }

    let event = event(&args)?;
    let mut client = context.database()?.connect().await?;
    let id = Recorder::new(&context.schema).record(&mut client, &event).await?;
    context.output.print(&Recorded { id }, |recorded| recorded.id.to_string())?;
    Ok(ExitCode::SUCCESS)
}

fn event(args: &Args) -> Result<NewEvent, Failure> {
    // clap guarantees that both are present.
    let (Some(event_type), Some(subject)) = (&args.event_type, &args.subject) else {
        return Err(Failure::usage("TYPE and SUBJECT are required"));
    };

    let event = event_without_data(event_type, subject, args).map_err(Failure::usage)?;
    let event = event.raw_json(files::json_argument("--data", &args.data)?);

    // Validate before connecting: rejecting an invalid event needs no database.
    event.check().map_err(Failure::usage)?;
    Ok(event)
}

fn event_without_data(event_type: &str, subject: &str, args: &Args) -> Result<NewEvent, Invalid> {
    let mut event = NewEvent::new(event_type, subject)?;
    if let Some(key) = &args.key {
        event = event.key(key)?;
    }
    if let Some(tenant) = &args.tenant {
        event = event.tenant(tenant)?;
    }
    if let Some(id) = args.id {
        event = event.id(id);
    }

    for (index, (name, value)) in args.headers.iter().enumerate() {
        if args.headers[..index].iter().any(|(earlier, _)| earlier == name) {
            let problem = format!("`{name}` is given twice");
            return Err(Invalid::new("headers", problem));
        }
        event = event.header(name, value)?;
    }
    Ok(event)
}

fn parse_id(text: &str) -> Result<Uuid, &'static str> {
    Uuid::parse_str(text).map_err(|_| "a UUID looks like 01980000-0000-7000-8000-000000000001")
}

fn parse_header(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}
