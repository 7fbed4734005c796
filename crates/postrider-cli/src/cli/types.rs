//! `postrider types`: declares event types, lists, shows and exports them.
//!
//! Declaring is idempotent. An invalid name exits with code 2, an outdated declaration with code 1.

mod export;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::builder::NonEmptyStringValueParser;
use postrider::admin::{Declaration, DeclaredType};
use postrider::{Check, EventType, Exposure, TypeSchema};

use super::context::{self, Context};
use super::failure::Failure;
use super::output::{Table, safe, time};
use super::plan;

const DECLARE_HELP: &str = "\
Declare a type before recording its events. Name it with a noun and a verb,
separated by a dot. Redeclaring a type keeps its description and exposure unless
you pass new ones. If two declarations differ, the higher version wins.

Examples:
  postrider types declare order.placed --description 'An order was placed.'
  postrider types declare order.paid order.shipped --external
  postrider types declare order.paid --internal  restrict it to handlers again
  postrider types declare order.placed --json-schema order.json --check warn
  postrider types declare --file postrider.toml  the types in a file; see: plan --help";

const LIST_HELP: &str = "\
Examples:
  postrider types list
  postrider types list --json | jq -r '.[].name'";

const SHOW_HELP: &str = "Example:\n  postrider types show order.placed --json | jq .schema";

/// Subcommands of `types`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Declare one or more event types atomically.
    Declare(DeclareArgs),
    /// List the declared types.
    #[command(after_help = LIST_HELP)]
    List,
    /// Show an event type and its JSON Schema.
    #[command(after_help = SHOW_HELP)]
    Show {
        /// The type name.
        name: String,
    },
    /// Export the event types as Markdown or AsyncAPI.
    Export(export::Args),
}

/// The types to declare.
#[derive(Debug, clap::Args)]
#[command(after_help = DECLARE_HELP)]
pub(super) struct DeclareArgs {
    /// The types, such as order.placed: segments of letters, digits, _ and -.
    #[arg(required_unless_present = "file", value_name = "NAME")]
    #[arg(value_parser = context::event_type)]
    types: Vec<EventType>,
    /// Allow these events to leave the instance, to webhooks, brokers and pull clients. By default
    /// a new type is internal and an existing type keeps its exposure.
    #[arg(long)]
    external: bool,
    /// Restrict these events to handlers and `tail`.
    #[arg(long, conflicts_with = "external")]
    internal: bool,
    /// A one-sentence description. If omitted, the existing description is kept.
    #[arg(long, value_name = "TEXT", value_parser = NonEmptyStringValueParser::new())]
    description: Option<String>,
    /// Declare the types from the [types."…"] sections of a plan file instead. The file alone
    /// describes them, so the other flags have no effect.
    #[arg(long, value_name = "FILE", conflicts_with = "types")]
    file: Option<PathBuf>,
    /// A file with the payload's JSON Schema. If omitted, the existing schema is kept.
    #[arg(long, value_name = "FILE")]
    json_schema: Option<PathBuf>,
    /// How to handle a payload that violates the schema: accept it, warn, or reject it.
    #[arg(long, requires = "json_schema", default_value = "enforce")]
    #[arg(value_parser = ["off", "warn", "enforce"])]
    #[arg(ignore_case = true)]
    check: String,
    /// The version of the declaration; increase it with each change.
    #[arg(long, value_name = "N", default_value_t = 1)]
    #[arg(value_parser = clap::value_parser!(i32).range(1..))]
    version: i32,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    match command {
        Command::Declare(args) => match &args.file {
            Some(file) => {
                warn_of_ignored_flags(&args, file);
                plan::apply_types(file, context).await
            }
            None => declare(args, context).await,
        },
        Command::List => list(context).await,
        Command::Show { name } => show(&name, context).await,
        Command::Export(args) => export::run(&args, context).await,
    }
}

/// Warns about flags that have no effect with `--file`. They are not rejected, because scripts pass
/// them, and not applied, because `--external` would then expose internal types.
fn warn_of_ignored_flags(args: &DeclareArgs, file: &Path) {
    let flags = [
        ("--external", args.external),
        ("--internal", args.internal),
        ("--description", args.description.is_some()),
        ("--json-schema", args.json_schema.is_some()),
        ("--version", args.version != 1),
    ];
    for (flag, _) in flags.into_iter().filter(|(_, is_given)| *is_given) {
        let file = file.display();
        eprintln!("warning: {flag} has no effect with --file; set it for each type in {file}");
    }
}

