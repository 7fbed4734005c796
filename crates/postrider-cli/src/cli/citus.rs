//! `postrider citus`: installs Postrider on a Citus cluster.

use std::process::ExitCode;

use postrider::admin;
use serde_json::json;

use super::context::Context;
use super::failure::Failure;
use super::output::{counted, safe};

const AFTER_HELP: &str = "\
Connect to the coordinator, with a login that the workers accept too. Repeat the
command after adding a node, before the node gets shards.

Examples:
  postrider citus install
  postrider citus install --table orders";

/// Subcommands of `citus`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Install on every node, and route events and jobs to their tenant's node.
    #[command(after_help = AFTER_HELP)]
    Install {
        /// A table that is distributed by tenant. Needed if not all tables are colocated.
        #[arg(long)]
        table: Option<String>,
    },
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let Command::Install { table } = command;
    let database = context.database()?;
    let schema = &context.schema;
    let progress = |line: &str| eprintln!("{}", safe(line));
    let nodes = admin::install_on_citus(&database, schema, table.as_deref(), progress).await?;

    context.output.print(&json!({"nodes": nodes}), |_| {
        let nodes = counted(nodes.len(), "node");
        format!("events are routed to {nodes}; serve them: postrider serve --fleet-query citus")
    })?;
    Ok(ExitCode::SUCCESS)
}
