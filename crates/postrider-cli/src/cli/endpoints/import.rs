//! `postrider endpoints import`: creates the endpoints of a file that do not exist yet.
//!
//! Every line is checked before the first endpoint is stored. An invalid line exits with code 1.

use std::collections::{BTreeSet, HashMap};

use indicatif::ProgressIterator as _;
use postrider::ErrorKind;
use postrider::fields::{ENDPOINT, Given, Values};
use postrider::input::JsonRecord;
use postrider::webhook::{Endpoint, EndpointImport, Endpoints, ImportOutcome};
use serde::Serialize;

use crate::cli::context::Context;
use crate::cli::failure::Failure;
use crate::cli::fleet;
use crate::cli::ndjson::{self, Position, at};
use crate::cli::output::{Output, Table, counted, safe, short};

/// The maximum number of endpoints in a file.
const ENDPOINTS_MAX: usize = 10_000;
/// The check ends after this many invalid lines. Only as many that are left out are named.
const PROBLEMS_MAX: usize = 20;

const HELP: &str = r#"Each line is a JSON object with url, types, secret and any other settings of
an endpoint, named as in the HTTP API:

  {"url": "https://example.com/hooks", "types": ["**"], "tenant": "acme",
   "secret": "s3cr3t", "preset": "github", "envelope": "none"}

A secret that is not whsec_ and base64 needs the preset of its sender.
If a line is invalid, nothing is imported. An endpoint whose tenant and URL
exist stays as it is, so you can repeat an import. One that was deleted or got
another URL is not created again, unless you pass --recreate.

Examples:
  postrider endpoints import endpoints.ndjson --dry-run
  postrider endpoints import endpoints.ndjson"#;

/// The file to import.
#[derive(Debug, clap::Args)]
#[command(after_help = HELP)]
pub(super) struct Args {
    /// NDJSON or a JSON array of up to 10000 endpoints, or - for standard input.
    file: String,
    /// Check the file and show what would be created, without changing anything.
    #[arg(long)]
    dry_run: bool,
    /// Also create the endpoints that were deleted, or got another URL.
    #[arg(long)]
    recreate: bool,
}

#[derive(Serialize)]
struct Report {
    dry_run: bool,
    items: Vec<ReportedLine>,
}

#[derive(Serialize)]
struct ReportedLine {
    line: usize,
    #[serde(flatten)]
    outcome: ImportOutcome,
    was_removed: bool,
}

pub(super) async fn run(
    args: Args,
    endpoints: &Endpoints,
    context: &Context,
) -> Result<(), Failure> {
    endpoints.check_master_key().await?;
    let checked = check(&args, endpoints).await;
    let mut imports = checked.map_err(|failure| failure.hint("nothing was imported"))?;
    warn_about_types(&imports, endpoints).await?;

    if !args.dry_run {
        for (position, import) in imports.iter_mut().progress() {
            endpoints.store_import(import).await.map_err(|error| {
                at(*position, error.into())
                    .hint("the endpoints before it are imported; repeat the command for the rest")
            })?;
        }
    }

    warn_about_removed(&imports);

    let items = imports.into_iter().map(|(position, import)| ReportedLine {
        line: position.line,
        was_removed: import.was_removed(),
        outcome: import.outcome,
    });
    let report = Report { dry_run: args.dry_run, items: items.collect() };
    Ok(context.output.print(&report, |report| render(report, context.output))?)
}

/// Reads and validates the whole file. Except in a dry run, it then gets any required consent.
async fn check(
    args: &Args,
    endpoints: &Endpoints,
) -> Result<Vec<(Position, EndpointImport)>, Failure> {
    let mut imports = Vec::new();
    let mut seen = HashMap::new();
    let mut problems = Vec::new();
    for (position, values) in ndjson::read_all(&args.file, parse, ENDPOINTS_MAX).await? {
        if problems.len() == PROBLEMS_MAX {
            break;
        }

        warn_about_texts(position, &values);
        let mut import = match endpoints.check_import(values).await {
            Ok(import) => import,
            Err(error) if error.kind() == ErrorKind::Invalid => {
                problems.push(at(position, error.into()));
                continue;
            }
            Err(error) => return Err(at(position, error.into())),
        };

        if args.recreate {
            import.recreate();
        }

        let ImportOutcome { tenant, url, .. } = &import.outcome;
        if let Some(first) = seen.insert((tenant.clone(), url.clone()), position) {
            let failure = Failure::operation(format!("has the same tenant and URL as {first}"))
                .hint("join their types, or add one later with: postrider endpoints create");
            problems.push(at(position, failure));
        }
        imports.push((position, import));
    }

    if let Some(last) = problems.pop() {
        problems.iter().for_each(|problem| _ = problem.report());
        return Err(last);
    }
    // Empty input usually means that the export before it in a pipeline has failed.
    if imports.is_empty() {
        return Err(Failure::operation("the input has no endpoints"));
    }

    if !args.dry_run {
        for (position, import) in &mut imports {
            endpoints.ask_import(import).await.map_err(|error| at(*position, error.into()))?;
        }
    }
    Ok(imports)
}

