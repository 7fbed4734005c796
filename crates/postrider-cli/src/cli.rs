//! The command line: one enum variant per command, one file per command group.
//!
//! clap rejects invalid arguments with exit code 2. [`main`] prints other failures as `error: …`
//! and `hint: …`. Only results go to standard output; everything else goes to standard error.

mod adopt;
mod alerts;
mod backpressure;
mod check;
mod citus;
mod cloud_password;
mod completions;
mod config;
mod context;
mod deliveries;
mod demo;
mod discovery;
mod doctor;
mod endpoints;
mod erase;
mod events;
mod failure;
mod fields;
mod files;
mod fleet;
mod global;
mod groups;
mod held_keys;
mod help;
mod jobs;
mod lanes;
mod listen;
mod logs;
#[cfg(feature = "mcp")]
mod mcp;
mod migrate;
mod ndjson;
mod oidc;
mod once;
mod output;
mod periodic;
mod pipe;
mod plan;
mod queues;
mod record;
#[cfg(test)]
mod reference;
mod replay;
mod replays;
mod retention;
mod roles;
mod schedules;
mod serve;
mod signals;
mod sources;
mod subscriptions;
mod tail;
mod tenants;
mod testing;
mod timeline;
mod timers;
mod tokens;
#[cfg(all(feature = "torture", unix))]
mod torture_worker;
mod types;
mod up;
mod usage;
mod variables;
mod verify;
mod watch;
mod web;
mod webhooks;

use std::process::ExitCode;

