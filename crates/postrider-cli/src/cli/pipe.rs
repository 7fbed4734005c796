//! `postrider pipe`: the engine of a worker in another language, as its child process.
//!
//! Standard output belongs to the protocol. A failure is its last line, so that the worker can
//! raise it.

use std::io::Write as _;
use std::process::ExitCode;
use std::time::Duration;

use postrider::{Engine, EngineBuilder, ErrorKind, FollowerPipe, Pipe, SinkKind, SinkType};
use postrider_system::Parent;

use super::context::Context;
use super::failure::Failure;
use super::once::OnceArgs;
use super::serve::EngineArgs;
use super::signals::Signals;
use super::webhooks::WebhookArgs;

const AFTER_HELP: &str = "\
The Python, Node and Java packages start this command. A worker sends its
declarations and results as JSON lines on standard input, and reads its jobs
from standard output; the manual describes them under \"The worker protocol\".
The command ends when the worker does.

Example:
  echo '{\"type\": \"start\", \"protocol\": 1, \"kinds\": [{\"name\": \"mail.receipt\"}]}' |
    postrider pipe --declare-only";

/// How often to check that the worker is alive. A process that it forked may keep the input open.
const CHECK_EVERY: Duration = Duration::from_millis(250);
/// How long a stuck worker has to exit by itself.
const EXIT_WITHIN: Duration = Duration::from_secs(5);
const USE_AN_INIT: &str = "start it under an init, such as `tini` or that of `docker run --init`";

/// Arguments of `pipe`.
#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
#[command(mut_arg("listen", |listen| listen.hide(true).env(None)))]
#[expect(clippy::struct_excessive_bools, reason = "these are independent flags")]
pub(super) struct Args {
    /// Bring the schema up to date first.
    #[arg(long)]
    migrate: bool,
    /// Store the worker's declarations, and exit.
    #[arg(long, conflicts_with = "once")]
    declare_only: bool,
    /// Exit once no job is due. Works only in a database with the word "test" in its name.
    #[arg(long, conflicts_with_all = ["declare_only", "sinks", "once"])]
    until_idle: bool,
    /// Report what the worker would do with its unfinished jobs, and exit. Runs no step.
    #[arg(long, conflicts_with_all = ["declare_only", "until_idle", "migrate", "once"])]
    rehearse: bool,
    /// Run no worker, and answer an application that waits for the results and logs of jobs.
    #[arg(long, conflicts_with_all = ["declare_only", "until_idle", "rehearse", "migrate", "once"])]
    follow: bool,
    #[command(flatten)]
    once: OnceArgs,
    /// Leave fan-out, periodic jobs, retention and alerts to other processes.
    #[arg(long)]
    no_relay: bool,
    /// Also deliver to brokers, SQL functions and webhook endpoints, as `serve` does.
    #[arg(long)]
    pub(super) sinks: bool,
    /// Kill the parent process if a handler ignores its interruption and the parent does not exit.
    /// On Linux, its subprocesses are killed too.
    #[arg(long)]
    kill_stuck_parent: bool,
    #[command(flatten)]
    engine: EngineArgs,
    #[command(flatten)]
    webhooks: WebhookArgs,
}

