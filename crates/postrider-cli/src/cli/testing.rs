//! `postrider testing`: what the test helpers of other languages need from the program.

use std::process::ExitCode;
use std::time::Duration;

use postrider::fields::parse_duration;
use postrider::testing::Testing;
use postrider::{Database, Error, Uuid, migrate};
use tokio_postgres::Client;

use super::context::Context;
use super::failure::Failure;
use super::signals::Signals;

const DATABASE_HELP: &str = "\
The database is created on the server of DATABASE_URL, whose user needs the
privilege CREATEDB. It is dropped when standard input ends, so it cannot
outlive the tests that started this command.

Example:
  postrider testing database";

const ADVANCE_HELP: &str = "\
Works only in a database with the word \"test\" in its name.

Example:
  postrider testing advance 2h";

const CLEAR_HELP: &str = "\
Works only in a database with the word \"test\" in its name. Other declarations
stay.

Example:
  postrider testing clear";

/// Subcommands of `testing`.
#[derive(Debug, clap::Subcommand)]
pub(super) enum Command {
    /// Create a migrated database, print its URL, and drop it at the end.
    #[command(after_help = DATABASE_HELP)]
    Database,
    /// Let time pass for delays, backoffs, rates, unique keys and periodic jobs.
    #[command(after_help = ADVANCE_HELP)]
    Advance {
        /// How much time passes, such as 90s, 2h or 7d.
        #[arg(value_parser = parse_duration)]
        span: Duration,
    },
    /// Delete all events, jobs and periodic jobs.
    #[command(after_help = CLEAR_HELP)]
    Clear,
}

pub(super) async fn run(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    let testing = Testing::new(&context.database()?, &context.schema);
    match command {
        Command::Database => lend_database(context).await?,
        Command::Advance { span } => testing.advance_time(span).await?,
        Command::Clear => testing.clear().await?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn lend_database(context: &Context) -> Result<(), Failure> {
    let mut signals = Signals::new();
    let server = context.database()?;
    let name = format!("postrider_test_{}", Uuid::new_v4().simple());
    let execute =
        async |sql: String| Ok::<_, Error>(server.connect().await?.batch_execute(&sql).await?);
    execute(format!("create database {name}")).await?;

    let lent = async {
        let url = context.url().with_database(&name);
        let database = context.database_at(&url)?;
        migrate::apply(&mut connect_to(&database, &name).await?, &context.schema).await?;
        context.output.print(&serde_json::json!({ "url": *url }), |_| url.to_string())?;
        let _ = tokio::io::copy(&mut tokio::io::stdin(), &mut tokio::io::sink()).await;
        Ok(())
    };

    let ended = tokio::select! {
        ended = Box::pin(lent) => ended,
        () = signals.next() => Ok(()),
    };

    execute(format!("drop database {name} with (force)")).await?;
    ended
}

/// Connects, and makes sure that a parameter or a proxy has not led to the user's own database.
async fn connect_to(database: &Database, name: &str) -> Result<Client, Failure> {
    let client = database.connect().await?;
    // tidy: sql — needs no schema.
    let rows = client.query_typed("select current_database()", &[]).await.map_err(Error::from)?;
    if rows.iter().any(|row| row.get::<_, &str>(0) == name) {
        return Ok(client);
    }

    Err(Failure::usage("the URL does not lead to the new test database")
        .hint("connect directly, and name the database only in the URL's path"))
}
