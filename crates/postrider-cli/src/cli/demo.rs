//! Connects `demo` and `bench`, which live in `postrider-demo`, to the global options.

use std::process::ExitCode;

use postrider_demo::bench::{self, Program};
use postrider_demo::demo;
use postrider_http::Pages;

use super::failure::Failure;
use super::global::Global;
use super::variables;
use crate::database_url::DatabaseUrl;
use crate::telemetry::{self, Spans};

#[derive(Debug, clap::Args)]
#[group(skip)]
pub(super) struct Args {
    /// Database to use, such as postgres://user:password@localhost/shop.
    #[arg(long, value_name = "URL", env = "DATABASE_URL", hide_env_values = true)]
    database_url: Option<DatabaseUrl>,
    #[command(flatten)]
    options: demo::Args,
}

/// Checks the settings of a database that was given. The demo and the benchmarks open it in other
/// processes too, which get only its URL and the environment.
pub(super) fn check_database(global: &Global) -> Result<(), Failure> {
    let Some(url) = global.url() else { return Ok(()) };
    postrider::Database::new(url).map_err(Failure::of_setting("database_url"))?;

    if global.password_command.is_some() && variables::get("POSTRIDER_PASSWORD_COMMAND").is_none() {
        let message = "`demo` and `bench` take a password command only from the environment";
        return Err(Failure::usage(message).hint("set POSTRIDER_PASSWORD_COMMAND"));
    }
    Ok(())
}

/// Runs the demo.
pub(super) fn run(args: Args) -> ExitCode {
    demo::main(args.options, args.database_url.as_deref().filter(|url| !url.trim().is_empty()))
}

/// Runs one benchmark.
pub(super) fn bench(args: &bench::Args, global: &Global, pages: Pages) -> ExitCode {
    let program = Program {
        pages,
        export_spans: |url| Ok(Box::new(Spans::to(url)?)),
        span_filter: Spans::sent,
        flush_spans: telemetry::flush,
    };
    bench::main(args, global.url(), global.json, program)
}