pub(super) async fn run(args: Args, context: &Context) -> Result<ExitCode, Failure> {
    let parent = Parent::find();
    if args.kill_stuck_parent && parent.is_first_process() {
        tracing::warn!(
            "the worker is its container's first process, so it cannot be killed if a handler gets \
             stuck; {USE_AN_INIT}"
        );
    }

    let mut is_stuck = false;
    let Err(failure) = serve(&args, context, parent.clone(), &mut is_stuck).await else {
        return Ok(ExitCode::SUCCESS);
    };

    let failure = context.config.with_origin(failure).in_schema(&context.schema);
    let line = failure.to_line();
    // The write gets its own thread, because it blocks if the worker does not read.
    let written = tokio::task::spawn_blocking(move || writeln!(std::io::stdout(), "{line}"));

    if is_stuck && args.kill_stuck_parent {
        if tokio::time::timeout(EXIT_WITHIN, exit_of(&parent)).await.is_ok() {
            return Ok(failure.exit_code());
        }
        parent.kill();
        if parent.is_first_process() {
            return Err(failure.hint(format!(
                "the worker did not exit, and a container's first process cannot be killed: \
                 restart the container, and {USE_AN_INIT}"
            )));
        }
        return Err(failure.hint("the worker did not exit, and was killed"));
    }

    match tokio::time::timeout(EXIT_WITHIN, written).await {
        Ok(Ok(Ok(()))) => Ok(failure.exit_code()),
        _ => Err(failure),
    }
}

async fn serve(
    args: &Args,
    context: &Context,
    parent: Parent,
    is_stuck: &mut bool,
) -> Result<(), Failure> {
    let mut signals = Signals::new();
    if args.follow {
        return follow(args, context, &parent).await;
    }

    let pipe = tokio::select! {
        pipe = Pipe::open(tokio::io::stdin(), tokio::io::stdout()) => pipe?,
        () = signals.next() => return Ok(()),
    };

    let builder = builder(args, &pipe.sinks(), context)?;
    if args.declare_only {
        return Ok(pipe.configure(builder).declare_only().await?);
    }

    let on_exit = pipe.on_exit();
    tokio::spawn(async move {
        exit_of(&parent).await;
        on_exit();
    });

    // A second signal does not force an exit here: it is meant for the worker, whose exit ends the
    // drain.
    let ended = if args.until_idle {
        pipe.run_due(builder).await
    } else if args.rehearse {
        tokio::select! {
            ended = Box::pin(pipe.rehearse(builder)) => ended,
            () = signals.next() => Ok(()),
        }
    } else if let Some(deadline) = args.once.deadline() {
        Box::pin(pipe.run_once(builder, deadline, signals.next())).await
    } else {
        pipe.run(builder, signals.next()).await
    };
    Ok(ended.inspect_err(|error| *is_stuck = error.kind() == ErrorKind::Stuck)?)
}

/// Serves a follower until its application has ended. Signals are left to that: a web server that
/// shuts down gracefully still has requests that wait.
async fn follow(args: &Args, context: &Context, parent: &Parent) -> Result<(), Failure> {
    let database = match args.engine.session_database(context)? {
        Some(direct) => direct,
        None => context.database()?,
    };

    let input = tokio::io::stdin();
    let output = tokio::io::stdout();
    tokio::select! {
        ended = FollowerPipe::serve(input, output, database, context.schema.clone()) => Ok(ended?),
        () = exit_of(parent) => Ok(()),
    }
}

/// Describes the engine of a worker that forwards events to `own_sinks`.
fn builder(
    args: &Args,
    own_sinks: &[SinkKind],
    context: &Context,
) -> Result<EngineBuilder, Failure> {
    let mut builder =
        Engine::builder(args.engine.database(context)?).schema(context.schema.clone());
    if args.migrate {
        builder = builder.migrate_on_start();
    }
    if args.no_relay {
        builder = builder.without_relay().without_maintenance();
    }

    let is_served = |sink: &SinkType| args.sinks || own_sinks.contains(&sink.kind);
    builder =
        postrider_sinks::all().into_iter().filter(is_served).fold(builder, EngineBuilder::sink);
    if args.sinks {
        builder = builder.webhooks(args.webhooks.webhooks()?);
    } else if !own_sinks.is_empty() {
        builder = args.webhooks.keys()?.into_iter().fold(builder, EngineBuilder::master_keys);
    }
    args.engine.configure(builder, context)
}

/// Waits until `parent` has exited.
async fn exit_of(parent: &Parent) {
    while !parent.has_exited() {
        tokio::time::sleep(CHECK_EVERY).await;
    }
}