use clap::parser::ValueSource;
use clap::{CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use config::Config;
use context::Context;
use failure::Failure;
use fleet::Scope;
use global::Global;
use postrider_http::Pages;

use crate::telemetry;

const AFTER_HELP: &str = "\
Start here:
  postrider demo      see it in action, no setup required
  postrider up        a development server with its own PostgreSQL
  postrider types declare order.placed
  postrider subscriptions create mail --type 'order.*'
  postrider record order.placed order:42 --data '{\"amount\": 12}'
  postrider tail --subscription mail

Commands find an `up` that runs in the same directory. For your own database:
  export DATABASE_URL=postgres://user:password@host/database
  postrider migrate   install the schema

Exit codes: 0 success, 1 a negative result or a failed operation (including an
invalid NDJSON line), 2 invalid usage, configuration or command-line input, 3
database unreachable, 4 event refused by a backlog limit.";

/// Transactional outbox, event bus and delivery engine on PostgreSQL.
#[derive(Debug, Parser)]
#[command(name = "postrider", version, after_help = AFTER_HELP)]
#[command(max_term_width = help::WIDTH_MAX)]
struct Cli {
    #[command(flatten)]
    global: Global,
    #[command(subcommand)]
    command: Command,
}

// A new command also needs a heading in `help.rs`.
#[derive(Debug, Subcommand)]
enum Command {
    /// Run a demo shop that records events, kills a worker and loses nothing.
    Demo(demo::Args),
    /// Run a development server on a private PostgreSQL; data persists between runs.
    Up(up::Args),
    /// Run the relay, maintenance, the panel and the HTTP API until stopped.
    Serve(serve::Args),
    /// Bring the schema up to date, or print it as SQL.
    Migrate(migrate::Args),
    /// Declare, list and export event types.
    #[command(subcommand)]
    Types(types::Command),
    /// Create, list, pause, resume, rename and delete subscriptions.
    #[command(subcommand)]
    Subscriptions(subscriptions::Command),
    /// Record one event, or many from NDJSON.
    Record(record::Args),
    /// Print a subscription's events, or run a command for each event or job.
    Tail(tail::Args),
    /// Run the engine for a worker in another language, over standard input and output.
    Pipe(pipe::Args),
    /// List and inspect events; requeue or skip events whose fan-out failed.
    #[command(subcommand)]
    Events(events::Command),
    /// Show all that happened about a subject, in order of time.
    Timeline(timeline::Args),
    /// Send past events to a subscription.
    Replay(replay::Args),
    /// List, follow, pause, resume and cancel replays.
    #[command(subcommand)]
    Replays(replays::Command),
    /// List, inspect, enqueue, retry and cancel jobs; declare job kinds.
    #[command(subcommand)]
    Jobs(jobs::Command),
    /// List, inspect and close groups of jobs.
    #[command(subcommand)]
    Groups(groups::Command),
    /// List keys whose jobs are on hold; pause, release and limit individual keys.
    #[command(subcommand)]
    Keys(held_keys::Command),
    /// Limit, pause and resume queues across all processes; wait until work is done.
    #[command(subcommand)]
    Queues(queues::Command),
    /// Refuse new events while a tenant or type has too many undelivered ones.
    #[command(subcommand)]
    Backpressure(backpressure::Command),
    /// Declare, list, pause, resume, run and delete periodic jobs.
    #[command(subcommand)]
    Periodic(periodic::Command),
    /// List and delete the schedules that applications have set.
    #[command(subcommand)]
    Schedules(schedules::Command),
    /// Set, list and delete timers: jobs that follow a column of a table.
    #[command(subcommand)]
    Timers(timers::Command),
    /// Set how long events are kept, by type, and estimate their storage.
    #[command(subcommand)]
    Retention(retention::Command),
    /// List alerts and set their thresholds.
    #[command(subcommand)]
    Alerts(alerts::Command),
    /// Create, list and revoke tokens for the HTTP API and the panel.
    #[command(subcommand)]
    Tokens(tokens::Command),
    /// Serve an AI assistant over MCP, on standard input and output.
    #[cfg(feature = "mcp")]
    Mcp(Box<mcp::Args>),
    /// Create, list, update, test and delete webhook endpoints.
    Endpoints(Box<endpoints::Args>),
    /// Inspect webhook requests and responses, and redeliver webhooks.
    Deliveries(Box<deliveries::Args>),
    /// Record the webhooks of Stripe, GitHub and other senders as events.
    #[command(subcommand)]
    Sources(sources::Command),
    /// Receive webhooks on this machine, verify and print them.
    Listen(listen::Args),
    /// Record an event for every change to a table, using triggers; list watched tables.
    Watch(watch::WatchArgs),
    /// Stop watching a table.
    Unwatch(watch::UnwatchArgs),
    /// Recreate a watched table's triggers, optionally around a schema change that they block.
    Rewatch(watch::RewatchArgs),
    /// Turn the rows of an existing outbox table into events, without changing its writers.
    #[command(subcommand)]
    Adopt(adopt::Command),
    /// Show what `apply` would change to make the database match a file.
    Plan(plan::PlanArgs),
    /// Create and update types, subscriptions, endpoints and more to match a file.
    Apply(plan::ApplyArgs),
    /// Erase the payloads of a subject or tenant, or delete their events and jobs.
    Erase(erase::Args),
    /// Check the database and the installation for problems.
    Doctor(doctor::Args),
    /// Check that no event or job is lost, duplicated, out of order or stuck.
    Check(check::Args),
    /// Print or run the SQL that grants a database role the minimum privileges it needs.
    Roles(roles::Args),
    /// Show the state of many databases that are served as one.
    #[command(subcommand)]
    Fleet(fleet::Command),
    /// Install Postrider on a Citus cluster.
    #[command(subcommand)]
    Citus(citus::Command),
    /// Move a tenant to another database of a fleet.
    #[command(subcommand)]
    Tenants(tenants::Command),
    /// Prepare a database for an application's tests, and let time pass in it.
    #[command(subcommand)]
    Testing(testing::Command),
    /// Verify a webhook signature, and explain any failure.
    Verify(verify::Args),
    /// Print a short-lived database password for Amazon RDS, Cloud SQL or Azure.
    CloudPassword(cloud_password::Args),
    /// Print shell completions.
    Completions(completions::Args),
    /// Benchmark against hand-written SQL on the same server and report ratios. Uses a private
    /// server unless a database is given.
    Bench(postrider_demo::bench::Args),
    /// Look for bugs with random load and faults, on private servers.
    #[cfg(all(feature = "torture", unix))]
    Torture(postrider_torture::Args),
    /// Run the handlers of a torture run.
    #[cfg(all(feature = "torture", unix))]
    #[command(hide = true)]
    TortureWorker(torture_worker::Args),
}

/// Runs the command line and returns the exit code. `serve`, `up` and `bench` serve `pages`.
pub fn main(pages: Pages) -> ExitCode {
    anstyle_query::windows::enable_ansi_colors();
    postrider_system::run_main(|| parse_and_run(pages))
}

fn parse_and_run(pages: Pages) -> ExitCode {
    if std::env::args_os().len() == 1 {
        // Without arguments, show the help.
        eprint!("{}", help::command().render_help());
        return ExitCode::from(failure::USAGE);
    }

    // Registers the names of the sinks, so that arguments and files can use them.
    drop((postrider_sinks::all(), postrider_sinks::omitted()));
    let (config, matches) = match configure() {
        Ok(configured) => configured,
        Err(failure) => return failure.report(),
    };
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());

    if matches!(cli.command, Command::Demo(_) | Command::Bench(_))
        && let Err(failure) = demo::check_database(&cli.global)
    {
        return config.with_origin(failure).report();
    }

    let scope = Scope::of(&matches);
    if let Err(failure) = scope.check() {
        return failure.report();
    }

    let has_database_flag = matches.value_source("database_url") == Some(ValueSource::CommandLine);
    // These commands create their own runtime or need none.
    let command = match cli.command {
        Command::Demo(args) => return demo::run(args),
        Command::Completions(args) => return completions::run(&args),
        Command::Bench(args) => return demo::bench(&args, &cli.global, pages),
        #[cfg(all(feature = "torture", unix))]
        Command::Torture(args) => return torture(&args, &cli.global, has_database_flag),
        Command::Up(_) if has_database_flag => return up::database_url_rejected().report(),
        command => command,
    };

    if let Err(failure) = start_logs(&command, &cli.global, &matches, &config) {
        return config.with_origin(failure).report();
    }

    run(command, &scope, &Context::new(cli.global, config, pages))
}

