//! `postrider tenants`: moves a tenant to another database of a fleet, or to another Citus node.

use std::process::ExitCode;
use std::time::Duration;

use clap::builder::NonEmptyStringValueParser;
use postrider::admin::{MoveRequest, MoveStage, TenantMove};
use postrider::fields::parse_duration;
use serde_json::json;

use super::context::Context;
use super::failure::Failure;
use super::output::safe;

const AFTER_HELP: &str = "\
The tenant's deliveries and jobs wait during the move, and then continue in order.
Connect as the schema's owner. After a failure, repeat the command.

Examples:
  postrider tenants move acme --to eu2 --run ./copy-and-switch.sh
  postrider tenants move acme --to eu2              hold its work; then copy and switch
  postrider tenants move acme --to eu2 --switched   finish that move
  postrider tenants move acme --to node-2 --fleet-query citus";

const UNFINISHED: &str = "the tenant's work is still held: repeat the command, or add --cancel";

/// Subcommands of `tenants`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Move a tenant's events, jobs, endpoints and sources; on Citus, also its shard.
    Move(Args),
}

/// Arguments of `tenants move`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(super) struct Args {
    /// The tenant.
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    tenant: String,
    /// The database that it moves to.
    #[arg(long, value_name = "NAME")]
    to: String,
    /// The database that it leaves. Defaults to the only one that knows the tenant.
    #[arg(long, value_name = "NAME")]
    from: Option<String>,
    /// A shell command that copies the application's data and switches its writes. It gets
    /// `MOVE_TENANT`, `MOVE_FROM` and `MOVE_TO`, and must be safe to repeat.
    #[arg(long, value_name = "COMMAND", group = "how")]
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    run: Option<String>,
    /// Finish the move, because the application now writes to the new database.
    #[arg(long, group = "how")]
    switched: bool,
    /// Give up an unfinished move, before the switch.
    #[arg(long, group = "how")]
    cancel: bool,
    /// On Citus: block the shard's writes while it is copied, instead of replicating them.
    #[arg(long, group = "how")]
    block_writes: bool,
    /// Move although the new database has other types, settings, watches or pauses.
    #[arg(long)]
    allow_differences: bool,
    /// How long each step waits for running jobs and open transactions.
    #[arg(long, value_name = "SPAN", default_value = "5m", value_parser = parse_duration)]
    wait: Duration,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let Command::Move(args) = command;
    let fleet = context.fleet().ok_or_else(|| {
        Failure::usage("cannot move a tenant: no fleet is configured")
            .hint("list the databases with --fleet or --fleet-query")
    })?;

    let main = context.admin().await?;
    let list = fleet.list(&context.database()?).await?;
    let tenant = args.tenant.as_str();
    let from = args.from.as_deref();
    let to = args.to.as_str();
    let progress = |line: &str| eprintln!("{}", safe(line));
    let request = MoveRequest { tenant, from, to, patience: args.wait, progress };
    let mut moving = TenantMove::open(&main, &list.databases, request).await?;
    if args.allow_differences {
        moving = moving.map(TenantMove::allowing_differences);
    }

    let (state, words) = match &moving {
        Some(moving) => advance(moving, &args).await?,
        None if args.cancel => return Err(Failure::operation("the move has already finished")),
        None => ("moved", format!("is already in {to}")),
    };

    let from = moving.as_ref().map(TenantMove::source);
    let report = json!({"tenant": tenant, "from": from, "to": to, "state": state});
    context.output.print(&report, |_| format!("`{}` {words}", safe(tenant)))?;
    Ok(ExitCode::SUCCESS)
}

/// Takes a move as far as the arguments allow. Returns its state, and a description for the user.
async fn advance(moving: &TenantMove<'_>, args: &Args) -> Result<(&'static str, String), Failure> {
    let from = moving.source();
    let to = &args.to;
    if args.cancel {
        moving.cancel().await?;
        return Ok(("cancelled", format!("stays in {from}")));
    }
    check_flags(moving, args)?;

    if moving.stage() != MoveStage::Switched {
        moving.hold().await?;
        if let Some(shard) = moving.shard() {
            eprintln!("moving shard {shard}, with all its tenants");
            let moved = moving.move_shard(args.block_writes).await;
            moved.map_err(|error| Failure::from(error).hint(UNFINISHED))?;
        } else if let Some(script) = &args.run {
            switch(script, from, args).await.map_err(|failure| failure.hint(UNFINISHED))?;
        } else if !args.switched {
            let next = "switch its writes, and repeat this command with --switched";
            return Ok(("held", format!("is held: copy its data from {from} to {to}, {next}")));
        }
    }

    moving.finish().await?;
    Ok(("moved", format!("moved from {from} to {to}")))
}

/// Rejects the flags that do not fit this move or its stage.
fn check_flags(moving: &TenantMove<'_>, args: &Args) -> Result<(), Failure> {
    if let Some(script) = &args.run {
        postrider_system::check_script(script, &["MOVE_TENANT"])
            .map_err(|problem| Failure::usage(format!("--run: {problem}")))?;
    }
    if moving.shard().is_some() && (args.switched || args.run.is_some()) {
        return Err(Failure::usage("Citus moves the data").hint("leave out --run and --switched"));
    }
    if moving.shard().is_none() && args.block_writes {
        return Err(Failure::usage("--block-writes is only for Citus"));
    }
    if args.switched && moving.stage() == MoveStage::New {
        return Err(Failure::usage("this move has not begun").hint("first leave out --switched"));
    }
    Ok(())
}

async fn switch(script: &str, from: &str, args: &Args) -> Result<(), Failure> {
    let mut shell = postrider_system::shell(script);
    shell.stdout(std::io::stderr()).kill_on_drop(true);
    shell.env("MOVE_TENANT", &args.tenant).env("MOVE_FROM", from).env("MOVE_TO", &args.to);
    match shell.status().await {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(Failure::operation(format!("the command of --run failed: {status}"))),
        Err(error) => Err(Failure::operation(format!("cannot start the shell: {error}"))),
    }
}
