//! `postrider backpressure`: lists, sets and removes backlog limits.
//!
//! A limit out of range exits with code 2; an undeclared type or an unknown limit with code 1.

use std::process::ExitCode;

use postrider::admin::{BacklogLimit, BacklogScope};
use serde_json::json;

use super::context::Context;
use super::failure::Failure;
use super::output::{Output, Table, safe, time};

const LIST_HELP: &str = "Example:\n  postrider backpressure list";

const SET_HELP: &str = "\
The backlog is the number of events that await fan-out or have an unfinished
delivery. At the limit, `record` fails with SQLSTATE PR010, and so does the
application's transaction. It works again at nine tenths of the limit. Engines
measure every few seconds, so a burst can exceed the limit.

Handlers are refused too. If they record further events for a tenant, limit the
type that starts that chain instead of the tenant, or its backlog cannot shrink.

Examples:
  postrider backpressure set --tenant acme --backlog-max 50000
  postrider backpressure set --type page.viewed --backlog-max 200000";

const REMOVE_HELP: &str = "Example:\n  postrider backpressure remove --tenant acme";

/// Subcommands of `backpressure`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// List the limits with their backlogs.
    #[command(after_help = LIST_HELP)]
    List,
    /// Limit the backlog of a tenant or type.
    #[command(after_help = SET_HELP)]
    Set {
        #[command(flatten)]
        target: Target,
        /// The limit, 1 to 1000000 events.
        #[arg(long, value_name = "N")]
        #[arg(value_parser = clap::value_parser!(i32).range(1..=1_000_000))]
        backlog_max: i32,
    },
    /// Remove a limit.
    #[command(after_help = REMOVE_HELP)]
    Remove(Target),
}

/// The tenant or type of a limit.
#[derive(Debug, clap::Args)]
#[group(required = true, multiple = false)]
pub(super) struct Target {
    /// The tenant.
    #[arg(long)]
    tenant: Option<String>,
    /// The event type.
    #[arg(long = "type", value_name = "TYPE")]
    event_type: Option<String>,
}

impl Target {
    fn into_parts(self) -> (BacklogScope, String) {
        match self.tenant {
            Some(tenant) => (BacklogScope::Tenant, tenant),
            None => (BacklogScope::Type, self.event_type.unwrap_or_default()),
        }
    }
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    let output = context.output;
    match command {
        Command::List => {
            let limits = admin.backlog_limits().await?;
            output.print(&limits, |limits| table(output, limits))?;
        }
        Command::Set { target, backlog_max } => {
            let (scope, name) = target.into_parts();
            let limit = admin.limit_backlog(scope, &name, backlog_max).await?;
            output.print(&limit, |limit| table(output, std::slice::from_ref(limit)))?;
        }
        Command::Remove(target) => {
            let (scope, name) = target.into_parts();
            admin.remove_backlog_limit(scope, &name).await?;
            output.print(&json!({"scope": scope, "name": name, "result": "removed"}), |_| {
                format!("removed the limit of the {} {}", scope.as_str(), safe(&name))
            })?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn table(output: Output, limits: &[BacklogLimit]) -> String {
    let mut table = Table::new(output, &["SCOPE", "NAME", "STATE", "BACKLOG", "LIMIT", "MEASURED"]);

    for limit in limits {
        table.row([
            limit.scope.as_str().to_owned(),
            limit.name.clone(),
            limit.state.as_str().to_owned(),
            limit.backlog.to_string(),
            limit.backlog_max.to_string(),
            time(limit.measured_at),
        ]);
    }
    table.render("no backlog is limited; see: postrider backpressure set --help")
}