/// Starts logging, and the export of spans if `command` delivers jobs. Then logs the warnings about
/// the settings.
fn start_logs(
    command: &Command,
    global: &Global,
    matches: &clap::ArgMatches,
    config: &Config,
) -> Result<(), Failure> {
    let delivers =
        matches!(command, Command::Serve(_) | Command::Up(_) | Command::Tail(_) | Command::Pipe(_));
    let is_flag = matches.value_source("otlp_endpoint") == Some(ValueSource::CommandLine);
    let otel = telemetry::Variables::from_environment();
    let collector = otel.traces_url(global.otlp_endpoint.as_deref(), is_flag);
    logs::start(global, collector.as_deref().filter(|_| delivers))?;

    config.warn_of_empty_variables();
    if delivers && let Some(warning) = otel.endpoint_warning() {
        tracing::warn!(target: "postrider::telemetry", "{warning}");
    }
    Ok(())
}

#[cfg(all(feature = "torture", unix))]
fn torture(args: &postrider_torture::Args, global: &Global, has_database_flag: bool) -> ExitCode {
    if has_database_flag {
        return Failure::usage("`torture` runs only on servers that it starts itself")
            .hint("omit --database-url; to examine your own database, run: postrider check")
            .report();
    }

    match std::env::current_exe() {
        Ok(program) => postrider_torture::main(args, program, global.json),
        Err(error) => Failure::usage(format!("cannot find this program's file: {error}")).report(),
    }
}

/// Reads the settings from flags, variables, the file and the development server.
fn configure() -> Result<(Config, clap::ArgMatches), Failure> {
    let mut config = Config::find(&Cli::command())?;
    let mut matches = parse(&config)?;
    config.development = discovery::Discovery::of(&matches);
    if config.development.url().is_some() {
        matches = parse(&config)?;
    }
    Ok((config, matches))
}

/// Parses the command line. Exits after printing the help or a usage error of clap.
fn parse(config: &Config) -> Result<clap::ArgMatches, Failure> {
    config.apply(Cli::command()).try_get_matches().map_err(|error| {
        if error.kind() == clap::error::ErrorKind::DisplayHelp {
            // The plain command's help names every variable and shows no secret as a default.
            help::command().try_get_matches().err().unwrap_or(error).exit();
        }

        let error = usage::as_in_help(error);
        let failure = context::misplaced_url(&error, config).or_else(|| config.explain(&error));
        failure.unwrap_or_else(|| error.exit())
    })
}

/// Runs a command on a new runtime and reports its failure.
fn run(command: Command, scope: &Scope, context: &Context) -> ExitCode {
    // One thread keeps the lines of `tail` and `pipe` in the order in which jobs were claimed.
    let mut builder = match command {
        Command::Tail(_) | Command::Pipe(pipe::Args { sinks: false, .. }) => {
            tokio::runtime::Builder::new_current_thread()
        }
        _ => tokio::runtime::Builder::new_multi_thread(),
    };

    let mut has_own_database = matches!(command, Command::Up(_));
    let outcome = builder
        .enable_all()
        .build()
        .map_err(|error| Failure::operation(format!("cannot start the runtime: {error}")))
        .and_then(|runtime| {
            let outcome = runtime.block_on(async {
                let context = scope.select(context).await?;
                has_own_database |= context.listed().is_some();
                Box::pin(dispatch(command, &context)).await
            });
            // A read from standard input can block forever and must not keep the process alive.
            runtime.shutdown_background();
            outcome
        });

    telemetry::flush();
    match outcome {
        Ok(code) => code,
        Err(failure) if has_own_database && failure.setting() == Some("database_url") => {
            failure.report()
        }
        Err(failure) => context.config.with_origin(failure).in_schema(&context.schema).report(),
    }
}

