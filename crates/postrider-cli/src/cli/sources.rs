//! `postrider sources`: the senders of incoming webhooks.
//!
//! An invalid value or a missing master key exits with code 2, an unknown source with code 1.

use std::process::ExitCode;

use postrider::admin::{SourceUpdate, WebhookSource};
use postrider::fields::Values;
use postrider::webhook::{Client, Guard, Webhooks};
use serde_json::json;

use super::config::Config;
use super::context::Context;
use super::failure::Failure;
use super::fields::Flags;
use super::fleet::note;
use super::output::{Output, Table, time, time_or_none};
use super::variables;
use super::webhooks::keys_from_config;

const CREATE_HELP: &str = "\
`postrider serve` receives the requests at /incoming/NAME. Each one that is
signed with the secret becomes an internal event of the type incoming.NAME.TYPE,
once. The secret is encrypted with POSTRIDER_MASTER_KEY.

Examples:
  postrider sources create stripe --preset stripe --secret \"$STRIPE_SECRET\"
  postrider sources create crm --preset hmac --secret \"$CRM_SECRET\" \\
    --signature-header x-signature --id-from '$.id' --type-from '$.event'";
const UPDATE_HELP: &str = "\
Examples:
  postrider sources update stripe --secret \"$NEW_SECRET\"
  postrider sources update stripe --overlap 0s    accept no previous secret";

#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Create a source, and print the path that its sender must post to.
    #[command(after_help = CREATE_HELP)]
    Create(Flags<WebhookSource>),
    /// List the sources, by name.
    #[command(after_help = "Example:\n  postrider sources list")]
    List,
    /// Show a source, and why it has refused requests.
    #[command(after_help = "Example:\n  postrider sources show stripe")]
    Show {
        /// The name of the source.
        name: String,
    },
    /// Update a source or rotate its secret; omitted settings are unchanged.
    #[command(after_help = UPDATE_HELP)]
    Update {
        /// The name of the source.
        name: String,
        #[command(flatten)]
        flags: Flags<SourceUpdate>,
    },
    /// Delete a source; its events are kept.
    #[command(after_help = "Example:\n  postrider sources delete stripe")]
    Delete {
        /// The name of the source.
        name: String,
    },
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let webhooks = Webhooks::new(keys_from_config(&context.config)?, Client::new(Guard::default()));
    let sources = context.admin().await?.sources(&webhooks);
    let output = context.output;
    let show = |source: WebhookSource| output.print(&source, |source| render(source, output));

    match command {
        Command::Create(flags) => {
            let values = flags.values()?;
            show(sources.create(&values, None).await?)?;
            note_risks(&values, &redacted_fields(&context.config));
        }
        Command::List => output.print(&sources.list().await?, |all| table(all, output))?,
        Command::Show { name } => show(sources.get(&name).await?)?,
        Command::Update { name, flags } => {
            let given = flags.values()?;
            let source = sources.update(&name, &given).await?;
            let is_without_overlap = source.values().get("overlap_ms") == 0;
            show(source)?;
            if is_without_overlap {
                note_missing_overlap(&name, &given);
            }
        }
        Command::Delete { name } => {
            sources.delete(&name).await?;
            let result = json!({ "name": name, "result": "deleted" });
            output.print(&result, |_| format!("deleted source {name}"))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Returns what a server with this environment and configuration redacts.
pub(super) fn redacted_fields(config: &Config) -> String {
    let configured = || config.value_or_discovered("redact").map(str::to_owned);
    variables::get("POSTRIDER_REDACT").or_else(configured).unwrap_or_default()
}

/// Says what the preset of a new source would lose or reveal. `redacted` has
/// [the fields](redacted_fields) that are hidden.
pub(super) fn note_risks(source: &Values, redacted: &str) {
    let name = source.text("name");
    let is_redacted =
        |field: &str| redacted.split(',').any(|rule| rule.trim().trim_start_matches("$.") == field);

    match source.text("preset") {
        "hmac" if source.text("id_from").is_empty() => note(&format!(
            "note: `{name}` takes requests with the same body for one event. If its sender can \
             repeat a body, say where the id is with `id_from` (--id-from), or else set that \
             to `hash`"
        )),
        "slack" if !(is_redacted("token") && is_redacted("response_url")) => note(&format!(
            "note: the events of `{name}` contain secrets; to hide them from viewers and \
             operators, set POSTRIDER_REDACT=token,response_url for the server"
        )),
        _ => {}
    }
}

/// Says what the stored overlap of 0s does to this update's rotation, or to later ones.
fn note_missing_overlap(name: &str, given: &Values) {
    let undo = format!("postrider sources update {name} --reset overlap");
    if given.has("overlap_ms") {
        note(&format!("note: the overlap of 0s also holds for later rotations; to end it: {undo}"));
    } else if given.has("secret") {
        note(&format!(
            "warning: the previous secret is refused at once, because the overlap is 0s; \
             before the next rotation, run: {undo}"
        ));
    }
}

fn table(all: &[WebhookSource], output: Output) -> String {
    let mut table = Table::new(output, &["NAME", "STATE", "PRESET", "PATH", "LAST EVENT", "ERROR"]);
    for source in all {
        table.row([
            source.name.clone(),
            source.state().to_owned(),
            source.values().text("preset").to_owned(),
            source.path.clone(),
            time_or_none(source.last_event_at()),
            source.refusal.clone().unwrap_or_default(),
        ]);
    }
    table.fit_terminal().render("no sources yet; see: postrider sources create --help")
}

fn render(source: &WebhookSource, output: Output) -> String {
    let above = [
        ("source", source.name.clone()),
        ("state", output.word(source.state())),
        ("path", source.path.clone()),
        ("event types", source.glob()),
    ];
    let below = [
        ("old secret until", time_or_none(source.old_secret_expires_at)),
        ("created", time(source.created_at)),
    ];

    let mut table = Table::new(output, &["OUTCOME", "REQUESTS", "LATEST", "REASON"]);
    for one in &source.outcomes {
        let reason = one.reason.clone().unwrap_or_default();
        table.row([one.outcome.clone(), one.requests.to_string(), time(one.last_at), reason]);
    }

    let none =
        format!("no requests within a week; the sender needs https://YOUR-HOST{}", source.path);
    let settings = super::fields::render(output, &above, &source.values(), &below);
    format!("{settings}\n{}", table.render(&none))
}