async fn declare(args: DeclareArgs, context: &Context) -> Result<ExitCode, Failure> {
    let DeclareArgs {
        types,
        file: _,
        external,
        internal,
        description,
        json_schema,
        check,
        version,
    } = args;
    let check: Check = check.parse().map_err(Failure::usage)?;
    let schema = json_schema.as_deref().map(read_schema).transpose()?;

    let admin = context.admin().await?;
    let known = admin.types().await?;

    let types: Vec<EventType> = types
        .into_iter()
        .map(|declared| {
            // Keep the stored description and exposure unless new ones are given, so that repeating
            // a command does not reset them.
            let kept = known.iter().find(|info| info.name == declared.name.as_str());
            let was_external = kept.is_some_and(|info| info.exposure == Exposure::External);
            let kept = kept.map(|info| info.description.clone()).unwrap_or_default();

            let declared = declared.version(version);
            let declared = match &schema {
                Some(schema) => declared.schema(schema.clone(), check),
                None => declared,
            };
            let declared = declared.description(description.clone().unwrap_or(kept));
            if external || (was_external && !internal) { declared.external() } else { declared }
        })
        .collect();

    let declared = admin.declare_types(&types).await?;
    context.output.print(&declared, |declared| declared.iter().map(render).collect())?;

    let outdated: Vec<&DeclaredType> =
        declared.iter().filter(|declared| declared.result == Declaration::Outdated).collect();
    match outdated.first() {
        None => Ok(ExitCode::SUCCESS),
        Some(first) => {
            let name = &first.info.name;
            let stored = first.info.version;
            Err(Failure::operation(format!("`{name}` is at version {stored}, not {version}"))
                .hint(format!("to change it, pass --version {stored} or higher")))
        }
    }
}

fn render(declared: &DeclaredType) -> String {
    let DeclaredType { result, info } = declared;
    let exposure = info.exposure.as_str();
    match result {
        Declaration::Declared => format!("declared {} ({exposure})\n", info.name),
        Declaration::Unchanged => format!("{} is unchanged\n", info.name),
        Declaration::Outdated => format!("{} stays at version {}\n", info.name, info.version),
    }
}

fn read_schema(path: &Path) -> Result<TypeSchema, Failure> {
    TypeSchema::new(super::files::json(path)?)
        .map_err(|invalid| Failure::usage(format!("{}: {invalid}", path.display())))
}

async fn show(name: &str, context: &Context) -> Result<ExitCode, Failure> {
    let types = context.admin().await?.types().await?;
    let info = types.into_iter().find(|info| info.name == name).ok_or_else(|| {
        Failure::operation(format!("`{name}` is not declared")).hint("see: postrider types list")
    })?;

    context.output.print(&info, |info| {
        let schema = info.schema.as_ref().map(|schema| format!("{schema:#}")).unwrap_or_default();
        context.output.fields(&[
            ("type", info.name.clone()),
            ("exposure", info.exposure.as_str().to_owned()),
            ("version", info.version.to_string()),
            ("declared", time(info.declared_at)),
            ("description", safe(&info.description)),
            (
                "check",
                info.schema.as_ref().map(|_| info.check.as_str().to_owned()).unwrap_or_default(),
            ),
            ("schema", schema),
        ])
    })?;
    Ok(ExitCode::SUCCESS)
}

async fn list(context: &Context) -> Result<ExitCode, Failure> {
    let types = context.admin().await?.types().await?;
    context.output.print(&types, |types| {
        let head = ["TYPE", "EXPOSURE", "VERSION", "DECLARED", "DESCRIPTION"];
        let mut table = Table::new(context.output, &head);
        for info in types {
            let exposure = match info.exposure {
                Exposure::Internal => "internal",
                Exposure::External => "external",
            };
            table.row([
                info.name.clone(),
                exposure.to_owned(),
                info.version.to_string(),
                time(info.declared_at),
                info.description.clone(),
            ]);
        }
        table.render("no types declared yet; see: postrider types declare --help")
    })?;
    Ok(ExitCode::SUCCESS)
}
