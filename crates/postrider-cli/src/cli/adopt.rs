//! `postrider adopt`: forwards an existing outbox table without a change to its writers.
//!
//! A command that records rows exits with code 1 if any remain set aside.

mod losses;
mod outbox;

use std::process::ExitCode;

use postrider::admin::{Admin, Adoption, AdoptionOutcome, AdoptionState, AdoptionStep};
use serde_json::json;

use super::context::Context;
use super::failure::Failure;
use super::output::{Table, counted, time};

const LIST_HELP: &str = "\
STATE is one of: taking_over (new rows wait behind the unsent ones); forwarding
(the old relay gets each row too); finished (new rows are deleted at commit);
broken (the trigger is missing or disabled); gone (the table was dropped).

Example:
  postrider adopt list";

const FINISH_HELP: &str = "\
Each new row is deleted as its transaction commits, so a polling relay finds
nothing more and the table stops growing. Debezium reads the WAL and still sees
the inserts: delete its connector and replication slot yourself.

Example:
  postrider adopt finish outbox";

const UNDO_HELP: &str = "\
Events that were already recorded are still delivered. Rows that were deleted
after `adopt finish` are not restored.

Example:
  postrider adopt undo outbox";

/// Subcommands of `adopt`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Show or run the SQL that turns an outbox table's unsent and new rows into events.
    Outbox(Box<outbox::Args>),
    /// List adopted tables.
    #[command(after_help = LIST_HELP)]
    List,
    /// List the first 200 rows that could not be recorded and were set aside.
    #[command(after_help = "Example:\n  postrider adopt rows outbox --json | jq '.[].columns'")]
    Rows {
        /// The adopted table.
        table: String,
    },
    /// Complete an interrupted takeover, and retry the rows that were set aside.
    #[command(after_help = "Example:\n  postrider adopt resume outbox")]
    Resume {
        /// The adopted table.
        table: String,
    },
    /// Give up rows that were set aside, and retry the others.
    #[command(after_help = "Example:\n  postrider adopt discard outbox 17 18")]
    Discard {
        /// The adopted table.
        table: String,
        /// The numbers that `adopt rows` shows.
        #[arg(required = true, value_name = "ROW")]
        rows: Vec<i64>,
    },
    /// Leave no new rows for the old relay, once Postrider delivers the table's events.
    #[command(after_help = FINISH_HELP)]
    Finish {
        /// The adopted table.
        table: String,
        /// Give up a column, constraint or policy whose meaning would be lost; repeat for more.
        #[arg(long, value_name = "NAME")]
        accept: Vec<String>,
        /// Finish even if `doctor` says that the old relay is still needed, and accept every loss.
        #[arg(long)]
        force: bool,
    },
    /// Stop forwarding a table, and remove its triggers.
    #[command(after_help = UNDO_HELP)]
    Undo {
        /// The adopted table, even if it has been dropped.
        table: String,
        /// Discard the rows that are waiting or set aside.
        #[arg(long)]
        force: bool,
    },
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let admin = context.admin().await?;
    match command {
        Command::Outbox(args) => outbox::run(*args, &admin, context).await,
        Command::List => list(&admin, context).await,
        Command::Rows { table } => rows(&table, &admin, context).await,
        Command::Resume { table } => report(&admin.resume_adoption(&table).await?, context),
        Command::Discard { table, rows } => {
            require_done(admin.discard_set_aside_rows(&table, &rows).await?, &table)?;
            report(&admin.resume_adoption(&table).await?, context)
        }
        Command::Finish { table, accept, force } => {
            finish(&table, &accept, force, &admin, context).await
        }
        Command::Undo { table, force } => {
            require_done(admin.undo_adoption(&table, force).await?, &table)?;
            done(context, &table, "undone", "is no longer forwarded")
        }
    }
}