/// Parses the arguments of the running `serve` command again, with a reloaded configuration file.
fn reparse_serve_args(config: &Config) -> Result<(Global, serve::Args), Failure> {
    let matches = config.apply(Cli::command()).try_get_matches_from(std::env::args_os());
    let cli = matches.and_then(|matches| Cli::from_arg_matches(&matches));
    let cli = cli.map_err(|error| config.usage_failure(&error))?;

    match cli.command {
        Command::Serve(args) => Ok((cli.global, args)),
        _ => Err(Failure::usage("only `serve` can reload its settings")),
    }
}

async fn dispatch(command: Command, context: &Context) -> Result<ExitCode, Failure> {
    match command {
        Command::Demo(_) | Command::Bench(_) => Ok(ExitCode::SUCCESS),
        #[cfg(all(feature = "torture", unix))]
        Command::Torture(_) => Ok(ExitCode::SUCCESS),
        Command::Completions(_) => Ok(ExitCode::SUCCESS),
        Command::Up(args) => Box::pin(up::run(args, context)).await,
        Command::Serve(args) => Box::pin(serve::run(args, context)).await,
        Command::Migrate(args) => migrate::run(args, context).await,
        Command::Types(command) => types::run(command, context).await,
        Command::Subscriptions(command) => subscriptions::run(command, context).await,
        Command::Sources(command) => sources::run(command, context).await,
        Command::Record(args) => record::run(args, context).await,
        Command::Tail(args) => Box::pin(tail::run(args, context)).await,
        Command::Pipe(args) => Box::pin(pipe::run(args, context)).await,
        #[cfg(all(feature = "torture", unix))]
        Command::TortureWorker(args) => Box::pin(torture_worker::run(args, context)).await,
        Command::Events(command) => events::run(command, context).await,
        Command::Timeline(args) => Box::pin(timeline::run(args, context)).await,
        Command::Replay(args) => Box::pin(replay::run(args, context)).await,
        Command::Replays(command) => Box::pin(replays::run(command, context)).await,
        Command::Jobs(command) => jobs::run(command, context).await,
        Command::Groups(command) => Box::pin(groups::run(command, context)).await,
        Command::Keys(command) => held_keys::run(command, context).await,
        Command::Queues(command) => queues::run(command, context).await,
        Command::Backpressure(command) => backpressure::run(command, context).await,
        Command::Periodic(command) => periodic::run(command, context).await,
        Command::Schedules(command) => schedules::run(command, context).await,
        Command::Timers(command) => timers::run(command, context).await,
        Command::Retention(command) => retention::run(command, context).await,
        Command::Alerts(command) => alerts::run(command, context).await,
        Command::Roles(args) => roles::run(args, context).await,
        Command::Tokens(command) => tokens::run(command, context).await,
        #[cfg(feature = "mcp")]
        Command::Mcp(args) => Box::pin(mcp::run(*args, context)).await,
        Command::Endpoints(args) => Box::pin(endpoints::run(*args, context)).await,
        Command::Deliveries(args) => Box::pin(deliveries::run(*args, context)).await,
        Command::Listen(args) => listen::run(args, context).await,
        Command::Watch(args) => watch::watch(args, context).await,
        Command::Unwatch(args) => watch::unwatch(args, context).await,
        Command::Rewatch(args) => watch::rewatch(args, context).await,
        Command::Adopt(command) => Box::pin(adopt::run(command, context)).await,
        Command::Plan(args) => plan::plan(args, context).await,
        Command::Apply(args) => plan::apply(args, context).await,
        Command::Erase(args) => Box::pin(erase::run(args, context)).await,
        Command::Doctor(args) => doctor::run(args, context).await,
        Command::Check(args) => Box::pin(check::run(args, context)).await,
        Command::Fleet(command) => Box::pin(fleet::run(command, context)).await,
        Command::Citus(command) => Box::pin(citus::run(command, context)).await,
        Command::Tenants(command) => Box::pin(tenants::run(command, context)).await,
        Command::Testing(command) => Box::pin(testing::run(command, context)).await,
        Command::Verify(args) => verify::run(args, context).await,
        Command::CloudPassword(args) => Box::pin(cloud_password::run(args, context)).await,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clap_definition_is_valid() {
        Cli::command().debug_assert();
    }

    #[test]
    fn every_command_has_an_example_in_its_help() {
        fn check(command: &clap::Command) {
            let is_group = command.has_subcommands();
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            // The demo has its own help format.
            if !is_group && !["demo", "help"].contains(&command.get_name()) {
                assert!(help.contains("postrider "), "{} has no example", command.get_name());
            }
            command.get_subcommands().for_each(check);
        }
        check(&Cli::command());
    }
}