fn parse(record: &JsonRecord<'_>) -> Result<Values, Failure> {
    let error = match record.parse::<Given<Endpoint>>() {
        Ok(given) => return Ok(given.values),
        Err(error) => error,
    };

    // The error about a value of the wrong type quotes it, and an import's output ends up in logs.
    let message = error.to_string();
    let path = error.field().unwrap_or_default();
    let is_secret = ENDPOINT
        .fields()
        .any(|field| field.kind.is_sealed() && path.split('.').next() == Some(field.key));
    Err(Failure::operation(match message.rsplit_once(", expected ") {
        Some((_, expected)) if is_secret => format!("{path}: expected {expected}"),
        _ => message,
    }))
}

/// Warns of likely mistakes of an export. They are valid, because a receiver may rely on them.
fn warn_about_texts(position: Position, values: &Values) {
    for key in ["tenant", "secret"] {
        if values.text(key).trim() != values.text(key) {
            fleet::note(&format!("warning: {position}: {key}: begins or ends with white space"));
        }
    }

    let is_bare = |secret: &str| !secret.starts_with("whsec_") && !secret.starts_with("whsk_");
    if values.get("preset").is_null() && values.get("secret").as_str().is_some_and(is_bare) {
        fleet::note(&format!(
            "warning: {position}: secret: is read as base64, since there is no preset"
        ));
    }
}

/// Warns of globs that select no events, at the first line with each list of them.
async fn warn_about_types(
    imports: &[(Position, EndpointImport)],
    endpoints: &Endpoints,
) -> Result<(), Failure> {
    let mut seen = BTreeSet::new();
    for (position, import) in imports {
        if seen.insert(import.types.to_texts())
            && let Some(warning) = endpoints.glob_warning(&import.types).await?
        {
            fleet::note(&format!("warning: {position}: {}", safe(&warning)));
        }
    }
    Ok(())
}

/// Warns of the lines that are left out, also where a script reads or drops the output.
fn warn_about_removed(imports: &[(Position, EndpointImport)]) {
    let mut left_out = imports.iter().filter(|(_, import)| is_left_out(&import.outcome));

    for (position, _) in left_out.by_ref().take(PROBLEMS_MAX) {
        fleet::note(&format!(
            "warning: {position}: is left out, because its endpoint was deleted or got another \
             URL; pass --recreate to create it again"
        ));
    }
    if let more @ 1.. = left_out.count() {
        fleet::note(&format!("warning: the same holds for {}", counted(more, "further line")));
    }
}

fn is_left_out(outcome: &ImportOutcome) -> bool {
    !outcome.is_new && outcome.id.is_none()
}

fn render(report: &Report, output: Output) -> String {
    let created = if report.dry_run { "would create" } else { "created" };
    let mut table = Table::new(output, &["LINE", "ID", "TENANT", "URL", "RESULT"]);
    for ReportedLine { line, outcome, was_removed } in &report.items {
        let result = match outcome.differences.as_slice() {
            _ if outcome.is_new => created.to_owned(),
            _ if outcome.id.is_none() && *was_removed => "was removed".to_owned(),
            [] => "exists".to_owned(),
            keys => format!("differs in {}", keys.join(", ")),
        };
        let id = outcome.id.map(|id| id.to_string()).unwrap_or_default();
        table.row([line.to_string(), id, outcome.tenant.clone(), short(&outcome.url, 60), result]);
    }

    let outcomes = || report.items.iter().map(|item| &item.outcome);
    let new = outcomes().filter(|outcome| outcome.is_new).count();
    let all = counted(report.items.len(), "endpoint");
    let mut text = format!("{}\n{created} {new} of {all}\n", table.render(""));

    let differing = outcomes().filter(|outcome| !outcome.differences.is_empty()).count();
    if differing > 0 {
        text += &format!(
            "kept {differing} with other settings than the file's; change those with `postrider \
             endpoints update` or `rotate --secret`\n"
        );
    }

    let removed = outcomes().filter(|outcome| is_left_out(outcome)).count();
    if removed > 0 {
        text += &format!(
            "left out {removed}, deleted or given another URL since; --recreate includes those\n"
        );
    }
    text
}