async fn finish(
    table: &str,
    accepted: &[String],
    force: bool,
    admin: &Admin,
    context: &Context,
) -> Result<ExitCode, Failure> {
    let adoption = admin.adoption(table).await?;
    let is_checked = !force && adoption.state == AdoptionState::Forwarding;
    if is_checked && let Some(obstacle) = adoption.obstacle() {
        return Err(Failure::operation(format!("the old relay is still needed: {obstacle}"))
            .hint("see `postrider doctor`, or pass --force"));
    }

    losses::check(
        &admin.adoption_parts(table).await?,
        AdoptionStep::Finish,
        accepted,
        !is_checked,
    )?;

    require_done(admin.finish_adoption(table).await?, table)?;
    let text = match adoption.layout.as_str() {
        "masstransit" => {
            "keeps no new events; leave MassTransit running for responses and commands"
        }
        _ => "keeps no new rows; shut down the old relay",
    };
    let code = done(context, table, "finished", text)?;

    // Debezium's router never sent an updated row.
    if adoption.layout != "debezium" {
        eprintln!(
            "note: only inserts become events, so marking a row as unsent no longer sends it; \
             insert another, or see: postrider replay --help"
        );
    }
    Ok(code)
}

fn require_done(outcome: AdoptionOutcome, table: &str) -> Result<(), Failure> {
    let (problem, hint) = match outcome {
        AdoptionOutcome::Done => return Ok(()),
        AdoptionOutcome::HasRows => (
            "has rows that are not recorded yet",
            format!("run `postrider adopt resume '{table}'`, or discard them with --force"),
        ),
        AdoptionOutcome::NoRow => (
            "has no such row set aside, so none was discarded",
            format!("see: postrider adopt rows '{table}'"),
        ),
        _ => ("is not being forwarded", "see: postrider doctor".to_owned()),
    };
    Err(Failure::operation(format!("`{table}` {problem}")).hint(hint))
}

fn done(context: &Context, table: &str, result: &str, text: &str) -> Result<ExitCode, Failure> {
    let value = json!({"table": table, "result": result});
    context.output.print(&value, |_| format!("{table} {text}"))?;
    Ok(ExitCode::SUCCESS)
}

/// Prints the result of a takeover.
fn report(adoption: &Adoption, context: &Context) -> Result<ExitCode, Failure> {
    let table = &adoption.table;
    if matches!(adoption.state, AdoptionState::Broken | AdoptionState::Gone) {
        require_done(AdoptionOutcome::NotForwarding, table)?;
    }

    context.output.print(adoption, |_| {
        format!("{table} is forwarded; {} taken over", counted(adoption.taken_over, "unsent row"))
    })?;

    match adoption.set_aside {
        0 => Ok(ExitCode::SUCCESS),
        rows => Err(Failure::operation(format!("{} could not be recorded", counted(rows, "row")))
            .hint(format!("see: postrider adopt rows '{table}'"))),
    }
}

async fn list(admin: &Admin, context: &Context) -> Result<ExitCode, Failure> {
    let adoptions = admin.adoptions().await?;
    context.output.print(&adoptions, |adoptions| {
        let head = ["TABLE", "LAYOUT", "STATE", "TAKEN OVER", "WAITING", "SET ASIDE", "SINCE"];
        let mut table = Table::new(context.output, &head);
        for adoption in adoptions {
            table.row([
                adoption.table.clone(),
                adoption.layout.clone(),
                adoption.state.as_str().to_owned(),
                adoption.taken_over.to_string(),
                adoption.waiting.to_string(),
                adoption.set_aside.to_string(),
                time(adoption.adopted_at),
            ]);
        }
        table.render("no adopted tables yet; see: postrider adopt outbox --help")
    })?;
    Ok(ExitCode::SUCCESS)
}

async fn rows(name: &str, admin: &Admin, context: &Context) -> Result<ExitCode, Failure> {
    let rows = admin.set_aside_rows(name).await?;
    context.output.print(&rows, |rows| {
        let mut table = Table::new(context.output, &["ROW", "TYPE", "SUBJECT", "PROBLEM"]);
        for row in rows {
            table.row([
                row.id.to_string(),
                row.event_type.clone().unwrap_or_default(),
                row.subject.clone().unwrap_or_default(),
                row.problem.clone(),
            ]);
        }
        table.render("no rows are set aside")
    })?;
    Ok(ExitCode::SUCCESS)
}
